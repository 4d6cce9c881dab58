#include <math.h>
#include <string.h>

#include "detect/metric.h"
#include "detect/predict/foresee.h"
#include "lib/util.h"

#define CLIMB_RAISE_PPM	700000
#define CLIMB_CLEAR_PPM	240000

/* Slow growth is reported at most this far ahead. */
#define LOOKAHEAD_MAX_S	(14 * 86400.0)
/* Below the level of an alarm, a trend waits until this much time is left. */
#define TREND_LEAD_S	600
/* The range of a climb's probability, before its own record is considered. */
#define PRIOR_MIN	0.72
#define PRIOR_MAX	0.97
/* It falls by this much times the capacity left, relative to the growth. */
#define PRIOR_SLOPE	0.4
#define HORIZON_MAX_MS	(21 * 86400000.0)
/* A resource stays nearly exhausted until this many percent are released. */
#define FULL_CLEAR_PERCENT	4

#define RULE(FAULT, OF, SCOPE, KIND, name, limit, horizon)		\
	.number = FAULT_##FAULT, .foreseen = FAULT_##OF,		\
	.scope = DROVER_METRIC_SCOPE_##SCOPE,				\
	.kind = DROVER_DEVICE_KIND_##KIND,				\
	.metric = DETECT_##SCOPE##_##name, .limit_milli = (limit),	\
	.horizon_ms = (horizon)

static const struct trend_rule rules[] = {
#define TREND(FAULT, OF, SCOPE, KIND, name, limit, window, horizon,	\
    raise, clear)							\
	{ RULE(FAULT, OF, SCOPE, KIND, name, limit, horizon),		\
	    .window_ms = (window), .raise_ppm = (raise),		\
	    .clear_ppm = (clear) },
#define CLIMB(FAULT, OF, SCOPE, KIND, name, limit, horizon, NATURE,	\
    span, full)								\
	{ RULE(FAULT, OF, SCOPE, KIND, name, limit, horizon),		\
	    .raise_ppm = CLIMB_RAISE_PPM, .clear_ppm = CLIMB_CLEAR_PPM,	\
	    .nature = CLIMB_##NATURE, .span_s = (span),			\
	    .full_milli = (full) },
#include <drover/tables/trends.def>
#undef CLIMB
#undef TREND
};

const struct trend_rule *
trend_rule_at(size_t i)
{
	return i < ARRAY_SIZE(rules) ? &rules[i] : NULL;
}

void
foresee_init(struct foresee *foresee, const struct trend_rule *rule)
{
	memset(foresee, 0, sizeof(*foresee));
	if (rule->window_ms > 0)
		trend_init(&foresee->trend, rule->window_ms);
	else
		climb_init(&foresee->climb, rule->nature, rule->span_s);
	foresee->probability = NAN;
	foresee->value = NAN;
}

double
foresee_goes_on(const struct foresee *foresee)
{
	return (FORESEE_GOES_ON * FORESEE_GOES_ON_OF + foresee->went_on) /
	    (FORESEE_GOES_ON_OF + foresee->went_on + foresee->turned);
}

struct trend_span
foresee_span(const struct foresee *foresee, const struct trend_rule *rule)
{
	double limit = (double)rule->limit_milli / 1000;
	struct trend_span span;

	if (rule->window_ms == 0)
		return climb_time_to(&foresee->climb, limit);
	span = trend_time_to(&foresee->trend.line, limit);
	span.soonest_s = fmin(span.soonest_s, FORESEE_SOONER * span.expected_s);
	span.latest_s = fmax(span.latest_s, FORESEE_LATER * span.expected_s);
	return span;
}

int64_t
foresee_horizon(const struct trend_rule *rule, const struct trend_span *span)
{
	if (rule->window_ms > 0 || rule->nature == CLIMB_DEMAND)
		return rule->horizon_ms;
	return (int64_t)fmin(fmax(1000 * span->latest_s,
	    (double)rule->horizon_ms), HORIZON_MAX_MS);
}

/* Score the trend's open prediction, or discard it if it is long overdue. */
static void
settle_claim(struct foresee *foresee, const struct trend_rule *rule,
    double value, double limit, int64_t at_ms)
{
	double rise = limit - foresee->claim_value;
	double risen = value - foresee->claim_value;
	bool early = at_ms < foresee->claim_due_ms;
	double kept = exp(-(double)(at_ms - foresee->record_ms) /
	    FORESEE_RECORD_MS);

	foresee->record_ms = at_ms;
	foresee->went_on *= kept;
	foresee->turned *= kept;
	if (foresee->claim_due_ms == 0)
		return;
	if (early && risen < rise && risen > -FORESEE_FELL * rise)
		return;
	if (early || at_ms - foresee->claim_due_ms <= rule->window_ms) {
		foresee->went_on += risen >= rise / 2;
		foresee->turned += risen < rise / 2;
	}
	foresee->claim_due_ms = 0;
}

/* Return true if a restart or another repair has followed a warning. */
static bool
is_averted(const struct foresee *foresee, double value, int64_t at_ms)
{
	return at_ms < foresee->warned_until_ms &&
	    (value < RESTART_SHARE * foresee->fitted_value ||
	    (at_ms < foresee->repair_until_ms &&
	    value <= foresee->fitted_value - DROP_MIN_PERCENT));
}

static bool
is_near(const struct foresee *foresee, const struct trend_rule *rule)
{
	return foresee_span(foresee, rule).expected_s <=
	    (rule->nature != CLIMB_DEMAND ? LOOKAHEAD_MAX_S :
	    (double)rule->horizon_ms / 1000 / FORESEE_LATER);
}

/*
 * The more of the free capacity a climb has used, the less likely it is to stop
 * in time.  tests/bench/exhaustion.c compares the result with the outcomes.
 */
static double
estimate_probability(const struct climb *climb)
{
	const struct routine *routine = &climb->routine;
	double prior = 1 - PRIOR_SLOPE * (100 - climb->growth.top) /
	    (climb->growth.top - climb->growth.base);

	prior = fmin(fmax(prior, PRIOR_MIN), PRIOR_MAX);
	return (prior * FORESEE_GOES_ON_OF + routine->went_on) /
	    (FORESEE_GOES_ON_OF + routine->went_on + routine->stopped);
}

/*
 * The outcomes of earlier climbs determine the probability that is stated.
 * They never suppress a warning, because the next climb may be a real leak.
 */
static enum verdict
step_climb(struct foresee *foresee, const struct trend_rule *rule,
    int64_t at_ms)
{
	struct climb *climb = &foresee->climb;
	bool at_limit;

	climb->limit = (float)rule->limit_milli / 1000;
	climb_step(climb, foresee->value, at_ms);
	at_limit = 1000 * climb->value >= (double)rule->limit_milli;
	if (at_limit)
		climb_mark_reached(climb);
	/*
	 * At the limit, another fault takes over.  A brief peak of memory
	 * raises none, so a climb of such peaks must remain active.
	 */
	if (at_limit && rule->foreseen != FAULT_NONE &&
	    (rule->span_s == 0 || rule->foreseen == FAULT_DISK_FULL))
		climb->active = false;
	foresee->ended = !climb->active;
	foresee->probability = foresee->ended ? 0 : estimate_probability(climb);
	if (foresee->ended)
		return VERDICT_GOOD;
	if (FORESEE_GOES_ON * 1e6 < rule->raise_ppm || at_limit ||
	    !(climb->due || climb->reported) || !is_near(foresee, rule) ||
	    climb_is_routine(climb))
		return VERDICT_BETWEEN;
	return VERDICT_BAD;
}

enum verdict
foresee_step(struct foresee *foresee, const struct trend_rule *rule,
    const double *values, int64_t at_ms)
{
	double value = values[rule->metric], p;
	double limit = (double)rule->limit_milli / 1000, left_ms;

	if (isfinite(value))
		foresee->value = value;
	if (rule->window_ms == 0)
		return isfinite(value) ? step_climb(foresee, rule, at_ms) :
		    VERDICT_UNKNOWN;
	if (rule->window_ms != foresee->trend.window_ms)
		trend_init(&foresee->trend, rule->window_ms);
	if (!trend_step(&foresee->trend, value, at_ms))
		return VERDICT_UNKNOWN;
	foresee->averted = is_averted(foresee, value, at_ms);
	foresee->fitted_value = value;
	if (foresee->averted) {
		/* The line would show the earlier growth for a while. */
		trend_init(&foresee->trend, rule->window_ms);
		foresee->claim_due_ms = 0;
		foresee->flat_ms = at_ms;
		foresee->ended = true;
		foresee->probability = 0;
		return VERDICT_GOOD;
	}
	p = trend_probability(&foresee->trend.line, limit,
	    (double)rule->horizon_ms / 1000);
	settle_claim(foresee, rule, value, limit, at_ms);
	left_ms = 1000 * trend_time_to(&foresee->trend.line, limit).expected_s;
	if (p >= FORESEE_CLAIM && value < limit && left_ms > 0 &&
	    foresee->claim_due_ms == 0) {
		foresee->claim_value = value;
		foresee->claim_due_ms = at_ms + (int64_t)left_ms;
	}
	p *= foresee_goes_on(foresee);
	if (!(left_ms <= FORESEE_HORIZONS * (double)rule->horizon_ms))
		foresee->flat_ms = at_ms;
	foresee->ended = value < limit && trend_has_ended(&foresee->trend);
	/* There is nothing to predict once the limit is reached. */
	foresee->probability = value >= limit || foresee->ended ? 0 : p;
	if (isnan(foresee->probability))
		return VERDICT_UNKNOWN;
	/*
	 * Most growth is a job that ends, such as a build, so it must have
	 * lasted as long as it still needs.  The line started to rise only
	 * after a third of its window had.
	 */
	if (foresee->probability * 1e6 >= rule->raise_ppm && left_ms <=
	    (double)(at_ms - foresee->flat_ms) + rule->window_ms / 3.0)
		return VERDICT_BAD;
	return foresee->probability * 1e6 <= rule->clear_ppm ? VERDICT_GOOD :
	    VERDICT_BETWEEN;
}

bool
foresee_can_wait(const struct foresee *foresee, const struct trend_rule *rule)
{
	return foresee->value < GROWTH_ALARM_LEVEL &&
	    foresee_span(foresee, rule).expected_s > TREND_LEAD_S;
}

bool
foresee_is_full(struct foresee *foresee, const struct trend_rule *rule,
    int64_t at_ms, int64_t gap_ms)
{
	const struct dwell_times times = { FORESEE_REACHED_MS,
	    FORESEE_LEFT_MS, gap_ms };
	double full = (double)rule->full_milli / 1000;
	enum verdict verdict = VERDICT_BETWEEN;

	if (rule->full_milli == 0)
		return false;
	if (foresee->value <= full - FULL_CLEAR_PERCENT ||
	    climb_is_intended(&foresee->climb))
		verdict = VERDICT_GOOD;
	else if (foresee->value >= full)
		verdict = VERDICT_BAD;
	(void)dwell_step(&foresee->full, verdict, at_ms, &times);
	return foresee->full.active;
}

bool
foresee_reached(struct foresee *foresee, const struct trend_rule *rule,
    const double *values, int64_t at_ms, int64_t gap_ms)
{
	const struct dwell_times times = { FORESEE_REACHED_MS,
	    FORESEE_LEFT_MS, gap_ms };
	double value = values[rule->metric];
	double limit = (double)rule->limit_milli / 1000;
	enum verdict verdict;

	if (!isfinite(value))
		return false;
	if (value >= limit)
		verdict = VERDICT_BAD;
	else
		verdict = value <= limit * (1 - FORESEE_LEFT_SHARE) ?
		    VERDICT_GOOD : VERDICT_BETWEEN;
	return dwell_step(&foresee->reached, verdict, at_ms, &times) > 0;
}

static int64_t
longest_gap_ms(int64_t window_ms, int64_t gap_ms)
{
	return MAX(gap_ms, 3 * window_ms / TREND_POINTS);
}

struct dwell_times
foresee_times(const struct trend_rule *rule, int64_t gap_ms)
{
	return (struct dwell_times){ 1,
	    fault_kind_find(rule->number)->clear_ms,
	    longest_gap_ms(rule->window_ms, gap_ms) };
}

void
leak_init(struct leak *leak)
{
	trend_init(&leak->trend, LEAK_WINDOW_MS);
	leak->start_bytes = NAN;
	leak->grown_bytes = NAN;
}

enum verdict
leak_step(struct leak *leak, double unclaimed_bytes, int64_t at_ms)
{
	const struct trend_line *line = &leak->trend.line;
	const double window_s = LEAK_WINDOW_MS / 1000.0;

	if (!trend_step(&leak->trend, unclaimed_bytes, at_ms) || !line->known)
		return VERDICT_UNKNOWN;
	if (line->slope_low * window_s >= LEAK_BYTES &&
	    isnan(leak->start_bytes))
		leak->start_bytes = trend_minimum(&leak->trend);
	if (isnan(leak->start_bytes))
		return VERDICT_GOOD;
	leak->grown_bytes = unclaimed_bytes - leak->start_bytes;
	leak->stopped = line->slope_late * window_s < LEAK_BYTES / 16;
	if (leak->grown_bytes < LEAK_BYTES / 2) {
		leak->start_bytes = NAN;
		return VERDICT_GOOD;
	}
	return VERDICT_BAD;
}

struct dwell_times
leak_times(int64_t gap_ms)
{
	return (struct dwell_times){ 1,
	    fault_kind_find(FAULT_GPU_VRAMLEAK)->clear_ms,
	    longest_gap_ms(LEAK_WINDOW_MS, gap_ms) };
}
