/* Check the outages and causes that a post-mortem reports. */
#include "episode.h"

#include "lib/str.h"
#include "lib/util.h"
#include "tests/unit/suite.h"

static struct episode *list;

static struct drover_fault_row
make_fault(int64_t id, const char *class, int64_t since_s, int64_t cause)
{
	struct drover_fault_row row = { .id = id, .since = since_s * NS_PER_S,
		.cause = cause, .state = DROVER_FAULT_STATE_OPEN };

	str_clip(row.class, sizeof(row.class), class);
	return row;
}

static const struct episode *
record(const struct drover_fault_row *row, int64_t now_s)
{
	return episode_record(&list, row, now_s * NS_PER_S);
}

static void
reset(void)
{
	episode_free(list);
	list = NULL;
}

static void
each_recurrence_is_an_episode(void)
{
	struct drover_fault_row row = make_fault(1, "backend.crash", 10, 0);
	const struct episode *first = record(&row, 11), *second;

	row.ended = 30 * NS_PER_S;
	CU_ASSERT_PTR_EQUAL(record(&row, 69), first);
	row.ended = 0;
	row.state = DROVER_FAULT_STATE_SUSPECTED;
	second = record(&row, 70);
	row.state = DROVER_FAULT_STATE_OPEN;
	row.flaps = 1;
	CU_ASSERT_PTR_EQUAL(record(&row, 73), second);
	CU_ASSERT_EQUAL(first->start_ns, 10 * NS_PER_S);
	CU_ASSERT_EQUAL(first->last.ended, 30 * NS_PER_S);
	CU_ASSERT_EQUAL(second->start_ns, 70 * NS_PER_S);
	CU_ASSERT_FALSE(second->start_unknown);
	/* The next recovery falls into a gap in the recording. */
	row.flaps = 2;
	CU_ASSERT_TRUE(record(&row, 200)->start_unknown);
	reset();
	/* The recording starts during a recurrence. */
	CU_ASSERT_TRUE(record(&row, 300)->start_unknown);
	reset();
}

static void
a_cause_comes_first(void)
{
	static const struct {
		const char	*class, *effect;
		int64_t		 since_s, cause, related;
	} roots[] = {
		{ "node.mem", "backend.crash", 40, 2, 0 },
		{ "node.mem", "backend.crash", 55, 0, 2 },
		{ "node.down", "backend.crash", 55, 0, 0 },
		{ "node.down", "disk.full", 40, 0, 0 },
		{ "node.down", "model.unavailable", 40, 2, 0 },
	};

	for (size_t i = 0; i < ARRAY_SIZE(roots); i++) {
		struct drover_fault_row row = make_fault(1, roots[i].effect,
		    50, 2);
		const struct episode *crash = record(&row, 60);

		row = make_fault(2, roots[i].class, roots[i].since_s, 0);
		(void)record(&row, 60);
		episode_link(list, 60 * NS_PER_S);
		CU_ASSERT_EQUAL(crash->cause, roots[i].cause);
		CU_ASSERT_EQUAL(crash->related, roots[i].related);
		reset();
	}
}

static void
an_earlier_episode_is_no_cause(void)
{
	struct drover_fault_row root = make_fault(1, "node.mem", 10, 0);
	struct drover_fault_row row = make_fault(2, "backend.crash", 50, 1);
	const struct episode *crash;

	root.ended = 20 * NS_PER_S;
	(void)record(&root, 89);
	root.ended = 0;
	(void)record(&root, 90);
	crash = record(&row, 90);
	episode_link(list, 90 * NS_PER_S);
	CU_ASSERT_EQUAL(crash->cause, 0);
	reset();
}

static void
clearing_does_not_confirm(void)
{
	struct drover_fault_row row = make_fault(1, "listen.failed", 10, 0);

	row.state = DROVER_FAULT_STATE_SUSPECTED;
	CU_ASSERT_FALSE(record(&row, 11)->confirmed);
	row.state = DROVER_FAULT_STATE_CLEARED;
	row.ended = 12 * NS_PER_S;
	CU_ASSERT_FALSE(record(&row, 12)->confirmed);
	reset();
}

static const struct suite_test tests[] = {
	{ "clearing does not confirm a fault", clearing_does_not_confirm },
	{ "each recurrence is an episode", each_recurrence_is_an_episode },
	{ "a cause comes first", a_cause_comes_first },
	{ "an earlier episode is no cause", an_earlier_episode_is_no_cause },
};

SUITE_MAIN("ctl-episode", tests)
