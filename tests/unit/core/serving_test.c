/*
 * Test what remains when nodes go out of service: which replicas count, which
 * facts the rules receive, and what a drain preview shows.
 */
#include <math.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "core/serving/serving.h"
#include "detect/fault.h"
#include "rules/fault.h"
#include "rules/plan.h"
#include "shm/writer.h"
#include "tests/unit/core/rows.h"
#include "tests/unit/suite.h"

static struct table_image nodes, backends, models;
static struct cluster_state *shared;
static struct serving serving;
static struct serving_model *found;

static void
image_begin(struct table_image *image, enum drover_core_table table)
{
	table_image_init(image, table, &segment_core_schema.tables[table]);
	table_image_begin(image);
}

static void
begin(void)
{
	image_begin(&nodes, DROVER_TABLE_NODE);
	image_begin(&backends, DROVER_TABLE_BACKEND);
	image_begin(&models, DROVER_TABLE_MODEL);
	shared = state_new();
	serving = (struct serving){ &nodes, &backends, &models,
		.shared = shared };
	found = NULL;
}

static void
end(void)
{
	free(found);
	state_drop(shared);
	table_image_free(&nodes);
	table_image_free(&backends);
	table_image_free(&models);
}

static void
put_drain(const char *name, enum node_drain drain)
{
	struct row_node *row = calloc(1, sizeof(*row));

	CU_ASSERT_PTR_NOT_NULL_FATAL(row);
	snprintf(row->name, sizeof(row->name), "%s", name);
	row->drain = drain;
	CU_ASSERT_EQUAL(state_put(shared, ROW_TABLE_NODE, row), 0);
}

/* Add a healthy node with a healthy backend "b".  model may be NULL. */
static void
add_node(const char *name, const char *model, enum drover_model_state state)
{
	rows_name_node(&nodes, name, DROVER_NODE_STATE_UP, 0);
	rows_name_backend(&backends, name, "b", DROVER_BACKEND_STATE_UP, 4,
	    1, 1);
	if (model != NULL)
		rows_name_model(&models, name, "b", model, state);
}

static int
look(const char *target)
{
	free(found);
	return serving_models(&serving, &target, 1, &found);
}

static void
only_replicas_on_remaining_nodes_count(void)
{
	begin();
	add_node("n1", "llama", DROVER_MODEL_STATE_LOADED);
	add_node("n2", "llama", DROVER_MODEL_STATE_STORED);
	add_node("n3", "llama", DROVER_MODEL_STATE_LOADED);
	add_node("n4", "other", DROVER_MODEL_STATE_LOADED);
	CU_ASSERT_EQUAL_FATAL(look("n1"), 1);
	CU_ASSERT_STRING_EQUAL(found[0].name, "llama");
	CU_ASSERT_EQUAL(found[0].on_targets, 1);
	CU_ASSERT_EQUAL(found[0].loaded, 1);
	CU_ASSERT_EQUAL(found[0].elsewhere, 2);
	CU_ASSERT_EQUAL_FATAL(look("n4"), 1);
	CU_ASSERT_EQUAL(found[0].elsewhere, 0);
	CU_ASSERT_EQUAL(look("n5"), 0);
	end();
}

static void
other_spellings_count_as_replicas(void)
{
	begin();
	add_node("n1", "llama:latest", DROVER_MODEL_STATE_LOADED);
	add_node("n2", "llama", DROVER_MODEL_STATE_LOADED);
	CU_ASSERT_EQUAL_FATAL(look("n1"), 1);
	CU_ASSERT_STRING_EQUAL(found[0].name, "llama:latest");
	CU_ASSERT_FALSE(serving_is_last(&found[0]));
	end();
}

static void
replica_counts_only_if_backend_serves_it(void)
{
	begin();
	add_node("n1", "llama", DROVER_MODEL_STATE_LOADED);
	add_node("n2", "llama", DROVER_MODEL_STATE_UNKNOWN);
	rows_name_node(&nodes, "n3", DROVER_NODE_STATE_UP, 0);
	rows_name_backend(&backends, "n3", "b", DROVER_BACKEND_STATE_SILENT,
	    4, 1, 1);
	rows_name_model(&models, "n3", "b", "llama",
	    DROVER_MODEL_STATE_LOADED);
	/* n4 has no backend "b"; that of another node must not count for it. */
	rows_name_node(&nodes, "n4", DROVER_NODE_STATE_UP, 0);
	rows_name_model(&models, "n4", "b", "llama",
	    DROVER_MODEL_STATE_LOADED);
	CU_ASSERT_EQUAL_FATAL(look("n1"), 1);
	CU_ASSERT_EQUAL(found[0].elsewhere, 0);
	rows_name_backend(&backends, "n4", "b", DROVER_BACKEND_STATE_LOADING,
	    4, 1, 1);
	CU_ASSERT_EQUAL_FATAL(look("n1"), 1);
	CU_ASSERT_EQUAL(found[0].elsewhere, 1);
	end();
}

static void
failing_replica_does_not_count(void)
{
	struct row_fault *fault = calloc(1, sizeof(*fault));

	CU_ASSERT_PTR_NOT_NULL_FATAL(fault);
	begin();
	add_node("n1", "llama", DROVER_MODEL_STATE_LOADED);
	add_node("n2", "llama", DROVER_MODEL_STATE_LOADED);
	*fault = (struct row_fault){ .id = 1, .class = FAULT_MODEL_FAILING,
		.state = FAULT_STATE_OPEN, .target = "n2/b", .device = "llama",
		.open_ms = 1 };
	CU_ASSERT_EQUAL(state_put(shared, ROW_TABLE_FAULT, fault), 0);
	CU_ASSERT_EQUAL_FATAL(look("n1"), 1);
	CU_ASSERT_TRUE(serving_is_last(&found[0]));
	CU_ASSERT_EQUAL_FATAL(look("n2"), 1);
	CU_ASSERT_FALSE(serving_is_last(&found[0]));
	/* The only replica stays protected, because it may recover. */
	put_drain("n1", DRAIN_DONE);
	CU_ASSERT_EQUAL_FATAL(look("n2"), 1);
	CU_ASSERT_TRUE(serving_is_last(&found[0]));
	end();
}

static void
drained_or_down_node_holds_no_replica(void)
{
	static const enum node_drain drains[] = { DRAIN_RUNNING, DRAIN_DONE,
		DRAIN_LATE };
	static const enum drover_node_state states[] = {
		DROVER_NODE_STATE_SUSPECT, DROVER_NODE_STATE_DOWN,
		DROVER_NODE_STATE_QUARANTINE };
	size_t i;

	begin();
	add_node("n1", "llama", DROVER_MODEL_STATE_LOADED);
	add_node("n2", "llama", DROVER_MODEL_STATE_LOADED);
	for (i = 0; i < 3; i++) {
		put_drain("n2", drains[i]);
		CU_ASSERT_EQUAL_FATAL(look("n1"), 1);
		CU_ASSERT_EQUAL(found[0].elsewhere, 0);
	}
	put_drain("n2", DRAIN_NONE);
	CU_ASSERT_EQUAL_FATAL(look("n1"), 1);
	CU_ASSERT_EQUAL(found[0].elsewhere, 1);
	for (i = 0; i < 3; i++) {
		rows_name_node(&nodes, "n2", states[i], 0);
		CU_ASSERT_EQUAL_FATAL(look("n1"), 1);
		CU_ASSERT_EQUAL(found[0].elsewhere, 0);
	}
	end();
}

static void
targets_not_substitutes_for_each_other(void)
{
	static const char *const both[] = { "n1", "n2" };

	begin();
	add_node("n1", "llama", DROVER_MODEL_STATE_LOADED);
	add_node("n2", "llama", DROVER_MODEL_STATE_STORED);
	CU_ASSERT_EQUAL_FATAL(serving_models(&serving, both, 2, &found), 1);
	CU_ASSERT_EQUAL(found[0].on_targets, 2);
	CU_ASSERT_EQUAL(found[0].loaded, 1);
	CU_ASSERT_EQUAL(found[0].elsewhere, 0);
	end();
}

/* Entries reject control characters, but the fact must not be dropped. */
static void
control_characters_in_names_replaced(void)
{
	begin();
	add_node("n1", "a\033[2Jb", DROVER_MODEL_STATE_LOADED);
	add_node("n2", "a\033[2Jb", DROVER_MODEL_STATE_LOADED);
	CU_ASSERT_EQUAL_FATAL(look("n1"), 1);
	CU_ASSERT_STRING_EQUAL(found[0].name, "a?[2Jb");
	CU_ASSERT_EQUAL(found[0].elsewhere, 1);
	end();
}

static void
last_replicas_listed_first(void)
{
	struct serving_model many[80];
	struct entry entry = { .kind = 0 };
	size_t i, zeros = 0;

	memset(many, 0, sizeof(many));
	for (i = 0; i < 80; i++) {
		snprintf(many[i].name, sizeof(many[i].name), "m%02zu", i);
		many[i].elsewhere = i >= 70 ? 0 : 3;
	}
	serving_facts(many, 80, &entry);
	CU_ASSERT_EQUAL(entry.fact_count, ENTRY_FACTS_MAX);
	for (i = 0; i < entry.fact_count; i++) {
		CU_ASSERT_EQUAL(entry.facts[i].number,
		    FACT_COPIES_ELSEWHERE);
		zeros += entry.facts[i].value == 0;
	}
	CU_ASSERT_EQUAL(zeros, 10);
	CU_ASSERT_STRING_EQUAL(entry.facts[0].subject, "m70");
	CU_ASSERT_EQUAL(entry.facts[10].value, 3);
}

static void
expect_preview(const char *const *targets, size_t count,
    const char *expected)
{
	json_t *preview;
	char *shown;
	int models_found;

	free(found);
	models_found = serving_models(&serving, targets, count, &found);
	CU_ASSERT_TRUE_FATAL(models_found >= 0);
	preview = serving_preview(&serving, targets, count, found,
	    (size_t)models_found);
	CU_ASSERT_PTR_NOT_NULL_FATAL(preview);
	shown = json_dumps(preview, JSON_COMPACT);
	CU_ASSERT_STRING_EQUAL(shown, expected);
	if (strcmp(shown, expected) != 0)
		printf("\n    %s\n", shown);
	free(shown);
	json_decref(preview);
}

static void
preview_shows_what_moves_and_what_remains(void)
{
	static const char *const target[] = { "n1" };

	begin();
	rows_name_node(&nodes, "n1", DROVER_NODE_STATE_UP, 3);
	rows_name_backend(&backends, "n1", "b", DROVER_BACKEND_STATE_UP, 4,
	    2, 3);
	rows_name_model(&models, "n1", "b", "llama",
	    DROVER_MODEL_STATE_LOADED);
	rows_name_model(&models, "n1", "b", "qwen",
	    DROVER_MODEL_STATE_STORED);
	add_node("n2", "llama", DROVER_MODEL_STATE_LOADED);
	expect_preview(target, 1, "{"
	    "\"targets\":[{\"name\":\"n1\",\"state\":\"up\","
	    "\"drain\":\"in service\",\"in_flight\":3.0,"
	    "\"in_flight_bound\":false}],"
	    "\"models\":[{\"name\":\"llama\",\"here\":1,\"loaded\":1,"
	    "\"elsewhere\":1,\"last\":false,\"moves\":false},"
	    "{\"name\":\"qwen\",\"here\":1,\"loaded\":0,"
	    "\"elsewhere\":0,\"last\":true,\"moves\":false}],"
	    "\"slots\":{\"before\":{\"total\":8.0,\"busy\":3.0,"
	    "\"free\":5.0},\"after\":{\"total\":4.0,\"busy\":1.0,"
	    "\"free\":3.0}},"
	    "\"nodes\":{\"before\":2,\"after\":1},"
	    "\"limits\":[{\"limit\":\"last copy\",\"subject\":\"qwen\","
	    "\"have\":0,\"need\":1}]}");
	end();
}

static void
preview_marks_unknown_values(void)
{
	static const char *const target[] = { "n1" };

	begin();
	rows_name_node(&nodes, "n1", DROVER_NODE_STATE_UP, UNTOLD);
	rows_name_backend(&backends, "n1", "b", DROVER_BACKEND_STATE_UP,
	    UNTOLD, UNTOLD, UNTOLD);
	put_drain("n1", DRAIN_LATE);
	expect_preview(target, 1, "{"
	    "\"targets\":[{\"name\":\"n1\",\"state\":\"up\","
	    "\"drain\":\"late\",\"in_flight\":null,"
	    "\"in_flight_bound\":false}],"
	    "\"models\":[],"
	    "\"slots\":{\"before\":null,\"after\":null},"
	    "\"nodes\":{\"before\":0,\"after\":0},"
	    "\"limits\":[{\"limit\":\"last node in service\","
	    "\"subject\":\"\",\"have\":0,\"need\":1}]}");
	end();
}

static void
preview_counts_requests_as_busy_slots(void)
{
	static const char *const target[] = { "n1" };

	begin();
	rows_name_node(&nodes, "n1", DROVER_NODE_STATE_UP, 0);
	rows_name_backend(&backends, "n1", "a", DROVER_BACKEND_STATE_UP, 4,
	    UNTOLD, UNTOLD);
	rows_name_node(&nodes, "n2", DROVER_NODE_STATE_UP, 7);
	rows_name_backend(&backends, "n2", "a", DROVER_BACKEND_STATE_UP, 4,
	    UNTOLD, 1);
	rows_name_backend(&backends, "n2", "b", DROVER_BACKEND_STATE_UP, 4,
	    UNTOLD, 6);
	expect_preview(target, 1, "{"
	    "\"targets\":[{\"name\":\"n1\",\"state\":\"up\","
	    "\"drain\":\"in service\",\"in_flight\":0.0,"
	    "\"in_flight_bound\":false}],"
	    "\"models\":[],"
	    "\"slots\":{\"before\":{\"total\":12.0,\"busy\":5.0,"
	    "\"free\":7.0},\"after\":{\"total\":8.0,\"busy\":5.0,"
	    "\"free\":3.0}},"
	    "\"nodes\":{\"before\":2,\"after\":1},"
	    "\"limits\":[]}");
	end();
}

/* If a backend reports no slots, its connections give an upper bound. */
static void
preview_marks_upper_bounds(void)
{
	static const char *const targets[] = { "n1", "n9" };

	begin();
	rows_name_node(&nodes, "n1", DROVER_NODE_STATE_UP, 5);
	rows_name_backend(&backends, "n1", "b", DROVER_BACKEND_STATE_UP,
	    UNTOLD, UNTOLD, 5);
	add_node("n2", NULL, DROVER_MODEL_STATE_UNKNOWN);
	expect_preview(targets, 2, "{"
	    "\"targets\":[{\"name\":\"n1\",\"state\":\"up\","
	    "\"drain\":\"in service\",\"in_flight\":5.0,"
	    "\"in_flight_bound\":true},"
	    "{\"name\":\"n9\",\"state\":\"unknown\","
	    "\"drain\":\"in service\",\"in_flight\":null,"
	    "\"in_flight_bound\":false}],"
	    "\"models\":[],"
	    "\"slots\":{\"before\":{\"total\":4.0,\"busy\":1.0,"
	    "\"free\":3.0},\"after\":{\"total\":4.0,\"busy\":1.0,"
	    "\"free\":3.0}},"
	    "\"nodes\":{\"before\":2,\"after\":1},"
	    "\"limits\":[]}");
	end();
}

/* Return what placement is told about the first backend and the first model. */
static bool
survey_first(const struct table_image *queues, struct placement_model *model)
{
	struct service service = { .made = false };
	struct table_image none = { 0 };
	struct survey survey;
	bool serves;

	CU_ASSERT_EQUAL_FATAL(service_make(&service, &serving), 0);
	CU_ASSERT_EQUAL_FATAL(survey_make(&survey, &(struct survey_source){
	    .service = &service, .shared = shared, .devices = &none,
	    .routes = &none, .queues = queues == NULL ? &none : queues }), 0);
	serves = survey.sites[0].serves;
	if (model != NULL)
		*model = survey.models[0];
	survey_free(&survey);
	service_free(&service);
	return serves;
}

static void
waiting_drain_of_member_affects_group(void)
{
	struct drover_backend_row *row;

	begin();
	add_node("n1", "llama", DROVER_MODEL_STATE_LOADED);
	TABLE_IMAGE_EACH(row, &backends)
		snprintf(row->spread, sizeof(row->spread), "n2");
	add_node("n2", NULL, DROVER_MODEL_STATE_UNKNOWN);
	add_node("n3", "llama", DROVER_MODEL_STATE_LOADED);
	CU_ASSERT_TRUE(survey_first(NULL, NULL));
	put_drain("n2", DRAIN_WAITING);
	CU_ASSERT_FALSE(survey_first(NULL, NULL));
	CU_ASSERT_EQUAL_FATAL(look("n3"), 1);
	CU_ASSERT_EQUAL(found[0].elsewhere, 0);
	end();
}

static void
down_node_keeps_its_request_count(void)
{
	struct drover_queue_row queue = { .node = "n2", .model = "llama",
		.waiting = 3, .requests = 40 };
	struct table_image_row row = { .row = (void *)&queue };
	struct row_placement *placement = calloc(1, sizeof(*placement));
	struct placement_model model;

	CU_ASSERT_PTR_NOT_NULL_FATAL(placement);
	begin();
	snprintf(placement->model, sizeof(placement->model), "llama");
	CU_ASSERT_EQUAL(state_put(shared, ROW_TABLE_PLACEMENT, placement), 0);
	rows_name_node(&nodes, "n2", DROVER_NODE_STATE_DOWN, 0);
	(void)survey_first(&(struct table_image){ .rows = &row, .slots = 1 },
	    &model);
	CU_ASSERT_EQUAL(model.waiting, 0);
	CU_ASSERT_EQUAL(model.requests, 40);
	end();
}

static bool
is_avoided(int64_t cluster_ms)
{
	struct service service = { .made = false };
	struct table_image none = { 0 };
	struct survey survey;
	bool avoided;

	CU_ASSERT_EQUAL_FATAL(service_make(&service, &serving), 0);
	CU_ASSERT_EQUAL_FATAL(survey_make(&survey, &(struct survey_source){
	    .service = &service, .shared = shared, .devices = &none,
	    .routes = &none, .queues = &none, .cluster_ms = cluster_ms }), 0);
	avoided = survey.replicas[0].avoided;
	survey_free(&survey);
	service_free(&service);
	return avoided;
}

static void
rejection_lasts_until_the_placement_changes(void)
{
	struct row_placement *placement = malloc(sizeof(*placement));
	struct row_plan *plan = malloc(sizeof(*plan));

	if (placement == NULL || plan == NULL)
		abort();
	begin();
	add_node("n1", "llama", DROVER_MODEL_STATE_LOADED);
	*placement = (struct row_placement){ .model = "llama", .wall_ms = 1 };
	*plan = (struct row_plan){ .id = 1, .class = FAULT_PLACEMENT_IDLE,
		.target = "n1/b", .device = "llama", .end_wall_ms = 2,
		.state = PLAN_STATE_REJECTED };
	CU_ASSERT_EQUAL(state_put(shared, ROW_TABLE_PLACEMENT, placement), 0);
	CU_ASSERT_EQUAL(state_put(shared, ROW_TABLE_PLAN, plan), 0);
	CU_ASSERT_TRUE(is_avoided(86400000));
	placement->wall_ms = 3;
	CU_ASSERT_FALSE(is_avoided(0));
	end();
}

static const struct suite_test tests[] = {
	{ "a rejection lasts until the placement changes",
	    rejection_lasts_until_the_placement_changes },
	{ "a waiting drain of a member affects its group",
	    waiting_drain_of_member_affects_group },
	{ "a down node keeps its request count",
	    down_node_keeps_its_request_count },
	{ "only replicas on remaining nodes count",
	    only_replicas_on_remaining_nodes_count },
	{ "other spellings count as replicas",
	    other_spellings_count_as_replicas },
	{ "a replica counts only if its backend serves it",
	    replica_counts_only_if_backend_serves_it },
	{ "a failing replica does not count", failing_replica_does_not_count },
	{ "a drained or down node holds no replica",
	    drained_or_down_node_holds_no_replica },
	{ "targets are not substitutes for each other",
	    targets_not_substitutes_for_each_other },
	{ "control characters in names are replaced",
	    control_characters_in_names_replaced },
	{ "last replicas are listed first", last_replicas_listed_first },
	{ "a preview shows what moves and what remains",
	    preview_shows_what_moves_and_what_remains },
	{ "a preview marks unknown values", preview_marks_unknown_values },
	{ "a preview marks upper bounds", preview_marks_upper_bounds },
	{ "a preview counts requests as busy slots",
	    preview_counts_requests_as_busy_slots },
};

SUITE_MAIN("serving", tests)
