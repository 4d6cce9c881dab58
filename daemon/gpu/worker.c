#include "gpu/worker.h"

#include <errno.h>
#include <stdio.h>
#include <string.h>
#include <sys/eventfd.h>
#include <time.h>
#include <unistd.h>

#include "lib/clock.h"
#include "lib/str.h"
#include "lib/util.h"

/* Reopen NVML at this interval, or it would not notice a reset GPU. */
#define REOPEN_NS	(60 * NS_PER_S)
/* Search again at this interval, because NVIDIA's driver may load late. */
#define SEARCH_NS	(600 * NS_PER_S)

static int64_t
now_ns(void)
{
	return clock_ns(CLOCK_MONOTONIC);
}

/* Check whether it is time to retry the GPUs that hung. */
static bool
hung_is_over(const struct gpu_worker *worker)
{
	return worker->hung.gpus != 0 &&
	    clock_ns(CLOCK_BOOTTIME) >= worker->hung.until_ns;
}

/*
 * Return true if the GPUs should be enumerated again.  A lost sysfs card is no
 * reason to do so, because its row, and thus its fault, would disappear.
 */
static bool
must_reopen(const struct gpu_worker *worker)
{
	int64_t age_ns = now_ns() - worker->opened_ns;
	bool lost = sampler_lost_any(&worker->sampler);

	if (worker->sampler.nvml.library != NULL)
		return lost && age_ns >= REOPEN_NS;
	return !lost && age_ns >= SEARCH_NS;
}

static void
post_report(struct gpu_worker *worker, enum worker_state state, const char *why,
    size_t count)
{
	static const uint64_t one = 1;
	struct worker_report *report;

	pthread_mutex_lock(&worker->mutex);
	report = &worker->report;
	report->state = state;
	str_copy(report->why, sizeof(report->why), why);
	memcpy(report->driver, worker->sampler.driver, sizeof(report->driver));
	memcpy(report->devices, worker->taken,
	    count * sizeof(worker->taken[0]));
	report->count = count;
	pthread_mutex_unlock(&worker->mutex);
	/* This fails only if the counter is full, and then it is readable. */
	if (write(worker->news, &one, sizeof(one)) == -1)
		errno = 0;
}

static int
open_sampler(struct gpu_worker *worker)
{
	char why[SAMPLER_WHY_BYTES];
	int error;

	worker->opened_ns = now_ns();
	if (hung_is_over(worker))
		worker->hung.gpus = 0;
	error = sampler_open(&worker->sampler, &worker->call,
	    &worker->options, worker->hung.gpus, why);
	if (error != 0)
		post_report(worker, error == -ENODEV ? WORKER_ABSENT :
		    WORKER_FAILED, why, 0);
	return error;
}

/* Reopen NVML, preserving the Xid counts. */
static int
reopen_sampler(struct gpu_worker *worker)
{
	struct sampler_gpu gpus[SAMPLER_GPUS_MAX];
	size_t count, i;
	int error;

	count = worker->sampler.count;
	memcpy(gpus, worker->sampler.gpus, sizeof(gpus));
	sampler_close(&worker->sampler);
	error = open_sampler(worker);
	for (i = 0; error == 0 && i < count && i < worker->sampler.count;
	    i++) {
		worker->sampler.gpus[i].xid_errors = gpus[i].xid_errors;
		worker->sampler.gpus[i].xid_last = gpus[i].xid_last;
	}
	return error;
}

static void
wait_until(int64_t due_ns)
{
	struct timespec due;

	due.tv_sec = due_ns / NS_PER_S;
	due.tv_nsec = due_ns % NS_PER_S;
	while (clock_nanosleep(CLOCK_MONOTONIC, TIMER_ABSTIME, &due,
	    NULL) == EINTR)
		continue;
}

static void *
run_worker(void *argument)
{
	struct gpu_worker *worker = argument;
	int64_t due_ns;

	if (open_sampler(worker) != 0)
		return NULL;
	due_ns = now_ns();
	for (;;) {
		if ((hung_is_over(worker) || must_reopen(worker)) &&
		    reopen_sampler(worker) != 0)
			return NULL;
		post_report(worker, WORKER_SAMPLING, "",
		    sampler_read(&worker->sampler, worker->taken));
		due_ns += atomic_load(&worker->interval_ns);
		/* After a delay, do not try to catch up on missed samples. */
		if (due_ns < now_ns())
			due_ns = now_ns();
		wait_until(due_ns);
	}
}

int
gpu_worker_start(struct gpu_worker *worker,
    const struct sampler_options *options, const struct hung *hung,
    int64_t interval_ns)
{
	pthread_t thread;
	int error;

	memset(worker, 0, sizeof(*worker));
	worker->news = eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK);
	if (worker->news == -1)
		return -errno;
	worker->options = *options;
	worker->hung = *hung;
	atomic_store(&worker->interval_ns, interval_ns);
	pthread_mutex_init(&worker->mutex, NULL);
	error = pthread_create(&thread, NULL, run_worker, worker);
	if (error != 0) {
		close(worker->news);
		return -error;
	}
	pthread_detach(thread);
	return 0;
}

bool
gpu_worker_poll(struct gpu_worker *worker, struct worker_report *report)
{
	uint64_t count;

	if (read(worker->news, &count, sizeof(count)) != sizeof(count))
		return false;
	/* The worker never holds the mutex during an NVML call. */
	pthread_mutex_lock(&worker->mutex);
	*report = worker->report;
	pthread_mutex_unlock(&worker->mutex);
	return true;
}

bool
gpu_worker_stuck(struct gpu_worker *worker, int64_t timeout_ns, char *text,
    size_t size)
{
	const char *symbol;
	int64_t age_ns;
	int gpu;

	age_ns = nvml_call_age_ns(&worker->call);
	symbol = atomic_load(&worker->call.symbol);
	gpu = atomic_load(&worker->call.gpu);
	if (age_ns <= timeout_ns || symbol == NULL)
		return false;
	if (gpu >= 0)
		snprintf(text, size, "%s on gpu/%d has not returned for %.1f s",
		    symbol, gpu, (double)age_ns / NS_PER_S);
	else
		snprintf(text, size, "%s has not returned for %.1f s",
		    symbol, (double)age_ns / NS_PER_S);
	return true;
}
