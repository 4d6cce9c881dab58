#include "router/engine/idle.h"

#include "lib/util.h"

void
idle_init(struct router_rest *rest, uv_loop_t *loop, uv_async_cb roused,
    void *context)
{
	uv_mutex_init(&rest->mutex);
	uv_cond_init(&rest->looked);
	uv_async_init(loop, &rest->roused, roused);
	rest->roused.data = context;
	rest->resting = 0;
	rest->all = false;
}

bool
idle_begin(struct router_rest *rest, size_t workers)
{
	bool all;

	uv_mutex_lock(&rest->mutex);
	all = rest->all = rest->resting == workers;
	uv_mutex_unlock(&rest->mutex);
	return all;
}

void
idle_end(struct router_rest *rest)
{
	uv_mutex_lock(&rest->mutex);
	rest->all = false;
	uv_cond_broadcast(&rest->looked);
	uv_mutex_unlock(&rest->mutex);
}

void
idle_sleep(struct router_rest *rest)
{
	uv_mutex_lock(&rest->mutex);
	rest->resting++;
	uv_mutex_unlock(&rest->mutex);
}

void
idle_wake(struct router_rest *rest, uint64_t patience_ms)
{
	uv_mutex_lock(&rest->mutex);
	rest->resting--;
	if (rest->all)
		(void)uv_async_send(&rest->roused);
	while (rest->all && patience_ms > 0 && uv_cond_timedwait(&rest->looked,
	    &rest->mutex, patience_ms * (uint64_t)NS_PER_MS) == 0)
		continue;
	uv_mutex_unlock(&rest->mutex);
}
