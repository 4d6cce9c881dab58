#include "traits.h"

#include <string.h>

#include "detect/fault.h"
#include "lib/util.h"
#include "rules/bar.h"
#include "rules/fault_group.h"
#include "rules/strategy.h"

struct named_number {
	const char	*name;
	unsigned int	 number;
};

struct trait_row {
	unsigned int	number;
	unsigned int	trait;
};

#define FAULT(...)
#define STRATEGY(...)
#define OPERATION(...)

static const struct trait_row class_traits[] = {
#define FAULT_DISPLAY(NAME, TRAIT)	{ FAULT_##NAME, CLASS_##TRAIT },
#include <drover/tables/faults.def>
};

static const struct trait_row plan_traits[] = {
#define STRATEGY_DISPLAY(NAME, TRAIT)	{ STRATEGY_##NAME, PLAN_##TRAIT },
#include <drover/tables/strategies.def>
};

static const struct trait_row step_traits[] = {
#define OPERATION_DISPLAY(NAME, TRAIT)	{ OPERATION_##NAME, STEP_##TRAIT },
#include <drover/tables/operations.def>
};

#undef FAULT
#undef STRATEGY
#undef OPERATION

static const struct named_number strategies[] = {
#define STRATEGY(NAME, number, name, ...)	{ name, number },
#include <drover/tables/strategies.def>
#undef STRATEGY
};

static const struct named_number operations[] = {
#define OPERATION(NAME, number, name, ...)	{ name, number },
#include <drover/tables/operations.def>
#undef OPERATION
};

/* No table uses the number 0, so it stands for an unknown name. */
static unsigned int
find_number(const struct named_number *rows, size_t count, const char *name)
{
	for (size_t i = 0; i < count; i++)
		if (strcmp(rows[i].name, name) == 0)
			return rows[i].number;
	return 0;
}

static unsigned int
find_class(const char *name)
{
	const struct fault_kind *kind = fault_kind_by_name(name);

	return kind != NULL ? kind->number : FAULT_NONE;
}

static unsigned int
find_strategy(const char *name)
{
	return find_number(strategies, ARRAY_SIZE(strategies), name);
}

static bool
has_trait(const struct trait_row *rows, size_t count, unsigned int number,
    unsigned int trait)
{
	for (size_t i = 0; i < count; i++)
		if (rows[i].number == number && rows[i].trait == trait)
			return true;
	return false;
}

bool
traits_class_has(const char *class, enum class_display trait)
{
	return has_trait(class_traits, ARRAY_SIZE(class_traits),
	    find_class(class), trait);
}

bool
traits_plan_has(const char *strategy, enum plan_display trait)
{
	return has_trait(plan_traits, ARRAY_SIZE(plan_traits),
	    find_strategy(strategy), trait);
}

bool
traits_step_has(const char *operation, enum step_display trait)
{
	return has_trait(step_traits, ARRAY_SIZE(step_traits),
	    find_number(operations, ARRAY_SIZE(operations), operation), trait);
}

bool
traits_class_is_absence(const char *class)
{
	return fault_group_family(find_class(class)) == FAULT_FAMILY_ABSENCE;
}

bool
traits_class_takes_mark(const char *class)
{
	return bar_can_mark(find_class(class));
}

bool
traits_plan_waits(const char *strategy)
{
	return strategy_has(find_strategy(strategy), TRAIT_WAITS);
}

bool
traits_plan_observes_drill(const char *strategy)
{
	return traits_plan_has(strategy, PLAN_DRILL) &&
	    strategy_has(find_strategy(strategy), TRAIT_OBSERVES);
}

bool
traits_plan_is_reversible(const char *strategy)
{
	const struct strategy *known = strategy_find(find_strategy(strategy));

	return known != NULL && known->undo;
}

const char *
traits_plan_help(const char *strategy)
{
	const struct strategy *known = strategy_find(find_strategy(strategy));

	return known != NULL ? known->help : strategy;
}

bool
traits_step_only_routes(const char *strategy, const char *operation)
{
	return find_strategy(strategy) != 0 &&
	    !traits_plan_has(strategy, PLAN_ROUTES) &&
	    traits_step_has(operation, STEP_ROUTES);
}
