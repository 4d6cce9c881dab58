/*
 * Test the response cache: storage, eviction, expiry, which requests and
 * responses are cacheable, and invalidation when a model changes.
 */
#include <stdlib.h>
#include <string.h>

#include "../suite.h"
#include "indexed.h"
#include "router/cache/filter.h"
#include "router/cache/store.h"

#define SIZE	((size_t)80 << 10)
#define TIME_MS	1000
#define ANY_AGE	INT64_MAX

static struct cache *cache;
static char bytes[SIZE];

static void
begin(void)
{
	CU_ASSERT_EQUAL_FATAL(cache_make(&cache), 0);
	cache_change(cache, SIZE, TIME_MS);
}

static const unsigned char *
key_of(unsigned int number)
{
	static unsigned char key[CACHE_KEY_BYTES];

	/* Groups of keys share a bucket and differ only in the last bytes. */
	key[0] = (unsigned char)(number / 3);
	memcpy(key + CACHE_KEY_BYTES - sizeof(number), &number, sizeof(number));
	return key;
}

static struct cache_counts
counts(void)
{
	struct cache_counts all;

	cache_counts(cache, &all);
	return all;
}

/* Store a response, adding it in two parts.  Returns whether it fit. */
static bool
put(unsigned int number, size_t length, int64_t now_ms)
{
	struct cache_entry *entry = cache_begin(cache, key_of(number));
	bool fits;

	if (entry == NULL)
		return false;
	memset(bytes, (int)number, length);
	fits = cache_add(cache, entry, bytes, length - 1) &&
	    cache_add(cache, entry, bytes, 1);
	CU_ASSERT(counts().bytes <= counts().size);
	if (fits)
		cache_keep(cache, entry, now_ms);
	cache_release(cache, entry);
	return fits;
}

/* Look up and verify a response.  Returns its length, or 0 on a miss. */
static size_t
get(unsigned int number, int64_t age_ms, int64_t now_ms)
{
	struct cache_entry *entry = cache_find(cache, key_of(number), age_ms,
	    now_ms);
	size_t length;

	if (entry == NULL)
		return 0;
	length = entry->length;
	memset(bytes, (int)number, length);
	CU_ASSERT_EQUAL(memcmp(entry->body, bytes, length), 0);
	cache_release(cache, entry);
	return length;
}

static void
stored_response_found(void)
{
	unsigned int i;

	begin();
	for (i = 0; i < 200; i++)
		CU_ASSERT(put(i, 1 + i % 7, 0));
	for (i = 0; i < 200; i++)
		CU_ASSERT_EQUAL(get(i, ANY_AGE, 0), 1 + i % 7);
	CU_ASSERT_EQUAL(get(200, ANY_AGE, 0), 0);
	CU_ASSERT(put(4, 99, 0));
	CU_ASSERT_EQUAL(get(4, ANY_AGE, 0), 99);
	CU_ASSERT_EQUAL(counts().entries, 200);
	cache_change(cache, 0, TIME_MS);
	CU_ASSERT_EQUAL(counts().bytes, 0);
	CU_ASSERT_FALSE(put(1, 1, 0));
	cache_free(cache);
}

static void
least_used_entry_evicted(void)
{
	unsigned int i;

	begin();
	for (i = 0; i < 50; i++) {
		CU_ASSERT(put(i, SIZE / 10, 0));
		CU_ASSERT_NOT_EQUAL(get(0, ANY_AGE, 0), 0);
	}
	CU_ASSERT_EQUAL(get(1, ANY_AGE, 0), 0);
	CU_ASSERT_NOT_EQUAL(get(45, ANY_AGE, 0), 0);
	CU_ASSERT(put(60, SIZE / CACHE_LARGEST_PART, 0));
	CU_ASSERT_FALSE(put(61, SIZE / CACHE_LARGEST_PART + 1, 0));
	CU_ASSERT_EQUAL(get(61, ANY_AGE, 0), 0);
	cache_free(cache);
}

static void
entries_being_read_kept_and_counted(void)
{
	struct cache_entry *held[10];
	unsigned int i, count;

	begin();
	for (count = 0; count < 10 && put(count, SIZE / 10, 0); count++)
		held[count] = cache_find(cache, key_of(count), ANY_AGE, 0);
	CU_ASSERT_EQUAL(count, 9);
	for (i = 0; i < count; i++) {
		CU_ASSERT_EQUAL(held[i]->body[SIZE / 10 - 1], (char)i);
		cache_release(cache, held[i]);
	}
	CU_ASSERT_EQUAL(counts().bytes, 0);
	cache_free(cache);
}

static void
old_entries_expire(void)
{
	begin();
	CU_ASSERT(put(1, 5, 0) && put(2, 5, 500));
	CU_ASSERT_EQUAL(get(1, 100, 100), 0);
	CU_ASSERT_EQUAL(get(1, ANY_AGE, TIME_MS - 1), 5);
	CU_ASSERT_EQUAL(get(1, ANY_AGE, TIME_MS), 0);
	CU_ASSERT_EQUAL(get(2, ANY_AGE, TIME_MS), 5);
	cache_sweep(cache, TIME_MS);
	CU_ASSERT_EQUAL(counts().entries, 1);
	cache_free(cache);
}

static struct json_part
json(const char *text)
{
	return (struct json_part){ text, strlen(text) };
}

static void
deterministic_requests_recognized(void)
{
	static const struct {
		const char	*path, *body;
		bool		 fixed;
	} rows[] = {
		{ "/api/chat", "{\"options\": {\"temperature\": 0}}", true },
		{ "/api/chat", "{\"options\": {\"seed\": 7}}", true },
		{ "/api/chat", "{\"options\": {\"seed\": -1}}", false },
		{ "/api/chat", "{\"options\": {\"Seed\": 7}}", false },
		{ "/api/chat", "{\"Options\": {\"seed\": 7}}", true },
		{ "/v1/completions", "{\"Temperature\": 0}", false },
		{ "/api/chat", "{\"options\": null}", false },
		{ "/api/chat", "{\"temperature\": 0, \"seed\": 7}", false },
		{ "/v1/completions", "{\"temperature\": 0.0 }", true },
		{ "/v1/completions", "{\"temperature\": 0.01}", false },
		{ "/v1/completions", "{\"temperature\": null}", false },
		{ "/v1/completions", "{\"temperature\": \"0\"}", false },
		{ "/v1/completions", "{\"temperature\":1,\"seed\":0}", true },
		{ "/v1/completions", "{\"options\": {\"seed\": 7}}", false },
		{ "/v1/completions", "{\"seed\": 7, \"seed\": -1}", false },
		{ "/completion", "{\"seed\": 4294967295}", false },
		{ "/v1/messages", "{\"seed\": 7}", false },
		{ "/v1/messages", "{\"temperature\": 0}", true },
		{ "/v1/responses", "{\"seed\": 7}", false },
	};
	size_t i;

	for (i = 0; i < sizeof(rows) / sizeof(rows[0]); i++)
		CU_ASSERT_EQUAL(cache_request_is_deterministic(rows[i].path,
		    indexed(rows[i].body)), rows[i].fixed);
}

static void
complete_responses_recognized(void)
{
	CU_ASSERT(cache_response_is_complete(json("{\"done\":true}\n")));
	CU_ASSERT(cache_response_is_complete(json("{\"error\":null}")));
	CU_ASSERT(cache_response_is_complete(json("[{\"index\":0}]")));
	CU_ASSERT_FALSE(cache_response_is_complete(json("")));
	CU_ASSERT_FALSE(cache_response_is_complete(json("{\"done\":false}")));
	CU_ASSERT_FALSE(cache_response_is_complete(json("{\"error\":\"no\"}")));
	CU_ASSERT_FALSE(cache_response_is_complete(json("{\"data\":[1,2")));
	CU_ASSERT_FALSE(cache_response_is_complete(json("[{\"index\":0},")));
}

static void
reads_cache_control(void)
{
	static const struct {
		const char		*value;
		struct cache_control	 control;
	} rows[] = {
		{ "", CACHE_CONTROL_NONE },
		{ "no-cached, =,,", CACHE_CONTROL_NONE },
		{ "No-Cache", { false, 0 } },
		{ "no-transform , no-store", { true, INT64_MAX } },
		{ "max-age=5,max-age=9", { false, 5000 } },
		{ "max-age=soon", { false, 0 } },
		{ "max-age=99999999999999999999",
		    { false, INT64_C(1000) * INT32_MAX } },
	};
	struct cache_control control;
	size_t i;

	for (i = 0; i < sizeof(rows) / sizeof(rows[0]); i++) {
		control = (struct cache_control)CACHE_CONTROL_NONE;
		cache_control_add(&control, rows[i].value);
		CU_ASSERT_EQUAL(control.no_store, rows[i].control.no_store);
		CU_ASSERT_EQUAL(control.age_ms, rows[i].control.age_ms);
	}
}

/*
 * Return the cache generation of "m", given one replica per letter.  The letter
 * is the replica's digest, and "-" means that it has none.
 */
static uint64_t
edition_with(struct generations *generations, const char *digests)
{
	struct drover_model_row row = { .name = "other", .digest = "z" };
	size_t i, count = strlen(digests);
	struct generation *replicas = calloc(count + 1, sizeof(*replicas));

	CU_ASSERT_PTR_NOT_NULL_FATAL(replicas);
	replicas[count] = generation_of(&row, NULL, "1.0");
	strcpy(row.name, "m:latest");
	for (i = 0; i < count; i++) {
		row.digest[0] = (char)(digests[i] == '-' ? '\0' : digests[i]);
		row.node[0] = (char)('a' + i);
		replicas[i] = generation_of(&row, NULL, "1.0");
	}
	generations_set(generations, replicas, count + 1);
	return generations_number(generations, "m");
}

static void
changed_model_gets_new_edition(void)
{
	struct generations generations;
	uint64_t first, both, other;

	CU_ASSERT_EQUAL_FATAL(generations_init(&generations), 0);
	first = edition_with(&generations, "a");
	other = generations_number(&generations, "other");
	CU_ASSERT(first != 0 && other != 0 && first != other);
	CU_ASSERT_EQUAL(edition_with(&generations, "aaa"), first);
	/* Nothing is cached while the replicas differ. */
	CU_ASSERT_EQUAL(edition_with(&generations, "ab"), 0);
	CU_ASSERT_EQUAL(edition_with(&generations, "bbaa"), 0);
	both = edition_with(&generations, "b");
	CU_ASSERT(both > first);
	first = edition_with(&generations, "a");
	CU_ASSERT(first > both);
	generations_renew(&generations, "M:latest");
	CU_ASSERT(edition_with(&generations, "a") > first);
	first = edition_with(&generations, "-");
	CU_ASSERT(edition_with(&generations, "--") > first);
	CU_ASSERT_EQUAL(edition_with(&generations, ""), 0);
	CU_ASSERT_EQUAL(generations_number(&generations, "other"), other);
	generations_set(&generations, NULL, 0);
	CU_ASSERT_EQUAL(generations_number(&generations, "other"), 0);
	uv_mutex_destroy(&generations.mutex);
}

static const struct suite_test tests[] = {
	{ "a stored response is found", stored_response_found },
	{ "the least used entry is evicted", least_used_entry_evicted },
	{ "entries being read are kept and counted",
	    entries_being_read_kept_and_counted },
	{ "old entries expire", old_entries_expire },
	{ "deterministic requests are recognized",
	    deterministic_requests_recognized },
	{ "complete responses are recognized", complete_responses_recognized },
	{ "reads Cache-Control", reads_cache_control },
	{ "a changed model gets a new edition",
	    changed_model_gets_new_edition },
};

SUITE_MAIN("cache", tests)
