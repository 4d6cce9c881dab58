/* Check the console's replay of the flight log, and navigation in time. */
#include <errno.h>
#include <math.h>
#include <poll.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "input/loop_parts.h"
#include "state/past.h"
#include "store/flight_log.h"
#include "tests/unit/scratch.h"
#include "tests/unit/store/moments.h"
#include "tests/unit/suite.h"
#include "tests/unit/ui/fixture.h"
#include "tests/unit/ui/stage.h"
#include "when.h"

#define SECOND_NS	INT64_C(1000000000)
#define STEPS		700

static char directory[SCRATCH_BYTES], complaint[256];
static struct ui_source source;

/* Write a flight log whose records are later_ns past each whole second. */
static void
record(int64_t later_ns)
{
	struct flight_limits limits = { .bytes = 0 };
	struct flight_damage damage;
	struct flight_log *log;
	struct moments moments;
	char path[SCRATCH_BYTES + 8];

	scratch_make(directory, "past");
	snprintf(path, sizeof(path), "%s/flight", directory);
	CU_ASSERT_EQUAL_FATAL(flight_log_open(&log, path, &limits, &damage),
	    0);
	moments_begin(&moments, 5, 6, SECOND_NS);
	moments.now.moment.wall_ns += later_ns;
	while (moments.step < STEPS)
		CU_ASSERT_EQUAL(moments_append(&moments, log), 0);
	flight_log_close(log);
	moments_end(&moments);
	memset(&source, 0, sizeof(source));
	snprintf(source.path, sizeof(source.path), "%s/core.seg", directory);
}

static void
compare_nodes(const struct ui_data *data, const struct moments *moments)
{
	const struct flight_table *table =
	    &moments->now.tables[DROVER_TABLE_NODE];
	const void *shown;
	uint32_t slot;

	CU_ASSERT_EQUAL(data->table[DROVER_TABLE_NODE].slots, table->used);
	for (slot = 0; slot < table->used; slot++) {
		shown = data_row(data, DROVER_TABLE_NODE, slot);
		CU_ASSERT_EQUAL(shown != NULL, flight_generation(flight_row(
		    table, slot)) != 0);
		if (shown != NULL)
			CU_ASSERT_EQUAL(memcmp(shown, flight_row(table,
			    slot), sizeof(struct drover_node_row)), 0);
	}
}

static void
a_moment_is_shown_row_for_row(void)
{
	struct past past = { .reader = NULL };
	struct moments moments;
	int i;

	record(0);
	moments_begin(&moments, 5, 6, SECOND_NS);
	for (i = 0; i < 400; i++)
		free(moments_next(&moments));
	CU_ASSERT_EQUAL_FATAL(past_go(&past, &source,
	    moments.now.moment.wall_ns, complaint, sizeof(complaint)), 0);
	compare_nodes(&past.data, &moments);
	CU_ASSERT_EQUAL(past.data.liveness, DROVER_WRITER_IMAGE);
	CU_ASSERT_EQUAL(past.data.now_ns, moments.now.moment.wall_ns);
	CU_ASSERT_PTR_NOT_NULL(trend_of(&past.data.trends,
	    data_node_hash("n00")));
	/* Seek forward and back again. */
	CU_ASSERT_EQUAL(past_go(&past, &source, MOMENTS_START_NS +
	    650 * SECOND_NS, complaint, sizeof(complaint)), 0);
	CU_ASSERT_EQUAL(past_go(&past, &source,
	    moments.now.moment.wall_ns, complaint, sizeof(complaint)), 0);
	compare_nodes(&past.data, &moments);
	past_release(&past);
	moments_end(&moments);
	scratch_remove(directory);
}

/* Trends must be filled even from a log that is only a minute old. */
static void
new_log_still_yields_curves(void)
{
	struct past past = { .reader = NULL };
	const struct ui_trend *trend;
	struct ui_data data;
	int i, steps = 0;

	/* Use a time that the millisecond file names cannot represent. */
	record(1234);
	CU_ASSERT_EQUAL_FATAL(data_init(&data), 0);
	data.attached = true;
	data.now_ns = MOMENTS_START_NS + 60 * SECOND_NS;
	past_fill(&past, &source, &data);
	trend = trend_of(&data.trends, data_node_hash("n00"));
	CU_ASSERT_PTR_NOT_NULL_FATAL(trend);
	for (i = 0; i < TREND_STEPS; i++)
		steps += !isnan(trend->value[NODE_METRIC_cpu_busy][i]);
	/* There are 12 or 13 steps, but a few values may be missing. */
	CU_ASSERT_TRUE(steps >= 10 && steps <= 13);
	data_release(&data);
	past_release(&past);
	scratch_remove(directory);
}

static void
unrecorded_time_reported_and_changes_nothing(void)
{
	struct past past = { .reader = NULL };

	record(0);
	CU_ASSERT_EQUAL(past_go(&past, &source, MOMENTS_START_NS +
	    100 * SECOND_NS, complaint, sizeof(complaint)), 0);
	CU_ASSERT_EQUAL(past_go(&past, &source, MOMENTS_START_NS,
	    complaint, sizeof(complaint)), -ENOENT);
	CU_ASSERT_STRING_EQUAL(complaint,
	    "the flight log starts at 09-21 14:14:01Z");
	CU_ASSERT_EQUAL(past.data.now_ns, MOMENTS_START_NS +
	    100 * SECOND_NS);
	past_release(&past);
	scratch_remove(directory);
	CU_ASSERT_EQUAL(past_go(&past, &source, MOMENTS_START_NS,
	    complaint, sizeof(complaint)), -ENOENT);
	CU_ASSERT_PTR_NOT_NULL(strstr(complaint, "no flight log"));
	past_release(&past);
}

static void
keys_navigate_in_time(void)
{
	struct stage stage;

	stage_open(&stage, 80, 24, GLYPH_MODE_ASCII);
	stage_type(&stage, "[");
	CU_ASSERT_TRUE((stage.ui.want & WANT_PAST) != 0);
	CU_ASSERT_EQUAL(stage.ui.want_ns, stage.data.now_ns -
	    10 * SECOND_NS);
	stage.ui.replay.active = true;
	stage.ui.replay.time_ns = stage.ui.want_ns;
	stage_type(&stage, "+]");
	CU_ASSERT_EQUAL(stage.ui.want_ns, stage.ui.replay.time_ns +
	    60 * SECOND_NS);
	stage_type(&stage, "---[");
	CU_ASSERT_EQUAL(stage.ui.want_ns, stage.ui.replay.time_ns - SECOND_NS);
	stage.ui.want = 0;
	stage_type(&stage, "b1h\r");
	CU_ASSERT_EQUAL(stage.ui.want, WANT_TIME);
	CU_ASSERT_STRING_EQUAL(stage.ui.want_path, "1h");
	stage_type(&stage, "p");
	CU_ASSERT_TRUE(stage.ui.replay.playing);
	CU_ASSERT_FALSE(stage.ui.frozen);
	stage_type(&stage, ".");
	CU_ASSERT_TRUE((stage.ui.want & WANT_NOW) != 0);
	stage_close(&stage);
}

static void
change_navigation_follows_faults_and_plans(void)
{
	struct drover_plan_row *plan;
	struct stage stage;
	int64_t now_ns, before_ns;

	stage_open(&stage, 80, 24, GLYPH_MODE_ASCII);
	now_ns = stage.data.now_ns;
	before_ns = past_change(&stage.data, NULL, now_ns, true);
	CU_ASSERT_TRUE(before_ns > 0 && before_ns < now_ns);
	CU_ASSERT_EQUAL(past_change(&stage.data, NULL, before_ns - 1,
	    false), before_ns);
	CU_ASSERT_TRUE(past_change(&stage.data, NULL, before_ns, true) <
	    before_ns);
	CU_ASSERT_EQUAL(past_change(&stage.data, NULL, 1, true), 0);
	/*
	 * The same change may have a slightly different time in another image.
	 */
	plan = (struct drover_plan_row *)data_next(&stage.data,
	    DROVER_TABLE_PLAN, NULL);
	plan->proposed = before_ns + 20000000;
	CU_ASSERT_TRUE(past_change(&stage.data, NULL, before_ns + 20000000,
	    true) < before_ns - 1000000000);
	stage_close(&stage);
}

/*
 * Times are entered and shown in the same zone, including daylight saving
 * time.
 */
static void
times_entered_in_displayed_zone(void)
{
	static const struct {
		const char	*typed;
		int64_t		 second;	/* expected UNIX time */
	} times[] = {
		{ "10m", FIXTURE_NOW_NS / 1000000000 - 600 },
		{ "01:00", 1795219200 },
		{ "00:00Z", 1795219200 },
		{ "2026-07-01 02:00:00", 1782864000 },
		{ "2026-07-01", 1782856800 },
		{ "143d", FIXTURE_NOW_NS / 1000000000 - INT64_C(143) * 86400 },
		{ "@1795219200", 1795219200 },
		{ "1795219200", 1795219200 },
		{ "00:00 UTC", 1795219200 },
		{ "2026-11-21T02:00:00+02:00", 1795219200 },
		{ "2026-11-20 19:00-0500", 1795219200 },
		{ "01:00 2026-11-21", 1795219200 },
	};
	char text[FORMAT_BYTES];
	int64_t wall_ns;
	size_t i;

	setenv("TZ", "CET-1CEST,M3.5.0,M10.5.0/3", 1);
	format_set_local(true);
	for (i = 0; i < sizeof(times) / sizeof(times[0]); i++) {
		CU_ASSERT_EQUAL(when_parse_in(format_offset_s, times[i].typed,
		    FIXTURE_NOW_NS, &wall_ns), 0);
		CU_ASSERT_EQUAL(wall_ns / 1000000000, times[i].second);
	}
	format_date(text, FIXTURE_NOW_NS);
	CU_ASSERT_STRING_EQUAL(text, "11-21 01:12:07");
	format_set_local(false);
	format_date(text, FIXTURE_NOW_NS);
	CU_ASSERT_STRING_EQUAL(text, "11-21 00:12:07Z");
}

static void
go_to(struct loop *loop, const char *time)
{
	snprintf(loop->ui->want_path, sizeof(loop->ui->want_path), "%s", time);
	loop_travel(loop, WANT_TIME);
}

static void
only_distances_count_from_displayed_time(void)
{
	static struct loop loop;
	static struct ui ui;

	record(0);
	ui_init(&ui);
	loop.ui = &ui;
	loop.source = &source;
	loop.data.now_ns = MOMENTS_START_NS + STEPS * SECOND_NS;
	go_to(&loop, "5m");
	go_to(&loop, "1m");
	CU_ASSERT_EQUAL(ui.replay.time_ns, loop.data.now_ns - 360 * SECOND_NS);
	go_to(&loop, "now-1m");
	CU_ASSERT_EQUAL(ui.replay.time_ns, loop.data.now_ns - 60 * SECOND_NS);
	go_to(&loop, "now");
	CU_ASSERT_FALSE(ui.replay.active);
	past_release(&loop.past);
	ui_release(&ui);
	scratch_remove(directory);
}

static void
playback_waits_for_remote_image(void)
{
	static struct loop loop;
	static struct ui ui;
	struct client_place place = { .directory = directory };
	struct pollfd ready = { .events = POLLIN };

	/* The directory has no socket, so every request fails. */
	scratch_make(directory, "past");
	memset(&source, 0, sizeof(source));
	CU_ASSERT_EQUAL_FATAL(async_client_open(&source.async_client, &place,
	    1000), 0);
	ui_init(&ui);
	ui.replay.active = ui.replay.playing = true;
	loop.ui = &ui;
	loop.source = &source;
	loop.place = &place;
	loop.data.now_ns = MOMENTS_START_NS;
	CU_ASSERT_EQUAL_FATAL(past_ask(&loop.past, &place, 0, 0), 0);
	loop_play(&loop);
	CU_ASSERT_EQUAL(loop.past.asked, 1);
	ready.fd = async_client_descriptor(loop.past.async_client);
	while (!ui.message.is_error && poll(&ready, 1, -1) > 0)
		loop_apply_past(&loop);
	loop_play(&loop);
	CU_ASSERT_EQUAL(loop.past.asked, 2);
	past_release(&loop.past);
	async_client_close(source.async_client);
	ui_release(&ui);
	scratch_remove(directory);
}

static void
periods_entered_in_displayed_zone(void)
{
	static const char *const periods[][2] = {
		{ "00:30 01:00", "@1795217400 @1795219200" },
		{ "00:30-01:00", "@1795217400 @1795219200" },
		{ "01:00", "@1795219200 @1795219927" },
		{ "2026-07-01 02:00 03:00", "@1782864000 @1782867600" },
		{ "2026-07-01 01:30-03:00", "@1782862200 @1782867600" },
		{ "00:30 00:00Z", "@1795217400 @1795219200" },
		{ "2026-03-28 12:00 12:30", "@1774695600 @1774697400" },
		{ "2026-03-28 12:00 11:30", "@1774695600 @1774776600" },
		{ "2026-11-20 19:00-0500", "@1795219200 @1795219927" },
	};
	int64_t start_ns = 0, end_ns = 0;
	char text[UI_LINE_BYTES];

	setenv("TZ", "CET-1CEST,M3.5.0,M10.5.0/3", 1);
	format_set_local(true);
	for (size_t i = 0; i < sizeof(periods) / sizeof(periods[0]); i++) {
		snprintf(text, sizeof(text), "%s", periods[i][0]);
		past_convert_period(text, sizeof(text), FIXTURE_NOW_NS);
		/* This is how droverctl reads the period. */
		CU_ASSERT_EQUAL(when_parse_period(when_local, text,
		    FIXTURE_NOW_NS, &start_ns, &end_ns), 0);
		snprintf(text, sizeof(text), "@%lld @%lld",
		    (long long)(start_ns / NS_PER_S),
		    (long long)(end_ns / NS_PER_S));
		CU_ASSERT_STRING_EQUAL(text, periods[i][1]);
	}
	format_set_local(false);
	snprintf(text, sizeof(text), "00:00 00:10");
	past_convert_period(text, sizeof(text), FIXTURE_NOW_NS);
	CU_ASSERT_STRING_EQUAL(text, "@1795219200 @1795219800");
	snprintf(text, sizeof(text), "F8");
	past_convert_period(text, sizeof(text), FIXTURE_NOW_NS);
	CU_ASSERT_STRING_EQUAL(text, "F8");
}

static const struct suite_test tests[] = {
	{ "playback waits for a remote image",
	    playback_waits_for_remote_image },
	{ "periods are entered in the displayed zone",
	    periods_entered_in_displayed_zone },
	{ "only distances count from the displayed time",
	    only_distances_count_from_displayed_time },
	{ "times are entered in the displayed zone",
	    times_entered_in_displayed_zone },
	{ "a moment is shown row for row", a_moment_is_shown_row_for_row },
	{ "a new log still yields curves", new_log_still_yields_curves },
	{ "an unrecorded time is reported and changes nothing",
	    unrecorded_time_reported_and_changes_nothing },
	{ "keys navigate in time", keys_navigate_in_time },
	{ "change navigation follows faults and plans",
	    change_navigation_follows_faults_and_plans },
};

SUITE_MAIN("ui-past", tests)
