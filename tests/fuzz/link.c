/*
 * Fuzz the protocol of links: greetings, the selection and replacement of a
 * link, heartbeats, joins, and the streams of the Raft transport.  This node is
 * "m", and its peers are "a" and "z".  The fuzzer takes the place of TCP and
 * TLS.  Each step is a letter followed by its arguments, of one byte each:
 *
 *	c	a connection is ready: peer, with 2 for a joining node, plus 4
 *		if this node has dialed
 *	f	a frame arrives: link, type, length, and then the payload
 *	r	raw bytes arrive: link, length, and then the bytes
 *	e	the peer closes a connection: link
 *	o	a link becomes old enough to be replaced: link
 *	h	a heartbeat interval passes: link
 *	s	the engine opens a Raft stream: peer
 */
#include <netinet/in.h>
#include <stdlib.h>

#include <openssl/ssl.h>
#include <raft.h>
#include <raft/uv.h>

#include "cluster/links_internal.h"
#include "lib/str.h"
#include "lib/util.h"
#include "raft/transport.h"
#include "tests/fuzz/support.h"
#include "tls/authority.h"

#define LINKS_MAX	8
#define PEER_SERVER	7

enum { PEER_A, PEER_Z, PEER_JOINER, PEER_DIALED = 4 };

static const char *const names[] = { "a", "z" };
static uv_loop_t loop;
static struct links *links;
static struct raft_uv_transport *transport;
static unsigned int connecting;
static bool is_up[ARRAY_SIZE(names)];
/* The engine's ends of the latest incoming and outgoing streams. */
static uv_stream_t *incoming, *outgoing;

int	__wrap_authority_node(const char *, struct tls_peer *, char *);
SSL_CTX	*__wrap_tls_link_context(const char *, char *);
bool	__wrap_tls_is_joining(const struct tls *);
int	__wrap_tls_peer(const struct tls *, struct tls_peer *);
int	__wrap_stream_watch(struct stream *, size_t);
int	__wrap_uv_tcp_connect(uv_connect_t *, uv_tcp_t *,
	    const struct sockaddr *, uv_connect_cb);

int
__wrap_authority_node(const char *directory, struct tls_peer *node,
    char *detail)
{
	(void)directory;
	detail[0] = '\0';
	*node = (struct tls_peer){ .identity.node = "m" };
	return 0;
}

SSL_CTX *
__wrap_tls_link_context(const char *directory, char *detail)
{
	static SSL_CTX *context;

	(void)directory;
	detail[0] = '\0';
	if (context == NULL)
		context = SSL_CTX_new(TLS_method());
	REQUIRE(context != NULL && SSL_CTX_up_ref(context) == 1);
	return context;
}

bool
__wrap_tls_is_joining(const struct tls *tls)
{
	(void)tls;
	return (connecting & PEER_JOINER) != 0;
}

int
__wrap_tls_peer(const struct tls *tls, struct tls_peer *peer)
{
	(void)tls;
	str_clip(peer->identity.node, sizeof(peer->identity.node),
	    names[connecting & PEER_Z]);
	return 0;
}

int
__wrap_stream_watch(struct stream *stream, size_t capacity)
{
	(void)stream;
	(void)capacity;
	return 0;
}

int
__wrap_uv_tcp_connect(uv_connect_t *request, uv_tcp_t *tcp,
    const struct sockaddr *address, uv_connect_cb done)
{
	(void)request;
	(void)tcp;
	(void)address;
	(void)done;
	return 0;
}

static bool *
find_state(const char *node)
{
	REQUIRE(strcmp(node, "a") == 0 || strcmp(node, "z") == 0);
	return &is_up[node[0] == 'z'];
}

static bool
admit_node(void *context, const struct identity *identity,
    char detail[LINKS_DETAIL_BYTES], struct link_reason *reason)
{
	(void)reason;
	(void)context;
	(void)identity;
	detail[0] = '\0';
	return true;
}

static enum link_screening
screen_claim(void *context, struct link_claim *claim)
{
	(void)context;
	claim->code = 1;
	return claim->hello[0] == '!' ? LINK_SCREEN_REFUSE :
	    claim->hello[0] == '?' ? LINK_SCREEN_WAIT : LINK_SCREEN_ACCEPT;
}

static void
note_up(void *context, const char *node, uint64_t server, const char *hello)
{
	(void)context;
	(void)server;
	REQUIRE(!*find_state(node) && hello[0] != '!');
	*find_state(node) = true;
}

static void
note_down(void *context, const char *node, const char *why,
    const struct link_reason *reason)
{
	REQUIRE(fuzz_is_line(reason->recoveries));
	(void)context;
	REQUIRE(*find_state(node) && fuzz_is_line(why));
	*find_state(node) = false;
}

static void
note_heard(void *context, const char *node)
{
	(void)context;
	REQUIRE(*find_state(node));
}

static void
note_frame(void *context, const char *node, uint16_t type, const void *bytes,
    size_t length)
{
	(void)context;
	REQUIRE(*find_state(node) && type >= LINK_FREE);
	(void)links_offer(links, node, type, bytes, length);
}

static void
note_failure(void *context, const char *peer, const char *why)
{
	(void)context;
	(void)peer;
	REQUIRE(fuzz_is_line(why));
}

static void
note_failed_dial(void *context, const char *node, const char *why,
    const struct link_reason *reason)
{
	REQUIRE(fuzz_is_line(reason->recoveries));
	note_failure(context, node, why);
}

static void
answer_join(void *context, uint64_t joiner, const char *address,
    const char *json)
{
	(void)context;
	(void)address;
	/* Leave some requests pending, so that a second one can follow. */
	if (json[0] == '{')
		REQUIRE(links_joined(links, joiner, json) == 0);
}

static bool
may_speak(void *context, const char *node, uint64_t server)
{
	(void)context;
	(void)node;
	return server == PEER_SERVER;
}

static void
free_stream(uv_handle_t *handle)
{
	raft_free(handle);
}

static void
replace_stream(uv_stream_t **slot, uv_stream_t *stream)
{
	if (*slot != NULL)
		uv_close((uv_handle_t *)*slot, free_stream);
	*slot = stream;
}

static void
accept_stream(struct raft_uv_transport *base, raft_id id, const char *node,
    uv_stream_t *stream)
{
	(void)base;
	REQUIRE(id == PEER_SERVER && *find_state(node));
	replace_stream(&incoming, stream);
}

static void
keep_stream(struct raft_uv_connect *request, uv_stream_t *stream, int status)
{
	(void)request;
	REQUIRE(status == 0);
	replace_stream(&outgoing, stream);
}

static void
ignore_close(struct raft_uv_transport *base)
{
	(void)base;
}

/* No timer may expire during an input, because that would not be repeatable. */
static void
start_node(void)
{
	const struct links_options options = { .loop = &loop, .directory = "",
		.heartbeat_ms = HOUR_MS, .greeting_ms = HOUR_MS,
		.events = { .admit = admit_node, .screen = screen_claim,
		    .up = note_up, .down = note_down, .heard = note_heard,
		    .received = note_frame, .joining = answer_join,
		    .refused = note_failure, .failed = note_failed_dial } };
	char detail[LINKS_DETAIL_BYTES];

	memset(is_up, 0, sizeof(is_up));
	REQUIRE(uv_loop_init(&loop) == 0);
	REQUIRE(links_start(&links, &options, detail) == 0);
	transport = transport_new(links,
	    &(struct transport_options){ .speaks = may_speak });
	REQUIRE(transport != NULL && transport->init(transport, 1, "m") == 0 &&
	    transport->listen(transport, accept_stream) == 0);
}

static void
stop_node(void)
{
	replace_stream(&incoming, NULL);
	replace_stream(&outgoing, NULL);
	transport->close(transport, ignore_close);
	(void)uv_run(&loop, UV_RUN_NOWAIT);
	transport_free(transport);
	links_stop(links);
	(void)uv_run(&loop, UV_RUN_DEFAULT);
	REQUIRE(uv_loop_close(&loop) == 0);
}

/* Return the open link at this position, or NULL. */
static struct link *
find_link(unsigned int position)
{
	struct link *link;

	TAILQ_FOREACH(link, &links->all, of_all)
		if (position-- == 0)
			break;
	return link;
}

static void
connect_peer(unsigned int peer)
{
	const struct sockaddr_storage address = { .ss_family = AF_INET };
	struct link *link;

	if (find_link(LINKS_MAX - 1) != NULL)
		return;
	link = link_dial(&links->common, &address);
	REQUIRE(link != NULL);
	link->dialed = (peer & (PEER_DIALED | PEER_JOINER)) == PEER_DIALED;
	link->id = link->dialed;
	links_add(links, link, NULL);
	connecting = peer;
	link->stream.events->ready(&link->stream);
}

/* A connection delivers nothing during its handshake or while it is paused. */
static bool
is_readable(const struct link *link)
{
	return link != NULL && !link->held && (link->state == LINK_JOINER ||
	    link->peer.identity.node[0] != '\0');
}

static void
deliver_bytes(struct link *link, struct fuzz_input bytes)
{
	char *copy = fuzz_text(bytes);

	if (is_readable(link) && bytes.size > 0)
		link->stream.events->received(&link->stream, copy, bytes.size);
	free(copy);
}

static void
deliver_frame(struct link *link, struct fuzz_input *input)
{
	uint8_t frame[LINK_HEAD_BYTES + UINT8_MAX], type = fuzz_byte(input);
	struct fuzz_input payload = fuzz_bytes(input, fuzz_byte(input));

	link_head_write(frame, type, payload.size);
	memcpy(frame + LINK_HEAD_BYTES, payload.data, payload.size);
	deliver_bytes(link, (struct fuzz_input){ frame,
	    LINK_HEAD_BYTES + payload.size });
}

/* Whatever a peer sends, this node must respond with whole, valid frames. */
static void
drain_output(struct link *link)
{
	struct link_frames frames = { .max = LINK_PAYLOAD_BYTES_MAX };
	struct link_frame frame;
	int result;

	if (link->output_bytes == 0)
		return;
	REQUIRE(link_frames_feed(&frames, link->output, link->output_bytes) ==
	    0);
	while ((result = link_frames_next(&frames, &frame)) == 1)
		REQUIRE(link->owner != NULL || frame.type == LINK_JOINED ||
		    frame.type == LINK_END);
	REQUIRE(result == 0 && frames.fed_bytes == 0);
	link->output_bytes = 0;
	if (link->state != LINK_OVER)
		link->common->events->sent(link);
}

static void
run_step(struct fuzz_input *input)
{
	uint8_t step = fuzz_byte(input), argument = fuzz_byte(input);
	struct link *link = find_link(argument % LINKS_MAX);
	struct raft_uv_connect request;

	if (step == 'c')
		connect_peer(argument);
	else if (step == 'f')
		deliver_frame(link, input);
	else if (step == 'r')
		deliver_bytes(link, fuzz_bytes(input, fuzz_byte(input)));
	else if (step == 's')
		(void)transport->connect(transport, &request, PEER_SERVER,
		    names[argument & PEER_Z], keep_stream);
	else if (step == 'e' && link != NULL)
		link->stream.events->ended(&link->stream);
	else if (step == 'o' && link != NULL)
		link->since_ms -= HOUR_MS;
	else if (step == 'h' && link != NULL)
		link_beat(link);
}

int
LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	struct fuzz_input input = { data, size };
	struct link *link;

	start_node();
	while (input.size > 0) {
		run_step(&input);
		TAILQ_FOREACH(link, &links->all, of_all)
			drain_output(link);
		while (!TAILQ_EMPTY(&links->common.due))
			(void)uv_run(&loop, UV_RUN_NOWAIT);
		for (size_t i = 0; i < ARRAY_SIZE(names); i++)
			REQUIRE(is_up[i] == links_is_up(links, names[i]));
	}
	stop_node();
	return 0;
}
