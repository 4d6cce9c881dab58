/*
 * Finds in the evidence what has happened to a server: its last exit, and the
 * output of the run that failed.  Older output would suggest causes that no
 * longer apply, so it is dropped.
 */
#include "effector/examine/examine.h"

#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/stat.h>

#include "effector/logs/log_tail.h"
#include "effector/server/container.h"
#include "effector/server/unit.h"
#include "lib/json_get.h"
#include "lib/str.h"
#include "lib/util.h"
#include "lib/vec.h"
#include "serverlog/log_event.h"
#include "text/utc.h"

/* An exit can precede the symptom by this long, and still be its cause. */
#define EXIT_LEAD_MS	5000
/*
 * The lines of a file have no times, so only the last ones are trusted.  More
 * are read after an exit, which a long chain of tracebacks may precede.
 */
#define FILE_LINES	400
#define PRIORITY_WARNING 4

/* A server that is still down has been down since its last exit. */
static bool
is_exit_relevant(const struct examination *exam, pid_t main_pid)
{
	return exam->exit.count > 0 && (main_pid == 0 ||
	    exam->exit.at_ms >= examine_failure_start_ms(exam) - EXIT_LEAD_MS);
}

void
history_clean_line(char line[LOG_LINE_BYTES + 1], const char *text,
    size_t length)
{
	char *to = line;

	length = MIN(length, LOG_LINE_BYTES);
	memcpy(line, text, length);
	line[length - (length > 0 && text[length - 1] == '\n')] = '\0';
	for (const char *from = line; *from != '\0'; from++) {
		if (str_has_prefix(from, "\033["))
			from += 1 + strspn(from + 2, "0123456789;") +
			    (from[2 + strspn(from + 2, "0123456789;")] != '\0');
		else if (*from != '\r')
			*to++ = *from;
	}
	*to = '\0';
}

void
history_add_line(struct examination *exam, int64_t at_ms, const char *text,
    size_t length, bool of_manager)
{
	char line[LOG_LINE_BYTES + 1], *copy;
	struct exam_line *record;

	history_clean_line(line, text, length);
	/* One routine line suffices to show that the server went on working. */
	if (exam->log_count > 0 && log_event_has_trait(line, LOG_ROUTINE) &&
	    log_event_has_trait(exam->log[exam->log_count - 1].text,
	    LOG_ROUTINE))
		return;
	copy = strdup(line);
	record = copy == NULL ? NULL : vec_append(&exam->log, &exam->log_count,
	    &exam->log_capacity);
	if (record == NULL)
		free(copy);
	else
		*record = (struct exam_line){ at_ms, copy, of_manager };
}

/* Keep only the records from "first" up to, but not including, "end". */
static void
keep_records(struct examination *exam, size_t first, size_t end)
{
	for (size_t i = 0; i < exam->log_count; i++)
		if (i < first || i >= end)
			free(exam->log[i].text);
		else
			exam->log[i - first] = exam->log[i];
	exam->log_count = end - first;
}

bool
history_shows_clean_stop(const struct examination *exam)
{
	const struct exit_record *exit = &exam->exit;

	/* Without an owner, llama-server's last line is the only evidence. */
	if (exit->count == 0)
		return examine_is_gone(exam) && exam->log_count > 0 &&
		    exam->owner_state != DROVER_OWNER_STATE_STOPPED &&
		    str_has_suffix(exam->log[exam->log_count - 1].text,
		    "cleaning up before exit...");
	if (exit->count > 1 ||
	    (exit->result[0] != '\0' && strcmp(exit->result, "success") != 0))
		return false;
	if (exit->signal != 0)
		return exit->signal == SIGTERM || exit->signal == SIGINT;
	return exit->status == 0 && !exam->log_is_from_startup;
}

void
history_release(struct examination *exam)
{
	keep_records(exam, 0, 0);
	free(exam->log);
	json_decref(exam->unit);
	json_decref(exam->container);
}

/* The journal gives a message with control characters as an array of bytes. */
static void
add_entry(struct examination *exam, const json_t *entry, int64_t at_ms,
    bool of_manager)
{
	const json_t *message = json_object_get(entry, "MESSAGE");
	size_t length = MIN(json_array_size(message), LOG_LINE_BYTES);
	char bytes[LOG_LINE_BYTES];

	for (size_t i = 0; i < length; i++)
		bytes[i] = (char)json_integer_value(json_array_get(message, i));
	if (json_is_string(message))
		history_add_line(exam, at_ms, json_string_value(message),
		    json_string_length(message), of_manager);
	else if (length > 0)
		history_add_line(exam, at_ms, bytes, length, of_manager);
}

/* The position in the journal.  The indexes are those of log records. */
struct journal_state {
	size_t	run_start;
	size_t	failed_start, failed_end;
	bool	has_exited;	/* the present run has ended */
	bool	stopping;
};

static void
note_exit(struct examination *exam, struct journal_state *state, int64_t at_ms)
{
	if (state->has_exited)
		return;
	exam->exit = (struct exit_record){ .count = exam->exit.count + 1,
		.status = -1, .at_ms = at_ms };
	state->has_exited = true;
	state->failed_start = state->run_start;
	state->failed_end = SIZE_MAX;
}

static void
begin_run(struct examination *exam, struct journal_state *state)
{
	if (state->has_exited)
		state->failed_end = exam->log_count;
	state->run_start = exam->log_count;
	state->has_exited = false;
}

/* Process an entry of systemd by its fields, whose names are stable. */
static void
parse_manager_entry(struct examination *exam, struct journal_state *state,
    const json_t *entry, int64_t at_ms)
{
	const char *job = json_get_text(entry, "JOB_TYPE");
	const char *result = json_get_text(entry, "JOB_RESULT");
	const char *code = json_get_string(entry, "EXIT_CODE");
	int status = atoi(json_get_text(entry, "EXIT_STATUS"));

	if (job[0] != '\0' && strcmp(job, "start") != 0 &&
	    strcmp(job, "reload") != 0 && result[0] == '\0') {
		/* Whatever a requested stop provokes is no failure. */
		keep_records(exam, 0, 0);
		exam->exit = (struct exit_record){ 0 };
		*state = (struct journal_state){ .stopping = true };
		exam->stop_was_requested = true;
	} else if (job[0] != '\0' && strcmp(result, "dependency") != 0) {
		state->stopping = false;
		exam->stop_was_requested &= strcmp(job, "start") != 0;
		if (state->has_exited && strcmp(result, "failed") != 0 &&
		    at_ms - exam->exit.at_ms > MS_PER_S)
			begin_run(exam, state);
	} else if (state->stopping) {
		return;
	} else if (code != NULL) {
		note_exit(exam, state, at_ms);
		*(strcmp(code, "exited") == 0 ? &exam->exit.status :
		    &exam->exit.signal) = status;
	} else if (json_get_string(entry, "UNIT_RESULT") != NULL) {
		note_exit(exam, state, at_ms);
		if (exam->exit.result[0] == '\0')
			str_clip(exam->exit.result, sizeof(exam->exit.result),
			    json_get_text(entry, "UNIT_RESULT"));
	} else if (json_get_string(entry, "N_RESTARTS") != NULL) {
		/* systemd does not log an exit that it considers clean. */
		note_exit(exam, state, at_ms);
		begin_run(exam, state);
	} else if (atoi(json_get_text(entry, "PRIORITY")) <= PRIORITY_WARNING)
		add_entry(exam, entry, at_ms, true);
}

static struct journal_state
parse_entries(struct examination *exam, const json_t *entries)
{
	struct journal_state state = { 0 };
	const json_t *entry;
	int64_t at_ms;
	size_t i;

	json_array_foreach(entries, i, entry) {
		at_ms = atoll(json_get_text(entry, "__REALTIME_TIMESTAMP")) /
		    1000;
		if (json_get_string(entry, "UNIT") != NULL ||
		    json_get_string(entry, "USER_UNIT") != NULL)
			parse_manager_entry(exam, &state, entry, at_ms);
		else if (!state.stopping)
			add_entry(exam, entry, at_ms, false);
	}
	return state;
}

/* Return true if the run ended without drover having seen it respond. */
static bool
never_responded(const struct examination *exam)
{
	int64_t up_ms = exam->symptoms.up_ms;

	if (exam->log_count == 0)
		return true;
	return up_ms != 0 ? exam->log[0].at_ms > up_ms : exam->exit.count > 1;
}

void
history_parse_journal(struct examination *exam, const json_t *entries,
    pid_t main_pid)
{
	struct journal_state state = parse_entries(exam, entries);

	exam->has_log = json_array_size(entries) > 0;
	if (is_exit_relevant(exam, main_pid)) {
		keep_records(exam, state.failed_start, MIN(state.failed_end,
		    exam->log_count));
		exam->log_is_from_startup = never_responded(exam);
	} else {
		exam->exit = (struct exit_record){ 0 };
		keep_records(exam, state.run_start, exam->log_count);
	}
}

/* The text has the newest entry first. */
static void
parse_journal(struct examination *exam, char *text, pid_t main_pid)
{
	json_t *entries = json_array(), *entry;
	char *rest = text;

	while (rest != NULL)
		if ((entry = json_loads(strsep(&rest, "\n"), 0, NULL)) != NULL)
			json_array_insert_new(entries, 0, entry);
	history_parse_journal(exam, entries, main_pid);
	json_decref(entries);
}

json_t *
history_parse_properties(char *text)
{
	json_t *object = json_object();
	char *rest = text, *line, *name;
	const char *earlier;

	while ((line = strsep(&rest, "\n")) != NULL) {
		name = strsep(&line, "=");
		if (line == NULL)
			continue;
		/* systemctl prints one line for each environment file. */
		earlier = strcmp(name, "EnvironmentFiles") == 0 ?
		    json_get_string(object, name) : NULL;
		json_object_set_new(object, name, earlier == NULL ?
		    json_string(line) : json_pack("s++", earlier, "\n", line));
	}
	return object;
}

/* Restarts that preceded a long run are no part of the present failure. */
static int
count_recent_restarts(int restarts, int64_t last_run_ms)
{
	return last_run_ms < UNIT_STARTUP_MS ? restarts : 0;
}

/* The journal has no status for a clean exit, and may be disabled. */
static void
complete_exit(struct examination *exam, const struct unit_status *status)
{
	struct exit_record *exit = &exam->exit;
	const char *result = json_get_text(exam->unit, "Result");

	if (status->pid != 0 || exam->stop_was_requested ||
	    (status->state == DROVER_OWNER_STATE_STOPPED && !exam->has_log) ||
	    atoi(json_get_text(exam->unit, "ExecMainCode")) == 0)
		return;
	if (exit->count == 0)
		*exit = (struct exit_record){ .status = -1,
			.count = 1 + count_recent_restarts(status->restarts,
			    status->last_run_ms) };
	if (exit->status < 0 && exit->signal == 0 && exit->result[0] == '\0') {
		*(status->killed ? &exit->signal : &exit->status) =
		    status->exit_status;
		str_clip(exit->result, sizeof(exit->result), result);
	}
}

static void
parse_unit(struct examination *exam)
{
	struct server_evidence *evidence = &exam->evidence;

	exam->unit = history_parse_properties(evidence->properties);
	parse_journal(exam, evidence->journal, evidence->unit.pid);
	complete_exit(exam, &evidence->unit);
}

static int64_t
get_time_ms(const json_t *object, const char *member)
{
	return utc_read(json_get_text(object, member)) / NS_PER_MS;
}

/* Add the container's output from the given period. */
static void
parse_container_log(struct examination *exam, int64_t from_ms, int64_t until_ms)
{
	struct buf text = exam->evidence.container_log;
	const char *at, *end, *next, *space;
	char stamp[48];
	int64_t at_ms;

	exam->has_log = exam->evidence.has_container_log;
	text.length = container_strip_frames(text.text, text.length);
	end = text.length == 0 ? text.text : text.text + text.length;
	for (at = text.text; exam->has_log && at != end &&
	    (next = memchr(at, '\n', (size_t)(end - at))) != NULL;
	    at = next + 1) {
		space = memchr(at, ' ', (size_t)(next - at));
		if (space == NULL)
			continue;
		str_fmt(stamp, sizeof(stamp), "%.*s", (int)(space - at), at);
		at_ms = utc_read(stamp) / NS_PER_MS;
		if (at_ms >= from_ms && at_ms <= until_ms)
			history_add_line(exam, at_ms, space + 1,
			    (size_t)(next - space - 1), false);
	}
}

static void
parse_container(struct examination *exam)
{
	struct exit_record *exit = &exam->exit;
	int64_t from_ms = examine_failure_start_ms(exam) - LOG_LEAD_MS;
	int64_t started_ms;
	const struct container *container = &exam->evidence.container;
	const json_t *state;

	exam->container = container_load(exam->evidence.description.text);
	state = json_object_get(exam->container, "State");
	started_ms = get_time_ms(state, "StartedAt");
	/* The engine forgets the status when it starts the container again. */
	*exit = (struct exit_record){ .at_ms = get_time_ms(state, "FinishedAt"),
		.count = container->restarts,
		.status = container->pid != 0 ? -1 :
		(int)json_get_integer(state, "ExitCode") };
	/* A stop is no repetition of the exits that the engine has repaired. */
	if (container->pid == 0 && exit->status != 128 + SIGKILL &&
	    container->owner_state == DROVER_OWNER_STATE_STOPPED)
		exit->count = 1;
	else if (container->pid == 0)
		exit->count = 1 + count_recent_restarts(container->restarts,
		    exit->at_ms - started_ms);
	if (exit->status > 128 && exit->status < 128 + NSIG)
		exit->signal = exit->status - 128;
	if (container->pid == 0 && json_get_flag(state, "OOMKilled"))
		str_clip(exit->result, sizeof(exit->result), "oom-kill");
	if (!is_exit_relevant(exam, container->pid))
		*exit = (struct exit_record){ 0 };
	if (exit->count == 0 || container->pid == 0)
		parse_container_log(exam, exit->count > 0 ?
		    started_ms - MS_PER_S / 10 : MAX(from_ms, started_ms),
		    INT64_MAX);
	else
		parse_container_log(exam, from_ms, started_ms);
	exam->log_is_from_startup = exit->count > 0 && never_responded(exam);
}

void
history_parse_owner(struct examination *exam)
{
	if (exam->evidence.properties != NULL)
		parse_unit(exam);
	else if (exam->evidence.description.text != NULL)
		parse_container(exam);
}

static bool
has_server_output(const struct examination *exam)
{
	for (size_t i = 0; i < exam->log_count; i++)
		if (!exam->log[i].of_manager)
			return true;
	return false;
}

/* Find the last "count" lines.  Consecutive routine lines count as one. */
static size_t
find_last_lines(const json_t *lines, size_t count)
{
	size_t first = json_array_size(lines);
	bool is_routine, was_routine = false;

	for (; first > 0 && count > 0; was_routine = is_routine) {
		is_routine = log_event_has_trait(json_string_value(
		    json_array_get(lines, --first)), LOG_ROUTINE);
		count -= !is_routine || !was_routine;
	}
	return first;
}

/* Return the last lines of a file as a new array, or NULL if it is old. */
static json_t *
read_recent_lines(const struct examination *exam, int file)
{
	const struct log_input input = { .format = LOG_FORMAT_FILE,
		.file = file, .after = "", .limit = LOG_SEARCH_LINES };
	size_t count = examine_is_gone(exam) ? LOG_LINES_MAX : FILE_LINES;
	json_t *tail, *lines, *recent;
	struct stat status;

	if (file == 0 || fstat(file, &status) != 0 || status.st_mtime <
	    (examine_failure_start_ms(exam) - LOG_LEAD_MS) / MS_PER_S)
		return NULL;
	tail = log_tail_parse(&input);
	lines = json_object_get(tail, "lines");
	recent = json_array();
	for (size_t i = find_last_lines(lines, count);
	    i < json_array_size(lines); i++)
		(void)json_array_append(recent, json_array_get(lines, i));
	json_decref(tail);
	return recent;
}

void
history_parse_file(struct examination *exam)
{
	const struct server_evidence *evidence = &exam->evidence;
	json_t *output, *errors, *lines, *line;
	size_t i;

	if (evidence->log_file == 0 ||
	    (has_server_output(exam) && !evidence->file_has_errors))
		return;
	exam->has_log = exam->log_is_from_file = true;
	exam->log_is_from_startup = false;
	output = read_recent_lines(exam, evidence->output_file);
	errors = read_recent_lines(exam, evidence->log_file);
	lines = log_merge_lines(output, errors,
	    json_array_size(output) + json_array_size(errors));
	json_array_foreach(lines, i, line)
		history_add_line(exam, 0, json_string_value(line),
		    json_string_length(line), false);
	json_decref(output);
	json_decref(errors);
	json_decref(lines);
}
