/* The attribution of GPU energy to requests, as the usage report shows it. */
#include <glob.h>
#include <sys/stat.h>
#include <unistd.h>

#include "core/history/energy.h"
#include "lib/json_get.h"
#include "lib/util.h"
#include "store/usage_report.h"
#include "tests/unit/suite.h"
#include "text/utc.h"

#define START_S	INT64_C(1798000000)

static struct config config;
static struct drover_request_row rows[256];
static struct backend_status backends[] = {
	{ .name = "local", .listens = true }, { .name = "hosted" } };
static char directory[64], path[128];
static json_t *report;
static struct sample sample;
static struct gpu_reader gpus;
static struct router_reader router;
static struct table_image published[DROVER_TABLES];
static const struct core_services services = { .name = "n1", .config = &config,
	.options = &(struct child_options){ .state_directory = directory },
	.backends = &(struct backends){ .statuses = backends, .published = 2 },
	.sample = &sample, .gpus = &gpus, .router = &router,
	.published = published, .local_rows = published };
static struct energy energy;
static struct usage_range range;

static void
sample_at(int64_t second)
{
	sample.wall_ns = (START_S + second) * NS_PER_S;
	energy_module.sample(&energy);
}

/* Two GPUs draw 3600 W together, which is 1 Wh in each second. */
static void
begin(void)
{
	strcpy(directory, "/tmp/drover-energy-XXXXXX");
	CU_ASSERT_PTR_NOT_NULL_FATAL(mkdtemp(directory));
	snprintf(path, sizeof(path), "%s/usage-spool", directory);
	CU_ASSERT_EQUAL(mkdir(path, 0700), 0);
	range = (struct usage_range){ USAGE_DAY, 0, INT32_MAX };
	config.collect.interval_ms = 1000;
	gpus.count = 3;
	gpus.gpus[0].value[DEVICE_METRIC_power] = 3000;
	gpus.gpus[1].value[DEVICE_METRIC_power] = NAN;
	gpus.gpus[2].value[DEVICE_METRIC_power] = 600;
	router.tables[ROUTER_TABLE_REQUEST] = (struct table_rows){
		.binding.row_bytes = sizeof(rows[0]), .rows = (void *)rows };
	energy = (struct energy){ .core = &services };
	sample_at(0);
}

static struct drover_request_row *
add_request(const char *key, double from_s, double to_s)
{
	struct drover_request_row *row =
	    &rows[router.tables[ROUTER_TABLE_REQUEST].count++];

	*row = (struct drover_request_row){ .model = "tiny:latest",
		.backend = "local", .backend_node = "n1",
		.state = DROVER_REQUEST_STATE_DONE,
		.started = START_S * NS_PER_S + llround(from_s * 1e9),
		.duration = (to_s - from_s) * 1000 };
	strcpy(row->key, key);
	return row;
}

static void
make_report(double price)
{
	struct usage_db db = { .directory = directory, .node = "n1",
		.energy_price = price };
	char pattern[160], *text;
	glob_t files;

	energy_module.stop(&energy);
	snprintf(pattern, sizeof(pattern), "%s/*", path);
	CU_ASSERT_EQUAL_FATAL(glob(pattern, 0, NULL, &files), 0);
	usage_db_begin(&db, utc_day(sample.wall_ns));
	for (size_t i = 0; i < files.gl_pathc; i++) {
		json_t *records = json_load_file(files.gl_pathv[i], 0, NULL);

		usage_db_add(&db, files.gl_pathv[i], records);
		json_decref(records);
		(void)remove(files.gl_pathv[i]);
	}
	globfree(&files);
	text = usage_report_rows(&db, &range, "key,model");
	report = json_loads(text != NULL ? text : "", 0, NULL);
	free(text);
	usage_db_close(&db);
	snprintf(pattern, sizeof(pattern), "%s/usage.db", directory);
	CU_ASSERT(remove(pattern) + remove(path) + remove(directory) == 0);
}

static void
expect(size_t index, const char *key, const char *member, double value)
{
	const json_t *row = json_array_get(report, index);

	CU_ASSERT_STRING_EQUAL(json_get_text(row, "key"), key);
	/* Each share is stored in whole millijoules. */
	CU_ASSERT_DOUBLE_EQUAL(json_get_number(row, member), value,
	    value * 1e-4);
}

static void
energy_follows_running_time(void)
{
	begin();
	(void)add_request("ann", 2, 8);
	add_request("bob", 2, 8)->wait = 4000;
	strcpy(add_request("cloud", 0, 10)->backend, "hosted");
	strcpy(add_request("far", 0, 10)->backend_node, "n2");
	for (int64_t second = 1; second <= 11; second++)
		sample_at(second);
	make_report(250);
	CU_ASSERT_EQUAL(json_array_size(report), 3);
	expect(0, "(none)", "estimated_wh", 5);
	expect(1, "ann", "estimated_wh", 5);
	expect(2, "bob", "estimated_wh", 1);
	expect(2, "bob", "estimated_cost", 0.25);
	CU_ASSERT_STRING_EQUAL(json_get_text(json_array_get(report, 2),
	    "model"), "tiny");
	json_decref(report);
}

static void
gaps_add_no_energy(void)
{
	static const int64_t seconds[] = { 1, 2, 500, 501, 100, 101 };

	begin();
	for (size_t i = 0; i < ARRAY_SIZE(seconds); i++)
		sample_at(seconds[i]);
	make_report(0);
	expect(0, "(none)", "estimated_wh", 4);
	CU_ASSERT(json_is_null(json_object_get(json_array_get(report, 0),
	    "estimated_cost")));
	json_decref(report);
}

static void
recent_requests_replace_lost_ones(void)
{
	begin();
	for (int i = 0; i < 256; i++)
		(void)add_request("batch", 3.5 + i / 1000.0, 3.6 + i / 1000.0);
	for (int64_t second = 1; second <= 4; second++)
		sample_at(second);
	make_report(0);
	expect(0, "batch", "estimated_wh", 4);
	json_decref(report);
}

/* A key may have 200 models, so these fit only if each needs a single row. */
static void
energy_shares_rows_with_requests(void)
{
	struct table_image *keys = &published[DROVER_TABLE_KEY];
	json_t *records = json_array();
	struct drover_request_row *row;
	char file[160];

	begin();
	table_image_init(keys, DROVER_TABLE_KEY,
	    &segment_core_schema.tables[DROVER_TABLE_KEY]);
	CU_ASSERT_EQUAL(table_image_name(keys, "ann",
	    &(struct drover_key_row){ .name = "ann" }), 0);
	for (int i = 0; i < 150; i++) {
		row = add_request("ann", 0, 4);
		snprintf(row->model, sizeof(row->model), "m%d", i);
		json_array_append_new(records, json_pack(
		    "{s:I, s:s, s:b, s:s, s:i}", "day",
		    (json_int_t)utc_day(sample.wall_ns), "key", "ann",
		    "keyed", true, "model", row->model, "requests", 1));
	}
	snprintf(file, sizeof(file), "%s/0.json", path);
	CU_ASSERT_EQUAL(json_dump_file(records, file, 0), 0);
	for (int64_t second = 1; second <= 4; second++)
		sample_at(second);
	make_report(0);
	CU_ASSERT_EQUAL(json_array_size(report), 150);
	expect(149, "ann", "estimated_wh", 4.0 / 150);
	json_decref(report);
	json_decref(records);
	table_image_free(keys);
}

static void
requests_on_the_cpu_get_no_energy(void)
{
	struct table_image *offloads = &published[DROVER_TABLE_OFFLOAD];

	begin();
	table_image_init(offloads, DROVER_TABLE_OFFLOAD,
	    &segment_core_schema.tables[DROVER_TABLE_OFFLOAD]);
	CU_ASSERT_EQUAL(table_image_name(offloads, "cpu",
	    &(struct drover_offload_row){ .model = "cpu:latest",
	    .backend = "local", .gpu_share = 0 }), 0);
	(void)add_request("ann", 0, 4);
	strcpy(add_request("bob", 0, 8)->model, "cpu");
	/* This model has just been loaded, and has no row yet. */
	backends[0].models = &(struct backend_model){ .name = "new:latest",
	    .state = DROVER_MODEL_STATE_LOADED, .memory_gpu_bytes = 0 };
	backends[0].model_count = 1;
	strcpy(add_request("eve", 0, 8)->model, "new");
	for (int64_t second = 1; second <= 8; second++)
		sample_at(second);
	make_report(0);
	CU_ASSERT_EQUAL(json_array_size(report), 2);
	expect(0, "(none)", "estimated_wh", 4);
	expect(1, "ann", "estimated_wh", 4);
	json_decref(report);
	table_image_free(offloads);
	backends[0].model_count = 0;
}

static void
small_energy_is_reported_in_its_minute(void)
{
	begin();
	gpus.count = 1;
	gpus.gpus[0].value[DEVICE_METRIC_power] = 0.006;
	for (int64_t second = 1; second <= 300; second++)
		sample_at(second);
	range = (struct usage_range){ USAGE_MINUTE, START_S / 60 + 2,
		START_S / 60 + 2 };
	make_report(0.32);
	expect(0, "(none)", "estimated_wh", 1e-4);
	expect(0, "(none)", "estimated_cost", 3.2e-8);
	json_decref(report);
}

static const struct suite_test tests[] = {
	{ "a small energy is reported in its minute",
	    small_energy_is_reported_in_its_minute },
	{ "energy is divided by running time", energy_follows_running_time },
	{ "a suspend or a step of the clock adds no energy",
	    gaps_add_no_energy },
	{ "recent requests stand in for those that are no longer listed",
	    recent_requests_replace_lost_ones },
	{ "an API key's energy is added to the rows of its requests",
	    energy_shares_rows_with_requests },
	{ "requests on the CPU get no energy",
	    requests_on_the_cpu_get_no_energy },
};

SUITE_MAIN("energy", tests)
