/*
 * What a set of failed requests have in common.  A success shows a repair only
 * if it is of the same kind.
 */
#ifndef DROVER_ROUTER_FAILING_KIND_H
#define DROVER_ROUTER_FAILING_KIND_H

#include "lib/util.h"
#include "router/engine/request_log.h"

#define FAILING_SHAPES	4

/* Must be zeroed before first use. */
struct failing_kind {
	uint64_t	count;
	/* The shapes of the latest failures; see replica/blame.h. */
	uint64_t	shapes[FAILING_SHAPES];
	uint32_t	shortest;	/* prompt, in estimated tokens */
};

static inline void
failing_kind_add(struct failing_kind *kind, const struct journal_entry *entry)
{
	if (kind->count == 0 || entry->shape_tokens < kind->shortest)
		kind->shortest = entry->shape_tokens;
	kind->shapes[kind->count++ % FAILING_SHAPES] = entry->shape;
}

/* A request that never reached a server has the shape 0, which matches all. */
static inline bool
failing_kind_matches(const struct failing_kind *kind,
    const struct journal_entry *entry)
{
	if (entry->shape_tokens < kind->shortest)
		return false;
	for (size_t i = 0; i < MIN(kind->count, FAILING_SHAPES); i++)
		if (kind->shapes[i] == 0 || kind->shapes[i] == entry->shape)
			return true;
	return false;
}

#endif
