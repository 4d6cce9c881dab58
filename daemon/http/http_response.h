/*
 * Incremental parsing of one HTTP/1.1 response (RFC 9112) with llhttp, with
 * limits on its size.
 */
#ifndef DROVER_HTTP_HTTP_RESPONSE_H
#define DROVER_HTTP_HTTP_RESPONSE_H

#include <stdbool.h>
#include <stddef.h>

#include <llhttp.h>

#define HTTP_HEADER_BYTES_MAX	((size_t)16 << 10)
#define HTTP_BODY_BYTES_MAX	((size_t)8 << 20)

struct http_response {
	llhttp_t	 parser;
	char		*body;		/* NUL-terminated, or NULL */
	size_t		 body_bytes;
	size_t		 body_room;
	size_t		 header_bytes;
	char		 field[16];	/* name of the header being read */
	size_t		 field_bytes;
	char		 location[128];	/* redirect target, as sent */
	size_t		 location_bytes;
	size_t		 received;	/* bytes parsed since the last reset */
	int		 status;
	int		 error;
	bool		 complete;
	bool		 keep;		/* connection can be reused */
};

void	http_response_init(struct http_response *response);
/* Prepare for the next response.  A large body buffer is freed. */
void	http_response_reset(struct http_response *response);
void	http_response_free(struct http_response *response);

/*
 * Parse more input.  Returns 1 if the response is complete, 0 if more input is
 * needed, -EBADMSG if it is not HTTP, -EMSGSIZE if it exceeds the limits
 * above, or -ENOMEM.  Interim (1xx) responses are skipped.
 */
int	http_response_feed(struct http_response *response, const char *data,
	    size_t length);
/* Handle end of input.  Returns 1 if the response is complete, or -EPIPE. */
int	http_response_finish(struct http_response *response);

#endif
