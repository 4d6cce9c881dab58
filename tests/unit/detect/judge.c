/*
 * Test the crash, hang, slowness and bad output verdicts for a simulated
 * backend.
 */
#include <math.h>

#include "tests/unit/detect/virtual.h"
#include "tests/unit/suite.h"

#define GAP_MS	30000

/* A simulated backend with its judge and virtual clock. */
struct server {
	struct judge		judge;
	struct judge_row	row;
	double			value[VALUES_MAX];
	struct judgement	result[JUDGE_FINDINGS];
};

static void
start(struct server *server)
{
	judge_init(&server->judge);
	values_unknown(server->value);
	server->row = (struct judge_row){ .at_ms = 1000000,
		.state = DROVER_BACKEND_STATE_UP, .value = server->value,
		.work_percent = NAN };
	server->value[DETECT_BACKEND_slots_busy] = 0;
	server->value[DETECT_BACKEND_in_flight] = 0;
	server->value[DETECT_BACKEND_tokens_total] = 500;
}

static void
go(struct server *server, int64_t seconds)
{
	while (seconds-- > 0) {
		server->row.at_ms += 1000;
		judge_step(&server->judge, &server->row, GAP_MS,
		    server->result);
	}
}

static enum verdict
verdict(const struct server *server, enum judge_finding finding)
{
	return server->result[finding].verdict;
}

static void
work(struct server *server, double slots, double tokens_per_s)
{
	server->value[DETECT_BACKEND_slots_busy] = slots;
	server->value[DETECT_BACKEND_in_flight] = slots;
	server->value[DETECT_BACKEND_tokens] = tokens_per_s;
}

static void
canary(struct server *server, enum judge_canary outcome)
{
	server->row.canary = outcome;
	server->row.canary_ms = server->row.at_ms;
}

static void
a_generating_backend_has_no_fault(void)
{
	struct server server;
	int i;

	start(&server);
	work(&server, 2, 60);
	for (i = 0; i < 600; i++) {
		server.value[DETECT_BACKEND_tokens_total] += 60;
		go(&server, 1);
		CU_ASSERT_NOT_EQUAL(verdict(&server, JUDGE_STUCK),
		    VERDICT_BAD);
		CU_ASSERT_NOT_EQUAL(verdict(&server, JUDGE_SLOW),
		    VERDICT_BAD);
		CU_ASSERT_EQUAL(verdict(&server, JUDGE_CRASH), VERDICT_GOOD);
		CU_ASSERT_FALSE(server.judge.verdict.wants_probe);
	}
}

static void
an_idle_backend_is_not_stuck(void)
{
	struct server server;

	start(&server);
	go(&server, 7200);
	CU_ASSERT_NOT_EQUAL(verdict(&server, JUDGE_STUCK), VERDICT_BAD);
	CU_ASSERT_FALSE(server.judge.verdict.wants_probe);
	/* The idle time does not count as silence when a request arrives. */
	work(&server, 1, 0);
	go(&server, 5);
	CU_ASSERT_NOT_EQUAL(verdict(&server, JUDGE_STUCK), VERDICT_BAD);
}

static void
stuck_needs_silence_and_a_failed_canary(void)
{
	struct server server;

	start(&server);
	work(&server, 2, 30);
	go(&server, 60);
	work(&server, 2, 0);
	server.row.work_percent = 0;
	go(&server, 40);
	CU_ASSERT_NOT_EQUAL(verdict(&server, JUDGE_STUCK), VERDICT_BAD);
	CU_ASSERT_TRUE(server.judge.verdict.wants_probe);
	canary(&server, CANARY_FAILED);
	go(&server, 1);
	CU_ASSERT_EQUAL(verdict(&server, JUDGE_STUCK), VERDICT_BAD);
	CU_ASSERT_DOUBLE_EQUAL(server.result[JUDGE_STUCK].value, 41, 0);
	CU_ASSERT_TRUE(server.result[JUDGE_STUCK].confidence_ppm >= 900000);
	/* A single token proves that the backend works. */
	server.value[DETECT_BACKEND_tokens_total] += 1;
	go(&server, 1);
	CU_ASSERT_EQUAL(verdict(&server, JUDGE_STUCK), VERDICT_GOOD);
}

static void
a_canary_from_before_the_silence_proves_nothing(void)
{
	struct server server;

	start(&server);
	work(&server, 2, 30);
	canary(&server, CANARY_FAILED);
	go(&server, 60);
	work(&server, 2, 0);
	server.row.work_percent = 0;
	go(&server, 600);
	CU_ASSERT_NOT_EQUAL(verdict(&server, JUDGE_STUCK), VERDICT_BAD);
	CU_ASSERT_TRUE(server.judge.verdict.wants_probe);
}

static void
an_idle_backend_that_fails_a_canary_is_stuck(void)
{
	struct server server;

	start(&server);
	go(&server, 60);
	canary(&server, CANARY_FAILED);
	go(&server, HANG_LATE_MS / 1000 - 1);
	CU_ASSERT_NOT_EQUAL(verdict(&server, JUDGE_STUCK), VERDICT_BAD);
	go(&server, 2);
	CU_ASSERT_EQUAL(verdict(&server, JUDGE_STUCK), VERDICT_BAD);
	canary(&server, CANARY_GOOD);
	go(&server, 1);
	CU_ASSERT_EQUAL(verdict(&server, JUDGE_STUCK), VERDICT_GOOD);
	/* The verdict stays good, even without further activity. */
	go(&server, 600);
	CU_ASSERT_EQUAL(verdict(&server, JUDGE_STUCK), VERDICT_GOOD);
}

static void
an_unresponsive_backend_gets_a_canary(void)
{
	struct server server;

	start(&server);
	go(&server, 60);
	CU_ASSERT_FALSE(server.judge.verdict.wants_probe);
	server.row.state = DROVER_BACKEND_STATE_SILENT;
	go(&server, HANG_PROBE_MS / 1000);
	CU_ASSERT_TRUE(server.judge.verdict.wants_probe);
	canary(&server, CANARY_FAILED);
	go(&server, 21);
	CU_ASSERT_EQUAL(verdict(&server, JUDGE_STUCK), VERDICT_BAD);
}

static void
a_busy_server_gets_the_time_for_a_batch(void)
{
	struct server server;
	int i;

	start(&server);
	work(&server, 1, 30);
	go(&server, 60);
	values_unknown(server.value);
	server.row.state = DROVER_BACKEND_STATE_SILENT;
	server.row.work_percent = 95;
	go(&server, 15);
	canary(&server, CANARY_FAILED);
	for (i = 0; i < 1600; i++) {
		go(&server, 1);
		CU_ASSERT_NOT_EQUAL_FATAL(verdict(&server, JUDGE_STUCK),
		    VERDICT_BAD);
	}
	/* No batch of a prompt takes this long, even at the slowest speed. */
	go(&server, 100);
	CU_ASSERT_EQUAL(verdict(&server, JUDGE_STUCK), VERDICT_BAD);
}

static void
prompt_tokens_are_progress_despite_a_failed_canary(void)
{
	struct server server;
	int i;

	start(&server);
	work(&server, 1, 0);
	server.value[DETECT_BACKEND_prompt_tokens] = 900;
	for (i = 0; i < 600; i++) {
		canary(&server, CANARY_FAILED);
		go(&server, 1);
		CU_ASSERT_NOT_EQUAL_FATAL(verdict(&server, JUDGE_STUCK),
		    VERDICT_BAD);
	}
}

static void
a_suspended_machine_was_not_silent(void)
{
	struct server server;

	start(&server);
	work(&server, 2, 30);
	go(&server, 60);
	work(&server, 2, 0);
	go(&server, 5);
	canary(&server, CANARY_FAILED);
	server.row.at_ms += 8 * 3600000;
	go(&server, 1);
	CU_ASSERT_NOT_EQUAL(verdict(&server, JUDGE_STUCK), VERDICT_BAD);
}

static void
down_and_loading_are_not_stuck(void)
{
	struct server server;

	start(&server);
	work(&server, 1, 0);
	go(&server, 5);
	canary(&server, CANARY_FAILED);
	server.row.state = DROVER_BACKEND_STATE_DOWN;
	go(&server, 100);
	CU_ASSERT_EQUAL(verdict(&server, JUDGE_CRASH), VERDICT_BAD);
	CU_ASSERT_NOT_EQUAL(verdict(&server, JUDGE_STUCK), VERDICT_BAD);
	server.row.state = DROVER_BACKEND_STATE_LOADING;
	go(&server, 600);
	CU_ASSERT_EQUAL(verdict(&server, JUDGE_CRASH), VERDICT_GOOD);
	CU_ASSERT_NOT_EQUAL(verdict(&server, JUDGE_STUCK), VERDICT_BAD);
	server.row.state = DROVER_BACKEND_STATE_UNKNOWN;
	go(&server, 1);
	CU_ASSERT_EQUAL(verdict(&server, JUDGE_CRASH), VERDICT_UNKNOWN);
}

/* The backend is neither down nor hung, and a restart would not help. */
static void
a_rejected_key_is_a_separate_fault(void)
{
	struct server server;

	start(&server);
	work(&server, 1, 0);
	go(&server, 5);
	canary(&server, CANARY_FAILED);
	server.row.state = DROVER_BACKEND_STATE_ERROR;
	go(&server, 10);
	CU_ASSERT_EQUAL(verdict(&server, JUDGE_KEY), VERDICT_GOOD);
	server.row.wants_key = true;
	go(&server, 100);
	CU_ASSERT_EQUAL(verdict(&server, JUDGE_KEY), VERDICT_BAD);
	CU_ASSERT_EQUAL(verdict(&server, JUDGE_CRASH), VERDICT_GOOD);
	CU_ASSERT_NOT_EQUAL(verdict(&server, JUDGE_STUCK), VERDICT_BAD);
	server.row.wants_key = false;
	server.row.state = DROVER_BACKEND_STATE_UNKNOWN;
	go(&server, 1);
	CU_ASSERT_EQUAL(verdict(&server, JUDGE_KEY), VERDICT_UNKNOWN);
	server.row.state = DROVER_BACKEND_STATE_UP;
	go(&server, 1);
	CU_ASSERT_EQUAL(verdict(&server, JUDGE_KEY), VERDICT_GOOD);
}

static void
slowness_is_relative_to_history_at_equal_load(void)
{
	struct random random = { 4 };
	struct server server;
	int i;

	start(&server);
	for (i = 0; i < 1200; i++) {
		work(&server, 2, 2000 / (30 + random_normal(&random)));
		go(&server, 1);
		CU_ASSERT_NOT_EQUAL_FATAL(verdict(&server, JUDGE_SLOW),
		    VERDICT_BAD);
	}
	/* More busy slots are slower, but they have their own baseline. */
	work(&server, 8, 8000 / 60.0);
	go(&server, 60);
	CU_ASSERT_NOT_EQUAL(verdict(&server, JUDGE_SLOW), VERDICT_BAD);
	work(&server, 2, 2000 / 60.0);
	go(&server, 1);
	CU_ASSERT_EQUAL(verdict(&server, JUDGE_SLOW), VERDICT_BAD);
	/* The slowness does not become the baseline within a day. */
	go(&server, 20 * 3600);
	CU_ASSERT_EQUAL(verdict(&server, JUDGE_SLOW), VERDICT_BAD);
	go(&server, 5 * 3600);
	CU_ASSERT_EQUAL(verdict(&server, JUDGE_SLOW), VERDICT_GOOD);
}

static enum verdict
at_clock(struct server *server, double mhz, bool rests, double tpot_ms)
{
	server->row.gpu_mhz = mhz;
	server->row.gpu_rests = rests;
	work(server, 2, 2000 / tpot_ms);
	go(server, 1200);
	return verdict(server, JUDGE_SLOW);
}

static void
a_gpu_that_saves_power_is_not_slow(void)
{
	struct server server;

	start(&server);
	CU_ASSERT_EQUAL(at_clock(&server, 1500, false, 30), VERDICT_GOOD);
	CU_ASSERT_EQUAL(at_clock(&server, 500, true, 90), VERDICT_GOOD);
	/* The power-saving period has not changed the baseline. */
	CU_ASSERT_EQUAL(at_clock(&server, 1500, true, 90), VERDICT_BAD);
	CU_ASSERT_EQUAL(at_clock(&server, 500, false, 90), VERDICT_BAD);
	CU_ASSERT_EQUAL(at_clock(&server, 500, true, 180), VERDICT_BAD);
	/* The GPU is idle because the process gets no CPU time. */
	CU_ASSERT_EQUAL(at_clock(&server, 150, true, 300), VERDICT_BAD);
	server.value[DETECT_BACKEND_requests_deferred] = 1;
	CU_ASSERT_EQUAL(at_clock(&server, 500, true, 90), VERDICT_BAD);
}

static void
a_slot_that_is_free_between_requests_is_not_slow(void)
{
	struct server server;

	start(&server);
	work(&server, 1, 50);
	server.value[DETECT_BACKEND_tpot] = 20;
	go(&server, 1200);
	work(&server, 1, 20);
	server.value[DETECT_BACKEND_requests] = 1;
	go(&server, 1);
	CU_ASSERT_EQUAL(verdict(&server, JUDGE_SLOW), VERDICT_GOOD);
	server.value[DETECT_BACKEND_tpot] = 50;
	go(&server, 1);
	CU_ASSERT_EQUAL(verdict(&server, JUDGE_SLOW), VERDICT_BAD);
	/* If no request finishes, the router's time per token is stale. */
	server.value[DETECT_BACKEND_tpot] = 20;
	server.value[DETECT_BACKEND_requests] = 0;
	go(&server, 1);
	CU_ASSERT_EQUAL(verdict(&server, JUDGE_SLOW), VERDICT_BAD);
}

/* A 60% slowdown is normal for a backend that has always varied widely. */
static void
a_variable_backend_needs_a_larger_slowdown(void)
{
	struct random random = { 4 };
	struct server server;
	int i, slow = 0;

	start(&server);
	for (i = 0; i < 1200; i++) {
		work(&server, 1, 1000 / (30 + 40 * random_share(&random)));
		go(&server, 1);
	}
	for (i = 0; i < 100; i++) {
		work(&server, 1, 1000 / 80.0);
		go(&server, 1);
		slow += verdict(&server, JUDGE_SLOW) == VERDICT_BAD;
	}
	CU_ASSERT_EQUAL(slow, 0);
}

static void
after_a_restart_the_old_canary_proves_nothing(void)
{
	struct server server;

	start(&server);
	work(&server, 1, 0);
	server.row.work_percent = 0;
	go(&server, 5);
	canary(&server, CANARY_FAILED);
	go(&server, 30);
	CU_ASSERT_EQUAL(verdict(&server, JUDGE_STUCK), VERDICT_BAD);
	server.row.state = DROVER_BACKEND_STATE_DOWN;
	go(&server, 10);
	server.row.state = DROVER_BACKEND_STATE_UP;
	go(&server, 60);
	CU_ASSERT_NOT_EQUAL(verdict(&server, JUDGE_STUCK), VERDICT_BAD);
	CU_ASSERT_TRUE(server.judge.verdict.wants_probe);
}

static void
slowness_against_peers_needs_no_history(void)
{
	const double peers[] = { 29, 31, 30 };
	struct server server;

	start(&server);
	work(&server, 1, 1000 / 95.0);
	server.row.peer_tpot_ms = peers;
	server.row.peer_count = 1;
	go(&server, 1);
	CU_ASSERT_EQUAL(verdict(&server, JUDGE_SLOW), VERDICT_UNKNOWN);
	server.row.peer_count = 3;
	go(&server, 1);
	CU_ASSERT_EQUAL(verdict(&server, JUDGE_SLOW), VERDICT_BAD);
	CU_ASSERT_DOUBLE_EQUAL(server.result[JUDGE_SLOW].threshold, 45, 0.01);
	work(&server, 1, 1000 / 31.0);
	go(&server, 1);
	CU_ASSERT_EQUAL(verdict(&server, JUDGE_SLOW), VERDICT_GOOD);
}

static void
a_wrong_response_is_bad_output_and_not_silence(void)
{
	struct server server;

	start(&server);
	go(&server, 10);
	CU_ASSERT_EQUAL(verdict(&server, JUDGE_BADOUTPUT), VERDICT_UNKNOWN);
	canary(&server, CANARY_WRONG);
	go(&server, 60);
	CU_ASSERT_EQUAL(verdict(&server, JUDGE_BADOUTPUT), VERDICT_BAD);
	CU_ASSERT_NOT_EQUAL(verdict(&server, JUDGE_STUCK), VERDICT_BAD);
	canary(&server, CANARY_GOOD);
	go(&server, 1);
	CU_ASSERT_EQUAL(verdict(&server, JUDGE_BADOUTPUT), VERDICT_GOOD);
}

/* The latest evidence wins, whether it comes from a canary or a client. */
static void
garbage_for_several_clients_is_bad_output(void)
{
	struct server server;

	start(&server);
	canary(&server, CANARY_GOOD);
	go(&server, 10);
	server.row.nonsense_ms = server.row.at_ms;
	go(&server, 1);
	CU_ASSERT_EQUAL(verdict(&server, JUDGE_BADOUTPUT), VERDICT_BAD);
	go(&server, 1);
	canary(&server, CANARY_GOOD);
	go(&server, 1);
	CU_ASSERT_EQUAL(verdict(&server, JUDGE_BADOUTPUT), VERDICT_GOOD);
	server.row.nonsense_ms = server.row.at_ms;
	go(&server, 1);
	CU_ASSERT_EQUAL(verdict(&server, JUDGE_BADOUTPUT), VERDICT_BAD);
	server.row.sense_ms = server.row.at_ms;
	go(&server, 1);
	CU_ASSERT_EQUAL(verdict(&server, JUDGE_BADOUTPUT), VERDICT_GOOD);
	canary(&server, CANARY_WRONG);
	go(&server, 1);
	CU_ASSERT_EQUAL(verdict(&server, JUDGE_BADOUTPUT), VERDICT_BAD);
}

/* The backend has no metrics, but the router sees each of its tokens. */
static void
router_data_reveals_slowness_without_metrics(void)
{
	struct server server;

	start(&server);
	work(&server, 2, 60);
	server.value[DETECT_BACKEND_slots_busy] = NAN;
	server.value[DETECT_BACKEND_tokens_total] = NAN;
	server.value[DETECT_BACKEND_tpot] = 30;
	go(&server, 1200);
	CU_ASSERT_EQUAL(verdict(&server, JUDGE_SLOW), VERDICT_GOOD);
	CU_ASSERT_NOT_EQUAL(verdict(&server, JUDGE_STUCK), VERDICT_BAD);
	server.value[DETECT_BACKEND_tpot] = 90;
	go(&server, 1);
	CU_ASSERT_EQUAL(verdict(&server, JUDGE_SLOW), VERDICT_BAD);
}

/* It may be reading a long prompt, which only its processes would reveal. */
static void
silence_alone_gives_reduced_confidence(void)
{
	struct hang_row hang = { .silent = true, .steps = NAN,
		.prompt_speed = NAN };
	struct server server;
	int i;

	start(&server);
	server.row.hang = &hang;
	server.row.state = DROVER_BACKEND_STATE_SILENT;
	for (i = 0; i < 70; i++) {
		go(&server, 1);
	}
	CU_ASSERT_EQUAL(verdict(&server, JUDGE_STUCK), VERDICT_BAD);
	CU_ASSERT_EQUAL(server.result[JUDGE_STUCK].confidence_ppm, 900000);
	hang.processes.identified = true;
	for (i = 0; i < 20; i++) {
		go(&server, 1);
	}
	CU_ASSERT_EQUAL(server.result[JUDGE_STUCK].confidence_ppm, 950000);
}

/* Without a loaded model, no canary can be sent to confirm the recovery. */
static void
a_backend_without_a_model_recovers_on_a_response(void)
{
	struct hang_row hang = { .stopped = true, .steps = NAN,
		.prompt_speed = NAN };
	struct server server;
	int i;

	start(&server);
	server.value[DETECT_BACKEND_models_loaded] = 0;
	server.row.hang = &hang;
	server.row.state = DROVER_BACKEND_STATE_SILENT;
	for (i = 0; i < 40; i++) {
		go(&server, 1);
	}
	CU_ASSERT_EQUAL(verdict(&server, JUDGE_STUCK), VERDICT_BAD);
	server.row.state = DROVER_BACKEND_STATE_UP;
	hang.stopped = false;
	for (i = 0; i < 40; i++) {
		go(&server, 1);
		CU_ASSERT_EQUAL(verdict(&server, JUDGE_STUCK), VERDICT_GOOD);
	}
}

/* The canary failed for a model that has since been unloaded. */
static void
a_canary_of_an_unloaded_model_proves_nothing(void)
{
	struct server server;

	start(&server);
	server.value[DETECT_BACKEND_models_loaded] = 1;
	server.row.work_percent = 0;
	go(&server, 5);
	canary(&server, CANARY_FAILED);
	go(&server, 30);
	CU_ASSERT_EQUAL(verdict(&server, JUDGE_STUCK), VERDICT_BAD);
	server.value[DETECT_BACKEND_models_loaded] = 0;
	go(&server, 1);
	CU_ASSERT_EQUAL(verdict(&server, JUDGE_STUCK), VERDICT_GOOD);
	server.value[DETECT_BACKEND_models_loaded] = 1;
	go(&server, 60);
	CU_ASSERT_NOT_EQUAL(verdict(&server, JUDGE_STUCK), VERDICT_BAD);
	/* A request that waits for a model to load counts as pending work. */
	server.value[DETECT_BACKEND_models_loaded] = 0;
	work(&server, 1, 0);
	go(&server, 5);
	canary(&server, CANARY_FAILED);
	go(&server, 30);
	CU_ASSERT_EQUAL(verdict(&server, JUDGE_STUCK), VERDICT_BAD);
}

static void
timed_out_requests_not_progress(void)
{
	struct server server;

	start(&server);
	work(&server, 2, 0);
	server.row.work_percent = 0;
	server.value[DETECT_BACKEND_requests] = 3;
	server.value[DETECT_BACKEND_failing] = 100;
	/* A backend that returns errors immediately is not hung. */
	go(&server, 30);
	canary(&server, CANARY_FAILED);
	go(&server, 30);
	CU_ASSERT_EQUAL(verdict(&server, JUDGE_STUCK), VERDICT_GOOD);
	server.value[DETECT_BACKEND_requests_deferred] = 5;
	go(&server, 30);
	canary(&server, CANARY_FAILED);
	go(&server, 1);
	CU_ASSERT_EQUAL(verdict(&server, JUDGE_STUCK), VERDICT_BAD);
}

static const struct suite_test tests[] = {
	{ "timed out requests are not progress",
	    timed_out_requests_not_progress },
#define TEST(name)	{ #name, name }
	TEST(a_generating_backend_has_no_fault),
	TEST(an_idle_backend_is_not_stuck),
	TEST(stuck_needs_silence_and_a_failed_canary),
	TEST(a_canary_from_before_the_silence_proves_nothing),
	TEST(an_idle_backend_that_fails_a_canary_is_stuck),
	TEST(an_unresponsive_backend_gets_a_canary),
	TEST(a_busy_server_gets_the_time_for_a_batch),
	TEST(prompt_tokens_are_progress_despite_a_failed_canary),
	TEST(a_suspended_machine_was_not_silent),
	TEST(down_and_loading_are_not_stuck),
	TEST(a_rejected_key_is_a_separate_fault),
	TEST(slowness_is_relative_to_history_at_equal_load),
	TEST(a_gpu_that_saves_power_is_not_slow),
	TEST(a_slot_that_is_free_between_requests_is_not_slow),
	TEST(a_variable_backend_needs_a_larger_slowdown),
	TEST(after_a_restart_the_old_canary_proves_nothing),
	TEST(slowness_against_peers_needs_no_history),
	TEST(router_data_reveals_slowness_without_metrics),
	TEST(silence_alone_gives_reduced_confidence),
	TEST(a_backend_without_a_model_recovers_on_a_response),
	TEST(a_canary_of_an_unloaded_model_proves_nothing),
	TEST(a_wrong_response_is_bad_output_and_not_silence),
	TEST(garbage_for_several_clients_is_bad_output),
};

SUITE_MAIN("detect-judge", tests)
