/* Which series of loads get a finding, in virtual time. */
#include <string.h>

#include "router/report/reloads.h"
#include "tests/unit/suite.h"

static const struct reload_facts eviction = { .load_ms = 5000,
	.idle_ms = 20000, .rival = "embed" };
static struct reloads reloads;
static struct finding_list list;
static int64_t now_ms;

/* Load a model at an interval, and return the number of findings. */
static size_t
load(struct reload_facts facts, int count, int64_t interval_ms)
{
	static const struct journal_entry entry = {
		.server = DROVER_BACKEND_KIND_OLLAMA,
		.facts.reload = { 4096, 8192, true },
		.row = { .model = "chat", .backend = "ollama",
		.backend_node = "n1" } };

	while (count-- > 0)
		reloads_record(&reloads, &entry, &facts, now_ms += interval_ms);
	list.count = 0;
	reloads_report(&reloads, &list, now_ms);
	return list.count;
}

static void
names_the_models_and_the_lost_time(void)
{
	memset(&reloads, 0, sizeof(reloads));
	CU_ASSERT_EQUAL(load(eviction, 7, 20000), 0);
	CU_ASSERT_EQUAL_FATAL(load(eviction, 1, 20000), 1);
	CU_ASSERT_STRING_EQUAL(list.rows[0].text,
	    "8 reloads have cost 40 s within 3 min");
	CU_ASSERT_STRING_EQUAL(list.rows[0].model, "chat");
	CU_ASSERT_STRING_EQUAL(list.rows[0].rival, "embed");
	CU_ASSERT_EQUAL(list.rows[0].server, DROVER_BACKEND_KIND_OLLAMA);
	CU_ASSERT_EQUAL(load(eviction, 100, 90000), 1);
	CU_ASSERT_EQUAL(load(eviction, 2, 540000), 0);
}

static void
names_the_context_sizes(void)
{
	memset(&reloads, 0, sizeof(reloads));
	CU_ASSERT_EQUAL_FATAL(load((struct reload_facts){ .load_ms = 5000,
	    .changed_context = true }, 8, 20000), 1);
	CU_ASSERT_EQUAL(list.rows[0].context_from, 4096);
	CU_ASSERT_EQUAL(list.rows[0].context_to, 8192);
}

static void
names_a_short_keep_alive(void)
{
	const struct reload_facts facts = { .load_ms = 1000, .idle_ms = 10 };

	memset(&reloads, 0, sizeof(reloads));
	/* The routing table has not yet listed the model's first load. */
	CU_ASSERT_EQUAL(load(facts, 25, 100), 0);
	CU_ASSERT_EQUAL_FATAL(load(facts, 7, 5000), 1);
	CU_ASSERT_STRING_EQUAL(list.rows[0].rival, "");
	CU_ASSERT_EQUAL(list.rows[0].context_to, 0);
}

static void
ordinary_loads_are_no_fault(void)
{
	static const struct reload_facts cases[] = {
		{ .load_ms = 5000, .idle_ms = 120000, .rival = "embed" },
		/* These requests have waited for a single load. */
		{ .load_ms = 5000, .idle_ms = -4000, .rival = "embed" },
		{ .load_ms = 500, .idle_ms = 20000, .rival = "embed" },
	};

	memset(&reloads, 0, sizeof(reloads));
	for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++)
		CU_ASSERT_EQUAL(load(cases[i], 1000, 20000), 0);
	CU_ASSERT_EQUAL(load(eviction, 8, 20000), 1);
}

static const struct suite_test tests[] = {
	{ "names the models and the lost time",
	    names_the_models_and_the_lost_time },
	{ "names the context sizes", names_the_context_sizes },
	{ "names a short keep_alive", names_a_short_keep_alive },
	{ "ordinary loads are no fault", ordinary_loads_are_no_fault },
};

SUITE_MAIN("reloads", tests)
