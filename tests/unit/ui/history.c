/* The History screen: its periods, charts, users and list. */
#include <locale.h>
#include <math.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

#include "tests/unit/suite.h"
#include "fixture.h"
#include "fixture_machine.h"
#include "lib/str.h"
#include "lib/util.h"
#include "text/utc.h"

#define HOUR		3600
#define AGO(seconds)	(FIXTURE_NOW_NS - (seconds) * NS_PER_S)
#define SHOWS(text)	CU_ASSERT_TRUE(stage_shows(&stage, text))
#define LACKS(text)	CU_ASSERT_FALSE(stage_shows(&stage, text))
/* It is 14:12 in this zone, and 00:12 in UTC. */
#define ZONE		"LINT-14"

static struct stage stage;
static struct timeline *const timeline = &stage.ui.timeline;
static char target[OUTLOOK_TARGET_BYTES];

static const char usage[] = "{\"by\":[\"client\"],\"complete\":true,\"usage\":["
    "{\"client\":\"127.0.0.1\",\"requests\":26,\"errors\":0,"
    "\"prompt_tokens\":9100,\"output_tokens\":4020,\"ttft_ms\":900,"
    "\"duration_ms\":3100},"
    "{\"client\":\"172.17.0.3\",\"requests\":188,\"errors\":3,"
    "\"prompt_tokens\":1400000,\"output_tokens\":87000,\"ttft_ms\":420,"
    "\"duration_ms\":7800}],\"total\":{\"requests\":214,\"errors\":3,"
    "\"prompt_tokens\":1409100,\"output_tokens\":91020,\"ttft_ms\":480,"
    "\"duration_ms\":7200,\"abandoned\":0,\"cached\":0}}";

static void
set_zone(const char *zone)
{
	setenv("TZ", zone, 1);
	tzset();
	format_set_local(true);
}

static void
add_event(int64_t age_s, const char *kind, const char *object,
    enum drover_severity severity)
{
	struct drover_event event = { .time_ns = AGO(age_s), .node = "n1",
		.severity = severity };

	str_set(event.kind, sizeof(event.kind), kind);
	str_set(event.object, sizeof(event.object), object);
	data_add_event(&stage.data, &event);
}

/* Open the screen of a machine on which drover started this long ago. */
static void
open_history(enum machine_scene scene, int64_t age_s, int width, int height)
{
	setlocale(LC_ALL, "C.UTF-8");
	set_zone(ZONE);
	machine_open(&stage, scene, width, height, GLYPH_MODE_BRAILLE);
	stage.data.event_count = 0;
	add_event(age_s, "core.start", "process/core", DROVER_SEVERITY_INFO);
	stage_type(&stage, "2");
}

static double
make_value(const char *metric, int64_t second)
{
	double busy = fmax(sin((double)second / 2100) +
	    0.4 * sin((double)second / 470) - 0.2, 0) / 1.2;

	if (strcmp(metric, "tpot_p50") == 0)
		return busy > 0 ? 15 + 4 * busy : NAN;
	if (strcmp(metric, "ttft_p50") == 0)
		return busy > 0 ? 300 + 900 * busy * busy : NAN;
	if (strstr(metric, "memory") != NULL)
		return busy > 0 ? 59 : 10;
	return busy * (strstr(metric, "busy") != NULL ? 97 :
	    strcmp(metric, "tokens") == 0 ? 40 : 0.1);
}

static void
fill_curve(const struct graph *graph, struct graph_curve *curve)
{
	double value;

	graph_curve_free(curve);
	curve->error = history_init(&(struct history_query){ .node = "",
	    .start_s = graph->start_s, .column_s = graph->column_s,
	    .columns = graph->columns }, &curve->data);
	for (int x = 0; x < MIN(graph->now + 1, graph->columns); x++) {
		value = make_value(curve->metric, graph->start_s +
		    x * graph->column_s);
		curve->data.columns[x] =
		    (struct history_column){ value, value, value };
	}
	curve->data.whole = (strcmp(curve->metric, "tpot_p50") == 0 ? 16 :
	    400) * (curve->before_s != 0 ? 2 : 1);
}

/* Do what the event loop does.  Returns the number of graphs that were due. */
static int
load(const char *body)
{
	int due = 0;

	for (enum timeline_graph i = 0; i < TIMELINE_GRAPHS; i++) {
		struct graph *graph = &timeline->graphs[i];

		if (!timeline_needs_load(timeline, i))
			continue;
		due++;
		graph->stale = false;
		for (int j = 0; j < graph->count; j++)
			fill_curve(graph, &graph->curves[j]);
	}
	if (outlook_ask(&stage.ui.reports.users, target))
		outlook_answered(&stage.ui.reports.users, NULL, body,
		    strlen(body));
	timeline->requests_gap = NULL;
	stage_draw(&stage);
	return due;
}

static void
add_fault(int64_t id, int64_t age_s, int64_t lasted_s, int64_t incident)
{
	model_add(&stage.data, DROVER_TABLE_FAULT, &(struct drover_fault_row){
	    .id = id, .incident = incident, .class = "backend.crash",
	    .target = "n1/ollama", .node = "n1", .page = "drover-backend-down",
	    .state = DROVER_FAULT_STATE_CLOSED, .text = "connection refused",
	    .severity = DROVER_SEVERITY_MAJOR, .since = AGO(age_s),
	    .ended = AGO(age_s - lasted_s) });
}

/* Ollama crashed at 03:12, and was restarted. */
static void
add_night(void)
{
	add_fault(5, 11 * HOUR, 2460, 5);
	add_fault(6, 11 * HOUR, 2000, 5);
	add_fault(8, 2 * HOUR, 1, 8);
	model_add(&stage.data, DROVER_TABLE_PLAN, &(struct drover_plan_row){
	    .id = 7, .fault = 5, .strategy = "backend.restart",
	    .target = "n1/ollama", .node = "n1",
	    .state = DROVER_PLAN_STATE_SUCCEEDED,
	    .verdict = DROVER_PLAN_VERDICT_HELPED,
	    .started = AGO(11 * HOUR - 2400) });
	add_event(11 * HOUR, "backend.down", "backend/ollama",
	    DROVER_SEVERITY_MAJOR);
	add_event(11 * HOUR, "sleep.failed", "backend/ollama",
	    DROVER_SEVERITY_MINOR);
	add_event(10 * HOUR, "backend.up", "backend/ollama", 0);
	for (int hours = 9; hours > 0; hours -= 4) {
		add_event(hours * HOUR, "model.loaded", "model/qwen3:14b", 0);
		add_event(hours * HOUR - 900, "model.unloaded",
		    "model/qwen3:14b", 0);
	}
	stage_draw(&stage);
}

static void
today_has_users_and_comparison(void)
{
	open_history(MACHINE_IDLE, 40 * HOUR, 80, 24);
	CU_ASSERT_EQUAL(load(usage), 2);
	CU_ASSERT_STRING_EQUAL(target, "/api/v1/usage?since=@1795168800&"
	    "until=@1795255199&by=client&period=minute");
	SHOWS("Today");
	SHOWS("GPU memory");
	SHOWS("peak >=");
	SHOWS("91.0k in all");
	SHOWS("~62 tok/s (yesterday ~31)");
	CU_ASSERT(stage_row_of(&stage, "172.17.0.3        188") ==
	    stage_row_of(&stage, "CLIENT") + 1);
	LACKS("GAVE UP");
	CU_ASSERT_EQUAL(load(usage), 0);
	stage_type(&stage, "v<");
	SHOWS("Yesterday");
	LACKS("188");
	CU_ASSERT_EQUAL(load(usage), 2);
	CU_ASSERT_STRING_EQUAL(target, "/api/v1/usage?since=@1795082400&"
	    "until=@1795168799&by=model&period=minute");
	stage_type(&stage, "<");
	SHOWS("Thu 11-19");
	(void)load(usage);
	CU_ASSERT_PTR_NOT_NULL(strstr(target, "period=hour"));
	stage_type(&stage, ">>>");
	SHOWS("Today");
	stage_type(&stage, "<<.");
	SHOWS("Today");
	stage_close(&stage);
}

static void
late_response_is_dropped(void)
{
	open_history(MACHINE_IDLE, 40 * HOUR, 80, 24);
	CU_ASSERT_TRUE(outlook_ask(&stage.ui.reports.users, target));
	stage_type(&stage, "<");
	outlook_answered(&stage.ui.reports.users, NULL, usage, strlen(usage));
	stage_draw(&stage);
	LACKS("188");
	CU_ASSERT_TRUE(outlook_ask(&stage.ui.reports.users, target));
	outlook_answered(&stage.ui.reports.users, "connection refused", NULL,
	    0);
	stage_draw(&stage);
	SHOWS("connection refused");
	stage_close(&stage);
}

static void
period_grows_with_the_installation(void)
{
	open_history(MACHINE_IDLE, 600, 80, 24);
	SHOWS("Today (all in the last 15 minutes)");
	stage_type(&stage, "+");
	SHOWS("Last 5 minutes");
	timeline->chosen = false;
	stage.data.now_ns += HOUR * NS_PER_S;
	stage_draw(&stage);
	SHOWS("Today (all in the last 3 hours)");
	stage.data.now_ns += 2 * HOUR * NS_PER_S;
	stage_draw(&stage);
	SHOWS("Today");
	LACKS("all in the last");
	/* Shortly after midnight, today would be almost empty. */
	stage.data.now_ns += 7 * HOUR * NS_PER_S;
	stage_draw(&stage);
	SHOWS("Last 3 hours");
	stage_close(&stage);
}

static void
replay_does_not_date_the_installation(void)
{
	open_history(MACHINE_IDLE, 600, 80, 24);
	stage.ui.replay.active = true;
	stage_draw(&stage);
	SHOWS("Last 15 minutes");
	stage_close(&stage);
}

static void
curves_of_an_earlier_visit_are_dropped(void)
{
	open_history(MACHINE_IDLE, 60, 80, 24);
	(void)load(usage);
	stage.data.now_ns += 5 * NS_PER_S;
	stage_draw(&stage);
	CU_ASSERT_FALSE(timeline->graphs[TIMELINE_LOAD].stale);
	stage.data.now_ns += 60 * NS_PER_S;
	stage_draw(&stage);
	CU_ASSERT_TRUE(timeline->graphs[TIMELINE_LOAD].stale);
	stage_close(&stage);
}

static void
rejection_is_not_a_failure(void)
{
	open_history(MACHINE_IDLE, 60, 80, 24);
	(void)load("{\"by\":[\"client\"],\"usage\":[],\"total\":{}}");
	/* An empty report is soon requested again. */
	ui_tick(&stage.ui);
	ui_tick(&stage.ui);
	(void)load("{\"by\":[\"client\"],\"usage\":[{\"requests\":9}],"
	    "\"total\":"
	    "{\"requests\":9,\"errors\":1,\"client_errors\":1}}");
	SHOWS("REQUESTS  REJECTED");
	LACKS("FAILED");
	stage_close(&stage);
}

static void
failed_step_is_not_an_undo(void)
{
	open_history(MACHINE_IDLE, 600, 160, 48);
	model_add(&stage.data, DROVER_TABLE_PLAN, &(struct drover_plan_row){
	    .id = 7, .fault = 5, .strategy = "backend.restart",
	    .target = "n1/ollama", .started = AGO(60), .end_reason = "exit 1",
	    .state = DROVER_PLAN_STATE_ROLLED_BACK });
	stage_draw(&stage);
	SHOWS("a repair was undone");
	model_add(&stage.data, DROVER_TABLE_STEP, &(struct drover_step_row){
	    .plan = 7, .state = DROVER_STEP_STATE_FAILED });
	stage_draw(&stage);
	SHOWS("a repair failed: restart the backend (n1/ollama): exit 1");
	model_add(&stage.data, DROVER_TABLE_PLAN, &(struct drover_plan_row){
	    .id = 8, .fault = 5, .strategy = "backend.restart",
	    .target = "n1/other", .started = AGO(50), .end_reason = "no need",
	    .state = DROVER_PLAN_STATE_ROLLED_BACK,
	    .verdict = DROVER_PLAN_VERDICT_NO_EFFECT });
	stage_draw(&stage);
	SHOWS("a repair was undone: restart the backend (n1/other): no need");
	stage_close(&stage);
}

static void
day_follows_the_clocks(void)
{
	open_history(MACHINE_IDLE, 40 * HOUR, 80, 24);
	set_zone("CET-1CEST,M3.5.0,M10.5.0/3");
	stage.data.now_ns = utc_read("2027-03-29T10:00:00Z");
	stage_draw(&stage);
	stage_type(&stage, "<<");
	stage_type(&stage, ">");
	SHOWS("Yesterday");
	CU_ASSERT_EQUAL(timeline->period.start_s * NS_PER_S,
	    utc_read("2027-03-27T23:00:00Z"));
	CU_ASSERT_EQUAL(timeline->period.end_s - timeline->period.start_s,
	    23 * HOUR);
	stage_close(&stage);
}

static void
list_omits_noise_and_repetitions(void)
{
	open_history(MACHINE_BROKEN, 40 * HOUR, 160, 48);
	add_night();
	(void)load(usage);
	SHOWS("4 requests for gemma3 from 172.17.0.3 failed, last: n_seq_max");
	SHOWS("gemma3 on n1 fails every request (ongoing): the model cannot");
	SHOWS("a request for gemma3 from 172.17.0.3 was rejected: the prompt");
	SHOWS("qwen3:14b was loaded (3 times since 05:12)");
	SHOWS("03:52 ● a repair helped: restart the backend (n1/ollama)");
	SHOWS("03:12 ! ollama on n1 has failed (over after 41m");
	CU_ASSERT_EQUAL(stage.ui.list[SCREEN_HISTORY].count, 6);
	CU_ASSERT(stage_row_of(&stage, "!━━") + 1 ==
	    stage_row_of(&stage, "00:00"));
	/* Without a fault, the event is the only record of the outage. */
	add_event(60, "backend.silent", "backend/ollama",
	    DROVER_SEVERITY_MAJOR);
	stage_draw(&stage);
	SHOWS("ollama: a backend accepts connections");
	stage_type(&stage, "<");
	(void)load(usage);
	SHOWS("no fault, repair, model load or failed request is recorded");
	stage_close(&stage);
}

static void
outage_shows_its_end(void)
{
	open_history(MACHINE_IDLE, 40 * HOUR, 80, 24);
	add_event(300, "backend.up", "backend/ollama", 0);
	add_event(120, "backend.down", "backend/ollama", DROVER_SEVERITY_MAJOR);
	add_event(90, "backend.up", "backend/other", 0);
	stage_draw(&stage);
	SHOWS("ollama: a backend refuses");
	add_event(60, "backend.up", "backend/ollama", 0);
	stage_draw(&stage);
	SHOWS("ollama (recovered at 14:11): a backend refuses");
	stage_close(&stage);
}

static void
warning_is_apart_from_title(void)
{
	open_history(MACHINE_IDLE, 40 * HOUR, 80, 24);
	(void)load("{\"usage\":[],\"total\":{\"unmetered\":1}}");
	SHOWS("Who used it (the tokens of 1 request are unknown)");
	stage_close(&stage);
}

static void
lines_open_their_details(void)
{
	static const enum screen screens[] = { SCREEN_REQUEST, SCREEN_REQUESTS,
		SCREEN_PLAN, SCREEN_FAULT };

	open_history(MACHINE_IDLE, 40 * HOUR, 80, 24);
	add_night();
	for (size_t i = 0; i < ARRAY_SIZE(screens); i++) {
		stage_type(&stage, "\r");
		CU_ASSERT_EQUAL(stage.ui.screen, screens[i]);
		stage_type(&stage, "\033j");
	}
	stage_type(&stage, "b");
	CU_ASSERT_STRING_EQUAL(stage.ui.prompt.text, "11-21 03:12:07");
	stage_type(&stage, "\033+++");
	SHOWS("Sat 11-21 02:43 to 03:43");
	stage_type(&stage, "r");
	SHOWS("Requests from 02:43 to 03:43");
	CU_ASSERT_EQUAL(stage.ui.list[SCREEN_REQUESTS].count, 0);
	stage_type(&stage, "\033" "Q");
	CU_ASSERT_PTR_NULL(timeline_requests_period(&stage.ui));
	CU_ASSERT(stage.ui.list[SCREEN_REQUESTS].count > 40);
	stage_close(&stage);
}

static void
charts_suit_the_setup(void)
{
	open_history(MACHINE_IDLE, 40 * HOUR, 160, 48);
	machine_remove_gpu(&stage);
	stage_draw(&stage);
	(void)load("{\"by\":[\"client\"],\"usage\":[{\"requests\":9}],"
	    "\"total\":{\"requests\":9,\"unmetered\":9}}");
	SHOWS("CPU busy");
	LACKS("GPU busy");
	/* A server that logs no tokens has not generated zero of them. */
	LACKS("tokens/s");
	SHOWS("the tokens of 9 requests are unknown");
	stage_close(&stage);

	stage_open(&stage, 160, 48, GLYPH_MODE_BRAILLE);
	stage_type(&stage, "2");
	(void)load(usage);
	SHOWS("waiting");
	LACKS("GPU busy");
	for (int i = UI_LEAST_HEIGHT; i < 30; i++) {
		stage.ui.height = i;
		stage.ui.width = 4 * i;
		stage_draw(&stage);
		SHOWS("What happ");
	}
	stage_close(&stage);
}

static void
selected_reload_lists_its_changes(void)
{
	open_history(MACHINE_IDLE, 40 * HOUR, 80, 24);
	model_add(&stage.data, DROVER_TABLE_AUDIT, &(struct drover_audit_row){
	    .id = 900, .time = AGO(5), .actor = "ann", .verb = "config.reload",
	    .object = "node/n1", .reply = 1000, .after = "1 change: "
	    "backends[0].command: changed; now OLLAMA_NUM_PARALLEL=64" });
	add_event(60, "model.loaded", "model/gemma3", DROVER_SEVERITY_INFO);
	stage_draw(&stage);
	SHOWS("ann reloaded the configuration of n1");
	for (int i = 0; i < 2; i++)
		CU_ASSERT_EQUAL(view_line_at(&stage.ui, &stage.data,
		    stage_row_of(&stage, "PARALLEL=64") + i, 9), i);
	stage_type(&stage, "\r");
	CU_ASSERT_EQUAL(stage.ui.screen, SCREEN_AUDIT);
	SHOWS("now OLLAMA_NUM_PARALLEL=64");
	stage_close(&stage);
}

static void
each_change_is_named(void)
{
	struct drover_event event = { .time_ns = AGO(60), .node = "n1",
		.kind = "server.changed", .object = "backend/ollama",
		.text = "the version changed from 0.32.1 to 0.33.0" };

	open_history(MACHINE_IDLE, 40 * HOUR, 80, 30);
	data_add_event(&stage.data, &event);
	str_set(event.text, sizeof(event.text), "GOGC was added");
	event.time_ns = AGO(50);
	data_add_event(&stage.data, &event);
	stage_draw(&stage);
	SHOWS("ollama: the version changed from 0.32.1 to 0.33.0");
	SHOWS("ollama: GOGC was added");
	stage_close(&stage);
}

static void
report_uses_local_time(void)
{
	static const char report[] = "{\"usage\":[],"
	    "\"since_wall_ms\":1800000000000,\"until_wall_ms\":1800003600000}";

	open_history(MACHINE_IDLE, HOUR, 80, 24);
	stage_type(&stage, "N");
	outlook_answered(&stage.ui.reports.cluster, NULL, report,
	    strlen(report));
	stage_draw(&stage);
	SHOWS("from 2027-01-15 22:00 to 2027-01-15 23:00 +14:00");
	stage_close(&stage);
}

static void
undone_repair_is_listed_at_its_end(void)
{
	struct drover_plan_row plan = { .id = 7, .fault = 5,
		.strategy = "model.load", .target = "n1/ollama",
		.started = AGO(520), .ended = AGO(490), .decided_by = "alice",
		.state = DROVER_PLAN_STATE_ROLLED_BACK };

	open_history(MACHINE_IDLE, 600, 160, 48);
	add_event(507, "model.loaded", "model/gemma3", DROVER_SEVERITY_INFO);
	model_add(&stage.data, DROVER_TABLE_PLAN, &plan);
	plan.id++;
	plan.state = DROVER_PLAN_STATE_SUCCEEDED;
	memcpy(plan.decided_by, "policy/default", sizeof("policy/default"));
	model_add(&stage.data, DROVER_TABLE_PLAN, &plan);
	stage_draw(&stage);
	SHOWS("a repair approved by alice was undone");
	CU_ASSERT(stage_row_of(&stage, "was undone") <
	    stage_row_of(&stage, "gemma3 was loaded"));
	CU_ASSERT(stage_row_of(&stage, "gemma3 was loaded") <
	    stage_row_of(&stage, "an automatic repair was done"));
	stage_close(&stage);
}

static void
running_response_gives_present_speed(void)
{
	open_history(MACHINE_BUSY, 40 * HOUR, 80, 24);
	CU_ASSERT_EQUAL(load(usage), 2);
	SHOWS("now 62 tok/s");
	LACKS("last ~60 tok/s");
	stage_close(&stage);
}

static void
last_response_gives_its_own_speed(void)
{
	open_history(MACHINE_IDLE, 40 * HOUR, 80, 24);
	model_add(&stage.data, DROVER_TABLE_REQUEST,
	    &(struct drover_request_row){ .id = "n1-last", .started = AGO(4),
	    .state = DROVER_REQUEST_STATE_DONE, .tokens = 114, .ttft = 1900,
	    .duration = 4000, .generation_time = 2000, .early = 1 });
	CU_ASSERT_EQUAL(load(usage), 2);
	SHOWS("last 57 tok/s");
	stage_type(&stage, "<");
	CU_ASSERT_EQUAL(load(usage), 2);
	SHOWS("last ~");
	stage_close(&stage);
}

static const struct suite_test tests[] = {
	{"a running response gives the present speed",
	    running_response_gives_present_speed},
	{ "the last response gives its own speed",
	    last_response_gives_its_own_speed },
	{ "each change is named", each_change_is_named },
	{ "an undone repair is listed at its end",
	    undone_repair_is_listed_at_its_end },
	{ "today has its users, and is compared with yesterday",
	    today_has_users_and_comparison },
	{ "a response for another period is dropped",
	    late_response_is_dropped },
	{ "the period grows with the installation",
	    period_grows_with_the_installation },
	{ "a replay does not date the installation",
	    replay_does_not_date_the_installation },
	{ "the curves of an earlier visit are dropped",
	    curves_of_an_earlier_visit_are_dropped },
	{ "a rejection is not a failure", rejection_is_not_a_failure },
	{ "a failed step is not an undo", failed_step_is_not_an_undo },
	{ "a day follows a change of the clocks", day_follows_the_clocks },
	{ "the list omits noise and repetitions",
	    list_omits_noise_and_repetitions },
	{ "an outage shows its end", outage_shows_its_end },
	{ "a warning is apart from the title", warning_is_apart_from_title },
	{ "lines open their details", lines_open_their_details },
	{ "the charts suit the setup", charts_suit_the_setup },
	{ "the selected reload lists its changes",
	    selected_reload_lists_its_changes },
	{ "the report uses local time", report_uses_local_time },
};

SUITE_MAIN("ui-history", tests)
