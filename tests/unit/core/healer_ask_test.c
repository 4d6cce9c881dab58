/*
 * Test how an operator request becomes a plan: which model it refers to, and
 * how many slots it affects.
 */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <drover/rows.h>

#include "core/heal/healer.h"
#include "core/heal/impact.h"
#include "rules/plan.h"
#include "tests/unit/core/door.h"
#include "tests/unit/core/rows.h"
#include "tests/unit/rules/generate.h"
#include "tests/unit/suite.h"

static struct healer healer;
static struct config *config;
static struct table_image nodes, backends, models;
static struct healer_request asked;
static struct entry entry;

static void
make_image(struct table_image *image, unsigned int table)
{
	table_image_init(image, table, &segment_core_schema.tables[table]);
	table_image_begin(image);
}

static void
name_backend(const char *node, const char *name, enum drover_backend_kind kind)
{
	struct drover_backend_row row = { .kind = (uint8_t)kind,
		.state = DROVER_BACKEND_STATE_UP };
	char key[160];

	snprintf(row.name, sizeof(row.name), "%s", name);
	snprintf(row.node, sizeof(row.node), "%s", node);
	snprintf(key, sizeof(key), "%s/%s", node, name);
	CU_ASSERT_EQUAL_FATAL(table_image_name(&backends, key, &row), 0);
}

/*
 * Two Ollama backends have "small".  Only the first has "big" (loaded) and
 * "new" (on disk).  A vLLM backend has "own", and shares "both" with another
 * Ollama on n2.
 */
static void
begin(void)
{
	static const char text[] = "policies: []\n";
	struct config_errors errors = { 0 };

	door_open(FEATURE_NEWEST);
	CU_ASSERT_EQUAL_FATAL(config_load_text(&config, "test", text,
	    sizeof(text) - 1, &errors), 0);
	make_image(&nodes, DROVER_TABLE_NODE);
	make_image(&backends, DROVER_TABLE_BACKEND);
	make_image(&models, DROVER_TABLE_MODEL);
	rows_name_node(&nodes, "n1", DROVER_NODE_STATE_UP, 0);
	rows_name_node(&nodes, "n2", DROVER_NODE_STATE_UP, 0);
	rows_name_backend(&backends, "n1", "a", DROVER_BACKEND_STATE_UP, 4, 0,
	    0);
	rows_name_backend(&backends, "n2", "a", DROVER_BACKEND_STATE_UP, 2, 0,
	    0);
	rows_name_model(&models, "n1", "a", "big:latest",
	    DROVER_MODEL_STATE_LOADED);
	rows_name_model(&models, "n1", "a", "new:latest",
	    DROVER_MODEL_STATE_STORED);
	rows_name_model(&models, "n1", "a", "small:latest",
	    DROVER_MODEL_STATE_LOADED);
	rows_name_model(&models, "n2", "a", "small:latest",
	    DROVER_MODEL_STATE_LOADED);
	name_backend("n2", "v", DROVER_BACKEND_KIND_VLLM);
	name_backend("n2", "o", DROVER_BACKEND_KIND_OLLAMA);
	rows_name_model(&models, "n2", "v", "own", DROVER_MODEL_STATE_LOADED);
	rows_name_model(&models, "n2", "v", "both", DROVER_MODEL_STATE_LOADED);
	rows_name_model(&models, "n2", "o", "both:latest",
	    DROVER_MODEL_STATE_STORED);
	table_image_end(&nodes, NULL, NULL);
	table_image_end(&backends, NULL, NULL);
	table_image_end(&models, NULL, NULL);
	healer = (struct healer){ .shared = &door.members[0],
		.rows = { &nodes, &backends, &models, NULL },
		.config = config, .node = "n1", .state_room_mib = -1 };
	healer_start(&healer, NULL);
}

static void
end(void)
{
	healer_stop(&healer);
	table_image_free(&nodes);
	table_image_free(&backends);
	table_image_free(&models);
	config_free(config);
	door_close();
}

static enum reply
ask(enum entry_kind kind, const char *model)
{
	begin_entry(&entry, kind, "q");
	entry_add_target(&entry, "n1/a");
	entry_add_text(&entry, ARGUMENT_DEVICE, model);
	return healer_plan_request(&healer, &entry, &asked);
}

static void
has_slots(const char *slots)
{
	CU_ASSERT_PTR_NOT_NULL(strstr(entry_text(&entry, ARGUMENT_WHY),
	    slots));
}

static void
impact_counts_only_model_own_replicas(void)
{
	const struct entry_fact *after;

	begin();
	CU_ASSERT_EQUAL(ask(ENTRY_MODEL_UNLOAD, "small:latest"), REPLY_OK);
	after = entry_fact(&entry, FACT_READY_AFTER, "small:latest");
	CU_ASSERT_PTR_NOT_NULL_FATAL(after);
	CU_ASSERT_EQUAL(after->value, 2);
	CU_ASSERT_PTR_NULL(entry_fact(&entry, FACT_READY_AFTER,
	    "big:latest"));
	has_slots("\"target\":4,\"ready\":6,");
	CU_ASSERT_EQUAL(ask(ENTRY_MODEL_UNLOAD, "big:latest"), REPLY_OK);
	has_slots("\"target\":4,\"ready\":4,");
	/* No backend has loaded this model yet. */
	CU_ASSERT_EQUAL(ask(ENTRY_MODEL_LOAD, "new:latest"), REPLY_OK);
	has_slots("\"target\":0,\"ready\":0,");
	end();
}

static void
check_impact(const char *expected)
{
	json_t *impact = impact_preview(&healer, door.state, &asked.plan);

	CU_ASSERT_PTR_NOT_NULL_FATAL(impact);
	CU_ASSERT_STRING_EQUAL(json_string_value(json_object_get(impact,
	    "text")), expected);
	json_decref(impact);
}

static void
the_impact_names_the_models(void)
{
	begin();
	CU_ASSERT_EQUAL(ask(ENTRY_BACKEND_RESTART, ""), REPLY_OK);
	check_impact("unavailable: big:latest; less capacity: small:latest "
	    "(2 instead of 6 requests at once)");
	CU_ASSERT_EQUAL(ask(ENTRY_MODEL_UNLOAD, "big"), REPLY_OK);
	check_impact("less capacity: big:latest (0 instead of 4 requests at "
	    "once)");
	CU_ASSERT_EQUAL(ask(ENTRY_MODEL_LOAD, "new"), REPLY_OK);
	check_impact("no working model loses capacity");
	asked.plan.strategy = STRATEGY_NODE_REBOOT;
	check_impact("unavailable: big:latest, new:latest; less capacity: "
	    "small:latest (2 instead of 6 requests at once)");
	end();
}

static void
a_long_impact_counts_the_models_that_do_not_fit(void)
{
	struct impact_model many[30];
	char text[192];
	size_t i;

	for (i = 0; i < 30; i++)
		many[i] = (struct impact_model){ .name = "llama3:70b",
			.unavailable = true };
	impact_format(&(struct impact){ many, 30 }, text, sizeof(text));
	CU_ASSERT_PTR_NOT_NULL(strstr(text, ", llama3:70b and 18 more"));
}

static void
model_name_may_omit_tag(void)
{
	begin();
	CU_ASSERT_EQUAL(ask(ENTRY_MODEL_UNLOAD, "small"), REPLY_OK);
	CU_ASSERT_STRING_EQUAL(asked.plan.device, "small:latest");
	CU_ASSERT_STRING_EQUAL(entry_text(&entry, ARGUMENT_DEVICE),
	    "small:latest");
	CU_ASSERT_PTR_NOT_NULL(strstr(entry_text(&entry, ARGUMENT_STEPS),
	    "small:latest"));
	end();
}

static void
missing_model_named_in_error(void)
{
	begin();
	CU_ASSERT_EQUAL(ask(ENTRY_MODEL_LOAD, "none"), REPLY_NO_MODEL);
	CU_ASSERT_STRING_EQUAL(asked.subject, "none");
	end();
}

static void
a_model_of_vllm_is_not_copied(void)
{
	begin();
	CU_ASSERT_EQUAL(ask(ENTRY_MODEL_COPY, "own"), REPLY_NOT_ABLE);
	CU_ASSERT_STRING_EQUAL(asked.subject, "no other node can supply own");
	CU_ASSERT_EQUAL(ask(ENTRY_MODEL_COPY, "none"), REPLY_NO_MODEL);
	CU_ASSERT_EQUAL(ask(ENTRY_MODEL_COPY, "both"), REPLY_OK);
	CU_ASSERT_STRING_EQUAL(asked.plan.device, "both:latest");
	/* Only the phase marks a copy, so older nodes can read the step. */
	CU_ASSERT_PTR_NOT_NULL(strstr(entry_text(&entry, ARGUMENT_STEPS),
	    "0 2 model.pull n1 n1/a both:latest "));
	CU_ASSERT_EQUAL(ask(ENTRY_MODEL_COPY, "big"), REPLY_UNCHANGED);
	end();
}

static void
an_untrusted_server_gets_no_pull(void)
{
	const struct drover_backend_row row = { .node = "n1", .name = "a",
		.state = DROVER_BACKEND_STATE_UP, .untrusted = true };

	begin();
	healer_forget_rows(&healer);
	CU_ASSERT_EQUAL(table_image_name(&backends, "n1/a", &row), 0);
	CU_ASSERT_EQUAL(ask(ENTRY_MODEL_PULL, "none"), REPLY_NOT_ABLE);
	CU_ASSERT_PTR_NOT_NULL(strstr(asked.subject, "untrusted user"));
	end();
}

/* The last report of a node that is down must not yield REPLY_UNCHANGED. */
static void
state_of_down_node_treated_as_unknown(void)
{
	struct row_node *row = calloc(1, sizeof(*row));

	begin();
	CU_ASSERT_PTR_NOT_NULL_FATAL(row);
	snprintf(row->name, sizeof(row->name), "n1");
	row->state = NODE_DOWN;
	CU_ASSERT_EQUAL(state_put(door.state, ROW_TABLE_NODE, row), 0);
	CU_ASSERT_EQUAL(ask(ENTRY_MODEL_LOAD, "small"), REPLY_NOT_ABLE);
	CU_ASSERT_STRING_EQUAL(asked.subject, PLAN_LOST);
	end();
}

/* Change the state of n1/a, and that of its replica of "big". */
static void
set_states(enum drover_backend_state backend, enum drover_model_state model)
{
	healer_forget_rows(&healer);
	rows_name_backend(&backends, "n1", "a", backend, 4, 0, 0);
	rows_name_model(&models, "n1", "a", "big:latest", model);
}

static void
a_start_does_not_restart_a_waking_backend(void)
{
	begin();
	set_states(DROVER_BACKEND_STATE_WAKING, DROVER_MODEL_STATE_STORED);
	CU_ASSERT_EQUAL(ask(ENTRY_BACKEND_START, ""), REPLY_UNCHANGED);
	set_states(DROVER_BACKEND_STATE_ASLEEP, DROVER_MODEL_STATE_STORED);
	CU_ASSERT_EQUAL(ask(ENTRY_BACKEND_START, ""), REPLY_OK);
	end();
}

static void
a_model_in_memory_is_not_reported_as_unloaded(void)
{
	begin();
	set_states(DROVER_BACKEND_STATE_UP, DROVER_MODEL_STATE_LOADING);
	CU_ASSERT_EQUAL(ask(ENTRY_MODEL_UNLOAD, "big"), REPLY_OK);
	set_states(DROVER_BACKEND_STATE_SILENT, DROVER_MODEL_STATE_UNKNOWN);
	CU_ASSERT_EQUAL(ask(ENTRY_MODEL_UNLOAD, "big"), REPLY_NOT_ABLE);
	CU_ASSERT_STRING_EQUAL(asked.subject, "the backend is not responding");
	CU_ASSERT_EQUAL(ask(ENTRY_MODEL_UNLOAD, "new"), REPLY_UNCHANGED);
	set_states(DROVER_BACKEND_STATE_DOWN, DROVER_MODEL_STATE_UNKNOWN);
	CU_ASSERT_EQUAL(ask(ENTRY_MODEL_UNLOAD, "big"), REPLY_UNCHANGED);
	end();
}

static void
a_removal_needs_the_list_of_models(void)
{
	begin();
	set_states(DROVER_BACKEND_STATE_DOWN, DROVER_MODEL_STATE_UNKNOWN);
	CU_ASSERT_EQUAL(ask(ENTRY_MODEL_REMOVE, "other"), REPLY_UNCHANGED);
	/* The server has been down since droverd started. */
	healer_forget_rows(&healer);
	table_image_begin(&models);
	table_image_end(&models, NULL, NULL);
	CU_ASSERT_EQUAL(ask(ENTRY_MODEL_REMOVE, "big"), REPLY_NOT_ABLE);
	healer_forget_rows(&healer);
	rows_name_backend(&backends, "n1", "a", DROVER_BACKEND_STATE_UP, 4, 0,
	    0);
	CU_ASSERT_EQUAL(ask(ENTRY_MODEL_REMOVE, "big"), REPLY_UNCHANGED);
	end();
}

static const struct suite_test tests[] = {
	{ "a removal needs the list of models",
	    a_removal_needs_the_list_of_models },
	{ "a start does not restart a waking backend",
	    a_start_does_not_restart_a_waking_backend },
	{ "a model in memory is not reported as unloaded",
	    a_model_in_memory_is_not_reported_as_unloaded },
	{ "the impact names the models", the_impact_names_the_models },
	{ "a long impact counts the models that do not fit",
	    a_long_impact_counts_the_models_that_do_not_fit },
	{ "the state of a down node is treated as unknown",
	    state_of_down_node_treated_as_unknown },
	{ "an untrusted server gets no pull",
	    an_untrusted_server_gets_no_pull },
	{ "a model of vLLM is not copied", a_model_of_vllm_is_not_copied },
	{ "impact counts only the model's own replicas",
	    impact_counts_only_model_own_replicas },
	{ "a model name may omit its tag", model_name_may_omit_tag },
	{ "a missing model is named in the error",
	    missing_model_named_in_error },
};

SUITE_MAIN("core-healer_ask", tests)
