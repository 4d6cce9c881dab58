/*
 * Removes a client's data from a server's error message before the message is
 * logged or published.  Does no I/O.
 */
#ifndef DROVER_PROTOCOL_REDACT_H
#define DROVER_PROTOCOL_REDACT_H

#include <stddef.h>

#include "lib/json_scan.h"

struct header;

/* What the server was sent. */
struct redact_request {
	/* If the body is empty, any word may have come from it. */
	struct json_part	 body;
	const struct header	*headers;
	size_t			 header_count;
	const char		*query;
	const char		*model;		/* is not private */
	/* The server refused the request before the model produced output. */
	bool			 refused;
};

/*
 * Replace whatever looks like a secret, and everything from the first to the
 * last private word, with "[...]", in a buffer of the given size.  A word is
 * private if it occurs in the request, or follows a quotation mark or bracket
 * and so may be generated text.  The usual words of error messages are exempt.
 *
 * Unless the request was refused, unquoted words may be generated text too, so
 * the details after the opening clause pass through error_words_filter().
 */
void	redact_message(char *message, size_t size,
	    const struct redact_request *request);

#endif
