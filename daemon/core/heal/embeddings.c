/*
 * The leader records which weights compute the embeddings of each name, and
 * reports when they are out of service or have been replaced.
 */
#include <inttypes.h>
#include <string.h>
#include <unistd.h>

#include "config/backend_kind.h"
#include "core/heal/availability.h"
#include "lib/clock.h"
#include "lib/str.h"
#include "lib/time_scale.h"
#include "replica/name.h"
#include "replica/weights.h"
#include "rules/kind.h"
#include "text/request_routine.h"

/* The next poll corrects a list from which Ollama has omitted a model. */
#define CONFIRM_MS	3000
#define CHANGE_SHOWN_MS	policy_time(86400000)

static bool
is_in_service(const struct replica_entry *replica)
{
	return !(verdict_of(replica) & VERDICT_DRAINED) &&
	    (verdict_allows(verdict_of(replica), FOR_ROUTING) ||
	    backend_state_sleeps(replica->backend->row->state) ||
	    replica->backend->row->restarting);
}

static void
check_record(struct availability *availability, const struct service *service,
    const struct row_embedding *record, int64_t now_ms)
{
	const struct replica_entry *first = replica_index_model(
	    &service->replicas, record->model);
	const struct service_backend *backend, *holder = NULL, *rival = NULL;
	struct replica_identity identity;
	struct weights_choice choice;
	bool is_served = false;
	char text[400];

	if (first == NULL)
		return;
	choice = weights_choose(&service->replicas, first, record->identity,
	    record->holders, true);
	REPLICA_EACH_FROM(replica, first) {
		backend = service_backend_of(service, replica);
		if (backend == NULL || !weights_are_routed(replica))
			continue;
		identity = weights_of(replica);
		if (weights_compare(&identity, &choice.identity) ==
		    WEIGHTS_SAME) {
			is_served |= is_in_service(replica);
			if (holder == NULL || backend < holder)
				holder = backend;
		} else if (is_in_service(replica) &&
		    (rival == NULL || backend < rival)) {
			rival = backend;
		}
	}
	if (rival != NULL && !is_served && choice.is_contested) {
		str_fmt(text, sizeof(text), "no replica in service is known to "
		    "have the earlier weights; to accept others, run "
		    "droverctl model accept %s %s", rival->target,
		    record->model);
		availability_add(availability, FAULT_EMBEDDING_REFUSED,
		    rival->row->node, rival->target, first->row->name, text,
		    now_ms);
	}
	if (holder != NULL && clock_ms(CLOCK_REALTIME) -
	    record->changed_wall_ms < CHANGE_SHOWN_MS) {
		str_fmt(text, sizeof(text), "no replica of %s is known to have "
		    "its earlier weights, so new embeddings may not match "
		    "stored ones",
		    CLIP(first->row->name, 60));
		availability_add(availability, FAULT_EMBEDDING_CHANGED,
		    holder->row->node, holder->target, first->row->name, text,
		    now_ms);
	}
}

void
availability_find_embeddings(struct availability *availability,
    const struct service *service, const struct cluster_state *state,
    int64_t now_ms)
{
	const struct row_embedding *record;

	STATE_EACH(record, state, EMBEDDING)
		check_record(availability, service, record, now_ms);
}

static void
on_recorded(void *context, const struct rules_result *result)
{
	struct availability *availability = context;

	(void)result;
	availability->is_recording = false;
}

/* Return true once the recorded weights have been missing for CONFIRM_MS. */
static bool
is_confirmed(struct availability *availability, const char *model,
    int64_t now_ms)
{
	uint64_t name = name_hash_model(model);
	int64_t age_ms = now_ms - availability->following_ms;

	if (availability->following == 0 || age_ms > 3 * CONFIRM_MS) {
		availability->following = name;
		availability->following_ms = now_ms;
		return false;
	}
	return availability->following == name && age_ms >= CONFIRM_MS;
}

/*
 * Bring the record of a name up to date.  A name without one gets the weights
 * of "used", or any if that is NULL.
 */
static void
record_name(struct availability *availability, const struct healer *healer,
    const struct replica_index *index, const struct replica_entry *first,
    const struct replica_entry *used, int64_t now_ms)
{
	const struct cluster_state *state = shared_current(healer->shared);
	struct entry entry = { .kind = ENTRY_EMBEDDING_PUT };
	struct row_embedding row = { .version = 0 };
	const struct row_embedding *record;
	char identity[WEIGHTS_TEXT_BYTES], holders[WEIGHTS_HOLDERS_BYTES];
	char request[ENTRY_NAME_MAX + 1];
	struct weights_choice choice;

	if (availability->is_recording ||
	    !model_name_canonicalize(row.model, first->row->name))
		return;
	record = state_row(state, ROW_TABLE_EMBEDDING, &row);
	if (record != NULL ? used != NULL :
	    state_count(state, ROW_TABLE_EMBEDDING) == RULES_EMBEDDINGS_MAX)
		return;
	if (record != NULL)
		row = *record;
	choice = weights_choose(index, first, row.identity, row.holders, true);
	if (used != NULL)
		choice.identity = weights_of(used);
	if (choice.successor == NULL &&
	    availability->following == name_hash_model(row.model))
		availability->following = 0;
	if (!weights_are_set(&choice.identity) ||
	    weights_are_pending(&choice.identity, WEIGHTS_UNKNOWN) ||
	    (record != NULL && choice.successor != NULL &&
	    !is_confirmed(availability, row.model, now_ms)))
		return;
	weights_format(identity, &choice.identity);
	weights_list_holders(holders, index, first, &choice.identity,
	    choice.successor != NULL ? "" : row.holders);
	if (strcmp(identity, row.identity) == 0 &&
	    strcmp(holders, row.holders) == 0)
		return;
	(void)entry_add_text(&entry, ARGUMENT_DEVICE, row.model);
	(void)entry_add_text(&entry, ARGUMENT_HASH, identity);
	(void)entry_add_text(&entry, ARGUMENT_TEXT, holders);
	(void)entry_add_number(&entry, ARGUMENT_ID, row.version);
	(void)entry_add_number(&entry, ARGUMENT_REPLACE,
	    record != NULL && choice.successor != NULL);
	str_setf(request, sizeof(request), "embedding.%" PRId64 ".%d",
	    shared_applied(healer->shared), (int)getpid());
	entry.request = request;
	availability->is_recording = true;
	shared_propose_own(healer->shared, healer->node, &entry, on_recorded,
	    availability);
}

/* Prefer the weights that the routers have already chosen. */
static void
record_used_names(struct availability *availability,
    const struct healer *healer, const struct replica_index *index,
    int64_t now_ms)
{
	const struct drover_request_row *request;
	const struct replica_backend *backend;
	const struct replica_entry *replica;

	TABLE_IMAGE_EACH(request, healer->requests) {
		backend = request->status != 200 ||
		    request_is_direct(request) ||
		    !weights_path_embeds(request->endpoint) ? NULL :
		    replica_index_backend(index, request->backend_node,
		    request->backend);
		replica = backend == NULL ? NULL :
		    replica_find(backend, request->model);
		if (replica != NULL && weights_are_routed(replica))
			record_name(availability, healer, index,
			    replica_index_model(index, request->model), replica,
			    now_ms);
	}
}

static bool
computes_embeddings(const struct replica_entry *first)
{
	REPLICA_EACH_FROM(replica, first)
		if (replica->row->embedding == DROVER_SUPPORT_YES &&
		    weights_are_routed(replica))
			return true;
	return false;
}

void
availability_record_embeddings(struct availability *availability,
    const struct healer *healer, int64_t now_ms)
{
	const struct cluster_state *state = shared_current(healer->shared);
	const struct replica_index *index =
	    &healer_get_service(healer, state)->replicas;
	const struct replica_entry *replica;
	const struct row_embedding *record;

	if (state_meta(state)->feature_level < FEATURE_EMBEDDINGS)
		return;
	if (healer->requests != NULL)
		record_used_names(availability, healer, index, now_ms);
	for (size_t i = 0; i < index->model_count; i++)
		if (computes_embeddings(index->models[i].first))
			record_name(availability, healer, index,
			    index->models[i].first, NULL, now_ms);
	STATE_EACH(record, state, EMBEDDING)
		if ((replica = replica_index_model(index, record->model)) !=
		    NULL)
			record_name(availability, healer, index, replica, NULL,
			    now_ms);
}

enum reply
healer_accept_weights(const struct healer *healer, struct entry *entry,
    struct healer_request *asked)
{
	const char *model = entry_text(entry, ARGUMENT_DEVICE);
	const struct service_backend *backend = service_backend(
	    healer_get_service(healer, shared_current(healer->shared)),
	    entry->targets[0]);
	const struct replica_entry *replica = backend == NULL ? NULL :
	    replica_find(backend->indexed, model);
	struct replica_identity identity;

	str_fmt(asked->subject, sizeof(asked->subject), "%s on %s", model,
	    entry->targets[0]);
	if (replica == NULL ||
	    !model_name_canonicalize(asked->plan.device, replica->row->name))
		return REPLY_NO_MODEL;
	identity = weights_of(replica);
	weights_format(asked->weights, &identity);
	(void)entry_add_text(entry, ARGUMENT_HASH, asked->weights);
	entry_replace_text(entry, ARGUMENT_DEVICE, asked->plan.device);
	return REPLY_OK;
}
