/* Our ends of the socket pairs that carry the engine's streams. */
#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "cluster/transport_internal.h"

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

void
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

void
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
 * The engine frees its end of the socket pair, so that end must be allocated
 * with raft_malloc().
 */
struct channel *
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

void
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

void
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
