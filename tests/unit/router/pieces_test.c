/* Test relaying parts of a model to other nodes while it is still arriving. */
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "../scratch.h"
#include "../suite.h"
#include "lib/hash.h"
#include "router/transfer/sources.h"
#include "router/transfer/spool.h"

#define BYTES	300
#define LARGE	(SMALL_BLOB_BYTES + 1)

static void
extents_match_written_ranges(void)
{
	static struct extents extents;
	bool written[BYTES + 1] = { false };
	int64_t from, length, at, run;
	uint64_t seed = 1;
	int i;

	for (i = 0; i < 200; i++) {
		from = (int64_t)(random_draw(&seed) % (BYTES - 8));
		length = 1 + (int64_t)(random_draw(&seed) % 8);
		CU_ASSERT(extents_add(&extents, from, from + length));
		memset(written + from, true, (size_t)length);
		for (at = BYTES, run = 0; at >= 0; at--) {
			run = written[at] ? run + 1 : 0;
			CU_ASSERT_EQUAL_FATAL(extents_from(&extents, at), run);
		}
	}
	extents.count = 0;
	for (at = 0; at < EXTENTS_MAX; at++)
		CU_ASSERT(extents_add(&extents, 2 * at, 2 * at + 1));
	CU_ASSERT_FALSE(extents_add(&extents, 5000, 5001));
	CU_ASSERT(extents_add(&extents, 1, 2));
	CU_ASSERT_EQUAL(extents_from(&extents, 0), 3);
}

/*
 * Find the holders among one node per letter; the first is the target.  A node
 * has the model (h), is getting it (g), waits for it (w), lacks it (l), or has
 * it but is down (d).
 */
static void
find(struct holders *holders, const char *nodes, uint64_t seed)
{
	struct catalog_backend backend = { .kind = SCHEDULE_OLLAMA };
	struct catalog_model model = { .name = "m:latest" };
	struct catalog catalog = { 0 };
	uint32_t i;

	for (i = 0; nodes[i] != '\0'; i++) {
		snprintf(backend.target.node, SCHEDULE_NAME_BYTES, "%02u", i);
		backend.responsive = nodes[i] != 'd';
		CU_ASSERT_EQUAL_FATAL(catalog_add_backend(&catalog, &backend),
		    0);
		model.backend = i;
		model.transfer[0] = strchr("gw", nodes[i]) != NULL ? 't' : '\0';
		model.receiving = nodes[i] == 'g';
		if (nodes[i] != 'l')
			CU_ASSERT_EQUAL(catalog_add_model(&catalog, &model), 0);
	}
	holders_find(holders, &catalog, &catalog.backends[0].target, "m", seed);
	catalog_free(&catalog);
}

static void
nodes_with_model_found(void)
{
	struct holders holders;
	bool last = false;
	uint64_t seed;

	find(&holders, "ghdh", 0);
	CU_ASSERT(holders.whole_count == 2 && holders.receivers == 0);
	CU_ASSERT(!holders.on_target && !holders.receiving);
	CU_ASSERT_STRING_NOT_EQUAL(holders.whole[0].target.node,
	    holders.whole[1].target.node);
	find(&holders, "hhwl", 0);
	CU_ASSERT(holders.on_target && !holders.receiving);
	for (seed = 0; seed < 200; seed++) {
		find(&holders, "whwwwwwwwwwwwwwwwwwwg", seed);
		last |= strcmp(holders.coming[0].target.node, "20") == 0;
	}
	CU_ASSERT(last && holders.receiving);
	CU_ASSERT(holders.coming_count == SOURCES_MAX);
	CU_ASSERT_EQUAL(holders.receivers, 19);
}

static void
another_source_tried_after_failure(void)
{
	struct catalog_backend backend = { .responsive = true };
	const struct catalog catalog = { .backends = &backend,
		.backend_count = 1 };
	struct source_peers peers = { .count = 2 };
	struct holders holders = { .whole_count = 1 };

	CU_ASSERT(peer_select_choose(&peers, &holders, 1, 0) ==
	    &peers.all[0]);
	CU_ASSERT(peer_select_choose(&peers, &holders, 1, 0) ==
	    &peers.all[1]);
	CU_ASSERT(peer_select_choose(&peers, &holders, 1,
	    4) == holders.whole);
	CU_ASSERT_PTR_NULL(peer_select_choose(&peers, &holders, 1, 5));
	peers = (struct source_peers){ .count = 1, .coming = true };
	CU_ASSERT(peer_select_choose(&peers, &holders, LARGE, 0) ==
	    peers.all);
	CU_ASSERT(peer_select_choose(&peers, &holders, LARGE, 2) ==
	    holders.whole);
	CU_ASSERT(peer_select_choose(&peers, &holders, 1,
	    0) == holders.whole);
	CU_ASSERT(peer_select_choose(&peers, &holders, 1,
	    1) == peers.all);
	peer_select_mark(&peers, &catalog);
	CU_ASSERT(peer_select_choose(&peers, &holders, LARGE, 0) ==
	    peers.all);
	backend.responsive = false;
	peer_select_mark(&peers, &catalog);
	CU_ASSERT(peer_select_choose(&peers, &holders, LARGE, 0) ==
	    holders.whole);
	peers.alone = true;
	CU_ASSERT(peer_select_choose(&peers, &holders, 1,
	    0) == peers.all);
	CU_ASSERT_PTR_NULL(peer_select_choose(&peers, &holders, 1, 2));
}

static void
count_call(void *context)
{
	(*(int *)context)++;
}

static struct spools spools;
static uv_loop_t loop;
static int drained;
static char directory[SCRATCH_BYTES];

/* Start a spool with blob "a" of 10 bytes and blob "b" of size bytes. */
static struct spool *
begin_spool(json_int_t size)
{
	const struct spool_options options = { .directory = directory,
		.backend = "o", .model = "m", .manifest = "{}",
		.manifest_bytes = 2, .drained = count_call, .context = &drained,
		.sizes = json_pack("{s:i, s:I}", "a", 10, "b", size) };
	struct spool *spool = spool_begin(&spools, &loop, &options);

	json_decref(options.sizes);
	return spool;
}

static void
spool_returns_written_data(void)
{
	struct spool_chunk *chunk = NULL;
	struct spool *spool, *read;
	char bytes[4] = "";
	int64_t at, size;
	int i;

	scratch_make(directory, "spool");
	spools = (struct spools){ .mutex = PTHREAD_MUTEX_INITIALIZER };
	CU_ASSERT_FATAL(uv_loop_init(&loop) == 0);
	CU_ASSERT_PTR_NULL(begin_spool(INT64_MAX));
	CU_ASSERT_PTR_NULL(begin_spool(INT64_MAX / 4));
	spool = begin_spool(1000);
	CU_ASSERT_PTR_NOT_NULL_FATAL(spool);
	CU_ASSERT_PTR_NULL(spool_find(&spools, "other", "m"));
	read = spool_find(&spools, "o", "m:latest");
	CU_ASSERT_PTR_EQUAL_FATAL(read, spool);
	CU_ASSERT_FALSE(spool_is_followed(read, "n2"));
	CU_ASSERT(spool_follow(read, "n2") && spool_follow(read, "n3") &&
	    spool_follow(read, "n2") && !spool_follow(read, "n4"));
	CU_ASSERT(spool_is_followed(read, "n3"));
	CU_ASSERT_EQUAL(spool_blob(read, "c", &size), -1);
	at = spool_blob(read, "b", &size);
	CU_ASSERT(at == 10 && size == 1000);
	for (i = 0; i < 300 && !spool_is_behind(spool); i++) {
		CU_ASSERT(spool_write(spool, &chunk, at + 3 * (int64_t)i, "xyz",
		    3));
		spool_flush(&chunk);
	}
	CU_ASSERT(spool_is_behind(spool) && spool_ready(read, at) == 0);
	(void)uv_run(&loop, UV_RUN_DEFAULT);
	CU_ASSERT(drained == 1 && !spool_is_behind(spool));
	CU_ASSERT_EQUAL(spool_ready(read, at), 3 * (int64_t)i);
	CU_ASSERT_EQUAL(spool_ready(read, 0), 0);
	spool_end(spool);
	CU_ASSERT_PTR_NULL(spool_find(&spools, "o", "m"));
	CU_ASSERT_EQUAL(spool_ready(read, 0), -1);
	CU_ASSERT_EQUAL(pread(spool_file(read), bytes, 3, at + 1), 3);
	CU_ASSERT_STRING_EQUAL(bytes, "yzx");
	spool_release(read, &loop);
	(void)uv_run(&loop, UV_RUN_DEFAULT);
	CU_ASSERT_EQUAL(uv_loop_close(&loop), 0);
	scratch_remove(directory);
}

static const struct suite_test tests[] = {
	{ "extents match the written ranges", extents_match_written_ranges },
	{ "nodes with a model are found", nodes_with_model_found },
	{ "another source is tried after a failure",
	    another_source_tried_after_failure },
	{ "a spool returns the written data", spool_returns_written_data },
};

SUITE_MAIN("pieces", tests)
