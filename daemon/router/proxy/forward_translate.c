#include "lib/str.h"
#include "router/proxy/forward_translate.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <jansson.h>
#include <uv.h>

#include "lib/json_scan.h"
#include "process/memory.h"
#include "router/engine/request.h"
#include "router/engine/response.h"
#include "router/engine/shared_state.h"
#include "router/engine/worker.h"
#include "router/protocol/json_syntax.h"
#include "router/proxy/forward.h"
#include "router/translate/translator.h"

/* Bodies up to this size take only milliseconds to translate on the loop. */
#define SHORT_BYTES	((size_t)64 << 10)
#define LARGE_BYTES	((size_t)1 << 20)

struct translated {
	uv_work_t		 work;		/* must be first */
	/* NULL if the client left; for the loop's thread only. */
	struct request		*request;
	struct router		*router;
	char			*body;		/* the original body */
	size_t			 body_bytes;
	size_t			 room;	/* counted in router->held_bytes */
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
		syntax = json_syntax_error((struct json_part){ request->body,
		    request->body_bytes });
		response_error(request, 400, syntax != NULL ? syntax : why);
		return PHASE_DONE;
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
	struct translated *translated = (struct translated *)work;

	/* Release the memory that was freed as the body buffer grew. */
	if (translated->body_bytes > LARGE_BYTES)
		memory_give_back();
	translated->text = translator_make(&translated->translation,
	    &translated->input, &translated->target, &translated->why);
}

/* The client left during the translation. */
static void
discard_job(struct translated *translated)
{
	atomic_fetch_sub(&translated->router->held_bytes, translated->room);
	free(translated->body);
	free(translated->text);
	translator_free(translated->translation);
}

static void
finish_job(struct request *request, const struct translated *translated)
{
	request->gone = NULL;
	request->context = NULL;
	request->body = translated->body;
	request->body_bytes = translated->body_bytes;
	request->body_room = translated->room;
	request->translation = translated->translation;
	if (translated->text != NULL)
		request->target = translated->target;
	phase_run(request,
	    attach_forward(request, translated->text, translated->why));
}

static void
on_worked(uv_work_t *work, int status)
{
	struct translated *translated = (struct translated *)work;

	(void)status;
	if (translated->request == NULL)
		discard_job(translated);
	else
		finish_job(translated->request, translated);
	free(translated);
}

static void
on_gone(struct request *request)
{
	struct translated *translated = request->context;

	translated->request = NULL;
}

static struct translator_request
request_for(const struct request *request)
{
	struct dispatch *dispatch = &request->worker->router->dispatch;

	return (struct translator_request){
		.path = request->path,
		.body = request->body,
		.length = request->body_bytes,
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
	struct translated *translated = calloc(1, sizeof(*translated));

	if (translated == NULL) {
		response_error(request, 503, "no memory");
		return PHASE_DONE;
	}
	translated->request = request;
	translated->router = request->worker->router;
	str_copy(translated->path, sizeof(translated->path), request->path);
	str_copy(translated->model, sizeof(translated->model), request->model);
	translated->input = request_for(request);
	translated->index = request->fields.index;
	translated->input.index = &translated->index;
	translated->input.path = translated->path;
	translated->input.model = translated->model;
	/* The job takes the body, because the client may leave meanwhile. */
	translated->body = (char *)request->body;
	translated->body_bytes = request->body_bytes;
	translated->room = request->body_room;
	request->body = "";
	request->body_bytes = request->body_room = 0;
	request->context = translated;
	request->gone = on_gone;
	/* This fails only if the work callback is NULL. */
	(void)uv_queue_work(worker_loop(request->worker), &translated->work,
	    on_work, on_worked);
	return PHASE_AGAIN;
}

enum request_phase
forward_translated(struct request *request)
{
	const struct translator_request wanted = request_for(request);
	const char *why = NULL;
	char *text;

	if (request->body_bytes > SHORT_BYTES && request->body_room > 0)
		return start_job(request);
	text = translator_make(&request->translation, &wanted,
	    &request->target, &why);
	return attach_forward(request, text, why);
}
