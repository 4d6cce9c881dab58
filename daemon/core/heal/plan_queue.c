/* Starts approved plans, and decides when a waiting plan has expired. */
#include <inttypes.h>

#include <drover/rows.h>

#include "core/heal/healer_parts.h"
#include "core/plan/simulate.h"
#include "plan/trial.h"
#include "process/log.h"
#include "rules/batch.h"
#include "rules/guard.h"
#include "rules/plan_work.h"
#include "text/stored/legacy_rows.h"

/*
 * Return whether the plan only waits for its turn, behind plans that succeed.
 * Repairing many servers can take longer than one approval would last.
 */
static bool
is_queue_moving(const struct cluster_state *state, const struct row_plan *plan,
    int64_t now_ms)
{
	const struct row_plan *other;

	if (plan_is_asked(plan) || (plan->blocked_by != GUARD_BUDGET &&
	    plan->blocked_by != GUARD_PACE &&
	    plan->blocked_by != GUARD_BATCH_WAIT))
		return false;
	STATE_EACH(other, state, PLAN)
		if (other->state == PLAN_STATE_SUCCEEDED &&
		    other->class == plan->class &&
		    other->strategy == plan->strategy &&
		    now_ms - other->end_ms < PLAN_DECIDE_MS)
			return true;
	return false;
}

static bool
has_old_approval(const struct cluster_state *state, const struct row_plan *plan,
    int64_t now_ms)
{
	const struct row_approval *approval;

	STATE_EACH(approval, state, APPROVAL)
		if (approval->plan == plan->id &&
		    now_ms - approval->at_ms >= PLAN_DECIDE_MS)
			return true;
	return false;
}

bool
plan_queue_is_open_ended(const struct cluster_state *state,
    const struct row_plan *plan)
{
	if (plan_is_asked(plan) || tuning_plan_is_offer(state, plan))
		return false;
	/* An operator's approval must not take effect hours later. */
	return plan->state == PLAN_STATE_PROPOSED ? plan->veto_until_ms == 0 :
	    plan->state == PLAN_STATE_APPROVED && plan->mode < PLAN_MODE_MANUAL;
}

int64_t
plan_queue_get_deadline_ms(const struct cluster_state *state,
    const struct row_plan *plan)
{
	/* The console of RELEASE_PREVIOUS would show 0 as overdue. */
	if (plan_queue_is_open_ended(state, plan))
		return state_meta(state)->feature_level > FEATURE_PREVIOUS ? 0 :
		    plan->proposed_ms + LEGACY_NO_DEADLINE_MS;
	return tuning_plan_is_offer(state, plan) ?
	    plan->proposed_ms + TUNING_OFFER_MS :
	    MAX(plan->decide_by_ms, plan->veto_until_ms);
}

static bool
is_due(const struct cluster_state *state, const struct row_plan *plan,
    int64_t now_ms)
{
	/* The first of two approvals lasts no longer than a single one. */
	if (plan_queue_is_open_ended(state, plan))
		return plan->state == PLAN_STATE_PROPOSED &&
		    has_old_approval(state, plan, now_ms);
	if (tuning_plan_is_offer(state, plan) &&
	    now_ms < plan->proposed_ms + TUNING_OFFER_MS)
		return false;
	/* A veto period can outlast the time that is allowed for approval. */
	if (plan->state == PLAN_STATE_PROPOSED)
		return now_ms >= (plan->veto_until_ms != 0 ?
		    plan->veto_until_ms : plan->decide_by_ms);
	return plan->state == PLAN_STATE_APPROVED &&
	    now_ms >= plan->decided_ms + PLAN_DECIDE_MS &&
	    !is_queue_moving(state, plan, now_ms);
}

bool
plan_queue_propose_due(struct healer *healer, const struct cluster_state *state,
    const struct row_plan *plan)
{
	struct entry entry;

	if (!is_due(state, plan, shared_time_ms(healer->shared)))
		return false;
	entry = (struct entry){ .kind = ENTRY_PLAN_DUE };
	(void)entry_add_number(&entry, ARGUMENT_ID, plan->id);
	healer_propose(healer, &entry);
	return true;
}

/*
 * Return whether the plan would follow a pilot whose server is still down.  The
 * rules trust the pilot's step, but a hook can end before its server responds.
 */
static bool
is_pilot_down(const struct healer *healer, const struct cluster_state *state,
    const struct row_plan *plan, const struct entry *entry)
{
	struct row_step steps[PLAN_STEPS_MAX];
	const struct guard_case input = { .state = state, .entry = entry,
		.plan = plan, .steps = steps,
		.count = state_steps(state, plan->id, steps, PLAN_STEPS_MAX),
		.now_ms = shared_time_ms(healer->shared) };
	const struct service_backend *backend;
	const struct row_plan *pilot;

	if (!batch_admits(&input))
		return false;
	pilot = state_plan(state, batch_find_pilot(&input));
	if (pilot == NULL || !plan_is_acting(pilot->state) ||
	    pilot->verdict != PLAN_VERDICT_NONE ||
	    input.now_ms - pilot->start_ms >= BATCH_PILOT_MS)
		return false;
	backend = service_backend(healer_get_service(healer, state),
	    pilot->target);
	return backend != NULL &&
	    backend->row->state == DROVER_BACKEND_STATE_DOWN;
}

/* The parts of a plan that have not begun and that G7 affects. */
struct drain_outlook {
	int64_t	drains;
	bool	acts_after;	/* it has a drain, and a later guarded step */
};

static struct drain_outlook
get_drain_outlook(const struct cluster_state *state,
    const struct row_plan *plan)
{
	struct drain_outlook outlook = { 0 };
	const struct operation *operation;
	const struct row_step *step;
	bool drained = false;

	for (int64_t n = 0; (step = state_step(state, plan->id, n)) != NULL;
	    n++) {
		operation = operation_find(step->operation);
		if (step->operation == OPERATION_DRAIN) {
			drained = true;
			outlook.drains += step->begin_ms == 0;
		} else if (drained && step->begin_ms == 0 &&
		    operation != NULL && operation->disruptive) {
			outlook.acts_after = true;
		}
	}
	return outlook;
}

/*
 * Return whether starting the plan would make G7 block it, or a running plan,
 * between a drain and a reset or reboot.  The guard is checked again before
 * that step, and then counts the plan's own drain.
 */
static bool
would_block_halfway(const struct cluster_state *state,
    const struct row_plan *plan, int64_t now_ms)
{
	struct drain_outlook all = get_drain_outlook(state, plan), one;
	const struct row_plan *other;
	int64_t begun;

	if (all.drains == 0 || plan_is_lost(state, plan))
		return false;
	STATE_EACH(other, state, PLAN) {
		if (other->state != PLAN_STATE_RUNNING)
			continue;
		one = get_drain_outlook(state, other);
		all.drains += one.drains;
		all.acts_after |= one.acts_after;
	}
	/* At the limit, the rules refuse the start and record the reason. */
	begun = guard_count_drains(state, now_ms);
	return all.acts_after && begun < GUARD_DRAINS_MAX &&
	    begun + all.drains >= GUARD_DRAINS_MAX;
}

bool
plan_queue_propose_start(struct healer *healer,
    const struct cluster_state *state, const struct row_plan *plan)
{
	int64_t now_ms = shared_time_ms(healer->shared);
	struct entry entry;

	if (!healer_claim_attempt(healer->tries, -plan->id, healer->now_ms,
	    HEALER_START_MS))
		return false;
	if (would_block_halfway(state, plan, now_ms)) {
		if (plan->id > healer->drain_wait_logged) {
			log_info("plan %" PRId64 " waits, because guard G7 "
			    "would block a reset or reboot after its drain",
			    plan->id);
			healer->drain_wait_logged = plan->id;
		}
		return false;
	}
	entry = (struct entry){ .kind = ENTRY_PLAN_START };
	(void)entry_add_number(&entry, ARGUMENT_ID, plan->id);
	healer_add_facts(healer, state, plan, &entry);
	/*
	 * The entry would change nothing.  One such entry per second for each
	 * of many waiting plans would keep the leader from all other work.
	 */
	if (plan->blocked_by != GUARD_NONE && !plan_is_lost(state, plan) &&
	    obstacle_find(state, plan, &entry, now_ms, healer->text) ==
	    plan->blocked_by)
		return false;
	if (is_pilot_down(healer, state, plan, &entry))
		return false;
	obstacle_add(state, plan, &entry, now_ms, healer->text);
	healer_propose(healer, &entry);
	return true;
}
