/*
 * Test that the collector survives a hung file system, such as one whose
 * server has died.  A wrapper makes statvfs(2) block for paths that contain
 * "stuck", until the test writes a byte to a pipe.
 */
#include <sys/stat.h>
#include <sys/statvfs.h>

#include <errno.h>
#include <math.h>
#include <stdbool.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>
#include <unistd.h>

#include "collect/host.h"
#include "../suite.h"
#include "timed_waits.h"

#define MS	INT64_C(1000000)

/* A blocked call writes to entered, waits on gate, then writes to passed. */
static int entered[2];
static int gate[2];
static int passed[2];
static bool stuck;

int	__real_statvfs(const char *path, struct statvfs *status);
int	__wrap_statvfs(const char *path, struct statvfs *status);

int
__wrap_statvfs(const char *path, struct statvfs *status)
{
	char byte;

	if (strstr(path, "stuck") != NULL &&
	    __atomic_load_n(&stuck, __ATOMIC_ACQUIRE)) {
		(void)!write(entered[1], "x", 1);
		(void)!read(gate[0], &byte, 1);
		(void)!write(passed[1], "x", 1);
	}
	return __real_statvfs(path, status);
}

/* Sample until the model store's free space is known or unknown, as given. */
static bool
wait_known(struct host_collector *collector, struct sample *sample,
    bool known)
{
	struct timespec pause = {.tv_nsec = 20 * MS};
	int i;

	timed_waits_ns = 0;
	for (i = 0; i < 1500; i++) {
		host_collector_sample(collector, sample);
		if (isnan(sample->node[NODE_METRIC_store_free]) != known)
			break;
		nanosleep(&pause, NULL);
	}
	/* Sampling never waits for the thread that calls statvfs(). */
	CU_ASSERT_EQUAL(timed_waits_ns, 0);
	return i < 1500;
}

static void
test_stuck(void)
{
	char directory[] = "/tmp/drover-stuck-XXXXXX", byte;
	struct host_options options = {.root = "",
	    .model_store = directory, .state_directory = "/tmp"};
	struct host_collector *collector;
	struct sample sample = {0};

	CU_ASSERT_PTR_NOT_NULL_FATAL(mkdtemp(directory));
	CU_ASSERT_EQUAL_FATAL(pipe(entered), 0);
	CU_ASSERT_EQUAL_FATAL(pipe(gate), 0);
	CU_ASSERT_EQUAL_FATAL(pipe(passed), 0);
	CU_ASSERT_EQUAL_FATAL(host_collector_open(&collector, &options), 0);
	CU_ASSERT(wait_known(collector, &sample, true));

	/* The last result expires, and the other metrics are unaffected. */
	__atomic_store_n(&stuck, true, __ATOMIC_RELEASE);
	CU_ASSERT(wait_known(collector, &sample, false));
	CU_ASSERT(!isnan(sample.node[NODE_METRIC_state_free]));
	CU_ASSERT(!isnan(sample.node[NODE_METRIC_memory_total]));

	/*
	 * statvfs() recovers, and hangs again before the collector is closed.
	 */
	CU_ASSERT_EQUAL(read(entered[0], &byte, 1), 1);
	__atomic_store_n(&stuck, false, __ATOMIC_RELEASE);
	CU_ASSERT_EQUAL(write(gate[1], "x", 1), 1);
	CU_ASSERT_EQUAL(read(passed[0], &byte, 1), 1);
	CU_ASSERT(wait_known(collector, &sample, true));
	__atomic_store_n(&stuck, true, __ATOMIC_RELEASE);
	CU_ASSERT_EQUAL(read(entered[0], &byte, 1), 1);
	timed_waits_ns = 0;
	host_collector_close(collector);
	/* The call returned while statvfs() was still blocked. */
	CU_ASSERT(timed_waits_ns < 2000 * MS);
	CU_ASSERT_EQUAL(write(gate[1], "x", 1), 1);
	CU_ASSERT_EQUAL(read(passed[0], &byte, 1), 1);
	sample_free(&sample);
	rmdir(directory);
}

static const struct suite_test tests[] = {
	{"a hung file system does not block collection", test_stuck},
};

SUITE_MAIN("collect stuck", tests)
