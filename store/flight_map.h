/*
 * One flight log file, loaded into memory.  It is read rather than mapped,
 * because the writer may truncate it.
 */
#ifndef DROVER_STORE_FLIGHT_MAP_H
#define DROVER_STORE_FLIGHT_MAP_H

#include <stddef.h>
#include <stdint.h>

#include "store/flight_record.h"

struct flight_map {
	int				 file;
	unsigned char			*bytes;
	size_t				 length;
	const struct flight_head	*head;
	size_t				 first;	/* offset of the first record */
};

/*
 * Load a file.  Returns -EBADMSG if its header or schema is corrupt, or
 * -EPROTONOSUPPORT for an unsupported version or byte order.
 *
 * If other is not NULL, its schema is used in place of the file's own corrupt
 * one.  -EBADMSG then means that the two schemas do not match.
 */
int	flight_map_open(struct flight_map *map, const char *path,
	    const struct flight_map *other);
void	flight_map_close(struct flight_map *map);
/* Reload the file from an offset.  This invalidates pointers into the map. */
int	flight_map_refresh(struct flight_map *map, size_t from);

static inline const void *
flight_map_schema(const struct flight_map *map)
{
	return map->head + 1;
}
/* Return the record at offset, or NULL if it is not valid. */
const struct flight_record *flight_map_record(const struct flight_map *map,
	    size_t offset);
/* Return the offset of the first valid KEY from offset on, or the length. */
size_t	flight_map_resume(const struct flight_map *map, size_t offset);
/*
 * Return the offset of the last KEY at or before wall_ns, or 0 if there is
 * none.  Uses the file's index if it has one.
 */
size_t	flight_map_key(const struct flight_map *map, int64_t wall_ns);
/* Return the end of the last usable record, and its time in *last_ns. */
size_t	flight_map_end(const struct flight_map *map, int64_t *last_ns);

/* Compute the checksum for a file header. */
uint32_t flight_head_check(const struct flight_head *head, const void *schema);

#endif
