/* Test that a node's memory allows for the ZFS cache and for containers. */
#include <stdio.h>
#include <stdlib.h>

#include "collect/host.h"
#include "tests/unit/scratch.h"
#include "tests/unit/suite.h"

#define GIB	1073741824.0

static char root[SCRATCH_BYTES];

static void
write_file(const char *path, const char *text)
{
	char command[512];

	snprintf(command, sizeof(command), "cd %s && mkdir -p $(dirname %s) && "
	    "echo '%s' >%s", root, path, text, path);
	CU_ASSERT_EQUAL_FATAL(system(command), 0);
}

/* The machine has 64 GiB, of which 16 GiB are available. */
static void
make_machine(void)
{
	scratch_make(root, "memory");
	write_file("proc/meminfo",
	    "MemTotal: 67108864 kB\nMemAvailable: 16777216 kB");
}

/* Return the free memory in GiB, after checking the other amounts. */
static double
check_memory(double total_gib, double available_gib)
{
	struct host_collector *collector;
	struct sample sample = { .device_count = 0 };

	CU_ASSERT_EQUAL_FATAL(host_collector_open(&collector,
	    &(struct host_options){ .root = root, .sysfs = root,
	    .state_directory = root }), 0);
	host_collector_sample(collector, &sample);
	CU_ASSERT_EQUAL(sample.node[NODE_METRIC_memory_total], total_gib * GIB);
	CU_ASSERT_EQUAL(sample.node[NODE_METRIC_memory_available],
	    available_gib * GIB);
	CU_ASSERT_DOUBLE_EQUAL(sample.node[NODE_METRIC_memory_used],
	    100 - 100 * available_gib / total_gib, 1e-6);
	sample_free(&sample);
	host_collector_close(collector);
	return sample.node[NODE_METRIC_memory_free] / GIB;
}

static void
zfs_cache_above_its_minimum_is_available(void)
{
	make_machine();
	write_file("proc/spl/kstat/zfs/arcstats", "name type data\n"
	    "c_min 4 2147483648\nsize 4 10737418240\ndata_size 4 1");
	check_memory(64, 24);
	/* This cache belongs to a larger host. */
	write_file("proc/spl/kstat/zfs/arcstats", "c_min 4 2147483648\n"
	    "size 4 10737418240\nmemory_all_bytes 4 137438953472");
	check_memory(64, 16);
	scratch_remove(root);
}

static void
only_the_limit_of_a_container_counts(void)
{
	make_machine();
	write_file("proc/self/cgroup", "0::/unit");
	write_file("sys/fs/cgroup/unit/memory.max", "2147483648");
	write_file("sys/fs/cgroup/memory.stat",
	    "anon 2147483648\nfile 4294967296\nshmem 1073741824");
	check_memory(64, 16);
	write_file("sys/fs/cgroup/memory.max", "max");
	check_memory(64, 16);
	write_file("sys/fs/cgroup/memory.max", "8589934592");
	/* "file" includes the shared memory. */
	CU_ASSERT_EQUAL(check_memory(8, 5), 2);
	/* The host may have less to give than the limit allows. */
	write_file("sys/fs/cgroup/memory.max", "34359738368");
	check_memory(32, 16);
	write_file("sys/fs/cgroup/memory.max", "268435456");
	check_memory(64, 16);
	scratch_remove(root);
}

static void
version_1_has_container_limits_too(void)
{
	make_machine();
	write_file("proc/self/cgroup", "4:memory:/docker/1");
	write_file("sys/fs/cgroup/memory/memory.failcnt", "0");
	write_file("sys/fs/cgroup/memory/memory.limit_in_bytes", "8589934592");
	write_file("sys/fs/cgroup/memory/memory.stat", "shmem 1073741824\n"
	    "total_rss 2147483648\ntotal_shmem 1073741824");
	check_memory(8, 5);
	scratch_remove(root);
}

static const struct suite_test tests[] = {
#define TEST(name)	{ #name, name }
	TEST(zfs_cache_above_its_minimum_is_available),
	TEST(only_the_limit_of_a_container_counts),
	TEST(version_1_has_container_limits_too),
};

SUITE_MAIN("collect-memory", tests)
