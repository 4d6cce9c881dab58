/*
 * Chooses the node that reports the loss of the leader to a receiver: of the
 * holders that can reach each other, the one whose name sorts first.
 *
 * Non-member nodes have no links to each other.  One of them therefore connects
 * to the cluster ports of the holders that precede it in the directory, and
 * stays silent if one accepts.  That holder either reports the loss, or has a
 * leader that reports this node.
 */
#include <errno.h>
#include <string.h>
#include <unistd.h>

#include "core/notify/notifier.h"
#include "lib/json_get.h"
#include "net/address.h"
#include "net/dial.h"
#include "net/resolve.h"

#define PROBE_MS	3000
/* Interval at which a silent node checks that the reporter is still running. */
#define RECHECK_MS	60000
/* After a power cut, a member usually starts within this time. */
#define BOOT_MS		policy_time(120000)

static json_t *
get_listed_nodes(const struct notifier *notify)
{
	return json_object_get(notify->directory, "nodes");
}

/* Nodes whose outlets serve the cluster come first. */
static bool
precedes(const struct notifier *notify, const char *node)
{
	bool plain = offers_is_plain(notify, node);

	if (plain != offers_is_plain(notify, notify->options.node))
		return !plain;
	return strcmp(node, notify->options.node) < 0;
}

static bool
is_listed(const struct notifier *notify, const char *node, const char *receiver)
{
	const json_t *name;
	size_t i;

	json_array_foreach(json_object_get(json_object_get(
	    get_listed_nodes(notify), node), "receivers"), i, name)
		if (json_is_string(name) &&
		    strcmp(json_string_value(name), receiver) == 0)
			return true;
	return false;
}

size_t
reporter_count_holders(const struct outlet *outlet, size_t *before)
{
	const char *node;
	size_t count = 0;
	json_t *entry;

	*before = 0;
	json_object_foreach(get_listed_nodes(outlet->notify), node, entry)
		if (is_listed(outlet->notify, node, outlet->name)) {
			count++;
			*before += precedes(outlet->notify, node);
		}
	return count;
}

/* Return true if the node has an outlet that no earlier candidate has. */
static bool
could_cover(const struct notifier *notify, const char *node)
{
	const struct outlet *outlet;

	for (size_t i = 0; i < NOTIFIER_OUTLETS; i++) {
		outlet = &notify->outlets[i];
		if (outlet->notify != NULL && !outlet->covered &&
		    is_listed(notify, node, outlet->name))
			return true;
	}
	return false;
}

/* Start connecting.  Returns the socket, or -1. */
static int
open_probe(const char *address)
{
	struct address_host host;
	struct resolved found;
	int fd;

	if (address_host_read(&host, address, "") != 0 ||
	    resolve_literal(&found, host.name, host.port) != 0 ||
	    (fd = dial_open(&found.addresses[0])) < 0)
		return -1;
	if (dial_start(fd, &found.addresses[0]) == 0)
		return fd;
	close(fd);
	return -1;
}

static const char *
get_candidate(const struct reporter_search *search, size_t index)
{
	return json_string_value(json_array_get(search->candidates, index));
}

/* The first candidate is usually running, so the batches start small. */
static void
start_batch(struct notifier *notify)
{
	struct reporter_search *search = &notify->search;
	const char *node;
	int fd;

	search->batch_ms = uv_now(notify->options.loop);
	search->width = MIN(4 * search->width + 2, NOTIFIER_PROBES);
	while (search->count < search->width &&
	    (node = get_candidate(search, search->next)) != NULL) {
		fd = !could_cover(notify, node) ? -1 : open_probe(json_get_text(
		    json_object_get(get_listed_nodes(notify), node),
		    "address"));
		if (fd >= 0)
			search->probes[search->count++] =
			    (struct reporter_probe){ fd, search->next };
		search->next++;
	}
	if (search->count == 0)
		search->done_ms = search->batch_ms;
}

/* Returns true if the probe has finished. */
static bool
check_probe(struct notifier *notify, const struct reporter_probe *probe)
{
	const char *node = get_candidate(&notify->search, probe->candidate);
	int error = dial_wait(probe->fd, 0);
	struct outlet *outlet;

	if (error == -ETIMEDOUT)
		return uv_now(notify->options.loop) - notify->search.batch_ms >=
		    PROBE_MS;
	if (error != 0)
		return true;
	for (size_t i = 0; i < NOTIFIER_OUTLETS; i++) {
		outlet = &notify->outlets[i];
		outlet->covered |= is_listed(notify, node, outlet->name);
	}
	return true;
}

void
reporter_stop(struct notifier *notify)
{
	struct reporter_search *search = &notify->search;

	while (search->count > 0)
		close(search->probes[--search->count].fd);
	json_decref(search->candidates);
	*search = (struct reporter_search){ .candidates = NULL };
	for (size_t i = 0; i < NOTIFIER_OUTLETS; i++)
		notify->outlets[i].covered = false;
}

/* A member is linked with every node that it can reach, so it probes none. */
static void
start_search(struct notifier *notify)
{
	const char *node;
	json_t *entry;

	reporter_stop(notify);
	notify->search.candidates = json_array();
	if (shared_current(notify->options.shared) != NULL)
		return;
	json_object_foreach(get_listed_nodes(notify), node, entry)
		if (!json_get_flag(entry, "member") && precedes(notify, node))
			json_array_append_new(notify->search.candidates,
			    json_string(node));
}

void
reporter_poll(struct notifier *notify)
{
	struct reporter_search *search = &notify->search;
	const struct peers_node *peer;

	PEERS_EACH(peer, notify->options.peers)
		notify->was_linked |= peer->linked;
	if (notify->nobody.since_ms == 0) {
		if (search->candidates != NULL)
			reporter_stop(notify);
		return;
	}
	if (search->candidates == NULL || (search->done_ms != 0 &&
	    uv_now(notify->options.loop) - search->done_ms >= RECHECK_MS))
		start_search(notify);
	for (size_t i = search->count; i-- > 0;) {
		if (!check_probe(notify, &search->probes[i]))
			continue;
		close(search->probes[i].fd);
		search->probes[i] = search->probes[--search->count];
	}
	if (search->count == 0 && search->done_ms == 0)
		start_batch(notify);
}

/* Return true if a linked node has reported the loss, or is going to. */
static bool
is_reported_by(const struct outlet *outlet, const struct peers_node *peer)
{
	const struct notifier *notify = outlet->notify;
	const json_t *offer = offers_find(notify, peer->name, outlet->name);

	/* The link is new.  Wait for the offer, which may report the loss. */
	if (!offers_is_reachable(notify, peer->name))
		return is_listed(notify, peer->name, outlet->name) &&
		    !offers_is_plain(notify, peer->name);
	if (offer == NULL || json_get_flag(offer, "failing"))
		return false;
	return precedes(notify, peer->name) || (json_get_flag(offer, "lost") &&
	    !offers_is_plain(notify, peer->name));
}

bool
reporter_is_chosen(const struct outlet *outlet)
{
	const struct notifier *notify = outlet->notify;
	const struct peers_node *peer;

	if (notify->nobody.is_local)
		return true;
	if (notify->search.done_ms == 0 || outlet->covered)
		return false;
	/*
	 * A node that starts later may precede this one, and would report the
	 * loss again.  A member that starts later knows of the report.
	 */
	if (!notify->was_linked &&
	    shared_current(notify->options.shared) == NULL &&
	    json_object_size(get_listed_nodes(notify)) > 1 &&
	    notifier_wall_ms() - notify->nobody.since_ms < BOOT_MS)
		return false;
	PEERS_EACH(peer, notify->options.peers)
		if (peer->linked && is_reported_by(outlet, peer))
			return false;
	return true;
}
