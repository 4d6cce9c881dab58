/* Test that a backend's status stays valid while polling continues. */
#include "../suite.h"
#include "collect/backend.h"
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

static const struct suite_test tests[] = {
	{ "a status keeps its models", test_status_keeps_its_models },
};

SUITE_MAIN("backend status", tests)
