/*
 * The WebSocket endpoint /ws (RFC 6455), with framing by libwslay.  Each
 * message has "type", "data" and "timestamp".  topics.def lists the topics.
 */

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>

#include <jansson.h>
#include <openssl/evp.h>
#include <wslay/wslay.h>

#include "api/limits.h"
#include "lib/json_get.h"
#include "lib/str.h"
#include "lib/version.h"
#include "protocol/json_output.h"
#include "router/engine/response.h"
#include "router/engine/router.h"
#include "router/engine/worker.h"
#include "router/handlers/common.h"
#include "router/handlers/websocket_feed.h"
#include "router/upstream/core_client.h"
#include "rules/reply.h"
#include "text/utc.h"

#define MESSAGE_BYTES_MAX	4096	/* from a client */
/* Send a ping after this many updates, which come once a second. */
#define PING_EVERY		30
/*
 * Limit a socket's lifetime to that of a session, so that revoking a token
 * takes effect.
 */
#define UPDATES_MAX		API_SESSION_S

struct websocket {
	LIST_ENTRY(websocket)	 of_worker;
	struct request		*request;
	wslay_event_context_ptr	 frames;
	const char		*input;		/* valid while parsing */
	size_t			 input_bytes;
	uint64_t		 sent[TOPICS];	/* last update sent, or 0 */
	bool			 wanted[TOPICS];
	unsigned int		 updates;
	bool			 slow;		/* wait for drained() */
};

static void
free_socket(struct websocket *socket)
{
	LIST_REMOVE(socket, of_worker);
	atomic_fetch_sub(&socket->request->worker->router->feed->listeners, 1);
	wslay_event_context_free(socket->frames);
	free(socket);
}

static void
on_gone(struct request *request)
{
	free_socket(request->context);
}

/* Send queued frames.  Returns false if the socket has closed and was freed. */
static bool
flush_socket(struct websocket *socket)
{
	struct request *request = socket->request;

	if (wslay_event_send(socket->frames) == 0 &&
	    (wslay_event_want_read(socket->frames) ||
	    wslay_event_want_write(socket->frames)))
		return true;
	request->gone = NULL;
	free_socket(socket);
	response_end(request);
	return false;
}

static void
queue_text(struct websocket *socket, const char *text, size_t length)
{
	const struct wslay_event_msg message = { WSLAY_TEXT_FRAME,
		(const uint8_t *)text, length };

	(void)wslay_event_queue_msg(socket->frames, &message);
}

/* Queue a message, taking ownership of its data. */
static void
send_message(struct websocket *socket, const char *type, json_t *data)
{
	char when[UTC_BYTES];
	char *text = json_output_text(json_pack("{s:s, s:s, s:o}", "type", type,
	    "timestamp", utc_text(when, time(NULL)), "data", data));

	if (text != NULL)
		queue_text(socket, text, strlen(text));
	free(text);
}

static json_t *
topic_list(const struct websocket *socket)
{
	json_t *list = json_array();
	int i;

	for (i = 0; i < TOPICS; i++)
		if (socket == NULL || socket->wanted[i])
			json_array_append_new(list,
			    json_string(topic_name((enum topic)i)));
	return list;
}

/* Subscribe or unsubscribe. "topic" may be inside "data" or next to it. */
static void
subscribe(struct websocket *socket, const json_t *message, bool wanted)
{
	const json_t *data = json_object_get(message, "data");
	const char *name = json_get_string(json_is_object(data) ? data :
	    message, "topic");
	enum topic topic = 0;

	while (topic < TOPICS &&
	    (name == NULL || strcmp(topic_name(topic), name) != 0))
		topic++;
	if (topic == TOPICS) {
		send_message(socket, "error", json_pack("{s:s, s:o}", "message",
		    "unknown topic", "topics", topic_list(NULL)));
		return;
	}
	socket->wanted[topic] = wanted;
	socket->sent[topic] = 0;
	send_message(socket, wanted ? "subscribed" : "unsubscribed",
	    json_pack("{s:s, s:o}", "topic", name, "topics",
	    topic_list(socket)));
}

static void
handle_message(struct websocket *socket, const uint8_t *bytes, size_t length)
{
	json_t *message = json_loadb((const char *)bytes, length,
	    JSON_REJECT_DUPLICATES, NULL);
	const char *type = json_get_string(message, "type");

	if (type == NULL)
		send_message(socket, "error", json_pack("{s:s}", "message",
		    "a message must be an object with a type"));
	else if (strcmp(type, "ping") == 0)
		send_message(socket, "pong", json_object());
	else if (strcmp(type, "subscribe") == 0)
		subscribe(socket, message, true);
	else if (strcmp(type, "unsubscribe") == 0)
		subscribe(socket, message, false);
	else if (strcmp(type, "pong") != 0)
		send_message(socket, "error", json_pack("{s:s}", "message",
		    "unknown message type: "
		    "expected ping, subscribe or unsubscribe"));
	json_decref(message);
}

static void
on_message(wslay_event_context_ptr frames,
    const struct wslay_event_on_msg_recv_arg *message, void *context)
{
	(void)frames;
	if (message->opcode == WSLAY_TEXT_FRAME)
		handle_message(context, message->msg, message->msg_length);
}

static ssize_t
on_read(wslay_event_context_ptr frames, uint8_t *buffer, size_t capacity,
    int flags, void *context)
{
	struct websocket *socket = context;
	size_t count = socket->input_bytes < capacity ? socket->input_bytes :
	    capacity;

	(void)flags;
	if (count == 0) {
		wslay_event_set_error(frames, WSLAY_ERR_WOULDBLOCK);
		return -1;
	}
	memcpy(buffer, socket->input, count);
	socket->input += count;
	socket->input_bytes -= count;
	return (ssize_t)count;
}

static ssize_t
on_write(wslay_event_context_ptr frames, const uint8_t *bytes, size_t length,
    int flags, void *context)
{
	struct websocket *socket = context;
	int result = response_write(socket->request, (const char *)bytes,
	    length);

	(void)flags;
	if (result == -EAGAIN)
		socket->slow = true;
	else if (result != 0) {
		wslay_event_set_error(frames, WSLAY_ERR_CALLBACK_FAILURE);
		return -1;
	}
	return (ssize_t)length;
}

static const struct wslay_event_callbacks callbacks = {
	.recv_callback = on_read,
	.send_callback = on_write,
	.on_msg_recv_callback = on_message,
};

/* Send an update. A client that missed updates gets the full state instead. */
static void
send_update(struct websocket *socket, const struct feed_update *update)
{
	const struct json_writer *text;
	int i;

	for (i = 0; i < TOPICS && !socket->slow; i++) {
		if (!socket->wanted[i] || socket->sent[i] == update->number)
			continue;
		text = socket->sent[i] + 1 == update->number &&
		    socket->sent[i] != 0 ? &update->changed[i] :
		    &update->all[i];
		socket->sent[i] = update->number;
		if (text->length > 0 && !text->failed)
			queue_text(socket, text->bytes, text->length);
	}
}

static void
count_update(struct websocket *socket)
{
	static const struct wslay_event_msg ping = { WSLAY_PING, NULL, 0 };

	if (++socket->updates % PING_EVERY == 0)
		(void)wslay_event_queue_msg(socket->frames, &ping);
	if (socket->updates >= UPDATES_MAX)
		(void)wslay_event_queue_close(socket->frames,
		    WSLAY_CODE_POLICY_VIOLATION, NULL, 0);
}

/* Send any new update, or close the sockets if the worker is leaving. */
static void
on_wake(struct worker *worker)
{
	struct websocket *socket, *next;
	struct feed_update *update = LIST_EMPTY(&worker->websockets) ? NULL :
	    feed_acquire(worker->router->feed);

	for (socket = LIST_FIRST(&worker->websockets); socket != NULL;
	    socket = next) {
		next = LIST_NEXT(socket, of_worker);
		if (worker->left)
			(void)wslay_event_queue_close(socket->frames,
			    WSLAY_CODE_GOING_AWAY, NULL, 0);
		else if (update != NULL && update->number != worker->update)
			count_update(socket);
		if (update != NULL)
			send_update(socket, update);
		(void)flush_socket(socket);
	}
	if (update != NULL)
		worker->update = update->number;
	feed_release(update);
}

static void
on_data(struct request *request, const char *bytes, size_t length)
{
	struct websocket *socket = request->context;
	struct feed_update *update;

	socket->input = bytes;
	socket->input_bytes = length;
	if (wslay_event_recv(socket->frames) != 0)
		wslay_event_shutdown_read(socket->frames);
	socket->input_bytes = 0;
	update = feed_acquire(request->worker->router->feed);
	if (update != NULL)
		send_update(socket, update);
	feed_release(update);
	(void)flush_socket(socket);
}

static void
on_drained(struct request *request)
{
	struct websocket *socket = request->context;

	socket->slow = false;
	(void)flush_socket(socket);
}

static struct websocket *
new_socket(struct request *request)
{
	struct worker *worker = request->worker;
	struct websocket *socket = calloc(1, sizeof(*socket));

	if (socket == NULL || wslay_event_context_server_init(
	    &socket->frames, &callbacks, socket) != 0) {
		free(socket);
		return NULL;
	}
	wslay_event_config_set_max_recv_msg_length(socket->frames,
	    MESSAGE_BYTES_MAX);
	socket->request = request;
	LIST_INSERT_HEAD(&worker->websockets, socket, of_worker);
	atomic_fetch_add(&worker->router->feed->listeners, 1);
	return socket;
}

/* Compute the handshake response (RFC 6455, 4.2.2). */
static void
add_accept(struct request *request)
{
	static const char magic[] = "258EAFA5-E914-47DA-95CA-C5AB0DC85B11";
	unsigned char sum[EVP_MAX_MD_SIZE], text[64];
	unsigned int bytes = 0;
	char joined[128];

	str_setf(joined, sizeof(joined), "%s%s",
	    request_header(request, "sec-websocket-key"), magic);
	(void)EVP_Digest(joined, strlen(joined), sum, &bytes, EVP_sha1(), NULL);
	(void)EVP_EncodeBlock(text, sum, (int)bytes);
	response_add_header(request, "Sec-WebSocket-Accept", (char *)text);
}

/*
 * Handle the core's response to GET /api/v1/version.  Any viewer may
 * subscribe.
 */
static void
on_caller(struct request *request, int status, const char *body, size_t length)
{
	int role = core_caller(status, body, length, request->caller.name);
	struct websocket *socket;

	if (role < ROLE_VIEWER) {
		core_refuse_caller(request, status);
		return;
	}
	socket = new_socket(request);
	if (socket == NULL) {
		response_error(request, 503, "out of memory");
		return;
	}
	add_accept(request);
	request->context = socket;
	request->gone = on_gone;
	(void)response_upgrade(request, "websocket", on_data, on_drained);
	send_message(socket, "welcome", json_pack("{s:s, s:s, s:s, s:s, s:o}",
	    "node", request->worker->router->node, "version", DROVER_VERSION,
	    "account", request->caller.name, "role", role_name(role),
	    "topics", topic_list(NULL)));
	(void)flush_socket(socket);
}

/* Return the token in the query; browsers cannot set WebSocket headers. */
static const char *
token_in_query(const struct request *request)
{
	return str_has_prefix(request->head.query, "token=") ?
	    request->head.query + strlen("token=") : "";
}

static bool
is_upgrade(const struct request *request)
{
	return strcasecmp(request_header(request, "upgrade"),
	    "websocket") == 0 && strcmp(request_header(request,
	    "sec-websocket-version"), "13") == 0 &&
	    strlen(request_header(request, "sec-websocket-key")) == 24;
}

void
handle_websocket(struct request *request)
{
	char token[API_TOKEN_BYTES_MAX];

	core_token(request, token_in_query(request), token);
	if (!is_upgrade(request)) {
		response_add_header(request, "Sec-WebSocket-Version", "13");
		response_error(request, 400,
		    "expected a WebSocket upgrade with version 13");
	} else if (token[0] == '\0')
		response_error(request, 401, "a token is needed");
	else
		core_get(request, "/api/v1/version", token, on_caller);
}

const struct router_module websocket_module = {
	.name = "WebSocket",
	.init = feed_init,
	.worker_wake = on_wake,
};
