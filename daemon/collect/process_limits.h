/*
 * Measures how close a process is to its resource limits.  "root" is the
 * directory that contains proc and sys, which is "" outside tests.
 */
#ifndef DROVER_COLLECT_PROCESS_LIMITS_H
#define DROVER_COLLECT_PROCESS_LIMITS_H

/*
 * Return the open files in percent of the soft limit, or NaN if unknown.
 * Before Linux 6.2, only root can count the files of another user's process.
 */
double	process_limits_files(const char *root, int pid);

struct memory_limit {
	double	limit_bytes;
	/* Anonymous and shared memory, which the kernel cannot simply drop. */
	double	used_bytes;
};

/*
 * Measure the innermost control group of the process that has a memory limit.
 * Both fields are NaN if there is none.
 */
struct memory_limit process_limits_memory(const char *root, int pid);

#endif
