#include "cluster/links.h"
#include "lib/str.h"

#include <errno.h>
#include <netinet/in.h>
#include <search.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/random.h>

#include <openssl/ssl.h>

#include "cluster/links_internal.h"
#include "lib/util.h"
#include "tls/authority.h"
#include "tls/context.h"
#include "tls/stream.h"

/* Delay between dial attempts.  It doubles after each round of addresses. */
#define PAUSE_MS	250
#define PAUSE_MS_MAX	5000
#define HURRY_MS	20
/* The first address is dialed at least once in this many attempts. */
#define FIRST_EVERY	8
/* Delay between renewals of different links, and between retries for one. */
#define RENEW_PAUSE_MS	50
#define RENEW_AGAIN_MS	10000

static uint64_t
random_below(uint64_t bound)
{
	uint64_t random;

	if (getrandom(&random, sizeof(random), GRND_NONBLOCK) != sizeof(random))
		random = uv_hrtime();
	return random % bound;
}

static bool
is_to_be_dialed(const struct link_peer *peer)
{
	return peer->count > 0 && peer->link == NULL && peer->dialing == NULL;
}

static void
dial_peer(struct link_peer *peer, const struct sockaddr_storage *address,
    bool anew)
{
	struct links *links = peer->links;
	struct link *link = link_dial(&links->common, address);

	if (link == NULL) {
		dialer_failed(peer, strerror(ENOMEM));
		return;
	}
	link->id = random_below(UINT64_MAX) + 1;
	link->anew = anew;
	links_add(links, link, peer);
	peer->dialing = link;
}

/* A long list must not delay the first address, which is the likeliest. */
static const struct sockaddr_storage *
next_address(struct link_peer *peer)
{
	size_t attempt = peer->next++, others;

	if (peer->count <= FIRST_EVERY)
		return &peer->addresses[attempt % peer->count];
	if (attempt % FIRST_EVERY == 0)
		return &peer->addresses[0];
	others = attempt - attempt / FIRST_EVERY - 1;
	return &peer->addresses[1 + others % (peer->count - 1)];
}

/* Dial all peers that are due, and set the timer for the next one. */
static void
on_due(uv_timer_t *timer)
{
	struct links *links = timer->data;
	uint64_t now = uv_now(links->common.loop), first = UINT64_MAX;
	struct link_peer *peer;

	LIST_FOREACH(peer, &links->peers, others) {
		if (!is_to_be_dialed(peer))
			continue;
		if (peer->dial_ms <= now)
			dial_peer(peer, next_address(peer), false);
		else if (peer->dial_ms < first)
			first = peer->dial_ms;
	}
	if (first != UINT64_MAX)
		uv_timer_start(timer, on_due, first - now, 0);
}

static void
dial_in(struct link_peer *peer, uint64_t wait_ms)
{
	uv_timer_t *timer = &peer->links->dialer;

	peer->dial_ms = uv_now(peer->links->common.loop) + wait_ms;
	if (is_to_be_dialed(peer) && (!uv_is_active((uv_handle_t *)timer) ||
	    uv_timer_get_due_in(timer) > wait_ms))
		uv_timer_start(timer, on_due, wait_ms, 0);
}

/* Redial after a random delay, so that peers do not all reconnect at once. */
void
dialer_lost(struct link_peer *peer)
{
	/* Start over with the likeliest address, rather than with the seeds. */
	peer->next = 0;
	dial_in(peer, random_below(peer->hurried ? HURRY_MS :
	    peer->links->common.heartbeat_ms));
	peer->hurried = false;
}

void
links_hurry(struct links *links, const char *node)
{
	struct link_peer *peer = peer_find(links, node);

	if (peer != NULL)
		peer->hurried = true;
}

void
dialer_failed(struct link_peer *peer, const char *why)
{
	uint64_t pause_ms = PAUSE_MS;
	size_t rounds;

	str_clip(peer->why, sizeof(peer->why), why);
	if (peer->count == 0)
		return;
	for (rounds = peer->failures++ / peer->count;
	    rounds > 0 && pause_ms < PAUSE_MS_MAX; rounds--)
		pause_ms = MIN(2 * pause_ms, PAUSE_MS_MAX);
	dial_in(peer, pause_ms / 2 + random_below(pause_ms));
}

void
dialer_renew(struct link_peer *peer)
{
	if (peer->link != NULL && peer->link->dialed && peer->dialing == NULL)
		dial_peer(peer, &peer->link->address, true);
}

/*
 * Replace links that use an outdated certificate, one at a time.  Only the
 * dialing side can do that, so ask the peer if it dialed.
 */
static void
renew_link(struct links *links, struct link *link, uint64_t now)
{
	if (link->state != LINK_TAKEN || link_is_young(link) ||
	    link->generation == links->common.generation ||
	    now < links->renew_ms || now < link->renew_ms)
		return;
	links->renew_ms = now + RENEW_PAUSE_MS;
	link->renew_ms = now + RENEW_AGAIN_MS;
	if (link->dialed)
		dialer_renew(link->owner);
	else
		(void)link_write(link, LINK_AGAIN, NULL, 0, NULL, 0);
}

static void
on_heartbeat(uv_timer_t *timer)
{
	struct links *links = timer->data;
	uint64_t now = uv_now(timer->loop);
	struct link *link;

	TAILQ_FOREACH(link, &links->all, of_all) {
		link_beat(link);
		renew_link(links, link, now);
	}
}

int
links_want(struct links *links, const char *node,
    const char *const *addresses, size_t count)
{
	struct sockaddr_storage parsed[LINKS_ADDRESSES_MAX] = { 0 }, *copy;
	size_t i, bytes = count * sizeof(parsed[0]);
	struct link_peer *peer;

	if (count == 0 || count > LINKS_ADDRESSES_MAX)
		return -EINVAL;
	for (i = 0; i < count; i++)
		if (listener_address(addresses[i], &parsed[i]) != 0)
			return -EINVAL;
	peer = peer_get(links, node);
	if (peer == NULL)
		return -ENOMEM;
	if (peer->count == count && memcmp(peer->addresses, parsed, bytes) == 0)
		return 0;
	copy = realloc(peer->addresses, bytes);
	if (copy == NULL) {
		peer_forget(peer);
		return -ENOMEM;
	}
	peer->addresses = memcpy(copy, parsed, bytes);
	peer->count = count;
	peer->next = 0;
	peer->failures = 0;
	dial_in(peer, 0);
	return 0;
}

void
links_probe(struct links *links, const char *address)
{
	struct sockaddr_storage parsed;
	struct link *link;

	if (listener_address(address, &parsed) != 0 ||
	    (link = link_dial(&links->common, &parsed)) == NULL)
		return;
	link->id = random_below(UINT64_MAX) + 1;
	links_add(links, link, NULL);
}

void
links_unwant(struct links *links, const char *node)
{
	struct link_peer *peer = peer_find(links, node);

	if (peer == NULL)
		return;
	peer->count = 0;
	if (peer->dialing != NULL && !peer->dialing->anew)
		link_end(peer->dialing, false, "link is no longer needed");
	peer_forget(peer);
}

/* Start the timers for dialing and for the heartbeats of all links. */
static void
dialer_start(struct links *links)
{
	links->dialer.data = links->heartbeat.data = links;
	uv_timer_init(links->common.loop, &links->dialer);
	uv_timer_init(links->common.loop, &links->heartbeat);
	uv_timer_start(&links->heartbeat, on_heartbeat,
	    links->common.heartbeat_ms, links->common.heartbeat_ms);
}

/*
 * Guests: accepted connections that are not links yet.  Their number is
 * limited, and slow ones are evicted to make space for new ones.
 */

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

static void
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

	if (links->events.refused == NULL || link->dialed)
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

/* Start, configure and stop the links. */

static void
links_free(struct links *links)
{
	SSL_CTX_free(links->common.context);
	free(links->hello);
	free(links);
}

void
links_handle_gone(struct links *links)
{
	if (--links->handles == 0)
		links_free(links);
}

static void
on_timer_closed(uv_handle_t *handle)
{
	links_handle_gone(handle->data);
}

static void
on_turn_closed(uv_handle_t *handle)
{
	struct link_common *common = handle->data;

	links_handle_gone(common->owner);
}

int
links_renew(struct links *links, char detail[LINKS_DETAIL_BYTES])
{
	struct tls_peer node;
	SSL_CTX *context;
	int error = authority_node(links->directory, &node, detail);

	if (error != 0)
		return error;
	context = tls_link_context(links->directory, detail);
	if (context == NULL)
		return -EINVAL;
	links->known = (struct tls_known){ links->events.knows,
		links->events.context };
	if (links->events.knows != NULL)
		(void)tls_context_know(context, &links->known);
	links->identity = node.identity;
	SSL_CTX_free(links->common.context);
	links->common.context = context;
	links->common.generation++;
	return 0;
}

static struct links *
links_new(const struct links_options *options)
{
	struct links *links = calloc(1, sizeof(*links));

	if (links == NULL)
		return NULL;
	links->hello = strdup(options->hello != NULL ? options->hello : "{}");
	if (links->hello == NULL) {
		free(links);
		return NULL;
	}
	str_set(links->directory, sizeof(links->directory),
	    options->directory);
	links->server = options->server;
	links->events = options->events;
	links->common.loop = options->loop;
	links->common.owner = links;
	links->common.heartbeat_ms = options->heartbeat_ms != 0 ?
	    options->heartbeat_ms : LINKS_HEARTBEAT_MS;
	links->common.greeting_ms = options->greeting_ms != 0 ?
	    options->greeting_ms : LINKS_GREETING_MS;
	LIST_INIT(&links->peers);
	TAILQ_INIT(&links->all);
	TAILQ_INIT(&links->guests);
	return links;
}

int
links_start(struct links **made, const struct links_options *options,
    char detail[LINKS_DETAIL_BYTES])
{
	struct links *links = links_new(options);
	int error;

	*made = NULL;
	if (links == NULL) {
		str_clip(detail, LINKS_DETAIL_BYTES, strerror(ENOMEM));
		return -ENOMEM;
	}
	error = links_renew(links, detail);
	if (error != 0) {
		links_free(links);
		return error;
	}
	links->common.events = &links_peer_events;
	link_common_start(&links->common);
	dialer_start(links);
	links->handles = 3;
	*made = links;
	return 0;
}

int
links_listen(struct links *links, const char *address,
    char detail[LINKS_DETAIL_BYTES])
{
	int error = listener_move(&links->listener, links->common.loop,
	    address, guest_comes, links);

	if (error != 0)
		str_fmt(detail, LINKS_DETAIL_BYTES, "%s: %s",
		    CLIP(address, 100), strerror(-error));
	return error;
}

void
links_stop(struct links *links)
{
	struct link *link;

	while ((link = TAILQ_FIRST(&links->all)) != NULL) {
		TAILQ_REMOVE(&links->all, link, of_all);
		link_close(link);
	}
	tdestroy(links->by_name, peer_free);
	listener_end(&links->listener);
	uv_close((uv_handle_t *)&links->dialer, on_timer_closed);
	uv_close((uv_handle_t *)&links->heartbeat, on_timer_closed);
	uv_close((uv_handle_t *)&links->common.turn, on_turn_closed);
}

void
links_drop(struct links *links, const char *node, const char *why)
{
	struct link_peer *peer = peer_find(links, node);

	if (peer != NULL && peer->link != NULL)
		link_end(peer->link, true, "%s", why);
}

static struct link *
link_with(const struct links *links, const char *node)
{
	const struct link_peer *peer = peer_find(links, node);

	return peer == NULL || peer->link == NULL ||
	    peer->link->state == LINK_OVER ? NULL : peer->link;
}

void
links_leave(struct links *links, const char *node, const char *why)
{
	const struct link_reason reason = { .code = LINK_REASON_SHUTDOWN };
	struct link *link = link_with(links, node);

	if (link != NULL)
		link_end_for(link, &reason, why);
}

bool
links_is_up(const struct links *links, const char *node)
{
	return link_with(links, node) != NULL;
}

/* Queue a frame, unless more than "max" bytes are already queued. */
static int
queue_frame(struct link *link, uint16_t type, const void *bytes,
    size_t length, size_t max)
{
	if (link == NULL)
		return -ENOTCONN;
	if (length > LINK_PAYLOAD_BYTES_MAX)
		return -EMSGSIZE;
	if (link_waiting(link) > max)
		return -ENOBUFS;
	return link_write(link, type, bytes, length, NULL, 0);
}

int
links_send(struct links *links, const char *node, uint16_t type,
    const void *bytes, size_t length)
{
	struct link *link = link_with(links, node);
	int error = queue_frame(link, type, bytes, length,
	    LINKS_WAITING_BYTES_MAX);

	if (error == -ENOBUFS)
		link_end(link, false, "peer is reading too slowly");
	return error;
}

int
links_offer(struct links *links, const char *node, uint16_t type,
    const void *bytes, size_t length)
{
	return queue_frame(link_with(links, node), type, bytes, length,
	    LINKS_OFFER_BYTES);
}

size_t
links_waiting(const struct links *links, const char *node)
{
	const struct link *link = link_with(links, node);

	return link == NULL ? 0 : link_waiting(link);
}

int
links_greet(struct links *links, const char *hello)
{
	char *copy = strdup(hello);

	if (copy == NULL)
		return -ENOMEM;
	free(links->hello);
	links->hello = copy;
	return 0;
}

static void
describe_link(const struct link *link, struct link_status *status)
{
	uint64_t now = uv_now(link->common->loop);

	status->up = true;
	status->dialed = link->dialed;
	address_write((const struct sockaddr *)&link->address, status->address);
	status->received_ms = now - link->received_ms;
	status->stands_still = link_stands_still(link);
	status->round_trip_us = link->round_trip_us;
	status->expires_s = link->peer.expires_s;
	status->number = link->peer.identity.number;
	memcpy(status->key, link->peer.identity.key, sizeof(status->key));
}

int
links_status(const struct links *links, const char *node,
    struct link_status *status)
{
	const struct link_peer *peer = peer_find(links, node);
	const struct link *link = link_with(links, node);

	*status = (struct link_status) { .up = false };
	if (peer == NULL)
		return -ENOENT;
	status->failures = peer->failures;
	str_clip(status->why, sizeof(status->why), peer->why);
	if (link != NULL)
		describe_link(link, status);
	return 0;
}

int
links_identity(const struct links *links, const char *node,
    struct identity *identity)
{
	const struct link *link = link_with(links, node);

	if (link == NULL)
		return -ENOTCONN;
	*identity = link->peer.identity;
	return 0;
}
