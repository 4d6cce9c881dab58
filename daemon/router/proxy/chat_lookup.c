#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <jansson.h>

#include "lib/buf.h"
#include "lib/json_get.h"
#include "lib/str.h"
#include "protocol/json_output.h"
#include "router/engine/response.h"
#include "router/engine/worker.h"
#include "router/proxy/chat_lookup.h"
#include "router/upstream/subrequest.h"
#include "schedule/chat_home.h"

#define PATH		"/api/v1/chats/"
/* A longer wait would cost more than processing a typical prompt again. */
#define TIMEOUT_MS	200

static struct chat_home
parse_home(const struct fanout_response *response)
{
	struct chat_home home = { 0 };
	json_t *body;

	if (response->error != 0 || response->status != 200)
		return home;
	body = json_loadb(response->body, response->body_bytes, 0, NULL);
	home.backend = strtoull(json_get_text(body, "backend"), NULL, 16);
	home.replies = (uint32_t)json_get_integer(body, "replies");
	home.tokens = (uint32_t)json_get_integer(body, "tokens");
	json_decref(body);
	return home;
}

static void
on_responses(void *context, const struct fanout_response *responses,
    size_t count)
{
	struct request *request = context;
	struct dispatch *dispatch = &request->worker->router->dispatch;
	struct chat_home home;

	for (size_t i = 0; i < count; i++) {
		home = parse_home(&responses[i]);
		(void)DISPATCH_LOCKED(dispatch, chat_home_learn(
		    dispatch->schedule, &request->ticket, &home));
	}
	request->context = NULL;
	request->gone = NULL;
	phase_run(request, PHASE_SPLIT);
}

static void
on_gone(struct request *request)
{
	fanout_stop(request->context);
}

static struct fanout *
query_sources(struct request *request, const struct chat_home_source *sources,
    size_t count)
{
	struct dispatch *dispatch = &request->worker->router->dispatch;
	struct subrequest_options queries[CHAT_HOME_SOURCES];
	struct upstream peers[CHAT_HOME_SOURCES];
	char path[sizeof(PATH) + 16];
	size_t sent = 0;

	str_setf(path, sizeof(path), PATH "%" PRIx64, request->ticket.chat);
	for (size_t i = 0; i < count; i++) {
		/* The query is for routers, and must never reach a server. */
		if (!dispatch_upstream(dispatch, sources[i].node,
		    sources[i].backend, &peers[sent]) || peers[sent].is_local ||
		    peers[sent].in_remote_cluster)
			continue;
		queries[sent] = (struct subrequest_options){ .method = "GET",
			.path = path, .peer = &peers[sent] };
		sent++;
	}
	return sent == 0 ? NULL : fanout_start(request->worker, queries, sent,
	    TIMEOUT_MS, on_responses, request);
}

enum request_phase
chat_lookup_phase(struct request *request)
{
	struct dispatch *dispatch = &request->worker->router->dispatch;
	struct chat_home_source sources[CHAT_HOME_SOURCES];
	struct fanout *fanout;
	size_t count;

	if (request->ticket.replies == 0 || request->translation != NULL ||
	    !atomic_load_explicit(&dispatch->has_peers, memory_order_relaxed))
		return PHASE_NEXT;
	count = (size_t)DISPATCH_LOCKED(dispatch, chat_home_sources(
	    dispatch->schedule, &request->ticket, sources, dispatch_now_ms()));
	fanout = query_sources(request, sources, count);
	if (fanout == NULL)
		return PHASE_NEXT;
	request->context = fanout;
	request->gone = on_gone;
	return PHASE_AGAIN;
}

void
chat_lookup_add_header(const struct request *request, struct buf *lines)
{
	char value[32];

	if (request->ticket.chat == 0)
		return;
	str_setf(value, sizeof(value), "%" PRIx64 " %" PRIu32,
	    request->ticket.chat, request->ticket.replies);
	buf_header(lines, "Drover-Chat", value);
}

void
chat_lookup_record(const struct request *request)
{
	struct dispatch *dispatch = &request->worker->router->dispatch;
	char *end;
	uint64_t chat = strtoull(request_header(request, "drover-chat"), &end,
	    16);
	uint32_t replies = (uint32_t)strtoul(end, NULL, 10);

	if (chat != 0)
		(void)DISPATCH_LOCKED(dispatch, chat_home_record(
		    dispatch->schedule, &request->ticket, chat, replies));
}

void
chat_lookup_respond(struct request *request)
{
	struct dispatch *dispatch = &request->worker->router->dispatch;
	const char *hash = strrchr(request->head.path, '/') + 1;
	uint64_t chat = strtoull(hash, NULL, 16);
	struct chat_home home;
	char backend[17];

	uv_mutex_lock(&dispatch->mutex);
	home = chat_home_get(dispatch->schedule, chat);
	uv_mutex_unlock(&dispatch->mutex);
	str_setf(backend, sizeof(backend), "%" PRIx64, home.backend);
	request->internal = true;
	response_text(request, "application/json", json_output_text(
	    home.backend == 0 ? json_object() : json_pack("{s:s, s:I, s:I}",
	    "backend", backend, "replies", (json_int_t)home.replies,
	    "tokens", (json_int_t)home.tokens)));
}
