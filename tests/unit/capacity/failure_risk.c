/* Test the failure risks that are derived from the fault history. */
#include <stdlib.h>

#include "core/capacity/failure_risk.h"
#include "detect/fault.h"
#include "lib/json_get.h"
#include "lib/str.h"
#include "lib/util.h"
#include "tests/unit/suite.h"

#define DAYS(count)	((int64_t)((count) * (double)DAY_MS))

static struct cluster_state *state;

static void
begin(void)
{
	struct row_node *node = calloc(1, sizeof(*node));

	state_drop(state);
	state = state_new();
	CU_ASSERT_TRUE_FATAL(state != NULL && node != NULL);
	str_clip(node->name, sizeof(node->name), "n1");
	CU_ASSERT_EQUAL(state_put(state, ROW_TABLE_NODE, node), 0);
}

static void
add_fault(enum fault_class class, const char *node, const char *device,
    double start_day, double end_day)
{
	struct row_fault *fault = calloc(1, sizeof(*fault));

	CU_ASSERT_PTR_NOT_NULL_FATAL(fault);
	fault->id = fault->first_ms = fault->open_ms = DAYS(start_day);
	fault->end_ms = DAYS(end_day);
	fault->class = class;
	str_clip(fault->node, sizeof(fault->node), node);
	str_clip(fault->device, sizeof(fault->device), device);
	CU_ASSERT_EQUAL(state_put(state, ROW_TABLE_FAULT, fault), 0);
}

static void
expect_text(double day, size_t index, const char *text)
{
	json_t *list = failure_risks_to_json(state, DAYS(day));

	CU_ASSERT_STRING_EQUAL(json_get_text(json_array_get(list, index),
	    "text"), text);
	json_decref(list);
}

static int
grade_on(double day)
{
	struct failure_risks risks;
	int grade;

	CU_ASSERT_EQUAL(failure_risks_compute(&risks, state, DAYS(day)), 0);
	grade = failure_risks_grade(&risks, "n1");
	free(risks.list);
	return grade;
}

static void
only_hardware_failures_of_current_nodes_count(void)
{
	begin();
	add_fault(FAULT_BACKEND_CRASH, "n1", "", 1, 2);
	add_fault(FAULT_NODE_ISOLATED, "n1", "", 2, 3);
	add_fault(FAULT_NODE_DOWN, "removed", "", 3, 4);
	expect_text(4, 0, "");
	add_fault(FAULT_NODE_DOWN, "n1", "", 5, 0);
	expect_text(5.5, 0, "failed once in 1 day; not recovered yet");
}

static void
a_lost_gpu_and_its_reboot_are_one_failure(void)
{
	begin();
	add_fault(FAULT_NODE_DOWN, "n1", "", 1, 1.25);
	expect_text(1.5, 0, "failed once in 1 day");
	add_fault(FAULT_GPU_LOST, "n1", "gpu/3", 9, 9.25);
	add_fault(FAULT_NODE_DOWN, "n1", "", 9.1, 9.2);
	expect_text(9.5, 0, "failed twice in 9 days; probation advised: drain "
	    "and test it for 18 h");
	expect_text(9.5, 1, "failed once in 1 day");
	expect_text(10.5, 0, "failed twice in 10 days");
}

static void
risk_grows_with_failures_and_fades_with_time(void)
{
	int first;

	begin();
	add_fault(FAULT_NODE_DOWN, "n1", "", 1, 2);
	first = grade_on(2);
	add_fault(FAULT_NODE_DOWN, "n1", "", 3, 4);
	CU_ASSERT_TRUE(first > 0 && grade_on(4) > first);
	CU_ASSERT_TRUE(grade_on(10) > 0 && grade_on(10) < first);
	CU_ASSERT_EQUAL(grade_on(40), 0);
	expect_text(70, 0, "");
}

static const struct suite_test tests[] = {
#define TEST(name)	{ #name, name }
	TEST(only_hardware_failures_of_current_nodes_count),
	TEST(a_lost_gpu_and_its_reboot_are_one_failure),
	TEST(risk_grows_with_failures_and_fades_with_time),
};

SUITE_MAIN("capacity-failure-risk", tests)
