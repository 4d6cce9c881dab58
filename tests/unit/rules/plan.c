/* Tests of the plan state machine: approval, execution and rollback. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "detect/fault.h"
#include "rules/fault.h"
#include "rules/guard.h"
#include "rules/plan.h"
#include "rules/plan_work.h"
#include "rules/strategy.h"
#include "tests/unit/rules/generate.h"
#include "tests/unit/rules/level.h"
#include "tests/unit/suite.h"

#define STEPS							\
	"0 4 quarantine n1 n1/a - 1000 2 0 0;"			\
	"1 5 backend.restart n1 n1/a - 1000 2 1 0;"		\
	"2 7 release n1 n1/a - 1000 2 3 0;"			\
	"3 7 release n1 n1/a - 1000 2 0 1"

static struct cluster_state *state;
static struct changes changes;
static int64_t now_ms, requests, id;

static void
new_entry(struct entry *entry, enum entry_kind kind)
{
	static char request[32];

	snprintf(request, sizeof(request), "q%lld", (long long)++requests);
	begin_entry(entry, kind, request);
	entry->cluster_ms = now_ms;
}

/* The state transitions that the tests have exercised. */
static bool plan_seen[16][16], step_seen[16][16];

static void
note_edges(void)
{
	const struct row_plan *plan_before, *plan_after;
	const struct row_step *step_before, *step_after;
	size_t i;

	for (i = 0; i < changes.count; i++) {
		plan_after = changes.list[i].row;
		step_after = changes.list[i].row;
		if (!changes.list[i].put)
			continue;
		if (changes.list[i].table == ROW_TABLE_PLAN) {
			plan_before = state_plan(state, plan_after->id);
			plan_seen[plan_before == NULL ? 0 : plan_before->state]
			    [plan_after->state] = true;
		}
		if (changes.list[i].table != ROW_TABLE_STEP)
			continue;
		step_before = state_step(state, step_after->plan,
		    step_after->n);
		if (step_before != NULL)
			step_seen[step_before->state][step_after->state] = true;
	}
}

static int
apply(const struct entry *entry)
{
	static struct made made;
	int reply;

	make_entry(entry, &made);
	CU_ASSERT_EQUAL_FATAL(rules_apply(state,
	    state_meta(state)->applied_index + 1, 1, &made.entry, &changes),
	    0);
	reply = changes.result.reply;
	note_edges();
	CU_ASSERT_EQUAL_FATAL(rules_commit(state, &changes), 0);
	return reply;
}

static void
see(const char *target)
{
	struct entry entry;

	new_entry(&entry, ENTRY_FAULT_SEEN);
	as_system(&entry);
	entry_add_target(&entry, target);
	entry_add_number(&entry, ARGUMENT_CLASS, FAULT_BACKEND_CRASH);
	entry_add_text(&entry, ARGUMENT_NODE, "n1");
	entry_add_number(&entry, ARGUMENT_SEVERITY, 3);
	entry_add_number(&entry, ARGUMENT_CONFIDENCE_PPM, 990000);
	CU_ASSERT_EQUAL(apply(&entry), REPLY_OK);
}

static const struct row_fault *
fault(void)
{
	return state_at(state, ROW_TABLE_FAULT, 0);
}

static const struct row_plan *
plan(void)
{
	return state_plan(state, id);
}

/* Start with one open fault. */
static void
begin(void)
{
	state_drop(state);
	state = state_new();
	CU_ASSERT_PTR_NOT_NULL_FATAL(state);
	now_ms = 1000;
	see("n1/a");
	now_ms += 5000;
	see("n1/a");
	CU_ASSERT_EQUAL_FATAL(fault()->state, FAULT_STATE_OPEN);
}

static int
propose_steps(enum plan_mode mode, const char *steps)
{
	struct entry entry;
	int reply;

	new_entry(&entry, ENTRY_PLAN_PROPOSE);
	as_system(&entry);
	entry_add_number(&entry, ARGUMENT_FAULT, fault()->id);
	entry_add_number(&entry, ARGUMENT_REVISION, fault()->revision);
	entry_add_number(&entry, ARGUMENT_STRATEGY,
	    STRATEGY_BACKEND_RESTART);
	entry_add_text(&entry, ARGUMENT_STEPS, steps);
	entry_add_number(&entry, ARGUMENT_MODE, mode);
	entry_add_number(&entry, ARGUMENT_RISK, 16);
	entry_add_number(&entry, ARGUMENT_WAIT_MS, 2000);
	entry_add_text(&entry, ARGUMENT_REASON, "start it again");
	reply = apply(&entry);
	if (reply == REPLY_OK)
		id = state_meta(state)->applied_index;
	return reply;
}

static int
propose(enum plan_mode mode)
{
	return propose_steps(mode, STEPS);
}

static int
approve_as(enum role role, const char *who, const char *hash)
{
	struct entry entry;

	new_entry(&entry, ENTRY_PLAN_APPROVE);
	entry.caller.name = who;
	entry.caller.role = (uint8_t)role;
	entry_add_number(&entry, ARGUMENT_ID, id);
	entry_add_text(&entry, ARGUMENT_PLAN_HASH, hash);
	return apply(&entry);
}

static int
approve(const char *who, const char *hash)
{
	return approve_as(ROLE_OPERATOR, who, hash);
}

static int
act(enum entry_kind kind, const char *reason)
{
	struct entry entry;

	new_entry(&entry, kind);
	entry_add_number(&entry, ARGUMENT_ID, id);
	if (reason != NULL)
		entry_add_text(&entry, ARGUMENT_REASON, reason);
	return apply(&entry);
}

static int
as_leader(enum entry_kind kind, int64_t age_ms)
{
	struct entry entry;

	new_entry(&entry, kind);
	as_system(&entry);
	entry_add_number(&entry, ARGUMENT_ID, id);
	entry_add_fact(&entry, FACT_EVIDENCE_AGE, "", age_ms);
	return apply(&entry);
}

static int
verdict(enum plan_verdict said)
{
	struct entry entry;

	new_entry(&entry, ENTRY_PLAN_VERDICT);
	as_system(&entry);
	entry_add_number(&entry, ARGUMENT_ID, id);
	entry_add_number(&entry, ARGUMENT_VERDICT, said);
	return apply(&entry);
}

static int
step(enum entry_kind kind, int64_t n, int64_t code)
{
	const struct row_step *row = state_step(state, id, n);
	struct entry entry;

	new_entry(&entry, kind);
	as_system(&entry);
	entry_add_number(&entry, ARGUMENT_ID, id);
	entry_add_number(&entry, ARGUMENT_STEP, n);
	if (kind == ENTRY_STEP_BEGIN || kind == ENTRY_STEP_RESULT) {
		entry_add_number(&entry, ARGUMENT_ATTEMPT, row->attempt);
		entry_add_number(&entry, ARGUMENT_TOKEN, row->token);
	}
	if (kind == ENTRY_STEP_RESULT)
		entry_add_number(&entry, ARGUMENT_CODE, code);
	if (code == STEP_CODE_UNKNOWN)
		entry_add_text(&entry, ARGUMENT_TEXT, "timed out");
	return apply(&entry);
}

/* Run the plan until its restart step has ended with the given code. */
static void
run_to_result(int64_t code)
{
	CU_ASSERT_EQUAL(as_leader(ENTRY_PLAN_START, 0), REPLY_OK);
	CU_ASSERT_EQUAL_FATAL(plan()->state, PLAN_STATE_RUNNING);
	CU_ASSERT_EQUAL(step(ENTRY_STEP_DISPATCH, 0, 0), REPLY_OK);
	CU_ASSERT_EQUAL(step(ENTRY_STEP_DISPATCH, 1, 0), REPLY_OK);
	CU_ASSERT_EQUAL(step(ENTRY_STEP_BEGIN, 1, 0), REPLY_OK);
	CU_ASSERT_EQUAL(step(ENTRY_STEP_RESULT, 1, code), REPLY_OK);
}

static void
approval_applies_to_reviewed_plan(void)
{
	begin();
	CU_ASSERT_EQUAL(propose(PLAN_MODE_MANUAL), REPLY_OK);
	CU_ASSERT_EQUAL(fault()->state, FAULT_STATE_PLANNED);
	CU_ASSERT_EQUAL(propose(PLAN_MODE_MANUAL), REPLY_PLANNED);
	CU_ASSERT_EQUAL(approve("alice", "00"), REPLY_PLAN_CHANGED);
	CU_ASSERT_EQUAL(plan()->state, PLAN_STATE_PROPOSED);
	CU_ASSERT_EQUAL(approve("alice", plan()->hash), REPLY_OK);
	CU_ASSERT_EQUAL(plan()->state, PLAN_STATE_APPROVED);
	CU_ASSERT_STRING_EQUAL(plan()->decided_by, "alice");
	CU_ASSERT_EQUAL(approve("bob", plan()->hash), REPLY_PLAN_STATE);
}

static void
two_approvals_need_two_different_users(void)
{
	begin();
	CU_ASSERT_EQUAL(propose(PLAN_MODE_TWO), REPLY_OK);
	CU_ASSERT_EQUAL(approve("alice", plan()->hash), REPLY_OK);
	CU_ASSERT_EQUAL(plan()->state, PLAN_STATE_PROPOSED);
	CU_ASSERT_EQUAL(approve("alice", plan()->hash),
	    REPLY_APPROVED_ALREADY);
	CU_ASSERT_EQUAL(approve("bob", plan()->hash), REPLY_OK);
	CU_ASSERT_EQUAL(plan()->state, PLAN_STATE_APPROVED);
}

static void
rolling_back_admin_setting_needs_admin(void)
{
	begin();
	set_level(state, FEATURE_SEATS);
	CU_ASSERT_EQUAL(propose_steps(PLAN_MODE_MANUAL, "0 4 conf.rollback "
	    "n1 n1/a cluster.voters 1000 1 0 0"), REPLY_OK);
	CU_ASSERT_EQUAL(approve("bob", plan()->hash), REPLY_ROLE);
	CU_ASSERT_EQUAL(plan()->state, PLAN_STATE_PROPOSED);
	CU_ASSERT_EQUAL(approve_as(ROLE_ADMIN, "alice", plan()->hash),
	    REPLY_OK);
	CU_ASSERT_EQUAL(plan()->state, PLAN_STATE_APPROVED);
}

static void
plan_waits_for_veto_period(void)
{
	begin();
	CU_ASSERT_EQUAL(propose(PLAN_MODE_VETO), REPLY_OK);
	CU_ASSERT_EQUAL(as_leader(ENTRY_PLAN_DUE, 0), REPLY_NOT_DUE);
	now_ms += 2000;
	CU_ASSERT_EQUAL(as_leader(ENTRY_PLAN_DUE, 0), REPLY_OK);
	CU_ASSERT_EQUAL(plan()->state, PLAN_STATE_APPROVED);
	CU_ASSERT_STRING_EQUAL(plan()->decided_by, "policy/default");
	/* An approved plan can still be rejected before it starts. */
	CU_ASSERT_EQUAL(act(ENTRY_PLAN_REJECT, "not on a Friday"), REPLY_OK);
	CU_ASSERT_EQUAL(plan()->state, PLAN_STATE_REJECTED);
	CU_ASSERT_EQUAL(fault()->state, FAULT_STATE_OPEN);
	CU_ASSERT_STRING_EQUAL(plan()->end_reason, "not on a Friday");
}

static void
undecided_plan_expires(void)
{
	begin();
	CU_ASSERT_EQUAL(propose(PLAN_MODE_MANUAL), REPLY_OK);
	now_ms += PLAN_DECIDE_MS;
	CU_ASSERT_EQUAL(as_leader(ENTRY_PLAN_DUE, 0), REPLY_OK);
	CU_ASSERT_EQUAL(plan()->state, PLAN_STATE_EXPIRED);
	CU_ASSERT_EQUAL(fault()->state, FAULT_STATE_OPEN);
}

static void
successful_plan_releases_locks(void)
{
	begin();
	CU_ASSERT_EQUAL(propose(PLAN_MODE_AUTO), REPLY_OK);
	CU_ASSERT_EQUAL(plan()->state, PLAN_STATE_APPROVED);
	run_to_result(STEP_CODE_DONE);
	CU_ASSERT_EQUAL(plan()->state, PLAN_STATE_VERIFYING);
	CU_ASSERT_EQUAL(fault()->state, FAULT_STATE_VERIFYING);
	CU_ASSERT_PTR_NOT_NULL(state_curb(state, "n1/a"));
	CU_ASSERT_PTR_NOT_NULL(state_lock_on(state, "node/n1"));
	CU_ASSERT_EQUAL(verdict(PLAN_VERDICT_HELPED), REPLY_OK);
	CU_ASSERT_EQUAL(plan()->state, PLAN_STATE_VERIFYING);
	CU_ASSERT_EQUAL(step(ENTRY_STEP_DISPATCH, 2, 0), REPLY_OK);
	CU_ASSERT_EQUAL(plan()->state, PLAN_STATE_SUCCEEDED);
	CU_ASSERT_EQUAL(fault()->state, FAULT_STATE_RESOLVED);
	CU_ASSERT_PTR_NULL(state_curb(state, "n1/a"));
	CU_ASSERT_EQUAL(state_count(state, ROW_TABLE_LOCK), 0);
	CU_ASSERT_EQUAL(state_arm(state, FAULT_BACKEND_CRASH,
	    STRATEGY_BACKEND_RESTART)->helped, 1);
	CU_ASSERT_EQUAL(state_pace(state, "class", "backend.crash")->width,
	    2);
}

/*
 * If the fault clears during a plan, the remaining disruptive steps are
 * skipped.
 */
static void
disruptive_steps_skipped_once_fault_clears(void)
{
	struct entry entry;

	begin();
	CU_ASSERT_EQUAL(propose(PLAN_MODE_AUTO), REPLY_OK);
	CU_ASSERT_EQUAL(as_leader(ENTRY_PLAN_START, 0), REPLY_OK);
	CU_ASSERT_EQUAL(step(ENTRY_STEP_DISPATCH, 0, 0), REPLY_OK);
	CU_ASSERT_PTR_NOT_NULL(state_curb(state, "n1/a"));
	new_entry(&entry, ENTRY_STEP_DISPATCH);
	as_system(&entry);
	entry_add_number(&entry, ARGUMENT_ID, id);
	entry_add_number(&entry, ARGUMENT_STEP, 1);
	entry_add_fact(&entry, FACT_FAULT_GONE, "", 1);
	CU_ASSERT_EQUAL(apply(&entry), REPLY_OK);
	CU_ASSERT_EQUAL(state_step(state, id, 1)->state,
	    STEP_STATE_CANCELLED);
	CU_ASSERT_EQUAL(state_step(state, id, 1)->begin_ms, 0);
	CU_ASSERT_EQUAL_FATAL(plan()->state, PLAN_STATE_VERIFYING);
	/* The quarantine is released, and the strategy gets no credit. */
	CU_ASSERT_EQUAL(verdict(PLAN_VERDICT_HELPED), REPLY_OK);
	CU_ASSERT_EQUAL(step(ENTRY_STEP_DISPATCH, 2, 0), REPLY_OK);
	CU_ASSERT_EQUAL(plan()->state, PLAN_STATE_SUCCEEDED);
	CU_ASSERT_EQUAL(fault()->state, FAULT_STATE_RESOLVED);
	CU_ASSERT_PTR_NULL(state_curb(state, "n1/a"));
	CU_ASSERT_EQUAL(state_arm(state, FAULT_BACKEND_CRASH,
	    STRATEGY_BACKEND_RESTART)->helped, 0);
	CU_ASSERT_EQUAL(state_arm(state, FAULT_BACKEND_CRASH,
	    STRATEGY_WATCH)->helped, 1);
}

static void
cluster_settings_locked_while_plan_runs(void)
{
	struct entry entry;

	begin();
	CU_ASSERT_EQUAL(propose(PLAN_MODE_AUTO), REPLY_OK);
	CU_ASSERT_EQUAL(as_leader(ENTRY_PLAN_START, 0), REPLY_OK);
	new_entry(&entry, ENTRY_CONFIG_SET);
	entry.caller.role = ROLE_ADMIN;
	entry_add_target(&entry, "collect.interval");
	entry_add_text(&entry, ARGUMENT_VALUE, "5s");
	entry_add_text(&entry, ARGUMENT_REASON, "see more of it");
	CU_ASSERT_EQUAL(apply(&entry), REPLY_GUARDED);
	CU_ASSERT_EQUAL(changes.result.have, id);
	CU_ASSERT_EQUAL(act(ENTRY_PLAN_ROLLBACK, "let me change that"),
	    REPLY_OK);
	while (plan_is_acting(plan()->state))
		CU_ASSERT_EQUAL_FATAL(step(ENTRY_STEP_DISPATCH, 3, 0),
		    REPLY_OK);
	new_entry(&entry, ENTRY_CONFIG_SET);
	entry.caller.role = ROLE_ADMIN;
	entry_add_target(&entry, "collect.interval");
	entry_add_text(&entry, ARGUMENT_VALUE, "5s");
	entry_add_text(&entry, ARGUMENT_REASON, "see more of it");
	CU_ASSERT_EQUAL(apply(&entry), REPLY_OK);
}

static void
successful_plan_can_be_rolled_back(void)
{
	begin();
	CU_ASSERT_EQUAL(propose(PLAN_MODE_AUTO), REPLY_OK);
	run_to_result(STEP_CODE_DONE);
	CU_ASSERT_EQUAL(verdict(PLAN_VERDICT_HELPED), REPLY_OK);
	CU_ASSERT_EQUAL(step(ENTRY_STEP_DISPATCH, 2, 0), REPLY_OK);
	CU_ASSERT_EQUAL_FATAL(plan()->state, PLAN_STATE_SUCCEEDED);
	CU_ASSERT_EQUAL(act(ENTRY_PLAN_ROLLBACK, "x"), REPLY_NO_REASON);
	CU_ASSERT_EQUAL(act(ENTRY_PLAN_ROLLBACK, "second thoughts"),
	    REPLY_OK);
	CU_ASSERT_EQUAL(plan()->state, PLAN_STATE_ROLLING_BACK);
	CU_ASSERT_PTR_NOT_NULL(state_lock_on(state, "node/n1"));
	CU_ASSERT_EQUAL(step(ENTRY_STEP_DISPATCH, 3, 0), REPLY_OK);
	CU_ASSERT_EQUAL(plan()->state, PLAN_STATE_ROLLED_BACK);
	CU_ASSERT_EQUAL(state_count(state, ROW_TABLE_LOCK), 0);
	CU_ASSERT_EQUAL(act(ENTRY_PLAN_RELEASE, "nothing is left"),
	    REPLY_PLAN_STATE);
}

static void
ineffective_plan_undone(void)
{
	begin();
	CU_ASSERT_EQUAL(propose(PLAN_MODE_AUTO), REPLY_OK);
	run_to_result(STEP_CODE_DONE);
	CU_ASSERT_EQUAL(verdict(PLAN_VERDICT_NO_EFFECT), REPLY_OK);
	CU_ASSERT_EQUAL(plan()->state, PLAN_STATE_ROLLING_BACK);
	CU_ASSERT_EQUAL(step(ENTRY_STEP_DISPATCH, 3, 0), REPLY_OK);
	CU_ASSERT_EQUAL(plan()->state, PLAN_STATE_ROLLED_BACK);
	CU_ASSERT_EQUAL(fault()->state, FAULT_STATE_OPEN);
	CU_ASSERT_PTR_NULL(state_curb(state, "n1/a"));
	CU_ASSERT_TRUE(state_pace(state, "class",
	    "backend.crash")->ready_ms > now_ms);
}

static void
a_step_that_is_refused_ends_the_plan(void)
{
	begin();
	CU_ASSERT_EQUAL(propose(PLAN_MODE_AUTO), REPLY_OK);
	run_to_result(STEP_CODE_REFUSED);
	CU_ASSERT_EQUAL(plan()->state, PLAN_STATE_ROLLING_BACK);
	CU_ASSERT_EQUAL(state_step(state, id, 2)->state,
	    STEP_STATE_CANCELLED);
}

static void
messages_of_another_attempt_stale(void)
{
	begin();
	CU_ASSERT_EQUAL(propose(PLAN_MODE_AUTO), REPLY_OK);
	CU_ASSERT_EQUAL(as_leader(ENTRY_PLAN_START, 0), REPLY_OK);
	CU_ASSERT_EQUAL(step(ENTRY_STEP_DISPATCH, 0, 0), REPLY_OK);
	/* A step cannot begin before it has been dispatched. */
	CU_ASSERT_EQUAL(step(ENTRY_STEP_BEGIN, 1, 0), REPLY_STEP_STATE);
	CU_ASSERT_EQUAL(step(ENTRY_STEP_DISPATCH, 1, 0), REPLY_OK);
	/* A step that was not claimed in time cannot have had any effect. */
	now_ms += STEP_CLAIM_MS + 1;
	CU_ASSERT_EQUAL(step(ENTRY_STEP_BEGIN, 1, 0), REPLY_STEP_STATE);
	CU_ASSERT_EQUAL(step(ENTRY_STEP_DUE, 1, 0), REPLY_OK);
	CU_ASSERT_EQUAL(state_step(state, id, 1)->state, STEP_STATE_READY);
	CU_ASSERT_EQUAL(step(ENTRY_STEP_DISPATCH, 1, 0), REPLY_OK);
	CU_ASSERT_EQUAL(state_step(state, id, 1)->attempt, 2);
}

static void
plan_cancelled_before_start_has_no_effect(void)
{
	begin();
	CU_ASSERT_EQUAL(propose(PLAN_MODE_AUTO), REPLY_OK);
	CU_ASSERT_EQUAL(as_leader(ENTRY_PLAN_START, 0), REPLY_OK);
	CU_ASSERT_EQUAL(act(ENTRY_PLAN_ROLLBACK, "the wrong one"), REPLY_OK);
	CU_ASSERT_EQUAL(plan()->state, PLAN_STATE_SUPERSEDED);
	CU_ASSERT_EQUAL(step(ENTRY_STEP_DISPATCH, 0, 0), REPLY_STEP_STATE);
}

static void
fault_that_clears_itself_needs_no_plan(void)
{
	struct entry entry;

	begin();
	CU_ASSERT_EQUAL(propose(PLAN_MODE_MANUAL), REPLY_OK);
	new_entry(&entry, ENTRY_FAULT_CLEAR);
	as_system(&entry);
	entry_add_number(&entry, ARGUMENT_ID, fault()->id);
	CU_ASSERT_EQUAL(apply(&entry), REPLY_OK);
	CU_ASSERT_EQUAL(plan()->state, PLAN_STATE_SUPERSEDED);
	CU_ASSERT_EQUAL(fault()->state, FAULT_STATE_CLEARED);
	CU_ASSERT_EQUAL(state_arm(state, FAULT_BACKEND_CRASH,
	    STRATEGY_WATCH)->helped, 1);
}

static void
guards_block_and_release_plan(void)
{
	struct entry entry;

	begin();
	CU_ASSERT_EQUAL(propose(PLAN_MODE_AUTO), REPLY_OK);
	CU_ASSERT_EQUAL(as_leader(ENTRY_PLAN_START, 40000), REPLY_OK);
	CU_ASSERT_EQUAL(plan()->state, PLAN_STATE_APPROVED);
	CU_ASSERT_EQUAL(plan()->blocked_by, GUARD_FRESH);
	new_entry(&entry, ENTRY_HOLD_PUT);
	entry_add_target(&entry, "n1");
	entry_add_text(&entry, ARGUMENT_REASON, "I work on it");
	entry_add_number(&entry, ARGUMENT_HOLD_KIND, HOLD_PAUSE);
	entry_add_number(&entry, ARGUMENT_UNTIL_MS, now_ms + 1000);
	CU_ASSERT_EQUAL(apply(&entry), REPLY_OK);
	CU_ASSERT_EQUAL(as_leader(ENTRY_PLAN_START, 0), REPLY_OK);
	CU_ASSERT_EQUAL(plan()->blocked_by, GUARD_HOLD);
	now_ms += 1001;
	CU_ASSERT_EQUAL(as_leader(ENTRY_PLAN_START, 0), REPLY_OK);
	CU_ASSERT_EQUAL(plan()->state, PLAN_STATE_RUNNING);
	CU_ASSERT_EQUAL(plan()->blocked_by, GUARD_NONE);
}

static struct guard_result
ask_slots(int64_t after, int64_t needed, int64_t target)
{
	struct entry entry;
	struct row_step steps[PLAN_STEPS_MAX];
	size_t count;

	new_entry(&entry, ENTRY_PLAN_START);
	entry_add_fact(&entry, FACT_SLOTS_NEEDED, "llama3", needed);
	entry_add_fact(&entry, FACT_READY_AFTER, "llama3", after);
	entry_add_fact(&entry, FACT_TARGET_SLOTS, "llama3", target);
	CU_ASSERT_EQUAL(plan_text_read(STEPS, 0, steps, &count), 0);
	return guard_ask_one(&(struct guard_case){ .state = state,
		.entry = &entry, .plan = plan(), .steps = steps,
		.count = count, .now_ms = now_ms }, GUARD_MIN_READY);
}

static void
backend_that_serves_nothing_may_be_repaired(void)
{
	begin();
	CU_ASSERT_EQUAL(propose(PLAN_MODE_MANUAL), REPLY_OK);
	CU_ASSERT_EQUAL(ask_slots(3, 2, 1).guard, GUARD_NONE);
	CU_ASSERT_EQUAL(ask_slots(1, 2, 1).guard, GUARD_MIN_READY);
	CU_ASSERT_EQUAL(ask_slots(1, 2, 1).have, 1);
	CU_ASSERT_EQUAL(ask_slots(1, 2, 1).need, 2);
	CU_ASSERT_EQUAL(ask_slots(1, 2, 0).guard, GUARD_NONE);
}

static void
steps_have_one_canonical_encoding(void)
{
	static const char *const wrong[] = {
		"", "0", "0 5 watch n1 n1 - 1000 1 0",
		"1 5 watch n1 n1 - 1 1 0 0",
		"0 5 dance n1 n1 - 1000 1 0 0", "0 9 watch n1 n1 - 1 1 0 0",
		"0 5 watch n1 n1 - 1000 1 1 0", "0 5 watch n1 n1 - 1000 0 0 0",
		"0 5 watch n1  n1 - 1000 1 0 0", "00 5 watch n1 n1 - 1 1 0 0",
		"0 5 watch n1 n1 %zz 1000 1 0 0", "0 5 watch n1 n1 - 1 1 0 0;",
		"0 5 watch n1 n1 %41 1000 1 0 0", "0 5 watch - n1 - 1 1 0 0",
	};
	struct row_step steps[PLAN_STEPS_MAX];
	char text[PLAN_TEXT_MAX + 1];
	size_t count, i;

	CU_ASSERT_EQUAL_FATAL(plan_text_read(
	    "0 5 disk.clean n1 n1 /a%20b%3B%25 1000 1 0 0", 0, steps, &count),
	    0);
	CU_ASSERT_STRING_EQUAL(steps[0].argument, "/a b;%");
	CU_ASSERT_EQUAL(plan_text_write(steps, count, 0, text, sizeof(text)),
	    0);
	CU_ASSERT_STRING_EQUAL(text,
	    "0 5 disk.clean n1 n1 /a%20b%3B%25 1000 1 0 0");
	CU_ASSERT_NOT_EQUAL(plan_text_write(steps, count, 0, text, 20), 0);
	for (i = 0; i < sizeof(wrong) / sizeof(wrong[0]); i++)
		CU_ASSERT_NOT_EQUAL(plan_text_read(wrong[i], 0, steps, &count),
		    0);
}

static void
run_log(uint64_t seed)
{
	static struct made made;
	struct log_maker log = { .random = { seed }, .plans = true };
	int n;

	state_drop(state);
	state = state_new();
	log.state = state;
	for (n = 0; n < 1000; n++) {
		log_next(&log, &made);
		CU_ASSERT_EQUAL_FATAL(rules_apply(state, log.index, 1,
		    &made.entry, &changes), 0);
		note_edges();
		CU_ASSERT_EQUAL_FATAL(rules_commit(state, &changes), 0);
	}
}

static void
every_transition_reached(void)
{
	uint64_t seed;

	for (seed = 1; seed <= 500; seed++)
		run_log(seed);
#define PLAN_EDGE(FROM, EVENT, TO)					\
	if (!plan_seen[PLAN_STATE_##FROM][PLAN_STATE_##TO])	\
		printf("plan %s -> %s ", #FROM, #TO);			\
	CU_ASSERT_TRUE(							\
	    plan_seen[PLAN_STATE_##FROM][PLAN_STATE_##TO]);
#include <drover/tables/plan_edges.def>
#undef PLAN_EDGE
#define STEP_EDGE(FROM, EVENT, TO)					\
	if (!step_seen[STEP_STATE_##FROM][STEP_STATE_##TO])	\
		printf("step %s -> %s ", #FROM, #TO);			\
	CU_ASSERT_TRUE(							\
	    step_seen[STEP_STATE_##FROM][STEP_STATE_##TO]);
#include <drover/tables/step_edges.def>
#undef STEP_EDGE
}

static int
ask(int64_t ready_after, const char *typed)
{
	struct entry entry;
	int reply;

	new_entry(&entry, ENTRY_BACKEND_RESTART);
	entry.caller.name = "alice";
	entry_add_target(&entry, "n1/a");
	entry_add_text(&entry, ARGUMENT_NODE, "n1");
	entry_add_text(&entry, ARGUMENT_REASON, "new weights");
	entry_add_number(&entry, ARGUMENT_STRATEGY,
	    STRATEGY_BACKEND_RESTART);
	entry_add_text(&entry, ARGUMENT_STEPS, STEPS);
	if (typed != NULL)
		entry_add_text(&entry, ARGUMENT_TYPED, typed);
	entry_add_fact(&entry, FACT_SLOTS_NEEDED, "m", 4);
	entry_add_fact(&entry, FACT_READY_AFTER, "m", ready_after);
	entry_add_fact(&entry, FACT_TARGET_SLOTS, "m", 2);
	reply = apply(&entry);
	if (reply == REPLY_ACCEPTED)
		id = state_meta(state)->applied_index;
	return reply;
}

/*
 * An operator's plan is approved at once, and does not affect the statistics.
 */
static void
requested_plan_needs_no_fault(void)
{
	begin();
	state_set_meta(state, &(struct state_meta){ .feature_level = 9,
	    .applied_index = state_meta(state)->applied_index });
	CU_ASSERT_EQUAL(ask(2, NULL), REPLY_LEVEL_TOO_LOW);
	state_set_meta(state, &(struct state_meta){
	    .feature_level = FEATURE_NEWEST,
	    .applied_index = state_meta(state)->applied_index });
	CU_ASSERT_EQUAL(ask(0, NULL), REPLY_LAST_COPY);
	CU_ASSERT_EQUAL(ask(0, "n1"), REPLY_NOT_TYPED);
	CU_ASSERT_EQUAL(ask(0, "n1/a"), REPLY_ACCEPTED);
	CU_ASSERT_EQUAL(plan()->state, PLAN_STATE_APPROVED);
	CU_ASSERT_STRING_EQUAL(plan()->decided_by, "alice");
	CU_ASSERT_EQUAL(ask(2, NULL), REPLY_PLANNED);
	/* It runs although fewer slots remain than the model needs. */
	run_to_result(0);
	CU_ASSERT_EQUAL(verdict(PLAN_VERDICT_HELPED), REPLY_OK);
	CU_ASSERT_EQUAL(step(ENTRY_STEP_DISPATCH, 2, 0), REPLY_OK);
	CU_ASSERT_EQUAL(plan()->state, PLAN_STATE_SUCCEEDED);
	CU_ASSERT_EQUAL(fault()->state, FAULT_STATE_OPEN);
	CU_ASSERT_EQUAL(state_count(state, ROW_TABLE_ARM), 0);
	CU_ASSERT_EQUAL(ask(2, NULL), REPLY_ACCEPTED);
}

static void
probe_decides_step_of_unknown_result(void)
{
	struct entry entry;

	for (int done = 0; done < 2; done++) {
		begin();
		CU_ASSERT_EQUAL(propose(PLAN_MODE_AUTO), REPLY_OK);
		run_to_result(STEP_CODE_UNKNOWN);
		new_entry(&entry, ENTRY_STEP_RESULT);
		as_system(&entry);
		entry_add_number(&entry, ARGUMENT_ID, id);
		entry_add_number(&entry, ARGUMENT_STEP, 1);
		entry_add_number(&entry, ARGUMENT_ATTEMPT,
		    state_step(state, id, 1)->attempt);
		entry_add_number(&entry, ARGUMENT_TOKEN,
		    state_step(state, id, 1)->token);
		entry_add_number(&entry, ARGUMENT_CODE, done ? STEP_CODE_DONE :
		    STEP_CODE_REFUSED);
		entry_add_number(&entry, ARGUMENT_PROBED, 1);
		CU_ASSERT_EQUAL(apply(&entry), REPLY_OK);
		CU_ASSERT_EQUAL(state_step(state, id, 1)->state ==
		    STEP_STATE_DONE, done);
	}
	/* The verdict must replace the reason that the step's timeout left. */
	CU_ASSERT_STRING_EQUAL(plan()->end_reason, "timed out");
	set_level(state, FEATURE_OFFLOAD);
	new_entry(&entry, ENTRY_PLAN_VERDICT);
	as_system(&entry);
	entry_add_number(&entry, ARGUMENT_ID, id);
	entry_add_number(&entry, ARGUMENT_VERDICT, PLAN_VERDICT_HELPED);
	entry_add_text(&entry, ARGUMENT_TEXT, "the fault has cleared");
	CU_ASSERT_EQUAL(apply(&entry), REPLY_OK);
	CU_ASSERT_STRING_EQUAL(plan()->end_reason, "the fault has cleared");
}

static void
passed_check_skips_all_later_steps(void)
{
	struct entry entry;
	struct applying applying = { .entry = &entry };
	struct plan_work work = { .applying = &applying, .count = 3 };

	begin();
	applying.state = state;
	new_entry(&entry, ENTRY_STEP_RESULT);
	for (int i = 0; i < 3; i++)
		work.steps[i] = (struct row_step){ .n = i,
			.state = STEP_STATE_WAITING };
	work.steps[0].operation = OPERATION_REPAIR_CHECK;
	work.steps[0].state = STEP_STATE_DONE;
	stage_skip_steps(&work);
	CU_ASSERT_EQUAL(work.steps[1].code, STEP_CODE_SKIPPED);
	CU_ASSERT_EQUAL(work.steps[2].code, STEP_CODE_SKIPPED);
}

static const struct suite_test tests[] = {
	{ "a requested plan needs no fault", requested_plan_needs_no_fault },
	{ "an approval applies to the reviewed plan",
	    approval_applies_to_reviewed_plan },
	{ "two approvals need two different users",
	    two_approvals_need_two_different_users },
	{ "rolling back an admin setting needs an admin",
	    rolling_back_admin_setting_needs_admin },
	{ "a plan waits for its veto period", plan_waits_for_veto_period },
	{ "an undecided plan expires", undecided_plan_expires },
	{ "a successful plan releases its locks",
	    successful_plan_releases_locks },
	{ "disruptive steps are skipped once the fault clears",
	    disruptive_steps_skipped_once_fault_clears },
	{ "cluster settings are locked while a plan runs",
	    cluster_settings_locked_while_plan_runs },
	{ "a successful plan can be rolled back",
	    successful_plan_can_be_rolled_back },
	{ "an ineffective plan is undone", ineffective_plan_undone },
	{ "a step that is refused ends the plan",
	    a_step_that_is_refused_ends_the_plan },
	{ "messages of another attempt are stale",
	    messages_of_another_attempt_stale },
	{ "a plan cancelled before its start has no effect",
	    plan_cancelled_before_start_has_no_effect },
	{ "a fault that clears itself needs no plan",
	    fault_that_clears_itself_needs_no_plan },
	{ "guards block and release a plan", guards_block_and_release_plan },
	{ "a backend that serves nothing may be repaired",
	    backend_that_serves_nothing_may_be_repaired },
	{ "steps have one canonical encoding",
	    steps_have_one_canonical_encoding },
	{ "every transition is reached", every_transition_reached },
	{ "a probe decides a step of unknown result",
	    probe_decides_step_of_unknown_result },
	{ "a passed check skips all later steps",
	    passed_check_skips_all_later_steps },
};

SUITE_MAIN("rules-plan", tests)
