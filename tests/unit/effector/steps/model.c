/* Test the operations that load, unload, pull and remove a model. */
#include "tests/unit/effector/steps/world.h"

#define TINY		"{'models':[{},{'name':'tiny:latest','size':3145728}]};"
#define NONE		"{'models':[{'name':'other'}]};"
#define LOADED		"/api/ps 200 " TINY
#define UNLOADED	"/api/ps 200 " NONE
#define STORED		"/api/tags 200 " TINY
#define ABSENT		"/api/tags 200 " NONE
#define LLAMA(state)	"/v1/models 200 {'data':[{'id':'b','status':{}}," \
	"{'id':'Tiny','status':{'value':'" state "'}}]};"
#define LLAMA_LACKS	"/v1/models 200 {'data':[{'id':'b','status':{}}]};"
#define CANNOT_LIST	"cannot list the loaded models"
#define UNKNOWN_TARGET	"n1/two is not a configured backend"

static void
load_interprets_each_response(void)
{
	static const struct scripted_step cases[] = {
		SCRIPTED("/api/generate 200;", DONE,
		    "tiny is in memory and generates", "/api/generate"),
		SCRIPTED("/api/generate 503;", NOT_NOW,
		    "the backend is busy (HTTP 503)", NULL),
		SCRIPTED("/api/generate 429;", NOT_NOW,
		    "the backend is busy (HTTP 429)", NULL),
		SCRIPTED("/api/generate 500 {'error':'full'};" LLAMA("loaded"),
		    UNKNOWN, "HTTP 500: tiny does not generate: full",
		    "/api/generate"),
		SCRIPTED("/v1/models 200 {'data':[{'id':'tiny'}]};", REFUSED,
		    "the backend does not have tiny, or is not Ollama "
		    "(HTTP 404)", NULL),
		SCRIPTED("/api/generate 400;/api/embed 400;", REFUSED,
		    "the backend does not have tiny, or is not Ollama "
		    "(HTTP 400)", NULL),
		SCRIPTED(LLAMA_LACKS, REFUSED, "the backend does not have tiny",
		    "/api/generate /v1/models*2"),
		SCRIPTED(LLAMA("sleeping"), REFUSED, "the server for Tiny "
		    "exited while loading; see the backend's log", NULL),
		SCRIPTED(LLAMA("unloaded") LLAMA("unloaded") LLAMA("loading")
		    LLAMA("loaded") "/v1/completions?autoload=false 200 {};",
		    DONE, "a server for Tiny is running and responding",
		    "/api/generate /v1/models*2 /models/load /v1/models*2 "
		    "/v1/completions?autoload=false"),
	};

	EXPECT_STEPS(model_load, cases);
	CU_ASSERT_EQUAL(world.now_ms, 200);
	EXPECT_TEXT(world.body, "{'model':'Tiny','prompt':'a','max_tokens':1}");
}

static void
only_a_kept_model_stays_loaded(void)
{
	static const struct {
		builtin_function	*operation;
		const char		*required;
		bool			 stays;
	} cases[] = {
		{ model_load, "", false }, { model_load, "tin, tinyx", false },
		{ model_load, "a,\tTiny:latest", true },
		{ model_keep, "", true },
	};

	for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
		world_reset("/api/generate 200;");
		world_backend.models = (char *)cases[i].required;
		EXPECT_STEP(cases[i].operation, DONE,
		    "tiny is in memory and generates", NULL);
		CU_ASSERT_EQUAL(strstr(world.body, "'keep_alive':-1") != NULL,
		    cases[i].stays);
	}
}

static void
probes_read_the_lists_of_models(void)
{
	static const struct scripted_step loads[] = {
		SCRIPTED(LOADED, DONE, "tiny is in memory", "/api/ps"),
		SCRIPTED(UNLOADED, REFUSED, "tiny is not in memory", NULL),
		SCRIPTED("/api/ps 200;", UNKNOWN, CANNOT_LIST, "/api/ps"),
		SCRIPTED("/api/ps 500 {};", UNKNOWN, CANNOT_LIST, "/api/ps"),
		SCRIPTED("", UNKNOWN, CANNOT_LIST, "/api/ps /v1/models"),
		SCRIPTED(LLAMA("loading"), UNKNOWN, CANNOT_LIST, NULL),
		SCRIPTED(LLAMA("loaded"), DONE, "tiny is in memory", NULL),
		SCRIPTED(LLAMA_LACKS, REFUSED, "tiny is not in memory", NULL),
	}, unloads[] = {
		SCRIPTED(LOADED, REFUSED, "tiny is in memory", NULL),
		SCRIPTED(UNLOADED, DONE, "tiny is not in memory", NULL),
	}, pulls[] = {
		SCRIPTED(STORED, DONE, "the backend has tiny", "/api/tags"),
		SCRIPTED(ABSENT, REFUSED, "the backend does not have tiny",
		    NULL),
		SCRIPTED("", UNKNOWN, "cannot list the backend's models", NULL),
	};

	EXPECT_STEPS(model_load_probe, loads);
	EXPECT_STEPS(model_unload_probe, unloads);
	EXPECT_STEPS(model_pull_probe, pulls);
}

static void
pull_does_not_bypass_the_router(void)
{
#define FAILS(response, CODE, text)					\
	SCRIPTED("r/api/pull " response ";" ABSENT, CODE,		\
	    "cannot pull tiny: " text, "/api/tags r/api/pull filter /api/tags")
	static const struct scripted_step cases[] = {
		SCRIPTED(STORED, DONE, "the backend has tiny", "/api/tags"),
		SCRIPTED("/api/tags 500 {};", UNKNOWN,
		    "cannot list the backend's models", "/api/tags"),
		FAILS("0", UNKNOWN, "the router is not responding"),
		FAILS("401 {'error':'no key'}", UNKNOWN, "no key"),
		FAILS("500 {'error':'pull model manifest: file does not "
		    "exist'}", REFUSED, "the registry has no such model"),
		FAILS("502", UNKNOWN, "no reason given (HTTP 502)"),
		FAILS("400 {'error':'bad name'}", REFUSED, "bad name"),
		FAILS("404 {'error':'gone'}", REFUSED, "gone"),
		FAILS("500 {'error':'no space left'}", REFUSED,
		    "no space left"),
		FAILS("500 {'error':'timeout'}", UNKNOWN, "timeout"),
	};

	EXPECT_STEPS(model_pull, cases);
	EXPECT_TEXT(world.header, "Drover-Backend: n1/one");
	EXPECT_TEXT(world.body, "{'model':'tiny','stream':false,"
	    "'repair':false,'peers_only':false}");
	world_reset(ABSENT "/api/pull 200 {};" STORED);
	world_config.router.listen = "";
	EXPECT_STEP(model_pull, DONE, "the backend has tiny",
	    "/api/tags /api/pull /api/tags");

	/* Without the router, neither a copy nor a cluster's pull is sent. */
#define IS_OFF	"cannot pull tiny: the router is off; set router.listen to a " \
		"free port"
	world_reset(ABSENT);
	world_config.router.listen = "";
	step.flags = STEP_PEER;
	EXPECT_STEP(model_pull, UNKNOWN, IS_OFF, "/api/tags*2");
	world_reset(ABSENT);
	world.router_is_off = true;
	EXPECT_STEP(model_pull, UNKNOWN, IS_OFF, "/api/tags*2");
}

static void
long_error_keeps_its_end_in_whole_characters(void)
{
	char text[8];

	ask_shorten_error(text, sizeof(text), "1234567");
	EXPECT_TEXT(text, "1234567");
	ask_shorten_error(text, sizeof(text), "12345678");
	EXPECT_TEXT(text, "...5678");
	ask_shorten_error(text, sizeof(text), "1234\xe2\x82\xac" "ab");
	EXPECT_TEXT(text, "...ab");
}

static void
removal_unloads_first(void)
{
	static const struct scripted_step cases[] = {
		SCRIPTED(ABSENT, DONE, "tiny was deleted",
		    "unload(tiny,2000) delete(tiny) /api/tags"),
		SCRIPTED(STORED, UNKNOWN,
		    "the backend did not delete tiny; see its log", NULL),
		SCRIPTED("", UNKNOWN,
		    "the backend did not delete tiny; see its log", NULL),
	};

	EXPECT_STEPS(model_remove, cases);
}

static void
unload_must_be_confirmed(void)
{
	static const struct scripted_step cases[] = {
		SCRIPTED(UNLOADED, DONE, "tiny was not in memory", "/api/ps"),
		SCRIPTED(LOADED LOADED UNLOADED, DONE, "unloading tiny freed "
		    "3 MiB", "/api/ps unload(tiny,0) /api/ps*2"),
		SCRIPTED(LOADED "/api/ps 500;", UNKNOWN, "HTTP 200: tiny is "
		    "still in memory", "/api/ps unload(tiny,0) /api/ps"),
		SCRIPTED("", REFUSED,
		    CANNOT_LIST "; the backend may not be Ollama", NULL),
		SCRIPTED("/api/ps 500;" LLAMA("loaded"), REFUSED,
		    CANNOT_LIST "; the backend may not be Ollama", "/api/ps"),
		SCRIPTED(LLAMA_LACKS, DONE, "tiny was not in memory", NULL),
		SCRIPTED(LLAMA("unloaded"), DONE, "tiny was not in memory",
		    NULL),
		SCRIPTED(LLAMA("loaded") LLAMA("loaded") "/v1/models 0;",
		    UNKNOWN, CANNOT_LIST, NULL),
		SCRIPTED(LLAMA("loaded") LLAMA("loaded") LLAMA("loaded")
		    LLAMA("unloaded"), DONE, "the server for Tiny has exited",
		    "/api/ps /v1/models*2 /models/unload /v1/models*2"),
	};

	EXPECT_STEPS(model_unload, cases);
	CU_ASSERT_EQUAL(world.now_ms, 200);
	world_reset(LOADED);
	EXPECT_STEP(model_unload, UNKNOWN, "HTTP 200: tiny is still in memory",
	    "/api/ps unload(tiny,0) /api/ps*50");
	CU_ASSERT_EQUAL(world.now_ms, 5000);
}

static void
forced_unload_kills_only_the_runner(void)
{
#define FORCED	"/api/ps unload(tiny,2000) /api/ps*20"
	world_reset(LOADED "/api/show 200 {};/api/show 200 "
	    "{'modelfile':'# a\\nFROM /blobs/x\\nTEMPLATE'};");
	step.flags = STEP_FORCE;
	world.occupant.holder = 5;
	EXPECT_STEP(model_unload, UNKNOWN, "cannot kill the runner of tiny: p5 "
	    "(pid 5) holds the port and is not known to be the model server",
	    FORCED);
	world.occupant.server = 6;
	EXPECT_STEP(model_unload, UNKNOWN, "tiny is still in memory, and its "
	    "runner cannot be found", FORCED " /api/show runner(6,tiny)");
	world.runner_pid = 8;
	world.kill_error = EPERM;
	EXPECT_STEP(model_unload, UNKNOWN, "cannot kill the runner of tiny "
	    "(pid 8): it belongs to another user",
	    FORCED " /api/show runner(6,/blobs/x)");
	world.kill_error = ESRCH;
	world.stop_error = -ETIMEDOUT;
	EXPECT_STEP(model_unload, UNKNOWN, "the runner of tiny (pid 8) did not "
	    "exit after SIGKILL", NULL);
	world.kill_error = world.stop_error = 0;
	EXPECT_STEP(model_unload, DONE, "the runner of tiny did not unload and "
	    "was killed", FORCED " /api/show runner(6,/blobs/x) stop(8,0)");
}

static void
unknown_backend_gets_no_request(void)
{
	static builtin_function *const operations[] = { model_load, model_pull,
		model_remove, model_unload, backend_restart, backend_stop };

	world_reset("");
	step.target = "n1/two";
	for (size_t i = 0; i < ARRAY_SIZE(operations); i++)
		EXPECT_STEP(operations[i], REFUSED, UNKNOWN_TARGET, "");
	EXPECT_STEP(model_load_probe, UNKNOWN, UNKNOWN_TARGET "\n" CANNOT_LIST,
	    "");
	EXPECT_STEP(backend_restart_probe, UNKNOWN, UNKNOWN_TARGET, "");
	EXPECT_STEP(backend_restarted, DONE, "", "");
}

const struct suite_test model_tests[] = {
	{ "a load interprets each response", load_interprets_each_response },
	{ "only a kept model stays loaded", only_a_kept_model_stays_loaded },
	{ "probes read the lists of models", probes_read_the_lists_of_models },
	{ "a pull does not bypass the router",
	    pull_does_not_bypass_the_router },
	{ "a long error keeps its end, in whole characters",
	    long_error_keeps_its_end_in_whole_characters },
	{ "a removal unloads the model first", removal_unloads_first },
	{ "an unload must be confirmed", unload_must_be_confirmed },
	{ "a forced unload kills only the runner",
	    forced_unload_kills_only_the_runner },
	{ "an unknown backend gets no request",
	    unknown_backend_gets_no_request },
	{ NULL, NULL }
};
