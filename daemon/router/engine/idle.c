
#include "lib/util.h"
#include "router/engine/router.h"

void
idle_init(struct router_idle *idle, uv_loop_t *loop, uv_async_cb wakeup,
    void *context)
{
	uv_mutex_init(&idle->mutex);
	uv_cond_init(&idle->refreshed);
	uv_async_init(loop, &idle->wakeup, wakeup);
	idle->wakeup.data = context;
	idle->idle_workers = 0;
	idle->main_idle = false;
}

bool
idle_begin(struct router_idle *idle, size_t workers)
{
	bool main_idle;

	uv_mutex_lock(&idle->mutex);
	main_idle = idle->main_idle = idle->idle_workers == workers;
	uv_mutex_unlock(&idle->mutex);
	return main_idle;
}

void
idle_end(struct router_idle *idle)
{
	uv_mutex_lock(&idle->mutex);
	idle->main_idle = false;
	uv_cond_broadcast(&idle->refreshed);
	uv_mutex_unlock(&idle->mutex);
}

void
idle_sleep(struct router_idle *idle)
{
	uv_mutex_lock(&idle->mutex);
	idle->idle_workers++;
	uv_mutex_unlock(&idle->mutex);
}

void
idle_wake(struct router_idle *idle, uint64_t timeout_ms)
{
	uv_mutex_lock(&idle->mutex);
	idle->idle_workers--;
	if (idle->main_idle)
		(void)uv_async_send(&idle->wakeup);
	while (idle->main_idle && timeout_ms > 0 &&
	    uv_cond_timedwait(&idle->refreshed, &idle->mutex,
	    timeout_ms * (uint64_t)NS_PER_MS) == 0)
		continue;
	uv_mutex_unlock(&idle->mutex);
}
