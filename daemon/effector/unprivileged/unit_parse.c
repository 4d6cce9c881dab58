/* Parses unit files and systemctl's output.  This runs only without root. */
#include "effector/server/unit.h"

#include <signal.h>
#include <stdlib.h>

#include "lib/str.h"
#include "lib/words.h"

#define BLANKS		" \t\r"
#define BYTE_ORDER_MARK	"\xef\xbb\xbf"

/* The default start limit of systemd. */
#define START_LIMIT_BURST	5
#define START_LIMIT_MS		10000

/* Return the rest of the line "NAME=VALUE", or NULL. */
static const char *
find_line(const char *text, const char *name)
{
	size_t length = strlen(name);

	while (*text != '\0') {
		if (str_has_prefix(text, name) && text[length] == '=')
			return text + length + 1;
		text += strcspn(text, "\n");
		text += strspn(text, "\n");
	}
	return NULL;
}

static const char *
find_property(const char *text, const char *name)
{
	const char *value = find_line(text, name);

	return value != NULL ? value : "";
}

char *
unit_next_property(const char **text, const char *name)
{
	const char *value = find_line(*text, name);

	if (value == NULL)
		return NULL;
	*text = strchrnul(value, '\n');
	return strndup(value, (size_t)(*text - value));
}

/* This follows config_parse() in systemd's conf-parser.c. */
char *
unit_next_line(char **text)
{
	char *start = *text, *end = start, *line;
	bool is_continued = true;

	if (*start == '\0')
		return NULL;
	if (str_has_prefix(start, BYTE_ORDER_MARK))
		memset(start, ' ', strlen(BYTE_ORDER_MARK));
	while (is_continued && *(line = *text) != '\0') {
		end = strchrnul(line, '\n');
		*text = end + (*end != '\0');
		/* A comment neither ends a continued line nor starts one. */
		if (strspn(line + strspn(line, BLANKS), "#;") > 0) {
			memset(line, ' ', (size_t)(*text - line));
			continue;
		}
		end -= end > line && end[-1] == '\r';
		is_continued = false;
		for (const char *at = end; at > line && at[-1] == '\\'; at--)
			is_continued = !is_continued;
		if (is_continued)
			memset(end - 1, ' ', (size_t)(*text - end) + 1);
	}
	while (end > start && strchr(BLANKS, end[-1]) != NULL)
		end--;
	*end = '\0';
	return start + strspn(start, BLANKS);
}

char *
unit_get_value(char *line, const char *key)
{
	if (!str_has_prefix(line, key))
		return NULL;
	line += strlen(key);
	line += strspn(line, BLANKS);
	return *line == '=' ? line + 1 + strspn(line + 1, BLANKS) : NULL;
}

static int64_t
get_number(const char *text, const char *name)
{
	return strtoll(find_property(text, name), NULL, 10);
}

static bool
is_one_of(const char *text, const char *name, const char *values)
{
	const char *value = find_property(text, name);

	return str_lists_word(values, value, strcspn(value, "\n"));
}

/*
 * A unit also fails if its server does not exit cleanly on "systemctl stop".
 * In that case the unit left the active state before the server exited.
 */
static bool
failed_while_stopping(const char *text)
{
	int64_t left_us = get_number(text, "ActiveExitTimestampMonotonic");

	return left_us > get_number(text, "ExecMainStartTimestampMonotonic") &&
	    left_us < get_number(text, "ExecMainExitTimestampMonotonic") &&
	    !is_one_of(text, "Result", "oom-kill start-limit-hit watchdog");
}

/*
 * When systemd refuses to restart a unit, Result still describes the last exit.
 * NRestarts does not show it either, because that counts restarts of any age.
 */
static bool
is_at_start_limit(const struct unit_status *status, const char *text)
{
	int64_t exit_us = get_number(text, "ExecMainExitTimestampMonotonic");
	int64_t resumed_us = get_number(text, "InactiveExitTimestampMonotonic");

	if (is_one_of(text, "Result", "start-limit-hit"))
		return true;
	/* A unit leaves the failed state as soon as a restart is scheduled. */
	if (exit_us != 0 && resumed_us != 0 &&
	    !is_one_of(text, "RestartMode", "direct"))
		return resumed_us > exit_us;
	return status->restarts >= START_LIMIT_BURST &&
	    status->last_run_ms < START_LIMIT_MS;
}

static enum drover_owner_state
classify(const struct unit_status *status, const char *text, int64_t now_ms)
{
	if (is_one_of(text, "ActiveState", "active reloading"))
		return status->pid != 0 &&
		    now_ms - status->active_ms < UNIT_STARTUP_MS ?
		    DROVER_OWNER_STATE_STARTING : DROVER_OWNER_STATE_RUNNING;
	if (is_one_of(text, "ActiveState", "deactivating"))
		return DROVER_OWNER_STATE_STOPPING;
	/* During boot, the unit is inactive while its start job waits. */
	if (is_one_of(text, "ActiveState", "activating") ||
	    get_number(text, "Job") != 0)
		return DROVER_OWNER_STATE_STARTING;
	if (is_one_of(text, "ActiveState", "inactive"))
		return DROVER_OWNER_STATE_STOPPED;
	if (!is_one_of(text, "ActiveState", "failed"))
		return DROVER_OWNER_STATE_UNKNOWN;
	if (is_one_of(text, "LoadState", "masked") ||
	    failed_while_stopping(text))
		return DROVER_OWNER_STATE_STOPPED;
	return is_at_start_limit(status, text) ?
	    DROVER_OWNER_STATE_START_LIMIT : DROVER_OWNER_STATE_FAILED;
}

void
unit_parse(struct unit_status *status, const char *text, int64_t now_ms)
{
	*status = (struct unit_status){
		.pid = (pid_t)get_number(text, "MainPID"),
		.restarts = (int)get_number(text, "NRestarts"),
		.exit_status = (int)get_number(text, "ExecMainStatus"),
		.killed = get_number(text, "ExecMainCode") > CLD_EXITED,
		.enabled = is_one_of(text, "UnitFileState",
		    "enabled generated"),
		.masked = is_one_of(text, "LoadState", "masked"),
		.missing = is_one_of(text, "LoadState", "not-found"),
		.has_job = get_number(text, "Job") != 0,
		.active_ms = get_number(text,
		    "ActiveEnterTimestampMonotonic") / 1000,
		.last_run_ms = get_number(text,
		    "ExecMainExitTimestampMonotonic") / 1000 - get_number(text,
		    "ExecMainStartTimestampMonotonic") / 1000 };
	if (!status->missing)
		status->state = classify(status, text, now_ms);
}

/* Return "NAME=VALUE" from the contents of /proc/PID/environ, or NULL. */
static const char *
find_variable(const char *words, size_t length, const char *name)
{
	const char *word;

	for (word = words; word < words + length; word += strlen(word) + 1)
		if (str_has_prefix(word, name) && word[strlen(name)] == '=')
			return word;
	return NULL;
}

bool
unit_parse_control(const char *text, const char *words, size_t length,
    const char *variable)
{
	const char *id = find_variable(words, length, "INVOCATION_ID");
	const char *assignment = find_variable(words, length, variable);
	bool is_listed = assignment == NULL;
	char *list, *rest, *word;

	if (!is_one_of(text, "RefuseManualStart", "no") ||
	    !is_one_of(text, "RefuseManualStop", "no"))
		return false;
	/* A container or sudo passes on nothing of the unit's environment. */
	if (id == NULL || !is_one_of(text, "InvocationID", strchr(id, '=') + 1))
		return false;
	/* An EnvironmentFile or a script would override a drop-in file too. */
	rest = list = unit_next_property(&text, "Environment");
	while (!is_listed && (word = words_unquote(&rest)) != NULL)
		is_listed = strcmp(word, assignment) == 0;
	free(list);
	return is_listed;
}

size_t
unit_parse_output(const char *text, bool *is_for_errors)
{
	char *copy = strdup(text), *rest = copy, *line, *value;
	const char *output = NULL, *errors = NULL;
	size_t offset;

	while (copy != NULL && (line = unit_next_line(&rest)) != NULL) {
		if ((value = unit_get_value(line, "StandardOutput")) != NULL)
			output = strstr(value, ":/");
		if ((value = unit_get_value(line, "StandardError")) != NULL)
			errors = strstr(value, ":/");
	}
	if ((*is_for_errors = errors != NULL))
		output = errors;
	offset = output != NULL ? (size_t)(output - copy) : SIZE_MAX;
	free(copy);
	return offset;
}
