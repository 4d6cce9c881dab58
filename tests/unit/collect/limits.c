/* Test the measurement of a process's limits on memory and open files. */
#include <math.h>
#include <sys/resource.h>
#include <unistd.h>

#include "collect/process_limits.h"
#include "tests/unit/scratch.h"
#include "tests/unit/suite.h"

static char root[SCRATCH_BYTES];

static void
write_file(const char *path, const char *text)
{
	char command[512];

	snprintf(command, sizeof(command), "cd %s && mkdir -p $(dirname %s) && "
	    "echo '%s' >%s", root, path, text, path);
	CU_ASSERT_EQUAL_FATAL(system(command), 0);
}

static void
version_2_uses_the_innermost_limit_without_the_cache(void)
{
	scratch_make(root, "limits");
	CU_ASSERT_TRUE(isnan(process_limits_memory(root, 7).limit_bytes));
	write_file("proc/7/cgroup", "0::/a/b");
	write_file("sys/fs/cgroup/a/b/memory.max", "max");
	CU_ASSERT_TRUE(isnan(process_limits_memory(root, 7).limit_bytes));
	write_file("sys/fs/cgroup/memory.max", "9000");
	write_file("sys/fs/cgroup/a/memory.max", "1000");
	write_file("sys/fs/cgroup/a/memory.stat",
	    "active_anon 1\nanon 300\nfile 690\nshmem_thp 2\nshmem 20");
	CU_ASSERT_EQUAL(process_limits_memory(root, 7).limit_bytes, 1000);
	CU_ASSERT_EQUAL(process_limits_memory(root, 7).used_bytes, 320);
	scratch_remove(root);
}

static void
version_1_takes_precedence_in_a_hybrid_setup(void)
{
	scratch_make(root, "limits");
	write_file("proc/7/cgroup", "4:memory:/a\n0::/");
	write_file("sys/fs/cgroup/memory/a/memory.limit_in_bytes",
	    "9223372036854771712");
	CU_ASSERT_TRUE(isnan(process_limits_memory(root, 7).limit_bytes));
	write_file("sys/fs/cgroup/memory/a/memory.limit_in_bytes", "1000");
	write_file("sys/fs/cgroup/memory/a/memory.stat",
	    "rss 1\ntotal_cache 600\ntotal_rss 300\ntotal_shmem 20");
	CU_ASSERT_EQUAL(process_limits_memory(root, 7).used_bytes, 320);
	scratch_remove(root);
}

/* Inside a container, the top of the hierarchy is the container's group. */
static void
limit_of_a_container_does_not_apply_outside_it(void)
{
	scratch_make(root, "limits");
	write_file("proc/self/cgroup", "0::/");
	write_file("proc/7/cgroup", "0::/../ollama.service");
	write_file("sys/fs/cgroup/memory.max", "1000");
	CU_ASSERT_TRUE(isnan(process_limits_memory(root, 7).limit_bytes));
	write_file("proc/7/cgroup", "0::/");
	CU_ASSERT_EQUAL(process_limits_memory(root, 7).limit_bytes, 1000);
	/* Without a cgroup namespace, the paths are those of the host. */
	write_file("proc/self/cgroup", "4:memory:/docker/1");
	write_file("proc/7/cgroup", "4:memory:/docker/12");
	write_file("sys/fs/cgroup/memory/memory.limit_in_bytes", "2000");
	CU_ASSERT_TRUE(isnan(process_limits_memory(root, 7).limit_bytes));
	write_file("proc/7/cgroup", "4:memory:/docker/1");
	CU_ASSERT_EQUAL(process_limits_memory(root, 7).limit_bytes, 2000);
	write_file("proc/7/cgroup", "4:memory:/docker/1/server");
	CU_ASSERT_EQUAL(process_limits_memory(root, 7).limit_bytes, 2000);
	scratch_remove(root);
}

static void
open_files_are_compared_with_the_soft_limit(void)
{
	double before;
	int fds[2];

	CU_ASSERT_EQUAL_FATAL(setrlimit(RLIMIT_NOFILE,
	    &(struct rlimit){ 200, 400 }), 0);
	before = process_limits_files("", getpid());
	CU_ASSERT_EQUAL_FATAL(pipe(fds), 0);
	CU_ASSERT_EQUAL(process_limits_files("", getpid()), before + 1);
	close(fds[0]);
	close(fds[1]);
	CU_ASSERT_TRUE(isnan(process_limits_files("", -1)));
}

static const struct suite_test tests[] = {
#define TEST(name)	{ #name, name }
	TEST(version_2_uses_the_innermost_limit_without_the_cache),
	TEST(version_1_takes_precedence_in_a_hybrid_setup),
	TEST(limit_of_a_container_does_not_apply_outside_it),
	TEST(open_files_are_compared_with_the_soft_limit),
};

SUITE_MAIN("collect-limits", tests)
