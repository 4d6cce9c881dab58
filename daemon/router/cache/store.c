#include "router/cache/store.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include <uv.h>

#include "lib/util.h"

#define BUCKETS_FIRST	64
/* Memory per entry, including malloc() and hash table overhead. */
#define ENTRY_BYTES	(sizeof(struct cache_entry) + 48)
/* Maximum entries per sweep, which bounds how long the mutex is held. */
#define SWEPT_MAX	4096

struct cache {
	uv_mutex_t		  mutex;
	struct cache_entry	**buckets;
	size_t			  bucket_count;	/* a power of two */
	TAILQ_HEAD(, cache_entry) lru;	/* least recently used first */
	struct cache_counts	  counts;
	int64_t			  time_ms;
};

int
cache_make(struct cache **made)
{
	struct cache *cache = calloc(1, sizeof(*cache));
	struct cache_entry **buckets = calloc(BUCKETS_FIRST,
	    sizeof(struct cache_entry *));

	if (cache == NULL || buckets == NULL ||
	    uv_mutex_init(&cache->mutex) != 0) {
		free(cache);
		free(buckets);
		return -ENOMEM;
	}
	cache->buckets = buckets;
	cache->bucket_count = BUCKETS_FIRST;
	TAILQ_INIT(&cache->lru);
	*made = cache;
	return 0;
}

void
cache_free(struct cache *cache)
{
	cache_change(cache, 0, 0);
	uv_mutex_destroy(&cache->mutex);
	free(cache->buckets);
	free(cache);
}

/* Return the link that points, or would point, to the entry with this key. */
static struct cache_entry **
find_link(const struct cache *cache, const unsigned char *key)
{
	struct cache_entry **link;
	size_t hash;

	memcpy(&hash, key, sizeof(hash));
	link = &cache->buckets[hash & (cache->bucket_count - 1)];
	while (*link != NULL && memcmp((*link)->key, key, CACHE_KEY_BYTES) != 0)
		link = &(*link)->next;
	return link;
}

static void
release_entry(struct cache *cache, struct cache_entry *entry)
{
	if (--entry->users > 0)
		return;
	cache->counts.bytes -= ENTRY_BYTES + entry->capacity;
	free(entry->body);
	free(entry);
}

static void
evict_entry(struct cache *cache, struct cache_entry *entry)
{
	*find_link(cache, entry->key) = entry->next;
	TAILQ_REMOVE(&cache->lru, entry, of_lru);
	cache->counts.entries--;
	release_entry(cache, entry);
}

/* Reserve memory by evicting entries.  Fails if too much is still in use. */
static bool
reserve_bytes(struct cache *cache, size_t bytes)
{
	struct cache_counts *counts = &cache->counts;
	struct cache_entry *entry = TAILQ_FIRST(&cache->lru), *next;

	while (entry != NULL && counts->bytes + bytes > counts->size) {
		next = TAILQ_NEXT(entry, of_lru);
		evict_entry(cache, entry);
		entry = next;
	}
	if (counts->bytes + bytes > counts->size)
		return false;
	counts->bytes += bytes;
	return true;
}

void
cache_change(struct cache *cache, size_t size, int64_t time_ms)
{
	uv_mutex_lock(&cache->mutex);
	cache->counts.size = size;
	cache->time_ms = time_ms;
	(void)reserve_bytes(cache, 0);
	uv_mutex_unlock(&cache->mutex);
}

void
cache_sweep(struct cache *cache, int64_t now_ms)
{
	struct cache_entry *entry, *next;

	uv_mutex_lock(&cache->mutex);
	entry = TAILQ_FIRST(&cache->lru);
	for (int i = 0; i < SWEPT_MAX && entry != NULL &&
	    now_ms - entry->kept_ms >= cache->time_ms; i++, entry = next) {
		next = TAILQ_NEXT(entry, of_lru);
		evict_entry(cache, entry);
	}
	uv_mutex_unlock(&cache->mutex);
}

struct cache_entry *
cache_find(struct cache *cache, const unsigned char key[CACHE_KEY_BYTES],
    int64_t age_ms, int64_t now_ms)
{
	struct cache_entry *entry;

	uv_mutex_lock(&cache->mutex);
	age_ms = MIN(age_ms, cache->time_ms);
	entry = *find_link(cache, key);
	if (entry != NULL && now_ms - entry->kept_ms >= age_ms)
		entry = NULL;
	if (entry != NULL) {
		entry->users++;
		TAILQ_REMOVE(&cache->lru, entry, of_lru);
		TAILQ_INSERT_TAIL(&cache->lru, entry, of_lru);
	}
	uv_mutex_unlock(&cache->mutex);
	return entry;
}

struct cache_entry *
cache_begin(struct cache *cache, const unsigned char key[CACHE_KEY_BYTES])
{
	struct cache_entry *entry = calloc(1, sizeof(*entry));
	bool fits;

	if (entry == NULL)
		return NULL;
	uv_mutex_lock(&cache->mutex);
	fits = reserve_bytes(cache, ENTRY_BYTES);
	uv_mutex_unlock(&cache->mutex);
	if (!fits) {
		free(entry);
		return NULL;
	}
	memcpy(entry->key, key, CACHE_KEY_BYTES);
	entry->users = 1;
	return entry;
}

static bool
grow_entry(struct cache *cache, struct cache_entry *entry, size_t needed)
{
	size_t capacity = MAX(needed, 2 * entry->capacity);
	char *body;
	bool fits;

	uv_mutex_lock(&cache->mutex);
	capacity = MIN(capacity, cache->counts.size / CACHE_LARGEST_PART);
	fits = needed <= capacity &&
	    reserve_bytes(cache, capacity - entry->capacity);
	uv_mutex_unlock(&cache->mutex);
	if (!fits)
		return false;
	entry->capacity = capacity;
	body = realloc(entry->body, capacity);
	if (body != NULL)
		entry->body = body;
	return body != NULL;
}

bool
cache_add(struct cache *cache, struct cache_entry *entry, const char *bytes,
    size_t length)
{
	if (length == 0)
		return true;
	if (entry->length + length > entry->capacity &&
	    !grow_entry(cache, entry, entry->length + length))
		return false;
	memcpy(entry->body + entry->length, bytes, length);
	entry->length += length;
	return true;
}

/* Double the hash table. If allocation fails, keep the current one. */
static void
double_buckets(struct cache *cache)
{
	struct cache_entry *entry, **buckets = calloc(2 * cache->bucket_count,
	    sizeof(struct cache_entry *));

	if (buckets == NULL)
		return;
	free(cache->buckets);
	cache->buckets = buckets;
	cache->bucket_count *= 2;
	TAILQ_FOREACH(entry, &cache->lru, of_lru) {
		entry->next = NULL;
		*find_link(cache, entry->key) = entry;
	}
}

void
cache_keep(struct cache *cache, struct cache_entry *entry, int64_t now_ms)
{
	char *body = entry->length == 0 ? NULL :
	    realloc(entry->body, entry->length);
	struct cache_entry *previous;

	uv_mutex_lock(&cache->mutex);
	if (body != NULL) {
		entry->body = body;
		cache->counts.bytes -= entry->capacity - entry->length;
		entry->capacity = entry->length;
	}
	previous = *find_link(cache, entry->key);
	if (previous != NULL)
		evict_entry(cache, previous);
	if (cache->counts.entries >= cache->bucket_count)
		double_buckets(cache);
	entry->kept_ms = now_ms;
	entry->users++;
	*find_link(cache, entry->key) = entry;
	TAILQ_INSERT_TAIL(&cache->lru, entry, of_lru);
	cache->counts.entries++;
	/* The limit may have been lowered since the entry was started. */
	(void)reserve_bytes(cache, 0);
	uv_mutex_unlock(&cache->mutex);
}

void
cache_release(struct cache *cache, struct cache_entry *entry)
{
	uv_mutex_lock(&cache->mutex);
	release_entry(cache, entry);
	uv_mutex_unlock(&cache->mutex);
}

void
cache_count(struct cache *cache, enum cache_result result)
{
	uv_mutex_lock(&cache->mutex);
	cache->counts.results[result]++;
	uv_mutex_unlock(&cache->mutex);
}

void
cache_counts(struct cache *cache, struct cache_counts *counts)
{
	uv_mutex_lock(&cache->mutex);
	*counts = cache->counts;
	uv_mutex_unlock(&cache->mutex);
}
