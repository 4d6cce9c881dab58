/*
 * Replaces the certificate authority of a running cluster, after its key was
 * stolen or lost.  A node with a newer authority announces it, and the other
 * nodes request a new certificate from that node.  In the meantime, nodes
 * authenticate each other by their pinned keys.
 */
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "core/cluster/cluster.h"
#include "core/cluster/previous.h"
#include "core/state/shared_marks.h"
#include "core/state/shared.h"
#include "lib/str.h"
#include "process/log.h"
#include "rules/kind.h"

/* How long the leader waits for a requested CA before creating it. */
#define DUE_MS		5000
#define DUE_AGAIN_MS	30000

void
cluster_authority_load(struct cluster *cluster)
{
	char path[PATH_MAX];

	mark_path(cluster->shared, "cluster", path);
	cluster->renewal.authority_s = authority_since(path);
	cluster->renewal.is_current = authority_has_signed(path);
}

/* Only a node that can sign certificates announces its authority. */
void
cluster_authority_send(const struct cluster *cluster, const char *node)
{
	char text[40];

	str_setf(text, sizeof(text), "%" PRId64, cluster->renewal.authority_s);
	if (cluster->hello.has_log &&
	    mark_is_there(cluster->shared, MARK_AUTHORITY))
		(void)previous_send(links_send, cluster, node,
		    MESSAGE_AUTHORITY, text);
}

void
cluster_authority_receive(struct peers_node *node, const char *text)
{
	node->authority_s = strtoll(text, NULL, 10);
}

static bool
has_authority(const struct cluster *cluster, const struct peers_node *node,
    bool later)
{
	return node->linked && (later ?
	    node->authority_s > cluster->renewal.authority_s :
	    node->authority_s == cluster->renewal.authority_s);
}

/*
 * Choose a linked node whose authority is newer (if "later" is set) or the
 * same as ours.  Prefer the leader, which is sure to have the shared state.
 * After each refusal, try the next node.
 */
static const struct peers_node *
choose_signer(const struct cluster *cluster, bool later)
{
	const struct peers *known = &cluster->peers;
	const struct peers_node *leader = peers_find(known, cluster->leader);
	size_t i, count = 0, which;

	if (cluster->renewal.refusals == 0 && leader != NULL &&
	    has_authority(cluster, leader, later))
		return leader;
	for (i = 0; i < known->count; i++)
		count += has_authority(cluster, known->nodes[i], later);
	if (count == 0)
		return NULL;
	which = cluster->renewal.refusals % count;
	for (i = 0; !has_authority(cluster, known->nodes[i], later) ||
	    which-- > 0; i++)
		continue;
	return known->nodes[i];
}

const struct peers_node *
cluster_authority_later(const struct cluster *cluster)
{
	/* A lone node may have been removed and have created its own CA. */
	return cluster_roster_is_sure(cluster) ? choose_signer(cluster, true) :
	    NULL;
}

const struct peers_node *
cluster_authority_holder(const struct cluster *cluster)
{
	return choose_signer(cluster, false);
}

/* Find a node that a new authority would cut off, as its key is not pinned. */
static const struct row_node *
find_incompatible_node(const struct cluster *cluster)
{
	const struct cluster_state *state = cluster->shared->current;
	const struct row_node *node;

	STATE_EACH(node, state, NODE)
		if (strcmp(node->name, cluster->name) != 0 &&
		    !node->agentless && state_pin(state, node->name) == NULL)
			return node;
	return NULL;
}

static int
get_own_identity(const struct shared *shared, struct identity *identity,
    char detail[TLS_DETAIL_BYTES])
{
	const struct cluster_state *state = shared_current(shared);
	const struct row_node *node = state == NULL ? NULL :
	    state_node(state, shared->node);

	if (node == NULL || node->number == 0 || state_cluster(state) == NULL) {
		str_fmt(detail, TLS_DETAIL_BYTES, "%s is not in a cluster",
		    shared->node);
		return -ENOENT;
	}
	*identity = (struct identity){ .number = (uint64_t)node->number };
	str_set(identity->cluster, sizeof(identity->cluster),
	    state_cluster(state)->name);
	str_set(identity->node, sizeof(identity->node), node->name);
	return 0;
}

/* Sign the requests and install the results.  router may be "". */
static int
sign_own_requests(const char *directory, const struct identity *identity,
    const char *core, const char *router, char detail[TLS_DETAIL_BYTES])
{
	struct identity of_router = *identity;
	char certificate[PEM_BYTES];
	int error = 0;

	of_router.is_router = true;
	if (router[0] != '\0')
		error = authority_sign(directory, router, &of_router,
		    API_CERTIFICATE_S, certificate, detail);
	if (router[0] != '\0' && error == 0)
		error = authority_install_router(directory, certificate, NULL,
		    detail);
	if (error == 0)
		error = authority_sign(directory, core, identity,
		    API_CERTIFICATE_S, certificate, detail);
	return error != 0 ? error :
	    authority_install(directory, certificate, NULL, detail);
}

int
cluster_certify_self(struct shared *shared, char detail[TLS_DETAIL_BYTES])
{
	char directory[PATH_MAX], core[PEM_BYTES], router[PEM_BYTES] = "";
	struct identity identity;
	int error = get_own_identity(shared, &identity, detail);

	mark_path(shared, "cluster", directory);
	if (error == 0)
		error = authority_request(directory, core, detail);
	if (error == 0)
		error = authority_request_router(directory, router, detail);
	return error != 0 ? error :
	    sign_own_requests(directory, &identity, core, router, detail);
}

int
cluster_certify_successor(struct shared *shared, char detail[TLS_DETAIL_BYTES])
{
	char directory[PATH_MAX], core[PEM_BYTES], router[PEM_BYTES];
	struct identity identity;
	int error = get_own_identity(shared, &identity, detail);

	mark_path(shared, "cluster", directory);
	if (error == 0)
		error = authority_request_successor(directory, core, router,
		    detail);
	return error != 0 ? error :
	    sign_own_requests(directory, &identity, core, router, detail);
}

static bool
is_renewal_due(const struct cluster *cluster)
{
	return authority_is_before(cluster->renewal.authority_s,
	    cluster->shared->rekeyed_ms / 1000) &&
	    cluster_authority_later(cluster) == NULL;
}

enum reply
cluster_authority_renew(struct cluster *cluster, enum api_rekey how,
    char text[API_OPEN_BYTES])
{
	const struct row_node *lost;
	char path[PATH_MAX], detail[TLS_DETAIL_BYTES];
	int error;

	str_fmt(text, API_OPEN_BYTES, "this node is not in a cluster");
	if (!cluster_is_joined(cluster) || cluster->shared->current == NULL)
		return REPLY_NO_CLUSTER;
	lost = find_incompatible_node(cluster);
	if (lost != NULL) {
		str_fmt(text, API_OPEN_BYTES,
		    "%s must first be upgraded and started, or removed",
		    CLIP(lost->name, 64));
		return REPLY_LEVEL_TOO_LOW;
	}
	text[0] = '\0';
	if (how == API_REKEY_TRY || (how == API_REKEY_DUE &&
	    !is_renewal_due(cluster)))
		return REPLY_OK;
	mark_path(cluster->shared, "cluster", path);
	error = authority_renew(path, cluster->identity.cluster,
	    cluster->shared->rekeyed_ms / 1000, detail);
	if (error == 0)
		error = cluster_certify_self(cluster->shared, detail);
	if (error != 0) {
		str_clip(text, API_OPEN_BYTES, detail);
		return REPLY_FAILED;
	}
	event_emit(cluster->sink, EVENT_AUTHORITY_CHANGE, "cluster/authority",
	    "a new certificate authority now signs node certificates");
	cluster_certificate_use(cluster);
	return REPLY_OK;
}

/* Return true for a usable invitation that was issued under a former CA. */
static bool
is_stale_invitation(const struct shared *shared,
    const struct row_invitation *row)
{
	return row->uses > 0 && row->expires_ms > shared_time_ms(shared) &&
	    row->made_ms <= shared->rekeyed_at_ms;
}

static size_t
count_stale_invitations(const struct shared *shared)
{
	size_t i, count = 0;

	for (i = 0; i < state_count(shared->current, ROW_TABLE_INVITATION); i++)
		count += is_stale_invitation(shared, state_at(shared->current,
		    ROW_TABLE_INVITATION, i));
	return count;
}

static void
revocation_done(void *context, const struct rules_result *result)
{
	(void)context;
	if (!reply_is_done(result->reply))
		log_warnx("cannot revoke an invitation of the former "
		    "certificate authority: %s",
		    reply_find(result->reply)->text);
}

/* Iterate backwards, because an immediate revocation shifts the later rows. */
static void
revoke_stale_invitations(struct cluster *cluster)
{
	struct shared *shared = cluster->shared;
	const struct row_invitation *row;
	char request[ENTRY_NAME_MAX + 1], id[ENTRY_NAME_MAX + 1];
	size_t i;

	for (i = state_count(shared->current, ROW_TABLE_INVITATION); i-- > 0;) {
		struct entry entry = { .kind = ENTRY_INVITATION_REVOKE,
			.request = request };

		row = state_at(shared->current, ROW_TABLE_INVITATION, i);
		if (!is_stale_invitation(shared, row))
			continue;
		str_set(id, sizeof(id), row->id);
		str_setf(request, sizeof(request), "%" PRId64 ".%s",
		    shared_applied(shared), CLIP(id, 40));
		(void)entry_add_target(&entry, id);
		(void)entry_add_text(&entry, ARGUMENT_REASON,
		    "the certificate authority was replaced");
		shared_propose_own(shared, cluster->name, &entry,
		    revocation_done, NULL);
	}
}

/*
 * The log may record a request for a new authority that was never created,
 * because of an error or because the leader exited.  Create it now, so that
 * the audit log is accurate, and revoke the remaining invitations of the
 * former one.
 */
void
cluster_authority_poll(struct cluster *cluster)
{
	uint64_t now_ms = uv_now(cluster->loop);
	char text[API_OPEN_BYTES];

	if (!shared_leads(cluster->shared) || (!is_renewal_due(cluster) &&
	    count_stale_invitations(cluster->shared) == 0)) {
		cluster->renewal.rekey_ms = 0;
		return;
	}
	if (cluster->renewal.rekey_ms == 0)
		cluster->renewal.rekey_ms = now_ms + DUE_MS;
	if (now_ms < cluster->renewal.rekey_ms)
		return;
	cluster->renewal.rekey_ms = now_ms + DUE_AGAIN_MS;
	revoke_stale_invitations(cluster);
	if (is_renewal_due(cluster) && cluster_authority_renew(cluster,
	    API_REKEY_DUE, text) != REPLY_OK)
		log_warnx("cannot create a new certificate authority: %s",
		    text);
}
