/*
 * Derives the owner of a server from its control group, and checks that the
 * group exists to run that server.  Membership alone proves little: any user
 * can put a process in cron.service.
 */
#include "effector/owner_record.h"

#include <limits.h>
#include <stdio.h>
#include <unistd.h>

#include "collect/process_table.h"
#include "config/backend_kind.h"
#include "lib/str.h"
#include "lib/util.h"

#define CGROUP_BYTES	8192
#define ID_LENGTH	64
#define UNIT_CHARACTERS	"abcdefghijklmnopqrstuvwxyz" \
	"ABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789:-_.\\@"
/* Programs that may start a server and wait for it. */
#define WRAPPERS	"ash bash busybox catatonit conda dash docker-init " \
	"dumb-init flock mamba micromamba pixi podman-init sh tini uv uvx zsh"
/* Programs that may receive a server's output. */
#define LOGGERS		"cat logger rotatelogs systemd-cat tee"

/* The groups of containers, under the systemd and cgroupfs drivers. */
static const struct container_group {
	const char	*prefix;
	bool		 podman;
} container_groups[] = {
	{ "docker-", false },
	{ "docker/", false },
	{ "libpod-", true },
	{ "libpod_parent/libpod-", true },
};

/* Return the length of the part that names a container, or 0. */
static size_t
parse_container(struct owner *owner, const char *text)
{
	const struct container_group *known;
	char directory[32] = "/run";
	const char *id;
	size_t i;

	if (owner->of_user)
		str_setf(directory, sizeof(directory), "/run/user/%u",
		    owner->user);
	for (i = 0; i < ARRAY_SIZE(container_groups); i++) {
		known = &container_groups[i];
		if (!str_has_prefix(text, known->prefix))
			continue;
		id = text + strlen(known->prefix);
		if (strspn(id, "0123456789abcdef") != ID_LENGTH)
			continue;
		owner->kind = DROVER_REPAIR_CONTAINER;
		owner->podman = known->podman;
		str_setf(owner->name, sizeof(owner->name), "%.*s", ID_LENGTH,
		    id);
		str_setf(owner->socket, sizeof(owner->socket), "%s/%s",
		    directory,
		    known->podman ? "podman/podman.sock" : "docker.sock");
		return strlen(known->prefix) + strcspn(id, "/");
	}
	return 0;
}

/* Return the length of the part that names a service, or 0. */
static size_t
parse_service(struct owner_group *group, const char *text)
{
	size_t length = strcspn(text, "/");
	struct owner *owner = &group->owner;

	if (strspn(text, UNIT_CHARACTERS) != length ||
	    str_build(owner->name, sizeof(owner->name), "%.*s", (int)length,
	    text) != 0 || !str_has_suffix(owner->name, ".service"))
		return 0;
	owner->kind = DROVER_REPAIR_UNIT;
	group->payload = str_has_prefix(text + length, "/libpod-payload-");
	if (group->payload)
		length += 1 + strcspn(text + length + 1, "/");
	return length;
}

/*
 * Only the outermost unit counts, because it can name the groups below it as it
 * likes.  Names below user@UID.service refer only to that user's own units.
 */
bool
owner_group_parse(struct owner_group *group, const char *path)
{
	struct owner *owner = &group->owner;
	char name[OWNER_PATH_BYTES];
	const char *at = path;
	size_t length;

	memset(group, 0, sizeof(*group));
	while (*at == '/') {
		at++;
		if (str_build(name, sizeof(name), "%.*s", (int)strcspn(at, "/"),
		    at) != 0)
			return false;
		if (!owner->of_user &&
		    sscanf(name, "user@%u.service", &owner->user) == 1)
			owner->of_user = true;
		else if (!str_has_suffix(name, ".slice") ||
		    str_has_prefix(name, "kubepods"))
			break;
		at += strlen(name);
	}
	length = parse_container(owner, at);
	if (length == 0)
		length = parse_service(group, at);
	return str_build(group->path, sizeof(group->path), "%.*s",
	    (int)(at + length - path), path) == 0 && length > 0;
}

/* systemd uses a named hierarchy of cgroup version 1, or the unified one. */
static void
read_path(pid_t pid, char path[CGROUP_BYTES])
{
	char text[CGROUP_BYTES], controllers[32], *rest = text, *line;

	path[0] = '\0';
	(void)process_read_file(pid, "cgroup", text, sizeof(text));
	while (strlen(path) <= 1 && (line = strsep(&rest, "\n")) != NULL)
		if (str_has_prefix(line, "0::") ||
		    (sscanf(line, "%*u:%31[^:]", controllers) == 1 &&
		    strcmp(controllers, "name=systemd") == 0))
			str_set(path, CGROUP_BYTES, strchr(line, '/'));
}

bool
owner_group_read(struct owner_group *group, pid_t pid)
{
	char path[CGROUP_BYTES];

	read_path(pid, path);
	return owner_group_parse(group, path);
}

bool
owner_group_contains(const struct owner_group *group, pid_t pid)
{
	size_t length = strlen(group->path);
	char path[CGROUP_BYTES] = "";

	read_path(pid, path);
	return str_has_prefix(path, group->path) &&
	    (path[length] == '\0' || path[length] == '/');
}

/* Get the name of the executable, or of the script that Python runs. */
static void
read_program(pid_t pid, char name[PROGRAM_LINE_BYTES])
{
	char link[64], path[PATH_MAX];
	struct program_line line;
	ssize_t length;

	str_setf(link, sizeof(link), "/proc/%d/exe", (int)pid);
	length = readlink(link, path, sizeof(path) - 1);
	path[MAX(length, 0)] = '\0';
	str_set(name, PROGRAM_LINE_BYTES, basename(path));
	/* The kernel appends " (deleted)" after an upgrade. */
	name[strcspn(name, " ")] = '\0';
	if (str_has_prefix(name, "python") && program_line_read(&line, pid))
		str_set(name, PROGRAM_LINE_BYTES, program_line_name(&line));
}

static bool
runs_one_of(pid_t pid, const char *programs)
{
	char name[PROGRAM_LINE_BYTES];

	read_program(pid, name);
	return str_lists_word(programs, name, strlen(name));
}

/* Return true if the process is a shell that reads commands from a terminal. */
static bool
is_interactive(pid_t pid)
{
	static const char *const terminals[] = { "/dev/tty", "/dev/pts/",
		"/dev/console", NULL };
	struct program_line line;
	const char *argument = line.bytes;

	if (!program_line_read(&line, pid))
		return false;
	while ((argument = program_line_next(&line, argument)) != NULL)
		if (argument[0] != '-')
			return false;
	return process_has_open(pid, terminals) != 0;
}

/*
 * A wrapper must run as the server's user.  That user could kill it anyway, and
 * so gains nothing by having drover restart it.
 */
static bool
is_wrapper(const struct process_stat *process,
    const struct process_stat *server)
{
	return process->uid == server->uid &&
	    runs_one_of(process->pid, WRAPPERS) &&
	    !is_interactive(process->pid);
}

/*
 * Return true if the process is a second model server, whose requests a restart
 * would abort without any guard knowing of them.
 */
static bool
is_other_server(const struct process_table *table,
    const struct process_stat *process, const struct process_stat *server)
{
	struct program_info own = program_of_process(server->pid);
	struct program_info other = program_of_process(process->pid);

	if (other.role != PROGRAM_SERVER)
		return false;
	if (process->parent != server->pid)
		return !process_table_descends(table, process, server->pid);
	/* llama-swap and llama-server run a server for each model. */
	return own.role != PROGRAM_UNKNOWN && (other.kind != own.kind ||
	    backend_traits(own.kind)->has_engines);
}

static bool
belongs_to_server(const struct process_table *table,
    const struct process_stat *process, pid_t first,
    const struct process_stat *server)
{
	if (process == server)
		return true;
	if (process_table_descends(table, server, process->pid))
		return is_wrapper(process, server);
	if (process_table_descends(table, process, first))
		return !is_other_server(table, process, server);
	/* These may have lost their parent. */
	return runs_one_of(process->pid, LOGGERS) ||
	    program_of_process(process->pid).role == PROGRAM_RUNNER;
}

static pid_t
find_other(const struct process_table *table, const struct owner_group *group,
    pid_t first, const struct process_stat *server)
{
	bool contained = group->payload ||
	    group->owner.kind == DROVER_REPAIR_CONTAINER;
	const struct process_stat *process;
	struct program_line line;
	size_t i;

	if (server->pid != first &&
	    !process_table_descends(table, server, first))
		return first;
	if (group->payload ? !runs_one_of(first, "conmon") :
	    !owner_group_contains(group, first))
		return first;
	for (i = 0; i < table->count; i++) {
		process = &table->list[i];
		/* Ignore health checks and "docker exec". */
		if (contained && process->pid != first &&
		    !process_table_descends(table, process, first))
			continue;
		/* A process that is exiting has no command line. */
		if (owner_group_contains(group, process->pid) &&
		    !belongs_to_server(table, process, first, server) &&
		    program_line_read(&line, process->pid))
			return process->pid;
	}
	return 0;
}

pid_t
owner_group_find_other(const struct owner_group *group, pid_t first,
    pid_t server)
{
	struct process_table table = { 0 };
	const struct process_stat *process;
	pid_t other = first;

	process_table_fill(&table);
	process = process_table_find(&table, server);
	if (process != NULL)
		other = find_other(&table, group, first, process);
	process_table_clear(&table);
	return other;
}
