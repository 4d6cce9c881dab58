/*
 * Servers of the simulated cluster.  Each runs drover's consensus code
 * (lib/raft) on a simulated host, with the rules as its state machine.
 * The model represents the state database.
 *
 * The result of each applied entry is compared with that of other servers at
 * the same index.  breach() counts the violations.
 */
#ifndef DROVER_TESTS_SIM_SERVER_H
#define DROVER_TESTS_SIM_SERVER_H

#include <stdbool.h>
#include <stdint.h>

#include "raft/consensus.h"
#include "raft/membership.h"
#include "rules/apply.h"
#include "tests/sim/host.h"

struct server {
	int			 number;	/* the host's number */
	uint64_t		 id;
	char			 address[16];
	struct consensus	*consensus;	/* NULL if not running */
	struct cluster_state		*state;
	struct cluster_state		*kept;	/* the model at the crash */
	struct changes		 changes;
	int			 image;		/* index of the last snapshot */
	struct raft_tracer	 tracer;
};

/* The result of a log entry on the first server that applied it. */
struct act {
	int64_t		index;
	int		kind;
	int		reply;
	int64_t		token;		/* for step entries */
};

extern struct server servers[HOSTS];

/* Start the first count servers as a cluster of voters. */
void	servers_begin(int count);
void	servers_end(void);

void	server_start(int number);
/* Crash the server after that many more operations, or at once if 0. */
void	server_crash(int number, uint32_t operations);
/* Fill or free the server's disk. */
void	server_fill(int number, bool full);
/* Replace a server with an empty one that has a new id. */
void	server_renew(int number);
bool	server_leads(int number);
/* Run completion callbacks and clean up dead servers.  Call after each step. */
void	servers_settle(void);
/*
 * Return true if both servers have applied the whole log of "one", and have
 * equal state.
 */
bool	servers_are_equal(int one, int other);

/* Return the result of the entry at that index, or NULL if it has none. */
const struct act *server_act(int64_t index);

void	breach(const char *what, int64_t number);
int	breaches(void);

#endif
