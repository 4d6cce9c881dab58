/* Test what the log and the polls show of tasks that still run. */
#include <math.h>

#include "tests/unit/serverlog/lines.h"

static struct log_entry running[LOG_RUNNING_MAX];

/* Pack and parse the entries, as if they were sent to the core. */
static size_t
list_running(void)
{
	size_t listed = log_tracker_list_running(&tracker, running);
	json_t *report;

	for (size_t i = 0; i < listed; i++) {
		report = log_wire_pack_entry(&running[i]);
		CU_ASSERT(log_wire_read_entry(&running[i], report));
		CU_ASSERT(running[i].is_running);
		json_decref(report);
	}
	return listed;
}

#define BATCH(task, tokens)						\
	SLOT(task, "cached n_tokens = " #tokens ", memory_seq_rm [0, end)")
#define WRITTEN(task, tokens) SLOT(task, "n_gen =    " #tokens		\
	", tg =   5.00 t/s, tg_3s =   7.25 t/s")

static void
progress_of_a_task(void)
{
	const struct request_report *task = &running[0].record;

	begin(LOG_FRAMING_FILE);
	add(0, LAUNCH(1) PROMPT(1, 2000) BATCH(1, 32));
	CU_ASSERT(list_running() == 1 && tracker.status.has_progress);
	CU_ASSERT(task->prompt_tokens == 2000 && task->cached_tokens == 32);
	CU_ASSERT(task->context_tokens == 4096 &&
	    isnan(task->progress.read_share));
	add(2000, BATCH(1, 500));
	CU_ASSERT(list_running() == 1 && task->progress.read_share == 0.25);
	CU_ASSERT(task->progress.read_tokens == 500 &&
	    task->cached_tokens == 32);
	CU_ASSERT(task->advanced_ns - task->started_ns == 2 * NS_PER_S);
	add(1000, SLOT(1, "n_gen = 3, n_remaining = 9, next token: 1 'a'"));
	CU_ASSERT(list_running() == 1 && isnan(task->output_tokens));
	add(20000, WRITTEN(1, 100));
	CU_ASSERT(list_running() == 1 && task->output_tokens == 100);
	CU_ASSERT(task->speed == 7.25 && task->generation_ms == 20000);
	CU_ASSERT(task->progress.read_tokens == 2000 &&
	    task->progress.read_share == 1);
	/* The runner does not release the task in time. */
	add(1000, CHAT(200, "25s") CANCEL(1));
	CU_ASSERT(list_running() == 0 && finish() == 1);
	CU_ASSERT(records[0].id == task->id && records[0].output_tokens == 100);
	CU_ASSERT(records[0].cached_tokens == 32);
	CU_ASSERT(parse(LAUNCH(1) PROMPT(1, 2000) BATCH(1, 0) BATCH(1, 512)
	    CHAT(500, "9s") CANCEL(1)) == 1 && records[0].prompt_tokens == 512);
}

/* At its default verbosity, it logs no sizes. */
static void
progress_in_llama_server(void)
{
	const struct request_report *task = &running[0].record;

	begin_server(DROVER_BACKEND_KIND_LLAMA_SERVER, LOG_FRAMING_FILE,
	    CHAIN_START_MS);
	add(0, "0.05.185.210 I " SLOT(1, "prompt processing, n_tokens =   "
	    "2048, progress = 0.50, t =   3.10 s / 660.65 tokens per second"));
	CU_ASSERT(list_running() == 1 && task->progress.read_share == 0.5);
	add(9000, SLOT(1, "n_decoded =    100, tg =  25.00 t/s"));
	CU_ASSERT(list_running() == 1 && task->speed == 25);
	CU_ASSERT(isnan(task->prompt_tokens) && isnan(task->context_tokens));
	add(900, CANCEL(1) RELEASE(1, 4200));
	CU_ASSERT(list_running() == 0 && finish() == 1);
	CU_ASSERT(records[0].output_tokens == 100);
}

#define IDLE	"srv  update_slots: all slots are idle\n"

/* The idle runner may be another one, so the task gets time to advance. */
static void
task_whose_end_is_lost(void)
{
	begin(LOG_FRAMING_FILE);
	add(0, LAUNCH(1) IDLE);
	add(3000, WRITTEN(1, 100));
	add(60000, ACCESS(200, "1ms", "/api/show"));
	CU_ASSERT(list_running() == 1);
	add(0, WRITTEN(1, 500) IDLE);
	CU_ASSERT(list_running() == 1);
	add(5000, ACCESS(200, "1ms", "/api/show"));
	CU_ASSERT(list_running() == 0);
	/* In the end, no runner is polled for it any more. */
	pass(LOG_SILENT_MS + 5000);
	CU_ASSERT(tracker.tasks.list[0].end.line != 0);
}

static void
task_of_an_evicted_runner(void)
{
	CU_ASSERT(parse(LOAD LOADED(1) ALONE LAUNCH(0) CHAT(200, "90ms")) == 1);
	CU_ASSERT(chain.records.running_count == 0);
	/* Further progress shows that the task is still running. */
	add(3000, WRITTEN(0, 100));
	pass(1000);
	CU_ASSERT(chain.records.running_count == 1);
	add(10, LOAD ALONE);
	CU_ASSERT(list_running() == 0);
}

static void
poll_runner(uint16_t port, int64_t id, bool is_busy, double written)
{
	static struct llama_slots slots = { .count = 1, .seen = 1 };
	struct log_runner *runner;

	slots.slot[0] = (struct llama_slot){ .task = id, .busy = is_busy,
		.decoded = written, .used = NAN };
	LOG_RUNNER_EACH(runner, &tracker.runners) {
		if (runner->port != port)
			continue;
		runner->asked = (struct log_moment){ chain.now_ms,
			tracker.now.line };
		log_runners_answer(&tracker.runners, runner, &tracker.tasks,
		    &slots, chain.now_ms);
	}
}

/* The runners were started before the log was opened. */
static void
polled_runners(void)
{
	const struct log_runner found[] = { { .port = 1, .blob = 0x01234567 },
		{ .port = 2, .blob = 0xbbbbbbbb } };
	const struct request_report *task = &running[0].record;

	begin(LOG_FRAMING_FILE);
	log_runners_scan(&tracker.runners, found, 2,
	    (struct log_moment){ chain.now_ms, 0 });
	CU_ASSERT(!log_runners_is_due(&tracker.runners, tracker.runners.list,
	    &tracker.tasks, chain.now_ms));
	add(1000, LAUNCH(500));
	CU_ASSERT(list_running() == 1 && running[0].blob == 0);
	poll_runner(1, 70, false, 0);
	/* An older build keeps the count of the previous task at first. */
	poll_runner(2, 500, true, 33);
	CU_ASSERT(list_running() == 1 && running[0].blob == 0xbbbbbbbb);
	CU_ASSERT(isnan(task->output_tokens));
	pass(1000);
	poll_runner(2, 500, true, 4);
	pass(1000);
	poll_runner(2, 500, true, 24);
	CU_ASSERT(list_running() == 1 && task->output_tokens == 24);
	CU_ASSERT(task->speed == 20 && task->progress.phase == REPORT_WRITING);
	add(0, FINISH(500, 1900, 25) CHAT(200, "2s"));
	CU_ASSERT(finish() == 1);
	CU_ASSERT_STRING_EQUAL(records[0].model, "b:latest");
	CU_ASSERT(!log_runners_is_due(&tracker.runners,
	    &tracker.runners.list[1], &tracker.tasks, chain.now_ms));
}

static const struct suite_test tests[] = {
	{ "a running task has its progress", progress_of_a_task },
	{ "likewise in llama-server", progress_in_llama_server },
	{ "a task whose end is lost does not run", task_whose_end_is_lost },
	{ "an evicted runner's task does not run", task_of_an_evicted_runner },
	{ "polls name a runner and show progress", polled_runners },
};

SUITE_MAIN("server-log-running", tests)
