/*
 * Transfers create optional files in the state directory from a worker's loop.
 * They check the disk first, so that a stall does not block that loop.
 */
#ifndef DROVER_ROUTER_TRANSFER_DISK_GATE_H
#define DROVER_ROUTER_TRANSFER_DISK_GATE_H

#include <stdbool.h>

/*
 * Create the directory from another thread, and return false if that hangs.
 * Only the first call during a stall waits, for at most a second.  Every call
 * must name the same directory.
 */
bool	disk_gate_is_open(const char *directory);

#endif
