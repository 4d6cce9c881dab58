/* Check which conditions of a node are blamed for a slow request. */
#include <string.h>

#include "lib/str.h"
#include "router/report/publish.h"
#include "router/routing_table.h"
#include "tests/unit/suite.h"

static struct table table;
static struct tally tally;

static void
observe_throttles(const char *name, double throttles)
{
	static struct drover_node_row node;

	str_clip(node.name, sizeof(node.name), name);
	node.core_throttles = throttles;
	table.image.nodes = (struct table_rows){ .rows = (void *)&node,
		.binding.row_bytes = sizeof(node), .count = 1 };
	table.seen_ms += 1000;
	explain_observe(&table);
}

static struct drover_request_row
explain_slow_request(const char *node)
{
	struct journal_entry entry = { .inference = true,
		.row = { .model = "m", .backend = "ollama" },
		.facts = { .total_ms = 10000, .backend_ms = 10000,
		    .report.generation_ms = 10000, .tokens = 100 } };

	str_clip(entry.row.backend_node, sizeof(entry.row.backend_node), node);
	explain_request(&table, &entry, &tally);
	return entry.row;
}

static void
node_name_that_fits_is_not_cut(void)
{
	static const char node[] = "ip-172-31-100-123";
	struct drover_request_row row;

	observe_throttles(node, 1);
	observe_throttles(node, 2);
	row = explain_slow_request(node);
	CU_ASSERT_STRING_EQUAL(row.cause_detail,
	    "the CPU on ip-172-31-100-123");
}

static void
first_throttling_since_boot_is_noticed(void)
{
	observe_throttles("n1", 0);
	observe_throttles("n1", 40);
	CU_ASSERT_EQUAL(explain_slow_request("n1").cause, DROVER_DELAY_THERMAL);
	/* These events may have occurred long before the router started. */
	observe_throttles("n2", 40);
	CU_ASSERT_NOT_EQUAL(explain_slow_request("n2").cause,
	    DROVER_DELAY_THERMAL);
}

static const struct suite_test tests[] = {
	{ "a node name that fits is not cut", node_name_that_fits_is_not_cut },
	{ "the first throttling since boot is noticed",
	    first_throttling_since_boot_is_noticed },
};

SUITE_MAIN("router-explain", tests)
