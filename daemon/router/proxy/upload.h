/*
 * Streams a blob upload to a backend.  A blob can have any size, so it is
 * never buffered, and is read no faster than the backend accepts it.
 *
 * The handler runs before the body is read, and reading starts once the
 * backend is connected.  The request is never retried, because the data
 * already sent is gone.
 */
#ifndef DROVER_ROUTER_PROXY_UPLOAD_H
#define DROVER_ROUTER_PROXY_UPLOAD_H

#include <stdbool.h>
#include <stddef.h>

struct buf;
struct request;

/* Add Content-Length or Transfer-Encoding to the head for the backend. */
void	upload_add_framing(const struct request *request, struct buf *lines);
/* The callback for upstream_options.more, whose context is the forward. */
void	upload_more(void *context);
/* Handle the body and request events of struct httpd_events. */
bool	upload_part(struct request *request, const char *bytes, size_t length);
void	upload_end(struct request *request);

#endif
