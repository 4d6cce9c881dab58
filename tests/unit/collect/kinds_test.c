/* vLLM, SGLang and others with OpenAI's API: what they are known by, and what
   they count, in the words of their versions. */
#include <errno.h>
#include <math.h>
#include <string.h>

#include "../loop_clock.h"
#include "../suite.h"
#include "collect/backend_openai.h"
#include "loop_await.h"
#include "mock_server.h"

#define VLLM_MODELS	"{\"object\":\"list\",\"data\":[{\"id\":" \
	"\"/srv/llama\",\"object\":\"model\",\"created\":1,\"owned_by\":" \
	"\"vllm\",\"root\":\"/srv/llama\",\"parent\":null," \
	"\"max_model_len\":8192}]}"
#define SGLANG_MODELS	"{\"object\":\"list\",\"data\":[{\"id\":" \
	"\"qwen\",\"object\":\"model\",\"owned_by\":\"sglang\"," \
	"\"max_model_len\":4096}]}"
#define OTHER_MODELS	"{\"data\":[{\"id\":\"phi\",\"owned_by\":\"me\"}]}"
#define VLLM_METRICS							\
	"# HELP vllm:num_requests_running Number of requests\n"		\
	"vllm:num_requests_running{engine=\"0\",model_name=\"a\"} 3.0\n" \
	"vllm:num_requests_running{engine=\"1\",model_name=\"a\"} 1.0\n" \
	"vllm:num_requests_waiting{engine=\"0\",model_name=\"a\"} 2.0\n" \
	"vllm:num_requests_waiting_by_reason{reason=\"capacity\"} 2.0\n" \
	"vllm:num_preemptions_total{engine=\"0\"} 5.0\n"		\
	"vllm:num_preemptions_created{engine=\"0\"} 1.7e+09\n"		\
	"vllm:prompt_tokens_total{engine=\"0\"} 700.0\n"		\
	"vllm:generation_tokens_total{engine=\"0\"} 900.0\n"		\
	"vllm:request_success_total{finished_reason=\"stop\"} 6.0\n"	\
	"vllm:request_success_total{finished_reason=\"length\"} 4.0\n"

struct bench {
	uv_loop_t		loop;
	struct mock_server	*mock;
	struct backend_watch	*watch;
	struct backend_status	status;
};

static void
bench_open(struct bench *bench)
{
	memset(bench, 0, sizeof(*bench));
	uv_loop_init(&bench->loop);
	bench->mock = mock_open(&bench->loop, "127.0.0.1", 0);
}

static void
bench_watch(struct bench *bench, bool looked_for)
{
	const struct backend_options options = { .name = "tested",
		.url = mock_url(bench->mock), .looked_for = looked_for,
		.interval_ms = 10, .timeout_ms = 5000 };

	CU_ASSERT_EQUAL_FATAL(backend_watch_start(&bench->watch,
	    &bench->loop, &options), 0);
}

static void
bench_close(struct bench *bench)
{
	backend_watch_stop(bench->watch);
	mock_close(bench->mock);
	uv_run(&bench->loop, UV_RUN_DEFAULT);
	CU_ASSERT_EQUAL(uv_loop_close(&bench->loop), 0);
}

static const struct backend_status *
status(struct bench *bench)
{
	backend_watch_status(bench->watch, &bench->status);
	return &bench->status;
}

#define VALUE(bench, metric)						\
	(status(bench)->value[BACKEND_METRIC_##metric])

static void
script_vllm(struct bench *bench, const char *usage)
{
	char metrics[2048];

	snprintf(metrics, sizeof(metrics), "%s%s", VLLM_METRICS, usage);
	mock_json(bench->mock, "/health", 200, "");
	mock_json(bench->mock, "/version", 200, "{\"version\":\"0.10.2\"}");
	mock_json(bench->mock, "/v1/models", 200, VLLM_MODELS);
	mock_json(bench->mock, "/metrics", 200, metrics);
}

static void
test_a_vllm_is_found_and_read(void)
{
	struct bench bench;

	bench_open(&bench);
	script_vllm(&bench, "vllm:gpu_cache_usage_perc 0.4\n"
	    "vllm:kv_cache_usage_perc{engine=\"0\"} 0.25\n"
	    "vllm:kv_cache_usage_perc{engine=\"1\"} 0.5\n");
	bench_watch(&bench, true);
	AWAIT(&bench.loop, VALUE(&bench, slots_busy) == 4);
	CU_ASSERT_EQUAL(bench.status.state, DROVER_BACKEND_STATE_UP);
	CU_ASSERT_EQUAL(bench.status.kind, DROVER_BACKEND_KIND_VLLM);
	CU_ASSERT_STRING_EQUAL(bench.status.version, "0.10.2");
	CU_ASSERT_STRING_EQUAL(bench.status.message, "");
	CU_ASSERT_EQUAL(VALUE(&bench, requests_deferred), 2);
	CU_ASSERT_EQUAL(VALUE(&bench, kv_used), 50);
	CU_ASSERT_EQUAL(VALUE(&bench, preemptions), 5);
	CU_ASSERT_EQUAL(VALUE(&bench, tokens_total), 900);
	CU_ASSERT_EQUAL(VALUE(&bench, models_loaded), 1);
	CU_ASSERT_EQUAL_FATAL(bench.status.model_count, 1);
	/* By that path it wants to be asked for it. */
	CU_ASSERT_STRING_EQUAL(bench.status.models[0].name, "/srv/llama");
	CU_ASSERT_EQUAL(bench.status.models[0].context_tokens, 8192);
	bench_close(&bench);
}

static void
test_a_vllm_that_sleeps_has_no_model_to_ask(void)
{
	struct bench bench;

	bench_open(&bench);
	script_vllm(&bench, "vllm:engine_sleep_state{sleep_state=\"awake\"} "
	    "0.0\nvllm:engine_sleep_state{sleep_state=\"discard_all\"} 1.0\n");
	bench_watch(&bench, true);
	AWAIT(&bench.loop, VALUE(&bench, models_loaded) == 0);
	CU_ASSERT_EQUAL(bench.status.state, DROVER_BACKEND_STATE_UP);
	CU_ASSERT_EQUAL(bench.status.model_count, 0);
	CU_ASSERT_STRING_EQUAL(bench.status.message,
	    "sleeps, and gets no requests until it is woken");
	script_vllm(&bench, "vllm:engine_sleep_state{sleep_state=\"awake\"} "
	    "1.0\n");
	AWAIT(&bench.loop, VALUE(&bench, models_loaded) == 1);
	CU_ASSERT_EQUAL(bench.status.model_count, 1);
	/* Older ones say it elsewhere, where that was allowed. */
	script_vllm(&bench, "");
	mock_json(bench.mock, "/is_sleeping", 200, "{\"is_sleeping\":true}");
	AWAIT(&bench.loop, VALUE(&bench, models_loaded) == 0);
	bench_close(&bench);
}

static void
test_a_vllm_that_wants_a_key_is_known_all_the_same(void)
{
	struct bench bench;

	bench_open(&bench);
	script_vllm(&bench, "");
	mock_json(bench.mock, "/v1/models", 401,
	    "{\"error\":\"Unauthorized\"}");
	bench_watch(&bench, true);
	AWAIT(&bench.loop, status(&bench)->wants_key);
	CU_ASSERT_EQUAL(bench.status.state, DROVER_BACKEND_STATE_ERROR);
	CU_ASSERT_EQUAL(bench.status.kind, DROVER_BACKEND_KIND_VLLM);
	bench_close(&bench);
}

static void
test_a_sglang_is_found_and_read(void)
{
	struct bench bench;

	bench_open(&bench);
	mock_json(bench.mock, "/v1/models", 200, SGLANG_MODELS);
	mock_json(bench.mock, "/get_server_info", 200, "{\"version\":"
	    "\"0.4.6\",\"max_running_requests\":null,\"internal_states\":["
	    "{\"effective_max_running_requests_per_dp\":16},"
	    "{\"effective_max_running_requests_per_dp\":16}]}");
	mock_json(bench.mock, "/metrics", 200,
	    "sglang:num_running_reqs{tp_rank=\"0\",priority=\"\"} 2.0\n"
	    "sglang:num_running_reqs{tp_rank=\"0\",priority=\"1\"} 2.0\n"
	    "sglang_num_queue_reqs{tp_rank=\"0\"} 7.0\n"
	    "sglang:token_usage{tp_rank=\"0\"} 0.75\n"
	    "sglang:num_retracted_requests_total 3.0\n"
	    "sglang:generation_tokens_total 50.0\n"
	    "sglang:prompt_tokens_total 20.0\n");
	bench_watch(&bench, true);
	AWAIT(&bench.loop, VALUE(&bench, requests_deferred) == 7);
	CU_ASSERT_EQUAL(bench.status.kind, DROVER_BACKEND_KIND_SGLANG);
	CU_ASSERT_STRING_EQUAL(bench.status.version, "0.4.6");
	CU_ASSERT_EQUAL(VALUE(&bench, slots_busy), 2);
	CU_ASSERT_EQUAL(VALUE(&bench, slots_total), 32);
	CU_ASSERT_EQUAL(VALUE(&bench, kv_used), 75);
	CU_ASSERT_EQUAL(VALUE(&bench, preemptions), 3);
	CU_ASSERT_EQUAL(VALUE(&bench, tokens_total), 50);
	/* It would make a token each time. */
	CU_ASSERT_EQUAL(mock_asked(bench.mock, "/health"), 0);
	bench_close(&bench);
}

static void
test_another_server_is_taken_where_somebody_lists_it(void)
{
	struct bench bench;

	bench_open(&bench);
	mock_json(bench.mock, "/v1/models", 200, OTHER_MODELS);
	bench_watch(&bench, false);
	AWAIT(&bench.loop, VALUE(&bench, models_loaded) == 1);
	CU_ASSERT_EQUAL(bench.status.kind, DROVER_BACKEND_KIND_OPENAI);
	CU_ASSERT_EQUAL(bench.status.state, DROVER_BACKEND_STATE_UP);
	CU_ASSERT_STRING_EQUAL(bench.status.models[0].name, "phi");
	CU_ASSERT_TRUE(isnan(VALUE(&bench, slots_busy)));
	bench_close(&bench);

	/* Looked for, it may be anything. */
	bench_open(&bench);
	mock_json(bench.mock, "/v1/models", 200, OTHER_MODELS);
	bench_watch(&bench, true);
	AWAIT(&bench.loop, status(&bench)->state ==
	    DROVER_BACKEND_STATE_ERROR);
	CU_ASSERT_EQUAL(bench.status.kind, DROVER_BACKEND_KIND_UNKNOWN);
	bench_close(&bench);
}

/* Other nodes would be told that it has none. */
static void
test_one_is_up_before_its_models_are_known(void)
{
	struct bench bench;

	bench_open(&bench);
	mock_json(bench.mock, "/api/version", 200, "{\"version\":\"0.9.6\"}");
	mock_json(bench.mock, "/api/ps", 200, "{\"models\":[]}");
	mock_script(bench.mock, "/api/tags", MOCK_SILENT, "", 0);
	bench_watch(&bench, false);
	AWAIT(&bench.loop, status(&bench)->state == DROVER_BACKEND_STATE_UP);
	CU_ASSERT_TRUE(bench.status.first_round);
	AWAIT(&bench.loop, !status(&bench)->first_round);
	CU_ASSERT_EQUAL(bench.status.state, DROVER_BACKEND_STATE_UP);
	bench_close(&bench);
}

static const struct suite_test tests[] = {
	{ "a vLLM is found and read", test_a_vllm_is_found_and_read },
	{ "a vLLM that sleeps has no model to ask",
	    test_a_vllm_that_sleeps_has_no_model_to_ask },
	{ "a vLLM that wants a key is known all the same",
	    test_a_vllm_that_wants_a_key_is_known_all_the_same },
	{ "a SGLang is found and read", test_a_sglang_is_found_and_read },
	{ "another server is taken where somebody lists it",
	    test_another_server_is_taken_where_somebody_lists_it },
	{ "one is up before its models are known",
	    test_one_is_up_before_its_models_are_known },
};

SUITE_MAIN("kinds of backends", tests)
