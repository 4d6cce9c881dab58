/*
 * Fixture for the segment tests: a scratch directory and a small schema with
 * rows of 64, 512 and 4096 bytes.
 */
#ifndef DROVER_TESTS_SHM_TOY_H
#define DROVER_TESTS_SHM_TOY_H

#include <stdint.h>

#include "shm/writer.h"

enum toy_table { TOY_SMALL, TOY_MIDDLE, TOY_LARGE };

struct toy_small {
	struct drover_row_header header;
	int64_t		number;
	double		value;
	char		name[16];
	uint8_t		state;
	uint8_t		pad[23];
};

struct toy_middle {
	struct drover_row_header header;
	uint64_t	words[63];
};

struct toy_large {
	struct drover_row_header header;
	uint64_t	words[511];
};

#define TOY_SMALL_MAX	4096
#define TOY_MIDDLE_MAX	4096
#define TOY_LARGE_MAX	128

extern const struct segment_schema toy_schema;

/*
 * Create the scratch directory and return its path, or "" on failure.
 * toy_leave() removes it.
 */
const char *toy_enter(void);
void	toy_leave(void);
/* Return the path of toy.seg in the scratch directory. */
const char *toy_path(void);

/* Create a writer with no hold time.  Returns NULL on failure. */
struct segment_writer *toy_writer(size_t pool_bytes);

#endif
