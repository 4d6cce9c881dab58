#include "detect/predict/learned/features.h"

#include <math.h>
#include <string.h>

#define DETECT_NO_METRIC	SIZE_MAX
/* Larger than any real measurement, and small enough to sum in a float. */
#define VALUE_MAX		1e18
/* Tolerance for a tick that arrives early. */
#define TICK_SLACK_MS		500
#define USUAL_S			3600.0
/*
 * The baseline is established after SETTLED_S.  Later values are capped at a
 * multiple of the baseline, so that a failure does not pull the baseline up.
 */
#define SETTLED_S		300.0
#define SURGE			2.0
#define SURGE_OF_TIMES		1.6
/* Time after which a missing signal is treated as unknown. */
#define STALE_S			90.0
/* Latency outliers are capped at this multiple of the short mean. */
#define OUTLIER_TIMES		3
#define LASTS_ABOVE		1.25
#define FAILED_MS		10000
#define RECOVERED_MS		60000
/* Cap on a slope, where a slope of 1 reaches the limit in one horizon. */
#define REACH_MAX		30.0
#define RATIO_MAX		5.0	/* natural logarithm */
/*
 * The smallest distance to the limit that is not noise, and the distance that
 * counts as near the limit.  Both are in the unit of the first signal.
 */
#define HEADROOM_MIN		2.0
#define HEADROOM_NEAR		25.0
/* NVML's SW_THERMAL_SLOWDOWN and HW_THERMAL_SLOWDOWN. */
#define THERMAL_REASONS		0x60
/*
 * The history is split into four parts.  A step changes at most two of the
 * three differences between them, while a steady climb changes all three.
 */
#define PARTS			4
#define PART_POINTS		3
_Static_assert(PARTS * PART_POINTS == FEATURES_POINTS, "parts");

static const double mean_s[FEATURES_SCALES] = { 15, 90, 400 };
static const double lasts_s[] = { 45, 240 };
/* History points per horizon, for each scale. */
static const double points_a_horizon[FEATURES_SCALES] = { 90, 36, 12 };

enum { READING_GAUGE, READING_TIME, READING_COUNTER };
enum { FROM_OWN, FROM_NODE };

enum {
#define SIGNAL(CLASS, name, ...)	SIGNAL_##CLASS##_##name,
#include "detect/predict/learned/predictors.def"
	SIGNALS
};

static const struct predictor_rule predictors[] = {
#define PREDICTOR(CLASS, OF, SCOPE, KIND, FAILURE, limit, horizon_s,	\
    FAMILY, what)							\
	{ #CLASS, FAULT_PREDICTED_##CLASS, FAULT_##OF,			\
	    DROVER_METRIC_SCOPE_##SCOPE, DROVER_DEVICE_KIND_##KIND,	\
	    FAILURE_##FAILURE, limit, INT64_C(1000) * (horizon_s),	\
	    FAMILY_##FAMILY, what },
#include "detect/predict/learned/predictors.def"
};

static const struct signal_rule {
	enum predictor_number	predictor;
	int			reading;
	int			from;
	size_t			metric;
	size_t			also;
	double			floor;
} signals[] = {
#define SIGNAL(CLASS, name, READING, FROM, metric, also, floor)		\
	{ PREDICTOR_##CLASS, READING_##READING, FROM_##FROM,		\
	    DETECT_##metric, DETECT_##also, floor },
#include "detect/predict/learned/predictors.def"
};

static const struct feature_rule rules[] = {
#define FEATURE(CLASS, name, SHAPE, signal, other, scale, direction,	\
    sign, words)							\
	{ PREDICTOR_##CLASS, #name, SHAPE_##SHAPE,			\
	    SIGNAL_##CLASS##_##signal, SIGNAL_##CLASS##_##other, scale,	\
	    direction, sign, words },
#include "detect/predict/learned/predictors.def"
};

const struct predictor_rule *
predictor_rule(enum predictor_number predictor)
{
	return &predictors[predictor];
}

const struct feature_rule *
feature_rule(size_t feature)
{
	return &rules[feature];
}

size_t
features_of(enum predictor_number predictor, size_t *first)
{
	size_t i = 0;

	while (i < FEATURES && rules[i].predictor != predictor)
		i++;
	*first = i;
	while (i < FEATURES && rules[i].predictor == predictor)
		i++;
	return i - *first;
}

static size_t
signals_of(enum predictor_number predictor, size_t *first)
{
	size_t i = 0;

	while (i < SIGNALS - 1 && signals[i].predictor != predictor)
		i++;
	*first = i;
	while (i < SIGNALS && signals[i].predictor == predictor)
		i++;
	return i - *first;
}

const struct detect_metric *
features_metric(enum predictor_number predictor)
{
	size_t first;

	(void)signals_of(predictor, &first);
	return detect_metric(predictors[predictor].scope,
	    signals[first].metric);
}

/* Discard the data gathered for the next tick. */
static void
reset_tick(struct features *features, int64_t at_ms)
{
	size_t i;

	for (i = 0; i < FEATURES_SIGNALS_MAX; i++) {
		features->signal[i].counted = NAN;
		features->signal[i].sum = 0;
		features->signal[i].sum_s = 0;
	}
	features->fresh = true;
	features->row_ms = features->tick_ms = at_ms;
}

void
features_init(struct features *features, enum predictor_number predictor,
    int64_t gap_ms)
{
	memset(features, 0, sizeof(*features));
	features->predictor = predictor;
	features->gap_ms = gap_ms;
	reset_tick(features, 0);
}

static double
sane(double value)
{
	return value >= 0 && value <= VALUE_MAX ? value : NAN;
}

double
features_heat_offset(const double *gpu)
{
	/* The fault is raised at a margin of 5 degrees, or else at 88. */
	double offset = gpu[DETECT_DEVICE_temperature] +
	    gpu[DETECT_DEVICE_temperature_margin] - 5 - 88;

	return isfinite(offset) ? offset : 0;
}

static double
read_signal(const struct signal_rule *rule, const struct features_row *row)
{
	const double *values = rule->from == FROM_OWN ? row->own : row->node;
	double value, also;

	if (values == NULL)
		return NAN;
	value = sane(values[rule->metric]);
	if (rule->predictor == PREDICTOR_GPU_THERMAL &&
	    rule->metric == DETECT_DEVICE_temperature)
		value -= features_heat_offset(values);
	also = rule->also == DETECT_NO_METRIC ? NAN : sane(values[rule->also]);
	return isnan(also) ? value : isnan(value) ? also : value + also;
}

static void
gather(struct features_signal *signal, const struct signal_rule *rule,
    double value, double passed_s)
{
	double amount = value * passed_s;

	if (rule->reading == READING_COUNTER) {
		amount = value - signal->counted;
		signal->counted = value;
	}
	/* Skip a counter that was reset. */
	if (amount >= 0) {
		signal->sum += amount;
		signal->sum_s += (float)passed_s;
	}
}

static void
fade(float *mean, double value, double passed_s, double memory_s)
{
	*mean += (float)((value - *mean) * -expm1(-passed_s / memory_s));
}

static void
update_signal(struct features_signal *signal, const struct signal_rule *rule,
    double value, double passed_s, bool fresh)
{
	double level = signal->baseline + rule->floor;
	size_t i;

	if (fresh || signal->known_s == 0 || signal->missed_s > STALE_S) {
		for (i = 0; i < FEATURES_SCALES; i++)
			signal->mean[i] = signal->known_s == 0 ? (float)value :
			    signal->baseline;
		signal->lasts[0] = signal->lasts[1] = 0;
	}
	if (rule->reading == READING_TIME)
		value = fmin(value, OUTLIER_TIMES *
		    (signal->mean[0] + rule->floor));
	for (i = 0; i < FEATURES_SCALES; i++)
		fade(&signal->mean[i], value, passed_s, mean_s[i]);
	for (i = 0; i < 2; i++)
		fade(&signal->lasts[i], value + rule->floor >
		    LASTS_ABOVE * level, passed_s, lasts_s[i]);
	if (signal->known_s >= SETTLED_S)
		value = fmin(value, level * (rule->reading == READING_TIME ?
		    SURGE_OF_TIMES : SURGE));
	signal->missed_s = 0;
	signal->known_s = (float)fmin(signal->known_s + passed_s,
	    fmax(USUAL_S, passed_s));
	signal->baseline += (float)((value - signal->baseline) * passed_s /
	    signal->known_s);
}

static double
point_s(const struct features *features, int scale)
{
	return (double)predictors[features->predictor].horizon_ms / 1000 /
	    points_a_horizon[scale];
}

static void
update_history(struct features_history *history, double value, double passed_s,
    double each_s)
{
	double part_s;

	passed_s = fmin(passed_s, (FEATURES_POINTS + 1) * each_s);
	while (passed_s > 0) {
		part_s = fmin(passed_s, each_s - history->sum_s);
		passed_s -= part_s;
		history->sum += (float)(value * part_s);
		history->sum_s += (float)part_s;
		if (history->sum_s < 0.999 * each_s)
			return;
		memmove(history->point, history->point + 1,
		    sizeof(history->point) - sizeof(history->point[0]));
		history->point[FEATURES_POINTS - 1] = history->sum /
		    history->sum_s;
		history->sum = history->sum_s = 0;
	}
}

/* After a restart, fill the history with the current value. */
static void
update_histories(struct features *features, double value, double passed_s,
    bool fresh)
{
	struct features_history *history;
	int scale, i;

	for (scale = 0; scale < FEATURES_SCALES; scale++) {
		history = &features->history[scale];
		if (fresh) {
			for (i = 0; i < FEATURES_POINTS; i++)
				history->point[i] = (float)value;
			history->sum = history->sum_s = 0;
		}
		update_history(history, value, passed_s, point_s(features,
		    scale));
	}
}

static void
tick(struct features *features, int64_t passed_ms)
{
	double passed_s = (double)passed_ms / 1000, value;
	size_t first, count = signals_of(features->predictor, &first), i;
	struct features_signal *signal;
	bool known = false;

	for (i = 0; i < count; i++) {
		signal = &features->signal[i];
		if (signal->sum_s == 0) {
			signal->missed_s += (float)passed_s;
			continue;
		}
		value = signal->sum / signal->sum_s;
		if (i == 0 && predictors[features->predictor].limit > 0)
			update_histories(features, value, passed_s,
			    features->fresh || signal->known_s == 0 ||
			    signal->missed_s > STALE_S);
		update_signal(signal, &signals[first + i], value, passed_s,
		    features->fresh);
		signal->sum = 0;
		signal->sum_s = 0;
		known |= signals[first + i].from == FROM_OWN;
	}
	if (known)
		features->known_ms += passed_ms;
	/* Restart the averages after a failure, as they are now stale. */
	features->fresh = features->failed.active;
}

/* An idle backend keeps reporting the latency of its last request. */
static bool
is_idle(const struct features *features, const double *own)
{
	return predictors[features->predictor].failure == FAILURE_SLOW &&
	    !(own[DETECT_BACKEND_tokens] > 0) &&
	    !(own[DETECT_BACKEND_in_flight] > 0);
}

static enum verdict
verdict_of_limit(double value, double limit)
{
	if (isnan(value))
		return VERDICT_UNKNOWN;
	if (value >= limit)
		return VERDICT_BAD;
	return value <= limit - HEADROOM_MIN ? VERDICT_GOOD : VERDICT_BETWEEN;
}

static enum verdict
verdict_of_answers(const struct features *features,
    const struct features_row *row)
{
	const struct signal_rule *rule = &signals[SIGNAL_BACKEND_SLOW_ttft];
	const struct features_signal *usual = &features->signal[0];
	double times = read_signal(rule, row) / (usual->baseline + rule->floor);
	double waiting = read_signal(&signals[SIGNAL_BACKEND_SLOW_waiting],
	    row);

	if (is_idle(features, row->own))
		return VERDICT_GOOD;
	if (usual->known_s < SETTLED_S)
		times = NAN;
	if (isnan(times) && isnan(waiting))
		return VERDICT_GOOD;
	if (!(times < FEATURES_SLOW_TIMES) && !(waiting < 1))
		return VERDICT_BAD;
	return times > FEATURES_SLOW_TIMES / 2.0 && waiting >= 1 ?
	    VERDICT_BETWEEN : VERDICT_GOOD;
}

static bool
is_throttled(const double *gpu)
{
	double reasons = sane(gpu[DETECT_DEVICE_clock_reasons]);

	return !isnan(reasons) && ((uint64_t)reasons & THERMAL_REASONS) != 0;
}

static enum verdict
verdict_of(const struct features *features, const struct features_row *row,
    const struct signal_rule *first)
{
	const struct predictor_rule *rule = &predictors[features->predictor];

	if (rule->failure == FAILURE_HEAT && is_throttled(row->own))
		return VERDICT_BAD;
	switch (rule->failure) {
	case FAILURE_LIMIT:
	case FAILURE_HEAT:
		return verdict_of_limit(read_signal(first, row), rule->limit);
	case FAILURE_CARRIER:
		if (isnan(row->own[DETECT_DEVICE_carrier]))
			return VERDICT_UNKNOWN;
		return row->own[DETECT_DEVICE_carrier] == 0 ? VERDICT_BAD :
		    VERDICT_GOOD;
	case FAILURE_SLOW:
		return verdict_of_answers(features, row);
	default:
		return VERDICT_UNKNOWN;
	}
}

/* Return true when a failure starts, unless it was present from the outset. */
static bool
fails(struct features *features, enum verdict verdict, int64_t at_ms)
{
	const struct dwell_times times = { FAILED_MS, RECOVERED_MS,
		features->gap_ms };

	features->sound |= verdict == VERDICT_GOOD ||
	    verdict == VERDICT_BETWEEN;
	features->failing = verdict == VERDICT_BAD;
	return dwell_step(&features->failed, verdict, at_ms, &times) > 0 &&
	    features->sound;
}

enum features_event
features_step(struct features *features, const struct features_row *row)
{
	size_t first, count = signals_of(features->predictor, &first), i;
	int64_t passed_ms = row->at_ms - features->row_ms;
	enum features_event event = FEATURES_NOTHING;

	if (features->seen && passed_ms <= 0)
		return FEATURES_NOTHING;
	if (features->seen && passed_ms > features->gap_ms)
		event = FEATURES_GAP;
	if (!features->seen || event != FEATURES_NOTHING) {
		reset_tick(features, row->at_ms);
		passed_ms = 0;
	}
	features->seen = true;
	features->row_ms = row->at_ms;
	for (i = 0; i < count; i++)
		gather(&features->signal[i], &signals[first + i],
		    is_idle(features, row->own) ? NAN :
		    read_signal(&signals[first + i], row),
		    (double)passed_ms / 1000);
	if (row->at_ms - features->tick_ms >=
	    FEATURES_TICK_MS - TICK_SLACK_MS) {
		tick(features, row->at_ms - features->tick_ms);
		features->tick_ms = row->at_ms;
		event = FEATURES_TICK;
	}
	return fails(features, verdict_of(features, row, &signals[first]),
	    row->at_ms) ? FEATURES_FAILURE : event;
}

/* Clamp value to the range 0 to most.  NaN becomes 0. */
static double
within(double value, double max)
{
	return value > 0 ? fmin(value, max) : 0;
}

static double
headroom(const struct features *features)
{
	return fmax(predictors[features->predictor].limit -
	    features->signal[0].mean[0], HEADROOM_MIN);
}

/*
 * Compute the slopes between consecutive parts of the history, oldest first.
 * Slopes are scaled so that 1 means reaching the limit in one horizon.
 */
static void
history_slopes(const struct features *features, int scale,
    double pace[PARTS - 1])
{
	const float *point = features->history[scale].point;
	int i, k;

	for (i = 0; i < PARTS - 1; i++, point += PART_POINTS) {
		pace[i] = 0;
		for (k = 0; k < PART_POINTS; k++)
			pace[i] += point[PART_POINTS + k] - point[k];
		pace[i] *= points_a_horizon[scale] /
		    (PART_POINTS * PART_POINTS * headroom(features));
	}
}

static double
history_feature(const struct features *features, int shape, int scale)
{
	double pace[PARTS - 1], min, max;

	history_slopes(features, scale, pace);
	min = fmin(pace[0], fmin(pace[1], pace[2]));
	max = fmax(pace[0], fmax(pace[1], pace[2]));
	if (shape == SHAPE_CLIMB)
		return log1p(within(min, REACH_MAX));
	if (shape == SHAPE_EASES)
		return within((max - pace[2]) / (fabs(max) + 1), 1.5);
	return within((max - min) / (fabs(max) + 1), 1.5);
}

/* A signal's averages (NaN if unknown), plus its floor from predictors.def. */
struct features_level {
	double	mean[FEATURES_SCALES];
	double	baseline;
	double	lasts[2];
};

static struct features_level
level_of(const struct features *features, size_t first, int number)
{
	const struct features_signal *signal =
	    &features->signal[(size_t)number - first];
	double floor = signal->known_s < SETTLED_S / 2 ||
	    signal->missed_s > STALE_S / 3 ? NAN : signals[number].floor;
	struct features_level level = { .baseline = signal->baseline + floor,
		.lasts = { signal->lasts[0], signal->lasts[1] } };
	size_t i;

	for (i = 0; i < FEATURES_SCALES; i++)
		level.mean[i] = signal->mean[i] + floor;
	return level;
}

static double
log_over(double value, double reference)
{
	return value > reference ? fmin(log(value / reference), RATIO_MAX) : 0;
}

static double
level_feature(const struct feature_rule *rule, const struct features_level *one,
    const struct features_level *other, double limit)
{
	double mean = one->mean[rule->scale];

	switch (rule->shape) {
	case SHAPE_RISEN:
		return within((mean - one->baseline) /
		    fmax(limit - one->baseline, HEADROOM_NEAR / 2), 1);
	case SHAPE_NEAR:
		return within(1 - (limit - mean) / HEADROOM_NEAR, 1);
	case SHAPE_HEADS:
		return log1p(within((mean - one->mean[rule->scale + 1]) /
		    (mean_s[rule->scale + 1] - mean_s[rule->scale]) *
		    (double)predictors[rule->predictor].horizon_ms / 1000 /
		    fmax(limit - mean, HEADROOM_NEAR / 2), REACH_MAX));
	case SHAPE_ABOVE:
		return log_over(mean, one->baseline);
	case SHAPE_BOTH:
		return fmin(log_over(mean, one->baseline),
		    log_over(other->mean[rule->scale], other->baseline));
	case SHAPE_BEYOND:
		return log_over(mean / one->baseline,
		    other->mean[rule->scale] / other->baseline);
	case SHAPE_GROWS:
		return log_over(mean, one->mean[rule->scale + 1]);
	case SHAPE_FALLS:
		return log_over(one->mean[rule->scale + 1], mean);
	case SHAPE_LASTS:
		return isnan(other->baseline) ? 0 :
		    fmin(one->lasts[rule->scale], other->lasts[rule->scale]);
	case SHAPE_INSTEAD:
		return isnan(other->baseline) ? one->lasts[rule->scale] : 0;
	case SHAPE_ALONE:
		return isnan(other->baseline) ? log_over(mean, one->baseline) :
		    0;
	default:
		return 0;
	}
}

static double
feature(const struct features *features, const struct feature_rule *rule,
    size_t first_signal)
{
	struct features_level one = level_of(features, first_signal,
	    rule->signal), other;
	double limit = predictors[features->predictor].limit;

	if (rule->shape == SHAPE_ONE)
		return 1;
	if (isnan(one.baseline))
		return 0;
	if (rule->shape == SHAPE_GOES_ON)
		return fmin(history_feature(features, SHAPE_CLIMB, rule->scale),
		    history_feature(features, SHAPE_CLIMB, rule->scale + 1));
	if (rule->shape <= SHAPE_JUMPS)
		return history_feature(features, rule->shape, rule->scale);
	other = level_of(features, first_signal, rule->other);
	return level_feature(rule, &one, &other, limit > 0 ? limit : 100);
}

bool
features_get(const struct features *features, float x[FEATURES_MAX])
{
	size_t first, count = features_of(features->predictor, &first);
	const struct feature_rule *rule = &rules[first];
	bool sign = false, veto = features->failed.active || features->fresh;
	size_t first_signal, i;

	(void)signals_of(features->predictor, &first_signal);
	memset(x, 0, FEATURES_MAX * sizeof(*x));
	for (i = 0; i < count; i++, rule++) {
		x[i] = (float)feature(features, rule, first_signal);
		sign |= rule->sign > 0 && x[i] >= rule->sign;
	}
	return sign && !veto;
}
