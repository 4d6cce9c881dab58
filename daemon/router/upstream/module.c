#include "router/upstream/module.h"

#include "router/engine/module.h"
#include "router/engine/worker.h"
#include "router/upstream/remote_clusters.h"
#include "router/upstream/upstream.h"

static int
init_clusters(struct router *router)
{
	int error = clusters_make(&router->clusters);

	return error != 0 ? error :
	    clusters_change(router->clusters, atomic_load(&router->config));
}

static void
on_tick(struct worker *worker)
{
	upstream_sweep(worker, worker->left);
	if (worker->number == 0 && !worker->left)
		clusters_poll(worker);
}

static bool
is_busy(const struct worker *worker)
{
	return worker->kept_count > 0 ||
	    (worker->number == 0 && worker->config->peer_count > 0);
}

static void
on_leave(struct worker *worker)
{
	upstream_sweep(worker, true);
}

const struct router_module upstream_module = {
	.name = "upstream",
	.init = init_clusters,
	.worker_tick = on_tick,
	.worker_is_busy = is_busy,
	.worker_leave = on_leave,
};
