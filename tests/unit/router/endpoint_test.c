/* Test the access level that an endpoint requires. */
#include "../suite.h"
#include "router/handlers/common.h"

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

static const struct suite_test tests[] = {
	{ "the slots endpoint needs management access",
	    slots_endpoint_needs_management_access },
};

SUITE_MAIN("router-endpoint", tests)
