/*
 * Where a request is from: this machine or another, and whose web page in a
 * browser.  Any thread may look, but where it says otherwise.
 */
#ifndef DROVER_ROUTER_ORIGIN_H
#define DROVER_ROUTER_ORIGIN_H

#include <stdbool.h>
#include <stddef.h>
#include <netinet/in.h>

#define ORIGIN_ADDRESSES_MAX	64

/* The addresses that this machine has. */
struct origin_addresses {
	struct in6_addr	list[ORIGIN_ADDRESSES_MAX];	/* IPv4 as mapped */
	size_t		count;
};

/* A socket that hears when they change; -1: there is none to be had. */
int	origin_watch(void);
/* Since the last time; always, of -1. */
bool	origin_has_news(int watch);
void	origin_look(struct origin_addresses *addresses);
bool	origin_is_here(const struct origin_addresses *addresses,
	    const struct sockaddr *address);
/* "192.0.2.7", also where it came as "::ffff:192.0.2.7". */
void	origin_text(const struct sockaddr *address, char *text, size_t size);

/*
 * Is that a name of this machine, or an address of any?  Any other name,
 * though Ollama takes those in .local and .internal, somebody else can have in
 * the DNS or on the same network: a page of that one would be let in by the
 * browser of a person who sits here ("DNS rebinding").  Of the names in the
 * file hosts nobody else is asked what they stand for.
 */
#define ORIGIN_HOSTS	"/etc/hosts"
bool	origin_host_is_own(const char *host, const char *hosts);

/* Whose page in a browser asks. */
enum origin_page {
	ORIGIN_STRANGER,
	/* Of a server of the machine that the browser is on, or of an app:
	   Ollama answers them without being told to. */
	ORIGIN_LOCAL,
	ORIGIN_MATCHED,		/* router.origins has it by a pattern */
	ORIGIN_NAMED,		/* and by its name */
	ORIGIN_OWN		/* it came from here */
};
/* list is router.origins; host that of the request. */
enum origin_page origin_page(const char *list, const char *origin,
	    const char *host);

#endif
