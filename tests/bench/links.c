/*
 * Measure a member's CPU time for 2000 links: per heartbeat exchange, per
 * 300-byte request and response, and per connection.  The baseline is a
 * process that echoes the same bytes over plain TCP.
 */
#include <arpa/inet.h>
#include <errno.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/prctl.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <time.h>
#include <unistd.h>

#include "cluster/links_internal.h"
#include "tls/authority.h"
#include "tls/stream.h"
#include "wire.h"

#define NODES		2000
#define MESSAGE_BYTES	300
#define BEAT_BYTES	(LINK_HEAD_BYTES + 24)
/* The message rate per node. */
#define MESSAGES_A_SECOND	2
#define TICK_MS		10

struct node {
	struct links	*links;
	uv_tcp_t	 tcp;		/* for the baseline */
	uv_connect_t	 connect;
	bool		 up;
};

static char directory[64];
static struct node nodes[NODES];
static unsigned int count = NODES;
static unsigned int seconds = 10;
static unsigned int ups;
static uv_loop_t loop;
static char payload[64 << 10];

static void
require(int condition, const char *what)
{
	if (condition)
		return;
	fprintf(stderr, "%s: %s\n", what, strerror(errno));
	exit(1);
}

static void
path_of(char *path, size_t size, const char *name)
{
	snprintf(path, size, "%s/%s", directory, name);
}

/* Create a node's certificate in its own directory. */
static void
certify(const char *name)
{
	char path[128], request[PEM_BYTES], certificate[PEM_BYTES];
	char authority[PEM_BYTES], detail[TLS_DETAIL_BYTES];
	struct identity identity = { .cluster = "bench", .number = 1 };

	snprintf(identity.node, sizeof(identity.node), "%s", name);
	path_of(path, sizeof(path), name);
	require(mkdir(path, 0700) == 0 &&
	    authority_request(path, request, detail) == 0 &&
	    authority_sign(directory, request, &identity, 86400, certificate,
	    detail) == 0 && authority_certificate(directory, authority,
	    detail) == 0 && authority_install(path, certificate, authority,
	    detail) == 0, path);
}

static bool
on_admit(void *context, const struct identity *identity,
    char detail[LINKS_DETAIL_BYTES], struct link_reason *reason)
{
	(void)reason;
	(void)context;
	(void)identity;
	(void)detail;
	return true;
}

static void
on_up(void *context, const char *node, uint64_t server, const char *hello)
{
	(void)context;
	(void)node;
	(void)server;
	(void)hello;
	ups++;
}

static void
on_down(void *context, const char *node, const char *why,
    const struct link_reason *reason)
{
	(void)reason;
	(void)context;
	(void)node;
	(void)why;
	ups--;
}

static void
on_heard(void *context, const char *node)
{
	(void)context;
	(void)node;
}

static void
on_asked(void *context, const char *node, uint16_t type, const void *bytes,
    size_t length)
{
	links_send(*(struct links **)context, node, type, bytes, length);
}

static void
on_answered(void *context, const char *node, uint16_t type,
    const void *bytes, size_t length)
{
	(void)context;
	(void)node;
	(void)type;
	(void)bytes;
	(void)length;
}

static void
start(struct links **links, const char *name, bool serves)
{
	char path[128], detail[LINKS_DETAIL_BYTES];
	struct links_options options = {
		.loop = &loop,
		.directory = path,
		.events = { .context = links, .admit = on_admit, .up = on_up,
			.down = on_down, .heard = on_heard,
			.received = serves ? on_asked : on_answered },
	};

	path_of(path, sizeof(path), name);
	require(links_start(links, &options, detail) == 0, detail);
}

/* Run the member until it is killed. */
static void
serve_links(const char *address, int ready)
{
	char detail[LINKS_DETAIL_BYTES];
	struct links *links;

	start(&links, "member", true);
	require(links_listen(links, address, detail) == 0, detail);
	require(write(ready, "", 1) == 1, "ready");
	uv_run(&loop, UV_RUN_DEFAULT);
}

static void
on_allocate(uv_handle_t *handle, size_t suggested, uv_buf_t *buffer)
{
	(void)handle;
	(void)suggested;
	*buffer = uv_buf_init(payload, sizeof(payload));
}

static void
on_echo(uv_stream_t *stream, ssize_t got, const uv_buf_t *buffer)
{
	uv_buf_t answer = uv_buf_init(buffer->base, (unsigned int)got);

	if (got > 0)
		require(uv_try_write(stream, &answer, 1) == got, "write");
}

static void
on_connection(uv_stream_t *listener, int status)
{
	uv_tcp_t *tcp = malloc(sizeof(*tcp));

	require(status == 0 && tcp != NULL, "connection");
	uv_tcp_init(listener->loop, tcp);
	require(uv_accept(listener, (uv_stream_t *)tcp) == 0, "accept");
	uv_tcp_nodelay(tcp, 1);
	uv_read_start((uv_stream_t *)tcp, on_allocate, on_echo);
}

/* Run the baseline echo server. */
static void
serve_plain(const char *address, int ready)
{
	uv_tcp_t *listener = NULL;

	require(listener_move(&listener, &loop, address, on_connection,
	    NULL) == 0, address);
	require(write(ready, "", 1) == 1, "ready");
	uv_run(&loop, UV_RUN_DEFAULT);
}

static pid_t
spawn(void (*serve)(const char *, int), char address[ADDRESS_BYTES])
{
	struct sockaddr_in free_one = { .sin_family = AF_INET,
		.sin_addr.s_addr = htonl(INADDR_LOOPBACK) };
	socklen_t length = sizeof(free_one);
	int listener = socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);
	int ready[2];
	char byte;
	pid_t pid;

	/* Find a free port for the child to bind. */
	require(bind(listener, (struct sockaddr *)&free_one,
	    length) == 0 && getsockname(listener,
	    (struct sockaddr *)&free_one, &length) == 0 &&
	    pipe(ready) == 0, "port");
	close(listener);
	snprintf(address, ADDRESS_BYTES, "127.0.0.1:%d",
	    ntohs(free_one.sin_port));
	pid = fork();
	if (pid == 0) {
		prctl(PR_SET_PDEATHSIG, SIGKILL);
		uv_loop_init(&loop);
		serve(address, ready[1]);
		exit(1);
	}
	close(ready[1]);
	require(read(ready[0], &byte, 1) == 1, "server");
	close(ready[0]);
	return pid;
}

/* Return the process's CPU time in microseconds. */
static double
cpu_us(pid_t pid)
{
	struct timespec time;
	clockid_t clock;

	require(clock_getcpuclockid(pid, &clock) == 0 &&
	    clock_gettime(clock, &time) == 0, "clock");
	return (double)time.tv_sec * 1e6 + (double)time.tv_nsec / 1e3;
}

static uv_tcp_t *
connection_of(struct node *node)
{
	return node->links == NULL ? &node->tcp :
	    &peer_find(node->links, "member")->link->stream.uv.tcp;
}

/* Return the bytes sent and received on all connections. */
static uint64_t
count_bytes(void)
{
	uint64_t bytes = 0;
	int descriptor;
	unsigned int i;

	for (i = 0; i < count; i++) {
		require(uv_fileno((uv_handle_t *)connection_of(&nodes[i]),
		    &descriptor) == 0, "descriptor");
		bytes += wire_bytes(descriptor);
	}
	return bytes;
}

/* The nodes take turns to send messages of one size at a fixed total rate. */
struct traffic {
	size_t		bytes;		/* including the frame header */
	unsigned int	a_second;
	uint64_t	begun_ms;
	uint64_t	sent;
};

static void
send_one(struct node *node, size_t bytes)
{
	uv_buf_t buffer = uv_buf_init(payload, (unsigned int)bytes);

	if (node->links != NULL)
		require(links_send(node->links, "member", LINK_FREE, payload,
		    bytes - LINK_HEAD_BYTES) == 0, "send");
	else
		require(uv_try_write((uv_stream_t *)&node->tcp, &buffer,
		    1) == (int)bytes, "write");
}

static void
on_tick(uv_timer_t *timer)
{
	struct traffic *traffic = timer->data;
	uint64_t due = (uv_now(&loop) - traffic->begun_ms) *
	    traffic->a_second / 1000;

	for (; traffic->sent < due; traffic->sent++)
		send_one(&nodes[traffic->sent % count], traffic->bytes);
}

static void
on_over(uv_timer_t *timer)
{
	*(bool *)timer->data = true;
}

static void
run_for(uint64_t wait_ms)
{
	bool over = false;
	uv_timer_t timer;

	uv_timer_init(&loop, &timer);
	timer.data = &over;
	uv_timer_start(&timer, on_over, wait_ms, 0);
	while (!over)
		uv_run(&loop, UV_RUN_ONCE);
	uv_close((uv_handle_t *)&timer, NULL);
	uv_run(&loop, UV_RUN_NOWAIT);
}

struct cost {
	double	us;
	double	bytes;
};

/* Return the cost per node and second.  If bytes is 0, no messages are sent. */
static struct cost
measure(pid_t server, size_t bytes, unsigned int a_second)
{
	struct traffic traffic = { .bytes = bytes,
		.a_second = a_second * count };
	uint64_t bytes_before, us_before;
	struct cost cost;
	uv_timer_t timer;
	double scale = 1.0 / count / seconds;

	uv_timer_init(&loop, &timer);
	timer.data = &traffic;
	uv_update_time(&loop);
	traffic.begun_ms = uv_now(&loop);
	if (bytes > 0)
		uv_timer_start(&timer, on_tick, 0, TICK_MS);
	bytes_before = count_bytes();
	us_before = (uint64_t)cpu_us(server);
	run_for(1000 * seconds);
	cost.us = (cpu_us(server) - (double)us_before) * scale;
	cost.bytes = (double)(count_bytes() - bytes_before) * scale;
	uv_close((uv_handle_t *)&timer, NULL);
	run_for(100);
	return cost;
}

/* The first echo shows that the server has accepted the connection. */
static void
on_echoed(uv_stream_t *stream, ssize_t got, const uv_buf_t *buffer)
{
	struct node *node = (struct node *)stream->data;

	(void)buffer;
	require(got >= 0, "read");
	if (!node->up)
		ups++;
	node->up = true;
}

static void
on_connected(uv_connect_t *connect, int status)
{
	uv_tcp_t *tcp = (uv_tcp_t *)connect->handle;

	require(status == 0, "connect");
	uv_tcp_nodelay(tcp, 1);
	uv_read_start((uv_stream_t *)tcp, on_allocate, on_echoed);
	send_one(tcp->data, BEAT_BYTES);
}

/* Connect all nodes.  Returns the server's CPU time per connection. */
static double
connect_all(pid_t server, const char *address, bool plain)
{
	struct sockaddr_storage where;
	double before = cpu_us(server);
	char name[16];
	unsigned int i;

	require(listener_address(address, &where) == 0, address);
	ups = 0;
	for (i = 0; i < count; i++) {
		snprintf(name, sizeof(name), "n%u", i);
		if (!plain) {
			start(&nodes[i].links, name, false);
			require(links_want(nodes[i].links, "member", &address,
			    1) == 0, address);
			continue;
		}
		uv_tcp_init(&loop, &nodes[i].tcp);
		nodes[i].tcp.data = &nodes[i];
		require(uv_tcp_connect(&nodes[i].connect, &nodes[i].tcp,
		    (struct sockaddr *)&where, on_connected) == 0, address);
	}
	while (ups < count)
		uv_run(&loop, UV_RUN_ONCE);
	return (cpu_us(server) - before) / count;
}

static void
disconnect_all(void)
{
	unsigned int i;

	for (i = 0; i < count; i++) {
		if (nodes[i].links != NULL)
			links_stop(nodes[i].links);
		else
			uv_close((uv_handle_t *)&nodes[i].tcp, NULL);
		nodes[i].links = NULL;
	}
	uv_run(&loop, UV_RUN_DEFAULT);
}

static void
report(const char *name, double value, double peer, const char *unit)
{
	printf("{\"name\": \"links/%s\", \"value\": %.2f, "
	    "\"unit\": \"%s\", \"peer\": \"the same bytes over plain "
	    "TCP\", \"ratio\": %.2f}\n", name, value, unit, value / peer);
	fflush(stdout);
}

struct costs {
	double		connect_us;
	struct cost	beat;
	struct cost	message;
};

/* Links send their own heartbeats.  For the baseline, they are simulated. */
static struct costs
measure_all(bool plain)
{
	const unsigned int beats = 1000 / LINKS_HEARTBEAT_MS;
	char address[ADDRESS_BYTES];
	pid_t server = spawn(plain ? serve_plain : serve_links, address);
	struct costs costs;
	struct cost both;

	costs.connect_us = connect_all(server, address, plain);
	run_for(100 * seconds);
	both = measure(server, plain ? BEAT_BYTES : 0, beats);
	costs.beat = (struct cost) { both.us / beats, both.bytes / beats };
	both = measure(server, MESSAGE_BYTES + LINK_HEAD_BYTES,
	    MESSAGES_A_SECOND);
	if (!plain) {
		both.us -= costs.beat.us * beats;
		both.bytes -= costs.beat.bytes * beats;
	}
	costs.message = (struct cost) { both.us / MESSAGES_A_SECOND,
		both.bytes / MESSAGES_A_SECOND };
	disconnect_all();
	kill(server, SIGKILL);
	waitpid(server, NULL, 0);
	return costs;
}

int
main(int argc, char **argv)
{
	char name[16], detail[TLS_DETAIL_BYTES], command[96];
	struct costs links, plain;
	unsigned int i;

	signal(SIGPIPE, SIG_IGN);
	if (argc > 1 && strcmp(argv[1], "--smoke") == 0) {
		count = 10;
		seconds = 1;
	}
	/* Prefer a tmpfs, because 2000 nodes sync their files. */
	strcpy(directory, access("/dev/shm", W_OK) == 0 ?
	    "/dev/shm/drover-bench-XXXXXX" : "/tmp/drover-bench-XXXXXX");
	require(mkdtemp(directory) != NULL &&
	    authority_make(directory, "bench", detail) == 0, directory);
	certify("member");
	for (i = 0; i < count; i++) {
		snprintf(name, sizeof(name), "n%u", i);
		certify(name);
	}
	uv_loop_init(&loop);
	links = measure_all(false);
	plain = measure_all(true);
	report("beat", links.beat.us, plain.beat.us, "us");
	report("beat-bytes", links.beat.bytes, plain.beat.bytes, "B");
	report("message", links.message.us, plain.message.us, "us");
	report("message-bytes", links.message.bytes, plain.message.bytes,
	    "B");
	report("connect", links.connect_us, plain.connect_us, "us");
	snprintf(command, sizeof(command), "rm -rf '%s'", directory);
	return system(command) == 0 ? 0 : 1;
}
