#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "lib/map.h"

#define SIZE_MIN 16

static void
insert_entry(struct map *map, const struct map_entry *entry)
{
	size_t i = entry->hash & (map->size - 1);

	while (map->at[i].item != NULL)
		i = (i + 1) & (map->size - 1);
	map->at[i] = *entry;
}

int
map_reserve(struct map *map, size_t count)
{
	struct map larger = { .size = SIZE_MIN, .used = map->used };
	size_t i;

	if (count <= map->size / 2)
		return 0;
	while (count > larger.size / 2)
		larger.size *= 2;
	larger.at = calloc(larger.size, sizeof(*larger.at));
	if (larger.at == NULL)
		return -ENOMEM;
	for (i = 0; i < map->size; i++)
		if (map->at[i].item != NULL)
			insert_entry(&larger, &map->at[i]);
	free(map->at);
	*map = larger;
	return 0;
}

int
map_add(struct map *map, uint64_t hash, void *item)
{
	const struct map_entry entry = { item, hash };

	if (map_reserve(map, map->used + 1) != 0)
		return -ENOMEM;
	insert_entry(map, &entry);
	map->used++;
	return 0;
}

void
map_clear(struct map *map)
{
	if (map->size > 0)
		memset(map->at, 0, map->size * sizeof(*map->at));
	map->used = 0;
}

void
map_free(struct map *map)
{
	free(map->at);
	memset(map, 0, sizeof(*map));
}

void *
map_next(const struct map *map, uint64_t hash, size_t *cursor)
{
	const struct map_entry *entry;

	while (map->size > 0) {
		entry = &map->at[(hash + (*cursor)++) & (map->size - 1)];
		if (entry->item == NULL)
			break;
		if (entry->hash == hash)
			return entry->item;
	}
	return NULL;
}
