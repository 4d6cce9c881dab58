#include "core/cluster/cluster.h"
#include "lib/str.h"

#include <errno.h>
#include <limits.h>
#include <stdlib.h>
#include <string.h>
#include <sys/random.h>

#include "cluster/discovery.h"
#include "lib/version.h"
#include "raft/transport.h"
#include "core/cluster/previous.h"
#include "core/state/shared_marks.h"
#include "core/heal/step_route.h"
#include "process/child.h"
#include "process/log.h"
#include "store/releases.h"
#include "tls/authority.h"

#define POLL_MS		500
#define ANSWERED_MS_MAX	2000

/* Pending responses are sent before the core exits. */
void
cluster_restart_core(struct cluster *cluster, const char *why)
{
	if (cluster->restart_pending)
		return;
	cluster->restart_pending = true;
	cluster->ends_ms = uv_now(cluster->loop) + ANSWERED_MS_MAX;
	log_info("restarting the core: %s", why);
	(void)child_report(DROVER_PROCESS_STATE_STOPPED, why);
	cluster->end(cluster->context);
}

static bool
is_cluster_peer(const struct cluster *cluster, const struct identity *identity)
{
	return strcmp(identity->cluster, cluster->identity.cluster) == 0 &&
	    strcmp(identity->node, cluster->identity.node) != 0;
}

/* Include the epoch, because a node that refuses a link sends no hello. */
static void
describe_removal(const struct cluster *cluster, struct link_reason *reason)
{
	reason->code = LINK_REASON_REMOVED;
	if (cluster->hello.has_log) {
		reason->epoch = cluster->hello.epoch;
		str_set(reason->recoveries, sizeof(reason->recoveries),
		    cluster->hello.recoveries);
	}
}

/*
 * Decide whether to accept a peer.  A removed node has no row, or its name now
 * belongs to a node with another number.  A node whose join entry has not been
 * applied here yet is refused, but is not told that it was removed.  Without
 * the shared state, only nodes in the roster are accepted.
 */
static bool
admit_peer(void *context, const struct identity *identity,
    char detail[LINKS_DETAIL_BYTES], struct link_reason *reason)
{
	struct cluster *cluster = context;
	const struct shared *shared = cluster->shared;
	const struct cluster_state *state = shared_current(shared);
	const struct row_node *row;

	str_fmt(detail, LINKS_DETAIL_BYTES, "%s is not a node of %s",
	    CLIP(identity->node, 64), CLIP(cluster->identity.cluster, 64));
	if (!is_cluster_peer(cluster, identity))
		return false;
	/* An empty log lists no nodes, but its entries arrive over links. */
	if (state == NULL || state_count(state, ROW_TABLE_NODE) == 0)
		return cluster_roster_has(cluster, identity);
	row = state_node(state, identity->node);
	if (row != NULL && row->number == (int64_t)identity->number) {
		str_fmt(detail, LINKS_DETAIL_BYTES,
		    "%s presented a key that differs from its pinned key",
		    CLIP(identity->node, 64));
		return cluster_key_is_accepted(state, identity);
	}
	if ((int64_t)identity->number > shared_applied(shared)) {
		str_fmt(detail, LINKS_DETAIL_BYTES,
		    "%s is not known here yet", CLIP(identity->node, 64));
		return false;
	}
	describe_removal(cluster, reason);
	previous_format_removal(detail, identity->node, reason);
	return false;
}

static bool
is_pinned_peer(void *context, const struct identity *identity)
{
	struct cluster *cluster = context;
	const struct cluster_state *state = cluster_shared(cluster);
	const struct row_node *row;
	const struct row_pin *pin;

	if (!is_cluster_peer(cluster, identity))
		return false;
	if (state == NULL || state_count(state, ROW_TABLE_NODE) == 0)
		return cluster_roster_knows(cluster, identity);
	row = state_node(state, identity->node);
	pin = state_pin(state, identity->node);
	/* Do not accept the former key, because it may be stolen. */
	return row != NULL && row->number == (int64_t)identity->number &&
	    pin != NULL && identity_has_key(identity, pin->key);
}

/* The node redials, so log its refusal only once. */
static enum link_screening
screen_peer(void *context, struct link_claim *claim)
{
	struct cluster *cluster = context;
	struct peers_node *node = peers_add(&cluster->peers, claim->node);
	struct hello about;

	if (node == NULL || hello_parse(&about, claim->hello) != 0 ||
	    !release_is_too_old(about.version))
		return clones_screen(cluster, claim);
	release_format_refusal(claim->detail, sizeof(claim->detail),
	    claim->node, about.version);
	if (!node->is_too_old)
		log_warnx("%s", claim->detail);
	node->is_too_old = true;
	str_clip(node->failed, sizeof(node->failed), claim->detail);
	return LINK_SCREEN_REFUSE;
}

static void
handle_link_up(void *context, const char *name, uint64_t server,
    const char *hello)
{
	struct cluster *cluster = context;
	struct peers_node *node = peers_add(&cluster->peers, name);

	(void)server;
	if (node == NULL || hello_parse(&node->about, hello) != 0) {
		links_drop(cluster->links, name, "invalid node description");
		return;
	}
	reported_begin(&node->rows);
	node->linked = true;
	node->reported = node->is_too_old = false;
	node->authority_s = 0;
	node->unknown_since_ms = 0;
	node->failed[0] = '\0';
	node->refusal.code = LINK_REASON_OTHER;
	log_info("linked with %s, droverd %s", name, node->about.version);
	cluster_members_meet(cluster, node);
	cluster_report_all_rows(cluster, node);
	cluster_view_meet(cluster, name);
	cluster_roster_send(cluster, name);
	cluster_authority_send(cluster, name);
	external_address_send(cluster, name);
	baseline_sync_request(cluster, node);
	usage_sync_meet(cluster->usage, name);
}

static void
unlink_node(struct cluster *cluster, struct peers_node *node, bool stopped)
{
	node->linked = node->reported = false;
	/* The node may return with another member as the source of its view. */
	node->views = node->viewed = false;
	json_decref(node->roster);
	node->roster = NULL;
	report_stream_clear(&node->telling);
	report_stream_clear(&node->viewing);
	if (node->suspicion >= 0)
		suspicion_ended(&cluster->suspicions, node->suspicion,
		    stopped, (int64_t)uv_now(cluster->loop));
}

static void
handle_link_down(void *context, const char *name, const char *why,
    const struct link_reason *reason)
{
	struct cluster *cluster = context;
	struct peers_node *node = peers_find(&cluster->peers, name);
	unsigned int code = previous_read_reason(reason, name, why).code;

	log_info("link to %s closed: %s", name, why);
	/* The entry of a removed node has already been deleted. */
	if (node != NULL)
		unlink_node(cluster, node, code == LINK_REASON_SHUTDOWN);
	if (cluster->shared->consensus != NULL)
		consensus_lost(cluster->shared->consensus, name);
	cluster_forward_fail_requests(cluster, name);
}

static void
handle_heartbeat(void *context, const char *name)
{
	struct cluster *cluster = context;
	struct peers_node *node = peers_find(&cluster->peers, name);

	if (node != NULL && node->suspicion >= 0)
		suspicion_heard(&cluster->suspicions, node->suspicion,
		    (int64_t)uv_now(cluster->loop));
}

static void
handle_link_refused(void *context, const char *address, const char *why)
{
	(void)context;
	log_debug("connection from %s refused: %s", address, why);
}

/* Dialing is retried, so log a failure only if its reason has changed. */
static void
handle_link_failed(void *context, const char *name, const char *why,
    const struct link_reason *reason)
{
	struct cluster *cluster = context;
	struct peers_node *node = peers_add(&cluster->peers, name);

	if (node == NULL)
		return;
	node->refusal = previous_read_reason(reason, name, why);
	if (strncmp(node->failed, why, sizeof(node->failed) - 1) == 0)
		return;
	str_clip(node->failed, sizeof(node->failed), why);
	node->is_too_old = false;
	log_info("cannot link to %s: %s", name, why);
}

/* Handle a text message.  These are short and are not NUL-terminated. */
static void
handle_text(struct cluster *cluster, struct peers_node *node,
    enum cluster_message type, const void *bytes, size_t length)
{
	char *text = strndup(bytes, length);

	if (text == NULL)
		return;
	switch (type) {
	case MESSAGE_ASK:
		liveness_handle_query(cluster, node, text);
		break;
	case MESSAGE_HEARD:
		liveness_handle_response(cluster, node, text);
		break;
	case MESSAGE_ROSTER:
		cluster_hear_roster(cluster, node, text);
		break;
	case MESSAGE_ADDRESS:
		external_address_receive(node, text);
		break;
	case MESSAGE_ROLE:
		if (!cluster_epoch_screen_command(cluster, node, text))
			roles_handle_command(cluster, node, text);
		break;
	case MESSAGE_AUTHORITY:
		cluster_authority_receive(node, text);
		break;
	case MESSAGE_REPLACE_KEY:
		cluster_router_key_receive(cluster, node, text);
		break;
	case MESSAGE_REPAIR:
		repair_audit_receive(cluster, node, text);
		break;
	case MESSAGE_EPOCH:
		cluster_epoch_receive(cluster, node);
		break;
	case MESSAGE_CLONE:
		clones_receive_report(cluster, text);
		break;
	case MESSAGE_NOTIFY:
		if (cluster->notify != NULL)
			cluster->notify(cluster->notifier, node, text);
		break;
	case MESSAGE_VIEW_WANT:
		cluster_hear_view_want(cluster, node, text);
		break;
	default:
		break;
	}
	free(text);
}

/* Rows are read in place, so copy the record to aligned memory. */
static void
handle_record(struct cluster *cluster, struct peers_node *node,
    enum cluster_message type, const void *bytes, size_t length)
{
	void *aligned = length > REPORT_BYTES_MAX ? NULL : malloc(length + 1);

	if (aligned == NULL)
		return;
	memcpy(aligned, bytes, length);
	if (type == MESSAGE_ROWS)
		cluster_report_receive_rows(cluster, node, aligned, length);
	else
		cluster_hear_view(cluster, node, aligned, length);
	free(aligned);
}

static void
handle_frame(void *context, const char *name, uint16_t type, const void *bytes,
    size_t length)
{
	struct cluster *cluster = context;
	struct peers_node *node = peers_find(&cluster->peers, name);

	previous_read_message(&type, &bytes, &length);
	if (node == NULL || !cluster_may_say(cluster, node, type))
		return;
	switch ((enum cluster_message)type) {
	case MESSAGE_ROWS:
	case MESSAGE_VIEW:
		handle_record(cluster, node, type, bytes, length);
		break;
	case MESSAGE_ROWS_ANEW:
		cluster_report_all_rows(cluster, node);
		break;
	case MESSAGE_EVENT:
		cluster_report_receive_event(cluster, node, bytes, length);
		break;
	case MESSAGE_FINDINGS:
		cluster_report_receive_findings(cluster, node, bytes, length);
		break;
	case MESSAGE_EFFECT:
		cluster_epoch_check_leader(cluster);
		(void)step_route_receive(cluster->route, name,
		    strcmp(name, cluster->leader) == 0 &&
		    cluster_obeys(cluster), bytes, length);
		break;
	case MESSAGE_REQUEST:
		cluster_forward_receive_request(cluster, node, bytes, length);
		break;
	case MESSAGE_ANSWER:
	case MESSAGE_ANSWER_PART:
		cluster_forward_receive_response(cluster, node,
		    type == MESSAGE_ANSWER, bytes, length);
		break;
	case MESSAGE_USUAL_KEEP:
	case MESSAGE_USUAL_WANT:
	case MESSAGE_USUAL:
		baseline_sync_receive(cluster, node, type, bytes, length);
		break;
	case MESSAGE_USAGE_WANT:
	case MESSAGE_USAGE:
		usage_sync_receive(cluster->usage, node, type, bytes, length);
		break;
	default:
		handle_text(cluster, node, type, bytes, length);
	}
}

static void
run_periodic_checks(uv_timer_t *timer)
{
	struct cluster *cluster = timer->data;
	uint64_t now_ms = uv_now(timer->loop);
	int64_t late_ms = (int64_t)(now_ms - cluster->due_ms);

	cluster->due_ms = now_ms + POLL_MS;
	liveness_check_nodes(cluster, late_ms);
	cluster_forward_fail_requests(cluster, NULL);
	external_address_check(cluster);
	cluster_roster_poll(cluster);
	cluster_leader_poll(cluster);
	search_poll(cluster);
	baseline_sync_send(cluster);
	cluster_epoch_poll(cluster);
	roles_assign(cluster);
	repair_audit_send(cluster);
	cluster_view_poll(cluster);
	cluster_authority_poll(cluster);
	cluster_router_key_poll(cluster);
	cluster_certificate_poll(cluster);
}

static void
describe_self(struct cluster *cluster)
{
	struct hello *about = &cluster->hello;

	str_set(about->version, sizeof(about->version), DROVER_VERSION);
	about->level = FEATURE_NEWEST;
	/* The request counter starts at a random value. */
	about->instance = (uint32_t)cluster->forward.request_count | 1;
	about->clone = mark_is_there(cluster->shared, MARK_CLONE);
	about->has_log = !about->clone &&
	    (mark_is_there(cluster->shared, "cluster/log") ||
	    mark_is_there(cluster->shared, MARK_SEAT));
	about->schema = cluster->report->now.schema_hash;
	cluster_epoch_load(cluster);
	str_set(about->zone, sizeof(about->zone), cluster->config->node.zone);
	str_set(about->address, sizeof(about->address),
	    cluster->config->node.address);
}

static int
start_links(struct cluster *cluster, const char *directory,
    char detail[LINKS_DETAIL_BYTES])
{
	struct links_options options = {
		.loop = cluster->loop, .directory = directory,
		.server = cluster->hello.server,
		.heartbeat_ms = (uint32_t)cluster->config->cluster.heartbeat_ms,
		.events = { .context = cluster, .admit = admit_peer,
		    .knows = is_pinned_peer, .up = handle_link_up,
		    .down = handle_link_down, .heard = handle_heartbeat,
		    .received = handle_frame, .joining = cluster_hear_joining,
		    .screen = screen_peer, .screened = clones_handle_refusal,
		    .refused = handle_link_refused,
		    .failed = handle_link_failed } };
	char *hello;
	int error;

	cluster_members_prove(cluster);
	hello = hello_encode(&cluster->hello);
	str_fmt(detail, LINKS_DETAIL_BYTES, "out of memory");
	options.hello = hello;
	error = hello == NULL ? -ENOMEM :
	    links_start(&cluster->links, &options, detail);
	free(hello);
	if (error == 0)
		cluster_open_port(cluster);
	return error;
}

/*
 * Return true if the node may send Raft messages as this server.  A node with
 * an empty Raft configuration accepts them from any node of its epoch.
 */
static bool
may_speak_for(void *context, const char *node, uint64_t server)
{
	struct cluster *cluster = context;
	struct consensus_server servers[CONSENSUS_SERVERS_MAX];
	size_t i, count = cluster_servers(cluster, servers);

	if (!cluster_epoch_shares(cluster, node))
		return false;
	for (i = 0; i < count; i++)
		if (servers[i].id == server)
			return strcmp(servers[i].address, node) == 0;
	return count == 0;
}

static bool
may_send_to(void *context, const char *node)
{
	return cluster_epoch_shares(context, node);
}

static void
attach_transport(struct cluster *cluster)
{
	const struct transport_options options = { cluster, may_speak_for,
	    may_send_to };
	struct shared *shared = cluster->shared;

	if (!cluster->hello.has_log)
		return;
	cluster->transport = transport_new(cluster->links, &options);
	shared->transport = cluster->transport;
	shared->joins = mark_is_there(shared, MARK_SEAT);
	shared->election_timeout_ms = (uint32_t)
	    cluster->config->cluster.election_timeout_ms;
}

static void
start_networking(struct cluster *cluster, const char *directory)
{
	char detail[LINKS_DETAIL_BYTES];
	int error = shared_identify(cluster->shared, &cluster->hello.server);

	cluster_address(cluster, cluster->hello.address,
	    sizeof(cluster->hello.address));
	str_fmt(detail, sizeof(detail), "cannot get the Raft server id: %s",
	    strerror(-error));
	if (error == 0)
		error = start_links(cluster, directory, detail);
	if (error != 0) {
		log_warnx("cannot start cluster links: %s", detail);
		event_emit(cluster->sink, EVENT_CLUSTER_UNREACHABLE,
		    "node/cluster", "%s", CLIP(detail, 78));
	}
	if (cluster->links == NULL)
		return;
	attach_transport(cluster);
	cluster_discover(cluster);
	cluster_roster_load(cluster);
	uv_timer_init(cluster->loop, &cluster->timer);
	cluster->timer.data = cluster;
	cluster->due_ms = uv_now(cluster->loop) + POLL_MS;
	cluster->leadership.seen_ms = (int64_t)uv_now(cluster->loop);
	uv_timer_start(&cluster->timer, run_periodic_checks, POLL_MS, POLL_MS);
}

void
cluster_start(struct cluster *cluster)
{
	char path[PATH_MAX], detail[LINKS_DETAIL_BYTES];
	struct tls_peer self;
	int error;

	/*
	 * Start at random, since a previous core's responses may still arrive.
	 */
	if (getrandom(&cluster->forward.request_count,
	    sizeof(cluster->forward.request_count), GRND_NONBLOCK) < 0)
		cluster->forward.request_count = uv_hrtime();
	cluster->peers.schema = &cluster->report->now;
	reported_init(&cluster->views.member_view, &cluster->report->now);
	if (report_init(&cluster->views.sent) != 0)
		return;
	mark_path(cluster->shared, "cluster", path);
	if (authority_settle(path, detail) != 0)
		log_warnx("%s", detail);
	cluster_authority_load(cluster);
	error = authority_node(path, &self, detail);
	/* Abandon the log first, because our hello says whether we have one. */
	if (error == 0 && mark_is_there(cluster->shared, MARK_DISMISSED)) {
		if (!mark_is_there(cluster->shared, MARK_YIELDED))
			mark_clear(cluster->shared, MARK_AUTHORITY);
		if (shared_forget(cluster->shared,
		    "no longer a Raft member") == 0)
			mark_clear(cluster->shared, MARK_YIELDED);
	}
	describe_self(cluster);
	if (error == -ENOENT)
		return;
	if (error != 0) {
		log_warnx("this node cannot join its cluster: %s", detail);
		event_emit(cluster->sink, EVENT_CLUSTER_UNREACHABLE,
		    "node/cluster", "%s", CLIP(detail, 78));
		return;
	}
	cluster->identity = self.identity;
	cluster->expires_s = self.expires_s;
	str_set(cluster->suspicions.name, sizeof(cluster->suspicions.name),
	    cluster->name);
	start_networking(cluster, path);
}

bool
cluster_has_log(const struct cluster *cluster)
{
	return !cluster_is_joined(cluster) || cluster->hello.has_log;
}

void
cluster_broadcast(const struct cluster *cluster,
    void (*send)(const struct cluster *cluster, const char *node))
{
	size_t i;

	for (i = 0; i < cluster->peers.count; i++)
		if (cluster->peers.nodes[i]->linked)
			send(cluster, cluster->peers.nodes[i]->name);
}

static void
send_goodbye(const struct cluster *cluster, const char *node)
{
	if (cluster->restart_pending)
		links_drop(cluster->links, node, "its core is restarting");
	else
		previous_leave(cluster, node);
}

/* Close the links explicitly, so that peers do not wait for a timeout. */
void
cluster_say_goodbye(struct cluster *cluster)
{
	if (cluster->links != NULL)
		cluster_broadcast(cluster, send_goodbye);
}

void
cluster_stop(struct cluster *cluster)
{
	if (cluster->links == NULL)
		return;
	cluster_forward_fail_requests(cluster, "");
	discovery_stop(cluster->rosters.discovery);
	if (cluster->transport != NULL)
		transport_free(cluster->transport);
	links_stop(cluster->links);
	cluster->links = NULL;
	uv_close((uv_handle_t *)&cluster->timer, NULL);
}

void
cluster_free(struct cluster *cluster)
{
	peers_free(&cluster->peers);
	suspicions_free(&cluster->suspicions);
	cluster_roster_free(cluster);
	reported_free(&cluster->views.member_view);
	report_free(&cluster->views.sent);
}
