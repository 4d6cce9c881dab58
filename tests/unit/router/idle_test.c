/*
 * Test that the worker that wakes an idle router waits for the main thread to
 * refresh its state, but not indefinitely.
 */
#include <stdatomic.h>

#include "lib/util.h"
#include "router/engine/router.h"
#include "tests/unit/suite.h"

static struct router_idle rest;
static uv_loop_t loop;
static atomic_int looks;
static int seen;

static void
on_roused(uv_async_t *async)
{
	looks++;
	idle_end(async->data);
}

/* Make the router idle: both workers, and then the main thread. */
static void
begin(void)
{
	looks = seen = 0;
	CU_ASSERT_EQUAL_FATAL(uv_loop_init(&loop), 0);
	idle_init(&rest, &loop, on_roused, &rest);
	idle_sleep(&rest);
	CU_ASSERT_FALSE(idle_begin(&rest, 2));
	idle_sleep(&rest);
	CU_ASSERT_TRUE(idle_begin(&rest, 2));
}

static void
end(void)
{
	uv_close((uv_handle_t *)&rest.wakeup, NULL);
	(void)uv_run(&loop, UV_RUN_DEFAULT);
	CU_ASSERT_EQUAL(uv_loop_close(&loop), 0);
}

static void
get_up(void *unused)
{
	(void)unused;
	idle_wake(&rest, HOUR_MS);
	seen = looks;
}

static void
only_first_worker_waits_for_refresh(void)
{
	uv_thread_t worker;

	begin();
	CU_ASSERT_EQUAL_FATAL(uv_thread_create(&worker, get_up, NULL), 0);
	while (looks == 0)
		(void)uv_run(&loop, UV_RUN_ONCE);
	(void)uv_thread_join(&worker);
	CU_ASSERT_EQUAL(seen, 1);
	CU_ASSERT_FALSE(idle_begin(&rest, 2));
	idle_wake(&rest, HOUR_MS);
	(void)uv_run(&loop, UV_RUN_NOWAIT);
	CU_ASSERT_EQUAL(looks, 1);
	end();
}

static void
stuck_main_thread_does_not_block_workers(void)
{
	begin();
	idle_wake(&rest, 1);
	CU_ASSERT_EQUAL(looks, 0);
	(void)uv_run(&loop, UV_RUN_NOWAIT);
	CU_ASSERT_EQUAL(looks, 1);
	end();
}

static const struct suite_test tests[] = {
	{ "only the first worker waits for a refresh",
	    only_first_worker_waits_for_refresh },
	{ "a stuck main thread does not block workers",
	    stuck_main_thread_does_not_block_workers },
};

SUITE_MAIN("router-idle", tests)
