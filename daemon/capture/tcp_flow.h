/*
 * Reassembles one direction of a TCP connection from segments that may be
 * repeated, out of order or missing.  Does no I/O.
 */
#ifndef DROVER_CAPTURE_TCP_FLOW_H
#define DROVER_CAPTURE_TCP_FLOW_H

#include "capture/budget.h"
#include "capture/tcp_segment.h"

/* Each position is reported once and in order, as data or as a gap. */
struct tcp_flow_events {
	void	(*data)(void *context, const char *bytes, size_t length);
	void	(*gap)(void *context, size_t length);
	void	(*end)(void *context);
};

/* Set the first four members, and zero the rest. */
struct tcp_flow {
	const struct tcp_flow_events	*events;
	void				*context;
	struct capture_budget		*budget;
	uint32_t			 next;	/* the first unreported byte */
	bool				 has_ended;
	/* The segments that have arrived early, in their order. */
	struct tcp_flow_piece		*held;
	size_t				 held_count;
};

/* Return how far a sequence number is ahead of the next byte, or behind it. */
static inline int32_t
tcp_flow_distance(const struct tcp_flow *flow, uint32_t sequence)
{
	return (int32_t)(sequence - flow->next);
}

void	tcp_flow_add(struct tcp_flow *flow, const struct tcp_segment *segment);
/*
 * Note that the peer has received everything before this number, so that what
 * is missing will not be sent again.
 */
void	tcp_flow_acknowledge(struct tcp_flow *flow, uint32_t sequence);
/* Free the held segments, and report nothing further. */
void	tcp_flow_close(struct tcp_flow *flow);

#endif
