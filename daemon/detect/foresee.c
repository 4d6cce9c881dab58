#include <math.h>
#include <string.h>

#include "detect/foresee.h"
#include "detect/metric.h"
#include "lib/util.h"

#define CLIMB_RAISE_PPM	700000
#define CLIMB_CLEAR_PPM	240000

static const struct trend_rule rules[] = {
#define TREND(FAULT, OF, SCOPE, KIND, metric, limit_milli, window_ms,	\
    horizon_ms, raise_ppm, clear_ppm)					\
	{ FAULT_##FAULT, FAULT_##OF, DROVER_METRIC_SCOPE_##SCOPE,	\
	    DROVER_DEVICE_KIND_##KIND, DETECT_##SCOPE##_##metric,	\
	    limit_milli, window_ms, horizon_ms, raise_ppm, clear_ppm,	\
	    false },
#define CLIMB(FAULT, OF, SCOPE, KIND, metric, limit_milli, horizon_ms,	\
    fluctuates)								\
	{ FAULT_##FAULT, FAULT_##OF, DROVER_METRIC_SCOPE_##SCOPE,	\
	    DROVER_DEVICE_KIND_##KIND, DETECT_##SCOPE##_##metric,	\
	    limit_milli, 0, horizon_ms, CLIMB_RAISE_PPM,		\
	    CLIMB_CLEAR_PPM, fluctuates },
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
		return climb_time_to(&foresee->climb, foresee->value, limit);
	span = trend_time_to(&foresee->trend.line, limit);
	span.soonest_s = fmin(span.soonest_s, FORESEE_SOONER * span.expected_s);
	span.latest_s = fmax(span.latest_s, FORESEE_LATER * span.expected_s);
	return span;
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

/*
 * A climb keeps no record of its claims, because a leak that a plan has ended
 * must be reported again when it returns.
 */
static enum verdict
step_climb(struct foresee *foresee, const struct trend_rule *rule,
    int64_t at_ms)
{
	climb_step(&foresee->climb, foresee->value, at_ms, rule->fluctuates);
	/* At the limit, the predicted fault takes over if there is one. */
	if (rule->foreseen != FAULT_NONE &&
	    1000 * foresee->value >= (double)rule->limit_milli)
		foresee->climb.active = false;
	foresee->ended = !foresee->climb.active;
	foresee->probability = foresee->ended ? 0 : FORESEE_GOES_ON;
	if (foresee->ended)
		return VERDICT_GOOD;
	if (foresee->probability * 1e6 < rule->raise_ppm ||
	    1000 * foresee->value >= (double)rule->limit_milli ||
	    1000 * foresee_span(foresee, rule).expected_s * FORESEE_LATER >
	    (double)rule->horizon_ms)
		return VERDICT_BETWEEN;
	/* Demand falls by itself, so its drop is not the work of a cleanup. */
	if (!rule->fluctuates)
		climb_mark_reported(&foresee->climb);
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
foresee_refuted(struct foresee *foresee, const struct trend_rule *rule,
    const double *values)
{
	const struct trend *trend = &foresee->trend;
	size_t i;

	if (rule->window_ms <= FORESEE_LONG_MS || trend->count == 0)
		return false;
	for (i = 0; i <= trend->count / 2u; i++)
		if (!(values[rule->metric] < trend->value[(trend->next +
		    TREND_POINTS - 1 - i) % TREND_POINTS]))
			return false;
	trend_init(&foresee->trend, rule->window_ms);
	return true;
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
		for (size_t i = 0; i < leak->trend.count; i++)
			leak->start_bytes = fmin(leak->start_bytes,
			    leak->trend.value[i]);
	if (isnan(leak->start_bytes))
		return VERDICT_GOOD;
	leak->grown_bytes = unclaimed_bytes - leak->start_bytes;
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
