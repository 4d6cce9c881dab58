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
