/*
 * An open-loop load generator.  It sends requests on schedule, regardless of
 * the responses, and records the outcome of each.  load.c contains the
 * options, pacing and statistics, and line.c the connections.
 */
#ifndef DROVER_LOAD_LOAD_H
#define DROVER_LOAD_LOAD_H

#include <llhttp.h>
#include <netinet/in.h>
#include <openssl/ssl.h>
#include <sys/queue.h>
#include <uv.h>

#include "load/check.h"

/* OUTCOME(name, help): request outcomes.  All but the first two are faults. */
#define OUTCOMES \
	OUTCOME(answered, "whole, and each byte as it must be") \
	OUTCOME(refused, "429 or 503, and an error that says so") \
	OUTCOME(failed, "another status, and an error that says so") \
	OUTCOME(broken, "an error was told in the middle of the answer") \
	OUTCOME(cut, "the connection ended in the middle of the answer") \
	OUTCOME(lost, "the connection ended before an answer") \
	OUTCOME(silent, "nothing came for too long") \
	OUTCOME(unreached, "no connection") \
	OUTCOME(mute, "an error status that does not say why") \
	OUTCOME(less, "it ended as if it were whole, and was not") \
	OUTCOME(wrong, "bytes of something else") \
	OUTCOME(twice, "more than the answer")

enum outcome {
#define OUTCOME(name, help)	OUTCOME_##name,
	OUTCOMES
#undef OUTCOME
	OUTCOME_COUNT
};

TAILQ_HEAD(lines, line);

struct load {
	uv_loop_t		 loop;
	struct lines		 lines;		/* all connections */
	struct lines		 idle;		/* the idle ones */
	/* The request to send. */
	struct sockaddr_in	 address;
	SSL_CTX			*tls;		/* NULL without TLS */
	const char		*path;
	const char		*model;
	const char		*headers;	/* extra headers, or "" */
	struct answer		 answer;	/* tokens, gap, stream */
	size_t			 filler;	/* prompt padding, in bytes */
	bool			 keeps;		/* reuse connections */
	double			 idle_us;	/* reuse within; 0: always */
	size_t			 slow_bytes;	/* per 100 ms; 0: no limit */
	uint64_t		 patience_ms;	/* inactivity timeout */
	bool			 leaves;	/* time out despite activity */
};

/* A connection and its current request. */
struct line {
	uv_poll_t		 poll;
	uv_timer_t		 patience;
	struct load		*load;
	TAILQ_ENTRY(line)	 entry;
	TAILQ_ENTRY(line)	 idle;
	unsigned int		 handles;
	int			 socket;
	SSL			*tls;
	bool			 connected;
	bool			 asks;		/* a request is in flight */
	bool			 closes;
	bool			 paused;	/* slow reader is waiting */
	char			*request;
	size_t			 request_bytes;
	size_t			 sent;
	llhttp_t		 parser;
	char			 error[256];	/* body of an error response */
	size_t			 error_bytes;
	struct check		 check;
	double			 began_us;
	double			 first_us;	/* first byte, or 0 */
	double			 ended_us;
};

/* Send a request with that id, on an idle connection or a new one. */
void	line_ask(struct load *load, uint64_t id);
/* Resume the slow readers that are waiting for their next round. */
void	lines_go_on(struct load *load);
/* Close all connections, and give running requests that outcome. */
void	lines_end(struct load *load, enum outcome outcome);

/* Record a finished request.  The connection may already be closing. */
void	load_done(struct load *load, const struct line *line,
	    enum outcome outcome);
/* Record bytes that belong to no request. */
void	load_stray(struct load *load);

#endif
