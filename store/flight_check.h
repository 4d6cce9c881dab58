/*
 * Check completed flight log files for corruption, one at a time.  Otherwise
 * corruption could go unnoticed for weeks, until the file is needed.
 */
#ifndef DROVER_STORE_FLIGHT_CHECK_H
#define DROVER_STORE_FLIGHT_CHECK_H

#include <stdint.h>

#include "store/flight_files.h"

#define FLIGHT_CHECK_FOUND	64

/* Must be zeroed before first use. */
struct flight_check {
	/* Sequence number of the last file checked. */
	uint64_t	next;
	uint64_t	found[FLIGHT_CHECK_FOUND];
	/* Number of corrupt files found.  found[] keeps only the newest. */
	uint64_t	found_count;
};

/*
 * Check the next file, going from newest to oldest and then starting over.
 * Returns 1 if it is corrupt and has not been reported before, in which case
 * name identifies it.  Otherwise returns 0 or a negative errno.
 */
int	flight_check_next(struct flight_check *check, const char *directory,
	    char name[FLIGHT_NAME_BYTES]);

#endif
