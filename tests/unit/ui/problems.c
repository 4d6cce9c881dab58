/* Check the Problems tab, and the decisions that are made on it. */
#include <locale.h>
#include <string.h>

#include "answers.h"
#include "asked.h"
#include "fixture.h"
#include "fixture_machine.h"
#include "input/input.h"
#include "lib/str.h"
#include "lib/util.h"
#include "status/status.h"
#include "tests/unit/suite.h"
#include "view/problems.h"

#define SEE(text)	CU_ASSERT(stage_shows(&stage, text))
#define MISS(text)	CU_ASSERT_FALSE(stage_shows(&stage, text))
#define WOULD(number)	ANSWER_PREVIEWED "\"would\":{\"number\":" #number \
	",\"subject\":\"gemma3\"}}"
#define HOUR_NS		(3600 * NS_PER_S)

static struct drover_fault_row *fault;
static struct drover_plan_row *plan;

static void
open_tab(enum machine_scene scene, int width, int height)
{
	setlocale(LC_CTYPE, "C.UTF-8");
	machine_open(&stage, scene, width, height, GLYPH_MODE_BLOCK);
	stage.ui.no_acts = NULL;
	body = NULL;
	fault = (struct drover_fault_row *)fault_with_id(&stage.data, 11);
	plan = (struct drover_plan_row *)plan_find(&stage.data, 12);
	stage_type(&stage, "3");
}

/* Let the moved-row warning expire. */
static void
settle(void)
{
	data_note(&stage.data);
	for (int i = 0; i <= UI_FREEZE_TICKS; i++) {
		stage_draw(&stage);
		ui_tick(&stage.ui);
	}
}

static void
finish_repair(int64_t age_ns)
{
	plan->state = DROVER_PLAN_STATE_SUCCEEDED;
	plan->undoable = DROVER_SUPPORT_YES;
	plan->started = plan->ended = fault->ended = FIXTURE_NOW_NS - age_ns;
	fault->state = DROVER_FAULT_STATE_CLOSED;
	fault->plan = 0;
	settle();
}

static void
preview(const char *key, const char *response)
{
	stage_type(&stage, key);
	CU_ASSERT(take());
	answer(response);
}

static void
fault_has_cause_and_repair_above_predictions(void)
{
	struct drover_prediction_row prediction;

	open_tab(MACHINE_BROKEN, 80, 24);
	fixture_prediction(&prediction, 0, FIXTURE_NOW_NS);
	model_add(&stage.data, DROVER_TABLE_PREDICTION, &prediction);
	settle();
	CU_ASSERT(stage_row_of(&stage, "Cause ") > 0);
	CU_ASSERT(stage_row_of(&stage, "Cause ") <
	    stage_row_of(&stage, "Repair "));
	CU_ASSERT(stage_row_of(&stage, "Repair ") <
	    stage_row_of(&stage, "is filling up"));
	SEE("press a to approve");
	SEE("Affected  gemma3");
	SEE("client 172.17.0.3 (4 failed)");
	SEE("Impact    of the repair: ");
	MISS("No problem");
	stage_type(&stage, "j\r");
	CU_ASSERT_EQUAL(stage.ui.screen, SCREEN_PREDICTIONS);
	close_stage();
}

static void
changes_are_listed_below_an_open_problem(void)
{
	struct drover_difference_row row = {.target = "n1/ollama"};

	open_tab(MACHINE_BROKEN, 80, 30);
	MISS("In the last day");
	for (row.id = 1; row.id <= 9; row.id++) {
		row.since = FIXTURE_NOW_NS - row.id * HOUR_NS;
		str_fmt(row.text, sizeof(row.text), "change %d", (int)row.id);
		model_add(&stage.data, DROVER_TABLE_DIFFERENCE, &row);
	}
	settle();
	SEE("n1/ollama: change 1");
	SEE("more; see droverctl doctor");
	SEE("press a to approve");
	close_stage();
}

static void
routing_is_mentioned_only_if_it_happens(void)
{
	struct drover_step_row step = {.plan = 12, .n = 9,
		.operation = "quarantine", .target = "n1/ollama"};
	struct drover_route_row route = {.requests = 1};

	open_tab(MACHINE_BROKEN, 120, 40);
	model_add(&stage.data, DROVER_TABLE_STEP, &step);
	preview("a", WOULD(1000));
	MISS("sending requests");
	MISS("replica");
	model_add(&stage.data, DROVER_TABLE_ROUTE, &route);
	stage_draw(&stage);
	SEE("stop sending requests");
	close_stage();
}

static void
yes_approves_displayed_plan(void)
{
	open_tab(MACHINE_BROKEN, 80, 24);
	strcpy(plan->hash, "abc");
	/* A key that was typed before the preview confirms nothing. */
	preview("ay", WOULD(1000));
	CU_ASSERT_EQUAL(stage.ui.flow.state, FLOW_PREVIEW);
	stage_type(&stage, "n");
	CU_ASSERT_EQUAL(stage.ui.flow.state, FLOW_NONE);
	preview("a", WOULD(1000));
	stage_type(&stage, "y");
	CU_ASSERT_FATAL(take());
	CU_ASSERT_STRING_EQUAL(request.target, "/api/v1/plans/12/approve");
	CU_ASSERT_STRING_EQUAL(text_of("hash"), "abc");
	CU_ASSERT_FALSE(has("preview"));
	close_stage();
}

static void
resumed_topic_repeats_its_label(void)
{
	struct plan_brief brief = {.count = 0};

	plan_brief_add(&brief, ROLE_TEXT, "impact", "of the group");
	plan_brief_add(&brief, ROLE_TEXT, "repair", "unload");
	plan_brief_add(&brief, ROLE_TEXT, "repair", "then load");
	plan_brief_add(&brief, ROLE_TEXT, "impact", "of the repair");
	CU_ASSERT_STRING_EQUAL(brief.lines[2].label, "");
	CU_ASSERT_STRING_EQUAL(brief.lines[3].label, "impact");
}

static void
yes_needs_drawn_preview(void)
{
	open_tab(MACHINE_BROKEN, 80, 24);
	finish_repair(0);
	stage_type(&stage, "R");
	CU_ASSERT_FATAL(take());
	flow_answered(&stage.ui, &(struct flow_response){
	    .number = request.number, .body = WOULD(3001),
	    .length = strlen(WOULD(3001)) });
	act_key(&stage.ui, &stage.data, 'y', 0, 0);
	CU_ASSERT_EQUAL(stage.ui.flow.state, FLOW_PREVIEW);
	stage.ui.height = UI_LEAST_HEIGHT - 1;
	stage_draw(&stage);
	stage_type(&stage, "y");
	CU_ASSERT_EQUAL(stage.ui.flow.state, FLOW_PREVIEW);
	stage.ui.height = UI_LEAST_HEIGHT;
	stage_draw(&stage);
	SEE("Roll back plan P12 and interrupt service?");
	stage_type(&stage, "y");
	CU_ASSERT_EQUAL(stage.ui.flow.state, FLOW_SUBMIT);
	close_stage();
}

static void
only_yes_confirms_interrupting_rollback(void)
{
	open_tab(MACHINE_BROKEN, 80, 24);
	finish_repair(2 * HOUR_NS);
	preview("R", WOULD(3001));
	SEE("gemma3 will be unavailable");
	MISS("replica");
	MISS("refused");
	stage_type(&stage, "\rtoo slow\r\r");
	CU_ASSERT_EQUAL(stage.ui.flow.state, FLOW_PREVIEW);
	stage_type(&stage, "y");
	CU_ASSERT_FATAL(take());
	CU_ASSERT_STRING_EQUAL(text_of("typed"), "12");
	CU_ASSERT_STRING_EQUAL(text_of("reason"), "too slow");
	close_stage();
}

/* A rollback is guarded only once its plan has succeeded. */
static void
late_warning_is_no_refusal(void)
{
	static const char refusal[] = "{\"reply\":{\"number\":3001}}";

	open_tab(MACHINE_BROKEN, 80, 24);
	finish_repair(0);
	preview("R", WOULD(1000));
	stage_type(&stage, "y");
	CU_ASSERT_FATAL(take());
	flow_answered(&stage.ui, &(struct flow_response){
	    .number = request.number, .body = refusal,
	    .length = strlen(refusal) });
	preview("", WOULD(3001));
	SEE("the impact has changed");
	SEE("gemma3 will be unavailable");
	stage_type(&stage, "y");
	CU_ASSERT_FATAL(take());
	CU_ASSERT_STRING_EQUAL(text_of("typed"), "12");
	close_stage();
}

static void
yes_overrides_only_displayed_warning(void)
{
	open_tab(MACHINE_BROKEN, 80, 24);
	finish_repair(0);
	preview("R", WOULD(3003));
	stage_type(&stage, "y");
	CU_ASSERT_EQUAL(stage.ui.flow.state, FLOW_PREVIEW);
	preview("nR", WOULD(1000));
	stage_type(&stage, "y");
	CU_ASSERT_FATAL(take());
	CU_ASSERT_FALSE(has("typed"));
	CU_ASSERT_STRING_EQUAL(text_of("reason"), FLOW_DEFAULT_REASON);
	/* A drain still needs the name. */
	preview("\033:drain n1\r", WOULD(3001));
	stage_type(&stage, "y");
	CU_ASSERT_EQUAL(stage.ui.flow.state, FLOW_PREVIEW);
	close_stage();
}

static void
keys_work_on_a_problem_without_a_plan(void)
{
	for (int i = 0; i < 4; i++) {
		struct drover_fault_row other;
		struct selection here;

		open_tab(MACHINE_BROKEN, 80, 24);
		other = *fault;
		other.id = 99;
		other.plan = other.incident = 0;
		other.since -= HOUR_NS;
		other.severity = DROVER_SEVERITY_CRITICAL;
		if (i >= 2)
			finish_repair(0);
		model_add(&stage.data, DROVER_TABLE_FAULT, &other);
		settle();
		stage_type(&stage, i % 2 ? "1" : "3");
		stage_key(&stage, KEY_CODE_HOME);
		settle();
		view_selection(&stage.ui, &stage.data, &here);
		CU_ASSERT(here.fault != NULL && here.fault->id == 99);
		stage_type(&stage, i < 2 ? "a" : "R");
		CU_ASSERT(take() && has("preview"));
		CU_ASSERT_STRING_EQUAL(stage.ui.flow.action.title,
		    i < 2 ? "approve P12" : "rollback P12");
		close_stage();
	}
}

static void
ended_problem_stays_while_it_can_be_undone(void)
{
	open_tab(MACHINE_BROKEN, 80, 24);
	finish_repair(2 * HOUR_NS);
	plan->undoable = DROVER_SUPPORT_NO;
	stage_type(&stage, "1R");
	plan->undoable = DROVER_SUPPORT_YES;
	SEE("P12 has made no change that can be undone");
	stage_type(&stage, "3");
	settle();
	SEE("R undo");
	plan->undoable = DROVER_SUPPORT_NO;
	settle();
	MISS("Ended");
	plan->undoable = DROVER_SUPPORT_YES;
	fault->header.generation = 0;
	settle();
	SEE("R undo");
	plan->ended -= 24 * HOUR_NS;
	settle();
	MISS("Ended");
	close_stage();
}

static void
latest_action_can_be_undone(void)
{
	open_tab(MACHINE_BROKEN, 80, 24);
	finish_repair(HOUR_NS);
	fault->header.generation = 0;
	plan->fault = plan->id;
	settle();
	stage_type(&stage, "1R");
	CU_ASSERT(take() && has("preview"));
	CU_ASSERT_STRING_EQUAL(stage.ui.flow.action.title, "rollback P12");
	close_stage();
}

static void
idle_keys_give_the_reason(void)
{
	open_tab(MACHINE_IDLE, 80, 24);
	ROW_EACH(row, &stage.data, model)
		((struct drover_model_row *)row)->state =
		    DROVER_MODEL_STATE_STORED;
	ROW_EACH(row, &stage.data, plan)
		((struct drover_plan_row *)row)->header.generation = 0;
	settle();
	stage_type(&stage, "1f");
	SEE("no model is known to be loaded");
	stage_type(&stage, "R");
	SEE("there is nothing to undo");
	close_stage();
	open_tab(MACHINE_BROKEN, 80, 24);
	finish_repair(HOUR_NS);
	stage_type(&stage, "S");
	settle();
	stage_type(&stage, "a");
	SEE("cannot approve P12: it has succeeded");
	close_stage();
}

static void
unused_models_are_affected_too(void)
{
	open_tab(MACHINE_BROKEN, 80, 24);
	fault->device[0] = '\0';
	ROW_EACH(row, &stage.data, backend)
		((struct drover_backend_row *)row)->state =
		    DROVER_BACKEND_STATE_DOWN;
	settle();
	SEE("3 models affected");
	SEE("Affected  3 models are unavailable (");
	close_stage();
}

static void
plan_without_fault_is_listed_once(void)
{
	open_tab(MACHINE_BROKEN, 80, 24);
	fault->header.generation = 0;
	plan->fault = plan->id;
	for (int state = DROVER_PLAN_STATE_PROPOSED;
	    state <= DROVER_PLAN_STATE_ROLLING_BACK; state++) {
		const struct ui_list *list = &stage.ui.list[SCREEN_PROBLEMS];

		plan->state = (uint8_t)state;
		settle();
		CU_ASSERT_EQUAL(list->count, 1);
		SEE("Repair ");
	}
	close_stage();
}

static void
calm_tab_says_what_is_unknown(void)
{
	struct drover_bypass_row *bypass;

	open_tab(MACHINE_IDLE, 100, 24);
	SEE("No problem found");
	SEE("in the server's log");
	SEE("GPU n1/0");
	bypass = (void *)data_next(&stage.data, DROVER_TABLE_BYPASS, NULL);
	bypass->coverage = DROVER_COVERAGE_UNREADABLE;
	strcpy(bypass->problem, "permission denied");
	machine_remove_gpu(&stage);
	settle();
	MISS("in the server's log");
	SEE("fail: permission denied");
	SEE("drover can read none");
	ROW_EACH(row, &stage.data, backend)
		((struct drover_backend_row *)row)->header.generation = 0;
	settle();
	SEE("no model server was found");
	MISS("No problem found");
	stage.data.liveness = DROVER_WRITER_CLOSED;
	settle();
	SEE("droverd is not responding");
	MISS("No problem found");
	MISS("Watched");
	close_stage();
}

static void
recurring_fault_has_latest_start(void)
{
	struct drover_event event = {.kind = "fault.opened",
		.object = "fault/11", .time_ns = FIXTURE_NOW_NS};

	open_tab(MACHINE_BROKEN, 120, 24);
	fault->flaps = 2;
	fault->since = FIXTURE_NOW_NS - 600 * NS_PER_S;
	data_add_event(&stage.data, &event);
	settle();
	SEE("again since 00:12, 3 times from 00:02");
	MISS("Time  ");
	stage.ui.width = 80;
	settle();
	SEE("Time      again since 00:12, 3 times from 00:02");
	close_stage();
}

static void
selected_item_is_visible_at_every_size(void)
{
	const struct ui_list *list = &stage.ui.list[SCREEN_PROBLEMS];

	for (int height = 8; height < 50; height += 4) {
		open_stage(20 + 4 * height, height);
		stage_type(&stage, "3");
		CU_ASSERT(list->count > 4);
		for (int i = 0; i < list->count; i++) {
			int y = stage_row_of(&stage, "│▸");

			CU_ASSERT_EQUAL(view_line_at(&stage.ui, &stage.data, y,
			    4), i);
			stage_type(&stage, "j");
		}
		close_stage();
	}
}

/* Return true if the part of a runbook for a class contains a text. */
static bool
runbook_has(const char *class, const char *text)
{
	struct manual page = {.line_count = 0};
	bool found = false;

	manual_set_path(MAN_DIRECTORY);
	CU_ASSERT_EQUAL(manual_load_runbook(&page, "drover-sample(7)", class,
	    80, false), 0);
	for (int i = 0; i < page.line_count; i++)
		found |= strstr(page.lines[i].text, text) != NULL;
	manual_release(&page);
	return found;
}

static void
runbook_has_steps_of_its_fault(void)
{
	CU_ASSERT(runbook_has("gpu.link", "1.   Check the log"));
	CU_ASSERT(!runbook_has("gpu.link", "Restart it"));
	CU_ASSERT(!runbook_has("gpu.link", "ten seconds"));
	CU_ASSERT(!runbook_has("gpu.lost", "Check the log"));
	CU_ASSERT(runbook_has("disk.full", "2.   Restart it"));
	CU_ASSERT(!runbook_has("disk.full", "five minutes"));
	CU_ASSERT(!runbook_has("disk.full", "excerpt"));
}

static void
runbook_is_a_section_of_its_page(void)
{
	const char *name = "drover-second-fault(7)";
	struct manual *page = &stage.ui.manual;

	open_stage(80, 24);
	manual_set_path(MAN_DIRECTORY);
	CU_ASSERT_EQUAL_FATAL(manual_load_runbook(page, name, "gpu.link", 80,
	    true), 0);
	CU_ASSERT_EQUAL_FATAL(page->line_count, 1);
	CU_ASSERT(strstr(page->lines[0].text, "Follow drover-other") != NULL);

	/* A page that names no runbook is shown from its description. */
	CU_ASSERT_EQUAL_FATAL(manual_load_runbook(page, "drover-whole(7)",
	    "gpu.link", 80, true), 0);
	CU_ASSERT_EQUAL_FATAL(page->line_count, 4);
	CU_ASSERT_STRING_EQUAL(page->lines[2].text, "DETAILS");

	CU_ASSERT_EQUAL_FATAL(manual_load(page, name, 80, true), 0);
	manual_loaded(&stage.ui, "", 0);
	CU_ASSERT_STRING_EQUAL(page->lines[stage.ui.list[
	    SCREEN_MANUAL].top].text, "SECOND FAULT");
	CU_ASSERT_STRING_EQUAL(page->links[stage.ui.browser.link].name,
	    "drover-other(7)");
	close_stage();
}

static void
fault_screen_keeps_its_fault(void)
{
	const int64_t id = 7;

	open_stage(160, 48);
	ui_show_fault(&stage.ui, id);
	stage_type(&stage, "3");
	for (int i = 0; i < stage.ui.list[SCREEN_PROBLEMS].count; i++) {
		problem_list_follow(&stage.ui, &stage.data);
		stage_type(&stage, "j");
	}
	CU_ASSERT_NOT_EQUAL(stage.ui.fault.id, id);
	stage_type(&stage, "\033");
	CU_ASSERT_EQUAL(stage.ui.screen, SCREEN_FAULT);
	CU_ASSERT_EQUAL(stage.ui.fault.id, id);
	close_stage();
}

static void
plan_row_has_no_internal_names(void)
{
	open_tab(MACHINE_BROKEN, 120, 40);
	fault->header.generation = 0;
	stage_type(&stage, "1");
	settle();
	MISS("settings.restore of");
	SEE("n1/ollama gemma3:latest: ");
	close_stage();
}

static void
one_key_undoes_the_latest_repair(void)
{
	struct drover_plan_row earlier;

	open_tab(MACHINE_BROKEN, 80, 24);
	stage_type(&stage, "1");
	finish_repair(0);
	earlier = *plan;
	earlier.id = 13;
	earlier.started = earlier.ended = FIXTURE_NOW_NS - HOUR_NS;
	model_add(&stage.data, DROVER_TABLE_PLAN, &earlier);
	stage_type(&stage, "R");
	CU_ASSERT_FATAL(take());
	answer(WOULD(1000));
	CU_ASSERT_STRING_EQUAL(stage.ui.flow.action.name, "12");
	SEE("n1/ollama gemma3");
	stage_type(&stage, "y");
	CU_ASSERT(take());
	close_stage();
}

static void
an_earlier_repair_is_not_undone_instead(void)
{
	struct drover_plan_row earlier;

	open_tab(MACHINE_BROKEN, 80, 24);
	stage_type(&stage, "1");
	finish_repair(0);
	earlier = *plan;
	earlier.id = 13;
	earlier.started = earlier.ended = FIXTURE_NOW_NS - HOUR_NS;
	plan->undoable = DROVER_SUPPORT_NO;
	model_add(&stage.data, DROVER_TABLE_PLAN, &earlier);
	settle();
	stage_type(&stage, "R");
	SEE("P12 has made no change that can be undone");
	close_stage();
}

static void
hung_server_is_restarted(void)
{
	struct drover_backend_row *backend;

	open_tab(MACHINE_IDLE, 160, 48);
	backend = (struct drover_backend_row *)data_only_backend(&stage.data);
	backend->repair = DROVER_REPAIR_CONTAINER;
	backend->state = DROVER_BACKEND_STATE_SILENT;
	stage_type(&stage, "4j");
	settle();
	SEE("r restart");
	backend->state = DROVER_BACKEND_STATE_DOWN;
	settle();
	SEE("r start");
	close_stage();
}

static void
result_has_one_name(void)
{
	struct drover_request_row row = {.id = "r", .node = "n1", .model = "m",
		.state = DROVER_REQUEST_STATE_REFUSED, .status = 503,
		.attempts = 0, .started = FIXTURE_NOW_NS};

	open_tab(MACHINE_IDLE, 160, 48);
	model_add(&stage.data, DROVER_TABLE_REQUEST, &row);
	stage_type(&stage, "Q");
	settle();
	SEE(" failed  ");
	SEE(" rejected  ");
	MISS("refused");
	close_stage();
}

static void
undone_repair_is_mentioned(void)
{
	open_tab(MACHINE_BROKEN, 160, 48);
	MISS("was undone");
	plan->state = DROVER_PLAN_STATE_ROLLED_BACK;
	plan->started = plan->ended = FIXTURE_NOW_NS;
	plan->verdict = DROVER_PLAN_VERDICT_WORSE;
	settle();
	MISS("its repair P12 was undone");
	plan->verdict = DROVER_PLAN_VERDICT_NO_EFFECT;
	settle();
	SEE("Earlier   its repair P12 was undone at ");
	close_stage();
}

static void
missing_model_has_its_unloading(void)
{
	struct drover_event event = {.kind = "model.unloaded",
		.text = "unloaded before its keep-alive time ended"};

	open_tab(MACHINE_BROKEN, 80, 24);
	str_set(fault->class, sizeof(fault->class), "model.missing");
	str_set(fault->device, sizeof(fault->device), "gemma3:latest");
	str_set(fault->diagnosis, sizeof(fault->diagnosis), "unknown");
	fault->explanation[0] = '\0';
	settle();
	MISS("it was unloaded");
	str_set(event.node, sizeof(event.node), fault->node);
	str_set(event.object, sizeof(event.object), "model/gemma3:latest");
	event.time_ns = fault->since - 5 * NS_PER_S;
	data_add_event(&stage.data, &event);
	settle();
	SEE("it was unloaded before its keep-alive");
	stage_type(&stage, "\r");
	SEE("it was unloaded before its keep-alive");
	close_stage();
}

static const struct suite_test tests[] = {
	{"a and R work on a problem without a plan",
	    keys_work_on_a_problem_without_a_plan},
	{"a missing model has its unloading", missing_model_has_its_unloading},
	{"an undone repair is mentioned", undone_repair_is_mentioned},
	{"a result has one name", result_has_one_name},
	{"a hung server is restarted, not started", hung_server_is_restarted},
	{"an earlier repair is not undone instead",
	    an_earlier_repair_is_not_undone_instead},
	{"one key undoes the latest repair", one_key_undoes_the_latest_repair},
	{"a plan's row has no internal names", plan_row_has_no_internal_names},
	{"a fault has its cause and repair above the predictions",
	    fault_has_cause_and_repair_above_predictions},
	{"routing is mentioned only if it happens",
	    routing_is_mentioned_only_if_it_happens},
	{"yes approves the displayed plan", yes_approves_displayed_plan},
	{"a resumed topic repeats its label", resumed_topic_repeats_its_label},
	{"yes needs a drawn preview", yes_needs_drawn_preview},
	{"only yes confirms an interrupting rollback",
	    only_yes_confirms_interrupting_rollback},
	{"changes are listed below an open problem",
	    changes_are_listed_below_an_open_problem},
	{"a late warning is no refusal", late_warning_is_no_refusal},
	{"yes overrides only the displayed warning",
	    yes_overrides_only_displayed_warning},
	{"an ended problem stays while it can be undone",
	    ended_problem_stays_while_it_can_be_undone},
	{"the latest action can be undone", latest_action_can_be_undone},
	{"idle keys give the reason", idle_keys_give_the_reason},
	{"unused models are affected too", unused_models_are_affected_too},
	{"a plan without a fault is listed once",
	    plan_without_fault_is_listed_once},
	{"a calm tab says what is unknown", calm_tab_says_what_is_unknown},
	{"a recurring fault has its latest start",
	    recurring_fault_has_latest_start},
	{"the selected item is visible at every size",
	    selected_item_is_visible_at_every_size},
	{"the Fault screen keeps its fault", fault_screen_keeps_its_fault},
	{"the runbook has the steps of its fault",
	    runbook_has_steps_of_its_fault},
	{"a runbook is a section of its page",
	    runbook_is_a_section_of_its_page},
};

SUITE_MAIN("ui-problems", tests)
