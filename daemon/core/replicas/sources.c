#include "core/replicas/sources.h"

#include <math.h>

#include "lib/util.h"
#include "serverlog/log_path.h"
#include "text/token_speed.h"

/* The router's counters are not trusted to be in range. */
#define COUNT_MAX		1000000

static struct request_report
make_report(enum request_source source, enum request_stage stage,
    const char *model, int64_t at_ns)
{
	struct request_report report = { .source = source, .stage = stage,
		.count = 1, .ended_ns = at_ns, .path = "" };

	model_name_shorten(report.model, model);
	return report;
}

static void
report_running(struct replica_records *records, enum request_source source,
    const char *model, double count)
{
	struct request_report report = make_report(source, REQUEST_STARTED,
	    model, records->now_ns);

	if (!(count >= 1))
		return;
	report.count = (unsigned int)fmin(count, COUNT_MAX);
	records_report(records, &report);
}

void
sources_add_routing(struct replica_records *records, const char *model,
    double count)
{
	report_running(records, SOURCE_ROUTER, model, count);
}

static void
report_routed_failures(struct replica_records *records,
    const struct progress_row *row, int64_t count)
{
	struct request_report report = make_report(SOURCE_ROUTER, REQUEST_ENDED,
	    row->model, row->failed);

	report.result = REPORT_FAILED;
	report.count = (unsigned int)MIN(MAX(count, 1), COUNT_MAX);
	report.has_timed_out = row->timed_out != 0;
	report.has_server_error = !report.has_timed_out;
	report.error = report.has_timed_out ? NULL :
	    known_error_find(row->last_error.name);
	records_report(records, &report);
}

static void
report_routed_output(struct replica_records *records,
    const struct progress_row *row, enum request_stage stage, int64_t at_ns)
{
	struct request_report report = make_report(SOURCE_ROUTER, stage,
	    row->model, at_ns);

	report.count = stage == REQUEST_ENDED;
	report.result = REPORT_SERVED;
	report.is_complete = true;
	report.speed = isfinite(row->speed) ? row->speed : 0;
	records_report(records, &report);
}

/* The router has too many requests to report each, so its totals are read. */
void
sources_add_routed(struct replica_records *records,
    const struct progress_row *row)
{
	struct replica_record *record = records_open(records, row->model);
	const struct routed_mark before = record->routed;
	bool has_served = row->served > 0 && row->served != before.served;
	bool has_failed = row->failed > 0 && row->failed != before.failed;

	record->routed = (struct routed_mark){ row->last, row->served,
		row->failed, row->failures };
	if (row->last > 0 && row->last != before.last)
		report_routed_output(records, row, REQUEST_ADVANCED, row->last);
	if (has_failed && row->failures <= 0)
		report_routed_failures(records, row, 1);
	if (has_served)
		report_routed_output(records, row, REQUEST_ENDED, row->served);
	if (has_failed && row->failures > 0)
		report_routed_failures(records, row, row->failures -
		    (has_served ? 0 : MAX(before.failures, 0)));
}

void
sources_add_canary(struct replica_records *records,
    const struct backend_status *status)
{
	struct request_report report = make_report(SOURCE_CANARY, REQUEST_ENDED,
	    status->canary_model, records->now_ns -
	    (records->now_ms - status->canary_ms) * NS_PER_MS);

	if (status->canary_wall_ns == records->canary_ns)
		return;
	records->canary_ns = status->canary_wall_ns;
	report.is_complete = true;
	report.result = status->canary == CANARY_OUTCOME_GOOD ?
	    REPORT_SERVED : status->canary == CANARY_OUTCOME_NONE ?
	    REPORT_CLIENT_ERROR : REPORT_FAILED;
	report.has_server_error = status->canary_errors > 0;
	report.has_timed_out = status->canary == CANARY_OUTCOME_FAILED &&
	    !report.has_server_error;
	records_report(records, &report);
	/* A failed canary has the time of its start. */
	records_open(records, report.model)->probed_ms = records->now_ms;
}

/* A connection does not show its model, but a slot of the only one does. */
static void
report_sockets(struct replica_records *records,
    const struct backend_status *status)
{
	const double *value = status->value;
	const char *model = RECORD_UNKNOWN_MODEL;

	if (value[BACKEND_METRIC_models_loaded] == 1 &&
	    value[BACKEND_METRIC_slots_busy] > 0)
		for (size_t i = 0; i < status->model_count; i++)
			if (status->models[i].state ==
			    DROVER_MODEL_STATE_LOADED)
				model = status->models[i].name;
	report_running(records, SOURCE_SOCKETS, model,
	    value[BACKEND_METRIC_in_flight] - status->routed);
}

/*
 * Ollama postpones the expiry of a model after each request, which reveals one
 * that began and ended between two samples.  A canary does so too, but it never
 * loads a model.
 */
static void
report_expiry(struct replica_records *records,
    const struct backend_status *status, const struct backend_model *model)
{
	struct request_report report = make_report(SOURCE_EXPIRY,
	    REQUEST_ADVANCED, model->name, records->now_ns);
	struct replica_record *record = records_open(records, model->name);
	int64_t before_ns = record->expires_ns;
	int64_t canary_ms = record->probed_ms;

	record->expires_ns = model->expires_ns;
	if (!records->was_listed || model->expires_ns <= before_ns)
		return;
	if (before_ns != 0 && (status->canary_pending ||
	    (canary_ms != 0 && records->now_ms - canary_ms < SOURCES_LAG_MS)))
		return;
	report.count = 0;
	records_report(records, &report);
}

static void
report_expiries(struct replica_records *records,
    const struct backend_status *status)
{
	size_t count = 0;

	if (status->state != DROVER_BACKEND_STATE_UP || status->first_round) {
		records->was_listed = false;
		return;
	}
	for (size_t i = 0; i < records->count; i++)
		if (records->list[i].expires_ns != 0 &&
		    !backend_status_serves(status, records->list[i].model))
			records->list[i].expires_ns = 0;
	/* Records that replaced each other would look like new loads. */
	for (size_t i = 0; i < status->model_count; i++)
		if (status->models[i].expires_ns != 0 &&
		    count++ < REPLICA_RECORDS_MAX / 2)
			report_expiry(records, status, &status->models[i]);
	records->was_listed = true;
}

void
sources_add_status(struct replica_records *records,
    const struct backend_status *status)
{
	report_sockets(records, status);
	report_expiries(records, status);
}

static void
report_ended(struct replica_records *records, struct request_report *report,
    enum request_source source)
{
	double speed = token_speed(report->output_tokens,
	    report->generation_ms);

	report->source = source;
	report->stage = REQUEST_ENDED;
	report->count = 1;
	if (!isnan(speed))
		report->speed = speed;
	records_report(records, report);
}

static void
report_progress(struct replica_records *records, struct request_report report,
    enum request_source source)
{
	report.source = source;
	report.stage = report.output_tokens > 0 ? REQUEST_ADVANCED :
	    REQUEST_STARTED;
	/* The request has already been counted by its socket. */
	report.count = 0;
	records_report(records, &report);
}

/*
 * Ollama logs an error status for a client that leaves before the response has
 * started.  A log without tokens does not show a client that leaves later.
 */
static bool
may_be_cut(const struct request_report *logged)
{
	if (logged->result == REPORT_CANCELLED ||
	    logged->result == REPORT_STOPPED)
		return logged->status == 0 ? logged->output_tokens > 0 :
		    logged->status < 400;
	return logged->result == REPORT_SERVED &&
	    isnan(logged->output_tokens) && !logged->is_pooled &&
	    logged->duration_ms < REPORT_PRECISE_MS &&
	    report_has_whole_seconds(logged);
}

static const char *
explain_logged(const struct request_report *logged)
{
	switch (logged->result) {
	case REPORT_FAILED:
		/* A request without a line has no status. */
		return logged->status == 0 && logged->started_ns != 0 ?
		    "the server exited during the request" : NULL;
	case REPORT_STOPPED:
		return "the log does not show which side ended the response";
	case REPORT_UNKNOWN:
		return logged->status >= 400 ? "the log does not show whether "
		    "the client left or the server failed" :
		    "the log does not show whether the response was complete";
	default:
		return logged->result == REPORT_SERVED ? logged->reason : NULL;
	}
}

/*
 * A log without tokens shows a stream that dies as a success, so the next
 * request must have found the runner alive.
 */
void
sources_add_logged(struct replica_records *records,
    const struct backend_status *status, uint64_t listener,
    const struct request_report *logged)
{
	struct request_report report = *logged;
	bool is_served = logged->result == REPORT_SERVED;
	bool is_warm = is_served && logged->load_ms == 0 &&
	    status->value[BACKEND_METRIC_models_loaded] >= 1;

	report.is_complete = (is_served &&
	    (logged->prompt_tokens > 0 || logged->is_pooled)) ||
	    (is_warm && records->was_warm && records->listener == listener);
	report.is_wrong_path = logged->path != NULL &&
	    log_path_find_wrong(logged->path) != NULL;
	report.may_be_cut = may_be_cut(logged);
	report.reason = explain_logged(logged);
	records->was_warm = is_warm;
	records->listener = listener;
	report_ended(records, &report, SOURCE_LOG);
}

void
sources_add_task(struct replica_records *records,
    const struct request_report *task)
{
	struct request_report report = *task;

	report.kind = REPORT_OF_TASK;
	if (task->stage == REQUEST_ENDED)
		report_ended(records, &report, SOURCE_LOG);
	else
		report_progress(records, report, SOURCE_LOG);
}

void
sources_add_logged_running(struct replica_records *records,
    const struct request_report *task)
{
	struct request_report report = *task;

	report.kind = REPORT_OF_REQUEST;
	report_progress(records, report, SOURCE_LOG);
}

void
sources_add_captured(struct replica_records *records,
    const struct request_report *captured)
{
	struct request_report report = *captured;

	/* The last interval of a stream is no measure of the response. */
	report.speed = NAN;
	report.is_complete &= report.result == REPORT_SERVED;
	report.is_read = true;
	/* Some servers send the head of a stream before they start to work. */
	report.may_be_cut |= report.result == REPORT_CANCELLED &&
	    !isnan(report.first_token_ms);
	if (report.result == REPORT_UNKNOWN && report.reason == NULL)
		report.reason = "capture has missed the end of the response";
	else if (report.result == REPORT_STOPPED)
		report.reason = "the server ended the response early, after "
		    "repeated tokens";
	else if (report.result == REPORT_FAILED && report.status < 400)
		report.reason = "the server closed the connection before the "
		    "response was complete";
	report_ended(records, &report, SOURCE_CAPTURE);
}

void
sources_add_captured_running(struct replica_records *records,
    const struct request_report *captured)
{
	struct request_report report = *captured;

	report.is_read = true;
	/* A request that waits in silence is not reported again. */
	report.ended_ns = records->now_ns;
	report.duration_ms = (double)MAX(report.ended_ns - report.started_ns,
	    0) / NS_PER_MS;
	report_progress(records, report, SOURCE_CAPTURE);
}

void
sources_add_captured_held(struct replica_records *records,
    const struct request_report *captured)
{
	struct request_report report = *captured;

	report.is_read = true;
	report.ended_ns = records->now_ns;
	report.status = 0;
	report.speed = NAN;
	report.progress.phase = REPORT_PHASE_UNKNOWN;
	report.reason = "the request has ended; waiting for the server's log";
	report_progress(records, report, SOURCE_CAPTURE);
}
