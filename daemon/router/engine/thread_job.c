#include "router/engine/thread_job.h"

#include <stdlib.h>

#include "router/engine/response.h"
#include "router/engine/worker.h"

static void
on_work(uv_work_t *work)
{
	struct thread_job *job = (struct thread_job *)work;

	job->run(job);
}

static void
send_result(struct request *request, struct thread_job *job)
{
	request->gone = NULL;
	if (job->status != 200 && job->status != 304) {
		response_error(request, job->status, job->why);
		return;
	}
	if (job->tag[0] != '\0') {
		response_add_header(request, "ETag", job->tag);
		response_add_header(request, "Cache-Control", "no-cache");
	}
	response_add_header(request, "X-Content-Type-Options", "nosniff");
	response_send(request, job->status, job->type, job->body, job->length);
	job->body = NULL;
}

static void
on_worked(uv_work_t *work, int status)
{
	struct thread_job *job = (struct thread_job *)work;

	(void)status;
	if (job->request != NULL)
		send_result(job->request, job);
	free(job->body);
	free(job);
}

static void
on_gone(struct request *request)
{
	struct thread_job *job = request->context;

	job->request = NULL;
}

void
thread_job_start(struct request *request, struct thread_job *job)
{
	if (job != NULL) {
		job->request = request;
		request->context = job;
		request->gone = on_gone;
	}
	if (job != NULL && uv_queue_work(&request->worker->loop,
	    &job->work, on_work, on_worked) == 0)
		return;
	request->gone = NULL;
	free(job);
	response_error(request, 503, "out of memory");
}
