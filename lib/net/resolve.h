/*
 * Turn a host into the addresses to try.  Every caller gets the same order, so
 * that the core, the router and the effector find the same server: IPv4 first,
 * because most servers listen only there, and then the families in turn.
 *
 * A host is a name or a literal address; see address_of_literal().  A wildcard
 * address becomes the loopback address, to which Linux would connect.
 */
#ifndef DROVER_NET_RESOLVE_H
#define DROVER_NET_RESOLVE_H

#include <sys/socket.h>

#include <stddef.h>

#include <uv.h>

#define RESOLVE_ADDRESSES_MAX	32

struct resolved {
	struct sockaddr_storage	addresses[RESOLVE_ADDRESSES_MAX];
	size_t			count;
};

/*
 * These return 0 with at least one address, or a negative errno or UV_EAI_*
 * value with none.  Any thread may call them.
 */

/* Accept only a literal address, and therefore never block. */
int	resolve_literal(struct resolved *found, const char *host,
	    const char *port);
/* Also look up a name, which blocks for the timeouts in resolv.conf(5). */
int	resolve_host(struct resolved *found, const char *host,
	    const char *port);

struct resolve_request;

typedef void	resolve_done(void *context, int error,
		    const struct resolved *found);

/*
 * Look up a name in the loop's thread pool.  Unless this fails, done() is
 * called later, and the request is then freed.  The caller keeps its own
 * deadline, because a running lookup cannot be interrupted.
 */
int	resolve_start(struct resolve_request **request, uv_loop_t *loop,
	    const char *host, const char *port, resolve_done *done,
	    void *context);
/* Give up a pending request.  Its done() is not called. */
void	resolve_cancel(struct resolve_request *request);

/* Describe an error of these functions. */
const char *resolve_strerror(int error);

#endif
