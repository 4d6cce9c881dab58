/* Test that the handlers remember when each model was first seen. */
#include "../suite.h"
#include "router/engine/shared_state.h"

static void
model_keeps_first_seen_time(void)
{
	/* The handlers are never freed, so keep them reachable. */
	static struct shared_state *shared;

	CU_ASSERT_EQUAL_FATAL(shared_state_make(&shared), 0);
	CU_ASSERT_EQUAL(shared_state_first_seen(shared, "tiny", 100), 100);
	CU_ASSERT_EQUAL(shared_state_first_seen(shared, "tiny", 107), 100);
	CU_ASSERT_EQUAL(shared_state_first_seen(shared, "other", 107), 107);
	/*
	 * An earlier time wins.  It can come from the server, or from a clock
	 * that was set back.
	 */
	CU_ASSERT_EQUAL(shared_state_first_seen(shared, "tiny", 90), 90);
	CU_ASSERT_EQUAL(shared_state_first_seen(shared, "tiny", 108), 90);
}

static const struct suite_test tests[] = {
	{ "a model keeps its first-seen time", model_keeps_first_seen_time },
};

SUITE_MAIN("handlers", tests)
