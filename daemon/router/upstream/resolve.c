#include "router/upstream/resolve.h"

#include <netdb.h>
#include <string.h>

#include "lib/clock.h"

/* How long a resolved address is cached. */
#define RESOLVED_MS	10000
#define NAMES_SLOW_MS	1000
#define NAMES_PAUSE_MS	60000

/* Add the first address of a family, if there is one. */
static void
add_address(struct upstream *upstream, const struct addrinfo *found, int family)
{
	while (found != NULL && found->ai_family != family)
		found = found->ai_next;
	if (found != NULL)
		memcpy(&upstream->addresses[upstream->address_count++],
		    found->ai_addr, found->ai_addrlen);
}

/* Returns false and leaves *upstream unchanged on failure. */
static bool
resolve_url(struct upstream *upstream, int flags)
{
	const struct http_url *url = &upstream->url;
	struct addrinfo hints = { .ai_socktype = SOCK_STREAM,
		.ai_flags = flags };
	struct addrinfo *found;

	if (getaddrinfo(url->host, url->port, &hints, &found) != 0)
		return false;
	memset(upstream->addresses, 0, sizeof(upstream->addresses));
	upstream->address_count = 0;
	/* Most backends listen on IPv4, so try it first. */
	add_address(upstream, found, AF_INET);
	add_address(upstream, found, AF_INET6);
	freeaddrinfo(found);
	return true;
}

void
resolve_upstream(struct dispatch *dispatch, struct upstream *upstream,
    bool reached, int64_t *names_ms)
{
	int64_t now_ms = clock_ms(CLOCK_MONOTONIC), took_ms;
	struct upstream cached;

	if (resolve_url(upstream, AI_NUMERICHOST))
		return;
	if (dispatch_upstream(
		dispatch, upstream->node, upstream->backend, &cached) &&
	    strcmp(cached.url.authority, upstream->url.authority) == 0) {
		memcpy(upstream->addresses, cached.addresses,
		    sizeof(upstream->addresses));
		upstream->address_count = cached.address_count;
		upstream->resolved_ms = cached.resolved_ms;
	}
	/* A backend may come back with a different address. */
	if (!reached)
		upstream->resolved_ms = -RESOLVED_MS;
	if (!reached || now_ms < *names_ms ||
	    (upstream->address_count > 0 &&
	    now_ms < upstream->resolved_ms + RESOLVED_MS))
		return;
	(void)resolve_url(upstream, 0);
	upstream->resolved_ms = clock_ms(CLOCK_MONOTONIC);
	took_ms = upstream->resolved_ms - now_ms;
	if (took_ms > NAMES_SLOW_MS)
		*names_ms = upstream->resolved_ms + NAMES_PAUSE_MS;
}
