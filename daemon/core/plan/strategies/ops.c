/* The table of strategy callbacks, generated from strategies.def. */
#include "core/plan/strategies/ops.h"

static const struct strategy_ops *const table[] = {
	[STRATEGY_NONE] = &strategy_ops_WATCH,
#define STRATEGY(NAME, number, name, risk, duration_ms, cost_slot_s, undo, \
    a, b, help)								\
	[STRATEGY_##NAME] = &strategy_ops_##NAME,
#include <drover/tables/strategies.def>
#undef STRATEGY
};

const struct strategy_ops *
strategy_get_ops(enum strategy_number strategy)
{
	return table[strategy];
}
