#include "core/heal/decisions.h"

#include <errno.h>
#include <stdio.h>

#include "core/heal/healer_parts.h"
#include "core/heal/impact.h"
#include "core/heal/policies.h"
#include "detect/fault.h"
#include "lib/str.h"
#include "rules/plan_series.h"
#include "rules/rollback.h"

#define IMPACT_BYTES	256

static enum reply
add_retry_facts(const struct healer *healer, const struct cluster_state *state,
    const struct row_plan *plan, struct entry *entry,
    struct healer_request *asked)
{
	const struct row_fault *fault = state_fault(state, plan->fault);
	const struct fault_kind *kind = fault_kind_find(
	    (unsigned int)plan->class);
	const char *strategy = strategy_find(
	    (unsigned int)plan->strategy)->name;
	const char *why = policies_check_plan(healer->config, state, plan);
	struct policy policy = policies_find(healer->config,
	    kind == NULL ? "" : kind->name);

	if (why != NULL)
		return REFUSE(asked, "%s", why);
	if (policies_ignore(healer->config, fault))
		return REFUSE(asked, "the fault_tolerance settings exclude "
		    "this fault from repair");
	if (policy.stage == POLICY_OBSERVE)
		return REFUSE(asked, "policy %s only observes this fault",
		    CLIP(policy.name, 64));
	if (!policy_allows(&policy, strategy))
		return REFUSE(asked, "policy %s does not allow %s",
		    CLIP(policy.name, 64), CLIP(strategy, 32));
	(void)entry_add_fact(entry, FACT_APPROVAL_MODE, policy.name,
	    mode_of(&policy, plan->risk, fault->confidence_ppm));
	return REPLY_OK;
}

/* Without the slots, the rollback waits unless the operator has forced it. */
static void
add_rollback_facts(const struct healer *healer,
    const struct cluster_state *state, const struct row_plan *plan,
    struct entry *entry)
{
	const struct config *config = healer->config;
	struct impact impact;
	int64_t slots = impact_measure_rollback(&impact, healer, state, plan);

	if (slots >= 0)
		(void)entry_add_fact(entry, FACT_TARGET_SLOTS, "", slots);
	/* A backend's state is probed, sampled and then sent to the leader. */
	(void)entry_add_fact(entry, FACT_EVIDENCE_AGE, "",
	    (int64_t)(config->backend.probe_interval_ms +
	    config->backend.probe_timeout_ms +
	    2 * config->collect.interval_ms));
	impact_add_facts(&impact, entry);
	impact_free(&impact);
}

static bool
would_lose_last_replica(const struct healer *healer,
    const struct cluster_state *state, const struct row_plan *plan)
{
	struct entry entry = { .kind = ENTRY_PLAN_ROLLBACK };

	add_rollback_facts(healer, state, plan, &entry);
	return guard_last_copy(&entry) != NULL;
}

/*
 * Return whether undoing the plan would lose a last replica, which the undo of
 * another plan of its rollout may bring back.
 */
static bool
must_follow_another(const struct healer *healer,
    const struct cluster_state *state, const struct row_plan *plan)
{
	const struct row_plan *other;

	if (!would_lose_last_replica(healer, state, plan))
		return false;
	STATE_EACH(other, state, PLAN)
		if (plan_shares_rollout(other, plan) &&
		    (plan_is_acting(other->state) ||
		    (other->state == PLAN_STATE_SUCCEEDED &&
		    !would_lose_last_replica(healer, state, other))))
			return true;
	return false;
}

static void
drop_argument(struct entry *entry, unsigned int number)
{
	uint8_t count = 0;

	for (size_t i = 0; i < entry->argument_count; i++)
		if (entry->arguments[i].number != number)
			entry->arguments[count++] = entry->arguments[i];
	entry->argument_count = count;
}

enum reply
decisions_add_facts(const struct healer *healer, struct entry *entry,
    struct healer_request *asked)
{
	bool is_whole = entry_argument(entry, ARGUMENT_SERIES_ID) != NULL;
	const struct cluster_state *state;
	const struct row_plan *plan;

	/* The field "after" is only for the leader's measurements. */
	if (entry->kind == ENTRY_MODEL_REMOVE)
		drop_argument(entry, ARGUMENT_SERIES_REST);
	if (entry->kind != ENTRY_PLAN_APPROVE &&
	    entry->kind != ENTRY_PLAN_REJECT &&
	    entry->kind != ENTRY_PLAN_ROLLBACK)
		return REPLY_OK;
	drop_argument(entry, ARGUMENT_SERIES_ID);
	state = shared_current(healer->shared);
	if (state == NULL)
		return REPLY_OK;
	plan = state_plan(state, entry_number(entry, ARGUMENT_ID, 0));
	if (plan == NULL)
		return REPLY_OK;
	if (entry->kind == ENTRY_PLAN_APPROVE && plan_can_retry(state, plan))
		return add_retry_facts(healer, state, plan, entry, asked);
	/* No guard applies to a live plan, and its rollback cannot wait. */
	if (entry->kind == ENTRY_PLAN_ROLLBACK && is_whole &&
	    plan->state == PLAN_STATE_VERIFYING &&
	    would_lose_last_replica(healer, state, plan))
		return REFUSE(asked, "%s has a model's last replica; retry "
		    "after its watch has ended, or roll back plan %lld",
		    CLIP(plan->target, 32), (long long)plan->id);
	/* Without facts, a rollback waits, and is judged in its turn. */
	if (entry->kind == ENTRY_PLAN_ROLLBACK &&
	    rollback_is_guarded(state, plan) &&
	    !(is_whole && must_follow_another(healer, state, plan)))
		add_rollback_facts(healer, state, plan, entry);
	return REPLY_OK;
}

bool
decisions_advance_rollback(struct healer *healer,
    const struct cluster_state *state, const struct row_plan *plan)
{
	struct entry entry = { .kind = ENTRY_PLAN_START };

	if (!healer_claim_attempt(healer->tries, -plan->id, healer->now_ms,
	    HEALER_START_MS))
		return false;
	(void)entry_add_number(&entry, ARGUMENT_ID, plan->id);
	add_rollback_facts(healer, state, plan, &entry);
	if (!rollback_is_due(state, plan, &entry,
	    shared_time_ms(healer->shared)))
		return false;
	healer_propose(healer, &entry);
	return true;
}

static void
add_warnings(json_t *warnings, const struct cluster_state *state,
    const struct row_plan *plan, const struct impact *impact, bool can_follow)
{
	const struct row_step *step;
	char text[IMPACT_BYTES];

	impact_format(impact, text, sizeof(text));
	if (impact->count > 0)
		(void)json_array_append_new(warnings, json_sprintf(
		    "impact of the rollback%s: %s", can_follow ?
		    ", unless it waits for the rest of its rollout" : "",
		    text));
	for (int64_t n = 0; (step = state_step(state, plan->id, n)) != NULL;
	    n++)
		if (step->operation == OPERATION_SETTINGS_UNDO)
			(void)json_array_append_new(warnings, json_sprintf(
			    "%s returns to the settings of its own unit, and "
			    "stays down if they are still wrong",
			    step->target));
}

void
decisions_preview_rollback(const struct healer *healer, int64_t id,
    json_t *preview)
{
	const struct cluster_state *state = shared_current(healer->shared);
	const struct row_plan *plan = state_plan(state, id);
	bool guarded = plan != NULL && rollback_is_guarded(state, plan);
	json_t *warnings = json_object_get(preview, "warnings");
	struct impact impact;

	json_object_set_new(preview, "guarded", json_boolean(guarded));
	if (!guarded)
		return;
	if (impact_measure_rollback(&impact, healer, state, plan) == -ENODATA)
		(void)json_array_append_new(warnings, json_string("the state "
		    "of the backend is unknown; without --force, the rollback "
		    "waits until it is known"));
	add_warnings(warnings, state, plan, &impact,
	    must_follow_another(healer, state, plan));
	impact_free(&impact);
}
