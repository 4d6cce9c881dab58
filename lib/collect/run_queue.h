/*
 * Measures how long the threads of a process wait for a CPU.  Polling threads
 * are also counted separately: on a busy machine they can spend most of their
 * time on a run queue, although they have nothing to compute.
 */
#ifndef DROVER_COLLECT_RUN_QUEUE_H
#define DROVER_COLLECT_RUN_QUEUE_H

#include <stdint.h>

/* Any further threads are assumed to compute. */
#define RUN_QUEUE_THREADS_MAX	128

/* The threads of one server.  Zero this before its first use. */
struct run_queue {
	struct run_queue_thread {
		int		id;
		int64_t		sampled_ns;
		uint64_t	ran_ns;
		double		waited_s;
		uint64_t	sleeps;
	}	threads[RUN_QUEUE_THREADS_MAX];
};

struct run_queue_times {
	/* Total waiting time of the threads that exist now. */
	double	total_s;
	/* Waiting time of polling threads since the previous sample. */
	double	polling_s;
};

/* Sample a process.  Pass the same now_ns for all processes of the server. */
struct run_queue_times run_queue_sample(struct run_queue *queue, int pid,
	    int64_t now_ns);

#endif
