/* Check which of the requests that a server has are shown as waiting. */
#include <math.h>
#include <string.h>

#include "core/sample/deferred.h"
#include "shm/writer.h"
#include "tests/unit/suite.h"

#define REQUESTS	3

static struct drover_request_row requests[REQUESTS];
static struct drover_route_row route, other;
static struct drover_backend_row backend;
static struct drover_model_row model;

static void
begin(void)
{
	backend = (struct drover_backend_row){ .name = "o", .node = "n1",
		.kind = DROVER_BACKEND_KIND_OLLAMA };
	model = (struct drover_model_row){ .name = "m", .backend = "o",
		.node = "n1", .state = DROVER_MODEL_STATE_LOADED };
	route = (struct drover_route_row){ .model = "m", .backend = "o",
		.node = "n1", .in_flight = REQUESTS, .slots = NAN };
	other = (struct drover_route_row){ .model = "other", .backend = "o",
		.node = "n1" };
	for (int i = 0; i < REQUESTS; i++)
		requests[i] = (struct drover_request_row){ .id = { 'a' + i },
			.model = "m", .backend = "o", .backend_node = "n1",
			.state = DROVER_REQUEST_STATE_RUNNING, .given = 1 + i,
			.ttft = NAN, .early = true, .duration = 1000 };
}

/* Return the IDs of the waiting requests, and update the route. */
static const char *
list_waiting(bool is_remote)
{
	static char ids[REQUESTS + 1];
	struct table_image local[DROVER_TABLES], remote[DROVER_TABLES];
	struct table_image *home = is_remote ? remote : local;
	struct router_reader router = { .tables[ROUTER_TABLE_REQUEST] = {
		.rows = (unsigned char *)requests, .count = REQUESTS,
		.binding.row_bytes = sizeof(requests[0]) } };
	const struct drover_request_row *row;

	for (uint32_t i = 0; i < DROVER_TABLES; i++) {
		table_image_init(&local[i], i, &segment_core_schema.tables[i]);
		table_image_init(&remote[i], i, &segment_core_schema.tables[i]);
	}
	(void)table_image_name(&home[DROVER_TABLE_BACKEND], "o", &backend);
	(void)table_image_name(&home[DROVER_TABLE_MODEL], "m", &model);
	(void)table_image_name(&home[DROVER_TABLE_ROUTE], "m", &route);
	(void)table_image_name(&home[DROVER_TABLE_ROUTE], "other", &other);
	for (int i = 0; i < REQUESTS; i++)
		(void)table_image_name(&local[DROVER_TABLE_REQUEST],
		    requests[i].id, &requests[i]);
	deferred_mark(local, remote, &router);
	memset(ids, 0, sizeof(ids));
	TABLE_IMAGE_EACH(row, &local[DROVER_TABLE_REQUEST])
		if (row->state == DROVER_REQUEST_STATE_WAITING)
			ids[strlen(ids)] = row->id[0];
	memcpy(&route, table_image_row(&home[DROVER_TABLE_ROUTE], "m"),
	    sizeof(route));
	for (size_t i = 0; i < DROVER_TABLES; i++) {
		table_image_free(&local[i]);
		table_image_free(&remote[i]);
	}
	return ids;
}

static void
requests_beyond_the_slots_wait(void)
{
	begin();
	route.slots = 1;
	CU_ASSERT_STRING_EQUAL(list_waiting(true), "bc");
	CU_ASSERT_STRING_EQUAL(list_waiting(false), "bc");
	CU_ASSERT_EQUAL(route.deferred, 2);
	requests[2].tokens = 1;
	CU_ASSERT_STRING_EQUAL(list_waiting(false), "ab");
	route.slots = 3;
	CU_ASSERT_STRING_EQUAL(list_waiting(false), "");
	CU_ASSERT_EQUAL(route.deferred, 0);
}

static void
unknown_slots_need_an_overdue_stream(void)
{
	begin();
	requests[0].tokens = 1;
	CU_ASSERT_STRING_EQUAL(list_waiting(false), "");
	CU_ASSERT(isnan(route.deferred));
	requests[1].duration = 5000;
	CU_ASSERT_STRING_EQUAL(list_waiting(false), "bc");
	requests[1].prompt_tokens = 4000;
	CU_ASSERT_STRING_EQUAL(list_waiting(false), "");
}

static void
a_stored_model_waits_for_a_busy_one(void)
{
	begin();
	other.in_flight = 1;
	CU_ASSERT_STRING_EQUAL(list_waiting(false), "");
	model.state = DROVER_MODEL_STATE_STORED;
	CU_ASSERT_STRING_EQUAL(list_waiting(false), "abc");
	other.in_flight = 0;
	CU_ASSERT_STRING_EQUAL(list_waiting(false), "");
}

static const struct suite_test tests[] = {
	{ "requests beyond the slots wait",
	    requests_beyond_the_slots_wait },
	{ "unknown slots need an overdue stream",
	    unknown_slots_need_an_overdue_stream },
	{ "a stored model waits for a busy one",
	    a_stored_model_waits_for_a_busy_one },
};

SUITE_MAIN("deferred", tests)
