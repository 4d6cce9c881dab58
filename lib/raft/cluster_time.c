/*
 * Cluster time (see docs/dev/apply.md) is the time of the last applied entry
 * plus the time since then on a monotonic clock.  Every server tracks it, so a
 * new leader continues where the old one stopped, regardless of its own wall
 * clock and of the age of the last entry.
 */
#include "raft/consensus_internal.h"

int64_t
cluster_time_ms(struct cluster_time *time, int64_t applied_ms, int64_t boot_ms)
{
	int64_t now = time->base_ms + (boot_ms - time->boot_ms);

	if (now >= applied_ms)
		return now;
	time->base_ms = applied_ms;
	time->boot_ms = boot_ms;
	return applied_ms;
}
