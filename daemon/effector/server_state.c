/* Reads the state of a server's process, and of the files that it uses. */
#include "effector/server_state.h"

#include <arpa/inet.h>
#include <netinet/tcp.h>

#include <errno.h>
#include <inttypes.h>
#include <limits.h>
#include <pwd.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <sys/utsname.h>
#include <unistd.h>

#include "backend/store_path.h"
#include "collect/process_table.h"
#include "config/backend_kind.h"
#include "effector/supervised.h"
#include "lib/clock.h"
#include "lib/file.h"
#include "lib/json_get.h"
#include "lib/str.h"
#include "lib/util.h"
#include "text.h"

/* A server in Python maps hundreds of libraries. */
#define FILES_MAX	256
#define DELETED		" (deleted)"

struct listener_search {
	pid_t			pid;
	size_t			count;
	struct socket_seen	found;
	char			host[INET6_ADDRSTRLEN + 2];
};

json_t *
server_state_set(json_t *state, const char *name)
{
	if (json_object_get(state, name) == NULL)
		(void)json_object_set_new(state, name, json_object());
	return json_object_get(state, name);
}

void
server_state_advance(json_t *state, const char *member, int64_t ms)
{
	if (ms > json_get_integer(state, member) &&
	    ms <= clock_ms(CLOCK_REALTIME))
		(void)json_object_set_new(state, member, json_integer(ms));
}

int64_t
server_state_change_time(const struct stat *status)
{
	return status->st_ctim.tv_sec * INT64_C(1000) +
	    status->st_ctim.tv_nsec / NS_PER_MS;
}

void
server_state_add_word(json_t *words, const char *word)
{
	size_t size = 3 * strlen(word) + 1;
	char *valid = malloc(size);

	if (valid == NULL)
		return;
	text_valid(valid, size, word);
	(void)json_array_append_new(words, json_string(valid));
	free(valid);
}

bool
server_state_same_process(const json_t *state, const json_t *other)
{
	return json_equal(json_object_get(state, "id"),
	    json_object_get(other, "id"));
}

json_t *
server_state_pack_owner(const struct owner *owner)
{
	return json_pack("{s:i, s:s, s:b, s:I, s:s, s:b}",
	    "kind", (int)owner->kind, "name", owner->name,
	    "of_user", owner->of_user, "user", (json_int_t)owner->user,
	    "socket", owner->socket, "podman", owner->podman);
}

struct owner
server_state_get_owner(const json_t *object)
{
	const json_t *packed = json_object_get(object, "owner");
	struct owner owner = {
		.kind = (enum drover_repair)json_get_integer(packed, "kind"),
		.of_user = json_get_flag(packed, "of_user"),
		.user = (uid_t)json_get_integer(packed, "user"),
		.podman = json_get_flag(packed, "podman") };

	str_copy(owner.name, sizeof(owner.name), json_get_text(packed, "name"));
	str_copy(owner.socket, sizeof(owner.socket),
	    json_get_text(packed, "socket"));
	return owner;
}

/* Returns false if the process has exited. */
static bool
read_identity(json_t *state, pid_t pid)
{
	struct process_identity identity;
	struct supervised_child child;
	char id[128];

	if (supervised_of_pid(&child, pid) != 0 ||
	    identity_of_process(&identity, pid) != 0)
		return false;
	snprintf(id, sizeof(id), "%s %d %" PRIu64, child.boot, (int)pid,
	    child.start_ticks);
	(void)json_object_set_new(state, "id", json_string(id));
	(void)json_object_set_new(state, "uid", json_integer(identity.uid));
	(void)json_object_set_new(state, "gid", json_integer(identity.gid));
	identity_free(&identity);
	server_state_advance(state, "started_ms", clock_ms(CLOCK_REALTIME) -
	    clock_ms(CLOCK_BOOTTIME) +
	    (int64_t)child.start_ticks * 1000 / sysconf(_SC_CLK_TCK));
	return true;
}

static void
read_user(json_t *set, pid_t pid, uid_t uid)
{
	const struct passwd *user = getpwuid(uid);
	char text[4096], groups[SETTING_VALUE_BYTES] = "none";
	const char *line;

	snprintf(text, sizeof(text), "%u", uid);
	(void)settings_put(set, SETTING_UNIT, "User",
	    user != NULL ? user->pw_name : text);
	(void)process_read_file(pid, "status", text, sizeof(text));
	line = strstr(text, "\nGroups:");
	if (line == NULL)
		return;
	(void)sscanf(line, "\nGroups:%*[\t ]%159[0-9 ]", groups);
	if (str_has_suffix(groups, " "))
		groups[strlen(groups) - 1] = '\0';
	(void)settings_put(set, SETTING_PROPERTY, "the list of groups", groups);
}

static void
count_listener(void *context, const struct socket_seen *seen)
{
	struct listener_search *search = context;

	if (holder_holds(search->pid, seen->inode) == 1) {
		search->found = *seen;
		search->count++;
	}
}

static void
format_host(void *context, const struct socket_seen *seen)
{
	const struct in6_addr *address = &seen->local.address;
	struct listener_search *search = context;
	char text[INET6_ADDRSTRLEN];

	if (seen->inode != search->found.inode)
		return;
	if (IN6_IS_ADDR_V4MAPPED(address))
		(void)inet_ntop(AF_INET, address->s6_addr + 12, search->host,
		    sizeof(search->host));
	else if (inet_ntop(AF_INET6, address, text, sizeof(text)) != NULL)
		snprintf(search->host, sizeof(search->host), "[%s]", text);
}

/* A server with several ports usually chooses some of them at random. */
static void
read_address(json_t *set, pid_t pid)
{
	struct listener_search search = { .pid = pid };
	struct socket_diag diag;
	char text[64];

	(void)netns_visit_sockets(pid, TCP_LISTEN, 0, count_listener, &search);
	if (search.count != 1 || socket_diag_open(&diag) != 0)
		return;
	(void)socket_diag_dump(&diag, 1U << TCP_LISTEN, SOCKET_DIAG_LOCAL,
	    &search.found.local.port, 1, format_host, &search);
	socket_diag_close(&diag);
	snprintf(text, sizeof(text), "%s%s%u", search.host,
	    search.host[0] != '\0' ? ":" : "port ", search.found.local.port);
	(void)settings_put(set, SETTING_PROPERTY, "the address", text);
}

static void
strip_deleted(char *path)
{
	if (str_has_suffix(path, DELETED))
		path[strlen(path) - strlen(DELETED)] = '\0';
}

static void
read_process(json_t *state, pid_t pid)
{
	static char text[FAMILY_WORDS_BYTES];
	size_t length = process_read_file(pid, "environ", text, sizeof(text));
	json_t *set, *words;
	char link[32], program[PATH_MAX] = "";
	size_t at;

	snprintf(link, sizeof(link), "/proc/%d/exe", (int)pid);
	/* Only root can inspect the process of another user. */
	if (readlink(link, program, sizeof(program) - 1) <= 0)
		return;
	strip_deleted(program);
	set = server_state_set(state, STATE_PROCESS);
	(void)settings_put(set, SETTING_PROPERTY, "the program", program);
	for (at = 0; at < length; at += strlen(text + at) + 1)
		(void)settings_put_variable(set, text + at);
	length = process_read_file(pid, "cmdline", text, sizeof(text));
	words = json_array();
	for (at = strlen(text) + 1; at < length; at += strlen(text + at) + 1)
		server_state_add_word(words, text + at);
	settings_put_options(set, words);
	json_decref(words);
	read_user(set, pid, (uid_t)json_get_integer(state, "uid"));
	read_address(set, pid);
}

/* Read the soft limits, which prlimit(1) can change at any time. */
static void
read_limits(json_t *state, pid_t pid)
{
	static const struct {
		const char	*label, *name;
		bool		 bytes;
	} limits[] = {
		{ "Max address space", "LimitAS", true },
		{ "Max data size", "LimitDATA", true },
		{ "Max open files", "LimitNOFILE", false },
		{ "Max processes", "LimitNPROC", false },
	};
	char text[4096], value[32];
	const char *line;

	(void)process_read_file(pid, "limits", text, sizeof(text));
	for (size_t i = 0; i < ARRAY_SIZE(limits); i++) {
		line = strstr(text, limits[i].label);
		if (line == NULL || sscanf(line + strlen(limits[i].label),
		    "%31s", value) != 1)
			continue;
		if (strcmp(value, "unlimited") == 0)
			str_copy(value, sizeof(value), "infinity");
		else
			settings_format_limit(value, strtoull(value, NULL, 10),
			    limits[i].bytes);
		(void)settings_put(server_state_set(state, STATE_LIMITS),
		    SETTING_UNIT, limits[i].name, value);
	}
}

/* droverd.service has its own temporary directories. */
static bool
is_visible(const char *path)
{
	return path[0] == '/' && !str_has_prefix(path, "/dev/") &&
	    !str_has_prefix(path, "/tmp/") &&
	    !str_has_prefix(path, "/var/tmp/");
}

static void
add_path(json_t *paths, const char *path)
{
	if (path[0] == '/' && settings_has_form(path, SETTING_FORM_PATH))
		(void)json_object_set_new(paths, path, json_null());
}

static void
add_mapped_paths(json_t *paths, pid_t pid)
{
	char line[PATH_MAX + 128], path[256], modes[5];
	FILE *stream;

	snprintf(path, sizeof(path), "/proc/%d/maps", (int)pid);
	stream = fopen(path, "re");
	if (stream == NULL)
		return;
	while (json_object_size(paths) < FILES_MAX &&
	    fgets(line, sizeof(line), stream) != NULL)
		if (sscanf(line, "%*s %4s %*s %*s %*s %255[^\n]", modes,
		    path) == 2 && strchr(modes, 'x') != NULL &&
		    !str_has_suffix(path, DELETED) && is_visible(path))
			add_path(paths, path);
	fclose(stream);
}

static void
add_recorded_paths(json_t *paths, const json_t *state)
{
	const char *key;
	json_t *item;

	json_object_foreach(json_object_get(state, STATE_FILES_AT_START), key,
	    item)
		if (key[0] == SETTING_FILE &&
		    json_object_size(paths) < (size_t)2 * FILES_MAX &&
		    strcmp(json_get_text(item, "value"), STATE_MISSING) != 0)
			add_path(paths, settings_name(key));
}

/* The paths of a process in a container mean nothing on the host. */
static bool
shares_root(pid_t pid)
{
	struct stat own, other;
	char path[32];

	snprintf(path, sizeof(path), "/proc/%d/root", (int)pid);
	return stat("/", &own) == 0 && stat(path, &other) == 0 &&
	    own.st_dev == other.st_dev && own.st_ino == other.st_ino;
}

static void
find_store(json_t *state, pid_t server)
{
	const json_t *set = json_object_get(state, STATE_PROCESS);
	const json_t *models = json_object_get(set, "v:OLLAMA_MODELS");
	const json_t *home = json_object_get(set, "v:HOME");
	char path[PATH_MAX];

	if (store_path_format(path, sizeof(path),
	    json_get_text(models, "value"), json_get_text(home, "value")) &&
	    is_visible(path) &&
	    backend_traits(program_of_process(server).kind)->manages_models)
		(void)json_object_set_new(state, "store", json_string(path));
}

/* Return when a file last changed.  A removal changes its directory. */
static int64_t
get_change_time(const char *path)
{
	char copy[PATH_MAX], *slash;
	struct stat status;

	str_copy(copy, sizeof(copy), path);
	while (stat(copy, &status) != 0) {
		slash = strrchr(copy, '/');
		if (slash == NULL)
			return 0;
		*slash = '\0';
	}
	return server_state_change_time(&status);
}

static void
read_file(json_t *state, const char *path)
{
	char key[SETTING_KEY_BYTES], value[64] = STATE_MISSING;
	int64_t changed_ms;
	struct stat status;

	if (stat(path, &status) == 0)
		snprintf(value, sizeof(value), "%lld %lld.%ld",
		    (long long)status.st_size, (long long)status.st_mtim.tv_sec,
		    status.st_mtim.tv_nsec);
	else if (errno != ENOENT)
		return;
	changed_ms = get_change_time(path);
	settings_make_key(key, SETTING_FILE, path);
	(void)json_object_set_new(server_state_set(state, STATE_FILES), key,
	    json_pack("{s:s, s:I}", "value", value, "changed_ms",
	    (json_int_t)changed_ms));
	server_state_advance(state, "since_ms", changed_ms);
}

/*
 * The process maps only the target of a link such as libggml.so.0.  Look for
 * that link beside the library, and in the lib directory of the program's
 * prefix.
 */
static void
read_library_links(json_t *state, const char *library)
{
	const char *program = json_get_text(state, "executable");
	const char *name = basename(library), *version = strstr(name, ".so.");
	const char *bin = strstr(program, "/bin/");
	char path[2 * SETTING_VALUE_BYTES + 8];
	int length;

	if (version == NULL)
		return;
	version += strlen(".so.");
	length = (int)(version - name) + (int)strcspn(version, ".");
	snprintf(path, sizeof(path), "%.*s", (int)(name - library) + length,
	    library);
	if (euidaccess(path, F_OK) == 0)
		read_file(state, path);
	if (bin == NULL)
		return;
	snprintf(path, sizeof(path), "%.*s/lib/%.*s", (int)(bin - program),
	    program, length, name);
	if (settings_has_form(path, SETTING_FORM_PATH) &&
	    euidaccess(path, F_OK) == 0)
		read_file(state, path);
}

/* Name the file system too, to notice a disk that is no longer mounted. */
static void
read_store(json_t *set, const char *path)
{
	char real[PATH_MAX], parent[PATH_MAX], text[2 * PATH_MAX + 32], *slash;
	struct stat store, status;
	size_t length;

	if (realpath(path, real) == NULL || stat(real, &store) != 0) {
		if (errno == ENOENT)
			(void)settings_put(set, SETTING_PROPERTY,
			    "the model store", STATE_MISSING);
		return;
	}
	str_copy(parent, sizeof(parent), real);
	length = strlen(real);
	while ((slash = strrchr(parent, '/')) != NULL) {
		*slash = '\0';
		if (stat(slash == parent ? "/" : parent, &status) != 0 ||
		    status.st_dev != store.st_dev)
			break;
		length = strlen(parent);
	}
	snprintf(text, sizeof(text), "%s (file system %.*s)", real,
	    (int)MAX(length, (size_t)1), real);
	(void)settings_put(set, SETTING_PROPERTY, "the model store", text);
}

static void
read_drivers(json_t *set)
{
	struct utsname system;
	char version[64];

	if (uname(&system) == 0)
		(void)settings_put(set, SETTING_PROPERTY, "the kernel",
		    system.release);
	(void)settings_put(set, SETTING_PROPERTY, "the NVIDIA driver",
	    file_read_line("/sys/module/nvidia/version", version,
	    sizeof(version)) == 0 ? version : STATE_MISSING);
	if (file_read_line("/sys/module/amdgpu/version", version,
	    sizeof(version)) == 0)
		(void)settings_put(set, SETTING_PROPERTY, "the AMD driver",
		    version);
}

/* The server chooses these paths, so examine them only with its rights. */
static void
read_files(json_t *state, json_t *paths, const json_t *former)
{
	const json_t *user = json_object_get(state, "uid") != NULL ? state :
	    former;
	gid_t group = (gid_t)json_get_integer(user, "gid");
	const struct process_identity identity = { .gid = group,
		.uid = (uid_t)json_get_integer(user, "uid"), .group_count = 1,
		.groups = &group };
	bool borrows = geteuid() == 0 && identity.uid != 0;
	const char *path;
	json_t *unused;

	if (user == NULL || (borrows && identity_borrow(&identity) != 0))
		return;
	json_object_foreach(paths, path, unused) {
		read_file(state, path);
		read_library_links(state, path);
	}
	path = json_get_string(user, "store");
	if (path != NULL)
		read_store(server_state_set(state, STATE_FILES), path);
	if (borrows)
		identity_return();
}

static bool
runs_other_program(const json_t *state, const json_t *former)
{
	const json_t *program = json_object_get(json_object_get(state,
	    STATE_PROCESS), "p:the program");
	const json_t *other = json_object_get(json_object_get(former,
	    STATE_PROCESS), "p:the program");

	return program != NULL && other != NULL &&
	    !settings_are_equal(program, other);
}

static void
read_installation(json_t *state, const struct state_source *source, bool runs)
{
	bool replaced = runs_other_program(state, source->working);
	json_t *paths = json_object();
	struct family runners;

	add_path(paths, json_get_text(state, "executable"));
	if (runs && shares_root(source->server)) {
		find_store(state, source->server);
		add_mapped_paths(paths, source->server);
		family_of(&runners, source->server);
		for (size_t i = 0; i < runners.count; i++)
			add_mapped_paths(paths, runners.members[i].pid);
	}
	if (!replaced)
		add_recorded_paths(paths, source->working);
	if (server_state_same_process(state, source->seen))
		add_recorded_paths(paths, source->seen);
	read_drivers(server_state_set(state, STATE_FILES));
	read_files(state, paths, source->working);
	(void)json_object_set_new(state, STATE_FILES_AT_START,
	    json_copy(json_object_get(state, STATE_FILES)));
	/* The files of a former program matter only until this one serves. */
	if (replaced) {
		(void)json_object_clear(paths);
		add_recorded_paths(paths, source->working);
		read_files(state, paths, source->working);
	}
	json_decref(paths);
}

/* A running server has not seen the edits and upgrades since its start. */
static void
keep_start(json_t *state, const json_t *seen)
{
	static const char *const members[] = { STATE_DEFINITION, STATE_PROCESS,
		"started_ms" };
	json_t *value;

	for (size_t i = 0; i < ARRAY_SIZE(members); i++) {
		value = json_object_get(seen, members[i]);
		if (value != NULL)
			(void)json_object_set_new(state, members[i],
			    json_deep_copy(value));
	}
	(void)json_object_update(json_object_get(state, STATE_FILES_AT_START),
	    json_object_get(seen, STATE_FILES_AT_START));
}

json_t *
server_state_read(const struct state_source *source)
{
	json_t *state = json_object();
	bool runs = source->server > 1 && read_identity(state, source->server);
	struct program_line line;

	if (runs) {
		read_process(state, source->server);
		read_limits(state, source->server);
	}
	server_definition_read(state, source->backend, source->owner);
	read_installation(state, source, runs);
	/* If the process has exited meanwhile, its sets may be incomplete. */
	if (runs && !program_line_read(&line, source->server)) {
		(void)json_object_del(state, "id");
		(void)json_object_del(state, STATE_PROCESS);
		(void)json_object_del(state, STATE_LIMITS);
	}
	if (server_state_same_process(state, source->seen))
		keep_start(state, source->seen);
	server_state_advance(state, "since_ms",
	    json_get_integer(state, "started_ms"));
	server_state_advance(state, "since_ms",
	    json_get_integer(state, "edited_ms"));
	return state;
}
