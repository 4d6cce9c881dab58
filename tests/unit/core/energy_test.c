/* The attribution of GPU energy to requests, as the usage report shows it. */
#include <glob.h>
#include <sys/stat.h>
#include <unistd.h>

#include "core/history/energy.h"
#include "core/sample/direct_counts.h"
#include "lib/json_get.h"
#include "lib/pace.h"
#include "lib/util.h"
#include "serverlog/log_wire.h"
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
static struct drover_gpu_process_row processes[4];
static struct replica_records records_of_local;
static struct direct_counts direct = { .node = "n1" };
static const char *by;
static struct energy energy;
static struct usage_range range;

static void
sample_at(int64_t second)
{
	sample.wall_ns = (START_S + second) * NS_PER_S;
	energy_module.sample(&energy);
}

static void
set_load(double watts, double busy)
{
	gpus.gpus[0].value[DEVICE_METRIC_power] = watts;
	gpus.gpus[0].value[DEVICE_METRIC_busy] = busy;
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
	set_load(3000, 90);
	strcpy(gpus.gpus[0].name, "gpu/0");
	strcpy(gpus.gpus[2].name, "gpu/2");
	gpus.gpus[2].value[DEVICE_METRIC_busy] = 0;
	gpus.processes = (struct table_rows){ .rows = (void *)processes,
		.binding.row_bytes = sizeof(processes[0]) };
	backends[0].records = &records_of_local;
	router.direct = &direct;
	by = "key,model";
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
		.duration = (to_s - from_s) * 1000, .prompt_time = NAN };
	strcpy(row->key, key);
	return row;
}

/* Sample each second.  The router lists a request as running until its end. */
static void
run_until(int64_t last)
{
	int64_t second = sample.wall_ns / NS_PER_S - START_S;
	static struct drover_request_row whole[ARRAY_SIZE(rows)];

	memcpy(whole, rows, sizeof(rows));
	while (++second <= last) {
		for (size_t i = 0; i < ARRAY_SIZE(rows); i++) {
			double ms = (double)((START_S + second) * NS_PER_S -
			    rows[i].started) / NS_PER_MS;

			if (ms >= rows[i].duration)
				continue;
			rows[i].duration = fmax(ms, 0);
			rows[i].state = ms < 0 ? DROVER_REQUEST_STATE_WAITING :
			    DROVER_REQUEST_STATE_RUNNING;
		}
		sample_at(second);
		memcpy(rows, whole, sizeof(rows));
	}
}

/* Report a direct request at the next second. */
static void
end_direct(const char *client, const char *program, const char *model,
    double from_s, double to_s)
{
	struct request_report record = log_wire_empty_record();

	record.result = REPORT_SERVED;
	record.path = "/api/chat";
	record.ended_ns = START_S * NS_PER_S + llround(to_s * 1e9);
	record.duration_ms = (to_s - from_s) * 1000;
	strcpy(record.client, client);
	strcpy(record.program, program);
	strcpy(record.model, model);
	records_of_local = (struct replica_records){ .ended = &record,
		.ended_count = 1 };
	run_until(sample.wall_ns / NS_PER_S - START_S + 1);
	records_of_local = (struct replica_records){ .ended = NULL };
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
	text = usage_report_rows(&db, &range, by);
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

	CU_ASSERT_STRING_EQUAL(json_get_text(row, strcmp(by, "client") == 0 ?
	    by : "key"), key);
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
	for (int64_t second = 1; second <= 11; second++) {
		set_load(3000, second > 2 && second <= 8 ? 90 : 0);
		run_until(second);
	}
	make_report(250);
	CU_ASSERT_EQUAL(json_array_size(report), 3);
	expect(0, "(none)", "estimated_wh", 5);
	expect(1, "ann", "estimated_wh", 5);
	expect(1, "ann", "gpu_ms", 5000);
	expect(2, "bob", "estimated_wh", 1);
	expect(2, "bob", "gpu_ms", 1000);
	expect(2, "bob", "estimated_cost", 0.25);
	CU_ASSERT_STRING_EQUAL(json_get_text(json_array_get(report, 2),
	    "model"), "tiny");
	json_decref(report);
}

/* The card still reports the power of the long request for two seconds. */
static void
a_brief_request_gets_no_late_readings(void)
{
	begin();
	(void)add_request("ann", 0, 4);
	(void)add_request("bob", 4.5, 4.55);
	run_until(6);
	make_report(0);
	expect(0, "ann", "estimated_wh", 5.95);
	expect(1, "bob", "estimated_wh", 0.05);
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
slow_ticks_are_no_gaps(void)
{
	begin();
	pace_set(true, 9000);
	sample_at(10);
	sample_at(20);
	pace_set(false, 0);
	make_report(0);
	expect(0, "(none)", "estimated_wh", 20);
	json_decref(report);
}

static void
requests_are_saved_in_the_idle_mode(void)
{
	begin();
	(void)add_request("web", 1, 3);
	run_until(10);
	pace_set(true, 9000);
	sample_at(20);
	sample_at(30);
	pace_set(false, 0);
	/* A crash loses the rest. */
	json_decref(energy.records);
	energy.records = NULL;
	make_report(0);
	expect(1, "web", "gpu_ms", 2000);
	json_decref(report);
}

static void
recent_requests_replace_lost_ones(void)
{
	begin();
	for (int i = 0; i < 256; i++)
		(void)add_request("batch", 3.5 + i / 1000.0, 3.6 + i / 1000.0);
	run_until(4);
	make_report(0);
	expect(1, "batch", "estimated_wh", 2);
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
		strcpy(row->program, "curl");
		snprintf(row->model, sizeof(row->model), "m%d", i);
		json_array_append_new(records, json_pack(
		    "{s:I, s:s, s:b, s:s, s:i}", "day",
		    (json_int_t)utc_day(sample.wall_ns), "key", "ann",
		    "keyed", true, "model", row->model, "requests", 1));
	}
	snprintf(file, sizeof(file), "%s/0.json", path);
	CU_ASSERT_EQUAL(json_dump_file(records, file, 0), 0);
	run_until(4);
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
	/* Requests are told apart by their starts. */
	strcpy(add_request("bob", 0.1, 8)->model, "cpu");
	/* Both have just been loaded, but the list lags for the second. */
	backends[0].models = (struct backend_model[]){ { .name = "new:latest",
	    .state = DROVER_MODEL_STATE_LOADED, .memory_gpu_bytes = 0 },
	    { .name = "first:latest", .state = DROVER_MODEL_STATE_STORED } };
	backends[0].model_count = 2;
	strcpy(add_request("eve", 0.2, 8)->model, "new");
	strcpy(add_request("joe", 0.3, 8)->model, "first");
	run_until(4);
	set_load(3000, 0);
	run_until(7);
	end_direct("10.0.0.9", "", "cpu", 0, 8);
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

static void
use_one_gpu(void)
{
	begin();
	gpus.count = 1;
	by = "client";
	set_load(360, 0);
}

/* A log names the client at the end, and the driver's readings lag. */
static void
direct_clients_get_their_energy(void)
{
	use_one_gpu();
	run_until(10);
	backends[0].value[BACKEND_METRIC_in_flight] = 1;
	set_load(3600, 95);
	run_until(110);
	backends[0].value[BACKEND_METRIC_in_flight] = 0;
	run_until(111);
	set_load(360, 0);
	run_until(115);
	end_direct("10.0.0.9", "", "tiny", 10, 110);
	run_until(120);
	set_load(3600, 95);
	run_until(129);
	end_direct("127.0.0.1", "opencode", "tiny", 120, 130);
	make_report(0);
	CU_ASSERT_EQUAL(json_array_size(report), 3);
	expect(0, "(idle)", "estimated_wh", 2);
	expect(1, "10.0.0.9", "estimated_wh", 100.9);
	expect(1, "10.0.0.9", "gpu_ms", 100000);
	expect(2, "opencode", "estimated_wh", 10);
	json_decref(report);
}

/* The request outlasts all windows, and has waited inside the server. */
static void
long_requests_count_once(void)
{
	struct drover_request_row *row;

	use_one_gpu();
	set_load(3600, 95);
	strcpy(add_request("::1", 0, 2000)->program, "aider");
	row = add_request("10.0.0.9", 1990, 2010);
	strcpy(row->program, "aider");
	row->prompt_time = row->generation_time = 5000;
	run_until(2010);
	make_report(0);
	CU_ASSERT_EQUAL(json_array_size(report), 2);
	expect(0, "aider", "estimated_wh", 2000);
	expect(0, "aider", "gpu_ms", 2000000);
	expect(1, "aider (10.0.0.9)", "estimated_wh", 10);
	json_decref(report);
}

static void
brief_requests_leave_the_idle_power(void)
{
	use_one_gpu();
	(void)add_request("ann", 4.25, 4.5);
	(void)add_request("bob", 4.25, 4.5);
	backends[0].models = &(struct backend_model){ .name = "tiny:latest",
	    .state = DROVER_MODEL_STATE_LOADED, .memory_gpu_bytes = 1 };
	backends[0].model_count = 1;
	run_until(10);
	make_report(0);
	expect(0, "(idle)", "estimated_wh", 0.975);
	expect(1, "ann", "gpu_ms", 125);
	json_decref(report);
	backends[0].model_count = 0;
}

static void
other_programs_keep_their_energy(void)
{
	begin();
	by = "client";
	gpus.gpus[2].value[DEVICE_METRIC_busy] = 100;
	processes[0] = (struct drover_gpu_process_row){ .gpu = "gpu/0",
		.backend = "local", .busy = 60 };
	processes[1] = (struct drover_gpu_process_row){ .gpu = "gpu/0",
		.program = "game", .busy = 30 };
	processes[2] = (struct drover_gpu_process_row){ .gpu = "gpu/2",
		.program = "train.py", .busy = NAN };
	gpus.processes.count = 3;
	(void)add_request("ann", 0, 18);
	run_until(18);
	make_report(0);
	CU_ASSERT_EQUAL(json_array_size(report), 2);
	expect(0, "(other programs)", "estimated_wh", 5 + 3);
	expect(1, "ann", "estimated_wh", 10);
	json_decref(report);
}

static void
unexplained_work_is_not_idle(void)
{
	use_one_gpu();
	set_load(3600, 95);
	run_until(3);
	make_report(0);
	expect(0, "(unattributed)", "estimated_wh", 3);
	json_decref(report);
}

/* START_S is on a Wednesday. */
static void
a_week_starts_on_monday(void)
{
	use_one_gpu();
	for (int64_t day = 0; day < 13; day++) {
		sample_at(day * 86400 + 100);
		sample_at(day * 86400 + 101);
	}
	by = "week";
	make_report(0);
	CU_ASSERT_EQUAL(json_array_size(report), 3);
	CU_ASSERT_STRING_EQUAL(json_get_text(json_array_get(report, 1), "week"),
	    "2026-12-28");
	expect(1, "", "estimated_wh", 0.7);
	json_decref(report);
}

static const struct suite_test tests[] = {
	{ "a brief request gets no late readings",
	    a_brief_request_gets_no_late_readings },
	{ "direct clients get their energy", direct_clients_get_their_energy },
	{ "long requests count once", long_requests_count_once },
	{ "brief requests leave the idle power",
	    brief_requests_leave_the_idle_power },
	{ "other programs keep their energy",
	    other_programs_keep_their_energy },
	{ "unexplained work is not idle", unexplained_work_is_not_idle },
	{ "a week starts on Monday", a_week_starts_on_monday },
	{ "a small energy is reported in its minute",
	    small_energy_is_reported_in_its_minute },
	{ "energy is divided by running time", energy_follows_running_time },
	{ "a suspend or a step of the clock adds no energy",
	    gaps_add_no_energy },
	{ "slow ticks are no gaps", slow_ticks_are_no_gaps },
	{ "requests are saved in the idle mode",
	    requests_are_saved_in_the_idle_mode },
	{ "recent requests stand in for those that are no longer listed",
	    recent_requests_replace_lost_ones },
	{ "an API key's energy is added to the rows of its requests",
	    energy_shares_rows_with_requests },
	{ "requests on the CPU get no energy",
	    requests_on_the_cpu_get_no_energy },
};

SUITE_MAIN("energy", tests)
