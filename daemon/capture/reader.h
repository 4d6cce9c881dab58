/*
 * Turns the packets of one server's port into the messages of wire.h.  Anyone
 * who reaches the port chooses those packets.  Does no I/O, and reads no clock.
 * All times are UNIX times.
 */
#ifndef DROVER_CAPTURE_READER_H
#define DROVER_CAPTURE_READER_H

#include <stddef.h>

#include "capture/wire.h"

struct capture_packet {
	const uint8_t	*bytes;		/* starts with the IP header */
	size_t		 length;
	/* The size before any truncation.  Large segments do not state it. */
	size_t		 sent_length;
	int64_t		 ns;
	/*
	 * The kernel has shown that the server's machine or container sent this
	 * packet.  A packet with the server's port as its source is otherwise a
	 * forgery.  Pass a packet on the loopback interface only once.
	 */
	bool		 is_outgoing;
};

/* The arguments are valid only during the call. */
struct capture_sink {
	void	(*entry)(void *context, const struct capture_entry *entry);
	void	(*status)(void *context, const struct capture_status *status);
	void	*context;
};

struct capture_reader;

/*
 * Start to read, and send the first status.  The secret keeps clients from
 * choosing connections that collide.  Returns NULL if out of memory.
 */
struct capture_reader *capture_reader_new(uint16_t port, uint64_t secret,
	    const struct capture_sink *sink, int64_t now_ns);
void	capture_reader_add(struct capture_reader *reader,
	    const struct capture_packet *packet);
/* Note that the kernel has dropped packets. */
void	capture_reader_note_loss(struct capture_reader *reader, int64_t now_ns);
/*
 * Send what is due.  Call this after all packets up to now_ns have been added.
 * Returns the time in ms until the next call, or -1 if only a packet needs one.
 */
int	capture_reader_poll(struct capture_reader *reader, int64_t now_ns);
/* The running requests get their last entries, with an unknown result. */
void	capture_reader_free(struct capture_reader *reader);

#endif
