/*
 * Determines where a request comes from: this machine or another, and which
 * web page in a browser.  Thread-safe unless noted otherwise.
 */
#ifndef DROVER_ROUTER_AUTH_ORIGIN_H
#define DROVER_ROUTER_AUTH_ORIGIN_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>
#include <netinet/in.h>

#define ORIGIN_ADDRESSES_MAX	64

/* The addresses of this machine. */
struct origin_addresses {
	struct in6_addr	list[ORIGIN_ADDRESSES_MAX];	/* IPv4 is mapped */
	/* The interface of a link-local address, or 0. */
	uint32_t	scopes[ORIGIN_ADDRESSES_MAX];
	size_t		count;
};

/* Open a socket that reports address changes.  Returns -1 on failure. */
int	origin_watch(void);
/* Check for changes since the last call.  Always true if watch is -1. */
bool	origin_has_changed(int watch);
void	origin_refresh(struct origin_addresses *addresses);
bool	origin_is_here(const struct origin_addresses *addresses,
	    const struct sockaddr *address);
/*
 * Format an address, or store "" if it might not fit.  "::ffff:192.0.2.7" is
 * written as "192.0.2.7".
 */
void	origin_text(const struct sockaddr *address, char *text, size_t size);

/*
 * Check that a Host header is a name of this machine or a literal address.
 * Any other name, including those under .local and .internal that Ollama
 * accepts, could be controlled by someone else in the DNS or on the local
 * network.  Their page could then reach the router through a local user's
 * browser (DNS rebinding).  Names in the hosts file are safe, because they are
 * resolved locally.
 */
#define ORIGIN_HOSTS	"/etc/hosts"
bool	origin_host_is_own(const char *host, const char *hosts);

/* Classifies the web page that made a request. */
enum origin_page {
	ORIGIN_FOREIGN,
	/*
	 * A page from the browser's own machine, or an app.  Ollama allows
	 * these by default.
	 */
	ORIGIN_LOCAL,
	ORIGIN_MATCHED,		/* matches a pattern in router.origins */
	ORIGIN_NAMED,		/* listed exactly in router.origins */
	ORIGIN_OWN		/* served by this router */
};
/* Classify an Origin header, given router.origins and the Host header. */
enum origin_page origin_page(const char *list, const char *origin,
	    const char *host);

#endif
