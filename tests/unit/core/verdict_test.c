/*
 * Check that the readers of the verdict agree, for each trouble and each source
 * that can show it.  The model "m" works on n2, and has the trouble on n3.
 * Each scene is repeated with a second model, "k", which only n3 has.
 */
#include <math.h>
#include <stdio.h>

#include "core/diagnose/offload.h"
#include "core/heal/impact.h"
#include "core/heal/settle.h"
#include "core/publish/row_text.h"
#include "core/sample/backends.h"
#include "core/serving/serving.h"
#include "lib/str.h"
#include "lib/util.h"
#include "rules/fault.h"
#include "rules/guard.h"
#include "shm/finding_table.h"
#include "tests/unit/core/door.h"
#include "tests/unit/core/plan_fixture.h"
#include "tests/unit/core/rows.h"
#include "tests/unit/suite.h"

enum shown_by {
	BY_CANARY,	/* a fault, and routes that show nothing */
	BY_ROUTE,	/* a fault, and the route of "m" */
	BY_ALL_ROUTES,
	BY_FAULT_ALONE,	/* the node has no router */
	BY_LOG,
	BY_LOG_WITHOUT_MODEL,
	BY_LOG_AGAINST_CANARY,
	BY_LOG_UNTIL_REPAIR,
	BY_OLD_LOG,	/* the node publishes no record */
	BY_OLD_LOG_WITHOUT_MODEL
};

/*
 * The letters say what holds for a replica on n3:
 *
 *	U  a screen shows it as up
 *	S  it is a survivor if n2 is restarted or drained, or loses the model
 *	L  it is a loss if n3 is restarted
 *	P  the placer counts it
 *	R  the router may try it
 *	W  an operator's restart waits for a direct request to its server
 */
static const struct scene {
	enum fault_class	 class;
	enum shown_by		 source;
	const char		*alone, *beside, *neighbour;
} scenes[] = {
	{ FAULT_NONE, BY_CANARY, "USLPRW", "USLPRW", "USLPRW" },
	{ FAULT_BACKEND_STUCK, BY_ROUTE, "R", "RW", "ULPRW" },
	{ FAULT_BACKEND_STUCK, BY_ALL_ROUTES, "R", "R", "R" },
	{ FAULT_BACKEND_STUCK, BY_FAULT_ALONE, "R", "R", "R" },
	{ FAULT_BACKEND_BADOUTPUT, BY_ROUTE, "RW", "RW", "ULPRW" },
	{ FAULT_BACKEND_BADOUTPUT, BY_CANARY, "RW", "RW", "RW" },
	/* The server responds, so it may have recovered already. */
	{ FAULT_BACKEND_CRASH, BY_CANARY, "URW", "URW", "URW" },
	{ FAULT_BACKEND_EMPTY, BY_CANARY, "RW", "RW", "RW" },
	{ FAULT_MODEL_FAILING, BY_ROUTE, "RW", "RW", "USLPRW" },
	{ FAULT_MODEL_FAILING, BY_CANARY, "RW", "RW", "USLPRW" },
	{ FAULT_MODEL_DAMAGED, BY_CANARY, "ULRW", "ULRW", "USLPRW" },
	{ FAULT_NONE, BY_LOG, "LPRW", "LPRW", "USLPRW" },
	{ FAULT_NONE, BY_LOG_WITHOUT_MODEL, "ULPRW", "ULPRW", "ULPRW" },
	{ FAULT_NONE, BY_LOG_AGAINST_CANARY, "ULPRW", "ULPRW", "USLPRW" },
	{ FAULT_NONE, BY_LOG_UNTIL_REPAIR, "USLPRW", "USLPRW", "USLPRW" },
	{ FAULT_NONE, BY_OLD_LOG, "ULPRW", "ULPRW", "USLPRW" },
	{ FAULT_NONE, BY_OLD_LOG_WITHOUT_MODEL, "ULPRW", "ULPRW", "ULPRW" },
};

static struct table_image routes, offloads, fault_rows, no_rows;
static struct replica_records records;
static struct backend_status status;

static void
report(enum request_source source, const char *model, bool fails, int count)
{
	struct request_report request = { .source = source, .count = 1,
		.stage = REQUEST_ENDED, .has_server_error = fails,
		.result = fails ? REPORT_FAILED : REPORT_SERVED };

	COPY(request.model, model);
	while (count-- > 0) {
		request.ended_ns = records.now_ns + NS_PER_S;
		records_begin(&records, &status, records.now_ms + 1000,
		    request.ended_ns);
		records_report(&records, &request);
	}
}

static void
publish_records(size_t count)
{
	struct offload_replica replicas[] = {
		{ .backend = "a", .model = "m", .load = 1, .is_listed = true },
		{ .backend = "a", .model = "k", .load = 2, .is_listed = true }
	};
	static struct backends local = { .statuses = &status, .published = 1 };
	static const struct core_services core = { .name = "n3",
		.backends = &local };
	const struct offload offload = { .core = &core,
		.memory = { .replicas = replicas, .count = count } };

	CU_ASSERT_EQUAL(offload_set_rows(&offload, &offloads), 0);
}

static void
publish_log(enum shown_by source, size_t count)
{
	struct drover_fault_row fault = { .class = "requests.failing",
		.node = "n3", .target = "n3", .device = "m",
		.state = DROVER_FAULT_STATE_OPEN };

	if (source == BY_OLD_LOG_WITHOUT_MODEL)
		COPY(fault.device, FINDING_BACKEND "n3/a");
	if (source >= BY_LOG) {
		CU_ASSERT_EQUAL(table_image_name(&fault_rows, "1", &fault), 0);
		report(SOURCE_LOG, source == BY_LOG_WITHOUT_MODEL ? "" : "m",
		    true, VERDICT_FAILURES);
	}
	if (source == BY_LOG_UNTIL_REPAIR)
		report(SOURCE_CANARY, "m", true, 2);
	if (source == BY_LOG_UNTIL_REPAIR || source == BY_LOG_AGAINST_CANARY)
		report(SOURCE_CANARY, "m", false, 1);
	if (source < BY_OLD_LOG)
		publish_records(count);
}

static void
add_model(const struct scene *scene, const char *model)
{
	struct drover_route_row route = { .node = "n3", .backend = "a",
		.health = DROVER_HEALTH_OK };
	struct row_placement wanted = { .least = 1, .most = 2 };
	bool shows = scene->source == BY_ALL_ROUTES ||
	    (scene->source == BY_ROUTE && model[0] == 'm');

	add_replica("n3", model, DROVER_MODEL_STATE_LOADED);
	COPY(wanted.model, model);
	put(ROW_TABLE_PLACEMENT, &wanted);
	COPY(route.model, model);
	if (shows && scene->class == FAULT_BACKEND_STUCK)
		route.health = DROVER_HEALTH_HUNG;
	if (shows && scene->class == FAULT_MODEL_FAILING)
		route.breaker = DROVER_BREAKER_OPEN;
	route.nonsense = shows && scene->class == FAULT_BACKEND_BADOUTPUT;
	if (scene->source != BY_FAULT_ALONE)
		CU_ASSERT_EQUAL(table_image_name(&routes, model, &route), 0);
}

static void
set_up(const struct scene *scene, size_t count)
{
	struct row_fault fault = { .id = 900, .class = scene->class,
		.state = FAULT_STATE_OPEN, .target = "n3/a", .open_ms = 1 };

	begin(FEATURE_NEWEST);
	begin_image(&routes, DROVER_TABLE_ROUTE);
	begin_image(&offloads, DROVER_TABLE_OFFLOAD);
	begin_image(&fault_rows, DROVER_TABLE_FAULT);
	healer.rows.routes = &routes;
	healer.rows.offloads = &offloads;
	healer.rows.faults = &fault_rows;
	status = (struct backend_status){ .name = "a" };
	rows_name_backend(&backends, "n3", "a", DROVER_BACKEND_STATE_UP, 4, 1,
	    1);
	add_replica("n2", "m", DROVER_MODEL_STATE_LOADED);
	add_model(scene, "m");
	if (count == 2)
		add_model(scene, "k");
	publish_log(scene->source, count);
	if (scene->class == FAULT_MODEL_FAILING ||
	    scene->class == FAULT_MODEL_DAMAGED)
		COPY(fault.device, "m");
	if (scene->class != FAULT_NONE)
		put(ROW_TABLE_FAULT, &fault);
	healer_forget_rows(&healer);
}

static void
tear_down(void)
{
	end();
	table_image_free(&routes);
	table_image_free(&offloads);
	table_image_free(&fault_rows);
	records_free(&records);
	memset(&records, 0, sizeof(records));
}

/* Return the model's entry in a plan's impact.  Its name is NULL if none. */
static struct impact_model
measure(enum strategy_number strategy, const char *node, const char *model)
{
	struct row_plan plan = { .strategy = strategy };
	struct impact_model found = { .name = NULL };
	struct impact impact;

	COPY(plan.node, node);
	target_of_backend(plan.target, node, "a");
	CU_ASSERT_EQUAL(impact_measure(&impact, &healer, door.state, &plan), 0);
	for (size_t i = 0; i < impact.count; i++)
		if (model_name_same(impact.models[i].name, model))
			found = impact.models[i];
	impact_free(&impact);
	return found;
}

/* All four guards must give the same result. */
static bool
is_survivor(const char *model)
{
	struct row_plan plan = { .strategy = STRATEGY_MODEL_REMOVE,
		.node = "n2", .target = "n2/a" };
	struct serving rows = healer.rows;
	struct serving_model *list;
	bool survives;

	add_replica("n2", model, DROVER_MODEL_STATE_LOADED);
	healer_forget_rows(&healer);
	COPY(plan.device, model);
	survives = stored_measure(&healer, door.state, &plan).remaining == 1;
	CU_ASSERT_EQUAL(measure(STRATEGY_BACKEND_RESTART, "n2",
	    model).unavailable, !survives);
	CU_ASSERT_EQUAL(measure(STRATEGY_DRAIN, "n2", model).unavailable,
	    !survives);
	rows.shared = door.state;
	CU_ASSERT(serving_models(&rows, &(const char *){ "n2" }, 1, &list) > 0);
	CU_ASSERT_STRING_EQUAL(list[0].name, model);
	CU_ASSERT_EQUAL(list[0].elsewhere, survives);
	free(list);
	return survives;
}

static bool
is_placed(const char *name)
{
	const struct survey_source source = { .shared = door.state,
		.service = healer_get_service(&healer, door.state),
		.devices = &no_rows, .routes = &routes, .queues = &no_rows };
	const struct placement_model *model;
	struct survey survey;
	bool is_ready;

	CU_ASSERT_EQUAL_FATAL(survey_make(&survey, &source), 0);
	model = &survey.models[!model_name_same(survey.models->name, name)];
	is_ready = placement_is_ready(&survey.asked, model,
	    &model->replicas[model->copy_count - 1]);
	survey_free(&survey);
	return is_ready;
}

static bool
is_awaited(void)
{
	const struct service *service = healer_get_service(&healer, door.state);

	return service_count_awaited(service_backend(service, "n3/a")->indexed,
	    &routes, "", true) > 0;
}

static uint32_t
get_verdict(const struct replica_index *index, const char *model)
{
	return verdict_of(replica_find(replica_index_backend(index, "n3", "a"),
	    model));
}

/* The console and the router have the published faults instead of the state. */
static uint32_t
judge_rows(const struct scene *scene, const char *model)
{
	struct drover_fault_row fault = { .node = "n3", .target = "n3/a",
		.state = DROVER_FAULT_STATE_SILENCED };
	struct replica_index index = { .entries = NULL };
	uint32_t verdict;

	if (scene->class != FAULT_NONE) {
		COPY(fault.class, fault_kind_find(scene->class)->name);
		COPY(fault.device, state_fault(door.state, 900)->device);
		CU_ASSERT_EQUAL(table_image_name(&fault_rows, "2", &fault), 0);
	}
	CU_ASSERT_EQUAL(service_index_rows(&index, &healer.rows), 0);
	verdict = get_verdict(&index, model);
	replica_index_free(&index);
	CU_ASSERT_EQUAL(verdict, get_verdict(&healer_get_service(&healer,
	    door.state)->replicas, model));
	return verdict;
}

static void
check_scene(const struct scene *scene, size_t count, const char *model,
    const char *expected)
{
	bool is_loss, placed, awaited;
	uint32_t verdict;
	char found[8];

	set_up(scene, count);
	verdict = judge_rows(scene, model);
	is_loss = measure(STRATEGY_BACKEND_RESTART, "n3", model).name != NULL;
	placed = is_placed(model);
	awaited = is_awaited();
	str_fmt(found, sizeof(found), "%s%s%s%s%s%s",
	    verdict_allows(verdict, FOR_SCREEN) ? "U" : "",
	    is_survivor(model) ? "S" : "", is_loss ? "L" : "",
	    placed ? "P" : "", verdict_allows(verdict, FOR_ROUTING) ? "R" : "",
	    awaited ? "W" : "");
	if (strcmp(found, expected) != 0)
		printf("scene %td, %s of %zu: %s instead of %s\n",
		    scene - scenes, model, count, found, expected);
	CU_ASSERT_STRING_EQUAL(found, expected);
	CU_ASSERT_EQUAL((verdict & VERDICT_BROKEN) == 0, is_loss);
	tear_down();
}

static void
readers_agree(void)
{
	for (size_t i = 0; i < ARRAY_SIZE(scenes); i++) {
		check_scene(&scenes[i], 1, "m", scenes[i].alone);
		check_scene(&scenes[i], 2, "m", scenes[i].beside);
		check_scene(&scenes[i], 2, "k", scenes[i].neighbour);
	}
}

static void
a_neighbour_does_not_prevent_the_repair_of_a_hang(void)
{
	set_up(&(struct scene){ .class = FAULT_BACKEND_STUCK,
	    .source = BY_ROUTE }, 2);
	CU_ASSERT(measure(STRATEGY_BACKEND_RESTART, "n3", "k").unavailable);
	CU_ASSERT_EQUAL(measure(STRATEGY_BACKEND_RESTART, "n3", "k").needed, 0);
	CU_ASSERT_EQUAL(measure(STRATEGY_DRAIN, "n3", "k").needed, 1);
	tear_down();
}

static void
unloading_a_hung_model_leaves_its_neighbour(void)
{
	struct row_plan plan = { .strategy = STRATEGY_MODEL_UNLOAD,
		.class = FAULT_BACKEND_STUCK, .node = "n3", .target = "n3/a" };
	struct impact impact;

	set_up(&(struct scene){ .class = FAULT_BACKEND_STUCK,
	    .source = BY_ROUTE }, 2);
	CU_ASSERT_EQUAL(impact_measure(&impact, &healer, door.state, &plan), 0);
	CU_ASSERT_EQUAL(impact.count, 0);
	impact_free(&impact);
	tear_down();
}

static void
a_log_waives_no_guard(void)
{
	struct impact_model trusted, logged;

	set_up(&scenes[0], 1);
	trusted = measure(STRATEGY_BACKEND_RESTART, "n3", "m");
	tear_down();
	set_up(&(struct scene){ .source = BY_LOG }, 1);
	logged = measure(STRATEGY_BACKEND_RESTART, "n3", "m");
	CU_ASSERT_EQUAL(logged.ready, trusted.ready);
	CU_ASSERT_EQUAL(logged.lost, trusted.lost);
	CU_ASSERT_EQUAL(logged.needed, trusted.needed);
	tear_down();
}

static void
an_unload_waits_for_a_direct_request(void)
{
	struct row_step step = { .node = "n3", .target = "n3/a", .operand = "m",
		.timeout_ms = INT64_MAX };
	char text[257];

	set_up(&scenes[0], 2);
	add_replica("n3", "stored", DROVER_MODEL_STATE_STORED);
	run(8000);
	CU_ASSERT_EQUAL(settle_check(&healer, &step, text), -1);
	COPY(step.operand, "stored");
	CU_ASSERT_EQUAL(settle_check(&healer, &step, text), STEP_CODE_DONE);
	tear_down();
}

static void
a_recurring_fault_leaves_no_survivor(void)
{
	struct row_fault fault = { .id = 900, .state = FAULT_STATE_SUSPECTED,
		.target = "n3/a", .open_ms = 1 };

	for (int i = 0; i < 2; i++) {
		set_up(&scenes[0], 1);
		fault.class = i == 0 ? FAULT_BACKEND_STUCK :
		    FAULT_BACKEND_BADOUTPUT;
		put(ROW_TABLE_FAULT, &fault);
		CU_ASSERT_FALSE(is_survivor("m"));
		tear_down();
	}
}

static void
a_neighbour_does_not_end_unattributed_errors(void)
{
	set_up(&(struct scene){ .source = BY_LOG_WITHOUT_MODEL }, 2);
	report(SOURCE_CANARY, "m", true, 1);
	report(SOURCE_CANARY, "k", false, 1);
	publish_records(2);
	CU_ASSERT_FALSE(is_survivor("m"));
	report(SOURCE_CANARY, "m", false, 1);
	publish_records(2);
	CU_ASSERT(is_survivor("m"));
	tear_down();
}

static void
a_repair_needs_no_confirmation(void)
{
	struct row_plan plan = { .strategy = STRATEGY_BACKEND_RESTART,
		.node = "n3", .target = "n3/a" };
	struct impact impact;

	/* Only the first scene leaves nothing to repair. */
	for (size_t i = 0; i < 2; i++) {
		struct entry entry = { .fact_count = 0 };

		set_up(&scenes[i], 2);
		CU_ASSERT_EQUAL(impact_measure(&impact, &healer, door.state,
		    &plan), 0);
		impact_add_facts(&impact, &entry);
		CU_ASSERT_EQUAL(guard_last_copy(&entry) != NULL, i == 0);
		impact_free(&impact);
		tear_down();
	}
}

static void
a_shared_doubt_blocks_no_approved_restart(void)
{
	struct row_plan plan = { .strategy = STRATEGY_BACKEND_RESTART,
		.node = "n2", .target = "n2/a", .mode = PLAN_MODE_MANUAL,
		.class = FAULT_BACKEND_SLOW, .fault = 900 };
	struct drover_route_row route = { .node = "n2", .backend = "a",
		.model = "m", .breaker = DROVER_BREAKER_OPEN };
	struct impact impact;

	set_up(&(struct scene){ .source = BY_LOG }, 1);
	for (int shared = 0; shared < 2; shared++) {
		CU_ASSERT_EQUAL(impact_measure(&impact, &healer, door.state,
		    &plan), 0);
		CU_ASSERT_EQUAL_FATAL(impact.count, 1);
		CU_ASSERT_EQUAL(impact.models[0].unavailable, !shared);
		impact_free(&impact);
		CU_ASSERT_EQUAL(table_image_name(&routes, "n2", &route), 0);
		healer_forget_rows(&healer);
	}
	tear_down();
}

static const struct suite_test tests[] = {
	{ "readers agree", readers_agree },
	{ "a neighbour does not prevent the repair of a hang",
	    a_neighbour_does_not_prevent_the_repair_of_a_hang },
	{ "unloading a hung model leaves its neighbour",
	    unloading_a_hung_model_leaves_its_neighbour },
	{ "a log waives no guard", a_log_waives_no_guard },
	{ "an unload waits for a direct request",
	    an_unload_waits_for_a_direct_request },
	{ "a recurring fault leaves no survivor",
	    a_recurring_fault_leaves_no_survivor },
	{ "a neighbour does not end unattributed errors",
	    a_neighbour_does_not_end_unattributed_errors },
	{ "a repair needs no confirmation",
	    a_repair_needs_no_confirmation },
	{ "a shared doubt blocks no approved restart",
	    a_shared_doubt_blocks_no_approved_restart },
};

SUITE_MAIN("core-verdict", tests)
