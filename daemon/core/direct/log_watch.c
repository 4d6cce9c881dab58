#include "core/direct/log_watch.h"

#include <math.h>
#include <stdlib.h>

#include "lib/json_get.h"
#include "lib/str.h"
#include "lib/util.h"

/* This bounds a tick's work.  A follower waits while its socket is full. */
#define RECORDS_MAX	2048
#define RETRY_MAX_MS	300000
/* A restart of the server or the effector explains this many failures. */
#define EXCUSED_FAILURES 2
#define FLOODED_MS	30000
/* A record waits for its model until the first tick after this time. */
#define UNNAMED_MS	1500
/* The death of a runner is seen this close to the end of its request. */
#define EXIT_LAG_NS	(3 * NS_PER_S)
/* It is known to be a death within this time; see deaths.h. */
#define VERDICT_NS	(7 * NS_PER_S)
/* The time from a sample until the router has begun to mark its requests. */
#define MARK_DELAY_NS	(2 * NS_PER_S)
/* Older requests would distort the present rates too much. */
#define CATCH_UP_NS	(300 * NS_PER_S)
/* Ollama rejects invalid options sooner than it can fail a load. */
#define LOAD_MIN_MS	100

static void
copy_clause(char *text, size_t size, const char *clause)
{
	for (str_clip(text, size, clause); *text != '\0'; text++)
		if ((unsigned char)*text < ' ')
			*text = ' ';
}

static void
set_state(struct log_watch *watch, enum server_log_state state,
    const char *problem)
{
	watch->log.state = state;
	if (state == SERVER_LOG_UNREADABLE ||
	    state == SERVER_LOG_NOT_UNDERSTOOD)
		watch->is_unmarked = watch->is_ollama &&
		    watch->understood_ms == 0;
	if (state != SERVER_LOG_FOLLOWED)
		watch->log.since_ns = 0;
	copy_clause(watch->log.problem, sizeof(watch->log.problem), problem);
}

static void
retry_later(struct log_watch *watch, int64_t now_ms)
{
	log_stream_close(&watch->stream);
	watch->source = 0;
	log_running_clear(&watch->running);
	watch->retry_ms = now_ms + MIN(RETRY_MAX_MS,
	    (((int64_t)1 << 2 * MIN(watch->failures, 6)) - 1) * MS_PER_S / 3);
	watch->failures++;
}

static void
note_failure(struct log_watch *watch, const struct log_watch_input *input,
    const char *problem)
{
	/* A container's log cannot be found before the container is. */
	if (input->seeks_owner && watch->log.state == SERVER_LOG_OPENING)
		watch->failures = 0;
	retry_later(watch, input->now_ms);
	if (watch->failures > EXCUSED_FAILURES)
		set_state(watch, SERVER_LOG_UNREADABLE, problem[0] != '\0' ?
		    problem : "the effector does not deliver the log");
}

static void
open_log(struct log_watch *watch, const struct log_watch_input *input)
{
	int64_t now_ns = input->own.now_ns;
	json_t *request;

	/* A llama-server's earlier tasks could be drover's own. */
	if (llabs(now_ns - watch->position.ns) > (watch->is_ollama ?
	    CATCH_UP_NS : OWN_TASKS_SECONDS * NS_PER_S))
		watch->position = (struct log_position){ .ns = now_ns };
	request = json_pack("{s:s, s:s, s:b, s:o}", "backend", watch->backend,
	    "url", input->status->url, "ollama", watch->is_ollama,
	    "follow", log_wire_pack_position(&watch->position));
	watch->reported_ms = input->now_ms;
	watch->expected_ms = 0;
	if (log_stream_open(&watch->stream, input->runtime_directory,
	    request) != 0)
		note_failure(watch, input, "");
	json_decref(request);
}

static void
note_understood(struct log_watch *watch, const struct log_watch_input *input)
{
	watch->is_unmarked = false;
	watch->understood_ms = input->now_ms;
	watch->expected_ms = 0;
	watch->failures = 0;
	if (watch->log.state != SERVER_LOG_FOLLOWED && watch->skipped_ms == 0) {
		set_state(watch, SERVER_LOG_FOLLOWED, "");
		watch->log.since_ns = input->own.now_ns;
	}
}

/* Check whether the request can be drover's, although it has no mark. */
static bool
may_be_own(const struct log_watch *watch, const struct log_entry *entry)
{
	const struct request_report *record = &entry->record;

	if (entry->is_cut_off)
		return !log_running_was_direct(&watch->running, record->id) &&
		    record->started_ns < MAX(watch->marked_ns,
		    watch->sending_ns + NS_PER_S);
	return record->ended_ns - (int64_t)(fmax(record->duration_ms, 0) *
	    NS_PER_MS) < watch->marked_ns;
}

static void
add_entry(struct log_watch *watch, const struct log_watch_input *input,
    struct log_entry *entry)
{
	struct request_report *record = &entry->record, *more;
	size_t capacity = MAX(2 * watch->capacity, 8);

	if (entry->is_running) {
		log_running_announce(&watch->running, entry);
		return;
	}
	note_understood(watch, input);
	if (entry->is_cut_off)
		log_running_restore(&watch->running, entry);
	if (may_be_own(watch, entry)) {
		watch->position = entry->position;
		return;
	}
	if (watch->count == watch->capacity) {
		more = reallocarray(watch->records, capacity, sizeof(*more));
		if (more == NULL)
			return;
		watch->records = more;
		watch->capacity = capacity;
	}
	record->ended_ns = MIN(record->ended_ns, input->own.now_ns);
	if (record->model[0] == '\0')
		model_name_shorten(record->model, log_model_find(&watch->models,
		    input->status, entry, false));
	if (record->model[0] == '\0' || entry->awaits_exit)
		await_models(watch, input, entry);
	/* The log shows the server's restart, but not the time of its exit. */
	if (entry->is_cut_off && record->advanced_ns > record->started_ns)
		record->duration_ms = (double)(record->advanced_ns -
		    record->started_ns) / NS_PER_MS;
	watch->records[watch->count++] = *record;
	watch->position = entry->position;
	watch->log.has_tokens |= !isnan(record->output_tokens);
}

static void
add_status(struct log_watch *watch, const struct log_watch_input *input,
    const struct log_status *status)
{
	watch->position = status->position;
	watch->source = status->source;
	watch->marked += status->marked;
	watch->marked_errors += status->marked_errors;
	watch->log.has_tokens = status->has_tokens;
	watch->log.has_progress = status->has_progress;
	watch->log.crash = status->crash;
	log_running_commit(&watch->running);
	if (status->has_skipped) {
		watch->skipped_ms = input->now_ms;
		watch->failures = 0;
		set_state(watch, SERVER_LOG_FLOODED,
		    "the log grows too fast, so parts of it are skipped");
	}
	if (status->understood > 0)
		note_understood(watch, input);
}

static void
read_reports(struct log_watch *watch, const struct log_watch_input *input)
{
	char problem[sizeof(watch->log.problem)] = "";
	struct log_entry entry;
	struct log_status status;
	json_t *report;

	for (size_t i = watch->count; i < RECORDS_MAX &&
	    (report = log_stream_read(&watch->stream)) != NULL; i++) {
		watch->reported_ms = input->now_ms;
		if (log_wire_read_entry(&entry, report))
			add_entry(watch, input, &entry);
		else if (log_wire_read_status(&status, report))
			add_status(watch, input, &status);
		else if (json_object_get(report, "missing") != NULL)
			copy_clause(watch->log.missing,
			    sizeof(watch->log.missing),
			    json_get_text(report, "missing"));
		else {
			str_clip(problem, sizeof(problem),
			    json_get_text(report, "problem"));
			log_stream_close(&watch->stream);
		}
		json_decref(report);
	}
	if (!watch->stream.is_open ||
	    input->now_ms - watch->reported_ms > 3 * LOG_STATUS_MS)
		note_failure(watch, input, problem);
}

/* Ollama logs drover's polls, but llama-server logs only inference. */
static bool
expects_line(const struct log_watch *watch, const struct log_watch_input *input)
{
	const struct backend_status *status = input->status;

	if (watch->is_ollama)
		return true;
	if (watch->log.state != SERVER_LOG_FOLLOWED && input->has_client)
		return true;
	return status->canary == CANARY_OUTCOME_GOOD &&
	    status->canary_wall_ns != watch->canary_ns &&
	    watch->understood_ms != 0 &&
	    input->now_ms - watch->understood_ms > LOG_STATUS_MS;
}

/* The server may also have moved to another log, so that is searched again. */
static void
check_silence(struct log_watch *watch, const struct log_watch_input *input)
{
	if (input->status->state != DROVER_BACKEND_STATE_UP)
		watch->expected_ms = 0;
	else if (watch->expected_ms == 0 && expects_line(watch, input))
		watch->expected_ms = input->now_ms;
	if (watch->expected_ms == 0 ||
	    input->now_ms - watch->expected_ms < 3 * input->poll_ms)
		return;
	set_state(watch, SERVER_LOG_NOT_UNDERSTOOD,
	    "the log lacks the server's requests, or has an unknown format");
	retry_later(watch, input->now_ms);
}

static void
list_running(struct log_watch *watch, const struct log_watch_input *input)
{
	log_running_update(&watch->running, &watch->models, input->status,
	    watch->sending_ns, input->own.now_ns);
	watch->wants_models |= watch->running.wants_models;
	watch->log.running = watch->running.direct;
	watch->log.running_count = watch->running.direct_count;
}

void
log_watch_update(struct log_watch *watch, const struct log_watch_input *input)
{
	bool is_up = input->status->state == DROVER_BACKEND_STATE_UP;

	watch->is_up = is_up;
	watch->wants_models = false;
	if (watch->is_ollama && (!input->status->mark.is_wanted ||
	    input->status->mark.is_rejected))
		watch->marked_ns = input->own.now_ns + MARK_DELAY_NS;
	if (input->own.is_routing || input->own.has_plan ||
	    input->status->canary_pending)
		watch->sending_ns = input->own.now_ns;
	watch->count -= watch->log.count;
	if (watch->count > 0)
		memmove(watch->records, watch->records + watch->log.count,
		    watch->count * sizeof(*watch->records));
	watch->marked = watch->marked_errors = 0;
	if (input->now_ms - watch->skipped_ms > FLOODED_MS)
		watch->skipped_ms = 0;
	if (watch->log.state == SERVER_LOG_NONE ||
	    (watch->log.state == SERVER_LOG_FLOODED && watch->skipped_ms == 0))
		set_state(watch, SERVER_LOG_OPENING, "");
	log_model_update(&watch->models, input->status,
	    input->own.now_ns / NS_PER_MS);
	retry_unnamed(watch, input);
	if (watch->stream.is_open)
		read_reports(watch, input);
	if (watch->stream.is_open)
		check_silence(watch, input);
	if (is_up && watch->server != input->server) {
		watch->server = input->server;
		watch->failures = 0;
		retry_later(watch, input->now_ms);
	}
	if (is_up && !watch->stream.is_open && input->now_ms >= watch->retry_ms)
		open_log(watch, input);
	watch->canary_ns = input->status->canary_wall_ns;
	list_running(watch, input);
	watch->log.records = watch->records;
	watch->log.count = watch->is_ollama ? watch->count : own_tasks_remove(
	    &watch->own, &input->own, watch->records, &watch->count);
	if (watch->unnamed_count > 0)
		watch->log.count = watch->unnamed[0].index;
}

const struct log_position *
log_watch_get_position(const struct log_watch *watch)
{
	return watch->unnamed_count > 0 ? &watch->unnamed[0].before :
	    &watch->position;
}

void
log_watch_close(struct log_watch *watch)
{
	log_stream_close(&watch->stream);
	free(watch->records);
}
