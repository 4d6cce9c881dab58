#include "cluster/links.h"
#include "lib/str.h"

#include <errno.h>
#include <search.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <openssl/ssl.h>

#include "cluster/links_internal.h"
#include "tls/authority.h"
#include "tls/context.h"
#include "tls/listener.h"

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
	str_copy(links->directory, sizeof(links->directory),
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
		str_copy(detail, LINKS_DETAIL_BYTES, strerror(ENOMEM));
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
		snprintf(detail, LINKS_DETAIL_BYTES, "%.100s: %s", address,
		    strerror(-error));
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
	tdestroy(links->by_name, free);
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

bool
links_is_up(const struct links *links, const char *node)
{
	return link_with(links, node) != NULL;
}

/* Queue a frame, unless more than "most" bytes are already queued. */
static int
queue_frame(struct link *link, uint16_t type, const void *bytes,
    size_t length, size_t most)
{
	if (link == NULL)
		return -ENOTCONN;
	if (length > LINK_PAYLOAD_BYTES_MAX)
		return -EMSGSIZE;
	if (link_waiting(link) > most)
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
	status->heard_ms = now - link->heard_ms;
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
	str_copy(status->why, sizeof(status->why), peer->why);
	if (link != NULL)
		describe_link(link, status);
	return 0;
}
