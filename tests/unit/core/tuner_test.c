/*
 * Test the limits and affinities that the tuner publishes for local backends.
 */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>

#include <drover/rows.h>

#include "core/faults/faults_parts.h"
#include "core/heal/healer.h"
#include "core/optimize/tuner_parts.h"
#include "effector/tuned.h"
#include "rules/fault.h"
#include "tests/unit/core/door.h"
#include "tests/unit/scratch.h"
#include "tests/unit/suite.h"

static char directory[SCRATCH_BYTES], tuning[SCRATCH_BYTES + 8];
static struct config *config;
static struct healer healer;
static struct faults faults;
static struct table_image routes, queues;
static struct tuner *tuner;
static int reads;

void	__real_tuned_read(struct tuned *tuned, const char *place,
	    const struct config_backend_entry *backend);
void	__wrap_tuned_read(struct tuned *tuned, const char *place,
	    const struct config_backend_entry *backend);

void
__wrap_tuned_read(struct tuned *tuned, const char *place,
    const struct config_backend_entry *backend)
{
	reads++;
	__real_tuned_read(tuned, place, backend);
}

static void
begin(void)
{
	static const char text[] = "backends:\n"
	    "  - {name: a, url: \"http://a:1\", tune: \"limit affinity\"}\n"
	    "  - {name: b, url: \"http://b:1\", tune: limit}\n"
	    "  - {name: c, url: \"http://c:1\"}\n";
	struct config_errors errors = { 0 };

	CU_ASSERT_EQUAL_FATAL(config_load_text(&config, "test", text,
	    sizeof(text) - 1, &errors), 0);
	scratch_make(directory, "tuner");
	snprintf(tuning, sizeof(tuning), "%s/" TUNED_DIRECTORY, directory);
	CU_ASSERT_EQUAL_FATAL(mkdir(tuning, 0700), 0);
	door_open(MODEL_FEATURE_LEVEL);
	table_image_init(&routes, DROVER_TABLE_ROUTE,
	    &segment_core_schema.tables[DROVER_TABLE_ROUTE]);
	table_image_init(&queues, DROVER_TABLE_QUEUE,
	    &segment_core_schema.tables[DROVER_TABLE_QUEUE]);
	healer = (struct healer){ .shared = &door.members[0], .config = config,
		.node = "n1", .state_directory = directory };
	tuner = tuner_new(&healer, &(struct tuner_tables){ .routes = &routes,
	    .queues = &queues }, NULL);
	CU_ASSERT_PTR_NOT_NULL_FATAL(tuner);
}

static void
end(void)
{
	tuner_free(tuner);
	table_image_free(&routes);
	table_image_free(&queues);
	door_close();
	config_free(config);
	scratch_remove(directory);
}

/* Write a backend's tuning file as a trial step would.  kept may be NULL. */
static void
write_file(size_t backend, const char *kept, const char *runs)
{
	struct tuned tuned = { .count = 0 };
	struct knob_setting setting;

	if (kept != NULL) {
		CU_ASSERT_TRUE_FATAL(knob_read(&setting, kept));
		tuned_keep(&tuned, &setting);
		knob_set(&tuned.runs, &setting);
	}
	CU_ASSERT_TRUE_FATAL(knob_read(&setting, runs));
	knob_set(&tuned.runs, &setting);
	CU_ASSERT_EQUAL(tuned_write(&tuned, tuning, &config->backends[backend]),
	    0);
}

/* Set the state of a trial on n1/a, and run the tuner. */
static void
set_trial(int64_t id, const char *tried, enum plan_state state)
{
	struct row_plan *plan = malloc(sizeof(*plan));

	CU_ASSERT_PTR_NOT_NULL_FATAL(plan);
	*plan = (struct row_plan){ .id = id, .class = FAULT_TUNE_TRIAL,
		.strategy = STRATEGY_TUNE, .state = state, .target = "n1/a" };
	snprintf(plan->device, sizeof(plan->device), "%s", tried);
	CU_ASSERT_EQUAL_FATAL(model_put(door.model, ROW_TABLE_PLAN, plan), 0);
	faults.checked_ms += 1000;
	tuner_update(tuner, &faults);
}

/* Build the route table with one route per letter, which names its backend. */
static void
make_routes(const char *backends)
{
	struct drover_route_row route = { .node = "n1" };
	size_t i;

	table_image_begin(&routes);
	for (i = 0; backends[i] != '\0'; i++) {
		route.backend[0] = backends[i];
		snprintf(route.model, sizeof(route.model), "m%zu", i);
		CU_ASSERT_EQUAL_FATAL(table_image_name(&routes, route.model,
		    &route), 0);
	}
	table_image_end(&routes, NULL, NULL);
	tuner_apply_routing(tuner, &routes);
}

static bool
model_has(const char *model, int limit, const char *affinity)
{
	const struct drover_route_row *route = table_image_row(&routes, model);

	return route != NULL && (int)route->tuned_limit == limit &&
	    strcmp(route->tuned_affinity, affinity) == 0;
}

/* Return whether the route to n1/a has this limit and affinity. */
static bool
route_has(int limit, const char *affinity)
{
	make_routes("a");
	return model_has("m0", limit, affinity);
}

/* The first trial cannot be undone, so the file still lists its value. */
static void
old_trial_value_not_reused_by_next(void)
{
	begin();
	write_file(0, "limit=4", "limit=4");
	set_trial(1, "limit=1", PLAN_STATE_RUNNING);
	CU_ASSERT_TRUE(route_has(4, ""));
	write_file(0, "limit=4", "limit=1");
	CU_ASSERT_TRUE(route_has(1, ""));
	set_trial(1, "limit=1", PLAN_STATE_FAILED);
	CU_ASSERT_TRUE(route_has(4, ""));

	set_trial(2, "limit=6", PLAN_STATE_RUNNING);
	CU_ASSERT_TRUE(route_has(4, ""));
	set_trial(2, "limit=6", PLAN_STATE_FAILED);

	set_trial(3, "affinity=none", PLAN_STATE_RUNNING);
	CU_ASSERT_TRUE(route_has(4, ""));
	write_file(0, "limit=4", "affinity=none");
	CU_ASSERT_TRUE(route_has(4, "none"));
	end();
}

static void
a_file_is_read_once_for_all_routes_of_its_backend(void)
{
	begin();
	write_file(0, "limit=4", "limit=4");
	write_file(1, "limit=2", "limit=2");
	write_file(2, "limit=8", "limit=8");
	reads = 0;
	make_routes("abcaba");
	CU_ASSERT_EQUAL(reads, 2);
	CU_ASSERT_TRUE(model_has("m0", 4, "") && model_has("m3", 4, "") &&
	    model_has("m5", 4, ""));
	CU_ASSERT_TRUE(model_has("m1", 2, "") && model_has("m4", 2, ""));
	CU_ASSERT_TRUE(model_has("m2", 0, ""));
	end();
}

static void
a_route_says_why_no_trial_starts(void)
{
	const struct drover_route_row *route;

	begin();
	set_trial(1, "limit=1", PLAN_STATE_FAILED);
	make_routes("ac");
	route = table_image_row(&routes, "m0");
	CU_ASSERT_PTR_NOT_NULL(strstr(route->message, "no loaded model"));
	route = table_image_row(&routes, "m1");
	CU_ASSERT_STRING_EQUAL(route->message, "");
	end();
}

static void
an_offer_ends_when_tuning_is_turned_off(void)
{
	struct finding_standing offer = { .class = FAULT_TUNE_TRIAL,
		.place.object = "n1/c" };

	begin();
	faults.findings.standing = &offer;
	faults.findings.standing_count = 1;
	set_trial(1, "limit=1", PLAN_STATE_FAILED);
	CU_ASSERT_EQUAL(faults.findings.standing_count, 0);
	faults.findings = (struct findings){ .standing = NULL };
	end();
}

static void
harm_to_another_model_undoes_a_gain(void)
{
	static const struct {
		struct tuner_model_period	 after;
		const char			*why;
	} cases[] = {
		{ { { 1000, 50, 20, 0 }, 60, true, 8192, 1 }, "" },
		{ { { 1500, 100, 30, 0 }, 60, true, 8192, 1 }, "" },
		{ { { 0, 0, 0, 0 }, 60, false, 0, 0 }, "" },
		{ { { 1000, 50, 20, 0 }, 60, true, 4096, 1 },
		    "docs has a smaller context" },
		{ { { 1000, 50, 20, 0 }, 60, true, 8192, 0.7 },
		    "docs no longer fits in GPU memory" },
		{ { { 0, 1, 3, 3 }, 60, false, 0, 0 },
		    "docs fails more often" },
		{ { { 1000, 100, 20, 0 }, 60, true, 8192, 1 },
		    "docs is slower" },
	};
	static struct tuner_track track = { .model = "chat", .model_count = 1,
		.models = { { .name = "docs" } } };

	for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
		track.models[0].before = cases[0].after;
		track.models[0].after = cases[i].after;
		track.verdict = PLAN_VERDICT_HELPED;
		tuner_judge_models(&track);
		CU_ASSERT_STRING_EQUAL(track.why, cases[i].why);
		CU_ASSERT_EQUAL(track.verdict == PLAN_VERDICT_HELPED,
		    cases[i].why[0] == '\0');
	}
}

static void
the_context_of_ollama_is_read_from_its_command(void)
{
	static const char text[] = "backends:\n  - {name: a, kind: ollama, "
	    "url: \"http://a:1\", "
	    "command: env OLLAMA_CONTEXT_LENGTH=8192 ollama serve}\n";
	struct config_errors errors = { 0 };
	struct knob_values values;

	CU_ASSERT_EQUAL_FATAL(config_load_text(&config, "test", text,
	    sizeof(text) - 1, &errors), 0);
	knob_given(config->backends, &values);
	CU_ASSERT_STRING_EQUAL(values.of[KNOB_CONTEXT], "8192");
	config_free(config);
}

static const struct suite_test tests[] = {
	{ "a file is read once for all routes of its backend",
	    a_file_is_read_once_for_all_routes_of_its_backend },
	{ "an old trial value is not reused by the next",
	    old_trial_value_not_reused_by_next },
	{ "a route says why no trial starts",
	    a_route_says_why_no_trial_starts },
	{ "an offer ends when tuning is turned off",
	    an_offer_ends_when_tuning_is_turned_off },
	{ "harm to another model undoes a gain",
	    harm_to_another_model_undoes_a_gain },
	{ "the context of ollama is read from its command",
	    the_context_of_ollama_is_read_from_its_command },
};

SUITE_MAIN("core-tuner", tests)
