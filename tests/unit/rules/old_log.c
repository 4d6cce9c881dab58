/*
 * Check that the logs of released feature levels still produce the same hashes,
 * whatever rules have been added since.  If one differs, members of different
 * versions would diverge; see rule 5 in docs/dev/apply.md.
 */
#include <stdio.h>
#include <string.h>

#include "rules/plan.h"
#include "tests/unit/rules/history.h"
#include "tests/unit/suite.h"

#define HISTORY_ENTRIES	300

static const struct {
	int64_t		level;
	uint32_t	chains[THEMES];
} released[] = {
#include "tests/unit/rules/chains.def"
};

static struct entry entry;

static void
begin(enum entry_kind kind)
{
	now_ms += 1000;
	new_entry(&entry, kind);
}

static void
begin_as_system(enum entry_kind kind)
{
	begin(kind);
	as_system(&entry);
}

static void
succeed(void)
{
	CU_ASSERT_EQUAL(apply(&entry), REPLY_OK);
}

static void
nodes_come(void)
{
	static const char *const names[] = { "n1", "n2", "n3" };
	size_t i;

	for (i = 0; i < 3; i++) {
		begin_as_system(ENTRY_NODE_REGISTER);
		entry_add_target(&entry, names[i]);
		entry_add_text(&entry, ARGUMENT_ADDRESS, "10.0.0.1");
		entry_add_text(&entry, ARGUMENT_VERSION, "0.1.0");
		entry_add_number(&entry, ARGUMENT_MEMBER, MEMBER_VOTER);
		succeed();
		begin_as_system(ENTRY_NODE_STATE);
		entry_add_target(&entry, names[i]);
		entry_add_number(&entry, ARGUMENT_STATE, NODE_UP);
		succeed();
	}
}

static void
two_are_drained(void)
{
	begin(ENTRY_NODE_DRAIN);
	entry_add_target(&entry, "n1");
	entry_add_target(&entry, "n2");
	entry_add_text(&entry, ARGUMENT_REASON, "new fans");
	entry_add_number(&entry, ARGUMENT_DEADLINE_MS, now_ms + 60000);
	entry_add_fact(&entry, FACT_COPIES_ELSEWHERE, "llama3:8b", 1);
	succeed();
	begin_as_system(ENTRY_DRAIN_END);
	entry_add_target(&entry, "n1");
	entry_add_number(&entry, ARGUMENT_END, DRAIN_DONE);
	entry_add_number(&entry, ARGUMENT_ID,
	    state_node(rows, "n1")->drain_index);
	entry_add_fact(&entry, FACT_IN_FLIGHT, "n1", 0);
	entry_add_fact(&entry, FACT_SEEN_ZERO, "n1", 2);
	succeed();
	begin(ENTRY_NODE_UNDRAIN);
	entry_add_target(&entry, "n1");
	entry_add_target(&entry, "n2");
	succeed();
}

/*
 * At the current feature level, this many lost nodes would trigger guard G16.
 */
static void
all_go_down(void)
{
	static const char *const names[] = { "n1", "n2", "n3" };
	size_t i;

	for (i = 0; i < 3; i++) {
		begin_as_system(ENTRY_NODE_STATE);
		entry_add_target(&entry, names[i]);
		entry_add_number(&entry, ARGUMENT_STATE, NODE_DOWN);
		succeed();
	}
}

static int64_t
a_backend_is_stuck(void)
{
	begin_as_system(ENTRY_FAULT_SEEN);
	entry_add_target(&entry, "n1/llama");
	entry_add_number(&entry, ARGUMENT_CLASS, 2);
	entry_add_text(&entry, ARGUMENT_NODE, "n1");
	entry_add_number(&entry, ARGUMENT_SEVERITY, 4);
	entry_add_number(&entry, ARGUMENT_CONFIDENCE_PPM, 1000000);
	succeed();
	return state_meta(rows)->applied_index;
}

static int64_t
a_plan_starts(int64_t fault)
{
	int64_t plan;

	begin_as_system(ENTRY_PLAN_PROPOSE);
	entry_add_number(&entry, ARGUMENT_FAULT, fault);
	entry_add_number(&entry, ARGUMENT_REVISION, 1);
	entry_add_number(&entry, ARGUMENT_STRATEGY, 3);
	entry_add_text(&entry, ARGUMENT_STEPS,
	    "0 5 backend.restart n1 n1/llama - 1000 2 0 0");
	entry_add_number(&entry, ARGUMENT_MODE, 0);
	entry_add_number(&entry, ARGUMENT_RISK, 10);
	entry_add_text(&entry, ARGUMENT_REASON, "start it again");
	succeed();
	plan = state_meta(rows)->applied_index;
	begin_as_system(ENTRY_PLAN_START);
	entry_add_number(&entry, ARGUMENT_ID, plan);
	entry_add_fact(&entry, FACT_EVIDENCE_AGE, "", 0);
	succeed();
	return plan;
}

static void
begin_step(enum entry_kind kind, int64_t plan)
{
	const struct row_step *step = state_step(rows, plan, 0);

	begin_as_system(kind);
	entry_add_number(&entry, ARGUMENT_ID, plan);
	entry_add_number(&entry, ARGUMENT_STEP, 0);
	if (kind == ENTRY_STEP_DISPATCH)
		return;
	entry_add_number(&entry, ARGUMENT_ATTEMPT, step->attempt);
	entry_add_number(&entry, ARGUMENT_TOKEN, step->token);
}

static void
it_helps(int64_t plan)
{
	begin_step(ENTRY_STEP_DISPATCH, plan);
	succeed();
	begin_step(ENTRY_STEP_BEGIN, plan);
	succeed();
	begin_step(ENTRY_STEP_RESULT, plan);
	entry_add_number(&entry, ARGUMENT_CODE, 0);
	succeed();
	begin_as_system(ENTRY_PLAN_VERDICT);
	entry_add_number(&entry, ARGUMENT_ID, plan);
	entry_add_number(&entry, ARGUMENT_VERDICT, PLAN_VERDICT_HELPED);
	succeed();
}

static void
old_log_yields_original_chain(void)
{
	char chain[DIGEST_TEXT], audit[DIGEST_TEXT];

	rows = state_new();
	CU_ASSERT_PTR_NOT_NULL_FATAL(rows);
	nodes_come();
	two_are_drained();
	all_go_down();
	it_helps(a_plan_starts(a_backend_is_stuck()));
	digest_text(state_meta(rows)->chain, DIGEST_BYTES, chain);
	digest_text(state_meta(rows)->audit_hash, DIGEST_BYTES, audit);
	CU_ASSERT_STRING_EQUAL(chain, "43161c0a6bbe457f3cea8ac744f65ff3dddc"
	    "979e9ff785883231bece37ae2f04");
	CU_ASSERT_STRING_EQUAL(audit, "69a6aa2b2a2c95ccc632d5463faeeb7e8d14"
	    "046d2fc4ac3a5e3204de62ce6833");
	CU_ASSERT_EQUAL(state_meta(rows)->sum[0],
	    UINT64_C(8456313537317681382));
	history_free();
}

/* Each history ends with an upgrade, because old rows outlive their level. */
static uint32_t
replay_history(enum history_theme theme, int64_t level, uint64_t seed)
{
	const unsigned char *chain;

	history_start(theme, level, seed);
	for (int i = 0; i < HISTORY_ENTRIES; i++) {
		if (i == HISTORY_ENTRIES * 9 / 10 && level < FEATURE_BOUNDARIES)
			(void)apply(history_upgrade(level + 1));
		(void)apply(history_next());
	}
	chain = state_meta(rows)->chain;
	return (uint32_t)chain[0] << 24 | (uint32_t)chain[1] << 16 |
	    (uint32_t)chain[2] << 8 | chain[3];
}

static void
check_chains(enum history_theme theme)
{
	uint32_t chain;

	for (size_t row = 0; row < ARRAY_SIZE(released); row++) {
		chain = replay_history(theme, released[row].level,
		    100 * row + theme);
		if (chain != released[row].chains[theme])
			printf("\nrow %zu, level %d, theme %d: the chain is "
			    "0x%08x\n", row, (int)released[row].level, theme,
			    chain);
		CU_ASSERT_EQUAL(chain, released[row].chains[theme]);
	}
	history_free();
}

static void
repairs_are_unchanged(void)
{
	check_chains(THEME_REPAIRS);
}

static void
batches_are_unchanged(void)
{
	check_chains(THEME_BATCHES);
}

static void
rollbacks_are_unchanged(void)
{
	check_chains(THEME_ROLLBACKS);
}

static void
operator_plans_are_unchanged(void)
{
	check_chains(THEME_OPERATOR_PLANS);
}

static void
members_are_unchanged(void)
{
	check_chains(THEME_MEMBERS);
}

static void
drains_are_unchanged(void)
{
	check_chains(THEME_DRAINS);
}

static void
credentials_are_unchanged(void)
{
	check_chains(THEME_CREDENTIALS);
}

static void
findings_are_unchanged(void)
{
	check_chains(THEME_FINDINGS);
}

static void
records_are_unchanged(void)
{
	check_chains(THEME_RECORDS);
}

static const struct suite_test tests[] = {
	{ "an old log yields its original chain",
	    old_log_yields_original_chain },
	{ "repairs are unchanged", repairs_are_unchanged },
	{ "batches are unchanged", batches_are_unchanged },
	{ "rollbacks are unchanged", rollbacks_are_unchanged },
	{ "operator plans are unchanged", operator_plans_are_unchanged },
	{ "members are unchanged", members_are_unchanged },
	{ "drains are unchanged", drains_are_unchanged },
	{ "credentials are unchanged", credentials_are_unchanged },
	{ "findings are unchanged", findings_are_unchanged },
	{ "records are unchanged", records_are_unchanged },
};

SUITE_MAIN("rules-old-log", tests)
