/* Test how the router interprets a backend.stuck fault. */
#include "router/routing_table.h"
#include "tests/unit/suite.h"

static void
only_certain_hang_counts_as_full_hang(void)
{
	struct drover_fault_row fault = { .confidence = 95 };
	struct drover_backend_row backend = {
		.state = DROVER_BACKEND_STATE_SILENT, .silent_time = 20 };

	CU_ASSERT_EQUAL(routing_hang(&fault, &backend), SCHEDULE_HANGS);
	/*
	 * If the processes are not visible, the server may be reading a long
	 * prompt.
	 */
	fault.confidence = 90;
	CU_ASSERT_EQUAL(routing_hang(&fault, &backend), SCHEDULE_HANGS_PARTLY);
	fault.confidence = 95;
	backend.state = DROVER_BACKEND_STATE_UP;
	backend.silent_time = 0;
	CU_ASSERT_EQUAL(routing_hang(&fault, &backend), SCHEDULE_HANGS_PARTLY);
}

static const struct suite_test tests[] = {
	{ "only a certain hang counts as a full hang",
	    only_certain_hang_counts_as_full_hang },
};

SUITE_MAIN("router hang", tests)
