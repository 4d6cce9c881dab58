/*
 * Test that backend discovery lists each address only once.  No server is
 * contacted.
 */
#include <stdlib.h>

#include "core/sample/backends.h"
#include "tests/unit/suite.h"

/* Return the number of addresses to probe with the given OLLAMA_HOST. */
static size_t
places(const char *ollama_host)
{
	struct config_errors errors = { 0 };
	struct backends backends;
	struct config *config;
	uv_loop_t loop;
	size_t count;

	setenv("OLLAMA_HOST", ollama_host, 1);
	CU_ASSERT_EQUAL_FATAL(config_load(&config, NULL, &errors), 0);
	CU_ASSERT_EQUAL_FATAL(uv_loop_init(&loop), 0);
	CU_ASSERT_EQUAL_FATAL(backends_start(&backends, &loop, config), 0);
	count = backends.count;
	/* Stop before the loop runs, so that no probe is sent. */
	backends_stop(&backends);
	uv_run(&loop, UV_RUN_DEFAULT);
	CU_ASSERT_EQUAL(uv_loop_close(&loop), 0);
	config_free(config);
	return count;
}

static void
no_address_probed_twice(void)
{
	CU_ASSERT_EQUAL(places("127.0.0.1:11434"), 7);
	CU_ASSERT_EQUAL(places("0.0.0.0:8000"), 6);
	CU_ASSERT_EQUAL(places("localhost:30000"), 6);
	CU_ASSERT_EQUAL(places("192.0.2.1:8000"), 7);
}

static const struct suite_test tests[] = {
	{ "no address is probed twice", no_address_probed_twice },
};

SUITE_MAIN("core-backends", tests)
