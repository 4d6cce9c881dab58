#include "config/knob.h"
#include "lib/str.h"

#include <ctype.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "config/backend_kind.h"

#define BETWEEN_WORDS	" \t'\""
#define LLAMA_PROGRAM	"llama-server"
/* Larger than any slot or token count that a server accepts. */
#define NUMBER_MAX	100000000

const struct knob knobs[KNOBS] = {
#define KNOB(NAME, name, option, brief, variable, usual, values, WAY, help) \
	{ name, option, brief, variable, usual, values, KNOB_WAY_##WAY, help },
#include <drover/tables/knobs.def>
#undef KNOB
};

enum knob_number
knob_find(const char *name)
{
	enum knob_number knob = 0;

	while (knob < KNOBS && strcmp(knobs[knob].name, name) != 0)
		knob++;
	return knob;
}

bool
knob_is_of_router(enum knob_number knob)
{
	return knobs[knob].option[0] == '\0';
}

bool
knob_sets_router(const char *text)
{
	struct knob_setting setting;

	return knob_read(&setting, text) && knob_is_of_router(setting.knob);
}

bool
knob_is_of(enum knob_number knob, const struct config_backend_entry *backend)
{
	if (knob_is_of_router(knob))
		return true;
	if (backend->spread[0] != '\0')
		return false;
	/* A drop-in can set a unit's environment, but not add options. */
	if (backend->command[0] == '\0' && (backend->container[0] != '\0' ||
	    !backend_traits_configured(backend)->tuned_by_variables))
		return false;
	return backend_traits_configured(backend)->llama_options ||
	    (backend_traits_configured(backend)->tuned_by_variables &&
	    knobs[knob].variable[0] != '\0');
}

bool
knob_is_tuned(enum knob_number knob, const struct config_backend_entry *backend)
{
	return knob_is_of(knob, backend) &&
	    group_has(backend->tune, knobs[knob].name);
}

struct config_backend_entry
knob_tune_discovered(struct config_backend_entry backend)
{
	enum drover_backend_kind kind;

	for (kind = 0; kind < BACKEND_KINDS; kind++)
		if (backend_traits(kind)->tuned_by_variables)
			backend.kind = (enum config_backends_kind)kind;
	backend.tune = (char *)knobs[KNOB_SLOTS].name;
	return backend;
}

bool
knob_read(struct knob_setting *setting, const char *text)
{
	size_t length = strcspn(text, "=");
	char name[KNOB_SETTING_BYTES];

	if (text[length] == '\0' || length >= sizeof(name))
		return false;
	str_setf(name, sizeof(name), "%.*s", (int)length, text);
	setting->knob = knob_find(name);
	if (setting->knob == KNOBS ||
	    !group_has(knobs[setting->knob].values, text + length + 1))
		return false;
	str_set(setting->value, sizeof(setting->value), text + length + 1);
	return true;
}

void
knob_write(const struct knob_setting *setting, char text[KNOB_SETTING_BYTES])
{
	str_setf(text, KNOB_SETTING_BYTES, "%s=%s", knobs[setting->knob].name,
	    setting->value);
}

void
knob_set(struct knob_values *values, const struct knob_setting *setting)
{
	str_set(values->of[setting->knob], KNOB_VALUE_BYTES, setting->value);
	if (setting->knob == KNOB_SLOTS)
		values->of[KNOB_LIMIT][0] = '\0';
}

/*
 * Return a value's sort order: the number itself, or a word's position counted
 * from 1.  Returns 0 if the value is invalid.
 */
static long long
rank_of(enum knob_number knob, const char *value)
{
	const char *values = knobs[knob].values;
	char word[GROUP_NAME_BYTES], *end;
	long long rank;

	if (isdigit((unsigned char)values[0])) {
		rank = strtoll(value, &end, 10);
		return *end == '\0' && rank > 0 && rank < NUMBER_MAX ? rank : 0;
	}
	for (rank = 1; group_next(&values, word); rank++)
		if (strcmp(word, value) == 0)
			return rank;
	return 0;
}

int
knob_compare(enum knob_number knob, const char *value, const char *other)
{
	long long left = rank_of(knob, value), right = rank_of(knob, other);

	return left == 0 || right == 0 ? 0 : (left > right) - (left < right);
}

bool
knob_step(enum knob_number knob, const char *from, bool up,
    struct knob_setting *next)
{
	const char *values = knobs[knob].values;
	char word[GROUP_NAME_BYTES];
	bool found = false;

	while (!(found && up) && group_next(&values, word)) {
		if (knob_compare(knob, word, from) != (up ? 1 : -1))
			continue;
		next->knob = knob;
		str_set(next->value, sizeof(next->value), word);
		found = true;
	}
	return found;
}

/* Return the text after the last "name" or "name=" in a command, or NULL. */
static const char *
find_value(const char *command, const char *name)
{
	size_t length = strlen(name);
	const char *at, *found = NULL;

	for (at = command; length > 0 && (at = strstr(at, name)) != NULL;
	    at += length)
		if ((at == command || strchr(BETWEEN_WORDS, at[-1]) != NULL) &&
		    strchr(BETWEEN_WORDS "=", at[length]) != NULL)
			found = at + length;
	return found == NULL ? NULL : found + strspn(found, BETWEEN_WORDS "=");
}

/* Match the NAME of "bwrap --setenv NAME VALUE", which has no "=". */
static bool
is_bwrap_variable(const char *command, const char *name)
{
	static const char option[] = " --setenv ";
	size_t before = (size_t)(name - command), length = sizeof(option) - 1;

	return before >= length && str_has_prefix(name - length, option) &&
	    memmem(command, before, "bwrap", strlen("bwrap")) != NULL;
}

/* Return the value, possibly empty, of the last assignment, or NULL. */
static const char *
find_assignment(const char *command, const char *variable)
{
	size_t length = strlen(variable);
	const char *at, *found = NULL;

	for (at = command; length > 0 && (at = strstr(at, variable)) != NULL;
	    at += length)
		if ((at == command || strchr(BETWEEN_WORDS, at[-1]) != NULL) &&
		    (at[length] == '=' ||
		    (at[length] == ' ' && is_bwrap_variable(command, at))))
			found = at + length + 1;
	return found == NULL ? NULL : found + (*found == '"' || *found == '\'');
}

/*
 * Skip a wrapper such as "taskset -c 4", whose options are not the server's.
 * A word that follows an option is its value, so it is not the program.
 */
static const char *
skip_wrapper(const char *command)
{
	const size_t name = strlen(LLAMA_PROGRAM);
	bool is_value = false;
	size_t length;

	for (const char *at = command; *at != '\0'; at += length) {
		at += strspn(at, BETWEEN_WORDS);
		length = strcspn(at, BETWEEN_WORDS);
		if (!is_value && *at != '-' && length >= name &&
		    str_has_prefix(at + length - name, LLAMA_PROGRAM))
			return at;
		is_value = *at == '-';
	}
	return command;
}

static const char *
find_option_value(const char *command, const char *option, const char *brief)
{
	const char *server = skip_wrapper(command);
	const char *one = find_value(server, option);
	const char *other = find_value(server, brief);

	return one == NULL || (other != NULL && other > one) ? other : one;
}

/* Read the knob's value from the command.  Returns false if it is not set. */
static bool
read_given(const struct config_backend_entry *backend, enum knob_number knob,
    char value[KNOB_VALUE_BYTES])
{
	const char *at =
	    backend_traits_configured(backend)->tuned_by_variables ?
	    find_assignment(backend->command, knobs[knob].variable) :
	    find_option_value(backend->command, knobs[knob].option,
	    knobs[knob].brief);

	str_fmt(value, KNOB_VALUE_BYTES, "%.*s", at == NULL ? 0 :
	    (int)strcspn(at, BETWEEN_WORDS), at == NULL ? "" : at);
	return at != NULL;
}

static long long
given_number(const struct config_backend_entry *backend, enum knob_number knob)
{
	char value[KNOB_VALUE_BYTES];

	(void)read_given(backend, knob, value);
	return rank_of(knob, value);
}

void
knob_given(const struct config_backend_entry *backend,
    struct knob_values *values)
{
	enum knob_number knob;
	char *value;

	for (knob = 0; knob < KNOBS; knob++) {
		value = values->of[knob];
		if (!read_given(backend, knob, value))
			str_set(value, KNOB_VALUE_BYTES,
			    knobs[knob].default_value);
		/* llama-server may divide its context among the slots. */
		if (rank_of(knob, value) == 0 || (knob == KNOB_CONTEXT &&
		    !backend_traits_configured(backend)->tuned_by_variables))
			value[0] = '\0';
	}
}

/* The buffer has space for the longest command with every knob. */
static void __attribute__((format(printf, 2, 3)))
append(char command[KNOB_COMMAND_BYTES], const char *format, ...)
{
	va_list list;

	va_start(list, format);
	str_vadd(command, KNOB_COMMAND_BYTES, format, list);
	va_end(list);
}

/*
 * Add the context size to the command.  With an explicit slot count,
 * llama-server divides its context among the slots unless --kv-unified is
 * given.
 */
static void
add_context(const struct config_backend_entry *backend,
    const struct knob_values *values, char command[KNOB_COMMAND_BYTES])
{
	long long each = rank_of(KNOB_CONTEXT, values->of[KNOB_CONTEXT]);
	long long slots = rank_of(KNOB_SLOTS, values->of[KNOB_SLOTS]);
	long long parts = given_number(backend, KNOB_SLOTS);
	bool divides = parts > 0 &&
	    find_option_value(backend->command, "--kv-unified", "-kvu") == NULL;

	if (divides && each == 0 && slots > 0)
		each = given_number(backend, KNOB_CONTEXT) / parts;
	if (divides && each > 0)
		each *= slots > 0 ? slots : parts;
	else if (slots > 0)
		append(command, " --kv-unified");
	if (each > 0)
		append(command, " %s %lld", knobs[KNOB_CONTEXT].option, each);
}

/*
 * Set an environment variable in the command.  An existing assignment is
 * replaced, because it would take precedence.
 */
static void
set_variable(char command[KNOB_COMMAND_BYTES], const char *variable,
    const char *value)
{
	char before[KNOB_COMMAND_BYTES];
	const char *at;

	memcpy(before, command, strlen(command) + 1);
	at = find_assignment(before, variable);
	command[0] = '\0';
	if (at == NULL)
		append(command, "env %s=%s %s", variable, value, before);
	else
		append(command, "%.*s%s%s", (int)(at - before), before, value,
		    at + strcspn(at, BETWEEN_WORDS));
}

/* Enable flash attention, which Ollama needs for a non-default KV cache. */
static void
add_flash_attention(const struct knob_values *values,
    char command[KNOB_COMMAND_BYTES])
{
	if (knob_compare(KNOB_KV, values->of[KNOB_KV],
	    knobs[KNOB_KV].default_value) != 0 &&
	    find_assignment(command, KNOB_FLASH_VARIABLE) == NULL)
		set_variable(command, KNOB_FLASH_VARIABLE, "1");
}

void
knob_command(const struct config_backend_entry *backend,
    const struct knob_values *values, char command[KNOB_COMMAND_BYTES])
{
	bool variables = backend_traits_configured(backend)->tuned_by_variables;
	enum knob_number knob;

	str_set(command, KNOB_COMMAND_BYTES, backend->command);
	for (knob = 0; knob < KNOBS; knob++) {
		if (values->of[knob][0] == '\0' || knob_is_of_router(knob))
			continue;
		if (variables)
			set_variable(command, knobs[knob].variable,
			    values->of[knob]);
		else if (knob != KNOB_CONTEXT)
			append(command, " %s %s", knobs[knob].option,
			    values->of[knob]);
	}
	if (variables)
		add_flash_attention(values, command);
	else
		add_context(backend, values, command);
}
