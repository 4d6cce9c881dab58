/*
 * A self-checking table for detecting torn reads.  The contents of a row are
 * derived from its slot and the round in which it was written, and row 0 holds
 * the sum of the rounds.  Rows are 512 bytes, eight to a leaf.
 */
#ifndef DROVER_TESTS_SHM_CHECKED_H
#define DROVER_TESTS_SHM_CHECKED_H

#include <stdbool.h>
#include <stdint.h>

#include "tests/unit/shm/toy.h"

#define CHECKED_ROWS	192u

struct checked_writer {
	struct segment_writer	*writer;
	uint64_t		 rounds[CHECKED_ROWS];
	uint64_t		 round;
	uint64_t		 random;
};

uint64_t checked_random(uint64_t *state);

/* Publish all rows for the first time. */
int	checked_begin(struct checked_writer *checked,
	    struct segment_writer *writer);
/*
 * Change some rows and publish.  If set, "pause" is called before publishing.
 */
int	checked_publish(struct checked_writer *checked, void (*pause)(void));

/* Return true if the copied rows all belong to one published version. */
bool	checked_sound(const struct toy_middle *rows, uint32_t count);

#endif
