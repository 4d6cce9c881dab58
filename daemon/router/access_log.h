/*
 * The access log, STATE/access.log, has one line of JSON for each finished
 * request; see drover-router(7).  The main thread writes it in batches.  When
 * it grows too large it is renamed to access.log.1, replacing the previous
 * file.
 */
#ifndef DROVER_ROUTER_ACCESS_LOG_H
#define DROVER_ROUTER_ACCESS_LOG_H

#include <limits.h>
#include <stddef.h>
#include <sys/types.h>
#include <time.h>

#include "router/engine/request_log.h"

struct access_log {
	int	fd;		/* -1 if it could not be opened */
	int	error;		/* last error logged */
	off_t	bytes;
	time_t	second;		/* time of the last entry */
	char	when[24];	/* the same time, formatted */
	char	path[PATH_MAX];
};

void	access_open(struct access_log *log, const char *directory);
/* Reopen the log if another process has rotated it. */
void	access_log_poll(struct access_log *log);
void	access_close(struct access_log *log);
void	access_write(struct access_log *log, const struct journal_ended *ended);

#endif
