/*
 * The processes of this droverd: their status, as reported by the parent, and
 * their resource usage.
 */
#ifndef DROVER_CORE_PROCESSES_H
#define DROVER_CORE_PROCESSES_H

#include <stddef.h>
#include <stdint.h>

#include "process/child.h"

#define PROCESSES_MAX	16

struct process_cost {
	struct child_status	status;
	/* The reported start, and the wall clock's offset at that report. */
	int64_t			started_ns, clock_offset_ns;
	int64_t			ticks;		/* CPU time; -1 if unknown */
	int64_t			at_ns;		/* time of that reading */
	double			cpu_percent;	/* NaN until known */
	double			memory_bytes;
};

struct processes {
	struct process_cost	process[PROCESSES_MAX];
	size_t			count;
};

/*
 * Store a status, and return the previous one in *before; a new process has
 * pid 0 and state UNKNOWN there.  Returns 0, or -ENOSPC if the table is full.
 */
int	processes_update(struct processes *processes,
	    const struct child_status *status, struct child_status *before);
/* Return the last reported status of a process, with pid 0 if there is none. */
struct child_status processes_status(const struct processes *processes,
	    const char *name);
/* Move the start times by the steps of the wall clock since their report. */
void	processes_follow_clock(struct processes *processes);
/* Read the CPU time and memory use of each process. */
void	processes_measure(struct processes *processes, int64_t boottime_ns);

#endif
