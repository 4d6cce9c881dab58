/* API callbacks for plan details that are not in the rows. */
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "core/core.h"
#include "core/heal/impact.h"
#include "core/heal/policies.h"
#include "core/plan/draw.h"
#include "core/plan/planner.h"
#include "core/provider/provider.h"
#include "detect/fault.h"
#include "lib/json_get.h"
#include "lib/str.h"
#include "rules/plan_work.h"

/* Trials and success rate needed to suggest the next policy stage. */
#define PROMOTE_TRIED	20
#define PROMOTE_SUCCESS	0.9

static json_t *
made_object(const struct planner_plan *made, int error, const char *steps)
{
	json_t *why = json_loads(made->why, 0, NULL);

	/* "same" is true if the steps are equal, or if both plans have none. */
	return json_pack("{s:s, s:s, s:b, s:o}", "reason", made->reason,
	    "steps", error == 0 ? made->text : "", "same",
	    strcmp(error == 0 ? made->text : "", steps) == 0, "why",
	    why == NULL ? json_object() : why);
}

static enum reply
replay_plan(const json_t *kept, json_t **body)
{
	struct planner_plan *made = malloc(sizeof(*made));
	const char *steps = json_get_string(kept, "steps");
	enum reply reply = REPLY_INTERNAL;
	struct snapshot *snapshot;
	int error = -EINVAL;

	if (made != NULL && steps != NULL && snapshot_read(&snapshot,
	    json_object_get(kept, "input")) == 0) {
		error = planner_make(snapshot_case(snapshot), made);
		snapshot_free(snapshot);
	}
	if (error == 0 || error == -ENOENT) {
		*body = json_deep_copy(kept);
		json_object_set_new(*body, "now", made_object(made, error,
		    steps));
		reply = REPLY_OK;
	}
	free(made);
	return reply;
}

/* Explain an operator's plan, which has no planner input to replay. */
static enum reply
explain_requested_plan(struct core *core, const char *name, json_t **body)
{
	const struct cluster_state *state = shared_current(&core->shared);
	const struct row_plan *plan = state == NULL ? NULL :
	    state_plan(state, strtoll(name, NULL, 10));

	if (plan == NULL || !plan_is_asked(plan))
		return REPLY_NO_PLAN;
	*body = json_pack("{s:s, s:s}", "asked_by", plan->proposer, "reason",
	    plan->reason);
	return *body == NULL ? REPLY_INTERNAL : REPLY_OK;
}

/* Return the ID of the last plan of a fault ("f12"), or 0. */
static int64_t
find_last_plan(struct core *core, const char *name)
{
	const struct cluster_state *state = shared_current(&core->shared);
	const struct row_plan *plan;
	int64_t fault;
	char *end;

	if (state == NULL || name[0] != 'f')
		return 0;
	fault = strtoll(name + 1, &end, 10);
	if (fault <= 0 || *end != '\0')
		return 0;
	plan = state_last_plan_of(state, fault);
	return plan == NULL ? 0 : plan->id;
}

json_t *
provider_load_decision(const char *directory, const char *name,
    int64_t last_plan)
{
	json_t *kept = planner_inputs_load(directory, name), *planned;
	char number[24];

	if (last_plan == 0)
		return kept;
	str_fmt(number, sizeof(number), "%lld", (long long)last_plan);
	planned = planner_inputs_load(directory, number);
	if (planned != NULL && json_get_integer(planned, "wall_ms") >=
	    json_get_integer(kept, "wall_ms")) {
		json_decref(kept);
		kept = planned;
	} else
		json_decref(planned);
	if (kept != NULL)
		json_object_set_new(kept, "last_plan", json_integer(last_plan));
	return kept;
}

enum reply
provide_why(void *context, const char *name, json_t **body)
{
	struct core *core = context;
	json_t *kept = provider_load_decision(core->options.state_directory,
	    name, find_last_plan(core, name));
	enum reply reply;

	if (kept == NULL)
		return explain_requested_plan(core, name, body);
	reply = replay_plan(kept, body);
	json_decref(kept);
	return reply;
}

json_t *
provide_impact(void *context, int64_t id)
{
	struct core *core = context;
	const struct cluster_state *state = shared_current(&core->shared);
	const struct row_plan *plan = state == NULL ? NULL :
	    state_plan(state, id);

	return plan == NULL ? NULL :
	    impact_preview(&core->modules.healing.healer, state, plan);
}

static json_t *
list_classes(const struct core *core, const char *policy)
{
	const struct fault_kind *kind;
	json_t *list = json_array();
	size_t i;

	for (i = 0; (kind = fault_kind_at(i)) != NULL; i++)
		if (strcmp(policies_find(core->config, kind->name).name,
		    policy) == 0)
			json_array_append_new(list, json_string(kind->name));
	return list;
}

static const char *const stages[] = { "observe", "propose", "veto", "auto" };

static json_t *
policy_object(const struct core *core, const struct policy *policy,
    const char *pattern)
{
	return json_pack("{s:s, s:s, s:s, s:I, s:I, s:I, s:I, s:s, s:o}",
	    "name", policy->name, "class", pattern, "stage",
	    stages[policy->stage], "auto_below",
	    (json_int_t)policy->auto_below, "veto_below",
	    (json_int_t)policy->veto_below, "two_from",
	    (json_int_t)policy->two_from, "veto_wait_ms",
	    (json_int_t)policy->veto_wait_ms, "allow", policy->allow,
	    "decides", list_classes(core, policy->name));
}

/* Return true if the strategy is well tested and has never done harm. */
static bool
is_proven(const struct row_arm *arm)
{
	return arm->tried >= PROMOTE_TRIED && arm->worse == 0 &&
	    arm_lower_bound(arm) > PROMOTE_SUCCESS;
}

static json_t *
suggestions(const struct core *core)
{
	const struct cluster_state *state = shared_current(&core->shared);
	const struct strategy *strategy;
	const struct fault_kind *kind;
	json_t *list = json_array();
	const struct row_arm *arm;
	struct policy policy;
	size_t i;

	for (i = 0; state != NULL &&
	    i < state_count(state, ROW_TABLE_ARM); i++) {
		arm = state_at(state, ROW_TABLE_ARM, i);
		kind = fault_kind_find((unsigned int)arm->class);
		strategy = strategy_find((unsigned int)arm->strategy);
		if (kind == NULL || strategy == NULL || !is_proven(arm))
			continue;
		policy = policies_find(core->config, kind->name);
		if (policy.stage < POLICY_AUTO)
			json_array_append_new(list, json_pack("{s:s, s:s, "
			    "s:s, s:s}", "class", kind->name, "strategy",
			    strategy->name, "stage", stages[policy.stage],
			    "next", stages[policy.stage + 1]));
	}
	return list;
}

enum reply
provide_policies(void *context, json_t **body)
{
	const struct core *core = context;
	json_t *list = json_array();
	struct policy policy;
	const char *pattern;
	size_t i;

	for (i = 0; policies_get(core->config, i, &policy, &pattern); i++)
		json_array_append_new(list, policy_object(core, &policy,
		    pattern));
	*body = json_pack("{s:o, s:o}", "policies", list, "suggestions",
	    suggestions(core));
	return *body == NULL ? REPLY_INTERNAL : REPLY_OK;
}
