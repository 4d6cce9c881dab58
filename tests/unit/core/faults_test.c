/*
 * Test the path from the samples of one node to its faults.  The real
 * detectors produce findings, which are reported to a reconciler and turned
 * into entries that the real rules apply.
 */
#include "tests/unit/core/faults_fixture.h"

static void
healthy_node_proposes_no_entry(void)
{
	begin();
	run(300);
	CU_ASSERT_EQUAL(entries, 0);
	CU_ASSERT_EQUAL(faults->findings.standing_count, 0);
	end();
}

static void
full_disk_fault_opens_and_clears(void)
{
	begin();
	run(5);
	disk.value[DEVICE_METRIC_used_share] = 97;
	run(40);
	CU_ASSERT_EQUAL(only()->state, FAULT_STATE_OPEN);
	CU_ASSERT_EQUAL(only()->class, FAULT_DISK_FULL);
	CU_ASSERT_STRING_EQUAL(only()->target, "n1");
	CU_ASSERT_STRING_EQUAL(only()->device, "filesystem/state");
	/* The detector has already waited the dwell time of the fault class. */
	CU_ASSERT_EQUAL(entries, 1);
	disk.value[DEVICE_METRIC_used_share] = 50;
	run(40);
	CU_ASSERT_EQUAL(only()->state, FAULT_STATE_CLEARED);
	CU_ASSERT_EQUAL(entries, 2);
	run(FAULT_QUIET_MS / SECOND_MS);
	CU_ASSERT_EQUAL(only()->state, FAULT_STATE_CLOSED);
	CU_ASSERT_EQUAL(entries, 3);
	end();
}

static void
evidence_refreshed_at_limited_rate(void)
{
	begin();
	backend.state = DROVER_BACKEND_STATE_DOWN;
	run(60);
	CU_ASSERT_EQUAL(only()->class, FAULT_BACKEND_CRASH);
	CU_ASSERT_STRING_EQUAL(only()->target, "n1/b");
	entries = 0;
	run(600);
	CU_ASSERT_TRUE(entries >= 9 && entries <= 10);
	CU_ASSERT_TRUE(cluster_ms - only()->last_ms <= RECONCILE_REFRESH_MS);
	end();
}

static void
rejected_key_fault_until_corrected(void)
{
	const struct fault_kind *kind;

	begin();
	backend.state = DROVER_BACKEND_STATE_ERROR;
	backend.wants_key = true;
	run(10);
	CU_ASSERT_EQUAL(only()->state, FAULT_STATE_OPEN);
	CU_ASSERT_STRING_EQUAL(only()->target, "n1/b");
	CU_ASSERT_EQUAL(only()->severity, DROVER_SEVERITY_MAJOR);
	kind = fault_kind_find((unsigned int)only()->class);
	CU_ASSERT_PTR_NOT_NULL_FATAL(kind);
	CU_ASSERT_STRING_EQUAL(kind->page, "drover-backend-down");
	CU_ASSERT_PTR_NOT_NULL(strstr(only()->text, "key"));
	backend.state = DROVER_BACKEND_STATE_UP;
	backend.wants_key = false;
	run(20);
	CU_ASSERT_EQUAL(only()->state, FAULT_STATE_CLEARED);
	end();
}

static void
restart_keeps_faults_not_yet_rechecked(void)
{
	begin();
	backend.state = DROVER_BACKEND_STATE_DOWN;
	run(60);
	CU_ASSERT_EQUAL(only()->state, FAULT_STATE_OPEN);
	/*
	 * Simulate a restart, after which the detectors have no findings yet.
	 * The evidence is as fresh as possible, because cluster time does not
	 * advance while the process is down.
	 */
	run(RECONCILE_REFRESH_MS / SECOND_MS);
	cluster_ms = only()->last_ms;
	faults_free(faults);
	faults = faults_new("n1");
	backend.state = DROVER_BACKEND_STATE_UP;
	entries = 0;
	run(RECONCILE_GRACE_MS / SECOND_MS - 1);
	CU_ASSERT_EQUAL(only()->state, FAULT_STATE_OPEN);
	run(3);
	CU_ASSERT_EQUAL(only()->state, FAULT_STATE_CLEARED);
	CU_ASSERT_EQUAL(entries, 1);
	end();
}

static void
new_faults_can_clear_during_grace_period(void)
{
	begin();
	backend.state = DROVER_BACKEND_STATE_DOWN;
	run(20);
	CU_ASSERT_EQUAL(only()->state, FAULT_STATE_OPEN);
	backend.state = DROVER_BACKEND_STATE_UP;
	run(20);
	CU_ASSERT_EQUAL(only()->state, FAULT_STATE_CLEARED);
	end();
}

static void
faults_end_when_object_removed(void)
{
	begin();
	disk.value[DEVICE_METRIC_used_share] = 97;
	run(40);
	CU_ASSERT_EQUAL(only()->state, FAULT_STATE_OPEN);
	sample.device_count = 0;
	run(3);
	CU_ASSERT_EQUAL(only()->state, FAULT_STATE_CLEARED);
	CU_ASSERT_EQUAL(faults->findings.standing_count, 0);
	end();
}

static void
infrequent_samples_still_reveal_faults(void)
{
	int i;

	begin();
	faults_set_interval(faults, 60000);
	backend.state = DROVER_BACKEND_STATE_DOWN;
	for (i = 0; i < 5; i++) {
		now_ms += 59000;
		cluster_ms += 59000;
		run(1);
	}
	CU_ASSERT_EQUAL(only()->state, FAULT_STATE_OPEN);
	end();
}

static void
faults_of_other_nodes_not_touched(void)
{
	struct row_fault *other = calloc(1, sizeof(*other));

	begin();
	CU_ASSERT_PTR_NOT_NULL_FATAL(other);
	other->id = 1;
	other->class = FAULT_DISK_FULL;
	strcpy(other->target, "n2");
	strcpy(other->node, "n2");
	other->state = FAULT_STATE_OPEN;
	CU_ASSERT_EQUAL(state_put(state, ROW_TABLE_FAULT, other), 0);
	run(300);
	CU_ASSERT_EQUAL(entries, 0);
	CU_ASSERT_EQUAL(only()->state, FAULT_STATE_OPEN);
	end();
}

static void
hold_silences_active_fault(void)
{
	struct row_hold *hold = calloc(1, sizeof(*hold));

	begin();
	CU_ASSERT_PTR_NOT_NULL_FATAL(hold);
	backend.state = DROVER_BACKEND_STATE_DOWN;
	run(20);
	hold->id = 99;
	hold->kind = HOLD_SILENCE;
	hold->until_ms = cluster_ms + 30000;
	strcpy(hold->scope, "n1");
	CU_ASSERT_EQUAL(state_put(state, ROW_TABLE_HOLD, hold), 0);
	run(2);
	CU_ASSERT_EQUAL(only()->state, FAULT_STATE_SILENCED);
	run(30);
	CU_ASSERT_EQUAL(only()->state, FAULT_STATE_OPEN);
	CU_ASSERT_EQUAL(only()->flaps, 0);
	end();
}

/* Run four busy backends.  The first is slower by the factor "longer". */
static void
run_beside_peers(int seconds, const char *first_model, double longer)
{
	struct backend_model loaded[4] = { 0 };
	struct backend_status four[4];
	struct faults_input seen = { NULL, 0, four, 4, false };
	int i;

	for (i = 0; i < 4; i++) {
		loaded[i].state = DROVER_MODEL_STATE_LOADED;
		strcpy(loaded[i].name, i == 0 ? first_model : "llama3:8b");
		four[i] = backend;
		snprintf(four[i].name, sizeof(four[i].name), "b%d", i);
		four[i].models = &loaded[i];
		four[i].model_count = 1;
		four[i].value[BACKEND_METRIC_slots_busy] = 1;
		four[i].value[BACKEND_METRIC_tokens] =
		    50 / (i == 0 ? longer : 1 + 0.01 * i);
	}
	for (; seconds > 0; seconds--)
		look(&seen);
}

static void
backend_slow_compared_with_replicas(void)
{
	begin();
	run_beside_peers(180, "llama3:8b", 4);
	CU_ASSERT_EQUAL(only()->class, FAULT_BACKEND_SLOW);
	CU_ASSERT_STRING_EQUAL(only()->target, "n1/b0");
	CU_ASSERT_EQUAL(only()->state, FAULT_STATE_OPEN);
	end();
	begin();
	run_beside_peers(180, "llama3:8b", 1);
	CU_ASSERT_EQUAL(entries, 0);
	end();
}

static void
another_model_may_be_slower(void)
{
	begin();
	run_beside_peers(180, "llama3:70b", 4);
	CU_ASSERT_EQUAL(entries, 0);
	end();
}

/* Fill the disk by half a percent per minute. */
static void
fill(int minutes)
{
	int i;

	for (i = 0; i < minutes * 60; i++) {
		disk.value[DEVICE_METRIC_used_share] += 0.5 / 60;
		run(1);
	}
}

static const struct row_prediction *
only_prediction(void)
{
	CU_ASSERT_EQUAL_FATAL(state_count(state, ROW_TABLE_PREDICTION), 1);
	return state_at(state, ROW_TABLE_PREDICTION, 0);
}

static void
filling_disk_predicted_correctly(void)
{
	begin();
	disk.value[DEVICE_METRIC_used_share] = 60;
	fill(59);
	CU_ASSERT_EQUAL(only_prediction()->outcome, OUTCOME_OPEN);
	CU_ASSERT_EQUAL(only_prediction()->class, FAULT_PREDICTED_DISK_FULL);
	CU_ASSERT_STRING_EQUAL(only_prediction()->device,
	    "filesystem/state");
	fill(16);
	CU_ASSERT_EQUAL(only_prediction()->outcome, OUTCOME_HIT);
	CU_ASSERT_EQUAL(state_accuracy(state,
	    FAULT_PREDICTED_DISK_FULL)->hits, 1);
	end();
}

static void
disk_that_stops_filling_counts_as_miss(void)
{
	begin();
	disk.value[DEVICE_METRIC_used_share] = 89;
	for (int i = 0; i < 40 * 60; i++) {
		disk.value[DEVICE_METRIC_used_share] += 0.1 / 60;
		run(1);
	}
	CU_ASSERT_EQUAL(only_prediction()->outcome, OUTCOME_OPEN);
	run(7200 + 120);
	CU_ASSERT_EQUAL(only_prediction()->outcome, OUTCOME_MISS);
	end();
}

static void
figures_change_without_log_entries(void)
{
	int i;

	begin();
	disk.value[DEVICE_METRIC_used_share] = 97;
	run(20);
	for (i = 0; i < 2; i++) {
		disk.value[DEVICE_METRIC_used_share]++;
		run(15);
	}
	CU_ASSERT_PTR_NOT_NULL(strstr(reported()->text,
	    " 99 %"));
	CU_ASSERT_EQUAL(entries, 1);
	/* When the fault ends, its text keeps the last bad value. */
	disk.value[DEVICE_METRIC_used_share] = 50;
	for (i = 0; i < 40 && reported() != NULL; i++) {
		CU_ASSERT_PTR_NOT_NULL(strstr(reported()->text,
		    " 99 %"));
		run(1);
	}
	CU_ASSERT_EQUAL(only()->revision, 1);
	end();
}

static void
prediction_counts_down(void)
{
	int64_t before_ms, after_ms;

	begin();
	disk.value[DEVICE_METRIC_used_share] = 60;
	fill(63);
	before_ms = reported()->forecast.value[MEASUREMENT_EXPECTED];
	fill(4);
	after_ms = reported()->forecast.value[MEASUREMENT_EXPECTED];
	CU_ASSERT_DOUBLE_EQUAL(before_ms - after_ms, 240000, 21000);
	end();
}

static void
prediction_survives_restart(void)
{
	begin();
	disk.value[DEVICE_METRIC_used_share] = 60;
	fill(59);
	faults_free(faults);
	faults = faults_new("n1");
	CU_ASSERT_PTR_NOT_NULL_FATAL(faults);
	fill(16);
	CU_ASSERT_EQUAL(only_prediction()->outcome, OUTCOME_HIT);
	end();
}

static void
limit_already_reached_at_startup_not_scored(void)
{
	begin();
	disk.value[DEVICE_METRIC_used_share] = 97;
	run(300);
	CU_ASSERT_PTR_NULL(state_accuracy(state, FAULT_PREDICTED_DISK_FULL));
	disk.value[DEVICE_METRIC_used_share] = 40;
	run(1200);
	disk.value[DEVICE_METRIC_used_share] = 97;
	run(300);
	CU_ASSERT_EQUAL(state_accuracy(state,
	    FAULT_PREDICTED_DISK_FULL)->unforeseen, 1);
	end();
}

static void
missing_replica_fault_clears_when_not_required(void)
{
	const struct copy_wanted copy = { .backend = "b",
		.model = "llama3:latest", .have = 1, .wanted = 2 };
	struct backend_model served = { .name = "llama3:latest",
		.state = DROVER_MODEL_STATE_LOADED, .memory_bytes = 8e9,
		.memory_gpu_bytes = 8e9 };

	begin();
	backend.models = &served;
	backend.model_count = 1;
	faults_set_replicas(faults, &copy, 1);
	run(90);
	CU_ASSERT_EQUAL(only()->class, FAULT_MODEL_COPIES);
	CU_ASSERT_EQUAL(only()->state, FAULT_STATE_OPEN);
	faults_set_replicas(faults, NULL, 0);
	run(130);
	CU_ASSERT_EQUAL(only()->state, FAULT_STATE_CLEARED);
	end();
}

/* GPU memory use grows by 2 GB per hour while the model size is constant. */
static void
unattributed_gpu_memory_growth_leak(void)
{
	struct sample_device gpu = { .name = "gpu/0",
		.kind = DROVER_DEVICE_KIND_GPU };
	struct faults_input seen = { &gpu, 1, &backend, 1, false };
	int i;

	begin();
	for (i = 0; i < DEVICE_METRICS; i++)
		gpu.value[i] = NAN;
	gpu.value[DEVICE_METRIC_used] = 9e9;
	backend.value[BACKEND_METRIC_memory_gpu] = 8e9;
	for (i = 0; i < 4 * 3600 && state_count(state, ROW_TABLE_FAULT) == 0;
	    i++) {
		gpu.value[DEVICE_METRIC_used] += 2e9 / 3600;
		look(&seen);
	}
	CU_ASSERT_EQUAL(only()->class, FAULT_GPU_VRAMLEAK);
	CU_ASSERT_STRING_EQUAL(only()->device, "gpu/0");
	end();
}

static void
gpu_limit_replaces_fixed_temperature(void)
{
	struct sample_device gpu = { .name = "gpu/0",
		.kind = DROVER_DEVICE_KIND_GPU };
	struct faults_input seen = { &gpu, 1, &backend, 1, false };
	int i;

	begin();
	for (i = 0; i < DEVICE_METRICS; i++)
		gpu.value[i] = NAN;
	gpu.value[DEVICE_METRIC_temperature] = 95;
	gpu.value[DEVICE_METRIC_temperature_margin] = 15;
	for (i = 0; i < 120; i++)
		look(&seen);
	CU_ASSERT_EQUAL(state_count(state, ROW_TABLE_FAULT), 0);
	gpu.value[DEVICE_METRIC_temperature] = 70;
	gpu.value[DEVICE_METRIC_temperature_margin] = 2;
	for (i = 0; i < 120; i++)
		look(&seen);
	CU_ASSERT_EQUAL(only()->class, FAULT_GPU_THERMAL);
	end();
}

static void
gpu_error_text_survives_text_updates(void)
{
	struct sample_device gpu = { .name = "gpu/0",
		.kind = DROVER_DEVICE_KIND_GPU, .message = "Xid 48" };
	const struct faults_input seen = { &gpu, 1, &backend, 1, false };

	begin();
	for (size_t i = 0; i < DEVICE_METRICS; i++)
		gpu.value[i] = NAN;
	gpu.value[DEVICE_METRIC_recovery] = 4;
	for (int i = 0; i < 60; i++) {
		look(&seen);
		CU_ASSERT_EQUAL_FATAL(faults->findings.standing_count, 1);
		CU_ASSERT_STRING_EQUAL(faults->findings.standing->text,
		    gpu.message);
	}
	CU_ASSERT_EQUAL(only()->class, FAULT_GPU_XID);
	end();
}

static void
restart_drops_a_suspected_port(void)
{
	begin();
	state_drop(state);
	state = state_of_level(FEATURE_NEWEST);
	run(1);
	faults_confirm(faults, FAULT_LISTEN_FAILED, NULL, "router.peers",
	    "the router cannot listen");
	run(1);
	CU_ASSERT_EQUAL(only()->state, FAULT_STATE_SUSPECTED);
	faults_free(faults);
	faults = faults_new("n1");
	run(3);
	CU_ASSERT_EQUAL(only()->state, FAULT_STATE_CLEARED);
	end();
}

static void
a_true_prediction_is_never_withdrawn(void)
{
	const struct row_prediction *one = NULL;

	begin();
	strcpy(disk.label, "/srv/models");
	disk.value[DEVICE_METRIC_free] = 0x1p34;
	run(200);
	while (disk.value[DEVICE_METRIC_used_share] < 99) {
		disk.value[DEVICE_METRIC_used_share] += 0.1;
		run(1);
		if (state_count(state, ROW_TABLE_PREDICTION) == 0)
			continue;
		one = state_at(state, ROW_TABLE_PREDICTION, 0);
		CU_ASSERT_NOT_EQUAL(prediction_outcome(one), OUTCOME_WITHDRAWN);
		/* The fault must not end before the outcome is known. */
		CU_ASSERT_TRUE(one->outcome == OUTCOME_HIT ||
		    state_recent_fault_of(state, one->class, one->target,
		    one->device)->end_ms == 0);
	}
	CU_ASSERT_PTR_NOT_NULL_FATAL(one);
	CU_ASSERT_EQUAL(one->outcome, OUTCOME_HIT);
	CU_ASSERT_EQUAL(state_count(state, ROW_TABLE_PREDICTION), 1);
	CU_ASSERT_PTR_NOT_NULL(strstr(one->text, "disk usage reaches 95 %"));
	CU_ASSERT_PTR_NOT_NULL(strstr(one->text, "16 GiB free on /srv/models"));
	end();
}

static void
a_non_member_adopts_the_level(void)
{
	const struct drover_member_row row = { .name = "n2",
		.feature_level = FEATURE_NEWEST };
	struct table_image members;

	begin();
	table_image_init(&members, DROVER_TABLE_MEMBER,
	    &segment_core_schema.tables[DROVER_TABLE_MEMBER]);
	table_image_begin(&members);
	CU_ASSERT_EQUAL(table_image_name(&members, row.name, &row), 0);
	faults_set_level(faults, FEATURE_PREVIOUS);
	faults_adopt_level(faults, &members);
	CU_ASSERT_EQUAL(faults->findings.level, FEATURE_NEWEST);
	table_image_free(&members);
	end();
}

static void
missing_key_is_fault_if_clients_fail(void)
{
	static struct replica_records records;

	begin();
	backend.wants_key = true;
	records_begin(&records, &backend, 1000, 1000);
	run(30);
	CU_ASSERT_EQUAL(faults->findings.standing_count, 0);
	records_open(&records, "m")->sources[SOURCE_ROUTER] =
	    (struct request_history){ .failures = 1, .seen_ms = 1000,
		.failed_ms = 1000, .failing_ms = 1000 };
	run(10);
	CU_ASSERT_EQUAL(only()->class, FAULT_BACKEND_KEY);
	end();
}

static const struct suite_test tests[] = {
	{ "a missing key is a fault only if clients fail",
	    missing_key_is_fault_if_clients_fail },
	{ "a restart drops a suspected port", restart_drops_a_suspected_port },
	{ "a GPU's own limit replaces the fixed temperature",
	    gpu_limit_replaces_fixed_temperature },
	{ "a GPU error's text survives text updates",
	    gpu_error_text_survives_text_updates },
	{ "figures change without log entries",
	    figures_change_without_log_entries },
	{ "a prediction counts down", prediction_counts_down },
	{ "a missing replica fault clears when not required",
	    missing_replica_fault_clears_when_not_required },
	{ "unattributed GPU memory growth is a leak",
	    unattributed_gpu_memory_growth_leak },
	{ "a rejected key is a fault until corrected",
	    rejected_key_fault_until_corrected },
	{ "a healthy node proposes no entry", healthy_node_proposes_no_entry },
	{ "a full disk fault opens and clears",
	    full_disk_fault_opens_and_clears },
	{ "evidence is refreshed at a limited rate",
	    evidence_refreshed_at_limited_rate },
	{ "a restart keeps faults not yet rechecked",
	    restart_keeps_faults_not_yet_rechecked },
	{ "new faults can clear during the grace period",
	    new_faults_can_clear_during_grace_period },
	{ "faults end when their object is removed",
	    faults_end_when_object_removed },
	{ "infrequent samples still reveal faults",
	    infrequent_samples_still_reveal_faults },
	{ "faults of other nodes are not touched",
	    faults_of_other_nodes_not_touched },
	{ "a hold silences an active fault", hold_silences_active_fault },
	{ "a backend is slow compared with its replicas",
	    backend_slow_compared_with_replicas },
	{ "another model may be slower", another_model_may_be_slower },
	{ "a filling disk is predicted correctly",
	    filling_disk_predicted_correctly },
	{ "a disk that stops filling counts as a miss",
	    disk_that_stops_filling_counts_as_miss },
	{ "a prediction survives a restart", prediction_survives_restart },
	{ "a limit already reached at startup is not scored",
	    limit_already_reached_at_startup_not_scored },
	{ "a true prediction is never withdrawn",
	    a_true_prediction_is_never_withdrawn },
	{ "a non-member adopts the level",
	    a_non_member_adopts_the_level },
};

SUITE_MAIN("core-faults", tests)
