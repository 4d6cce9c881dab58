/*
 * A route row has the name under which the scheduler first saw its model, which
 * another backend may spell differently.
 */
#include <string.h>

#include "../scratch.h"
#include "../suite.h"
#include "lib/str.h"
#include "router/report/publish.h"
#include "router/routing_table.h"

static struct core_image image;

static void
read_image(void)
{
	const struct drover_route_row route = { .model = "Tiny", .node = "n1",
		.backend = "ollama", .in_flight = 3 };
	const uint32_t rows[DROVER_TABLES] = { [DROVER_TABLE_ROUTE] = 1 };
	char directory[SCRATCH_BYTES], path[SCRATCH_BYTES + 16];
	struct segment_writer *writer;
	struct drover_segment *segment;

	scratch_make(directory, "drover-spelling");
	str_setf(path, sizeof(path), "%s/core.seg", directory);
	CU_ASSERT_EQUAL_FATAL(publish_create(&writer, path, 0, rows), 0);
	CU_ASSERT_EQUAL(segment_put(writer, DROVER_TABLE_ROUTE, 0, &route), 0);
	CU_ASSERT_EQUAL(segment_publish(writer), 0);
	CU_ASSERT_EQUAL_FATAL(drover_segment_attach(&segment, path), 0);
	CU_ASSERT_EQUAL(core_image_bind(&image, segment), 0);
	CU_ASSERT_EQUAL(core_image_read(&image, segment, UINT64_MAX), 1);
	drover_segment_detach(segment);
	segment_close(writer);
	scratch_remove(directory);
}

static void
replica_finds_route_under_any_spelling(void)
{
	struct drover_model_row model = { .name = "tiny:latest", .node = "n1",
		.backend = "ollama" };

	read_image();
	CU_ASSERT_PTR_NOT_NULL(core_image_route(&image, &model));
	str_set(model.name, sizeof(model.name), "tiny:1b");
	CU_ASSERT_PTR_NULL(core_image_route(&image, &model));
	core_image_clear(&image);
}

static void
requests_of_old_router_count_under_any_spelling(void)
{
	read_image();
	CU_ASSERT_EQUAL(old_processes_in_flight(&image.routes, "ollama",
	    "tiny:latest"), 3);
	CU_ASSERT_EQUAL(old_processes_in_flight(&image.routes, "ollama",
	    "tiny:1b"), 0);
	core_image_clear(&image);
}

static const struct suite_test tests[] = {
	{ "a replica finds its route under any spelling",
	    replica_finds_route_under_any_spelling },
	{ "the requests of an old router count under any spelling",
	    requests_of_old_router_count_under_any_spelling },
};

SUITE_MAIN("router-spelling", tests)
