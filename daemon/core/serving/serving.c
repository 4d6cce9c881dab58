#include "core/serving/serving.h"

#include <errno.h>
#include <math.h>
#include <stdlib.h>
#include <string.h>

#include <drover/rows.h>

#include "config/backend_kind.h"
#include "lib/str.h"
#include "lib/words.h"
#include "rules/line.h"

/* The slots of the backends that report them. known is false if none does. */
struct slot_totals {
	double	total;
	double	busy;
	bool	known;
};

struct capacity {
	struct slot_totals slots;
	unsigned int	nodes;
};

bool
serving_is_taken(const char *const *targets, size_t count,
    const struct drover_backend_row *backend)
{
	size_t i;

	for (i = 0; i < count; i++)
		if (group_has(backend->spread, targets[i]))
			return true;
	return words_find(targets, count, backend->node, strcmp) >= 0;
}

static int
compare_models(const void *left, const void *right)
{
	const struct serving_model *a = left, *b = right;

	return strcmp(a->name, b->name);
}

/* Copy a model name from a backend, sanitized for use in a log entry. */
static void
copy_name(char name[97], const char *from)
{
	size_t i;

	str_set(name, 97, from);
	if (line_is_valid(name, strlen(name)))
		return;
	for (i = 0; name[i] != '\0'; i++)
		if (name[i] < ' ' || name[i] > '~')
			name[i] = '?';
}

/* A drain lists a broken replica too, because it may recover. */
static bool
is_listed(const struct replica_entry *replica)
{
	return !(verdict_of(replica) & (VERDICT_DOWN | VERDICT_SILENT |
	    VERDICT_ERROR | VERDICT_UNPOLLED | VERDICT_UNLISTED |
	    VERDICT_PART_DRAINED));
}

/* Count the replicas of one model, on the targets and elsewhere. */
static struct serving_model
count_replicas(const struct replica_list *list, const char *const *targets,
    size_t target_count)
{
	struct serving_model model = { .on_targets = 0 };
	/* A model that fails everywhere must not prevent a drain. */
	uint32_t excused = VERDICT_FAILING | VERDICT_UNPROVEN, verdict;

	REPLICA_EACH_FROM(replica, list->first) {
		if (!is_listed(replica) || !serving_is_taken(targets,
		    target_count, replica->backend->row))
			continue;
		if (model.on_targets++ == 0)
			copy_name(model.name, replica->row->name);
		model.loaded += replica_may_be_loaded(replica);
		if (!(verdict_of(replica) & VERDICT_BROKEN))
			excused = 0;
	}
	REPLICA_EACH_FROM(replica, list->first) {
		if (!is_listed(replica) || serving_is_taken(targets,
		    target_count, replica->backend->row))
			continue;
		/* A server starts in less time than a drain takes. */
		verdict = verdict_of(replica) & ~(excused | VERDICT_STARTING);
		model.elsewhere += verdict_allows(verdict, FOR_SURVIVOR);
		/* The placer loads no replacement because of a doubt. */
		model.ready += replica_may_be_loaded(replica) &&
		    verdict_allows(verdict & ~(VERDICT_UNPROVEN |
		    VERDICT_MAYBE_STUCK | VERDICT_MAYBE_GARBLED), FOR_SURVIVOR);
	}
	return model;
}

static bool
must_move(const struct serving *serving, const struct serving_model *model)
{
	const struct row_placement *wanted = wanted_find(serving->shared,
	    model->name);

	return wanted != NULL && wanted->least > 0 && model->ready == 0 &&
	    (model->loaded > 0 || model->elsewhere == 0);
}

bool
serving_is_last(const struct serving_model *model)
{
	return model->elsewhere == 0 && !model->moves;
}

int
serving_models(const struct serving *serving, const char *const *targets,
    size_t target_count, struct serving_model **models)
{
	struct service service = { .made = false };
	struct serving_model model;
	size_t count = 0, i;

	*models = calloc(serving->models->slots + 1, sizeof(**models));
	if (*models == NULL || service_make(&service, serving) != 0)
		return -ENOMEM;
	for (i = 0; i < service.replicas.model_count; i++) {
		model = count_replicas(&service.replicas.models[i], targets,
		    target_count);
		if (model.on_targets == 0)
			continue;
		model.moves = must_move(serving, &model);
		(*models)[count++] = model;
	}
	qsort(*models, count, sizeof(**models), compare_models);
	service_free(&service);
	return (int)count;
}

void
serving_facts(const struct serving_model *models, size_t count,
    struct entry *entry)
{
	size_t i;

	/* Add the most important facts first, in case the entry fills up. */
	for (i = 0; i < count; i++)
		if (serving_is_last(&models[i]))
			(void)entry_add_fact(entry, FACT_COPIES_ELSEWHERE,
			    models[i].name, 0);
	for (i = 0; i < count; i++)
		if (models[i].moves)
			(void)entry_add_fact(entry, FACT_MOVES_FIRST,
			    models[i].name, 1);
	for (i = 0; i < count; i++)
		if (models[i].elsewhere > 0 && !models[i].moves)
			(void)entry_add_fact(entry, FACT_COPIES_ELSEWHERE,
			    models[i].name, models[i].elsewhere);
}

static void
add_backend(struct capacity *capacity, const struct drover_backend_row *row)
{
	if (row->state != DROVER_BACKEND_STATE_UP || isnan(row->slots_total))
		return;
	capacity->slots.known = true;
	capacity->slots.total += row->slots_total;
	/*
	 * Ollama does not report its busy slots, but each request uses one.  If
	 * in_flight is only an upper bound, "free" errs on the safe side.
	 */
	if (!isnan(row->slots_busy))
		capacity->slots.busy += row->slots_busy;
	else if (!isnan(row->in_flight))
		capacity->slots.busy += fmin(row->in_flight, row->slots_total);
}

/* Return the capacity of the nodes in service, excluding the targets. */
static struct capacity
capacity_without(const struct service *service, const char *const *targets,
    size_t target_count)
{
	struct capacity capacity = { .nodes = 0 };
	const struct service_node *node;
	const struct drover_backend_row *backend;
	size_t i;

	for (i = 0; i < service->node_count; i++)
		if (service->nodes[i].in_service && words_find(targets,
		    target_count, service->nodes[i].row->name, strcmp) < 0)
			capacity.nodes++;
	for (i = 0; i < service->backend_count; i++) {
		backend = service->backends[i].row;
		node = service_node(service, backend->node);
		if (node != NULL && node->in_service && !(VERDICT_PART_DRAINED &
		    verdict_of_server(service->backends[i].indexed)) &&
		    !serving_is_taken(targets, target_count, backend))
			add_backend(&capacity, backend);
	}
	return capacity;
}

static json_t *
slots_object(const struct slot_totals *slots)
{
	if (!slots->known)
		return json_null();
	return json_pack("{s:f, s:f, s:f}", "total", slots->total,
	    "busy", slots->busy, "free", slots->total - slots->busy);
}

/* Return true if the node's in-flight count is only an upper bound. */
static bool
is_bound(const struct service *service, const char *node)
{
	const struct drover_backend_row *row;
	size_t i;

	for (i = 0; i < service->backend_count; i++) {
		row = service->backends[i].row;
		/* The count is exact if all requests came from the router. */
		if (strcmp(row->node, node) == 0 && row->in_flight > 0 &&
		    isnan(row->slots_busy) && row->connections != 0)
			return true;
	}
	return false;
}

static json_t *
target_object(const struct serving *serving, const struct service *service,
    const char *name)
{
	static const char *const states[] = {
#define WORD(dictionary, NAME, value, text)	[value] = text,
		DROVER_DICTIONARY_NODE_STATE(WORD)
#undef WORD
	};
	static const char *const drains[] = {
#define WORD(dictionary, NAME, value, text)	[value] = text,
		DROVER_DICTIONARY_NODE_DRAIN(WORD)
#undef WORD
	};
	const struct service_node *shown = service_node(service, name);
	const struct drover_node_row *row = shown == NULL ? NULL : shown->row;
	const struct row_node *node = state_node(serving->shared, name);
	bool known = row != NULL && !isnan(row->in_flight);

	return json_pack("{s:s, s:s, s:s, s:o, s:b}", "name", name,
	    "state", states[row == NULL ? 0 : row->state],
	    "drain", drains[node == NULL ? 0 : node->drain],
	    "in_flight", known ? json_real(row->in_flight +
	    service_group_requests(serving->backends, name)) : json_null(),
	    "in_flight_bound", is_bound(service, name));
}

static json_t *
models_array(const struct serving_model *models, size_t count)
{
	json_t *array = json_array();
	size_t i;

	for (i = 0; i < count; i++)
		json_array_append_new(array, json_pack(
		    "{s:s, s:i, s:i, s:i, s:b, s:b}", "name", models[i].name,
		    "here", (int)models[i].on_targets,
		    "loaded", (int)models[i].loaded,
		    "elsewhere", (int)models[i].elsewhere,
		    "last", serving_is_last(&models[i]),
		    "moves", models[i].moves));
	return array;
}

static void
add_limit(json_t *array, const char *limit, const char *subject)
{
	json_array_append_new(array, json_pack("{s:s, s:s, s:i, s:i}",
	    "limit", limit, "subject", subject, "have", 0, "need", 1));
}

static json_t *
limits_array(const struct serving_model *models, size_t count,
    const struct capacity *after)
{
	json_t *array = json_array();
	size_t i;

	for (i = 0; i < count; i++)
		if (serving_is_last(&models[i]))
			add_limit(array, "last copy", models[i].name);
	if (after->nodes == 0)
		add_limit(array, "last node in service", "");
	return array;
}

json_t *
serving_preview(const struct serving *serving, const char *const *targets,
    size_t target_count, const struct serving_model *models, size_t count)
{
	struct service service = { .made = false };
	struct capacity before, after;
	json_t *array, *preview;
	size_t i;

	if (service_make(&service, serving) != 0)
		return NULL;
	array = json_array();
	before = capacity_without(&service, NULL, 0);
	after = capacity_without(&service, targets, target_count);
	for (i = 0; i < target_count; i++)
		json_array_append_new(array,
		    target_object(serving, &service, targets[i]));
	preview = json_pack("{s:o, s:o, s:{s:o, s:o}, s:{s:i, s:i}, s:o}",
	    "targets", array, "models", models_array(models, count),
	    "slots", "before", slots_object(&before.slots),
	    "after", slots_object(&after.slots),
	    "nodes", "before", (int)before.nodes, "after", (int)after.nodes,
	    "limits", limits_array(models, count, &after));
	service_free(&service);
	return preview;
}
