/* Test loading and unloading a model, with scripted responses. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

#include <drover/rows.h>

#include "effector/builtin.h"
#include "lib/util.h"
#include "rules/plan.h"
#include "rules/target.h"
#include "tests/unit/suite.h"

long	__wrap_ask(const struct config_backend_entry *backend, const char *path,
	    const json_t *body, long wait_ms, json_t **object);
long	__wrap_ask_with(const struct config_backend_entry *backend,
	    const char *path, json_t *body, long wait_ms, json_t **object);
int	__wrap_nanosleep(const struct timespec *time, struct timespec *left);

/* What llama-server reports about the model, and returns for a completion. */
static const char *model_state, *completion_error;
static long completion_status;
/* The number of responses that report "loading" before model_state applies. */
static int loading_responses;
static time_t slept_s;
static bool is_ollama;
/* The next responses to /api/ps, or NULL. */
static const char *const *listings;
static int embedding_requests;

long
__wrap_ask(const struct config_backend_entry *backend, const char *path,
    const json_t *body, long wait_ms, json_t **object)
{
	(void)backend;
	(void)body;
	(void)wait_ms;
	*object = NULL;
	if (listings != NULL && strcmp(path, "/api/ps") == 0) {
		*object = json_loads(*listings++, 0, NULL);
		return 200;
	}
	if (is_ollama && strcmp(path, "/api/ps") == 0) {
		*object = json_pack("{s:[{s:s}, {s:s}, {}, {s:s}]}", "models",
		    "name", "a:1", "name", "two words", "name", "b:2");
		return 200;
	}
	if (strcmp(path, "/v1/models") == 0) {
		*object = json_pack("{s:[{s:s, s:{s:s}}]}", "data", "id",
		    "tiny", "status", "value",
		    loading_responses > 0 ? "loading" : model_state);
		if (loading_responses > 0)
			loading_responses--;
		return 200;
	}
	/* The second request fails, which ends a benchmark early. */
	if (strcmp(path, "/v1/embeddings") == 0) {
		*object = json_object();
		return ++embedding_requests == 1 ? 200 : 503;
	}
	if (strcmp(path, "/v1/completions") != 0 &&
	    strcmp(path, "/v1/completions?autoload=false") != 0)
		return 404;
	*object = json_pack("{s:{s:s}}", "error", "message", completion_error);
	return completion_status;
}

long
__wrap_ask_with(const struct config_backend_entry *backend, const char *path,
    json_t *body, long wait_ms, json_t **object)
{
	json_decref(body);
	return __wrap_ask(backend, path, NULL, wait_ms, object);
}

int
__wrap_nanosleep(const struct timespec *time, struct timespec *left)
{
	(void)left;
	slept_s += time->tv_sec;
	return 0;
}

static int
run_step(int (*operation)(const struct step_context *), int64_t flags)
{
	struct config_backend_entry backend = *owner_make_backend("one", "");
	const struct config config = { .backends = &backend,
		.backend_count = 1 };
	const struct step_context context = { .config = &config,
		.runtime_directory = "/nonexistent",
		.target = "n1/one", .argument = "tiny", .flags = flags };

	return operation(&context);
}

static void
loaded_model_must_respond(void)
{
	static const struct {
		long		 status;
		const char	*error;
		int		 code;
	} cases[] = {
		{ 200, "", STEP_CODE_DONE },
		/* An embedding model cannot generate. */
		{ 501, "", STEP_CODE_DONE },
		{ 500, "no logits are computed", STEP_CODE_DONE },
		{ 500, "out of memory", STEP_CODE_REFUSED },
	};

	model_state = "loaded";
	for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
		completion_status = cases[i].status;
		completion_error = cases[i].error;
		CU_ASSERT_EQUAL(run_step(model_load, 0), cases[i].code);
	}
	model_state = "unloaded";
	completion_status = 200;
	CU_ASSERT_EQUAL(run_step(model_load, 0), STEP_CODE_REFUSED);
}

static void
only_unhurried_unload_waits_for_routers(void)
{
	model_state = "unloaded";
	slept_s = 0;
	CU_ASSERT_EQUAL(run_step(model_unload, 0), STEP_CODE_DONE);
	CU_ASSERT_EQUAL(slept_s, 0);
	CU_ASSERT_EQUAL(run_step(model_unload, STEP_UNHURRIED), STEP_CODE_DONE);
	CU_ASSERT_TRUE(slept_s > 0);
}

static void
loaded_models_are_listed_as_words(void)
{
	char models[PROOF_MODELS];

	is_ollama = true;
	proof_models(owner_make_backend("one", ""), models);
	CU_ASSERT_STRING_EQUAL(models, "a:1 b:2");
	is_ollama = false;
	proof_models(owner_make_backend("one", ""), models);
	CU_ASSERT_STRING_EQUAL(models, "");
}

static void
benchmark_recognizes_embedding_model(void)
{
	completion_status = 500;
	completion_error = "out of memory";
	CU_ASSERT_EQUAL(run_step(model_bench, 0), STEP_CODE_REFUSED);
	CU_ASSERT_EQUAL(embedding_requests, 0);
	completion_error = "no logits are computed";
	(void)run_step(model_bench, 0);
	CU_ASSERT_EQUAL(embedding_requests, 2);
}

/* A waiting request loads another model as soon as there is room for it. */
static void
unload_reports_size_of_its_model(void)
{
	static const char *const responses[] = {
		"{\"models\":[{\"name\":\"tiny:latest\",\"size\":2097152}]}",
		"{\"models\":[{\"name\":\"big:latest\",\"size\":9437184}]}"
	};
	char text[128] = "";
	FILE *output = stdout;

	listings = responses;
	stdout = fmemopen(text, sizeof(text), "w");
	(void)run_step(model_unload, 0);
	fclose(stdout);
	stdout = output;
	listings = NULL;
	CU_ASSERT_STRING_EQUAL(text, "unloading tiny freed 2 MiB\n");
}

static const struct drover_backend_row discovered = { .name = "llama-server",
	.node = "a-node-with-a-name-that-leaves-no-room-for-that-of-a-backend",
	.url = "http://127.0.0.1:1" };

void	*__wrap_builtin_copy_table(const struct step_context *asked,
	    const char *name, size_t row_bytes, int64_t *count);

void *
__wrap_builtin_copy_table(const struct step_context *asked, const char *name,
    size_t row_bytes, int64_t *count)
{
	void *row = asked->config->backend_count == 0 &&
	    strcmp(name, "backend") == 0 ? malloc(row_bytes) : NULL;

	*count = row != NULL;
	return row != NULL ? memcpy(row, &discovered, row_bytes) : NULL;
}

static void
benchmark_finds_shortened_target(void)
{
	static const struct config config;
	char target[TARGET_BYTES];
	const struct step_context context = { .config = &config,
		.state_directory = "/nonexistent",
		.runtime_directory = "/nonexistent",
		.target = target, .argument = "tiny" };

	target_of_backend(target, discovered.node, discovered.name);
	completion_status = 500;
	completion_error = "no logits are computed";
	embedding_requests = 0;
	/* The core cannot name an address at which nothing is discovered. */
	(void)model_bench(&context);
	CU_ASSERT_EQUAL(embedding_requests, 0);
	setenv("OLLAMA_HOST", discovered.url, 1);
	(void)model_bench(&context);
	unsetenv("OLLAMA_HOST");
	CU_ASSERT_EQUAL(embedding_requests, 2);
}

static void
unload_waits_for_loading_model(void)
{
	model_state = "unloaded";
	/* Two of these are read before the unload is requested. */
	loading_responses = 4;
	CU_ASSERT_EQUAL(run_step(model_unload, 0), STEP_CODE_DONE);
	CU_ASSERT_EQUAL(loading_responses, 0);
}

static const struct suite_test tests[] = {
	{ "a loaded model must respond", loaded_model_must_respond },
	{ "only an unhurried unload waits for the routers",
	    only_unhurried_unload_waits_for_routers },
	{ "the loaded models are listed as words",
	    loaded_models_are_listed_as_words },
	{ "a benchmark recognizes an embedding model",
	    benchmark_recognizes_embedding_model },
	{ "an unload reports the size of its model",
	    unload_reports_size_of_its_model },
	{ "a benchmark finds a shortened target",
	    benchmark_finds_shortened_target },
	{ "an unload waits for a loading model",
	    unload_waits_for_loading_model },
};

SUITE_MAIN("effector-model", tests)
