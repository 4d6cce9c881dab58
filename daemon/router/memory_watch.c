#include "router/memory_watch.h"

#include <unistd.h>

#include "collect/process_limits.h"
#include "lib/util.h"
#include "process/memory.h"
#include "router/engine/router.h"
#include "router/engine/worker.h"

#define MEASURE_MS		10000
/* Fewer connections than this leave little free memory behind. */
#define BURST_CONNECTIONS_MIN	256

static void
measure_limits(struct memory_watch *watch, struct router *router,
    int64_t now_ms)
{
	double machine_bytes = (double)sysconf(_SC_PHYS_PAGES) *
	    (double)sysconf(_SC_PAGESIZE);
	size_t bytes = body_budget_derive(machine_bytes,
	    process_limits_memory("", getpid()).limit_bytes);

	body_budget_resize(&router->bodies, bytes);
	atomic_store(&router->batch_bytes_max, bytes);
	watch->measured_ms = now_ms;
}

void
memory_watch_init(struct memory_watch *watch, struct router *router,
    int64_t now_ms)
{
	body_budget_init(&router->bodies);
	measure_limits(watch, router, now_ms);
}

void
memory_watch_poll(struct memory_watch *watch, struct router *router,
    int64_t now_ms)
{
	uint64_t connections = 0;
	size_t i;

	for (i = 0; i < router->worker_count; i++)
		connections += router->workers[i].http.counters.connections;
	if (connections > 0 && now_ms - watch->measured_ms >= MEASURE_MS)
		measure_limits(watch, router, now_ms);
	watch->peak_connections = MAX(watch->peak_connections, connections);
	if (body_budget_has_ebbed(&router->bodies) ||
	    (watch->peak_connections >= BURST_CONNECTIONS_MIN &&
	    connections <= watch->peak_connections / 4)) {
		memory_give_back();
		watch->peak_connections = connections;
	}
}
