/*
 * Test the limits and affinities that the tuner publishes for local backends,
 * and the trial that it offers to a discovered Ollama.
 */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>

#include <drover/rows.h>

#include "core/faults/faults_parts.h"
#include "core/heal/healer.h"
#include "core/optimize/tuner_parts.h"
#include "effector/server/owner.h"
#include "effector/tuned.h"
#include "lib/util.h"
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
	door_open(FEATURE_NEWEST);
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
	CU_ASSERT_EQUAL_FATAL(state_put(door.state, ROW_TABLE_PLAN, plan), 0);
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

#define GIB	1073741824.0

/* What is known about a discovered Ollama that has no peer. */
static struct scene {
	struct drover_node_row		node;
	struct drover_backend_row	backend;
	struct drover_model_row		model;
	struct drover_route_row		route;
	struct drover_device_row	gpu;
	struct drover_plan_row		plan;	/* published if it has an ID */
	struct owner_record		record;
	bool				exposed;
} scene;
static struct table_image nodes, backends, models, devices, plans, offloads;

static void
init_image(struct table_image *image, unsigned int table)
{
	table_image_init(image, table, &segment_core_schema.tables[table]);
}

static void
start_tuner(void)
{
	tuner = tuner_new(&healer, &(struct tuner_tables){ .routes = &routes,
	    .queues = &queues, .devices = &devices, .plans = &plans,
	    .offloads = &offloads }, NULL);
	CU_ASSERT_PTR_NOT_NULL_FATAL(tuner);
}

static void
begin_scene(void)
{
	static const char text[] = "log: {level: info}\n";
	struct config_errors errors = { 0 };

	begin();
	tuner_free(tuner);
	config_free(config);
	CU_ASSERT_EQUAL_FATAL(config_load_text(&config, "test", text,
	    sizeof(text) - 1, &errors), 0);
	init_image(&nodes, DROVER_TABLE_NODE);
	init_image(&backends, DROVER_TABLE_BACKEND);
	init_image(&models, DROVER_TABLE_MODEL);
	init_image(&devices, DROVER_TABLE_DEVICE);
	init_image(&offloads, DROVER_TABLE_OFFLOAD);
	init_image(&plans, DROVER_TABLE_PLAN);
	healer.config = config;
	healer.rows = (struct serving){ .nodes = &nodes, .backends = &backends,
		.models = &models, .routes = &routes };
	healer_start(&healer, NULL);
	start_tuner();
	scene = (struct scene){
		.node = { .name = "n1", .state = DROVER_NODE_STATE_UP,
		    .memory_available = 8 * GIB },
		.backend = { .name = "a", .node = "n1", .version = "0.24.0",
		    .kind = DROVER_BACKEND_KIND_OLLAMA, .memory = 6 * GIB,
		    .state = DROVER_BACKEND_STATE_UP,
		    .repair = DROVER_REPAIR_UNIT },
		.model = { .name = "m", .backend = "a", .node = "n1",
		    .state = DROVER_MODEL_STATE_LOADED, .size = 4 * GIB,
		    .memory = 6 * GIB },
		.route = { .model = "m", .backend = "a", .node = "n1",
		    .in_flight = 3 },
		.gpu = { .name = "gpu/0", .node = "n1",
		    .kind = DROVER_DEVICE_KIND_GPU },
		.record = { .backend = "a", .discovered = true,
		    .tunable = true } };
}

static void
end_scene(void)
{
	free(faults.findings.standing);
	faults.findings = (struct findings){ .standing = NULL };
	healer_stop(&healer);
	table_image_free(&nodes);
	table_image_free(&backends);
	table_image_free(&models);
	table_image_free(&devices);
	table_image_free(&offloads);
	table_image_free(&plans);
	end();
}

static void
publish_row(struct table_image *image, const void *row)
{
	table_image_begin(image);
	if (row != NULL)
		CU_ASSERT_EQUAL_FATAL(table_image_name(image, "only", row), 0);
	table_image_end(image, NULL, NULL);
}

/* Serve requests for five minutes, and return the offered setting or "". */
static const char *
get_offer(void)
{
	char owners[SCRATCH_BYTES + 8];

	snprintf(owners, sizeof(owners), "%s/" OWNER_DIRECTORY, directory);
	(void)mkdir(owners, 0700);
	CU_ASSERT_EQUAL(owner_record_write(&scene.record, owners), 0);
	owner_record_set_exposed(owners, "a", scene.exposed);
	for (int second = 0; second < 300; second++) {
		scene.route.requests += scene.route.in_flight > 0;
		scene.route.tokens = 30 * scene.route.requests;
		healer_forget_rows(&healer);
		publish_row(&nodes, &scene.node);
		publish_row(&backends, &scene.backend);
		publish_row(&models, &scene.model);
		publish_row(&routes, &scene.route);
		publish_row(&devices, &scene.gpu);
		publish_row(&plans, scene.plan.id != 0 ? &scene.plan : NULL);
		faults.checked_ms += 1000;
		tuner_update(tuner, &faults);
	}
	return faults.findings.standing_count == 0 ? "" :
	    faults.findings.standing[0].place.device;
}

#define ASSERT_OFFER(setting)	CU_ASSERT_STRING_EQUAL(get_offer(), setting)

static void
only_failures_of_the_backend_count(void)
{
	/* An older node does not report which failures it blames. */
	static const struct {
		double	blamed, counted;
	} cases[] = { { 0, 0 }, { 2, 2 }, { NAN, 9 } };
	const struct tuner_track *track;

	for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
		begin_scene();
		ASSERT_OFFER("slots=2");
		scene.route.failures = 9;
		publish_row(&offloads, &(struct drover_offload_row){
		    .model = "m", .backend = "a", .node = "n1",
		    .blamed = cases[i].blamed });
		publish_row(&routes, &scene.route);
		faults.checked_ms += 1000;
		tuner_update(tuner, &faults);
		track = tuner_find_track(tuner, "n1/a");
		CU_ASSERT_PTR_NOT_NULL_FATAL(track);
		CU_ASSERT_EQUAL(track->models[0].before.sums.failures,
		    cases[i].counted);
		ASSERT_OFFER("slots=2");
		CU_ASSERT_EQUAL(track->begin.own.failures, cases[i].counted);
		end_scene();
	}
}

/* Run a trial that doubles the routed work, beside one direct client. */
static enum plan_verdict
try_beside_direct(enum drover_request_state before,
    enum drover_request_state after, int *seconds, char why[257])
{
	struct row_plan *plan = malloc(sizeof(*plan));
	struct drover_request_row row = { .backend = "a", .backend_node = "n1",
		.model = "m", .endpoint = "/api/chat", .attempts = NAN };
	enum plan_verdict verdict = PLAN_VERDICT_NONE;
	struct table_image requests;

	CU_ASSERT_PTR_NOT_NULL_FATAL(plan);
	begin_scene();
	init_image(&requests, DROVER_TABLE_REQUEST);
	healer.requests = &requests;
	ASSERT_OFFER("slots=2");
	*plan = (struct row_plan){ .id = 1, .class = FAULT_TUNE_TRIAL,
		.strategy = STRATEGY_TUNE, .state = PLAN_STATE_VERIFYING,
		.target = "n1/a", .device = "slots=2" };
	for (*seconds = -60; verdict == PLAN_VERDICT_NONE; ++*seconds) {
		CU_ASSERT_FATAL(*seconds < 3600);
		if (*seconds == 0) {
			plan->acted_ms = shared_time_ms(healer.shared);
			CU_ASSERT_EQUAL_FATAL(state_put(door.state,
			    ROW_TABLE_PLAN, plan), 0);
		}
		door.now_ms += 1000;
		faults.checked_ms += 1000;
		scene.node.sampled = row.started = door.now_ms * NS_PER_MS;
		row.state = (uint8_t)(*seconds < 0 ? before : after);
		scene.route.requests += *seconds < 0 ? 1 : 2;
		scene.route.tokens = 30 * scene.route.requests;
		healer_forget_rows(&healer);
		publish_row(&nodes, &scene.node);
		publish_row(&routes, &scene.route);
		publish_row(&requests, &row);
		tuner_update(tuner, &faults);
		if (*seconds >= 0)
			verdict = tuner_judge_trial(tuner, plan, why);
	}
	end_scene();
	table_image_free(&requests);
	return verdict;
}

static void
failing_direct_requests_undo_a_gain(void)
{
#define TRY(BEFORE, AFTER, seconds)					\
	try_beside_direct(DROVER_REQUEST_STATE_##BEFORE,		\
	    DROVER_REQUEST_STATE_##AFTER, seconds, why)
	int normal_s, seconds;
	char why[257];

	CU_ASSERT_EQUAL(TRY(DONE, DONE, &normal_s), PLAN_VERDICT_HELPED);
	CU_ASSERT_EQUAL(TRY(DONE, UNKNOWN, &seconds), PLAN_VERDICT_HELPED);
	CU_ASSERT_EQUAL(TRY(FAILED, FAILED, &seconds), PLAN_VERDICT_HELPED);
	CU_ASSERT_EQUAL(TRY(DONE, FAILED, &seconds), PLAN_VERDICT_NO_EFFECT);
	CU_ASSERT_PTR_NOT_NULL(strstr(why, "direct requests failed"));
	CU_ASSERT_EQUAL(seconds, normal_s);
#undef TRY
}

static void
an_offer_needs_a_queue_and_a_unit_that_can_be_tuned(void)
{
	begin_scene();
	ASSERT_OFFER("slots=2");
	scene.route.in_flight = 1;
	ASSERT_OFFER("");
	scene.route.in_flight = 3;
	scene.backend.repair = DROVER_REPAIR_CONTAINER;
	ASSERT_OFFER("");
	scene.backend.repair = DROVER_REPAIR_UNIT;
	scene.record.tunable = false;
	ASSERT_OFFER("");
	scene.record.tunable = scene.exposed = true;
	ASSERT_OFFER("");
	scene.exposed = false;
	scene.backend.connections = 1;
	ASSERT_OFFER("");
	scene.backend.connections = 0;
	scene.route.single_slot = true;
	ASSERT_OFFER("");
	scene.route.single_slot = false;
	strcpy(scene.backend.version, "0.9.6");
	ASSERT_OFFER("");
	strcpy(scene.record.variables, "OLLAMA_NUM_PARALLEL=2");
	ASSERT_OFFER("slots=3");
	config->fault_tolerance.self_healing.service_restart = false;
	ASSERT_OFFER("");
	config->fault_tolerance.self_healing.service_restart = true;
	ASSERT_OFFER("slots=3");
	config->fault_tolerance.config_adaptation.enabled = false;
	ASSERT_OFFER("");
	end_scene();
}

static void
an_offer_needs_free_memory(void)
{
	begin_scene();
	scene.node.memory_available = 2.5 * GIB;
	ASSERT_OFFER("");
	CU_ASSERT_FALSE(tuner_is_ready(tuner, "n1/a"));
	tuner_apply_routing(tuner, &routes);
	CU_ASSERT_STRING_EQUAL(((const struct drover_route_row *)
	    table_image_row(&routes, "only"))->message,
	    "no tuning trial: too little memory is free for more slots");
	scene.node.memory_available = 4 * GIB;
	ASSERT_OFFER("slots=2");
	CU_ASSERT_TRUE(tuner_is_ready(tuner, "n1/a"));
	scene.record.memory_limit_bytes = (int64_t)(8 * GIB);
	ASSERT_OFFER("");

	scene.model.memory_gpu = scene.backend.memory_gpu = 6 * GIB;
	scene.gpu.free = 2.5 * GIB;
	ASSERT_OFFER("");
	scene.gpu.free = 4 * GIB;
	ASSERT_OFFER("slots=2");
	scene.model.memory_gpu = 5 * GIB;
	ASSERT_OFFER("");
	end_scene();
}

static void
an_offer_lasts_until_it_is_decided_and_never_returns(void)
{
	begin_scene();
	ASSERT_OFFER("slots=2");
	scene.plan = (struct drover_plan_row){ .id = 9, .class = "tune.trial",
		.target = "n1/a", .device = "slots=2",
		.state = DROVER_PLAN_STATE_PROPOSED };
	scene.route.in_flight = 0;
	ASSERT_OFFER("slots=2");
	scene.plan.state = DROVER_PLAN_STATE_REJECTED;
	scene.route.in_flight = 3;
	ASSERT_OFFER("");

	/* The core restarts, and the plan has been removed meanwhile. */
	scene.plan.id = 0;
	tuner_free(tuner);
	start_tuner();
	ASSERT_OFFER("");
	end_scene();
}

/* The loaded model may set a smaller context than the server's. */
static void
the_context_is_unknown_until_each_model_was_loaded(void)
{
	static struct tuner_track track = { .target = "n1/a" };
	const struct drover_model_row stored = { .name = "docs", .backend = "a",
		.node = "n1", .state = DROVER_MODEL_STATE_STORED };

	begin_scene();
	scene.model.context = 2048;
	(void)get_offer();
	CU_ASSERT_TRUE(tuner_largest_context(tuner, &track) == 2048);
	healer_forget_rows(&healer);
	CU_ASSERT_EQUAL(table_image_name(&models, stored.name, &stored), 0);
	CU_ASSERT_FALSE(tuner_largest_context(tuner, &track) > 0);
	track.models[track.model_count++] = (struct tuner_model){
		.name = "docs", .before.context = 32768 };
	CU_ASSERT_TRUE(tuner_largest_context(tuner, &track) == 32768);
	end_scene();
}

static void
an_integrated_gpu_adds_no_memory_to_a_card(void)
{
	static struct tuner_track track = { .target = "n1/a",
		.offer_slots = 1 };
	const struct drover_device_row apu = { .name = "gpu/1", .node = "n1",
		.kind = DROVER_DEVICE_KIND_GPU, .free = 8 * GIB,
		.memory_kind = GPU_MEMORY_BORROWED };

	begin_scene();
	scene.model.memory_gpu = scene.backend.memory_gpu = 6 * GIB;
	scene.gpu.free = GIB;
	ASSERT_OFFER("");
	CU_ASSERT_EQUAL(table_image_name(&devices, apu.name, &apu), 0);
	CU_ASSERT_PTR_NOT_NULL(tuner_find_danger(tuner, &track));
	table_image_forget(&devices, "only");
	CU_ASSERT_PTR_NULL(tuner_find_danger(tuner, &track));
	end_scene();
}

static void
a_cloud_model_does_not_hide_the_context(void)
{
	static struct tuner_track track = { .target = "n1/a" };
	const struct drover_model_row cloud = { .name = "big:cloud",
		.backend = "a", .node = "n1", .cloud = DROVER_FLAG_YES,
		.state = DROVER_MODEL_STATE_STORED };

	begin_scene();
	scene.model.context = 2048;
	(void)get_offer();
	healer_forget_rows(&healer);
	CU_ASSERT_EQUAL(table_image_name(&models, cloud.name, &cloud), 0);
	CU_ASSERT_TRUE(tuner_largest_context(tuner, &track) == 2048);
	end_scene();
}

static void
simultaneous_offers_are_all_recorded(void)
{
	char marker[SCRATCH_BYTES + 24];
	struct stat status;

	begin_scene();
	scene.plan = (struct drover_plan_row){ .id = 9, .class = "tune.trial",
		.target = "n1/a", .state = DROVER_PLAN_STATE_REJECTED };
	CU_ASSERT_EQUAL(table_image_name(&backends, "a", &scene.backend), 0);
	CU_ASSERT_EQUAL(table_image_name(&plans, "9", &scene.plan), 0);
	strcpy(scene.backend.name, "b");
	strcpy(scene.plan.target, "n1/b");
	scene.plan.id = 8;
	CU_ASSERT_EQUAL(table_image_name(&backends, "b", &scene.backend), 0);
	CU_ASSERT_EQUAL(table_image_name(&plans, "8", &scene.plan), 0);
	tuner_offer_once(tuner, &faults.findings);
	snprintf(marker, sizeof(marker), "%s/tuning-offered.b", directory);
	CU_ASSERT_EQUAL(stat(marker, &status), 0);
	end_scene();
}

static const struct suite_test tests[] = {
	{ "simultaneous offers are all recorded",
	    simultaneous_offers_are_all_recorded },
	{ "an offer needs a queue and a unit that can be tuned",
	    an_offer_needs_a_queue_and_a_unit_that_can_be_tuned },
	{ "an offer needs free memory", an_offer_needs_free_memory },
	{ "an offer lasts until it is decided and never returns",
	    an_offer_lasts_until_it_is_decided_and_never_returns },
	{ "a file is read once for all routes of its backend",
	    a_file_is_read_once_for_all_routes_of_its_backend },
	{ "an old trial value is not reused by the next",
	    old_trial_value_not_reused_by_next },
	{ "a route says why no trial starts",
	    a_route_says_why_no_trial_starts },
	{ "an offer ends when tuning is turned off",
	    an_offer_ends_when_tuning_is_turned_off },
	{ "only the failures of the backend count",
	    only_failures_of_the_backend_count },
	{ "failing direct requests undo a gain",
	    failing_direct_requests_undo_a_gain },
	{ "harm to another model undoes a gain",
	    harm_to_another_model_undoes_a_gain },
	{ "the context of ollama is read from its command",
	    the_context_of_ollama_is_read_from_its_command },
	{ "the context is unknown until each model was loaded",
	    the_context_is_unknown_until_each_model_was_loaded },
	{ "an integrated GPU adds no memory to a card",
	    an_integrated_gpu_adds_no_memory_to_a_card },
	{ "a cloud model does not hide the context",
	    a_cloud_model_does_not_hide_the_context },
};

SUITE_MAIN("core-tuner", tests)
