/*
 * A strict parser for request heads (RFC 9112), which rejects anything that
 * two parsers could interpret differently.  It is shared by all of drover's
 * HTTP servers, each of which sets its own limits.  Does no I/O.
 */
#ifndef DROVER_HTTP_REQUEST_H
#define DROVER_HTTP_REQUEST_H

#include <sys/types.h>

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>

#include "http/head.h"

/* Upper bound for any server's header limit. */
#define HTTP_HEADERS_MAX	100

/* Both strings are NUL-terminated.  The name is in lower case. */
struct header {
	const char	*name;
	const char	*value;
};

/* How the request body is delimited, and whether the connection persists. */
struct http_framing {
	uint64_t	 body_bytes;	/* value of Content-Length */
	bool		 chunked;
	bool		 old;		/* HTTP/1.0 */
	bool		 keep;		/* keep the connection alive */
	bool		 expects;	/* Expect: 100-continue */
	bool		 bare;		/* HEAD: omit the response body */
};

/* The strings point into the parsed head. */
struct http_request {
	const char	*method;
	const char	*target;	/* raw path and query */
	struct header	 headers[HTTP_HEADERS_MAX];
	size_t		 header_count;
	struct http_framing framing;
	bool		 upgrade;	/* Connection includes "upgrade" */
	bool		 names;		/* Connection lists other headers */
};

/* Return a header's value, or "" if it is absent.  Use a lower-case name. */
static inline const char *
header_value(const struct header *headers, size_t count, const char *name)
{
	size_t i;

	for (i = 0; i < count; i++)
		if (headers[i].name[0] == name[0] &&
		    strcmp(headers[i].name, name) == 0)
			return headers[i].value;
	return "";
}

static inline bool
http_has_body(const struct http_framing *framing)
{
	return framing->chunked || framing->body_bytes > 0;
}

/*
 * Parse a head that head_scan() has accepted, splitting it into strings in
 * place.  Returns 0, or -1 after filling in *refusal.
 */
int	http_request_read(struct http_request *request, char *head,
	    size_t length, struct http_refusal *refusal);
/*
 * Split a request target into its decoded path and its query.  The path buffer
 * must be as large as the target, including the NUL.  Returns -EINVAL if the
 * path is invalid or ambiguous.
 */
int	http_request_path(const char *target, char *path, const char **query);
/*
 * Percent-decode text into a NUL-terminated value.  Returns 0, -ENAMETOOLONG,
 * or -EINVAL for a bad escape or a control character.
 */
int	http_decode(const char *text, size_t length, char *value, size_t size);
/* Decode the value of a query parameter.  Returns -ENOENT if it is absent. */
int	http_query(const char *query, const char *name, char *value,
	    size_t size);

/* Incremental decoder for chunked bodies (RFC 9112, 7.1).  Does no I/O. */

/*
 * Limit on the bytes in extensions and trailers.  Each chunk earns a credit of
 * its own size plus CHUNK_EXTRA_BYTES_FREE against this limit.
 */
#define CHUNK_EXTRA_BYTES_MAX	((size_t)16 << 10)
#define CHUNK_EXTRA_BYTES_FREE	((size_t)16)

/* Decoder state.  Zero it at the start of each body. */
struct chunks {
	enum {
		CHUNK_SIZE,
		CHUNK_BLANK,		/* space before an extension */
		CHUNK_EXTENSION,
		CHUNK_SIZE_END,
		CHUNK_BYTES,
		CHUNK_END,
		CHUNK_END_LF,
		CHUNK_LAST,
		CHUNK_NAME,		/* name of a trailer field */
		CHUNK_TRAILER,
		CHUNK_TRAILER_LF,
		CHUNK_LAST_LF,
		CHUNKS_DONE
	}		state;
	uint64_t	left;		/* bytes left in this chunk */
	size_t		extra;
	unsigned int	digits;		/* size digits, or length of name */
	char		name[20];
};

/*
 * Decode chunked data into "place", which must be as long as the input and may
 * be the input buffer.  *held receives the decoded length.  Returns the number
 * of input bytes consumed, or -EBADMSG.  Extensions and trailers are discarded.
 */
ssize_t	chunks_read(struct chunks *chunks, const char *bytes, size_t length,
	    char *place, size_t *held);

#endif
