/*
 * The traceparent header, version 00: https://www.w3.org/TR/trace-context/
 *
 *	00-0af7651916cd43dd8448eb211c80319c-b7ad6b7169203331-01
 *	   trace ID                         sender's span    flags
 *
 * Does no I/O.
 */
#ifndef DROVER_PROTOCOL_TRACEPARENT_H
#define DROVER_PROTOCOL_TRACEPARENT_H

#include <stdbool.h>
#include <stdint.h>

#define TRACEPARENT_BYTES	56	/* including NUL */
#define TRACEPARENT_SPAN_BYTES	17

/*
 * Parse a header, converting a later version to 00.  Returns false if it is
 * invalid.
 */
bool	traceparent_parse(const char *header, char trace[TRACEPARENT_BYTES]);
/* Start a sampled trace.  The numbers are its ID and that of its span. */
void	traceparent_make(char trace[TRACEPARENT_BYTES], const uint64_t ids[3]);
/* Replace the span ID in a traceparent, and store the old one in "parent". */
void	traceparent_enter(char trace[TRACEPARENT_BYTES], uint64_t span,
	    char parent[TRACEPARENT_SPAN_BYTES]);

#endif
