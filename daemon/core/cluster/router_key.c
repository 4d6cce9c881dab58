/*
 * Separates the core's key from the router's; see drover-certificates(7).
 *
 * A node from before FEATURE_BOUNDARIES has one key, which its router has held.
 * The leader tells it when to replace that key.  The router keeps the old one,
 * so requests between routers are not affected, and the core takes a new one.
 * The other nodes accept the new key because of its pairing (tls/pairing.h),
 * and the leader pins it only once it is in use.  A crash or a lost message can
 * therefore not lock the node out.
 */
#include <stdlib.h>
#include <string.h>

#include <jansson.h>

#include "core/cluster/cluster.h"
#include "core/cluster/previous.h"
#include "core/state/shared_marks.h"
#include "process/log.h"
#include "store/releases.h"
#include "tls/pairing.h"
#include "tls/pem.h"

#define MARK_ROUTER	"cluster/" ROUTER_PEM
#define CHECK_MS	1000
/* Time for a node to redial its links after its key has changed. */
#define REDIAL_MS	10000

/* Return the key that is pinned for both the core and the router, or NULL. */
static const char *
find_shared_key(const struct cluster_state *state, const char *node)
{
	const struct row_pin *pin = state_pin(state, node);

	return pin != NULL && state_router_pin(state, node) == NULL ? pin->key :
	    NULL;
}

/*
 * If router.pem has been deleted, the parent lends the core's key.  Stop
 * sending the pairing, so that the leader has that key replaced.
 */
static void
check_router_file(struct cluster *cluster)
{
	if (cluster->identity.router_key[0] == '\0' ||
	    mark_is_there(cluster->shared, MARK_ROUTER))
		return;
	cluster->identity.router_key[0] = '\0';
	cluster_certificate_use(cluster);
}

static void
apply_order(struct cluster *cluster, const char *key)
{
	/* The order may have been sent before the key was replaced. */
	if (strcmp(key, cluster->identity.key) == 0)
		cluster->renewal.replace_key = true;
}

void
cluster_router_key_receive(struct cluster *cluster,
    const struct peers_node *node, const char *key)
{
	if (strcmp(node->name, cluster->leader) == 0 &&
	    cluster_roster_is_sure(cluster))
		apply_order(cluster, key);
}

static void
send_orders(struct cluster *cluster, const struct cluster_state *state)
{
	const struct row_node *node;
	const char *key;

	/*
	 * A node before 0.11.0 would reject the new key during the handshake,
	 * and so would never receive the message that asks for an upgrade.
	 */
	STATE_EACH(node, state, NODE)
		if (!node->agentless &&
		    release_compare(node->version, "0.11.0") < 0)
			return;
	STATE_EACH(node, state, NODE) {
		key = find_shared_key(state, node->name);
		if (key == NULL)
			continue;
		if (strcmp(node->name, cluster->name) == 0)
			apply_order(cluster, key);
		else
			(void)previous_send(links_offer, cluster, node->name,
			    MESSAGE_REPLACE_KEY, key);
	}
}

/* Return true if the node's link uses a key that is no longer accepted. */
static bool
has_replaced_key(const struct cluster *cluster, const char *name)
{
	const struct row_node *row = cluster_node_row(cluster, name);
	struct identity identity;

	if (links_identity(cluster->links, name, &identity) != 0)
		return false;
	if (!cluster->hello.has_log)
		return !cluster_roster_has(cluster, &identity);
	return row != NULL && row->number == (int64_t)identity.number &&
	    !cluster_key_is_accepted(cluster_shared(cluster), &identity);
}

/* A link that was opened with the old key must not outlast the replacement. */
static void
drop_outdated_links(struct cluster *cluster, uint64_t now_ms)
{
	struct peers_node *node;

	PEERS_EACH(node, &cluster->peers) {
		if (!node->linked || !has_replaced_key(cluster, node->name))
			node->redial_by_ms = 0;
		else if (node->redial_by_ms == 0)
			node->redial_by_ms = now_ms + REDIAL_MS;
		else if (now_ms >= node->redial_by_ms)
			links_drop(cluster->links, node->name,
			    "the key of this link has been replaced");
	}
}

void
cluster_router_key_poll(struct cluster *cluster)
{
	const struct cluster_state *state = cluster_shared(cluster);
	uint64_t now_ms = uv_now(cluster->loop);

	if (now_ms - cluster->renewal.keys_checked_ms < CHECK_MS)
		return;
	cluster->renewal.keys_checked_ms = now_ms;
	check_router_file(cluster);
	drop_outdated_links(cluster, now_ms);
	if (state != NULL && shared_leads(cluster->shared))
		send_orders(cluster, state);
}

bool
cluster_key_is_accepted(const struct cluster_state *state,
    const struct identity *identity)
{
	return state_pin_is(state, identity->node, identity->key) ||
	    identity_has_key(identity, state_pin(state, identity->node)->key);
}

json_t *
cluster_list_shared_keys(const struct cluster *cluster)
{
	const struct cluster_state *state = cluster_shared(cluster);
	json_t *names = json_array();
	const struct row_node *node;

	if (!cluster_is_joined(cluster))
		return names;
	if (state == NULL) {
		if (cluster->identity.router_key[0] == '\0')
			json_array_append_new(names,
			    json_string(cluster->name));
		return names;
	}
	STATE_EACH(node, state, NODE)
		if (find_shared_key(state, node->name) != NULL)
			json_array_append_new(names, json_string(node->name));
	return names;
}
