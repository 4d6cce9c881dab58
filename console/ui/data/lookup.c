/* An item is the value plus 1, so that NULL stands for LOOKUP_NONE. */
#include "data/serving.h"

int
lookup_begin(struct lookup *lookup, uint32_t max)
{
	map_clear(&lookup->map);
	return map_reserve(&lookup->map, max);
}

void
lookup_release(struct lookup *lookup)
{
	map_free(&lookup->map);
}

uint32_t
lookup_put(struct lookup *lookup, uint64_t key, uint32_t value)
{
	uint32_t found = lookup_find(lookup, key);

	if (found != LOOKUP_NONE)
		return found;
	(void)map_add(&lookup->map, key, (void *)((uintptr_t)value + 1));
	return value;
}

uint32_t
lookup_find(const struct lookup *lookup, uint64_t key)
{
	size_t cursor = 0;

	return (uint32_t)(uintptr_t)map_next(&lookup->map, key, &cursor) - 1;
}
