#include "core/api/jobs.h"

#include "core/api/server.h"

static const int lengths_max[API_QUEUES] = {
	/* One member reads for the consoles of all nodes. */
	[API_QUEUE_HISTORY] = 128,
	[API_QUEUE_CAPACITY] = 16,
	[API_QUEUE_REPORTS] = 128,
};

static void	start_job(struct api_job *job);

static void
on_work(uv_work_t *work)
{
	struct api_job *job = work->data;

	if (job->wanted)
		job->run(job->context);
}

static void
on_done(uv_work_t *work, int status)
{
	struct api_job *job = work->data;
	struct api *api = job->api;

	api->jobs[job->queue] = job->next;
	if (job->next != NULL)
		start_job(job->next);
	job->done(job->context, job->wanted && status == 0);
	api_handle_closed(api);
}

static void
start_job(struct api_job *job)
{
	const struct api_exchange *exchange = job->exchange;

	job->wanted = exchange == NULL || (!job->api->stopping &&
	    (exchange->connection != NULL || exchange->performed != NULL));
	(void)uv_queue_work(job->api->loop, &job->work, on_work, on_done);
}

bool
api_job_add(struct api *api, enum api_queue queue, struct api_job *job)
{
	struct api_job **end = &api->jobs[queue];
	int length = 0;

	for (; *end != NULL; end = &(*end)->next)
		length++;
	if (length >= lengths_max[queue])
		return false;
	job->work.data = job;
	job->api = api;
	job->next = NULL;
	job->queue = queue;
	*end = job;
	api->handles++;
	if (length == 0)
		start_job(job);
	return true;
}
