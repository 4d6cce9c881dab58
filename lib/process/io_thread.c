#include "process/io_thread.h"

#include <signal.h>
#include <time.h>

#include "lib/clock.h"
#include "lib/util.h"

void
io_thread_init(struct io_thread *thread, void (*run)(void *context),
    void *context)
{
	pthread_condattr_t attributes;

	*thread = (struct io_thread){ .run = run, .context = context };
	pthread_mutex_init(&thread->mutex, NULL);
	pthread_cond_init(&thread->woken, NULL);
	pthread_condattr_init(&attributes);
	pthread_condattr_setclock(&attributes, CLOCK_MONOTONIC);
	pthread_cond_init(&thread->finished, &attributes);
	pthread_condattr_destroy(&attributes);
}

static void *
run_jobs(void *context)
{
	struct io_thread *thread = context;

	pthread_mutex_lock(&thread->mutex);
	for (;;) {
		while (!thread->wanted) {
			thread->running = thread->stalled = false;
			pthread_cond_broadcast(&thread->finished);
			pthread_cond_wait(&thread->woken, &thread->mutex);
		}
		thread->wanted = false;
		thread->running = true;
		pthread_mutex_unlock(&thread->mutex);
		thread->run(thread->context);
		pthread_mutex_lock(&thread->mutex);
	}
	return NULL;
}

/* Block all signals, because a stalled thread could not handle them. */
static bool
start_thread(struct io_thread *thread)
{
	sigset_t all, before;
	pthread_t id;
	int error;

	sigfillset(&all);
	pthread_sigmask(SIG_SETMASK, &all, &before);
	error = pthread_create(&id, NULL, run_jobs, thread);
	pthread_sigmask(SIG_SETMASK, &before, NULL);
	if (error == 0)
		pthread_detach(id);
	return error == 0;
}

bool
io_thread_wake(struct io_thread *thread)
{
	bool started;

	pthread_mutex_lock(&thread->mutex);
	started = thread->started || start_thread(thread);
	thread->started = thread->wanted = started;
	pthread_mutex_unlock(&thread->mutex);
	pthread_cond_signal(&thread->woken);
	return started;
}

static bool
is_busy(const struct io_thread *thread)
{
	return thread->wanted || thread->running;
}

bool
io_thread_is_idle(struct io_thread *thread)
{
	bool busy;

	pthread_mutex_lock(&thread->mutex);
	busy = is_busy(thread);
	pthread_mutex_unlock(&thread->mutex);
	return !busy;
}

static bool
wait_until_idle(struct io_thread *thread, int64_t timeout_ms, bool always)
{
	int64_t end_ns = clock_ns(CLOCK_MONOTONIC) + timeout_ms * NS_PER_MS;
	const struct timespec end = { end_ns / NS_PER_S, end_ns % NS_PER_S };
	int error = 0;
	bool busy;

	pthread_mutex_lock(&thread->mutex);
	while (error == 0 && is_busy(thread) && (always || !thread->stalled))
		error = pthread_cond_timedwait(&thread->finished,
		    &thread->mutex, &end);
	busy = thread->stalled = is_busy(thread);
	pthread_mutex_unlock(&thread->mutex);
	return !busy;
}

bool
io_thread_wait(struct io_thread *thread, int64_t timeout_ms)
{
	return wait_until_idle(thread, timeout_ms, false);
}

bool
io_thread_finish(struct io_thread *thread, int64_t timeout_ms)
{
	return wait_until_idle(thread, timeout_ms, true);
}
