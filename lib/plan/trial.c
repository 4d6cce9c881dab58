#include "plan/trial.h"

#include <math.h>
#include <string.h>

#include "plan/drift.h"

/*
 * The standard errors that a trial needs in its last window.  Earlier tests
 * need more (O'Brien and Fleming 1979), since few windows cannot show a drift.
 */
#define FINAL_BOUNDARY	2.1
/* The standard errors in the margin of trial_estimate(). */
#define BOUNDARY	2.5
/* Cap on the autocorrelation, which a few windows can overestimate. */
#define CORRELATION_MAX	0.7
/* Standard deviations above which a failure count is significant. */
#define FAILURES_SIGMAS	2

/* Returns the value to compare for a window; see log_ratio() for "capacity". */
typedef double trial_measure(const struct trial_window *window,
	    double capacity);

struct trial_moments {
	double	count, mean, squares, products;
};

void
trial_add(struct trial_windows *windows, const struct trial_window *window)
{
	if (windows->count == TRIAL_WINDOWS_MAX)
		memmove(windows->at, windows->at + 1,
		    --windows->count * sizeof(*window));
	windows->at[windows->count++] = *window;
}

void
trial_note_slots(struct trial_window *window, double slots)
{
	if (slots > 0 && window->own.busy_s > (slots + 0.5) * window->seconds)
		window->queued = true;
}

bool
trial_is_queued(const struct trial_windows *windows)
{
	size_t queued = 0, i;

	for (i = 0; i < windows->count; i++)
		queued += windows->at[i].queued;
	return 2 * queued > windows->count;
}

double
trial_in_flight(const struct trial_windows *windows)
{
	double busy_s = 0, seconds = 0;
	size_t i;

	for (i = 0; i < windows->count; i++) {
		busy_s += windows->at[i].own.busy_s;
		seconds += windows->at[i].seconds;
	}
	return busy_s / seconds;
}

/* Return the peers' tokens per second while they are saturated. */
static double
capacity_of_peers(const struct trial_windows *windows)
{
	double tokens = 0, seconds = 0;
	size_t i;

	for (i = 0; i < windows->count; i++)
		if (windows->at[i].queued) {
			tokens += windows->at[i].peers.tokens;
			seconds += windows->at[i].seconds;
		}
	return tokens / seconds;
}

/*
 * Return the log of the ratio of the backend's performance to its peers'.  If
 * "capacity" is 0, the measure is tokens per second of request time; otherwise
 * it is throughput.  In a window without a queue, the peers' capacity replaces
 * their throughput, so that merely taking work from them is not a gain.
 */
static double
log_ratio(const struct trial_window *window, double capacity)
{
	const struct trial_side *own = &window->own, *peers = &window->peers;

	if (capacity == 0)
		return log(own->tokens / own->busy_s * peers->busy_s /
		    peers->tokens);
	return log(own->tokens / fmax(peers->tokens,
	    window->queued ? 0 : capacity * window->seconds));
}

static double
log_throughput(const struct trial_window *window, double capacity)
{
	(void)capacity;
	return log(window->own.tokens / window->seconds);
}

/* Return the log of the generation speed of the whole pool. */
static double
log_speed(const struct trial_window *window, double capacity)
{
	(void)capacity;
	return log((window->own.tokens + window->peers.tokens) /
	    (window->own.busy_s + window->peers.busy_s));
}

static struct trial_moments
moments_of_values(const double *values, size_t count)
{
	struct trial_moments moments = { .count = (double)count };
	double last = 0, off;
	size_t i;

	for (i = 0; i < count; i++)
		moments.mean += values[i] / moments.count;
	for (i = 0; i < count; i++) {
		off = values[i] - moments.mean;
		moments.squares += off * off;
		moments.products += off * last;
		last = off;
	}
	return moments;
}

/* Convert a normal quantile to Student's t, using Fisher's expansion. */
static double
boundary_of(double z, double freedom)
{
	return z + (pow(z, 3) + z) / (4 * freedom) +
	    (5 * pow(z, 5) + 16 * pow(z, 3) + 3 * z) / (96 * freedom * freedom);
}

/* Return half the confidence interval of the difference of the means. */
static double
margin_of(const struct trial_moments *one, const struct trial_moments *other)
{
	double a = one->squares / (one->count - 1) / one->count;
	double b = other->squares / (other->count - 1) / other->count;
	double rho, freedom;

	if (a + b == 0)
		return 0;
	freedom = (a + b) * (a + b) /
	    (a * a / (one->count - 1) + b * b / (other->count - 1));
	/* Correct for the bias from subtracting each of the two means. */
	rho = (one->products + other->products) /
	    (one->squares + other->squares) + 2 / (one->count + other->count);
	rho = fmin(fmax(rho, 0), CORRELATION_MAX);
	return boundary_of(BOUNDARY, freedom) *
	    sqrt((a + b) * (1 + rho) / (1 - rho));
}

double
trial_estimate(const double *values, size_t count, double *margin)
{
	struct trial_moments moments = moments_of_values(values, count);

	*margin = margin_of(&moments, &moments) / M_SQRT2;
	return moments.mean;
}

static struct trial_side
sum_of(const struct trial_windows *windows, bool own)
{
	struct trial_side sum = { .requests = 0 };
	const struct trial_side *side;
	size_t i;

	for (i = 0; i < windows->count; i++) {
		side = own ? &windows->at[i].own : &windows->at[i].peers;
		sum.requests += side->requests;
		sum.failures += side->failures;
	}
	return sum;
}

static double
failure_rate(struct trial_side sum)
{
	return sum.requests > 0 ? sum.failures / sum.requests : 0;
}

static bool
fails_more(const struct trial_windows *before,
    const struct trial_windows *after)
{
	struct trial_side own = sum_of(after, true);
	double expected =
	    own.requests * fmax(failure_rate(sum_of(before, true)),
	    failure_rate(sum_of(after, false)));

	return own.failures > expected + FAILURES_SIGMAS * sqrt(expected);
}

static struct drift_step
estimate_change(const struct trial_windows *before,
    const struct trial_windows *after, trial_measure *measure)
{
	double capacity = trial_is_queued(before) ? capacity_of_peers(before) :
	    0;
	double values[2 * TRIAL_WINDOWS_MAX], seconds = 0;
	const struct trial_window *window;
	size_t i, count = before->count + after->count;

	for (i = 0; i < count; i++) {
		window = i < before->count ? &before->at[i] :
		    &after->at[i - before->count];
		values[i] = measure(window, capacity);
		seconds += window->seconds;
	}
	return drift_estimate_step(&(struct drift_series){
		.values = values, .count = count, .before = before->count,
		.gap = after->gap_s * (double)count / seconds
	});
}

static struct trial_result
judge_measure(const struct trial_windows *before,
    const struct trial_windows *after, trial_measure *measure)
{
	struct trial_result result = { .outcome = TRIAL_OPEN,
		.queued = trial_is_queued(before) };
	struct drift_step step;
	double margin;

	if (before->count < TRIAL_BEFORE_MIN || after->count < TRIAL_AFTER_MIN)
		return result;
	step = estimate_change(before, after, measure);
	margin = step.error * boundary_of(FINAL_BOUNDARY *
	    sqrt(TRIAL_WINDOWS_MAX / (double)after->count), step.freedom);
	result.gain = expm1(step.size);
	result.lower = expm1(step.size - margin);
	result.upper = expm1(step.size + margin);
	if (fails_more(before, after))
		result.outcome = TRIAL_FAILS;
	else if (result.lower > TRIAL_WORTH)
		result.outcome = TRIAL_BETTER;
	else if (result.upper < -TRIAL_WORTH)
		result.outcome = TRIAL_SLOWER;
	else if (result.upper < TRIAL_WORTH ||
	    after->count == TRIAL_WINDOWS_MAX)
		result.outcome = TRIAL_NO_BETTER;
	return result;
}

struct trial_result
trial_judge(const struct trial_windows *before,
    const struct trial_windows *after)
{
	return judge_measure(before, after, before->count > 0 &&
	    before->at[0].alone ? log_throughput : log_ratio);
}

struct trial_result
trial_judge_pool(const struct trial_windows *before,
    const struct trial_windows *after)
{
	struct trial_result own = judge_measure(before, after, log_ratio);
	struct trial_result all = judge_measure(before, after, log_speed);

	if (own.outcome != TRIAL_BETTER)
		return own;
	/* Do not blame the change for a slower pool; load may be the cause. */
	if (all.outcome == TRIAL_SLOWER)
		all.outcome = TRIAL_NO_BETTER;
	all.queued = false;
	return all.lower < own.lower ? all : own;
}
