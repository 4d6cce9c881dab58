#include "router/proxy/forward_translate.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <jansson.h>
#include <uv.h>

#include "router/engine/request.h"
#include "router/engine/shared_state.h"
#include "router/engine/worker.h"
#include "router/protocol/json_scan.h"
#include "router/proxy/forward.h"
#include "router/translate/translator.h"

/* Bodies up to this size take only milliseconds to translate on the loop. */
#define SHORT_BYTES	((size_t)64 << 10)

struct translated {
	uv_work_t		 work;		/* must be first */
	/* Loop only; NULL if the client left. */
	struct exchange		*exchange;
	struct router		*router;
	char			*body;		/* the original body */
	size_t			 body_bytes;
	size_t			 room;		/* its accounted size */
	char			 path[32];
	char			 model[SCHEDULE_MODEL_BYTES];
	struct translator_request request;	/* points to the above */
	/* The result. */
	struct translator	*translation;
	char			*text;
	const char		*target, *why;	/* both are static strings */
};

/* A server with the Ollama API also has the OpenAI API. */
static unsigned int
kinds_of(const struct exchange *exchange)
{
	return exchange->dialect == DIALECT_OLLAMA ? SCHEDULE_LLAMA_SERVER :
	    SCHEDULE_ANY;
}

/*
 * Ollama clients add ":latest" to a name and ignore its case.  vLLM compares
 * names exactly, and SGLang takes a tag for a LoRA adapter.  Return the request
 * with the name that the server lists, in place of text.
 */
static char *
use_served_name(const struct exchange *exchange, char *text)
{
	static const char *const names[] = { "model" };
	const struct json_part body = { text, strlen(text) };
	char name[SCHEDULE_MODEL_BYTES], *quoted, *renamed;
	struct json_part old;
	json_t *string;

	if (!handlers_served_name(worker_handlers(exchange->worker),
	    exchange->model, name) || strcmp(name, exchange->model) == 0 ||
	    json_members(body, names, &old, 1, NULL) != 0 || old.at == NULL)
		return text;
	string = json_string(name);
	quoted = json_dumps(string, JSON_ENCODE_ANY);
	if (quoted != NULL && asprintf(&renamed, "%.*s%s%s",
	    (int)(old.at - text), text, quoted, old.at + old.length) >= 0) {
		free(text);
		text = renamed;
	}
	free(quoted);
	json_decref(string);
	return text;
}

/* Takes ownership of text.  If it is NULL, why holds the error. */
static void
forward(struct exchange *exchange, char *text, const char *why)
{
	if (text == NULL) {
		exchange_refuse(exchange, 400, why);
		return;
	}
	text = use_served_name(exchange, text);
	exchange->ticket.kinds = kinds_of(exchange);
	exchange_forward(exchange, text, strlen(text));
}

static void
on_work(uv_work_t *work)
{
	struct translated *translated = (struct translated *)work;

	translated->text = translator_make(&translated->translation,
	    &translated->request, &translated->target, &translated->why);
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
finish_job(struct exchange *exchange, const struct translated *translated)
{
	struct request *request = request_of(exchange);

	exchange->gone = NULL;
	exchange->context = NULL;
	exchange->body = translated->body;
	exchange->body_bytes = translated->body_bytes;
	request->body_room = translated->room;
	request->translation = translated->translation;
	if (translated->text != NULL)
		request->target = translated->target;
	forward(exchange, translated->text, translated->why);
}

static void
on_worked(uv_work_t *work, int status)
{
	struct translated *translated = (struct translated *)work;

	(void)status;
	if (translated->exchange == NULL)
		discard_job(translated);
	else
		finish_job(translated->exchange, translated);
	free(translated);
}

static void
on_gone(struct exchange *exchange)
{
	struct translated *translated = exchange->context;

	translated->exchange = NULL;
}

/* The job takes the body, because the client may leave while it runs. */
static void
move_body(struct translated *translated, struct request *request)
{
	struct exchange *exchange = &request->exchange;

	translated->body = (char *)exchange->body;
	translated->body_bytes = exchange->body_bytes;
	translated->room = request->body_room;
	exchange->body = "";
	exchange->body_bytes = request->body_room = 0;
}

static struct translator_request
request_for(const struct exchange *exchange)
{
	struct dispatch *dispatch = &exchange->worker->router->dispatch;

	return (struct translator_request){
		.path = exchange->path,
		.body = exchange->body,
		.length = exchange->body_bytes,
		.model = exchange->model,
		.tokens = exchange->ticket.prompt_tokens,
		.ollama = (dispatch_kinds(dispatch, exchange->model) &
		    SCHEDULE_OLLAMA) != 0,
	};
}

static void
start_job(struct exchange *exchange)
{
	struct translated *translated = calloc(1, sizeof(*translated));

	if (translated == NULL) {
		exchange_refuse(exchange, 503, "no memory");
		return;
	}
	translated->exchange = exchange;
	translated->router = exchange->worker->router;
	snprintf(translated->path, sizeof(translated->path), "%s",
	    exchange->path);
	snprintf(translated->model, sizeof(translated->model), "%s",
	    exchange->model);
	translated->request = request_for(exchange);
	translated->request.path = translated->path;
	translated->request.model = translated->model;
	move_body(translated, request_of(exchange));
	exchange->context = translated;
	exchange->gone = on_gone;
	/* This fails only if the work callback is NULL. */
	(void)uv_queue_work(worker_loop(exchange->worker), &translated->work,
	    on_work, on_worked);
}

void
translated_forward(struct exchange *exchange)
{
	const struct translator_request wanted = request_for(exchange);
	struct request *request = request_of(exchange);
	const char *why = NULL;
	char *text;

	if (exchange->body_bytes > SHORT_BYTES && request->body_room > 0) {
		start_job(exchange);
		return;
	}
	text = translator_make(&request->translation, &wanted,
	    &request->target, &why);
	forward(exchange, text, why);
}
