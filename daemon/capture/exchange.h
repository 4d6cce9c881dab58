/*
 * Makes the record of one request and its response, with the parsers that the
 * router uses.  Does no I/O.
 */
#ifndef DROVER_CAPTURE_EXCHANGE_H
#define DROVER_CAPTURE_EXCHANGE_H

#include <sys/queue.h>

#include "capture/budget.h"
#include "capture/tcp_segment.h"
#include "http/http_response.h"
#include "http/request.h"
#include "protocol/token_charge.h"

/* This much of a response's end shows its result. */
#define EXCHANGE_TAIL_BYTES	2048

/* What all the connections of one reader share. */
struct capture_shared {
	struct capture_sink	sink;
	struct capture_status	status;
	struct capture_budget	budget;
	int64_t			now_ns;		/* the latest packet's time */
	int64_t			last_id;
	uint16_t		port;		/* of the server */
	/* A response has shown that the server is llama-server. */
	bool			is_llama;
};

enum exchange_ending {
	EXCHANGE_COMPLETE,
	EXCHANGE_LEFT,		/* the client has closed the connection */
	EXCHANGE_HALF_CLOSED,	/* it has, but then acknowledged the response */
	EXCHANGE_CUT,		/* the server has closed it */
	EXCHANGE_LOST		/* the rest cannot be seen */
};

enum exchange_role {
	EXCHANGE_IGNORED,
	EXCHANGE_INFERENCE,
	/* It has a record only if the server turns out to lack its path. */
	EXCHANGE_UNLISTED
};

struct exchange {
	STAILQ_ENTRY(exchange)	 link;
	struct capture_shared	*shared;
	enum exchange_role	 role;
	/* The server has acknowledged the request, which is thus no forgery. */
	bool			 is_received;
	uint32_t		 sequence;	/* of the request's start */
	struct request_report	 record;

	struct buf		 head, body;
	struct http_request	 request;	/* points into the head */
	struct token_demand	 demand;
	bool			 is_uploaded;
	bool			 is_native;	/* the API is Ollama's own */
	bool			 is_opaque;	/* its responses vary */
	bool			 only_loads;
	/* llama-server continues such a stream without its client. */
	bool			 has_conversation;
	bool			 is_listing;	/* of the models */
	/* These are the reasons for which the parsers can reject a body. */
	bool			 is_malformed, is_compressed;

	bool			 is_framed;	/* lines or events */
	bool			 is_encoded, has_gap;
	uint64_t		 response_bytes;
	struct token_meter	 meter;
	struct repeats		 repeats;
	struct activity		 activity;
	unsigned int		 marks;		/* see protocol/answer.h */
	struct buf		 error;
	/* The last "unscanned" bytes are a line that is still incomplete. */
	char			 tail[2 * EXCHANGE_TAIL_BYTES];
	size_t			 tail_length, unscanned;
};

/*
 * Start an exchange with a head that head_scan() has accepted, and take over
 * its buffer.  Returns NULL if the head is invalid or memory is short.
 */
struct exchange *exchange_new(struct capture_shared *shared, struct buf *head,
	    const struct tcp_end *client, int64_t started_ns);
/* These take the request's body.  "bytes" is NULL for a gap. */
void	exchange_add_body(struct exchange *exchange, const char *bytes,
	    size_t length);
void	exchange_end_body(struct exchange *exchange);
/* These take the response.  "bytes" is NULL for a gap. */
void	exchange_begin_response(struct exchange *exchange,
	    const struct http_response_head *head);
void	exchange_add_response(struct exchange *exchange, const char *bytes,
	    size_t length);
/* Check whether a response that is still open has already shown its result. */
bool	exchange_is_final(const struct exchange *exchange);
bool	exchange_is_running(const struct exchange *exchange);
/* Send the entry of a running request.  Returns false if it has none. */
bool	exchange_report(const struct exchange *exchange);
/* Send the exchange's last entry if it has one, and free it. */
void	exchange_finish(struct exchange *exchange, enum exchange_ending ending,
	    int64_t ended_ns);

#endif
