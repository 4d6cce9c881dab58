/*
 * Incremental parser for a backend's HTTP response (RFC 9112), based on
 * llhttp.  It reports the head once and then the body in parts.  Interim (1xx)
 * responses are skipped, and hop-by-hop headers are removed.
 */
#ifndef DROVER_ROUTER_PROTOCOL_RESPONSE_PARSER_H
#define DROVER_ROUTER_PROTOCOL_RESPONSE_PARSER_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include <llhttp.h>

#define READER_HEAD_BYTES_MAX	((size_t)32 << 10)
#define READER_TYPE_BYTES	96

/* Valid only during the callback. */
struct reader_head {
	int		 status;
	const char	*type;		/* Content-Type, or empty */
	const char	*lines;		/* header lines for the client */
	size_t		 lines_bytes;
	int64_t		 length;	/* of the body; -1 if unknown */
	bool		 busy;		/* a peer has no free slot */
};

struct reader_events {
	void	(*head)(void *context, const struct reader_head *head);
	void	(*part)(void *context, const char *bytes, size_t length);
};

struct reader {
	llhttp_t			 parser;
	const struct reader_events	*events;
	/* NULL to suppress callbacks. */
	void				*context;
	bool				 busy;
	bool				 names;	/* Connection lists headers */
	bool				 begun;		/* a byte has arrived */
	bool				 complete;
	bool				 keep;	/* the connection is reusable */
	bool				 bare;	/* response to HEAD */
	char				*lines;
	size_t				 bytes, room;
	/* Start offsets in lines. */
	size_t				 line, value;
	char				 type[READER_TYPE_BYTES];
};

void	response_parser_init(struct reader *reader,
	    const struct reader_events *events);
/* Prepare for the next response. */
void	response_parser_reset(struct reader *reader, void *context);
void	response_parser_free(struct reader *reader);
/*
 * Returns 1 if the response is complete, 0 if more is needed, or a negative
 * errno.
 */
int	response_parser_feed(struct reader *reader, const char *bytes,
	    size_t length);
/* Handle EOF.  Returns 1 if it completes the response, or else -EPIPE. */
int	response_parser_finish(struct reader *reader);

#endif
