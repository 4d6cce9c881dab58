/* Periodic output (droverstat -f) and event output (droverstat -e). */
#ifndef DROVER_STAT_FOLLOW_H
#define DROVER_STAT_FOLLOW_H

#include "options.h"
#include "source.h"

/*
 * Print values or events as the options request. Both return the exit status.
 */
int	follow_values(struct stat_source *source,
	    const struct stat_options *options);
int	follow_events(struct stat_source *source,
	    const struct stat_options *options);

/*
 * Flush standard output. Returns 0 on success, or -EPIPE if the reader has
 * closed the pipe, which is not an error. Other failures print a message and
 * return -EIO.
 */
int	follow_flush(void);

#endif
