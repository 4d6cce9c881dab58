/*
 * An open-addressing hash table from name hashes to indexes, used to join
 * tables with thousands of rows.
 */
#ifndef DROVER_UI_LOOKUP_H
#define DROVER_UI_LOOKUP_H

#include <stdint.h>

#define LOOKUP_NONE	UINT32_MAX

struct lookup_place {
	uint64_t	key;		/* 0 marks a free slot */
	uint32_t	value;
};

/* A zeroed struct is an empty table. */
struct lookup {
	struct lookup_place	*place;
	/* a power of two; at most half used */
	uint32_t		 places;
};

/*
 * Clear the table and size it for "most" entries. Returns 0, or -ENOMEM, in
 * which case all lookups fail.
 */
int	lookup_begin(struct lookup *lookup, uint32_t most);
void	lookup_release(struct lookup *lookup);
/* Insert the value unless the key exists. Returns the key's value. */
uint32_t lookup_put(struct lookup *lookup, uint64_t key, uint32_t value);
/* Return the key's value, or LOOKUP_NONE. */
uint32_t lookup_find(const struct lookup *lookup, uint64_t key);

#endif
