/*
 * Builds a response in libuv's thread pool, for slow work such as reading
 * files and tables.
 */
#ifndef DROVER_ROUTER_ENGINE_THREAD_JOB_H
#define DROVER_ROUTER_ENGINE_THREAD_JOB_H

#include <stddef.h>

#include <uv.h>

#define THREAD_JOB_TAG_BYTES	64

struct request;

struct thread_job {
	uv_work_t	 work;		/* must be first */
	/* NULL if the client left; for the loop's thread only. */
	struct request	*request;
	/*
	 * Runs in the thread pool, and may access only the job's own
	 * allocation.  It fills in the fields below.
	 */
	void		(*run)(struct thread_job *job);
	int		 status;	/* 200, 304 or an error status */
	const char	*type;	/* "type" and "why" are static strings */
	const char	*why;
	char		 tag[THREAD_JOB_TAG_BYTES];	/* ETag, or empty */
	char		*body;		/* allocated with malloc() */
	size_t		 length;
};

/*
 * Start a job and take ownership of it.  It must come from malloc(), possibly
 * as the first member of a larger struct, and be zeroed except for "run".  A
 * NULL job is reported as out of memory.
 */
void	thread_job_start(struct request *request, struct thread_job *job);

#endif
