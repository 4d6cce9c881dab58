/*
 * Inference requests.  Extracts what the scheduler needs to know, then
 * forwards the request to the backend that the scheduler selects.
 */
#include <assert.h>
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "router/batch/batch.h"
#include "router/cache/filter.h"
#include "router/engine/dispatch.h"
#include "router/engine/request.h"
#include "router/engine/response.h"
#include "router/engine/worker.h"
#include "router/handlers/common.h"
#include "router/handlers/endpoints.h"
#include "router/protocol/multipart.h"
#include "router/protocol/priority.h"
#include "router/protocol/request_fields.h"
#include "router/proxy/forward.h"
#include "router/proxy/forward_translate.h"
#include "router/proxy/refusal.h"
#include "router/translate/ollama.h"
#include "schedule/name.h"
#include "schedule/random.h"

#define DEADLINE_MS_MAX	(INT64_C(24) * 3600 * 1000)

/* Use the key's priority class, or a lower one if the client asks for it. */
static int
parse_priority(struct request *request)
{
	const char *word = request_header(request, "drover-priority");
	enum schedule_class class = class_find(word);

	request->ticket.class = request->caller.class;
	if (word[0] == '\0')
		return 0;
	if (class == SCHEDULE_CLASSES)
		return -EINVAL;
	if (class < request->caller.class)
		request->ticket.class = class;
	return 0;
}

static int
parse_deadline(struct request *request)
{
	const char *text = request_header(request, "drover-deadline-ms");
	char *end;
	long long ms;

	request->ticket.deadline_ms = INT64_MAX;
	if (text[0] == '\0')
		return 0;
	errno = 0;
	ms = strtoll(text, &end, 10);
	if (errno != 0 || *end != '\0' || ms < 0 || ms > DEADLINE_MS_MAX)
		return -EINVAL;
	request->ticket.deadline_ms = request->came_ms + ms;
	return 0;
}

/*
 * Set the affinity key from the session, or else from the chat and the prompt
 * prefix.
 */
static void
set_affinity(struct request *request,
    const struct request_fields *fields, struct ticket *ticket)
{
	const char *header = request_header(request, "x-session-id");
	const struct config_route_entry *entry =
	    request_route(request);
	int affinity = entry == NULL ? CONFIG_AFFINITY_PREFIX :
	    (int)entry->affinity;
	uint64_t session = header[0] != '\0' ?
	    name_hash(header, strlen(header)) | 1 : fields->session;

	if (affinity == CONFIG_AFFINITY_NONE)
		return;
	if (affinity == CONFIG_AFFINITY_SESSION && session != 0) {
		ticket->affinity = ticket->chat = session;
		ticket->goes_on = true;
	} else if (!request->embeds) {
		ticket->affinity = fields->prefix;
		ticket->chat = fields->chat;
		ticket->goes_on = fields->goes_on;
	}
	/* One chat may use several models. */
	if (ticket->chat != 0)
		ticket->chat = hash_mix(ticket->chat ^
		    name_hash_model(fields->model)) | 1;
}

/* A router that has just started knows no models for a second or two. */
static bool
is_early(struct request *request, const char *model)
{
	struct router *router = request->worker->router;
	int64_t waited_ms = (int64_t)uv_now(worker_loop(request->worker)) -
	    request->came_ms;

	if (request->early)
		request->search_ms = waited_ms;
	request->early = !atomic_load(&router->informed) &&
	    dispatch_kinds(&router->dispatch, model) == 0 && waited_ms <
	    (int64_t)request->worker->config->router.queue_time_ms;
	return request->early;
}

/*
 * Return the kinds of backends that could serve the request.  A hung Ollama
 * must not prevent translation for a healthy server of another kind.  Requests
 * that only a llama-server understands have no such alternative.
 */
static unsigned int
available_kinds(const struct request *request, const char *model)
{
	struct dispatch *dispatch = &request->worker->router->dispatch;
	const struct ticket *ticket = &request->ticket;

	if (ticket->kinds == SCHEDULE_ANY || ticket->spreads)
		return ticket->kinds;
	return request->dialect == DIALECT_OLLAMA ?
	    dispatch_usable_kinds(dispatch, model) :
	    dispatch_kinds(dispatch, model);
}

/* Return the kinds of backends that support the request's API natively. */
static unsigned int
native_kinds(const struct request *request)
{
	/* All parts of a batch go to the same kind of backend. */
	if (request->ticket.spreads)
		return request->ticket.kinds;
	if (request->dialect == DIALECT_OLLAMA)
		return SCHEDULE_OLLAMA;
	return request->dialect == DIALECT_SERVER ? SCHEDULE_LLAMA_SERVER :
	    SCHEDULE_ANY;
}

/* Handle a request for a model whose backends speak a different API. */
static void
answer_translated(struct request *request,
    const struct request_fields *fields)
{
	char *body;

	request->hedges = false;
	if (request->dialect != DIALECT_OLLAMA || !fields->empty ||
	    request->embeds) {
		translated_forward(request);
		return;
	}
	body = translation_loaded(request->path, request->model);
	response_send(request, 200, "application/json", body,
	    body == NULL ? 0 : strlen(body));
}

/* The APIs have different defaults for streaming. */
static bool
wants_stream(struct request *request,
    const struct request_fields *fields)
{
	if (request->embeds)
		return false;
	return fields->says_streams ? fields->streams :
	    request->dialect == DIALECT_OLLAMA;
}

/* Ollama sends nothing while a model is generating a tool call. */
static bool
is_buffered(struct request *request,
    const struct request_fields *fields)
{
	return !wants_stream(request, fields) || fields->has_tools;
}

static int
read_fields(struct request_fields *fields, const struct request *request,
    const char **why)
{
	const char *type = request_header(request, "content-type");

	if (form_is(type))
		return form_read(fields, type, request->body,
		    request->body_bytes, why);
	return fields_read(fields, request->body, request->body_bytes, why);
}

void
answer_inference(struct request *request)
{
	struct ticket *ticket = &request->ticket;
	struct request_fields fields;
	unsigned int kinds;
	const char *why;
	int status;

	status = read_fields(&fields, request, &why);
	if (status == 0 && parse_priority(request) != 0) {
		status = 400;
		why =
		    "invalid Drover-Priority: expected batch, normal or urgent";
	}
	if (status == 0 && parse_deadline(request) != 0) {
		status = 400;
		why = "invalid Drover-Deadline-Ms: "
		    "expected a number of milliseconds";
	}
	if (status != 0) {
		response_error(request, status, why);
		return;
	}
	answer_takes_any(request, fields.model);
	if (fields.model[0] == '\0')
		(void)answer_takes_only(request, fields.model);
	if (!answer_allowed(request, fields.model))
		return;
	if (is_early(request, fields.model)) {
		request->later = answer_inference;
		request->state = DROVER_REQUEST_STATE_WAITING;
		return;
	}
	if (fields.model[0] == '\0') {
		response_error(request, 400, "model is required");
		return;
	}
	if (fields.unloads && request->dialect == DIALECT_OLLAMA) {
		answer_unload(request);
		return;
	}
	if (cached_answer(request, &fields))
		return;
	ticket->model = request->model;
	ticket->kinds = native_kinds(request);
	set_affinity(request, &fields, ticket);
	ticket->prompt_tokens = fields.empty ? 0 : fields.prompt_tokens;
	request->several = fields.several;
	ticket->whole = is_buffered(request, &fields);
	ticket->streams = wants_stream(request, &fields);
	if (request->embeds && !ticket->spreads &&
	    batch_begin(request))
		return;
	kinds = available_kinds(request, fields.model);
	if (request->translates ||
	    (request->dialect == DIALECT_OLLAMA &&
	    kinds == SCHEDULE_LLAMA_SERVER)) {
		answer_translated(request, &fields);
		return;
	}
	if (request->dialect == DIALECT_SERVER &&
	    kinds == SCHEDULE_OLLAMA) {
		answer_unable(request);
		return;
	}
	/*
	 * Translated requests are not hedged, because a translator handles only
	 * one response.  Only in a stream is a late first token noticed early.
	 */
	request->hedges = !ticket->whole &&
	    request->worker->config->router.hedging;
	forward_start(request, NULL, 0);
}

/*
 * Newer servers implement these endpoints; for older ones they are translated.
 */
void
answer_agent(struct request *request)
{
	request->agent = true;
	answer_inference(request);
}

/*
 * Map an alternative path to its canonical path.  Backends know the management
 * API's inference paths by Ollama's names.  The other aliases exist only in
 * llama-server, whereas the canonical path also works with other servers and
 * with nodes that run an older version.
 */
void
answer_alias(struct request *request)
{
	static const char *const names[][2] = {
		{ "/api/v1/generate", "/api/generate" },
		{ "/api/v1/chat", "/api/chat" },
		{ "/api/v1/embeddings", "/api/embed" },
		{ "/chat/completions", "/v1/chat/completions" },
		{ "/responses", "/v1/responses" },
		{ "/completions", "/completion" },
		{ "/embeddings", "/embedding" },
		{ "/reranking", "/rerank" },
		{ "/v1/reranking", "/v1/rerank" },
	};
	size_t i;

	for (i = 0; i < sizeof(names) / sizeof(names[0]); i++)
		if (strcmp(names[i][0], request->path) == 0)
			break;
	assert(i < sizeof(names) / sizeof(names[0]));
	request->path = request->target = names[i][1];
	request->agent =
	    strcmp(request->path, "/v1/responses") == 0;
	answer_inference(request);
}
