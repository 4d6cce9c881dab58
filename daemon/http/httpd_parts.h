/*
 * Between the parts of the server: httpd.c has the life of a connection,
 * httpd_request.c reads from it, and httpd_response.c writes to it.
 */
#ifndef DROVER_HTTP_HTTPD_PARTS_H
#define DROVER_HTTP_HTTPD_PARTS_H

#include "http/httpd.h"

/* Calls the event failed, unless the connection is closing. */
void	httpd_fail(struct httpd_connection *connection);
/* As httpd_set_due(), by the clock of the loop. */
void	httpd_set_due_at(struct httpd_connection *connection, uint64_t due_ms);
/* What waits for its turn has an end; the rest is read when that has come. */
void	httpd_watch(struct httpd_connection *connection);

/* Of requests; bytes may be overwritten, and are not needed afterwards. */
void	httpd_take_input(struct httpd_connection *connection, const char *bytes,
	    size_t count);
/* As many requests as there are, until one is being answered. */
void	httpd_read_on(struct httpd_connection *connection);

/* So much waits to be sent; the server has the sum. */
void	httpd_set_kept_output(struct httpd_connection *connection,
	    size_t bytes);

static inline bool
httpd_has_unread_body(const struct httpd_connection *connection)
{
	return !connection->body_begun && http_has_body(&connection->framing);
}

#endif
