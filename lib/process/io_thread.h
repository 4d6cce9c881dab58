/*
 * A thread for one job that can block indefinitely, such as a write to a
 * stalled disk.  Unlike in libuv's pool, a job that hangs delays no other work.
 * The thread starts on first use and lasts as long as the process, so the
 * structure must too.  Any thread may call these functions.
 */
#ifndef DROVER_PROCESS_IO_THREAD_H
#define DROVER_PROCESS_IO_THREAD_H

#include <pthread.h>
#include <stdbool.h>
#include <stdint.h>

struct io_thread {
	pthread_mutex_t	 mutex;
	pthread_cond_t	 woken, finished;
	void		(*run)(void *context);
	void		*context;
	bool		 started, wanted, running;
	bool		 stalled;	/* a wait has timed out */
};

void	io_thread_init(struct io_thread *thread, void (*run)(void *context),
	    void *context);
/*
 * Run the job, or run it once more if it is running.  Returns false if the
 * thread cannot be created, in which case the next call tries again.
 */
bool	io_thread_wake(struct io_thread *thread);
/* If this returns true, the job's data is the caller's until the next wake. */
bool	io_thread_is_idle(struct io_thread *thread);
/*
 * Wait until the thread is idle, and return false on timeout.  After a timeout,
 * further calls fail at once until the thread has caught up.
 */
bool	io_thread_wait(struct io_thread *thread, int64_t timeout_ms);
/* Like io_thread_wait(), but wait even after an earlier timeout. */
bool	io_thread_finish(struct io_thread *thread, int64_t timeout_ms);

#endif
