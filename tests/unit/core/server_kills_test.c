/* Test the report of OOM kills, with a tree that imitates /proc and /sys. */
#include <math.h>

#include "core/faults/server_kills.h"
#include "lib/str.h"
#include "tests/unit/scratch.h"
#include "tests/unit/suite.h"

#define MIB	0x1p20
/* This is longer than the time for which a kill is remembered. */
#define UPTIME_MS	86400000
#define GROUP	"sys/fs/cgroup/ollama.service"

static char root[SCRATCH_BYTES];
static struct server_kills kills;
static struct kills_sample sample;
static struct backend_status status;
static struct work work;
static struct consumers consumers;
static const struct backend_model models[] = { { .name = "large", .blob = 1 },
	{ .name = "small", .blob = 2 } };

static void
change_tree(const char *script)
{
	char command[512];

	str_setf(command, sizeof(command), "cd %s && %s", root, script);
	CU_ASSERT_EQUAL_FATAL(system(command), 0);
}

/* Return the finding after this many samples, or "". */
static const char *
run(int seconds)
{
	const char *text = NULL;

	while (seconds-- > 0) {
		sample.now_ms += 1000;
		text = server_kills_step(&kills, &sample);
		sample.consumers = NULL;
	}
	return text != NULL ? text : "";
}

static void
begin(double limit_bytes)
{
	scratch_make(root, "kills");
	change_tree("mkdir -p proc/7 " GROUP " && ln -s 7 proc/17 && "
	    "echo 0::/ollama.service >proc/7/cgroup && "
	    "printf 'oom 0\\noom_kill 0\\n' >" GROUP "/memory.events");
	memset(&kills, 0, sizeof(kills));
	status = (struct backend_status){ .name = "ollama", .models = models,
		.model_count = 2, .kind = DROVER_BACKEND_KIND_OLLAMA,
		.owner_kind = DROVER_REPAIR_UNIT };
	work = (struct work){ .server = 7, .memory_limit_bytes = limit_bytes,
		.count = 3, .members = { { .pid = 7 },
		{ .pid = 8, .program.blob = 2, .cache.resident_bytes = MIB },
		{ .pid = 9, .program.blob = 1, .cache = {
		    .resident_bytes = 290 * MIB,
		    .limit_bytes = 999 * MIB } } } };
	consumers = (struct consumers){ .count = 2, .list = {
		{ "ollama", true, 8, .bytes = 400 * MIB },
		{ "dd", false, 42, .bytes = 300 * MIB } } };
	sample = (struct kills_sample){ .root = root, .status = &status,
		.work = &work, .total_bytes = 900 * MIB, .now_ms = UPTIME_MS };
	CU_ASSERT_STRING_EQUAL(run(60), "");
}

/* Let the node count a kill, after which this many processes are left. */
static void
count_kill(size_t left)
{
	sample.consumers = &consumers;
	work.count = left;
}

static void
finish(const char *expected)
{
	CU_ASSERT_STRING_EQUAL(run(15), expected);
	scratch_remove(root);
}

static void
a_neighbour_is_named(void)
{
	begin(800 * MIB);
	sample.has_stalled = sample.was_full = true;
	change_tree("sed -i 2s/0/1/ " GROUP "/memory.events");
	count_kill(2);
	finish("the kernel killed large when all 900 MiB of RAM ran out; "
	    "dd (pid 42) held 300 MiB");
}

static void
a_limit_is_named_on_a_full_machine(void)
{
	begin(300 * MIB);
	sample.has_stalled = sample.was_full = true;
	change_tree("sed -i s/0/1/ " GROUP "/memory.events");
	count_kill(2);
	finish("the kernel killed large at a memory limit of 300 MiB");
}

static void
a_stopped_unit_has_no_counters(void)
{
	begin(300 * MIB);
	change_tree("rm -r " GROUP);
	work.server = 0;
	work.memory_limit_bytes = NAN;
	status.model_count = 0;
	count_kill(0);
	finish("the kernel killed large at a memory limit of 300 MiB");
}

/* systemd stops a small runner sooner than the victim frees its memory. */
static void
a_slow_victim_is_named(void)
{
	begin(300 * MIB);
	change_tree("sed -i s/0/1/ " GROUP "/memory.events");
	work.members[1] = work.members[2];
	count_kill(2);
	CU_ASSERT_STRING_EQUAL(run(5), "");
	work.server = 0;
	finish("the kernel killed large at a memory limit of 300 MiB");
}

static void
a_survivor_is_not_named(void)
{
	begin(300 * MIB);
	change_tree("sed -i s/0/1/ " GROUP "/memory.events");
	work.members[1] = work.members[2];
	count_kill(2);
	finish("the kernel killed small at a memory limit of 300 MiB");
}

static void
a_kill_during_the_wait_is_counted(void)
{
	begin(300 * MIB);
	change_tree("sed -i s/0/1/ " GROUP "/memory.events");
	work.members[1] = work.members[2];
	count_kill(2);
	(void)run(3);
	change_tree("sed -i s/1/2/ " GROUP "/memory.events");
	count_kill(1);
	finish("the kernel killed large at a memory limit of 300 MiB "
	    "(2 times)");
}

static void
a_restarted_unit_has_new_counters(void)
{
	for (int lag_s = 0; lag_s < 2; lag_s++) {
		begin(300 * MIB);
		change_tree("mv " GROUP " old && cp -r old " GROUP);
		work.server = work.members[0].pid = 17;
		work.count = 1;
		(void)run(lag_s);
		count_kill(1);
		finish("the kernel killed large at a memory limit of 300 MiB");
	}
}

static void
the_cache_of_a_container_on_version_1_is_named(void)
{
	begin(300 * MIB);
	change_tree("echo 4:memory:/c >proc/7/cgroup && cd sys/fs/cgroup && "
	    "mkdir -p memory/c && printf 'oom_kill_disable 0\\noom_kill 4\\n' "
	    ">memory/c/memory.oom_control");
	work.server = 17;
	work.members[2].cache.bytes = 200 * MIB;
	status.owner_kind = DROVER_REPAIR_CONTAINER;
	(void)run(60);
	change_tree("sed -i s/4/5/ sys/fs/cgroup/memory/c/memory.oom_control");
	count_kill(2);
	finish("the kernel killed large at a memory limit of 300 MiB; its "
	    "prompt cache held about 200 MiB; set LLAMA_ARG_CACHE_RAM");
}

static void
an_unseen_victim_counts_only_in_the_servers_own_group(void)
{
	for (int has_unit = 0; has_unit < 2; has_unit++) {
		begin(300 * MIB);
		if (!has_unit)
			status.owner_kind = DROVER_REPAIR_UNKNOWN;
		change_tree("sed -i s/0/1/ " GROUP "/memory.events");
		count_kill(3);
		finish(has_unit ? "the kernel killed a process of the server "
		    "at a memory limit of 300 MiB" : "");
	}
}

static void
exits_during_the_kills_of_other_programs_do_not_count(void)
{
	begin(300 * MIB);
	sample.has_stalled = true;
	for (int i = 0; i < 2 * EXIT_KILLS_MIN; i++) {
		work.members[2].pid++;
		count_kill(3);
		CU_ASSERT_STRING_EQUAL(run(30), "");
	}
	change_tree("rm -r " GROUP);
	count_kill(0);
	finish("");
}

static const struct suite_test tests[] = {
#define TEST(name)	{ #name, name }
	TEST(a_neighbour_is_named),
	TEST(a_limit_is_named_on_a_full_machine),
	TEST(a_stopped_unit_has_no_counters),
	TEST(a_slow_victim_is_named),
	TEST(a_survivor_is_not_named),
	TEST(a_kill_during_the_wait_is_counted),
	TEST(a_restarted_unit_has_new_counters),
	TEST(the_cache_of_a_container_on_version_1_is_named),
	TEST(an_unseen_victim_counts_only_in_the_servers_own_group),
	TEST(exits_during_the_kills_of_other_programs_do_not_count),
};

SUITE_MAIN("core-server_kills", tests)
