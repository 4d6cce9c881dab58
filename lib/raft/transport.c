#include "raft/transport.h"

#include <errno.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>
#include <stdlib.h>
#include <string.h>
#include <sys/queue.h>

#include <raft.h>
#include <raft/uv.h>

#include "cluster/links_internal.h"
#include "lib/str.h"

#define CHANNEL_READ_BYTES	((size_t)64 << 10)

/* Our end of a socket pair whose other end belongs to the engine. */
struct channel {
	uv_pipe_t		 pipe;
	struct transport	*transport;
	struct server		*server;	/* NULL while closing */
	uint64_t		 number;
	bool			 stopped;	/* paused by flow control */
};

/* Another node with which we have streams. */
struct server {
	SLIST_ENTRY(server)	 others;
	char			 name[IDENTITY_NAME_BYTES];
	struct channel		*out; /* stream written by our engine */
	struct channel		*in; /* stream written by the peer's engine */
};

struct transport {
	struct raft_uv_transport raft;		/* must be first */
	struct links		*links;
	struct transport_options options;
	uint64_t		 id;		/* our server ID */
	uint64_t		 numbers;	/* last stream ID used */
	raft_uv_accept_cb	 accept;	/* NULL if not listening */
	raft_uv_transport_close_cb closed;
	SLIST_HEAD(, server)	 servers;
	unsigned int		 channels;	/* not yet freed */
	char			 read[CHANNEL_READ_BYTES];
};

/* Our ends of the socket pairs that carry the engine's streams. */

/* Stop reading from the engine when this much is queued on the link. */
#define LINK_BYTES	((size_t)128 << 10)
/* Stop reading from the link when this much is queued for the engine. */
#define ENGINE_BYTES	((size_t)1 << 20)

/* Data that the engine could not accept immediately. */
struct rest {
	uv_write_t	write;
	char		bytes[];
};

static void
on_channel_closed(uv_handle_t *handle)
{
	struct channel *channel = handle->data;
	struct transport *transport = channel->transport;

	free(channel);
	if (--transport->channels == 0 && transport->closed != NULL)
		transport->closed(&transport->raft);
}

/* Close a channel.  Our engine sees the end of the stream. */
static void
channel_close(struct channel *channel)
{
	struct server *server = channel->server;

	if (server->in == channel) {
		server->in = NULL;
		if (channel->stopped)
			links_hold(channel->transport->links, server->name,
			    false);
	} else {
		server->out = NULL;
	}
	channel->server = NULL;
	uv_close((uv_handle_t *)&channel->pipe, on_channel_closed);
}

/* Close a channel, and also end the stream on the other node. */
static void
channel_break(struct channel *channel)
{
	struct links *links = channel->transport->links;
	const char *node = channel->server->name;
	unsigned char number[sizeof(uint64_t)];

	if (channel->server->in == channel) {
		link_numbers_write(&channel->number, 1, number);
		(void)links_send(links, node, LINK_LOG_BREAK, number,
		    sizeof(number));
	} else {
		(void)links_send(links, node, LINK_LOG_CLOSE, NULL, 0);
	}
	channel_close(channel);
}

static void
on_allocate(uv_handle_t *handle, size_t suggested, uv_buf_t *buffer)
{
	struct channel *channel = handle->data;

	(void)suggested;
	*buffer = uv_buf_init(channel->transport->read, CHANNEL_READ_BYTES);
}

/* Forward the engine's output, or handle the end of either kind of stream. */
static void
on_read(uv_stream_t *stream, ssize_t count, const uv_buf_t *buffer)
{
	struct channel *channel = stream->data;
	struct links *links = channel->transport->links;
	const char *node = channel->server->name;

	if (count == 0)
		return;
	if (count < 0 || channel->server->out != channel ||
	    links_send(links, node, LINK_LOG_BYTES, buffer->base,
	    (size_t)count) != 0) {
		channel_break(channel);
		return;
	}
	if (links_waiting(links, node) <= LINK_BYTES)
		return;
	channel->stopped = true;
	uv_read_stop(stream);
	links_await(links, node);
}

/*
 * Open a channel.  Returns NULL if out of memory or file descriptors.  The
 * engine frees its end of the socket pair, so that end must be allocated with
 * raft_malloc().
 */
static struct channel *
channel_open(struct transport *transport, struct server *server,
    uv_stream_t **engine)
{
	struct channel *channel = calloc(1, sizeof(*channel));
	uv_pipe_t *other = raft_malloc(sizeof(*other));
	uv_loop_t *loop = transport->links->common.loop;
	uv_os_sock_t ends[2];

	if (channel == NULL || other == NULL || socketpair(AF_UNIX,
	    SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0, ends) != 0) {
		free(channel);
		raft_free(other);
		return NULL;
	}
	uv_pipe_init(loop, other, 0);
	uv_pipe_init(loop, &channel->pipe, 0);
	uv_pipe_open(other, ends[0]);
	uv_pipe_open(&channel->pipe, ends[1]);
	channel->pipe.data = channel;
	channel->transport = transport;
	channel->server = server;
	transport->channels++;
	uv_read_start((uv_stream_t *)&channel->pipe, on_allocate, on_read);
	*engine = (uv_stream_t *)other;
	return channel;
}

static void
on_written(uv_write_t *write, int status)
{
	struct channel *channel = write->handle->data;

	(void)status;
	free(write);
	if (channel->server == NULL || !channel->stopped ||
	    channel->pipe.write_queue_size > ENGINE_BYTES / 2)
		return;
	channel->stopped = false;
	links_hold(channel->transport->links, channel->server->name, false);
}

/* Write to the engine, queuing whatever it does not accept at once. */
static int
write_in(struct channel *channel, const char *bytes, size_t length)
{
	uv_stream_t *stream = (uv_stream_t *)&channel->pipe;
	uv_buf_t buffer = uv_buf_init((char *)bytes, (unsigned int)length);
	int done = uv_try_write(stream, &buffer, 1);
	struct rest *rest;

	if (done < 0 && done != UV_EAGAIN)
		return done;
	if (done > 0)
		length -= (size_t)done;
	if (length == 0)
		return 0;
	rest = malloc(sizeof(*rest) + length);
	if (rest == NULL)
		return -ENOMEM;
	memcpy(rest->bytes, bytes + (done > 0 ? done : 0), length);
	buffer = uv_buf_init(rest->bytes, (unsigned int)length);
	done = uv_write(&rest->write, stream, &buffer, 1, on_written);
	if (done != 0)
		free(rest);
	return done;
}

/* Pass received data to the engine. */
static void
channel_write(struct channel *channel, const struct link_frame *frame)
{
	if (write_in(channel, (const char *)frame->payload,
	    frame->length) != 0) {
		channel_break(channel);
	} else if (!channel->stopped &&
	    channel->pipe.write_queue_size > ENGINE_BYTES) {
		channel->stopped = true;
		links_hold(channel->transport->links, channel->server->name,
		    true);
	}
}

/* Resume reading from the engine if the link's queue has drained enough. */
static void
channel_sent(struct channel *channel)
{
	struct links *links = channel->transport->links;

	if (!channel->stopped)
		return;
	if (links_waiting(links, channel->server->name) > LINK_BYTES / 2) {
		links_await(links, channel->server->name);
		return;
	}
	channel->stopped = false;
	uv_read_start((uv_stream_t *)&channel->pipe, on_allocate, on_read);
}

/* The transport's callbacks for the engine and for the links. */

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
	if (server == NULL ||
	    str_copy(server->name, sizeof(server->name), node) != 0) {
		free(server);
		return NULL;
	}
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
transport_init(struct raft_uv_transport *base, raft_id id, const char *address)
{
	struct transport *transport = base->impl;

	(void)address;
	transport->id = id;
	return 0;
}

static int
transport_listen(struct raft_uv_transport *base, raft_uv_accept_cb accept)
{
	struct transport *transport = base->impl;

	transport->accept = accept;
	return 0;
}

/* Fail at once if there is no link.  The engine retries shortly afterwards. */
static int
transport_connect(struct raft_uv_transport *base,
    struct raft_uv_connect *request, raft_id id, const char *address,
    raft_uv_connect_cb done)
{
	struct transport *transport = base->impl;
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
transport_close(struct raft_uv_transport *base, raft_uv_transport_close_cb done)
{
	struct transport *transport = base->impl;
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
		done(base);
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
		.received = on_frame, .sent = on_sent };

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
transport_free(struct raft_uv_transport *base)
{
	struct transport *transport = base->impl;

	transport->links->carrier = (struct links_carrier) { 0 };
	free(transport);
}

static int
init_nothing(struct raft_uv_transport *transport, raft_id id,
    const char *address)
{
	(void)transport;
	(void)id;
	(void)address;
	return 0;
}

static int
listen_nowhere(struct raft_uv_transport *transport, raft_uv_accept_cb accept)
{
	(void)transport;
	(void)accept;
	return 0;
}

static int
connect_nobody(struct raft_uv_transport *transport,
    struct raft_uv_connect *request, raft_id id, const char *address,
    raft_uv_connect_cb done)
{
	(void)transport;
	(void)request;
	(void)id;
	(void)address;
	(void)done;
	return RAFT_NOCONNECTION;
}

static void
close_now(struct raft_uv_transport *transport, raft_uv_transport_close_cb done)
{
	done(transport);
}

void
null_transport_init(struct raft_uv_transport *transport)
{
	*transport = (struct raft_uv_transport) {
		.version = 1,
		.init = init_nothing,
		.listen = listen_nowhere,
		.connect = connect_nobody,
		.close = close_now,
	};
}
