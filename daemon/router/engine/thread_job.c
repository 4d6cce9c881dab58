#include "router/engine/thread_job.h"

#include <stdlib.h>

#include "router/engine/exchange.h"
#include "router/engine/worker.h"

static void
on_work(uv_work_t *work)
{
	struct thread_job *job = (struct thread_job *)work;

	job->run(job);
}

static void
send_result(struct exchange *exchange, struct thread_job *job)
{
	exchange->gone = NULL;
	if (job->status != 200 && job->status != 304) {
		exchange_refuse(exchange, job->status, job->why);
		return;
	}
	if (job->tag[0] != '\0') {
		exchange_add(exchange, "ETag", job->tag);
		exchange_add(exchange, "Cache-Control", "no-cache");
	}
	exchange_add(exchange, "X-Content-Type-Options", "nosniff");
	exchange_answer(exchange, job->status, job->type, job->body,
	    job->length);
	job->body = NULL;
}

static void
on_worked(uv_work_t *work, int status)
{
	struct thread_job *job = (struct thread_job *)work;

	(void)status;
	if (job->exchange != NULL)
		send_result(job->exchange, job);
	free(job->body);
	free(job);
}

static void
on_gone(struct exchange *exchange)
{
	struct thread_job *job = exchange->context;

	job->exchange = NULL;
}

void
thread_job_start(struct exchange *exchange, struct thread_job *job)
{
	if (job != NULL) {
		job->exchange = exchange;
		exchange->context = job;
		exchange->gone = on_gone;
	}
	if (job != NULL && uv_queue_work(worker_loop(exchange->worker),
	    &job->work, on_work, on_worked) == 0)
		return;
	exchange->gone = NULL;
	free(job);
	exchange_refuse(exchange, 503, "no memory");
}
