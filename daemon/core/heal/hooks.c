/* The table of the leader's hooks. */
#include "core/heal/hooks.h"

#include "lib/util.h"

static const struct leader_hooks *const table[] = {
	[STRATEGY_WATCH] = &hooks_watch,
	[STRATEGY_LIMIT_LOWER] = &hooks_limit_lower,
	[STRATEGY_BACKEND_RESTART] = &hooks_restart,
	[STRATEGY_MODEL_UNLOAD] = &hooks_model_unload,
	[STRATEGY_DRAIN] = &hooks_drain,
	[STRATEGY_DISK_CLEAN] = &hooks_disk_clean,
	[STRATEGY_FAILOVER] = &hooks_failover,
	[STRATEGY_MODEL_PULL] = &hooks_model_pull,
	[STRATEGY_MODEL_REPAIR] = &hooks_model_repair,
	[STRATEGY_TUNE] = &hooks_tune,
	[STRATEGY_MODEL_REMOVE] = &hooks_model_remove,
	[STRATEGY_BENCH] = &hooks_bench,
	[STRATEGY_ROLLOUT] = &hooks_rollout,
	[STRATEGY_DRILL_KILL] = &hooks_drill_inject,
	[STRATEGY_DRILL_FREEZE] = &hooks_drill_inject,
	[STRATEGY_DRILL_ROUTER] = &hooks_drill_inject,
	[STRATEGY_BACKEND_RECOVER] = &hooks_recover,
};

const struct leader_hooks *
hooks_get(int64_t strategy)
{
	static const struct leader_hooks none;

	if (strategy < 0 || (size_t)strategy >= ARRAY_SIZE(table) ||
	    table[strategy] == NULL)
		return &none;
	return table[strategy];
}
