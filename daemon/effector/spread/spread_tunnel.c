#include "effector/spread/spread_tunnel.h"

#include <errno.h>
#include <inttypes.h>
#include <limits.h>
#include <netinet/tcp.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/prctl.h>
#include <sys/stat.h>
#include <unistd.h>

#include <drover/rows.h>

#include "collect/socket_diag.h"
#include "config/backend_kind.h"
#include "effector/spread_status.h"
#include "lib/str.h"
#include "net/listener_address.h"
#include "net/liveness.h"
#include "shm/table_rows.h"
#include "tls/context.h"
#include "tls/stream.h"

#define POLL_MS		1000
#define CONNECT_MS	10000
/*
 * A silent host must be noticed before the core takes llama-server for hung
 * (HANG_IDLE_MS), and before the kernel gives up.
 */
#define DEAD_MS		11000
#define KEEP_ALIVE_MS	15000
#define INTERRUPTED	"its rpc-server or its router has ended"
/*
 * Time after which a member without a connection counts as unused.  If
 * llama-server cannot use a member, it loads the whole model itself.  A
 * working llama-server also has no connection while it reads the model file,
 * so the limit must allow for that.
 */
#define UNUSED_MS	30000
/* Time after which a member's silence is reported, in case of a hang. */
#define AWAITED_MS	5000
#define ROWS_MAX	65536

struct path;

struct end {
	struct stream	 stream;	/* must be first */
	struct path	*member;
};

/* The tunnel to one member. */
struct path {
	struct tunnel		*tunnel;
	struct drover_node_row	 node;
	uv_tcp_t		 listener;
	uint16_t		 port;
	uv_connect_t		 connect;
	struct end		*far; /* connection to the member's router */
	/* Connection from llama-server, or NULL. */
	struct end		*near;
	/* The member's router has responded with 101. */
	bool			 open;
	/* The next connection to the router continues the previous one. */
	bool			 resumes;
	/* Output to the router is queued. */
	bool			 blocked;
	/* Bytes to and from the RPC server since llama-server connected. */
	uint64_t		 sent, received;
	/* A local connection is waiting to be accepted. */
	bool			 knocks;
	/* When the connection to the member was started. */
	uint64_t		 requested_ms;
	/* Why the last attempt to connect has failed, or "". */
	char			 error[SPREAD_STATUS_BYTES];
	/* When llama-server's connection closed, or 0. */
	uint64_t		 left_ms;
	char			 response[2048];
	size_t			 answer_bytes;
};

struct tunnel {
	uv_loop_t		 loop;
	uv_timer_t		 look;
	struct stream_scratch	 scratch;
	struct socket_diag	 sockets;
	struct drover_segment	*segment;	/* core.seg */
	const struct tunnel_options *options;
	SSL_CTX			*context;
	struct path		 members[GROUP_MEMBERS_MAX];
	size_t			 count;
	int			 report;
	bool			 ready;
	/* The member that got llama-server's last data and has not replied. */
	const struct path	*awaited, *reported;
	uint64_t		 awaited_ms;
};

static void	dial(struct path *member);

static void __attribute__((noreturn))
report_end(const struct tunnel *tunnel, struct tunnel_report *report,
    const char *who, const char *why)
{
	str_fmt(report->text, sizeof(report->text), "%s: %s", CLIP(who, 63),
	    CLIP(why, 200));
	(void)send(tunnel->report, report, sizeof(*report), MSG_NOSIGNAL);
	_exit(1);
}

static void __attribute__((noreturn))
exit_with(const struct tunnel *tunnel, bool for_good, const char *who,
    const char *why)
{
	report_end(tunnel, &(struct tunnel_report){
	    .what = for_good ? TUNNEL_UNUSED : TUNNEL_LOST }, who, why);
}

static void __attribute__((noreturn))
lose(const struct path *member, const char *why)
{
	struct tunnel_report report = { .what = TUNNEL_LOST };
	char failure[sizeof(report.text)];

	str_fmt(failure, sizeof(failure), "%s:%s", member->node.name,
	    CLIP(why, 200));
	/* A restart of the group also interrupts the healthy members. */
	if (strcmp(why, SPREAD_RESTARTING) != 0 &&
	    strcmp(why, SPREAD_STARTING) != 0)
		str_clip(report.failure, sizeof(report.failure), failure);
	report_end(member->tunnel, &report, member->node.name, why);
}

/*
 * A running group keeps trying for as long as it would wait for a silent host.
 * By then droverd is back, or the node's own fault explains the outage.
 */
static void
fail_dial(struct path *member, const char *why)
{
	if (!member->tunnel->ready)
		lose(member, why);
	str_clip(member->error, sizeof(member->error), why);
	(void)stream_watch(&member->far->stream, 0);
}

static struct path *
member_of(struct stream *stream)
{
	return ((struct end *)stream)->member;
}

static struct end *
end_new(struct path *member, const struct stream_events *events)
{
	struct end *end = calloc(1, sizeof(*end));

	if (end == NULL)
		lose(member, "out of memory");
	end->member = member;
	stream_init(&end->stream, &member->tunnel->loop, UV_TCP, events,
	    &member->tunnel->scratch);
	return end;
}

static void
on_closed(struct stream *stream)
{
	free(stream);
}

/* Forward data.  If it must be buffered, reading pauses until on_sent(). */
static void
pass(struct end *from, struct end *to, const char *bytes, size_t count)
{
	const uv_buf_t part = uv_buf_init((char *)bytes, (unsigned int)count);
	int sent = stream_pass(&to->stream, &part, 1);

	if (to == to->member->far)
		to->member->blocked = sent == 0;
	if (sent == 0)
		(void)stream_watch(&from->stream, 0);
	else if (sent < 0)
		to->stream.events->ended(&to->stream);
}

static int
get_socket(const struct end *end)
{
	uv_os_fd_t socket = -1;

	(void)uv_fileno(&end->stream.uv.handle, &socket);
	return socket;
}

/*
 * Unlike a close_notify, a bare FIN reaches the router only after it has
 * delivered all data to the RPC server.
 */
static void
redial(struct path *member)
{
	(void)shutdown(get_socket(member->far), SHUT_WR);
	stream_close(&member->far->stream);
	dial(member);
}

static void
on_sent(struct stream *stream)
{
	struct path *member = member_of(stream);
	bool is_far = stream == &member->far->stream;
	struct end *other = is_far ? member->near : member->far;

	if (member->open && other != NULL)
		(void)stream_watch(&other->stream, STREAM_READ_BYTES);
	if (is_far && member->blocked && !member->open)
		redial(member);
	member->blocked &= !is_far;
}

static void
on_near_came(struct stream *stream, const char *bytes, size_t count)
{
	struct path *member = member_of(stream);

	member->sent += count;
	member->tunnel->awaited = member;
	member->tunnel->awaited_ms = uv_now(&member->tunnel->loop);
	pass(member->near, member->far, bytes, count);
}

/* llama-server connects several times during startup. */
static void
on_near_ended(struct stream *stream)
{
	struct path *member = member_of(stream);

	if (!member->open)
		lose(member, INTERRUPTED);
	stream_close(stream);
	member->near = NULL;
	member->sent = member->received = 0;
	member->left_ms = uv_now(&member->tunnel->loop);
	redial(member);
}

static void
on_near_failed(struct stream *stream, const char *why)
{
	(void)why;
	on_near_ended(stream);
}

static const struct stream_events near_events = {
	.received = on_near_came,
	.ended = on_near_ended,
	.sent = on_sent,
	.failed = on_near_failed,
	.closed = on_closed,
};

struct port_user {
	struct socket_end	client;
	bool			is_ours;
};

static void
see_owner(void *context, const struct socket_seen *seen)
{
	struct port_user *owner = context;

	if (socket_end_is(&seen->local, &owner->client))
		owner->is_ours = seen->uid == geteuid();
}

/* Check the client's user, as an RPC client can run any code on the member. */
static bool
is_our_user(struct path *member, const struct end *near)
{
	struct sockaddr_storage address;
	struct port_user owner = { .is_ours = false };
	int length = sizeof(address);

	if (uv_tcp_getpeername(&near->stream.uv.tcp,
	    (struct sockaddr *)&address, &length) == 0 &&
	    socket_end_of(&owner.client, &address))
		(void)socket_diag_dump(&member->tunnel->sockets,
		    1U << TCP_ESTABLISHED, SOCKET_DIAG_REMOTE, &member->port, 1,
		    see_owner, &owner);
	return owner.is_ours;
}

/* Accept one client at a time, as an RPC server does.  Others wait. */
static void
accept_client(struct path *member)
{
	struct end *near;

	if (!member->knocks || !member->open || member->near != NULL)
		return;
	member->knocks = false;
	near = end_new(member, &near_events);
	if (uv_accept((uv_stream_t *)&member->listener,
	    &near->stream.uv.stream) != 0 || !is_our_user(member, near)) {
		stream_close(&near->stream);
		return;
	}
	member->near = near;
	(void)uv_tcp_nodelay(&near->stream.uv.tcp, 1);
	(void)stream_watch(&near->stream, STREAM_READ_BYTES);
}

static void
on_listener(uv_stream_t *listener, int status)
{
	struct path *member = listener->data;

	member->knocks = status == 0;
	accept_client(member);
}

static void
report_ready(struct tunnel *tunnel)
{
	struct tunnel_report report = { .what = TUNNEL_READY };
	size_t i;

	_Static_assert(sizeof(report.text) >=
	    GROUP_MEMBERS_MAX * sizeof("127.0.0.1:65535"), "all members fit");
	for (i = 0; i < tunnel->count; i++) {
		if (!tunnel->members[i].open)
			return;
		str_add(report.text, sizeof(report.text), "%s127.0.0.1:%u",
		    i == 0 ? "" : ",", tunnel->members[i].port);
	}
	tunnel->ready = true;
	(void)send(tunnel->report, &report, sizeof(report), MSG_NOSIGNAL);
}

/* Parse the upgrade response.  A refusal has a body {"error":"..."}. */
static void
read_answer(struct path *member, const char *bytes, size_t count)
{
	static const char agreed[] = "HTTP/1.1 101 ", error[] = "\"error\":\"";
	char *body, *why, *end;

	if (count >= sizeof(member->response) - member->answer_bytes)
		lose(member, "invalid response");
	memcpy(member->response + member->answer_bytes, bytes, count);
	member->answer_bytes += count;
	member->response[member->answer_bytes] = '\0';
	body = strstr(member->response, "\r\n\r\n");
	if (body == NULL)
		return;
	member->open = strncmp(member->response, agreed, strlen(agreed)) == 0;
	why = strstr(body, error);
	end = why == NULL ? NULL : strchr(why + strlen(error), '"');
	if (end != NULL) {
		*end = '\0';
		lose(member, why + strlen(error));
	}
	if (member->open && body + strlen("\r\n\r\n") !=
	    member->response + member->answer_bytes)
		lose(member, "invalid response");
	if (!member->open || !member->resumes)
		return;
	if (strstr(member->response, SPREAD_RESUMED) == NULL)
		lose(member, INTERRUPTED);
	member->resumes = false;
	if (member->near != NULL)
		(void)stream_watch(&member->near->stream, STREAM_READ_BYTES);
}

static void
on_far_came(struct stream *stream, const char *bytes, size_t count)
{
	struct path *member = member_of(stream);

	if (member->open && member->near != NULL) {
		member->received += count;
		if (member->tunnel->awaited == member)
			member->tunnel->awaited = NULL;
		pass(member->far, member->near, bytes, count);
		return;
	}
	if (member->open)
		lose(member, "the program at its rpc.port is not rpc-server");
	read_answer(member, bytes, count);
	if (!member->tunnel->ready)
		report_ready(member->tunnel);
	accept_client(member);
}

static bool
is_the_member(const struct path *member, const struct tls *tls)
{
	const struct drover_node_row *node = &member->node;
	struct tls_peer peer;

	return tls_peer(tls, &peer) == 0 &&
	    strcmp(peer.identity.node, node->name) == 0 &&
	    (node->joined == 0 ||
	    (uint64_t)node->joined == peer.identity.number) &&
	    (node->key[0] == '\0' || strcmp(node->key, peer.identity.key) == 0);
}

static void
on_far_ready(struct stream *stream)
{
	const struct path *member = member_of(stream);
	char request[256] = "GET /api/v1/rpc";
	uv_buf_t part;

	if (!is_the_member(member, stream->tls))
		lose(member, "another node is at its address");
	if (member->resumes)
		str_add(request, sizeof(request), "?sent=%" PRIu64
		    "&received=%" PRIu64, member->sent, member->received);
	else if (member->tunnel->options->restarts && !member->tunnel->ready)
		str_add(request, sizeof(request), "?restart=1");
	str_add(request, sizeof(request), " HTTP/1.1\r\nHost: drover\r\n"
	    "Connection: Upgrade\r\nUpgrade: ggml-rpc\r\n\r\n");
	part = uv_buf_init(request, (unsigned int)strlen(request));
	if (stream_pass(stream, &part, 1) < 0)
		lose(member, "cannot send the request");
}

/*
 * A router that is being replaced stops sending, but still reads.  Finish
 * sending to it, and ask the member to resume.  If the connection has ended for
 * another reason, the refusal names it.
 */
static void
on_far_ended(struct stream *stream)
{
	struct path *member = member_of(stream);

	if (!member->open) {
		fail_dial(member, INTERRUPTED);
		return;
	}
	member->open = false;
	member->resumes = true;
	member->requested_ms = uv_now(&member->tunnel->loop);
	if (member->near != NULL)
		(void)stream_watch(&member->near->stream, 0);
	if (member->blocked)
		(void)stream_watch(stream, 0);
	else
		redial(member);
}

static void
on_far_failed(struct stream *stream, const char *why)
{
	struct path *member = member_of(stream);

	member->blocked = false;
	if (member->open)
		on_far_ended(stream);
	else
		fail_dial(member, why);
}

static const struct stream_events far_events = {
	.ready = on_far_ready,
	.received = on_far_came,
	.ended = on_far_ended,
	.sent = on_sent,
	.failed = on_far_failed,
	.closed = on_closed,
};

static void
on_connected(uv_connect_t *connect, int status)
{
	struct path *member = connect->data;
	struct stream *far = &member->far->stream;
	int error = status;

	if (error == 0) {
		liveness_watch(get_socket(member->far), KEEP_ALIVE_MS);
		error = stream_secure(far,
		    tls_new_client(member->tunnel->context));
	}
	if (error == 0)
		error = stream_watch(far, STREAM_READ_BYTES);
	if (error != 0)
		fail_dial(member, uv_strerror(error));
}

static void
dial(struct path *member)
{
	struct sockaddr_storage address;
	int error;

	if (listener_address(member->node.router, &address) != 0)
		lose(member, "it has no router.peers");
	member->open = member->blocked = false;
	member->answer_bytes = 0;
	if (member->error[0] == '\0')
		member->requested_ms = uv_now(&member->tunnel->loop);
	member->error[0] = '\0';
	member->far = end_new(member, &far_events);
	member->connect.data = member;
	(void)uv_tcp_nodelay(&member->far->stream.uv.tcp, 1);
	error = uv_tcp_connect(&member->connect, &member->far->stream.uv.tcp,
	    (struct sockaddr *)&address, on_connected);
	if (error != 0)
		fail_dial(member, uv_strerror(error));
}

static void
listen_for(struct path *member)
{
	struct sockaddr_in address = { .sin_family = AF_INET,
		.sin_addr.s_addr = htonl(INADDR_LOOPBACK) };
	int length = sizeof(address);

	uv_tcp_init(&member->tunnel->loop, &member->listener);
	member->listener.data = member;
	if (uv_tcp_bind(&member->listener, (struct sockaddr *)&address,
	    0) != 0 ||
	    uv_listen((uv_stream_t *)&member->listener, 8, on_listener) != 0 ||
	    uv_tcp_getsockname(&member->listener, (struct sockaddr *)&address,
	    &length) != 0)
		lose(member, "cannot open a local port for it");
	member->port = ntohs(address.sin_port);
}

static int
read_rows(const struct tunnel *tunnel, enum drover_core_table table,
    struct table_rows *rows)
{
	struct drover_snapshot snapshot;
	int error = table_rows_bind(rows, tunnel->segment, table);

	if (error == 0)
		error = drover_snapshot_begin(tunnel->segment, &snapshot);
	if (error == 0)
		error = table_rows_add(rows, &snapshot, ROWS_MAX);
	if (error == 0 && !drover_snapshot_valid(&snapshot))
		error = -EAGAIN;
	return error;
}

/* Return true if the core reports the backend as up. */
static bool
is_backend_up(const struct tunnel *tunnel)
{
	struct table_rows backends = { .count = 0 };
	const struct drover_backend_row *row;
	bool up = false;
	size_t i;

	if (drover_segment_liveness(tunnel->segment, 0) ==
	    DROVER_WRITER_ALIVE &&
	    read_rows(tunnel, DROVER_TABLE_BACKEND, &backends) == 0)
		for (i = 0; (row = table_rows_at(&backends, i)) != NULL; i++)
			up |= row->state == DROVER_BACKEND_STATE_UP &&
			    strcmp(row->node, tunnel->options->node) == 0 &&
			    strcmp(row->name, tunnel->options->backend) == 0;
	table_rows_free(&backends);
	return up;
}

/* llama-server waits for one member at a time, so a hang shows which. */
static void
report_awaited(struct tunnel *tunnel, uint64_t now_ms)
{
	struct tunnel_report report = { .what = TUNNEL_READY };
	const struct path *member = now_ms - tunnel->awaited_ms >= AWAITED_MS ?
	    tunnel->awaited : NULL;

	if (member == tunnel->reported)
		return;
	tunnel->reported = member;
	if (member != NULL)
		str_clip(report.failure, sizeof(report.failure),
		    member->node.name);
	(void)send(tunnel->report, &report, sizeof(report), MSG_NOSIGNAL);
}

static void
on_poll(uv_timer_t *timer)
{
	struct tunnel *tunnel = timer->data;
	struct path *member = tunnel->members;
	uint64_t now_ms = uv_now(&tunnel->loop);

	for (; member < tunnel->members + tunnel->count; member++) {
		if (!member->open && now_ms - member->requested_ms > CONNECT_MS)
			lose(member, member->error[0] != '\0' ? member->error :
			    "the connection timed out");
		if (member->error[0] != '\0')
			redial(member);
		if (liveness_is_dead(get_socket(member->far), DEAD_MS))
			lose(member, "its host does not respond");
		if (member->near == NULL && member->left_ms != 0 &&
		    now_ms - member->left_ms > UNUSED_MS &&
		    is_backend_up(tunnel))
			exit_with(tunnel, true, member->node.name,
			    "llama-server does not use it: another build of "
			    "llama.cpp, or no layers (-ngl)");
	}
	report_awaited(tunnel, now_ms);
}

static void
find_member(struct path *member, const struct table_rows *nodes)
{
	const struct drover_node_row *row;
	size_t i;

	for (i = 0; (row = table_rows_at(nodes, i)) != NULL; i++)
		if (strcmp(row->name, member->node.name) == 0) {
			member->node = *row;
			return;
		}
	lose(member, "no node of this cluster has that name");
}

static void
find_members(struct tunnel *tunnel, const struct tunnel_options *options)
{
	struct table_rows nodes = { .count = 0 };
	const char *names = options->members;
	struct path *member = tunnel->members;
	char path[PATH_MAX];

	str_setf(path, sizeof(path), "%s/core.seg", options->runtime);
	if (drover_segment_attach(&tunnel->segment, path) != 0 ||
	    read_rows(tunnel, DROVER_TABLE_NODE, &nodes) != 0)
		exit_with(tunnel, false, "its members", "not known yet");
	for (; tunnel->count < GROUP_MEMBERS_MAX &&
	    group_next(&names, member->node.name); tunnel->count++) {
		member->tunnel = tunnel;
		find_member(member++, &nodes);
	}
	table_rows_free(&nodes);
}

void
tunnel_run(const struct tunnel_options *options)
{
	static struct tunnel tunnel;
	char directory[PATH_MAX], detail[TLS_DETAIL_BYTES];
	pid_t parent = getppid();
	uid_t user = geteuid();
	struct stat owner;
	size_t i;

	tunnel.report = options->report;
	tunnel.options = options;
	/*
	 * Read these files as the service user, who owns them, and not as
	 * root.
	 */
	if (stat(options->state, &owner) != 0 || seteuid(owner.st_uid) != 0)
		exit_with(&tunnel, false, "this node", strerror(errno));
	find_members(&tunnel, options);
	str_setf(directory, sizeof(directory), "%s/cluster", options->state);
	tunnel.context = tls_router_context(directory, detail);
	if (tunnel.context == NULL)
		exit_with(&tunnel, false, "this node", detail);
	/* Keep the server's user from reading the router's key in memory. */
	if (seteuid(user) != 0 || runner_become(options->runner) != 0 ||
	    prctl(PR_SET_DUMPABLE, 0) != 0 ||
	    prctl(PR_SET_PDEATHSIG, SIGKILL) != 0 || getppid() != parent ||
	    uv_loop_init(&tunnel.loop) != 0 ||
	    socket_diag_open(&tunnel.sockets) != 0)
		exit_with(&tunnel, false, "this node", strerror(errno));
	for (i = 0; i < tunnel.count; i++) {
		listen_for(&tunnel.members[i]);
		dial(&tunnel.members[i]);
	}
	uv_timer_init(&tunnel.loop, &tunnel.look);
	tunnel.look.data = &tunnel;
	uv_timer_start(&tunnel.look, on_poll, POLL_MS, POLL_MS);
	(void)uv_run(&tunnel.loop, UV_RUN_DEFAULT);
	_exit(1);
}
