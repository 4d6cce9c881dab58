/*
 * Plays both ends of TCP connections to a reader, and collects its messages
 * after a trip through the wire format.
 */
#ifndef DROVER_TESTS_CAPTURE_TAP_H
#define DROVER_TESTS_CAPTURE_TAP_H

#include <netinet/tcp.h>

#include "capture/reader.h"

#define TAP_PORT	11434
#define TAP_ENDED_MAX	16
#define TAP_SEGMENT_MAX	100000

enum tap_side { TAP_CLIENT, TAP_SERVER };

struct tap {
	struct capture_reader	*reader;
	int64_t			 now_ns;
	/* The last TAP_ENDED_MAX ended requests, and the number of all. */
	struct request_report	 ended[TAP_ENDED_MAX];
	size_t			 ended_count;
	/* The running requests of the last status. */
	struct request_report	 running[CAPTURE_RUNNING_MAX];
	size_t			 running_count, arriving;
	struct capture_status	 status;
	unsigned int		 statuses;
};

struct tap_link {
	struct tap	*tap;
	uint16_t	 port;		/* the client's */
	bool		 is_ipv6;
	uint32_t	 next[2];	/* each side's sequence number */
};

struct tap_segment {
	enum tap_side	 side;
	uint8_t		 flags;		/* TH_ACK is implied */
	uint32_t	 sequence, acknowledged;
	const char	*bytes;
	size_t		 length;
	size_t		 cut;		/* final bytes that are not captured */
	bool		 is_forged;	/* the server has not sent it */
};

void	tap_open(struct tap *tap);
void	tap_close(struct tap *tap);
/* Let time pass, and poll as the reader asks.  Returns its last delay. */
int	tap_wait(struct tap *tap, int ms);
/* Return the request that has ended last.  There must be one. */
const struct request_report *tap_last(const struct tap *tap);

/* Return a connection whose handshake the reader has not seen. */
struct tap_link tap_link_make(struct tap *tap, uint16_t port);
void	tap_link_shake(const struct tap_link *link);
struct tap_link tap_connect(struct tap *tap, uint16_t port);
/* Number a side's next segment, without showing it to the reader. */
struct tap_segment tap_prepare(struct tap_link *link, enum tap_side side,
	    const char *bytes, size_t length, uint8_t flags);
void	tap_show(const struct tap_link *link, struct tap_segment segment);
/* Send text of any length, which the other side acknowledges. */
void	tap_send(struct tap_link *link, enum tap_side side, const char *text);
/* Send a segment with only these flags. */
void	tap_signal(struct tap_link *link, enum tap_side side, uint8_t flags);

/* These return messages, which are valid until the function's next call. */
const char *tap_request(const char *path, const char *headers,
	    const char *body);
const char *tap_response(int status, const char *type, const char *body);
const char *tap_chunk(const char *text);

#define TAP_STREAM(type)	"HTTP/1.1 200 OK\r\nContent-Type: " type \
				"\r\nTransfer-Encoding: chunked\r\n\r\n"
#define TAP_LINES		TAP_STREAM("application/x-ndjson")
#define TAP_EVENTS		TAP_STREAM("text/event-stream")
#define TAP_JSON		"application/json; charset=utf-8"

/* These are the formats of Ollama's api/types.go. */
#define TAP_CHAT	"{\"messages\":[{\"role\":\"user\",\"content\":" \
			"\"Hello quinceharbour\"}],\"model\":\"tiny\"}"
#define TAP_TOKEN(text)	"{\"model\":\"tiny\",\"message\":{\"role\":"	\
			"\"assistant\",\"content\":\"" text "\"},"	\
			"\"done\":false}\n"
#define TAP_DONE	"{\"model\":\"tiny\",\"message\":{\"role\":"	\
			"\"assistant\",\"content\":\"\"},\"done\":true," \
			"\"done_reason\":\"stop\",\"total_duration\":"	\
			"900000000,\"load_duration\":5000000,"		\
			"\"prompt_eval_count\":21,\"prompt_eval_duration\":" \
			"100000000,\"eval_count\":3,\"eval_duration\":"	\
			"600000000}\n"

#endif
