/* A Raft transport over socket pairs, for tests. */
#include "tests/unit/cluster/cable.h"

#include <sys/socket.h>

#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#define STREAMS	256

/*
 * A duplicate of a connection's descriptor, kept so that we can shut it down.
 */
struct stream {
	const struct cable	*from;
	const struct cable	*to;
	int			 descriptor;
};

static uv_loop_t *loop;
static struct cable *cables[CABLES];
static size_t cable_count;
static struct stream streams[STREAMS];
static size_t stream_count;
static bool cuts[CABLES][CABLES];

static size_t
number_of(const struct cable *cable)
{
	size_t i;

	for (i = 0; i < cable_count; i++)
		if (cables[i] == cable)
			return i;
	abort();
}

static struct cable *
find(const char *address)
{
	size_t i;

	for (i = 0; i < cable_count; i++)
		if (strcmp(cables[i]->address, address) == 0)
			return cables[i];
	return NULL;
}

static void
forget_stream(size_t i)
{
	close(streams[i].descriptor);
	streams[i] = streams[--stream_count];
}

static uv_stream_t *
open_end(int descriptor)
{
	uv_pipe_t *end = raft_malloc(sizeof(*end));

	if (end == NULL || uv_pipe_init(loop, end, 0) != 0 ||
	    uv_pipe_open(end, descriptor) != 0)
		abort();
	return (uv_stream_t *)end;
}

static int
init(struct raft_uv_transport *transport, raft_id id, const char *address)
{
	struct cable *cable = transport->impl;

	(void)address;
	cable->id = id;
	return 0;
}

static int
listen_here(struct raft_uv_transport *transport, raft_uv_accept_cb accept)
{
	struct cable *cable = transport->impl;

	cable->accept = accept;
	return 0;
}

static int
connect_there(struct raft_uv_transport *transport,
    struct raft_uv_connect *request, raft_id id, const char *address,
    raft_uv_connect_cb done)
{
	const struct cable *from = transport->impl;
	struct cable *to = find(address);
	int ends[2];

	if (to == NULL || to->accept == NULL || to->id != id ||
	    cuts[number_of(from)][number_of(to)])
		return RAFT_NOCONNECTION;
	if (stream_count == STREAMS)
		forget_stream(0);
	if (socketpair(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC | SOCK_NONBLOCK,
	    0, ends) != 0)
		abort();
	streams[stream_count++] = (struct stream) { from, to, dup(ends[0]) };
	to->accept(&to->transport, from->id, from->address,
	    open_end(ends[1]));
	done(request, open_end(ends[0]), 0);
	return 0;
}

static void
close_now(struct raft_uv_transport *transport,
    raft_uv_transport_close_cb done)
{
	struct cable *cable = transport->impl;

	cable->accept = NULL;
	done(transport);
}

void
cable_make(struct cable *cable, const char *address)
{
	*cable = (struct cable) {
		.address = address,
		.transport = { .version = 1, .impl = cable, .init = init,
			.listen = listen_here, .connect = connect_there,
			.close = close_now },
	};
	if (cable_count == CABLES)
		abort();
	cables[cable_count++] = cable;
}

static void
cut_streams(const struct cable *one, const struct cable *other)
{
	size_t i;

	for (i = stream_count; i-- > 0;) {
		if (!(streams[i].from == one && streams[i].to == other) &&
		    !(streams[i].from == other && streams[i].to == one))
			continue;
		shutdown(streams[i].descriptor, SHUT_RDWR);
		forget_stream(i);
	}
}

void
cable_cut(const struct cable *one, const struct cable *other)
{
	size_t i = number_of(one), j = number_of(other);

	cuts[i][j] = cuts[j][i] = true;
	cut_streams(one, other);
}

void
cables_mend(void)
{
	memset(cuts, 0, sizeof(cuts));
}

void
cable_unplug(const struct cable *cable)
{
	size_t i;

	for (i = 0; i < cable_count; i++)
		cut_streams(cable, cables[i]);
}

void
cables_begin(uv_loop_t *on)
{
	loop = on;
	cable_count = 0;
	cables_mend();
}

void
cables_end(void)
{
	while (stream_count > 0)
		forget_stream(0);
	cable_count = 0;
}
