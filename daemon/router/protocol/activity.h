/*
 * The progress of a streamed response, independent of its format.  Every byte
 * is progress, except for keep-alive comments and the empty lines between
 * events.  Does no I/O.
 */
#ifndef DROVER_ROUTER_PROTOCOL_ACTIVITY_H
#define DROVER_ROUTER_PROTOCOL_ACTIVITY_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

/* The state of one response; zero it before use. */
struct activity {
	uint32_t	events;		/* lines with a payload */
	bool		seen;		/* there has been progress */
	bool		in_line;	/* the last line is incomplete */
	bool		in_comment;	/* that line is a comment */
};

/* Scan the next bytes of the stream.  Returns true if they are progress. */
bool	activity_scan(struct activity *activity, const char *bytes,
	    size_t length);

#endif
