/* Test the access level that an endpoint requires. */
#include <stdlib.h>

#include "../suite.h"
#include "router/handlers/common.h"
#include "router/handlers/websocket_feed.h"

/* A server's slots may reveal the prompts of other clients. */
static void
slots_endpoint_needs_management_access(void)
{
	char others[ENDPOINT_METHODS_BYTES];
	const struct endpoint *slots = endpoint_find(router_endpoints, "GET",
	    "/slots", others);

	CU_ASSERT_PTR_NOT_NULL_FATAL(slots);
	CU_ASSERT_EQUAL(slots->access, ACCESS_MODELS);
}

static void
no_update_kept_without_subscribers(void)
{
	struct router_feed feed = { .newest = calloc(1, sizeof(*feed.newest)) };

	CU_ASSERT_PTR_NOT_NULL_FATAL(feed.newest);
	atomic_store(&feed.newest->holders, 1);
	uv_mutex_init(&feed.mutex);
	CU_ASSERT_FALSE(feed_poll(&feed));
	CU_ASSERT_PTR_NULL(feed_acquire(&feed));
	uv_mutex_destroy(&feed.mutex);
}

static const struct suite_test tests[] = {
	{ "the slots endpoint needs management access",
	    slots_endpoint_needs_management_access },
	{ "/ws keeps no update without subscribers",
	    no_update_kept_without_subscribers },
};

SUITE_MAIN("router-endpoint", tests)
