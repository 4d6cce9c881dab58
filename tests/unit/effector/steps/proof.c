/* Test the verification of a restarted server, and the benchmark. */
#include "tests/unit/effector/steps/world.h"

#define OLLAMA		"/api/version 200 {'version':'1'};"
#define HEALTHY		"/health 200 {};"
#define ONE_MODEL	HEALTHY "/v1/models 200 {'data':[{'id':'m'}]};"
#define EMBEDDER	ONE_MODEL "/completion 501 {};"
#define PROBED		"/api/version /health /api/version /v1/models"
#define NO_PROMPTS	"the backend responds but accepts no prompts "
#define ON_DEMAND	"the backend responds; it loads its models on demand"
#define SILENT		"the restart ended without an error, but nothing " \
	"answers at URL yet"

static int
prove_two_models(const struct step_context *asked)
{
	return proof_of_backend(asked->config->backends, NULL, " a  b", 0);
}

static int
prove_child(const struct step_context *asked)
{
	return proof_of_backend(asked->config->backends, &world.child, "", 0);
}

static int
prove_repair_of_b(const struct step_context *asked)
{
	return proof_of_backend(asked->config->backends, NULL, "a b",
	    STEP_NEEDS_LAST);
}

static void
repaired_model_must_generate(void)
{
	static const struct scripted_step cases[] = {
		SCRIPTED(OLLAMA "/api/generate 200;"
		    "/api/generate 500 {'error':'bad'};", REFUSED,
		    "the backend responds, but b does not generate (500): bad",
		    NULL),
		SCRIPTED(OLLAMA "/api/generate 500 {'error':'full'};"
		    "/api/generate 200;", DONE, "the backend generates text "
		    "with 1 model; a does not generate (500): full", NULL),
	};

	EXPECT_STEPS(prove_repair_of_b, cases);
}

static void
ollama_must_generate_with_one_model(void)
{
	static const struct scripted_step cases[] = {
		SCRIPTED(OLLAMA "/api/generate 200 {};", DONE,
		    "the backend generates text with 2 models",
		    "/api/version /api/generate*2"),
		SCRIPTED(OLLAMA, DONE,
		    "the backend responds; it had no model in memory", NULL),
		SCRIPTED(OLLAMA "/api/generate 404;/api/generate 200;", DONE,
		    "the backend generates text with 1 model", NULL),
		SCRIPTED(OLLAMA "/api/generate 500 {'error':'full'};"
		    "/api/generate 200;", DONE, "the backend generates text "
		    "with 1 model; a does not generate (500): full", NULL),
		SCRIPTED(OLLAMA "/api/generate 500 {'error':'full'};", REFUSED,
		    "the backend responds, but b does not generate (500): "
		    "full", NULL),
		SCRIPTED(OLLAMA "/api/generate 400 {};/api/embed 200 {};", DONE,
		    "the backend generates text with 2 models", "/api/version "
		    "/api/generate /api/embed /api/generate /api/embed"),
		/* It has come up between two probes. */
		SCRIPTED("/api/version 0;" OLLAMA HEALTHY, DONE,
		    "the backend responds; it had no model in memory",
		    "/api/version /health /api/version /api/generate*2"),
	};

	EXPECT_STEPS(prove_two_models, cases);
}

static void
other_server_gets_the_request_that_it_serves(void)
{
	static const struct scripted_step cases[] = {
		SCRIPTED(ONE_MODEL "/completion 200 {};", DONE,
		    "the backend generates text", PROBED " /completion"),
		SCRIPTED("/api/version 200 {};" ONE_MODEL "/completion 200;",
		    DONE, "the backend generates text", NULL),
		SCRIPTED("/api/version 500 {'version':'1'};" ONE_MODEL
		    "/completion 200;", DONE, "the backend generates text",
		    NULL),
		SCRIPTED("/v1/models 200 {};/v1/completions 200 {};", DONE,
		    "the backend generates text", "/api/version /health "
		    "/v1/models /api/version /v1/models /completion "
		    "/v1/completions"),
		SCRIPTED(ONE_MODEL "/completion 200 {'error':'no route'};"
		    "/v1/completions 200 {'error':'bad'};", REFUSED,
		    "the backend responds but does not generate (HTTP 200): "
		    "bad", PROBED " /completion /v1/completions"),
		SCRIPTED(ONE_MODEL "/completion 500 {'error':'bad'};", REFUSED,
		    "the backend responds but does not generate (HTTP 500): "
		    "bad", PROBED " /completion"),
		SCRIPTED(ONE_MODEL "/completion 401 {};", DONE,
		    NO_PROMPTS "(HTTP 401)", NULL),
		SCRIPTED(HEALTHY "/v1/models 200 {'data':[{},{}]};", DONE,
		    ON_DEMAND, PROBED),
		SCRIPTED(HEALTHY "/v1/models 200 {'data':[{'status':{}}]};",
		    DONE, ON_DEMAND, PROBED),
		SCRIPTED(HEALTHY "/v1/models 200 {'data':[{'owned_by':"
		    "'llama-swap'}]};", DONE, ON_DEMAND, PROBED),
		SCRIPTED(HEALTHY "/v1/models 200 {'data':[{'owned_by':'vllm'},"
		    "{}]};/completion 200;", DONE, "the backend generates text",
		    NULL),
		SCRIPTED(EMBEDDER "/v1/embeddings 200 {};", DONE,
		    "the backend computes embeddings",
		    PROBED " /completion /v1/embeddings"),
		SCRIPTED(EMBEDDER "/v1/embeddings 200 {'error':'no'};", DONE,
		    NO_PROMPTS "(HTTP 200)", NULL),
		SCRIPTED(EMBEDDER "/v1/embeddings 400 {};", DONE,
		    NO_PROMPTS "(HTTP 400)", NULL),
		SCRIPTED(EMBEDDER "/v1/embeddings 501 {};", DONE,
		    NO_PROMPTS "(HTTP 501)", NULL),
		SCRIPTED(EMBEDDER "/v1/embeddings 0;", REFUSED, "the backend "
		    "responds but computes no embeddings (HTTP 0): ", NULL),
		SCRIPTED(EMBEDDER "/v1/embeddings 500 {'error':'bad'};",
		    REFUSED, "the backend responds but computes no embeddings "
		    "(HTTP 500): bad", NULL),
	};

	EXPECT_STEPS(prove_two_models, cases);
	EXPECT_TEXT(world.body, "{'model':'m','input':'a'}");
}

static void
wait_for_a_server_is_bounded(void)
{
	world_reset("/health 0;");
	EXPECT_STEP(prove_two_models, DONE, SILENT, NULL);
	CU_ASSERT_EQUAL(world.now_ms, PROOF_LISTEN_MS + 100);
	/* A server that is loading its model may take longer. */
	world_reset("/health 503;/health 503;/health 0;");
	world.response_ms = PROOF_LISTEN_MS;
	EXPECT_STEP(prove_two_models, DONE, SILENT, "/api/version /health "
	    "/api/version /health /api/version /health");
	/* So may a server whose process is known. */
	world_reset("/health 0;");
	world_set_child(7, true);
	world.exit_ms[7] = 2 * PROOF_LISTEN_MS;
	EXPECT_STEP(prove_child, REFUSED,
	    "the server started but exited before it responded at URL", NULL);
	CU_ASSERT_EQUAL(world.now_ms, 2 * PROOF_LISTEN_MS);
	/* A configured kind gets only its own probes. */
	world_reset(HEALTHY);
	world_backend.kind = CONFIG_BACKEND_OLLAMA;
	EXPECT_STEP(prove_two_models, DONE, SILENT, "/api/version*302");
	world_reset(OLLAMA HEALTHY "/completion 200;");
	world_backend.kind = CONFIG_BACKEND_VLLM;
	EXPECT_STEP(prove_two_models, DONE, "the backend generates text",
	    "/health /v1/models /completion");
}

static void
benchmark_reports_its_failure(void)
{
	static const struct scripted_step cases[] = {
		SCRIPTED("/v1/completions 0;", REFUSED,
		    "cannot measure tiny: no response",
		    "/api/version /v1/completions"),
		SCRIPTED("/v1/completions 200 {'error':'bad'};", REFUSED,
		    "cannot measure tiny: HTTP 200 bad", NULL),
		SCRIPTED("/v1/completions 200;", REFUSED,
		    "cannot measure tiny: HTTP 200 ", NULL),
		SCRIPTED(OLLAMA "/api/generate 200 {};/api/generate 500 {};",
		    REFUSED, "cannot measure tiny: HTTP 500 ",
		    "/api/version /api/generate*2"),
		/* The first error explains more than that of the fallback. */
		SCRIPTED("/v1/completions 501 {};/v1/embeddings 500 {};",
		    REFUSED, "cannot measure tiny: HTTP 501 ", NULL),
		SCRIPTED("/v1/completions 501 {};/v1/embeddings 200 {};"
		    "/v1/embeddings 500 {};", REFUSED,
		    "cannot measure tiny: HTTP 500 ", NULL),
	};

	EXPECT_STEPS(model_bench, cases);
	world_reset("/v1/completions 0;");
	step.flags = STEP_PEER;
	EXPECT_STEP(model_bench, DONE, "cannot measure tiny: no response",
	    NULL);
	step.target = "n1/two";
	EXPECT_STEP(model_bench, DONE, "n1/two is not a configured backend",
	    "");
}

#define TIMED(text)	OLLAMA "/api/generate 200 {'response':'" text "'," \
	"'prompt_eval_count':100,'prompt_eval_duration':200000000," \
	"'eval_count':30,'eval_duration':1500000000};"

#define FIGURES(ms, prompt, generation, code, rating, more, words)	\
	"\036first_token_us=" #ms "000 first_token_noise_ppm=0 "	\
	"prompt_milli=" #prompt "000 prompt_noise_ppm=0 generation_milli=" \
	#generation "000 generation_noise_ppm=0 output=" #code more "\n" \
	"first token " #ms ".00 ms +-0.00%, prompt " #prompt ".00 tok/s " \
	"+-0.00%, generation " #generation ".00 tok/s +-0.00%, output "	\
	#rating words

static void
expect_figures(const char *script, int64_t response_ms, const char *output,
    const char *calls)
{
	world_reset(script);
	world.response_ms = response_ms;
	EXPECT_STEP(model_bench, DONE, output, calls);
}

static void
benchmark_measures_and_rates_the_output(void)
{
	expect_figures(TIMED(" 11, 12") "/api/ps 200 {'models':[{'name':'tiny',"
	    "'size':4,'size_vram':4},{'name':'b','size':4,'size_vram':1},"
	    "{'name':'tiny','size':4,'size_vram':5}]};", 125,
	    FIGURES(125, 500, 20, 2, correct, " gpu_percent=100 version=1",
	    ", GPU 100%, version 1"), "/api/version /api/generate*42 /api/ps");
	/* A slow model gets fewer windows, but at least four. */
	expect_figures(TIMED("abababab") "/api/ps 200 {'models':[{'name':"
	    "'tiny','size':4,'size_vram':0}]};", 5000,
	    FIGURES(5000, 500, 20, 0, degenerate, " gpu_percent=0 version=1",
	    ", GPU 0%, version 1"), "/api/version /api/generate*14 /api/ps");
	expect_figures(TIMED("abababa"), 50000,
	    FIGURES(50000, 500, 20, 1, plausible, " version=1", ", version 1"),
	    "/api/version /api/generate*10 /api/ps");
	expect_figures("/v1/completions 200 {'choices':[{'text':''}],'usage':"
	    "{'prompt_tokens':100,'completion_tokens':30}};", 500,
	    FIGURES(500, 200, 60, 0, degenerate, "", ""),
	    "/api/version /v1/completions*22");
	expect_figures(OLLAMA "/api/generate 400 {};/api/embed 200 "
	    "{'prompt_eval_count':100};", 250, "\036first_token_us=250000 "
	    "first_token_noise_ppm=0 prompt_milli=400000 prompt_noise_ppm=0 "
	    "generation_milli=0 generation_noise_ppm=0 output=1 version=1\n"
	    "first token 250.00 ms +-0.00%, prompt 400.00 tok/s +-0.00%, "
	    "generation 0.00 tok/s +-0.00%, output plausible, version 1",
	    "/api/version /api/generate /api/embed*21 /api/ps");
}

static void
model_that_does_not_fit_is_skipped(void)
{
	char models[PROOF_MODELS], script[sizeof(world.script)];

	str_setf(script, sizeof(script), "/api/ps 200 {'models':"
	    "[{'name':'a'},{'name':'%0*d'},{'name':'b'}]};", PROOF_MODELS, 0);
	world_reset(script);
	proof_models(&world_backend, models);
	EXPECT_TEXT(models, "a b");
}

const struct suite_test proof_tests[] = {
	{ "a model that does not fit is skipped",
	    model_that_does_not_fit_is_skipped },
	{ "Ollama must generate with one of its models",
	    ollama_must_generate_with_one_model },
	{ "another server gets the request that it serves",
	    other_server_gets_the_request_that_it_serves },
	{ "the repaired model must generate", repaired_model_must_generate },
	{ "the wait for a server is bounded", wait_for_a_server_is_bounded },
	{ "a benchmark reports its failure", benchmark_reports_its_failure },
	{ "a benchmark measures and rates the output",
	    benchmark_measures_and_rates_the_output },
	{ NULL, NULL }
};
