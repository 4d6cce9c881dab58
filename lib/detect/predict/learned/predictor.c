#include "detect/predict/learned/predictor.h"

#include <math.h>
#include <stdio.h>
#include <string.h>

#include "lib/str.h"

/* Minimum share of the log odds for a feature to be named as a reason. */
#define REASON_LEAST	0.3
#define REASONS_MAX	3
/* Probability below which the predictor overrules a trend's prediction. */
#define DOUBTED_BELOW	0.5
/*
 * Memory and disk usage grow in steps, such as when a model is loaded, and a
 * step initially looks like a leak.  A limit must therefore be predicted for
 * 1/LIMIT_DWELLS of the horizon.  Other failures leave no time for such a
 * delay.
 */
#define LIMIT_DWELLS	30

/* The least value of each feature at which a prediction may start. */
static const double needed[FEATURES] = {
#define NEEDS(CLASS, name, least)	[FEATURE_##CLASS##_##name] = (least),
#include "detect/predict/learned/predictors.def"
};

static const struct predictor_rule *
rule_of(const struct learned_predictor *predictor)
{
	return predictor_rule(predictor->features.predictor);
}

void
predictor_init(struct learned_predictor *predictor,
    enum predictor_number number, int64_t gap_ms)
{
	memset(predictor, 0, sizeof(*predictor));
	features_init(&predictor->features, number, gap_ms);
}

bool
predictor_is_on(const struct learned_predictor *predictor,
    const struct foresight *foresight)
{
	return rule_of(predictor)->family == FAMILY_EVENTS ?
	    foresight->settings.events : foresight->settings.levels;
}

/* Estimate the time to failure in seconds, capped at the horizon. */
static struct trend_span
span_of(const struct learned_predictor *predictor,
    const struct learner_weights *weights)
{
	enum predictor_number number = predictor->features.predictor;
	double horizon_s = (double)rule_of(predictor)->horizon_ms / 1000;
	double lead = 0;
	size_t first, count = features_of(number, &first), i;

	for (i = 0; i < count; i++)
		lead += (double)weights->lead[first + i] *
		    predictor->claim.x[i];
	lead = fmin(lead, 0);
	return (struct trend_span){ .expected_s = horizon_s * exp(lead),
		.soonest_s = horizon_s * exp(lead - weights->sooner[number]),
		.latest_s = horizon_s *
		    exp(fmin(lead + weights->later[number], 0)) };
}

/* Append as many of the strongest features as fit, strongest first. */
static void
add_reasons(const struct learned_predictor *predictor,
    const struct foresight *foresight, char *text, size_t size)
{
	enum predictor_number number = predictor->features.predictor;
	const struct learner *learner = &foresight->learned.learner[number];
	size_t first, count = features_of(number, &first), i, best, told, used;
	double share[FEATURES_MAX] = { 0 };
	const char *words;

	for (i = 0; i < count; i++)
		if (feature_rule(first + i)->direction > 0)
			share[i] = (double)predictor->claim.x[i] *
			    (foresight->weights->odds[first + i] +
			    (learner_fell_back(learner) ? 0 :
			    learner->drift[i]));
	for (told = 0; told < REASONS_MAX; told++) {
		for (best = 0, i = 1; i < count; i++)
			if (share[i] > share[best])
				best = i;
		words = feature_rule(first + best)->words;
		used = strlen(text);
		if (share[best] <= (told == 0 ? 0 : REASON_LEAST) ||
		    used + 2 + strlen(words) >= size)
			return;
		str_add(text, size, "%s %s", told == 0 ? ";" : ",", words);
		share[best] = 0;
	}
}

static void
report_finding(const struct learned_predictor *predictor,
    const struct foresight *foresight, enum finding_edge edge,
    const struct finding_sink *sink)
{
	const struct features *features = &predictor->features;
	const struct predictor_rule *rule = rule_of(predictor);
	struct trend_span span = span_of(predictor, foresight->weights);
	struct finding finding = { .edge = edge, .number = rule->number,
		.metric = features_metric(features->predictor)->name,
		.unit = "",
		.value_milli = FINDING_NO_VALUE,
		.threshold_milli = FINDING_NO_VALUE,
		.since_ms = predictor->dwell.since_ms,
		.at_ms = predictor->at_ms, .foreseen = rule->foreseen,
		.confidence_ppm = finding_ppm(predictor->probability),
		.probability_ppm = finding_ppm(predictor->probability),
		.horizon_ms = rule->horizon_ms, .author = predictor,
		.shadow = !foresight->settings.promoted[features->predictor],
		.soonest_ms = finding_milli(span.soonest_s),
		.latest_ms = finding_milli(span.latest_s) };

	if (rule->limit > 0) {
		finding.unit = features_metric(features->predictor)->unit;
		finding.value_milli = finding_milli(
		    features->signal[0].mean[0] + predictor->offset);
		finding.threshold_milli = finding_milli(rule->limit +
		    predictor->offset);
	}
	if (edge == FINDING_REACHED) {
		finding.since_ms = features->failed.since_ms;
		finding.at_ms = features->row_ms;
		str_clip(finding.text, sizeof(finding.text), rule->what);
	} else if (edge == FINDING_CLEAR) {
		str_fmt(finding.text, sizeof(finding.text),
		    "no longer predicted: %s", rule->what);
	} else {
		finding_foresee(&finding, rule->what, &span);
		add_reasons(predictor, foresight, finding.text,
		    PREDICTOR_TEXT_BYTES);
	}
	sink->found(sink->user, &finding);
}

void
predictor_standing(const struct learned_predictor *predictor,
    const struct foresight *foresight, const struct finding_sink *sink)
{
	if (predictor->dwell.active)
		report_finding(predictor, foresight, FINDING_STANDS, sink);
}

void
predictor_clear(struct learned_predictor *predictor,
    struct foresight *foresight, int64_t at_ms,
    const struct finding_sink *sink)
{
	bool stood = predictor->dwell.active;

	predictor->dwell.active = false;
	predictor->dwell.leaving = false;
	predictor->dwell.pending = false;
	if (!stood)
		return;
	predictor->at_ms = at_ms;
	report_finding(predictor, foresight, FINDING_CLEAR, sink);
}

/* Train on the samples up to until_ms, whose outcome is now known. */
static void
learn(struct learned_predictor *predictor, struct foresight *foresight,
    int64_t until_ms, bool failed)
{
	enum predictor_number number = predictor->features.predictor;

	while (predictor->kept_count > 0 &&
	    predictor->retained[0].at_ms <= until_ms) {
		learner_update(&foresight->learned.learner[number],
		    foresight->weights, number, &predictor->retained[0].claim,
		    failed);
		foresight->revision++;
		memmove(predictor->retained, predictor->retained + 1,
		    --predictor->kept_count * sizeof(predictor->retained[0]));
	}
}

static void
keep_sample(struct learned_predictor *predictor, int64_t at_ms)
{
	size_t count = predictor->kept_count;

	if (count == PREDICTOR_KEPT || (count > 0 &&
	    at_ms - predictor->retained[count - 1].at_ms <
	    rule_of(predictor)->horizon_ms / PREDICTOR_KEPT))
		return;
	predictor->retained[predictor->kept_count++] =
	    (struct predictor_moment){
		at_ms, predictor->claim };
}

static bool
has_history(const struct learned_predictor *predictor,
    const struct foresight *foresight)
{
	return predictor->features.known_ms >=
	    FORESIGHT_WINDOWS * foresight->settings.window_ms;
}

bool
predictor_doubts(const struct learned_predictor *predictor,
    const struct foresight *foresight, int64_t horizon_ms)
{
	if (horizon_ms > rule_of(predictor)->horizon_ms)
		return false;
	return foresight_is_loading(foresight, rule_of(predictor)->number,
	    predictor->features.row_ms) ||
	    (predictor_is_on(predictor, foresight) &&
	    has_history(predictor, foresight) && predictor->probability <
	    fmin(DOUBTED_BELOW, foresight->settings.threshold));
}

static enum verdict
predict(struct learned_predictor *predictor, const struct foresight *foresight,
    int64_t at_ms)
{
	enum predictor_number number = predictor->features.predictor;
	double threshold = foresight->settings.threshold;
	size_t first, count = features_of(number, &first), i;
	struct learner_claim claim;

	predictor->at_ms = at_ms;
	predictor->probability = 0;
	if (!has_history(predictor, foresight) ||
	    !features_get(&predictor->features, claim.x))
		return VERDICT_GOOD;
	predictor->probability = learner_predict(
	    &foresight->learned.learner[number], foresight->weights, number,
	    &claim);
	predictor->claim = claim;
	/* The failure may already have started. */
	if (predictor->features.failing)
		return VERDICT_BETWEEN;
	keep_sample(predictor, at_ms);
	if (predictor->probability < threshold)
		return predictor->probability <= PREDICTOR_CLEAR_SHARE *
		    threshold ? VERDICT_GOOD : VERDICT_BETWEEN;
	for (i = 0; i < count; i++)
		if (claim.x[i] < needed[first + i])
			return VERDICT_BETWEEN;
	if (foresight_will_fit(foresight, rule_of(predictor)->number))
		return VERDICT_BETWEEN;
	return foresight_is_loading(foresight, rule_of(predictor)->number,
	    at_ms) ? VERDICT_BETWEEN : VERDICT_BAD;
}

static void
evaluate_tick(struct learned_predictor *predictor, struct foresight *foresight,
    int64_t at_ms, const struct finding_sink *sink)
{
	const struct predictor_rule *rule = rule_of(predictor);
	const struct dwell_times times = { rule->failure == FAILURE_LIMIT ?
		    rule->horizon_ms / LIMIT_DWELLS : 0,
		fault_kind_find(rule->number)->clear_ms,
		predictor->features.gap_ms + FEATURES_TICK_MS };
	enum verdict verdict;
	int edge;

	learn(predictor, foresight, at_ms - rule->horizon_ms, false);
	verdict = predict(predictor, foresight, at_ms);
	edge = dwell_step(&predictor->dwell, verdict, at_ms, &times);
	if (edge == 0 && (!predictor->dwell.active ||
	    at_ms - predictor->reported_ms < foresight->settings.interval_ms))
		return;
	predictor->reported_ms = at_ms;
	report_finding(predictor, foresight, edge > 0 ? FINDING_RAISED :
	    edge < 0 ? FINDING_CLEAR : FINDING_STANDS, sink);
}

static void
handle_failure(struct learned_predictor *predictor, struct foresight *foresight,
    int64_t at_ms, const struct finding_sink *sink)
{
	const struct predictor_rule *rule = rule_of(predictor);

	learn(predictor, foresight, predictor->features.failed.since_ms -
	    rule->horizon_ms, false);
	learn(predictor, foresight, at_ms, true);
	/* Recognizing a slow backend requires a baseline. */
	if (rule->failure != FAILURE_LIMIT &&
	    (rule->failure != FAILURE_SLOW ||
	    has_history(predictor, foresight)))
		report_finding(predictor, foresight, FINDING_REACHED, sink);
	predictor_clear(predictor, foresight, at_ms, sink);
}

void
predictor_step(struct learned_predictor *predictor,
    struct foresight *foresight, const double *value, int64_t at_ms,
    const struct finding_sink *sink)
{
	const struct features_row row = { at_ms, value, foresight->node };
	/* Track features even while disabled, so that history is ready. */
	enum features_event event = features_step(&predictor->features, &row);

	if (predictor->features.predictor == PREDICTOR_GPU_THERMAL)
		predictor->offset = features_heat_offset(value);
	if (event == FEATURES_GAP || !predictor_is_on(predictor, foresight)) {
		predictor->kept_count = 0;
		predictor_clear(predictor, foresight, at_ms, sink);
	} else if (event == FEATURES_FAILURE) {
		handle_failure(predictor, foresight, at_ms, sink);
	} else if (event == FEATURES_TICK) {
		evaluate_tick(predictor, foresight, at_ms, sink);
	}
}
