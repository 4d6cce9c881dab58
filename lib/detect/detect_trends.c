/* Applies the rows of trends.def to the samples of one object. */
#include <errno.h>
#include <math.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "detect/detect_parts.h"
#include "detect/metric.h"
#include "detect/predict/disk_limit.h"
#include "lib/hash.h"
#include "lib/str.h"

/* A trend with a shorter window can mistake a model load for a leak. */
#define PROVEN_WINDOW_MS	180000
/* A model load does not explain growth that has lasted this long. */
#define LONGEST_LOAD_S		1800
/* A drain can end the growth, and the warning, this long before a restart. */
#define RECENT_MS		300000
/* The confidence in a resource that is nearly exhausted. */
#define FULL_PPM		900000

int
detect_make_trends(struct detect *detect)
{
	const struct trend_rule *rule;
	const struct detect_metric *metric;
	struct watched_trend *one;
	size_t i, count = 0;

	for (i = 0; (rule = trend_rule_at(i)) != NULL; i++)
		count += detect_applies(detect, rule->scope, rule->kind);
	if (count == 0)
		return 0;
	detect->trends = calloc(count, sizeof(*detect->trends));
	if (detect->trends == NULL)
		return -ENOMEM;
	for (i = 0; (rule = trend_rule_at(i)) != NULL; i++) {
		if (!detect_applies(detect, rule->scope, rule->kind))
			continue;
		one = &detect->trends[detect->trend_count++];
		one->rule = rule;
		metric = detect_metric(rule->scope, rule->metric);
		latch_init(&one->latch, rule->number, metric->name,
		    metric->unit);
		one->latch.threshold = (double)rule->limit_milli / 1000;
		one->latch.foreseen = rule->foreseen;
		one->latch.horizon_ms = rule->horizon_ms;
		one->first = one == detect->trends ||
		    one[-1].rule->number != rule->number;
		foresee_init(&one->forecast, rule);
	}
	return 0;
}

/* Identify the routine of a climb, also across restarts. */
static uint64_t
make_key(const struct detect *detect, const struct trend_rule *rule)
{
	uint64_t key = hash_add(hash_add(HASH_START, rule->number),
	    rule->span_s);

	key = hash_add(hash_string(key, detect->object), 0);
	return hash_string(key, detect->device) | 1;
}

void
detect_recall_routines(struct detect *detect)
{
	for (size_t i = 0; i < detect->trend_count; i++) {
		struct watched_trend *one = &detect->trends[i];
		const struct routine *routine = routines_find(
		    &detect->foresight->routines, make_key(detect, one->rule));

		if (one->rule->window_ms == 0 && routine != NULL)
			one->forecast.climb.routine = *routine;
	}
}

/* Return true if a climb or a proven trend reports the class. */
static bool
has_warning(const struct detect *detect, enum fault_class number)
{
	for (size_t i = 0; i < detect->trend_count; i++) {
		const struct watched_trend *one = &detect->trends[i];

		if (one->rule->number == number && one->latch.dwell.active &&
		    (one->rule->window_ms == 0 ||
		    one->rule->window_ms >= PROVEN_WINDOW_MS))
			return true;
	}
	return false;
}

bool
detect_is_unproven(const struct detect *detect, enum fault_class number)
{
	const struct learned_predictor *model = detect_find_predictor(detect,
	    number);

	return model != NULL && !has_warning(detect, number) &&
	    !detect->foresight->settings.promoted[model->features.predictor];
}

static void
emit_reached(const struct detect *detect, const struct watched_trend *one,
    const struct detect_row *row, const struct finding_sink *sink)
{
	struct latch reached = one->latch;
	char text[96], limit[32];

	reached.value = row->value[one->rule->metric];
	reached.at_ms = row->at_ms;
	reached.dwell.since_ms = one->forecast.reached.since_ms;
	finding_text(limit, sizeof(limit), reached.threshold, reached.unit);
	str_fmt(text, sizeof(text), "%s reached %s",
	    latch_name_resource(&reached), limit);
	detect_emit(detect, &reached, FINDING_REACHED, text, sink);
}

/* Return true if the class's first climb has seen such growth stop before. */
static bool
is_routine(const struct detect *detect, enum fault_class number)
{
	for (size_t i = 0; i < detect->trend_count; i++) {
		const struct watched_trend *one = &detect->trends[i];

		if (one->rule->number == number && one->rule->window_ms == 0)
			return climb_is_routine(&one->forecast.climb);
	}
	return false;
}

/* Return true if the trend must not start a prediction now. */
static bool
is_doubted(const struct detect *detect, const struct watched_trend *one,
    const struct detect_row *row)
{
	const struct trend_rule *rule = one->rule;
	const struct learned_predictor *model = detect_find_predictor(detect,
	    rule->number);

	if (detect->foresight != NULL &&
	    foresight_will_fit(detect->foresight, rule->number))
		return true;
	if (rule->window_ms == 0)
		return detect->foresight != NULL &&
		    one->forecast.climb.growth.duration_s < LONGEST_LOAD_S &&
		    foresight_is_loading(detect->foresight, rule->number,
		    row->at_ms);
	return foresee_can_wait(&one->forecast, rule) ||
	    is_routine(detect, rule->number) || (model != NULL &&
	    predictor_doubts(model, detect->foresight, rule->horizon_ms));
}

/* Return true if the class is at its limit, but that is not reported yet. */
static bool
is_reaching(const struct watched_trend *one)
{
	while (!one->first)
		one--;
	return one->forecast.reached.pending;
}

/* Call foresee_step(), and exchange a climb's context with the node. */
static enum verdict
step_forecast(const struct detect *detect, struct watched_trend *one,
    const struct trend_rule *rule, const struct detect_row *row)
{
	struct foresight *foresight = detect->foresight;
	struct climb *climb = &one->forecast.climb;
	bool repairing = foresight != NULL &&
	    row->at_ms < foresight->repair_until_ms;
	bool restarted = foresight != NULL &&
	    rule->number != FAULT_PREDICTED_DISK_FULL &&
	    row->at_ms < foresight->restart_until_ms;
	struct routine before;
	enum verdict verdict;

	if (rule->window_ms > 0 && has_warning(detect, rule->number))
		one->forecast.warned_until_ms = row->at_ms + RECENT_MS;
	if (rule->window_ms > 0 && (repairing || restarted))
		one->forecast.repair_until_ms = row->at_ms + RECENT_MS;
	if (rule->window_ms > 0 || foresight == NULL)
		return foresee_step(&one->forecast, rule, row->value,
		    row->at_ms);
	before = climb->routine;
	climb->bounded = row->at_ms < detect->disk.fits_until_ms;
	climb->repairing = repairing;
	climb->restarted = restarted;
	verdict = foresee_step(&one->forecast, rule, row->value, row->at_ms);
	if (foresight->loads && foresight_is_memory(rule->number) &&
	    verdict != VERDICT_UNKNOWN) {
		climb_note_load(climb, FORESIGHT_LOAD_MS / 1000);
		if (!climb->active)
			verdict = VERDICT_GOOD;
	}
	if (memcmp(&before, &climb->routine, sizeof(before)) != 0)
		routines_put(&foresight->routines, make_key(detect, rule),
		    &climb->routine);
	return verdict;
}

/* Report the usage itself, because little is left to predict. */
static void
report_full(const struct detect *detect, struct watched_trend *one,
    struct detect_step *step, const struct finding_sink *sink)
{
	/* The text must not call a released resource exhausted. */
	one->latch.is_past = one->forecast.full.leaving;
	if (!one->latch.is_past)
		one->latch.value = one->forecast.value;
	one->latch.horizon_ms = 0;
	one->latch.confidence_ppm = FULL_PPM;
	step->verdict = VERDICT_BAD;
	step->times.raise_ms = 0;
	detect_step_latch(detect, &one->latch, step, sink);
}

static void
report_forecast(const struct detect *detect, struct watched_trend *one,
    const struct trend_rule *rule, const struct detect_step *step,
    const struct finding_sink *sink)
{
	struct foresee *forecast = &one->forecast;

	one->latch.value = rule->window_ms == 0 ? forecast->climb.value :
	    forecast->value;
	one->latch.probability = forecast->probability;
	one->latch.confidence_ppm = finding_ppm(forecast->probability);
	one->latch.span = foresee_span(forecast, rule);
	one->latch.horizon_ms = foresee_horizon(rule, &one->latch.span);
	one->latch.paused_s = rule->window_ms == 0 ?
	    climb_get_pause(&forecast->climb) : 0;
	detect_step_latch(detect, &one->latch, step, sink);
	/* Demand falls by itself, so its drop is not the work of a cleanup. */
	if (step->verdict == VERDICT_BAD && rule->window_ms == 0 &&
	    rule->nature != CLIMB_DEMAND)
		climb_mark_reported(&forecast->climb);
}

/* Keep the forecast of a trend current between two fits. */
static void
count_down(struct latch *latch, int64_t at_ms)
{
	double elapsed_s = (double)(at_ms - latch->at_ms) / 1000;
	struct trend_span *span = &latch->span;

	if (!latch->dwell.active || latch->dwell.leaving ||
	    !(span->expected_s > elapsed_s))
		return;
	span->soonest_s = fmax(span->soonest_s - elapsed_s, 0);
	span->expected_s -= elapsed_s;
	span->latest_s -= elapsed_s;
	latch->at_ms = at_ms;
}

/* Return the rule as it applies to this object and to the current settings. */
static struct trend_rule
adapt_rule(struct watched_trend *one, const struct foresight_settings *settings,
    const struct detect_row *row)
{
	struct trend_rule rule = settings == NULL ? *one->rule :
	    foresight_trend(settings, one->rule);

	if (rule.foreseen == FAULT_DISK_FULL) {
		double limit = disk_limit_find((double)rule.limit_milli / 1000,
		    row->value[DETECT_DEVICE_used_share],
		    row->value[DETECT_DEVICE_free]);

		rule.limit_milli = llround(1000 * (isnan(limit) ?
		    one->latch.threshold : limit));
		one->latch.threshold = (double)rule.limit_milli / 1000;
	}
	return rule;
}

void
detect_step_trend(const struct detect *detect, struct watched_trend *one,
    const struct detect_row *row, const struct finding_sink *sink)
{
	const struct foresight_settings *settings = detect->foresight == NULL ?
	    NULL : &detect->foresight->settings;
	const struct trend_rule rule = adapt_rule(one, settings, row);
	struct detect_step step = { VERDICT_UNKNOWN, row->at_ms, -1,
	    foresee_times(&rule, detect->gap_ms), NULL };
	struct learned_predictor *model = detect_find_predictor(detect,
	    rule.number);
	bool on = settings == NULL || settings->trends;

	if (one->first && foresee_reached(&one->forecast, &rule, row->value,
	    row->at_ms, detect->gap_ms) && (on || settings->levels))
		emit_reached(detect, one, row, sink);
	step.verdict = step_forecast(detect, one, &rule, row);
	if (on && step.verdict != VERDICT_UNKNOWN && foresee_is_full(
	    &one->forecast, &rule, row->at_ms, detect->gap_ms)) {
		report_full(detect, one, &step, sink);
		return;
	}
	/* A prediction that ended now would be shown as withdrawn. */
	if (on && is_reaching(one))
		return;
	/* The outcome of an averted prediction is unknown. */
	if (step.verdict != VERDICT_UNKNOWN && model != NULL &&
	    rule.window_ms > 0 && one->forecast.averted)
		model->kept_count = 0;
	/* The model's averages are slow to notice that the growth is over. */
	if (step.verdict != VERDICT_UNKNOWN && one->forecast.ended &&
	    (rule.window_ms > 0 || one->latch.dwell.active) && model != NULL)
		detect_clear_predictor(detect, model, row->at_ms, sink);
	if (one->latch.dwell.active && one->forecast.ended &&
	    step.verdict != VERDICT_UNKNOWN)
		on = false;
	if (!on)
		detect_clear_latch(detect, &one->latch, row->at_ms, sink);
	if (step.verdict == VERDICT_UNKNOWN && rule.window_ms > 0 &&
	    isfinite(row->value[rule.metric]))
		count_down(&one->latch, row->at_ms);
	if (!on || step.verdict == VERDICT_UNKNOWN)
		return;
	if (step.verdict == VERDICT_BAD && is_doubted(detect, one, row))
		step.verdict = VERDICT_BETWEEN;
	report_forecast(detect, one, &rule, &step, sink);
}
