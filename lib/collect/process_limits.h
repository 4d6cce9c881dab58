/*
 * Measures how close a process is to its resource limits.  "root" is the
 * directory that contains proc and sys, which is "" outside tests.
 */
#ifndef DROVER_COLLECT_PROCESS_LIMITS_H
#define DROVER_COLLECT_PROCESS_LIMITS_H

#include <stdbool.h>
#include <stdint.h>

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

/* Return the anonymous and shared memory of a process, or 0 if unknown. */
double	process_limits_private(const char *root, int pid);

/* The memory control group of a process, which can outlast the process. */
struct memory_group {
	char		directory[512];	/* "" if it is unknown */
	bool		is_ours;	/* the caller is in it too */
	uint64_t	inode;		/* changes when it is recreated */
	/* Its OOM kills, and how often its limit was exhausted; or NaN. */
	double		kills, exhaustions;
};

/* Find the group of a process, and read its counters. */
void	process_limits_find_group(struct memory_group *group, const char *root,
	    int pid);
/* Read the counters again. */
void	process_limits_read_group(struct memory_group *group);

#endif
