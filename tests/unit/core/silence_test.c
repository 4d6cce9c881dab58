/* Test how the detection settings determine the timeout for a silent node. */
#include <string.h>

#include "config/config.h"
#include "core/cluster/cluster.h"
#include "tests/unit/suite.h"

static int64_t
silence_with(const char *text)
{
	struct config_errors errors = { 0 };
	struct config *config = NULL;
	int64_t silence_ms;

	CU_ASSERT_EQUAL_FATAL(config_load_text(&config, "test", text,
	    strlen(text), &errors), 0);
	silence_ms = liveness_get_timeout_ms(config);
	config_free(config);
	return silence_ms;
}

static void
longest_configured_timeout_applies(void)
{
	CU_ASSERT_EQUAL(silence_with(""), 0);
	CU_ASSERT_EQUAL(silence_with("detection: {timeout: 10s, "
	    "failure_threshold: 3, check_interval: 5s}"), 15000);
	CU_ASSERT_EQUAL(silence_with("detection: {timeout: 30s}"), 30000);
	CU_ASSERT_EQUAL(silence_with("detection: {failure_threshold: 4}"),
	    20000);
	CU_ASSERT_EQUAL(silence_with("detection: {check_interval: 10s, "
	    "failure_threshold: 3}"), 30000);
	CU_ASSERT_EQUAL(silence_with("detection: {timeout: 1m, "
	    "failure_threshold: 4}"), 60000);
}

static const struct suite_test tests[] = {
	{ "the longest configured timeout applies",
	    longest_configured_timeout_applies },
};

SUITE_MAIN("core-silence", tests)
