#include "intercept/router_link.h"

#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/un.h>
#include <unistd.h>

#include "lib/clock.h"
#include "lib/descriptor.h"
#include "lib/str.h"

/* A false alarm does little harm, because clients then reach the server. */
#define HANG_MS		5000
#define SEND_LIMIT_S	2

int
router_link_open(struct router_link *link,
    const struct intercept_settings *settings)
{
	struct sockaddr_un address = { .sun_family = AF_UNIX };

	*link = (struct router_link){ .socket = -1, .user = settings->router,
		.listener = socket(AF_UNIX,
		    SOCK_SEQPACKET | SOCK_NONBLOCK | SOCK_CLOEXEC, 0) };
	if (link->listener == -1)
		return -errno;
	str_setf(address.sun_path, sizeof(address.sun_path), INTERCEPT_SOCKET,
	    settings->backend);
	(void)mkdir(INTERCEPT_RUNTIME, 0755);
	(void)unlink(address.sun_path);
	if (bind(link->listener, (void *)&address, sizeof(address)) != 0 ||
	    chmod(address.sun_path, 0600) != 0 ||
	    chown(address.sun_path, link->user, 0) != 0 ||
	    listen(link->listener, 4) != 0)
		return -errno;
	return 0;
}

int
router_link_descriptor(const struct router_link *link)
{
	return link->socket != -1 ? link->socket : link->listener;
}

static void
accept_router(struct router_link *link)
{
	const struct timeval limit = { .tv_sec = SEND_LIMIT_S };

	link->socket = accept4(link->listener, NULL, NULL, SOCK_CLOEXEC);
	if (link->socket == -1)
		return;
	if (!descriptor_peer_is(link->socket, link->user) ||
	    setsockopt(link->socket, SOL_SOCKET, SO_SNDTIMEO, &limit,
	    sizeof(limit)) != 0)
		router_link_drop(link);
}

bool
router_link_poll(struct router_link *link)
{
	ssize_t length;

	if (link->socket == -1) {
		accept_router(link);
		return true;
	}
	length = recv(link->socket, &link->answer, 1, MSG_DONTWAIT);
	if (length == 1)
		link->pinged_ms = 0;
	else if (length == 0 || errno != EAGAIN)
		return false;
	return link->pinged_ms == 0 ||
	    clock_ms(CLOCK_MONOTONIC) - link->pinged_ms < HANG_MS;
}

void
router_link_send(struct router_link *link,
    const struct intercept_message *message, int client)
{
	if (link->socket == -1)
		return;
	if (message->type == INTERCEPT_PING && link->pinged_ms == 0)
		link->pinged_ms = clock_ms(CLOCK_MONOTONIC);
	/* After the shutdown, router_link_poll() reports the failure. */
	if (!descriptor_send(link->socket, message, sizeof(*message), client))
		(void)shutdown(link->socket, SHUT_RDWR);
}

void
router_link_drop(struct router_link *link)
{
	close(link->socket);
	link->socket = -1;
	link->answer = 0;
	link->pinged_ms = 0;
}
