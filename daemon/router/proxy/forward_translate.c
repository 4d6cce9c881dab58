/*
 * Forwards a request that must be translated to another API
 * (translate/translator.h).  Large requests are translated in the thread pool,
 * because tens of megabytes of JSON would block the loop for seconds.
 */
#include <stdlib.h>
#include <string.h>

#include <uv.h>

#include "lib/json_scan.h"
#include "lib/str.h"
#include "protocol/json_index.h"
#include "router/engine/request.h"
#include "router/engine/response.h"
#include "router/engine/shared_state.h"
#include "router/engine/worker.h"
#include "router/proxy/forward.h"
#include "router/proxy/forward_phases.h"
#include "translate/ollama.h"
#include "translate/translator.h"

/* Bodies up to this size take only milliseconds to translate on the loop. */
#define SHORT_BYTES	((size_t)64 << 10)

struct translate_job {
	uv_work_t		 work;		/* must be first */
	/* NULL if the client left; for the loop's thread only. */
	struct request		*request;
	struct router		*router;
	char			*body;		/* the original body */
	size_t			 body_bytes;
	size_t			 body_capacity;
	struct body_claim	 claim;
	char			 path[32];
	char			 model[SCHEDULE_MODEL_BYTES];
	struct json_index	 index;
	struct translator_request input;	/* points to the fields above */
	/* The result. */
	struct translator	*translation;
	char			*text;
	const char		*target, *why;	/* both are static strings */
};

/*
 * Forward the translated text, taking ownership of it.  If it is NULL, reject
 * the request with the message in "why".
 */
static enum request_phase
attach_forward(struct request *request, char *text, const char *why)
{
	const char *syntax;

	if (text == NULL) {
		syntax = json_syntax_error(request_body(request));
		return response_refuse(request, 400,
		    syntax != NULL ? syntax : why);
	}
	/* An Ollama request is translated only for other kinds of server. */
	request->ticket.kinds = request->dialect == DIALECT_OLLAMA ?
	    SCHEDULE_LLAMA_SERVER : SCHEDULE_ANY;
	return forward_create(request, text, strlen(text)) == NULL ?
	    PHASE_DONE : PHASE_SCHEDULE;
}

static void
on_work(uv_work_t *work)
{
	struct translate_job *job = (struct translate_job *)work;

	job->text = translator_make(&job->translation,
	    &job->input, &job->target, &job->why);
}

/* The client left during the translation. */
static void
discard_job(struct translate_job *job)
{
	body_claim_release(&job->router->bodies, &job->claim);
	free(job->body);
	free(job->text);
	translator_free(job->translation);
}

static void
finish_job(struct request *request, const struct translate_job *job)
{
	request->gone = NULL;
	request->context = NULL;
	request->body.data = job->body;
	request->body.bytes = job->body_bytes;
	request->body.capacity = job->body_capacity;
	request->body.claim = job->claim;
	request->translation = job->translation;
	if (job->text != NULL)
		request->head.target = job->target;
	phase_run(request, attach_forward(request, job->text, job->why));
}

static void
on_worked(uv_work_t *work, int status)
{
	struct translate_job *job = (struct translate_job *)work;

	(void)status;
	if (job->request == NULL)
		discard_job(job);
	else
		finish_job(job->request, job);
	free(job);
}

static void
on_gone(struct request *request)
{
	struct translate_job *job = request->context;

	job->request = NULL;
}

static struct translator_request
request_for(const struct request *request)
{
	struct dispatch *dispatch = &request->worker->router->dispatch;

	return (struct translator_request){
		.path = request->head.path,
		.body = request->body.data,
		.length = request->body.bytes,
		.index = &request->fields.index,
		.model = request->model,
		.tokens = request->ticket.prompt_tokens,
		.ollama = (dispatch_kinds(dispatch, request->model) &
		    SCHEDULE_OLLAMA) != 0,
	};
}

static enum request_phase
start_job(struct request *request)
{
	struct translate_job *job = calloc(1, sizeof(*job));

	if (job == NULL)
		return response_refuse(request, 503, "out of memory");
	job->request = request;
	job->router = request->worker->router;
	str_set(job->path, sizeof(job->path), request->head.path);
	str_set(job->model, sizeof(job->model), request->model);
	job->input = request_for(request);
	job->index = request->fields.index;
	job->input.index = &job->index;
	job->input.path = job->path;
	job->input.model = job->model;
	/* The job takes the body, because the client may leave meanwhile. */
	job->body = (char *)request->body.data;
	job->body_bytes = request->body.bytes;
	job->body_capacity = request->body.capacity;
	job->claim = request->body.claim;
	request->body.claim = (struct body_claim){ 0 };
	request->body.data = "";
	request->body.bytes = request->body.capacity = 0;
	request->context = job;
	request->gone = on_gone;
	/* This fails only if the work callback is NULL. */
	(void)uv_queue_work(&request->worker->loop, &job->work,
	    on_work, on_worked);
	return PHASE_AGAIN;
}

enum request_phase
forward_translated(struct request *request)
{
	const struct translator_request wanted = request_for(request);
	const char *why = NULL;
	char *text;

	/* Waiting for an Ollama is better than a certain refusal. */
	if (wanted.ollama && request->dialect == DIALECT_OLLAMA &&
	    !request->translates && translation_needs_ollama(request->head.path,
	    &request->fields.index))
		return PHASE_SCHEDULE;
	if (request->body.bytes > SHORT_BYTES && request->body.capacity > 0)
		return start_job(request);
	text = translator_make(&request->translation, &wanted,
	    &request->head.target, &why);
	return attach_forward(request, text, why);
}
