/* Builds the request for a backend: its head, and patches to its body. */
#include <stdlib.h>
#include <string.h>

#include "config/backend_kind.h"
#include "http/head.h"
#include "lib/buf.h"
#include "lib/json_writer.h"
#include "lib/secret.h"
#include "lib/str.h"
#include "lib/util.h"
#include "lib/version.h"
#include "lib/words.h"
#include "process/log.h"
#include "protocol/own_request.h"
#include "protocol/priority.h"
#include "protocol/redact.h"
#include "protocol/request_fields.h"
#include "protocol/resume.h"
#include "protocol/token_count.h"
#include "replica/alias_list.h"
#include "router/engine/request.h"
#include "router/engine/worker.h"
#include "router/proxy/chat_lookup.h"
#include "router/proxy/context_probe.h"
#include "router/proxy/forward.h"
#include "router/proxy/forward_intercepted.h"
#include "router/upstream/remote_clusters.h"
#include "router/upstream/upstream.h"

#define HOSTED_PATH_BYTES	1024

/*
 * Ollama accepts every spelling of a name and repeats it in the response, so it
 * gets the client's spelling.
 */
void
forward_choose_name(char name[MODEL_ID_BYTES], const char *requested,
    const char *id, bool ollama)
{
	size_t length;

	if (ollama && !model_name_is_shortened(requested))
		id = requested;
	else if (model_name_is_shortened(id)) {
		/* The ID is too long for the tables; remove the default tag. */
		length = model_name_core(&requested);
		str_setf(name, MODEL_ID_BYTES, "%.*s", (int)length, requested);
		return;
	}
	str_set(name, MODEL_ID_BYTES, id);
}

/*
 * Edit a copy of the body, because a request can have only one patch, and it
 * may be needed for Ollama's num_ctx or for the stream_options of a stream.
 */
static void
replace_in_copy(struct forward *forward, struct upstream_options *options,
    struct json_part old, const char *text)
{
	const char *rest = old.at + old.length;
	struct json_writer body = { 0 };

	json_writer_add(&body, options->body, (size_t)(old.at - options->body));
	json_writer_text(&body, text);
	json_writer_add(&body, rest,
	    (size_t)(options->body + options->body_bytes - rest));
	if (body.failed) {
		json_writer_free(&body);
		return;
	}
	free(forward->attempt_body);
	options->body = forward->attempt_body = body.bytes;
	options->body_bytes = body.length;
}

/* Put the backend's name for the model into the request. */
static void
forward_set_model(struct forward *forward, const struct upstream *upstream,
    struct upstream_options *options)
{
	const struct request *request = forward->request;
	bool ollama = (upstream->kind & SCHEDULE_OLLAMA) != 0;
	struct json_part old = request->fields.form_model;
	bool form = old.at != NULL;
	struct json_writer text = { 0 };
	struct json_index spare;
	char name[MODEL_ID_BYTES], given[MODEL_ID_BYTES];

	/* A peer has already replaced the name. */
	if (forward->ticket->result.id[0] == '\0' || request->caller.peer)
		return;
	forward_choose_name(name, request->model, forward->ticket->result.id,
	    ollama);
	if (alias_hosted_part(name) != NULL && strchr(name, '/') != NULL)
		str_set(name, sizeof(name), strchr(name, '/') + 1);
	if (forward->body == NULL &&
	    model_name_identical(name, request->fields.model))
		return;
	/* A translation names request->model, and is too long to scan again. */
	if (request->translation != NULL &&
	    model_name_identical(name, request->model))
		return;
	if (form)
		str_setf(given, sizeof(given), "%.*s", (int)old.length, old.at);
	else
		old = json_index_get(json_index_reuse(&request->fields.index,
		    (struct json_part){ options->body, options->body_bytes },
		    &spare), "model");
	/*
	 * Leave an unrelated name alone; a single server may accept any name.
	 */
	if (old.at == NULL ||
	    (!form && json_part_text(old, given, sizeof(given)) <= 0) ||
	    model_name_identical(given, name) || (!request->model_replaced &&
	    !model_name_same(given, request->model)))
		return;
	(form ? json_writer_text : json_writer_string)(&text, name);
	json_writer_add(&text, "", 1);
	if (!text.failed && !ollama &&
	    !(request->dialect == DIALECT_OPENAI && request->fields.streams)) {
		options->patch = (struct json_patch){ old, text.bytes };
		forward->patch_text = text.bytes;
		return;
	}
	if (!text.failed)
		replace_in_copy(forward, options, old, text.bytes);
	json_writer_free(&text);
}

/*
 * Drop hop-by-hop headers, drover's own headers and those that a backend
 * should not see.
 */
static bool
is_for_backend(const char *name)
{
	static const char *const dropped[] = {
		"accept-encoding", "api-key", "authorization", "connection",
		"content-length", "cookie", "expect", "host", "keep-alive",
		"origin", "referer", "te", "traceparent", "trailer",
		"transfer-encoding", "upgrade", "x-api-key", "x-goog-api-key",
		"x-request-id"
	};
	static const char *const prefixes[] = {
		"access-control-", "drover-", "proxy-"
	};
	size_t i, length = strlen(name);

#pragma GCC unroll 32
	for (i = 0; i < ARRAY_SIZE(dropped); i++)
		if (length == strlen(dropped[i]) &&
		    memcmp(name, dropped[i], length) == 0)
			return false;
#pragma GCC unroll 4
	for (i = 0; i < ARRAY_SIZE(prefixes); i++)
		if (length >= strlen(prefixes[i]) &&
		    memcmp(name, prefixes[i], strlen(prefixes[i])) == 0)
			return false;
	return true;
}

/* Headers listed in Connection are hop-by-hop (RFC 9110, 7.6.1). */
static bool
is_end_to_end(const struct request *request, const char *name)
{
	const struct header *header = request->head.headers;
	size_t i;

	for (i = 0; i < request->head.header_count; i++, header++)
		if (strcmp(header->name, "connection") == 0 && head_lists(
		    header->value, strlen(header->value), name, strlen(name)))
			return false;
	return true;
}

/*
 * Check whether to pass on a client's header.  A third party gets only those
 * that describe the format, since any other may identify a user or select the
 * account that is billed.
 */
static bool
is_passed_on(const struct request *request, const struct header *header,
    bool third_party)
{
	static const char *const formats[] = {
		"accept", "anthropic-beta", "anthropic-version", "content-type",
		"openai-beta"
	};

	if (third_party && !WORDS_HAVE(formats, header->name))
		return false;
	return is_for_backend(header->name) && strstr(header->value,
	    CALLER_KEY_PREFIX) == NULL && (!request->head.lists_hop_headers ||
	    is_end_to_end(request, header->name));
}

/* Add a header that begins with "start", unless its number is 0. */
static void
add_count(struct buf *lines, const char *start, uint64_t number)
{
	if (number == 0)
		return;
	buf_text(lines, start);
	buf_number(lines, number);
	buf_add(lines, "\r\n", 2);
}

/* Add the headers for the peer router; see forward_peer(). */
static void
add_peer_headers(const struct request *request, struct buf *lines,
    struct upstream *upstream)
{
	buf_header(lines, "Drover-Node", upstream->node);
	buf_header(lines, "Drover-Backend", upstream->backend);
	buf_header(lines, "Drover-Key", request->caller.name);
	buf_header(lines, "Drover-Class", class_words[request->ticket.class]);
	if (request->ticket.model == NULL) {
		credentials_forward(request, lines, upstream);
		return;
	}
	buf_header(lines, "Drover-Model", request->ticket.model);
	add_count(lines, "Drover-Prompt-Tokens: ",
	    request->ticket.prompt_tokens);
	add_count(lines, "Drover-Cached-Tokens: ",
	    request->ticket.attempt.hit_tokens);
	add_count(lines, "Drover-Waited-Ms: ",
	    (uint64_t)request->ticket.result.waited_ms);
	if (!request->ticket.non_streaming)
		buf_header(lines, "Drover-Streams", "1");
	/* A timeout cannot end a request that waits in the peer's queue. */
	if (request->ticket.wait.patient &&
	    request->ticket.deadline_ms == INT64_MAX)
		buf_header(lines, "Drover-Patient", "1");
	chat_lookup_add_header(request, lines);
}

static void
add_headers(const struct forward *forward, struct buf *lines,
    struct upstream *upstream)
{
	const struct request *request = forward->request;
	const bool json = forward_needs_json_type(forward);
	size_t i;

	if (json)
		buf_header(lines, "Content-Type", "application/json");
	for (i = 0; i < request->head.header_count; i++)
		if (is_passed_on(request, &request->head.headers[i],
		    upstream->hosted || forward->ticket->result.cloud) &&
		    (!json ||
		    strcmp(request->head.headers[i].name, "content-type") != 0))
			buf_header(lines, request->head.headers[i].name,
			    request->head.headers[i].value);
	if (upstream->hosted && upstream->is_local) {
		buf_header(lines, "User-Agent", "drover/" DROVER_VERSION);
	} else {
		buf_header(lines, "X-Request-Id", request->id);
		buf_header(lines, "traceparent", request->trace);
	}
	if (!upstream->is_local)
		add_peer_headers(request, lines, upstream);
	else if (!upstream->hosted)
		buf_header(lines, ROUTED_HEADER, "1");
	if (upstream->in_remote_cluster)
		buf_header(lines, CLUSTERS_HOPS, "1");
	if (request->body.streamed)
		upload_add_framing(request, lines);
}

/*
 * Check whether the server accepts stream_options.include_usage and needs it.
 * llama-server always reports usage, even behind a proxy that swaps models, and
 * an unidentified server might reject the option.
 */
static bool
reports_usage_on_request(const struct upstream *upstream)
{
	const struct backend_traits *traits = backend_traits(upstream->server);

	return upstream->hosted || (upstream->kind & SCHEDULE_OLLAMA) != 0 ||
	    (traits->owner != NULL && !traits->llama_api &&
	    !traits->swaps_models);
}

/*
 * Ask for usage figures, because only the backend knows how many tokens to
 * charge for the prompt.
 */
static void
request_usage(struct forward *forward, const struct upstream *upstream,
    struct upstream_options *options)
{
	const struct json_part body = { options->body, options->body_bytes };
	struct json_index spare;

	if (forward->direct || forward->probing ||
	    !reports_usage_on_request(upstream) ||
	    forward->request->dialect != DIALECT_OPENAI ||
	    forward->request->kind != KIND_GENERATE ||
	    !usage_request(json_index_reuse(&forward->request->fields.index,
	    body, &spare), &options->patch))
		return;
	forward->usage = calloc(1, sizeof(*forward->usage));
	if (forward->usage == NULL)
		options->patch.text = NULL;
}

/* Set num_ctx, since a different context size makes Ollama reload the model. */
static void
set_context(struct forward *forward, const struct upstream *upstream,
    struct upstream_options *options)
{
	const struct request *request = forward->request;
	const struct json_part body = { options->body, options->body_bytes };
	const struct config_route_entry *entry;
	struct context context = {
		.loaded = context_probe_floor(&forward->ticket->result),
		.plain = forward->ticket->result.plain_context,
	};
	struct json_index spare;
	char text[CONTEXT_TEXT_BYTES];

	/* The other APIs cannot set a context size. */
	forward->ticket->report.default_context =
	    request->dialect != DIALECT_OLLAMA;
	if (forward->direct || !upstream->is_local ||
	    upstream->kind != SCHEDULE_OLLAMA ||
	    request->dialect != DIALECT_OLLAMA)
		return;
	entry = request_route(forward->request);
	if (entry != NULL)
		context.fixed = (unsigned int)entry->context;
	if (!num_ctx_set(&context, json_index_reuse(&request->fields.index,
	    body, &spare), text, &options->patch)) {
		forward->ticket->report.default_context = context.unspecified;
		return;
	}
	/* The patch must outlive this function. */
	forward->patch_text = strdup(text);
	options->patch.text = forward->patch_text;
}

/* Store the key that this router sends to the backend, or "". */
static void
get_backend_key(const struct forward *forward, char key[KEY_FILE_BYTES])
{
	struct router *router = forward->worker->router;
	const struct ticket *ticket = forward->ticket;
	struct upstream upstream;

	key[0] = '\0';
	if (dispatch_upstream(&router->dispatch, ticket->result.node,
	    ticket->result.backend, &upstream))
		credentials_get_key(router, &upstream, key);
}

bool
forward_sends_key(const struct forward *forward)
{
	char key[KEY_FILE_BYTES];

	get_backend_key(forward, key);
	return key[0] != '\0' && !forward->request->routing.verbatim;
}

void
forward_mask_key(struct forward *forward)
{
	char key[KEY_FILE_BYTES];

	/* A client could otherwise test guesses by having them quoted. */
	if (forward->request->routing.verbatim)
		return;
	get_backend_key(forward, key);
	secret_mask(forward->error, forward->error_bytes, key);
}

void
forward_redact(const struct forward *forward, char *message, size_t size)
{
	const struct request *request = forward->request;
	struct redact_request sent = { .headers = request->head.headers,
		.header_count = request->head.header_count,
		.query = request->head.query,
		.model = request->model,
		.refused = forward->status / 100 == 4 };

	/* A later error can also repeat the response, which is not kept. */
	if (!request->started || forward_observes_error(forward))
		sent.body = request_body(request);
	redact_message(message, size, &sent);
}

/* Write the headers, and adapt the body to the backend. */
static bool
prepare_request(struct forward *forward, struct upstream *upstream,
    struct upstream_options *options, struct buf *lines)
{
	const struct request *request = forward->request;

	if (request->routing.verbatim) {
		forward->ticket->report.default_context = forward->direct ||
		    num_ctx_get(&request->fields.index) == 0;
		request_usage(forward, upstream, options);
		return forward_intercepted_address(forward, upstream, lines);
	}
	forward_set_model(forward, upstream, options);
	request_usage(forward, upstream, options);
	set_context(forward, upstream, options);
	if (!forward_adapt(forward, upstream, options))
		return false;
	add_headers(forward, lines, upstream);
	return true;
}

bool
forward_send(struct forward *forward)
{
	const struct ticket *ticket = forward->ticket;
	struct worker *worker = forward->worker;
	struct request *request = forward->request;
	struct buf lines = { .text = worker->head,
		.capacity = sizeof(worker->head) };
	struct upstream_options options = {
		.body = forward->body != NULL ? forward->body :
		    request->body.data,
		.body_bytes = forward->body != NULL ? forward->body_bytes :
		    request->body.bytes,
		.method = request->head.method,
		.target = request->head.target,
		.headers = &lines,
		.read_limit = ticket->non_streaming && !ticket->streams &&
		    request->translation == NULL ? 0 : FORWARD_READ_BYTES,
		.more = forward->request->body.streamed ? upload_more : NULL,
	};
	struct upstream upstream;
	char path[HOSTED_PATH_BYTES];

	forward_reset(forward);
	request->usage.truncation.is_current = false;
	log_debug("%s: sending to %s on %s, attempt %u", request->id,
	    ticket->result.backend, ticket->result.node,
	    ticket->result.attempts);
	if (!dispatch_upstream(&worker->router->dispatch, ticket->result.node,
	    ticket->result.backend, &upstream))
		return false;
	if (request->usage.demand.prompts == 0)
		request->usage.demand = token_charge_demand(&request->fields);
	if (forward->resume != NULL) {
		forward->earlier_tokens = forward->resume->earlier;
		request->tokens = forward->earlier_tokens;
		if (!forward_probe_begin(forward, &upstream, &options))
			return false;
	}
	if (!prepare_request(forward, &upstream, &options, &lines))
		return false;
	/* Like a header, a query can hold a key or identify a user. */
	if (upstream.hosted) {
		if (str_build(path, sizeof(path), "%.*s",
		    (int)strcspn(options.target, "?"), options.target) != 0)
			return false;
		options.target = path;
	}
	options.upstream = &upstream;
	forward->request->server = upstream.server;
	forward->in_remote_cluster = upstream.in_remote_cluster;
	forward->kind = upstream.kind;
	forward->request->response.state = DROVER_REQUEST_STATE_RUNNING;
	forward->paused = false;
	forward->outgoing = lines.failed ? NULL : upstream_start(worker,
	    &options, &forward_events, forward);
	return forward->outgoing != NULL;
}
