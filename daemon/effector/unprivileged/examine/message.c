/*
 * Finds the error message that explains a failure.  Servers also log errors
 * that do no harm, so a line counts only by its position: at the end of a run
 * that failed, or after the last request that succeeded.
 */
#include "effector/examine/examine_gpu.h"

#include <signal.h>
#include <stdio.h>

#include "config/backend_kind.h"
#include "lib/json_get.h"
#include "lib/str.h"
#include "lib/util.h"
#include "serverlog/log_event.h"

/* Errors with at most this many lines between them are about one failure. */
#define GAP_LINES	6
/* Unless a stack trace follows, a fatal error is among the last lines. */
#define TAIL_LINES	20
/* A Python server logs up to this many lines after its last traceback. */
#define SHUTDOWN_LINES	30
#define TRACE_LINES	100
/* A running server's log matters for this long before its last error. */
#define RECENT_MS	10000
/* systemd uses these statuses if it cannot set up the process. */
#define SETUP_STATUS_MIN 200
#define SETUP_STATUS_MAX 245
#define GO_PANIC_STATUS	2

struct parsed_line {
	enum log_event_level	 level;
	bool			 is_structured;
	char			 text[LOG_LINE_BYTES + 8];
	/* The part of the text that a structured line has as its error. */
	const char		*error;
};

/* Append the value of a key in a line of the form KEY=VALUE KEY="VALUE". */
static bool
append_value(struct parsed_line *parsed, const char *line, const char *key)
{
	size_t used = strlen(parsed->text);
	const char *at = line;
	bool quoted = false;

	for (; *at != '\0' && (quoted || !str_has_prefix(at, key)); at++)
		if (*at == '\\' && at[1] != '\0')
			at++;
		else if (*at == '"')
			quoted = !quoted;
	if (*at == '\0')
		return false;
	at += strlen(key);
	quoted = *at == '"';
	if (used > 0) {
		APPEND(parsed->text, ": ");
		used = strlen(parsed->text);
	}
	for (at += quoted; *at != '\0' && *at != (quoted ? '"' : ' ') &&
	    used + 1 < sizeof(parsed->text); at++)
		if (*at != '\\' || at[1] == '\0')
			parsed->text[used++] = *at;
		else
			parsed->text[used++] = *++at == 'n' ? ' ' : *at;
	parsed->text[used] = '\0';
	return true;
}

/*
 * Keep only the message and the error, because other keys may hold a prompt.
 * Returns false if the line has neither.
 */
static bool
extract_message(struct parsed_line *parsed, const char *line)
{
	bool has_message = append_value(parsed, line, " msg=");
	size_t length = strlen(parsed->text);

	if (append_value(parsed, line, " error=") ||
	    append_value(parsed, line, " err="))
		parsed->error = parsed->text + length +
		    strspn(parsed->text + length, ": ");
	return has_message || parsed->error != NULL;
}

static void
parse_line(struct parsed_line *parsed, const char *line)
{
	struct log_event event;

	log_event_parse(&event, line);
	parsed->level = log_event_get_level(&event);
	parsed->is_structured = (event.traits & LOG_STRUCTURED) != 0;
	parsed->text[0] = '\0';
	parsed->error = NULL;
	if (parsed->is_structured)
		(void)extract_message(parsed, line);
	else
		str_clip(parsed->text, sizeof(parsed->text), event.message);
}

static enum log_event_level
get_level(const struct exam_line *record, bool *is_classified)
{
	struct parsed_line parsed;

	parse_line(&parsed, record->text);
	*is_classified = known_error_match_log(parsed.text) != NULL;
	return record->of_manager ? LOG_LINE_OTHER : parsed.level;
}

/*
 * Return the index of the first record after the last successful request.  vLLM
 * logs the status 200 at the start of a stream, even if its engine has died.
 */
static size_t
find_start(const struct examination *exam)
{
	struct log_event event;
	bool is_dead = false;
	size_t start = 0;

	for (size_t i = 0; i < exam->log_count; i++) {
		log_event_parse(&event, exam->log[i].text);
		if (event.kind == LOG_EVENT_ENGINE_DEAD)
			is_dead = true;
		else if (event.kind == LOG_EVENT_LISTENING)
			is_dead = false;
		else if ((event.traits & LOG_SERVED) != 0 && !is_dead)
			start = i + 1;
	}
	return start;
}

/*
 * Choose from the group of errors that ends with record "last".  An error is
 * passed up through the program, so the first line is the most specific.
 */
static size_t
choose_in_group(const struct examination *exam, size_t start, size_t last)
{
	size_t best = last, previous = last;
	enum log_event_level level;
	int score, best_score = 0;
	bool is_classified;

	for (size_t i = last + 1; i-- > start && previous - i <= GAP_LINES;) {
		level = get_level(&exam->log[i], &is_classified);
		if (level < LOG_LINE_FAILURE)
			continue;
		previous = i;
		score = level == LOG_LINE_FATAL ? 4 + is_classified :
		    is_classified ? 3 : level == LOG_LINE_ERROR ? 2 : 1;
		/* Of two fatal lines, the earlier may be from another run. */
		if (score > best_score ||
		    (score == best_score && level != LOG_LINE_FATAL)) {
			best = i;
			best_score = score;
		}
	}
	return best;
}

/* Return how many lines before the end of a run an error can be its cause. */
static size_t
get_reach(const struct exit_record *exit, bool is_fatal, bool is_classified)
{
	bool has_trace = exit->signal != 0 || exit->status == GO_PANIC_STATUS;

	/* Without a record of the exit, the server may have been killed. */
	if (exit->count == 0)
		return is_fatal ? TAIL_LINES / 2 : 1;
	return is_fatal || (has_trace && is_classified) ? SIZE_MAX : TAIL_LINES;
}

/* Return the first cause of an exception near the end of the log, or NULL. */
static const struct exam_line *
find_exception(const struct examination *exam, size_t start)
{
	bool is_classified;

	for (size_t i = exam->log_count; i-- > start &&
	    exam->log_count - i <= SHUTDOWN_LINES;) {
		if (traceback_is_exception(exam->log[i].text))
			return &exam->log[traceback_find_cause(exam, start, i)];
		if (get_level(&exam->log[i], &is_classified) == LOG_LINE_FATAL)
			break;
	}
	return NULL;
}

/*
 * Return an error of the GPU after which the server did not go on to serve, or
 * NULL.  The libraries can add a long list or trace to such a message.
 */
static const struct exam_line *
find_gpu_error(const struct examination *exam, size_t start)
{
	const struct exam_line *found = NULL;
	struct log_event event;

	for (size_t i = exam->log_count; i-- > start &&
	    exam->log_count - i <= TRACE_LINES;) {
		log_event_parse(&event, exam->log[i].text);
		if ((event.traits & LOG_PROGRESS) != 0)
			break;
		if ((event.traits & LOG_CLIENT) == 0 && advice_concerns_gpu(
		    exam, known_error_match_log(event.message)))
			found = &exam->log[i];
		else if (found != NULL)
			break;
	}
	return found;
}

/* A wrapper script can hide a crash behind status 0.  Returns NULL if not. */
static const struct exam_line *
find_final_crash(const struct examination *exam, size_t start)
{
	bool is_classified;

	for (size_t i = exam->log_count; i-- > start &&
	    exam->log_count - i <= GAP_LINES;)
		if (get_level(&exam->log[i], &is_classified) == LOG_LINE_FATAL)
			return &exam->log[i];
	return NULL;
}

/* Return the record that explains an exit, or NULL. */
static const struct exam_line *
find_fatal_record(const struct examination *exam)
{
	const struct exit_record *exit = &exam->exit;
	size_t start = find_start(exam);
	const struct exam_line *exception = find_exception(exam, start);
	enum log_event_level level;
	bool is_classified;

	if (exit->signal == SIGKILL || exit->signal == SIGTERM)
		return NULL;
	if (exception != NULL)
		return exception;
	/* The errors of earlier requests do not explain a clean stop. */
	if (history_shows_clean_stop(exam))
		return find_final_crash(exam, start);
	for (size_t i = exam->log_count; i-- > start;) {
		level = get_level(&exam->log[i], &is_classified);
		if (level >= LOG_LINE_FAILURE && exam->log_count - i <=
		    get_reach(exit, level == LOG_LINE_FATAL, is_classified))
			return &exam->log[choose_in_group(exam, start, i)];
	}
	return find_gpu_error(exam, start);
}

/* Check whether a line has the error that the core saw in direct requests. */
static bool
has_request_error(const struct examination *exam,
    const struct parsed_line *parsed)
{
	const struct known_error *error = known_error_find(
	    exam->symptoms.known_error);

	return exam->symptoms.has_logged_failures && error != NULL &&
	    (error == known_error_match_log(parsed->text) ||
	    error == known_error_match_response(parsed->error != NULL ?
	    parsed->error : parsed->text, 0));
}

/* Return the record that best explains the errors of a running server. */
static const struct exam_line *
find_recent_record(const struct examination *exam)
{
	const char *error = exam->symptoms.error;
	const struct exam_line *best = NULL, *record;
	size_t start = find_start(exam);
	struct parsed_line parsed;
	int score, best_score = 0;
	int64_t newest_ms = 0;
	char head[25];

	str_clip(head, sizeof(head), error);
	for (size_t i = exam->log_count; i-- > start;) {
		record = &exam->log[i];
		parse_line(&parsed, record->text);
		if (parsed.level == LOG_LINE_OTHER && parsed.error != NULL) {
			/* The log has the whole of a truncated response. */
			if (error[0] != '\0' &&
			    strstr(parsed.text, head) != NULL)
				parsed.level = LOG_LINE_ERROR;
			/* Ollama logs most failed loads at the level INFO. */
			else if (has_request_error(exam, &parsed))
				parsed.level = LOG_LINE_FATAL;
		}
		if (record->of_manager || parsed.level < LOG_LINE_FAILURE)
			continue;
		if (newest_ms == 0)
			newest_ms = record->at_ms;
		if (newest_ms - record->at_ms > RECENT_MS)
			break;
		score = known_error_match_log(parsed.text) != NULL ? 3 :
		    parsed.level == LOG_LINE_FATAL ? 2 :
		    parsed.level == LOG_LINE_ERROR;
		/* A broken server also logs errors that fail no request. */
		if (has_request_error(exam, &parsed))
			score = 4;
		if (score > best_score) {
			best = record;
			best_score = score;
		}
	}
	if (best != NULL && traceback_is_exception(best->text))
		return &exam->log[traceback_find_cause(exam, start,
		    (size_t)(best - exam->log))];
	return best;
}

/* Return systemd's message if it could not even start the program. */
static const struct exam_line *
find_manager_record(const struct examination *exam)
{
	const struct exam_line *found = NULL;

	if (exam->server != 0 && exam->exit.count == 0)
		return NULL;
	if (exam->exit.count > 0 && (exam->exit.status < SETUP_STATUS_MIN ||
	    exam->exit.status > SETUP_STATUS_MAX) &&
	    strcmp(exam->exit.result, "resources") != 0)
		return NULL;
	for (size_t i = 0; i < exam->log_count; i++)
		if (exam->log[i].of_manager && (found == NULL ||
		    strcasestr(found->text, "failed") == NULL))
			found = &exam->log[i];
	return found;
}

static bool
may_have_prompt(const struct examination *exam)
{
	for (size_t i = 0; i < exam->log_count; i++)
		if (log_event_has_trait(exam->log[i].text, LOG_CLIENT))
			return true;
	return !exam->log_is_from_startup;
}

/*
 * llama-server logs an exception as the JSON of its response.  The filter must
 * see that wrapper, since it treats what is inside of it as a quotation.
 */
static void
unwrap_exception(char quote[QUOTE_BYTES])
{
	static const char label[] = "\"message\":\"";
	const char *start = strstr(quote, "got exception: {");
	char *end;

	if (start == NULL || (start = strstr(start, label)) == NULL)
		return;
	start += strlen(label);
	memmove(quote, start, strlen(start) + 1);
	if ((end = strstr(quote, "\",\"type\":")) != NULL)
		*end = '\0';
}

static void
quote_record(struct examination *exam, const struct exam_line *record)
{
	size_t length = strlen(exam->owner.name);
	enum quote_trust trust = QUOTE_UNKNOWN;
	struct parsed_line parsed;
	const char *text = parsed.text;

	parse_line(&parsed, record->text);
	if (record->of_manager || !may_have_prompt(exam))
		trust = QUOTE_PLAIN;
	else if (parsed.is_structured &&
	    backend_traits(exam->symptoms.kind)->ollama_api)
		trust = QUOTE_MESSAGE;
	if (record->of_manager && str_has_prefix(text, exam->owner.name) &&
	    str_has_prefix(text + length, ": "))
		text += length + 2;
	quote_make(exam->message, text, trust, exam);
	unwrap_exception(exam->message);
	exam->known_error = known_error_match_log(text);
}

void
message_quote_line(char quote[QUOTE_BYTES], const char *line,
    const struct examination *exam)
{
	struct parsed_line parsed = { .text = "" };

	/* Even a structured line without a time may have other keys. */
	if (strstr(line, "level=") == NULL || !extract_message(&parsed, line))
		parse_line(&parsed, line);
	quote_make(quote, parsed.text, QUOTE_UNKNOWN, exam);
}

void
message_choose(struct examination *exam)
{
	const char *refusal = json_get_text(json_object_get(exam->container,
	    "State"), "Error");
	const struct exam_line *record = find_manager_record(exam);

	if (refusal[0] != '\0' && exam->server == 0) {
		quote_make(exam->message, refusal, QUOTE_PLAIN, exam);
		exam->known_error = known_error_match_log(refusal);
		return;
	}
	if (record == NULL)
		record = exam->exit.count > 0 || examine_is_gone(exam) ?
		    find_fatal_record(exam) : find_recent_record(exam);
	/* A program that fails at once says why, in whatever words. */
	if (record == NULL && exam->log_count > 0 && exam->exit.signal == 0 &&
	    exam->exit.status > 0 && !may_have_prompt(exam))
		for (size_t i = exam->log_count; record == NULL && i-- > 0;)
			if (!exam->log[i].of_manager)
				record = &exam->log[i];
	if (record != NULL)
		quote_record(exam, record);
}
