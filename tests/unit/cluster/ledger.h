/*
 * A state machine for tests.  It counts entries and hashes their contents, so
 * two ledgers are equal only if they applied the same entries in the same
 * order.
 */
#ifndef DROVER_TESTS_LEDGER_H
#define DROVER_TESTS_LEDGER_H

#include <stdbool.h>
#include <stdint.h>

#include "raft/consensus.h"

struct ledger_state {
	uint64_t	index;
	uint64_t	count;
	uint64_t	chain;
	uint64_t	bytes;
	int64_t		time_ms;
	int64_t		wall_ms;
};

struct ledger {
	struct ledger_state state;
	/* Number of calls to each callback. */
	uint32_t	applies;
	uint32_t	snapshots;
	uint32_t	releases;
	uint32_t	restores;
	int		apply_error;	/* if set, apply fails with it */
	int		snapshot_error;
	/* Called after each entry is applied.  May be NULL. */
	void		(*applied)(struct ledger *ledger);
	int		number;
};

struct consensus_machine ledger_machine(struct ledger *ledger);
/* Return the hash that results from applying a command to "chain". */
uint64_t ledger_chain(uint64_t chain, const void *bytes, size_t length);

#endif
