/*
 * A Raft group for tests, in one process and on one event loop.  Each server
 * has its own directory and ledger.  A test can cut and restore the
 * connections between them.
 */
#ifndef DROVER_TESTS_GROUP_H
#define DROVER_TESTS_GROUP_H

#include <stdbool.h>
#include <stdint.h>

#include <uv.h>

#include "raft/consensus.h"
#include "raft/membership.h"
#include "tests/unit/cluster/cable.h"
#include "tests/unit/cluster/ledger.h"
#include "tests/unit/scratch.h"

#define GROUP_SERVERS	5

/* Server i has Raft ID i + 1 and is addressed as n1, n2, and so on. */
struct member {
	int			 number;
	char			 directory[SCRATCH_BYTES];
	char			 address[32];
	struct consensus_options options;
	struct cable		 cable;
	struct consensus	*consensus;	/* NULL if not running */
	struct ledger		 ledger;
	struct consensus_text	 complaint;
	char			 notice[512];	/* most recent */
	char			 fatal[512];	/* first only */
};

extern struct member group[GROUP_SERVERS];

/*
 * Create the directories.  Server 0 will bootstrap, and the others will join.
 */
void	group_make(void);
uv_loop_t *group_loop(void);
/* Stop all servers and remove their directories.  No handles may remain. */
void	group_remove(void);
int	group_start(int number);
/*
 * Start a server on the caller's loop.  If the start fails, the log stays
 * open.
 */
int	group_start_on(int number, uv_loop_t *loop);
void	group_stop(int number);

/* Isolate a server from all others, in both directions. */
void	group_cut_off(int one);
void	group_mend(void);

/* Run the loop until done() is true, for at most 25 s.  Returns done(). */
bool	group_await(bool (*done)(void));
/* Return the leader that is in contact with a majority, or -1 if none is. */
int	group_leader(void);
bool	group_has_leader(void);
/*
 * Return true if all running servers have applied every committed entry and
 * have the same state.
 */
bool	group_is_equal(void);

/* Request a change from the leader, wait for it and return its status. */
int	group_add(int number);
int	group_assign(int number, enum consensus_seat seat);
int	group_drop(int number);
int	group_compact(void);
/* Add a server, and promote it to standby and then to voter. */
void	group_seat(int number);
/*
 * Propose count entries to the current leader and wait until they are applied.
 */
void	group_fill(uint32_t count);
/*
 * Start the first count servers as voters, and apply three entries after each.
 */
void	group_run(int count);
/* Call group_make() and then group_run(). */
void	group_begin(int count);

#endif
