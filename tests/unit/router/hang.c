/* Test how the router interprets a backend.stuck fault. */
#include "router/table_make.h"
#include "tests/unit/suite.h"

static void
only_one_that_surely_does_nothing_answers_nobody(void)
{
	struct drover_fault_row fault = { .confidence = 95 };
	struct drover_backend_row backend = {
		.state = DROVER_BACKEND_STATE_SILENT, .silent_time = 20 };

	CU_ASSERT_EQUAL(table_hang(&fault, &backend), SCHEDULE_HANGS);
	/* If the processes are not visible, it may be reading a long prompt. */
	fault.confidence = 90;
	CU_ASSERT_EQUAL(table_hang(&fault, &backend), SCHEDULE_HANGS_PARTLY);
	fault.confidence = 95;
	backend.state = DROVER_BACKEND_STATE_UP;
	backend.silent_time = 0;
	CU_ASSERT_EQUAL(table_hang(&fault, &backend), SCHEDULE_HANGS_PARTLY);
}

static const struct suite_test tests[] = {
	{ "only one that surely does nothing answers nobody",
	    only_one_that_surely_does_nothing_answers_nobody },
};

SUITE_MAIN("router hang", tests)
