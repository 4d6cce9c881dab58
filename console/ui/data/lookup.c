#include "data/serving.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>

int
lookup_begin(struct lookup *lookup, uint32_t max)
{
	uint32_t places = lookup->places > 0 ? lookup->places : 64;
	struct lookup_place *place;

	while (places / 2 < max)
		places *= 2;
	if (places > lookup->places) {
		place = realloc(lookup->place, places * sizeof(*place));
		if (place == NULL) {
			lookup_release(lookup);
			return -ENOMEM;
		}
		lookup->place = place;
		lookup->places = places;
	}
	memset(lookup->place, 0, places * sizeof(*lookup->place));
	return 0;
}

void
lookup_release(struct lookup *lookup)
{
	free(lookup->place);
	lookup->place = NULL;
	lookup->places = 0;
}

/* Return the key's slot, or the free slot where it would be inserted. */
static struct lookup_place *
find_slot(const struct lookup *lookup, uint64_t key)
{
	uint32_t last = lookup->places - 1, i = (uint32_t)key & last;

	while (lookup->place[i].key != 0 && lookup->place[i].key != key)
		i = (i + 1) & last;
	return &lookup->place[i];
}

uint32_t
lookup_put(struct lookup *lookup, uint64_t key, uint32_t value)
{
	struct lookup_place *place;

	if (lookup->places == 0)
		return value;
	key += key == 0;
	place = find_slot(lookup, key);
	if (place->key == 0)
		*place = (struct lookup_place){key, value};
	return place->value;
}

uint32_t
lookup_find(const struct lookup *lookup, uint64_t key)
{
	const struct lookup_place *place;

	if (lookup->places == 0)
		return LOOKUP_NONE;
	key += key == 0;
	place = find_slot(lookup, key);
	return place->key == 0 ? LOOKUP_NONE : place->value;
}
