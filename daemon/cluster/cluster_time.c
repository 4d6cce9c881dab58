#include "cluster/cluster_time.h"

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
