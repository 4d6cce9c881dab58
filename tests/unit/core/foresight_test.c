/*
 * Test the predictors as the core runs them: the effect of each
 * predictive_detection setting, changes at run time, and restarts.
 */
#include <ctype.h>
#include <math.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

#include <drover/rows.h>

#include "core/faults/faults_parts.h"
#include "core/faults/predictions.h"
#include "lib/file.h"
#include "lib/hash.h"
#include "tests/unit/detect/virtual.h"
#include "tests/unit/scratch.h"
#include "tests/unit/suite.h"

#define STEP_S	5

static struct faults *faults;
static struct config *config;
static struct sample sample;
static struct sample_device gpu, nic;
static struct backend_model replica = { .name = "large" };
static struct backend_status backend = { .name = "ollama", .models = &replica,
	.model_count = 1 };
static size_t backend_count;
static struct found found;
static int now_s;
/* Seconds since the link began to fail and its GPU began to heat up. */
static int wrong_s;

static void
set(const char *settings)
{
	struct config_errors errors = { 0 };
	struct config *before = config;
	char text[256];

	snprintf(text, sizeof(text),
	    "fault_tolerance: {predictive_detection: {%s}}\n", settings);
	CU_ASSERT_EQUAL_FATAL(config_load_text(&config, "test", text,
	    strlen(text), &errors), 0);
	faults_set_config(faults, config);
	config_free(before);
}

static void
begin(const char *settings)
{
	size_t i;

	faults_free(faults);
	faults = faults_new("n1");
	CU_ASSERT_PTR_NOT_NULL_FATAL(faults);
	faults->tap = (struct finding_sink){ found_take, &found };
	for (i = 0; i < NODE_METRICS; i++)
		sample.node[i] = NAN;
	gpu = (struct sample_device){ .name = "gpu/0",
		.kind = DROVER_DEVICE_KIND_GPU };
	for (i = 0; i < DEVICE_METRICS; i++)
		gpu.value[i] = NAN;
	nic = gpu;
	nic.kind = DROVER_DEVICE_KIND_NIC;
	strcpy(nic.name, "nic/eth0");
	nic.value[DEVICE_METRIC_in_errors] = 0;
	sample.devices = &nic;
	sample.device_count = 1;
	found.count = 0;
	now_s = wrong_s = 0;
	set(settings);
}

static void
run(int seconds, bool wrong)
{
	const struct faults_input seen = { .gpus = &gpu, .gpu_count = 1,
		.backends = &backend, .backend_count = backend_count };

	for (; seconds > 0; seconds -= STEP_S) {
		now_s += STEP_S;
		wrong_s = wrong ? wrong_s + STEP_S : 0;
		sample.boottime_ns = now_s * INT64_C(1000000000);
		nic.value[DEVICE_METRIC_in_errors] += wrong_s;
		gpu.value[DEVICE_METRIC_power] = 200;
		gpu.value[DEVICE_METRIC_temperature] = 55 + 0.04 * wrong_s;
		gpu.value[DEVICE_METRIC_used_share] = 60 + 0.05 * wrong_s;
		faults_sample(faults, &sample, &seen);
	}
}

static void
go_wrong(const char *settings)
{
	begin(settings);
	run(1200, false);
	run(500, true);
}

static bool
stands(enum fault_class class)
{
	return findings_find(&faults->findings, class, "n1",
	    class == FAULT_PREDICTED_NET_FLAP ? "nic/eth0" : "gpu/0") != NULL;
}

/*
 * Assert which predictions are active.  "memory" comes from a trend or a model,
 * "heat" from a model of levels, and "link" from a model of events.
 */
static void
expect(bool memory, bool heat, bool link)
{
	CU_ASSERT_EQUAL(stands(FAULT_PREDICTED_GPU_MEM), memory);
	CU_ASSERT_EQUAL(stands(FAULT_PREDICTED_GPU_THERMAL), heat);
	CU_ASSERT_EQUAL(stands(FAULT_PREDICTED_NET_FLAP), link);
}

static void
defaults_match_tables(void)
{
	const struct foresight_settings *settings;
	const struct trend_rule *rule;
	struct foresight plain;
	struct trend_rule used;
	size_t i;

	begin("");
	foresight_init(&plain);
	settings = &faults->foresight.settings;
	CU_ASSERT_EQUAL(settings->interval_ms, plain.settings.interval_ms);
	for (i = 0; (rule = trend_rule_at(i)) != NULL; i++) {
		used = foresight_trend(settings, rule);
		CU_ASSERT_TRUE(used.window_ms == rule->window_ms &&
		    used.raise_ppm == rule->raise_ppm &&
		    used.clear_ppm == rule->clear_ppm);
	}
}

static void
enabled_setting_controls_all_predictors(void)
{
	go_wrong("");
	expect(true, true, true);
	set("enabled: false");
	run(STEP_S, true);
	expect(false, false, false);
	CU_ASSERT_EQUAL(faults->findings.ahead_count, 0);
	set("");
	run(60, true);
	expect(true, true, true);
	CU_ASSERT_EQUAL(faults->findings.ahead_count, 3);
	set("enabled: false");
	run(400, true);
	CU_ASSERT_EQUAL(faults->findings.reached_count, 0);
}

static void
each_kind_of_predictor_has_its_switch(void)
{
	go_wrong("");
	set("enable_pattern_recognition: false");
	run(STEP_S, true);
	expect(true, true, false);
	set("enable_ml_detection: false");
	run(STEP_S, true);
	expect(true, false, false);
	set("enable_ml_detection: false, enable_statistical: false");
	run(STEP_S, true);
	expect(false, false, false);
	set("enable_statistical: false");
	run(60, true);
	expect(true, true, true);
	/* A model's prediction is resolved even when trends are disabled. */
	run(250, true);
	CU_ASSERT_EQUAL(found_count(&found, FINDING_REACHED,
	    FAULT_PREDICTED_GPU_MEM), 1);
}

static bool
in_shadow(enum fault_class class)
{
	const struct finding_standing *standing = findings_find(
	    &faults->findings, class, "n1", "gpu/0");

	CU_ASSERT_PTR_NOT_NULL_FATAL(standing);
	return standing->shadow;
}

static void
models_start_in_shadow_mode(void)
{
	static const struct {
		const char	*settings;
		bool		 shadow;
	} cases[] = {
		{ "", true },
		{ "promote: {gpu_thermal: yes}", false },
		{ "promote: {net_flap: yes}", true },
		{ "enabled: true", true },
		{ "enable_statistical: true, threshold: 0.7", true },
		{ "enable_ml_detection: true", true },
		{ "enabled: true, promote: {gpu_thermal: no}", true },
	};
	struct config_setting setting = { .value = "true", .who = "", .path =
		"fault_tolerance.predictive_detection.enable_ml_detection" };
	struct config_errors errors = { 0 };
	size_t i;

	go_wrong("");
	for (i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
		set(cases[i].settings);
		run(30, true);
		CU_ASSERT_EQUAL(in_shadow(FAULT_PREDICTED_GPU_THERMAL),
		    cases[i].shadow);
		/* A trend supports this prediction. */
		CU_ASSERT_FALSE(in_shadow(FAULT_PREDICTED_GPU_MEM));
	}
	set("");
	CU_ASSERT_EQUAL(config_override(config, &setting, 1, &errors), 0);
	CU_ASSERT_FALSE(
	    config->fault_tolerance.predictive_detection.promote.gpu_thermal);
}

/* Leak main memory up to 94 %, and return true if that is in shadow mode. */
static bool
is_leak_in_shadow(const char *settings, int duration_s)
{
	const struct finding_standing *standing;

	begin(settings);
	faults->tap.found = NULL;
	while (now_s < duration_s) {
		sample.node[NODE_METRIC_memory_used] =
		    30 + 64.0 * now_s / duration_s;
		run(STEP_S, false);
	}
	standing = findings_find(&faults->findings, FAULT_PREDICTED_NODE_MEM,
	    "n1", "");
	CU_ASSERT_PTR_NOT_NULL_FATAL(standing);
	return standing->shadow;
}

static void
memory_leak_needs_no_promotion(void)
{
	CU_ASSERT_FALSE(is_leak_in_shadow("", 3600));
	CU_ASSERT_FALSE(is_leak_in_shadow("enable_ml_detection: false",
	    86400));
	CU_ASSERT_TRUE(is_leak_in_shadow("enable_statistical: false", 3600));
}

/* Leak GPU memory from 60 to 90 %, and return true if that is unproven. */
static bool
is_gpu_leak_in_shadow(const char *settings, int duration_s)
{
	const struct faults_input seen = { .gpus = &gpu, .gpu_count = 1 };

	begin(settings);
	run(1200, false);
	for (int leak_s = STEP_S; leak_s <= duration_s; leak_s += STEP_S) {
		sample.boottime_ns += STEP_S * INT64_C(1000000000);
		gpu.value[DEVICE_METRIC_used_share] =
		    60 + 30.0 * leak_s / duration_s;
		faults_sample(faults, &sample, &seen);
	}
	return in_shadow(FAULT_PREDICTED_GPU_MEM);
}

/* The model is disabled, so that only the trends can make the prediction. */
static void
short_gpu_trend_starts_in_shadow_mode(void)
{
	CU_ASSERT_TRUE(is_gpu_leak_in_shadow("enable_ml_detection: no", 200));
	CU_ASSERT_FALSE(is_gpu_leak_in_shadow("enable_ml_detection: no", 600));
	CU_ASSERT_FALSE(is_gpu_leak_in_shadow(
	    "enable_ml_detection: no, promote: {gpu_mem: yes}", 200));
	CU_ASSERT_TRUE(is_gpu_leak_in_shadow(
	    "enable_ml_detection: no, promote: {node_mem: yes}", 200));
}

static void
each_flag_promotes_its_own_model(void)
{
	char text[64], *c;
	int i, k;

	for (i = 0; i < PREDICTORS; i++) {
		snprintf(text, sizeof(text), "promote: {%s: true}",
		    predictor_rule(i)->name);
		for (c = text; *c != '\0'; c++)
			*c = (char)tolower(*c);
		begin(text);
		for (k = 0; k < PREDICTORS; k++)
			CU_ASSERT_EQUAL(faults->foresight.settings.promoted[k],
			    k == i);
	}
}

static void
model_load_is_no_leak(void)
{
	size_t i;

	for (i = 0; i < BACKEND_METRICS; i++)
		backend.value[i] = NAN;
	backend_count = 1;
	replica.state = DROVER_MODEL_STATE_STORED;
	begin("");
	run(1200, false);
	run(200, true);
	replica.state = DROVER_MODEL_STATE_LOADED;
	run(290, true);
	expect(false, true, true);
	/* Growth that outlasts the load is still predicted. */
	run(90, true);
	expect(true, true, true);
	backend_count = 0;
}

static int64_t
raised_ms(const char *settings, enum fault_class class)
{
	size_t i;

	go_wrong(settings);
	for (i = 0; i < found.count && i < FOUND_MAX; i++)
		if (found.list[i].edge == FINDING_RAISED &&
		    found.list[i].number == class)
			return found.list[i].at_ms;
	return INT64_MAX;
}

#define TRENDS	"enable_ml_detection: false"

static void
threshold_applies_to_trends_and_models(void)
{
	CU_ASSERT_TRUE(raised_ms("threshold: 0.4",
	    FAULT_PREDICTED_GPU_THERMAL) < raised_ms("",
	    FAULT_PREDICTED_GPU_THERMAL));
	CU_ASSERT_EQUAL(raised_ms(TRENDS ", threshold: 0.9",
	    FAULT_PREDICTED_GPU_MEM), INT64_MAX);
	begin("threshold: 0");
	run(2400, false);
	expect(false, false, false);
}

static void
window_size_sets_required_history(void)
{
	CU_ASSERT_TRUE(raised_ms(TRENDS, FAULT_PREDICTED_GPU_MEM) <
	    raised_ms(TRENDS ", window_size: 15m", FAULT_PREDICTED_GPU_MEM));
	go_wrong("window_size: 10m");
	CU_ASSERT_FALSE(stands(FAULT_PREDICTED_GPU_THERMAL));
	set("");
	run(20, true);
	CU_ASSERT_TRUE(stands(FAULT_PREDICTED_GPU_THERMAL));
}

static size_t
updates(const char *settings)
{
	go_wrong("");
	set(settings);
	found.count = 0;
	run(240, true);
	return found_count(&found, FINDING_STANDS,
	    FAULT_PREDICTED_GPU_THERMAL);
}

static void
active_predictions_updated_each_interval(void)
{
	CU_ASSERT_EQUAL(updates(""), 8);
	CU_ASSERT_EQUAL(updates("prediction_interval: 1m"), 4);
	CU_ASSERT_EQUAL(updates("prediction_interval: 10s"), 24);
}

static bool
is_barred(int hits, int misses, enum fault_class class)
{
	struct cluster_state *state = state_new();
	struct row_accuracy *row = calloc(1, sizeof(*row));
	bool barred;

	CU_ASSERT_TRUE_FATAL(state != NULL && row != NULL);
	*row = (struct row_accuracy){ .class = FAULT_PREDICTED_DISK_FULL,
		.hits_milli = INT64_C(1000) * hits,
		.misses_milli = INT64_C(1000) * misses };
	CU_ASSERT_EQUAL(state_put(state, ROW_TABLE_ACCURACY, row), 0);
	barred = predictions_check_accuracy(config, state, class) != NULL;
	state_drop(state);
	return barred;
}

static void
inaccurate_class_gets_no_plan(void)
{
	begin("");
	CU_ASSERT_FALSE(is_barred(0, 2, FAULT_PREDICTED_DISK_FULL));
	CU_ASSERT_TRUE(is_barred(0, 3, FAULT_PREDICTED_DISK_FULL));
	CU_ASSERT_FALSE(is_barred(4, 3, FAULT_PREDICTED_DISK_FULL));
	CU_ASSERT_FALSE(is_barred(0, 3, FAULT_PREDICTED_NODE_MEM));
	set("confidence_threshold: 0.5");
	CU_ASSERT_FALSE(is_barred(0, 3, FAULT_PREDICTED_DISK_FULL));
	CU_ASSERT_TRUE(is_barred(0, 9, FAULT_PREDICTED_DISK_FULL));
}

/*
 * Return the learned bias, which is positive after a failure and negative
 * after a false alarm.
 */
static float
learned(enum predictor_number number)
{
	return faults->foresight.learned.learner[number].drift[0];
}

static void
start_in(const char *directory)
{
	begin("");
	faults_load_state(faults, directory);
}

static void
learned_state_survives_restart(void)
{
	char directory[SCRATCH_BYTES], path[2 * SCRATCH_BYTES];
	float before;

	scratch_make(directory, "foresight");
	snprintf(path, sizeof(path), "%s/" FAULTS_FILE, directory);
	start_in(directory);
	run(1200, false);
	CU_ASSERT_NOT_EQUAL(access(path, F_OK), 0);
	run(500, true);
	run(1200, false);
	before = learned(PREDICTOR_GPU_THERMAL);
	CU_ASSERT_TRUE(before < 0);
	start_in(directory);
	CU_ASSERT_EQUAL(learned(PREDICTOR_GPU_THERMAL), before);
	CU_ASSERT_EQUAL(truncate(path, 100), 0);
	start_in(directory);
	CU_ASSERT_EQUAL(learned(PREDICTOR_GPU_THERMAL), 0);
	begin("");
	scratch_remove(directory);
}

/* Any change to the weights or the layout would discard what nodes learned. */
static void
released_image_is_unchanged(void)
{
	struct foresight_image image;
	struct foresight foresight;

	foresight_init(&foresight);
	foresight_save(&foresight, &image);
	CU_ASSERT_EQUAL(sizeof(image), 840);
	if (__BYTE_ORDER__ == __ORDER_LITTLE_ENDIAN__)
		CU_ASSERT_EQUAL(image.check, UINT64_C(0xbfec363c75718da1));
}

/* The file as version 0.6 wrote it. */
struct old_image {
	uint32_t	magic, version;
	uint64_t	weights;
	float		models[8][34];
	float		claim[18];
	uint64_t	check;
};

static void
seal(struct old_image *image)
{
	unsigned char bytes[offsetof(struct old_image, check)];

	memcpy(bytes, image, sizeof(bytes));
	image->check = HASH_START;
	for (size_t i = 0; i < sizeof(bytes); i++)
		image->check = hash_add(image->check, bytes[i]);
}

static void
version_1_of_the_file_is_loaded(void)
{
	struct old_image image = { .magic = 0x6e726c64, .version = 1,
		.weights = UINT64_C(0xa97ee8611993978c) };
	char directory[SCRATCH_BYTES], path[2 * SCRATCH_BYTES];

	/* That release had this checksum before it had learned anything. */
	seal(&image);
	if (__BYTE_ORDER__ == __ORDER_LITTLE_ENDIAN__)
		CU_ASSERT_EQUAL(image.check, UINT64_C(0x20a63a04dfff1825));
	for (int i = 0; i < 8; i++)
		image.models[i][0] = (float)i / 8;
	seal(&image);
	scratch_make(directory, "foresight");
	snprintf(path, sizeof(path), "%s/" FAULTS_FILE, directory);
	CU_ASSERT_EQUAL(file_save(path, 0600,
	    &(struct file_piece){ &image, sizeof(image) }, 1), 0);
	start_in(directory);
	CU_ASSERT_EQUAL(learned(PREDICTOR_GPU_THERMAL), 3.0f / 8);
	CU_ASSERT_EQUAL(learned(PREDICTOR_BACKEND_SLOW), 5.0f / 8);
	CU_ASSERT_EQUAL(learned(PREDICTOR_NET_FLAP), 6.0f / 8);
	begin("");
	scratch_remove(directory);
}

static bool
reports_anomaly(void)
{
	return strstr(faults_build_full_report(faults), "odd load") != NULL;
}

static void
an_anomaly_is_only_context_for_a_fault(void)
{
	begin("");
	run(STEP_S, false);
	faults_confirm(faults, FAULT_UNUSUAL, NULL, "", "odd load");
	CU_ASSERT_FALSE(reports_anomaly());
	config->detection.anomaly_sensitivity = CONFIG_SENSITIVITY_HIGH;
	faults_set_config(faults, config);
	CU_ASSERT_TRUE(reports_anomaly());
	set("");
	CU_ASSERT_FALSE(reports_anomaly());
	faults_confirm(faults, FAULT_NODE_MEM, NULL, "", "tasks stall");
	CU_ASSERT_TRUE(reports_anomaly());
}

static const struct suite_test tests[] = {
	{ "the short GPU trend starts in shadow mode",
	    short_gpu_trend_starts_in_shadow_mode },
	{ "a memory leak needs no promotion", memory_leak_needs_no_promotion },
	{ "an anomaly is only context for a fault",
	    an_anomaly_is_only_context_for_a_fault },
	{ "version 1 of the file is loaded",
	    version_1_of_the_file_is_loaded },
	{ "the released image is unchanged", released_image_is_unchanged },
	{ "the defaults match the tables", defaults_match_tables },
	{ "the enabled setting controls all predictors",
	    enabled_setting_controls_all_predictors },
	{ "each kind of predictor has its switch",
	    each_kind_of_predictor_has_its_switch },
	{ "models start in shadow mode", models_start_in_shadow_mode },
	{ "each flag promotes its own model",
	    each_flag_promotes_its_own_model },
	{ "a model load is no leak", model_load_is_no_leak },
	{ "the threshold applies to trends and models",
	    threshold_applies_to_trends_and_models },
	{ "the window size sets the required history",
	    window_size_sets_required_history },
	{ "active predictions are updated each interval",
	    active_predictions_updated_each_interval },
	{ "an inaccurate class gets no plan", inaccurate_class_gets_no_plan },
	{ "learned state survives a restart", learned_state_survives_restart },
};

SUITE_MAIN("core-foresight", tests)
