/* Test the orders and forms of lines that the recordings lack. */
#include <math.h>

#include "serverlog/log_path.h"
#include "tests/unit/serverlog/lines.h"

static void
only_direct_inference(void)
{
	char target[LOG_PATH_BYTES];

	CU_ASSERT_STRING_EQUAL(log_path_mark(target, "/v1/messages?beta=true"),
	    "/v1/messages?beta=true&drover");
	CU_ASSERT_STRING_EQUAL(log_path_mark(target, "/api/ps"), "/api/ps");
	CU_ASSERT(parse(ACCESS(200, "1s", "/api/show")
	    ACCESS(200, "1s", "/api/pull?drover")
	    ACCESS(404, "1s", "/api/chatter")
	    ACCESS(503, "1s", "/v1/messages?beta=true&drover")
	    LAUNCH(1) FINISH(1, 900, 50) ACCESS(200, "1s", "/api/chat?drover")
	    LAUNCH(2) FINISH(2, 800, 5)
	    ACCESS(200, "1m2s", "/v1/messages?beta=true")) == 1);
	CU_ASSERT(records[0].duration_ms == 62000);
	/* The other task may be the routed one, so the tokens are unknown. */
	CU_ASSERT(isnan(records[0].output_tokens) && !records[0].is_pooled);
	CU_ASSERT(lone_count == 0);
}

static double
sum_lone_tokens(void)
{
	double sum = 0;

	for (size_t i = 0; i < lone_count; i++)
		sum += lone_tasks[i].output_tokens;
	return sum;
}

static void
swapped_lines(void)
{
	CU_ASSERT(parse(LAUNCH(1) CHAT(200, "1s") FINISH(1, 900, 5)
	    CHAT(200, "9ms") LAUNCH(2) FINISH(2, 3, 6)) == 2);
	CU_ASSERT(records[0].output_tokens == 5);
	CU_ASSERT(records[1].output_tokens == 6);
	CU_ASSERT(parse(LAUNCH(1) "slot x: id 0 | task 1 | eval time = 9 ms / 1"
	    CHAT(200, "1s") CHAT(404, "1s") "2 tokens\n"
	    SLOT(1, "stop processing: n_tokens = 99, truncated = 0")) == 2);
	CU_ASSERT(records[0].output_tokens == 12);
	CU_ASSERT(parse(LAUNCH(1) LAUNCH(2) FINISH(2, 9, 5) CHAT(200, "1s")
	    CHAT(200, "20ms") "srv        update:    - prompt 0x1"
	    FINISH(1, 900, 50)) == 2);
	CU_ASSERT(records[0].output_tokens + records[1].output_tokens == 55);
	CU_ASSERT(records[0].cached_tokens == 43);
	/* Two runners use the same number. */
	CU_ASSERT(parse(LAUNCH(1) LAUNCH(1) FINISH(1, 90, 5) FINISH(1, 900, 50)
	    CHAT(200, "1s") CHAT(200, "100ms")) == 2);
	CU_ASSERT(records[0].output_tokens == 50 && records[0].is_estimated);
	CU_ASSERT(records[1].output_tokens == 5);
	CU_ASSERT(parse(CHAT(500, "1s") MESSAGE("INFO", "sched.go",
	    "\"Load failed\" error=\"x\"")) == 1);
	CU_ASSERT(records[0].has_server_error);
}

static void
requests_that_end_together(void)
{
	CU_ASSERT(parse(LOAD LOADED(0.01) ALONE LAUNCH(1) LAUNCH(2)
	    FINISH(1, 20, 5) FINISH(2, 9, 6) CHAT(200, "30ms")
	    CHAT(200, "40ms")) == 2);
	for (size_t i = 0; i < count; i++) {
		CU_ASSERT(records[i].result == REPORT_SERVED);
		CU_ASSERT(isnan(records[i].output_tokens));
		CU_ASSERT_STRING_EQUAL(records[i].model, "a:latest");
	}
	CU_ASSERT_FATAL(lone_count == 2 && sum_lone_tokens() == 11);
	CU_ASSERT_STRING_EQUAL(lone_tasks[0].model, "a:latest");
	CU_ASSERT_STRING_EQUAL(lone_tasks[0].client, "127.0.0.1");
	/* Either client may be the one that has left. */
	CU_ASSERT(parse(LAUNCH(1) LAUNCH(2) FINISH(1, 20, 5) CHAT(200, "30ms")
	    CHAT(200, "40ms") CANCEL(2) RELEASE(2, 9)) == 2);
	CU_ASSERT(records[0].result == REPORT_UNKNOWN);
	CU_ASSERT(records[1].result == REPORT_UNKNOWN);
}

static void
late_output(void)
{
	begin(LOG_FRAMING_FILE);
	add(0, LAUNCH(0) CHAT(200, "9ms") FINISH(0, 3, 6));
	add(9000, CHAT(200, "9ms"));
	add(1200, LAUNCH(1) FINISH(1, 3, 6));
	CU_ASSERT(finish() == 2 && records[1].output_tokens == 6);
	begin(LOG_FRAMING_FILE);
	add(0, LAUNCH(1) FINISH(1, 3, 6));
	add(1200, CHAT(200, "9ms"));
	CU_ASSERT(finish() == 1 && records[0].output_tokens == 6);
}

static void
canary_after_rejected_answer(void)
{
	char lines[1024];

	begin(LOG_FRAMING_FILE);
	add(0, LAUNCH(1) FINISH(1, 3, 6) CHAT(500, "9ms"));
	snprintf(lines, sizeof(lines), LAUNCH(2) FINISH(2, 3, 16)
	    ACCESS(200, "9ms", "/api/generate?canary=%lld&drover"),
	    (long long)chain.now_ms + 140);
	add(150, lines);
	CU_ASSERT(finish() == 1 && records[0].result == REPORT_FAILED);
	CU_ASSERT(records[0].output_tokens == 6 && lone_count == 0);
}

/* Neither request can be paired, but both tasks were complete. */
static void
rejected_answer_in_group(void)
{
	begin(LOG_FRAMING_FILE);
	add(0, LAUNCH(1) FINISH(1, 3, 6) CHAT(200, "9ms"));
	add(30, LAUNCH(2) FINISH(2, 3, 16) CHAT(500, "9ms"));
	CU_ASSERT(finish() == 2 && records[0].result == REPORT_SERVED);
	CU_ASSERT(records[1].result == REPORT_FAILED && lone_count == 2);

	/* This client can have left before the later task was complete. */
	begin(LOG_FRAMING_FILE);
	add(0, LAUNCH(1) FINISH(1, 3, 6) CHAT(500, "9ms"));
	add(150, LAUNCH(2) FINISH(2, 3, 16) CHAT(200, "9ms"));
	CU_ASSERT(finish() == 2 && records[0].result == REPORT_UNKNOWN);
}

#define INPUT(task, tokens)	LAUNCH(task) RELEASE(task, tokens)
#define EMBED(duration)		ACCESS(200, duration, "/api/embed")

static void
inputs_of_embeddings(void)
{
	CU_ASSERT(parse(INPUT(1, 7) INPUT(2, 8) EMBED("1s") INPUT(3, 9)) == 1);
	CU_ASSERT(records[0].prompt_tokens == 24 && lone_count == 0);
	CU_ASSERT(parse(INPUT(1, 7) INPUT(2, 8) EMBED("1s") INPUT(3, 9)
	    EMBED("1s")) == 2);
	CU_ASSERT(isnan(records[0].prompt_tokens) && records[0].is_pooled);
	CU_ASSERT(lone_count == 1 && lone_tasks[0].prompt_tokens == 24);
}

static void
cancelled_embedding(void)
{
	CU_ASSERT(parse(MESSAGE("INFO", "llama_server.go", "\"aborting "
	    "embedding request due to client closing the connection\"")
	    ACCESS(400, "1s", "/api/embed")) == 1);
	CU_ASSERT(records[0].result == REPORT_CANCELLED);
	CU_ASSERT(parse(LAUNCH(1) ACCESS(400, "1s", "/api/embed")
	    "srv          stop: cancel task, id_task = 1\n") == 1);
	CU_ASSERT(records[0].result == REPORT_CANCELLED);
	CU_ASSERT(parse(ACCESS(400, "1s", "/api/embed")
	    ACCESS(400, "9ms", "/api/embed") CHAT(400, "1s")) == 3);
	CU_ASSERT(records[0].result == REPORT_UNKNOWN);
	CU_ASSERT(records[1].result == REPORT_UNKNOWN);
	CU_ASSERT(records[2].result == REPORT_CLIENT_ERROR);
}

static void
crashed_stream(void)
{
	CU_ASSERT(parse("CUDA error: out of memory\n" CHAT(200, "9s")) == 1);
	CU_ASSERT(records[0].result == REPORT_FAILED);
	CU_ASSERT(known_error_is_of_gpu(records[0].error));
	add(4000, CHAT(200, "1s") CHAT(500, "1s"));
	CU_ASSERT(finish() == 3 && records[1].result == REPORT_SERVED);
	CU_ASSERT_FALSE(records[2].has_server_error);
	CU_ASSERT(parse(LAUNCH(1) "CUDA error: out of memory\n"
	    CHAT(200, "9s")) == 1 && records[0].has_server_error);
	/* The runner of another model has crashed. */
	CU_ASSERT(parse(LAUNCH(1) "CUDA error: out of memory\n"
	    FINISH(1, 900, 5) CHAT(200, "9s")) == 1);
	CU_ASSERT(records[0].result == REPORT_SERVED);
}

#define UNPARSED(parser) MESSAGE("WARN", "parser.go",			\
	"\"" parser " tool call parsing failed\" error=EOF")

static void
invalid_tool_call(void)
{
	CU_ASSERT(parse(LAUNCH(1) UNPARSED("qwen") UNPARSED("qwen3.5")
	    CHAT(500, "1s") CANCEL(1)) == 1);
	CU_ASSERT(records[0].result == REPORT_FAILED);
	add(0, LAUNCH(2) CHAT(200, "1s") UNPARSED("qwen") CANCEL(2));
	CU_ASSERT(finish() == 2 && records[1].has_server_error);
	add(0, LAUNCH(3) UNPARSED("gemma4") FINISH(3, 900, 5) CHAT(200, "1s"));
	CU_ASSERT(finish() == 3 && records[2].result == REPORT_SERVED);
	/* The warning can belong to either of two requests. */
	add(0, LAUNCH(4) LAUNCH(5) UNPARSED("qwen") FINISH(4, 900, 5)
	    FINISH(5, 9, 5) CHAT(200, "1s") CHAT(200, "20ms"));
	CU_ASSERT(finish() == 5 && records[3].result == REPORT_STOPPED);
	CU_ASSERT(records[4].result == REPORT_STOPPED);
	/* Likewise without tasks. */
	CU_ASSERT(parse(UNPARSED("qwen") CHAT(200, "1s")) == 1);
	CU_ASSERT(records[0].result == REPORT_FAILED);
	add(0, CHAT(200, "1s") UNPARSED("qwen") CHAT(200, "1s"));
	CU_ASSERT(finish() == 3 && records[2].result == REPORT_STOPPED);
}

/* The parser of gpt-oss logs nothing. */
static void
rejected_answer(void)
{
	CU_ASSERT(parse(LAUNCH(1) FINISH(1, 900, 5) CHAT(500, "1s")) == 1);
	CU_ASSERT(records[0].result == REPORT_FAILED);
	/* The client has left as the last token was written. */
	add(0, LAUNCH(2) FINISH(2, 900, 5) CHAT(500, "1s") CANCEL(2));
	CU_ASSERT(finish() == 2 && records[1].result == REPORT_STOPPED);
	add(0, LAUNCH(3) CHAT(500, "1s"));
	add(250, FINISH(3, 900, 5));
	CU_ASSERT(finish() == 3 && records[2].result == REPORT_UNKNOWN);
}

static void
preload_beside_task(void)
{
	begin(LOG_FRAMING_FILE);
	add(0, LOAD);
	add(1000, LAUNCH(7));
	add(4000, LOADED(5.00) CHAT(200, "5.1s"));
	add(9000, FINISH(7, 12000, 50) CHAT(200, "13.1s"));
	CU_ASSERT(finish() == 1 && records[0].result == REPORT_SERVED);
	CU_ASSERT(records[0].output_tokens == 50);
}

static void
request_without_runner(void)
{
	begin(LOG_FRAMING_FILE);
	add(0, LOAD);
	add(1000, LOADED(1.00)
	    MESSAGE("INFO", "sched.go", "\"loaded runners\" count=1"));
	add(0, LAUNCH(0));
	add(1000, FINISH(0, 900, 5) CHAT(200, "2s"));
	CU_ASSERT(finish() == 1 && records[0].load_ms == 1000);
	CU_ASSERT_STRING_EQUAL(records[0].model, "a:latest");
	add(9000, CHAT(200, "3s"));
	CU_ASSERT(finish() == 2 && records[1].result == REPORT_UNKNOWN);
	CU_ASSERT_STRING_EQUAL(records[1].model, "");
}

static void
neighbouring_requests(void)
{
	begin(LOG_FRAMING_FILE);
	add(0, LAUNCH(1));
	add(3000, FINISH(1, 2999, 5) LAUNCH(2) CHAT(200, "3.1s"));
	add(3000, FINISH(2, 2999, 5) CHAT(200, "5s"));
	CU_ASSERT(finish() == 2);
	CU_ASSERT(records[0].wait_ms == 0 && records[1].wait_ms == 2000);
}

static void
oversized_prompt(void)
{
	CU_ASSERT(parse(LAUNCH(1) "slot update_slots: id  0 | task 1 | new "
	    "prompt, n_ctx_slot = 4096, n_keep = 4, task.n_tokens = 6395\n"
	    "srv    send_error: task id = 1, error: "
	    "request (6395 tokens) exceeds the available context size (4096 "
	    "tokens), try increasing it\n" CHAT(400, "30ms")) == 1);
	CU_ASSERT(records[0].error == known_error_find("prompt_too_long"));
	CU_ASSERT(isnan(records[0].prompt_tokens));
	CU_ASSERT(records[0].sent_tokens == 6395);
	CU_ASSERT(records[0].kept_tokens == 4096);
	CU_ASSERT_FALSE(records[0].has_server_error);
}

static void
early_cancellation(void)
{
	CU_ASSERT(parse(MESSAGE("ERROR", "server.go", "\"post predict\" "
	    "error=\"Post \\\"http://x\\\": context canceled\"")
	    CHAT(500, "1s")) == 1);
	CU_ASSERT(records[0].result == REPORT_CANCELLED);
	/* The task of the request ahead of it goes on. */
	CU_ASSERT(parse(LAUNCH(1) MESSAGE("INFO", "llama_server.go",
	    "\"aborting completion request\"") CHAT(500, "1s")) == 1);
	CU_ASSERT(records[0].result == REPORT_CANCELLED);
	CU_ASSERT(chain.records.running_count == 1);
}

/*
 * The runner of a failed load is slow to exit.  The second client waits behind
 * it, and gives up much later.
 */
static void
old_error_fails_no_request(void)
{
	begin(LOG_FRAMING_FILE);
	add(0, LOAD MESSAGE("INFO", "sched.go", "\"Load failed\" error=x"));
	add(8000, CHAT(500, "8.1s"));
	add(7000, CHAT(500, "15.1s"));
	CU_ASSERT(finish() == 2 && records[0].result == REPORT_FAILED);
	CU_ASSERT(records[1].result == REPORT_UNKNOWN);
}

/* The second task is never launched, and the third only after its request. */
static void
cancelled_in_the_runner(void)
{
	double read = 0;

	begin(LOG_FRAMING_FILE);
	add(0, LAUNCH(9) PROMPT(9, 3001) CHAT(500, "100ms"));
	add(400, CHAT(500, "80ms"));
	add(200, CHAT(500, "80ms"));
	add(400, CANCEL(9) CANCEL(11));
	add(400, RELEASE(9, 1537) LAUNCH(14) PROMPT(14, 3001) CANCEL(14));
	add(200, RELEASE(14, 515));
	CU_ASSERT_FATAL(finish() == 3);
	for (size_t i = 0; i < count; i++)
		CU_ASSERT(!report_is_error(&records[i]));
	for (size_t i = 0; i < count + lone_count; i++)
		read += fmax((i < count ? records[i] :
		    lone_tasks[i - count]).prompt_tokens, 0);
	CU_ASSERT(read == 1537 + 515);
	/* One cancellation explains one request, and no logged error. */
	CU_ASSERT(parse(MESSAGE("INFO", "sched.go", "\"Load failed\" error=x")
	    CHAT(500, "1s") CANCEL(1)) == 1 && records[0].has_server_error);
	CU_ASSERT(records[0].result == REPORT_FAILED);
	CU_ASSERT(parse(CHAT(500, "1s") CHAT(500, "1s") CANCEL(1)) == 2);
	CU_ASSERT(records[1].result == REPORT_UNKNOWN);
	begin(LOG_FRAMING_FILE);
	add(0, CHAT(500, "1s"));
	add(900, "srv send_error: task id = 5, error: invalid\n" CANCEL(5));
	CU_ASSERT(finish() == 1 && records[0].result == REPORT_CLIENT_ERROR);
}

static void
tokens_of_a_stopped_response(void)
{
	CU_ASSERT(parse(LAUNCH(1) PROMPT(1, 7) CHAT(200, "9s") CANCEL(1)
	    RELEASE(1, 106)) == 1 && records[0].result == REPORT_STOPPED);
	CU_ASSERT(records[0].prompt_tokens == 7);
	CU_ASSERT(records[0].output_tokens == 100);
	/* A slow runner is still busy with a batch of the prompt. */
	CU_ASSERT(parse(LAUNCH(1) PROMPT(1, 3001) CHAT(500, "9s")
	    CANCEL(1)) == 1 && records[0].result == REPORT_CANCELLED);
	CU_ASSERT(isnan(records[0].prompt_tokens));
}

/* Ollama 0.33 has logged each of these for an editor that had left. */
static void
cancelled_with_status_200(void)
{
	/* The runner writes the last token before it notices. */
	CU_ASSERT(parse(LAUNCH(1) CHAT(200, "27ms") CANCEL(1)
	    FINISH(1, 14, 4)) == 1 && records[0].result == REPORT_STOPPED);
	CU_ASSERT(records[0].output_tokens == 4 && !records[0].is_estimated);
	/* The second request never reaches the runner. */
	CU_ASSERT(parse(LAUNCH(1) FINISH(1, 2, 4) CHAT(200, "9ms")
	    CHAT(200, "4ms")) == 2 && records[1].result == REPORT_UNKNOWN);
}

static void
cancelled_within_the_prompt(void)
{
	CU_ASSERT(parse(LAUNCH(1) PROMPT(1, 3001) LAUNCH(2) FINISH(2, 9, 5)
	    CHAT(200, "30ms") CHAT(500, "40ms") CANCEL(1)
	    RELEASE(1, 1024)) == 2);
	CU_ASSERT(records[0].result == REPORT_SERVED);
	CU_ASSERT(records[1].result == REPORT_CANCELLED);
	/* After the whole prompt, the first token may have been sent. */
	CU_ASSERT(parse(LAUNCH(1) PROMPT(1, 3001) LAUNCH(2) FINISH(2, 9, 5)
	    CHAT(200, "30ms") CHAT(500, "40ms") CANCEL(1)
	    RELEASE(1, 3001)) == 2 && records[0].result == REPORT_UNKNOWN);
}

#define DEAD	MESSAGE("WARN", "server.go",				\
	"\"llama-server process no longer running\"")

static void
evicted_runner(void)
{
	/* A kill before another model's load looks the same. */
	CU_ASSERT(parse(LOAD LOADED(1) ALONE LAUNCH(0) CHAT(200, "1s") LOAD
	    LOADED(1) ALONE) == 1);
	CU_ASSERT(records[0].result == REPORT_UNKNOWN);
	CU_ASSERT(parse(LAUNCH(0) SLOT(0, "eval time = 9.00 ms / 5 tokens")
	    CHAT(200, "1s")) == 1 && records[0].result == REPORT_SERVED);
	CU_ASSERT(records[0].output_tokens == 5);
	CU_ASSERT(parse(LOAD LOADED(1) ALONE LAUNCH(0) CHAT(200, "1s") DEAD
	    LOAD) == 1);
	CU_ASSERT(records[0].result == REPORT_FAILED);
	CU_ASSERT_PTR_NOT_NULL_FATAL(records[0].error);
	CU_ASSERT_STRING_EQUAL(records[0].error->name, "runner_exited");
}

#define TIMES(task, ms, tokens)						\
	SLOT(task, "prompt eval time = 1.00 ms / 7 tokens")		\
	SLOT(task, "       eval time = " #ms " ms / " #tokens " tokens") \
	SLOT(task, "      total time = " #ms " ms / 99 tokens")

/* The runner of a model with several files has no blob in its path. */
#define SPLIT_LOAD MESSAGE("INFO", "llama_server.go",			\
	"\"starting llama-server\" cmd=\"x --model /blobs/.split/1.gguf\"") \
	MESSAGE("INFO", "x.go", "\"template selection\" model=b:latest x=y")

/* The first task of each runner has the number 0. */
static void
quick_swap(void)
{
	begin(LOG_FRAMING_FILE);
	add(0, LOAD);
	add(250, LOADED(0.25) ALONE LAUNCH(0));
	add(100, CHAT(200, "360ms") SPLIT_LOAD);
	add(1250, LOADED(1.25) ALONE LAUNCH(0));
	add(1000, TIMES(0, 990, 60) RELEASE(0, 66) CHAT(200, "2.3s"));
	CU_ASSERT_FATAL(finish() == 2);
	CU_ASSERT(records[0].result == REPORT_UNKNOWN);
	CU_ASSERT(isnan(records[0].output_tokens));
	CU_ASSERT_STRING_EQUAL(records[0].model, "a:latest");
	CU_ASSERT(records[1].output_tokens == 60 && !records[1].is_estimated);
	CU_ASSERT_STRING_EQUAL(records[1].model, "b:latest");
	/* A preload is not counted. */
	add(3000, LOAD);
	add(900, LOADED(0.90) ALONE CHAT(200, "950ms"));
	CU_ASSERT(finish() == 2);
	/* But before a swap, it may be a request whose task is lost. */
	add(0, CHAT(200, "90ms") SPLIT_LOAD);
	CU_ASSERT(finish() == 3 && records[2].result == REPORT_UNKNOWN);
}

static void
short_request_without_release(void)
{
	CU_ASSERT(parse(LAUNCH(7) TIMES(7, 15, 12) CHAT(200, "55ms")) == 1);
	CU_ASSERT(records[0].result == REPORT_SERVED);
	CU_ASSERT(records[0].output_tokens == 12);
	/* The first request only unloads a model. */
	CU_ASSERT(parse(LAUNCH(7) CHAT(200, "2ms") TIMES(7, 15, 12)
	    CHAT(200, "55ms")) == 1 && records[0].duration_ms == 55);
}

/* An editor cuts a stream, and then unloads its model. */
static void
unload_after_a_cut_stream(void)
{
	begin(LOG_FRAMING_FILE);
	add(0, LAUNCH(7));
	add(500, CHAT(200, "510ms") CANCEL(7) RELEASE(7, 40));
	add(100, CHAT(200, "700µs") SPLIT_LOAD);
	CU_ASSERT(finish() == 1 && records[0].result == REPORT_STOPPED);
}

/* Return the result of a stream whose task fell silent 1 s before a line. */
static enum report_outcome
explain_silence(const char *lines)
{
	begin(LOG_FRAMING_FILE);
	add(0, LOAD LOADED(1) ALONE);
	add(9000, LAUNCH(0) CHAT(200, "1s"));
	add(1000, lines);
	CU_ASSERT(finish() == 1 && chain.records.running_count == 0);
	return records[0].result;
}

/* With keep_alive 0, Ollama stops the runner as soon as the response ends. */
static void
silent_task(void)
{
	CU_ASSERT(explain_silence("\n") == REPORT_UNKNOWN);
	CU_ASSERT(explain_silence(LOAD) == REPORT_UNKNOWN);
	CU_ASSERT(explain_silence(CANCEL(0)) == REPORT_STOPPED);
	CU_ASSERT(explain_silence(DEAD LOAD) == REPORT_FAILED);
	CU_ASSERT(records[0].has_server_error);
}

static void
unexplained_status(void)
{
	CU_ASSERT(parse(CHAT(502, "1s")) == 1);
	CU_ASSERT(records[0].result == REPORT_UNKNOWN);
	CU_ASSERT(parse(CHAT(500, "1s") CHAT(503, "1s")) == 2);
	CU_ASSERT(records[0].result == REPORT_UNKNOWN);
	CU_ASSERT_FALSE(report_is_error(&records[0]));
	CU_ASSERT(records[1].result == REPORT_FAILED);
	CU_ASSERT(parse(LAUNCH(1) "srv send_error: task id = 1, error: odd\n"
	    CHAT(500, "1s")) == 1 && records[0].result == REPORT_FAILED);
}

static void
killed_server(void)
{
	static const char log[] = LAUNCH(1) PROMPT(1, 7);

	begin(LOG_FRAMING_FILE);
	add(0, log);
	/* The next follower must see the task too. */
	CU_ASSERT(finish() == 0 && tracker.status.position.offset == 0);
	log_tracker_advance(&tracker, INT64_MAX);
	CU_ASSERT(tracker.status.position.offset == 0);
	add(9000, LISTENING LISTENING);
	CU_ASSERT(finish() == 1 && records[0].result == REPORT_FAILED);
	CU_ASSERT(parse(LAUNCH(1) CANCEL(1) LAUNCH(2) FINISH(2, 9, 5)) == 0);
	add(0, LISTENING);
	CU_ASSERT(finish() == 0);
	/* The runner has outlived the server. */
	begin(LOG_FRAMING_FILE);
	add(0, log);
	add(900, CANCEL(1) RELEASE(1, 50));
	chain.status.state = DROVER_BACKEND_STATE_DOWN;
	CU_ASSERT(finish() == 1 && records[0].result == REPORT_FAILED);
	/* With keep_alive 0, a short response can lose its task's end. */
	CU_ASSERT(parse(LAUNCH(1) CHAT(200, "90ms")) == 1);
	add(0, LISTENING);
	CU_ASSERT(finish() == 1 && records[0].result == REPORT_UNKNOWN);
	/* This task had ended long before the server did. */
	begin(LOG_FRAMING_FILE);
	add(0, log);
	add(60000, ACCESS(200, "1ms", "/api/show") LISTENING);
	CU_ASSERT(finish() == 0);
}

static void
text_of_clients(void)
{
	CU_ASSERT(parse(MESSAGE("DEBUG", "server.go", "\"Load failed\"")
	    MESSAGE("ERROR", "routes.go", "\"chat prompt error\" "
	    "error=\"CUDA error: out of memory\"")
	    ACCESS(404, "1s", "/CUDA error: out of memory")
	    MESSAGE("DEBUG", "routes.go", "\"x\" prompt=" CHAT(200, "1s"))
	    "[GIN] 2027/01/01 - 10:00:00 |\033[97;41m 500 \033[0m| 1s | secret "
	    "|\033[97;46m POST    \033[0m \"/api/chat?secret\"\r\n") == 1);
	CU_ASSERT_FALSE(records[0].has_server_error);
	CU_ASSERT_STRING_EQUAL(records[0].client, "");
	CU_ASSERT_STRING_EQUAL(records[0].path, "/api/chat");
}

static void
debug_line_about_task(void)
{
	begin_server(DROVER_BACKEND_KIND_LLAMA_SERVER, LOG_FRAMING_FILE,
	    CHAIN_START_MS);
	add(0, LAUNCH(7) "srv  send: task id = 7 pushed to result queue\n"
	    FINISH(7, 10.00, 3));
	CU_ASSERT(finish() == 1 && records[0].result == REPORT_SERVED);
}

#define TERMINATED(error) MESSAGE("ERROR", "llama_server.go",		\
	"\"llama-server terminated\" error=\"" error "\"")
#define KILLED(status)	MESSAGE("WARN", "llama_server.go",		\
	"\"llama-server process no longer running\" sys=" #status)

static struct log_crash
find_crash(const char *text)
{
	struct log_status status;
	json_t *object;

	(void)parse(text);
	object = log_wire_pack_status(&tracker.status);
	CU_ASSERT(log_wire_read_status(&status, object));
	json_decref(object);
	return status.crash;
}

static void
crashed_runner(void)
{
	struct log_crash crash = find_crash(LOAD LOADED(1)
	    "CUDA error: out of memory\n" TERMINATED("signal: aborted")
	    KILLED(134));

	CU_ASSERT(crash.ns != 0 && crash.signal == 6 && crash.error != NULL);
	crash = find_crash("CUDA error: out of memory\n" LOAD LOADED(1)
	    KILLED(11));
	CU_ASSERT(crash.ns != 0 && crash.signal == 11 && crash.error == NULL);
	CU_ASSERT(find_crash(TERMINATED("signal: killed")).ns == 0);
	CU_ASSERT(find_crash(LOAD TERMINATED("exit status 1")
	    KILLED(6)).ns == 0);
}

/* The reason can precede or follow the crash, and the exit can be late. */
static void
reason_around_crash(void)
{
	static const char *const reasons[] = {
		("terminate called after throwing an instance of 'vk::Error'\n"
		    "  what():  vk::Queue::submit: ErrorDeviceLost\n"),
		"Memory access fault by GPU node-1 on address 0x7f00.\n",
		"HW Exception by GPU node-1 reason :GPU Hang\n",
		"level_zero backend: 20 (UR_RESULT_ERROR_DEVICE_LOST)\n",
		"CUDA error: an illegal memory access was encountered\n" };

	for (size_t i = 0; i < 2 * ARRAY_SIZE(reasons); i++) {
		(void)parse(LOAD LOADED(1));
		add(1000, reasons[i / 2]);
		add(20000, i % 2 == 0 ? KILLED(134) :
		    TERMINATED("signal: aborted"));
		(void)finish();
		CU_ASSERT(known_error_is_of_gpu(tracker.status.crash.error));
		add(1000, LOAD LOADED(1) TERMINATED("signal: aborted"));
		(void)finish();
		CU_ASSERT_PTR_NULL(tracker.status.crash.error);
	}
	(void)parse(LOAD LOADED(1));
	add(1000, reasons[3]);
	add(20000, KILLED(9));
	(void)finish();
	CU_ASSERT_PTR_NULL(tracker.status.crash.error);
}

static const struct suite_test tests[] = {
	{ "a crash's reason is in the lines around it", reason_around_crash },
	{ "a debug line does not fail its task", debug_line_about_task },
	{ "only direct inference counts", only_direct_inference },
	{ "lines can arrive in another order", swapped_lines },
	{ "requests that end together keep only common facts",
	    requests_that_end_together },
	{ "the inputs of embeddings are summed", inputs_of_embeddings },
	{ "an error after a complete task is a failure", rejected_answer },
	{ "one output can be over a second late", late_output },
	{ "a canary claims no earlier task", canary_after_rejected_answer },
	{ "a group of complete tasks proves it too", rejected_answer_in_group },
	{ "a cancelled embedding has status 400", cancelled_embedding },
	{ "a crash fails a stream with status 200", crashed_stream },
	{ "an invalid tool call fails only its request", invalid_tool_call },
	{ "a preload does not fail another model's task", preload_beside_task },
	{ "a cloud request is not the runner's", request_without_runner },
	{ "neighbours decide the wait", neighbouring_requests },
	{ "an oversized prompt keeps its reason", oversized_prompt },
	{ "a cancellation with status 500 is no failure", early_cancellation },
	{ "an old error fails no request", old_error_fails_no_request },
	{ "nor is one that only the runner logs", cancelled_in_the_runner },
	{ "a stopped response has its tokens", tokens_of_a_stopped_response },
	{ "a cancelled request is not served", cancelled_with_status_200 },
	{ "an unread prompt has no status 200", cancelled_within_the_prompt },
	{ "an evicted runner has not died", evicted_runner },
	{ "its task and its request stay apart from the next", quick_swap },
	{ "a short request needs no release", short_request_without_release },
	{ "an unload is no part of a cut stream", unload_after_a_cut_stream },
	{ "a crash has its signal and its error", crashed_runner },
	{ "a silent task fails only with a dead runner", silent_task },
	{ "an unexplained 500 is unknown", unexplained_status },
	{ "the server's death fails its running tasks", killed_server },
	{ "a client's text is neither kept nor believed", text_of_clients },
};

SUITE_MAIN("server-log-rules", tests)
