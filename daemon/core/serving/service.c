#include "core/serving/service.h"

#include <assert.h>
#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include <drover/rows.h>

#include "config/backend_kind.h"
#include "detect/fault.h"
#include "replica/model_name.h"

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

static bool
is_resident(const struct drover_model_row *replica)
{
	return replica->state != DROVER_MODEL_STATE_STORED &&
	    replica->state != DROVER_MODEL_STATE_LOADING;
}

const struct drover_model_row *
service_copy(const struct service *service,
    const struct service_backend *backend, size_t i)
{
	if (!(verdict_of_backend(backend->indexed) & VERDICT_HANGS) ||
	    !verdict_allows(verdict_of_server(backend->indexed) &
	    ~VERDICT_OF_NODE, FOR_WEIGHT))
		return i < backend->count ?
		    service->resident[backend->first + i] : NULL;
	REPLICA_EACH_ON_BACKEND(replica, backend->indexed)
		if (is_resident(replica->row) &&
		    (verdict_of(replica) & VERDICT_HUNG) && i-- == 0)
			return replica->row;
	return NULL;
}

static void
add_nodes(struct service *service, const struct table_image *nodes,
    const struct verdict_source *source)
{
	const struct drover_node_row *row;
	struct service_node *one;

	TABLE_IMAGE_EACH(row, nodes) {
		one = &service->nodes[service->node_count++];
		one->row = row;
		one->verdict = verdict_of_node(row, source);
		one->drained = (one->verdict & VERDICT_DRAINED) != 0;
		one->in_service = verdict_allows(one->verdict, FOR_WEIGHT);
	}
	qsort(service->nodes, service->node_count, sizeof(*service->nodes),
	    compare_nodes);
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

static unsigned int
get_drain(const void *state, const char *name)
{
	const struct row_node *node = state_node(state, name);

	return node == NULL ? DRAIN_NONE : (unsigned int)node->drain;
}

static void
apply_shared_state(struct service *service, const struct cluster_state *state)
{
	const struct service_backend *backend;
	const struct fault_kind *kind;
	const struct row_fault *fault;
	const struct row_curb *curb;

	STATE_EACH(fault, state, FAULT) {
		backend = service_backend(service, fault->target);
		kind = fault_kind_find((unsigned int)fault->class);
		if (fault->end_ms == 0 && backend != NULL && kind != NULL)
			verdict_add_fault(&service->replicas, backend->indexed,
			    kind->name, (enum drover_fault_state)fault->state,
			    fault->device);
	}
	STATE_EACH(curb, state, CURB)
		if (curb->quarantined != 0 &&
		    (backend = service_backend(service, curb->target)) != NULL)
			verdict_add_quarantine(&service->replicas,
			    backend->indexed);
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
			if (is_resident(replica->row))
				service->resident[count++] = replica->row;
		backend->count = count - backend->first;
	}
}

int64_t
service_ready_slots(const struct service_backend *backend)
{
	return verdict_allows(verdict_of_backend(backend->indexed),
	    FOR_WEIGHT) ? backend->slots : 0;
}

/* The capacity of a drained backend is not expected. */
static bool
is_desired(const struct service_backend *backend)
{
	return !(verdict_of_server(backend->indexed) &
	    (VERDICT_DRAINED | VERDICT_PART_DRAINED));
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
		if (!replica_may_be_loaded(replica))
			continue;
		total.model = replica->row->name;
		if (is_desired(backend)) {
			total.desired += backend->slots;
			total.replicas++;
		}
		if (verdict_allows(verdict_of(replica), FOR_WEIGHT))
			total.ready += backend->slots;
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

static struct replica_table
describe_image(const struct table_image *image)
{
	return image == NULL ? (struct replica_table){ .count = 0 } :
	    (struct replica_table){ image->rows, image->slots,
	    sizeof(*image->rows) };
}

static struct verdict_source
get_source(const struct serving *rows)
{
	return (struct verdict_source){ .routes = describe_image(rows->routes),
		.offloads = describe_image(rows->offloads),
		.faults = describe_image(rows->faults),
		.get_row = get_image_row, .format_target = target_in_segment };
}

double
service_count_awaited(const struct replica_backend *backend,
    const struct table_image *routes, const char *model, bool skips_hung)
{
	return verdict_count_awaited(backend, &(struct verdict_source){
	    .routes = describe_image(routes), .get_row = get_image_row },
	    model, skips_hung);
}

static int
build_index(struct replica_index *index, const struct serving *rows)
{
	return replica_index_build(index, &(struct replica_source){
	    .nodes = describe_image(rows->nodes),
	    .backends = describe_image(rows->backends),
	    .models = describe_image(rows->models),
	    .fingerprints = describe_image(rows->fingerprints),
	    .get_row = get_image_row });
}

int
service_index_rows(struct replica_index *index, const struct serving *rows)
{
	const struct verdict_source source = get_source(rows);
	int error = build_index(index, rows);

	verdict_judge(index, &source);
	return error;
}

static int
build_derived(struct service *service, const struct serving *serving)
{
	const struct replica_index *index = &service->replicas;
	struct verdict_source source = get_source(serving);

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
	source.get_drain = get_drain;
	source.state = serving->shared;
	verdict_judge(&service->replicas, &source);
	add_nodes(service, serving->nodes, &source);
	add_backends(service);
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
	error = build_index(&service->replicas, serving);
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

const struct row_placement *
wanted_find(const struct cluster_state *shared, const char *model)
{
	char name[ENTRY_MODEL_MAX + 1];

	return state_count(shared, ROW_TABLE_PLACEMENT) > 0 &&
	    model_name_canonicalize(name, model) ?
	    state_placement(shared, name) : NULL;
}
