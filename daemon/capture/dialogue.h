/*
 * Divides the two byte streams of one connection into exchanges.  After bytes
 * that are missing or invalid, it starts again at the next request.  Does no
 * I/O.
 */
#ifndef DROVER_CAPTURE_DIALOGUE_H
#define DROVER_CAPTURE_DIALOGUE_H

#include "capture/exchange.h"
#include "capture/tcp_flow.h"

struct dialogue {
	struct capture_shared	*shared;
	struct tcp_end		 client;
	struct tcp_flow		 requests, responses;
	/* The exchanges that await their end, oldest first. */
	STAILQ_HEAD(, exchange)	 exchanges;
	unsigned int		 count;
	bool			 is_closed;

	enum {
		DIALOGUE_HEAD,
		DIALOGUE_BODY,
		DIALOGUE_CHUNKS,
		DIALOGUE_SEEKING	/* for a packet that starts a request */
	}			 state;
	struct buf		 head;
	struct head_scan	 scan;
	int64_t			 head_ns;
	uint32_t		 head_sequence;
	uint64_t		 body_left;
	struct chunks		 chunks;
	/* The exchange of the current body, or NULL if it has ended. */
	struct exchange		*uploading;
	/* The client's bytes are not HTTP/1, and the server may accept them. */
	bool			 has_stray_bytes;
	enum capture_obstacle	 suspected;

	struct http_response	 response;
	bool			 is_responding;
	/* The time at which the client closed its direction, or 0. */
	int64_t			 left_ns;
	/* A response that has ended since left_ns may not have arrived. */
	bool			 awaits_receipt;
	/* The client has been silent since the bytes of this time, or 0. */
	int64_t			 unanswered_ns;
};

/*
 * Start at these sequence numbers.  If the handshake was not seen, the first
 * bytes may be within a message.
 */
void	dialogue_open(struct dialogue *dialogue, struct capture_shared *shared,
	    const struct tcp_end *client, uint32_t request_sequence,
	    uint32_t response_sequence, bool is_new);
void	dialogue_add_client(struct dialogue *dialogue,
	    const struct tcp_segment *segment);
void	dialogue_add_server(struct dialogue *dialogue,
	    const struct tcp_segment *segment);
/* End what is overdue.  Returns true if a later call may end more. */
bool	dialogue_expire(struct dialogue *dialogue);
/* Send the entries of up to "max" running requests, and return their number. */
size_t	dialogue_report(const struct dialogue *dialogue, size_t max);
/* End the exchanges as unknown, free everything, and ignore later segments. */
void	dialogue_close(struct dialogue *dialogue);

#endif
