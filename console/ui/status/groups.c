#include <stdio.h>
#include <string.h>

#include "lib/str.h"
#include "status/status.h"
#include "traits.h"

int64_t
group_of_plan(const struct ui_data *data, const struct drover_plan_row *plan)
{
	const struct drover_fault_row *fault = plan == NULL ? NULL :
	    plan_fault(data, plan);

	return fault == NULL ? 0 : fault->group;
}

struct group_plans
group_count_plans(const struct ui_data *data, int64_t group)
{
	struct group_plans plans = {0};
	struct lookup members = {0};

	if (group == 0 || lookup_begin(&members,
	    data->table[DROVER_TABLE_FAULT].slots) != 0)
		return plans;
	ROW_EACH(fault, data, fault)
		if (fault->group == group)
			lookup_put(&members, (uint64_t)fault->id, 0);
	ROW_EACH(plan, data, plan) {
		if (!plan_goes_on(plan) || lookup_find(&members,
		    (uint64_t)plan->fault) == LOOKUP_NONE)
			continue;
		if (plan_takes(plan, "APPROVE")) {
			plans.waiting++;
			plans.half_approved += plan->approvals > 0 &&
			    plan->approvals < plan->approvals_needed;
		} else if (plan->state == DROVER_PLAN_STATE_APPROVED) {
			plans.queued++;
			if (plan->blocked_by[0] != '\0' && !plan->guards_pass)
				plans.guard = plan->blocked_by;
		} else if (!traits_plan_waits(plan->strategy)) {
			plans.running++;
		}
	}
	lookup_release(&members);
	return plans;
}

const char *
group_format(int64_t group, char text[GROUP_ID_BYTES])
{
	text[0] = '\0';
	if (group != 0)
		str_fmt(text, GROUP_ID_BYTES, "G%lld", (long long)group);
	return text;
}
