/*
 * A single Raft server for tests, with a ledger and a log in a temporary
 * directory.  Its event loop runs only while the test waits for something.
 */
#ifndef DROVER_TESTS_SERVER_H
#define DROVER_TESTS_SERVER_H

#include <stdbool.h>
#include <stdint.h>

#include <uv.h>

#include "raft/consensus.h"
#include "tests/unit/cluster/ledger.h"

struct server {
	char			 directory[64];
	uv_loop_t		 loop;
	uv_timer_t		 deadline;
	bool			 late;
	struct consensus_options options;
	struct consensus	*consensus;
	struct ledger		 ledger;
	struct consensus_text	 complaint;
	char			 notice[512];	/* most recent */
	char			 fatal[512];	/* first only */
	/* Results of server_propose(). */
	uint32_t		 sent;
	uint32_t		 answered;
	uint32_t		 acknowledged;
	int			 status;	/* of the last proposal */
	uint64_t		 index;
	uint64_t		 chain;		/* last successful result */
	bool			 closed;
};

/* Create the directory.  The options may be changed before server_open(). */
void	server_make(struct server *server);
void	server_remove(struct server *server);
int	server_open(struct server *server);
/* Open and start the log.  On failure, "complaint" describes the error. */
int	server_start(struct server *server);
void	server_close(struct server *server);
/* Clear the ledger, as a restart does to an in-memory state machine. */
void	server_forget(struct server *server);
/* Propose a command of the given length, generated from "value". */
int	server_propose(struct server *server, uint64_t value, size_t length);
/* Run the loop until done() is true, for at most 30 s.  Returns done(). */
bool	server_await(struct server *server, bool (*done)(struct server *));
bool	server_all_answered(struct server *server);
/* Propose count commands and wait for all results. */
void	server_fill(struct server *server, uint32_t count, size_t length);
/* Return the ledger hash after commands 1 to count of this length. */
uint64_t server_chain(uint64_t count, size_t length);

#endif
