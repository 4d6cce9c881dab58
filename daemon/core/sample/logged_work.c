#include "core/sample/logged_work.h"

#include <math.h>

#include "core/replicas/record.h"

/* llama-server logs the progress of a response from this token on. */
#define UNLOGGED_TOKENS		100
/* This allows for work that has few tokens, such as encoding an image. */
#define OVERHEAD_S		15
/* Fixed costs dominate the time of a shorter prompt. */
#define PROMPT_TOKENS_MIN	256
#define SHARE_TOLERANCE		0.02

void
logged_work_place(struct logged_work *work, const struct backend_model *model)
{
	double share = fmax(model->memory_gpu_bytes / model->memory_bytes, 0);

	if (fabs(share - work->gpu_share) < SHARE_TOLERANCE)
		return;
	work->gpu_share = share;
	work->prompt_speed = work->output_speed = 0;
}

/*
 * A timing line can be forged, so any time that the log does not account for is
 * added to both the prompt's time and the output's.
 */
void
logged_work_measure(struct logged_work *work,
    const struct request_report *report)
{
	double tokens = report->prompt_tokens - fmax(report->cached_tokens, 0);
	double unexplained_ms = fmax(report->duration_ms -
	    fmax(report->load_ms, 0) - fmax(report->wait_ms, 0) -
	    fmax(report->prompt_ms, 0) - fmax(report->generation_ms, 0), 0);

	if (report->speed > 0)
		work->output_speed = fmin(report->speed,
		    1000 * report->output_tokens /
		    (report->generation_ms + unexplained_ms));
	/* A response can count cached tokens without saying so. */
	if (isnan(report->cached_tokens))
		return;
	if (tokens >= PROMPT_TOKENS_MIN && report->prompt_ms > 0)
		work->prompt_speed = 1000 * tokens /
		    (report->prompt_ms + unexplained_ms);
}

/*
 * Stop counting the requests once the server has served a request, or has ended
 * a different task.  The end of the counted task is otherwise no sign of
 * recovery, because its client may have left a hung engine.
 */
void
logged_work_end(struct logged_work *work, const struct request_report *report)
{
	int64_t task = report->kind == REPORT_OF_TASK ? report->id :
	    report->task_id;

	if (report->result == REPORT_SERVED ||
	    (task != 0 && task != work->id))
		work->requests = 0;
}

/*
 * A request whose client has left is no longer listed, but a hung engine stays
 * busy with it, and logs nothing about the retries.  It therefore counts until
 * something shows that the engine has moved on.  Beside routed requests, the
 * record cannot tell which tasks are direct.
 */
void
logged_work_begin(struct logged_work *work, const struct backend_status *status)
{
	work->is_listed = false;
	if (!record_shows_progress(status) || isnan(work->needed_s) ||
	    record_sum_history(status, OF_ROUTER).seen_ms >= work->listed_ms)
		work->requests = 0;
}

/* A prompt is never read more slowly than a response is written. */
static double
estimate_s(const struct logged_work *work, const struct request_report *report)
{
	double speed = report->speed > 0 ? report->speed : work->output_speed;
	double unread =
	    report->prompt_tokens - fmax(report->progress.read_tokens, 0);

	if (!(speed > 0) || isnan(unread))
		return NAN;
	return OVERHEAD_S + (1 + report->prompt_tokens / SLOWDOWN_TOKENS) *
	    (fmax(unread, 0) / fmax(work->prompt_speed, speed) +
	    UNLOGGED_TOKENS / speed);
}

bool
logged_work_add(struct logged_work *work, const struct request_report *report,
    int64_t now_ms)
{
	/* A time in the future is from before the clock was set back. */
	bool has_advanced = report->advanced_ns > work->advanced_ns ||
	    work->advanced_ns > report->ended_ns;

	if (!work->is_listed) {
		work->requests = 0;
		work->needed_s = 0;
	}
	work->is_listed = true;
	work->listed_ms = now_ms;
	work->requests++;
	work->needed_s += estimate_s(work, report);
	if (has_advanced) {
		work->id = report->id;
		work->advanced_ns = report->advanced_ns;
	}
	return has_advanced;
}
