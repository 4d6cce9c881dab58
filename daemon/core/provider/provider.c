#include <stdlib.h>
#include <string.h>

#include "config/backend_kind.h"
#include "core/api/resources.h"
#include "core/cluster/usage_sync.h"
#include "core/core.h"
#include "core/heal/decisions.h"
#include "core/heal/impact.h"
#include "core/notify/notify.h"
#include "core/provider/provider.h"
#include "core/sample/direct_counts.h"
#include "core/serving/serving.h"
#include "core/timings/card_view.h"
#include "lib/clock.h"
#include "lib/str.h"
#include "process/log.h"
#include "rules/drains.h"
#include "rules/raft_role.h"
#include "rules/strategy.h"

static const struct config *
config(void *context, const char **path)
{
	const struct core *core = context;

	*path = core->reload.taken.path[0] == '\0' ? NULL :
	    core->reload.taken.path;
	return core->config;
}

static const struct cluster_state *
shared_rows(void *context, enum reply *why, const char **detail)
{
	const struct core *core = context;

	return shared_readable(&core->shared, why, detail);
}

static struct state *
state(void *context)
{
	struct core *core = context;

	shared_commit(&core->shared);
	return core->shared.state;
}

static void
flush_applied(void *context)
{
	struct core *core = context;

	shared_commit(&core->shared);
	reload_settings(&core->reload);
	core_show_applied(core);
}

static int64_t
get_time_ms(void *context)
{
	const struct core *core = context;

	return shared_time_ms(&core->shared);
}

static struct serving
serving_of(struct core *core)
{
	return (struct serving){
		.nodes = PUBLISHED(core, NODE),
		.backends = PUBLISHED(core, BACKEND),
		.models = PUBLISHED(core, MODEL),
		.shared = core->shared.current,
		.routes = PUBLISHED(core, ROUTE),
		.offloads = PUBLISHED(core, OFFLOAD),
		.faults = PUBLISHED(core, FAULT),
	};
}

/*
 * Add the current measurements to an entry.  If the caller previewed an earlier
 * log index, keep that index, so that the rules refuse the entry with
 * REPLY_STALE_FACTS if a node has left service since.
 */
static int
add_facts(struct core *core, struct entry *entry, struct serving_model **models)
{
	struct serving serving = serving_of(core);
	int64_t seen = entry->measured_index;
	int count;

	*models = NULL;
	entry->measured_index = shared_applied(&core->shared);
	if (seen >= 0 && seen < entry->measured_index)
		entry->measured_index = seen;
	entry->measured_ms = shared_time_ms(&core->shared);
	if (entry->kind == ENTRY_CLUSTER_INIT)
		(void)entry_add_fact(entry, FACT_LEADS, core->shared.node,
		    shared_leads(&core->shared));
	if (entry->kind != ENTRY_NODE_DRAIN)
		return 0;
	count = placer_preview_drain(core->modules.healing.placer,
	    &core->modules.healing.healer, &serving,
	    entry->targets, entry->target_count, models);
	if (count > 0)
		serving_facts(*models, (size_t)count, entry);
	return count;
}

static void
proposal_done(void *context, const struct rules_result *result)
{
	struct provider_call *asked = context;
	struct api_outcome outcome = { .result = *result };
	struct consensus_status status;

	if (result->reply == REPLY_NOT_LEADER) {
		consensus_status(asked->core->shared.consensus, &status);
		outcome.leader = status.leader_address;
	}
	/* Publish first, so that the caller can read its own change. */
	core_show_applied(asked->core);
	asked->done(asked->context, &outcome);
	asked->core->pending_commands--;
	free(asked);
}

/*
 * Build the plan that an entry requests, or add the facts for a decision on a
 * plan.  Returns false if the entry must not be proposed, with the reason in
 * result.
 */
static bool
build_requested_plan(struct core *core, struct entry *entry,
    struct healer_request *plan, struct rules_result *result)
{
	enum reply reply = healer_is_request(entry) ?
	    healer_plan_request(&core->modules.healing.healer, entry, plan) :
	    entry->kind == ENTRY_MODEL_ACCEPT ?
	    healer_accept_weights(&core->modules.healing.healer, entry, plan) :
	    series_redirect(&core->modules.healing.healer, entry, plan);

	if (reply == REPLY_OK)
		reply = decisions_add_facts(&core->modules.healing.healer,
		    entry, plan);
	if (reply == REPLY_OK)
		return true;
	*result = (struct rules_result){ .reply = reply };
	memcpy(result->subject, plan->subject, sizeof(result->subject));
	return false;
}

/* Returns false if a waiting drain must not start, and sets the result. */
static bool
check_waiting_drain(const struct core *core, const struct entry *entry,
    struct rules_result *result)
{
	const char *model = core->shared.current == NULL ? NULL :
	    drain_unchecked_last_copy(core->shared.current, entry);

	if (model == NULL)
		return true;
	*result = (struct rules_result){ .reply = REPLY_LAST_COPY, .need = 1 };
	str_clip(result->subject, sizeof(result->subject), model);
	return false;
}

static void
propose_entry(void *context, struct entry *entry, api_done *done,
    void *done_context)
{
	struct core *core = context;
	struct provider_call *asked;
	struct serving_model *models = NULL;
	struct api_outcome outcome = { .leader = "" };
	struct healer_request plan;

	if (!build_requested_plan(core, entry, &plan, &outcome.result)) {
		done(done_context, &outcome);
		return;
	}
	asked = malloc(sizeof(*asked));
	if (asked == NULL || add_facts(core, entry, &models) < 0) {
		free(asked);
		done(done_context,
		    &(struct api_outcome){ .result.reply = REPLY_BUSY });
		return;
	}
	if (!check_waiting_drain(core, entry, &outcome.result)) {
		free(asked);
		free(models);
		done(done_context, &outcome);
		return;
	}
	*asked = (struct provider_call){ core, done, done_context };
	core->pending_commands++;
	/* The entry is encoded before this returns. */
	shared_propose(&core->shared, entry, proposal_done, asked);
	free(models);
}

static enum reply
resolve_target(void *context, enum api_named named, const char *given,
    char name[ENTRY_MODEL_MAX + 1], char *detail)
{
	struct core *core = context;
	const struct cluster_state *state = shared_current(&core->shared);
	const struct service *service =
	    healer_get_service(&core->modules.healing.healer, state);

	if (named == API_NAMED_MODEL)
		return names_settle_model(service, core->shared.current, given,
		    name, detail);
	return names_settle(service, given, named, name, detail);
}

/* Return true if the preview should list the old and new values. */
static bool
needs_effects(const struct entry *entry)
{
	switch (entry->kind) {
	case ENTRY_FAULT_WRONG:
	case ENTRY_FAULT_INTENDED:
	case ENTRY_FAULT_RIGHT:
	case ENTRY_HOLD_RELEASE:
	case ENTRY_NOTE_REMOVE:
	case ENTRY_CONFIG_SET:
	case ENTRY_CONFIG_UNSET:
	case ENTRY_PLACEMENT_PUT:
	case ENTRY_PLACEMENT_REMOVE:
	case ENTRY_ALIAS_PUT:
	case ENTRY_ALIAS_REMOVE:
		return true;
	default:
		return false;
	}
}

/* Return the changes that the audit log would record. */
static json_t *
list_effects(const struct changes *changes)
{
	json_t *effects = json_array();
	const struct row_audit *action;
	size_t i;

	for (i = 0; i < changes->count; i++) {
		action = changes->list[i].row;
		if (changes->list[i].table == ROW_TABLE_AUDIT &&
		    changes->list[i].put &&
		    strcmp(action->old, action->new) != 0)
			(void)json_array_append_new(effects, json_pack(
			    "{s:s, s:s, s:s}", "object", action->object,
			    "old", action->old, "new", action->new));
	}
	return effects;
}

/* Add the impact of the plan that an entry requests or approves. */
static void
add_impact(struct core *core, const struct entry *entry,
    const struct healer_request *asked, json_t *body)
{
	json_t *impact = NULL;

	if (healer_is_request(entry))
		impact = impact_preview(&core->modules.healing.healer,
		    shared_current(&core->shared), &asked->plan);
	else if (entry->kind == ENTRY_PLAN_APPROVE)
		impact = provide_impact(core,
		    entry_number(entry, ARGUMENT_ID, 0));
	if (impact != NULL)
		json_object_set_new(body, "impact", impact);
}

/* Check that the target and the other servers of its models report slots. */
static bool
are_slots_known(struct core *core, const struct row_plan *plan)
{
	const struct service *service = healer_get_service(
	    &core->modules.healing.healer, shared_current(&core->shared));
	const struct service_backend *other,
	    *target = service_backend(service, plan->target);

	if (target == NULL || !(target->row->slots_total >= 1))
		return false;
	for (size_t i = 0; i < target->count; i++)
		REPLICA_EACH_OF_MODEL(replica, &service->replicas,
		    service->resident[target->first + i]->name) {
			other = service_backend_of(service, replica);
			if (other != NULL && !(other->row->slots_total >= 1))
				return false;
		}
	return true;
}

static void
add_plan_traits(struct core *core, const struct row_plan *plan, json_t *object)
{
	const struct strategy *strategy =
	    strategy_find((unsigned int)plan->strategy);

	json_object_set_new(object, "slots_known",
	    json_boolean(are_slots_known(core, plan)));
	json_object_set_new(object, "reversible",
	    json_boolean(strategy != NULL && strategy->undo));
}

static json_t *
preview_entry(void *context, struct entry *entry, struct rules_result *result)
{
	struct core *core = context;
	struct serving serving = serving_of(core);
	struct serving_model *models;
	struct changes changes = { .count = 0 };
	struct healer_request plan;
	json_t *body = NULL;
	int count;

	if (!build_requested_plan(core, entry, &plan, result))
		return json_pack("{s:I}", "version",
		    (json_int_t)shared_applied(&core->shared));
	count = add_facts(core, entry, &models);
	if (count >= 0 && shared_preview(&core->shared, entry, &changes) == 0)
		body = json_pack("{s:I}", "version",
		    (json_int_t)shared_applied(&core->shared));
	*result = changes.result;
	if (body != NULL)
		(void)check_waiting_drain(core, entry, result);
	if (body != NULL && needs_effects(entry))
		json_object_set_new(body, "effects", list_effects(&changes));
	if (body != NULL && entry->kind == ENTRY_PLAN_ROLLBACK) {
		json_object_set_new(body, "warnings", plan_preview_rollback(
		    shared_current(&core->shared),
		    entry_number(entry, ARGUMENT_ID, 0), &changes));
		decisions_preview_rollback(&core->modules.healing.healer,
		    entry_number(entry, ARGUMENT_ID, 0), body);
	}
	changes_free(&changes);
	if (body != NULL && (entry->kind == ENTRY_NODE_REMOVE ||
	    entry->kind == ENTRY_HOST_REMOVE))
		json_object_set_new(body, "warnings", stored_warn_of_aliases(
		    &core->modules.healing.healer,
		    shared_current(&core->shared), entry->targets[0]));
	if (body != NULL && entry->kind == ENTRY_NODE_DRAIN)
		json_object_set_new(body, "preview", serving_preview(
		    &serving, entry->targets, entry->target_count, models,
		    (size_t)count));
	if (body != NULL && healer_is_request(entry))
		json_object_update_new(body, json_pack("{s:o, s:o}", "plan",
		    healer_list_steps(&core->modules.healing.healer),
		    "warnings",
		    series_list_warnings(&core->modules.healing.healer,
		    entry)));
	if (body != NULL && healer_is_request(entry))
		add_plan_traits(core, &plan.plan,
		    json_object_get(body, "plan"));
	if (body != NULL)
		add_impact(core, entry, &plan, body);
	if (body != NULL && (entry->kind == ENTRY_MODEL_LOAD ||
	    entry->kind == ENTRY_MODEL_PULL || entry->kind == ENTRY_MODEL_COPY))
		card_add_fit(&core->services, plan.plan.target,
		    plan.plan.device, body);
	free(models);
	return body;
}

/* Add the row count of each table, as "nodes", "holds" and so on. */
static void
count_rows(json_t *object, const struct cluster_state *shared)
{
	char name[32];
	size_t table;

	for (table = 0; table < ROW_TABLES; table++) {
		if (!row_kind((enum row_table)table)->in_memory)
			continue;
		str_setf(name, sizeof(name), "%ss",
		    row_kind((enum row_table)table)->name);
		json_object_set_new(object, name, json_integer(
		    (json_int_t)state_count(shared, (enum row_table)table)));
	}
}

/* Add "named", the designated Raft members ("n1 n2"), if there are any. */
static void
add_named(json_t *object, const struct cluster_state *shared)
{
	const struct row_node *node;
	char names[1024] = "";

	STATE_EACH(node, shared, NODE)
		if (node->seat == SEAT_MEMBER && str_extend(names,
		    sizeof(names), "%s%s", names[0] != '\0' ? " " : "",
		    node->name) != 0)
			break;
	if (names[0] != '\0')
		json_object_set_new(object, "named", json_string(names));
}

/* Add "seats", the command to run if too few Raft members are designated. */
static void
add_advice(json_t *object, const struct core *core,
    const struct cluster_state *shared)
{
	const struct config *config = core->config;
	char advice[ROLE_ADVICE_BYTES];

	if (role_lacks_names(shared, config->cluster.voters +
	    config->cluster.standbys, shared_time_ms(&core->shared), advice))
		json_object_set_new(object, "seats", json_string(advice));
}

/* Add "crowded_zone" if one zone needlessly holds most of the voters. */
static void
add_crowding(json_t *object, const struct cluster_state *shared)
{
	struct role_crowding found;

	if (role_find_crowding(shared, &found))
		json_object_set_new(object, "crowded_zone", json_pack(
		    "{s:s, s:i, s:i, s:s}", "name", found.zone,
		    "held", (int)found.held, "voters", (int)found.voters,
		    "advice", found.advice));
}

static json_t *
state_object(const struct core *core, const struct cluster_state *shared)
{
	const struct state_meta *meta = state_meta(shared);
	char chain[DIGEST_TEXT], audit[DIGEST_TEXT];
	json_t *object;

	digest_text(meta->chain, DIGEST_BYTES, chain);
	digest_text(meta->audit_hash, DIGEST_BYTES, audit);
	object = json_pack("{s:I, s:I, s:I, s:I, s:I, s:I, s:s, s:s}",
	    "applied_index", (json_int_t)meta->applied_index,
	    "applied_term", (json_int_t)meta->applied_term,
	    "cluster_ms", (json_int_t)meta->cluster_ms,
	    "feature_level", (json_int_t)meta->feature_level,
	    "serving_index", (json_int_t)meta->serving_index,
	    "log_base", (json_int_t)meta->log_base,
	    "chain", chain, "audit_hash", audit);
	if (object == NULL)
		return NULL;
	count_rows(object, shared);
	add_named(object, shared);
	add_advice(object, core, shared);
	add_crowding(object, shared);
	return object;
}

static json_t *
cluster(void *context)
{
	const struct core *core = context;
	const struct cluster_state *shared = shared_current(&core->shared);

	return json_pack("{s:o, s:o, s:s}", "state", shared == NULL ?
	    json_null() : state_object(core, shared), "shared_keys",
	    cluster_list_shared_keys(&core->cluster), "node", core->name);
}

static enum reply
list_placements(void *context, json_t **body)
{
	struct core *core = context;

	*body = json_pack("{s:o}", "placements",
	    placer_list(core->modules.healing.placer,
	    &core->modules.healing.healer));
	return *body == NULL ? REPLY_STARTING : REPLY_OK;
}

static json_t *
list_cards(void *context, const char *model)
{
	return card_list(&((struct core *)context)->services, model);
}

static const char *
find_usage_gap(void *context, const char *node)
{
	return usage_sync_gap(((struct core *)context)->cluster.usage, node);
}

static bool
flush_usage(void *context)
{
	struct core *core = context;

	if (core->cluster.usage == NULL)
		return false;
	if (energy_flush(&core->modules.energy))
		usage_sync_hurry(core->cluster.usage);
	return usage_sync_is_hurrying(core->cluster.usage);
}

static void
report_invalid_tokens(void *context, const struct peer *peer,
    unsigned int count)
{
	struct core *core = context;

	log_warnx("received %u invalid tokens from %s", count, peer->origin);
	event_emit(&core->sink, EVENT_API_GUESSES, "node/api",
	    "%u invalid tokens from %s within a minute", count, peer->origin);
}

static void
handle_notice(void *context, enum api_notice notice, const struct peer *peer,
    const char *text)
{
	static const enum event_id events[API_NOTICES] = {
		[API_NOTICE_REFUSED] = EVENT_API_REFUSED,
		[API_NOTICE_BACKUP] = EVENT_BACKUP_TAKEN,
		[API_NOTICE_AUTHORITY] = EVENT_AUTHORITY_GIVEN };
	struct core *core = context;

	event_emit(&core->sink, events[notice], "node/api", "%s%s", text,
	    notice != API_NOTICE_AUTHORITY ? "" :
	    " received the key of the CA, as every member does");
	/* A refused command is already in the audit log. */
	if (notice == API_NOTICE_BACKUP)
		audit_add(&core->modules.audit, ENTRY_BACKUP_TAKEN, peer,
		    "the shared state");
	else if (notice == API_NOTICE_AUTHORITY)
		audit_add(&core->modules.audit, ENTRY_AUTHORITY_GIVEN, NULL,
		    text);
}

static json_t *
list_receivers(void *context)
{
	const struct core *core = context;

	return notify_list(core->modules.healing.notify, core->config);
}

static void
test_receivers(void *context, const char *name, api_listed *done,
    void *done_context)
{
	struct core *core = context;

	notify_test(core->modules.healing.notify, core->config, name, done,
	    done_context);
}

/* The effector needs the URL to identify a backend that is not configured. */
static const char *
find_backend_url(const struct core *core, const char *backend)
{
	const struct backend_status *status = backends_find(&core->backends,
	    backend);

	return status != NULL ? status->url : "";
}

static void
provide_log(void *context, const struct api_log *asked, api_joined *done,
    void *done_context)
{
	struct core *core = context;
	json_t *request = json_pack("{s:s, s:s, s:i, s:s, s:b, s:b}",
	    "backend", asked->backend, "url", find_backend_url(core,
	    asked->backend), "limit", (int)asked->limit, "after", asked->after,
	    "hides_polls", asked->hides_polls,
	    "hides_prompts", !asked->shows_prompts);

	log_reader_ask(&core->logs, request, done, done_context);
	json_decref(request);
}

static void
examine_servers(void *context, api_joined *done, void *done_context)
{
	struct core *core = context;

	server_notes_examine(&core->modules.server_notes, done, done_context);
}

static bool
name_client(void *context, const char *address, uint32_t ports, char *program)
{
	struct core *core = context;
	struct direct_counts *counts = core->modules.direct.counts;
	struct request_report record = { .asked.ports = ports,
		.started_ns = clock_ns(CLOCK_REALTIME) };

	str_clip(record.client, sizeof(record.client), address);
	return client_names_find_routed(&counts->names, &counts->networks,
	    &record, program);
}

struct api_provider
provider_of(struct core *core)
{
	struct api_provider provider = {
		.context = core,
		.config = config,
		.shared = shared_rows,
		.state = state,
		.settle = flush_applied,
		.time_ms = get_time_ms,
		.name = resolve_target,
		.propose = propose_entry,
		.preview = preview_entry,
		.cluster = cluster,
		.guessed = report_invalid_tokens,
		.noticed = handle_notice,
		.simulate = provide_simulation,
		.why = provide_why,
		.impact = provide_impact,
		.policies = provide_policies,
		.placements = list_placements,
		.cards = list_cards,
		.log = provide_log,
		.examine = examine_servers,
		.name_client = name_client,
		.usage_gap = find_usage_gap,
		.flush_usage = flush_usage,
	};

	provide_config(&provider);
	if (core->modules.healing.notify != NULL) {
		provider.notify = list_receivers;
		provider.notify_test = test_receivers;
	}
	provide_cluster(core, &provider);
	return provider;
}
