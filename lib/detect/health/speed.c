#include "detect/health/speed.h"

#include <math.h>
#include <stdlib.h>

#include "detect/health/judge.h"
#include "lib/time_scale.h"

/* Level i covers 2^i to 2^(i + 1) - 1 concurrent requests. */
#define LEVELS		8
/* A slowdown needs this many slow samples in a row. */
#define SLOW_SAMPLES	3
/* Smaller differences are within the jitter of scheduling. */
#define EXCESS_MIN_MS	2.0
/* Minimum interval between samples for an established baseline. */
#define LEARN_MS	policy_time(10000)

struct speed_model {
	uint64_t	name;
	struct band	bands[SPEED_KINDS][LEVELS];
	int64_t		learned_ms[SPEED_KINDS];
	int64_t		measured_ms;
	/* The current series of slow samples, and the last of them. */
	unsigned int	slow_count;
	int64_t		first_slow_ms;
	int64_t		last_slow_ms;
	double		tpot_ms;
	double		limit_ms;
	/*
	 * When a slowdown was confirmed, or 0.  Unlike the series, it outlasts
	 * a period without requests.
	 */
	int64_t		confirmed_ms;
};

static struct speed_model *
get_model(struct speed *speed, uint64_t name)
{
	struct speed_model **models = speed->models;
	size_t i, oldest = 0;

	for (i = 0; i < SPEED_MODELS && models[i] != NULL; i++) {
		if (models[i]->name == name)
			return models[i];
		if (models[i]->measured_ms < models[oldest]->measured_ms)
			oldest = i;
	}
	if (i == SPEED_MODELS)
		i = oldest;
	else if ((models[i] = calloc(1, sizeof(*models[i]))) == NULL)
		return NULL;
	*models[i] = (struct speed_model){ .name = name };
	return models[i];
}

static int
get_level(double load)
{
	int level = 0;

	while (level < LEVELS - 1 && load + 0.5 >= (2 << level))
		level++;
	return level;
}

/* Return the time per token that counts as slow, or NaN if it is unknown. */
static double
get_limit(const struct band *band)
{
	double median = band_median(band);

	return fmax(JUDGE_SLOW_SHARE * median, median + fmax(EXCESS_MIN_MS,
	    JUDGE_SLOW_SPREADS * band_spread(band, 0)));
}

/*
 * A slowdown changes the concurrency, often to a level that has no baseline.
 * The other levels then give a bound: fewer requests do not run more slowly,
 * and twice as many take at most twice as long.
 */
static double
find_limit(const struct band bands[LEVELS], int level)
{
	double limit = get_limit(&bands[level]);
	int i;

	if (!isnan(limit))
		return limit;
	for (i = 0; i < LEVELS; i++)
		limit = fmin(limit, get_limit(&bands[i]) *
		    (i < level ? 2 << (level - i) : 1));
	return limit;
}

static void
add_sample(struct speed_model *model, const struct speed_sample *sample,
    const struct speed_row *row, double clock_share, int64_t at_ms)
{
	int level = get_level(row->load);
	struct band *band = &model->bands[sample->kind][level];
	double limit = find_limit(model->bands[sample->kind], level);
	bool has_baseline = band->count >= BAND_VALUES_MIN;

	model->measured_ms = at_ms;
	if (sample->tpot_ms * clock_share >= limit) {
		if (model->slow_count++ == 0)
			model->first_slow_ms = at_ms;
		model->last_slow_ms = at_ms;
		model->tpot_ms = sample->tpot_ms;
		model->limit_ms = limit;
	} else if (has_baseline || sample->tpot_ms < model->limit_ms) {
		model->slow_count = 0;
		model->confirmed_ms = 0;
	}
	/* Keep slowdowns and the effect of power saving out of the baseline. */
	if (model->slow_count > 0 ? model->confirmed_ms == 0 ||
	    at_ms - model->confirmed_ms < JUDGE_RELEARN_MS :
	    sample->tpot_ms >= limit)
		return;
	/* A young baseline has no limit by which to recognize a slowdown. */
	if (!has_baseline && row->drop != NULL)
		return;
	if (has_baseline && at_ms - model->learned_ms[sample->kind] < LEARN_MS)
		return;
	band_learn(band, sample->tpot_ms);
	model->learned_ms[sample->kind] = at_ms;
}

static bool
is_slow(const struct speed_model *model)
{
	return model->slow_count >= SLOW_SAMPLES &&
	    model->last_slow_ms - model->first_slow_ms >=
	    policy_time(fault_kind_find(FAULT_BACKEND_SLOW)->confirm_ms);
}

struct speed_verdict
speed_step(struct speed *speed, const struct speed_row *row,
    double clock_share, int64_t at_ms)
{
	struct speed_verdict verdict = { .measured = false };
	int64_t stale_ms = at_ms - policy_time(JUDGE_EVIDENCE_MS);
	struct speed_model *model;
	size_t i;

	for (i = 0; i < row->count; i++)
		if ((model = get_model(speed, row->samples[i].model)) != NULL)
			add_sample(model, &row->samples[i], row, clock_share,
			    at_ms);
	for (i = 0; i < SPEED_MODELS && speed->models[i] != NULL; i++) {
		model = speed->models[i];
		verdict.measured |= model->measured_ms > stale_ms;
		if (model->last_slow_ms <= stale_ms)
			model->slow_count = 0;
		if (!is_slow(model))
			continue;
		if (model->confirmed_ms == 0)
			model->confirmed_ms = at_ms;
		verdict = (struct speed_verdict){ .measured = true,
			.slow = true, .tpot_ms = model->tpot_ms,
			.limit_ms = model->limit_ms,
			.since_ms = model->first_slow_ms };
	}
	return verdict;
}

void
speed_restart(struct speed *speed)
{
	size_t i;

	for (i = 0; i < SPEED_MODELS && speed->models[i] != NULL; i++) {
		speed->models[i]->slow_count = 0;
		speed->models[i]->confirmed_ms = 0;
	}
}

void
speed_free(struct speed *speed)
{
	size_t i;

	for (i = 0; i < SPEED_MODELS; i++) {
		free(speed->models[i]);
		speed->models[i] = NULL;
	}
}
