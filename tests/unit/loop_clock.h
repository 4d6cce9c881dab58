/*
 * A monotonic clock that does not count stalls, for tests whose clients and
 * servers all run on one libuv loop.
 *
 * Time passes normally while the loop waits with nothing to do, but never
 * beyond the loop's next timer.  Anywhere else, at most LOOP_CLOCK_STEP_NS
 * passes between two readings.  Timers and I/O therefore occur in the same
 * order however long the process is descheduled, and a short timeout fires
 * only if the event that it waits for is really missing.
 *
 * This header replaces clock_gettime() and epoll_wait() for the whole
 * program, including libuv, so include it in one source file only.  Do not
 * use it in a program that passes absolute deadlines to the kernel or
 * compares timestamps with another process.  CLOCK_MONOTONIC_RAW is left
 * unchanged.
 */
#ifndef DROVER_TESTS_LOOP_CLOCK_H
#define DROVER_TESTS_LOOP_CLOCK_H

#include <sys/epoll.h>
#include <sys/syscall.h>

#include <signal.h>
#include <stdatomic.h>
#include <stdint.h>
#include <time.h>
#include <unistd.h>

#define LOOP_CLOCK_STEP_NS	INT64_C(250000)
#define LOOP_CLOCK_SECOND_NS	INT64_C(1000000000)

/* A test may set this to make CLOCK_REALTIME jump. */
static _Atomic int64_t loop_clock_wall_offset_s;

static _Atomic int64_t loop_clock_now_ns;
static _Atomic int64_t loop_clock_real_ns;	/* at the last advance */

/* Add the real time since the last call, up to limit_ns; return the time. */
static int64_t
loop_clock_advance(int64_t limit_ns)
{
	struct timespec real;
	int64_t real_ns, last_ns, step_ns;

	(void)syscall(SYS_clock_gettime, CLOCK_BOOTTIME, &real);
	real_ns = real.tv_sec * LOOP_CLOCK_SECOND_NS + real.tv_nsec;
	last_ns = atomic_exchange(&loop_clock_real_ns, real_ns);
	step_ns = real_ns > last_ns ? real_ns - last_ns : 0;
	/* The first call starts the clock at the real time. */
	if (last_ns != 0 && step_ns > limit_ns)
		step_ns = limit_ns;
	return atomic_fetch_add(&loop_clock_now_ns, step_ns) + step_ns;
}

int
clock_gettime(clockid_t id, struct timespec *now)
{
	int64_t now_ns;

	if (id == CLOCK_MONOTONIC || id == CLOCK_MONOTONIC_COARSE ||
	    id == CLOCK_BOOTTIME) {
		now_ns = loop_clock_advance(LOOP_CLOCK_STEP_NS);
		now->tv_sec = now_ns / LOOP_CLOCK_SECOND_NS;
		now->tv_nsec = now_ns % LOOP_CLOCK_SECOND_NS;
		return 0;
	}
	if (syscall(SYS_clock_gettime, id, now) != 0)
		return -1;
	if (id == CLOCK_REALTIME)
		now->tv_sec += loop_clock_wall_offset_s;
	return 0;
}

int
epoll_pwait(int fd, struct epoll_event *events, int max, int timeout_ms,
    const sigset_t *mask)
{
	long count;

	/* If an event is already pending, the loop is not idle. */
	count = syscall(SYS_epoll_pwait, fd, events, max, 0, mask, _NSIG / 8);
	if (count != 0 || timeout_ms == 0)
		return (int)count;
	(void)loop_clock_advance(LOOP_CLOCK_STEP_NS);
	count = syscall(SYS_epoll_pwait, fd, events, max, timeout_ms, mask,
	    _NSIG / 8);
	(void)loop_clock_advance(timeout_ms < 0 ? INT64_MAX :
	    timeout_ms * INT64_C(1000000));
	return (int)count;
}

int
epoll_wait(int fd, struct epoll_event *events, int max, int timeout_ms)
{
	return epoll_pwait(fd, events, max, timeout_ms, NULL);
}

#endif
