/*
 * Assigns each model name a generation number, which changes whenever the
 * models behind the name change and is never reused.  Does no I/O.  All
 * functions except generations_set() are thread-safe.
 */
#ifndef DROVER_ROUTER_CACHE_MODEL_GENERATION_H
#define DROVER_ROUTER_CACHE_MODEL_GENERATION_H

#include <stddef.h>
#include <stdint.h>

#include <uv.h>

#include <drover/rows.h>

struct edition {
	uint64_t	name;		/* name_hash_model() */
	uint64_t	content;	/* hash of the replica's metadata */
	uint64_t	identity;	/* equal for equivalent replicas */
	uint64_t	number;
};

struct editions {
	uv_mutex_t	 mutex;
	struct edition	*all;		/* sorted by name */
	size_t		 count;
	uint64_t	 last;		/* last number assigned */
};

int	generations_init(struct editions *editions);
/* Describe one replica, for generations_set(). */
struct edition generation_of(const struct drover_model_row *row,
	    const char *version);
/*
 * Replace the set of replicas.  Takes ownership of the array, which may be
 * unsorted or NULL.
 */
void	generations_set(struct editions *editions, struct edition *copies,
	    size_t count);
/*
 * Start a new generation for a model that may have changed before the core
 * noticed.
 */
void	generations_renew(struct editions *editions, const char *model);
/* Returns 0 if the model is unknown or its replicas are not equivalent. */
uint64_t generations_number(struct editions *editions, const char *model);

#endif
