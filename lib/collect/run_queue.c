#include "collect/run_queue.h"

#include <dirent.h>
#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "collect/process_table.h"
#include "lib/str.h"

/*
 * A thread is polling if it uses less CPU time than this between two sleeps, on
 * average.  A starved thread is preempted instead, which is not a sleep.
 */
#define BURST_NS	250000
#define SLEEPS_FIELD	"\nvoluntary_ctxt_switches:"

/* Return a thread's entry, or else the oldest one, or NULL if all are used. */
static struct run_queue_thread *
find_entry(struct run_queue *queue, int id, int64_t now_ns)
{
	struct run_queue_thread *oldest = queue->threads;
	size_t i;

	for (i = 0; i < RUN_QUEUE_THREADS_MAX; i++) {
		if (queue->threads[i].id == id)
			return &queue->threads[i];
		if (queue->threads[i].sampled_ns < oldest->sampled_ns)
			oldest = &queue->threads[i];
	}
	return oldest->sampled_ns < now_ns ? oldest : NULL;
}

/* Return how often a thread has gone to sleep, or 0 if that is unknown. */
static uint64_t
read_sleeps(int pid, int id)
{
	char name[64], text[4096];
	const char *line;

	str_setf(name, sizeof(name), "task/%d/status", id);
	if (process_read_file(pid, name, text, sizeof(text)) == 0 ||
	    (line = strstr(text, SLEEPS_FIELD)) == NULL)
		return 0;
	return strtoull(line + strlen(SLEEPS_FIELD), NULL, 10);
}

static bool
is_polling(const struct run_queue_thread *old,
    const struct run_queue_thread *now)
{
	return now->id == old->id && now->sleeps > old->sleeps &&
	    now->ran_ns - old->ran_ns < (now->sleeps - old->sleeps) * BURST_NS;
}

static void
sample_thread(struct run_queue *queue, int pid, int id, int64_t now_ns,
    struct run_queue_times *times)
{
	struct run_queue_thread *old = find_entry(queue, id, now_ns);
	struct run_queue_thread now = { .id = id, .sampled_ns = now_ns };
	char name[64], text[128], *rest;

	str_setf(name, sizeof(name), "task/%d/schedstat", id);
	if (process_read_file(pid, name, text, sizeof(text)) == 0)
		return;
	now.ran_ns = strtoull(text, &rest, 10);
	now.waited_s = (double)strtoull(rest, NULL, 10) / 1e9;
	times->total_s += now.waited_s;
	if (old == NULL)
		return;
	now.sleeps = old->id == id && old->ran_ns == now.ran_ns ? old->sleeps :
	    read_sleeps(pid, id);
	if (is_polling(old, &now))
		times->polling_s += now.waited_s - old->waited_s;
	*old = now;
}

struct run_queue_times
run_queue_sample(struct run_queue *queue, int pid, int64_t now_ns)
{
	struct run_queue_times times = { .total_s = 0 };
	const struct dirent *entry;
	DIR *directory;
	char path[64];
	int id;

	str_setf(path, sizeof(path), "/proc/%d/task", pid);
	directory = opendir(path);
	if (directory == NULL)
		return times;
	while ((entry = readdir(directory)) != NULL) {
		id = (int)strtol(entry->d_name, NULL, 10);
		if (id > 0)
			sample_thread(queue, pid, id, now_ns, &times);
	}
	closedir(directory);
	return times;
}
