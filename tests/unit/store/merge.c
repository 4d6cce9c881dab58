/* Check how the history that several nodes have stored is combined. */
#include <stdlib.h>
#include <string.h>

#include "core/api/history_merge.h"
#include "lib/json_get.h"
#include "tests/unit/suite.h"

#define START_S	1790000000
#define NOW_S	(START_S + 1000)

/* The mean and the coverage of three columns.  NULL means unreachable. */
struct stored {
	enum gather_role	 role;
	const char		*means, *coverage;
};

static const struct history_query of_model = { "", "n1", "model/m", "requests",
	START_S, 60, 3 };
static const struct history_query of_gpu = { "", "n1", "gpu/0", "busy",
	START_S, 60, 3 };

static int64_t now_s = NOW_S, silent_since_s;

static json_t *
make_body(const struct stored *stored)
{
	json_t *means = json_loads(stored->means, 0, NULL), *mean;
	json_t *values = json_array();
	size_t i;

	json_array_foreach(means, i, mean)
		json_array_append_new(values, json_pack("[O, O, O]", mean, mean,
		    mean));
	json_decref(means);
	return json_pack("{s:s, s:i, s:I, s:o, s:o*}", "source", "series",
	    "source_step_s", 60, "silent_since_s", (json_int_t)silent_since_s,
	    "values", values, "coverage",
	    stored->coverage == NULL ? NULL :
	    json_loads(stored->coverage, 0, NULL));
}

/* Merge on the node of the last source, and return the count of the range. */
static double
check(const struct history_query *query, const struct stored *stored,
    size_t count, const char *means, bool incomplete)
{
	struct gather_source sources[4] = { 0 };
	json_t *merged, *wanted = make_body(&(struct stored){ .means = means });
	double whole;
	bool found;

	for (size_t i = 0; i < count; i++)
		sources[i] = (struct gather_source){ .node = "n",
			.role = stored[i].role, .local = i + 1 == count,
			.state = stored[i].means == NULL ? GATHER_UNREACHABLE :
			GATHER_ANSWERED, .body = stored[i].means == NULL ?
			NULL : make_body(&stored[i]) };
	merged = history_merge(query, sources, count, now_s, &found);
	CU_ASSERT_TRUE(found);
	CU_ASSERT_TRUE(json_equal(json_object_get(merged, "values"),
	    json_object_get(wanted, "values")));
	CU_ASSERT_EQUAL(json_get_flag(merged, "incomplete"), incomplete);
	whole = json_get_number(merged, "whole");
	for (size_t i = 0; i < count; i++)
		json_decref(sources[i].body);
	json_decref(wanted);
	json_decref(merged);
	return whole;
}

#define CHECK(query, means, incomplete, ...)				\
	check(&(query), (const struct stored[]){ __VA_ARGS__ },		\
	    sizeof((const struct stored[]){ __VA_ARGS__ }) /		\
	    sizeof(struct stored), (means), (incomplete))

static void
best_coverage_wins(void)
{
	/* The oldest member was off, and then cut off. */
	CU_ASSERT_EQUAL(CHECK(of_model, "[1, 5, 6]", false,
	    { GATHER_MEMBER, "[1, null, 0]", "[1, 0, 0.33]" },
	    { GATHER_MEMBER, "[2, 5, 6]", "[1, 0.67, 0.67]" }), 12 * 60);
	/* The second member ran alone before it joined. */
	CHECK(of_model, "[4, 5, 6]", false,
	    { GATHER_MEMBER, "[4, 5, 6]", "[null, 0.67, 1]" },
	    { GATHER_MEMBER, "[0, 0, 6]", "[null, null, 1]" });
	/* An older release reports no coverage. */
	CHECK(of_model, "[4, 2, 6]", false,
	    { GATHER_MEMBER, "[4, 5, 6]", NULL },
	    { GATHER_MEMBER, "[null, 2, 0]", "[null, 1, 0.33]" });
	CHECK(of_model, "[3, 5, 6]", false,
	    { GATHER_MEMBER, "[null, 5, 6]", "[0.501, 1, 1]" },
	    { GATHER_OTHER, "[3, 0, 0]", "[1, 0.501, 0.501]" });
}

static void
isolated_member_shows_no_zero(void)
{
	CHECK(of_model, "[0, null, 2]", true, { GATHER_MEMBER, NULL, NULL },
	    { GATHER_MEMBER, "[0, 0, 2]", "[1, 0.33, 0.33]" });
	CHECK(of_model, "[null, 0, 2]", true, { GATHER_MEMBER, NULL, NULL },
	    { GATHER_MEMBER, "[0, 0, 2]", "[null, 1, 1]" });
	CHECK(of_model, "[null, null, 2]", true,
	    { GATHER_OTHER, "[null, 0, 2]", "[0.501, 0.5, 0.5]" });
	/* Earlier gaps in a majority's coverage have been made up for. */
	CHECK(of_model, "[0, 0, 2]", false, { GATHER_MEMBER, NULL, NULL },
	    { GATHER_MEMBER, "[0, 0, 2]", "[null, 0.67, 0.67]" },
	    { GATHER_MEMBER, "[0, 0, 2]", "[null, 0.67, 0.67]" });
}

static void
silent_node_makes_counts_incomplete(void)
{
	silent_since_s = START_S + 170;
	CHECK(of_model, "[0, 0, 2]", true,
	    { GATHER_MEMBER, "[0, 0, 2]", "[1, 1, 0.95]" });
	silent_since_s = START_S + 180;
	CHECK(of_model, "[0, 0, 2]", false,
	    { GATHER_MEMBER, "[0, 0, 2]", "[1, 1, 1]" });
	silent_since_s = 0;
}

static void
running_column_counts_only_its_past(void)
{
	now_s = START_S + 130;
	CU_ASSERT_EQUAL(CHECK(of_model, "[1, 5, 6]", false,
	    { GATHER_MEMBER, "[1, null, 6]", "[1, 0, 1]" },
	    { GATHER_MEMBER, "[1, 5, 6]", "[1, 0.67, 1]" }), 6 * 60 + 6 * 10);
	now_s = NOW_S;
}

static void
minute_is_counted_once(void)
{
	struct history_query query = { "", "n1", "model/m", "abandoned",
		START_S / 60 * 60, 20, 4 };

	/* The files end at different times.  The next minute is a real gap. */
	CHECK(query, "[3, 3, null, 7]", false,
	    { GATHER_MEMBER, "[3, 3, null, null]", "[1, 1, 1, 1]" },
	    { GATHER_MEMBER, "[2, 2, 2, 7]", "[1, 1, 1, 1]" });
	/* The files start at different times. */
	CHECK(query, "[null, 3, 3, 7]", false,
	    { GATHER_MEMBER, "[2, 2, 2, 7]", "[0.6, 0.6, 0.6, 1]" },
	    { GATHER_MEMBER, "[null, 3, 3, 7]", "[0.8, 0.8, 0.8, 1]" });
	CHECK(query, "[2, 2, 2, 7]", false,
	    { GATHER_MEMBER, "[null, 3, 3, 7]", "[0.8, 0.8, 0.8, 1]" },
	    { GATHER_MEMBER, "[2, 2, 2, 7]", "[1, 1, 1, 1]" });
}

static void
change_of_source_keeps_total(void)
{
	struct history_query query = of_model;

	/* The first member saw two requests late, in the next minute. */
	CHECK(of_model, "[3, 9, 6]", false,
	    { GATHER_MEMBER, "[3, 9, 6]", "[0.98, 0.99, 1]" },
	    { GATHER_MEMBER, "[5, 7, 6]", "[0.87, 1, 1]" });
	CHECK(of_model, "[5, 7, 6]", false,
	    { GATHER_MEMBER, "[3, 9, 6]", "[0.9, 1, 1]" },
	    { GATHER_MEMBER, "[5, 7, 6]", "[1, 1, 1]" });
	/* It has lost the requests of one gap, and delayed those of another. */
	query.columns = 6;
	CHECK(query, "[4, 1, 2, 0, 0, 1]", false,
	    { GATHER_MEMBER, "[0, 1, null, 0, 2, 1]", "[0, 1, 0, 1, 1, 1]" },
	    { GATHER_MEMBER, "[4, 1, 2, 0, 0, 1]", "[1, 1, 1, 1, 1, 1]" });
}

static void
members_fill_gaps_of_owner(void)
{
	CHECK(of_gpu, "[7, 8, 3]", false,
	    { GATHER_OWNER, "[null, null, 3]", NULL },
	    { GATHER_MEMBER, "[null, 8, 9]", NULL },
	    { GATHER_MEMBER, "[7, 1, 1]", NULL });
	CHECK(of_gpu, "[0, 8, null]", true, { GATHER_OWNER, NULL, NULL },
	    { GATHER_MEMBER, "[0, 8, null]", NULL });
}

static bool
is_complete(const char *means, const char *coverage, int64_t at_s)
{
	json_t *body = make_body(&(struct stored){ GATHER_MEMBER, means,
	    coverage });
	bool complete = history_merge_is_complete(&of_model, body, at_s);

	json_decref(body);
	return complete;
}

static void
peers_are_asked_only_about_gaps(void)
{
	CU_ASSERT_TRUE(is_complete("[0, 1, 2]", "[1, 1, 1]", NOW_S));
	CU_ASSERT_TRUE(is_complete("[0, 1, null]", "[1, 1, 1]", START_S + 180));
	CU_ASSERT_FALSE(is_complete("[0, 1, null]", "[1, 1, 1]", NOW_S));
	CU_ASSERT_FALSE(is_complete("[0, 1, 2]", "[1, 0.99, 1]", NOW_S));
	CU_ASSERT_FALSE(is_complete("[0, 1, 2]", NULL, NOW_S));
}

static const struct suite_test tests[] = {
	{ "the best coverage wins", best_coverage_wins },
	{ "an isolated member shows no zero", isolated_member_shows_no_zero },
	{ "a silent node makes the counts incomplete",
	    silent_node_makes_counts_incomplete },
	{ "the running column counts only its past",
	    running_column_counts_only_its_past },
	{ "a minute is counted once", minute_is_counted_once },
	{ "a change of the source keeps the total",
	    change_of_source_keeps_total },
	{ "members fill the gaps of the owner", members_fill_gaps_of_owner },
	{ "peers are asked only about gaps", peers_are_asked_only_about_gaps },
};

SUITE_MAIN("merge", tests)
