/*
 * Each node offers its outlets to the nodes that it is linked with.  The leader
 * combines the offers into the directory, and sends that to every node whose
 * offer names another version of it.  Offers are repeated, so a lost message
 * needs no handling.
 */
#include <errno.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

#include <drover/enums.h>

#include "core/notify/notifier.h"
#include "core/state/shared_marks.h"
#include "lib/json_get.h"
#include "lib/str.h"
#include "process/log.h"
#include "rules/line.h"

#define DIRECTORY	"cluster/receivers.json"
#define SYNC_MS		500
#define REPEAT_MS	30000
/* Each version of the directory goes to all nodes, so limit their rate. */
#define LIST_MS		1000
#define LIST_NODE_MS	50
/* Above the longest delay and repetition that drover.conf allows. */
#define DURATION_MAX_MS	INT32_MAX

bool
offers_start(struct notifier *notify)
{
	char path[PATH_MAX];

	str_setf(path, sizeof(path), "%s/" DIRECTORY,
	    notify->options.state_directory);
	notify->directory = json_load_file(path, 0, NULL);
	notify->offers = json_object();
	notify->informed = json_object();
	return notify->offers != NULL && notify->informed != NULL;
}

json_t *
offers_find(const struct notifier *notify, const char *node,
    const char *receiver)
{
	json_t *offer;
	size_t i;

	json_array_foreach(json_object_get(json_object_get(notify->offers,
	    node), "receivers"), i, offer)
		if (strcmp(json_get_text(offer, "name"), receiver) == 0)
			return offer;
	return NULL;
}

bool
offers_is_reachable(const struct notifier *notify, const char *node)
{
	const struct peers_node *peer = peers_find(notify->options.peers, node);
	const json_t *offer = json_object_get(notify->offers, node);

	return strcmp(node, notify->options.node) == 0 ||
	    (peer != NULL && peer->linked && offer != NULL &&
	    json_get_integer(offer, "instance") ==
	    (json_int_t)peer->about.instance);
}

bool
offers_is_plain(const struct notifier *notify, const char *node)
{
	const struct cluster_state *state =
	    shared_current(notify->options.shared);
	const struct row_node *row = state == NULL ? NULL :
	    state_node(state, node);

	if (row != NULL)
		return row->seat == SEAT_PLAIN;
	return json_get_flag(json_object_get(json_object_get(notify->directory,
	    "nodes"), node), "plain");
}

static bool
has_number(const json_t *offer, const char *member, json_int_t least,
    json_int_t most)
{
	return json_get_integer(offer, member) >= least &&
	    json_get_integer(offer, member) <= most;
}

static bool
has_line(const json_t *offer, const char *member, size_t size)
{
	const char *text = json_get_text(offer, member);

	return strlen(text) < size && line_is_valid(text, strlen(text));
}

/* The name is written to the audit log, where it must remain one word. */
static bool
is_valid(const json_t *offer)
{
	const char *name = json_get_text(offer, "name");

	return name[0] != '\0' && strpbrk(name, " :") == NULL &&
	    has_line(offer, "name", NOTIFIER_NAME_BYTES) &&
	    has_line(offer, "class", 64) && has_line(offer, "node", 64) &&
	    has_line(offer, "quiet", 32) &&
	    has_number(offer, "form", 0, CONFIG_NOTIFY_HEARTBEAT) &&
	    has_number(offer, "severity", 0, DROVER_SEVERITY_CRITICAL) &&
	    has_number(offer, "delay_ms", 0, DURATION_MAX_MS) &&
	    has_number(offer, "repeat_ms", 0, DURATION_MAX_MS) &&
	    has_number(offer, "utc_offset", -1440, 1440);
}

/* Ignore single outlets that are invalid, as a later release may add forms. */
void
offers_store(struct notifier *notify, const struct peers_node *node,
    json_t *offer)
{
	json_t *list = json_object_get(offer, "receivers");

	for (size_t i = json_array_size(list); i-- > 0;)
		if (i >= NOTIFIER_OUTLETS || !is_valid(json_array_get(list, i)))
			json_array_remove(list, i);
	json_object_set_new(offer, "instance",
	    json_integer((json_int_t)node->about.instance));
	json_object_set(notify->offers, node->name, offer);
}

static json_t *
describe_outlet(const struct outlet *outlet, int utc_offset)
{
	const struct config_notify_entry *entry = outlet->entry;

	return json_pack("{s:s, s:i, s:b, s:b, s:i, s:s, s:s, s:I, s:I, s:s, "
	    "s:i, s:b, s:b, s:b}", "name", entry->name,
	    "form", (int)entry->form, "command", entry->command[0] != '\0',
	    "mail", entry->mail[0] != '\0', "severity", (int)entry->severity,
	    "class", entry->class, "node", entry->node,
	    "delay_ms", (json_int_t)entry->delay_ms,
	    "repeat_ms", (json_int_t)entry->repeat_ms, "quiet", entry->quiet,
	    "utc_offset", utc_offset, "group", entry->group,
	    "lost", leader_loss_is_open(outlet),
	    "failing", outlet->unsent && outlet->retry.problem[0] != '\0');
}

/* Returns true if this node's offer has changed. */
static bool
update_own_offer(struct notifier *notify)
{
	const struct config *config = notify->config;
	json_t *list = json_array(), *offer;
	time_t now = time(NULL);
	struct tm local = { 0 };
	bool changed;

	if (config->notify_count > 0)
		(void)localtime_r(&now, &local);
	for (size_t i = 0; i < config->notify_count; i++)
		json_array_append_new(list, describe_outlet(outlets_find(notify,
		    config->notify[i].name), (int)(local.tm_gmtoff / 60)));
	offer = json_pack("{s:s, s:I, s:o}", "type", "offer", "version",
	    json_get_integer(notify->directory, "version"), "receivers", list);
	changed = !json_equal(offer, json_object_get(notify->offers,
	    notify->options.node));
	if (changed)
		json_object_set(notify->offers, notify->options.node, offer);
	json_decref(offer);
	return changed;
}

static void
send_offers(struct notifier *notify)
{
	json_t *offer = json_object_get(notify->offers, notify->options.node);
	const struct peers_node *peer;
	json_int_t instance;

	PEERS_EACH(peer, notify->options.peers) {
		instance = (json_int_t)peer->about.instance;
		if (!peer->linked) {
			json_object_del(notify->informed, peer->name);
		} else if (json_get_integer(notify->informed, peer->name) !=
		    instance) {
			json_object_set_new(notify->informed, peer->name,
			    json_integer(instance));
			notifier_send(notify, peer->name, json_incref(offer));
		}
	}
}

void
offers_store_directory(struct notifier *notify, json_t *directory)
{
	char *text = json_dumps(directory, JSON_COMPACT);
	int error = text == NULL ? -ENOMEM :
	    mark_write(notify->options.shared, DIRECTORY, text);

	if (error != 0)
		log_warnx("cannot write %s: %s", DIRECTORY, strerror(-error));
	free(text);
	json_incref(directory);
	json_decref(notify->directory);
	notify->directory = directory;
}

/*
 * Return the names of the node's outlets that can report a fault.  Without an
 * offer, the node has been down since this core started, so keep its entry.
 */
static json_t *
list_outlets(const struct notifier *notify, const char *node)
{
	const json_t *message = json_object_get(notify->offers, node);
	json_t *names, *offer;
	size_t i;

	if (message == NULL)
		return json_incref(json_object_get(json_object_get(
		    json_object_get(notify->directory, "nodes"), node),
		    "receivers"));
	names = json_array();
	json_array_foreach(json_object_get(message, "receivers"), i, offer)
		if (json_get_integer(offer, "form") != CONFIG_NOTIFY_HEARTBEAT)
			json_array_append(names,
			    json_object_get(offer, "name"));
	return names;
}

static bool
has_serving_node(json_t *nodes)
{
	const char *node;
	json_t *entry;

	json_object_foreach(nodes, node, entry)
		if (!json_get_flag(entry, "plain"))
			return true;
	return false;
}

static void
update_directory(struct notifier *notify, const struct cluster_state *state)
{
	json_t *old = json_object_get(notify->directory, "nodes");
	json_t *nodes = json_object(), *names, *directory;
	json_int_t now_ms = notifier_wall_ms();
	json_int_t emptied_ms = has_serving_node(old) ? now_ms :
	    json_get_integer(notify->directory, "emptied_ms");
	const struct row_node *row;

	STATE_EACH(row, state, NODE) {
		names = list_outlets(notify, row->name);
		if (json_array_size(names) > 0)
			json_object_set_new(nodes, row->name, json_pack(
			    "{s:s, s:b, s:b, s:O}", "address", row->address,
			    "plain", row->seat == SEAT_PLAIN, "member",
			    row->member != MEMBER_PLAIN, "receivers", names));
		json_decref(names);
	}
	if (old == NULL ? json_object_size(nodes) > 0 :
	    !json_equal(nodes, old)) {
		directory = json_pack("{s:s, s:I, s:I, s:O}",
		    "type", "directory", "version", now_ms, "emptied_ms",
		    has_serving_node(nodes) ? (json_int_t)0 : emptied_ms,
		    "nodes", nodes);
		if (directory != NULL)
			offers_store_directory(notify, directory);
		json_decref(directory);
	}
	json_decref(nodes);
}

/* Only members and the nodes with outlets have a use for the directory. */
static void
send_directory(struct notifier *notify)
{
	json_t *version = json_object_get(notify->directory, "version"), *offer;
	const struct peers_node *peer;

	PEERS_EACH(peer, notify->options.peers) {
		offer = json_object_get(notify->offers, peer->name);
		if (version == NULL ||
		    !offers_is_reachable(notify, peer->name) ||
		    json_equal(json_object_get(offer, "version"), version) ||
		    (!peer->about.has_log && json_array_size(
		    json_object_get(offer, "receivers")) == 0))
			continue;
		json_object_set(offer, "version", version);
		notifier_send(notify, peer->name,
		    json_incref(notify->directory));
	}
}

static void
forget_removed(struct notifier *notify)
{
	const char *node;
	json_t *offer;
	void *next;

	json_object_foreach_safe(notify->offers, next, node, offer)
		if (strcmp(node, notify->options.node) != 0 &&
		    peers_find(notify->options.peers, node) == NULL)
			json_object_del(notify->offers, node);
}

bool
offers_sync(struct notifier *notify)
{
	const struct cluster_state *state =
	    shared_current(notify->options.shared);
	uint64_t now_ms = uv_now(notify->options.loop);
	bool changed = update_own_offer(notify);

	if (!changed && now_ms - notify->synced_ms < SYNC_MS)
		return false;
	notify->synced_ms = now_ms;
	if (changed || now_ms - notify->offered_ms >= REPEAT_MS) {
		notify->offered_ms = now_ms;
		json_object_clear(notify->informed);
	}
	forget_removed(notify);
	send_offers(notify);
	if (state != NULL && state_cluster(state) != NULL &&
	    shared_leads(notify->options.shared) &&
	    now_ms - notify->listed_ms >= LIST_MS +
	    LIST_NODE_MS * json_object_size(notify->offers)) {
		notify->listed_ms = now_ms;
		update_directory(notify, state);
		send_directory(notify);
	}
	return true;
}
