/* Test the events for unloaded models, with the lists of Ollama 0.33. */
#include "core/servers/model_events.h"
#include "lib/str.h"
#include "lib/util.h"
#include "shm/writer.h"
#include "tests/unit/suite.h"

#define EXPIRED	"unloaded because its keep-alive time ended"
#define EARLY	"unloaded before its keep-alive time ended"
#define UNKNOWN	"unloaded for an unknown reason"
#define BESIDE	"unloaded around the time that b was loaded"

static struct model_events events;
static struct table_image tables[DROVER_TABLES];
static struct backend_model models[2];
static struct backend_status status;
static struct sample sample;
static char said[256];

static void
collect(void *context, enum event_id id, const char *object, const char *text)
{
	(void)context;
	if (id == EVENT_MODEL_UNLOADED && strcmp(object, "model/a") == 0)
		str_add(said, sizeof(said), "%s", text);
}

static struct event_sink sink = { .emit = collect };
static const struct core_services core = { .sink = &sink, .sample = &sample,
	.name = "n1", .local_rows = tables, .published = tables };

/* Run some ticks, in which the server is polled or is left alone. */
static void
run(int seconds, bool polls)
{
	struct table_image *image = &tables[DROVER_TABLE_MODEL];

	while (seconds-- > 0) {
		sample.boottime_ns = sample.wall_ns += NS_PER_S;
		status.value[BACKEND_METRIC_probes] += polls;
		model_events_emit(&events, &core, &status);
		model_events_flush(&events, &core);
		for (size_t i = 0; i < ARRAY_SIZE(models); i++)
			CU_ASSERT_EQUAL(table_image_name(image,
			    i == 0 ? "one/a" : "one/b",
			    &(struct drover_model_row){
			    .state = (uint8_t)models[i].state,
			    .expires = models[i].expires_ns }), 0);
	}
}

/* The model a is loaded, and expires in 20 s. */
static void
begin(void)
{
	events = (struct model_events){ 0 };
	said[0] = '\0';
	table_image_init(&tables[DROVER_TABLE_MODEL], DROVER_TABLE_MODEL,
	    &segment_core_schema.tables[DROVER_TABLE_MODEL]);
	models[0] = (struct backend_model){ .name = "a",
		.state = DROVER_MODEL_STATE_LOADED,
		.expires_ns = sample.wall_ns + 21 * NS_PER_S };
	models[1] = (struct backend_model){ .name = "b" };
	status = (struct backend_status){ .name = "one", .models = models,
		.model_count = ARRAY_SIZE(models) };
	run(1, true);
}

/* Unload a, and load another model, if any, two seconds later. */
static void
expect_unload(struct backend_model *next, const char *expected)
{
	models[0] = (struct backend_model){ .name = "a" };
	run(2, true);
	if (next != NULL)
		next->state = DROVER_MODEL_STATE_LOADED;
	run(10, true);
	CU_ASSERT_STRING_EQUAL(said, expected);
	table_image_free(&tables[DROVER_TABLE_MODEL]);
}

static void
announced_expiry_is_the_reason(void)
{
	begin();
	run(21, true);
	expect_unload(NULL, EXPIRED);
	/* An idle server is polled only every ten seconds. */
	begin();
	run(19, true);
	run(9, false);
	expect_unload(&models[0], EXPIRED);
}

static void
busy_model_does_not_expire(void)
{
	begin();
	run(30, true);
	expect_unload(NULL, UNKNOWN);
	/* It is marked for eviction during its first request. */
	begin();
	models[0].expires_ns = sample.wall_ns;
	run(1, true);
	expect_unload(NULL, UNKNOWN);
}

static void
another_load_is_only_mentioned(void)
{
	begin();
	expect_unload(&models[1], BESIDE);
	begin();
	run(20, true);
	expect_unload(&models[1], BESIDE);
}

static void
stop_gets_no_reason(void)
{
	begin();
	expect_unload(NULL, EARLY);
	begin();
	models[0].expires_ns = 0;
	run(1, true);
	expect_unload(NULL, UNKNOWN);
}

static void
own_unload_names_its_plan(void)
{
	struct table_image *steps = &tables[DROVER_TABLE_STEP];

	begin();
	table_image_init(steps, DROVER_TABLE_STEP,
	    &segment_core_schema.tables[DROVER_TABLE_STEP]);
	CU_ASSERT_EQUAL(table_image_name(steps, "7/0",
	    &(struct drover_step_row){ .plan = 7, .operation = "model.unload",
	    .target = "n1/one", .operand = "a", .ended = sample.wall_ns,
	    .state = DROVER_STEP_STATE_DONE }), 0);
	expect_unload(NULL, "unloaded by plan 7");
	/* That step does not explain a later unload. */
	begin();
	expect_unload(NULL, EARLY);
	table_image_free(steps);
}

static const struct suite_test tests[] = {
	{ "an announced expiry is the reason", announced_expiry_is_the_reason },
	{ "a busy model does not expire", busy_model_does_not_expire },
	{ "another load is only mentioned", another_load_is_only_mentioned },
	{ "drover's own unload names its plan", own_unload_names_its_plan },
	{ "a stop gets no reason", stop_gets_no_reason },
};

SUITE_MAIN("core-model_events", tests)
