/*
 * Simulated hosts for the Raft engine (struct raft_io).  Each has links to the
 * others and a disk that handles one operation at a time.  After a crash, the
 * disk keeps its data and some of the pending writes.
 */
#ifndef DROVER_TESTS_SIM_HOST_H
#define DROVER_TESTS_SIM_HOST_H

#include <stdbool.h>
#include <stdint.h>

#include <raft.h>

#include "tests/sim/link.h"

void	host_begin(void);
void	host_end(void);

/* Set up a raft_io for raft_init().  Free its impl with raft_free(). */
void	host_make_io(int number, struct raft_io *io);
/*
 * Kill the process after that many more writes and messages, and call dies().
 * From then on, nothing from it reaches the disk or the links.
 */
void	host_doom(int number, uint32_t operations, void (*dies)(int number));
void	host_wipe(int number);
/* Fill or free the disk.  Writes wait while it is full. */
void	host_fill(int number, bool full);

/* Set the maximum duration of a write. */
void	host_slow(int number, uint32_t disk_ms);

#endif
