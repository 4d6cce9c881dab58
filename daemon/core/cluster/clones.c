/*
 * Handles two hosts with one certificate; see drover-node-cloned(7).  The host
 * that has the link, the holder, keeps it.  A rival may be the same node after
 * a reboot or a move, in which case the old link soon times out.  The rival is
 * a clone if the holder echoes a heartbeat that was sent after the rival's
 * claim.  A clone records that, and closes its log, so that it cannot vote.
 */
#include <stdlib.h>
#include <string.h>

#include "core/cluster/cluster.h"
#include "core/faults/faults.h"
#include "core/state/shared_marks.h"
#include "lib/json_get.h"
#include "lib/str.h"
#include "lib/time_scale.h"
#include "rules/absence.h"

/* A clone that has not dialed for this long is assumed to be stopped. */
#define FORGET_MS	40000
/* A clone may replace a node that has been down for this long. */
#define SUCCEED_MS	policy_time(600000)
/*
 * A copy of a running machine has the holder's instance number, but so has a
 * second connection from a host with two addresses.  Only the copy persists.
 */
#define SAME_INSTANCE_PROOFS	3

/* The codes of LINK_REFUSE.  Never renumber them. */
enum clone_verdict {
	CLONE_STAND_ASIDE = 1,
	CLONE_SUCCEED = 2
};

/* Find the claimant's entry, or else reuse the oldest one. */
static struct cluster_rival *
get_rival(struct cluster *cluster, const struct link_claim *claim,
    uint64_t instance, uint64_t now_us)
{
	struct cluster_rival *rival, *oldest = cluster->clones.rivals;

	for (size_t i = 0; i < CLUSTER_RIVALS_MAX; i++) {
		rival = &cluster->clones.rivals[i];
		if (rival->instance == instance &&
		    strcmp(rival->node, claim->node) == 0 &&
		    strcmp(rival->host, claim->host) == 0 &&
		    (now_us - rival->claimed_us) / 1000 < FORGET_MS)
			return rival;
		if (rival->claimed_us < oldest->claimed_us)
			oldest = rival;
	}
	*oldest = (struct cluster_rival){ .instance = instance,
		.claimed_us = now_us };
	str_set(oldest->node, sizeof(oldest->node), claim->node);
	str_set(oldest->host, sizeof(oldest->host), claim->host);
	return oldest;
}

/* Record a claim, and return how many claims the holder has outlived. */
static unsigned int
count_proofs(struct cluster *cluster, const struct link_claim *claim,
    uint64_t instance)
{
	uint64_t now_us = uv_hrtime() / 1000;
	struct cluster_rival *rival = get_rival(cluster, claim, instance,
	    now_us);

	if (claim->holder_alive_us > rival->claimed_us) {
		rival->claimed_us = now_us;
		rival->proofs++;
	}
	return rival->proofs;
}

/*
 * Members may have different holders, and must not each dismiss the other's.
 * The leader decides, or its followers if the leader itself was cloned.
 */
static bool
may_judge(const struct cluster *cluster, const char *node)
{
	struct consensus_status status;

	if (cluster_shared(cluster) == NULL)
		return false;
	consensus_status(cluster->shared->consensus, &status);
	return status.contact_ms < CLUSTER_LED_MS &&
	    (status.role == CONSENSUS_LEADER ||
	    strcmp(status.leader_address, node) == 0);
}

static bool
may_succeed(const struct cluster *cluster, const char *node)
{
	const struct row_node *row = cluster_node_row(cluster, node);

	return row != NULL && row->state == NODE_DOWN &&
	    !absence_is_asleep(row) && shared_leads(cluster->shared) &&
	    shared_time_ms(cluster->shared) - row->state_ms >= SUCCEED_MS;
}

/* A finding must come from the node that it is about. */
static void
report_to_holder(struct cluster *cluster, const struct link_claim *claim)
{
	json_t *object = json_pack("{s:s, s:s}", "holder", claim->holder,
	    "clone", claim->host);
	char *text = json_dumps(object, JSON_COMPACT);

	if (text != NULL)
		(void)links_offer(cluster->links, claim->node, MESSAGE_CLONE,
		    text, strlen(text));
	free(text);
	json_decref(object);
}

enum link_screening
clones_screen(void *context, struct link_claim *claim)
{
	struct cluster *cluster = context;
	const struct peers_node *holder = !claim->contested ? NULL :
	    peers_find(&cluster->peers, claim->node);
	struct hello about;
	bool same;

	if (cluster->hello.clone)
		return LINK_SCREEN_WAIT;
	/* An invalid greeting is rejected once the link is up. */
	(void)hello_parse(&about, claim->hello);
	if (holder == NULL && !about.clone)
		return LINK_SCREEN_ACCEPT;
	if (holder == NULL) {
		str_fmt(claim->detail, sizeof(claim->detail),
		    "the host at %s is a clone of %s", claim->host,
		    CLIP(claim->node, 64));
		if (may_succeed(cluster, claim->node))
			claim->code = CLONE_SUCCEED;
		return LINK_SCREEN_REFUSE;
	}
	same = about.instance == holder->about.instance;
	if (same && strcmp(claim->host, claim->holder) == 0)
		return LINK_SCREEN_ACCEPT;
	str_fmt(claim->detail, sizeof(claim->detail),
	    "%s is already connected from %s", CLIP(claim->node, 64),
	    claim->holder);
	if ((about.clone || count_proofs(cluster, claim, about.instance) >=
	    (same ? SAME_INSTANCE_PROOFS : 1)) &&
	    may_judge(cluster, claim->node)) {
		report_to_holder(cluster, claim);
		claim->code = CLONE_STAND_ASIDE;
	}
	return LINK_SCREEN_REFUSE;
}

static void
stand_aside(struct cluster *cluster, const char *judge)
{
	const struct peers_node *leader = peers_find(&cluster->peers,
	    cluster->leader);

	/* The leader's acceptance outweighs the verdict of a former leader. */
	if (leader != NULL && leader->linked &&
	    strcmp(leader->name, judge) != 0)
		return;
	if (mark_set(cluster->shared, MARK_CLONE) == 0)
		cluster_restart_core(cluster,
		    "another host is running with this node's certificate");
}

/* The other host has voted under our server ID, so our log is unusable. */
static void
succeed_holder(struct cluster *cluster)
{
	if (mark_set(cluster->shared, MARK_DISMISSED) != 0)
		return;
	mark_clear(cluster->shared, MARK_SEAT);
	mark_clear(cluster->shared, MARK_CLONE);
	cluster_restart_core(cluster,
	    "replacing the other host with this certificate, which is down");
}

void
clones_handle_refusal(void *context, const char *name, uint64_t code)
{
	struct cluster *cluster = context;
	const struct peers_node *node = peers_add(&cluster->peers, name);

	if (cluster->restart_pending || node == NULL ||
	    !cluster_is_member(cluster, node))
		return;
	if (code == CLONE_STAND_ASIDE && !cluster->hello.clone)
		stand_aside(cluster, name);
	else if (code == CLONE_SUCCEED && cluster->hello.clone)
		succeed_holder(cluster);
}

void
clones_receive_report(struct cluster *cluster, const char *text)
{
	json_t *object = json_loads(text, JSON_REJECT_DUPLICATES, NULL);

	if (object == NULL)
		return;
	str_fmt(cluster->clones.finding, sizeof(cluster->clones.finding),
	    "%s at %s has a clone at %s, which is refused; "
	    "run there: droverd join --name NAME",
	    CLIP(cluster->name, 64), CLIP(json_get_text(object, "holder"), 46),
	    CLIP(json_get_text(object, "clone"), 46));
	cluster->clones.until_ms = uv_now(cluster->loop) + FORGET_MS;
	json_decref(object);
}

void
clones_update_finding(struct cluster *cluster)
{
	if (cluster->faults == NULL)
		return;
	if (uv_now(cluster->loop) < cluster->clones.until_ms)
		faults_confirm(cluster->faults, FAULT_NODE_CLONED, NULL, "",
		    cluster->clones.finding);
	faults_sweep(cluster->faults, FAULT_NODE_CLONED);
}
