/*
 * An LRU cache of responses, indexed by a digest of the request.  The memory
 * limit covers all entries, including those that are still being written or
 * read.  Does no I/O.  Thread-safe.
 */
#ifndef DROVER_ROUTER_CACHE_STORE_H
#define DROVER_ROUTER_CACHE_STORE_H

#include <sys/queue.h>

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include <uv.h>

#include <drover/rows.h>

#include "protocol/cache_result.h"

#define CACHE_KEY_BYTES		32
#define CACHE_TYPE_BYTES	96
/* One response may use at most 1/CACHE_LARGEST_PART of the memory. */
#define CACHE_LARGEST_PART	8

/*
 * An entry belongs to its writer until cache_keep(), and is immutable
 * afterwards.
 */
struct cache_entry {
	/* A digest, so any of its bytes can serve as a hash. */
	unsigned char		 key[CACHE_KEY_BYTES];
	char			 type[CACHE_TYPE_BYTES];
	char			*body;
	size_t			 length;
	int64_t			 kept_ms;
	/* Private to the cache. */
	size_t			 capacity;
	unsigned int		 users;
	struct cache_entry	*next;
	TAILQ_ENTRY(cache_entry) of_lru;
};

struct cache_counts {
	uint64_t	results[CACHE_RESULTS];
	size_t		entries, bytes;
	size_t		size;		/* 0 if disabled */
};

struct cache;

/* Create a disabled cache.  Returns 0 or -ENOMEM. */
int	cache_make(struct cache **cache);
/* All entries must have been released. */
void	cache_free(struct cache *cache);
/*
 * Set the size in bytes, where 0 disables the cache, and the lifetime of
 * entries.
 */
void	cache_change(struct cache *cache, size_t size, int64_t time_ms);
/* Free a bounded number of expired entries. */
void	cache_sweep(struct cache *cache, int64_t now_ms);

/*
 * Return an entry younger than age_ms, or NULL.  Release it with
 * cache_release().
 */
struct cache_entry *cache_find(struct cache *cache,
	    const unsigned char key[CACHE_KEY_BYTES], int64_t age_ms,
	    int64_t now_ms);
/*
 * Return a new, empty entry, or NULL if the cache is full.  Release it with
 * cache_release().
 */
struct cache_entry *cache_begin(struct cache *cache,
	    const unsigned char key[CACHE_KEY_BYTES]);
/*
 * Append to an entry.  Returns false if it does not fit; the entry must then
 * be discarded.
 */
bool	cache_add(struct cache *cache, struct cache_entry *entry,
	    const char *bytes, size_t length);
/* Insert a complete entry, replacing any with the same key. */
void	cache_keep(struct cache *cache, struct cache_entry *entry,
	    int64_t now_ms);
void	cache_release(struct cache *cache, struct cache_entry *entry);

void	cache_count(struct cache *cache, enum cache_result result);
void	cache_counts(struct cache *cache, struct cache_counts *counts);

/*
 * model_generation.c: assigns each model name a generation number, which
 * changes whenever the models behind the name change and is never reused.  Does
 * no I/O.  All functions except generations_set() are thread-safe.
 */

struct generation {
	uint64_t	name;		/* name_hash_model() */
	uint64_t	content;	/* hash of the replica's metadata */
	uint64_t	identity;	/* equal for equivalent replicas */
	uint64_t	number;
};

struct generations {
	uv_mutex_t		 mutex;
	struct generation	*all;	/* sorted by name */
	size_t			 count;
	uint64_t		 last;		/* last number assigned */
};

int	generations_init(struct generations *generations);
/* Describe one replica, for generations_set().  "more" may be NULL. */
struct generation generation_of(const struct drover_model_row *row,
	    const struct drover_fingerprint_row *more, const char *version);
/*
 * Replace the set of replicas.  Takes ownership of the array, which may be
 * unsorted or NULL.
 */
void	generations_set(struct generations *generations,
	    struct generation *replicas, size_t count);
/*
 * Start a new generation for a model that may have changed before the core
 * noticed.
 */
void	generations_renew(struct generations *generations, const char *model);
/* Returns 0 if the model is unknown or its replicas are not equivalent. */
uint64_t generations_number(struct generations *generations, const char *model);

#endif
