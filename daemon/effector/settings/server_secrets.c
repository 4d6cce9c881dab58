/*
 * Root only reads the bytes that define a server.  An unprivileged child parses
 * them, and returns the secrets as strings.
 */
#include "effector/settings/server_secrets.h"

#include <errno.h>
#include <fcntl.h>
#include <glob.h>
#include <inttypes.h>
#include <limits.h>
#include <linux/openat2.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <unistd.h>

#include "collect/process_table.h"
#include "config/key_file.h"
#include "effector/builtin.h"
#include "effector/rights/server_user.h"
#include "effector/server/container.h"
#include "effector/server/unit.h"
#include "effector/settings/server_state.h"
#include "effector/unprivileged/environment_file.h"
#include "lib/file.h"
#include "lib/json_get.h"
#include "lib/str.h"
#include "lib/utf8.h"
#include "lib/util.h"
#include "lib/words.h"
#include "process/log.h"

#define TEXT_BYTES	65536
#define FILES_BYTES	(16 * TEXT_BYTES)
#define ERROR_BYTES	8192
#define PARSE_LIMIT_MS	3000
#define DIGEST_LINE_BYTES 24
#define OPEN_FILE	(O_RDONLY | O_NONBLOCK | O_NOCTTY | O_CLOEXEC)
#define PROPERTIES	"--property=Environment,EnvironmentFiles,ExecStart," \
	"ExecStartPre"
#define VARIABLE_BYTES	"ABCDEFGHIJKLMNOPQRSTUVWXYZ" \
	"abcdefghijklmnopqrstuvwxyz0123456789_"

struct secret_sources {
	char		properties[TEXT_BYTES];
	struct buf	files, container;
	/* The child reads the files, because a user's unit can name any. */
	bool		of_user_unit;
	char		arguments[TEXT_BYTES], variables[TEXT_BYTES];
	size_t		argument_bytes, variable_bytes;
};

/* Copy the text between two markers, and advance *text.  NULL if none. */
static char *
copy_between(const char **text, const char *before, const char *after)
{
	const char *start = strstr(*text, before), *end;

	if (start == NULL)
		return NULL;
	start += strlen(before);
	end = strstr(start, after);
	*text = end != NULL ? end : start + strlen(start);
	return strndup(start, (size_t)(*text - start));
}

/* Append the text of a regular file and a NUL, and close the descriptor. */
static void
read_file(struct buf *files, int file)
{
	char text[TEXT_BYTES];
	struct stat status;
	ssize_t length = 0;

	if (file == -1)
		return;
	if (fstat(file, &status) == 0 && S_ISREG(status.st_mode))
		length = file_read_all(file, text, sizeof(text) - 1);
	close(file);
	if (length <= 0 || files->length >= FILES_BYTES)
		return;
	text[length] = '\0';
	buf_add(files, text, strlen(text) + 1);
}

static void
read_environment_files(struct secret_sources *sources)
{
	const char *rest = sources->properties;
	char *pattern;
	glob_t found;

	while ((pattern = copy_between(&rest, "\nEnvironmentFiles=",
	    " (ignore_errors=")) != NULL) {
		found = (glob_t){ 0 };
		if (glob(pattern, 0, NULL, &found) == 0)
			for (size_t i = 0; i < found.gl_pathc; i++)
				read_file(&sources->files,
				    open(found.gl_pathv[i], OPEN_FILE));
		globfree(&found);
		free(pattern);
	}
}

/*
 * systemd rejects a line with "export" and quotes it in the log, and a comment
 * often keeps the key of an earlier run.
 */
static void
add_ignored_lines(struct secret_set *set, const char *text)
{
	const char *line;
	size_t name;

	for (; *text != '\0'; text += strspn(text, "\r\n")) {
		line = text + strspn(text, "#; \t");
		if (str_has_prefix(line, "export "))
			line += strlen("export ");
		text = line + strcspn(line, "\r\n");
		name = strspn(line, VARIABLE_BYTES);
		if (line[name] == '=' && line[name + 1] != '/' &&
		    secret_is_name(line, name))
			secret_set_add(set, line + name + 1,
			    (size_t)(text - line) - name - 1);
	}
}

/* Append the values that assignments give to a variable, each as a word. */
static void
append_values(struct buf *command, const json_t *assignments, const char *name,
    size_t length)
{
	const json_t *assignment;
	const char *text;
	size_t i;

	json_array_foreach(assignments, i, assignment) {
		text = json_string_value(assignment);
		if (strncmp(text, name, length) == 0 && text[length] == '=' &&
		    command->length < FILES_BYTES) {
			buf_text(command, text + length + 1);
			buf_text(command, " ");
		}
	}
}

/* A variable of any name is a secret if a secret option refers to it. */
static void
add_expanded_command(struct secret_set *set, const char *text,
    const json_t *assignments)
{
	struct buf command = { .grows = true };
	size_t length;

	while (text[length = strcspn(text, "$")] != '\0') {
		buf_add(&command, text, length);
		text += length + 1 + (text[length + 1] == '{');
		length = strspn(text, VARIABLE_BYTES);
		append_values(&command, assignments, text, length);
		text += length + (text[length] == '}');
	}
	buf_add(&command, text, length + 1);
	if (!command.failed)
		secret_set_add_command(set, command.text);
	free(command.text);
}

void
server_secrets_parse_unit(struct secret_set *set, const char *properties,
    struct buf *files)
{
	json_t *assignments = json_array(), *parsed, *assignment;
	const char *rest = properties;
	size_t i, length;
	char *text = unit_next_property(&rest, "Environment"), *list = text;
	const char *word;

	while ((word = words_unquote(&list)) != NULL)
		(void)json_array_append_new(assignments,
		    json_string_nocheck(word));
	free(text);
	for (i = 0; i < files->length; i += length + 1) {
		length = strlen(files->text + i);
		add_ignored_lines(set, files->text + i);
		parsed = environment_file_parse(files->text + i);
		(void)json_array_extend(assignments, parsed);
		json_decref(parsed);
	}
	json_array_foreach(assignments, i, assignment)
		secret_set_add_variable(set, json_string_value(assignment));
	rest = properties;
	while ((text = copy_between(&rest, "argv[]=",
	    " ; ignore_errors=")) != NULL) {
		add_expanded_command(set, text, assignments);
		free(text);
	}
	json_decref(assignments);
}

void
server_secrets_parse_container(struct secret_set *set, const json_t *container)
{
	const json_t *arguments = json_object_get(container, "Args"), *word;
	const char **words = calloc(json_array_size(arguments) + 1,
	    sizeof(*words));
	size_t i, count = 0;

	json_array_foreach(arguments, i, word)
		if (words != NULL && json_is_string(word))
			words[count++] = json_string_value(word);
	secret_set_add_arguments(set, words, count);
	free(words);
	json_array_foreach(json_object_get(json_object_get(container, "Config"),
	    "Env"), i, word)
		if (json_is_string(word))
			secret_set_add_variable(set, json_string_value(word));
}

static void
parse_process(struct secret_set *set, const struct secret_sources *sources)
{
	const char **words = calloc(sources->argument_bytes + 1,
	    sizeof(*words));
	size_t at, count = 0;

	for (at = 0; words != NULL && at < sources->argument_bytes;
	    at += strlen(sources->arguments + at) + 1)
		words[count++] = sources->arguments + at;
	secret_set_add_arguments(set, words, count);
	free(words);
	for (at = 0; at < sources->variable_bytes;
	    at += strlen(sources->variables + at) + 1)
		secret_set_add_variable(set, sources->variables + at);
}

/* Write the values, an empty string and the files, and release the set. */
static int
write_set(struct secret_set *set, int output)
{
	int error = file_write_all(output, set->values.text,
	    set->values.length);

	if (error == 0)
		error = file_write_all(output, "", 1);
	if (error == 0)
		error = file_write_all(output, set->files.text,
		    set->files.length);
	secret_set_free(set);
	return error;
}

/* Run a task that ends with write_set(), and add its result to a set. */
static int
run_task(struct secret_set *set, const struct server_user *user,
    struct server_task task)
{
	struct buf output = { .grows = true };
	bool is_file = false;
	size_t length;
	int error;

	task.timeout_ms = PARSE_LIMIT_MS;
	task.output = &output;
	task.output_max = (size_t)2 * SECRET_SET_BYTES;
	error = server_user_run(user, &task);
	for (size_t at = 0; at < output.length; at += length + 1) {
		length = strnlen(output.text + at, output.length - at);
		is_file |= length == 0;
		if (!is_file)
			secret_set_add_value(set, output.text + at, length);
		else if (at + length < output.length)
			secret_set_add_file(set, output.text + at);
	}
	free(output.text);
	return error;
}

static int
parse_sources(void *context, int output)
{
	struct secret_sources *sources = context;
	struct secret_set set = { .digest_count = 0 };
	json_t *container = NULL;

	if (sources->of_user_unit)
		read_environment_files(sources);
	server_secrets_parse_unit(&set, sources->properties, &sources->files);
	if (sources->container.length > 0)
		container = container_load(sources->container.text);
	server_secrets_parse_container(&set, container);
	json_decref(container);
	parse_process(&set, sources);
	return write_set(&set, output);
}

/* Returns false if the unit or the container cannot be read. */
static bool
read_sources(struct secret_sources *sources, const struct owner *owner,
    pid_t server)
{
	static const char properties[] = PROPERTIES;
	struct container container;
	bool done = true;

	sources->files.grows = true;
	if (owner->kind == DROVER_REPAIR_UNIT) {
		/* Every property then follows a newline. */
		sources->properties[0] = '\n';
		done = unit_run_tool(owner, (const char *[]){ "systemctl",
		    "show", properties, "--", owner->name, NULL },
		    sources->properties + 1, TEXT_BYTES - 1) == 0;
		sources->of_user_unit = owner->of_user;
		/* systemd opens the files of a system unit as root too. */
		if (!owner->of_user)
			read_environment_files(sources);
	} else if (owner->kind == DROVER_REPAIR_CONTAINER &&
	    !container_describe(&container, owner, &sources->container)) {
		sources->container.length = 0;
		done = false;
	}
	if (server <= 1)
		return done;
	sources->argument_bytes = process_read_file(server, "cmdline",
	    sources->arguments, TEXT_BYTES - 1);
	sources->variable_bytes = process_read_file(server, "environ",
	    sources->variables, TEXT_BYTES - 1);
	return done;
}

static int
add_server_secrets(struct secret_set *set, const struct owner *owner,
    pid_t server)
{
	struct secret_sources *sources = calloc(1, sizeof(*sources));
	struct server_user user = { .process = -1 };
	int error = 0;

	if (sources == NULL)
		return -ENOMEM;
	set->is_incomplete |= !read_sources(sources, owner, server);
	if (sources->of_user_unit)
		error = server_user_of_owner(&user, owner);
	if (error == 0)
		error = run_task(set, sources->of_user_unit ? &user : NULL,
		    (struct server_task){ .run = parse_sources,
		    .context = sources });
	server_user_free(&user);
	free(sources->container.text);
	free(sources->files.text);
	free(sources);
	return error;
}

struct key_files {
	const struct buf	*paths;
	int			 root;	/* of the server */
	char			 directory[PATH_MAX];
};

/* A file has one key on each line.  A key for TLS is never in a message. */
static int
read_key_files(void *context, int output)
{
	struct open_how how = { .flags = OPEN_FILE,
		.resolve = RESOLVE_IN_ROOT | RESOLVE_NO_MAGICLINKS };
	const struct key_files *files = context;
	struct secret_set set = { .digest_count = 0 };
	struct buf text = { .grows = true };
	char path[2 * PATH_MAX], *rest, *line;
	const char *name;

	for (size_t at = 0; at < files->paths->length; at += strlen(name) + 1) {
		name = files->paths->text + at;
		text.length = 0;
		if (str_build(path, sizeof(path), "%s/%s",
		    name[0] == '/' ? "" : files->directory, name) == 0)
			read_file(&text, (int)syscall(__NR_openat2, files->root,
			    path, &how, sizeof(how)));
		if (text.length == 0 || strstr(text.text, "-----BEGIN") != NULL)
			continue;
		for (rest = text.text; (line = strsep(&rest, "\r\n")) != NULL;)
			if (line[0] != '#')
				secret_set_add(&set, line, strlen(line));
	}
	free(text.text);
	return write_set(&set, output);
}

/* The server chose these paths, so read them as its user, inside its root. */
static int
add_key_files(struct secret_set *set, const struct owner *owner, pid_t server)
{
	struct key_files files = { .paths = &set->files };
	struct server_user user;
	int error = 0;

	if (set->files.length == 0 || server <= 1 ||
	    !server_owner_may_run(owner, server))
		return 0;
	if (server_user_of_process(&user, server) == 0 &&
	    (files.root = server_user_open_root(&user)) >= 0) {
		(void)!readlinkat(user.process, "cwd", files.directory,
		    sizeof(files.directory) - 1);
		error = run_task(set, &user, (struct server_task){
		    .run = read_key_files, .context = &files,
		    .files = { files.root } });
		close(files.root);
	}
	server_user_free(&user);
	return error;
}

/* The file has one line for each secret, with its length and its hash. */
static void
load_digests(struct secret_set *set, const char *text)
{
	struct secret_digest digest;
	char *end;

	while (set->digest_count < SECRET_DIGESTS_MAX) {
		digest.length = strtoull(text, &end, 10);
		digest.hash = strtoull(end, &end, 16);
		if (*end != '\n' || digest.length == 0)
			break;
		set->digests[set->digest_count++] = digest;
		text = end + 1;
	}
}

/* Add the earlier digests to the set, and record those of its values. */
static void
update_digests(struct secret_set *set, const char *state, const char *backend)
{
	char directory[PLACE_BYTES], path[PATH_MAX];
	char stored[SECRET_DIGESTS_MAX * DIGEST_LINE_BYTES + 1];
	char text[sizeof(stored)] = "";
	const char *value;

	if (strchr(backend, '/') != NULL ||
	    place_open(state, SERVER_SECRETS_DIRECTORY, directory) != 0)
		return;
	str_setf(path, sizeof(path), "%s/%s.digests", directory, backend);
	(void)file_read_text(path, O_NOFOLLOW, stored, sizeof(stored));
	load_digests(set, stored);
	for (size_t at = 0; at < set->values.length; at += strlen(value) + 1) {
		value = set->values.text + at;
		secret_set_add_digest(set, secret_digest_of(value,
		    strlen(value)));
	}
	for (size_t i = 0; i < set->digest_count; i++)
		if (str_extend(text, sizeof(text), "%" PRIu64 " %" PRIx64 "\n",
		    set->digests[i].length, set->digests[i].hash) != 0)
			break;
	if (strcmp(text, stored) != 0)
		(void)file_save(path, 0600,
		    &(struct file_piece){ text, strlen(text) }, 1);
}

void
server_secrets_read(struct secret_set *set, const char *state,
    const struct config_backend_entry *backend, const struct owner *owner,
    pid_t server)
{
	char key[KEY_FILE_BYTES];
	int error;

	(void)key_file_read(backend->key_file, key);
	secret_set_add(set, key, strlen(key));
	explicit_bzero(key, sizeof(key));
	if (backend->url_secret != NULL)
		secret_set_add_command(set, backend->url_secret);
	secret_set_add_command(set, backend->command);
	error = add_server_secrets(set, owner, server);
	if (error == 0)
		error = add_key_files(set, owner, server);
	set->is_incomplete |= error != 0;
	if (error != 0)
		log_warnx("cannot read the secrets of %s to remove them from "
		    "its messages: %s", backend->name, strerror(-error));
	update_digests(set, state, backend->name);
}

static pid_t
find_server(const struct config_backend_entry *backend)
{
	struct occupant occupant = occupant_find(backend);

	return occupant.server != 0 ? occupant.server : occupant.holder;
}

void
server_secrets_find(struct secret_set *set, const char *state,
    const struct config_backend_entry *backend)
{
	struct owner owner = owner_configured(backend);
	char directory[PLACE_BYTES];
	struct owner_record record;

	/* Even an owner that is no longer accepted may have written the log. */
	if (owner.kind == DROVER_REPAIR_UNKNOWN &&
	    owner_open_directory(state, directory) == 0 &&
	    owner_record_read(&record, directory, backend->name) &&
	    owner_record_has_url(&record, backend->url))
		owner = record.owner;
	server_secrets_read(set, state, backend, &owner, find_server(backend));
}

void
server_secrets_remember(const char *state,
    const struct config_backend_entry *backend)
{
	const struct owner none = { .kind = DROVER_REPAIR_UNKNOWN };
	struct secret_set set = { .digest_count = 0 };

	server_secrets_read(&set, state, backend, &none, find_server(backend));
	secret_set_free(&set);
}

struct error_filter {
	struct secret_set	set;
	char			backend[64];	/* of the set, or "" */
	char			text[ERROR_BYTES];
};

static int
filter_text(void *context, int output)
{
	struct error_filter *filter = context;

	secret_remove(filter->text, ERROR_BYTES, &filter->set, SECRET_MARK);
	return file_write_all(output, filter->text, ERROR_BYTES);
}

void
server_secrets_filter_error(const char *state,
    const struct config_backend_entry *backend, json_t *response)
{
	/* A step that waits for a server can receive many errors. */
	static struct error_filter filter;
	json_t *error = json_object_get(response, "error");
	struct server_task task = { .run = filter_text, .context = &filter,
		.timeout_ms = PARSE_LIMIT_MS };
	char text[ERROR_BYTES];
	bool done;

	if (json_is_object(error))
		error = json_object_get(error, "message");
	if (!json_is_string(error))
		return;
	if (strcmp(filter.backend, backend->name) != 0) {
		secret_set_free(&filter.set);
		server_secrets_find(&filter.set, state, backend);
		str_set(filter.backend, sizeof(filter.backend), backend->name);
	}
	str_clip(filter.text, sizeof(filter.text), json_string_value(error));
	done = server_user_run_fixed(NULL, &task, text, sizeof(text)) == 0;
	text[ERROR_BYTES - 1] = '\0';
	if (!done || json_string_set(error, text) != 0)
		(void)json_string_set(error, SECRET_MARK);
}
