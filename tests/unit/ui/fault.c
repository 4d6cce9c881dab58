/* Check the Fault screen. */
#include <locale.h>
#include <stdio.h>
#include <string.h>

#include "fixture.h"
#include "input/input.h"
#include "lib/str.h"
#include "lib/util.h"
#include "stage.h"
#include "status/status.h"
#include "tests/unit/suite.h"

#define SEE(text)	CU_ASSERT(stage_shows(&stage, text))
#define MISS(text)	CU_ASSERT_FALSE(stage_shows(&stage, text))
#define NOW_S		(FIXTURE_NOW_NS / NS_PER_S)

static struct stage stage;
/* F400 and its plan, P500. */
static struct drover_fault_row *fault;
static struct drover_plan_row *plan;

static void
open_fault(int width, int height)
{
	setlocale(LC_CTYPE, "C.UTF-8");
	stage_open(&stage, width, height, GLYPH_MODE_BLOCK);
	stage.ui.no_acts = NULL;
	fault = (struct drover_fault_row *)fault_with_id(&stage.data, 400);
	plan = (struct drover_plan_row *)plan_find(&stage.data, 500);
	stage_type(&stage, ":fault F400\r");
}

static void
add_request(const char *key, const char *name, int status, int64_t age_s)
{
	struct drover_request_row row = {.status = status,
		.state = DROVER_REQUEST_STATE_REFUSED,
		.started = FIXTURE_NOW_NS - age_s * NS_PER_S};

	str_clip(row.key, sizeof(row.key), key);
	str_clip(row.model, sizeof(row.model), name);
	model_add(&stage.data, DROVER_TABLE_REQUEST, &row);
	stage_draw(&stage);
}

static void
only_affected_clients_are_listed(void)
{
	open_fault(160, 50);
	add_request("victim", "llama3:70b", 503, 10);
	add_request("victim", "llama3:70b", 503, 20);
	add_request("earlier", "llama3:70b", 503, 1000);
	add_request("greedy", "llama3:70b", 429, 10);
	add_request("unrelated", "qwen2.5:32b", 503, 10);
	SEE("client victim                2 failed, 0 queued");
	MISS("earlier");
	MISS("greedy");
	MISS("unrelated");
	stage_close(&stage);
}

static void
plan_of_cause_stays_after_it_ends(void)
{
	open_fault(80, 24);
	fault->id = 900;
	fault->cause = 401;
	stage_type(&stage, ":fault 900\ra");
	CU_ASSERT_STRING_EQUAL(stage.ui.flow.action.name, "501");
	fault->cause = 0;
	plan = (struct drover_plan_row *)plan_find(&stage.data, 501);
	plan->state = DROVER_PLAN_STATE_SUCCEEDED;
	stage_type(&stage, "\033");
	SEE("Plan P501");
	SEE("succeeded");
	stage_close(&stage);
}

static void
replaced_plan_warns(void)
{
	open_fault(80, 24);
	plan->id = 600;
	stage_draw(&stage);
	stage_type(&stage, "a");
	SEE("just moved to P600");
	stage_type(&stage, "a");
	CU_ASSERT_STRING_EQUAL(stage.ui.flow.action.name, "600");
	stage_close(&stage);
}

static void
fault_without_plan_offers_no_other(void)
{
	open_fault(80, 24);
	plan->header.generation = 0;
	stage_type(&stage, "a");
	SEE("none is proposed");
	SEE("this fault has no plan");
	CU_ASSERT_EQUAL(stage.ui.screen, SCREEN_FAULT);
	stage_type(&stage, ":fault 77\r");
	SEE("F77 is not among");
	stage_type(&stage, "\r");
	CU_ASSERT_STRING_EQUAL(stage.ui.flow.action.target,
	    "/api/v1/faults/77");
	stage_close(&stage);
}

static void
graph_includes_start_at_any_age(void)
{
	struct fault_state *state = &stage.ui.fault;
	int column;

	open_fault(80, 24);
	for (int64_t age_s = 0; age_s < 1000000; age_s = age_s * 2 + 1) {
		fault->since = (NOW_S - age_s) * NS_PER_S;
		fault_state_settle_graph(state, fault, NOW_S);
		column = graph_column(&state->graph, NOW_S - age_s);
		CU_ASSERT(column > FAULT_GRAPH_COLUMNS / 4);
		CU_ASSERT(column < FAULT_GRAPH_COLUMNS);
	}
	CU_ASSERT_STRING_EQUAL(state->graph.curves[0].object, "backend/ollama");
	CU_ASSERT_STRING_EQUAL(state->graph.curves[1].metric, "errors");
	/* The graph of an old fault is not loaded again. */
	state->graph.stale = false;
	CU_ASSERT_FALSE(fault_state_settle_graph(state, fault, NOW_S + 600));
	stage_close(&stage);
}

static void
runbook_scrolls_beside_plan(void)
{
	char text[1024] = "";

	open_fault(80, 24);
	for (int i = 10; i < 50; i++)
		snprintf(text + strlen(text), 16, "  line %d\n", i);
	manual_parse(&stage.ui.fault.runbook, text, (int)strlen(text));
	stage_draw(&stage);
	SEE("line 10");
	stage_type(&stage, "j");
	SEE("line 17");
	SEE("Plan P500");
	stage_key(&stage, KEY_CODE_END);
	SEE("line 49");
	stage_key(&stage, KEY_CODE_HOME);
	SEE("Affected");
	stage_close(&stage);
}

static void
every_size_shows_fault(void)
{
	open_fault(80, 24);
	fault_state_settle_graph(&stage.ui.fault, fault, NOW_S);
	for (int width = UI_LEAST_WIDTH; width < 170; width += 13) {
		for (int height = UI_LEAST_HEIGHT; height < 30; height++) {
			stage.ui.width = width;
			stage.ui.height = height;
			grid_resize(&stage.grid, width, height);
			stage_draw(&stage);
			SEE("F400");
		}
	}
	stage_close(&stage);
}

static void
runbook_of_any_length_scrolls_to_end(void)
{
	char text[1024] = "", last[16];

	for (int i = 10; i < 50; i++) {
		open_fault(100, 40);
		snprintf(last, sizeof(last), "line %d", i);
		snprintf(text + strlen(text), 20, "  %s\n", last);
		manual_parse(&stage.ui.fault.runbook, text, (int)strlen(text));
		stage_draw(&stage);
		stage_key(&stage, KEY_CODE_END);
		SEE(last);
		stage_key(&stage, KEY_CODE_HOME);
		SEE("Affected");
		stage_close(&stage);
	}
}

static const struct suite_test tests[] = {
	{"only affected clients are listed", only_affected_clients_are_listed},
	{"the plan of a cause stays after it ends",
	    plan_of_cause_stays_after_it_ends},
	{"a replaced plan warns", replaced_plan_warns},
	{"a fault without a plan offers no other",
	    fault_without_plan_offers_no_other},
	{"the graph includes the start at any age",
	    graph_includes_start_at_any_age},
	{"the runbook scrolls beside the plan", runbook_scrolls_beside_plan},
	{"every size shows the fault", every_size_shows_fault},
	{"a runbook of any length scrolls to its end",
	    runbook_of_any_length_scrolls_to_end},
};

SUITE_MAIN("ui-fault", tests)
