/*
 * Test the detection of hangs that only direct clients suffer, in virtual time.
 * The server is an Ollama with one slot for each model.  Its runners log each
 * batch of a prompt, and a response every three seconds from its 100th token.
 */
#include <math.h>

#include "core/replicas/sources.h"
#include "core/sample/backends.h"
#include "lib/util.h"
#include "tests/unit/expect.h"
#include "tests/unit/suite.h"

#define BATCH_TOKENS	2048
#define CANARY_TIMEOUT_S 10
#define NEVER		(-1)

/* The variations of a setup, as bits. */
enum {
	/* The traffic of the runner and its clients is invisible. */
	IN_CONTAINER = 1,
	TWO_LOADED = 2,
	UNSTREAMED = 4,
	/* The model has outlasted its keep-alive time, and gets no canary. */
	EXPIRED = 8,
	SETUPS = 16
};

static struct world {
	unsigned int		setup;
	int			now_s;
	double			prompt_speed, output_speed;
	/* The request for models[1], and what the log has shown of it. */
	bool			is_asked, is_logged, shows_progress;
	double			read, written, wanted;
	struct request_report	task;
	bool			spins, has_lost_slot, is_captured;
	/* The client does not read, and another may wait for the same slot. */
	bool			is_unread, has_second_client;
	/* A logged task of models[0], unless its ID is 0. */
	struct request_report	other;
	/* The runner's time on a CPU, and waiting for one, in each second. */
	double			running_s, waiting_s;
	int			canary_s;	/* its start, or 0 */
	struct backend_model	models[2];
	struct backend_status	status;
	struct replica_records	records;
	struct work_report	report;
	struct backend_waiting	waiting;
	struct hang		hang;
	struct hang_probe	probe;
	struct hang_verdict	verdict;
} world;

static int64_t
now_ns(void)
{
	return world.now_s * NS_PER_S;
}

static void
begin(unsigned int setup, double prompt_speed, double output_speed)
{
	records_free(&world.records);
	world = (struct world){ .setup = setup, .now_s = 100000,
		.prompt_speed = prompt_speed, .output_speed = output_speed,
		.running_s = 1, .shows_progress = true, .models = {
		    { .name = "a", .context_tokens = 65536 },
		    { .name = "m", .context_tokens = 65536, .memory_bytes = 1,
		    .state = DROVER_MODEL_STATE_LOADED } },
		.status = { .kind = DROVER_BACKEND_KIND_OLLAMA, .steps = NAN,
		    .state = DROVER_BACKEND_STATE_UP, .models = world.models,
		    .model_count = 2, .canaries = true },
		.report = { .identified = true, .engine_count = 1, .engines = {
		    { .pid = 1, .model = "m", .requests_known = true },
		    { .pid = 2, .model = "a", .requests_known = true } } } };
	for (size_t i = 0; i < BACKEND_METRICS; i++)
		world.status.value[i] = NAN;
	if ((setup & TWO_LOADED) != 0) {
		world.models[0].state = DROVER_MODEL_STATE_LOADED;
		world.report.engine_count++;
	}
	world.status.value[BACKEND_METRIC_models_loaded] =
	    (double)world.report.engine_count;
	for (size_t i = 0; i < 2; i++)
		world.report.engines[i].traffic_known = !(setup & IN_CONTAINER);
}

static void
ask(double prompt_tokens, double output_tokens)
{
	world.is_asked = world.is_logged = true;
	world.read = world.written = 0;
	world.wanted = output_tokens;
	world.task = (struct request_report){ .model = "m", .id = world.now_s,
		.prompt_tokens = prompt_tokens, .advanced_ns = now_ns(),
		.output_tokens = NAN, .speed = NAN };
}

static void
end_request(enum report_outcome result)
{
	struct request_report report = world.task;

	report.result = result;
	report.ended_ns = now_ns();
	report.prompt_ms = 1000 * world.read / world.prompt_speed;
	report.output_tokens = world.written;
	report.generation_ms = 1000 * world.written / world.output_speed;
	sources_add_logged(&world.records, &world.status, 0, &report);
	world.is_asked = world.is_logged = false;
}

static void
run_runner(void)
{
	struct hang_engine *engine = world.report.engines;
	struct request_report *task = &world.task;

	engine->requests = world.is_asked && !world.has_lost_slot;
	if (world.is_unread)
		return;
	if (engine->requests > 0 || world.spins) {
		engine->cpu_s += world.running_s;
		engine->runnable_s += world.waiting_s;
	}
	if (engine->requests == 0 || world.spins)
		return;
	if (world.read < task->prompt_tokens) {
		world.read += world.prompt_speed;
		if (world.read - task->progress.read_tokens < BATCH_TOKENS)
			return;
		task->progress.read_tokens += BATCH_TOKENS;
		task->advanced_ns = now_ns();
		return;
	}
	engine->output_bytes += floor(world.written + world.output_speed) -
	    floor(world.written);
	world.written += world.output_speed;
	if (world.written >= world.wanted) {
		end_request(REPORT_SERVED);
	} else if (world.written >= 100 &&
	    now_ns() - task->advanced_ns >= 3 * NS_PER_S) {
		task->progress.read_tokens = task->prompt_tokens;
		task->speed = world.output_speed;
		task->advanced_ns = now_ns();
	}
}

static void
end_canary(enum canary_outcome outcome)
{
	struct backend_status *status = &world.status;

	status->canary = outcome;
	status->canary_ms = world.now_s * MS_PER_S;
	status->canary_wall_ns = now_ns();
	status->canary_late = outcome == CANARY_OUTCOME_FAILED;
	world.probe = (struct hang_probe){ .at_ms = status->canary_ms,
		.result = status->canary_late ? HANG_PROBE_LATE :
		    HANG_PROBE_GOOD };
	sources_add_canary(&world.records, status);
}

/* A canary for the busy model waits for its only slot. */
static void
run_canary(void)
{
	struct backend_status *status = &world.status;
	uint64_t model = world.verdict.probe_model;

	status->canary_withheld = (world.setup & EXPIRED) != 0;
	if (world.canary_s == 0 && world.verdict.wants_probe &&
	    !status->canary_withheld) {
		if (model == HANG_ANY_MODEL)
			model = waiting_choose_probe(&world.waiting, status);
		model_name_shorten(status->canary_model,
		    model != HANG_ANY_MODEL ?
		    waiting_model_name(&world.waiting, model) :
		    (world.setup & TWO_LOADED) != 0 ? "a" : "m");
		world.canary_s = world.now_s;
	} else if (world.canary_s != 0 && (status->canary_model[0] == 'a' ||
	    !(world.is_asked || world.spins || world.has_lost_slot))) {
		end_canary(CANARY_OUTCOME_GOOD);
		world.canary_s = 0;
	} else if (world.canary_s + CANARY_TIMEOUT_S == world.now_s) {
		end_canary(CANARY_OUTCOME_FAILED);
	}
}

static void
judge(void)
{
	static const struct router_reader router;
	bool is_streaming = world.written > 0 && !(world.setup & UNSTREAMED);
	struct client_count clients = { .blocked = world.is_unread,
		.waiting = (world.is_asked && !is_streaming) ||
		    world.has_second_client };
	struct hang_row row;

	waiting_sample(&world.waiting, &(struct waiting_input){
	    .router = &router, .status = &world.status, .clients = &clients,
	    .processes = &world.report, .now_ns = now_ns() }, &row);
	row.at_ms = world.now_s * MS_PER_S;
	row.probe.result = world.probe.result;
	row.probe.at_ms = world.probe.at_ms;
	world.verdict = hang_step(&world.hang, &row, 30000);
}

/* Return the seconds until a hang is reported. */
static int
run(int seconds)
{
	for (int i = 0; i < seconds; i++) {
		world.now_s++;
		records_begin(&world.records, &world.status,
		    world.now_s * MS_PER_S, now_ns());
		run_runner();
		run_canary();
		judge();
		world.task.ended_ns = now_ns();
		world.records.shows_progress |= world.shows_progress;
		world.task.stage = REQUEST_STARTED;
		if (world.is_logged)
			sources_add_task(&world.records, &world.task);
		world.other.ended_ns = now_ns();
		if (world.other.id != 0)
			sources_add_task(&world.records, &world.other);
		if (world.is_captured)
			sources_add_captured_running(&world.records,
			    &world.task);
		waiting_read_record(&world.waiting, &world.status,
		    &world.report);
		if (world.verdict.kind != HANG_NONE)
			return i;
	}
	return NEVER;
}

/* Return true if the request is served without a hang being reported. */
static bool
serve(double prompt_tokens, double output_tokens)
{
	ask(prompt_tokens, output_tokens);
	while (world.is_asked)
		if (run(1) != NEVER)
			return false;
	return run(5) == NEVER;
}

static void
slow_work_wakes_nobody(void)
{
	for (unsigned int setup = 0; setup < SETUPS; setup++) {
		begin(setup, 6, 0.5);
		EXPECT(setup, serve(20, 30), true);
		EXPECT(setup, serve(30000, 2000), true);
		EXPECT(setup, serve(20, 99), true);
		/* Another program takes two thirds of the machine. */
		world.prompt_speed /= 3;
		world.output_speed /= 3;
		EXPECT(setup, serve(4000, 300), true);
		/* The first request has no speeds to go by. */
		begin(setup, 6, 0.5);
		EXPECT(setup, serve(30000, 2000), true);
	}
}

static void
speeds_on_a_gpu_do_not_apply_to_a_cpu(void)
{
	for (unsigned int setup = 0; setup < SETUPS; setup++) {
		begin(setup, 3000, 100);
		world.models[1].memory_gpu_bytes = 1;
		CU_ASSERT_TRUE(serve(3000, 300));
		world.models[1].memory_gpu_bytes = 0;
		world.prompt_speed = 6;
		world.output_speed = 0.5;
		EXPECT(setup, serve(3000, 300), true);
	}
}

/* Return the seconds until a runner that spins after some work is reported. */
static int
spin_after(int seconds)
{
	ask(20, 5000);
	CU_ASSERT_EQUAL(run(seconds), NEVER);
	world.spins = true;
	return run(800);
}

static void
a_spinning_runner_is_reported(void)
{
	static const int onsets_s[] = { 0, 3, 60 };
	int seconds;

	for (unsigned int setup = 0; setup < SETUPS; setup++)
		for (size_t i = 0; i < ARRAY_SIZE(onsets_s); i++) {
			begin(setup, 200, 20);
			CU_ASSERT_TRUE(serve(20, 30));
			seconds = spin_after(onsets_s[i]);
			EXPECT(setup, seconds > 85 && seconds < 120,
			    true);
			CU_ASSERT_TRUE(hang_affects(&world.hang, "m"));
			CU_ASSERT_FALSE(hang_affects(&world.hang, "a"));
			/* A restart needs a failed canary. */
			EXPECT(setup, world.verdict.proven,
			    !(setup & (TWO_LOADED | EXPIRED)));
		}
}

static void
a_busy_machine_adds_only_the_time_that_the_runner_waits(void)
{
	int seconds;

	begin(0, 200, 20);
	CU_ASSERT_TRUE(serve(20, 30));
	world.running_s = 0.15;
	world.waiting_s = 0.3;
	seconds = spin_after(3);
	/* The allowance of 80 s passes at 70% of the normal rate. */
	CU_ASSERT_TRUE(seconds > 130 && seconds < 145);
}

/* Log a request whose timing lines claim a millisecond for each phase. */
static void
forge_speeds(double duration_s)
{
	const struct request_report report = { .model = "m",
		.result = REPORT_SERVED, .ended_ns = now_ns(),
		.duration_ms = 1000 * duration_s, .prompt_tokens = 300,
		.prompt_ms = 1, .output_tokens = 30, .generation_ms = 1 };

	sources_add_logged(&world.records, &world.status, 0, &report);
	waiting_read_record(&world.waiting, &world.status, &world.report);
}

static void
speeds_are_bounded_by_the_duration(void)
{
	for (unsigned int setup = 0; setup < SETUPS; setup++) {
		begin(setup, 6, 0.5);
		(void)run(1);
		forge_speeds(110);
		EXPECT(setup, serve(4000, 300), true);
	}
}

static void
forged_speeds_prove_no_hang(void)
{
	for (unsigned int setup = 0; setup < SETUPS; setup++) {
		begin(setup, 6, 0.5);
		(void)run(1);
		forge_speeds(0);
		ask(4000, 300);
		while (world.is_asked && !world.verdict.proven)
			(void)run(1);
		EXPECT(setup, world.verdict.proven,
		    world.status.canary == CANARY_OUTCOME_FAILED);
	}
}

static void
the_long_allowance_proves_a_hang_without_a_canary(void)
{
	int start_s;

	begin(TWO_LOADED, 200, 20);
	world.models[0].context_tokens = world.models[1].context_tokens = 1024;
	CU_ASSERT_TRUE(serve(20, 30));
	start_s = world.now_s;
	CU_ASSERT_NOT_EQUAL(spin_after(3), NEVER);
	while (!world.verdict.proven && world.now_s < start_s + 3600)
		(void)run(1);
	CU_ASSERT_DOUBLE_EQUAL(world.now_s - start_s, HANG_HIDDEN_MS / 1000.0,
	    10);
}

static void
only_the_runner_ends_a_hang_if_it_is_observable(void)
{
	for (unsigned int setup = 0; setup < SETUPS; setup++) {
		begin(setup, 200, 20);
		CU_ASSERT_TRUE(serve(20, 30));
		CU_ASSERT_NOT_EQUAL(spin_after(3), NEVER);
		world.task.advanced_ns = now_ns();
		for (int i = 0; i < 3; i++)
			(void)run(1);
		EXPECT(setup, hang_affects(&world.hang, "m"),
		    !(setup & IN_CONTAINER));
		world.spins = false;
		for (int i = 0; i < 3; i++)
			(void)run(1);
		EXPECT(setup, world.verdict.kind, HANG_NONE);
	}
}

static void
no_speeds_or_lines_keep_the_long_allowance(void)
{
	begin(UNSTREAMED, 200, 20);
	CU_ASSERT_EQUAL(spin_after(3), NEVER);
	begin(UNSTREAMED, 200, 20);
	world.shows_progress = false;
	CU_ASSERT_TRUE(serve(20, 30));
	CU_ASSERT_EQUAL(spin_after(3), NEVER);
}

static void
a_retry_behind_a_spinning_runner_counts(void)
{
	for (unsigned int setup = 0; setup < SETUPS; setup++) {
		begin(setup, 200, 20);
		CU_ASSERT_TRUE(serve(20, 30));
		ask(20, 5000);
		world.spins = true;
		CU_ASSERT_EQUAL(run(30), NEVER);
		end_request(REPORT_CANCELLED);
		CU_ASSERT_EQUAL(run(5), NEVER);
		world.is_asked = true;
		EXPECT(setup, run(90) != NEVER, true);
	}
}

static void
pressing_stop_wakes_nobody(void)
{
	for (unsigned int setup = 0; setup < SETUPS; setup++) {
		begin(setup, 200, 20);
		CU_ASSERT_TRUE(serve(20, 30));
		ask(20, 5000);
		CU_ASSERT_EQUAL(run(3), NEVER);
		end_request(REPORT_CANCELLED);
		EXPECT(setup, run(3600), NEVER);
		EXPECT(setup, serve(60000, 5000), true);
	}
}

static void
a_log_alone_shows_no_hang(void)
{
	for (unsigned int setup = 0; setup < SETUPS; setup++) {
		begin(setup, 200, 20);
		CU_ASSERT_TRUE(serve(20, 30));
		ask(20, 5000);
		world.is_asked = false;
		EXPECT(setup, run(3600), NEVER);
		CU_ASSERT_EQUAL(world.status.canary, CANARY_OUTCOME_NONE);
	}
}

static void
a_lost_slot_is_found_among_several_models(void)
{
	for (unsigned int setup = 0; setup < EXPIRED; setup++) {
		begin(setup, 200, 20);
		world.is_asked = world.has_lost_slot = true;
		EXPECT(setup, run(40) != NEVER, true);
		CU_ASSERT_TRUE(world.verdict.proven);
		CU_ASSERT_STRING_EQUAL(world.status.canary_model, "m");
	}
}

static void
a_client_that_stops_reading_is_no_hang(void)
{
	for (int variant = 0; variant < 4; variant++) {
		begin(variant & TWO_LOADED, 200, 20);
		world.shows_progress = variant & 1;
		CU_ASSERT_TRUE(serve(20, 30));
		ask(20, 5000);
		CU_ASSERT_EQUAL(run(10), NEVER);
		world.is_unread = true;
		/* A periodic canary waits for the slot of that client. */
		model_name_shorten(world.status.canary_model, "m");
		world.canary_s = world.now_s;
		EXPECT(variant, run(3600), NEVER);
		/* The server is reported once it fails another client. */
		world.has_second_client = true;
		EXPECT(variant, run(40) != NEVER, true);
	}
}

static void
a_blocked_client_excuses_only_one_model(void)
{
	begin(TWO_LOADED, 200, 20);
	CU_ASSERT_TRUE(serve(20, 30));
	ask(20, 5000);
	CU_ASSERT_EQUAL(run(10), NEVER);
	world.other = world.task;
	world.other.id++;
	model_name_shorten(world.other.model, "a");
	world.report.engines[1].requests = 1;
	world.is_unread = true;
	for (int i = 0; i < 300; i++) {
		world.other.advanced_ns = now_ns();
		world.report.engines[1].cpu_s++;
		world.report.engines[1].output_bytes += 20;
		CU_ASSERT_FATAL(run(1) == NEVER);
	}
	/* Both streams stall, and only one client has stopped reading. */
	CU_ASSERT(run(120) != NEVER);
}

/* Only capture shows this stream of a llama-server, which has stalled. */
static void
a_captured_stream_needs_a_failed_canary(void)
{
	int seconds;

	for (int hangs = 0; hangs < 2; hangs++) {
		begin(0, 2000, 100);
		CU_ASSERT_TRUE(serve(20, 300));
		world.status.kind = DROVER_BACKEND_KIND_LLAMA_SERVER;
		world.status.steps = 1;
		world.is_captured = true;
		world.spins = hangs;
		seconds = run(600);
		EXPECT(hangs, seconds > 95 && seconds < 130, hangs);
		EXPECT(hangs, world.verdict.proven, hangs);
	}
}

static void
give_up_after(double seconds)
{
	const struct request_report report = { .result = REPORT_CANCELLED,
		.ended_ns = now_ns(), .duration_ms = 1000 * seconds };

	sources_add_logged(&world.records, &world.status, 0, &report);
	waiting_read_record(&world.waiting, &world.status, &world.report);
}

static void
a_client_that_gives_up_prompts_one_canary_for_each_model(void)
{
	const char *model;

	begin(IN_CONTAINER | TWO_LOADED, 200, 20);
	(void)run(1);
	give_up_after(2);
	CU_ASSERT_EQUAL(world.waiting.unanswered_ms, 0);
	give_up_after(30);
	CU_ASSERT_NOT_EQUAL_FATAL(world.waiting.unanswered_ms, 0);
	for (size_t i = 0; i < 2; i++) {
		(void)run(1);
		model = waiting_find_untested(&world.status,
		    world.waiting.unanswered_ms);
		CU_ASSERT_PTR_EQUAL_FATAL(model, world.models[i].name);
		model_name_shorten(world.status.canary_model, model);
		end_canary(CANARY_OUTCOME_GOOD);
	}
	CU_ASSERT_PTR_NULL(waiting_find_untested(&world.status,
	    world.waiting.unanswered_ms));
}

static const struct suite_test tests[] = {
	{ "slow work wakes nobody", slow_work_wakes_nobody },
	{ "speeds on a GPU do not apply to a CPU",
	    speeds_on_a_gpu_do_not_apply_to_a_cpu },
	{ "pressing Stop wakes nobody", pressing_stop_wakes_nobody },
	{ "a log alone shows no hang", a_log_alone_shows_no_hang },
	{ "without speeds or lines, the allowance stays long",
	    no_speeds_or_lines_keep_the_long_allowance },
	{ "a spinning runner is reported", a_spinning_runner_is_reported },
	{ "a busy machine adds only the time that the runner waits",
	    a_busy_machine_adds_only_the_time_that_the_runner_waits },
	{ "speeds are bounded by the duration",
	    speeds_are_bounded_by_the_duration },
	{ "forged speeds prove no hang", forged_speeds_prove_no_hang },
	{ "the long allowance proves a hang without a canary",
	    the_long_allowance_proves_a_hang_without_a_canary },
	{ "only the runner ends a hang if it is observable",
	    only_the_runner_ends_a_hang_if_it_is_observable },
	{ "a retry behind a spinning runner counts",
	    a_retry_behind_a_spinning_runner_counts },
	{ "a captured stream needs a failed canary",
	    a_captured_stream_needs_a_failed_canary },
	{ "a lost slot is found among several models",
	    a_lost_slot_is_found_among_several_models },
	{ "a client that stops reading is no hang",
	    a_client_that_stops_reading_is_no_hang },
	{ "a blocked client excuses only one model",
	    a_blocked_client_excuses_only_one_model },
	{ "a client that gives up prompts one canary for each model",
	    a_client_that_gives_up_prompts_one_canary_for_each_model },
};

SUITE_MAIN("core-direct_hang", tests)
