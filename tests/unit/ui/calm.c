/* On one machine, the console stays put and uses no words of a cluster. */
#include <locale.h>
#include <math.h>
#include <stdlib.h>
#include <string.h>

#include "data/foreseen.h"
#include "fixture.h"
#include "fixture_machine.h"
#include "input/loop_parts.h"
#include "lib/str.h"
#include "lib/util.h"
#include "tests/unit/suite.h"

#define SEE(text)	CU_ASSERT(is_shown(text))

static struct stage stage;

static void
begin(enum machine_scene scene, bool is_large)
{
	setlocale(LC_ALL, "C.UTF-8");
	machine_open(&stage, scene, is_large ? 160 : 80, is_large ? 48 : 24,
	    GLYPH_MODE_BRAILLE);
	stage.ui.no_acts = NULL;
}

static bool
is_shown(const char *text)
{
	if (!stage_shows(&stage, text))
		plain_write(&stage.grid, stderr);
	return stage_shows(&stage, text);
}

static void
no_screen_speaks_of_a_cluster(void)
{
	static const char *const words[] = {" node", "Node", "NODE",
		"replica", "drain", "quorum", "Consensus"};

	for (int i = 0; i < 2 * MACHINE_SCENES; i++) {
		begin((enum machine_scene)(i / 2), i % 2);
		str_set(stage.ui.subject.model, sizeof(stage.ui.subject.model),
		    "qwen3:14b");
		stage.ui.subject.plan = 12;
		stage.ui.fault.id = 11;
		for (enum screen s = 0; s < SCREENS; s++) {
			stage.ui.screen = s;
			stage_draw(&stage);
			for (size_t w = 0; w < ARRAY_SIZE(words); w++) {
				if (s == SCREEN_CONSENSUS ||
				    !stage_shows(&stage, words[w]))
					continue;
				plain_write(&stage.grid, stderr);
				CU_FAIL("a screen speaks of a cluster");
			}
		}
		stage_close(&stage);
	}
}

static void
help_has_one_page(void)
{
	begin(MACHINE_IDLE, false);
	stage_type(&stage, "?");
	CU_ASSERT(stage.ui.list[SCREEN_HELP].count <=
	    stage.ui.list[SCREEN_HELP].page);
	SEE("m opens drover(1)");
	stage_type(&stage, "m");
	CU_ASSERT_STRING_EQUAL(stage.ui.want_page, "drover(1)");
	stage_close(&stage);
}

static void
panels_keep_their_subjects_and_places(void)
{
	int row = -1;

	for (enum machine_scene scene = 0; scene < MACHINE_SCENES; scene++) {
		begin(scene, true);
		stage.data.serving.is_light = scene != MACHINE_BUSY;
		stage_draw(&stage);
		SEE(" tokens in 10s");
		SEE("GPU busy");
		SEE("Temperature");
		SEE("Power");
		row = row < 0 ? stage_row_of(&stage, " Running ") : row;
		CU_ASSERT_EQUAL(stage_row_of(&stage, " Running "), row);
		stage_close(&stage);
	}
}

static void
a_problem_moves_no_panel_of_a_small_terminal(void)
{
	static const char *const titles[] = {" GPU 0 ", " Models ", " Running ",
		" Finished "};
	int rows[ARRAY_SIZE(titles)];

	begin(MACHINE_IDLE, false);
	stage_draw(&stage);
	for (size_t i = 0; i < ARRAY_SIZE(titles); i++)
		rows[i] = stage_row_of(&stage, titles[i]);
	stage_close(&stage);
	begin(MACHINE_BROKEN, false);
	stage_draw(&stage);
	SEE("a approve P12");
	for (size_t i = 0; i < ARRAY_SIZE(titles); i++)
		CU_ASSERT_EQUAL(stage_row_of(&stage, titles[i]), rows[i]);
	stage_close(&stage);
}

static void
add_problem(int64_t id)
{
	struct drover_fault_row fault;

	fixture_fault(&fault, 0, FIXTURE_NOW_NS);
	fault.id = id;
	fault.plan = 0;
	model_add(&stage.data, DROVER_TABLE_FAULT, &fault);
	stage_draw(&stage);
}

/* Try a machine and a cluster, each on a small and a large terminal. */
static void
many_problems_move_no_panel(void)
{
	static const char *const titles[] = {" Models ", " GPUs ", " Running ",
		" Finished "};
	int rows[ARRAY_SIZE(titles)];

	for (int scene = 0; scene < 4; scene++) {
		begin(MACHINE_IDLE, scene % 2);
		if (scene >= 2) {
			stage_close(&stage);
			stage_open(&stage, scene % 2 ? 160 : 80,
			    scene % 2 ? 48 : 24, GLYPH_MODE_BLOCK);
			stage_type(&stage, "1");
		}
		ROW_EACH(row, &stage.data, fault)
			((struct drover_fault_row *)row)->header.generation = 0;
		stage_draw(&stage);
		for (size_t i = 0; i < ARRAY_SIZE(titles); i++)
			rows[i] = stage_row_of(&stage, titles[i]);
		for (int64_t id = 900; id < 912; id++) {
			add_problem(id);
			for (size_t i = 0; i < ARRAY_SIZE(titles); i++)
				CU_ASSERT_EQUAL(stage_row_of(&stage, titles[i]),
				    rows[i]);
		}
		SEE("Needs attention");
		stage_close(&stage);
	}
}

static void
a_lower_bound_is_rounded_down(void)
{
	CU_ASSERT_STRING_EQUAL(FORMAT_LEAST(99.7, UNIT_percent, STYLE_SHORT),
	    "99%");
	CU_ASSERT_STRING_EQUAL(FORMAT_LEAST(1290, UNIT_count, STYLE_SHORT),
	    "1.2k");
	CU_ASSERT_STRING_EQUAL(FORMAT_LEAST(1200, UNIT_count, STYLE_SHORT),
	    "1.2k");
	CU_ASSERT_STRING_EQUAL(FORMAT_LEAST(0.3, UNIT_per_s, STYLE_LONG),
	    "0.3/s");
	CU_ASSERT_STRING_EQUAL(FORMAT_SHORT(99.7, UNIT_percent), "100%");
}

static void
keys_and_aliases_are_listed_without_secrets(void)
{
	begin(MACHINE_IDLE, false);
	model_add(&stage.data, DROVER_TABLE_KEY, &(struct drover_key_row){
	    .name = "shop", .digest = "5ec2e7", .old_digest = "5ec2e7",
	    .models = "qwen3*", .day_limit = 500000, .day_tokens = 1200,
	    .expires = 1, .class = DROVER_REQUEST_CLASS_BATCH,
	    .concurrency = 4 });
	model_add(&stage.data, DROVER_TABLE_KEY_MODELS,
	    &(struct drover_key_models_row){ .key = "shop", .models = "phi4" });
	model_add(&stage.data, DROVER_TABLE_ALIAS, &(struct drover_alias_row){
	    .name = "default", .models = "big small", .queue_limit = NAN });
	stage_type(&stage, "4");
	SEE("Y Keys  Z Aliases");
	stage_type(&stage, "Y");
	SEE("1.2k/500k  expired");
	SEE("class batch; 4 at once; ");
	SEE("qwen3* phi4");
	CU_ASSERT_FALSE(stage_shows(&stage, "5ec2e7"));
	stage_type(&stage, "Z");
	SEE("default big small");
	stage_close(&stage);
}

static void
cuts_and_reloads_are_on_the_first_screen(void)
{
	static const char card[] = "{\"cards\": [{\"model\": \"qwen3:14b\", "
	    "\"cut_chats\": 3, \"reloads\": [{\"cause\": \"context\", "
	    "\"count\": 5, \"client\": \"aider\", \"context\": 8192}, "
	    "{\"cause\": \"context\", \"count\": 4}, "
	    "{\"cause\": \"unloaded\", \"count\": 6}]}]}";
	static const char full[] = "{\"cards\": [{\"model\": \"qwen3:14b\", "
	    "\"cut_chats\": 64, \"more_events\": true}]}";
	static const char two[] = "{\"cards\": [{\"model\": \"qwen3:14b\", "
	    "\"cut_chats\": 1}, {\"cut_chats\": 2}], "
	    "\"other_nodes\": [\"n2\"]}";
	static const char vague[] = "{\"cards\": [{\"model\": \"qwen3:14b\", "
	    "\"reloads\": [{\"cause\": \"unloaded\", \"count\": 2}, "
	    "{\"cause\": \"unknown\", \"count\": 9}]}]}";

	begin(MACHINE_IDLE, false);
	outlook_answered(&stage.ui.reports.card, NULL, card, strlen(card));
	stage_draw(&stage);
	SEE("qwen3:14b, 24h: at least 3 chats cut, 5 reloads to 8k ctx for "
	    "aider");
	outlook_answered(&stage.ui.reports.card, NULL, full, strlen(full));
	stage_draw(&stage);
	SEE("qwen3:14b, 24h: at least 64 chats cut");
	outlook_answered(&stage.ui.reports.card, NULL, two, strlen(two));
	stage_draw(&stage);
	SEE("qwen3:14b, 24h: at least 3 chats cut");
	outlook_answered(&stage.ui.reports.card, NULL, vague, strlen(vague));
	stage_draw(&stage);
	SEE("qwen3:14b, 24h: at least 2 reloads after it was unloaded");
	stage_close(&stage);
}

static void
a_late_gpu_does_not_inherit_the_cpu_chart(void)
{
	static struct ui_source source;
	static struct loop loop;
	double *busy = loop.data.recent.value[TRAFFIC_METRICS + LOAD_BUSY];
	struct drover_node_row *node;

	begin(MACHINE_IDLE, false);
	loop.ui = &stage.ui;
	loop.source = &source;
	loop.data = stage.data;
	node = (void *)data_only_node(&stage.data);
	node->gpus = 0;
	loop_load_history(&loop, true);
	CU_ASSERT_STRING_EQUAL(loop.recent[1].curves[0].metric, "cpu_busy");
	busy[0] = 50;
	node->gpus = 1;
	loop_load_history(&loop, true);
	CU_ASSERT_STRING_EQUAL(loop.recent[1].curves[0].metric, "gpu_busy");
	CU_ASSERT(isnan(busy[0]));
	for (int i = 0; i < RECENT_PARTS; i++) {
		fetch_close(&loop.totals[i]);
		graph_release(&loop.recent[i]);
	}
	stage_close(&stage);
}

static void
a_client_is_not_cut(void)
{
	begin(MACHINE_BUSY, false);
	ROW_EACH(row, &stage.data, request) {
		struct drover_request_row *own = (void *)row;

		str_set(own->key, sizeof(own->key), "192.168.100.123");
		str_set(own->program, sizeof(own->program), "opencode");
	}
	stage_draw(&stage);
	CU_ASSERT(stage_shows(&stage, " opencode ") ||
	    stage_shows(&stage, " 192.168.100.123 "));
	CU_ASSERT_FALSE(stage_shows(&stage, "(o"));
	CU_ASSERT_FALSE(stage_shows(&stage, "(19"));
	stage_close(&stage);
}

static void
a_gap_names_no_nodes(void)
{
	json_t *body = json_pack("{s:[], s:[{s:s}]}", "requests", "missing",
	    "node", "n1");

	begin(MACHINE_IDLE, false);
	CU_ASSERT_STRING_EQUAL(loop_describe_gap(&stage.data, body),
	    "some requests may be missing");
	json_decref(body);
	stage_close(&stage);
}

static void
an_unbound_key_names_its_screen(void)
{
	begin(MACHINE_IDLE, false);
	stage_type(&stage, "P");
	SEE("it works on Models (press M)");
	stage_close(&stage);
}

static void
a_prediction_about_a_server_has_a_metric(void)
{
	char spec[GRAPH_SPEC_BYTES];

	fault_metric("predicted.backend.mem", "n1/b", "", "", spec,
	    sizeof(spec));
	CU_ASSERT_STRING_EQUAL(spec, "memory_used");
	fault_metric("predicted.cap.saturated", "n1/b", "", "", spec,
	    sizeof(spec));
	CU_ASSERT_STRING_EQUAL(spec, "backend/b:in_flight");
}

static void
a_busy_gpu_is_a_curve(void)
{
	struct graph *graph = &stage.ui.graph;
	struct history_curve *data = &graph->curves[0].data;
	int cells = 0;

	begin(MACHINE_IDLE, false);
	CU_ASSERT_EQUAL_FATAL(graph_add(graph, "gpu_busy", "n1", NULL, 0), 0);
	graph_span(graph, 120, 600, 1800, 1800);
	data->columns = calloc(120, sizeof(*data->columns));
	for (; data->columns != NULL && data->count < 120; data->count++)
		data->columns[data->count] = (struct history_column){
		    .min = 0, .mean = data->count % 2 * 100, .max = 100};
	stage_type(&stage, "T");
	for (int y = 4; y < 19; y++)
		cells += stage.grid.cells[y * 80 + 30].code != ' ';
	CU_ASSERT(cells >= 1 && cells <= 2);
	stage_close(&stage);
}

static const struct suite_test tests[] = {
	{"many problems move no panel", many_problems_move_no_panel},
	{"a lower bound is rounded down", a_lower_bound_is_rounded_down},
	{"keys and aliases are listed without secrets",
	    keys_and_aliases_are_listed_without_secrets},
	{"no screen speaks of a cluster", no_screen_speaks_of_a_cluster},
	{"a busy GPU is a curve", a_busy_gpu_is_a_curve},
	{"help has one page", help_has_one_page},
	{"panels keep their subjects and places",
	    panels_keep_their_subjects_and_places},
	{"a problem moves no panel of a small terminal",
	    a_problem_moves_no_panel_of_a_small_terminal},
	{"cuts and reloads are on the first screen",
	    cuts_and_reloads_are_on_the_first_screen},
	{"a late GPU does not inherit the CPU's chart",
	    a_late_gpu_does_not_inherit_the_cpu_chart},
	{"a client's name is not truncated", a_client_is_not_cut},
	{"a gap in the requests names no nodes", a_gap_names_no_nodes},
	{"an unbound key names its screen", an_unbound_key_names_its_screen},
	{"a prediction about a server has a metric",
	    a_prediction_about_a_server_has_a_metric},
};

SUITE_MAIN("ui-calm", tests)
