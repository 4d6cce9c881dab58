#include "core/sample/direct_rows.h"

#include <math.h>

#include "core/publish/row_text.h"
#include "lib/str.h"
#include "lib/util.h"
#include "text/refusal_text.h"
#include "text/request_routine.h"
#include "text/request_text.h"
#include "text/token_speed.h"

/* A shorter load or prompt is not named as the cause of a delay. */
#define DELAY_MS	1000
#define LONG_PROMPT	128

static void
describe_origin(struct drover_request_row *row,
    const struct request_report *record, const struct networks *networks)
{
	struct in6_addr address;

	COPY(row->why, REQUEST_WHY_DIRECT);
	if (network_parse(&address, record->client) &&
	    networks_classify(networks, &address) == FROM_CONTAINER)
		COPY(row->why, REQUEST_WHY_CONTAINER);
}

const char *
direct_rows_get_error(const struct request_report *record)
{
	if (record->quotation[0] != '\0')
		return record->quotation;
	return record->error != NULL ? record->error->summary : NULL;
}

static void
describe_rejection(struct drover_request_row *row,
    const struct request_report *record)
{
	row->state = DROVER_REQUEST_STATE_REFUSED;
	row->outcome = DROVER_REQUEST_OUTCOME_BACKEND_ERROR;
	if (record->is_wrong_path && record->status == 404)
		str_fmt(row->why, sizeof(row->why), "%s does not exist; check "
		    "the client's base URL", row->endpoint);
	else if (record->quotation[0] != '\0')
		COPY(row->why, record->quotation);
	else if (record->status == 404)
		COPY(row->why, REFUSAL_TEXT_NO_MODEL);
	else if (record->status == 403)
		COPY(row->why, REFUSAL_TEXT_DENIED);
	else if (!record->is_truncated &&
	    record->sent_tokens > record->kept_tokens)
		refusal_text_context(row->why, sizeof(row->why),
		    record->sent_tokens, record->kept_tokens);
	else
		COPY(row->why, record->error != NULL ? record->error->summary :
		    "the server rejected the request");
}

static void
describe_result(struct drover_request_row *row,
    const struct request_report *record)
{
	row->state = DROVER_REQUEST_STATE_DONE;
	row->outcome = DROVER_REQUEST_OUTCOME_NONE;
	if (record->result == REPORT_CANCELLED) {
		row->state = DROVER_REQUEST_STATE_CANCELLED;
		/* A server can log an error that the client never received. */
		if (row->status >= 400)
			row->status = 499;
		COPY(row->why, record->reason != NULL ? record->reason :
		    "the client left before the response was complete");
	} else if (record->result == REPORT_FAILED) {
		row->state = DROVER_REQUEST_STATE_FAILED;
		row->outcome = record->status >= 400 ?
		    DROVER_REQUEST_OUTCOME_BACKEND_ERROR :
		    DROVER_REQUEST_OUTCOME_INTERRUPTED;
		if (direct_rows_get_error(record) != NULL)
			COPY(row->why, direct_rows_get_error(record));
		else if (record->reason != NULL)
			COPY(row->why, record->reason);
		else
			str_fmt(row->why, sizeof(row->why), "the reason is "
			    "unknown; see \"droverctl logs %s/%s\"",
			    row->backend_node, row->backend);
	} else if (record->result == REPORT_UNKNOWN ||
	    record->result == REPORT_STOPPED) {
		row->state = DROVER_REQUEST_STATE_UNKNOWN;
		COPY(row->why, record->reason != NULL ? record->reason : "");
	} else if (record->result == REPORT_CLIENT_ERROR) {
		describe_rejection(row, record);
	} else if (record->is_truncated) {
		COPY(row->why, "the prompt was truncated");
		if (record->sent_tokens > record->kept_tokens)
			str_add(row->why, sizeof(row->why),
			    " from %.0f to %.0f tokens", record->sent_tokens,
			    record->kept_tokens);
	} else if (record->reason != NULL) {
		COPY(row->why, record->reason);
	} else if (record->load_ms > 0 &&
	    !(record->load_ms < fmax(record->prompt_ms, record->wait_ms))) {
		str_fmt(row->why, sizeof(row->why),
		    "loading the model took %.2f s",
		    record->load_ms / MS_PER_S);
	}
}

static void
describe_delay(struct drover_request_row *row,
    const struct request_report *record)
{
	double least_ms = fmax(DELAY_MS, record->duration_ms / 4);

	if (record->wait_ms >= fmax(least_ms,
	    fmax(record->load_ms, record->prompt_ms))) {
		row->cause = DROVER_DELAY_QUEUE;
		row->cause_time = record->wait_ms;
	} else if (record->load_ms >= fmax(least_ms, record->prompt_ms)) {
		row->cause = DROVER_DELAY_LOAD;
		row->cause_time = fmin(record->load_ms, record->duration_ms);
	} else if (record->prompt_ms >= least_ms &&
	    record->prompt_tokens >= LONG_PROMPT) {
		row->cause = DROVER_DELAY_PROMPT;
		row->cause_time = record->prompt_ms;
	}
}

static uint8_t
encode_flag(bool is_set, bool is_known)
{
	return is_set ? DROVER_SUPPORT_YES :
	    is_known ? DROVER_SUPPORT_NO : DROVER_SUPPORT_UNKNOWN;
}

static void
describe_details(struct drover_request_row *row,
    const struct request_report *record)
{
	static const uint8_t finishes[REPORT_FINISHES] = {
		[REPORT_FINISH_STOP] = DROVER_REQUEST_FINISH_STOP,
		[REPORT_FINISH_LIMIT] = DROVER_REQUEST_FINISH_LIMIT,
		[REPORT_FINISH_TOOL] = DROVER_REQUEST_FINISH_TOOL,
	};

	COPY(row->program, record->program);
	row->estimated = encode_flag(record->is_estimated, true);
	row->tools = encode_flag(record->asked.has_tools, record->is_read);
	row->finish = finishes[record->finish];
	row->empty = encode_flag(record->is_empty,
	    record->finish != REPORT_FINISH_UNKNOWN);
	row->concurrent = encode_flag(record->is_concurrent, false);
	row->asked_tokens = record->asked.tokens > 0 ? record->asked.tokens :
	    NAN;
	row->asked_context = record->asked.context > 0 ? record->asked.context :
	    NAN;
	row->cached_tokens = record->cached_tokens;
	row->load_time = record->load_ms;
	row->prompt_time = record->prompt_ms;
	row->generation_time = record->generation_ms;
}

/* Set the columns that running and finished requests have in common. */
static void
describe_request(const struct direct_counts *counts,
    struct drover_request_row *row, const char *backend,
    const struct request_report *record)
{
	memset(row, 0, sizeof(*row));
	COPY(row->node, counts->node);
	COPY(row->backend_node, counts->node);
	COPY(row->backend, backend);
	COPY(row->endpoint, report_get_path(record));
	COPY(row->key, record->client[0] != '\0' ? record->client :
	    REQUEST_UNKNOWN_CLIENT);
	model_name_shorten(row->model, record->model[0] != '\0' ?
	    record->model : COUNTS_UNKNOWN_MODEL);
	row->status = record->status;
	row->duration = record->duration_ms;
	row->prompt_tokens = record->prompt_tokens;
	row->tokens = record->output_tokens;
	row->wait = record->wait_ms;
	row->attempts = row->ahead = row->ttft = NAN;
	describe_origin(row, record, &counts->networks);
	describe_details(row, record);
	client_names_apply(&counts->names, &counts->networks, record,
	    row->program);
}

void
direct_rows_describe_ended(const struct direct_counts *counts,
    struct drover_request_row *row, const char *backend,
    const struct request_report *record)
{
	describe_request(counts, row, backend, record);
	row->given = row->started = record->started_ns != 0 ?
	    record->started_ns : record->ended_ns -
	    llround(fmax(record->duration_ms, 0) * NS_PER_MS);
	if (record->is_streamed)
		row->ttft = record->first_token_ms;
	else if (record->duration_ms >= record->generation_ms)
		row->ttft = record->duration_ms - record->generation_ms;
	row->early = !isnan(row->ttft);
	describe_result(row, record);
	describe_delay(row, record);
}

static void
describe_progress(struct drover_request_progress_row *progress,
    const struct drover_request_row *row, const struct request_report *report,
    bool is_silent)
{
	static const uint8_t phases[] = {
		[REPORT_LOADING] = DROVER_REQUEST_PHASE_LOADING,
		[REPORT_WAITING] = DROVER_REQUEST_PHASE_WAITING,
		[REPORT_READING] = DROVER_REQUEST_PHASE_READING,
		[REPORT_WRITING] = DROVER_REQUEST_PHASE_WRITING,
	};
	double used = report->prompt_tokens + fmax(report->output_tokens, 0);

	memset(progress, 0, sizeof(*progress));
	COPY(progress->node, row->node);
	COPY(progress->program, report->program);
	progress->phase = phases[report->progress.phase];
	progress->ahead = row->ahead;
	progress->tokens = report->output_tokens;
	progress->advanced = report->advanced_ns;
	progress->cached_tokens = report->cached_tokens;
	progress->prompt_read = 100 * report->progress.read_share;
	progress->speed = is_silent ? NAN : report->speed;
	progress->context = report->context_tokens;
	/* A server can drop old tokens to make space for new ones. */
	progress->context_used = used > report->context_tokens ?
	    report->context_tokens : used;
}

static void
explain_progress(struct drover_request_row *row,
    const struct drover_request_progress_row *progress, bool is_silent)
{
	char text[sizeof(row->why)] = "";
	size_t size = sizeof(text);

	if (row->tokens > 0 && is_silent)
		str_add(text, size, "; no recent output");
	else if (row->tokens > 0 && progress->speed >= 0)
		str_add(text, size, "; writing %.1f tok/s", progress->speed);
	else if (progress->prompt_read >= 0)
		str_add(text, size, "; read %s%.0f%% of the prompt",
		    progress->prompt_read < 100 ? "at least " : "",
		    floor(progress->prompt_read + 1e-6));
	if (!(row->tokens > 0) && progress->cached_tokens > 0)
		str_add(text, size, "; %.0f token%s cached",
		    progress->cached_tokens,
		    progress->cached_tokens == 1 ? "" : "s");
	if (progress->context_used >= 0 && progress->context > 0)
		str_add(text, size, "; context %s%.0f of %.0f tokens (%.0f%%)",
		    request_text_mark(row, progress->context_used),
		    progress->context_used, progress->context,
		    floor(100 * progress->context_used / progress->context));
	if (text[0] != '\0')
		COPY(row->why, text + strlen("; "));
}

void
direct_rows_describe_running(const struct direct_counts *counts,
    struct direct_running *running, const char *backend,
    const struct request_report *report)
{
	struct drover_request_row *row = &running->row;
	bool is_silent = counts->now_ns - report->advanced_ns >
	    SPEED_SILENCE_MS * NS_PER_MS;

	describe_request(counts, row, backend, report);
	row->state = DROVER_REQUEST_STATE_RUNNING;
	row->outcome = DROVER_REQUEST_OUTCOME_NONE;
	row->given = row->started = report->started_ns;
	if (report->is_streamed)
		row->ttft = report->first_token_ms;
	/* A task starts only after its request's load and wait. */
	else if (report->is_read && report->generation_ms >= 0)
		row->ttft = fmax(0, (double)(report->advanced_ns -
		    report->started_ns) / NS_PER_MS - report->generation_ms);
	if (report->progress.phase == REPORT_WAITING &&
	    report->progress.ahead > 0)
		row->ahead = report->progress.ahead;
	running->id = report->id;
	running->behind_id = report->progress.behind_id;
	describe_progress(&running->progress, row, report, is_silent);
	if (report->reason != NULL)
		COPY(row->why, report->reason);
	else
		explain_progress(row, &running->progress, is_silent);
}

void
direct_rows_link_waiting(struct direct_counts *counts)
{
	struct direct_running *first = counts->running, *waiting, *other;
	const struct direct_running *end = first + counts->running_count;

	for (waiting = first; waiting < end; waiting++)
		for (other = first; waiting->behind_id != 0 && other < end;
		    other++)
			if (other->id == waiting->behind_id && strcmp(
			    other->row.backend, waiting->row.backend) == 0)
				COPY(waiting->progress.behind, other->row.id);
}
