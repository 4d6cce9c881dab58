/*
 * Test the tunnel from llama-server to the members n2 and n3 of a group.  The
 * streams, the loop and the core's tables are simulated, so no port is opened.
 */
#include "effector/spread/spread_tunnel.c"	/* NOLINT: private callbacks */

#include "tests/unit/effector/actions/trace.h"

static struct scene {
	struct tunnel_options	 options;
	struct tunnel		*tunnel;
	struct drover_node_row	 nodes[3];
	struct drover_backend_row backends[2];
	enum drover_core_table	 table;
	struct identity		 peer;
	/* The user and the port of the local client's socket. */
	uid_t			 client;
	uint16_t		 client_port, ports;
	int			 pass_result, open_tables;
	uint64_t		 now_ms;
	pid_t			 parent;
	/* The streams that reset() frees. */
	struct stream		*streams[16];
	size_t			 stream_count;
} scene;
static struct path *n2, *n3;

static void
note_stream(const char *what, struct stream *stream, const char *text)
{
	trace_note("%s %s %s%s", what, member_of(stream)->node.name,
	    stream->events == &far_events ? "far" : "near", text);
}

MOCK(void, stream_init, struct stream *stream, UNUSED uv_loop_t *loop,
    UNUSED uv_handle_type type, const struct stream_events *events,
    UNUSED struct stream_scratch *scratch)
{
	stream->events = events;
	scene.streams[scene.stream_count++] = stream;
}

MOCK(int, stream_pass, struct stream *stream, const uv_buf_t *parts,
    UNUSED unsigned int count)
{
	char text[256] = ": ";

	memcpy(text + 2, parts->base, parts->len);
	text[2 + parts->len] = '\0';
	CHECK(2 + parts->len, strlen(text));
	note_stream("send", stream, text);
	return scene.pass_result;
}

MOCK(int, stream_watch, struct stream *stream, size_t capacity)
{
	note_stream(capacity == 0 ? "pause" : "read", stream, "");
	return trace_error("stream_watch");
}

MOCK(void, stream_close, struct stream *stream)
{
	note_stream("close", stream, "");
}

MOCK(void, liveness_watch, UNUSED int fd, unsigned int dead_ms)
{
	trace_note("keep %u", dead_ms);
}

MOCK(bool, liveness_is_dead, UNUSED int fd, UNUSED unsigned int dead_ms)
{
	return trace_error("alive") != 0;
}

MOCK(int, stream_secure, struct stream *stream, UNUSED struct tls *tls)
{
	note_stream("secure", stream, "");
	return trace_error("stream_secure");
}

MOCK(struct tls *, tls_new_client, UNUSED SSL_CTX *context)
{
	return NULL;
}

MOCK(int, tls_peer, UNUSED const struct tls *tls, struct tls_peer *peer)
{
	peer->identity = scene.peer;
	return trace_error("tls_peer");
}

MOCK(SSL_CTX *, tls_router_context, const char *directory,
    char detail[TLS_DETAIL_BYTES])
{
	trace_note("keys %s", directory);
	str_set(detail, TLS_DETAIL_BYTES, "no key");
	return trace_error("keys") != 0 ? NULL : (SSL_CTX *)(void *)&scene;
}

MOCK(int, uv_loop_init, UNUSED uv_loop_t *loop)
{
	return trace_error("uv_loop_init");
}

MOCK(int, uv_run, UNUSED uv_loop_t *loop, UNUSED uv_run_mode mode)
{
	trace_note("loop");
	trace_leave();
}

MOCK(uint64_t, uv_now, UNUSED const uv_loop_t *loop)
{
	return scene.now_ms;
}

MOCK(int, uv_timer_init, uv_loop_t *loop, uv_timer_t *timer)
{
	timer->loop = loop;
	return 0;
}

MOCK(int, uv_timer_start, uv_timer_t *timer, uv_timer_cb callback,
    UNUSED uint64_t first_ms, uint64_t repeat_ms)
{
	CU_ASSERT(timer->loop != NULL && callback == on_poll);
	trace_note("timer %d", (int)repeat_ms);
	return 0;
}

MOCK(int, uv_tcp_init, uv_loop_t *loop, uv_tcp_t *tcp)
{
	tcp->loop = loop;
	return 0;
}

MOCK(int, uv_tcp_bind, uv_tcp_t *tcp, const struct sockaddr *address,
    UNUSED unsigned int flags)
{
	struct sockaddr_in local;

	memcpy(&local, address, sizeof(local));
	CU_ASSERT(tcp->loop != NULL && local.sin_port == 0 &&
	    local.sin_addr.s_addr == htonl(INADDR_LOOPBACK));
	return trace_error("uv_tcp_bind");
}

MOCK(int, uv_listen, UNUSED uv_stream_t *stream, UNUSED int backlog,
    UNUSED uv_connection_cb callback)
{
	return trace_error("uv_listen");
}

static void
set_address(struct sockaddr *address, uint16_t port)
{
	const struct sockaddr_in local = { .sin_family = AF_INET,
		.sin_port = htons(port),
		.sin_addr.s_addr = htonl(INADDR_LOOPBACK) };

	memcpy(address, &local, sizeof(local));
}

MOCK(int, uv_tcp_getsockname, UNUSED const uv_tcp_t *tcp,
    struct sockaddr *address, UNUSED int *length)
{
	set_address(address, ++scene.ports);
	return trace_error("uv_tcp_getsockname");
}

MOCK(int, uv_tcp_getpeername, UNUSED const uv_tcp_t *tcp,
    struct sockaddr *address, UNUSED int *length)
{
	set_address(address, 99);
	return trace_error("uv_tcp_getpeername");
}

MOCK(int, uv_tcp_nodelay, uv_tcp_t *tcp, UNUSED int enable)
{
	note_stream("nodelay", (struct stream *)tcp, "");
	return 0;
}

MOCK(int, uv_tcp_connect, UNUSED uv_connect_t *request, uv_tcp_t *tcp,
    UNUSED const struct sockaddr *address, UNUSED uv_connect_cb callback)
{
	note_stream("connect", (struct stream *)tcp, "");
	return trace_error("uv_tcp_connect");
}

MOCK(int, uv_accept, UNUSED uv_stream_t *server, UNUSED uv_stream_t *client)
{
	return trace_error("uv_accept");
}

MOCK(int, socket_diag_open, UNUSED struct socket_diag *diag)
{
	return trace_error("socket_diag_open");
}

MOCK(int, socket_diag_dump, UNUSED struct socket_diag *diag,
    UNUSED unsigned int states, UNUSED enum socket_diag_end end,
    UNUSED const uint16_t *ports, UNUSED size_t count,
    void (*visit)(void *, const struct socket_seen *), void *context)
{
	struct socket_seen seen = { .uid = scene.client };
	struct sockaddr_storage address;

	set_address((struct sockaddr *)&address, scene.client_port);
	CU_ASSERT(socket_end_of(&seen.local, &address));
	visit(context, &seen);
	return 0;
}

static char failure[SPREAD_STATUS_BYTES];

MOCK(ssize_t, send, int fd, const void *bytes, size_t size, UNUSED int flags)
{
	static const char *const kinds[] = { "ready", "lost", "unused" };
	const struct tunnel_report *report = bytes;

	CU_ASSERT(fd == scene.options.report && size == sizeof(*report));
	trace_note("%s %s", kinds[report->what], report->text);
	memcpy(failure, report->failure, sizeof(failure));
	return (ssize_t)size;
}

MOCK(void, _exit, int status)
{
	CHECK(1, status);
	trace_leave();
}

MOCK(int, stat, UNUSED const char *path, struct stat *status)
{
	status->st_uid = 5;
	return trace_error("stat");
}

MOCK(uid_t, geteuid, void)
{
	return 7;
}

MOCK(int, seteuid, uid_t user)
{
	trace_note("user %u", user);
	return trace_error(user == 5 ? "service user" : "own user");
}

MOCK(int, runner_become, UNUSED const struct runner *runner)
{
	trace_note("runner");
	return trace_error("runner_become");
}

MOCK(int, prctl, int option, ...)
{
	return trace_error(option == PR_SET_DUMPABLE ? "dumpable" : "death");
}

MOCK(pid_t, getppid, void)
{
	return trace_error("getppid") != 0 ? scene.parent++ : 1;
}

MOCK(int, drover_segment_attach, struct drover_segment **segment,
    const char *path)
{
	CHECK_TEXT("run/core.seg", path);
	scene.tunnel = (struct tunnel *)(void *)((char *)segment -
	    offsetof(struct tunnel, segment));
	return trace_error("attach");
}

MOCK(enum drover_liveness, drover_segment_liveness,
    UNUSED const struct drover_segment *segment, UNUSED uint64_t stale_ns)
{
	return trace_error("core") != 0 ? DROVER_WRITER_DEAD :
	    DROVER_WRITER_ALIVE;
}

MOCK(int, drover_snapshot_begin, UNUSED const struct drover_segment *segment,
    UNUSED struct drover_snapshot *snapshot)
{
	return trace_error("begin");
}

MOCK(bool, drover_snapshot_valid, UNUSED const struct drover_snapshot *snapshot)
{
	return trace_error("valid") == 0;
}

MOCK(int, table_rows_bind, UNUSED struct table_rows *rows,
    UNUSED const struct drover_segment *segment, enum drover_core_table table)
{
	scene.table = table;
	return trace_error("bind");
}

MOCK(int, table_rows_add, struct table_rows *rows,
    UNUSED const struct drover_snapshot *snapshot, UNUSED uint32_t max)
{
	bool of_nodes = scene.table == DROVER_TABLE_NODE;

	rows->rows = of_nodes ? (void *)scene.nodes : (void *)scene.backends;
	rows->count = of_nodes ? ARRAY_SIZE(scene.nodes) :
	    ARRAY_SIZE(scene.backends);
	rows->binding.row_bytes = of_nodes ? sizeof(*scene.nodes) :
	    sizeof(*scene.backends);
	scene.open_tables++;
	return trace_error("add");
}

MOCK(void, table_rows_free, struct table_rows *rows)
{
	scene.open_tables -= rows->rows != NULL;
}

static void
reset(void)
{
	while (scene.stream_count > 0)
		on_closed(scene.streams[--scene.stream_count]);
	if (scene.tunnel != NULL)
		memset(scene.tunnel, 0, sizeof(*scene.tunnel));
	scene = (struct scene){ .options = { .runtime = "run", .state = "state",
		.node = "n1", .backend = "big", .members = "n2, n3",
		.report = 1000 },
		.nodes = { { .name = "n3", .router = "127.0.0.1:3" },
		{ .name = "n1" }, { .name = "n2", .router = "127.0.0.1:2",
		.joined = 4, .key = "k" } },
		.backends = { { .node = "n1", .name = "small" }, { .node = "n1",
		.name = "big", .state = DROVER_BACKEND_STATE_UP } },
		.peer = { .node = "n2", .number = 4, .key = "k" },
		.client = 7, .client_port = 99, .pass_result = 1,
		.now_ms = 50000 };
	trace_failing = "";
}

static const char *
start(const char *failing)
{
	trace_failing = failing;
	CATCH(tunnel_run(&scene.options));
	return trace_take();
}

static void
receive(struct end *end, const char *text)
{
	CATCH(end->stream.events->received(&end->stream, text, strlen(text)));
}

#define UPGRADE	"HTTP/1.1 101 Switching Protocols\r\n\r\n"

enum stage { DIALED, OPEN, IN_USE };

/* Start a tunnel, and bring its connection to n2 to a stage. */
static void
advance_to(enum stage stage)
{
	reset();
	(void)start("");
	CU_ASSERT_FATAL(scene.tunnel != NULL && scene.tunnel->count == 2);
	n2 = &scene.tunnel->members[0];
	n3 = &scene.tunnel->members[1];
	if (stage >= OPEN) {
		receive(n2->far, UPGRADE);
		receive(n3->far, UPGRADE);
	}
	if (stage == IN_USE) {
		CATCH(on_listener((uv_stream_t *)&n2->listener, 0));
		CU_ASSERT_PTR_NOT_NULL_FATAL(n2->near);
	}
	(void)trace_take();
}

/* Check the calls that a statement causes. */
#define CAUSES(expected, statement)					\
	do {								\
		CATCH(statement);					\
		TRACED(expected);					\
	} while (0)

#define KEYS		"<user 5><keys state/cluster>"
#define RUNNER		KEYS "<user 7><runner>"
#define DIALS(name)	"<nodelay " name " far><connect " name " far>"
#define BROKEN		"<lost this node: Input/output error>"
#define UNKNOWN		"<user 5><lost its members: not known yet>"
#define NO_PORT		RUNNER "<lost n2: cannot open a local port for it>"
#define ACCEPTS		"<nodelay n2 near><read n2 near>"
#define REDIALS		"<close n2 near><close n2 far>" DIALS("n2")

static void
start_reports_the_first_error(void)
{
	static const struct {
		const char	*failing, *calls;
	} cases[] = {
		{ "stat", BROKEN }, { "service user", "<user 5>" BROKEN },
		{ "attach", UNKNOWN }, { "bind", UNKNOWN },
		{ "begin", UNKNOWN }, { "add", UNKNOWN }, { "valid", UNKNOWN },
		{ "keys", KEYS "<lost this node: no key>" },
		{ "own user", KEYS "<user 7>" BROKEN },
		{ "runner_become", RUNNER BROKEN },
		{ "dumpable", RUNNER BROKEN }, { "death", RUNNER BROKEN },
		{ "getppid", RUNNER BROKEN }, { "uv_loop_init", RUNNER BROKEN },
		{ "socket_diag_open", RUNNER BROKEN },
		{ "uv_tcp_bind", NO_PORT }, { "uv_listen", NO_PORT },
		{ "uv_tcp_getsockname", NO_PORT },
		{ "uv_tcp_connect", RUNNER DIALS("n2") "<lost n2: i/o error>" },
		{ "", RUNNER DIALS("n2") DIALS("n3") "<timer 1000><loop>" },
	};

	for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
		reset();
		CHECK_TEXT(cases[i].calls, start(cases[i].failing));
	}
	CHECK(0, scene.open_tables);
	reset();
	scene.options.members = "n2, n4";
	CHECK_TEXT("<user 5><lost n4: no node of this cluster has that name>",
	    start(""));
	reset();
	scene.options.members = "n1";
	CHECK_TEXT(RUNNER "<lost n1: it has no router.peers>", start(""));
}

#define SECURES	"<keep 15000><secure n2 far>"

static void
connection_is_secured(void)
{
	advance_to(DIALED);
	CAUSES(SECURES "<read n2 far>", on_connected(&n2->connect, 0));
	CAUSES("<lost n2: connection refused>",
	    on_connected(&n2->connect, UV_ECONNREFUSED));
	trace_failing = "stream_secure";
	CAUSES(SECURES "<lost n2: i/o error>", on_connected(&n2->connect, 0));
	trace_failing = "stream_watch";
	CAUSES(SECURES "<read n2 far><lost n2: i/o error>",
	    on_connected(&n2->connect, 0));
	CAUSES("<lost n2: reset>", on_far_failed(&n2->far->stream, "reset"));
	CAUSES("<lost n3: its rpc-server or its router has ended>",
	    on_far_ended(&n3->far->stream));
}

#define ASKS(query) "<send n2 far: GET /api/v1/rpc" query " HTTP/1.1\r\n" \
		"Host: drover\r\nConnection: Upgrade\r\n"		\
		"Upgrade: ggml-rpc\r\n\r\n>"
#define REQUEST	ASKS("")
#define FOREIGN	"<lost n2: another node is at its address>"
#define HANDSHAKE(expected, ...)					\
	do {								\
		advance_to(DIALED);					\
		(void)(__VA_ARGS__);					\
		CAUSES(expected, on_far_ready(&n2->far->stream));	\
	} while (0)

static void
peer_must_be_the_member(void)
{
	HANDSHAKE(REQUEST, scene.pass_result = 0);
	HANDSHAKE(REQUEST "<lost n2: cannot send the request>",
	    scene.pass_result = -1);
	HANDSHAKE(FOREIGN, trace_failing = "tls_peer");
	HANDSHAKE(FOREIGN, scene.peer.node[1] = '3');
	HANDSHAKE(FOREIGN, scene.peer.number = 5);
	HANDSHAKE(FOREIGN, scene.peer.key[0] = 'x');
	HANDSHAKE(ASKS("?restart=1"), scene.options.restarts = true);
	HANDSHAKE(REQUEST, scene.options.restarts = scene.tunnel->ready = true);
	HANDSHAKE(REQUEST, n2->node.joined = 0);
	HANDSHAKE(REQUEST, n2->node.key[0] = '\0');
}

static void
group_is_ready_when_all_have_agreed(void)
{
	advance_to(DIALED);
	CAUSES("", on_listener((uv_stream_t *)&n2->listener, 0));
	receive(n3->far, UPGRADE);
	receive(n2->far, "HTTP/1.1 101 OK\r\n");
	TRACED("");
	receive(n2->far, "\r\n");
	TRACED("<ready 127.0.0.1:1,127.0.0.1:2>" ACCEPTS);
	receive(n3->far, "SSH-2.0");
	TRACED("<lost n3: the program at its rpc.port is not rpc-server>");
}

static void
refusal_is_explained(void)
{
	char filler[sizeof(n2->response) - 1] = "";

	advance_to(DIALED);
	receive(n2->far, "HTTP/1.1 404 Not Found\r\n\r\n");
	receive(n2->far, "{\"error\":\"no such group\"}");
	TRACED("<lost n2: no such group>");
	receive(n3->far, "HTTP/1.1 403 Forbidden\r\n\r\n");
	receive(n3->far, "{\"error\":\"not the ");
	TRACED("");
	receive(n3->far, "head\"}");
	TRACED("<lost n3: not the head>");
	CHECK_TEXT("n3:not the head", failure);

	advance_to(DIALED);
	receive(n2->far, "HTTP/1.1 503 \r\n\r\n{\"error\":\"" SPREAD_RESTARTING
	    "\"}");
	TRACED("<lost n2: " SPREAD_RESTARTING ">");
	CHECK_TEXT("", failure);

	advance_to(DIALED);
	memset(filler, 'a', sizeof(filler) - 1);
	receive(n2->far, filler);
	receive(n2->far, "a");
	TRACED("");
	receive(n2->far, "a");
	TRACED("<lost n2: invalid response>");
}

#define KNOCK(expected, stage, status, ...)				\
	do {								\
		advance_to(stage);					\
		(void)(__VA_ARGS__);					\
		CAUSES(expected,					\
		    on_listener((uv_stream_t *)&n2->listener, status));	\
	} while (0)

static void
only_the_server_user_may_connect(void)
{
	KNOCK(ACCEPTS, OPEN, 0, 0);
	KNOCK("", OPEN, UV_EMFILE, 0);
	KNOCK("<close n2 near>", OPEN, 0, scene.client = 8);
	KNOCK("<close n2 near>", OPEN, 0, scene.client_port = 98);
	KNOCK("<close n2 near>", OPEN, 0, trace_failing = "uv_accept");
	KNOCK("<close n2 near>", OPEN, 0, trace_failing = "uv_tcp_getpeername");
	/* A second client waits for a new connection to the member. */
	KNOCK("", IN_USE, 0, 0);
	CAUSES(REDIALS, on_near_failed(&n2->near->stream, "reset"));
	receive(n2->far, UPGRADE);
	TRACED(ACCEPTS);
}

static void
data_is_forwarded_with_flow_control(void)
{
	advance_to(IN_USE);
	receive(n2->near, "a");
	receive(n2->far, "b");
	TRACED("<send n2 far: a><send n2 near: b>");
	scene.pass_result = 0;
	receive(n2->near, "a");
	TRACED("<send n2 far: a><pause n2 near>");
	CAUSES("<read n2 near>", on_sent(&n2->far->stream));
	CAUSES("<read n2 far>", on_sent(&n2->near->stream));
	CAUSES("", on_sent(&n3->far->stream));
	scene.pass_result = -1;
	receive(n2->far, "b");
	TRACED("<send n2 near: b>" REDIALS);
}

#define RESUMED	"HTTP/1.1 101 OK\r\nUpgrade: " SPREAD_RESUMED "\r\n\r\n"
#define MOVES	"<close n2 far>" DIALS("n2")

static void
connection_outlives_the_router(void)
{
	advance_to(IN_USE);
	receive(n2->far, "a");
	scene.pass_result = 0;
	receive(n2->near, "bc");
	(void)trace_take();
	/* The old router must first get the queued data. */
	CAUSES("<pause n2 near><pause n2 far>", on_far_ended(&n2->far->stream));
	CAUSES(MOVES, on_sent(&n2->far->stream));
	CAUSES(ASKS("?sent=2&received=1"), on_far_ready(&n2->far->stream));
	CAUSES("", on_sent(&n2->far->stream));
	receive(n2->far, RESUMED);
	TRACED("<read n2 near>");
	CAUSES("<pause n2 near>" MOVES, on_far_failed(&n2->far->stream, "x"));
	/* This router has opened a new connection to the RPC server. */
	receive(n2->far, UPGRADE);
	TRACED("<lost n2: " INTERRUPTED ">");

	advance_to(OPEN);
	CAUSES(MOVES, on_far_ended(&n2->far->stream));
	receive(n2->far, RESUMED "a");
	TRACED("<lost n2: invalid response>");
}

static const char *
poll_after(uint64_t elapsed_ms)
{
	scene.now_ms += elapsed_ms;
	CATCH(on_poll(&scene.tunnel->look));
	return trace_take();
}

static void
connection_times_out(void)
{
	advance_to(DIALED);
	receive(n2->far, UPGRADE);
	CHECK_TEXT("", poll_after(CONNECT_MS));
	CHECK_TEXT("<lost n3: the connection timed out>", poll_after(1));
	trace_failing = "alive";
	CHECK_TEXT("<lost n2: its host does not respond>", poll_after(0));
}

static void
running_group_waits_for_a_member_that_refuses(void)
{
	advance_to(IN_USE);
	CAUSES("<pause n2 near>" MOVES, on_far_ended(&n2->far->stream));
	CAUSES("<pause n2 far>", on_far_failed(&n2->far->stream, "reset"));
	CHECK_TEXT(MOVES, poll_after(CONNECT_MS));
	CHECK_TEXT("", poll_after(0));
	CAUSES("<pause n2 far>", on_connected(&n2->connect, UV_ECONNREFUSED));
	CHECK_TEXT("<lost n2: connection refused>", poll_after(1));

	advance_to(IN_USE);
	CAUSES("<pause n2 near>" MOVES, on_far_ended(&n2->far->stream));
	CAUSES("<pause n2 far>", on_far_ended(&n2->far->stream));
	CHECK_TEXT(MOVES, poll_after(POLL_MS));
	receive(n2->far, RESUMED);
	CHECK_TEXT("<read n2 near>", poll_after(CONNECT_MS));
}

static void
member_without_a_reply_is_reported(void)
{
	advance_to(IN_USE);
	receive(n2->near, "a");
	CHECK_TEXT("<send n2 far: a>", poll_after(AWAITED_MS - 1));
	CHECK_TEXT("<ready >", poll_after(1));
	CHECK_TEXT("n2", failure);
	CHECK_TEXT("", poll_after(POLL_MS));
	receive(n2->far, "b");
	CHECK_TEXT("<send n2 near: b><ready >", poll_after(0));
	CHECK_TEXT("", failure);
}

static void
leave_member(void)
{
	advance_to(IN_USE);
	CAUSES(REDIALS, on_near_ended(&n2->near->stream));
	receive(n2->far, UPGRADE);
	CHECK_TEXT("", poll_after(UNUSED_MS));
}

static double
counts_as_unused(void)
{
	const char *calls = poll_after(1);

	CHECK(0, scene.open_tables);
	if (calls[0] != '\0')
		CHECK_TEXT("<unused n2: llama-server does not use it: another "
		    "build of llama.cpp, or no layers (-ngl)>", calls);
	return calls[0] != '\0';
}

static void
unused_member_ends_the_group(void)
{
	BASELINE(true, leave_member, counts_as_unused);
	VARY(false, n2->near = n2->far);
	VARY(false, n2->left_ms = 0);
	VARY(false, trace_failing = "core");
	VARY(false, trace_failing = "valid");
	VARY(false, scene.backends[1].state = DROVER_BACKEND_STATE_DOWN);
	VARY(false, scene.backends[1].node[1] = '2');
	VARY(false, scene.backends[1].name[0] = 'p');
}

static const struct suite_test tests[] = {
	{ "a start reports the first error", start_reports_the_first_error },
	{ "a connection is secured", connection_is_secured },
	{ "the peer must be the member", peer_must_be_the_member },
	{ "a group is ready when all members have agreed",
	    group_is_ready_when_all_have_agreed },
	{ "a refusal is explained", refusal_is_explained },
	{ "only the server's user may connect",
	    only_the_server_user_may_connect },
	{ "data is forwarded with flow control",
	    data_is_forwarded_with_flow_control },
	{ "a connection outlives the router", connection_outlives_the_router },
	{ "a connection times out", connection_times_out },
	{ "a running group waits for a member that refuses",
	    running_group_waits_for_a_member_that_refuses },
	{ "a member without a reply is reported",
	    member_without_a_reply_is_reported },
	{ "an unused member ends the group", unused_member_ends_the_group },
};

SUITE_MAIN("effector-tunnel", tests)
