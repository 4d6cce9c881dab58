/* Parse a decision on several plans, and propose an entry for each plan. */
#include "core/api/decision.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "core/api/resources.h"
#include "core/api/server.h"
#include "lib/json_get.h"
#include "lib/str.h"
#include "rules/batch.h"
#include "rules/correlate.h"
#include "rules/digest.h"
#include "rules/fault.h"
#include "rules/fault_group.h"
#include "rules/guard.h"
#include "rules/kind.h"
#include "rules/line.h"
#include "rules/plan_series.h"
#include "rules/rollback.h"
#include "rules/strategy.h"

/* Space in a request ID for a slash and the ID of a plan. */
#define SUFFIX_BYTES	21
#define HASH_BYTES	sizeof(((struct row_plan *)0)->hash)

static void
free_decision(struct decision *decision)
{
	for (size_t i = 0; i < decision->count; i++)
		json_decref(decision->plans[i].preview);
	json_decref(decision->object);
	free(decision);
}

static enum reply
set_detail(char detail[FIELDS_DETAIL_BYTES], enum reply reply, const char *text)
{
	str_clip(detail, FIELDS_DETAIL_BYTES, text);
	return reply;
}

/*
 * Derive a plan's request ID from that of the decision, so that a retry on any
 * leader skips the plans that are already decided.
 */
static void
format_request(const struct decision *decision, int64_t plan,
    char request[ENTRY_NAME_MAX + 1])
{
	const char *whole = decision->fields.request;
	unsigned char sum[DIGEST_BYTES];
	char text[DIGEST_TEXT];

	if (strlen(whole) > ENTRY_NAME_MAX - SUFFIX_BYTES &&
	    digest(whole, strlen(whole), sum) == 0) {
		digest_text(sum, DIGEST_BYTES, text);
		whole = text;
	}
	str_setf(request, ENTRY_NAME_MAX + 1, "%.*s/%" PRId64,
	    ENTRY_NAME_MAX - SUFFIX_BYTES, whole, plan);
}

/* Return true if an earlier attempt of this request decided the plan. */
static bool
is_repeated(const struct decision *decision, const struct cluster_state *state,
    int64_t plan)
{
	char request[ENTRY_NAME_MAX + 1];

	format_request(decision, plan, request);
	return state_request(state, decision->exchange->peer.name,
	    request) != NULL;
}

static enum reply
add_plan(struct decision *decision, const struct decision_plan *plan)
{
	for (size_t i = 0; i < decision->count; i++)
		if (decision->plans[i].id == plan->id)
			return REPLY_OK;
	if (decision->count == API_DECISION_PLANS_MAX)
		return REPLY_LIMIT;
	decision->plans[decision->count] = *plan;
	decision->plans[decision->count++].decision = decision;
	return REPLY_OK;
}

static enum reply
parse_plan(struct decision *decision, json_t *item,
    char detail[FIELDS_DETAIL_BYTES])
{
	struct decision_plan plan = { .hash = NULL };
	json_int_t id = 0;
	int retry = false;

	if (json_unpack(item, "{s:I, s?s, s?b !}", "id", &id, "hash",
	    &plan.hash, "retry", &retry) != 0 || id <= 0 ||
	    (plan.hash != NULL && (strlen(plan.hash) >= HASH_BYTES ||
	    !line_is_valid(plan.hash, strlen(plan.hash)))))
		return set_detail(detail, REPLY_BAD_FIELD, "plans: each must "
		    "be an object with a positive id, and optionally hash and "
		    "retry");
	plan.id = id;
	plan.retry = retry;
	if (plan.hash == NULL && decision->kind == ENTRY_PLAN_APPROVE &&
	    !decision->fields.preview) {
		str_fmt(detail, FIELDS_DETAIL_BYTES, "hash of plan %" PRId64,
		    plan.id);
		return REPLY_MISSING_FIELD;
	}
	if (add_plan(decision, &plan) == REPLY_OK)
		return REPLY_OK;
	str_fmt(detail, FIELDS_DETAIL_BYTES, "plans: no more than %d at once",
	    API_DECISION_PLANS_MAX);
	return REPLY_BAD_FIELD;
}

static enum reply
parse_plans(struct decision *decision, const json_t *list,
    char detail[FIELDS_DETAIL_BYTES])
{
	enum reply reply = REPLY_OK;

	if (list != NULL && !json_is_array(list))
		return set_detail(detail, REPLY_BAD_FIELD, "plans: a list");
	if (json_array_size(list) == 0)
		return set_detail(detail, REPLY_NO_TARGET,
		    "list the plans, or preview a group");
	for (size_t i = 0; reply == REPLY_OK && i < json_array_size(list); i++)
		reply = parse_plan(decision, json_array_get(list, i), detail);
	return reply;
}

/*
 * Return true if a decision on the plan's group concerns the plan.  A rollback
 * lists the plans that are about to start, to show that it does not stop them.
 */
static bool
is_concerned(const struct decision *decision, const struct cluster_state *state,
    const struct row_plan *plan)
{
	if (is_repeated(decision, state, plan->id))
		return true;
	if (decision->kind == ENTRY_PLAN_APPROVE)
		return plan->state == PLAN_STATE_PROPOSED ||
		    (plan->state == PLAN_STATE_APPROVED &&
		    plan->blocked_by == GUARD_BATCH_STOP);
	if (decision->kind == ENTRY_PLAN_REJECT)
		return plan->state == PLAN_STATE_PROPOSED ||
		    plan->state == PLAN_STATE_APPROVED ||
		    rollback_is_waiting(plan);
	/* A plan that only watches its fault has changed nothing. */
	if (strategy_has(plan->strategy, TRAIT_WAITS))
		return false;
	if (plan->state == PLAN_STATE_SUCCEEDED)
		return state_last_plan_of(state, plan->fault) == plan;
	return plan_is_live(plan->state) && plan->state != PLAN_STATE_PROPOSED;
}

/* Return true if the plan could not start its server, which is still down. */
static bool
has_failed_in_batch(const struct cluster_state *state,
    const struct row_plan *plan)
{
	return batch_has_failed(plan) && plan_can_retry(state, plan) &&
	    state_last_plan_of(state, plan->fault) == plan;
}

static void
add_group(struct decision *decision, const struct cluster_state *state,
    const struct fault_groups *groups, const struct fault_group *group)
{
	const struct row_plan *plan;

	STATE_EACH(plan, state, PLAN)
		if (fault_groups_find(groups, plan->fault) == group &&
		    is_concerned(decision, state, plan) && add_plan(decision,
		    &(struct decision_plan){ .id = plan->id }) != REPLY_OK)
			decision->omitted++;
	/* Retries come last, so that another server becomes the next pilot. */
	STATE_EACH(plan, state, PLAN)
		if (decision->kind == ENTRY_PLAN_APPROVE &&
		    fault_groups_find(groups, plan->fault) == group &&
		    has_failed_in_batch(state, plan) && add_plan(decision,
		    &(struct decision_plan){ .id = plan->id }) != REPLY_OK)
			decision->omitted++;
	/* A symptom gets no plan while its cause is open. */
	for (size_t i = 0; i < group->count; i++)
		if (group->members[i]->state == FAULT_STATE_OPEN &&
		    fault_group_family(group->members[i]->class) !=
		    FAULT_FAMILY_EFFECT &&
		    correlate_cause(state, group->members[i]) == NULL)
			decision->unplanned++;
}

/* A group can grow at any time, so only a preview may name one; see R7. */
static enum reply
parse_group(struct decision *decision, const struct cluster_state *state,
    char detail[FIELDS_DETAIL_BYTES])
{
	int64_t number = json_get_integer(decision->object, "group");
	const struct fault_group *group;
	struct fault_groups groups;
	int error;

	if (number <= 0)
		return set_detail(detail, REPLY_BAD_FIELD,
		    "group: a positive whole number");
	if (!decision->fields.preview ||
	    json_object_get(decision->object, "plans") != NULL)
		return set_detail(detail, REPLY_BAD_FIELD, "group: preview the "
		    "group first, and then send only the plans that it lists");
	error = fault_groups_build(&groups, state);
	/* A group that has merged into another is known by its old number. */
	group = fault_groups_find(&groups, number);
	if (group != NULL) {
		decision->group = group->id;
		add_group(decision, state, &groups, group);
	}
	fault_groups_free(&groups);
	if (error != 0)
		return set_detail(detail, REPLY_INTERNAL, "out of memory");
	if (decision->count > 0)
		return REPLY_OK;
	str_fmt(detail, FIELDS_DETAIL_BYTES, "G%" PRId64, number);
	if (decision->group == 0)
		return REPLY_NO_GROUP;
	str_fmt(detail, FIELDS_DETAIL_BYTES, "no plan of group G%" PRId64
	    " %s", number,
	    decision->kind == ENTRY_PLAN_APPROVE ? "awaits approval" :
	    decision->kind == ENTRY_PLAN_REJECT ? "is waiting to start" :
	    "is running or has succeeded");
	return REPLY_NOT_ABLE;
}

/* Return true if undoing the rollout "first" requires a decision on a plan. */
static bool
is_part_of_undo(const struct cluster_state *state, const struct row_plan *plan,
    const struct row_plan *first)
{
	return plan_shares_rollout(plan, first) &&
	    (plan->state == PLAN_STATE_APPROVED ||
	    rollback_has_effect(state, plan));
}

/* Like a group, a rollout can grow, so only a preview may name one. */
static enum reply
parse_rollout(struct decision *decision, const struct cluster_state *state,
    char detail[FIELDS_DETAIL_BYTES])
{
	int64_t number = json_get_integer(decision->object, "rollout");
	const struct row_plan *plan, *first = state_plan(state, number);

	if (decision->kind != ENTRY_PLAN_ROLLBACK ||
	    !decision->fields.preview || number <= 0 ||
	    json_object_get(decision->object, "group") != NULL ||
	    json_object_get(decision->object, "plans") != NULL)
		return set_detail(detail, REPLY_BAD_FIELD, "rollout: give its "
		    "ID only to preview a rollback, and then send the plans");
	if (first == NULL || first->strategy != STRATEGY_ROLLOUT)
		return set_detail(detail, REPLY_NOT_ABLE, "there is no such "
		    "rollout; droverctl rollouts lists them");
	STATE_EACH(plan, state, PLAN)
		if (is_part_of_undo(state, plan, first) && add_plan(decision,
		    &(struct decision_plan){ .id = plan->id }) != REPLY_OK)
			decision->omitted++;
	return decision->count > 0 ? REPLY_OK : set_detail(detail,
	    REPLY_NOT_ABLE, "the rollout has left nothing to undo");
}

static bool
lists_plan(const struct decision *decision, int64_t id)
{
	for (size_t i = 0; i < decision->count; i++)
		if (decision->plans[i].id == id)
			return true;
	return false;
}

/* Return true if the decision rolls back all that is left of a rollout. */
static bool
undoes_rollout(const struct decision *decision,
    const struct cluster_state *state, const struct row_plan *member)
{
	const struct row_plan *plan;

	if (decision->kind != ENTRY_PLAN_ROLLBACK || member == NULL ||
	    member->strategy != STRATEGY_ROLLOUT)
		return false;
	STATE_EACH(plan, state, PLAN)
		if (is_part_of_undo(state, plan, member) &&
		    !lists_plan(decision, plan->id))
			return false;
	return true;
}

/* Check the fields that all plans share, as for a decision on one plan. */
static enum reply
parse_fields(struct decision *decision, char detail[FIELDS_DETAIL_BYTES])
{
	struct api_exchange *exchange = decision->exchange;
	struct entry entry = { .kind = decision->kind };
	json_t *common = json_copy(decision->object);
	enum reply reply;

	if (common == NULL || exchange_make_id(exchange) != 0) {
		json_decref(common);
		return REPLY_INTERNAL;
	}
	json_object_del(common, "plans");
	json_object_del(common, "group");
	json_object_del(common, "rollout");
	if (decision->kind == ENTRY_PLAN_APPROVE)
		json_object_set_new(common, "hash", json_string(""));
	reply = json_object_get(decision->object, "hash") != NULL ?
	    set_detail(detail, REPLY_UNKNOWN_FIELD, "hash") :
	    api_fields_read(&decision->fields, &entry, common, 0, detail);
	json_decref(common);
	if (reply == REPLY_OK &&
	    json_object_get(decision->object, "typed") != NULL)
		reply = set_detail(detail, REPLY_BAD_FIELD, "typed: confirm "
		    "the rollback of one plan at a time");
	decision->reason = json_get_string(decision->object, "reason");
	if (decision->fields.request == NULL)
		decision->fields.request = exchange->id;
	return reply;
}

/*
 * Refuse a plan that differs from the one that the caller saw, where the rules
 * would not.  In particular, approving a plan that has since run and failed
 * would run it again.
 */
static bool
has_changed(const struct decision_plan *plan, const struct cluster_state *state)
{
	const struct decision *decision = plan->decision;
	const struct row_plan *row = state_plan(state, plan->id);

	if (row == NULL || plan->hash == NULL ||
	    is_repeated(decision, state, plan->id))
		return false;
	if (decision->kind != ENTRY_PLAN_APPROVE)
		return strcmp(plan->hash, row->hash) != 0;
	return !plan->retry && plan_can_retry(state, row);
}

static void
finish_proposal(struct decision *decision)
{
	struct api_exchange *exchange = decision->exchange;

	if (--decision->pending > 0)
		return;
	/* This node lost leadership after the request arrived. */
	if (decision_reply(decision) == REPLY_NOT_LEADER &&
	    exchange->performed == NULL && pass_is_due(exchange))
		pass_on(exchange);
	else
		decision_respond(decision);
	free_decision(decision);
}

static void
on_outcome(void *context, const struct api_outcome *outcome)
{
	struct decision_plan *plan = context;

	plan->result = outcome->result;
	finish_proposal(plan->decision);
}

static void
decide_plan(struct decision_plan *plan, const struct cluster_state *state)
{
	struct decision *decision = plan->decision;
	struct api_exchange *exchange = decision->exchange;
	const struct api_provider *provider = &exchange->api->provider;
	const struct row_plan *row = state_plan(state, plan->id);
	char request[ENTRY_NAME_MAX + 1], detail[FIELDS_DETAIL_BYTES];
	struct entry entry = { .kind = decision->kind,
		.measured_index = -1, .request = request,
		.caller = peer_caller(&exchange->peer) };

	format_request(decision, plan->id, request);
	(void)entry_add_number(&entry, ARGUMENT_ID, plan->id);
	if (decision->kind == ENTRY_PLAN_APPROVE)
		(void)entry_add_text(&entry, ARGUMENT_PLAN_HASH,
		    plan->hash != NULL ? plan->hash :
		    row != NULL ? row->hash : "none");
	if (decision->reason != NULL)
		(void)entry_add_text(&entry, ARGUMENT_REASON, decision->reason);
	/* This is only for the leader, which removes it from the entry. */
	if (undoes_rollout(decision, state, row))
		(void)entry_add_number(&entry, ARGUMENT_SERIES_ID,
		    plan_get_series_id(row));
	if (rights_of_action(exchange, &entry, detail) != REPLY_OK) {
		plan->result.reply = REPLY_ROLE;
		str_clip(plan->result.subject, sizeof(plan->result.subject),
		    "users of this node can act only on it");
		notice_refused(exchange);
	} else if (has_changed(plan, state)) {
		plan->result.reply = REPLY_PLAN_CHANGED;
		str_clip(plan->result.subject, sizeof(plan->result.subject),
		    plan_state_word(row->state));
	} else if (decision->fields.preview) {
		plan->preview = provider->preview(provider->context, &entry,
		    &plan->result);
		if (plan->preview == NULL)
			plan->result.reply = REPLY_INTERNAL;
	} else {
		decision->pending++;
		provider->propose(provider->context, &entry, on_outcome, plan);
	}
}

static enum reply
parse_decision(struct decision *decision, const struct cluster_state *state,
    char detail[FIELDS_DETAIL_BYTES])
{
	enum reply reply = parse_fields(decision, detail);

	if (reply != REPLY_OK)
		return reply;
	peer_name(&decision->exchange->peer);
	if (json_object_get(decision->object, "rollout") != NULL)
		return parse_rollout(decision, state, detail);
	if (json_object_get(decision->object, "group") != NULL)
		return parse_group(decision, state, detail);
	return parse_plans(decision, json_object_get(decision->object, "plans"),
	    detail);
}

void
resource_decision(struct api_exchange *exchange)
{
	char detail[FIELDS_DETAIL_BYTES] = "";
	const struct cluster_state *state;
	struct decision *decision;
	enum reply reply;
	json_t *object;

	if (exchange->api->provider.propose == NULL) {
		exchange_refuse(exchange, REPLY_STARTING, "");
		return;
	}
	if ((state = resource_state(exchange)) == NULL ||
	    (object = body_object(exchange)) == NULL)
		return;
	decision = calloc(1, sizeof(*decision));
	if (decision == NULL) {
		json_decref(object);
		exchange_refuse(exchange, REPLY_INTERNAL, "out of memory");
		return;
	}
	decision->exchange = exchange;
	decision->object = object;
	decision->kind = route_entry(exchange->match.route);
	reply = parse_decision(decision, state, detail);
	if (reply != REPLY_OK) {
		exchange_refuse(exchange, reply, detail);
		free_decision(decision);
		return;
	}
	/*
	 * Propose all entries at once, so that the first plan cannot start and
	 * change the faults before the last is approved.  A result may arrive
	 * during the loop, which therefore counts as a pending proposal.
	 */
	decision->pending = 1;
	for (size_t i = 0; i < decision->count; i++)
		decide_plan(&decision->plans[i], state);
	finish_proposal(decision);
}
