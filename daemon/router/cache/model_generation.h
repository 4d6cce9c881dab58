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
/* Describe one replica, for generations_set(). */
struct generation generation_of(const struct drover_model_row *row,
	    const char *version);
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
