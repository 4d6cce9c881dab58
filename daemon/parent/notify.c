#include "parent/run.h"

#include <errno.h>
#include <stddef.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

static int
address_set(struct notify *notify, const char *path)
{
	size_t length = strlen(path);

	if ((path[0] != '/' && path[0] != '@') ||
	    length >= sizeof(notify->address.sun_path))
		return -EINVAL;
	notify->address.sun_family = AF_UNIX;
	memcpy(notify->address.sun_path, path, length);
	notify->address_length = (socklen_t)(offsetof(struct sockaddr_un,
	    sun_path) + length);
	/* A leading "@" selects the abstract namespace. */
	if (path[0] == '@')
		notify->address.sun_path[0] = '\0';
	else
		notify->address_length++;
	return 0;
}

/* Ping at half the watchdog timeout, as sd_watchdog_enabled(3) advises. */
static int64_t
watchdog_period_ns(void)
{
	const char *period = getenv("WATCHDOG_USEC");
	const char *pid = getenv("WATCHDOG_PID");
	long long microseconds;

	if (period == NULL ||
	    (pid != NULL && strtol(pid, NULL, 10) != (long)getpid()))
		return 0;
	microseconds = strtoll(period, NULL, 10);
	if (microseconds <= 0 || microseconds > INT64_C(1000000000000))
		return 0;
	return microseconds * 1000 / 2;
}

int
notify_open(struct notify *notify)
{
	const char *path = getenv("NOTIFY_SOCKET");

	*notify = (struct notify){ .socket = -1 };
	if (path == NULL || path[0] == '\0')
		return 0;
	notify->watchdog_ns = watchdog_period_ns();
	if (address_set(notify, path) != 0)
		return -EINVAL;
	notify->socket = socket(AF_UNIX, SOCK_DGRAM | SOCK_CLOEXEC |
	    SOCK_NONBLOCK, 0);
	return notify->socket == -1 ? -errno : 0;
}

void
notify_send(const struct notify *notify, const char *text)
{
	if (notify->socket == -1)
		return;
	(void)sendto(notify->socket, text, strlen(text), MSG_NOSIGNAL,
	    (const struct sockaddr *)&notify->address,
	    notify->address_length);
}
