#include "core/heal/impact.h"

#include <errno.h>
#include <inttypes.h>
#include <math.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <drover/rows.h>

#include "core/heal/healer_parts.h"
#include "core/heal/hooks.h"
#include "core/plan/planner_parts.h"
#include "core/plan/precondition.h"
#include "core/serving/serving.h"
#include "lib/str.h"
#include "lib/util.h"
#include "replica/model_name.h"
#include "rules/line.h"
#include "rules/plan_work.h"
#include "rules/rollback.h"

/* A model must keep six tenths of its slots, and at least one. */
#define NEEDED_NUM	6
#define NEEDED_DEN	10
#define FACTS_PER_MODEL	3
/* Space at the end of a line for the count of models that did not fit. */
#define MORE_BYTES	32
#define TEXT_BYTES	256

int64_t
impact_slots_needed(int64_t desired)
{
	int64_t needed = desired * NEEDED_NUM / NEEDED_DEN;

	return needed < 1 ? 1 : needed;
}

void
impact_allow_restart(struct impact_scope *scope, const struct row_plan *plan)
{
	scope->approved_restart = scope->backend != NULL &&
	    plan->mode >= PLAN_MODE_MANUAL && !plan_is_asked(plan) &&
	    !precondition_needs_proof(plan->class);
}

static struct impact_scope
find_scope(const struct healer *healer, const struct cluster_state *state,
    const struct row_plan *plan)
{
	const struct strategy_effect *effect = strategy_effect(plan->strategy);
	const struct leader_hooks *hooks = hooks_get(plan->strategy);
	struct impact_scope scope = { .state = state,
		.service = healer_get_service(healer, state) };

	if (effect == NULL || effect->takes == STRATEGY_TAKES_NOTHING)
		return scope;
	if (effect->takes == STRATEGY_TAKES_NODE)
		scope.node = plan->node;
	else
		scope.backend = service_backend(scope.service, plan->target);
	scope.attended = strategy_has(plan->strategy, TRAIT_ATTENDED);
	if (hooks->scope != NULL)
		hooks->scope(state, plan, &scope);
	return scope;
}

static bool
is_in_scope(const struct impact_scope *scope,
    const struct service_backend *backend)
{
	return scope->node == NULL ? backend == scope->backend :
	    serving_is_taken(&scope->node, 1, backend->row);
}

/*
 * A replica that does not work is no loss, so it can be repaired even if it is
 * the last.  When a whole node goes out of service, replicas that are only
 * stored on disk count too, as for an operator's drain.
 */
static bool
is_affected(const struct impact_scope *scope,
    const struct replica_entry *replica)
{
	if (scope->model != NULL &&
	    !model_name_same(replica->row->name, scope->model))
		return false;
	if (scope->node != NULL)
		return verdict_allows(verdict_of(replica), FOR_DRAIN_LOSS);
	return verdict_allows(verdict_of(replica), FOR_LOSS) &&
	    (replica->row->state != DROVER_MODEL_STATE_STORED ||
	    scope->lasting);
}

/*
 * Return the reasons to ignore in the verdicts on other replicas.  Two replicas
 * with unconfirmed failures must not block each other's restart.
 */
static uint32_t
find_excused(const struct impact_scope *scope, const char *model)
{
	const struct replica_entry *target = !scope->approved_restart ? NULL :
	    replica_find(scope->backend->indexed, model);

	return target != NULL && (verdict_of(target) & VERDICT_UNPROVEN) ?
	    VERDICT_UNPROVEN : 0;
}

/* Count the slots that a model has and loses, and find a survivor. */
static void
count_slots(struct impact_model *model, const struct impact_scope *scope)
{
	const struct service_backend *backend;
	uint32_t excused = find_excused(scope, model->name);
	bool is_taken;

	REPLICA_EACH_OF_MODEL(replica, &scope->service->replicas, model->name) {
		backend = service_backend_of(scope->service, replica);
		is_taken = backend != NULL && is_in_scope(scope, backend);
		if (backend == NULL ||
		    !verdict_allows(verdict_of(replica) & ~excused,
		    is_taken ? FOR_LOSS : FOR_SURVIVOR))
			continue;
		model->unavailable &= is_taken;
		if (!replica_may_be_loaded(replica))
			continue;
		model->ready += backend->slots;
		model->lost += is_taken ? backend->slots : 0;
	}
}

/* Check for the repair of a broken server, which no other model may block. */
static bool
is_repair(const struct impact_scope *scope)
{
	return scope->node == NULL && scope->model == NULL && !scope->undoes &&
	    (verdict_of_backend(scope->backend->indexed) & VERDICT_BROKEN);
}

/* Add the entry for a model, unless it has one.  Returns 0 or -ENOMEM. */
static int
add_model(struct impact *impact, const struct impact_scope *scope,
    const char *name)
{
	struct service_total total;
	struct impact_model *models;
	size_t i;

	for (i = 0; i < impact->count; i++)
		if (model_name_same(impact->models[i].name, name))
			return 0;
	models = reallocarray(impact->models, i + 1, sizeof(*models));
	if (models == NULL)
		return -ENOMEM;
	impact->models = models;
	impact->count++;
	total = service_total(scope->service, name);
	/* An unloaded model stays on disk and is loaded again on demand. */
	models[i] = (struct impact_model){ .name = name,
		.needed = impact_slots_needed(total.desired),
		.unavailable = scope->model == NULL,
		.waived = is_repair(scope) };
	count_slots(&models[i], scope);
	/* As for an operator's drain, one remaining replica is enough. */
	if (scope->node != NULL) {
		models[i].needed = 1;
		models[i].any_replica = true;
	}
	/*
	 * Waiting for more slots than the other replicas have would block the
	 * repair for as long as the model is loaded (R9).
	 */
	if (scope->approved_restart)
		models[i].needed = MIN(models[i].needed,
		    MAX(total.desired - scope->backend->slots, 0));
	if (scope->attended || models[i].waived)
		models[i].needed = 0;
	return 0;
}

static int
add_backend(struct impact *impact, const struct impact_scope *scope,
    const struct service_backend *backend)
{
	REPLICA_EACH_ON_BACKEND(replica, backend->indexed)
		if (is_affected(scope, replica) &&
		    add_model(impact, scope, replica->row->name) != 0)
			return -ENOMEM;
	return 0;
}

static int
compare_names(const void *left, const void *right)
{
	const struct impact_model *a = left, *b = right;

	return model_name_compare(a->name, b->name);
}

static int64_t
slots_after(const struct impact_model *model)
{
	return model->unavailable ? 0 : model->ready - model->lost;
}

/*
 * Sort the worst affected models first, because the end of the list may not
 * fit in an entry or a line.
 */
static int
compare_harm(const void *left, const void *right)
{
	const struct impact_model *a = left, *b = right;
	int64_t difference = slots_after(a) * b->needed -
	    slots_after(b) * a->needed;

	if (a->unavailable != b->unavailable)
		return a->unavailable ? -1 : 1;
	if (difference != 0)
		return difference < 0 ? -1 : 1;
	return compare_names(left, right);
}

/* Drop the models that lose nothing, and sort the others. */
static void
rank_models(struct impact *impact)
{
	size_t i, kept = 0;

	if (impact->models == NULL)
		return;
	for (i = 0; i < impact->count; i++)
		if (impact->models[i].unavailable || impact->models[i].lost > 0)
			impact->models[kept++] = impact->models[i];
	impact->count = kept;
	qsort(impact->models, kept, sizeof(*impact->models), compare_harm);
}

int
impact_measure(struct impact *impact, const struct healer *healer,
    const struct cluster_state *state, const struct row_plan *plan)
{
	const struct leader_hooks *hooks = hooks_get(plan->strategy);
	struct impact_scope scope = find_scope(healer, state, plan);
	const struct service_backend *backend;
	size_t i;

	*impact = (struct impact){ .models = NULL };
	if (hooks->impact != NULL)
		return hooks->impact(impact, healer, state, plan);
	for (i = 0; i < scope.service->backend_count; i++) {
		backend = &scope.service->backends[i];
		if (is_in_scope(&scope, backend) &&
		    add_backend(impact, &scope, backend) != 0) {
			impact_free(impact);
			return -ENOMEM;
		}
	}
	rank_models(impact);
	if (hooks->amend_impact != NULL)
		hooks->amend_impact(impact, healer, state, plan);
	return 0;
}

/*
 * Return true if the backend may be serving although its rows do not say so,
 * as after a restart of droverd or a change of leader.
 */
static bool
is_unmeasured(const struct cluster_state *state, const struct row_step *step,
    const struct service_backend *backend)
{
	const struct row_node *node = state_node(state, step->node);

	if (node != NULL && node->state == NODE_DOWN)
		return false;
	return backend == NULL ||
	    backend->row->state == DROVER_BACKEND_STATE_UNKNOWN ||
	    (backend->node != NULL &&
	    backend->node->row->state == DROVER_NODE_STATE_SUSPECT);
}

int64_t
impact_measure_rollback(struct impact *impact, const struct healer *healer,
    const struct cluster_state *state, const struct row_plan *plan)
{
	struct impact_scope scope = { .state = state,
		.service = healer_get_service(healer, state), .undoes = true };
	const struct row_step *step;
	int64_t slots = 0;

	*impact = (struct impact){ .models = NULL };
	/* A plan either unloads models, or restarts its one backend. */
	for (int64_t n = 0; !scope.lasting &&
	    (step = state_step(state, plan->id, n)) != NULL; n++) {
		if (!rollback_step_disrupts(state, step))
			continue;
		scope.backend = service_backend(scope.service, step->target);
		scope.lasting = step->operation != OPERATION_MODEL_UNLOAD;
		scope.model = scope.lasting ? NULL : step->operand;
		if (is_unmeasured(state, step, scope.backend)) {
			impact_free(impact);
			return -ENODATA;
		}
		if (scope.backend == NULL || !verdict_allows(
		    verdict_of_server(scope.backend->indexed), FOR_WEIGHT))
			continue;
		if (add_backend(impact, &scope, scope.backend) != 0) {
			impact_free(impact);
			return -ENOMEM;
		}
		/* A working model keeps a partly broken server guarded. */
		slots += impact->count > 0 ? scope.backend->slots :
		    service_ready_slots(scope.backend);
	}
	rank_models(impact);
	return slots;
}

void
impact_free(struct impact *impact)
{
	free(impact->models);
	*impact = (struct impact){ .models = NULL };
}

/* Return the name, or "?" if it is not valid text for an entry or for JSON. */
static const char *
valid_name(const struct impact_model *model)
{
	return line_is_valid(model->name, strlen(model->name)) ? model->name :
	    "?";
}

void
impact_add_facts(const struct impact *impact, struct entry *entry)
{
	const struct impact_model *model;
	const char *name;
	size_t i;

	for (i = 0; i < impact->count &&
	    entry->fact_count + FACTS_PER_MODEL <= ENTRY_FACTS_MAX; i++) {
		model = &impact->models[i];
		if (model->waived)
			continue;
		name = valid_name(model);
		(void)entry_add_fact(entry, FACT_SLOTS_NEEDED, name,
		    model->any_replica && !model->unavailable ? 0 :
		    model->needed);
		(void)entry_add_fact(entry, FACT_READY_AFTER, name,
		    slots_after(model));
		/*
		 * Guard G1 ignores a target without slots, so a last replica
		 * that is only stored on disk counts as one slot.
		 */
		(void)entry_add_fact(entry, FACT_TARGET_SLOTS, name,
		    model->lost > 0 ? model->lost : 1);
	}
}

/* Format model i, with the heading or separator that precedes it. */
static void
format_model(const struct impact *impact, size_t i, char text[TEXT_BYTES])
{
	const struct impact_model *model = &impact->models[i];
	const char *before = ", ";

	if (i == 0)
		before = model->unavailable ? "unavailable: " :
		    "less capacity: ";
	else if (model->unavailable != impact->models[i - 1].unavailable)
		before = "; less capacity: ";
	if (model->unavailable)
		str_fmt(text, TEXT_BYTES, "%s%s", before, valid_name(model));
	else
		str_fmt(text, TEXT_BYTES, "%s%s (%" PRId64 " instead of %"
		    PRId64 " requests at once)", before, valid_name(model),
		    slots_after(model), model->ready);
}

void
impact_format(const struct impact *impact, char *text, size_t size)
{
	char item[TEXT_BYTES];

	str_clip(text, size, impact->count == 0 ?
	    "no working model loses capacity" : "");
	for (size_t i = 0; i < impact->count; i++) {
		format_model(impact, i, item);
		if (strlen(text) + strlen(item) + MORE_BYTES > size) {
			str_add(text, size, " and %zu more", impact->count - i);
			return;
		}
		str_add(text, size, "%s", item);
	}
}

bool
impact_describe(const struct impact *impact, const struct healer *healer,
    const struct cluster_state *state, const struct row_plan *plan, char *text,
    size_t size)
{
	const struct leader_hooks *hooks = hooks_get(plan->strategy);

	impact_format(impact, text, size);
	if (hooks->describe != NULL &&
	    hooks->describe(healer, state, plan, text, size))
		return true;
	return impact->count > 0;
}

/* Add the requests that an operator's restart would wait for. */
static json_t *
add_requests(json_t *preview, const struct service *service,
    const struct table_image *routes, const struct row_plan *plan)
{
	const struct service_backend *backend = service_backend(service,
	    plan->target);
	double count;

	if (!plan_is_asked(plan) || backend == NULL ||
	    !strategy_has(plan->strategy, TRAIT_INSISTS))
		return preview;
	count = isnan(backend->row->in_flight) ? NAN :
	    service_count_awaited(backend->indexed, routes, "", true);
	(void)json_object_set_new(preview, "requests", isnan(count) ?
	    json_null() : json_integer((json_int_t)count));
	(void)json_object_set_new(preview, "requests_text", isnan(count) ?
	    json_sprintf("the restart waits up to %d s for routed requests, "
	    "and cuts any others", PRECONDITION_WAIT_MS / 1000) :
	    json_sprintf("the restart waits up to %d s for %.0f request%s in "
	    "flight", PRECONDITION_WAIT_MS / 1000, count,
	    count == 1 ? "" : "s"));
	return preview;
}

/* Add the owner's name if the plan's reason may not include it. */
static void
add_method(char *text, size_t size, const struct service *service,
    const struct row_plan *plan)
{
	const struct service_backend *backend = service_backend(service,
	    plan->target);
	struct planner_input input = { .fault = &(struct row_fault){ 0 } };
	char method[PLANNER_METHOD_BYTES];

	if (backend == NULL || (!plan_is_asked(plan) && strlen(plan->reason) +
	    sizeof(PLANNER_METHOD_LEAD) + sizeof(method) <
	    sizeof(plan->reason)))
		return;
	healer_fill_owner(backend, &input);
	if (input.backend.owner[0] != '\0' && planner_name_method(&input,
	    (enum strategy_number)plan->strategy, method))
		str_add(text, size, PLANNER_METHOD_LEAD "%s", method);
}

json_t *
impact_preview(const struct healer *healer, const struct cluster_state *state,
    const struct row_plan *plan)
{
	const struct impact_model *one;
	struct impact impact;
	char text[2 * TEXT_BYTES];
	json_t *models;
	size_t i;

	if (plan->start_ms != 0 || plan->end_ms != 0 ||
	    impact_measure(&impact, healer, state, plan) != 0)
		return NULL;
	models = json_array();
	for (i = 0; i < impact.count; i++) {
		one = &impact.models[i];
		(void)json_array_append_new(models, json_pack(
		    "{s:s, s:I, s:I, s:I, s:b}", "name", valid_name(one),
		    "before", (json_int_t)one->ready,
		    "after", (json_int_t)slots_after(one),
		    "needed", (json_int_t)one->needed,
		    "unavailable", one->unavailable));
	}
	(void)impact_describe(&impact, healer, state, plan, text, TEXT_BYTES);
	add_method(text, sizeof(text), healer_get_service(healer, state), plan);
	impact_free(&impact);
	return add_requests(json_pack("{s:s, s:o, s:b}", "text", text, "models",
	    models, "other_effects", hooks_get(plan->strategy)->describe !=
	    NULL), healer_get_service(healer, state), healer->rows.routes,
	    plan);
}
