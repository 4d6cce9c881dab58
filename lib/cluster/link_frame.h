/*
 * The frame format on links between nodes.  Fields are little-endian, at these
 * byte offsets:
 *
 *	0 length of the payload 4 type 6 zero 8 payload
 *
 * Types below LINK_FREE are used by the links and the replicated log.  The
 * others belong to the core, except for LINK_JOIN and LINK_JOINED.
 */
#ifndef DROVER_CLUSTER_LINK_FRAME_H
#define DROVER_CLUSTER_LINK_FRAME_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include <jansson.h>

#include "tls/identity.h"

#define LINK_HEAD_BYTES		8
#define LINK_PAYLOAD_BYTES_MAX	((size_t)4 << 20)
/* Maximum payload from a peer that has not been admitted yet. */
#define LINK_GREETING_BYTES_MAX	((size_t)64 << 10)

/* Frame types.  Numbers in payloads are 64 bits wide. */
enum link_frame_type {
	/* Sent once by each side: a struct link_hello followed by JSON. */
	LINK_HELLO = 1,
	/*
	 * Selects this link for the two nodes.  The payload is the ID of the
	 * link that it continues, or 0 for a fresh start.
	 */
	LINK_TAKE,
	/*
	 * Three times in microseconds: the sender's clock, the last timestamp
	 * received from the peer (or 0), and the time since its arrival.
	 */
	LINK_BEAT,
	/* The last frame; traffic continues on the selected link. */
	LINK_MOVED,
	/* Asks the dialer for a new link, because our certificate changed. */
	LINK_AGAIN,
	/* The last frame: an optional struct link_reason, and one line. */
	LINK_END,
	/* Precedes LINK_END, with a reason code of the sender's core. */
	LINK_REFUSE,
	/* Opens a Raft stream.  The payload is the server ID and stream ID. */
	LINK_LOG_OPEN = 8,
	LINK_LOG_BYTES,		/* data for the latest stream */
	LINK_LOG_CLOSE,		/* closes a stream; sent by its writer */
	/* Aborts a stream; sent by its reader, with the stream ID. */
	LINK_LOG_BREAK,
	LINK_FREE = 16,
	/* JSON; the only frames allowed with ALPN drover-join/1. */
	LINK_JOIN = 30,
	LINK_JOINED = 31
};

struct link_hello {
	uint32_t	version;	/* LINK_VERSION */
	uint32_t	heartbeat_ms;	/* the sender's heartbeat interval */
	uint64_t	server;		/* Raft server ID, or 0 */
	uint64_t	link;		/* link ID, chosen by the dialer */
	uint64_t	holds; /* ID of the sender's current link, or 0 */
};

#define LINK_VERSION		1
#define LINK_HELLO_BYTES	32

/* Never renumber these. */
enum link_reason_code {
	LINK_REASON_OTHER,
	LINK_REASON_SHUTDOWN,
	LINK_REASON_REMOVED	/* the receiver was removed from the cluster */
};

/*
 * Why a peer closed or refused a link.  LINK_END begins with "[CODE] " or
 * "[CODE EPOCH RECOVERIES] ", unless the code is LINK_REASON_OTHER.
 */
struct link_reason {
	unsigned int	code;
	/* For a removal, the sender's log epoch or 0; see struct hello. */
	uint64_t	epoch;
	char		recoveries[96];
};

#define LINK_REASON_BYTES	128

struct link_frame {
	uint16_t		 type;
	const unsigned char	*payload;	/* not aligned */
	size_t			 length;
};

/* Splits a byte stream into frames.  Zero it and set "max" before use. */
struct link_frames {
	size_t			 max;		/* maximum payload size */
	const unsigned char	*fed;
	size_t			 fed_bytes;
	unsigned char		*buffered;	/* buffered earlier input */
	size_t			 kept_begin;
	size_t			 kept_end;
	size_t			 kept_room;
};

void	link_head_write(unsigned char head[LINK_HEAD_BYTES], uint16_t type,
	    size_t length);

/* Supply input, which must stay valid until link_frames_keep(). */
int	link_frames_feed(struct link_frames *frames, const void *bytes,
	    size_t count);
/*
 * Return 1 with a frame that is valid until the next call, or 0 if more input
 * is needed.  Returns -EPROTO for an invalid frame, or -EMSGSIZE if it is too
 * long.
 */
int	link_frames_next(struct link_frames *frames, struct link_frame *frame);
/* Copy unread input into the internal buffer.  Returns 0 or -ENOMEM. */
int	link_frames_keep(struct link_frames *frames);
void	link_frames_free(struct link_frames *frames);

void	link_hello_write(const struct link_hello *hello,
	    unsigned char bytes[LINK_HELLO_BYTES]);
/* Decode a greeting.  Returns -EPROTO if invalid or of another version. */
int	link_hello_read(const struct link_frame *frame,
	    struct link_hello *hello);
void	link_reason_write(const struct link_reason *reason,
	    char head[LINK_REASON_BYTES]);
/* Decode the start of LINK_END.  Returns the offset of the line. */
size_t	link_reason_read(const struct link_frame *frame,
	    struct link_reason *reason);
void	link_numbers_write(const uint64_t *numbers, size_t count,
	    unsigned char *bytes);
/* Decode a payload of exactly count numbers, or return -EPROTO. */
int	link_numbers_read(const struct link_frame *frame, uint64_t *numbers,
	    size_t count);

/* roster.c */

/* Parse a roster.  Returns NULL if it is invalid or has no members. */
json_t	*roster_read(const char *text);
size_t	 roster_count(const json_t *roster);
int64_t	 roster_index(const json_t *roster);
/* Return the leader's name, or "" if there is none. */
const char *roster_leader(const json_t *roster);
/* Return a member's address, or NULL if it is not a member. */
const char *roster_address(const json_t *roster, const char *name);
/*
 * Return true if the node is a member.  If by_key is set, the roster must also
 * list its key, or the key that it has succeeded.
 */
bool	 roster_has(const json_t *roster, const struct identity *identity,
	    bool by_key);
/* Check that both rosters have the same members, ignoring their addresses. */
bool	 roster_agrees(const json_t *a, const json_t *b);

#endif
