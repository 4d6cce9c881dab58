/*
 * Match and hash the names of models and backends.  Model names are compared
 * as described in model_name.h, and "*" in a pattern matches any string.
 * Hashes are equal on all nodes, so that routers agree on prompt affinity.
 */
#ifndef DROVER_REPLICA_NAME_H
#define DROVER_REPLICA_NAME_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>

#include "lib/hash.h"

bool	name_matches(const char *pattern, const char *model);
/* Hash a model name.  All names of one model have the same hash. */
uint64_t name_hash_model(const char *model);
uint64_t name_hash(const char *text, size_t length);

/*
 * Order and hash a model's exact spelling.  This is right only where
 * model_name_identical() is: to detect a change, or to search a list that is
 * sorted in this way for a name that came from it.
 */
static inline int
name_compare_spelling(const char *one, const char *other)
{
	return strcmp(one, other);
}

static inline uint64_t
name_hash_spelling(uint64_t hash, const char *model)
{
	return hash_string(hash, model);
}

#endif
