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
parse_priority(struct exchange *exchange)
{
	const char *word = exchange_header(exchange, "drover-priority");
	enum schedule_class class = class_find(word);

	exchange->ticket.class = exchange->caller.class;
	if (word[0] == '\0')
		return 0;
	if (class == SCHEDULE_CLASSES)
		return -EINVAL;
	if (class < exchange->caller.class)
		exchange->ticket.class = class;
	return 0;
}

static int
parse_deadline(struct exchange *exchange)
{
	const char *text = exchange_header(exchange, "drover-deadline-ms");
	char *end;
	long long ms;

	exchange->ticket.deadline_ms = INT64_MAX;
	if (text[0] == '\0')
		return 0;
	errno = 0;
	ms = strtoll(text, &end, 10);
	if (errno != 0 || *end != '\0' || ms < 0 || ms > DEADLINE_MS_MAX)
		return -EINVAL;
	exchange->ticket.deadline_ms = exchange->came_ms + ms;
	return 0;
}

/*
 * Set the affinity key from the session, or else from the chat and the prompt
 * prefix.
 */
static void
set_affinity(struct exchange *exchange,
    const struct request_fields *fields, struct ticket *ticket)
{
	const char *header = exchange_header(exchange, "x-session-id");
	const struct config_route_entry *entry =
	    request_route(request_of(exchange));
	int affinity = entry == NULL ? CONFIG_AFFINITY_PREFIX :
	    (int)entry->affinity;
	uint64_t session = header[0] != '\0' ?
	    name_hash(header, strlen(header)) | 1 : fields->session;

	if (affinity == CONFIG_AFFINITY_NONE)
		return;
	if (affinity == CONFIG_AFFINITY_SESSION && session != 0) {
		ticket->affinity = ticket->chat = session;
		ticket->goes_on = true;
	} else if (!request_of(exchange)->embeds) {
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
is_early(struct exchange *exchange, const char *model)
{
	struct router *router = exchange->worker->router;
	struct request *request = request_of(exchange);
	int64_t waited_ms = (int64_t)uv_now(worker_loop(exchange->worker)) -
	    exchange->came_ms;

	if (request->early)
		request->search_ms = waited_ms;
	request->early = !atomic_load(&router->informed) &&
	    dispatch_kinds(&router->dispatch, model) == 0 && waited_ms <
	    (int64_t)exchange->worker->config->router.queue_time_ms;
	return request->early;
}

/*
 * Return the kinds of backends that could serve the request.  A hung Ollama
 * must not prevent translation for a healthy server of another kind.  Requests
 * that only a llama-server understands have no such alternative.
 */
static unsigned int
available_kinds(const struct exchange *exchange, const char *model)
{
	struct dispatch *dispatch = &exchange->worker->router->dispatch;
	const struct ticket *ticket = &exchange->ticket;

	if (ticket->kinds == SCHEDULE_ANY || ticket->spreads)
		return ticket->kinds;
	return exchange->dialect == DIALECT_OLLAMA ?
	    dispatch_usable_kinds(dispatch, model) :
	    dispatch_kinds(dispatch, model);
}

/* Return the kinds of backends that support the request's API natively. */
static unsigned int
native_kinds(const struct exchange *exchange)
{
	/* All parts of a batch go to the same kind of backend. */
	if (exchange->ticket.spreads)
		return exchange->ticket.kinds;
	if (exchange->dialect == DIALECT_OLLAMA)
		return SCHEDULE_OLLAMA;
	return exchange->dialect == DIALECT_SERVER ? SCHEDULE_LLAMA_SERVER :
	    SCHEDULE_ANY;
}

/* Handle a request for a model whose backends speak a different API. */
static void
answer_translated(struct exchange *exchange,
    const struct request_fields *fields)
{
	char *body;

	request_of(exchange)->hedges = false;
	if (exchange->dialect != DIALECT_OLLAMA || !fields->empty ||
	    request_of(exchange)->embeds) {
		translated_forward(exchange);
		return;
	}
	body = translation_loaded(exchange->path, exchange->model);
	exchange_answer(exchange, 200, "application/json", body,
	    body == NULL ? 0 : strlen(body));
}

/* The APIs have different defaults for streaming. */
static bool
wants_stream(struct exchange *exchange,
    const struct request_fields *fields)
{
	if (request_of(exchange)->embeds)
		return false;
	return fields->says_streams ? fields->streams :
	    exchange->dialect == DIALECT_OLLAMA;
}

/* Ollama sends nothing while a model is generating a tool call. */
static bool
is_buffered(struct exchange *exchange,
    const struct request_fields *fields)
{
	return !wants_stream(exchange, fields) || fields->has_tools;
}

static int
read_fields(struct request_fields *fields, const struct exchange *exchange,
    const char **why)
{
	const char *type = exchange_header(exchange, "content-type");

	if (form_is(type))
		return form_read(fields, type, exchange->body,
		    exchange->body_bytes, why);
	return fields_read(fields, exchange->body, exchange->body_bytes, why);
}

void
answer_inference(struct exchange *exchange)
{
	struct ticket *ticket = &exchange->ticket;
	struct request_fields fields;
	unsigned int kinds;
	const char *why;
	int status;

	status = read_fields(&fields, exchange, &why);
	if (status == 0 && parse_priority(exchange) != 0) {
		status = 400;
		why =
		    "invalid Drover-Priority: expected batch, normal or urgent";
	}
	if (status == 0 && parse_deadline(exchange) != 0) {
		status = 400;
		why = "invalid Drover-Deadline-Ms: "
		    "expected a number of milliseconds";
	}
	if (status != 0) {
		exchange_refuse(exchange, status, why);
		return;
	}
	answer_takes_any(exchange, fields.model);
	if (fields.model[0] == '\0')
		(void)answer_takes_only(exchange, fields.model);
	if (!answer_allowed(exchange, fields.model))
		return;
	if (is_early(exchange, fields.model)) {
		request_of(exchange)->later = answer_inference;
		request_of(exchange)->state = DROVER_REQUEST_STATE_WAITING;
		return;
	}
	if (fields.model[0] == '\0') {
		exchange_refuse(exchange, 400, "model is required");
		return;
	}
	if (fields.unloads && exchange->dialect == DIALECT_OLLAMA) {
		answer_unload(exchange);
		return;
	}
	if (cached_answer(request_of(exchange), &fields))
		return;
	ticket->model = exchange->model;
	ticket->kinds = native_kinds(exchange);
	set_affinity(exchange, &fields, ticket);
	ticket->prompt_tokens = fields.empty ? 0 : fields.prompt_tokens;
	exchange->several = fields.several;
	ticket->whole = is_buffered(exchange, &fields);
	ticket->streams = wants_stream(exchange, &fields);
	if (request_of(exchange)->embeds && !ticket->spreads &&
	    batch_begin(request_of(exchange)))
		return;
	kinds = available_kinds(exchange, fields.model);
	if (request_of(exchange)->translates ||
	    (exchange->dialect == DIALECT_OLLAMA &&
	    kinds == SCHEDULE_LLAMA_SERVER)) {
		answer_translated(exchange, &fields);
		return;
	}
	if (exchange->dialect == DIALECT_SERVER &&
	    kinds == SCHEDULE_OLLAMA) {
		answer_unable(exchange);
		return;
	}
	/*
	 * Translated requests are not hedged, because a translator handles only
	 * one response.  Only in a stream is a late first token noticed early.
	 */
	request_of(exchange)->hedges = !ticket->whole &&
	    exchange->worker->config->router.hedging;
	exchange_forward(exchange, NULL, 0);
}

/*
 * Newer servers implement these endpoints; for older ones they are translated.
 */
void
answer_agent(struct exchange *exchange)
{
	request_of(exchange)->agent = true;
	answer_inference(exchange);
}

/*
 * Map an alternative path to its canonical path.  Backends know the management
 * API's inference paths by Ollama's names.  The other aliases exist only in
 * llama-server, whereas the canonical path also works with other servers and
 * with nodes that run an older version.
 */
void
answer_alias(struct exchange *exchange)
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
		if (strcmp(names[i][0], exchange->path) == 0)
			break;
	assert(i < sizeof(names) / sizeof(names[0]));
	exchange->path = request_of(exchange)->target = names[i][1];
	request_of(exchange)->agent =
	    strcmp(exchange->path, "/v1/responses") == 0;
	answer_inference(exchange);
}
