/* API callbacks for the cluster and its CA. */
#include <errno.h>
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "core/cluster/cluster.h"
#include "core/core.h"
#include "core/faults/local_faults.h"
#include "core/heal/healer_parts.h"
#include "core/machine/self_check.h"
#include "core/provider/provider.h"
#include "core/publish/row_text.h"
#include "core/publish/wording.h"
#include "core/state/isolation.h"
#include "lib/str.h"
#include "process/log.h"
#include "rules/fault.h"
#include "rules/plan_series.h"
#include "text/stored/typed_values.h"
#include "tls/authority.h"

static enum reply
status_to_reply(int status)
{
	switch (status) {
	case 0:
		return REPLY_OK;
	case -EREMOTE:
		return REPLY_NOT_LEADER;
	case -ENOENT:
		return REPLY_NO_NODE;
	default:
		/* Another change is in progress, or the transfer failed. */
		return REPLY_BUSY;
	}
}

static void
transfer_done(void *context, int status)
{
	struct provider_call *pending = context;
	struct api_outcome outcome = { .result.reply =
	    status_to_reply(status) };
	struct consensus_status now;

	consensus_status(pending->core->shared.consensus, &now);
	outcome.leader = now.leader_address;
	/* A sole voter has no other node to transfer to. */
	if (status == 0 && shared_leads(&pending->core->shared))
		outcome.result.reply = REPLY_UNCHANGED;
	pending->done(pending->context, &outcome);
	free(pending);
}

/* Look up a node's Raft server ID.  An empty name yields 0 (any server). */
static int
find_server(const struct core *core, const char *node, uint64_t *id)
{
	struct consensus_server servers[CONSENSUS_SERVERS_MAX];
	size_t i, count = consensus_servers(core->shared.consensus, servers,
	    CONSENSUS_SERVERS_MAX);

	*id = 0;
	for (i = 0; node[0] != '\0' && i < count; i++)
		if (strcmp(servers[i].address, node) == 0)
			*id = servers[i].id;
	return node[0] == '\0' || *id != 0 ? 0 : -ENOENT;
}

static void
transfer_leadership(void *context, const char *node, api_done *done,
    void *done_context)
{
	struct api_outcome outcome = { .result.reply = REPLY_STARTING };
	struct provider_call *pending = malloc(sizeof(*pending));
	struct core *core = context;
	const struct cluster_state *state = shared_current(&core->shared);
	int error = -ENOMEM;
	uint64_t id;

	if (strcmp(node, core->name) == 0 && shared_leads(&core->shared)) {
		outcome.result.reply = REPLY_UNCHANGED;
		outcome.leader = core->name;
	} else if (pending != NULL && core->shared.consensus != NULL) {
		*pending = (struct provider_call){ core, done, done_context };
		error = find_server(core, node, &id);
		if (error == 0)
			error = consensus_transfer(core->shared.consensus,
			    id, transfer_done, pending);
		if (error == 0)
			return;
		outcome.result.reply = status_to_reply(error);
		str_clip(outcome.result.subject, sizeof(outcome.result.subject),
		    node);
		if (error == -ENOENT && state != NULL &&
		    state_node(state, node) != NULL) {
			outcome.result.reply = REPLY_NOT_ABLE;
			str_fmt(outcome.result.subject,
			    sizeof(outcome.result.subject), "%s is not a voter",
			    node);
		}
	}
	free(pending);
	done(done_context, &outcome);
}

/* An iterator over the nodes of a restored state. */
struct marking {
	struct core	*core;
	size_t		 at;
	char		 node[65];
};

static void	mark_next_down(struct marking *marking);

static void
mark_down_done(void *context, const struct rules_result *result)
{
	struct marking *marking = context;

	if (reply_is_done(result->reply)) {
		mark_next_down(marking);
		return;
	}
	marking->core->pending_commands--;
	free(marking);
}

static const struct row_node *
next_other(struct marking *marking)
{
	const struct core *core = marking->core;
	const struct cluster_state *state = shared_current(&core->shared);
	const struct row_node *row;

	while (state != NULL &&
	    marking->at < state_count(state, ROW_TABLE_NODE)) {
		row = state_at(state, ROW_TABLE_NODE, marking->at++);
		if ((row->state == NODE_UP || row->state == NODE_SUSPECT) &&
		    strcmp(row->name, core->name) != 0 && !row->agentless)
			return row;
	}
	return NULL;
}

/*
 * Mark the next former node as down.  A newly initialized cluster has a new
 * certificate authority, so no former node can link to it, and a node must be
 * down before it can join again.
 */
static void
mark_next_down(struct marking *marking)
{
	const struct row_node *row = next_other(marking);
	struct entry entry = { .kind = ENTRY_NODE_STATE };
	struct core *core = marking->core;
	char request[ENTRY_NAME_MAX + 1];

	if (row == NULL) {
		core->pending_commands--;
		free(marking);
		return;
	}
	str_set(marking->node, sizeof(marking->node), row->name);
	str_setf(request, sizeof(request), "%" PRId64 ".%d.begin",
	    shared_applied(&core->shared), (int)getpid());
	entry.request = request;
	(void)entry_add_target(&entry, marking->node);
	(void)entry_add_number(&entry, ARGUMENT_STATE, NODE_DOWN);
	(void)entry_add_text(&entry, ARGUMENT_REASON,
	    "the cluster was reinitialized; this node must join again");
	(void)entry_add_number(&entry, ARGUMENT_ABSENCE, ABSENCE_NONE);
	shared_propose_own(&core->shared, core->name, &entry, mark_down_done,
	    marking);
}

static void
mark_others_down(struct core *core)
{
	struct marking *marking = calloc(1, sizeof(*marking));

	if (marking == NULL)
		return;
	marking->core = core;
	core->pending_commands++;
	mark_next_down(marking);
}

/* Links are set up only when the core starts, so this restarts the core. */
static enum reply
open_cluster(void *context, char text[API_OPEN_BYTES])
{
	struct core *core = context;
	char detail[TLS_DETAIL_BYTES], address[CLUSTER_ADDRESS_BYTES];

	/* The request is a repeat, and the cluster already exists. */
	if (cluster_is_joined(&core->cluster)) {
		str_set(text, API_OPEN_BYTES, core->cluster.hello.address);
		return REPLY_OK;
	}
	if (cluster_certify_self(&core->shared, detail) != 0) {
		str_clip(text, API_OPEN_BYTES, detail);
		return REPLY_FAILED;
	}
	cluster_address(&core->cluster, address, sizeof(address));
	str_clip(text, API_OPEN_BYTES, address);
	mark_others_down(core);
	cluster_restart_core(&core->cluster, "this node is now in a cluster");
	return REPLY_OK;
}

static void
address(void *context, const char *name, char text[API_OPEN_BYTES])
{
	const struct core *core = context;
	const struct cluster *cluster = &core->cluster;
	const struct peers_node *node = peers_find(&cluster->peers, name);

	if (cluster_is_joined(cluster) && strcmp(name, core->name) == 0)
		str_set(text, API_OPEN_BYTES, cluster->hello.address);
	else if (node != NULL && node->linked)
		str_set(text, API_OPEN_BYTES, node->about.address);
}

/* Return the time since the last contact with the leader, or -1 if none. */
static int64_t
get_age_ms(void *context)
{
	const struct core *core = context;
	struct consensus_status status;

	if (core->shared.consensus == NULL)
		return cluster_view_age_ms(&core->cluster);
	consensus_status(core->shared.consensus, &status);
	return status.contact_ms == INT64_MAX ? -1 : status.contact_ms;
}

static bool
local_fault(void *context, struct row_fault *fault)
{
	const struct core *core = context;
	const struct local_faults *local = core->modules.healing.local;

	/* With faults of its own, a non-member node does not ask a member. */
	return self_check_local_fault(&core->modules.self_check, fault) ||
	    (local->shown != NULL && !local->input.has_leader &&
	    quorum_fault_build(&core->cluster, local->input.lost_ms, fault));
}

static const struct cluster_state *
get_unlogged(void *context)
{
	const struct core *core = context;

	return core->modules.healing.local->shown;
}

static const struct drover_fault_row *
find_fault(void *context, int64_t id)
{
	struct core *core = context;

	return wording_find_row(core->shared.published, id);
}

/* The note about a quarantine is not in the shared state. */
static void
update_note(struct core *core, struct row_fault *fault)
{
	const struct cluster_state *state = shared_current(&core->shared);
	char note[ISOLATION_NOTE_BYTES];

	if (state != NULL && isolation_find_quarantine(state, fault) != NULL)
		COPY(fault->repair_note, isolation_get_note(note, state, fault,
		    false));
}

static void
update_text(void *context, enum row_table table, void *row)
{
	struct core *core = context;
	const struct drover_prediction_row *shown;
	struct row_prediction *prediction = row;
	struct row_fault *fault = row;
	struct row_plan *plan = row;
	char text[FAULT_TEXT_BYTES];

	shared_restate(&core->shared, table, row);
	if (table == ROW_TABLE_PLAN) {
		const struct cluster_state *state =
		    shared_current(&core->shared);

		if (state != NULL && plan_queue_is_open_ended(state, plan))
			plan->decide_by_ms = plan_queue_get_deadline_ms(state,
			    plan);
		if (plan_get_halt_reason(plan) != NULL)
			plan->end_code = PLAN_END_HALTED;
		return;
	}
	if (table == ROW_TABLE_FAULT) {
		wording_get_symptom(text, core->shared.published, fault);
		COPY(fault->text, text);
		fault->note_bytes = 0;
		update_note(core, fault);
		return;
	}
	prediction->outcome = prediction_outcome(prediction);
	str_setf(text, sizeof(text), "%lld", (long long)prediction->id);
	shown = table_image_row(PUBLISHED(core, PREDICTION), text);
	if (shown != NULL && !str_has_prefix(prediction->text, shown->text))
		COPY(prediction->text, shown->text);
	if (shown != NULL)
		prediction->unproven = shown->unproven;
}

static bool
handles_scope(void *context, enum api_scope scope)
{
	const struct core *core = context;

	return cluster_forward_is_local(&core->cluster, scope);
}

static void
forward_request(void *context, enum api_scope scope, const void *bytes,
    size_t length, api_passed *done, void *done_context)
{
	struct core *core = context;

	cluster_forward_request(&core->cluster, scope, bytes, length, done,
	    done_context);
}

static void
forward_to_node(void *context, const char *node, const void *bytes,
    size_t length, api_passed *done, void *done_context)
{
	struct core *core = context;

	cluster_forward_to_node(&core->cluster, node, bytes, length, done,
	    done_context);
}

static bool
trusts_node(void *context, const char *node)
{
	struct core *core = context;

	return cluster_trusts(&core->cluster, node);
}

static enum reply
renew_authority(void *context, enum api_rekey how, char text[API_OPEN_BYTES])
{
	struct core *core = context;

	return cluster_authority_renew(&core->cluster, how, text);
}

void
provide_cluster(struct core *core, struct api_provider *provider)
{
	/* The directory layout is described in shared.h. */
	if (str_build(provider->authority, sizeof(provider->authority),
	    "%s/cluster", core->options.state_directory) != 0)
		log_warnx("other nodes cannot join: the path of the state "
		    "directory is longer than %zu bytes",
		    sizeof(provider->authority) - sizeof("/cluster"));
	provider->open = open_cluster;
	provider->address = address;
	provider->age_ms = get_age_ms;
	provider->local_fault = local_fault;
	provider->unlogged = get_unlogged;
	provider->update_text = update_text;
	provider->find_fault = find_fault;
	provider->answers = handles_scope;
	provider->pass = forward_request;
	provider->pass_to = forward_to_node;
	provider->trusts = trusts_node;
	provider->transfer = transfer_leadership;
	provider->rekey = renew_authority;
}
