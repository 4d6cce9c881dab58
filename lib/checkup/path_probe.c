#include "checkup/path_probe.h"

#include <assert.h>
#include <errno.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <poll.h>
#include <sys/ioctl.h>
#include <sys/socket.h>
#include <unistd.h>

#include <linux/sockios.h>

#include "lib/clock.h"
#include "lib/util.h"
#include "net/dial.h"
#include "net/listener_address.h"

#define CONNECT_MS	3000
/* This must be shorter than the time that a server allows for a handshake. */
#define RESPONSE_MS	2000
#define RECORD_BYTES	16000
#define TLS_HANDSHAKE	22

struct path_attempt {
	struct path_probe	*probe;
	struct pollfd		*slot;		/* its fd is -1 when finished */
	int64_t			 deadline_ms;
	int			 large_bytes;	/* 0 until they are sent */
};

static void
finish_attempt(struct path_attempt *attempt, enum path_result result, int error)
{
	attempt->probe->result = result;
	attempt->probe->error = error;
	close(attempt->slot->fd);
	attempt->slot->fd = -1;
}

static void
start_attempt(struct path_attempt *attempt)
{
	const struct linger discard = { .l_onoff = 1 };
	struct sockaddr_storage address;
	int error, fd = -1;

	attempt->probe->result = PATH_UNKNOWN;
	if (listener_address(attempt->probe->address, &address) == 0)
		fd = dial_open(&address);
	*attempt->slot = (struct pollfd){ .fd = MAX(fd, -1),
	    .events = POLLOUT };
	if (fd < 0)
		return;
	(void)setsockopt(fd, SOL_SOCKET, SO_LINGER, &discard, sizeof(discard));
	attempt->deadline_ms = clock_ms(CLOCK_MONOTONIC) + CONNECT_MS;
	error = dial_start(fd, &address);
	if (error != 0)
		finish_attempt(attempt, PATH_CLOSED, -error);
}

static void
send_record(struct path_attempt *attempt)
{
	static const char body[RECORD_BYTES];
	unsigned char head[5] = { TLS_HANDSHAKE, 3, 1 };
	struct tcp_info info = { 0 };
	int fd = attempt->slot->fd, error = 0;
	socklen_t length = sizeof(error);
	size_t bytes;

	(void)getsockopt(fd, SOL_SOCKET, SO_ERROR, &error, &length);
	if (error != 0) {
		finish_attempt(attempt, PATH_CLOSED, error);
		return;
	}
	length = sizeof(info);
	(void)getsockopt(fd, IPPROTO_TCP, TCP_INFO, &info, &length);
	bytes = MIN((size_t)info.tcpi_snd_mss * 2 + 1, sizeof(body));
	head[3] = (unsigned char)(bytes >> 8);
	head[4] = (unsigned char)bytes;
	(void)send(fd, head, sizeof(head), MSG_NOSIGNAL | MSG_EOR);
	(void)send(fd, body, bytes, MSG_NOSIGNAL);
	attempt->probe->mtu = (int)info.tcpi_pmtu;
	attempt->large_bytes = (int)bytes;
	attempt->deadline_ms = clock_ms(CLOCK_MONOTONIC) + RESPONSE_MS;
	attempt->slot->events = POLLIN;
}

/* The number of unacknowledged bytes shows which packets have arrived. */
static enum path_result
explain_timeout(const struct path_attempt *attempt)
{
	int pending;

	if (attempt->large_bytes == 0)
		return PATH_CLOSED;
	if (ioctl(attempt->slot->fd, SIOCOUTQ, &pending) != 0 || pending == 0)
		return PATH_SILENT;
	return pending == attempt->large_bytes ? PATH_BLACK_HOLE : PATH_CLOSED;
}

static void
advance_attempt(struct path_attempt *attempt, int64_t now_ms)
{
	if (attempt->slot->revents != 0 && attempt->large_bytes == 0)
		send_record(attempt);
	else if (attempt->slot->revents != 0)
		finish_attempt(attempt, PATH_WORKS, 0);
	else if (now_ms >= attempt->deadline_ms)
		finish_attempt(attempt, explain_timeout(attempt), ETIMEDOUT);
}

void
path_probe_run(struct path_probe *probes, size_t count)
{
	struct path_attempt attempts[PATH_PROBES_MAX];
	struct pollfd slots[PATH_PROBES_MAX];
	int64_t now_ms, next_ms;
	size_t i;

	assert(count <= PATH_PROBES_MAX);
	for (i = 0; i < count; i++) {
		attempts[i] = (struct path_attempt){ .probe = &probes[i],
			.slot = &slots[i] };
		start_attempt(&attempts[i]);
	}
	for (;;) {
		next_ms = INT64_MAX;
		for (i = 0; i < count; i++)
			if (slots[i].fd != -1)
				next_ms = MIN(next_ms, attempts[i].deadline_ms);
		if (next_ms == INT64_MAX)
			return;
		/* Read the clock first, in case this process is stalled. */
		now_ms = clock_ms(CLOCK_MONOTONIC);
		(void)poll(slots, count, (int)MAX(next_ms - now_ms, 0));
		for (i = 0; i < count; i++)
			if (slots[i].fd != -1)
				advance_attempt(&attempts[i], now_ms);
	}
}
