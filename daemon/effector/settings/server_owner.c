/*
 * Collects the settings with which a unit, container or command starts a
 * server.  They are also known if the server does not run.  The bytes are
 * parsed by server_definition.c, in a child without privileges.
 */
#include "effector/settings/server_state.h"

#include <errno.h>
#include <fcntl.h>
#include <glob.h>
#include <libgen.h>
#include <limits.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <unistd.h>

#include "collect/process_table.h"
#include "effector/rights/parser.h"
#include "effector/server/container.h"
#include "effector/server/unit.h"
#include "http/http_buffer.h"
#include "lib/file.h"
#include "lib/json_get.h"
#include "lib/str.h"

#define TEXT_BYTES	65536
#define FILES_MAX	256
#define ANCESTORS_MAX	32
#define UNIT_PROPERTIES	"--property=LoadState,FragmentPath,DropInPaths," \
	"Environment,EnvironmentFiles,UnsetEnvironment,ExecStart"

struct definition_input {
	const json_t	*state;
	const char	*text;
	const json_t	*files;
};

/* A container's users differ from its engine's, but descend from that one. */
bool
server_owner_may_run(const struct owner *owner, pid_t pid)
{
	uid_t user = owner->kind == DROVER_REPAIR_CONTAINER ?
	    container_engine_user(owner) : owner->of_user ? owner->user : 0;
	struct process_stat process = { .parent = pid };

	if (user == 0 || user == geteuid())
		return true;
	for (int i = 0; i < ANCESTORS_MAX &&
	    process_read(process.parent, &process) && process.uid != 0; i++)
		if (process.uid == user)
			return true;
	return false;
}

int
server_owner_find_user(struct server_user *user,
    const struct state_source *source)
{
	const struct owner *owner = source->owner;

	/* The last verified server may have been that of another user. */
	if (owner->of_user && source->server == 0)
		return server_user_of_owner(user, owner);
	if (source->server != 0 &&
	    !server_owner_may_run(owner, source->server)) {
		*user = (struct server_user){ .process = -1 };
		return -EPERM;
	}
	return server_user_find(user, source->state_directory, source->backend,
	    source->server != 0 ? source->server : SERVER_USER_EXITED);
}

/* Append a file to a list, and return its entry.  Its text may be empty. */
static json_t *
load_file(json_t *list, const char *path)
{
	static char text[TEXT_BYTES];
	int file = open(path, O_RDONLY | O_NONBLOCK | O_NOCTTY | O_CLOEXEC);
	int64_t changed_ms = 0;
	struct stat status;
	ssize_t length = 0;
	json_t *entry;

	if (file != -1 && fstat(file, &status) == 0 &&
	    S_ISREG(status.st_mode)) {
		length = file_read_all(file, text, TEXT_BYTES - 1);
		changed_ms = server_state_change_time(&status);
	}
	if (file != -1)
		close(file);
	text[length > 0 ? length : 0] = '\0';
	entry = json_pack("{s:o, s:o, s:I}", "path", json_string_nocheck(path),
	    "text", json_string_nocheck(text), "changed_ms",
	    (json_int_t)changed_ms);
	return json_array_append_new(list, entry) == 0 ? entry : NULL;
}

/* The removal of a drop-in shows only in the time of its directory. */
static void
load_unit_file(json_t *list, const char *path)
{
	json_t *entry = load_file(list, path);
	char directory[PATH_MAX];
	struct stat status;

	if (str_copy(directory, sizeof(directory), path) == 0 &&
	    str_has_suffix(dirname(directory), ".d") &&
	    stat(directory, &status) == 0)
		(void)json_object_set_new(entry, "directory_ms",
		    json_integer(server_state_change_time(&status)));
}

static void
load_matching_files(json_t *list, const char *pattern)
{
	glob_t found = { 0 };

	if (glob(pattern, 0, NULL, &found) == 0)
		for (size_t i = 0; i < found.gl_pathc &&
		    json_array_size(list) < FILES_MAX; i++)
			(void)load_file(list, found.gl_pathv[i]);
	globfree(&found);
}

json_t *
server_owner_load_files(const json_t *names)
{
	json_t *unit = json_array(), *environment = json_array(), *name;
	size_t i;

	json_array_foreach(json_object_get(names, "unit"), i, name)
		if (json_is_string(name) && i < FILES_MAX)
			load_unit_file(unit, json_string_value(name));
	json_array_foreach(json_object_get(names, "environment"), i, name)
		if (json_is_string(name))
			load_matching_files(environment,
			    json_string_value(name));
	return json_pack("{s:o, s:o}", "unit", unit, "environment",
	    environment);
}

/* Begin the parser's result, which needs the kind of the owner. */
static json_t *
make_state(const struct definition_input *input)
{
	return json_pack("{s:O*}", "owner",
	    json_object_get(input->state, "owner"));
}

static json_t *
parse_unit(const void *context)
{
	const struct definition_input *input = context;
	json_t *state = make_state(input);

	server_definition_parse_unit(state, input->text, input->files);
	(void)json_object_set_new(state, "names",
	    server_definition_list_files(input->text));
	return state;
}

static json_t *
parse_user_unit(const void *context)
{
	struct definition_input input =
	    *(const struct definition_input *)context;
	json_t *names = server_definition_list_files(input.text);
	json_t *files = server_owner_load_files(names), *state;

	input.files = files;
	state = parse_unit(&input);
	json_decref(files);
	json_decref(names);
	return state;
}

static json_t *
parse_container(const void *context)
{
	const struct definition_input *input = context;
	json_t *state = make_state(input);
	json_t *object = container_load(input->text);

	server_definition_parse_container(state, object);
	json_decref(object);
	return state;
}

static json_t *
parse_command(const void *context)
{
	const struct definition_input *input = context;
	json_t *state = make_state(input);

	server_definition_parse_command(state, input->text);
	return state;
}

/* Returns false if systemd cannot be queried. */
static bool
query_unit(const struct owner *owner, char text[TEXT_BYTES])
{
	const struct server_setting *setting = server_settings;
	struct buf option = { .grows = true };
	bool done;

	buf_text(&option, UNIT_PROPERTIES);
	for (; setting < server_settings + server_settings_count; setting++) {
		if (setting->kind != SETTING_UNIT)
			continue;
		buf_text(&option, ",");
		buf_text(&option, server_definition_property(setting));
		if (setting->form == SETTING_FORM_LIMIT) {
			buf_text(&option, ",");
			buf_text(&option, setting->name);
			buf_text(&option, "Soft");
		}
	}
	buf_add(&option, "", 1);
	done = !option.failed && unit_run_tool(owner, (const char *[]){
	    "systemctl", "show", option.text, "--", owner->name, NULL }, text,
	    TEXT_BYTES) == 0;
	free(option.text);
	return done;
}

/* Return true if two results agree on all limits and other unit settings. */
static bool
has_same_limits(const json_t *one, const json_t *other)
{
	static const char *const sets[] = { STATE_DEFINITION, STATE_QUOTAS };
	const struct server_setting *setting = server_settings;
	char key[SETTING_KEY_BYTES];
	const json_t *items[2];

	for (; setting < server_settings + server_settings_count; setting++) {
		settings_make_key(key, setting->kind, setting->name);
		for (size_t i = 0; setting->kind == SETTING_UNIT &&
		    i < ARRAY_SIZE(sets); i++) {
			items[0] = json_object_get(json_object_get(one,
			    sets[i]), key);
			items[1] = json_object_get(json_object_get(other,
			    sets[i]), key);
			if ((items[0] == NULL) != (items[1] == NULL) ||
			    strcmp(json_get_text(items[0], "value"),
			    json_get_text(items[1], "value")) != 0)
				return false;
		}
	}
	return true;
}

/*
 * The first parser sees only what systemd says, so it can be trusted with the
 * names of the files, which systemd reads as root too.  The second one also
 * sees the environment files.  The server's user may be able to write those,
 * and must not gain control of the limits that a plan restores.
 */
static json_t *
read_system_unit(struct definition_input input)
{
	json_t *plain = parser_run_json(NULL, parse_unit, &input, -1);
	json_t *files = server_owner_load_files(json_object_get(plain,
	    "names"));
	json_t *result;

	input.files = files;
	result = plain == NULL ? NULL :
	    parser_run_json(NULL, parse_unit, &input, -1);
	if (!has_same_limits(plain, result)) {
		json_decref(result);
		result = NULL;
	}
	json_decref(files);
	json_decref(plain);
	return result;
}

/* A user's unit can name any file, so read its files as that user. */
static json_t *
read_unit(const json_t *state, const struct owner *owner)
{
	static char text[TEXT_BYTES];
	const struct definition_input input = { .state = state, .text = text };
	struct server_user user;
	json_t *result = NULL;

	if (!query_unit(owner, text))
		return NULL;
	if (!owner->of_user || owner->user == 0)
		return read_system_unit(input);
	if (server_user_of_owner(&user, owner) == 0)
		result = parser_run_json(&user, parse_user_unit, &input, -1);
	server_user_free(&user);
	return result;
}

static json_t *
read_container(const json_t *state, const struct owner *owner)
{
	struct container container;
	json_t *result = NULL;
	struct buf text;

	if (container_describe(&container, owner, &text))
		result = parser_run_json(NULL, parse_container,
		    &(struct definition_input){ .state = state,
		    .text = http_buffer_text(&text) }, -1);
	free(text.text);
	return result;
}

void
server_definition_accept(json_t *state, const json_t *result)
{
	const char *executable = json_get_string(result, "executable");

	server_state_accept_set(state, STATE_DEFINITION,
	    json_object_get(result, STATE_DEFINITION));
	server_state_accept_set(state, STATE_QUOTAS,
	    json_object_get(result, STATE_QUOTAS));
	server_state_advance(state, "edited_ms",
	    json_get_integer(result, "edited_ms"));
	if (executable != NULL &&
	    settings_has_form(executable, SETTING_FORM_PATH))
		(void)json_object_set_new(state, "executable",
		    json_string(executable));
	if (json_get_flag(result, "environment_files"))
		(void)json_object_set_new(state, "environment_files",
		    json_true());
}

void
server_definition_read(json_t *state,
    const struct config_backend_entry *backend, const struct owner *owner)
{
	json_t *result;

	if (backend->command[0] != '\0') {
		result = parser_run_json(NULL, parse_command,
		    &(struct definition_input){ .text = backend->command }, -1);
		server_definition_accept(state, result);
		json_decref(result);
		(void)json_object_set_new(state, "place",
		    json_string("the backend's command in drover.conf"));
		return;
	}
	if (owner->kind == DROVER_REPAIR_UNKNOWN)
		return;
	(void)json_object_set_new(state, "owner",
	    server_state_pack_owner(owner));
	(void)json_object_set_new(state, "place", json_sprintf("%s%s",
	    owner->kind == DROVER_REPAIR_UNIT ? "" : "container ",
	    owner->name));
	result = owner->kind == DROVER_REPAIR_UNIT ? read_unit(state, owner) :
	    read_container(state, owner);
	server_definition_accept(state, result);
	json_decref(result);
	if (json_object_get(state, STATE_DEFINITION) != NULL)
		(void)settings_put(json_object_get(state, STATE_DEFINITION),
		    SETTING_PROPERTY, "the unit or container", owner->name);
}
