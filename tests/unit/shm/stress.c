/*
 * Stress test with one writer process and several reader processes.  The pool
 * is so small that the writer constantly laps the readers.
 *
 *	stress [-m] [-r readers] [-s seconds]
 *
 * Without -m, the test fails if a reader accepts a torn read.  With -m, the
 * program is linked with a deliberately broken segment; it stops at the first
 * torn read, and fails if there is none in the given time.
 *
 * The time is the CPU time of the writer and the readers, divided by the two
 * cores that the limits were chosen for, so a busy machine does not reduce the
 * amount of work.
 */
#include <sys/mman.h>
#include <sys/wait.h>

#include <errno.h>
#include <sched.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>
#include <unistd.h>

#include "tests/unit/shm/checked.h"

#define READERS_MAX	16
#define CORES		2
#define POOL_BYTES	(192u * 1024)

struct counts {
	_Alignas(128) uint64_t	reads;	/* rows read from valid snapshots */
	uint64_t		tables;
	uint64_t		torn;
	uint64_t		lapped;
	uint64_t		errors;
};

static struct shared {
	volatile int	ready;		/* the writer has published */
	volatile int	stop;
	uint64_t	published;
	struct counts	readers[READERS_MAX];
} *shared;

static pid_t children[READERS_MAX + 1];
static struct toy_middle rows[CHECKED_ROWS];
static uint64_t turn = 88172645463325252u;

/* Add a random delay to vary the interleaving of the processes. */
static void
wander(void)
{
	uint64_t i, spins;

	spins = checked_random(&turn);
	if (spins % 64 == 0)
		sched_yield();
	for (i = 0; i < spins % 512; i++)
		__asm__ volatile("" ::: "memory");
}

static int
write_all(void)
{
	struct checked_writer checked;
	struct segment_writer *writer;
	int error;

	writer = toy_writer(POOL_BYTES);
	if (writer == NULL)
		return 1;
	error = checked_begin(&checked, writer);
	shared->ready = 1;
	while (error == 0 && !shared->stop) {
		error = checked_publish(&checked, wander);
		shared->published++;
	}
	segment_close(writer);
	return error != 0;
}

/* Read rows directly from a snapshot, pausing so that the writer can run. */
static int64_t
read_in_place(const struct drover_segment *segment)
{
	struct drover_snapshot snapshot;
	const void *row;
	uint32_t i, used;

	if (drover_snapshot_begin(segment, &snapshot) != 0)
		return -EBADMSG;
	used = drover_rows(&snapshot, TOY_MIDDLE);
	for (i = 0; i < used && i < CHECKED_ROWS; i++) {
		if (i % 16 == 0)
			wander();
		row = drover_row(&snapshot, TOY_MIDDLE, i);
		if (row == NULL)
			memset(&rows[i], 0, sizeof(rows[i]));
		else
			memcpy(&rows[i], row, sizeof(rows[i]));
	}
	wander();
	return drover_snapshot_valid(&snapshot) ? (int64_t)used : -EAGAIN;
}

static void
note(struct counts *counts, int64_t got, const struct toy_middle *table)
{
	if (got == -EAGAIN) {
		counts->lapped++;
	} else if (got < 0) {
		counts->errors++;
	} else {
		counts->reads += (uint64_t)got;
		counts->tables++;
		if (!checked_sound(table, (uint32_t)got))
			counts->torn++;
	}
}

static int
read_all(struct counts *counts)
{
	struct drover_segment *segment;
	struct drover_cache cache;
	int64_t got;
	void *memory;
	size_t size;

	while (!shared->ready && !shared->stop)
		sched_yield();
	if (drover_segment_attach(&segment, toy_path()) != 0)
		return 1;
	size = drover_cache_bytes(segment, TOY_MIDDLE, CHECKED_ROWS);
	memory = malloc(size);
	if (memory == NULL || drover_cache_init(&cache, segment, TOY_MIDDLE,
	    CHECKED_ROWS, memory, size) != 0)
		return 1;
	while (!shared->stop) {
		got = drover_table_copy(segment, TOY_MIDDLE, rows,
		    CHECKED_ROWS, NULL);
		note(counts, got, rows);
		note(counts, read_in_place(segment), rows);
		got = drover_cache_refresh(&cache);
		note(counts, got < 0 ? got : (int64_t)cache.used,
		    (const void *)cache.rows);
	}
	free(memory);
	drover_segment_detach(segment);
	return 0;
}

static pid_t
start(int reader)
{
	pid_t child;

	fflush(NULL);
	child = fork();
	if (child != 0)
		return child;
	turn += (uint64_t)getpid() * 7919;
	_exit(reader < 0 ? write_all() : read_all(&shared->readers[reader]));
}

static struct counts
sum(int readers)
{
	struct counts all;
	int i;

	memset(&all, 0, sizeof(all));
	for (i = 0; i < readers; i++) {
		all.reads += shared->readers[i].reads;
		all.tables += shared->readers[i].tables;
		all.torn += shared->readers[i].torn;
		all.lapped += shared->readers[i].lapped;
		all.errors += shared->readers[i].errors;
	}
	return all;
}

/* Return the CPU seconds used by the writer and the readers together. */
static double
sum_cpu_seconds(int readers)
{
	struct timespec used;
	double seconds = 0;
	clockid_t id;
	int i;

	for (i = 0; i <= readers; i++)
		if (clock_getcpuclockid(children[i], &id) == 0 &&
		    clock_gettime(id, &used) == 0)
			seconds += (double)used.tv_sec +
			    (double)used.tv_nsec / 1e9;
	return seconds;
}

static int
has_child_exited(void)
{
	siginfo_t info = { 0 };

	return waitid(P_ALL, 0, &info, WEXITED | WNOHANG | WNOWAIT) != 0 ||
	    info.si_pid != 0;
}

/* Wait until the CPU time is used up, a read is torn or a child fails. */
static void
watch(int readers, double seconds)
{
	const struct timespec step = { 0, 10000000 };

	while (sum(readers).torn == 0 && !has_child_exited() &&
	    sum_cpu_seconds(readers) < seconds * CORES)
		nanosleep(&step, NULL);
}

static int
report(int readers, int mutant, int failed)
{
	struct counts all = sum(readers);

	printf("published %llu, tables read %llu, rows read %llu, "
	    "lapped %llu, torn %llu, errors %llu\n",
	    (unsigned long long)shared->published,
	    (unsigned long long)all.tables, (unsigned long long)all.reads,
	    (unsigned long long)all.lapped, (unsigned long long)all.torn,
	    (unsigned long long)all.errors);
	if (failed || (!mutant && all.errors != 0))
		return 1;
	if (mutant)
		return all.torn == 0;
	return all.torn != 0 || all.tables == 0;
}

int
main(int argc, char **argv)
{
	int readers = 2, mutant = 0, failed = 0, option, status, i;
	double seconds = 2;

	while ((option = getopt(argc, argv, "mr:s:")) != -1) {
		if (option == 'm')
			mutant = 1;
		else if (option == 'r')
			readers = atoi(optarg);
		else if (option == 's')
			seconds = atof(optarg);
		else
			return 2;
	}
	if (readers < 1 || readers > READERS_MAX || toy_enter()[0] == '\0')
		return 2;
	shared = mmap(NULL, sizeof(*shared), PROT_READ | PROT_WRITE,
	    MAP_SHARED | MAP_ANONYMOUS, -1, 0);
	if (shared == MAP_FAILED)
		return 2;
	for (i = -1; i < readers; i++)
		if ((children[i + 1] = start(i)) == -1)
			failed = 1;
	if (!failed)
		watch(readers, seconds);
	shared->stop = 1;
	while (wait(&status) > 0)
		if (!WIFEXITED(status) || WEXITSTATUS(status) != 0)
			failed = 1;
	toy_leave();
	return report(readers, mutant, failed);
}
