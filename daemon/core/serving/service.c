#include "core/serving/service.h"

#include <assert.h>
#include <ctype.h>
#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include <drover/rows.h>

#include "config/backend_kind.h"
#include "detect/fault.h"
#include "detect/finding.h"
#include "lib/str.h"
#include "replica/model_name.h"
#include "rules/drains.h"
#include "rules/fault.h"
#include "rules/line.h"

/* Free everything except the replica index, which depends only on the rows. */
static void
free_derived(struct service *service)
{
	free(service->nodes);
	free(service->backends);
	free(service->by_position);
	free(service->resident);
	free(service->totals);
	*service = (struct service){ .replicas = service->replicas };
}

void
service_free(struct service *service)
{
	free_derived(service);
	replica_index_free(&service->replicas);
}

static int
compare_nodes(const void *left, const void *right)
{
	const struct service_node *a = left, *b = right;

	return strcmp(a->row->name, b->row->name);
}

static int
compare_backends(const void *left, const void *right)
{
	const struct service_backend *a = left, *b = right;

	return strcmp(a->target, b->target);
}

static int
compare_totals(const void *left, const void *right)
{
	const struct service_total *a = left, *b = right;

	return model_name_compare(a->model, b->model);
}

static int
compare_name(const void *name, const void *node)
{
	return strcmp(name, ((const struct service_node *)node)->row->name);
}

struct service_node *
service_node(const struct service *service, const char *name)
{
	return service->node_count == 0 ? NULL : bsearch(name, service->nodes,
	    service->node_count, sizeof(*service->nodes), compare_name);
}

static int
compare_target(const void *target, const void *backend)
{
	return strcmp(target,
	    ((const struct service_backend *)backend)->target);
}

struct service_backend *
service_backend(const struct service *service, const char *target)
{
	return service->backend_count == 0 ? NULL : bsearch(target,
	    service->backends, service->backend_count,
	    sizeof(*service->backends), compare_target);
}

const struct service_backend *
service_backend_of(const struct service *service,
    const struct replica_entry *replica)
{
	return replica->backend == NULL ? NULL :
	    service->by_position[replica->backend - service->replicas.backends];
}

/* Count the routes of a backend with that health; a NULL model matches all. */
static size_t
count_routes(const struct service *service,
    const struct service_backend *backend, const char *model,
    enum drover_health health)
{
	const struct drover_route_row *route;
	size_t count = 0;

	TABLE_IMAGE_EACH(route, service->routes)
		count += route->health == health &&
		    strcmp(route->backend, backend->row->name) == 0 &&
		    strcmp(route->node, backend->row->node) == 0 &&
		    (model == NULL || model_name_same(route->model, model));
	return count;
}

bool
service_replica_works(const struct service *service,
    const struct service_backend *backend, const char *model)
{
	return backend->healthy || (backend->partly_hung &&
	    count_routes(service, backend, model, DROVER_HEALTH_HUNG) == 0);
}

bool
service_replica_fails(const struct cluster_state *state,
    const struct service_backend *backend, const char *model)
{
	const struct row_fault *fault;
	char device[FINDING_NAME_MAX];

	str_clip(device, sizeof(device), model);
	line_make(device);
	fault = state_fault_of(state, FAULT_MODEL_FAILING, backend->target,
	    device);
	return fault != NULL && fault->open_ms != 0 &&
	    fault->state != FAULT_STATE_SUSPECTED;
}

const struct drover_model_row *
service_copy(const struct service *service,
    const struct service_backend *backend, size_t i)
{
	const struct drover_model_row *row;
	size_t at;

	if (!backend->partly_hung)
		return i < backend->count ?
		    service->resident[backend->first + i] : NULL;
	for (at = 0; at < backend->count; at++) {
		row = service->resident[backend->first + at];
		if (!service_replica_works(service, backend, row->name) &&
		    i-- == 0)
			return row;
	}
	return NULL;
}

static void
add_nodes(struct service *service, const struct serving *serving)
{
	const struct drover_node_row *row;
	const struct row_node *node;
	struct service_node *one;

	TABLE_IMAGE_EACH(row, serving->nodes) {
		node = state_node(serving->shared, row->name);
		one = &service->nodes[service->node_count++];
		one->row = row;
		one->drained = node != NULL && drain_takes(node);
		one->draining = node != NULL && node->drain == DRAIN_WAITING;
		one->in_service = !one->drained &&
		    row->state != DROVER_NODE_STATE_DOWN &&
		    row->state != DROVER_NODE_STATE_SUSPECT &&
		    row->state != DROVER_NODE_STATE_AWAY &&
		    row->state != DROVER_NODE_STATE_ASLEEP &&
		    row->state != DROVER_NODE_STATE_QUARANTINE;
	}
	qsort(service->nodes, service->node_count, sizeof(*service->nodes),
	    compare_nodes);
}

static void
check_group_members(const struct service *service,
    struct service_backend *backend)
{
	const char *members = backend->row->spread;
	const struct service_node *node;
	char name[GROUP_NAME_BYTES];

	while (members[0] != '\0' && group_next(&members, name)) {
		node = service_node(service, name);
		backend->healthy &= node != NULL && node->in_service;
		backend->drained |= node != NULL && node->drained;
	}
}

double
service_group_requests(const struct table_image *backends, const char *node)
{
	const struct drover_backend_row *row;
	double requests = 0;

	TABLE_IMAGE_EACH(row, backends)
		if (row->in_flight > 0 && group_has(row->spread, node))
			requests += row->in_flight;
	return requests;
}

bool
service_is_awaited(const struct table_image *queues, const char *node,
    const char *backend)
{
	const struct drover_queue_row *row;

	TABLE_IMAGE_EACH(row, queues)
		if (strcmp(row->wake_node, node) == 0 && (backend == NULL ||
		    strcmp(row->wake_backend, backend) == 0))
			return true;
	return false;
}

static void
add_backends(struct service *service)
{
	const struct replica_backend *indexed = service->replicas.backends;
	const struct drover_backend_row *row;
	struct service_backend *one;
	struct service_node *node;
	size_t slot;

	for (slot = 0; slot < service->replicas.backend_count; slot++) {
		row = indexed[slot].row;
		one = &service->backends[service->backend_count++];
		one->row = row;
		one->indexed = &indexed[slot];
		one->node = service_node(service, row->node);
		one->slots = row->slots_total >= 1 ?
		    (int64_t)row->slots_total : 1;
		one->healthy = row->state == DROVER_BACKEND_STATE_UP;
		check_group_members(service, one);
		target_of_backend(one->target, row->node, row->name);
	}
	qsort(service->backends, service->backend_count,
	    sizeof(*service->backends), compare_backends);
	for (slot = service->backend_count; slot-- > 0;) {
		one = &service->backends[slot];
		assert(one->row != NULL);
		service->by_position[one->indexed - indexed] = one;
		node = service_node(service, one->row->node);
		if (node == NULL)
			continue;
		one->next = node->backends;
		node->backends = one;
	}
}

/* Return true for an open fault that makes the backend's responses unusable. */
static bool
is_out_of_order(const struct row_fault *fault)
{
	return (fault->class == FAULT_BACKEND_CRASH ||
	    fault->class == FAULT_BACKEND_STUCK ||
	    fault->class == FAULT_BACKEND_BADOUTPUT) &&
	    fault->open_ms != 0 && fault->end_ms == 0;
}

static void
mark_unusable(struct service *service, const char *target)
{
	struct service_backend *backend = service_backend(service, target);

	if (backend != NULL)
		backend->healthy = backend->partly_hung = false;
}

static void
mark_hung(struct service *service, const char *target)
{
	struct service_backend *backend = service_backend(service, target);

	if (backend == NULL || !backend->healthy)
		return;
	backend->healthy = false;
	backend->partly_hung = service->routes != NULL &&
	    count_routes(service, backend, NULL, DROVER_HEALTH_OK) > 0;
}

static void
mark_hung_routes(struct service *service)
{
	const struct drover_route_row *route;
	char target[TARGET_BYTES];

	TABLE_IMAGE_EACH(route, service->routes) {
		if (route->health != DROVER_HEALTH_HUNG)
			continue;
		target_of_backend(target, route->node, route->backend);
		mark_hung(service, target);
	}
}

static void
apply_shared_state(struct service *service, const struct cluster_state *state)
{
	const struct row_fault *fault;
	const struct row_curb *curb;

	STATE_EACH(fault, state, FAULT) {
		if (!is_out_of_order(fault))
			continue;
		if (fault->class == FAULT_BACKEND_STUCK)
			mark_hung(service, fault->target);
		else
			mark_unusable(service, fault->target);
	}
	STATE_EACH(curb, state, CURB)
		if (curb->quarantined != 0)
			mark_unusable(service, curb->target);
}

static void
add_resident(struct service *service)
{
	struct service_backend *backend;
	size_t i, count = 0;

	for (i = 0; i < service->backend_count; i++) {
		backend = &service->backends[i];
		assert(backend->indexed != NULL);
		backend->first = count;
		REPLICA_EACH_ON_BACKEND(replica, backend->indexed)
			if (replica->row->state != DROVER_MODEL_STATE_STORED &&
			    replica->row->state != DROVER_MODEL_STATE_LOADING)
				service->resident[count++] = replica->row;
		backend->count = count - backend->first;
	}
}

static int64_t
slots_in_service(const struct service_backend *backend)
{
	return backend->node == NULL || backend->node->in_service ?
	    backend->slots : 0;
}

int64_t
service_ready_slots(const struct service_backend *backend)
{
	return backend->healthy ? slots_in_service(backend) : 0;
}

/* The capacity of a drained backend is not expected. */
static bool
is_desired(const struct service_backend *backend)
{
	return !backend->drained &&
	    (backend->node == NULL || !backend->node->drained);
}

/* The state of a replica becomes unknown when its backend or node fails. */
static bool
is_lost(const struct service_backend *backend,
    const struct drover_model_row *replica)
{
	return replica->state == DROVER_MODEL_STATE_UNKNOWN &&
	    backend->row->state != DROVER_BACKEND_STATE_UP &&
	    !backend_state_sleeps(backend->row->state) && is_desired(backend) &&
	    (backend->node == NULL ||
	    backend->node->row->state != DROVER_NODE_STATE_AWAY);
}

/* Sum the slots of one model.  The name is NULL if no replica is loaded. */
static struct service_total
sum_slots(const struct service *service, const struct replica_list *model)
{
	struct service_total total = { .model = NULL };
	const struct service_backend *backend;

	REPLICA_EACH_FROM(replica, model->first) {
		backend = service_backend_of(service, replica);
		if (backend == NULL)
			continue;
		total.lost += is_lost(backend, replica->row);
		if (replica->row->state != DROVER_MODEL_STATE_LOADED)
			continue;
		total.model = replica->row->name;
		if (is_desired(backend)) {
			total.desired += backend->slots;
			total.replicas++;
		}
		if (service_replica_works(service, backend, total.model))
			total.ready += slots_in_service(backend);
	}
	return total;
}

static void
add_totals(struct service *service)
{
	struct service_total total;
	size_t i;

	for (i = 0; i < service->replicas.model_count; i++) {
		total = sum_slots(service, &service->replicas.models[i]);
		if (total.model != NULL)
			service->totals[service->total_count++] = total;
	}
	qsort(service->totals, service->total_count, sizeof(total),
	    compare_totals);
}

static const void *
get_image_row(const void *element)
{
	return ((const struct table_image_row *)element)->row;
}

int
service_index_rows(struct replica_index *index, const struct table_image *nodes,
    const struct table_image *backends, const struct table_image *models)
{
	const size_t bytes = sizeof(struct table_image_row);

	return replica_index_build(index, &(struct replica_source){
	    .nodes = { nodes->rows, nodes->slots, bytes },
	    .backends = { backends->rows, backends->slots, bytes },
	    .models = { models->rows, models->slots, bytes },
	    .get_row = get_image_row });
}

static int
build_derived(struct service *service, const struct serving *serving)
{
	const struct replica_index *index = &service->replicas;

	free_derived(service);
	service->nodes = calloc(serving->nodes->slots + 1,
	    sizeof(*service->nodes));
	service->backends = calloc(index->backend_count + 1,
	    sizeof(*service->backends));
	service->by_position = calloc(index->backend_count + 1,
	    sizeof(*service->by_position));
	service->resident = calloc(index->entry_count + 1,
	    sizeof(*service->resident));
	service->totals = calloc(index->model_count + 1,
	    sizeof(*service->totals));
	if (service->nodes == NULL || service->backends == NULL ||
	    service->by_position == NULL || service->resident == NULL ||
	    service->totals == NULL) {
		service_free(service);
		return -ENOMEM;
	}
	add_nodes(service, serving);
	add_backends(service);
	service->routes = serving->routes;
	if (service->routes != NULL)
		mark_hung_routes(service);
	apply_shared_state(service, serving->shared);
	add_resident(service);
	add_totals(service);
	service->meta = *state_meta(serving->shared);
	service->made = true;
	return 0;
}

int
service_make(struct service *service, const struct serving *serving)
{
	int error;

	service_free(service);
	error = service_index_rows(&service->replicas, serving->nodes,
	    serving->backends, serving->models);
	return error != 0 ? error : build_derived(service, serving);
}

void
service_update(struct service *service, const struct serving *serving)
{
	const struct state_meta *meta = state_meta(serving->shared);

	if (!service->made) {
		(void)service_make(service, serving);
		return;
	}
	/* Compare the checksum too, as simulations reuse log indexes. */
	if (service->meta.applied_index != meta->applied_index ||
	    memcmp(service->meta.sum, meta->sum, sizeof(meta->sum)) != 0)
		(void)build_derived(service, serving);
}

static bool
has_loaded(const struct service *service,
    const struct service_backend *backend, const char *model)
{
	const struct drover_model_row *row;
	size_t i;

	for (i = 0; i < backend->count; i++) {
		row = service->resident[backend->first + i];
		if (row->state == DROVER_MODEL_STATE_LOADED &&
		    model_name_same(row->name, model))
			return true;
	}
	return false;
}

struct service_total
service_total(const struct service *service, const char *model)
{
	const struct service_total key = { .model = model }, *total;

	total = service->total_count == 0 ? NULL : bsearch(&key,
	    service->totals, service->total_count, sizeof(key),
	    compare_totals);
	return total == NULL ? key : *total;
}

struct service_slots
service_slots(const struct service *service,
    const struct service_backend *target, const char *model)
{
	struct service_total total = service_total(service, model);
	bool loaded = has_loaded(service, target, model);
	struct service_slots slots = { .target = service_ready_slots(target),
		.ready = total.ready, .desired = total.desired };

	/* Count the target even if it does not have the model loaded now. */
	if (!loaded)
		slots.ready += slots.target;
	if (!loaded || !is_desired(target))
		slots.desired += target->slots;
	return slots;
}

/* A failed backend reports no slots, so assume that it had the mean. */
int64_t
service_lost_slots(const struct service *service,
    const struct service_backend *target, const char *model)
{
	struct service_total total = service_total(service, model);
	const struct drover_model_row *row;

	if (total.replicas == 0)
		return 0;
	for (size_t i = 0; i < target->count; i++) {
		row = service->resident[target->first + i];
		if (is_lost(target, row) && model_name_same(row->name, model))
			total.lost--;
	}
	return total.lost * total.desired / total.replicas;
}

bool
wanted_name(const char *model, char name[ENTRY_MODEL_MAX + 1])
{
	size_t length = model_name_core(&model), i;

	if (length > ENTRY_MODEL_MAX)
		return false;
	for (i = 0; i < length; i++)
		name[i] = (char)tolower((unsigned char)model[i]);
	name[length] = '\0';
	return true;
}

const struct row_placement *
wanted_find(const struct cluster_state *shared, const char *model)
{
	char name[ENTRY_MODEL_MAX + 1];

	return state_count(shared, ROW_TABLE_PLACEMENT) > 0 &&
	    wanted_name(model, name) ? state_placement(shared, name) : NULL;
}
