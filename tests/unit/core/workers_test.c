/* Test which worker the crash of a model that spans nodes is blamed on. */
#include "tests/unit/core/faults_fixture.h"

/* The group is down for 20 s while it waits, and 20 s while it restarts. */
static const struct row_fault *
lose_worker(const char *name)
{
	backend.state = DROVER_BACKEND_STATE_DOWN;
	worker = name;
	run(20);
	worker = "";
	run(20);
	backend.state = DROVER_BACKEND_STATE_UP;
	run(20);
	return state_recent_fault_of(state, FAULT_BACKEND_CRASH, "n1/b", "");
}

static void
each_worker_has_its_fault(void)
{
	const struct row_fault *fault;

	begin();
	CU_ASSERT_STRING_EQUAL(lose_worker("n2")->text,
	    "waited for n2: killed");
	CU_ASSERT_EQUAL(lose_worker("n2")->flaps, 1);
	fault = lose_worker("n3");
	CU_ASSERT_STRING_EQUAL(fault->text, "waited for n3: killed");
	CU_ASSERT_EQUAL(fault->flaps, 0);
	/* The head's own crash blames no worker. */
	fault = lose_worker("");
	CU_ASSERT_PTR_NULL(strstr(fault->text, "n3"));
	CU_ASSERT_EQUAL(fault->flaps, 0);
	end();
}

static void
relapse_with_the_same_worker_is_a_flap(void)
{
	for (int i = 0; i < 2; i++) {
		begin();
		backend.state = DROVER_BACKEND_STATE_DOWN;
		worker = "n2";
		run(20);
		worker = "";
		backend.state = DROVER_BACKEND_STATE_LOADING;
		run(20);
		CU_ASSERT_TRUE(reported()->recovering);
		backend.state = DROVER_BACKEND_STATE_DOWN;
		worker = i == 0 ? "n2" : "n3";
		run(20);
		CU_ASSERT_FALSE(reported()->recovering);
		CU_ASSERT_EQUAL(reported()->is_distinct, i != 0);
		worker = "";
		end();
	}
}

static void
overlapping_losses_name_the_awaited_worker(void)
{
	begin();
	backend.state = DROVER_BACKEND_STATE_DOWN;
	worker = "n2";
	run(20);
	worker = "n3";
	run(20);
	CU_ASSERT_STRING_EQUAL(only()->text, "waits for n3: killed");
	CU_ASSERT_STRING_EQUAL(lose_worker("n2")->text,
	    "waited for n2: killed");
	CU_ASSERT_EQUAL(only()->flaps, 0);
	end();
}

static void
unknown_state_is_not_called_healthy(void)
{
	char reason[128];

	begin();
	backend.state = DROVER_BACKEND_STATE_DOWN;
	run(20);
	backend.state = DROVER_BACKEND_STATE_UNKNOWN;
	run(1);
	CU_ASSERT_FALSE(faults_prove_hang(faults, "b", "", reason,
	    sizeof(reason)));
	CU_ASSERT_STRING_EQUAL(reason, "the state of b is unknown");
	end();
}

static void
failed_head_ends_the_blame(void)
{
	begin();
	backend.state = DROVER_BACKEND_STATE_DOWN;
	worker = "n2";
	run(20);
	CU_ASSERT_STRING_EQUAL(only()->text, "waits for n2: killed");
	worker = "";
	head_has_failed = true;
	run(120);
	CU_ASSERT_PTR_NULL(strstr(only()->text, "n2"));
	head_has_failed = false;
	end();
}

static const struct suite_test tests[] = {
	{ "each worker has its fault", each_worker_has_its_fault },
	{ "a relapse with the same worker is a flap",
	    relapse_with_the_same_worker_is_a_flap },
	{ "overlapping losses name the awaited worker",
	    overlapping_losses_name_the_awaited_worker },
	{ "an unknown state is not called healthy",
	    unknown_state_is_not_called_healthy },
	{ "a failed head blames no worker", failed_head_ends_the_blame },
};

SUITE_MAIN("core-workers", tests)
