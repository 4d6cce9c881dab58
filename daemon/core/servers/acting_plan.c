#include "core/servers/acting_plan.h"

#include <string.h>

#include "lib/util.h"

/* A sample or a log shows the effects of a plan's steps within this time. */
#define LAG_NS	(3 * NS_PER_S)

static bool
concerns(const struct drover_plan_row *plan, const char *node,
    const char *target)
{
	if (target == NULL)
		return strcmp(plan->node, node) == 0;
	return strcmp(plan->target, target) == 0 ||
	    strcmp(plan->target, node) == 0;
}

bool
is_plan_acting(const struct core_services *core, const char *target)
{
	const struct drover_plan_row *plan;

	TABLE_IMAGE_EACH(plan, CORE_TABLE(core, PLAN))
		if (concerns(plan, core->name, target) &&
		    (plan->state == DROVER_PLAN_STATE_RUNNING ||
		    plan->state == DROVER_PLAN_STATE_ROLLING_BACK ||
		    core->sample->wall_ns - plan->acted < LAG_NS))
			return true;
	return false;
}
