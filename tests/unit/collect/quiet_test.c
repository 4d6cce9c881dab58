/*
 * Test that polls leave other programs alone, and that canaries let an idle
 * model be unloaded.
 */
#include <stdio.h>
#include <string.h>
#include <time.h>

#include "../loop_clock.h"
#include "../suite.h"
#include "collect/backend.h"
#include "lib/clock.h"
#include "lib/util.h"
#include "loop_await.h"
#include "mock_server.h"

#define VERSION		"/api/version"
#define GENERATE	"/api/generate"
#define COMPLETE	"/v1/completions"
#define PAGE		"<!doctype html><html></html>"
#define GOOD		"{\"response\":\" 7, 8\"}"
#define GARBLED		"{\"response\":\"@@@@@@@@@@@@\"}"
#define KEEP_ALIVE_S	60

static uv_loop_t loop;
static struct mock_server *mock;
static struct backend_watch *watch;
static int keep_alive_s = KEEP_ALIVE_S;

/* The timeouts are longer than any step of the clock. */
static void
begin(enum drover_backend_kind kind, uint64_t canary_interval_ms)
{
	struct backend_options options = { .name = "tested", .kind = kind,
		.looked_for = kind == DROVER_BACKEND_KIND_UNKNOWN,
		.interval_ms = 1000, .timeout_ms = 60000,
		.canary_interval_ms = canary_interval_ms,
		.canary_timeout_ms = 60000 };

	uv_loop_init(&loop);
	mock = mock_open(&loop, "127.0.0.1", 0);
	options.url = mock_url(mock);
	CU_ASSERT_EQUAL_FATAL(backend_watch_start(&watch, &loop, &options), 0);
}

static void
end(void)
{
	backend_watch_stop(watch);
	mock_close(mock);
	uv_run(&loop, UV_RUN_DEFAULT);
	CU_ASSERT_EQUAL(uv_loop_close(&loop), 0);
}

/* Loopback delivers at once, so a fixed number of turns completes a round. */
static void
pass(int seconds)
{
	while (seconds-- > 0) {
		loop_clock_now_ns += NS_PER_S;
		loop_clock_wall_offset_s++;
		for (int i = 0; i < 40; i++)
			uv_run(&loop, UV_RUN_NOWAIT);
	}
}

static struct backend_status
get_status(void)
{
	struct backend_status status;

	backend_watch_status(watch, &status);
	return status;
}

static bool
is_up(void)
{
	return get_status().state == DROVER_BACKEND_STATE_UP;
}

static void
script_ollama(void)
{
	mock_json(mock, VERSION, 200, "{\"version\":\"0.24.0\"}");
	mock_json(mock, "/api/ps", 200, "{\"models\":[]}");
	mock_json(mock, "/api/tags", 200, "{\"models\":[]}");
}

static void
script_front_end(void)
{
	mock_json(mock, VERSION, 200, "{\"version\":\"0.12.4\"}");
	mock_json(mock, "/api/ps", 200, PAGE);
	mock_json(mock, "/api/tags", 200, PAGE);
	mock_json(mock, "/v1/models", 200, PAGE);
}

static void
script_redirect(void)
{
	mock_json(mock, VERSION, 302, "");
}

static void
script_login(void)
{
	mock_json(mock, "/v1/models", 401, "{}");
}

static void
script_other_protocol(void)
{
	mock_script(mock, VERSION, MOCK_CLOSE, "-ERR unknown\r\n", 14);
}

static void
script_gateway(void)
{
	mock_json(mock, "/v1/models", 200,
	    "{\"data\":[{\"id\":\"a\",\"owned_by\":\"openai\"}]}");
}

static void
replace_listener(void)
{
	int port = mock_port(mock);

	mock_close(mock);
	mock = mock_open(&loop, "127.0.0.1", port);
	CU_ASSERT_PTR_NOT_NULL_FATAL(mock);
}

static void
other_program_is_left_alone_until_replaced(void)
{
	static void (*const scripts[])(void) = { script_front_end,
		script_redirect, script_login, script_other_protocol,
		script_gateway };

	for (size_t i = 0; i < ARRAY_SIZE(scripts); i++) {
		begin(DROVER_BACKEND_KIND_UNKNOWN, 0);
		scripts[i]();
		pass(300);
		CU_ASSERT_EQUAL(mock_asked(mock, VERSION), 3);
		replace_listener();
		script_ollama();
		pass(2);
		CU_ASSERT_TRUE(is_up());
		end();
	}
}

static void
server_behind_same_listener_is_found_later(void)
{
	begin(DROVER_BACKEND_KIND_UNKNOWN, 0);
	script_front_end();
	pass(60);
	script_ollama();
	pass(70);
	CU_ASSERT_TRUE(is_up());
	end();
}

static void
script_bad_gateway(void)
{
	mock_json(mock, VERSION, 502, PAGE);
}

static void
script_reset(void)
{
	mock_script(mock, VERSION, MOCK_RESET, "", 0);
}

static void
script_no_models(void)
{
	mock_json(mock, "/v1/models", 200, "{\"data\":[]}");
}

static void
starting_server_is_found_promptly(void)
{
	static void (*const scripts[])(void) = { script_bad_gateway,
		script_reset, script_no_models };

	for (size_t i = 0; i < ARRAY_SIZE(scripts); i++) {
		begin(DROVER_BACKEND_KIND_UNKNOWN, 0);
		scripts[i]();
		pass(300);
		CU_ASSERT(mock_asked(mock, VERSION) < 100);
		script_ollama();
		pass(12);
		CU_ASSERT_TRUE(is_up());
		end();
	}
}

static void
known_server_is_never_left_alone(void)
{
	begin(DROVER_BACKEND_KIND_UNKNOWN, 0);
	pass(200);
	/* The search of the processes has identified its program. */
	backend_watch_expect(watch);
	pass(200);
	script_ollama();
	pass(12);
	CU_ASSERT_TRUE(is_up());
	/* Its proxy fails for a while. */
	script_redirect();
	pass(200);
	CU_ASSERT_FALSE(is_up());
	script_ollama();
	pass(12);
	CU_ASSERT_TRUE(is_up());
	/* Another program takes the port. */
	replace_listener();
	script_front_end();
	pass(300);
	CU_ASSERT(mock_asked(mock, VERSION) <= 4);
	end();
}

static time_t expires_s;

static time_t
now_s(void)
{
	return (time_t)(clock_ns(CLOCK_REALTIME) / NS_PER_S);
}

/* Restart the model's timer, as Ollama does at the end of every request. */
static void
renew_model(void)
{
	char body[128], when[32];
	struct tm parts;

	expires_s = now_s() + keep_alive_s;
	gmtime_r(&expires_s, &parts);
	strftime(when, sizeof(when), "%Y-%m-%dT%H:%M:%SZ", &parts);
	snprintf(body, sizeof(body),
	    "{\"models\":[{\"name\":\"idle\",\"expires_at\":\"%s\"}]}", when);
	mock_json(mock, "/api/ps", 200, body);
}

/* Ask for canaries for that long, and return how many the server received. */
static size_t
suspect(int seconds)
{
	size_t first = mock_asked(mock, GENERATE), before;

	while (seconds-- > 0) {
		before = mock_asked(mock, GENERATE);
		backend_watch_need_canary(watch);
		pass(1);
		if (mock_asked(mock, GENERATE) > before)
			renew_model();
	}
	return mock_asked(mock, GENERATE) - first;
}

static void
keep_requests(int count)
{
	backend_watch_requests(watch, count, false);
	backend_watch_requests(watch, count, false);
}

static void
begin_with_idle_model(const char *response)
{
	begin(DROVER_BACKEND_KIND_OLLAMA, 3600000);
	script_ollama();
	renew_model();
	mock_json(mock, GENERATE, 200, response);
	pass(2);
}

static void
lasting_suspicion_gets_one_good_canary(void)
{
	begin_with_idle_model(GOOD);
	backend_watch_doubt(watch, "not-loaded");
	keep_requests(1);
	CU_ASSERT_EQUAL(suspect(20), 1);
	/* A front end lists the models. */
	backend_watch_requests(watch, 2, false);
	keep_requests(1);
	CU_ASSERT_EQUAL(suspect(10), 0);
	/* A further request could be the one that hangs. */
	keep_requests(2);
	CU_ASSERT_EQUAL(suspect(15), 1);
	/* A client has used the model. */
	renew_model();
	CU_ASSERT_EQUAL(suspect(20), 1);
	backend_watch_lift_canary_limits(watch, "idle:latest");
	CU_ASSERT_EQUAL(suspect(20), 1);
	end();
}

/* A request that makes the model work can hang later; a stalled one cannot. */
static void
long_request_is_tested_again(void)
{
	keep_alive_s = 300;
	for (int works = 0; works <= 1; works++) {
		begin_with_idle_model(GOOD);
		keep_requests(1);
		CU_ASSERT_EQUAL(suspect(110), 1);
		backend_watch_requests(watch, 1, works);
		CU_ASSERT_EQUAL(suspect(15), 0);
		keep_requests(1);
		CU_ASSERT_EQUAL(suspect(15), (size_t)works);
		end();
	}
	keep_alive_s = KEEP_ALIVE_S;
}

static void
canaries_add_at_most_one_keep_alive_time(void)
{
	static const char *const responses[] = { GOOD, GARBLED };
	time_t unloaded_s;

	for (size_t i = 0; i < 2; i++) {
		begin_with_idle_model(responses[i]);
		unloaded_s = expires_s;
		/* New requests, as for a cloud model, renew the suspicion. */
		for (int k = 1; k <= 10; k++) {
			keep_requests(k);
			(void)suspect(10);
		}
		CU_ASSERT(mock_asked(mock, GENERATE) >= 2);
		CU_ASSERT(expires_s <= unloaded_s + KEEP_ALIVE_S);
		CU_ASSERT_TRUE(get_status().canary_withheld);
		renew_model();
		CU_ASSERT(suspect(10) >= 1);
		end();
	}
}

static void
hidden_timer_can_run_out(void)
{
	int quiet_s = 0;
	size_t before;

	begin(DROVER_BACKEND_KIND_LLAMA_SWAP, 3600000);
	mock_json(mock, "/v1/models", 200, "{\"data\":[{\"id\":\"a\"}]}");
	mock_json(mock, "/running", 200,
	    "{\"running\":[{\"model\":\"a\",\"state\":\"ready\"}]}");
	mock_json(mock, COMPLETE, 200, GARBLED);
	pass(2);
	/* The server would unload the model after five idle minutes. */
	for (int i = 0; i < 1200 && quiet_s < 300; i++) {
		before = mock_asked(mock, COMPLETE);
		backend_watch_want_canary(watch);
		pass(1);
		quiet_s = mock_asked(mock, COMPLETE) > before ? 0 : quiet_s + 1;
	}
	CU_ASSERT_EQUAL(get_status().canary, CANARY_OUTCOME_WRONG);
	CU_ASSERT_EQUAL(quiet_s, 300);
	end();
}

#define SLOTS_OF(model)	"/slots?autoload=false&model=" model
#define SLOTS(busy)							\
	"[{\"id\":0,\"id_task\":1,\"is_processing\":" busy "},"		\
	"{\"id\":1,\"id_task\":2,\"is_processing\":false}]"
#define LISTED(model)							\
	"{\"id\":\"" model "\",\"owned_by\":\"llamacpp\","		\
	"\"status\":{\"value\":\"loaded\"}}"

static void
routine_canaries_follow_the_use_of_their_model(void)
{
	static const char path[] = COMPLETE "?autoload=false";

	begin(DROVER_BACKEND_KIND_LLAMA_SERVER, 10000);
	mock_json(mock, "/health", 200, "{\"status\":\"ok\"}");
	mock_json(mock, "/props", 200, "{\"role\":\"router\"}");
	mock_json(mock, "/v1/models", 200,
	    "{\"data\":[" LISTED("a") "," LISTED("b") "]}");
	mock_json(mock, SLOTS_OF("a"), 200, SLOTS("false"));
	mock_json(mock, SLOTS_OF("b"), 200, SLOTS("true"));
	mock_json(mock, path, 200, GOOD);
	for (int i = 0; i < 60; i++) {
		backend_watch_use(watch, BACKEND_USED);
		keep_requests(i % 2);
		pass(1);
	}
	CU_ASSERT_EQUAL(mock_asked(mock, path), 1);
	mock_json(mock, SLOTS_OF("a"), 200, SLOTS("true"));
	pass(60);
	CU_ASSERT(mock_asked(mock, path) >= 4);
	end();
}

static const struct suite_test tests[] = {
	{ "a long request is tested again", long_request_is_tested_again },
	{ "another program is left alone until it is replaced",
	    other_program_is_left_alone_until_replaced },
	{ "a server behind the same listener is found later",
	    server_behind_same_listener_is_found_later },
	{ "a starting server is found promptly",
	    starting_server_is_found_promptly },
	{ "a known server is never left alone",
	    known_server_is_never_left_alone },
	{ "a lasting suspicion gets one good canary",
	    lasting_suspicion_gets_one_good_canary },
	{ "canaries add at most one keep-alive time",
	    canaries_add_at_most_one_keep_alive_time },
	{ "a hidden timer can run out", hidden_timer_can_run_out },
	{ "routine canaries follow the use of their model",
	    routine_canaries_follow_the_use_of_their_model },
};

SUITE_MAIN("backend quiet", tests)
