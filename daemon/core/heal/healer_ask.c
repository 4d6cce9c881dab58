#include "core/heal/healer_parts.h"
#include "lib/str.h"
#include "lib/util.h"

#include <string.h>

#include <drover/rows.h>

#include "config/backend_kind.h"
#include "core/heal/impact.h"
#include "core/plan/planner_parts.h"
#include "replica/model_name.h"
#include "rules/kind.h"
#include "rules/plan_work.h"

static const struct {
	enum entry_kind		kind;
	enum strategy_number	strategy;
} asked_kinds[] = {
	{ ENTRY_BACKEND_RESTART, STRATEGY_BACKEND_RESTART },
	{ ENTRY_BACKEND_START, STRATEGY_BACKEND_RESTART },
	{ ENTRY_MODEL_LOAD, STRATEGY_MODEL_LOAD },
	{ ENTRY_MODEL_UNLOAD, STRATEGY_MODEL_UNLOAD },
	{ ENTRY_MODEL_COPY, STRATEGY_MODEL_PULL },
	{ ENTRY_MODEL_PULL, STRATEGY_MODEL_PULL },
	{ ENTRY_MODEL_REMOVE, STRATEGY_MODEL_REMOVE },
	{ ENTRY_BENCH, STRATEGY_BENCH },
	{ ENTRY_ROLLOUT, STRATEGY_ROLLOUT },
	{ ENTRY_DRILL, STRATEGY_DRILL_OBSERVE },
};

static enum strategy_number
strategy_of(const struct entry *entry)
{
	size_t i;

	for (i = 0; i < ARRAY_SIZE(asked_kinds); i++)
		if (asked_kinds[i].kind == entry->kind)
			return asked_kinds[i].strategy;
	return STRATEGY_NONE;
}

bool
healer_is_request(const struct entry *entry)
{
	return strategy_of(entry) != STRATEGY_NONE;
}

const struct drover_model_row *
healer_find_replica(const struct healer *healer,
    const struct drover_backend_row *row, const char *model)
{
	const struct replica_backend *backend = replica_index_backend(
	    &healer->service->replicas, row->node, row->name);
	const struct replica_entry *replica = backend == NULL ? NULL :
	    replica_find(backend, model);

	return replica == NULL ? NULL : replica->row;
}

static const struct drover_model_row *
find_copy_source(const struct service *service, const char *model,
    const char *node)
{
	REPLICA_EACH_OF_MODEL(replica, &service->replicas, model)
		if (replica_can_supply(replica, node))
			return replica->row;
	return NULL;
}

/* Refuse a removal that drover would undo by copying the model again. */
static enum reply
check_removal(const struct healer *healer, const struct cluster_state *state,
    struct entry *entry, struct healer_request *asked)
{
	struct stored_loss loss;

	str_clip(asked->plan.series_rest, sizeof(asked->plan.series_rest),
	    entry_text(entry, ARGUMENT_SERIES_REST));
	loss = stored_measure(healer, state, &asked->plan);
	/*
	 * The operator confirms with the model's name, but the rule compares
	 * the confirmation with the target, so translate it.
	 */
	if (model_name_same(entry_text(entry, ARGUMENT_TYPED),
	    asked->plan.device))
		entry_replace_text(entry, ARGUMENT_TYPED, entry->targets[0]);
	if (loss.remaining == 0 || loss.remaining >= loss.wanted)
		return REPLY_OK;
	return REFUSE(asked, "%u replicas are wanted and %u would remain; "
	    "first lower the number with \"model want\" or routes[].copies",
	    loss.wanted, loss.remaining);
}

/* Allow a backend whose kind is not known yet to try. */
static enum reply
check_manages_models(const struct drover_backend_row *backend,
    struct healer_request *asked)
{
	if (backend->kind == DROVER_BACKEND_KIND_UNKNOWN ||
	    backend_traits(backend->kind)->manages_models)
		return REPLY_OK;
	return REFUSE(asked, "only Ollama can pull and remove models");
}

/* Use the backend's name for the model, such as "tiny:latest" for "tiny". */
static void
adopt_name(const struct drover_model_row *replica, struct entry *entry,
    struct healer_request *asked)
{
	str_set(asked->plan.device, sizeof(asked->plan.device), replica->name);
	entry_replace_text(entry, ARGUMENT_DEVICE, replica->name);
}

static enum reply
refuse_unknown_model(const struct entry *entry, struct healer_request *asked)
{
	str_clip(asked->subject, sizeof(asked->subject),
	    entry_text(entry, ARGUMENT_DEVICE));
	return REPLY_NO_MODEL;
}

/* A server that does not respond properly may still hold its models. */
static bool
may_use_memory(const struct drover_backend_row *backend,
    const struct drover_model_row *replica)
{
	if (replica->state == DROVER_MODEL_STATE_UNKNOWN)
		return backend->state == DROVER_BACKEND_STATE_SILENT ||
		    backend->state == DROVER_BACKEND_STATE_ERROR;
	return replica->state == DROVER_MODEL_STATE_LOADED ||
	    replica->state == DROVER_MODEL_STATE_LOADING;
}

static enum reply
check_load_or_unload(const struct drover_backend_row *backend,
    const struct drover_model_row *replica, struct entry *entry,
    struct healer_request *asked)
{
	if (replica == NULL)
		return refuse_unknown_model(entry, asked);
	adopt_name(replica, entry, asked);
	if (entry->kind == ENTRY_MODEL_LOAD)
		return replica->state == DROVER_MODEL_STATE_LOADED ?
		    REPLY_UNCHANGED : REPLY_OK;
	return may_use_memory(backend, replica) ? REPLY_OK : REPLY_UNCHANGED;
}

static enum reply
check_pull(const char *model, struct healer_request *asked)
{
	if (model[0] == '\0' || strchr(model, ' ') != NULL ||
	    str_copy(asked->plan.device, sizeof(asked->plan.device),
	    model) != 0)
		return REFUSE(asked,
		    "a model name has 1 to 95 bytes and no spaces");
	return REPLY_OK;
}

static enum reply
check_copy(const struct service *service, const char *node, struct entry *entry,
    struct healer_request *asked)
{
	const char *model = entry_text(entry, ARGUMENT_DEVICE);
	const struct drover_model_row *source = find_copy_source(service, model,
	    node);

	if (replica_index_model(&service->replicas, model) == NULL)
		return refuse_unknown_model(entry, asked);
	if (source == NULL)
		return REFUSE(asked, "no other node can supply %s",
		    CLIP(model, 100));
	adopt_name(source, entry, asked);
	return REPLY_OK;
}

/* A server that has been down since droverd started has listed no models. */
static enum reply
check_absence(const struct service *service,
    const struct drover_backend_row *row, struct healer_request *asked)
{
	const struct replica_backend *backend = replica_index_backend(
	    &service->replicas, row->node, row->name);

	if (row->state == DROVER_BACKEND_STATE_UP ||
	    (backend != NULL && backend->replicas.first != NULL))
		return REPLY_UNCHANGED;
	return REFUSE(asked, "the backend is not up, and its models are "
	    "unknown");
}

/* Check that the request would change something, and that the model exists. */
static enum reply
check_request(const struct healer *healer, const struct service *service,
    const struct drover_backend_row *backend, struct entry *entry,
    struct healer_request *asked)
{
	const char *model = entry_text(entry, ARGUMENT_DEVICE);
	const struct drover_model_row *replica = healer_find_replica(healer,
	    backend, model);

	if (model_name_is_shortened(model))
		return REFUSE(asked, "the model's full name exceeds 95 bytes; "
		    "use the server's own tools");
	switch (entry->kind) {
	case ENTRY_BACKEND_START:
		return backend->state == DROVER_BACKEND_STATE_UP ||
		    backend->state == DROVER_BACKEND_STATE_WAKING ?
		    REPLY_UNCHANGED : REPLY_OK;
	case ENTRY_MODEL_LOAD:
	case ENTRY_MODEL_UNLOAD:
		return check_load_or_unload(backend, replica, entry, asked);
	case ENTRY_MODEL_PULL:
	case ENTRY_MODEL_COPY:
		if (replica != NULL)
			return REPLY_UNCHANGED;
		if (check_manages_models(backend, asked) != REPLY_OK)
			return REPLY_NOT_ABLE;
		if (backend->untrusted)
			return REFUSE(asked, "the server belongs to an "
			    "untrusted user; see drover-owners(7)");
		if (entry->kind == ENTRY_MODEL_PULL)
			return check_pull(model, asked);
		return check_copy(service, backend->node, entry, asked);
	case ENTRY_MODEL_REMOVE:
		if (check_manages_models(backend, asked) != REPLY_OK)
			return REPLY_NOT_ABLE;
		if (replica == NULL)
			return check_absence(service, backend, asked);
		adopt_name(replica, entry, asked);
		return REPLY_OK;
	default:
		return REPLY_OK;
	}
}

/*
 * Any local user can send these requests, so an operator may order them for a
 * server that someone runs by hand.  drover's own plans leave that one alone.
 */
static bool
is_plain_request(enum strategy_number strategy)
{
	return strategy == STRATEGY_MODEL_LOAD ||
	    strategy == STRATEGY_MODEL_UNLOAD ||
	    strategy == STRATEGY_MODEL_PULL ||
	    strategy == STRATEGY_MODEL_REMOVE;
}

/* Build the plan's steps by passing the planner a synthetic fault. */
static enum reply
make_steps(struct healer *healer, const struct cluster_state *state,
    enum entry_kind kind, struct healer_request *asked)
{
	enum strategy_number strategy =
	    (enum strategy_number)asked->plan.strategy;
	struct planner_plan *made = &healer->planned;
	struct row_fault place = { .id = 0 };
	struct planner_input planned;
	const char *missing;

	memcpy(place.target, asked->plan.target, sizeof(place.target));
	memcpy(place.node, asked->plan.node, sizeof(place.node));
	memcpy(place.device, asked->plan.device, sizeof(place.device));
	healer_build_case(healer, state, &place, &planned);
	if (place.device[0] != '\0') {
		planned.models[0] = place.device;
		planned.model_count = 1;
	}
	if (planned.backend.repair == DROVER_REPAIR_UNLISTED &&
	    is_plain_request(strategy))
		planned.backend.repair = DROVER_REPAIR_NONE;
	missing = planner_lacks(&planned, strategy);
	if (missing != NULL)
		return REFUSE(asked, "%s", missing);
	planner_steps(&planned, strategy, made);
	/* The phase distinguishes a copy from a download; see send_step(). */
	if (kind == ENTRY_MODEL_COPY)
		made->steps[0].phase = STEP_PHASE_CAPACITY;
	/* The target does not serve the model until it is loaded. */
	if (strategy == STRATEGY_MODEL_LOAD)
		planned.ready_slots -= planned.target_slots;
	str_setf(made->why, sizeof(made->why), "{\"slots\":{\"target\":%lld,"
	    "\"ready\":%lld,\"needed\":%lld}}", (long long)
	    (strategy_effect(strategy)->takes == STRATEGY_TAKES_NOTHING ? 0 :
	    planned.target_slots), (long long)planned.ready_slots,
	    (long long)planned.needed_slots);
	/* Omit the slot counts, which these plans do not affect. */
	if (strategy == STRATEGY_MODEL_PULL ||
	    strategy == STRATEGY_MODEL_REMOVE)
		str_set(made->why, sizeof(made->why), "{}");
	else
		planner_measure(&planned, strategy, NULL, made);
	return plan_text_write(made->steps, made->step_count,
	    state_meta(state)->feature_level, made->text,
	    sizeof(made->text)) == 0 ? REPLY_OK : REPLY_INTERNAL;
}

void
healer_complete_request(const struct healer *healer,
    const struct cluster_state *state, const struct healer_request *asked,
    struct entry *entry)
{
	const struct strategy *strategy = strategy_find(
	    (unsigned int)asked->plan.strategy);

	(void)entry_add_text(entry, ARGUMENT_NODE, asked->plan.node);
	(void)entry_add_number(entry, ARGUMENT_STRATEGY, strategy->number);
	(void)entry_add_text(entry, ARGUMENT_STEPS, healer->planned.text);
	(void)entry_add_number(entry, ARGUMENT_RISK, strategy->risk);
	(void)entry_add_number(entry, ARGUMENT_COST_SLOT_S,
	    strategy->cost_slot_s);
	(void)entry_add_text(entry, ARGUMENT_WHY, healer->planned.why);
	(void)entry_add_text(entry, ARGUMENT_MEASUREMENTS,
	    healer->planned.measurements);
	healer_add_facts(healer, state, &asked->plan, entry);
}

enum reply
healer_plan_request(struct healer *healer, struct entry *entry,
    struct healer_request *asked)
{
	const struct cluster_state *state = shared_current(healer->shared);
	const struct service *service = healer_get_service(healer, state);
	const struct service_backend *backend;
	struct row_plan *plan = &asked->plan;
	enum reply reply;

	memset(asked, 0, sizeof(*asked));
	plan->strategy = strategy_of(entry);
	if (entry->kind == ENTRY_BENCH || entry->kind == ENTRY_ROLLOUT)
		return series_begin(healer, state, entry, asked);
	if (entry->kind == ENTRY_DRILL)
		return drill_request(healer, state, entry, asked);
	backend = service_backend(service, entry->targets[0]);
	str_clip(asked->subject, sizeof(asked->subject), entry->targets[0]);
	if (backend == NULL)
		return REPLY_NO_BACKEND;
	str_set(plan->node, sizeof(plan->node), backend->row->node);
	if (backend->row->repair == DROVER_REPAIR_AGENTLESS)
		return REFUSE(asked, "the host does not run droverd; "
		    "manage its server and models on the host itself");
	/* Refuse if the node is down, because its rows are then stale. */
	if (plan_is_lost(state, plan))
		return REFUSE(asked, PLAN_LOST);
	reply = check_request(healer, service, backend->row, entry, asked);
	if (reply != REPLY_OK)
		return reply;
	str_set(plan->target, sizeof(plan->target), entry->targets[0]);
	if (entry->kind == ENTRY_MODEL_REMOVE)
		reply = check_removal(healer, state, entry, asked);
	if (reply == REPLY_OK)
		reply = make_steps(healer, state, entry->kind, asked);
	if (reply == REPLY_OK)
		healer_complete_request(healer, state, asked, entry);
	return reply;
}

json_t *
healer_list_steps(const struct healer *healer)
{
	const struct planner_plan *made = &healer->planned;
	const struct operation *operation;
	const struct row_step *step;
	json_t *steps = json_array();
	size_t i;

	for (i = 0; i < made->step_count; i++) {
		step = &made->steps[i];
		operation = operation_find(step->operation);
		json_array_append_new(steps, json_pack("{s:I, s:s, s:s, s:s, "
		    "s:s, s:s, s:I, s:I, s:I}", "n", (json_int_t)step->n,
		    "operation", operation == NULL ? "" : operation->name,
		    "node", step->node, "target", step->target,
		    "argument", step->argument, "operand", step->operand,
		    "flags", (json_int_t)step->flags,
		    "number", (json_int_t)step->number,
		    "undo_of", (json_int_t)step->undo_of));
	}
	return json_pack("{s:o, s:o}", "steps", steps, "why",
	    json_loads(made->why, 0, NULL));
}
