/*
 * A library for LD_PRELOAD that offsets the wall clock.  The file in
 * STEP_CLOCK_FILE holds one signed byte, the offset in units of ten minutes.
 * Overwriting it in place steps the clock of all processes at the same moment.
 * STEP_CLOCK_SECONDS is a constant offset, which is added to that.
 * Unlike libfaketime, this takes no lock that a killed process could keep.
 */
#include <dlfcn.h>
#include <fcntl.h>
#include <stdint.h>
#include <stdlib.h>
#include <sys/mman.h>
#include <sys/time.h>
#include <time.h>
#include <unistd.h>

#define UNIT_SECONDS	600

static int (*real_clock_gettime)(clockid_t, struct timespec *);
static const volatile int8_t *offset;
static time_t constant_s;

/* Map the file at once, because a confined process cannot open it later. */
__attribute__((constructor)) static void
map_offset(void)
{
	const char *path = getenv("STEP_CLOCK_FILE");
	const char *seconds = getenv("STEP_CLOCK_SECONDS");
	void *mapping;
	int fd;

	if (real_clock_gettime != NULL)
		return;
	*(void **)&real_clock_gettime = dlsym(RTLD_NEXT, "clock_gettime");
	if (seconds != NULL)
		constant_s = strtoll(seconds, NULL, 10);
	if (path == NULL || (fd = open(path, O_RDONLY | O_CLOEXEC)) == -1)
		return;
	mapping = mmap(NULL, 1, PROT_READ, MAP_SHARED, fd, 0);
	close(fd);
	if (mapping != MAP_FAILED)
		offset = mapping;
}

int
clock_gettime(clockid_t clock, struct timespec *now)
{
	/* The constructor of another library may run before ours. */
	map_offset();
	if (real_clock_gettime(clock, now) != 0)
		return -1;
	if (clock != CLOCK_REALTIME && clock != CLOCK_REALTIME_COARSE)
		return 0;
	now->tv_sec += constant_s;
	if (offset != NULL)
		now->tv_sec += (time_t)*offset * UNIT_SECONDS;
	return 0;
}

int
gettimeofday(struct timeval *restrict result, void *restrict zone)
{
	struct timespec now;

	(void)zone;
	if (clock_gettime(CLOCK_REALTIME, &now) != 0)
		return -1;
	result->tv_sec = now.tv_sec;
	result->tv_usec = now.tv_nsec / 1000;
	return 0;
}

time_t
time(time_t *result)
{
	struct timespec now;

	if (clock_gettime(CLOCK_REALTIME, &now) != 0)
		return -1;
	if (result != NULL)
		*result = now.tv_sec;
	return now.tv_sec;
}
