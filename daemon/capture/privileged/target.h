/* Identifies the model server at a URL.  This needs root, and blocks. */
#ifndef DROVER_CAPTURE_TARGET_H
#define DROVER_CAPTURE_TARGET_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#define CAPTURE_LISTENERS_MAX	16

struct capture_target {
	int		pid;
	/* A descriptor that shows its exit, or -1 before Linux 5.3. */
	int		pidfd;
	/* The port in the server's network namespace. */
	uint16_t	port;
	/* The inodes of the server's sockets that listen on that port. */
	uint64_t	listeners[CAPTURE_LISTENERS_MAX];
	size_t		listener_count;
	/* A listener on all IPv6 addresses does not also accept IPv4. */
	bool		is_ipv6_only;
};

/*
 * Find the server, and move this process into its network namespace.  Returns
 * NULL, or a static clause that says why there is no server to read.
 */
const char *capture_target_enter(struct capture_target *target,
	    const char *url);

#endif
