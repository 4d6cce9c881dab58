#include "core/heal/healer.h"

#include <errno.h>
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include <drover/rows.h>

#include "core/heal/decisions.h"
#include "core/heal/healer_parts.h"
#include "core/heal/hooks.h"
#include "core/heal/policies.h"
#include "core/heal/impact.h"
#include "core/publish/wording.h"
#include "lib/str.h"
#include "lib/time_scale.h"
#include "core/plan/planner.h"
#include "core/plan/precondition.h"
#include "process/log.h"
#include "rules/absence.h"
#include "rules/correlate.h"
#include "rules/fault.h"
#include "rules/kind.h"
#include "rules/plan_work.h"
#include "rules/rollback.h"
#include "rules/typed.h"

/*
 * How long a fault without a plan stays open before it is escalated.  The delay
 * allows for late information, such as another node's report.
 */
#define ESCALATE_MS	policy_time(10000)
#define PUT_OFF_MS	1000
/*
 * How long a fault waits for the repair of its cause, if the policy leaves
 * that cause untreated.
 */
#define UNTREATED_MS	120000
/* Interval at which an escalated fault is reconsidered. */
#define AGAIN_MS	policy_time(5000)

void
healer_start(struct healer *healer, uv_loop_t *loop)
{
	healer->pager.loop = loop;
	healer->pager.healer = healer;
	healer->service = calloc(1, sizeof(*healer->service));
}

void
healer_stop(struct healer *healer)
{
	healer_drop_input(healer);
	healer_forget_rows(healer);
	free(healer->service);
	healer->service = NULL;
	healer_learn(healer, NULL);
}

void
healer_learn(struct healer *healer, const struct cluster_state *state)
{
	int64_t interval_ms = state == NULL ||
	    !healer->config->fault_tolerance.self_healing.enable_learning ? 0 :
	    policies_learning_ms(healer->config);
	size_t count, i;

	if (healer->learned != NULL &&
	    healer->now_ms - healer->learned_ms < interval_ms)
		return;
	free(healer->learned);
	healer->learned = NULL;
	healer->learned_count = 0;
	if (interval_ms == 0)
		return;
	count = state_count(state, ROW_TABLE_ARM);
	healer->learned = calloc(count + 1, sizeof(*healer->learned));
	for (i = 0; healer->learned != NULL && i < count; i++)
		healer->learned[healer->learned_count++] =
		    *(const struct row_arm *)state_at(state, ROW_TABLE_ARM, i);
	healer->learned_ms = healer->now_ms;
}

void
healer_forget_rows(struct healer *healer)
{
	if (healer->service != NULL)
		service_free(healer->service);
}

static void
proposal_done(void *context, const struct rules_result *result)
{
	struct healer *healer = context;

	healer->busy = false;
	if (!reply_is_done(result->reply))
		log_debug("%s: healing entry rejected: %d %s %s", healer->node,
		    result->reply, reply_find(result->reply)->text,
		    result->subject);
	if (reply_is_done(result->reply))
		healer_save_input(healer, healer->proposes ? result->index : 0);
	healer_drop_input(healer);
	if (healer->asks)
		healer_send_result(healer, result);
	/* The entry was applied while the healer was busy, so run again. */
	if (reply_is_done(result->reply))
		healer->calls.look_soon(healer->calls.context);
}

void
healer_propose(struct healer *healer, struct entry *entry)
{
	char request[ENTRY_NAME_MAX + 1];

	str_setf(request, sizeof(request), "heal.%" PRId64 ".%d.%" PRIu64,
	    shared_applied(healer->shared), (int)getpid(),
	    ++healer->proposals);
	entry->request = request;
	healer->busy = true;
	shared_propose_own(healer->shared, healer->node, entry, proposal_done,
	    healer);
}

/* Find or allocate the plan's verification slot, or return NULL. */
static struct verify *
get_verify_slot(struct healer *healer, int64_t plan, int64_t gap_ms)
{
	struct verify *oldest = &healer->verify[0];
	size_t i;

	for (i = 0; i < HEALER_VERIFY_MAX; i++) {
		if (healer->verify[i].plan == plan)
			return &healer->verify[i];
		if (healer->verify[i].checked_ms < oldest->checked_ms)
			oldest = &healer->verify[i];
	}
	return oldest->plan == 0 ||
	    healer->now_ms - oldest->checked_ms > gap_ms ? oldest : NULL;
}

/* The canary also shows the routers that the backend works again. */
void
healer_want_canary(struct healer *healer, const struct row_plan *plan)
{
	struct effector_message message = { .type = EFFECTOR_CANARY,
		.plan = plan->id };
	const struct drover_model_row *suspect;

	if (strchr(plan->target, '/') == NULL ||
	    !healer_claim_attempt(healer->sent,
	    -plan->id, healer->now_ms, HEALER_SEND_MS))
		return;
	memcpy(message.node, plan->node, sizeof(message.node));
	memcpy(message.target, plan->target, sizeof(message.target));
	suspect = healer_find_suspect(healer, service_backend(
	    healer_get_service(healer, shared_current(healer->shared)),
	    plan->target), plan);
	if (suspect != NULL)
		str_set(message.input.operand, sizeof(message.input.operand),
		    suspect->name);
	healer_send(healer, &message);
}

enum plan_verdict
healer_verify_repair(struct healer *healer, const struct cluster_state *state,
    const struct row_plan *plan)
{
	struct verify_facts facts;
	struct verify *verify;

	healer_get_verify_facts(healer, state, plan, &facts);
	verify = get_verify_slot(healer, plan->id, facts.gap_ms);
	if (verify == NULL)
		return PLAN_VERDICT_NONE;
	if (!facts.reported)
		healer_want_canary(healer, plan);
	facts.replicas = healer->rows.models;
	return verify_judge_plan(verify, state, plan, &facts, healer->text);
}

/*
 * Return true if the plan ended a crash or a hang, but only briefly.  Such a
 * plan is withdrawn, because a failure would rule out the repair that has just
 * worked.  It still counts against the repair budget.
 */
static bool
deserves_repeat(const struct healer *healer, const struct row_plan *plan)
{
	for (size_t i = 0; i < HEALER_VERIFY_MAX; i++)
		if (healer->verify[i].plan == plan->id)
			return healer->verify[i].relapsed &&
			    precondition_needs_proof(plan->class);
	return false;
}

static bool
check_verdict(struct healer *healer, const struct cluster_state *state,
    const struct row_plan *plan)
{
	const struct leader_hooks *hooks = hooks_get(plan->strategy);
	struct entry entry = { .kind = ENTRY_PLAN_VERDICT };
	enum plan_verdict verdict;

	if (plan->verdict != PLAN_VERDICT_NONE)
		return false;
	healer->end_code = PLAN_END_NONE;
	verdict = hooks->verify != NULL ? hooks->verify(healer, state, plan) :
	    healer_verify_repair(healer, state, plan);
	if (verdict == PLAN_VERDICT_NONE)
		return false;
	if (deserves_repeat(healer, plan))
		return healer_withdraw(healer, plan, healer->text);
	(void)entry_add_number(&entry, ARGUMENT_ID, plan->id);
	(void)entry_add_number(&entry, ARGUMENT_VERDICT, verdict);
	if (healer->end_code != PLAN_END_NONE)
		(void)entry_add_number(&entry, ARGUMENT_END_CODE,
		    healer->end_code);
	(void)entry_add_text(&entry, ARGUMENT_TEXT, healer->text);
	healer_propose(healer, &entry);
	return true;
}

static bool
is_untreated(const struct healer *healer, const struct row_fault *fault)
{
	const struct fault_kind *kind = fault_kind_find(
	    (unsigned int)fault->class);

	return kind == NULL || policies_ignore(healer->config, fault) ||
	    policies_find(healer->config, kind->name).stage == POLICY_OBSERVE;
}

/*
 * Return true if a hang fault is superseded because the backend has since
 * exited.  The crash fault is then repaired instead, unless it is left to an
 * operator.  The hang fault stays open until the backend responds.
 */
static bool
is_overtaken(const struct healer *healer, const struct cluster_state *state,
    int64_t class, const char *target)
{
	const struct row_fault *crash = class != FAULT_BACKEND_STUCK ? NULL :
	    state_fault_of(state, FAULT_BACKEND_CRASH, target, "");
	const struct service_backend *backend;

	if (crash == NULL || crash->state == FAULT_STATE_ESCALATED ||
	    is_untreated(healer, crash))
		return false;
	backend = service_backend(healer_get_service(healer, state), target);
	return backend != NULL &&
	    backend->row->state == DROVER_BACKEND_STATE_DOWN;
}

/*
 * Return whether to stop waiting for the repair of a fault's cause, because the
 * fault has kept a backend out of service for too long.  This never applies if
 * the cause is on the same backend, because a second plan would bypass the
 * approval of the first.
 */
static bool
has_waited_enough(const struct healer *healer, const struct row_fault *fault,
    const struct row_fault *cause)
{
	const struct fault_kind *kind = fault_kind_find(
	    (unsigned int)fault->class);

	return healer_stops_service(fault->class) &&
	    strcmp(cause->target, fault->target) != 0 &&
	    policies_find(healer->config, kind->name).stage >= POLICY_VETO &&
	    shared_time_ms(healer->shared) - fault->open_ms >=
	    CORRELATE_WINDOW_MS;
}

/* Return the cause that keeps a fault from getting a plan, or NULL. */
static const struct row_fault *
awaited_cause(const struct healer *healer, const struct cluster_state *state,
    const struct row_fault *fault)
{
	const struct row_fault *cause;

	if (!correlate_waits(state, fault))
		return NULL;
	cause = correlate_cause(state, fault);
	if (absence_is_class(cause->class) ||
	    cause->state == FAULT_STATE_HEALING ||
	    cause->state == FAULT_STATE_VERIFYING)
		return cause;
	if (fault->class == FAULT_BACKEND_CRASH &&
	    is_overtaken(healer, state, cause->class, cause->target))
		return NULL;
	/* The server itself may hold the memory that its model lacks. */
	if (cause->class == FAULT_NODE_MEM &&
	    cause->state == FAULT_STATE_ESCALATED &&
	    fault->class == FAULT_MODEL_FAILING)
		return NULL;
	if (has_waited_enough(healer, fault, cause))
		return NULL;
	/* Do not wait forever for a cause that the policy leaves untreated. */
	if (is_untreated(healer, cause) &&
	    shared_time_ms(healer->shared) - fault->open_ms >= UNTREATED_MS)
		return NULL;
	return cause;
}

/*
 * Return why a plan that awaits approval is no longer needed, or NULL.  The
 * text may be stored in the healer.
 */
static const char *
why_unneeded(struct healer *healer, const struct cluster_state *state,
    const struct row_plan *plan)
{
	const struct row_fault *fault = state_fault(state, plan->fault);
	const struct row_fault *cause = fault == NULL ? NULL :
	    awaited_cause(healer, state, fault);
	const struct row_plan *other = cover_find_duplicate(state, plan);
	const struct leader_hooks *hooks = hooks_get(plan->strategy);
	const char *why;

	if (is_overtaken(healer, state, plan->class, plan->target))
		return "the backend has exited, so its crash is repaired";
	/*
	 * The rules refuse to approve such a plan.  One that only awaits the
	 * end of its veto period still starts.
	 */
	if (fault != NULL && fault->revision != plan->revision &&
	    plan->veto_until_ms == 0)
		return "the fault has changed since the plan was proposed";
	if (hooks->is_unneeded != NULL &&
	    (why = hooks->is_unneeded(healer, state, plan)) != NULL)
		return why;
	if ((why = replan_why_outdated(healer, state, plan)) != NULL)
		return why;
	if (other != NULL)
		str_fmt(healer->text, sizeof(healer->text),
		    "plan %" PRId64 " takes the same action", other->id);
	/*
	 * If the cause is an absent node, the plan will still be needed when
	 * that node returns.
	 */
	else if (cause != NULL && !absence_is_class(cause->class))
		str_fmt(healer->text, sizeof(healer->text),
		    "the fault is caused by fault %" PRId64, cause->id);
	else
		return NULL;
	return healer->text;
}

bool
healer_will_replace(struct healer *healer, const struct cluster_state *state,
    const struct row_plan *plan)
{
	const struct row_fault *fault = state_fault(state, plan->fault);

	if (fault == NULL || plan->state != PLAN_STATE_PROPOSED)
		return false;
	return (healer->watch != NULL && plan->veto_until_ms == 0 &&
	    reconcile_will_revise(healer->watch, state, fault,
	    shared_time_ms(healer->shared), healer->now_ms)) ||
	    policies_check_plan(healer->config, state, plan) != NULL ||
	    why_unneeded(healer, state, plan) != NULL;
}

static bool
supersede_plan(struct healer *healer, const struct row_plan *plan,
    const char *why)
{
	struct entry entry = { .kind = ENTRY_PLAN_SUPERSEDE };

	(void)entry_add_number(&entry, ARGUMENT_ID, plan->id);
	(void)entry_add_text(&entry, ARGUMENT_REASON, why);
	healer_propose(healer, &entry);
	return true;
}

static bool
stop_if_harmful(struct healer *healer, const struct cluster_state *state,
    const struct row_plan *plan)
{
	const struct leader_hooks *hooks = hooks_get(plan->strategy);
	const char *why;

	if (hooks->why_stop == NULL || (plan->state != PLAN_STATE_APPROVED &&
	    plan->state != PLAN_STATE_RUNNING) ||
	    (why = hooks->why_stop(healer, state, plan)) == NULL)
		return false;
	return plan->state == PLAN_STATE_RUNNING ?
	    healer_withdraw(healer, plan, why) :
	    supersede_plan(healer, plan, why);
}

/*
 * Withdraw a plan that has not started, if a setting changed since then
 * forbids its strategy, or if it awaits approval but is no longer needed.  A
 * running plan continues, so that it ends in a consistent state.
 */
static bool
withdraw_if_unwanted(struct healer *healer, const struct cluster_state *state,
    const struct row_plan *plan)
{
	const char *why;

	if (plan_is_asked(plan) || (plan->state != PLAN_STATE_PROPOSED &&
	    plan->state != PLAN_STATE_APPROVED))
		return false;
	why = policies_check_plan(healer->config, state, plan);
	if (why == NULL && plan->state == PLAN_STATE_PROPOSED)
		why = why_unneeded(healer, state, plan);
	if (why == NULL)
		why = replan_review(healer, state, plan);
	return why != NULL && supersede_plan(healer, plan, why);
}

/* Return true for a tuning trial that has no baseline to compare with yet. */
static bool
is_unmeasured(const struct healer *healer, int64_t class, const char *target)
{
	return class == FAULT_TUNE_TRIAL &&
	    (healer->calls.trial_is_ready == NULL ||
	    !healer->calls.trial_is_ready(healer->calls.context, target));
}

static bool
advance_plan(struct healer *healer, const struct cluster_state *state,
    const struct row_plan *plan)
{
	const struct leader_hooks *hooks = hooks_get(plan->strategy);

	if (rollback_is_waiting(plan))
		return decisions_advance_rollback(healer, state, plan);
	if (hooks->successor != NULL &&
	    plan_awaits_successor(plan, shared_time_ms(healer->shared)))
		return healer_claim_attempt(healer->tries, -plan->id,
		    healer->now_ms, HEALER_START_MS) &&
		    hooks->successor(healer, state, plan);
	if (withdraw_if_unwanted(healer, state, plan) ||
	    stop_if_harmful(healer, state, plan) ||
	    drill_undo_response(healer, state, plan) ||
	    plan_queue_propose_due(healer, state, plan))
		return true;
	if (plan->state == PLAN_STATE_APPROVED)
		return !is_unmeasured(healer, plan->class, plan->target) &&
		    plan_queue_propose_start(healer, state, plan);
	if (!plan_is_acting(plan->state))
		return false;
	if (plan->state == PLAN_STATE_RUNNING && hooks->must_wait != NULL &&
	    hooks->must_wait(healer, state, plan))
		return false;
	if (healer_advance_steps(healer, state, plan))
		return true;
	return plan->state == PLAN_STATE_VERIFYING &&
	    check_verdict(healer, state, plan);
}

static bool
advance_plans(struct healer *healer, const struct cluster_state *state)
{
	const struct row_plan *plan;

	STATE_EACH(plan, state, PLAN)
		if (advance_plan(healer, state, plan))
			return true;
	return false;
}

static bool
is_observed(const struct healer *healer, const struct row_fault *fault)
{
	size_t i;

	for (i = 0; i < HEALER_OBSERVED_MAX; i++)
		if (healer->observed[i].plan == fault->id &&
		    healer->observed[i].at_ms == fault->open_ms)
			return true;
	return false;
}

static bool
is_put_off(const struct healer *healer, const struct row_fault *fault)
{
	const struct healer_try *last = healer_find_attempt(healer->put_off,
	    fault->id);

	return last != NULL && healer->now_ms - last->at_ms < PUT_OFF_MS;
}

/* Return whether another plan already does what the planner has chosen. */
static bool
is_duplicate(const struct healer *healer, const struct planner_input *input)
{
	const struct planner_plan *made = &healer->planned;
	const struct row_fault *fault = input->fault;
	struct row_plan plan = { .class = fault->class, .mode = made->mode,
		.strategy = made->arms[made->chosen].strategy->number };

	if (input->policy.stage == POLICY_OBSERVE)
		return false;
	memcpy(plan.target, fault->target, sizeof(plan.target));
	memcpy(plan.device, fault->device, sizeof(plan.device));
	return cover_find_duplicate(input->state, &plan) != NULL;
}

/*
 * Return whether the fault can get a plan or be escalated now.  One that must
 * wait is put off here, so that it cannot keep those behind it waiting too.
 */
static bool
can_decide(struct healer *healer, const struct row_fault *fault,
    struct planner_input *input)
{
	int error;

	healer_add_offers(healer, input);
	error = planner_make(input, &healer->planned);
	if (error != -ENOENT)
		return error == 0 && !is_duplicate(healer, input);
	if (!healer->planned.waits &&
	    shared_time_ms(healer->shared) - fault->open_ms >= ESCALATE_MS)
		return true;
	(void)healer_claim_attempt(healer->put_off, fault->id, healer->now_ms,
	    0);
	return false;
}

/* Return true if a predicted fault is about to end because it came true. */
static bool
is_too_late(const struct healer *healer, const struct cluster_state *state,
    const struct row_fault *fault)
{
	return healer->watch != NULL && correlate_hit(state, fault) != NULL &&
	    reconcile_is_cleared(healer->watch, state, fault, healer->now_ms);
}

/* Return the highest-priority fault that needs a plan, or NULL. */
static const struct row_fault *
next_fault(struct healer *healer, const struct cluster_state *state)
{
	const struct row_fault *best = NULL, *fault;
	struct planner_input input;
	int64_t priority, max = 0;

	STATE_EACH(fault, state, FAULT) {
		if (!planner_wants(state, fault) ||
		    awaited_cause(healer, state, fault) != NULL ||
		    is_overtaken(healer, state, fault->class, fault->target) ||
		    policies_ignore(healer->config, fault) ||
		    policies_is_early(healer->config, state, fault,
		    shared_time_ms(healer->shared)) ||
		    is_unmeasured(healer, fault->class, fault->target) ||
		    is_too_late(healer, state, fault) ||
		    (healer->watch != NULL &&
		    reconcile_is_recovering(healer->watch, fault)) ||
		    is_put_off(healer, fault))
			continue;
		healer_build_case(healer, state, fault, &input);
		/* The backend behind a router's fault must be free too. */
		if ((input.fault != fault &&
		    !planner_wants(state, input.fault)) ||
		    (input.policy.stage == POLICY_OBSERVE &&
		    is_observed(healer, fault)))
			continue;
		priority = planner_priority(&input);
		if ((best == NULL || priority > max) &&
		    can_decide(healer, fault, &input)) {
			best = fault;
			max = priority;
		}
	}
	return best;
}

static void
escalate_fault(struct healer *healer, const struct row_fault *fault)
{
	struct entry entry = { .kind = ENTRY_FAULT_ESCALATE };
	char symptom[FAULT_TEXT_BYTES], note[sizeof(fault->repair_note)];
	/* The note of an open fault is the effector's refusal. */
	const char *refusal = healer->planned.cites_refusal ? "" :
	    fault->repair_note;

	wording_get_symptom(symptom, healer->shared->published, fault);
	(void)fault_text_join(note, sizeof(note), refusal, "; ",
	    healer->planned.reason);
	(void)entry_add_number(&entry, ARGUMENT_ID, fault->id);
	typed_add_fault_text(&entry, symptom, note);
	healer_propose(healer, &entry);
}

/* Log the plan that would be proposed, once each time the fault opens. */
static void
log_observed(struct healer *healer, const struct row_fault *fault)
{
	healer->observed[healer->observed_next++ % HEALER_OBSERVED_MAX] =
	    (struct healer_try){ fault->id, fault->open_ms };
	log_info("fault %" PRId64 " is only observed; drover would: %s",
	    fault->id, healer->planned.reason);
	healer_save_input(healer, 0);
}

static void
plan_next_fault(struct healer *healer, const struct cluster_state *state)
{
	const struct row_fault *fault;
	struct planner_input input;
	struct entry entry;
	int error;

	fault = next_fault(healer, state);
	if (fault == NULL)
		return;
	healer_build_case(healer, state, fault, &input);
	healer_add_offers(healer, &input);
	error = planner_make(&input, &healer->planned);
	if (error != 0 && error != -ENOENT)
		return;
	healer_capture_input(healer, &input);
	healer->proposes = error == 0;
	log_debug("fault %" PRId64 ": %s", fault->id, healer->planned.reason);
	if (error == -ENOENT)
		escalate_fault(healer, fault);
	else if (input.policy.stage == POLICY_OBSERVE)
		log_observed(healer, fault);
	else if (planner_entry(&input, &healer->planned, &entry) == 0)
		healer_propose(healer, &entry);
}

/*
 * Return true if a plan can now be made for an escalated fault, for example
 * after a change of policy or the end of a hold.  A fault without a repair
 * note was escalated after its target was isolated, and is skipped.
 */
static bool
can_be_healed(struct healer *healer, const struct cluster_state *state,
    const struct row_fault *fault)
{
	const struct healer_try *last;
	struct planner_input input;

	if (fault->repair_note[0] == '\0')
		return false;
	/* The checks below are too slow to repeat after every entry. */
	last = healer_find_attempt(healer->put_off, -fault->id);
	if ((last != NULL && healer->now_ms - last->at_ms < AGAIN_MS) ||
	    policies_ignore(healer->config, fault) ||
	    is_overtaken(healer, state, fault->class, fault->target) ||
	    !planner_wants_again(state, fault,
	    shared_time_ms(healer->shared)) ||
	    awaited_cause(healer, state, fault) != NULL ||
	    (healer->watch != NULL &&
	    !reconcile_is_detected(healer->watch, state, fault,
	    healer->now_ms)) ||
	    !healer_claim_attempt(healer->put_off, -fault->id, healer->now_ms,
	    AGAIN_MS))
		return false;
	healer_build_case(healer, state, fault, &input);
	healer_add_offers(healer, &input);
	input.again = true;
	return input.policy.stage != POLICY_OBSERVE &&
	    planner_make(&input, &healer->planned) == 0;
}

static void
reopen_escalated(struct healer *healer, const struct cluster_state *state)
{
	struct entry entry = { .kind = ENTRY_FAULT_REOPEN };
	char text[FAULT_TEXT_BYTES];
	const struct row_fault *fault;

	STATE_EACH(fault, state, FAULT) {
		if (!can_be_healed(healer, state, fault))
			continue;
		wording_get_symptom(text, NULL, fault);
		(void)entry_add_number(&entry, ARGUMENT_ID, fault->id);
		typed_add_fault_text(&entry, text, "");
		healer_propose(healer, &entry);
		return;
	}
}

void
healer_run(struct healer *healer, int64_t now_ms)
{
	const struct cluster_state *state = shared_current(healer->shared);

	healer->now_ms = now_ms;
	healer_learn(healer, state);
	if (!shared_leads(healer->shared))
		healer->heard_count = 0;
	if (state == NULL || healer->busy || !shared_leads(healer->shared))
		return;
	healer->pager.published = healer->shared->published;
	healer->pager.now_ms = shared_time_ms(healer->shared);
	pager_notify(&healer->pager, healer->config->healing.notify, state);
	replan_watch_obstacles(healer, state);
	if (!healer_propose_message(healer, state) &&
	    !advance_plans(healer, state))
		plan_next_fault(healer, state);
	if (!healer->busy)
		reopen_escalated(healer, state);
}
