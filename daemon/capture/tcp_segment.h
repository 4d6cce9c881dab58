/* Finds the TCP segment in an IPv4 or IPv6 packet.  Does no I/O. */
#ifndef DROVER_CAPTURE_TCP_SEGMENT_H
#define DROVER_CAPTURE_TCP_SEGMENT_H

#include <netinet/in.h>

#include "capture/reader.h"

struct tcp_end {
	struct in6_addr	address;	/* IPv4 is mapped */
	uint16_t	port;
};

struct tcp_segment {
	struct tcp_end	 from, to;
	uint32_t	 sequence, acknowledged;
	uint8_t		 flags;		/* TH_SYN and so on */
	const char	*bytes;		/* points into the packet */
	/* The payload that was captured, and all that was sent. */
	size_t		 length, sent_length;
};

/* Returns false for anything else, including a fragment. */
bool	tcp_segment_parse(struct tcp_segment *segment,
	    const struct capture_packet *packet);
/* Write an address without its port, and a mapped one as IPv4. */
void	tcp_end_write(const struct tcp_end *end, char text[LOG_CLIENT_BYTES]);

#endif
