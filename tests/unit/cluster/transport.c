/* Check the Raft transport over links.  The test takes the place of C-Raft. */
#include <stdlib.h>
#include <string.h>

#include <raft.h>
#include <raft/uv.h>

#include "cluster/links_internal.h"
#include "raft/transport.h"
#include "tests/unit/cluster/ends.h"
#include "tests/unit/collect/loop_await.h"
#include "tests/unit/loop_clock.h"
#include "tests/unit/suite.h"

#define CHUNK_BYTES	100000

/* One side's end of an outgoing or incoming stream. */
struct held {
	uv_stream_t	*stream;	/* NULL if not open */
	uint64_t	 bytes;		/* received and verified */
};

struct side {
	struct end		 end;
	struct raft_uv_transport *transport;
	struct raft_uv_connect	 request;
	struct held		 out;
	struct held		 in;
	uint64_t		 from;		/* server that opened "in" */
	bool			 closed;
	bool			 mute;		/* reject the peer's streams */
};

static uv_loop_t loop;
static char cluster[SCRATCH_BYTES];
static struct side a, b;
static char scratch[CHUNK_BYTES];

static void
on_freed(uv_handle_t *handle)
{
	raft_free(handle);
}

static void
drop(struct held *held)
{
	if (held->stream != NULL)
		uv_close((uv_handle_t *)held->stream, on_freed);
	held->stream = NULL;
}

static void
on_allocate(uv_handle_t *handle, size_t suggested, uv_buf_t *buffer)
{
	(void)handle;
	(void)suggested;
	*buffer = uv_buf_init(scratch, sizeof(scratch));
}

static char
byte_at(uint64_t position)
{
	return (char)(position * UINT64_C(0x9e3779b97f4a7c15) >> 56);
}

static void
on_read(uv_stream_t *stream, ssize_t count, const uv_buf_t *buffer)
{
	struct held *held = stream->data;
	ssize_t i;

	for (i = 0; i < count; i++, held->bytes++)
		if (buffer->base[i] != byte_at(held->bytes))
			CU_FAIL_FATAL("bytes were lost");
	if (count < 0)
		drop(held);
}

static void
hold(struct held *held, uv_stream_t *stream)
{
	*held = (struct held) { .stream = stream };
	stream->data = held;
	CU_ASSERT_EQUAL(uv_read_start(stream, on_allocate, on_read), 0);
}

static void
on_accepted(struct raft_uv_transport *transport, raft_id id,
    const char *address, uv_stream_t *stream)
{
	struct side *side = transport->data;

	CU_ASSERT_STRING_EQUAL(address, side == &a ? "b" : "a");
	side->from = id;
	drop(&side->in);
	hold(&side->in, stream);
}

static void
on_connected(struct raft_uv_connect *request, uv_stream_t *stream,
    int status)
{
	struct side *side = request->data;

	CU_ASSERT_EQUAL(status, 0);
	hold(&side->out, stream);
}

static bool
speaks(void *context, const char *node, uint64_t server)
{
	const struct side *side = context;

	CU_ASSERT_STRING_EQUAL(node, side == &a ? "b" : "a");
	return !side->mute && server == (side == &a ? 2 : 1);
}

static void
side_open(struct side *side, const char *name, uint64_t id)
{
	struct transport_options options = { .context = side,
		.speaks = speaks };

	memset(side, 0, sizeof(*side));
	/* Allow enough time for a heavily loaded machine. */
	side->end.heartbeat_ms = 1000;
	side->end.greeting_ms = 1000;
	end_open(&side->end, &loop, cluster, name);
	side->transport = transport_new(side->end.links, &options);
	CU_ASSERT_PTR_NOT_NULL_FATAL(side->transport);
	CU_ASSERT_EQUAL(side->transport->init(side->transport, id, name), 0);
	side->transport->data = side;
	CU_ASSERT_EQUAL(side->transport->listen(side->transport,
	    on_accepted), 0);
}

static void
on_closed(struct raft_uv_transport *transport)
{
	((struct side *)transport->data)->closed = true;
}

static void
side_close(struct side *side)
{
	drop(&side->in);
	drop(&side->out);
	side->transport->close(side->transport, on_closed);
	AWAIT(&loop, side->closed);
	transport_free(side->transport);
	end_close(&side->end);
}

static void
open_both(void)
{
	uv_loop_init(&loop);
	ends_cluster(cluster);
	side_open(&a, "a", 1);
	side_open(&b, "b", 2);
	end_listen(&a.end);
	end_want(&b.end, &a.end);
}

static void
close_both(void)
{
	side_close(&a);
	side_close(&b);
	scratch_remove(cluster);
	ends_over(&loop);
}

static int
ask(struct side *side, const char *node)
{
	if (side->out.stream != NULL)
		return 0;
	side->request.data = side;
	return side->transport->connect(side->transport, &side->request, 0,
	    node, on_connected);
}

/* Open a stream in each direction as soon as the link is up. */
static void
connect_both(void)
{
	AWAIT(&loop, ask(&a, "b") == 0);
	AWAIT(&loop, ask(&b, "a") == 0);
	CU_ASSERT_PTR_NOT_NULL_FATAL(a.out.stream);
	CU_ASSERT_PTR_NOT_NULL_FATAL(b.out.stream);
	AWAIT(&loop, a.in.stream != NULL && b.in.stream != NULL);
	CU_ASSERT_EQUAL(a.from, 2);
	CU_ASSERT_EQUAL(b.from, 1);
}

struct sending {
	uv_write_t	write;
	char		bytes[CHUNK_BYTES];
};

static void
on_written(uv_write_t *write, int status)
{
	(void)status;
	free(write);
}

/* Queue a byte pattern all at once, as C-Raft does with a snapshot. */
static void
send_all(struct held *held, size_t chunks)
{
	struct sending *sending;
	uint64_t position = 0;
	uv_buf_t buffer;
	size_t i;

	for (; chunks > 0; chunks--) {
		sending = malloc(sizeof(*sending));
		CU_ASSERT_PTR_NOT_NULL_FATAL(sending);
		for (i = 0; i < CHUNK_BYTES; i++)
			sending->bytes[i] = byte_at(position++);
		buffer = uv_buf_init(sending->bytes, CHUNK_BYTES);
		CU_ASSERT_EQUAL(uv_write(&sending->write, held->stream,
		    &buffer, 1, on_written), 0);
	}
}

static void
long_stream_queues_little_data(void)
{
	const size_t chunks = 200;
	size_t waiting, most = 0;

	open_both();
	connect_both();
	send_all(&a.out, chunks);
	send_all(&b.out, 1);
	while (b.in.bytes < chunks * CHUNK_BYTES) {
		uv_run(&loop, UV_RUN_ONCE);
		waiting = links_waiting(a.end.links, "b");
		most = waiting > most ? waiting : most;
	}
	CU_ASSERT_TRUE(most > 0 && most <= 256 << 10);
	AWAIT(&loop, a.in.bytes == CHUNK_BYTES);
	CU_ASSERT_EQUAL(a.end.downs + b.end.downs, 0);
	close_both();
}

static void
stream_continues_over_new_link(void)
{
	const size_t chunks = 100;
	struct link_peer *peer;
	uint64_t id;

	open_both();
	connect_both();
	peer = peer_find(a.end.links, "b");
	AWAIT(&loop, !link_is_young(peer->link));
	id = peer->link->id;
	/* Simulate a busy reader, so that every buffer on the path fills up. */
	uv_read_stop(b.in.stream);
	send_all(&a.out, chunks);
	send_all(&b.out, chunks);
	/*
	 * Generating the data took time; start the greeting timeout from now.
	 */
	uv_update_time(&loop);
	dialer_renew(peer_find(b.end.links, "a"));
	AWAIT(&loop, peer->link->id != id);
	CU_ASSERT_EQUAL(b.in.bytes, 0);
	uv_read_start(b.in.stream, on_allocate, on_read);
	AWAIT(&loop, b.in.bytes == chunks * CHUNK_BYTES &&
	    a.in.bytes == chunks * CHUNK_BYTES);
	CU_ASSERT_EQUAL(a.end.downs + b.end.downs, 0);
	close_both();
}

static void
closing_stream_closes_other_end(void)
{
	open_both();
	connect_both();
	/* Close from the opening side, the accepting side, then the link. */
	drop(&a.out);
	AWAIT(&loop, b.in.stream == NULL);
	CU_ASSERT_PTR_NOT_NULL(a.in.stream);
	drop(&a.in);
	AWAIT(&loop, b.out.stream == NULL);
	connect_both();
	links_drop(a.end.links, "b", "cut");
	AWAIT(&loop, a.in.stream == NULL && a.out.stream == NULL &&
	    b.in.stream == NULL && b.out.stream == NULL);
	connect_both();
	close_both();
}

static void
peer_without_raft_server_gets_no_stream(void)
{
	open_both();
	a.mute = true;
	AWAIT(&loop, ask(&b, "a") == 0);
	AWAIT(&loop, b.out.stream == NULL);
	CU_ASSERT_EQUAL(a.from, 0);
	close_both();
}

static void
a_node_without_a_link_has_no_stream(void)
{
	open_both();
	CU_ASSERT_EQUAL(ask(&a, "c"), RAFT_NOCONNECTION);
	connect_both();
	links_unwant(b.end.links, "a");
	links_drop(b.end.links, "a", "cut");
	AWAIT(&loop, ask(&a, "b") == RAFT_NOCONNECTION);
	close_both();
}

static const struct suite_test tests[] = {
	{ "a long stream queues little data", long_stream_queues_little_data },
	{ "a stream continues over a new link",
	    stream_continues_over_new_link },
	{ "closing a stream closes the other end",
	    closing_stream_closes_other_end },
	{ "a peer without a Raft server gets no stream",
	    peer_without_raft_server_gets_no_stream },
	{ "a node without a link has no stream",
	    a_node_without_a_link_has_no_stream },
};

SUITE_MAIN("transport", tests)
