#include "cluster/transport.h"

#include <stdlib.h>
#include <string.h>

#include "cluster/transport_internal.h"

static struct server *
find_server(const struct transport *transport, const char *node)
{
	struct server *server;

	SLIST_FOREACH(server, &transport->servers, others)
		if (strcmp(server->name, node) == 0)
			break;
	return server;
}

static struct server *
get_server(struct transport *transport, const char *node)
{
	struct server *server = find_server(transport, node);

	if (server != NULL)
		return server;
	server = calloc(1, sizeof(*server));
	if (server == NULL)
		return NULL;
	strcpy(server->name, node);
	SLIST_INSERT_HEAD(&transport->servers, server, others);
	return server;
}

/* Open an outgoing stream to a linked node.  Returns 0 or a RAFT_ error. */
static int
open_out(struct transport *transport, const char *node, uv_stream_t **engine)
{
	struct server *server = get_server(transport, node);
	uint64_t numbers[2] = { transport->id, ++transport->numbers };
	unsigned char bytes[sizeof(numbers)];

	if (server == NULL)
		return RAFT_NOMEM;
	/* The engine has abandoned any previous stream. */
	if (server->out != NULL)
		channel_close(server->out);
	server->out = channel_open(transport, server, engine);
	if (server->out == NULL)
		return RAFT_NOMEM;
	server->out->number = transport->numbers;
	link_numbers_write(numbers, 2, bytes);
	/* If this fails, the first write will fail too. */
	(void)links_send(transport->links, node, LINK_LOG_OPEN, bytes,
	    sizeof(bytes));
	return 0;
}

static int
transport_init(struct raft_uv_transport *raft, raft_id id, const char *address)
{
	struct transport *transport = raft->impl;

	(void)address;
	transport->id = id;
	return 0;
}

static int
transport_listen(struct raft_uv_transport *raft, raft_uv_accept_cb accept)
{
	struct transport *transport = raft->impl;

	transport->accept = accept;
	return 0;
}

/* Fail at once if there is no link.  The engine retries shortly afterwards. */
static int
transport_connect(struct raft_uv_transport *raft,
    struct raft_uv_connect *request, raft_id id, const char *address,
    raft_uv_connect_cb done)
{
	struct transport *transport = raft->impl;
	const struct transport_options *options = &transport->options;
	uv_stream_t *engine;
	int error;

	(void)id;
	if (!links_is_up(transport->links, address) ||
	    (options->reaches != NULL &&
	    !options->reaches(options->context, address)))
		return RAFT_NOCONNECTION;
	error = open_out(transport, address, &engine);
	if (error == 0)
		done(request, engine, 0);
	return error;
}

static void
transport_close(struct raft_uv_transport *raft, raft_uv_transport_close_cb done)
{
	struct transport *transport = raft->impl;
	struct server *server;

	transport->accept = NULL;
	while ((server = SLIST_FIRST(&transport->servers)) != NULL) {
		SLIST_REMOVE_HEAD(&transport->servers, others);
		if (server->in != NULL)
			channel_break(server->in);
		if (server->out != NULL)
			channel_break(server->out);
		free(server);
	}
	transport->closed = done;
	if (transport->channels == 0)
		done(raft);
}

static void
on_down(void *context, const char *node)
{
	struct transport *transport = context;
	struct server *server = find_server(transport, node);

	if (server == NULL)
		return;
	/* Reconnect quickly, before a live leader is deposed by a timeout. */
	if (server->in != NULL || server->out != NULL)
		links_hurry(transport->links, node);
	if (server->in != NULL)
		channel_close(server->in);
	if (server->out != NULL)
		channel_close(server->out);
}

static void
handle_open(struct transport *transport, const char *node,
    const struct link_frame *frame)
{
	struct transport_options *options = &transport->options;
	uv_stream_t *engine = NULL;
	struct server *server;
	uint64_t numbers[2];

	if (link_numbers_read(frame, numbers, 2) != 0)
		return;
	server = transport->accept != NULL && (options->speaks == NULL ||
	    options->speaks(options->context, node, numbers[0])) ?
	    get_server(transport, node) : NULL;
	if (server != NULL && server->in != NULL)
		channel_close(server->in);
	if (server != NULL)
		server->in = channel_open(transport, server, &engine);
	if (engine == NULL) {
		(void)links_send(transport->links, node, LINK_LOG_BREAK,
		    frame->payload + sizeof(uint64_t), sizeof(uint64_t));
		return;
	}
	server->in->number = numbers[1];
	transport->accept(&transport->raft, numbers[0], node, engine);
}

static void
on_frame(void *context, const char *node, const struct link_frame *frame)
{
	struct transport *transport = context;
	struct server *server = find_server(transport, node);
	uint64_t number;

	if (frame->type == LINK_LOG_OPEN)
		handle_open(transport, node, frame);
	else if (server == NULL)
		return;
	else if (frame->type == LINK_LOG_BYTES && server->in != NULL)
		channel_write(server->in, frame);
	else if (frame->type == LINK_LOG_CLOSE && server->in != NULL)
		channel_close(server->in);
	else if (frame->type == LINK_LOG_BREAK && server->out != NULL &&
	    link_numbers_read(frame, &number, 1) == 0 &&
	    number == server->out->number)
		channel_close(server->out);
}

static void
on_sent(void *context, const char *node)
{
	struct transport *transport = context;
	struct server *server = find_server(transport, node);

	if (server != NULL && server->out != NULL)
		channel_sent(server->out);
}

struct raft_uv_transport *
transport_new(struct links *links, const struct transport_options *options)
{
	struct transport *transport = calloc(1, sizeof(*transport));
	struct links_carrier carrier = { .context = transport, .down = on_down,
		.came = on_frame, .sent = on_sent };

	if (transport == NULL)
		return NULL;
	transport->links = links;
	if (options != NULL)
		transport->options = *options;
	SLIST_INIT(&transport->servers);
	transport->raft = (struct raft_uv_transport) {
		.version = 1,
		.impl = transport,
		.init = transport_init,
		.listen = transport_listen,
		.connect = transport_connect,
		.close = transport_close,
	};
	links->carrier = carrier;
	return &transport->raft;
}

void
transport_free(struct raft_uv_transport *raft)
{
	struct transport *transport = raft->impl;

	transport->links->carrier = (struct links_carrier) { 0 };
	free(transport);
}
