/* Track peers, and select one link for each of them. */
#include <search.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "cluster/links_internal.h"
#include "lib/str.h"

/*
 * Compare peers by name. The name is the first field, so a string also works.
 */
static int
compare_names(const void *left, const void *right)
{
	return strcmp(left, right);
}

struct link_peer *
peer_find(const struct links *links, const char *node)
{
	struct link_peer **found = tfind(node, &links->by_name, compare_names);

	return found == NULL ? NULL : *found;
}

struct link_peer *
peer_get(struct links *links, const char *node)
{
	struct link_peer *peer = peer_find(links, node);

	if (peer != NULL || strlen(node) >= sizeof(peer->name))
		return peer;
	peer = calloc(1, sizeof(*peer));
	if (peer == NULL)
		return NULL;
	str_set(peer->name, sizeof(peer->name), node);
	peer->links = links;
	if (tsearch(peer, &links->by_name, compare_names) == NULL) {
		free(peer);
		return NULL;
	}
	LIST_INSERT_HEAD(&links->peers, peer, others);
	return peer;
}

void
peer_free(void *peer)
{
	free(((struct link_peer *)peer)->addresses);
	free(peer);
}

void
peer_forget(struct link_peer *peer)
{
	if (peer->uses > 0 || peer->count > 0)
		return;
	tdelete(peer, &peer->links->by_name, compare_names);
	LIST_REMOVE(peer, others);
	peer_free(peer);
}

void
links_add(struct links *links, struct link *link, struct link_peer *peer)
{
	TAILQ_INSERT_TAIL(&links->all, link, of_all);
	links->handles++;
	link->owner = peer;
	if (peer != NULL)
		peer->uses++;
}

static bool
is_live(const struct link *link)
{
	return link != NULL && link->state != LINK_OVER;
}

/*
 * The node whose name sorts first selects the link and informs the other, so
 * both agree regardless of who dialed.
 */
static bool
selects_link(const struct link_peer *peer)
{
	return strcmp(peer->links->identity.node, peer->name) < 0;
}

/*
 * Do not read from a link that continues an older one until the older link has
 * been drained.
 */
static void
update_hold(struct link_peer *peer)
{
	if (is_live(peer->link))
		link_hold(peer->link, peer->full ||
		    (peer->previous != NULL && !peer->previous->moved));
}

void
links_hold(struct links *links, const char *node, bool held)
{
	struct link_peer *peer = peer_find(links, node);

	if (peer == NULL || !is_live(peer->link))
		return;
	peer->full = held;
	update_hold(peer);
}

void
links_await(struct links *links, const char *node)
{
	struct link_peer *peer = peer_find(links, node);

	if (peer != NULL)
		peer->awaited = true;
}

static void
report_up(struct link_peer *peer, const char *hello)
{
	struct links *links = peer->links;

	peer->failures = 0;
	peer->why[0] = '\0';
	links->events.up(links->events.context, peer->name, peer->server,
	    hello);
}

static void
report_down(struct link_peer *peer, const struct link *link)
{
	struct links *links = peer->links;

	peer->full = peer->awaited = false;
	str_clip(peer->why, sizeof(peer->why), link->why);
	if (links->carrier.down != NULL)
		links->carrier.down(links->carrier.context, peer->name);
	links->events.down(links->events.context, peer->name, link->why,
	    &link->reason);
}

static void
lose_link(struct link_peer *peer, struct link *held, const char *why)
{
	struct link *previous = peer->previous;

	peer->previous = NULL;
	if (previous != NULL)
		link_end(previous, false, "%s", why);
	link_end(held, false, "%s", why);
	report_down(peer, held);
}

/* Make a link active. "after" is the ID of the link that it continues, or 0. */
static void
activate_link(struct link *link, uint64_t after)
{
	struct link_peer *peer = link->owner;
	struct link *held = peer->link;

	if (peer->dialing == link)
		peer->dialing = NULL;
	guest_leaves(peer->links, link);
	link_activate(link);
	peer->link = link;
	if (after != 0) {
		(void)link_write(held, LINK_MOVED, NULL, 0, NULL, 0);
		held->state = LINK_LEAVING;
		peer->previous = held;
		/*
		 * Drain the old link even if reading is paused, since the new
		 * link is waiting for it.
		 */
		link_hold(held, false);
		update_hold(peer);
		return;
	}
	if (held != NULL)
		lose_link(peer, held, "peer has reconnected");
	peer->server = link->hello.server;
	report_up(peer, link->greeting);
}

/*
 * Decide whether to select a link whose greeting has arrived.  If the current
 * link is new, both nodes dialed at once, and the second link is rejected.
 * Later on, the peer redials only if it has lost or is renewing the current
 * link.
 */
static void
select_link(struct link *link)
{
	struct link_peer *peer = link->owner;
	struct link *held = peer->link;
	unsigned char bytes[sizeof(uint64_t)];
	uint64_t after = 0;

	if (is_live(held) && (link_is_young(held) || peer->previous != NULL)) {
		link_end(link, true, "a link already exists");
		return;
	}
	if (is_live(held) && link->hello.holds == held->id)
		after = held->id;
	link_numbers_write(&after, 1, bytes);
	(void)link_write(link, LINK_TAKE, bytes, sizeof(bytes), NULL, 0);
	activate_link(link, after);
}

static void
accept_selection(struct link *link, const struct link_frame *frame)
{
	struct link_peer *peer = link->owner;
	uint64_t after;

	if (frame->type != LINK_TAKE || selects_link(peer) ||
	    link_numbers_read(frame, &after, 1) != 0)
		link_end(link, true,
		    "unexpected frame before the link was selected");
	else if (after != 0 && (!is_live(peer->link) ||
	    peer->link->id != after || peer->previous != NULL))
		link_end(link, true,
		    "the link to be replaced no longer exists");
	else
		activate_link(link, after);
}

static bool
check_peer(struct link *link, char detail[LINKS_DETAIL_BYTES],
    struct link_reason *reason)
{
	const struct identity *identity = &link->peer.identity;
	const struct links *links = link->common->owner;
	const struct link_peer *wanted = link->owner;

	if (strcmp(identity->node, links->identity.node) == 0)
		str_fmt(detail, LINKS_DETAIL_BYTES, "both nodes are named %s",
		    identity->node);
	else if (wanted != NULL && strcmp(identity->node, wanted->name) != 0)
		str_fmt(detail,
		    LINKS_DETAIL_BYTES, "reached node %s instead of %s",
		    identity->node, wanted->name);
	else
		return links->events.admit(links->events.context, identity,
		    detail, reason);
	return false;
}

static void
send_hello(struct link *link)
{
	const struct links *links = link->common->owner;
	const struct link_peer *peer = link->owner;
	struct link_hello hello = {
		.version = LINK_VERSION,
		.heartbeat_ms = links->common.heartbeat_ms,
		.server = links->server,
		.link = link->id,
		.holds = is_live(peer->link) ? peer->link->id : 0,
	};
	unsigned char bytes[LINK_HELLO_BYTES];

	link_hello_write(&hello, bytes);
	(void)link_write(link, LINK_HELLO, bytes, sizeof(bytes), links->hello,
	    strlen(links->hello));
}

static void
on_ready(struct link *link)
{
	struct links *links = link->common->owner;
	char detail[LINKS_DETAIL_BYTES] = "";
	struct link_reason reason = { .code = LINK_REASON_OTHER };
	struct link_peer *peer = link->owner;

	if (link->state == LINK_JOINER)
		return;
	if (!check_peer(link, detail, &reason)) {
		link_end_for(link, &reason, detail);
		return;
	}
	if (peer == NULL) {
		peer = peer_get(links, link->peer.identity.node);
		if (peer == NULL) {
			link_end(link, true, "out of memory");
			return;
		}
		link->owner = peer;
		peer->uses++;
	}
	/* The peer dialed at the same time, and its link won. */
	if (link->dialed && !link->anew && is_live(peer->link))
		link_end(link, false, "a link already exists");
	else
		send_hello(link);
}

/* Return true if the owner of the links accepts a greeted connection. */
static bool
screen_link(struct link *link)
{
	const struct link_peer *peer = link->owner;
	const struct links_events *events = &peer->links->events;
	const struct link *held = peer->link;
	struct link_claim claim = { .node = peer->name,
		.hello = link->greeting };
	unsigned char code[sizeof(claim.code)];
	enum link_screening result;

	if (events->screen == NULL)
		return true;
	address_write_bare((const struct sockaddr *)&link->address, claim.host);
	if (is_live(held) && link->hello.holds != held->id &&
	    link->peer.identity.number == held->peer.identity.number) {
		claim.contested = true;
		claim.holder_alive_us = held->echoed_us;
		address_write_bare((const struct sockaddr *)&held->address,
		    claim.holder);
	}
	result = events->screen(events->context, &claim);
	if (result != LINK_SCREEN_REFUSE)
		return result == LINK_SCREEN_ACCEPT;
	link_numbers_write(&claim.code, 1, code);
	if (claim.code != 0)
		(void)link_write(link, LINK_REFUSE, code, sizeof(code), NULL,
		    0);
	link_end(link, true, "%s", claim.detail);
	return false;
}

static void
handle_refusal(const struct link_peer *peer, const struct link_frame *frame)
{
	const struct links_events *events = &peer->links->events;
	uint64_t code;

	if (events->screened != NULL && link_numbers_read(frame, &code, 1) == 0)
		events->screened(events->context, peer->name, code);
}

static void
on_greeted(struct link *link)
{
	if (screen_link(link) && selects_link(link->owner))
		select_link(link);
}

/* Handle LINK_MOVED, the last frame on a replaced link. */
static void
on_moved(struct link *link)
{
	struct link_peer *peer = link->owner;

	link->moved = true;
	if (link != peer->previous)
		return;
	update_hold(peer);
	if (link_waiting(link) == 0)
		link_end(link, false, "link was replaced");
}

/* Pass on a Raft frame.  A node without a log rejects any new stream. */
static void
pass_log_frame(struct links *links, struct link_peer *peer,
    const struct link_frame *frame)
{
	if (links->carrier.received != NULL)
		links->carrier.received(links->carrier.context, peer->name,
		    frame);
	else if (frame->type == LINK_LOG_OPEN && frame->length ==
	    2 * sizeof(uint64_t))
		(void)link_write(peer->link, LINK_LOG_BREAK, frame->payload +
		    sizeof(uint64_t), sizeof(uint64_t), NULL, 0);
}

static void
handle_active_frame(struct link *link, const struct link_frame *frame)
{
	struct links *links = link->common->owner;
	struct link_peer *peer = link->owner;

	if (frame->type >= LINK_FREE)
		links->events.received(links->events.context, peer->name,
		    frame->type, frame->payload, frame->length);
	else if (frame->type >= LINK_LOG_OPEN)
		pass_log_frame(links, peer, frame);
	else if (frame->type == LINK_MOVED)
		on_moved(link);
	else if (frame->type == LINK_AGAIN && link->dialed)
		dialer_renew(peer);
	else
		link_end(link, true, "unexpected frame type %u",
		    (unsigned int)frame->type);
}

static void
on_frame(struct link *link, const struct link_frame *frame)
{
	if (link->state == LINK_JOINER)
		guest_asks(link, frame);
	else if (frame->type == LINK_REFUSE)
		handle_refusal(link->owner, frame);
	else if (link->state == LINK_GREETED)
		accept_selection(link, frame);
	else
		handle_active_frame(link, frame);
}

static void
on_heard(struct link *link)
{
	struct links *links = link->common->owner;
	struct link_peer *peer = link->owner;

	if (link->state >= LINK_TAKEN)
		links->events.heard(links->events.context, peer->name);
}

static void
on_sent(struct link *link)
{
	struct links *links = link->common->owner;
	struct link_peer *peer = link->owner;

	if (link->state == LINK_LEAVING && link->moved &&
	    link_waiting(link) == 0)
		link_end(link, false, "link was replaced");
	else if (link == peer->link && peer->awaited) {
		peer->awaited = false;
		links->carrier.sent(links->carrier.context, peer->name);
	}
}

static void
fail_to_dial(struct link_peer *peer, const struct link *link)
{
	const struct links_events *events = &peer->links->events;

	dialer_failed(peer, link->why);
	if (events->failed != NULL)
		events->failed(events->context, peer->name, link->why,
		    &link->reason);
}

/*
 * Detach a closed link from its peer. If it was the active link, report it as
 * down and schedule a redial. If it never became active, record the failure.
 */
static void
detach_link(struct link_peer *peer, struct link *link, enum link_state state)
{
	struct link *next = peer->link;

	if (peer->dialing == link)
		peer->dialing = NULL;
	if (peer->link == link) {
		peer->link = NULL;
		lose_link(peer, link, link->why);
		dialer_lost(peer);
	} else if (peer->previous == link) {
		peer->previous = NULL;
		/*
		 * Frames may have been lost, so the link that continues this
		 * one must end too.
		 */
		if (!link->moved && is_live(next)) {
			next->reason = link->reason;
			link_end(next, true, "%s", link->why);
		}
	} else if (state < LINK_TAKEN && link->anew) {
		str_clip(peer->why, sizeof(peer->why), link->why);
		/* The failed renewal has held up the redial of a lost link. */
		if (next == NULL)
			dialer_lost(peer);
	} else if (state < LINK_TAKEN && next == NULL) {
		if (link->dialed)
			fail_to_dial(peer, link);
		else
			guest_refused(peer->links, link);
	}
}

static void
on_over(struct link *link, enum link_state state)
{
	struct links *links = link->common->owner;
	struct link_peer *peer = link->owner;

	TAILQ_REMOVE(&links->all, link, of_all);
	guest_leaves(links, link);
	if (peer != NULL) {
		detach_link(peer, link, state);
		peer->uses--;
		peer_forget(peer);
	} else if (state != LINK_LEAVING) {
		guest_refused(links, link);
	}
}

static void
on_closed(struct link_common *common)
{
	links_handle_gone(common->owner);
}

const struct link_events links_peer_events = {
	.ready = on_ready,
	.greeted = on_greeted,
	.received = on_frame,
	.heard = on_heard,
	.sent = on_sent,
	.over = on_over,
	.closed = on_closed,
};
