/*
 * Test parsing /proc/PID/stat and measuring the resource use of droverd's
 * processes.
 */
#include <math.h>
#include <stdio.h>
#include <string.h>
#include <sys/prctl.h>
#include <unistd.h>

#include "collect/process_table.h"
#include "core/sample/processes.h"
#include "tests/unit/suite.h"

static void
name_with_parentheses_and_spaces_parsed(void)
{
	struct process_stat process = { 0 };
	char name[16];

	CU_ASSERT_EQUAL(prctl(PR_GET_NAME, name), 0);
	CU_ASSERT_EQUAL(prctl(PR_SET_NAME, "a ) b (c"), 0);
	CU_ASSERT_TRUE(process_read(getpid(), &process));
	CU_ASSERT_EQUAL(process.parent, getppid());
	CU_ASSERT_TRUE(process.pages > 0);
	CU_ASSERT_EQUAL(prctl(PR_SET_NAME, name), 0);
}

static void
resource_use_of_real_process_measured(void)
{
	struct processes processes = { 0 };
	struct child_status before, status = { .name = "core",
	    .state = DROVER_PROCESS_STATE_UP };

	status.pid = (int32_t)getpid();
	CU_ASSERT_EQUAL(processes_update(&processes, &status, &before), 0);
	CU_ASSERT_EQUAL(before.state, DROVER_PROCESS_STATE_UNKNOWN);
	processes_measure(&processes, 1000000000);
	CU_ASSERT_TRUE(isnan(processes.process[0].cpu_percent));
	CU_ASSERT_TRUE(processes.process[0].memory_bytes > 100000);
	processes_measure(&processes, 2000000000);
	CU_ASSERT_TRUE(processes.process[0].cpu_percent >= 0);
	/* A new status of the same process keeps the figures. */
	CU_ASSERT_EQUAL(processes_update(&processes, &status, &before), 0);
	CU_ASSERT_TRUE(processes.process[0].cpu_percent >= 0);
}

static void
exited_process_uses_no_resources(void)
{
	struct processes processes = { 0 };
	struct child_status before, status = { .name = "gpu",
	    .state = DROVER_PROCESS_STATE_UP };

	status.pid = (int32_t)getpid();
	processes_update(&processes, &status, &before);
	processes_measure(&processes, 1000000000);
	status.pid = 0;
	status.state = DROVER_PROCESS_STATE_BACKOFF;
	processes_update(&processes, &status, &before);
	CU_ASSERT_EQUAL(before.state, DROVER_PROCESS_STATE_UP);
	CU_ASSERT_EQUAL(processes.count, 1);
	processes_measure(&processes, 2000000000);
	CU_ASSERT_TRUE(isnan(processes.process[0].memory_bytes));
}

static const struct suite_test tests[] = {
	{ "a name with parentheses and spaces is parsed",
	    name_with_parentheses_and_spaces_parsed },
	{ "resource use of a real process is measured",
	    resource_use_of_real_process_measured },
	{ "an exited process uses no resources",
	    exited_process_uses_no_resources },
};

SUITE_MAIN("processes", tests)
