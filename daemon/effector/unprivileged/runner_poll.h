/*
 * Finds the runners of a server, and asks them what they are doing whenever
 * serverlog/log_runners.h needs that.  A response can quote a client, so only
 * its numbers are kept.  This runs only without root.
 */
#ifndef DROVER_EFFECTOR_RUNNER_POLL_H
#define DROVER_EFFECTOR_RUNNER_POLL_H

#include "lib/buf.h"
#include "serverlog/log_tracker.h"

struct runner_polls {
	int		server;		/* 0 if its runners cannot be reached */
	uint16_t	port;
	int64_t		scanned_ms;
	/* A task is running, so the next step should follow soon. */
	bool		is_active;
	/* The poll of the runner at the same index. */
	struct runner_poll {
		uint64_t	serial;		/* 0 if none is under way */
		int		socket;
		struct buf	response;
	}		list[LOG_RUNNERS_MAX];
};

/* "server" may be 0.  "port" is that of a llama-server without --port. */
void	runner_polls_start(struct runner_polls *polls, int server,
	    uint16_t port);
/* Send the polls that are due, and apply the responses.  This hardly blocks. */
void	runner_polls_step(struct runner_polls *polls,
	    struct log_tracker *tracker);
void	runner_polls_stop(struct runner_polls *polls);

#endif
