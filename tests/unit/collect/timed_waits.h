/*
 * Adds up the timeouts that expire in pthread_cond_timedwait().  Unlike
 * elapsed time, the sum shows how long the code chose to wait, and does not
 * grow when the process is descheduled.  This header replaces the function
 * for the whole program, so include it in one source file only.
 */
#ifndef DROVER_TESTS_TIMED_WAITS_H
#define DROVER_TESTS_TIMED_WAITS_H

#include <errno.h>
#include <pthread.h>
#include <stdint.h>
#include <time.h>

/* The sum for the calling thread.  A test may reset it. */
static _Thread_local int64_t timed_waits_ns;

/* All condition variables of the collector use CLOCK_MONOTONIC. */
int
pthread_cond_timedwait(pthread_cond_t *condition, pthread_mutex_t *mutex,
    const struct timespec *deadline)
{
	struct timespec now;
	int64_t timeout_ns;
	int error;

	clock_gettime(CLOCK_MONOTONIC, &now);
	timeout_ns = (deadline->tv_sec - now.tv_sec) * INT64_C(1000000000) +
	    deadline->tv_nsec - now.tv_nsec;
	error = pthread_cond_clockwait(condition, mutex, CLOCK_MONOTONIC,
	    deadline);
	if (error == ETIMEDOUT && timeout_ns > 0)
		timed_waits_ns += timeout_ns;
	return error;
}

#endif
