/* Test that a backend's status stays valid and current while it is polled. */
#include <stdio.h>
#include <string.h>

#include "../loop_clock.h"
#include "../suite.h"
#include "collect/backend.h"
#include "collect/backend_watch.h"
#include "loop_await.h"
#include "mock_server.h"

static size_t
count_models(struct backend_watch *watch, struct backend_status *status)
{
	backend_watch_status(watch, status);
	return status->model_count;
}

static void
test_status_keeps_its_models(void)
{
	struct backend_options options = { .name = "tested", .interval_ms = 10,
		.timeout_ms = 5000, .kind = DROVER_BACKEND_KIND_OLLAMA };
	struct backend_status status;
	struct backend_watch *watch;
	struct mock_server *mock;
	uv_loop_t loop;
	size_t asked;

	uv_loop_init(&loop);
	mock = mock_open(&loop, "127.0.0.1", 0);
	options.url = mock_url(mock);
	mock_json(mock, "/api/version", 200, "{\"version\":\"0.9.6\"}");
	mock_json(mock, "/api/ps", 200, "{\"models\":[{\"name\":\"a\"}]}");
	CU_ASSERT_EQUAL_FATAL(backend_watch_start(&watch, &loop, &options), 0);
	AWAIT(&loop, count_models(watch, &status) == 1);
	mock_json(mock, "/api/ps", 200, "{\"models\":[{\"name\":\"b\"}]}");
	asked = mock_asked(mock, "/api/ps");
	AWAIT(&loop, mock_asked(mock, "/api/ps") > asked + 3);
	CU_ASSERT_STRING_EQUAL(status.models[0].name, "a");
	backend_watch_stop(watch);
	mock_close(mock);
	uv_run(&loop, UV_RUN_DEFAULT);
	CU_ASSERT_EQUAL(uv_loop_close(&loop), 0);
}

/* Start polling a server on another host that gets no routed requests. */
static struct backend_watch *
watch_idle(uv_loop_t *loop, struct mock_server *mock,
    enum drover_backend_kind kind)
{
	struct backend_options options = { .name = "tested", .interval_ms = 10,
		.url = mock_url(mock), .timeout_ms = 600000, .kind = kind };
	struct backend_watch *watch;

	CU_ASSERT_EQUAL_FATAL(backend_watch_start(&watch, loop, &options), 0);
	backend_watch_use(watch, BACKEND_RESTS_PERHAPS);
	return watch;
}

static void
skip_to_next_poll(void)
{
	loop_clock_now_ns += BACKEND_REST_MS * INT64_C(1000000);
}

static bool
lists_only(struct backend_watch *watch, const char *model)
{
	struct backend_status status;

	return count_models(watch, &status) == 1 &&
	    strcmp(status.models[0].name, model) == 0;
}

static bool
has_message(struct backend_watch *watch, struct backend_status *status)
{
	backend_watch_status(watch, status);
	return status->message[0] != '\0';
}

static void
test_idle_server_is_down_at_first_refusal(void)
{
	static const char *const names[] = { "a", "b", "c" };
	struct backend_status status;
	struct backend_watch *watch;
	struct mock_server *mock;
	uv_loop_t loop;
	char body[64];

	uv_loop_init(&loop);
	mock = mock_open(&loop, "127.0.0.1", 0);
	mock_json(mock, "/api/version", 200, "{\"version\":\"0.9.6\"}");
	watch = watch_idle(&loop, mock, DROVER_BACKEND_KIND_OLLAMA);
	for (size_t i = 0; i < 3; i++) {
		snprintf(body, sizeof(body), "{\"models\":[{\"name\":\"%s\"}]}",
		    names[i]);
		mock_json(mock, "/api/ps", 200, body);
		skip_to_next_poll();
		AWAIT(&loop, lists_only(watch, names[i]));
	}
	/* The next poll is for /api/tags, which is optional. */
	mock_close(mock);
	uv_run(&loop, UV_RUN_NOWAIT);
	skip_to_next_poll();
	AWAIT(&loop, has_message(watch, &status));
	CU_ASSERT_EQUAL(status.state, DROVER_BACKEND_STATE_DOWN);
	backend_watch_stop(watch);
	uv_run(&loop, UV_RUN_DEFAULT);
	CU_ASSERT_EQUAL(uv_loop_close(&loop), 0);
}

static bool
has_metric(struct backend_watch *watch, size_t metric, double value)
{
	struct backend_status status;

	backend_watch_status(watch, &status);
	return status.value[metric] == value;
}

static bool
is_connected(const struct backend_watch *watch)
{
	struct client_count count;

	backend_watch_clients(watch, &count);
	return count.own[0] != -1;
}

/* Start a round for a server in use, and wait until it lists another model. */
static void
poll_busy(uv_loop_t *loop, struct mock_server *mock,
    struct backend_watch *watch, const char *model)
{
	char body[64];

	snprintf(body, sizeof(body), "{\"models\":[{\"name\":\"%s\"}]}", model);
	mock_json(mock, "/api/ps", 200, body);
	loop_clock_now_ns += LOOP_CLOCK_SECOND_NS;
	uv_update_time(loop);
	backend_watch_use(watch, BACKEND_USED);
	AWAIT(loop, lists_only(watch, model));
}

static void
test_busy_ollama_gets_one_request_per_round(void)
{
	struct backend_options options = { .name = "tested",
		.interval_ms = 1000, .timeout_ms = 3000,
		.kind = DROVER_BACKEND_KIND_OLLAMA };
	struct backend_watch *watch;
	struct mock_server *mock;
	uv_loop_t loop;

	uv_loop_init(&loop);
	mock = mock_open(&loop, "127.0.0.1", 0);
	options.url = mock_url(mock);
	mock_json(mock, "/api/version", 200, "{\"version\":\"0.9.6\"}");
	mock_json(mock, "/api/tags", 200, "{\"models\":[]}");
	CU_ASSERT_EQUAL_FATAL(backend_watch_start(&watch, &loop, &options), 0);
	poll_busy(&loop, mock, watch, "a");
	poll_busy(&loop, mock, watch, "b");
	poll_busy(&loop, mock, watch, "c");
	CU_ASSERT_EQUAL(mock_asked(mock, "/api/version"), 1);
	CU_ASSERT_TRUE(has_metric(watch, BACKEND_METRIC_probes, 3));

	/* The server may have been upgraded if its connection has closed. */
	mock_drop(mock);
	AWAIT(&loop, !is_connected(watch));
	poll_busy(&loop, mock, watch, "d");
	CU_ASSERT_EQUAL(mock_asked(mock, "/api/version"), 2);

	mock_script(mock, "/api/ps", MOCK_SILENT, "", 0);
	loop_clock_now_ns += LOOP_CLOCK_SECOND_NS;
	uv_update_time(&loop);
	backend_watch_use(watch, BACKEND_USED);
	AWAIT(&loop, mock_asked(mock, "/api/ps") == 5);
	loop_clock_now_ns += 3 * LOOP_CLOCK_SECOND_NS;
	AWAIT(&loop, has_metric(watch, BACKEND_METRIC_probe_failures, 1));
	backend_watch_stop(watch);
	mock_close(mock);
	uv_run(&loop, UV_RUN_DEFAULT);
	CU_ASSERT_EQUAL(uv_loop_close(&loop), 0);
}

/* Report a use after a second, and return whether that has started a round. */
static bool
is_polled_for(uv_loop_t *loop, struct backend_watch *watch,
    enum backend_use use)
{
	bool is_polled;

	loop_clock_now_ns += LOOP_CLOCK_SECOND_NS;
	uv_update_time(loop);
	backend_watch_use(watch, use);
	is_polled = watch->round.endpoint != NULL;
	/* The timer must not make up for a poll that was left out. */
	uv_run(loop, UV_RUN_NOWAIT);
	CU_ASSERT_TRUE(is_polled || watch->round.endpoint == NULL);
	AWAIT(loop, watch->round.endpoint == NULL);
	return is_polled;
}

static void
test_sending_ollama_is_polled_rarely(void)
{
	struct backend_options options = { .name = "tested",
		.interval_ms = 1000, .timeout_ms = 3000,
		.kind = DROVER_BACKEND_KIND_OLLAMA };
	struct backend_watch *watch;
	struct mock_server *mock;
	uv_loop_t loop;
	int polls = 0;

	uv_loop_init(&loop);
	mock = mock_open(&loop, "127.0.0.1", 0);
	options.url = mock_url(mock);
	mock_json(mock, "/api/version", 200, "{\"version\":\"0.9.6\"}");
	mock_json(mock, "/api/tags", 200, "{\"models\":[]}");
	CU_ASSERT_EQUAL_FATAL(backend_watch_start(&watch, &loop, &options), 0);
	poll_busy(&loop, mock, watch, "a");
	CU_ASSERT_TRUE(is_polled_for(&loop, watch, BACKEND_SENDS));
	for (int i = 0; i < 20; i++)
		polls += is_polled_for(&loop, watch, BACKEND_SENDS);
	CU_ASSERT_TRUE(polls >= 2 && polls <= 3);

	backend_watch_refresh(watch, NULL);
	CU_ASSERT_TRUE(is_polled_for(&loop, watch, BACKEND_SENDS));
	CU_ASSERT_FALSE(is_polled_for(&loop, watch, BACKEND_SENDS));

	/* A client that waits may need another model, or meet a hung server. */
	CU_ASSERT_TRUE(is_polled_for(&loop, watch, BACKEND_USED));
	CU_ASSERT_TRUE(is_polled_for(&loop, watch, BACKEND_SENDS));
	CU_ASSERT_FALSE(is_polled_for(&loop, watch, BACKEND_SENDS));
	CU_ASSERT_TRUE(is_polled_for(&loop, watch, BACKEND_RESTS));
	CU_ASSERT_EQUAL(mock_asked(mock, "/api/version"), 2);

	/* If no poll was skipped, none is needed at the end. */
	CU_ASSERT_TRUE(is_polled_for(&loop, watch, BACKEND_SENDS));
	CU_ASSERT_FALSE(is_polled_for(&loop, watch, BACKEND_RESTS));
	backend_watch_stop(watch);
	mock_close(mock);
	uv_run(&loop, UV_RUN_DEFAULT);
	CU_ASSERT_EQUAL(uv_loop_close(&loop), 0);
}

/* The polls of a llama-server show the progress of its requests. */
static void
test_sending_llama_server_keeps_its_interval(void)
{
	struct backend_options options = { .name = "tested",
		.interval_ms = 1000, .timeout_ms = 3000,
		.kind = DROVER_BACKEND_KIND_LLAMA_SERVER };
	struct backend_watch *watch;
	struct mock_server *mock;
	uv_loop_t loop;

	uv_loop_init(&loop);
	mock = mock_open(&loop, "127.0.0.1", 0);
	options.url = mock_url(mock);
	mock_json(mock, "/health", 200, "{\"status\":\"ok\"}");
	mock_json(mock, "/props", 200, "{\"total_slots\":1}");
	mock_json(mock, "/v1/models", 200, "{\"data\":[{\"id\":\"a\"}]}");
	CU_ASSERT_EQUAL_FATAL(backend_watch_start(&watch, &loop, &options), 0);
	AWAIT(&loop, lists_only(watch, "a") && watch->round.endpoint == NULL);
	for (int i = 0; i < 5; i++)
		CU_ASSERT_TRUE(is_polled_for(&loop, watch, BACKEND_SENDS));
	backend_watch_stop(watch);
	mock_close(mock);
	uv_run(&loop, UV_RUN_DEFAULT);
	CU_ASSERT_EQUAL(uv_loop_close(&loop), 0);
}

static void
test_swap_at_the_end_of_a_use_is_followed(void)
{
	struct backend_options options = { .name = "tested",
		.interval_ms = 1000, .timeout_ms = 3000,
		.kind = DROVER_BACKEND_KIND_OLLAMA };
	struct backend_status status;
	struct backend_watch *watch;
	struct mock_server *mock;
	uv_loop_t loop;
	uint64_t ended_ms;

	uv_loop_init(&loop);
	mock = mock_open(&loop, "127.0.0.1", 0);
	options.url = mock_url(mock);
	mock_json(mock, "/api/version", 200, "{\"version\":\"0.9.6\"}");
	mock_json(mock, "/api/tags", 200, "{\"models\":[]}");
	CU_ASSERT_EQUAL_FATAL(backend_watch_start(&watch, &loop, &options), 0);
	poll_busy(&loop, mock, watch, "a");
	poll_busy(&loop, mock, watch, "b");
	mock_json(mock, "/api/ps", 200, "{\"models\":[]}");
	loop_clock_now_ns += LOOP_CLOCK_SECOND_NS;
	uv_update_time(&loop);
	backend_watch_use(watch, BACKEND_USED);
	AWAIT(&loop, count_models(watch, &status) == 0);

	mock_json(mock, "/api/ps", 200, "{\"models\":[{\"name\":\"c\"}]}");
	backend_watch_use(watch, BACKEND_RESTS);
	ended_ms = uv_now(&loop);
	AWAIT(&loop, lists_only(watch, "c"));
	/* This is the loop's clock, which does not count stalls. */
	CU_ASSERT(uv_now(&loop) - ended_ms < BACKEND_REST_MS / 2);

	/* A new runner causes a poll before its request is reported. */
	backend_watch_use(watch, BACKEND_RESTS);
	mock_json(mock, "/api/ps", 200, "{\"models\":[]}");
	backend_watch_refresh(watch, NULL);
	AWAIT(&loop, count_models(watch, &status) == 0);
	backend_watch_use(watch, BACKEND_RESTS);
	mock_json(mock, "/api/ps", 200, "{\"models\":[{\"name\":\"d\"}]}");
	backend_watch_use(watch, BACKEND_USED);
	backend_watch_use(watch, BACKEND_RESTS);
	ended_ms = uv_now(&loop);
	AWAIT(&loop, lists_only(watch, "d"));
	CU_ASSERT(uv_now(&loop) - ended_ms < BACKEND_REST_MS / 2);
	backend_watch_stop(watch);
	mock_close(mock);
	uv_run(&loop, UV_RUN_DEFAULT);
	CU_ASSERT_EQUAL(uv_loop_close(&loop), 0);
}

static size_t
count_llama_polls(const struct mock_server *mock)
{
	return mock_asked(mock, "/health") + mock_asked(mock, "/props") +
	    mock_asked(mock, "/v1/models");
}

static void
test_idle_llama_server_changes_its_model(void)
{
	struct backend_watch *watch;
	struct mock_server *mock;
	uv_loop_t loop;
	size_t asked;

	uv_loop_init(&loop);
	mock = mock_open(&loop, "127.0.0.1", 0);
	mock_json(mock, "/health", 200, "{\"status\":\"ok\"}");
	mock_json(mock, "/props", 200, "{\"total_slots\":1}");
	mock_json(mock, "/v1/models", 200, "{\"data\":[{\"id\":\"a\"}]}");
	watch = watch_idle(&loop, mock, DROVER_BACKEND_KIND_LLAMA_SERVER);
	AWAIT(&loop, lists_only(watch, "a"));
	/* The server is restarted between two polls. */
	mock_json(mock, "/v1/models", 200, "{\"data\":[{\"id\":\"b\"}]}");
	for (int i = 0; i < 6; i++) {
		asked = count_llama_polls(mock);
		skip_to_next_poll();
		AWAIT(&loop, count_llama_polls(mock) > asked);
	}
	CU_ASSERT_TRUE(lists_only(watch, "b"));
	backend_watch_stop(watch);
	mock_close(mock);
	uv_run(&loop, UV_RUN_DEFAULT);
	CU_ASSERT_EQUAL(uv_loop_close(&loop), 0);
}

static void
test_sleep_is_noticed_at_the_next_poll(void)
{
	struct backend_status status;
	struct backend_watch *watch;
	struct mock_server *mock;
	uv_loop_t loop;
	size_t asked;

	uv_loop_init(&loop);
	mock = mock_open(&loop, "127.0.0.1", 0);
	mock_json(mock, "/health", 200, "{\"status\":\"ok\"}");
	mock_json(mock, "/props", 200, "{\"is_sleeping\":false}");
	mock_json(mock, "/v1/models", 200, "{\"data\":[{\"id\":\"a\"}]}");
	watch = watch_idle(&loop, mock, DROVER_BACKEND_KIND_LLAMA_SERVER);
	AWAIT(&loop, lists_only(watch, "a"));
	mock_json(mock, "/props", 200, "{\"is_sleeping\":true}");
	mock_json(mock, "/v1/models", 200, "{\"data\":[{\"id\":\"b\"}]}");
	asked = count_llama_polls(mock);
	skip_to_next_poll();
	AWAIT(&loop, count_llama_polls(mock) > asked);
	CU_ASSERT_EQUAL(mock_asked(mock, "/props"), 2);
	/* A change of /props also causes the list to be read again. */
	AWAIT(&loop, lists_only(watch, "b"));
	backend_watch_status(watch, &status);
	CU_ASSERT_EQUAL(status.models[0].state, DROVER_MODEL_STATE_STORED);
	backend_watch_stop(watch);
	mock_close(mock);
	uv_run(&loop, UV_RUN_DEFAULT);
	CU_ASSERT_EQUAL(uv_loop_close(&loop), 0);
}

static bool
serves(struct backend_watch *watch, const char *model)
{
	struct backend_status status;

	backend_watch_status(watch, &status);
	return backend_status_serves(&status, model);
}

static bool
has_ended_good_round(struct backend_watch *watch)
{
	struct backend_status status;

	backend_watch_status(watch, &status);
	return status.value[BACKEND_METRIC_probe_time] >= 0;
}

static void
test_idle_server_is_polled_fully_after_late_response(void)
{
	struct backend_watch *watch;
	struct mock_server *mock;
	uv_loop_t loop;

	uv_loop_init(&loop);
	mock = mock_open(&loop, "127.0.0.1", 0);
	mock_json(mock, "/health", 200, "{\"status\":\"ok\"}");
	mock_json(mock, "/props", 200, "{\"total_slots\":1}");
	mock_json(mock, "/v1/models", 200, "{\"data\":[{\"id\":\"a\"}]}");
	watch = watch_idle(&loop, mock, DROVER_BACKEND_KIND_LLAMA_SERVER);
	AWAIT(&loop, serves(watch, "a"));
	mock_script(mock, "/health", MOCK_SILENT, "", 0);
	skip_to_next_poll();
	AWAIT(&loop, mock_asked(mock, "/health") == 2);
	/* The timeout passes, and the state of the models is forgotten. */
	loop_clock_now_ns += 600 * LOOP_CLOCK_SECOND_NS;
	uv_update_time(&loop);
	AWAIT(&loop, !serves(watch, "a"));
	mock_json(mock, "/health", 200, "{\"status\":\"ok\"}");
	/* The late round itself must fetch the models again. */
	AWAIT(&loop, has_ended_good_round(watch));
	CU_ASSERT_TRUE(serves(watch, "a"));
	backend_watch_stop(watch);
	mock_close(mock);
	uv_run(&loop, UV_RUN_DEFAULT);
	CU_ASSERT_EQUAL(uv_loop_close(&loop), 0);
}

static bool
is_described(struct backend_watch *watch, struct backend_status *status)
{
	return count_models(watch, status) == 1 && status->models[0].described;
}

static void
test_failed_details_are_requested_again(void)
{
	struct backend_options options = { .name = "tested", .interval_ms = 10,
		.timeout_ms = 3600000, .kind = DROVER_BACKEND_KIND_OLLAMA,
		.describes = true };
	struct backend_status status;
	struct backend_watch *watch;
	struct mock_server *mock;
	uv_loop_t loop;
	size_t asked;

	uv_loop_init(&loop);
	mock = mock_open(&loop, "127.0.0.1", 0);
	options.url = mock_url(mock);
	mock_json(mock, "/api/version", 200, "{\"version\":\"0.9.6\"}");
	mock_json(mock, "/api/ps", 200,
	    "{\"models\":[{\"name\":\"a\",\"digest\":\"1234567\"}]}");
	mock_json(mock, "/api/show", 500, "{\"error\":\"input/output error\"}");
	CU_ASSERT_EQUAL_FATAL(backend_watch_start(&watch, &loop, &options), 0);
	AWAIT(&loop, is_described(watch, &status));
	/* A guess would differ from the weights of every other replica. */
	CU_ASSERT_STRING_EQUAL(status.models[0].weights, "");
	mock_json(mock, "/api/show", 200,
	    "{\"modelfile\":\"FROM /m/sha256-00000a1ff\"}");
	asked = mock_asked(mock, "/api/ps");
	AWAIT(&loop, mock_asked(mock, "/api/ps") > asked + 3);
	CU_ASSERT_EQUAL(mock_asked(mock, "/api/show"), 1);
	loop_clock_now_ns += 600 * LOOP_CLOCK_SECOND_NS;
	uv_update_time(&loop);
	AWAIT(&loop, is_described(watch, &status) &&
	    strcmp(status.models[0].weights, "00000a1") == 0);
	backend_watch_stop(watch);
	mock_close(mock);
	uv_run(&loop, UV_RUN_DEFAULT);
	CU_ASSERT_EQUAL(uv_loop_close(&loop), 0);
}

/* Until the weights are known, model.mismatch cannot open. */
static void
test_details_are_requested_soon_after_restart(void)
{
	struct backend_options options = { .name = "tested", .interval_ms = 10,
		.timeout_ms = 3600000, .kind = DROVER_BACKEND_KIND_OLLAMA,
		.describes = true };
	struct backend_status status;
	struct backend_watch *watch;
	struct mock_server *mock;
	uv_loop_t loop;
	size_t asked;

	uv_loop_init(&loop);
	mock = mock_open(&loop, "127.0.0.1", 0);
	options.url = mock_url(mock);
	mock_json(mock, "/api/version", 200, "{\"version\":\"0.9.6\"}");
	mock_json(mock, "/api/ps", 200,
	    "{\"models\":[{\"name\":\"a\",\"digest\":\"1234567\"}]}");
	mock_script(mock, "/api/show", MOCK_RESET, "", 0);
	CU_ASSERT_EQUAL_FATAL(backend_watch_start(&watch, &loop, &options), 0);
	AWAIT(&loop, mock_asked(mock, "/api/show") > 0);
	asked = mock_asked(mock, "/api/ps");
	AWAIT(&loop, mock_asked(mock, "/api/ps") > asked + 3);
	mock_json(mock, "/api/show", 200,
	    "{\"modelfile\":\"FROM /m/sha256-00000a1ff\"}");
	loop_clock_now_ns += 5 * LOOP_CLOCK_SECOND_NS;
	uv_update_time(&loop);
	AWAIT(&loop, is_described(watch, &status));
	CU_ASSERT_STRING_EQUAL(status.models[0].weights, "00000a1");
	backend_watch_stop(watch);
	mock_close(mock);
	uv_run(&loop, UV_RUN_DEFAULT);
	CU_ASSERT_EQUAL(uv_loop_close(&loop), 0);
}

static enum drover_backend_state
get_state(struct backend_watch *watch)
{
	struct backend_status status;

	backend_watch_status(watch, &status);
	return status.state;
}

static void
test_kind_is_detected_after_late_response(void)
{
	struct backend_options options = { .name = "tested", .interval_ms = 10,
		.timeout_ms = 50 };
	struct backend_watch *watch;
	struct mock_server *mock;
	uv_loop_t loop;

	uv_loop_init(&loop);
	mock = mock_open(&loop, "127.0.0.1", 0);
	options.url = mock_url(mock);
	mock_json(mock, "/health", 200, "{\"status\":\"ok\"}");
	mock_json(mock, "/v1/models", 200,
	    "{\"data\":[{\"id\":\"a\",\"owned_by\":\"llamacpp\"}]}");
	CU_ASSERT_EQUAL_FATAL(backend_watch_start(&watch, &loop, &options), 0);
	/* By then, /metrics and /slots are known to be absent. */
	AWAIT(&loop, mock_asked(mock, "/health") > 3);
	mock_script(mock, "/health", MOCK_SILENT, "", 0);
	AWAIT(&loop, get_state(watch) == DROVER_BACKEND_STATE_SILENT);
	mock_json(mock, "/health", 200, "{\"status\":\"ok\"}");
	AWAIT(&loop, get_state(watch) != DROVER_BACKEND_STATE_SILENT);
	CU_ASSERT_EQUAL(get_state(watch), DROVER_BACKEND_STATE_UP);
	backend_watch_stop(watch);
	mock_close(mock);
	uv_run(&loop, UV_RUN_DEFAULT);
	CU_ASSERT_EQUAL(uv_loop_close(&loop), 0);
}

static size_t
count_known_weights(struct backend_watch *watch)
{
	struct backend_status status;
	size_t count = 0;

	backend_watch_status(watch, &status);
	for (size_t i = 0; i < status.model_count; i++)
		count += status.models[i].weights[0] != '\0';
	return count;
}

/* Advance the clock, and wait for a few polls. */
static void
skip_seconds(uv_loop_t *loop, struct mock_server *mock, int seconds)
{
	size_t asked = mock_asked(mock, "/api/ps");

	loop_clock_now_ns += seconds * LOOP_CLOCK_SECOND_NS;
	uv_update_time(loop);
	AWAIT(loop, mock_asked(mock, "/api/ps") > asked + 3);
}

static void
test_slow_details_do_not_block_other_models(void)
{
	struct backend_options options = { .name = "tested", .interval_ms = 10,
		.timeout_ms = 3600000, .kind = DROVER_BACKEND_KIND_OLLAMA,
		.describes = true };
	struct backend_watch *watch;
	struct mock_server *mock;
	uv_loop_t loop;

	uv_loop_init(&loop);
	mock = mock_open(&loop, "127.0.0.1", 0);
	options.url = mock_url(mock);
	mock_json(mock, "/api/version", 200, "{\"version\":\"0.9.6\"}");
	mock_json(mock, "/api/ps", 200,
	    "{\"models\":[{\"name\":\"a\",\"digest\":\"1234567\"},"
	    "{\"name\":\"b\",\"digest\":\"7654321\"}]}");
	mock_script(mock, "/api/show", MOCK_SILENT, "", 0);
	CU_ASSERT_EQUAL_FATAL(backend_watch_start(&watch, &loop, &options), 0);
	AWAIT(&loop, mock_asked(mock, "/api/show") == 1);
	skip_seconds(&loop, mock, 20);
	mock_json(mock, "/api/show", 200,
	    "{\"modelfile\":\"FROM /m/sha256-00000a1ff\"}");
	skip_seconds(&loop, mock, 60);
	AWAIT(&loop, count_known_weights(watch) > 0);
	skip_seconds(&loop, mock, 0);
	/* The model that timed out has yielded its turn. */
	CU_ASSERT_EQUAL(count_known_weights(watch), 1);
	skip_seconds(&loop, mock, 60);
	AWAIT(&loop, count_known_weights(watch) == 2);
	backend_watch_stop(watch);
	mock_close(mock);
	uv_run(&loop, UV_RUN_DEFAULT);
	CU_ASSERT_EQUAL(uv_loop_close(&loop), 0);
}

#define SLOT(busy, tokens)						\
	"{\"is_processing\":" #busy ",\"n_ctx\":1000,"			\
	"\"n_prompt_tokens\":" #tokens "}"

static bool
has_cache_usage(struct backend_watch *watch, double percent)
{
	struct backend_status status;

	backend_watch_status(watch, &status);
	return status.value[BACKEND_METRIC_kv_used] == percent;
}

static void
test_shared_context_counts_once(void)
{
	struct backend_options options = { .name = "tested", .interval_ms = 10,
		.timeout_ms = 5000, .kind = DROVER_BACKEND_KIND_LLAMA_SERVER };
	struct backend_watch *watch;
	struct mock_server *mock;
	uv_loop_t loop;

	uv_loop_init(&loop);
	mock = mock_open(&loop, "127.0.0.1", 0);
	options.url = mock_url(mock);
	mock_json(mock, "/health", 200, "{\"status\":\"ok\"}");
	mock_json(mock, "/v1/models", 200, "{\"data\":[{\"id\":\"tiny\"}]}");
	mock_json(mock, "/metrics", 501, "{}");
	mock_json(mock, "/slots", 200, "[" SLOT(true, 300) ","
	    SLOT(true, 200) "," SLOT(false, 400) "," SLOT(false, 100) "]");
	CU_ASSERT_EQUAL_FATAL(backend_watch_start(&watch, &loop, &options), 0);
	AWAIT(&loop, has_cache_usage(watch, 25));
	backend_watch_context(watch,
	    &(struct llama_context){ .automatic = true });
	AWAIT(&loop, has_cache_usage(watch, 50));
	mock_json(mock, "/slots", 200, "[" SLOT(false, 300) ","
	    SLOT(false, 200) "," SLOT(false, 400) "," SLOT(false, 100) "]");
	AWAIT(&loop, has_cache_usage(watch, 40));
	backend_watch_stop(watch);
	mock_close(mock);
	uv_run(&loop, UV_RUN_DEFAULT);
	CU_ASSERT_EQUAL(uv_loop_close(&loop), 0);
}

static const struct suite_test tests[] = {
	{ "a shared context counts once", test_shared_context_counts_once },
	{ "slow details do not block other models",
	    test_slow_details_do_not_block_other_models },
	{ "a status keeps its models", test_status_keeps_its_models },
	{ "an idle server is down at the first refused connection",
	    test_idle_server_is_down_at_first_refusal },
	{ "a busy Ollama gets one request per round",
	    test_busy_ollama_gets_one_request_per_round },
	{ "a sending Ollama is polled rarely",
	    test_sending_ollama_is_polled_rarely },
	{ "a sending llama-server keeps its interval",
	    test_sending_llama_server_keeps_its_interval },
	{ "a swap at the end of a use is followed",
	    test_swap_at_the_end_of_a_use_is_followed },
	{ "sleep is noticed at the next poll",
	    test_sleep_is_noticed_at_the_next_poll },
	{ "an idle llama-server can change its model",
	    test_idle_llama_server_changes_its_model },
	{ "an idle server is polled fully after a late response",
	    test_idle_server_is_polled_fully_after_late_response },
	{ "details are requested again after an error",
	    test_failed_details_are_requested_again },
	{ "details are requested soon after a restart",
	    test_details_are_requested_soon_after_restart },
	{ "the kind is detected after a late response",
	    test_kind_is_detected_after_late_response },
};

SUITE_MAIN("backend status", tests)
