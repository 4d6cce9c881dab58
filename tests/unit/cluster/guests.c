/* Check which incoming connections a node accepts and which it rejects. */
#include <errno.h>
#include <fcntl.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

#include <openssl/ssl.h>

#include "cluster/links_internal.h"
#include "tests/unit/cluster/ends.h"
#include "tests/unit/collect/loop_await.h"
#include "tests/unit/loop_clock.h"
#include "tests/unit/suite.h"
#include "tls/authority.h"
#include "tls/context.h"
#include "tls/stream.h"

/* Check that the link from b to a is refused, with the given reasons. */
static void
check_refused(struct two *two, const char *why_a, const char *why_b)
{
	struct link_status status;

	end_want(&two->b, &two->a);
	AWAIT(&two->loop, two->a.refused > 0 && links_status(two->b.links,
	    two->a.name, &status) == 0 && status.failures > 0);
	CU_ASSERT_PTR_NOT_NULL(strstr(two->a.why, why_a));
	CU_ASSERT_PTR_NOT_NULL(strstr(status.why, why_b));
	if (strstr(two->a.why, why_a) == NULL ||
	    strstr(status.why, why_b) == NULL)
		printf("\n%s; %s\n", two->a.why, status.why);
	CU_ASSERT_EQUAL(two->a.ups + two->b.ups, 0);
}

static void
node_of_another_cluster_rejected(void)
{
	char foreign[SCRATCH_BYTES];
	struct two two;

	ends_cluster(foreign);
	two_open(&two);
	end_close(&two.b);
	end_open(&two.b, &two.loop, foreign, "b");
	check_refused(&two, "unknown ca", "certificate");
	two_close(&two);
	scratch_remove(foreign);
}

static void
an_expired_certificate_is_refused(void)
{
	struct two two;

	two_open(&two);
	end_stop(&two.b);
	end_certify(&two.b, two.cluster, 7, -60);
	end_start(&two.b, &two.loop);
	check_refused(&two, "expired", "expired");
	two_close(&two);
}

static void
rejected_node_receives_reason(void)
{
	struct two two;

	two_open(&two);
	two.a.refuses = "b";
	check_refused(&two, "b was removed", "a: b was removed");
	two_close(&two);
	two_open(&two);
	two.b.refuses = "a";
	check_refused(&two, "b: a was removed", "a was removed");
	two_close(&two);
}

static void
unexpected_node_identity_rejected(void)
{
	struct link_status status;
	const char *address;
	struct two two;

	two_open(&two);
	address = two.a.address;
	CU_ASSERT_EQUAL(links_want(two.b.links, "c", &address, 1), 0);
	AWAIT(&two.loop, links_status(two.b.links, "c", &status) == 0 &&
	    status.failures > 0);
	CU_ASSERT_STRING_EQUAL(status.why, "reached node a instead of c");
	CU_ASSERT_EQUAL(two.a.ups + two.b.ups, 0);
	CU_ASSERT_EQUAL(links_want(two.a.links, "b", &address, 1), 0);
	AWAIT(&two.loop, links_status(two.a.links, "b", &status) == 0 &&
	    status.failures > 0);
	CU_ASSERT_STRING_EQUAL(status.why, "both nodes are named a");
	two_close(&two);
}

/* Connect to a node with a plain TCP socket. */
static int
connect_to(const struct end *end)
{
	struct sockaddr_storage address;
	int descriptor = socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);

	CU_ASSERT_EQUAL(listener_address(end->address, &address), 0);
	CU_ASSERT_EQUAL_FATAL(connect(descriptor, (struct sockaddr *)&address,
	    sizeof(struct sockaddr_in)), 0);
	fcntl(descriptor, F_SETFL, O_NONBLOCK);
	return descriptor;
}

static bool
is_ended(int descriptor)
{
	char byte;
	ssize_t got;

	do {
		got = recv(descriptor, &byte, 1, 0);
	} while (got == 1);
	return got == 0 || errno == ECONNRESET;
}

static void
check_ended(const char *text)
{
	struct two two;
	int descriptor;

	two_open(&two);
	end_stop(&two.a);
	two.a.greeting_ms = 50;
	end_start(&two.a, &two.loop);
	end_listen(&two.a);
	descriptor = connect_to(&two.a);
	CU_ASSERT_EQUAL(send(descriptor, text, strlen(text), 0),
	    (ssize_t)strlen(text));
	AWAIT(&two.loop, is_ended(descriptor));
	CU_ASSERT_EQUAL(two.a.refused, 1);
	close(descriptor);
	two_close(&two);
}

static void
non_tls_peer_disconnected(void)
{
	check_ended("GET / HTTP/1.1\r\nHost: x\r\n\r\n");
	check_ended("SSH-2.0-OpenSSH_9.2\r\n");
	/* A silent client, and one that sends only part of a TLS header. */
	check_ended("");
	check_ended("\x16\x03\x01\x02");
}

static void
idle_connections_do_not_keep_a_node_out(void)
{
	int descriptors[LINKS_GREETINGS_ADDRESS + 40];
	const size_t count = sizeof(descriptors) / sizeof(descriptors[0]);
	struct two two;
	size_t i;

	two_open(&two);
	for (i = 0; i < count; i++) {
		descriptors[i] = connect_to(&two.a);
		uv_run(&two.loop, UV_RUN_NOWAIT);
	}
	AWAIT(&two.loop, two.a.refused >= 40);
	CU_ASSERT_EQUAL(two.a.links->guest_count, LINKS_GREETINGS_ADDRESS);
	two_link(&two);
	for (i = 0; i < count; i++)
		close(descriptors[i]);
	AWAIT(&two.loop, two.a.links->guest_count == 0);
	two_close(&two);
}

/* A joining node, which has an invitation but no certificate. */
struct joiner {
	struct stream		 stream;	/* must be first */
	struct stream_scratch	 scratch;
	SSL_CTX			*context;
	char			 fingerprint[IDENTITY_FINGERPRINT_BYTES];
	uv_connect_t		 connect;
	bool			 ready;
	bool			 ended;
	bool			 closed;
	char			 heard[256];
	size_t			 length;
};

static void
joiner_ready(struct stream *stream)
{
	((struct joiner *)stream)->ready = true;
}

static void
joiner_came(struct stream *stream, const char *bytes, size_t count)
{
	struct joiner *joiner = (struct joiner *)stream;

	CU_ASSERT_TRUE_FATAL(joiner->length + count < sizeof(joiner->heard));
	memcpy(joiner->heard + joiner->length, bytes, count);
	joiner->length += count;
}

static void
joiner_ended(struct stream *stream)
{
	((struct joiner *)stream)->ended = true;
}

static void
joiner_failed(struct stream *stream, const char *why)
{
	(void)why;
	((struct joiner *)stream)->ended = true;
}

static void
joiner_closed(struct stream *stream)
{
	((struct joiner *)stream)->closed = true;
}

static void
joiner_connected(uv_connect_t *connect, int status)
{
	struct joiner *joiner = connect->data;

	CU_ASSERT_EQUAL(status, 0);
	CU_ASSERT_EQUAL(stream_secure(&joiner->stream,
	    tls_new_client(joiner->context)), 0);
	CU_ASSERT_EQUAL(stream_watch(&joiner->stream, STREAM_READ_BYTES), 0);
}

static void
joiner_open(struct joiner *joiner, struct two *two)
{
	static const struct stream_events events = { .ready = joiner_ready,
		.received = joiner_came, .ended = joiner_ended,
		.failed = joiner_failed, .closed = joiner_closed };
	char detail[TLS_DETAIL_BYTES];
	struct sockaddr_storage address;

	memset(joiner, 0, sizeof(*joiner));
	CU_ASSERT_EQUAL(authority_fingerprint(two->cluster,
	    joiner->fingerprint, detail), 0);
	joiner->context = tls_join_context(joiner->fingerprint, detail);
	CU_ASSERT_PTR_NOT_NULL_FATAL(joiner->context);
	stream_init(&joiner->stream, &two->loop, UV_TCP, &events,
	    &joiner->scratch);
	joiner->connect.data = joiner;
	listener_address(two->a.address, &address);
	CU_ASSERT_EQUAL(uv_tcp_connect(&joiner->connect,
	    &joiner->stream.uv.tcp, (struct sockaddr *)&address,
	    joiner_connected), 0);
	AWAIT(&two->loop, joiner->ready);
}

static void
joiner_close(struct joiner *joiner, struct two *two)
{
	stream_close(&joiner->stream);
	AWAIT(&two->loop, joiner->closed);
	SSL_CTX_free(joiner->context);
}

static void
joiner_say(struct joiner *joiner, uint16_t type, const char *text)
{
	unsigned char head[LINK_HEAD_BYTES];

	link_head_write(head, type, strlen(text));
	CU_ASSERT_EQUAL(stream_say(&joiner->stream, (char *)head,
	    sizeof(head)), 0);
	CU_ASSERT_EQUAL(stream_say(&joiner->stream, text, strlen(text)), 0);
}

static void
joining_node_gets_one_response(void)
{
	static const char answer[] = "{\"certificate\":\"...\"}";
	struct link_frame frame;
	struct link_frames frames = { .max = 100 };
	struct joiner joiner;
	struct two two;

	two_open(&two);
	joiner_open(&joiner, &two);
	joiner_say(&joiner, LINK_JOIN, "{\"token\":\"x\"}");
	AWAIT(&two.loop, two.a.joiner != 0);
	CU_ASSERT_STRING_EQUAL(two.a.hello, "{\"token\":\"x\"}");
	CU_ASSERT_EQUAL(links_joined(two.a.links, two.a.joiner, answer), 0);
	CU_ASSERT_EQUAL(links_joined(two.a.links, two.a.joiner, answer),
	    -ENOENT);
	AWAIT(&two.loop, joiner.ended);
	link_frames_feed(&frames, joiner.heard, joiner.length);
	CU_ASSERT_EQUAL_FATAL(link_frames_next(&frames, &frame), 1);
	CU_ASSERT_EQUAL(frame.type, LINK_JOINED);
	CU_ASSERT_EQUAL(frame.length, strlen(answer));
	CU_ASSERT_EQUAL(two.a.refused, 0);
	joiner_close(&joiner, &two);
	two_close(&two);
}

static void
joining_node_can_only_join(void)
{
	struct joiner joiner;
	struct two two;

	two_open(&two);
	joiner_open(&joiner, &two);
	joiner_say(&joiner, LINK_FREE, "{}");
	AWAIT(&two.loop, joiner.ended);
	joiner_close(&joiner, &two);
	joiner_open(&joiner, &two);
	joiner_say(&joiner, LINK_JOIN, "{}");
	joiner_say(&joiner, LINK_JOIN, "{}");
	AWAIT(&two.loop, joiner.ended);
	joiner_close(&joiner, &two);
	/* A joiner that has disconnected cannot be sent a response. */
	joiner_open(&joiner, &two);
	two.a.joiner = 0;
	joiner_say(&joiner, LINK_JOIN, "{}");
	AWAIT(&two.loop, two.a.joiner != 0);
	joiner_close(&joiner, &two);
	AWAIT(&two.loop, links_joined(two.a.links, two.a.joiner, "{}") ==
	    -ENOENT);
	CU_ASSERT_EQUAL(two.a.ups + two.a.came, 0);
	two_close(&two);
}

static const struct suite_test tests[] = {
	{ "a node of another cluster is rejected",
	    node_of_another_cluster_rejected },
	{ "an expired certificate is refused",
	    an_expired_certificate_is_refused },
	{ "a rejected node receives the reason",
	    rejected_node_receives_reason },
	{ "an unexpected node identity is rejected",
	    unexpected_node_identity_rejected },
	{ "a non-TLS peer is disconnected", non_tls_peer_disconnected },
	{ "idle connections do not keep a node out",
	    idle_connections_do_not_keep_a_node_out },
	{ "a joining node gets one response", joining_node_gets_one_response },
	{ "a joining node can only join", joining_node_can_only_join },
};

SUITE_MAIN("guests", tests)
