/*
 * Deep copies of the Raft engine's data, to be freed with raft_free().  All
 * functions abort if memory runs out.
 */
#ifndef DROVER_TESTS_SIM_COPY_H
#define DROVER_TESTS_SIM_COPY_H

#include <stddef.h>

#include <raft.h>

void	*copy_bytes(const void *bytes, size_t length);
void	copy_configuration(const struct raft_configuration *from,
	    struct raft_configuration *to);
/* Copy entries into one batch, as the engine expects for its input. */
struct raft_entry *copy_entries(const struct raft_entry *entries,
	    unsigned int count);
/* Copy a snapshot into a single buffer. */
struct raft_snapshot *copy_snapshot(const struct raft_snapshot *from);
/* Free a result of copy_snapshot().  NULL is allowed. */
void	free_snapshot(struct raft_snapshot *snapshot);

#endif
