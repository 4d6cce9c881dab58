/* Test which bytes of a stream count as progress, however it is split. */
#include <string.h>

#include "protocol/token_count.h"
#include "tests/unit/suite.h"

/* Scan text in pieces of step bytes.  Returns true if any was progress. */
static bool
scan(struct activity *activity, const char *text, size_t step)
{
	size_t length = strlen(text);
	bool progress = false;

	for (; length > 0; length -= step, text += step) {
		if (step > length)
			step = length;
		progress |= activity_scan(activity, text, step);
	}
	return progress;
}

static void
any_format_is_progress(void)
{
	static const char *const events[] = {
		"{\"future\": [1, 2]}\n",
		"data: {\"delta\": {\"audio\": \"AA:A\"}}\r\n\r\n",
		"event: sound\nid: 7\nretry: 5\ndata:{}\n\n",
		": ping\n\ndata: x\n\n: ping\n\n",
	};
	struct activity activity;
	size_t i, step;

	for (i = 0; i < sizeof(events) / sizeof(events[0]); i++)
		for (step = 1; step <= strlen(events[i]); step++) {
			memset(&activity, 0, sizeof(activity));
			CU_ASSERT_TRUE(scan(&activity, events[i], step));
			CU_ASSERT_TRUE(scan(&activity, events[i], step));
			CU_ASSERT_TRUE(activity.seen);
			CU_ASSERT_EQUAL(activity.events, 2);
		}
}

static void
comments_are_not_progress(void)
{
	static const char comments[] = ": keepalive 1/9\n\n:\r\n\r\n: data\n";
	struct activity activity;
	size_t step;

	for (step = 1; step < sizeof(comments); step++) {
		memset(&activity, 0, sizeof(activity));
		CU_ASSERT_FALSE(scan(&activity, comments, step));
		CU_ASSERT_FALSE(activity.seen);
		CU_ASSERT_EQUAL(activity.events, 0);
	}
}

static void
part_of_a_line_is_progress(void)
{
	struct activity activity = { 0 };

	CU_ASSERT_TRUE(scan(&activity, "{\"audio\"", 64));
	CU_ASSERT_TRUE(scan(&activity, ": \"AAAA", 64));
	CU_ASSERT_EQUAL(activity.events, 1);
}

static const struct suite_test tests[] = {
	{ "any format is progress", any_format_is_progress },
	{ "comments are not progress", comments_are_not_progress },
	{ "part of a line is progress", part_of_a_line_is_progress },
};

SUITE_MAIN("router-activity", tests)
