/* The entries about faults, plans and steps; see history.h. */
#include <stdio.h>
#include <stdlib.h>

#include "detect/fault.h"
#include "rules/fault.h"
#include "rules/plan.h"
#include "rules/strategy.h"
#include "tests/unit/rules/history.h"

#define TIMEOUT_MS	20000

struct outline_step {
	enum step_phase		phase;
	enum operation_number	operation;
	int			after;		/* mask of prerequisites */
	int			undo_of;
};

#define STEP(PHASE, OPERATION, after)					\
	{ STEP_PHASE_##PHASE, OPERATION_##OPERATION, after, 0 }
#define UNDO(OPERATION, step)						\
	{ STEP_PHASE_RESTORE, OPERATION_##OPERATION, 0, (step) + 1 }

/* The steps of each strategy, similar to those that the planner chooses. */
static const struct outline_step outlines[][7] = {
	[STRATEGY_WATCH] = { STEP(ACT, WATCH, 0) },
	[STRATEGY_LIMIT_LOWER] = { STEP(ACT, LIMIT_LOWER, 0),
	    UNDO(LIMIT_RESTORE, 0) },
	[STRATEGY_BACKEND_RESTART] = { STEP(ISOLATE, QUARANTINE, 0),
	    STEP(ACT, BACKEND_RESTART, 1), STEP(RESTORE, RELEASE, 2),
	    UNDO(RELEASE, 0) },
	[STRATEGY_MODEL_UNLOAD] = { STEP(ACT, MODEL_UNLOAD, 0),
	    UNDO(MODEL_LOAD, 0) },
	[STRATEGY_MODEL_LOAD] = { STEP(ACT, MODEL_LOAD, 0),
	    UNDO(MODEL_UNLOAD, 0) },
	[STRATEGY_UNLOAD_RESTART] = { STEP(ACT, MODEL_UNLOAD, 0),
	    STEP(ACT, BACKEND_RESTART, 0), STEP(RESTORE, MODEL_LOAD, 3) },
	[STRATEGY_QUARANTINE] = { STEP(ISOLATE, QUARANTINE, 0),
	    UNDO(RELEASE, 0) },
	[STRATEGY_DRAIN] = { STEP(ISOLATE, DRAIN, 0), UNDO(UNDRAIN, 0) },
	[STRATEGY_CONF_ROLLBACK] = { STEP(ACT, CONF_ROLLBACK, 0) },
	[STRATEGY_DISK_CLEAN] = { STEP(ACT, DISK_CLEAN, 0) },
	[STRATEGY_NODE_REBOOT] = { STEP(ROLES, LEADER_TRANSFER, 0),
	    STEP(ISOLATE, DRAIN, 1), STEP(ACT, NODE_REBOOT, 2),
	    STEP(RESTORE, UNDRAIN, 4), UNDO(UNDRAIN, 1) },
	[STRATEGY_NODE_FENCE] = { STEP(ACT, NODE_FENCE, 0) },
	[STRATEGY_FAILOVER] = { STEP(CAPACITY, MODEL_LOAD, 0),
	    UNDO(MODEL_UNLOAD, 0) },
	[STRATEGY_REPLICA_REPAIR] = { STEP(ACT, REPLICA_REPAIR, 0) },
	[STRATEGY_MODEL_PULL] = { STEP(ACT, MODEL_PULL, 0) },
	[STRATEGY_TUNE] = { STEP(ISOLATE, QUARANTINE, 0),
	    STEP(ACT, TUNE_TRY, 1), STEP(VERIFY, RELEASE, 2), UNDO(RELEASE, 0),
	    UNDO(TUNE_UNDO, 1), UNDO(QUARANTINE, 2) },
	[STRATEGY_NODE_SUSPEND] = { STEP(ACT, NODE_SUSPEND, 0) },
	[STRATEGY_BENCH] = { STEP(ACT, MODEL_BENCH, 0) },
	[STRATEGY_ROLLOUT] = { STEP(ACT, BACKEND_UPGRADE, 0),
	    STEP(VERIFY, ROLLOUT_CHECK, 1), UNDO(BACKEND_DOWNGRADE, 0) },
	[STRATEGY_DRILL_KILL] = { STEP(ACT, DRILL_INJECT, 0),
	    UNDO(DRILL_END, 0) },
	[STRATEGY_DRILL_OBSERVE] = { STEP(ACT, DRILL_OBSERVE, 0),
	    STEP(RESTORE, DRILL_END, 1) },
	[STRATEGY_BACKEND_RECOVER] = { STEP(ACT, REQUEST_CANCEL, 0),
	    STEP(ACT, REPAIR_CHECK, 1), STEP(ACT, MODEL_UNLOAD, 2),
	    STEP(ACT, REPAIR_CHECK, 4), STEP(ACT, BACKEND_RESTART, 8),
	    UNDO(MODEL_LOAD, 2) },
	[STRATEGY_SETTINGS_RESTORE] = { STEP(ACT, SETTINGS_RESTORE, 0),
	    UNDO(SETTINGS_UNDO, 0) },
};

static const char *
backend_of(const char *node)
{
	char *text = reserve_text();

	snprintf(text, sizeof(history.texts[0]), "%s/%s", node,
	    ONE_TEXT_OF("a", "a", "a", "b"));
	return text;
}

static int64_t
draw_class(void)
{
	if (history.theme == THEME_BATCHES && !one_in(12))
		return FAULT_BACKEND_CRASH;
	if (history.theme == THEME_FINDINGS)
		return ONE_OF(FAULT_PREDICTED_DISK_FULL, FAULT_DISK_FULL,
		    FAULT_PREDICTED_NODE_MEM, FAULT_GPU_XID, FAULT_NODE_DOWN);
	return ONE_OF(FAULT_BACKEND_STUCK, FAULT_BACKEND_STUCK,
	    FAULT_BACKEND_STUCK, FAULT_BACKEND_CRASH, FAULT_BACKEND_BADOUTPUT,
	    FAULT_REQUESTS_FAILING, FAULT_PLACEMENT_IDLE);
}

static void
add_fault_text(void)
{
	add_text(ARGUMENT_TEXT, one_in(12) ?
	    text_of_length(ONE_OF(256, 257, 704, 705)) :
	    ONE_TEXT_OF("", "4 % left", "no output; not repaired: no hook"));
	if (uses_typed())
		add_text(ARGUMENT_REPAIR_NOTE, ONE_TEXT_OF("", "on hold"));
}

void
report_fault(void)
{
	const struct row_fault *known = draw_row(ROW_TABLE_FAULT, 6);
	const char *node;

	set_kind(ENTRY_FAULT_SEEN);
	if (known != NULL && one_in(2)) {
		add_target(known->target);
		add_text(ARGUMENT_NODE, known->node);
		add_text(ARGUMENT_DEVICE, known->device);
		add_number(ARGUMENT_CLASS, known->class);
	} else if (history.theme == THEME_FINDINGS) {
		add_target(ONE_TEXT_OF("n0", "n1"));
		add_text(ARGUMENT_NODE, history.entry.targets[0]);
		add_text(ARGUMENT_DEVICE, ONE_TEXT_OF("", "", "state"));
		add_number(ARGUMENT_CLASS, one_in(20) ? 0 : draw_class());
	} else {
		node = draw_node();
		add_target(backend_of(node));
		add_text(ARGUMENT_NODE, node);
		add_text(ARGUMENT_DEVICE, ONE_TEXT_OF("", "", "", "large"));
		add_number(ARGUMENT_CLASS, draw_class());
	}
	add_number(ARGUMENT_SEVERITY, one_in(9) ? 4 : 3);
	add_number(ARGUMENT_CONFIDENCE_PPM, ONE_OF(600000, 1000000));
	add_number(ARGUMENT_MEASURED_MILLI, ONE_OF(0, 10, 900, 1000, 1500,
	    3000));
	add_number(ARGUMENT_THRESHOLD_MILLI, ONE_OF(0, 500, 1000, 1000, 1000,
	    2000, 9000));
	add_number(ARGUMENT_AGE_MS, one_in(30) ? now_ms :
	    ONE_OF(0, 3000, 3000, 10000));
	add_fault_text();
}

void
change_fault(void)
{
	const struct row_fault *fault = draw_row(ROW_TABLE_FAULT, 8);
	enum entry_kind kind = ONE_OF(ENTRY_FAULT_CLEAR, ENTRY_FAULT_CLEAR,
	    ENTRY_FAULT_CLEAR, ENTRY_FAULT_CLOSE, ENTRY_FAULT_ESCALATE,
	    ENTRY_FAULT_REOPEN, ENTRY_FAULT_ACKNOWLEDGE);

	if (history.theme == THEME_FINDINGS && one_in(3))
		kind = one_in(6) ? ENTRY_FAULT_RIGHT : ENTRY_FAULT_WRONG;
	if (fault != NULL && kind == ENTRY_FAULT_CLOSE)
		approach(fault->end_ms + FAULT_QUIET_MS);
	set_kind(kind);
	add_number(ARGUMENT_ID, fault == NULL || one_in(30) ? 0 : fault->id);
	if (kind == ENTRY_FAULT_WRONG)
		add_text(ARGUMENT_REASON, "a backup ran");
	else if (kind == ENTRY_FAULT_CLEAR || kind == ENTRY_FAULT_ESCALATE ||
	    kind == ENTRY_FAULT_REOPEN)
		add_fault_text();
}

static void
add_steps(int64_t strategy, const char *node, const char *target)
{
	const struct outline_step *outline = outlines[strategy];
	struct row_step steps[ARRAY_SIZE(outlines[0])], *step;
	char *text = reserve_text();
	bool spreads = one_in(16);
	size_t count;

	for (count = 0; outline->operation != OPERATION_NONE; outline++) {
		step = &steps[count];
		*step = (struct row_step){ .n = (int64_t)count++,
		    .phase = outline->phase, .operation = outline->operation,
		    .after = outline->after, .undo_of = outline->undo_of,
		    .timeout_ms = TIMEOUT_MS, .tries = ONE_OF(1, 2) };
		snprintf(step->node, sizeof(step->node), "%s",
		    spreads && count == 2 ? "n2" : node);
		snprintf(step->target, sizeof(step->target), "%s",
		    step->operation == OPERATION_DRAIN ||
		    step->operation == OPERATION_UNDRAIN ? node : target);
		if (step->operation == OPERATION_CONF_ROLLBACK)
			step_set_input(step, "collect.period", 0, 0);
		else if (step->operation == OPERATION_MODEL_UNLOAD)
			step_set_input(step, "large", draw_below(2), 0);
	}
	if (plan_text_write(steps, count, 0, text,
	    sizeof(history.texts[0])) != 0)
		abort();
	add_number(ARGUMENT_STRATEGY, one_in(60) ? 0 : strategy);
	add_text(ARGUMENT_STEPS, one_in(60) ? "0 5 watch" : text);
	add_text(ARGUMENT_REASON, "it should help");
}

static int64_t
draw_remedy(void)
{
	if (history.theme == THEME_BATCHES && !one_in(8))
		return one_in(4) ? STRATEGY_SETTINGS_RESTORE :
		    STRATEGY_BACKEND_RESTART;
	if (history.theme == THEME_FINDINGS)
		return ONE_OF(STRATEGY_WATCH, STRATEGY_DISK_CLEAN);
	if (history.theme == THEME_ROLLBACKS)
		return ONE_OF(STRATEGY_MODEL_LOAD, STRATEGY_MODEL_LOAD,
		    STRATEGY_MODEL_UNLOAD, STRATEGY_FAILOVER, STRATEGY_TUNE,
		    STRATEGY_QUARANTINE, STRATEGY_QUARANTINE, STRATEGY_DRAIN,
		    STRATEGY_SETTINGS_RESTORE, STRATEGY_BACKEND_RESTART);
	return ONE_OF(STRATEGY_WATCH, STRATEGY_WATCH, STRATEGY_LIMIT_LOWER,
	    STRATEGY_BACKEND_RESTART, STRATEGY_BACKEND_RESTART,
	    STRATEGY_MODEL_UNLOAD, STRATEGY_UNLOAD_RESTART, STRATEGY_QUARANTINE,
	    STRATEGY_DRAIN, STRATEGY_CONF_ROLLBACK, STRATEGY_DISK_CLEAN,
	    STRATEGY_NODE_REBOOT, STRATEGY_NODE_FENCE, STRATEGY_REPLICA_REPAIR,
	    STRATEGY_MODEL_PULL, STRATEGY_TUNE, STRATEGY_NODE_SUSPEND,
	    STRATEGY_BACKEND_RECOVER, STRATEGY_BACKEND_RECOVER);
}

void
propose_plan(void)
{
	const struct row_fault *fault = draw_row(ROW_TABLE_FAULT, 8);

	if (fault == NULL) {
		report_fault();
		return;
	}
	for (int i = 0; i < 3 && fault->state != FAULT_STATE_OPEN; i++)
		fault = draw_row(ROW_TABLE_FAULT, 12);
	set_kind(ENTRY_PLAN_PROPOSE);
	add_number(ARGUMENT_FAULT, one_in(40) ? 0 : fault->id);
	add_number(ARGUMENT_REVISION, fault->revision + one_in(30));
	add_steps(draw_remedy(), fault->node, fault->target);
	add_number(ARGUMENT_MODE, ONE_OF(PLAN_MODE_AUTO, PLAN_MODE_AUTO,
	    PLAN_MODE_AUTO, PLAN_MODE_VETO, PLAN_MODE_MANUAL, PLAN_MODE_TWO));
	add_number(ARGUMENT_RISK, 10);
	add_number(ARGUMENT_COST_SLOT_S, ONE_OF(0, 20, 300));
	add_number(ARGUMENT_WAIT_MS, 10000);
	add_text(ARGUMENT_POLICY, ONE_TEXT_OF("", "nightly"));
	add_text(ARGUMENT_WHY, "{\"risk\":{\"base\":10}}");
	if (uses_typed())
		add_text(ARGUMENT_MEASUREMENTS, "risk_base=12");
}

static void
add_series(void)
{
	const struct row_plan *previous = draw_row(ROW_TABLE_PLAN, 3);

	if (previous != NULL && one_in(2))
		add_number(ARGUMENT_ID, previous->id);
	if (history.entry.kind == ENTRY_DRILL)
		return;
	if (!uses_typed()) {
		add_text(ARGUMENT_WHY, "{\"series\":{\"rest\":[\"n2/a\"],"
		    "\"id\":7,\"model\":\"large\",\"version\":\"2\"}}");
		return;
	}
	add_number(ARGUMENT_SERIES_ID, 7);
	add_text(ARGUMENT_SERIES_MODEL, "large");
	add_text(ARGUMENT_SERIES_VERSION, "2");
	add_text(ARGUMENT_SERIES_REST, ONE_TEXT_OF("", "n2/a", "n2/a n3/a"));
}

void
request_plan(void)
{
	static const struct {
		enum entry_kind		kind;
		enum strategy_number	strategy;
	} requests[] = {
		{ ENTRY_BACKEND_RESTART, STRATEGY_BACKEND_RESTART },
		{ ENTRY_MODEL_LOAD, STRATEGY_MODEL_LOAD },
		{ ENTRY_MODEL_COPY, STRATEGY_MODEL_LOAD },
		{ ENTRY_MODEL_UNLOAD, STRATEGY_MODEL_UNLOAD },
		{ ENTRY_MODEL_PULL, STRATEGY_MODEL_PULL },
		{ ENTRY_BENCH, STRATEGY_BENCH },
		{ ENTRY_ROLLOUT, STRATEGY_ROLLOUT },
		{ ENTRY_DRILL, STRATEGY_DRILL_KILL },
		{ ENTRY_DRILL, STRATEGY_DRILL_OBSERVE },
	};
	int64_t i = draw_below(ARRAY_SIZE(requests));
	const char *node = draw_node();

	set_kind(requests[i].kind);
	add_target(one_in(12) ? node : backend_of(node));
	add_text(ARGUMENT_NODE, node);
	add_text(ARGUMENT_DEVICE, "large");
	add_steps(requests[i].strategy, node, history.entry.targets[0]);
	if (one_in(5))
		add_text(ARGUMENT_TYPED, one_in(5) ? "yes" :
		    history.entry.targets[0]);
	if (requests[i].kind >= ENTRY_BENCH)
		add_series();
	add_fact(FACT_READY_AFTER, "large", !one_in(6));
	add_fact(FACT_TARGET_SLOTS, "large", 1);
}

/* Add a fact that is usually harmless, and otherwise marginal or missing. */
static void
add_measurement(enum entry_fact_number number, const char *subject,
    int64_t harmless, int64_t marginal)
{
	if (!one_in(30))
		add_fact(number, subject, one_in(9) ? marginal : harmless);
}

static void
add_guard_facts(void)
{
	add_measurement(FACT_EVIDENCE_AGE, "", 1000, 30000 + draw_below(2));
	add_measurement(FACT_STATE_ROOM, "", 900, 63 + draw_below(2));
	add_measurement(FACT_SLOTS_NEEDED, "large", 1, 2);
	add_measurement(FACT_READY_AFTER, "large", 1, 0);
	add_measurement(FACT_TARGET_SLOTS, "large", 1, 0);
	add_measurement(FACT_TARGET_SLOTS, "", 1, 0);
	add_measurement(FACT_VOTERS_AFTER, "", 2, 1);
	add_measurement(FACT_MAJORITY, "", 2, 3);
	add_measurement(FACT_LEADS, "", 0, 1);
	add_measurement(FACT_FAULT_GONE, "", 0, 1);
	add_measurement(FACT_SERVER_DEAD, "", history.theme == THEME_BATCHES,
	    history.theme != THEME_BATCHES);
	if (one_in(2))
		add_fact(FACT_ARMS_SEED, "", 200);
}

/* Move the clock to the end of a period for which a guard blocks plans. */
static void
approach_guard_limit(const struct row_plan *plan)
{
	const struct row_plan *other = draw_row(ROW_TABLE_PLAN, 6);
	const struct row_fault *fault = draw_row(ROW_TABLE_FAULT, 6);
	const struct row_node *node = draw_row(ROW_TABLE_NODE, 30);
	const struct row_pace *pace = draw_row(ROW_TABLE_PACE, 3);

	switch (plan->blocked_by) {
	case GUARD_ATTEMPTS:
		approach(other->start_ms + HOUR_MS);
		break;
	case GUARD_BATCH_STOP:
		approach(other->end_ms + 30000);
		break;
	case GUARD_BATCH_WAIT:
		approach(other->start_ms + 120000);
		break;
	case GUARD_BUDGET:
		approach(other->end_ms + ONE_OF(10000, 11000));
		break;
	case GUARD_PACE:
		approach(pace == NULL ? 0 : pace->ready_ms);
		break;
	case GUARD_STORM:
		approach(fault->open_ms + 30000);
		break;
	case GUARD_VANISHED:
		approach(node->state_ms + 60000);
		break;
	default:
		break;
	}
}

static void
add_decision(const struct row_plan *plan)
{
	switch (history.entry.kind) {
	case ENTRY_PLAN_APPROVE:
		add_text(ARGUMENT_PLAN_HASH, one_in(16) ? "00" : plan->hash);
		if (one_in(9))
			add_number(ARGUMENT_REVISION, 1);
		if (!one_in(9))
			add_fact(FACT_APPROVAL_MODE, "strict", draw_below(5));
		break;
	case ENTRY_PLAN_START:
		add_text(ARGUMENT_TEXT, "G2 budget: another plan is running");
		if (uses_typed())
			add_number(ARGUMENT_GUARD, GUARD_BUDGET);
		break;
	case ENTRY_PLAN_VERDICT:
		add_number(ARGUMENT_VERDICT, one_in(3) ? draw_below(5) :
		    PLAN_VERDICT_HELPED);
		add_text(ARGUMENT_TEXT, ONE_TEXT_OF("", "it responds"));
		break;
	case ENTRY_PLAN_DUE:
		break;
	default:
		add_text(ARGUMENT_REASON, "not now");
	}
}

static void
act_on_plan(enum entry_kind kind, const struct row_plan *plan)
{
	if (kind == ENTRY_PLAN_DUE)
		approach(plan->state == PLAN_STATE_APPROVED ?
		    plan->decided_ms + PLAN_DECIDE_MS :
		    plan->veto_until_ms != 0 ? plan->veto_until_ms :
		    plan->decide_by_ms);
	else if (kind == ENTRY_PLAN_START && one_in(2))
		approach_guard_limit(plan);
	set_kind(kind);
	add_number(ARGUMENT_ID, one_in(60) ? 0 : plan->id);
	add_decision(plan);
	add_guard_facts();
}

static void
add_result(const struct row_step *step)
{
	add_number(ARGUMENT_CODE, !one_in(4) ? STEP_CODE_DONE :
	    ONE_OF(STEP_CODE_NOT_NOW, STEP_CODE_REFUSED, STEP_CODE_UNKNOWN));
	add_number(ARGUMENT_PROBED,
	    (step->state == STEP_STATE_UNKNOWN) != one_in(20));
	add_text(ARGUMENT_TEXT, one_in(9) ? text_of_length(ONE_OF(0, 256,
	    257)) : "avoided after 1.5 s, detected after 3.0 s");
	if (uses_typed())
		add_text(ARGUMENT_MEASUREMENTS, "detected=3000");
}

static void
act_on_step(enum entry_kind kind, const struct row_step *step)
{
	if (kind == ENTRY_STEP_DUE && one_in(6))
		approach(state_plan(rows, step->plan)->start_ms +
		    PLAN_DECIDE_MS);
	else if (kind == ENTRY_STEP_DUE || one_in(30))
		approach(step->deadline_ms);
	else if (kind == ENTRY_STEP_RESULT && one_in(12))
		approach(step->begin_ms + step->timeout_ms);
	set_kind(kind);
	add_number(ARGUMENT_ID, step->plan);
	add_number(ARGUMENT_STEP, step->n + one_in(30));
	if (kind == ENTRY_STEP_BEGIN || kind == ENTRY_STEP_RESULT) {
		add_number(ARGUMENT_ATTEMPT, step->attempt + one_in(40));
		add_number(ARGUMENT_TOKEN, step->token + one_in(40));
	}
	if (kind == ENTRY_STEP_RESULT)
		add_result(step);
	add_guard_facts();
}

/* Return a step that is ready or in progress, or NULL. */
static const struct row_step *
draw_pending_step(const struct row_plan *plan)
{
	const struct row_step *step, *found = NULL;
	int64_t count = 0;

	for (int64_t n = 0; (step = state_step(rows, plan->id, n)) != NULL; n++)
		if ((step->state == STEP_STATE_READY ||
		    step_is_open(step->state)) && one_in(++count))
			found = step;
	return found;
}

/* Return a plan that has yet to finish, and prefer one that is not blocked. */
static const struct row_plan *
draw_pending_plan(void)
{
	const struct row_plan *plan, *found = NULL;
	int64_t total = 0, weight;

	STATE_EACH(plan, rows, PLAN) {
		if (!plan_is_live(plan->state) && plan->kept == 0 &&
		    plan->blocked_by == 0)
			continue;
		weight = plan->blocked_by == 0 ? 6 : 1;
		total += weight;
		if (draw_below(total) < weight)
			found = plan;
	}
	return found;
}

static enum entry_kind
next_for_step(const struct row_step *step)
{
	if (step->state == STEP_STATE_READY)
		return ENTRY_STEP_DISPATCH;
	if (now_ms > step->deadline_ms || one_in(20))
		return ENTRY_STEP_DUE;
	return step->state == STEP_STATE_DISPATCHED && !one_in(12) ?
	    ENTRY_STEP_BEGIN : ENTRY_STEP_RESULT;
}

static enum entry_kind
next_for_plan(const struct row_plan *plan)
{
	if (plan->kept != 0)
		return ENTRY_PLAN_RELEASE;
	if (plan->state == PLAN_STATE_VERIFYING)
		return ENTRY_PLAN_VERDICT;
	if (plan->state == PLAN_STATE_PROPOSED)
		return plan->veto_until_ms != 0 || one_in(30) ? ENTRY_PLAN_DUE :
		    one_in(8) ? ENTRY_PLAN_SUPERSEDE : ENTRY_PLAN_APPROVE;
	if (plan->blocked_by == GUARD_BATCH_STOP && one_in(3))
		return ENTRY_PLAN_APPROVE;
	return plan->blocked_by != 0 && one_in(8) ? ENTRY_PLAN_REJECT :
	    ENTRY_PLAN_START;
}

void
advance_plan(void)
{
	const struct row_plan *plan = draw_pending_plan();
	const struct row_step *step;

	if (plan == NULL && history.theme == THEME_OPERATOR_PLANS)
		request_plan();
	else if (plan == NULL && one_in(2))
		report_fault();
	else if (plan == NULL)
		propose_plan();
	else if ((step = draw_pending_step(plan)) != NULL)
		act_on_step(next_for_step(step), step);
	else
		act_on_plan(next_for_plan(plan), plan);
}

/* Send an entry regardless of the plan's state.  An approval may be a retry. */
void
disturb_plan(void)
{
	const struct row_plan *plan = draw_row(ROW_TABLE_PLAN, 4);
	const struct row_step *step = draw_row(ROW_TABLE_STEP, 8);

	if (plan == NULL)
		propose_plan();
	else if (one_in(4))
		act_on_step(ONE_OF(ENTRY_STEP_DISPATCH, ENTRY_STEP_BEGIN,
		    ENTRY_STEP_RESULT, ENTRY_STEP_DUE), step);
	else if (plan->state == PLAN_STATE_FAILED ||
	    plan->state == PLAN_STATE_ROLLED_BACK)
		act_on_plan(ENTRY_PLAN_APPROVE, plan);
	else
		act_on_plan(ONE_OF(ENTRY_PLAN_APPROVE, ENTRY_PLAN_REJECT,
		    ENTRY_PLAN_RELEASE, ENTRY_PLAN_START, ENTRY_PLAN_VERDICT,
		    ENTRY_PLAN_DUE, ENTRY_PLAN_SUPERSEDE), plan);
}

static void
add_plan_name(const struct row_plan *plan)
{
	char *id = reserve_text();

	snprintf(id, sizeof(history.texts[0]), "P%d", (int)plan->id);
	add_text(ARGUMENT_TYPED, ONE_TEXT_OF(plan->target, id, id + 1, "yes"));
}

void
roll_back_plan(void)
{
	const struct row_plan *plan = draw_row(ROW_TABLE_PLAN, 6);

	if (plan == NULL) {
		propose_plan();
		return;
	}
	for (int i = 0; i < 2 && plan->state != PLAN_STATE_SUCCEEDED; i++)
		plan = draw_row(ROW_TABLE_PLAN, 12);
	act_on_plan(ENTRY_PLAN_ROLLBACK, plan);
	if (one_in(5)) {
		as_system(&history.entry);
		if (uses_typed())
			add_number(ARGUMENT_END_CODE, PLAN_END_WITHDRAWN);
	} else if (one_in(4)) {
		add_plan_name(plan);
	}
}
