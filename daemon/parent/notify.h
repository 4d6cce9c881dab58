/*
 * The sd_notify(3) protocol.  If the environment names no socket, the
 * functions do nothing and succeed.
 */
#ifndef DROVER_PARENT_NOTIFY_H
#define DROVER_PARENT_NOTIFY_H

#include <stdint.h>
#include <sys/socket.h>
#include <sys/un.h>

struct notify {
	int			socket;		/* -1 if disabled */
	int64_t			watchdog_ns;	/* ping interval, or 0 */
	struct sockaddr_un	address;
	socklen_t		address_length;
};

/* Read NOTIFY_SOCKET, WATCHDOG_USEC and WATCHDOG_PID. */
int	notify_open(struct notify *notify);
/* Send newline-separated assignments.  This never blocks. */
void	notify_send(const struct notify *notify, const char *text);

#endif
