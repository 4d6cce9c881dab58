/* Decides whether a backend may return to service during a rollout. */
#include <math.h>
#include <string.h>

#include "lib/str.h"
#include "plan/trial.h"
#include "rules/plan.h"

/* Versions differ a little in how much of a large model they offload. */
#define GPU_SLACK_PERCENT	5

static const char *const names[] = { "first token", "prompt", "generation" };

/* Return the logarithm of the change in speed, which is negative if slower. */
static double
change_of(const struct bench pair[2], size_t metric)
{
	double change = log(pair[1].value[metric] / pair[0].value[metric]);

	return metric == BENCH_FIRST_TOKEN ? -change : change;
}

/*
 * A slowdown that the peer shares is not caused by the restart, so it is
 * subtracted.  A peer that became faster is not held against the backend.  The
 * peer's noise counts only up to twice the backend's own, because the peer's
 * traffic must not hide a regression on a quiet machine.
 */
static bool
judge_metric(const struct rollout_results *results, size_t metric,
    double tolerance, char text[257])
{
	const struct bench *own = results->own, *peer = results->peer;
	double change = change_of(own, metric);
	double shared = change_of(peer, metric), excused = 0;
	double noise = hypot(own[0].noise[metric], own[1].noise[metric]);
	char control[48] = "no peer";

	if (isfinite(shared)) {
		str_fmt(control, sizeof(control), "peer %+.0f%%",
		    100 * expm1(shared));
		noise = hypot(noise, fmin(2 * noise,
		    hypot(peer[0].noise[metric], peer[1].noise[metric])));
		excused = fmin(shared, 0);
	}
	if (own[0].value[metric] == 0 || (own[1].value[metric] > 0 &&
	    change - excused + noise >= log1p(-tolerance / 100)))
		return true;
	str_fmt(text, 257, "%s is %.0f%% slower: %.1f -> %.1f %s (%s, noise "
	    "%.0f%%, tolerance %.0f%%)", names[metric],
	    own[1].value[metric] > 0 ? -100 * expm1(change) : 100,
	    own[0].value[metric], own[1].value[metric],
	    metric == BENCH_FIRST_TOKEN ? "ms" : "tok/s", control,
	    -100 * expm1(-noise), tolerance);
	return false;
}

bool
rollout_judge(const struct rollout_results *results, double tolerance,
    char text[257])
{
	const struct bench *before = &results->own[0], *after = before + 1;
	size_t i;

	if (after->output < before->output) {
		str_fmt(text, 257, "the output was %s and is now %s",
		    bench_output_words[before->output],
		    bench_output_words[after->output]);
		return false;
	}
	if (after->gpu_percent >= 0 && after->gpu_percent <
	    before->gpu_percent - (before->gpu_percent == 100 ? 0 :
	    GPU_SLACK_PERCENT)) {
		str_fmt(text, 257, "the share of the model in GPU memory fell "
		    "from %d%% to %d%%", before->gpu_percent,
		    after->gpu_percent);
		return false;
	}
	for (i = BENCH_METRICS; i-- > 0;)
		if (!judge_metric(results, i, tolerance, text))
			return false;
	str_fmt(text, 257, "passed%s%s; change in speed:",
	    after->version[0] == '\0' ? "" : strcmp(before->version,
	    after->version) == 0 ? ", version still " : ", version now ",
	    after->version);
	for (i = 0; i < BENCH_METRICS; i++)
		if (before->value[i] > 0)
			str_add(text, 257, "%s %s %+.0f%%", i > 0 ? "," : "",
			    names[i], 100 * expm1(change_of(results->own, i)));
	return true;
}

int
rollout_check(const struct cluster_state *state, const struct row_step *check,
    char text[257])
{
	struct rollout_results results = { 0 };
	const struct row_step *step;
	bool restarted = false, own;
	struct bench bench;
	int64_t n;

	for (n = 0; n < check->n; n++) {
		step = state_step(state, check->plan, n);
		own = strcmp(step->target, check->target) == 0;
		restarted |= step->operation == OPERATION_BACKEND_RESTART;
		if (restarted && step->state == STEP_STATE_FAILED) {
			str_clip(text, 257, "the backend stays out of service");
			return STEP_CODE_REFUSED;
		}
		if (step->operation != OPERATION_MODEL_BENCH ||
		    check->undo_of > 0)
			continue;
		if (bench_decode(&bench, step->measurements)) {
			(own ? results.own : results.peer)[restarted] = bench;
		} else if (own) {
			str_fmt(text, 257, "step %d has no measurement",
			    (int)n);
			return STEP_CODE_REFUSED;
		}
	}
	str_clip(text, 257, "no check has failed");
	return check->undo_of > 0 || rollout_judge(&results,
	    (double)check->number, text) ? STEP_CODE_DONE :
	    STEP_CODE_REFUSED;
}
