/* Test the rate, token and concurrency limits of keys, in virtual time. */
#include <math.h>
#include <stdio.h>
#include <string.h>

#include "router/auth/quota.h"
#include "tests/unit/suite.h"
#include "text/utc.h"

#define HASH_A	"aaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaa" \
	"aaaa"

static struct grants grants;
static struct drover_key_row rows[3];
static struct grant_refusal refusal;
static struct grant_use use;
static int64_t now_ms;

static void
take(size_t count)
{
	CU_ASSERT_EQUAL_FATAL(quota_load_keys(&grants, rows, count, now_ms), 0);
}

/* Install key "shop" with these limits, and key "bo" without limits. */
static void
begin(double requests, double tokens, double at_once)
{
	quota_free(&grants);
	memset(rows, 0, sizeof(rows));
	now_ms = 1000;
	snprintf(rows[0].name, sizeof(rows[0].name), "shop");
	snprintf(rows[1].name, sizeof(rows[1].name), "bo");
	memcpy(rows[0].digest, HASH_A, sizeof(HASH_A));
	rows[0].share = rows[1].share = 100;
	rows[0].requests_limit = requests;
	rows[0].tokens_limit = tokens;
	rows[0].concurrency = at_once;
	take(2);
}

static struct grant *
shop(void)
{
	return quota_of_name(&grants, "shop");
}

static bool
admit(void)
{
	return grant_admit(&grants, shop(), &use, now_ms, now_ms * 1000000,
	    &refusal);
}

/* Return how many sequential requests are admitted, up to 1000. */
static int
admitted(void)
{
	int count = 0;

	for (; count < 1000 && admit(); count++)
		grant_release(shop(), &use, 0, now_ms);
	return count;
}

static void
keys_are_found_by_their_digest_alone(void)
{
	unsigned char digest[DIGEST_BYTES];

	begin(0, 0, 0);
	memset(digest, 0xaa, sizeof(digest));
	CU_ASSERT_PTR_EQUAL(quota_of_secret(&grants, digest), shop());
	digest[31] = 0xab;
	CU_ASSERT_PTR_NULL(quota_of_secret(&grants, digest));
	memset(digest, 0, sizeof(digest));
	CU_ASSERT_PTR_NULL(quota_of_secret(&grants, digest));
	CU_ASSERT_PTR_NULL(quota_of_name(&grants, "other"));
	CU_ASSERT_EQUAL(admitted(), 1000);
}

static void
request_allowance_refills_evenly(void)
{
	begin(60, 0, 0);
	CU_ASSERT_EQUAL(admitted(), 60);
	CU_ASSERT_EQUAL(refusal.status, 429);
	CU_ASSERT_EQUAL(refusal.retry_after_s, 1);
	now_ms += 5000;
	CU_ASSERT_EQUAL(admitted(), 5);
	now_ms += 3600000;
	CU_ASSERT_EQUAL(admitted(), 60);
	CU_ASSERT_EQUAL(shop()->usage.requests, 128);
	CU_ASSERT_EQUAL(shop()->usage.refused, 3);
}

/* A share below one request per minute must still admit some requests. */
static void
small_share_still_admits_requests(void)
{
	int i, count = 0;

	begin(1, 0, 0);
	rows[0].share = 25;
	take(2);
	for (i = 0; i < 3600; i++) {
		now_ms += 1000;
		count += admitted();
	}
	CU_ASSERT_TRUE(count >= 15 && count <= 16);
	rows[0].share = 0;
	take(2);
	CU_ASSERT_EQUAL(admitted(), 0);
}

static void
token_debt_delays_next_request(void)
{
	begin(0, 6000, 0);
	CU_ASSERT_TRUE(admit());
	grant_release(shop(), &use, 12000, now_ms);
	CU_ASSERT_FALSE(admit());
	CU_ASSERT_EQUAL(refusal.retry_after_s, 61);
	now_ms += 60000;
	CU_ASSERT_FALSE(admit());
	now_ms += 100;
	CU_ASSERT_TRUE(admit());
	grant_release(shop(), &use, 0, now_ms);
	CU_ASSERT_EQUAL(shop()->usage.tokens, 12000);
}

static void
concurrent_requests_limited(void)
{
	begin(0, 0, 3);
	CU_ASSERT_TRUE(admit());
	CU_ASSERT_TRUE(admit());
	CU_ASSERT_TRUE(admit());
	CU_ASSERT_FALSE(admit());
	grant_release(shop(), &use, 0, now_ms);
	CU_ASSERT_TRUE(admit());
	/* A node's share of the concurrency limit is at least one. */
	rows[0].share = 10;
	take(2);
	CU_ASSERT_FALSE(admit());
	grant_release(shop(), &use, 0, now_ms);
	grant_release(shop(), &use, 0, now_ms);
	grant_release(shop(), &use, 0, now_ms);
	CU_ASSERT_TRUE(admit());
	grant_release(shop(), &use, 0, now_ms);
}

static void
changing_limit_grants_no_extra_allowance(void)
{
	begin(60, 0, 0);
	CU_ASSERT_EQUAL(admitted(), 60);
	rows[0].requests_limit = 600;
	take(2);
	CU_ASSERT_EQUAL(admitted(), 0);
	now_ms += 6000;
	CU_ASSERT_EQUAL(admitted(), 60);
	rows[0].requests_limit = 0;
	take(2);
	CU_ASSERT_EQUAL(admitted(), 1000);
	rows[0].requests_limit = 10;
	take(2);
	CU_ASSERT_EQUAL(admitted(), 10);
}

static void
running_requests_finish_after_revocation(void)
{
	struct grant *held;

	begin(0, 0, 0);
	held = shop();
	CU_ASSERT_TRUE(admit());
	CU_ASSERT_EQUAL(grants.used_count, 1);
	CU_ASSERT_EQUAL(quota_load_keys(&grants, &rows[1], 1, now_ms), 0);
	CU_ASSERT_PTR_NULL(shop());
	CU_ASSERT_EQUAL(grants.used_count, 0);
	grant_release(held, &use, 7, now_ms);
	CU_ASSERT_EQUAL(quota_load_keys(&grants, NULL, 0, now_ms), 0);
	CU_ASSERT_EQUAL(grants.count, 0);
}

static void
an_expired_key_is_refused(void)
{
	begin(0, 0, 0);
	rows[0].expires = now_ms * 1000000 + 1;
	take(2);
	CU_ASSERT_EQUAL(admitted(), 1000);
	now_ms++;
	CU_ASSERT_FALSE(admit());
	CU_ASSERT_EQUAL(refusal.status, 401);
	quota_free(&grants);
}

static void
old_secret_is_accepted_until_the_overlap_ends(void)
{
	unsigned char old[DIGEST_BYTES], current[DIGEST_BYTES];

	begin(0, 0, 0);
	memset(old, 0xaa, sizeof(old));
	memset(current, 0x11, sizeof(current));
	memcpy(rows[0].old_digest, HASH_A, sizeof(HASH_A));
	memset(rows[0].digest, '1', 64);
	rows[0].old_expires = 5000;
	take(2);
	CU_ASSERT_PTR_EQUAL(quota_of_secret(&grants, old), shop());
	CU_ASSERT_PTR_EQUAL(quota_of_secret(&grants, current), shop());
	CU_ASSERT_FALSE(grant_is_replaced(shop(), old, 4999));
	CU_ASSERT_TRUE(grant_is_replaced(shop(), old, 5000));
	CU_ASSERT_FALSE(grant_is_replaced(shop(), current, 5000));
}

static void
budgets_reset_with_utc_days_and_months(void)
{
	const int64_t first = utc_read("2027-12-30T23:59:00Z");
	const int64_t second = utc_read("2027-12-31T00:00:00Z");
	char why[128];

	begin(0, 0, 0);
	rows[0].day_limit = 100;
	rows[0].month_limit = 250;
	rows[0].day_tokens = 60;
	rows[0].month_tokens = 110;
	rows[0].counted = first;
	take(2);
	CU_ASSERT_EQUAL(grant_check_budgets(shop(), first, why), 0);
	/* Local tokens count before the core has seen them. */
	grant_charge(shop(), 40, first);
	CU_ASSERT_EQUAL(grant_check_budgets(shop(), first, why), 60);
	CU_ASSERT_STRING_EQUAL(why, "your key has used its daily budget of "
	    "100 tokens, which resets at 2027-12-31T00:00:00Z");
	/* Yesterday's total does not count, even if the core still shows it. */
	rows[0].day_tokens = 100;
	take(2);
	CU_ASSERT_EQUAL(grant_check_budgets(shop(), second, why), 0);
	grant_charge(shop(), 100, second);
	CU_ASSERT_EQUAL(grant_check_budgets(shop(), second, why), 86400);
	CU_ASSERT_STRING_EQUAL(why, "your key has used its monthly budget of "
	    "250 tokens, which resets at 2028-01-01T00:00:00Z");
	CU_ASSERT_EQUAL(grant_check_budgets(shop(),
	    utc_read("2028-01-01T00:00:00Z"), why), 0);
	CU_ASSERT_EQUAL(shop()->usage.refused, 2);
}

static void
budgets_recover_after_clock_is_set_back(void)
{
	const int64_t wrong = utc_read("2037-06-01T12:00:00Z");
	const int64_t today = utc_read("2027-12-30T12:00:00Z");
	const int64_t midnight = utc_read("2027-12-31T00:00:00Z");
	char why[128];

	begin(0, 0, 0);
	rows[0].day_limit = 100;
	take(2);
	grant_charge(shop(), 1, wrong);
	grant_charge(shop(), 100, today);
	CU_ASSERT_EQUAL(grant_check_budgets(shop(), today, why), 43200);
	CU_ASSERT_EQUAL(grant_check_budgets(shop(), midnight, why), 0);
	/* A request that arrived just before midnight resets nothing. */
	grant_charge(shop(), 100, midnight);
	(void)grant_check_budgets(shop(), midnight - 1, why);
	CU_ASSERT_EQUAL(grant_check_budgets(shop(), midnight, why), 86400);
}

static const struct suite_test tests[] = {
	{ "budgets recover after the clock is set back",
	    budgets_recover_after_clock_is_set_back },
	{ "an old secret is accepted until the overlap ends",
	    old_secret_is_accepted_until_the_overlap_ends },
	{ "budgets reset with UTC days and months",
	    budgets_reset_with_utc_days_and_months },
	{ "keys are found by their digest alone",
	    keys_are_found_by_their_digest_alone },
	{ "the request allowance refills evenly",
	    request_allowance_refills_evenly },
	{ "a small share still admits requests",
	    small_share_still_admits_requests },
	{ "token debt delays the next request",
	    token_debt_delays_next_request },
	{ "concurrent requests are limited", concurrent_requests_limited },
	{ "changing a limit grants no extra allowance",
	    changing_limit_grants_no_extra_allowance },
	{ "running requests finish after revocation",
	    running_requests_finish_after_revocation },
	{ "an expired key is refused", an_expired_key_is_refused },
};

SUITE_MAIN("router-quota", tests)
