/*
 * Helpers that read a kernel clock as a single integer.
 */
#ifndef DROVER_LIB_CLOCK_H
#define DROVER_LIB_CLOCK_H

#include <math.h>
#include <stdint.h>
#include <sys/types.h>
#include <time.h>

/*
 * Return the time in nanoseconds.  Use CLOCK_BOOTTIME for values compared
 * across processes, CLOCK_MONOTONIC for timeouts, and CLOCK_REALTIME (UNIX
 * time) for display.
 */
static inline int64_t
clock_ns(clockid_t clock)
{
	struct timespec now;

	clock_gettime(clock, &now);
	return (int64_t)now.tv_sec * INT64_C(1000000000) + now.tv_nsec;
}

static inline int64_t
clock_ms(clockid_t clock)
{
	return clock_ns(clock) / 1000000;
}

/* Return the CPU time of a process in ns, or -1 if the process has gone. */
static inline int64_t
clock_cpu_ns(pid_t pid)
{
	struct timespec used;
	clockid_t clock;

	if (clock_getcpuclockid(pid, &clock) != 0 ||
	    clock_gettime(clock, &used) != 0)
		return -1;
	return (int64_t)used.tv_sec * INT64_C(1000000000) + used.tv_nsec;
}

/*
 * Return the age of a CLOCK_BOOTTIME heartbeat in seconds.  Returns NaN if the
 * heartbeat is in the future, which means that it is from an earlier boot.
 */
static inline double
clock_silence(uint64_t heartbeat_ns)
{
	uint64_t now_ns = (uint64_t)clock_ns(CLOCK_BOOTTIME);

	return heartbeat_ns > now_ns ? NAN :
	    (double)(now_ns - heartbeat_ns) / 1e9;
}

#endif
