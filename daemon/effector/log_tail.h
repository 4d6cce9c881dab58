/* Reads the last lines of a log, or the lines after a cursor. */
#ifndef DROVER_EFFECTOR_LOG_TAIL_H
#define DROVER_EFFECTOR_LOG_TAIL_H

#include <stddef.h>

#include <jansson.h>

#include "effector/log_request.h"
#include "effector/log_source.h"

struct log_tail {
	json_t	*lines;		/* array owned by the caller */
	char	 cursor[LOG_CURSOR_BYTES];
};

/*
 * Read at most "limit" lines.  An unterminated last line is returned on a
 * first read; when following the log, it is returned only once it is complete.
 * If the cursor is from another file or the file was truncated, reading
 * restarts at the first line.  On failure, returns false and sets "problem".
 */
bool	log_tail_read(struct log_tail *tail, const struct log_source *source,
	    size_t limit, const char *after, char problem[512]);
/* Add the lines of a text from container_read_log(), and set the cursor. */
void	log_tail_parse_container(struct log_tail *tail, const char *at,
	    size_t length, size_t limit, const char *after);

#endif
