/* Dispatches the steps of plans, and records their start and result. */
#include <inttypes.h>
#include <string.h>

#include "core/heal/healer_parts.h"
#include "core/heal/hooks.h"
#include "core/heal/regression.h"
#include "core/plan/precondition.h"
#include "core/plan/simulate.h"
#include "lib/str.h"
#include "replica/model_name.h"
#include "rules/absence.h"
#include "rules/kind.h"
#include "rules/strategy.h"

#define STRANGE_MS	2000
/* Time for the routers to avoid a node, and for it to report a last request. */
#define SUSPEND_DELAY_MS 4000

/* Return the message's position in the queue, or heard_count if absent. */
static size_t
find_queued(const struct healer *healer, const struct effector_message *message)
{
	size_t i;

	for (i = 0; i < healer->heard_count; i++)
		if (effector_message_same(&healer->heard[i], message) &&
		    healer->heard[i].type == message->type)
			break;
	return i;
}

/*
 * A node may only report on its own steps.  Messages about unknown attempts,
 * which can follow a restore, are rate-limited: each takes an entry to reject,
 * so many of them would delay all plans.
 */
static bool
should_drop(struct healer *healer, const char *node,
    const struct effector_message *message)
{
	const struct cluster_state *state = shared_current(healer->shared);
	const struct row_step *step = state == NULL ? NULL :
	    state_step(state, message->plan, message->step);

	if (step != NULL && strcmp(step->node, node) != 0)
		return true;
	if (step != NULL && step->attempt == message->attempt &&
	    step->token == message->token)
		return false;
	if (healer->now_ms < healer->strange_ms)
		return true;
	healer->strange_ms = healer->now_ms + STRANGE_MS;
	return false;
}

void
healer_receive(struct healer *healer, const char *node,
    const struct effector_message *message)
{
	struct effector_message *said;

	/*
	 * The message can be dropped safely, because the effector resends it to
	 * whichever node is then the leader.
	 */
	if (!shared_leads(healer->shared) ||
	    healer->heard_count == HEALER_HEARD_MAX ||
	    find_queued(healer, message) < healer->heard_count ||
	    should_drop(healer, node, message))
		return;
	said = &healer->heard[healer->heard_count++];
	*said = *message;
	str_set(said->node, sizeof(said->node), node);
	/*
	 * Do not recurse: a step on the leader's own node can be declined from
	 * within healer_run().
	 */
	if (message->code == PRECONDITION_FAILED)
		healer->calls.look_soon(healer->calls.context);
	else
		healer_run(healer, healer->now_ms);
}

/* Remove a message, preserving the order in which the others are answered. */
static void
dequeue_message(struct healer *healer, const struct effector_message *message)
{
	size_t i = find_queued(healer, message);

	if (i == healer->heard_count)
		return;
	healer->heard_count--;
	memmove(&healer->heard[i], &healer->heard[i + 1],
	    (healer->heard_count - i) * sizeof(*message));
}

void
healer_send(const struct healer *healer, const struct effector_message *message)
{
	healer->calls.send(healer->calls.context, message->node, message);
}

/* Add the step's precondition, for the target node to evaluate. */
static void
add_precondition(const struct healer *healer, const struct row_plan *plan,
    const struct row_step *step, struct effector_message *message)
{
	message->code = precondition_of(shared_current(healer->shared), plan,
	    step);
	if (message->code == PRECONDITION_NONE ||
	    !precondition_needs_proof(plan->class))
		return;
	if (step->operation == OPERATION_MODEL_UNLOAD)
		str_set(message->text, sizeof(message->text), step->operand);
	else
		str_set(message->text, sizeof(message->text), plan->device);
}

bool
healer_withdraw(struct healer *healer, const struct row_plan *plan,
    const char *why)
{
	struct entry entry = { .kind = ENTRY_PLAN_ROLLBACK };

	(void)entry_add_number(&entry, ARGUMENT_ID, plan->id);
	(void)entry_add_text(&entry, ARGUMENT_REASON,
	    why[0] != '\0' ? why : "the node declined the step");
	(void)entry_add_number(&entry, ARGUMENT_END_CODE, PLAN_END_WITHDRAWN);
	healer_propose(healer, &entry);
	return true;
}

/*
 * Withdraw the plan if a node has declined its step.  Ignore the message if the
 * step has already begun, because it then refers to a duplicate dispatch.
 */
static bool
handle_declined(struct healer *healer, const struct cluster_state *state)
{
	const struct effector_message message = healer->heard[0];
	const struct row_plan *plan = state_plan(state, message.plan);
	const struct row_step *step = state_step(state, message.plan,
	    message.step);

	dequeue_message(healer, &message);
	return step != NULL && plan->state == PLAN_STATE_RUNNING &&
	    step->state == STEP_STATE_DISPATCHED &&
	    step->token == message.token &&
	    healer_withdraw(healer, plan, message.text);
}

void
healer_send_result(struct healer *healer, const struct rules_result *result)
{
	struct effector_message message = healer->asking;
	enum effector_message_type type = message.type;

	healer->asks = false;
	dequeue_message(healer, &message);
	/*
	 * Let the effector ask again if the outcome is unknown, or needs new
	 * measurements.  A refusal uses up the step's token, and ends the plan.
	 */
	if (result->reply >= 5000 || result->reply == REPLY_STALE_FACTS)
		return;
	if (type == EFFECTOR_BEGIN)
		message.type = reply_is_done(result->reply) ?
		    EFFECTOR_BEGUN : EFFECTOR_REFUSED;
	else
		message.type = EFFECTOR_ACK;
	healer_send(healer, &message);
}

/* Return why a step must not be dispatched any more, or NULL. */
static const char *
why_obsolete(struct healer *healer, const struct cluster_state *state,
    const struct row_plan *plan, const struct row_step *step,
    const struct entry *entry)
{
	enum precondition precondition = precondition_of(state, plan, step);
	const char *changed;

	if (plan->state != PLAN_STATE_RUNNING)
		return NULL;
	changed = replan_why_changed(healer, state, plan);
	if (changed != NULL)
		return changed;
	if (entry_fact(entry, FACT_FAULT_GONE, NULL) != NULL &&
	    (precondition == PRECONDITION_HUNG ||
	    precondition == PRECONDITION_STALLED ||
	    precondition == PRECONDITION_DOWN ||
	    precondition_needs_dead(precondition)))
		return "the backend has recovered";
	if (step->operation == OPERATION_NODE_SUSPEND &&
	    (entry_fact(entry, FACT_FAULT_GONE, NULL) != NULL ||
	    state_node(state, step->node) == NULL ||
	    state_node(state, step->node)->member == MEMBER_VOTER ||
	    service_is_awaited(healer->queues, step->node, NULL)))
		return "the node is needed again";
	/* Do not wait for capacity, because the plan holds locks meanwhile. */
	if (step->operation == OPERATION_DRAIN && obstacle_find(state, plan,
	    entry, shared_time_ms(healer->shared), healer->text) ==
	    GUARD_MIN_READY)
		return healer->text;
	return NULL;
}

static void
propose_step_entry(struct healer *healer, enum entry_kind kind,
    const struct row_plan *plan, const struct row_step *step)
{
	const struct cluster_state *state = shared_current(healer->shared);
	struct entry entry = { .kind = (uint16_t)kind };
	const char *why;

	(void)entry_add_number(&entry, ARGUMENT_ID, plan->id);
	(void)entry_add_number(&entry, ARGUMENT_STEP, step->n);
	if (kind == ENTRY_STEP_BEGIN) {
		(void)entry_add_number(&entry, ARGUMENT_ATTEMPT, step->attempt);
		(void)entry_add_number(&entry, ARGUMENT_TOKEN, step->token);
	}
	healer_add_facts(healer, state, plan, &entry);
	why = kind != ENTRY_STEP_DISPATCH ? NULL :
	    why_obsolete(healer, state, plan, step, &entry);
	if (why != NULL)
		(void)healer_withdraw(healer, plan, why);
	else
		healer_propose(healer, &entry);
}

bool
healer_propose_message(struct healer *healer, const struct cluster_state *state)
{
	const struct effector_message *message;
	const struct row_plan *plan;
	struct entry entry = { .kind = ENTRY_STEP_RESULT };

	while (healer->heard_count > 0 &&
	    healer->heard[0].type == EFFECTOR_RESULT &&
	    healer->heard[0].code == PRECONDITION_FAILED)
		if (handle_declined(healer, state))
			return true;
	if (healer->heard_count == 0)
		return false;
	healer->asking = healer->heard[0];
	message = &healer->asking;
	plan = state_plan(state, message->plan);
	if (message->type == EFFECTOR_BEGIN)
		entry.kind = ENTRY_STEP_BEGIN;
	(void)entry_add_number(&entry, ARGUMENT_ID, message->plan);
	(void)entry_add_number(&entry, ARGUMENT_STEP, message->step);
	(void)entry_add_number(&entry, ARGUMENT_ATTEMPT, message->attempt);
	(void)entry_add_number(&entry, ARGUMENT_TOKEN, message->token);
	if (message->type == EFFECTOR_BEGIN && plan != NULL)
		healer_add_facts(healer, state, plan, &entry);
	if (message->type != EFFECTOR_BEGIN) {
		(void)entry_add_number(&entry, ARGUMENT_CODE, message->code);
		(void)entry_add_text(&entry, ARGUMENT_TEXT, message->text);
		/* A hook has its figures in the text. */
		if (message->measurements[0] != '\0')
			(void)entry_add_text(&entry, ARGUMENT_MEASUREMENTS,
			    message->measurements);
	}
	if (message->type == EFFECTOR_PROBED)
		(void)entry_add_number(&entry, ARGUMENT_PROBED, 1);
	healer->asks = true;
	healer_propose(healer, &entry);
	return true;
}

/* Check whether a restart ends by loading the model that the plan repairs. */
static bool
reloads_faulty_model(const struct row_plan *plan, const struct row_step *step)
{
	const char *last = strrchr(step->operand, ' ');

	return (step->operation == OPERATION_BACKEND_RESTART ||
	    step->operation == OPERATION_SETTINGS_RESTORE) &&
	    plan->class != 0 && plan->device[0] != '\0' &&
	    model_name_same(last != NULL ? last + 1 : step->operand,
	    plan->device);
}

static void
send_step(struct healer *healer, const struct row_plan *plan,
    const struct row_step *step, enum effector_message_type type)
{
	struct effector_message message = { .type = type, .plan = plan->id,
		.step = step->n, .attempt = step->attempt,
		.token = step->token, .timeout_ms = step->timeout_ms };
	const struct operation *operation = operation_find(step->operation);

	if (operation == NULL || operation->by != BY_EFFECTOR ||
	    !healer_claim_attempt(healer->sent, 64 * plan->id + step->n,
	    healer->now_ms, type == EFFECTOR_PROBE ? 5 * HEALER_SEND_MS :
	    HEALER_SEND_MS))
		return;
	str_set(message.op, sizeof(message.op), operation->name);
	memcpy(message.node, step->node, sizeof(message.node));
	memcpy(message.target, step->target, sizeof(message.target));
	message.input = step_get_input(step);
	/* Every pull but an operator's "model pull" is a copy. */
	if (step->operation == OPERATION_MODEL_PULL &&
	    (plan->fault != plan->id || step->phase == STEP_PHASE_CAPACITY))
		message.input.flags |= STEP_PEER;
	if (reloads_faulty_model(plan, step))
		message.input.flags |= STEP_NEEDS_LAST;
	/* At FEATURE_PREVIOUS, only the plan's terms have this digest. */
	if (step->operation == OPERATION_DISK_CLEAN && step->number == 0)
		message.input.number = measurements_decode(
		    plan->measurements).value[MEASUREMENT_FILES];
	if (type == EFFECTOR_DISPATCH)
		add_precondition(healer, plan, step, &message);
	healer_send(healer, &message);
}

/* Propose the result of the step's latest attempt. */
static void
propose_measured(struct healer *healer, const struct row_step *step,
    int64_t code, const char *text, const char *measurements)
{
	struct entry entry = { .kind = ENTRY_STEP_RESULT };

	(void)entry_add_number(&entry, ARGUMENT_ID, step->plan);
	(void)entry_add_number(&entry, ARGUMENT_STEP, step->n);
	(void)entry_add_number(&entry, ARGUMENT_ATTEMPT, step->attempt);
	(void)entry_add_number(&entry, ARGUMENT_TOKEN, step->token);
	(void)entry_add_number(&entry, ARGUMENT_CODE, code);
	(void)entry_add_text(&entry, ARGUMENT_TEXT, text);
	(void)entry_add_text(&entry, ARGUMENT_MEASUREMENTS, measurements);
	if (step->state == STEP_STATE_UNKNOWN)
		(void)entry_add_number(&entry, ARGUMENT_PROBED, 1);
	healer_propose(healer, &entry);
}

static void
propose_result(struct healer *healer, const struct row_step *step, int64_t code,
    const char *text)
{
	propose_measured(healer, step, code, text, "");
}

static bool
withdraw_late(struct healer *healer, const struct row_plan *plan,
    const struct row_step *step)
{
	str_fmt(healer->text, sizeof(healer->text), "%s still has requests "
	    "in flight after %" PRId64 " s", step->target,
	    step->timeout_ms / 1000);
	return healer_withdraw(healer, plan, healer->text);
}

/* Act on the end of a step's drain.  Returns true if an entry was proposed. */
static bool
follow_drain(struct healer *healer, const struct cluster_state *state,
    const struct row_plan *plan, const struct row_step *step)
{
	const struct row_node *node = state_node(state, step->target);
	bool ours = node != NULL && node->drain_index == step->token;

	if (step->operation != OPERATION_DRAIN ||
	    step->state != STEP_STATE_RUNNING)
		return false;
	/* On rollback, complete the step so that it can be undone. */
	if (plan->state == PLAN_STATE_ROLLING_BACK)
		propose_result(healer, step, STEP_CODE_DONE, "stopped waiting");
	else if (!ours)
		(void)healer_withdraw(healer, plan,
		    "an operator changed the drain");
	else if (node->drain == DRAIN_DONE)
		propose_result(healer, step, STEP_CODE_DONE,
		    "no requests in flight");
	else
		return node->drain != DRAIN_RUNNING &&
		    withdraw_late(healer, plan, step);
	return true;
}

/* Run a step that belongs to the leader's core.  A new leader continues it. */
static bool
run_core_step(struct healer *healer, const struct cluster_state *state,
    const struct row_plan *plan, const struct row_step *step)
{
	const struct operation *operation = operation_find(step->operation);
	const struct leader_hooks *hooks = hooks_get(plan->strategy);
	struct measurements figures = { .version = "" };
	char encoded[MEASUREMENTS_BYTES];
	int code;

	if (operation == NULL || operation->by != BY_CORE ||
	    !step_is_open(step->state) || !healer_claim_attempt(healer->sent,
	    64 * plan->id + step->n, healer->now_ms, HEALER_SEND_MS))
		return false;
	if (step->state == STEP_STATE_DISPATCHED) {
		propose_step_entry(healer, ENTRY_STEP_BEGIN, plan, step);
		return true;
	}
	if (step->operation == OPERATION_BACKEND_SETTLE && step->undo_of == 0 &&
	    plan->state == PLAN_STATE_ROLLING_BACK) {
		propose_result(healer, step, STEP_CODE_REFUSED,
		    "stopped waiting");
		return true;
	}
	str_fmt(healer->text, sizeof(healer->text),
	    "the leader cannot carry out this step");
	if (step->operation == OPERATION_DRILL_OBSERVE)
		code = drill_observe(healer, state, plan, step, &figures);
	else if (hooks->run_step != NULL)
		code = hooks->run_step(healer, state, plan, step);
	else
		code = healer->calls.carry_out == NULL ? STEP_CODE_REFUSED :
		    healer->calls.carry_out(healer->calls.context, step,
		    healer->text);
	if (code < 0)
		return false;
	if (step->operation == OPERATION_BACKEND_SETTLE &&
	    code != STEP_CODE_DONE && plan->state == PLAN_STATE_RUNNING)
		return healer_withdraw(healer, plan, healer->text);
	if (step->operation == OPERATION_ROLLOUT_CHECK)
		regression_add_counters(healer, state, plan, &figures);
	propose_measured(healer, step, code, healer->text,
	    measurements_encode(&figures, encoded));
	return true;
}

/* Return the delay after this many failures, or 0 if not configured. */
static int64_t
backoff_ms(const struct config *config, int64_t failures)
{
	int64_t most_ms = (int64_t)config->recovery.maximum_backoff_ms;
	int64_t wait_ms = (int64_t)config->recovery.initial_backoff_ms;

	while (--failures > 0 && wait_ms < most_ms)
		wait_ms *= 2;
	return wait_ms < most_ms ? wait_ms : most_ms;
}

/*
 * Return true while a retry must wait.  The delay starts when this node sees
 * the failure.  An attempt that never began does not count as a failure.
 */
static bool
is_backing_off(struct healer *healer, const struct row_plan *plan,
    const struct row_step *step)
{
	int64_t wait_ms = step->begin_ms == 0 ? 0 :
	    backoff_ms(healer->config, step->attempt);
	int64_t try = 1024 * (64 * plan->id + step->n) + step->attempt;
	const struct healer_try *seen;

	if (wait_ms == 0)
		return false;
	seen = healer_find_attempt(healer->failed, try);
	if (seen != NULL)
		return healer->now_ms - seen->at_ms < wait_ms;
	return healer_claim_attempt(healer->failed, try, healer->now_ms, 0);
}

/* End a measurement of a rollout's peer if that peer's node is down. */
static bool
skip_lost_peer(struct healer *healer, const struct cluster_state *state,
    const struct row_plan *plan, const struct row_step *step)
{
	const struct row_node *node;

	if (step->operation != OPERATION_MODEL_BENCH ||
	    !step_is_open(step->state) || strcmp(step->node, plan->node) == 0)
		return false;
	node = state_node(state, step->node);
	if (node != NULL && node->state != NODE_DOWN)
		return false;
	if (step->state == STEP_STATE_DISPATCHED)
		propose_step_entry(healer, ENTRY_STEP_BEGIN, plan, step);
	else
		propose_result(healer, step, STEP_CODE_DONE, PLAN_LOST);
	return true;
}

/*
 * Return whether the step belongs to a rollback without a time limit, and its
 * node is down.  Each dispatch uses an attempt number, and a week of them would
 * exceed the limit of ARGUMENT_ATTEMPT, so that the step could never begin.
 */
static bool
awaits_node(const struct cluster_state *state, const struct row_plan *plan,
    const struct row_step *step)
{
	const struct row_node *node = state_node(state, step->node);

	return plan->state == PLAN_STATE_ROLLING_BACK &&
	    strategy_has(plan->strategy, TRAIT_MUST_UNDO) &&
	    operation_find(step->operation)->by == BY_EFFECTOR &&
	    node != NULL && node->state == NODE_DOWN;
}

/* Advance one step.  Returns true if an entry was proposed. */
static bool
advance_step(struct healer *healer, const struct cluster_state *state,
    const struct row_plan *plan, const struct row_step *step)
{
	int64_t now_ms = shared_time_ms(healer->shared);
	bool suspends = step->operation == OPERATION_NODE_SUSPEND;

	if (suspends && step->state == STEP_STATE_RUNNING &&
	    absence_is_asleep(state_node(state, step->node))) {
		/* The effector cannot report until the machine resumes. */
		propose_result(healer, step, STEP_CODE_DONE,
		    "the node has stopped responding");
		return true;
	}
	if (step->state == STEP_STATE_READY) {
		if (suspends && now_ms - plan->start_ms < SUSPEND_DELAY_MS)
			return false;
		if (awaits_node(state, plan, step))
			return false;
		/* A guard may block the dispatch, so limit the retry rate. */
		if (is_backing_off(healer, plan, step) || !healer_claim_attempt(
		    healer->tries, 64 * plan->id + step->n, healer->now_ms,
		    HEALER_START_MS))
			return false;
		propose_step_entry(healer, ENTRY_STEP_DISPATCH, plan, step);
		return true;
	}
	if (follow_drain(healer, state, plan, step) ||
	    run_core_step(healer, state, plan, step))
		return true;
	if (step_is_open(step->state) && now_ms > step->deadline_ms) {
		propose_step_entry(healer, ENTRY_STEP_DUE, plan, step);
		return true;
	}
	if (skip_lost_peer(healer, state, plan, step))
		return true;
	if (step->state == STEP_STATE_DISPATCHED)
		send_step(healer, plan, step, EFFECTOR_DISPATCH);
	else if (step->state == STEP_STATE_UNKNOWN)
		send_step(healer, plan, step, EFFECTOR_PROBE);
	return false;
}

bool
healer_advance_steps(struct healer *healer, const struct cluster_state *state,
    const struct row_plan *plan)
{
	const struct row_step *step;
	int64_t n;

	for (n = 0; (step = state_step(state, plan->id, n)) != NULL; n++)
		if (advance_step(healer, state, plan, step))
			return true;
	return false;
}
