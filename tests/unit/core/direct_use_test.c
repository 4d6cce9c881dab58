#include "core/sample/direct_use.h"

#include <string.h>

#include "lib/util.h"
#include "tests/unit/suite.h"

static struct direct_use use;
static struct direct_sample sample;

/* Repeat the sample once a second, and return true if there is direct use. */
static bool
run(int seconds)
{
	while (seconds-- > 0) {
		sample.now_ns += NS_PER_S;
		direct_use_update(&use, &sample);
		sample.has_renewal = false;
	}
	sample.client = "";
	sample.has_own_use = sample.has_canary = false;
	return use.period.since_ns != 0;
}

static void
begin(void)
{
	memset(&use, 0, sizeof(use));
	sample = (struct direct_sample){ .client = "",
		.now_ns = 1000 * NS_PER_S };
	CU_ASSERT_FALSE(run(60));
}

static void
open_request_counts(void)
{
	begin();
	sample.client = "192.0.2.1";
	CU_ASSERT_FALSE(run(1));
	CU_ASSERT_FALSE(run(5));
	sample.client = "192.0.2.1";
	CU_ASSERT_TRUE(run(2));
	sample.client = "::1";
	CU_ASSERT_TRUE(run(2));
	CU_ASSERT_STRING_EQUAL(use.period.clients, "192.0.2.1 ::1");
	CU_ASSERT_TRUE(run(890));
	CU_ASSERT_FALSE(run(20));
}

static void
short_request_counts(void)
{
	begin();
	sample.has_renewal = true;
	CU_ASSERT_TRUE(run(5));
}

static void
own_requests_do_not_count(void)
{
	begin();
	sample.has_own_use = true;
	(void)run(1);
	(void)run(9);
	sample.has_renewal = true;
	CU_ASSERT_FALSE(run(60));

	/* The router reports its request after the server has. */
	sample.has_renewal = true;
	(void)run(2);
	sample.has_own_use = true;
	(void)run(1);
	CU_ASSERT_FALSE(run(60));
}

static void
logged_request_counts(void)
{
	begin();
	sample.has_log = true;
	direct_use_count(&use, sample.now_ns, "192.0.2.1", false);
	direct_use_count(&use, sample.now_ns, "", true);
	CU_ASSERT_TRUE(run(890));
	CU_ASSERT_EQUAL(use.period.requests, 2);
	CU_ASSERT_EQUAL(use.period.errors, 1);
	CU_ASSERT_STRING_EQUAL(use.period.clients, "192.0.2.1");
	CU_ASSERT_FALSE(run(20));
}

static void
management_does_not_count(void)
{
	begin();
	sample.has_log = true;
	sample.client = "::1";
	(void)run(2);
	CU_ASSERT_TRUE(run(5));
	CU_ASSERT_FALSE(run(1));
}

static const struct suite_test tests[] = {
	{ "an open request counts for 15 minutes", open_request_counts },
	{ "a request between two samples counts", short_request_counts },
	{ "managing models does not count", management_does_not_count },
	{ "drover's own requests do not count", own_requests_do_not_count },
	{ "a logged request counts for 15 minutes", logged_request_counts },
};

SUITE_MAIN("core-direct-use", tests)
