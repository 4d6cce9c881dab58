/* Add details about the target of an action to its dialog. */
#include <math.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "draw/format.h"
#include "lib/str.h"
#include "status/backend_acts.h"
#include "status/drain.h"
#include "status/plans.h"
#include "status/quorum.h"
#include "view/view.h"

static const struct drover_hold_row *
find_hold(const struct model *model, const char *id)
{
	const struct drover_hold_row *hold = NULL;
	char text[32];

	while ((hold = model_next(model, DROVER_TABLE_HOLD, hold)) != NULL) {
		snprintf(text, sizeof(text), "%lld", (long long)hold->id);
		if (strcmp(text, id) == 0)
			return hold;
	}
	return NULL;
}

/*
 * Return the target plan, or NULL if there is none or it is no longer listed.
 */
static const struct drover_plan_row *
find_plan(const struct flow *flow, const struct model *model)
{
	return flow->state == FLOW_NONE || flow->act.reads ||
	    flow->act.thing != FLOW_PLAN ? NULL :
	    plan_find(model, strtoll(flow->act.name, NULL, 10));
}

/* Update the "now" line with the current state of the target. */
static void
update_now_line(struct flow *flow, const struct model *model)
{
	const struct drover_plan_row *plan = find_plan(flow, model);
	const struct drover_hold_row *hold;
	const struct drover_node_row *node;
	char text[DRAIN_LINE_BYTES] = "";

	if (plan != NULL) {
		/*
		 * Another operator may have decided on the plan in the
		 * meantime.
		 */
		if (plan->state != DROVER_PLAN_STATE_PROPOSED)
			plan_decision(plan, model->now_ns, text, sizeof(text));
	} else if (flow->state != FLOW_NONE && !flow->act.reads &&
	    flow->act.count == 1) {
		hold = flow->act.thing == FLOW_HOLD ?
		    find_hold(model, flow->act.name) : NULL;
		node = model_node(model, flow->act.name);
		if (hold != NULL)
			hold_line(hold, model->now_ns, text);
		else if (node != NULL && flow->act.thing == FLOW_NODE)
			drain_line(node, model->now_ns, text);
	}
	flow->now.role = ROLE_WARNING;
	snprintf(flow->now.label, sizeof(flow->now.label), "now");
	snprintf(flow->now.text, sizeof(flow->now.text), "%.255s", text);
}

static void __attribute__((format(printf, 4, 5)))
add_line(struct flow *flow, enum role role, const char *label,
    const char *format, ...)
{
	struct flow_line *line = &flow->about[flow->about_count];
	va_list arguments;

	if (flow->about_count == FLOW_ABOUT)
		return;
	flow->about_count++;
	line->role = role;
	str_copy(line->label, sizeof(line->label), label);
	va_start(arguments, format);
	vsnprintf(line->text, sizeof(line->text), format, arguments);
	va_end(arguments);
}

/* Add the forward steps, or the undo steps if undo is true. */
static void
add_steps(struct flow *flow, const char *label,
    const struct drover_step_row *const *steps, int count, bool undo)
{
	char text[256];
	int i;

	for (i = 0; i < count; i++) {
		if ((steps[i]->undo_of > 0) != undo)
			continue;
		step_text(steps[i], text, sizeof(text));
		add_line(flow, ROLE_TEXT, label, "%lld %s",
		    (long long)steps[i]->n, text);
		label = "";
	}
	if (undo && *label != '\0')
		add_line(flow, ROLE_WARNING, label,
		    "cannot be undone");
}

static const struct drover_arm_row *
find_statistics(const struct model *model, const struct drover_plan_row *plan)
{
	const struct drover_arm_row *arm = NULL;

	while ((arm = model_next(model, DROVER_TABLE_ARM, arm)) != NULL)
		if (strcmp(arm->class, plan->class) == 0 &&
		    strcmp(arm->strategy, plan->strategy) == 0)
			break;
	return arm;
}

/* Add the expected effect of an approval, and the strategy's track record. */
static void
add_outlook(struct flow *flow, const struct model *model,
    const struct drover_plan_row *plan,
    const struct drover_step_row *const *steps, int count)
{
	const struct drover_arm_row *arm = find_statistics(model, plan);
	char text[PLAN_CUTS_BYTES];

	if (plan_cuts(model, steps, count, text))
		add_line(flow, ROLE_WARNING, "requests", "%s", text);
	if (plan->impact[0] != '\0')
		add_line(flow, plan_has_impact(plan) ? ROLE_WARNING : ROLE_TEXT,
		    "impact", "%s", plan->impact);
	if (plan->slots_before >= 0)
		add_line(flow, plan->slots_while < plan->slots_needed ?
		    ROLE_WARNING : ROLE_TEXT, "slots",
		    "%lld ready now, %lld during the plan; %lld required",
		    (long long)plan->slots_before,
		    (long long)plan->slots_while,
		    (long long)plan->slots_needed);
	if (arm == NULL || arm->tried == 0)
		add_line(flow, ROLE_TEXT, "history", "never tried for %s",
		    plan->class);
	else
		add_line(flow, ROLE_TEXT, "history", "tried %lld times for %s: "
		    "helped %lld, made it worse %lld", (long long)arm->tried,
		    plan->class, (long long)arm->helped,
		    (long long)arm->worse);
}

/* Describe the plan, so that the user does not decide on a bare ID. */
static void
add_plan(struct flow *flow, const struct model *model)
{
	const struct drover_plan_row *plan = find_plan(flow, model);
	const struct drover_step_row *steps[PLAN_STEPS_MOST];
	int count;

	if (plan == NULL)
		return;
	count = plan_steps(model, plan, steps);
	add_line(flow, ROLE_TEXT, "plan", "%s of %s", plan->strategy,
	    plan->target);
	add_line(flow, ROLE_TEXT, "why", "%s", plan->reason);
	if (flow->act.verb == VERB_APPROVE)
		add_outlook(flow, model, plan, steps, count);
	add_steps(flow, "steps", steps, count, false);
	add_steps(flow, "rollback", steps, count, true);
}

/* Show how removing the node changes the number of voters. */
static void
add_voters(struct flow *flow, const struct model *model)
{
	const struct drover_member_row *member = NULL;
	struct quorum quorum = quorum_of(model);
	const char *next = NULL;
	bool votes = false;

	if (flow->state == FLOW_NONE || flow->act.verb != VERB_CLUSTER_REMOVE ||
	    flow->act.count != 1 || quorum.voters == 0)
		return;
	while ((member = model_next(model, DROVER_TABLE_MEMBER,
	    member)) != NULL) {
		if (strcmp(member->name, flow->act.name) == 0)
			votes = quorum_kind(model, member) ==
			    DROVER_MEMBER_KIND_VOTER;
		else if (quorum_kind(model, member) ==
		    DROVER_MEMBER_KIND_STANDBY && quorum_node_state(model,
		    member) == DROVER_NODE_STATE_UP)
			next = member->name;
	}
	if (!votes)
		add_line(flow, ROLE_TEXT, "voters", "not a voter; %d remain",
		    quorum.voters);
	else if (next != NULL)
		add_line(flow, ROLE_TEXT, "voters",
		    "%d -> %d, until a standby is promoted: %s",
		    quorum.voters, quorum.voters - 1, next);
	else
		add_line(flow, ROLE_WARNING, "voters",
		    "%d -> %d: no standby is available to replace it",
		    quorum.voters, quorum.voters - 1);
}

/* For a start or restart, show the method and the interrupted requests. */
static void
add_backend(struct flow *flow, const struct model *model)
{
	const char *name = strchr(flow->act.name, '/');
	const struct drover_backend_row *backend;
	struct drover_step_row step = {.undo_of = 0};
	char node[sizeof(backend->node)], text[PLAN_CUTS_BYTES];

	if (flow->state == FLOW_NONE || name == NULL ||
	    (flow->act.verb != VERB_RESTART && flow->act.verb != VERB_START))
		return;
	snprintf(node, sizeof(node), "%.*s", (int)(name - flow->act.name),
	    flow->act.name);
	backend = model_backend(model, node, name + 1);
	if (backend == NULL)
		return;
	add_line(flow, ROLE_TEXT, "method", "%s", backend_repair(backend));
	snprintf(step.operation, sizeof(step.operation), "backend.restart");
	snprintf(step.target, sizeof(step.target), "%.63s", flow->act.name);
	if (plan_cuts(model, &(const struct drover_step_row *){&step}, 1,
	    text))
		add_line(flow, ROLE_WARNING, "requests", "%s", text);
}

void
flow_note_about(struct flow *flow, const struct model *model)
{
	update_now_line(flow, model);
	flow->about_count = 0;
	add_plan(flow, model);
	add_backend(flow, model);
	add_voters(flow, model);
}
