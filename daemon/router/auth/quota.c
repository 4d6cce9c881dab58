#include "router/auth/quota.h"

#include <errno.h>
#include <math.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <openssl/crypto.h>

#include "lib/str.h"
#include "lib/util.h"
#include "text/utc.h"

/* A request may be checked this long after the time at which it arrived. */
#define LATE_NS	(3600 * NS_PER_S)

static const char *const limit_messages[LEASE_LIMITS] = {
	[LEASE_REQUESTS] = "your key has reached its request rate limit",
	[LEASE_TOKENS] = "your key has reached its token rate limit",
	[LEASE_SLOTS] = "your key has reached its limit of concurrent requests",
};

/* Return this node's share of a limit. */
static double
local_share(const struct drover_key_row *row, double limit)
{
	return isnan(row->share) ? limit : limit * row->share / 100;
}

static void
refill_bucket(struct bucket *bucket, double limit, int64_t now_ms)
{
	double more = limit * (double)(now_ms - bucket->at_ms) / MINUTE_MS;

	bucket->level = fmin(bucket->level + more, limit);
	bucket->at_ms = now_ms;
}

/* Return the time in seconds until the bucket reaches the wanted level. */
static unsigned int
wait_s(const struct bucket *bucket, double limit, double wanted)
{
	double seconds = limit <= 0 ? 60 :
	    (wanted - bucket->level) * 60 / limit;

	return (unsigned int)fmax(1, fmin(ceil(seconds), 3600));
}

static int
compare_names(const void *left, const void *right)
{
	const struct grant *const *one = left, *const *other = right;

	return strcmp((*one)->row.name, (*other)->row.name);
}

static int
compare_digests(const void *left, const void *right)
{
	const struct grant_secret *one = left, *other = right;

	return memcmp(one->digest, other->digest, DIGEST_BYTES);
}

static bool
read_digest(const char *text, unsigned char digest[DIGEST_BYTES])
{
	size_t i;

	if (!digest_text_is_valid(text))
		return false;
	for (i = 0; i < DIGEST_BYTES; i++)
		digest[i] = (unsigned char)(hex_digit(text[2 * i]) * 16 +
		    hex_digit(text[2 * i + 1]));
	return true;
}

static struct grant *
new_grant(const struct drover_key_row *row, int64_t now_ms)
{
	struct grant *grant = calloc(1, sizeof(*grant));

	if (grant == NULL)
		return NULL;
	grant->row = *row;
	grant->requests = (struct bucket){ local_share(row,
	    row->requests_limit), now_ms };
	grant->tokens = (struct bucket){ local_share(row, row->tokens_limit),
		now_ms };
	str_set(grant->usage.key, sizeof(grant->usage.key), row->name);
	return grant;
}

/*
 * Apply a changed limit.  The bucket keeps its relative level, and a new limit
 * starts with a full bucket.
 */
static void
resize_bucket(struct bucket *bucket, double old_limit, double limit,
    int64_t now_ms)
{
	refill_bucket(bucket, old_limit, now_ms);
	bucket->level = old_limit <= 0 ? limit :
	    bucket->level * limit / old_limit;
}

static void
update_limits(struct grant *grant, const struct drover_key_row *row,
    int64_t now_ms)
{
	const struct drover_key_row *old = &grant->row;
	const double limits[LEASE_LIMITS] = { fmax(row->requests_limit, 0),
		fmax(row->tokens_limit, 0), fmax(row->concurrency, 0) };

	lease_set_limits(&grant->lease, limits, now_ms);
	resize_bucket(&grant->requests, local_share(old, old->requests_limit),
	    local_share(row, row->requests_limit), now_ms);
	resize_bucket(&grant->tokens, local_share(old, old->tokens_limit),
	    local_share(row, row->tokens_limit), now_ms);
	grant->row = *row;
}

static void
free_grant(struct grant *grant)
{
	lease_free(&grant->lease);
	free(grant);
}

static void
free_if_revoked(struct grant *grant)
{
	if (grant->revoked && grant->usage.in_flight == 0 &&
	    grant->lease.waiting == 0)
		free_grant(grant);
}

static void
free_arrays(struct grants *grants)
{
	free(grants->list);
	free(grants->secrets);
	free(grants->used);
}

/* Free an incomplete table, except for the grants that are still in use. */
static void
discard_table(const struct grants *grants, struct grants *table)
{
	size_t i;

	for (i = 0; i < table->count; i++)
		if (quota_of_name(grants, table->list[i]->row.name) !=
		    table->list[i])
			free(table->list[i]);
	free_arrays(table);
}

/* Build the new list, reusing existing grants. */
static int
build_table(const struct grants *grants, struct grants *table,
    const struct drover_key_row *rows, size_t count, int64_t now_ms)
{
	size_t i;

	table->list = calloc(count + 1, sizeof(struct grant *));
	table->secrets = calloc(2 * count + 1, sizeof(*table->secrets));
	table->used = calloc(count + 1, sizeof(struct grant *));
	if (table->list == NULL || table->secrets == NULL ||
	    table->used == NULL)
		return -ENOMEM;
	for (i = 0; i < count; i++) {
		table->list[i] = quota_of_name(grants, rows[i].name);
		if (table->list[i] == NULL)
			table->list[i] = new_grant(&rows[i], now_ms);
		if (table->list[i] == NULL)
			return -ENOMEM;
		table->count++;
	}
	return 0;
}

static void
add_secret(struct grants *grants, struct grant *grant, const char *digest)
{
	struct grant_secret *secret = &grants->secrets[grants->secret_count];

	secret->grant = grant;
	grants->secret_count += read_digest(digest, secret->digest);
}

/* Replace the grants with a sorted table, and revoke the keys that it lacks. */
static void
install_table(struct grants *grants, struct grants *table)
{
	struct grant *grant;
	size_t i;

	/* Drop removed keys from the "used" list before they are freed. */
	for (i = 0; i < grants->used_count; i++)
		if (quota_of_name(table, grants->used[i]->row.name) != NULL)
			table->used[table->used_count++] = grants->used[i];
	for (i = 0; i < grants->count; i++) {
		grant = grants->list[i];
		if (quota_of_name(table, grant->row.name) != NULL)
			continue;
		grant->revoked = true;
		free_if_revoked(grant);
	}
	for (i = 0; i < table->count; i++) {
		grant = table->list[i];
		add_secret(table, grant, grant->row.digest);
		add_secret(table, grant, grant->row.old_digest);
	}
	qsort(table->secrets, table->secret_count, sizeof(*table->secrets),
	    compare_digests);
	free_arrays(grants);
	table->owners = grants->owners;
	*grants = *table;
}

int
quota_load_keys(struct grants *grants, const struct drover_key_row *rows,
    size_t count, int64_t now_ms)
{
	struct grants table = { 0 };
	int error = build_table(grants, &table, rows, count, now_ms);
	size_t i;

	if (error != 0) {
		discard_table(grants, &table);
		return error;
	}
	for (i = 0; i < count; i++)
		update_limits(table.list[i], &rows[i], now_ms);
	qsort(table.list, count, sizeof(struct grant *), compare_names);
	install_table(grants, &table);
	return 0;
}

void
quota_free(struct grants *grants)
{
	size_t i;

	for (i = 0; i < grants->count; i++)
		free_grant(grants->list[i]);
	free_arrays(grants);
	memset(grants, 0, sizeof(*grants));
}

/*
 * Find a key by the digest of its secret. A client cannot choose the digest, so
 * the timing of the search reveals nothing about the stored secrets.
 */
struct grant *
quota_of_secret(const struct grants *grants,
    const unsigned char digest[DIGEST_BYTES])
{
	struct grant_secret wanted, *found;

	memcpy(wanted.digest, digest, DIGEST_BYTES);
	found = grants->secret_count == 0 ? NULL : bsearch(&wanted,
	    grants->secrets, grants->secret_count, sizeof(wanted),
	    compare_digests);
	return found != NULL && CRYPTO_memcmp(found->digest, digest,
	    DIGEST_BYTES) == 0 ? found->grant : NULL;
}

/*
 * Check whether the digest is that of an expired old secret. The core also
 * removes such secrets, but it may not be running.
 */
bool
grant_is_replaced(const struct grant *grant,
    const unsigned char digest[DIGEST_BYTES], int64_t now_ns)
{
	unsigned char old[DIGEST_BYTES];

	return grant->row.old_expires <= now_ns &&
	    read_digest(grant->row.old_digest, old) &&
	    memcmp(old, digest, DIGEST_BYTES) == 0;
}

struct grant *
quota_of_name(const struct grants *grants, const char *name)
{
	struct grant key, *wanted = &key, **found;

	if (grants->count == 0 ||
	    str_copy(key.row.name, sizeof(key.row.name), name) != 0)
		return NULL;
	found = bsearch(&wanted, grants->list, grants->count, sizeof(wanted),
	    compare_names);
	return found == NULL ? NULL : *found;
}

bool
grant_has_limits(const struct grant *grant)
{
	return grant->row.requests_limit > 0 || grant->row.tokens_limit > 0 ||
	    grant->row.concurrency > 0;
}

/* Refill both buckets, then check them and the concurrency limit. */
static bool
check_limits(struct grant *grant, int64_t now_ms, struct grant_refusal *refusal)
{
	const struct drover_key_row *row = &grant->row;
	double requests = local_share(row, row->requests_limit);
	double tokens = local_share(row, row->tokens_limit);
	/* The allowance per minute may be less than one request. */
	double one = fmin(1, requests);

	refill_bucket(&grant->requests, requests, now_ms);
	refill_bucket(&grant->tokens, tokens, now_ms);
	if (row->concurrency > 0 && grant->usage.in_flight >=
	    ceil(local_share(row, row->concurrency)))
		*refusal = (struct grant_refusal){ 429,
			limit_messages[LEASE_SLOTS], 1 };
	else if (row->requests_limit > 0 &&
	    (requests <= 0 || grant->requests.level < one))
		*refusal = (struct grant_refusal){ 429,
			limit_messages[LEASE_REQUESTS],
			wait_s(&grant->requests, requests, one) };
	else if (row->tokens_limit > 0 && grant->tokens.level <= 0)
		*refusal = (struct grant_refusal){ 429,
			limit_messages[LEASE_TOKENS],
			wait_s(&grant->tokens, tokens, 1) };
	else
		return true;
	return false;
}

static bool
has_expired(const struct grant *grant, int64_t now_ns,
    struct grant_refusal *refusal)
{
	if (grant->row.expires == 0 || grant->row.expires > now_ns)
		return false;
	*refusal = (struct grant_refusal){ 401, "your key has expired", 0 };
	return true;
}

bool
grant_hold(struct grant *grant, int64_t now_ns, struct grant_refusal *refusal)
{
	if (has_expired(grant, now_ns, refusal))
		return false;
	grant->usage.in_flight++;
	return true;
}

static void
stop_waiting(struct grant *grant, struct grant_use *use)
{
	grant->lease.waiting -= use->waits;
	use->waits = false;
}

/* Check the limits of the whole cluster, or else this node's share. */
static bool
check_lease(struct grant *grant, struct grant_use *use, int64_t now_ms,
    struct grant_refusal *refusal)
{
	struct lease *lease = &grant->lease;
	enum lease_verdict verdict;
	int limit = lease->exhausted;

	if (!use->waits)
		use->since_ms = now_ms;
	verdict = lease_check(lease, &use->waits, use->since_ms, now_ms);
	if (verdict == LEASE_UNKNOWN)
		return check_limits(grant, now_ms, refusal);
	if (verdict != LEASE_REFUSE)
		return verdict == LEASE_ADMIT;
	*refusal = (struct grant_refusal){ 429, limit_messages[limit], 1 };
	if (limit < LEASE_RATES)
		refusal->retry_after_s = wait_s(&(struct bucket){
		    lease->levels[limit], now_ms }, lease->limits[limit], 1);
	return false;
}

bool
grant_admit(struct grants *grants, struct grant *grant, struct grant_use *use,
    int64_t now_ms, int64_t now_ns, struct grant_refusal *refusal)
{
	bool leases = grants->owners.count > 0 && grant_has_limits(grant);
	bool admitted;

	if (grant->revoked)
		*refusal = (struct grant_refusal){ 401, "the key is not valid",
			0 };
	if (grant->revoked || has_expired(grant, now_ns, refusal)) {
		stop_waiting(grant, use);
		free_if_revoked(grant);
		return false;
	}
	if (!grant->used)
		grants->used[grants->used_count++] = grant;
	grant->used = true;
	if (!leases)
		stop_waiting(grant, use);
	admitted = leases ? check_lease(grant, use, now_ms, refusal) :
	    check_limits(grant, now_ms, refusal);
	if (use->waits)
		return false;
	grant->usage.requests++;
	grant->usage.last = now_ns;
	if (!admitted) {
		grant->usage.refused++;
		return false;
	}
	use->leased = leases;
	if (leases)
		lease_start(&grant->lease);
	grant->requests.level--;
	grant->usage.in_flight++;
	return true;
}

void
grant_release(struct grant *grant, struct grant_use *use, unsigned int tokens,
    int64_t now_ms)
{
	refill_bucket(&grant->tokens,
	    local_share(&grant->row, grant->row.tokens_limit), now_ms);
	grant->tokens.level -= tokens;
	grant->usage.tokens += tokens;
	if (use->leased)
		lease_finish(&grant->lease, tokens);
	if (use->waits)
		stop_waiting(grant, use);
	else
		grant->usage.in_flight--;
	free_if_revoked(grant);
}

void
grant_renew(struct grant *grant, const struct lease_reply *reply,
    int64_t now_ms)
{
	const double *levels = grant->lease.levels;

	lease_apply(&grant->lease, reply, now_ms);
	if (reply == NULL)
		return;
	grant->requests = (struct bucket){
		local_share(&grant->row, levels[LEASE_REQUESTS]), now_ms };
	grant->tokens = (struct bucket){
		local_share(&grant->row, levels[LEASE_TOKENS]), now_ms };
}

static int64_t
period_end(enum budget_period period, int64_t time_ns)
{
	return period == BUDGET_DAY ? utc_day_end(time_ns) :
	    utc_month_end(time_ns);
}

/*
 * Reset the counts of the periods that have ended, and of those that are far in
 * the future because the clock has been set back.
 */
static void
advance_periods(struct grant *grant, int64_t now_ns)
{
	enum budget_period period;
	int64_t end_ns;

	for (period = 0; period < BUDGET_PERIODS; period++) {
		end_ns = grant->spent[period].end_ns;
		if (now_ns < end_ns &&
		    end_ns <= period_end(period, now_ns + LATE_NS))
			continue;
		grant->spent[period] = (struct budget_use){ 0,
			period_end(period, now_ns) };
	}
}

/* If both budgets are exhausted, report the monthly one, which resets later. */
unsigned int
grant_check_budgets(struct grant *grant, int64_t now_ns, char why[128])
{
	const struct drover_key_row *row = &grant->row;
	const double limits[] = { row->day_limit, row->month_limit };
	const double totals[] = { row->day_tokens, row->month_tokens };
	enum budget_period period;
	struct budget_use *spent;
	unsigned int seconds = 0;
	char when[UTC_BYTES];

	advance_periods(grant, now_ns);
	for (period = 0; period < BUDGET_PERIODS; period++) {
		spent = &grant->spent[period];
		if (!(limits[period] > 0))
			continue;
		if (period_end(period, row->counted) == spent->end_ns)
			spent->tokens = fmax(spent->tokens, totals[period]);
		if (spent->tokens < limits[period])
			continue;
		str_fmt(why, 128, "your key has used its %s budget of %.0f "
		    "tokens, which resets at %s",
		    period == BUDGET_DAY ? "daily" : "monthly", limits[period],
		    utc_text(when, spent->end_ns / NS_PER_S));
		seconds = (unsigned int)((spent->end_ns - now_ns - 1) /
		    NS_PER_S + 1);
	}
	grant->usage.refused += seconds > 0;
	return seconds;
}

void
grant_charge(struct grant *grant, unsigned int tokens, int64_t now_ns)
{
	advance_periods(grant, now_ns);
	grant->spent[BUDGET_DAY].tokens += tokens;
	grant->spent[BUDGET_MONTH].tokens += tokens;
}
