/* Divides the disk space between the flight log and the other files. */
#ifndef DROVER_RECORDER_RETENTION_H
#define DROVER_RECORDER_RETENTION_H

#include <stdbool.h>
#include <stdint.h>

#include "config/config.h"
#include "store/flight_log.h"

struct retention {
	const char		*state_directory;
	struct flight_log	*flight;
	/* Consecutive checks at which this node was not a Raft member. */
	unsigned int		 non_member_checks;
	/* Size of the other files, if store.size is set. */
	int64_t			 other_bytes;
};

/* Enforce the flight log's limits.  Returns false if store.size is not met. */
bool	retention_apply(struct retention *retention,
	    const struct config *config);
/* Free space for a new series, and return false if that is not allowed. */
bool	retention_reserve(struct retention *retention,
	    const struct config *config, uint64_t bytes);
/* Check whether an optional file fits without displacing any other data. */
bool	retention_can_spare(struct retention *retention,
	    const struct config *config, uint64_t bytes);

#endif
