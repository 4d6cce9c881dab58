/*
 * The bytes that keep a silent stream open, and the errors that end a stream
 * whose status has already been sent.  Does no I/O.
 */
#ifndef DROVER_PROTOCOL_HEARTBEAT_H
#define DROVER_PROTOCOL_HEARTBEAT_H

#include <stdbool.h>
#include <stddef.h>

#include <jansson.h>

#include "lib/json_writer.h"

/* This many of a stream's last bytes show whether an event is complete. */
#define HEARTBEAT_ENDING_BYTES	4

struct heartbeat_format {
	const char	*type;		/* the content type */
	const char	*text;		/* what clients ignore */
	bool		 events;	/* server-sent events, not JSON lines */
	/* Append an error object, and consume it. */
	void		(*add_error)(struct json_writer *to, json_t *error);
	const char	*codex_text;	/* replaces text for Codex, or NULL */
};

/* Return the format of the streams on a path, or NULL if it is unknown. */
const struct heartbeat_format *heartbeat_format_of(const char *path);
/* Return the heartbeat for a client, which is usually the format's text. */
const char *heartbeat_text(const struct heartbeat_format *format,
	    const char *user_agent);
/* Check whether a stream with these last bytes is between two events. */
bool	heartbeat_fits(const struct heartbeat_format *format,
	    const char ending[HEARTBEAT_ENDING_BYTES]);
/*
 * Append the end of a stream that reports an error response with this status
 * and body.  The body may have any format.  make_error() must return a new
 * error object of the client's API.
 */
void	heartbeat_add_error(struct json_writer *to,
	    const struct heartbeat_format *format, int status,
	    const struct json_writer *body,
	    json_t *(*make_error)(const void *context, int status,
	    const char *message), const void *context);

#endif
