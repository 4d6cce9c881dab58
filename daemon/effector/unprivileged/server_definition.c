/*
 * Parses the settings of a unit, container, command or process.  This does no
 * I/O, and runs only without root.
 */
#include "effector/settings/server_state.h"

#include <stdio.h>
#include <stdlib.h>

#include "effector/server/unit.h"
#include "effector/unprivileged/environment_file.h"
#include "lib/hash.h"
#include "lib/json_get.h"
#include "lib/str.h"
#include "lib/util.h"
#include "lib/words.h"
#include "text/utc.h"

#define SHORT_ID_LENGTH	12

/* Append the words of a text to an array.  This modifies the text. */
static void
split_words(json_t *words, char *text)
{
	const char *word;

	while ((word = words_unquote(&text)) != NULL)
		server_state_add_word(words, word);
}

static json_t *
get_words(const char *text, const char *name)
{
	json_t *words = json_array();
	char *value;

	while ((value = unit_next_property(&text, name)) != NULL) {
		split_words(words, value);
		free(value);
	}
	return words;
}

static void
set_place(json_t *item, const char *path, int64_t changed_ms)
{
	if (item == NULL)
		return;
	(void)json_object_set_new(item, "place", json_string(path));
	(void)json_object_set_new(item, "changed_ms", json_integer(changed_ms));
}

/* Return true if a line contains "NAME=". */
static bool
assigns(const char *line, const char *name)
{
	for (const char *at = line; (at = strstr(at, name)) != NULL; at++)
		if (at[strlen(name)] == '=' &&
		    (at == line || words_length(at - 1) == 0))
			return true;
	return false;
}

static void
locate_settings(json_t *set, const char *text, const char *path,
    int64_t changed_ms)
{
	char *copy = strdup(text), *rest = copy;
	const char *key, *name, *line;
	json_t *item;

	while (copy != NULL && (line = unit_next_line(&rest)) != NULL)
		json_object_foreach(set, key, item) {
			name = key[0] == SETTING_OPTION ||
			    key[0] == SETTING_PROPERTY ? "ExecStart" :
			    settings_name(key);
			if (name[0] != '\0' && assigns(line, name) &&
			    !json_get_flag(item, "overrides"))
				set_place(item, path, changed_ms);
		}
	free(copy);
}

/* Note when a file last changed, and return that time. */
static int64_t
note_file_time(json_t *state, const json_t *file)
{
	int64_t changed_ms = json_get_integer(file, "changed_ms");

	server_state_advance(state, "edited_ms", changed_ms);
	server_state_advance(state, "edited_ms",
	    json_get_integer(file, "directory_ms"));
	return changed_ms;
}

/* Find the file that sets each setting.  Later files override earlier ones. */
static void
locate_in_unit(json_t *state, const json_t *files)
{
	const char *path, *text;
	int64_t changed_ms;
	json_t *file;
	size_t i;

	json_array_foreach(json_object_get(files, "unit"), i, file) {
		path = json_get_text(file, "path");
		text = json_get_text(file, "text");
		changed_ms = note_file_time(state, file);
		locate_settings(json_object_get(state, STATE_DEFINITION), text,
		    path, changed_ms);
		locate_settings(json_object_get(state, STATE_QUOTAS), text,
		    path, changed_ms);
	}
}

static json_t *
list_environment_files(const char *text)
{
	json_t *patterns = json_array();
	char *path, *end;

	while ((path = unit_next_property(&text, "EnvironmentFiles")) != NULL) {
		end = strstr(path, " (ignore_errors=");
		if (end != NULL) {
			*end = '\0';
			server_state_add_word(patterns, path);
		}
		free(path);
	}
	return patterns;
}

json_t *
server_definition_list_files(const char *text)
{
	json_t *paths = get_words(text, "FragmentPath");
	json_t *drop_ins = get_words(text, "DropInPaths");

	(void)json_array_extend(paths, drop_ins);
	json_decref(drop_ins);
	return json_pack("{s:o, s:o}", "unit", paths, "environment",
	    list_environment_files(text));
}

/* "values" keeps the variables in clear text, to expand the command. */
static json_t *
add_variable(json_t *state, json_t *values, const char *assignment)
{
	size_t length = strcspn(assignment, "=");
	char name[SETTING_VALUE_BYTES];

	if (assignment[length] == '\0')
		return NULL;
	if (str_build(name, sizeof(name), "%.*s", (int)length, assignment) == 0)
		(void)json_object_set_new(values, name,
		    json_string(assignment + length + 1));
	return settings_put_variable(server_state_set(state, STATE_DEFINITION),
	    assignment);
}

static void
read_environment_file(json_t *state, json_t *values, const json_t *file)
{
	const char *path = json_get_text(file, "path");
	int64_t changed_ms = note_file_time(state, file);
	char *text = strdup(json_get_text(file, "text"));
	json_t *assignment, *item;
	json_t *assignments = text != NULL ? environment_file_parse(text) :
	    NULL;
	size_t i;

	json_array_foreach(assignments, i, assignment) {
		item = add_variable(state, values,
		    json_string_value(assignment));
		set_place(item, path, changed_ms);
		/* The unit's own files cannot override this one. */
		(void)json_object_set_new(item, "overrides", json_true());
	}
	json_decref(assignments);
	free(text);
}

/* Apply the unit's settings in the order that systemd.exec(5) gives. */
static void
read_environment(json_t *state, json_t *values, const char *text,
    const json_t *files)
{
	json_t *words = get_words(text, "Environment"), *word, *file;
	char key[SETTING_KEY_BYTES];
	size_t i;

	json_array_foreach(words, i, word)
		(void)add_variable(state, values, json_string_value(word));
	json_decref(words);
	json_array_foreach(json_object_get(files, "environment"), i, file)
		read_environment_file(state, values, file);
	words = list_environment_files(text);
	if (json_array_size(words) > 0)
		(void)json_object_set_new(state, "environment_files",
		    json_true());
	json_decref(words);
	words = get_words(text, "UnsetEnvironment");
	json_array_foreach(words, i, word) {
		settings_make_key(key, SETTING_VARIABLE,
		    json_string_value(word));
		(void)json_object_del(server_state_set(state, STATE_DEFINITION),
		    key);
		(void)json_object_del(values, json_string_value(word));
	}
	json_decref(words);
}

/* Move the variables of "env NAME=VALUE PROGRAM" from a command to a set. */
static void
extract_variables(json_t *set, json_t *words)
{
	const char *word = json_string_value(json_array_get(words, 0));

	if (word == NULL ||
	    (strcmp(word, "env") != 0 && !str_has_suffix(word, "/env")))
		return;
	(void)json_array_remove(words, 0);
	while ((word = json_string_value(json_array_get(words, 0))) != NULL &&
	    strchr(word, '=') != NULL) {
		/* No drop-in can override this value. */
		(void)json_object_set_new(settings_put_variable(set, word),
		    "in_command", json_true());
		(void)json_array_remove(words, 0);
	}
}

/* Add a command, given as an array, which this modifies. */
static void
add_command(json_t *state, json_t *words)
{
	json_t *set = server_state_set(state, STATE_DEFINITION);
	const char *program;

	extract_variables(set, words);
	program = json_string_value(json_array_get(words, 0));
	if (program == NULL)
		return;
	(void)settings_put(set, SETTING_PROPERTY, "the program", program);
	if (server_state_get_owner(state).kind != DROVER_REPAIR_CONTAINER &&
	    settings_has_form(program, SETTING_FORM_PATH))
		(void)json_object_set_new(state, "executable",
		    json_string(program));
	(void)json_array_remove(words, 0);
	settings_put_options(set, words);
}

/* Get the name in a word such as $NAME or ${NAME}.  Returns false if none. */
static bool
get_variable_name(const char *word, char name[SETTING_VALUE_BYTES])
{
	return sscanf(word, "${%159[A-Za-z0-9_]}", name) == 1 ||
	    sscanf(word, "$%159[A-Za-z0-9_]", name) == 1;
}

/* Expand the variables in a command, except one.  Returns a new array. */
static json_t *
expand_command(const json_t *command, const json_t *values, const char *except)
{
	json_t *words = json_array(), *word;
	char name[SETTING_VALUE_BYTES], *copy;
	size_t i;

	json_array_foreach(command, i, word) {
		if (!get_variable_name(json_string_value(word), name) ||
		    strcmp(name, except) == 0)
			(void)json_array_append(words, word);
		else if (json_string_value(word)[1] == '{')
			server_state_add_word(words,
			    json_get_text(values, name));
		else {
			copy = strdup(json_get_text(values, name));
			split_words(words, copy);
			free(copy);
		}
	}
	return words;
}

/* Point to a variable as the place of the options that depend on it. */
static void
locate_in_variable(json_t *set, const json_t *command, const json_t *values,
    const char *name)
{
	json_t *words = expand_command(command, values, name), *item;
	json_t *without = json_object(), *variable;
	char own[SETTING_KEY_BYTES], place[2 * SETTING_VALUE_BYTES + 8];
	const char *key;

	settings_make_key(own, SETTING_VARIABLE, name);
	variable = json_object_get(set, own);
	str_fmt(place, sizeof(place), "%s in %s", CLIP(name, 159),
	    CLIP(json_get_text(variable, "place"), 159));
	settings_put_options(without, words);
	json_object_foreach(set, key, item)
		if (key[0] == SETTING_OPTION && settings_name(key)[0] != '\0' &&
		    json_get_string(variable, "place") != NULL &&
		    !settings_are_equal(item, json_object_get(without, key)))
			set_place(item, place,
			    json_get_integer(variable, "changed_ms"));
	json_decref(without);
	json_decref(words);
}

/* Split the property "{ path=PATH ; argv[]=WORDS ; ignore_errors=... }". */
static json_t *
get_command(const char *text)
{
	char *value = unit_next_property(&text, "ExecStart"), *word, *rest;
	char *start = value != NULL ? strstr(value, "argv[]=") : NULL;
	char *end = start != NULL ? strstr(start, " ; ignore_errors=") : NULL;
	json_t *words = json_array();

	if (end != NULL) {
		*end = '\0';
		for (word = strtok_r(start + strlen("argv[]="), " ", &rest);
		    word != NULL; word = strtok_r(NULL, " ", &rest))
			server_state_add_word(words, word);
	}
	free(value);
	return words;
}

/* Convert a time per second, such as "1min 4.500000s", to a percentage. */
static void
format_cpu_quota(char text[32], const char *span)
{
	double percent = 0, number;
	char *unit;

	for (; (number = strtod(span, &unit)) > 0;
	    span = unit + strcspn(unit, " "))
		percent += number * (str_has_prefix(unit, "min") ? 6000 :
		    unit[0] == 's' ? 100 : unit[0] == 'm' ? 0.1 : 0.0001);
	str_fmt(text, 32, "%g%%", percent);
}

/* Write a limit as it would appear in a unit file. */
static void
format_limit(char text[32], const struct server_setting *setting,
    const char *value)
{
	char *end;
	uint64_t number = strtoull(value, &end, 10);

	if (end != value && strcmp(setting->name, "CPUQuota") == 0)
		format_cpu_quota(text, value);
	else if (end != value && *end == '\0')
		settings_format_limit(text, number,
		    setting->topic == CHANGE_MEMORY_LIMIT);
	else
		str_clip(text, 32, value);
}

static void
read_limit(json_t *state, const struct server_setting *setting,
    const char *text)
{
	char name[64], hard[32], soft[32], both[64], *value;
	const char *rest = text;

	value = unit_next_property(&rest, server_definition_property(setting));
	if (value == NULL || value[0] == '\0') {
		free(value);
		return;
	}
	/* Only a list of CPUs can be this long, and it needs no conversion. */
	if (strlen(value) >= sizeof(hard) - 1) {
		str_clip(hard, sizeof(hard), value);
		settings_put_with_legacy(server_state_set(state, STATE_QUOTAS),
		    SETTING_UNIT, setting->name, value, hard);
		free(value);
		return;
	}
	format_limit(hard, setting, value);
	free(value);
	str_setf(name, sizeof(name), "%sSoft", setting->name);
	value = unit_next_property(&text, name);
	format_limit(soft, setting, value != NULL ? value : hard);
	str_setf(both, sizeof(both), "%s:%s", soft, hard);
	(void)settings_put(server_state_set(state,
	    setting->form == SETTING_FORM_QUOTA ? STATE_QUOTAS :
	    STATE_DEFINITION), SETTING_UNIT, setting->name,
	    value == NULL || strcmp(soft, hard) == 0 ? hard : both);
	free(value);
}

/* systemd prints the members of a set in an order that varies. */
static uint64_t
hash_unordered(const json_t *words)
{
	uint64_t sum = 0;
	json_t *word;
	size_t i;

	json_array_foreach(words, i, word)
		sum += hash_mix(hash_string(HASH_START,
		    json_string_value(word)));
	return sum;
}

static void
read_property(json_t *state, const struct server_setting *setting,
    const char *text)
{
	json_t *words = get_words(text, server_definition_property(setting));
	char *value = unit_next_property(&text,
	    server_definition_property(setting));
	char hash[32];

	settings_format_limit(hash, hash_unordered(words), false);
	if (value != NULL && value[0] != '\0')
		(void)settings_put(server_state_set(state, STATE_DEFINITION),
		    SETTING_UNIT, setting->name,
		    setting->form == SETTING_FORM_HIDDEN ? hash : value);
	free(value);
	json_decref(words);
}

void
server_definition_parse_unit(json_t *state, const char *text,
    const json_t *files)
{
	const struct server_setting *setting = server_settings;
	const char *rest = text;
	char *load_state = unit_next_property(&rest, "LoadState");
	bool loaded = load_state != NULL && strcmp(load_state, "loaded") == 0;
	json_t *values, *command, *words, *word;
	char name[SETTING_VALUE_BYTES];
	size_t i;

	free(load_state);
	if (!loaded)
		return;
	values = json_object();
	read_environment(state, values, text, files);
	command = get_command(text);
	words = expand_command(command, values, "");
	add_command(state, words);
	json_decref(words);
	for (; setting < server_settings + server_settings_count; setting++) {
		if (setting->kind != SETTING_UNIT)
			continue;
		if (setting->form == SETTING_FORM_LIMIT ||
		    setting->form == SETTING_FORM_QUOTA)
			read_limit(state, setting, text);
		else
			read_property(state, setting, text);
	}
	locate_in_unit(state, files);
	json_array_foreach(command, i, word)
		if (get_variable_name(json_string_value(word), name))
			locate_in_variable(json_object_get(state,
			    STATE_DEFINITION), command, values, name);
	json_decref(command);
	json_decref(values);
}

/* The engines report an option that was not given as 0, "", null or empty. */
static void
read_container_option(json_t *set, const struct server_setting *setting,
    const json_t *value)
{
	json_int_t number = json_integer_value(value);
	char text[32];

	if (number > 0) {
		if (strcmp(setting->name, "--cpus") == 0)
			str_fmt(text, sizeof(text), "%g",
			    (double)number / 1e9);
		else
			settings_format_limit(text, (uint64_t)number,
			    setting->topic == CHANGE_MEMORY_LIMIT);
		(void)settings_put(set, SETTING_CONTAINER, setting->name, text);
	} else if (json_string_length(value) > 0)
		(void)settings_put(set, SETTING_CONTAINER, setting->name,
		    json_string_value(value));
	else if (json_array_size(value) + json_object_size(value) > 0)
		settings_put_collection(set, setting->name, value);
}

void
server_definition_parse_container(json_t *state, const json_t *object)
{
	const struct server_setting *setting = server_settings;
	json_t *set = server_state_set(state, STATE_DEFINITION), *word;
	json_t *words = json_pack("[s]", json_get_text(object, "Path"));
	const char *image = json_get_text(object, "Image"), *member;
	char group[16], id[SHORT_ID_LENGTH + 1];
	size_t i;

	json_array_foreach(json_object_get(json_object_get(object, "Config"),
	    "Env"), i, word)
		if (json_is_string(word))
			(void)settings_put_variable(set,
			    json_string_value(word));
	(void)json_array_extend(words, json_object_get(object, "Args"));
	add_command(state, words);
	json_decref(words);
	str_setf(id, sizeof(id), "%.*s", SHORT_ID_LENGTH,
	    strchr(image, ':') != NULL ? strchr(image, ':') + 1 : image);
	(void)settings_put(set, SETTING_PROPERTY, "the image ID", id);
	for (; setting < server_settings + server_settings_count; setting++) {
		if (setting->kind != SETTING_CONTAINER)
			continue;
		member = strchr(setting->source, '.') + 1;
		str_setf(group, sizeof(group), "%.*s",
		    (int)strcspn(setting->source, "."), setting->source);
		read_container_option(setting->form != SETTING_FORM_QUOTA ?
		    set : server_state_set(state, STATE_QUOTAS), setting,
		    json_object_get(json_object_get(object, group), member));
	}
	server_state_advance(state, "edited_ms",
	    utc_read(json_get_text(object, "Created")) / 1000000);
}

void
server_definition_parse_command(json_t *state, const char *command)
{
	char *copy = strdup(command);
	json_t *words = json_array();

	split_words(words, copy);
	add_command(state, words);
	json_decref(words);
	free(copy);
}

json_t *
server_definition_parse_process(const struct process_words *process)
{
	json_t *set = json_object(), *words = json_array();
	const char *text = process->environment;
	size_t at;

	(void)settings_put(set, SETTING_PROPERTY, "the program",
	    process->program);
	for (at = 0; at < process->environment_length;
	    at += strlen(text + at) + 1)
		(void)settings_put_variable(set, text + at);
	text = process->arguments;
	for (at = strlen(text) + 1; at < process->arguments_length;
	    at += strlen(text + at) + 1)
		server_state_add_word(words, text + at);
	settings_put_options(set, words);
	json_decref(words);
	return set;
}
