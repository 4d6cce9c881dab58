/*
 * Examines the program, the libraries and the model store of a server.  The
 * server chooses these paths, so this runs only with its user's rights.
 */
#include "effector/settings/server_state.h"

#include <errno.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <unistd.h>

#include "backend/store_path.h"
#include "lib/json_get.h"
#include "lib/str.h"
#include "lib/util.h"

/* A server in Python maps hundreds of libraries. */
#define FILES_MAX	256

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
add_mapped_paths(json_t *paths, const char *maps)
{
	char line[512], path[256], modes[5];
	size_t length;

	for (; *maps != '\0' && json_object_size(paths) < FILES_MAX;
	    maps += length + (maps[length] != '\0')) {
		length = strcspn(maps, "\n");
		str_fmt(line, sizeof(line), "%.*s", (int)length, maps);
		if (sscanf(line, "%*s %4s %*s %*s %*s %255[^\n]", modes,
		    path) == 2 && strchr(modes, 'x') != NULL &&
		    !str_has_suffix(path, STATE_DELETED) && is_visible(path))
			add_path(paths, path);
	}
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

static void
find_store(json_t *state)
{
	const json_t *set = json_object_get(state, STATE_PROCESS);
	const json_t *models = json_object_get(set, "v:OLLAMA_MODELS");
	const json_t *home = json_object_get(set, "v:HOME");
	char path[PATH_MAX];

	if (store_path_format(path, sizeof(path),
	    json_get_text(models, "value"), json_get_text(home, "value")) &&
	    is_visible(path))
		(void)json_object_set_new(state, "store", json_string(path));
}

/* Return when a file last changed.  A removal changes its directory. */
static int64_t
get_change_time(const char *path)
{
	char copy[PATH_MAX], *slash;
	struct stat status;

	if (str_copy(copy, sizeof(copy), path) != 0)
		return 0;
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
		str_fmt(value, sizeof(value), "%lld %lld.%ld",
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
	if (str_build(path, sizeof(path), "%.*s",
	    (int)(name - library) + length, library) == 0 &&
	    euidaccess(path, F_OK) == 0)
		read_file(state, path);
	if (bin == NULL)
		return;
	if (str_build(path, sizeof(path), "%.*s/lib/%.*s", (int)(bin - program),
	    program, length, name) == 0 &&
	    settings_has_form(path, SETTING_FORM_PATH) &&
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
	str_clip(parent, sizeof(parent), real);
	length = strlen(real);
	while ((slash = strrchr(parent, '/')) != NULL) {
		*slash = '\0';
		if (stat(slash == parent ? "/" : parent, &status) != 0 ||
		    status.st_dev != store.st_dev)
			break;
		length = strlen(parent);
	}
	str_fmt(text, sizeof(text), "%s (file system %.*s)", real,
	    (int)MAX(length, (size_t)1), real);
	(void)settings_put(set, SETTING_PROPERTY, "the model store", text);
}

static void
read_files(json_t *state, json_t *paths, const json_t *former)
{
	const char *path;
	json_t *unused;

	json_object_foreach(paths, path, unused) {
		read_file(state, path);
		read_library_links(state, path);
	}
	path = json_get_string(json_object_get(state, "id") != NULL ? state :
	    former, "store");
	if (path != NULL)
		read_store(server_state_set(state, STATE_FILES), path);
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

json_t *
server_files_read(const struct files_input *input)
{
	const struct state_source *source = input->source;
	json_t *state = json_deep_copy(input->state), *paths = json_object();
	bool replaced = runs_other_program(state, source->working);

	add_path(paths, json_get_text(state, "executable"));
	if (input->has_store)
		find_store(state);
	add_mapped_paths(paths, input->maps);
	if (!replaced)
		add_recorded_paths(paths, source->working);
	if (server_state_same_process(state, source->seen))
		add_recorded_paths(paths, source->seen);
	read_files(state, paths, source->working);
	(void)json_object_set_new(state, STATE_FILES_AT_START,
	    json_copy(server_state_set(state, STATE_FILES)));
	/* The files of a former program matter only until this one serves. */
	if (replaced) {
		(void)json_object_clear(paths);
		add_recorded_paths(paths, source->working);
		read_files(state, paths, source->working);
	}
	json_decref(paths);
	return state;
}
