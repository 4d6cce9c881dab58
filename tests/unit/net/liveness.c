/* Test that a busy peer keeps its connection, and that a dead one does not. */
#include <netinet/in.h>
#include <netinet/tcp.h>

#include <poll.h>
#include <unistd.h>

#include "lib/clock.h"
#include "net/liveness.h"
#include "tests/unit/suite.h"
#include "tls/stream.h"

#define DEAD_MS		2000
#define HANG_MS		60000
/* TCP_RTO_MAX_MS, which older headers lack. */
#define BACKOFF_OPTION	44

struct connection {
	int	ours, theirs;
};

static struct connection
connect_to_self(void)
{
	struct sockaddr_in address = { .sin_family = AF_INET,
		.sin_addr.s_addr = htonl(INADDR_LOOPBACK) };
	int listener = socket(AF_INET, SOCK_STREAM, 0);
	struct connection made = { .ours = socket(AF_INET, SOCK_STREAM, 0) };
	socklen_t length = sizeof(address);

	CU_ASSERT_FATAL(bind(listener, (void *)&address, length) == 0 &&
	    listen(listener, 1) == 0 &&
	    getsockname(listener, (void *)&address, &length) == 0 &&
	    connect(made.ours, (void *)&address, length) == 0);
	made.theirs = accept(listener, NULL, NULL);
	close(listener);
	liveness_watch(made.ours, DEAD_MS);
	return made;
}

/* Return an option's value, or -1 if the kernel does not have it. */
static int
get_option(int fd, int level, int name)
{
	socklen_t length = sizeof(int);
	int value;

	return getsockopt(fd, level, name, &value, &length) == 0 ? value : -1;
}

/* Send until the peer's buffer and ours stay full. */
static void
fill(struct connection connection)
{
	static const char bytes[65536];
	struct pollfd slot = { .fd = connection.ours, .events = POLLOUT };

	do
		while (send(slot.fd, bytes, sizeof(bytes), MSG_DONTWAIT) > 0)
			continue;
	while (poll(&slot, 1, 300) == 1 && slot.revents == POLLOUT);
}

/*
 * Make the peer drop every packet, as a host without power does, by requiring a
 * higher TTL than ours.  A socket filter would need root on some kernels.
 */
static void
power_off(struct connection connection)
{
	const int sent = 64, required = 255;

	CU_ASSERT_EQUAL_FATAL(setsockopt(connection.ours, IPPROTO_IP, IP_TTL,
	    &sent, sizeof(sent)), 0);
	CU_ASSERT_EQUAL_FATAL(setsockopt(connection.theirs, IPPROTO_IP,
	    IP_MINTTL, &required, sizeof(required)), 0);
}

/* Return true if the kernel or the poll gives up within the time. */
static bool
is_lost_within(struct connection connection, int64_t time_ms)
{
	const int64_t until_ms = clock_ms(CLOCK_MONOTONIC) + time_ms;
	struct pollfd slot = { .fd = connection.ours };

	while (clock_ms(CLOCK_MONOTONIC) < until_ms)
		if (poll(&slot, 1, 50) == 1 ||
		    liveness_is_dead(slot.fd, DEAD_MS))
			return true;
	return false;
}

static void
disconnect(struct connection connection)
{
	close(connection.ours);
	close(connection.theirs);
}

static void
on_closed(struct stream *stream)
{
	(void)stream;
}

static void
only_dead_peers_are_lost(void)
{
	struct connection idle = connect_to_self(), busy = connect_to_self();
	struct connection dead_idle = connect_to_self();
	struct connection dead_sent = connect_to_self();
	struct connection dead_busy = connect_to_self();

	fill(busy);
	fill(dead_busy);
	power_off(dead_idle);
	power_off(dead_sent);
	power_off(dead_busy);
	CU_ASSERT_EQUAL(send(dead_sent.ours, "x", 1, 0), 1);
	CU_ASSERT_FALSE(is_lost_within(busy, 2 * DEAD_MS));
	CU_ASSERT_FALSE(is_lost_within(idle, 100));
	CU_ASSERT_TRUE(is_lost_within(dead_idle, HANG_MS));
	CU_ASSERT_TRUE(is_lost_within(dead_sent, HANG_MS));
	CU_ASSERT_TRUE(is_lost_within(dead_busy, HANG_MS));
	disconnect(idle);
	disconnect(busy);
	disconnect(dead_idle);
	disconnect(dead_sent);
	disconnect(dead_busy);
}

static void
stream_waits_for_busy_peer(void)
{
	static const struct stream_events events = { .closed = on_closed };
	static struct stream_scratch scratch;
	int backoff_ms, fd = socket(AF_INET, SOCK_STREAM, 0);
	struct stream stream;
	uv_loop_t loop;

	uv_loop_init(&loop);
	stream_init(&stream, &loop, UV_TCP, &events, &scratch);
	CU_ASSERT_EQUAL(uv_tcp_open(&stream.uv.tcp, fd), 0);
	stream_keep_alive(&stream);
	CU_ASSERT_EQUAL(get_option(fd, IPPROTO_TCP, TCP_USER_TIMEOUT), 0);
	CU_ASSERT_EQUAL(get_option(fd, SOL_SOCKET, SO_KEEPALIVE), 1);
	CU_ASSERT_EQUAL(get_option(fd, IPPROTO_TCP, TCP_KEEPIDLE) +
	    get_option(fd, IPPROTO_TCP, TCP_KEEPINTVL) *
	    get_option(fd, IPPROTO_TCP, TCP_KEEPCNT), 20);
	backoff_ms = get_option(fd, IPPROTO_TCP, BACKOFF_OPTION);
	CU_ASSERT(backoff_ms == -1 || backoff_ms < 7000);
	stream_close(&stream);
	uv_run(&loop, UV_RUN_DEFAULT);
	CU_ASSERT_EQUAL(uv_loop_close(&loop), 0);
}

static const struct suite_test tests[] = {
	{ "only dead peers are lost", only_dead_peers_are_lost },
	{ "a stream has no time limit for a busy peer",
	    stream_waits_for_busy_peer },
};

SUITE_MAIN("net-liveness", tests)
