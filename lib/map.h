/*
 * A hash table with open addressing, which is at most half full.  Entries
 * cannot be removed individually.
 */
#ifndef DROVER_LIB_MAP_H
#define DROVER_LIB_MAP_H

#include <stddef.h>
#include <stdint.h>

struct map_entry {
	void		*item;		/* NULL if empty */
	uint64_t	 hash;
};

struct map {
	struct map_entry	*at;
	size_t			 size;		/* a power of two, or 0 */
	size_t			 used;
};

/* Make room for this many items.  Returns 0 or -ENOMEM. */
int	map_reserve(struct map *map, size_t count);
/* Add an item.  Returns 0, or -ENOMEM with the map unchanged. */
int	map_add(struct map *map, uint64_t hash, void *item);
void	map_clear(struct map *map);
void	map_free(struct map *map);
/*
 * Return the next item with this hash, or NULL.  Set *cursor to 0 before the
 * first call.  The caller must compare the keys.
 */
void	*map_next(const struct map *map, uint64_t hash, size_t *cursor);

#endif
