/* Rules for proposing, approving, starting and rolling back plans. */
#include <errno.h>
#include <inttypes.h>

#include "detect/fault.h"
#include "lib/str.h"
#include "lib/util.h"
#include "rules/batch.h"
#include "rules/eviction.h"
#include "rules/guard.h"
#include "rules/plan.h"
#include "rules/plan_work.h"
#include "rules/rollback.h"
#include "rules/strategy.h"
#include "rules/typed.h"
#include "text/stored/stored_text.h"

/* Maximum number of ended plans removed to make space for a new one. */
#define ENDED_MAX	16

static int64_t
id_of(const struct applying *applying)
{
	return entry_number(applying->entry, ARGUMENT_ID, 0);
}

static bool
has_boundaries(const struct applying *applying)
{
	return state_meta(applying->state)->feature_level >= FEATURE_BOUNDARIES;
}

static int
refuse_state(struct applying *applying, const struct plan_work *work)
{
	return refuse(applying, REPLY_PLAN_STATE,
	    plan_state_word(work->plan.state), 0, 0);
}

static void
remove_plan(struct applying *applying, const struct row_plan *plan)
{
	const struct cluster_state *state = applying->state;
	const struct row_approval *approval;
	const struct row_step *step;
	int64_t n;

	applying_delete(applying, ROW_TABLE_PLAN, plan);
	for (n = 0; (step = state_step(state, plan->id, n)) != NULL; n++)
		applying_delete(applying, ROW_TABLE_STEP, step);
	STATE_EACH(approval, state, APPROVAL)
		if (approval->plan == plan->id)
			applying_delete(applying, ROW_TABLE_APPROVAL, approval);
}

/* Remove a less important waiting plan.  Its fault will get a new one. */
static bool
evict_plan(const struct plan_work *work)
{
	struct applying *applying = work->applying;
	const struct row_plan *plan = eviction_choose_plan(applying->state,
	    work->fault_before);
	struct row_fault fault;

	if (plan == NULL)
		return false;
	fault = *state_fault(applying->state, plan->fault);
	if (fault.state == FAULT_STATE_PLANNED) {
		fault.state = FAULT_STATE_OPEN;
		applying_put(applying, ROW_TABLE_FAULT, &fault);
	}
	remove_plan(applying, plan);
	applying_auditf(applying, plan_state_word(plan->state),
	    "removed to make space for another plan", "plan/%" PRId64,
	    plan->id);
	return true;
}

/* If the table is full, first remove the oldest ended plans without locks. */
static int
reserve_plan(const struct plan_work *work)
{
	struct applying *applying = work->applying;
	const struct cluster_state *state = applying->state;
	size_t count = state_count(state, ROW_TABLE_PLAN), removed = 0, i;
	const struct row_plan *plan;

	if (count < RULES_PLANS_MAX)
		return REPLY_OK;
	for (i = 0; i < count && removed < ENDED_MAX; i++) {
		plan = state_at(state, ROW_TABLE_PLAN, i);
		if (plan_is_live(plan->state) || plan->kept != 0 ||
		    rollback_is_waiting(plan))
			continue;
		/* The entry may already have changed the plan that it names. */
		if (plan->id == id_of(applying) && eviction_is_enabled(state))
			continue;
		remove_plan(applying, plan);
		removed++;
	}
	return removed > 0 || evict_plan(work) ? REPLY_OK : refuse(applying,
	    REPLY_LIMIT, "plan", RULES_PLANS_MAX, RULES_PLANS_MAX);
}

static void
fill_plan(struct plan_work *work)
{
	const struct entry *entry = work->applying->entry;
	struct row_plan *plan = &work->plan;

	plan->id = work->applying->index;
	plan->fault = work->fault.id;
	plan->class = work->fault.class;
	plan->revision = work->fault.revision;
	put_text(plan->target, work->fault.target);
	put_text(plan->device, work->fault.device);
	put_text(plan->node, work->fault.node);
	plan->strategy = entry_number(entry, ARGUMENT_STRATEGY, 0);
	plan->mode = entry_number(entry, ARGUMENT_MODE, PLAN_MODE_TWO);
	plan->risk = entry_number(entry, ARGUMENT_RISK, 100);
	plan->cost_slot_s = entry_number(entry, ARGUMENT_COST_SLOT_S, 0);
	plan->gain_slot_s = entry_number(entry, ARGUMENT_GAIN_SLOT_S, 0);
	plan->priority_milli = entry_number(entry, ARGUMENT_PRIORITY_MILLI, 0);
	put_text(plan->policy, entry_text(entry, ARGUMENT_POLICY));
	put_text(plan->proposer, entry->caller.name);
	put_text(plan->reason, entry_text(entry, ARGUMENT_REASON));
	typed_set_why(plan, entry);
	plan->proposed_ms = work->applying->now_ms;
	plan->proposed_wall_ms = entry->wall_ms;
	plan->decide_by_ms = work->applying->now_ms + PLAN_DECIDE_MS;
}

static int
parse_steps(struct plan_work *work)
{
	struct applying *applying = work->applying;
	const char *text = entry_text(applying->entry, ARGUMENT_STEPS);
	size_t i;

	if (plan_text_read(text, state_meta(applying->state)->feature_level,
	    work->steps, &work->count) != 0 || work->count == 0)
		return refuse(applying, REPLY_BAD_FIELD, "steps", 0, 0);
	for (i = 0; i < work->count; i++)
		work->steps[i].plan = work->plan.id;
	if (strategy_find((unsigned int)work->plan.strategy) == NULL)
		return refuse(applying, REPLY_BAD_FIELD, "strategy",
		    work->plan.strategy, 0);
	/* The target of this fault is the router, not the backend at fault. */
	if (work->plan.class == FAULT_REQUESTS_FAILING &&
	    state_meta(applying->state)->feature_level >=
	    FEATURE_DIAGNOSIS) {
		put_text(work->plan.node, work->steps[0].node);
		put_text(work->plan.target, work->steps[0].target);
	}
	if (plan_hash(&work->plan, text, work->plan.hash) != 0)
		applying->error = -ENOMEM;
	return REPLY_OK;
}

static void
put_approval(struct plan_work *work, const char *who, const char *note)
{
	struct row_approval approval = { .plan = work->plan.id,
		.at_ms = work->applying->now_ms,
		.wall_ms = work->applying->entry->wall_ms };

	put_text(approval.who, who);
	put_text(approval.hash, work->plan.hash);
	put_text(approval.note, note);
	applying_put(work->applying, ROW_TABLE_APPROVAL, &approval);
}

static void
approve_by_policy(struct plan_work *work)
{
	char who[65];

	stored_format(who, sizeof(who), "policy/%s",
	    work->plan.policy[0] == '\0' ? "default" : work->plan.policy);
	put_approval(work, who, plan_mode_word(work->plan.mode));
	put_text(work->plan.decided_by, who);
	(void)plan_work_go(work, PLAN_EVENT_APPROVE);
}

int
apply_plan_propose(struct applying *applying)
{
	const struct entry *entry = applying->entry;
	int64_t id = entry_number(entry, ARGUMENT_FAULT, 0);
	int64_t wait_ms = entry_number(entry, ARGUMENT_WAIT_MS, 0);
	struct plan_work work = { .applying = applying };
	const struct row_plan *other = state_plan_of(applying->state, id);
	int reply;

	work.fault_before = state_fault(applying->state, id);
	if (work.fault_before == NULL)
		return refuse(applying, REPLY_NO_FAULT, "", id, 0);
	if (other != NULL)
		return refuse(applying, REPLY_PLANNED, "", other->id, 0);
	work.fault = *work.fault_before;
	if (entry_number(entry, ARGUMENT_REVISION, 0) != work.fault.revision)
		return refuse(applying, REPLY_PLAN_CHANGED, "",
		    work.fault.revision, entry_number(entry,
		    ARGUMENT_REVISION, 0));
	fill_plan(&work);
	if (has_boundaries(applying) &&
	    strategy_has(work.plan.strategy, TRAIT_ATTENDED))
		work.plan.mode = MAX(work.plan.mode, (int64_t)PLAN_MODE_MANUAL);
	reply = parse_steps(&work);
	if (reply == REPLY_OK)
		reply = reserve_plan(&work);
	if (reply != REPLY_OK)
		return reply;
	(void)plan_work_go(&work, PLAN_EVENT_PROPOSE);
	if (work.fault.state != FAULT_STATE_PLANNED)
		return refuse(applying, REPLY_FAULT_STATE,
		    fault_state_word(work.fault.state), id, 0);
	if (work.plan.mode == PLAN_MODE_AUTO)
		approve_by_policy(&work);
	else if (work.plan.mode == PLAN_MODE_VETO)
		work.plan.veto_until_ms = applying->now_ms + wait_ms;
	plan_work_store(&work);
	return REPLY_OK;
}

/*
 * Find an approved or active plan on the same target, to avoid duplicate work.
 * A rollout also conflicts with any other rollout, and a drill with any other
 * drill.  An operator may repair a drill's fault while it is observed.
 */
static const struct row_plan *
find_conflict(const struct cluster_state *state, const struct row_plan *asked)
{
	const struct row_plan *plan;

	STATE_EACH(plan, state, PLAN)
		if (plan_is_live(plan->state) &&
		    plan->state != PLAN_STATE_PROPOSED &&
		    !strategy_has(plan->strategy, TRAIT_WAITS) &&
		    !strategy_relieves(plan->strategy) &&
		    ((strcmp(plan->target, asked->target) == 0 &&
		    !strategy_has(plan->strategy, TRAIT_OBSERVES)) ||
		    (plan_is_drill(plan) && plan_is_drill(asked)) ||
		    (plan->strategy == asked->strategy &&
		    strategy_has(plan->strategy, TRAIT_EXCLUSIVE))))
			return plan;
	return NULL;
}

/*
 * As with a drain, the operator must type the target's name to confirm the
 * removal of a model's last replica.
 */
static int
check_last_replica(struct applying *applying)
{
	const struct entry *entry = applying->entry;
	const char *typed = entry_text(entry, ARGUMENT_TYPED), *last;

	if (*typed != '\0')
		return strcmp(typed, entry->targets[0]) == 0 ? REPLY_OK :
		    refuse(applying, REPLY_NOT_TYPED, entry->targets[0], 0, 0);
	if (entry->kind == ENTRY_MODEL_LOAD || entry->kind == ENTRY_MODEL_COPY)
		return REPLY_OK;
	last = guard_last_copy(entry);
	return last == NULL ? REPLY_OK :
	    refuse(applying, REPLY_LAST_COPY, last, 0, 1);
}

static int
check_operator_plan(struct applying *applying, const struct plan_work *work)
{
	const struct row_plan *other = find_conflict(applying->state,
	    &work->plan);
	struct guard_result held = guard_ask_one(&(struct guard_case){
	    .state = applying->state, .entry = applying->entry,
	    .plan = &work->plan, .steps = work->steps, .count = work->count,
	    .now_ms = applying->now_ms }, GUARD_HOLD);
	char name[32];

	if (plan_is_lost(applying->state, &work->plan))
		return refuse(applying, REPLY_NOT_ABLE, PLAN_LOST, 0, 0);
	if (other != NULL) {
		str_setf(name, sizeof(name), "plan %" PRId64, other->id);
		return refuse(applying, REPLY_PLANNED, name, other->id, 0);
	}
	if (held.guard != GUARD_NONE)
		return refuse(applying, REPLY_GUARDED, "G10 hold", held.have,
		    0);
	return check_last_replica(applying);
}

/*
 * Continue a series on behalf of the operator who started it.  The new plan
 * waits for the guards when it starts, instead of being refused now.
 */
static int
link_to_previous(struct plan_work *work)
{
	struct applying *applying = work->applying;
	const struct row_plan *before = state_plan(applying->state,
	    id_of(applying));
	struct row_plan previous;

	if (before == NULL || !plan_awaits_successor(before, applying->now_ms))
		return refuse(applying, REPLY_NOT_ABLE, "the series has ended",
		    0, 0);
	previous = *before;
	previous.successor = work->plan.id;
	applying_put(applying, ROW_TABLE_PLAN, &previous);
	put_text(work->plan.proposer, previous.proposer);
	return REPLY_OK;
}

/* Create an operator's plan, which has no fault and needs no approval. */
int
apply_plan_ask(struct applying *applying)
{
	const struct entry *entry = applying->entry;
	struct plan_work work = { .applying = applying,
		.fault.id = applying->index };
	int reply;

	put_text(work.fault.target, entry->targets[0]);
	put_text(work.fault.device, entry_text(entry, ARGUMENT_DEVICE));
	put_text(work.fault.node, entry_text(entry, ARGUMENT_NODE));
	fill_plan(&work);
	work.plan.mode = PLAN_MODE_MANUAL;
	if (entry_text(entry, ARGUMENT_TYPED)[0] != '\0')
		put_text(work.plan.policy, PLAN_FORCED);
	reply = parse_steps(&work);
	if (reply == REPLY_OK)
		reply = id_of(applying) != 0 ? link_to_previous(&work) :
		    check_operator_plan(applying, &work);
	if (reply == REPLY_OK)
		reply = reserve_plan(&work);
	if (reply != REPLY_OK)
		return reply;
	(void)plan_work_go(&work, PLAN_EVENT_PROPOSE);
	put_approval(&work, work.plan.proposer, work.plan.reason);
	put_text(work.plan.decided_by, work.plan.proposer);
	(void)plan_work_go(&work, PLAN_EVENT_APPROVE);
	plan_work_store(&work);
	return REPLY_ACCEPTED;
}

/* Count the approvals that match the plan's current hash. */
static int64_t
count_approvals(const struct plan_work *work)
{
	const struct cluster_state *state = work->applying->state;
	const struct row_approval *approval;
	int64_t count = 0;

	STATE_EACH(approval, state, APPROVAL)
		if (approval->plan == work->plan.id &&
		    strcmp(approval->hash, work->plan.hash) == 0)
			count++;
	return count;
}

/* Only an administrator may approve the rollback of a cluster-wide setting. */
static bool
may_revert_setting(const struct plan_work *work)
{
	const struct applying *applying = work->applying;
	const struct cluster_state *state = applying->state;
	const struct row_step *step;
	int64_t n;

	if (state_meta(state)->feature_level < FEATURE_SEATS ||
	    applying_role(applying) >= ROLE_ADMIN)
		return true;
	for (n = 0; (step = state_step(state, work->plan.id, n)) != NULL; n++)
		if (step->operation == OPERATION_CONF_ROLLBACK)
			return false;
	return true;
}

static int
check_approval(struct plan_work *work)
{
	struct applying *applying = work->applying;
	const struct entry *entry = applying->entry;
	const char *who = entry->caller.name;
	int64_t revision = entry_number(entry, ARGUMENT_REVISION,
	    work->plan.revision);

	if (work->plan.state != PLAN_STATE_PROPOSED)
		return refuse_state(applying, work);
	if (strcmp(entry_text(entry, ARGUMENT_PLAN_HASH), work->plan.hash) != 0)
		return refuse(applying, REPLY_PLAN_CHANGED, "hash", 0, 0);
	if (revision != work->plan.revision ||
	    work->fault_before == NULL ||
	    work->fault.revision != work->plan.revision)
		return refuse(applying, REPLY_PLAN_CHANGED, "evidence",
		    work->fault.revision, work->plan.revision);
	if (state_approval(applying->state, work->plan.id, who) != NULL)
		return refuse(applying, REPLY_APPROVED_ALREADY, who, 1, 2);
	if (work->plan.mode == PLAN_MODE_TWO &&
	    strcmp(work->plan.proposer, who) == 0)
		return refuse(applying, REPLY_ROLE, applying_words(applying,
		    "who proposed it does not approve it",
		    "the proposer cannot approve this plan"), 0, 0);
	if (!may_revert_setting(work))
		return refuse(applying, REPLY_ROLE, applying_words(applying,
		    "admin, for it takes back a setting",
		    "only an administrator can revert a setting"), 0, 0);
	return REPLY_OK;
}

/* Return a step to the state in which it was proposed. */
static void
reset_step(struct row_step *step, int64_t plan)
{
	step->plan = plan;
	step->state = STEP_STATE_WAITING;
	step->tries += step->begin_ms != 0;
	step->attempt = step->token = step->deadline_ms = 0;
	step->begin_ms = step->end_ms = step->code = 0;
	step->result[0] = step->measurements[0] = '\0';
}

/* Turn the working copy of a failed plan into a new proposal. */
static void
renew_plan(struct plan_work *work)
{
	struct applying *applying = work->applying;
	struct row_plan *plan = &work->plan;
	size_t i;

	work->before = NULL;
	plan->id = applying->index;
	plan->state = PLAN_STATE_NONE;
	plan->verdict = PLAN_VERDICT_NONE;
	plan->revision = work->fault.revision;
	plan->mode = MAX(plan->mode, (int64_t)PLAN_MODE_MANUAL);
	plan->blocked_have = plan->blocked_need = plan->end_code = 0;
	plan->veto_until_ms = plan->decided_ms = plan->start_ms = 0;
	plan->acted_ms = plan->end_ms = plan->end_wall_ms = 0;
	plan->series_id = 0;
	plan->decided_by[0] = plan->end_reason[0] = '\0';
	plan->proposed_ms = applying->now_ms;
	plan->proposed_wall_ms = applying->entry->wall_ms;
	plan->decide_by_ms = applying->now_ms + PLAN_DECIDE_MS;
	for (i = 0; i < work->count; i++)
		reset_step(&work->steps[i], plan->id);
	memset(work->steps_before, 0, sizeof(work->steps_before));
	if (work->fault.state == FAULT_STATE_ESCALATED)
		work->fault.state = fault_next(FAULT_STATE_ESCALATED,
		    FAULT_EVENT_REOPEN);
	(void)plan_work_go(work, PLAN_EVENT_PROPOSE);
}

/*
 * Approving a failed plan retries it.  The retry is a new plan with the same
 * actions, so that the record of the failure is kept.  It needs the approvals
 * that the policy requires now, which only the leader knows.
 */
static int
check_retry(struct plan_work *work)
{
	const struct entry_fact *mode = entry_fact(work->applying->entry,
	    FACT_APPROVAL_MODE, NULL);
	char text[sizeof(work->plan.reason) + 40];
	int reply;

	if (!may_revert_setting(work))
		return refuse_state(work->applying, work);
	if (has_boundaries(work->applying)) {
		if (mode == NULL || mode->value > PLAN_MODE_TWO)
			return refuse(work->applying, REPLY_NOT_MEASURED,
			    "policy", 0, 0);
		work->plan.mode = mode->value;
		put_text(work->plan.policy, mode->subject);
	}
	renew_plan(work);
	reply = check_approval(work);
	if (reply != REPLY_OK)
		return reply;
	/* Only the reason says what some plans change, such as a restore. */
	if (has_boundaries(work->applying)) {
		str_setf(text, sizeof(text), "retry of plan %" PRId64 ": %s",
		    id_of(work->applying), work->plan.reason);
		applying_auditf(work->applying, "", text, "plan/%" PRId64,
		    work->plan.id);
	}
	return reserve_plan(work);
}

/*
 * Approving a plan of a stopped batch lets it start as the next pilot.  The
 * plan already has the approvals that its mode requires.
 */
static int
resume_batch(struct plan_work *work)
{
	struct applying *applying = work->applying;
	const struct entry *entry = applying->entry;

	if (strcmp(entry_text(entry, ARGUMENT_PLAN_HASH), work->plan.hash) != 0)
		return refuse(applying, REPLY_PLAN_CHANGED, "hash", 0, 0);
	put_approval(work, entry->caller.name,
	    entry_text(entry, ARGUMENT_REASON));
	applying_auditf(applying, "stopped", "resumed", "plan/%" PRId64,
	    work->plan.id);
	return REPLY_OK;
}

int
apply_plan_approve(struct applying *applying)
{
	const char *who = applying->entry->caller.name;
	struct plan_work work;
	char text[129];
	int64_t have, need;
	int reply = plan_work_load(&work, applying, id_of(applying));

	if (reply == REPLY_OK && work.plan.blocked_by == GUARD_BATCH_STOP)
		return resume_batch(&work);
	if (reply == REPLY_OK)
		reply = plan_can_retry(applying->state, &work.plan) ?
		    check_retry(&work) : check_approval(&work);
	if (reply != REPLY_OK)
		return reply;
	need = work.plan.mode == PLAN_MODE_TWO ? 2 : 1;
	have = count_approvals(&work) + 1;
	put_approval(&work, who, entry_text(applying->entry, ARGUMENT_REASON));
	if (have >= need) {
		put_text(work.plan.decided_by, who);
		(void)plan_work_go(&work, PLAN_EVENT_APPROVE);
	} else {
		str_setf(text, sizeof(text), "proposed: %" PRId64 " of %"
		    PRId64 " approvals", have, need);
		applying_auditf(applying, "proposed", text, "plan/%" PRId64,
		    work.plan.id);
	}
	plan_work_store(&work);
	return have >= need ? REPLY_OK :
	    refuse(applying, REPLY_OK, "approvals", have, need);
}

int
apply_plan_reject(struct applying *applying)
{
	struct plan_work work;
	int reply = plan_work_load(&work, applying, id_of(applying));

	if (reply != REPLY_OK)
		return reply;
	if (rollback_is_waiting(&work.plan))
		return rollback_cancel(&work);
	if (plan_next((enum plan_state)work.plan.state,
	    PLAN_EVENT_REJECT) == PLAN_STATE_NONE)
		return refuse_state(applying, &work);
	put_text(work.plan.decided_by, applying->entry->caller.name);
	plan_work_reason(&work, entry_text(applying->entry, ARGUMENT_REASON));
	(void)plan_work_go(&work, PLAN_EVENT_REJECT);
	plan_work_store(&work);
	return REPLY_OK;
}

int
apply_plan_release(struct applying *applying)
{
	struct plan_work work;
	int reply = plan_work_load(&work, applying, id_of(applying));

	if (reply != REPLY_OK)
		return reply;
	if (work.plan.kept == 0)
		return refuse_state(applying, &work);
	work.plan.kept = 0;
	work.unlocks = true;
	applying_auditf(applying, "held", "released", "plan/%" PRId64,
	    work.plan.id);
	plan_work_store(&work);
	return REPLY_OK;
}

int
apply_plan_start(struct applying *applying)
{
	struct plan_work work;
	struct guard_case input;
	struct guard_result response;
	int reply = plan_work_load(&work, applying, id_of(applying));

	if (reply != REPLY_OK)
		return reply;
	if (rollback_is_waiting(&work.plan))
		return rollback_continue(&work);
	if (work.plan.state != PLAN_STATE_APPROVED)
		return refuse_state(applying, &work);
	if (plan_is_lost(applying->state, &work.plan)) {
		plan_work_reason(&work, PLAN_LOST);
		(void)plan_work_go(&work, PLAN_EVENT_EXPIRE);
		plan_work_store(&work);
		return REPLY_OK;
	}
	input = (struct guard_case){ .state = applying->state,
		.entry = applying->entry, .plan = &work.plan,
		.steps = work.steps, .count = work.count,
		.now_ms = applying->now_ms };
	response = guard_ask(&input);
	if (response.guard != GUARD_NONE) {
		if (work.plan.blocked_by == (int64_t)response.guard)
			return REPLY_UNCHANGED;
		work.plan.blocked_by = response.guard;
		work.plan.blocked_have = response.have;
		work.plan.blocked_need = response.need;
	} else {
		if (batch_admits(&input))
			work.plan.series_id = batch_find_pilot(&input);
		(void)plan_work_go(&work, PLAN_EVENT_START);
		plan_work_settle(&work);
	}
	plan_work_store(&work);
	return refuse(applying, REPLY_OK, "", response.have, response.need);
}

int
apply_plan_due(struct applying *applying)
{
	int64_t now_ms = applying->now_ms, start_by_ms;
	struct plan_work work;
	int reply = plan_work_load(&work, applying, id_of(applying));

	if (reply != REPLY_OK)
		return reply;
	start_by_ms = work.plan.decided_ms + PLAN_DECIDE_MS;
	if (work.plan.state == PLAN_STATE_PROPOSED &&
	    work.plan.veto_until_ms != 0 &&
	    now_ms >= work.plan.veto_until_ms) {
		approve_by_policy(&work);
	} else if (work.plan.state == PLAN_STATE_PROPOSED &&
	    now_ms >= work.plan.decide_by_ms) {
		plan_work_reason(&work, plan_message(applying,
		    PLAN_MESSAGE_UNDECIDED));
		(void)plan_work_go(&work, PLAN_EVENT_EXPIRE);
	} else if (work.plan.state == PLAN_STATE_APPROVED &&
	    now_ms >= start_by_ms) {
		plan_work_reason(&work, plan_message(applying,
		    PLAN_MESSAGE_BLOCKED));
		(void)plan_work_go(&work, PLAN_EVENT_EXPIRE);
	} else {
		return refuse(applying, REPLY_NOT_DUE, "", now_ms,
		    work.plan.state == PLAN_STATE_APPROVED ? start_by_ms :
		    work.plan.decide_by_ms);
	}
	plan_work_store(&work);
	return REPLY_OK;
}

int
apply_plan_supersede(struct applying *applying)
{
	struct plan_work work;
	int reply = plan_work_load(&work, applying, id_of(applying));

	if (reply != REPLY_OK)
		return reply;
	if (work.plan.state != PLAN_STATE_PROPOSED &&
	    work.plan.state != PLAN_STATE_APPROVED)
		return refuse_state(applying, &work);
	plan_work_reason(&work, entry_text(applying->entry, ARGUMENT_REASON));
	(void)plan_work_go(&work, PLAN_EVENT_SUPERSEDE);
	plan_work_store(&work);
	return REPLY_OK;
}

int
apply_plan_verdict(struct applying *applying)
{
	int64_t verdict = entry_number(applying->entry, ARGUMENT_VERDICT, 0);
	struct plan_work work;
	int reply = plan_work_load(&work, applying, id_of(applying));

	if (reply != REPLY_OK)
		return reply;
	if (work.plan.state != PLAN_STATE_VERIFYING ||
	    work.plan.verdict != PLAN_VERDICT_NONE)
		return refuse_state(applying, &work);
	if (verdict == PLAN_VERDICT_NONE)
		return refuse(applying, REPLY_BAD_FIELD, "verdict", 0, 1);
	work.plan.verdict = verdict;
	/* A step that timed out has left a reason, but has since succeeded. */
	if (state_meta(applying->state)->feature_level >= FEATURE_OFFLOAD)
		work.plan.end_reason[0] = '\0';
	plan_work_reason(&work, entry_text(applying->entry, ARGUMENT_TEXT));
	plan_learn(&work, (enum plan_verdict)verdict);
	if (verdict == PLAN_VERDICT_WORSE || (verdict !=
	    PLAN_VERDICT_HELPED && plan_work_can_undo(&work)))
		(void)plan_work_go(&work, PLAN_EVENT_BACK);
	else if (verdict != PLAN_VERDICT_HELPED)
		(void)plan_work_go(&work, PLAN_EVENT_FAIL);
	plan_work_settle(&work);
	plan_work_store(&work);
	return REPLY_OK;
}
