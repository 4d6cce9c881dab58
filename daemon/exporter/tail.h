/*
 * Follow the access log line by line.  When it is rotated to access.log.1,
 * finish the old file and then continue with the new one.
 */
#ifndef DROVER_EXPORTER_TAIL_H
#define DROVER_EXPORTER_TAIL_H

#include <limits.h>
#include <stdbool.h>
#include <stddef.h>

#include "exporter/queue.h"

/* The router writes no longer lines, so any that exist are skipped. */
#define TAIL_LINE_BYTES_MAX	((size_t)64 << 10)

struct tail {
	char			path[PATH_MAX];
	int			fd;		/* -1 if there is no log yet */
	struct queue_place	place; /* after the last line returned */
	char			*bytes;
	size_t			begin, end;	/* buffered, unreturned bytes */
	unsigned int		quiet;		/* idle checks since rotation */
};

/*
 * Start at the given position if the current or previous log contains it, or
 * at the end of the log if place is NULL.  Returns 0 or -ENOMEM.
 */
int	tail_open(struct tail *tail, const char *state_directory,
	    const struct queue_place *place);
void	tail_close(struct tail *tail);
/*
 * Return the next complete line without its newline, or NULL if there is none
 * yet.  The line is valid until the next call.
 */
const char *tail_line(struct tail *tail, size_t *length);
/* Check for rotation or truncation.  Call this once a second. */
void	tail_poll(struct tail *tail);

#endif
