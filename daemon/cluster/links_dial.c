#include <errno.h>
#include <string.h>
#include <sys/random.h>

#include "cluster/links_internal.h"
#include "lib/str.h"
#include "tls/listener.h"

/* Delay between dial attempts.  It doubles after each round of addresses. */
#define PAUSE_MS	250
#define PAUSE_MS_MAX	5000
#define HURRY_MS	20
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
			dial_peer(peer, &peer->addresses[peer->next++ %
			    peer->count], false);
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

	str_copy(peer->why, sizeof(peer->why), why);
	if (peer->count == 0)
		return;
	for (rounds = peer->failures++ / peer->count;
	    rounds > 0 && pause_ms < PAUSE_MS_MAX; rounds--)
		pause_ms *= 2;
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
	struct sockaddr_storage parsed[LINKS_ADDRESSES_MAX] = { 0 };
	struct link_peer *peer;
	size_t i;

	if (count == 0 || count > LINKS_ADDRESSES_MAX)
		return -EINVAL;
	for (i = 0; i < count; i++)
		if (listener_address(addresses[i], &parsed[i]) != 0)
			return -EINVAL;
	peer = peer_get(links, node);
	if (peer == NULL)
		return -ENOMEM;
	if (peer->count == count &&
	    memcmp(peer->addresses, parsed, sizeof(parsed)) == 0)
		return 0;
	memcpy(peer->addresses, parsed, sizeof(parsed));
	peer->count = count;
	peer->next = 0;
	peer->failures = 0;
	dial_in(peer, 0);
	return 0;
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

void
dialer_start(struct links *links)
{
	links->dialer.data = links->heartbeat.data = links;
	uv_timer_init(links->common.loop, &links->dialer);
	uv_timer_init(links->common.loop, &links->heartbeat);
	uv_timer_start(&links->heartbeat, on_heartbeat,
	    links->common.heartbeat_ms, links->common.heartbeat_ms);
}
