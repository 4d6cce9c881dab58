/*
 * Guests: accepted connections that are not links yet.  Their number is
 * limited, and slow ones are evicted to make space for new ones.
 */
#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include <netinet/in.h>

#include "cluster/links_internal.h"

/* Time allowed for a greeting before the guest may be evicted. */
#define GRACE_MS	500
#define JOINERS_MAX	64

static bool
is_same_host(const struct sockaddr_storage *left,
    const struct sockaddr_storage *right)
{
	const struct sockaddr_in *left4 = (const void *)left;
	const struct sockaddr_in *right4 = (const void *)right;
	const struct sockaddr_in6 *left6 = (const void *)left;
	const struct sockaddr_in6 *right6 = (const void *)right;

	if (left->ss_family != right->ss_family)
		return false;
	if (left->ss_family == AF_INET)
		return left4->sin_addr.s_addr == right4->sin_addr.s_addr;
	return IN6_ARE_ADDR_EQUAL(&left6->sin6_addr, &right6->sin6_addr);
}

/* Evict a slow guest if necessary.  Returns false if there is no space. */
static bool
evict_slow_guest(struct links *links, const struct link *guest)
{
	struct link *first = TAILQ_FIRST(&links->guests);
	struct link *other, *neighbour = NULL;
	unsigned int neighbours = 0;

	TAILQ_FOREACH(other, &links->guests, of_guests)
		if (is_same_host(&other->address, &guest->address) &&
		    neighbours++ == 0)
			neighbour = other;
	if (neighbour != NULL && neighbours >= LINKS_GREETINGS_ADDRESS)
		first = neighbour;
	else if (first == NULL || links->guest_count < LINKS_GREETINGS)
		return true;
	if (uv_now(links->common.loop) - first->since_ms < GRACE_MS)
		return false;
	link_end(first, false,
	    "slow handshake dropped to admit new connections");
	guest_leaves(links, first);
	return true;
}

void
guest_leaves(struct links *links, struct link *link)
{
	if (!link->is_guest)
		return;
	link->is_guest = false;
	links->guest_count--;
	TAILQ_REMOVE(&links->guests, link, of_guests);
}

void
guest_comes(uv_stream_t *listener, int status)
{
	struct links *links = listener->data;
	struct link *link = status != 0 ? NULL :
	    link_accept(&links->common, listener);

	if (link == NULL)
		return;
	links_add(links, link, NULL);
	if (link->state == LINK_OVER)
		return;
	if (!evict_slow_guest(links, link)) {
		link_end(link, false, "too many pending connections");
		return;
	}
	link->is_guest = true;
	links->guest_count++;
	TAILQ_INSERT_TAIL(&links->guests, link, of_guests);
	link_secure(link);
}

void
guest_refused(struct links *links, const struct link *link)
{
	char address[ADDRESS_BYTES];

	if (links->events.refused == NULL)
		return;
	address_write((const struct sockaddr *)&link->address, address);
	links->events.refused(links->events.context, address, link->why);
}

static unsigned int
count_joiners(const struct links *links)
{
	const struct link *link;
	unsigned int joiners = 0;

	TAILQ_FOREACH(link, &links->all, of_all)
		joiners += link->state == LINK_JOINER && link->id != 0;
	return joiners;
}

void
guest_asks(struct link *link, const struct link_frame *frame)
{
	struct links *links = link->common->owner;
	char address[ADDRESS_BYTES], *json;

	if (frame->type != LINK_JOIN || link->id != 0) {
		link_end(link, true,
		    "a joining node may send only one join request");
		return;
	}
	if (links->events.joining == NULL ||
	    count_joiners(links) >= JOINERS_MAX) {
		link_end(link, true,
		    "cannot accept join requests at the moment");
		return;
	}
	json = strndup((const char *)frame->payload, frame->length);
	if (json == NULL) {
		link_end(link, true, "out of memory");
		return;
	}
	guest_leaves(links, link);
	link_wait(link, LINKS_JOINING_MS);
	link->id = ++links->joiners;
	address_write((const struct sockaddr *)&link->address, address);
	links->events.joining(links->events.context, link->id, address, json);
	free(json);
}

int
links_joined(struct links *links, uint64_t joiner, const char *json)
{
	struct link *link;
	int error;

	TAILQ_FOREACH(link, &links->all, of_all)
		if (link->state == LINK_JOINER && link->id == joiner)
			break;
	if (link == NULL)
		return -ENOENT;
	error = link_write(link, LINK_JOINED, json, strlen(json), NULL, 0);
	link->state = LINK_LEAVING;
	link_end(link, false, "join request completed");
	return error;
}
