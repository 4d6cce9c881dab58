/*
 * No screen may present the last rows of a node that is down as current.  The
 * rows here keep their values, as those of older daemons and flight logs do.
 */
#include "asked.h"
#include "fixture.h"
#include "input/input.h"
#include "lib/str.h"
#include "status/status.h"
#include "tests/unit/suite.h"

#define ROW(table, TABLE, slot)						\
	((struct drover_##table##_row *)data_row(&stage.data,		\
	    DROVER_TABLE_##TABLE, slot))
#define SET(column, text)	str_set(column, sizeof(column), text)
#define SIGN_UP			"\342\227\217 up"	/* a filled circle */

static void
set_state(const char *node, enum drover_node_state state)
{
	((struct drover_node_row *)data_node(&stage.data, node))->state = state;
	data_note(&stage.data);
	stage_draw(&stage);
}

static void
lose_node(const char *node)
{
	set_state(node, DROVER_NODE_STATE_DOWN);
}

static void
run(const char *command)
{
	CU_ASSERT_EQUAL(command_run(&stage.ui, command), 0);
	stage_draw(&stage);
}

static int
count_rows(enum drover_core_table table)
{
	const void *row = NULL;
	int count = 0;

	while ((row = data_next(&stage.data, table, row)) != NULL)
		count++;
	return count;
}

static void
only_reported_rows_are_skipped(void)
{
	int before[DROVER_TABLES];

	open_stage(120, 40);
	for (int i = 0; i < DROVER_TABLES; i++)
		before[i] = count_rows(i);
	lose_node("n02");
	CU_ASSERT_EQUAL(count_rows(DROVER_TABLE_DEVICE), 0);
	CU_ASSERT_EQUAL(count_rows(DROVER_TABLE_WORKER), 0);
	CU_ASSERT_EQUAL(count_rows(DROVER_TABLE_QUEUE), 1);
	CU_ASSERT_PTR_NULL(data_backend(&stage.data, "n02", "ollama"));
	CU_ASSERT_EQUAL(count_rows(DROVER_TABLE_NODE), FIXTURE_NODES);
	CU_ASSERT_EQUAL(count_rows(DROVER_TABLE_FAULT), FIXTURE_FAULTS);
	CU_ASSERT_EQUAL(count_rows(DROVER_TABLE_PLAN), FIXTURE_PLANS);
	set_state("n02", DROVER_NODE_STATE_UP);
	CU_ASSERT_EQUAL(count_rows(DROVER_TABLE_QUEUE),
	    before[DROVER_TABLE_QUEUE]);
	close_stage();
}

static void
absent_process_stays_absent(void)
{
	struct drover_process_row *process;

	open_stage(120, 40);
	process = ROW(process, PROCESS, 0);
	SET(process->node, "n02");
	process->state = DROVER_PROCESS_STATE_ABSENT;
	lose_node("n02");
	CU_ASSERT_EQUAL(process->state, DROVER_PROCESS_STATE_ABSENT);
	process->state = DROVER_PROCESS_STATE_UP;
	lose_node("n02");
	CU_ASSERT_EQUAL(process->state, DROVER_PROCESS_STATE_UNKNOWN);
	close_stage();
}

static void
traffic_omits_lost_router(void)
{
	struct drover_worker_row worker = { .node = "n03" };

	open_stage(120, 40);
	model_add(&stage.data, DROVER_TABLE_WORKER, &worker);
	lose_node("n02");
	CU_ASSERT_EQUAL(stage.data.recent.now[TRAFFIC_waiting], 2);
	close_stage();
}

static void
model_screen_omits_lost_router(void)
{
	struct drover_queue_row queue;

	open_stage(120, 40);
	queue = *ROW(queue, QUEUE, 0);
	SET(queue.node, "n10");
	SET(queue.delays, "0 4321");
	model_add(&stage.data, DROVER_TABLE_QUEUE, &queue);
	set_state("n10", DROVER_NODE_STATE_UP);
	run("model llama3:70b");
	CU_ASSERT(stage_shows(&stage, " 4321 s"));
	CU_ASSERT(stage_shows(&stage, " n10 "));
	lose_node("n10");
	CU_ASSERT_FALSE(stage_shows(&stage, " 4321 s"));
	CU_ASSERT_FALSE(stage_shows(&stage, " n10 "));
	close_stage();
}

static void
route_has_no_old_reason(void)
{
	open_stage(120, 40);
	run("model llama3:70b");
	CU_ASSERT(stage_shows(&stage, "3 connections were refused"));
	lose_node("n03");
	CU_ASSERT_FALSE(stage_shows(&stage, "3 connections were refused"));
	CU_ASSERT(stage_shows(&stage, "its node is down"));
	close_stage();
}

static void
node_screens_show_no_old_state(void)
{
	open_stage(120, 200);
	run("node n02");
	CU_ASSERT_EQUAL(ROW(process, PROCESS, 0)->state,
	    DROVER_PROCESS_STATE_UP);
	CU_ASSERT(stage_shows(&stage, SIGN_UP));
	lose_node("n02");
	CU_ASSERT_FALSE(stage_shows(&stage, SIGN_UP));
	CU_ASSERT(stage_shows(&stage, "ollama"));
	run("nodes");
	run("filter n02");
	CU_ASSERT(stage_shows(&stage, "ollama"));
	CU_ASSERT_FALSE(stage_shows(&stage, "responds in"));
	close_stage();
}

static void
old_versions_do_not_count(void)
{
	struct drover_backend_row backend;
	const struct drover_backend_row *live;

	open_stage(120, 40);
	backend = *data_backend(&stage.data, "n02", "ollama");
	SET(backend.node, "n10");
	SET(backend.version, "0.0.1");
	for (int i = 0; i < FIXTURE_BACKENDS; i++)
		model_add(&stage.data, DROVER_TABLE_BACKEND, &backend);
	live = data_backend(&stage.data, "n02", "ollama");
	CU_ASSERT_FALSE(backend_version_differs(&stage.data, live));
	set_state("n10", DROVER_NODE_STATE_UP);
	CU_ASSERT(backend_version_differs(&stage.data, live));
	close_stage();
}

static void
peer_needs_live_reporter(void)
{
	struct drover_peer_row peer = { .name = "lab", .node = "n03",
		.state = DROVER_BACKEND_STATE_UP };

	open_stage(120, 40);
	model_add(&stage.data, DROVER_TABLE_PEER, &peer);
	stage_draw(&stage);
	CU_ASSERT(stage_shows(&stage, "@lab"));
	lose_node("n03");
	CU_ASSERT_FALSE(stage_shows(&stage, "@lab"));
	close_stage();
}

static void
history_and_losses_stay_visible(void)
{
	open_stage(160, 50);
	lose_node("n05");
	run("models");
	CU_ASSERT(stage_shows(&stage, "node down"));
	lose_node("n02");
	run("requests");
	CU_ASSERT(stage.ui.list[SCREEN_REQUESTS].count > 0);
	run("overview");
	CU_ASSERT(stage_shows(&stage, "n02/0"));
	close_stage();
}

static const struct suite_test tests[] = {
	{ "an absent process stays absent", absent_process_stays_absent },
	{"only the rows that the node reported are skipped",
	    only_reported_rows_are_skipped},
	{"the traffic omits a lost router", traffic_omits_lost_router},
	{"the Model screen omits a lost router",
	    model_screen_omits_lost_router},
	{"a lost route has no old reason", route_has_no_old_reason},
	{"the node screens show no old state", node_screens_show_no_old_state},
	{"lost backends do not make a version differ",
	    old_versions_do_not_count},
	{"a peer needs a live reporter", peer_needs_live_reporter},
	{"history and losses stay visible", history_and_losses_stay_visible},
};

SUITE_MAIN("ui-lost-node", tests)
