/*
 * Strict syntax checks for the head of an HTTP/1 request (RFC 9112), applied
 * before any of it is interpreted.  Lines must end in CRLF, and folded lines
 * and control characters are rejected.  Anything that two parsers could
 * interpret differently is refused.
 *
 * This module does no I/O, and its result does not depend on how the input is
 * split.
 */
#ifndef DROVER_HTTP_HEAD_H
#define DROVER_HTTP_HEAD_H

#include <stdbool.h>
#include <stddef.h>

/* Character classes in a request head (RFC 9110, 5.5 and 5.6.2). */
enum head_kind {
	HEAD_CONTROL,	/* never allowed */
	HEAD_LINE_END,	/* CR and LF */
	HEAD_TEXT,	/* allowed in a field value */
	HEAD_TOKEN	/* also allowed in a field name */
};
extern const unsigned char head_kinds[256];

static inline bool
head_is_token(char byte)
{
	return head_kinds[(unsigned char)byte] == HEAD_TOKEN;
}

/* Sizes include CRLF, and head_bytes includes the request line. */
struct head_limits {
	size_t		line_bytes;	/* maximum request line length */
	size_t		head_bytes;
	unsigned int	headers;
};

/* Scanner state.  Zero it at the start of each request. */
struct head_scan {
	size_t		at;		/* bytes scanned so far */
	size_t		line;		/* offset of the current line */
	unsigned int	lines;		/* complete lines so far */
};

/* The reason for rejecting a request: an HTTP status and a static message. */
struct http_refusal {
	int		 status;
	const char	*why;
};

static inline int
http_refuse(struct http_refusal *refusal, int status, const char *why)
{
	refusal->status = status;
	refusal->why = why;
	return -1;
}

/*
 * Continue scanning from scan->at.  Returns the length of the head including
 * its final empty line, 0 if more input is needed, or -1 after filling in
 * *refusal.
 */
long	head_scan(struct head_scan *scan, const struct head_limits *limits,
	    const char *bytes, size_t length, struct http_refusal *refusal);
/* Check whether a comma-separated list, such as Connection, has a name. */
bool	head_lists(const char *list, size_t length, const char *name,
	    size_t name_length);

#endif
