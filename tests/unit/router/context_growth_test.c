/* Test the size that is loaded for a client whose num_ctx grows. */
#include <math.h>
#include <string.h>

#include "../suite.h"
#include "lib/util.h"
#include "protocol/context_growth.h"

#define GIB	0x1p30

static struct context_replica replica;
static struct context_memory memory;
static unsigned int loads;

/* A model of 8 GiB is alone on a GPU with 16 GiB to spare. */
static void
reset_scene(uint32_t loaded)
{
	replica = (struct context_replica){ .loaded = loaded, .limit = 131072,
		.bytes = 8 * GIB, .gpu_bytes = 8 * GIB };
	memory = (struct context_memory){ 16 * GIB, 8 * GIB, true };
	loads = 0;
}

/* Send one client's requests, and return the size that is loaded at the end. */
#define RUN(...)	run((const uint32_t[]){ __VA_ARGS__, 0 })
static uint32_t
run(const uint32_t *asked)
{
	struct context_trend trend = { 0 };
	uint32_t size;

	for (; *asked != 0; asked++) {
		context_trend_add(&trend, *asked);
		size = context_choose(&trend, &replica, &memory,
		    replica.loaded);
		CU_ASSERT(size >= *asked);
		CU_ASSERT(size == replica.loaded || size <= 1.25 * *asked);
		loads += size != replica.loaded;
		replica.loaded = size;
	}
	return replica.loaded;
}

static void
growing_size_gets_headroom(void)
{
	reset_scene(0);
	CU_ASSERT_EQUAL(RUN(8933, 8968, 9000, 8500, 9065, 11008), 11008);
	CU_ASSERT_EQUAL(loads, 2);
	/* A file is added to the chat. */
	reset_scene(0);
	CU_ASSERT_EQUAL(RUN(8933, 8968, 20100, 20200, 24000), 25088);
	CU_ASSERT_EQUAL(loads, 3);
	reset_scene(0);
	CU_ASSERT_EQUAL(RUN(8192, 9216, 10240, 11264, 12288), 12800);
	CU_ASSERT_EQUAL(loads, 3);
}

static void
setting_is_sent_exactly(void)
{
	reset_scene(8192);
	CU_ASSERT_EQUAL(RUN(8500, 8500, 8500), 8500);
	reset_scene(0);
	CU_ASSERT_EQUAL(RUN(4096, 8192, 16384, 32768), 32768);
	reset_scene(0);
	CU_ASSERT_EQUAL(RUN(8192, 10000, 10000), 10000);
	reset_scene(0);
	CU_ASSERT_EQUAL(RUN(8192, 12345), 12345);
}

static void
limit_is_not_exceeded(void)
{
	reset_scene(0);
	replica.limit = 9100;
	CU_ASSERT_EQUAL(RUN(8933, 8968), 9100);
	/* The client's own excess is left to the server. */
	CU_ASSERT_EQUAL(RUN(9050, 9200), 9200);
	reset_scene(0);
	replica.limit = 0;
	CU_ASSERT_EQUAL(RUN(8933, 8968), 8968);
}

static uint32_t
grow_with(double free_bytes, double others_bytes, double sampled_bytes)
{
	reset_scene(0);
	memory.free_bytes = free_bytes;
	memory.model_bytes = sampled_bytes;
	replica.others_bytes = others_bytes;
	return RUN(8192, 8200);
}

static void
headroom_must_fit(void)
{
	CU_ASSERT_EQUAL(grow_with(3 * GIB, 0, 8 * GIB), 10240);
	CU_ASSERT_EQUAL(grow_with(2 * GIB, 0, 8 * GIB), 9216);
	CU_ASSERT_EQUAL(grow_with(1 * GIB, 0, 8 * GIB), 8200);
	CU_ASSERT_EQUAL(grow_with(0, 0, 0), 8200);
	CU_ASSERT_EQUAL(grow_with(NAN, 0, 8 * GIB), 8200);
	/* The sample was taken before the model was loaded. */
	CU_ASSERT_EQUAL(grow_with(10 * GIB, 0, 0), 9216);
	/* 80% of 11 GiB is 8.8 GiB. */
	CU_ASSERT_EQUAL(grow_with(3 * GIB, GIB, 9 * GIB), 8960);
	CU_ASSERT_EQUAL(grow_with(2 * GIB, GIB, 9 * GIB), 8200);
}

static uint32_t
grow_on(double gpu_bytes, bool is_gpu)
{
	reset_scene(0);
	replica.gpu_bytes = gpu_bytes;
	memory.is_gpu = is_gpu;
	return RUN(8192, 8200);
}

static void
model_must_be_in_sampled_memory(void)
{
	CU_ASSERT_EQUAL(grow_on(0, false), 10240);
	CU_ASSERT_EQUAL(grow_on(7 * GIB, true), 8200);
	CU_ASSERT_EQUAL(grow_on(0, true), 8200);
	CU_ASSERT_EQUAL(grow_on(8 * GIB, false), 8200);
}

static void
pending_load_is_joined(void)
{
	const struct context_trend trend = { 9500, true, true };

	reset_scene(8933);
	CU_ASSERT_EQUAL(context_choose(&trend, &replica, &memory, 11008),
	    11008);
	CU_ASSERT_EQUAL(context_choose(&trend, &replica, &memory, 20000),
	    11776);
}

static bool
parse(const char *ps, const char *show)
{
	return context_replica_parse(&replica, "agent",
	    (struct json_part){ ps, strlen(ps) },
	    (struct json_part){ show, strlen(show) });
}

static void
responses_are_parsed(void)
{
	CU_ASSERT(parse("{\"models\":[{\"name\":\"other:1b\",\"size\":5},"
	    "{\"name\":\"agent:latest\",\"size\":9,\"size_vram\":7,"
	    "\"context_length\":8933}]}", "{\"parameters\":\"num_ctx 512\","
	    "\"model_info\":{\"general.architecture\":\"qwen3\","
	    "\"qwen3.context_length\":40960}}"));
	CU_ASSERT(replica.loaded == 8933 && replica.limit == 40960);
	CU_ASSERT(replica.bytes == 9 && replica.gpu_bytes == 7);
	CU_ASSERT(replica.others_bytes == 5);
	CU_ASSERT(parse("{\"models\":null}", "[]"));
	CU_ASSERT(replica.loaded == 0 && replica.limit == 0);
	CU_ASSERT_FALSE(parse("", ""));
	CU_ASSERT_FALSE(parse("<html>", ""));
}

static const struct suite_test tests[] = {
	{ "a growing size gets headroom", growing_size_gets_headroom },
	{ "a setting is sent exactly", setting_is_sent_exactly },
	{ "the model's limit is not exceeded", limit_is_not_exceeded },
	{ "the headroom must fit", headroom_must_fit },
	{ "the model must be in the sampled memory",
	    model_must_be_in_sampled_memory },
	{ "a pending load is joined", pending_load_is_joined },
	{ "the responses are parsed", responses_are_parsed },
};

SUITE_MAIN("router-context_growth", tests)
