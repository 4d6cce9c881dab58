#include <string.h>

#include "detect/fault.h"
#include "lib/util.h"
#include "rules/strategy.h"

static const struct strategy strategies[] = {
#define STRATEGY(NAME, number, name, risk, duration_ms, cost_slot_s, undo, \
    a, b, help)								\
	{ STRATEGY_##NAME, name, risk, duration_ms, cost_slot_s, undo, a, b, \
	    help },
#include <drover/tables/strategies.def>
#undef STRATEGY
};

static const struct strategy_effect effects[] = {
#define STRATEGY(NAME, number, name, risk, duration_ms, cost_slot_s, undo, \
    a, b, help)
#define STRATEGY_EFFECT(NAME, takes, aim, needs, level)			\
	{ STRATEGY_##NAME, STRATEGY_TAKES_##takes, STRATEGY_AIM_##aim,	\
	    STRATEGY_NEEDS_##needs, level },
#include <drover/tables/strategies.def>
#undef STRATEGY
};

static const struct {
	enum strategy_number	strategy;
	enum strategy_trait	trait;
} traits[] = {
#define STRATEGY(NAME, number, name, risk, duration_ms, cost_slot_s, undo, \
    a, b, help)
#define STRATEGY_TRAIT(NAME, TRAIT)	{ STRATEGY_##NAME, TRAIT_##TRAIT },
#include <drover/tables/strategies.def>
#undef STRATEGY
};

static const struct {
	unsigned int		class;
	enum strategy_number	strategy;
	bool			later;
} remedies[] = {
#define REMEDY(CLASS, STRATEGY)						\
	{ FAULT_##CLASS, STRATEGY_##STRATEGY, false },
#define LATER_REMEDY(CLASS, STRATEGY)					\
	{ FAULT_##CLASS, STRATEGY_##STRATEGY, true },
#include <drover/tables/remedies.def>
#undef LATER_REMEDY
#undef REMEDY
};

const struct strategy *
strategy_find(unsigned int number)
{
	size_t i;

	for (i = 0; i < ARRAY_SIZE(strategies); i++)
		if (strategies[i].number == number)
			return &strategies[i];
	return NULL;
}

const struct strategy_effect *
strategy_effect(int64_t number)
{
	size_t i;

	for (i = 0; i < ARRAY_SIZE(effects); i++)
		if (effects[i].number == number)
			return &effects[i];
	return NULL;
}

bool
strategy_has(int64_t number, enum strategy_trait trait)
{
	size_t i;

	for (i = 0; i < ARRAY_SIZE(traits); i++)
		if (traits[i].strategy == number && traits[i].trait == trait)
			return true;
	return false;
}

static bool
has_aim(int64_t number, enum strategy_aim aim)
{
	const struct strategy_effect *effect = strategy_effect(number);

	return effect != NULL && effect->aim == aim;
}

bool
strategy_isolates(int64_t number)
{
	return has_aim(number, STRATEGY_AIM_ISOLATE);
}

bool
strategy_relieves(int64_t number)
{
	return has_aim(number, STRATEGY_AIM_RELIEVE);
}

static const struct strategy *
remedy_of(unsigned int class, size_t i, bool later)
{
	size_t at;

	for (at = 0; at < ARRAY_SIZE(remedies); at++)
		if (remedies[at].class == class &&
		    (later || !remedies[at].later) && i-- == 0)
			return strategy_find(remedies[at].strategy);
	return NULL;
}

const struct strategy *
strategy_of_class(unsigned int class, size_t i)
{
	return remedy_of(class, i, false);
}

const struct strategy *
strategy_for(unsigned int class, size_t i)
{
	return remedy_of(class, i, true);
}

/*
 * Statistics of a strategy for one fault class; see docs/dev/healing.md 3.9.
 * The success rate is a Beta distribution that decays, so that it reflects
 * about the last 50 faults.  Duration and cost are moving averages.  Only
 * integers are used, so that all members compute the same values.
 */

/* A decay factor of 0.98 gives a half-life of 34 faults. */
#define KEEP_NUM	980
#define KEEP_DEN	1000
#define ONE		1000	/* one trial, in thousandths */
/* A new sample has a weight of 1/5 in the duration and cost averages. */
#define MEAN_DEN	5

struct row_arm
strategy_stats_new(int64_t class, const struct strategy *strategy)
{
	return (struct row_arm){ .class = class,
		.strategy = strategy->number, .a0_milli = strategy->a_milli,
		.b0_milli = strategy->b_milli, .a_milli = strategy->a_milli,
		.b_milli = strategy->b_milli,
		.duration_ms = strategy->duration_ms,
		.cost_slot_s = strategy->cost_slot_s };
}

static int64_t
decay_toward(int64_t prior, int64_t value)
{
	return prior + (value - prior) * KEEP_NUM / KEEP_DEN;
}

void
strategy_stats_decay(struct row_arm *arm)
{
	arm->a_milli = decay_toward(arm->a0_milli, arm->a_milli);
	arm->b_milli = decay_toward(arm->b0_milli, arm->b_milli);
}

static int64_t
update_mean(int64_t mean, int64_t value)
{
	return mean + (value - mean) / MEAN_DEN;
}

void
strategy_stats_learn(struct row_arm *arm, enum plan_verdict verdict,
    int64_t duration_ms, int64_t cost_slot_s, int64_t now_ms)
{
	arm->tried++;
	arm->last_ms = now_ms;
	if (verdict == PLAN_VERDICT_HELPED) {
		arm->helped++;
		arm->a_milli += ONE;
		arm->duration_ms = update_mean(arm->duration_ms, duration_ms);
		arm->cost_slot_s = update_mean(arm->cost_slot_s, cost_slot_s);
		return;
	}
	arm->b_milli += ONE;
	if (verdict == PLAN_VERDICT_WORSE) {
		arm->worse++;
		arm->b_milli += ONE;
	}
}

void
strategy_stats_retract(struct row_arm *arm)
{
	if (arm->helped > 0)
		arm->helped--;
	/* The success may have decayed, so do not go below the prior. */
	arm->a_milli = arm->a_milli - ONE > arm->a0_milli ?
	    arm->a_milli - ONE : arm->a0_milli;
	arm->b_milli += ONE;
}

int64_t
strategy_stats_mean_ppm(const struct row_arm *arm)
{
	return arm->a_milli * 1000000 / (arm->a_milli + arm->b_milli);
}
