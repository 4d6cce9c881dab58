/* Which exits of a server count as kills for lack of memory. */
#include "detect/health/exit_history.h"
#include "tests/unit/suite.h"

static struct exit_history history;
static int64_t now_ms;
static enum kill_evidence evidence;

/* Restart the server in the middle of a minute that has an OOM kill. */
static unsigned int
run_minute(int kill_s)
{
	const struct exit_victim server = { .model = "" };

	for (int s = 0; s < 60; s++) {
		now_ms += 1000;
		if (s == kill_s)
			exit_history_add_kill(&history, evidence, now_ms);
		if (s == 30)
			exit_history_add_exit(&history, &server, now_ms);
		(void)exit_history_step(&history, 0, now_ms);
	}
	return history.kills;
}

static void
single_kill_is_a_brief_fault(void)
{
	history = (struct exit_history){ .kills = 0 };
	evidence = KILL_PLAUSIBLE;
	for (int i = 0; i < 20; i++) {
		CU_ASSERT_EQUAL(run_minute(i == 0 ? 30 : -1), 1);
		CU_ASSERT_EQUAL(exit_history_is_fault(&history, now_ms),
		    i < 10);
	}
	CU_ASSERT_EQUAL(run_minute(30), 2);
}

static void
only_coinciding_exits_count(void)
{
	history = (struct exit_history){ .kills = 0 };
	evidence = KILL_UNKNOWN;
	CU_ASSERT_EQUAL(run_minute(30), 0);
	CU_ASSERT_EQUAL(run_minute(-1), 0);
	CU_ASSERT_EQUAL(run_minute(19), 0);
	CU_ASSERT_EQUAL(run_minute(41), 0);
	CU_ASSERT_EQUAL(run_minute(20), 0);
	CU_ASSERT_EQUAL(run_minute(30), 0);
	CU_ASSERT_EQUAL(run_minute(40), 3);
	for (int i = 0; i < 59; i++)
		CU_ASSERT_EQUAL(run_minute(-1), 3);
	CU_ASSERT_EQUAL(run_minute(-1), 0);
}

static const struct suite_test tests[] = {
	{ "only coinciding exits count", only_coinciding_exits_count },
	{ "a single kill is a brief fault", single_kill_is_a_brief_fault },
};

SUITE_MAIN("core-exit_history", tests)
