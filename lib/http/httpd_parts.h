/*
 * Internals of the HTTP server.  httpd.c manages connections, httpd_request.c
 * reads requests, and httpd_response.c writes responses.
 */
#ifndef DROVER_HTTP_HTTPD_PARTS_H
#define DROVER_HTTP_HTTPD_PARTS_H

#include "http/httpd.h"

/* Invoke the failed() callback, unless the connection is closing. */
void	httpd_fail(struct httpd_connection *connection);
/* Like httpd_set_due(), but with an absolute loop time. */
void	httpd_set_due_at(struct httpd_connection *connection, uint64_t due_ms);
/* Update the read limit, pausing while the input buffer is full. */
void	httpd_watch(struct httpd_connection *connection);

/* Process request input.  The bytes may be modified, and are not retained. */
void	httpd_feed_input(struct httpd_connection *connection, const char *bytes,
	    size_t count);
/* Parse buffered input until it runs out or a response is pending. */
void	httpd_read_on(struct httpd_connection *connection);

/* Record the amount of queued output, and update the server's total. */
void	httpd_set_kept_output(struct httpd_connection *connection,
	    size_t bytes);

static inline bool
httpd_has_unread_body(const struct httpd_connection *connection)
{
	return !connection->body_begun && http_has_body(&connection->framing);
}

#endif
