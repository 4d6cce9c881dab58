/* Test how num_ctx is rewritten so that Ollama need not reload a model. */
#include <stdio.h>
#include <string.h>

#include "../suite.h"
#include "indexed.h"
#include "patched.h"
#include "protocol/request_fields.h"

/* Return the request body as the server would receive it. */
static const char *
asked_of(const char *body, struct context context)
{
	struct json_patch patch = { .text = NULL };
	char number[CONTEXT_TEXT_BYTES];
	bool changed = num_ctx_set(&context, indexed(body), number, &patch);

	return patched(body, changed, &patch);
}

static const char *
asked(const char *body, unsigned int loaded, unsigned int fixed)
{
	return asked_of(body, (struct context){ .loaded = loaded,
	    .fixed = fixed });
}

static void
smaller_context_raised_to_loaded_one(void)
{
	CU_ASSERT_STRING_EQUAL(asked("{\"a\":1,\"options\":{\"num_ctx\": "
	    "2048,\"seed\":1}}", 8192, 0), "{\"a\":1,\"options\":"
	    "{\"num_ctx\": 8192,\"seed\":1}}");
	CU_ASSERT_STRING_EQUAL(asked("{\"options\":{\"num_ctx\":8192}}",
	    8192, 0), "{\"options\":{\"num_ctx\":8192}}");
	CU_ASSERT_STRING_EQUAL(asked("{\"options\":{\"Num_Ctx\":1}}", 0, 512),
	    "{\"options\":{\"num_ctx\":512,\"Num_Ctx\":1}}");
	/* A larger context is passed through, and the model is reloaded. */
	CU_ASSERT_STRING_EQUAL(asked("{\"options\":{\"num_ctx\":9000}}",
	    8192, 0), "{\"options\":{\"num_ctx\":9000}}");
	CU_ASSERT_STRING_EQUAL(asked("{\"options\":{\"num_ctx\":9000}}",
	    0, 0), "{\"options\":{\"num_ctx\":9000}}");
	CU_ASSERT_STRING_EQUAL(asked("{\"options\":{\"num_ctx\":1e+05}}",
	    8192, 0), "{\"options\":{\"num_ctx\":1e+05}}");
	CU_ASSERT_STRING_EQUAL(asked("{\"options\":{}}", 8192, 0),
	    "{\"options\":{}}");
	CU_ASSERT_STRING_EQUAL(asked("{\"prompt\":\"a\"}", 8192, 0),
	    "{\"prompt\":\"a\"}");
	/* Invalid requests are passed through for the server to reject. */
	CU_ASSERT_STRING_EQUAL(asked("{\"options\":{\"num_ctx\":\"many\"}}",
	    8192, 0), "{\"options\":{\"num_ctx\":\"many\"}}");
	CU_ASSERT_STRING_EQUAL(asked("{\"options\":7}", 8192, 4096),
	    "{\"options\":7}");
	CU_ASSERT_STRING_EQUAL(asked("not JSON", 8192, 4096), "not JSON");
}

static void
unset_context_uses_larger_loaded_one(void)
{
	static const struct context more = { .loaded = 8192, .plain = 4096 };
	static const struct context less = { .loaded = 2048, .plain = 4096 };

	CU_ASSERT_STRING_EQUAL(asked_of("{\"prompt\":\"a\"}", more),
	    "{\"options\":{\"num_ctx\":8192},\"prompt\":\"a\"}");
	CU_ASSERT_STRING_EQUAL(asked_of("{\"options\":null}", more),
	    "{\"options\":{\"num_ctx\":8192}}");
	CU_ASSERT_STRING_EQUAL(asked_of("{\"options\":{\"num_ctx\":null}}",
	    more), "{\"options\":{\"num_ctx\":8192}}");
	CU_ASSERT_STRING_EQUAL(asked_of("{\"options\":{\"num_ctx\":\"x\"}}",
	    more), "{\"options\":{\"num_ctx\":\"x\"}}");
	CU_ASSERT_STRING_EQUAL(asked_of("{\"prompt\":\"a\"}", less),
	    "{\"prompt\":\"a\"}");
}

static void
route_can_fix_context_size(void)
{
	CU_ASSERT_STRING_EQUAL(asked(" {\"prompt\":\"a\"}", 0, 4096),
	    " {\"options\":{\"num_ctx\":4096},\"prompt\":\"a\"}");
	CU_ASSERT_STRING_EQUAL(asked("{\"options\":null}", 0, 4096),
	    "{\"options\":{\"num_ctx\":4096}}");
	CU_ASSERT_STRING_EQUAL(asked("{\"options\": { }}", 0, 4096),
	    "{\"options\": {\"num_ctx\":4096 }}");
	CU_ASSERT_STRING_EQUAL(asked("{\"options\":{\"seed\":1}}", 8192,
	    4096), "{\"options\":{\"num_ctx\":4096,\"seed\":1}}");
	CU_ASSERT_STRING_EQUAL(asked("{\"options\":{\"num_ctx\":9000}}", 0,
	    4096), "{\"options\":{\"num_ctx\":4096}}");
	CU_ASSERT_STRING_EQUAL(asked("{\"options\":{\"num_ctx\":4096}}", 0,
	    4096), "{\"options\":{\"num_ctx\":4096}}");
}

static const struct suite_test tests[] = {
	{ "a smaller context is raised to the loaded one",
	    smaller_context_raised_to_loaded_one },
	{ "an unset context uses a larger loaded one",
	    unset_context_uses_larger_loaded_one },
	{ "a route can fix the context size", route_can_fix_context_size },
};

SUITE_MAIN("router-num_ctx", tests)
