/*
 * Queues for requests that need the thread pool.  Each queue runs one job at a
 * time, so that clients cannot occupy the threads that write the Raft log.
 */
#ifndef DROVER_API_JOBS_H
#define DROVER_API_JOBS_H

#include <stdbool.h>

#include <uv.h>

struct api;
struct api_exchange;

/* There must be fewer queues than the four threads of the pool. */
enum api_queue {
	API_QUEUE_HISTORY,	/* graphs and searches */
	API_QUEUE_CAPACITY,
	API_QUEUE_REPORTS,	/* usage reports and backups */
	API_QUEUES
};

struct api_job {
	void			*context;
	/* Called in the thread pool. */
	void			(*run)(void *context);
	/* Called on the loop afterwards, and may free the job. */
	void			(*done)(void *context, bool ran);
	/* If set, the job is skipped once this request has no client. */
	struct api_exchange	*exchange;

	/* Private. */
	uv_work_t		 work;
	struct api		*api;
	struct api_job		*next;
	enum api_queue		 queue;
	bool			 wanted;
};

/*
 * Queue a job, which keeps the API alive until it is done.  Returns false if
 * the queue is full.
 */
bool	api_job_add(struct api *api, enum api_queue queue, struct api_job *job);

#endif
