/* Builds the dispatcher's input from the core's tables. */
#include <netinet/in.h>

#include <errno.h>
#include <math.h>
#include <stdbool.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "config/backend_kind.h"
#include "http/http_proxy.h"
#include "http/http_url.h"
#include "lib/clock.h"
#include "lib/hash.h"
#include "lib/str.h"
#include "lib/util.h"
#include "net/listener_address.h"
#include "net/resolve.h"
#include "process/port_user.h"
#include "replica/model_name.h"
#include "router/catalog/catalog.h"
#include "router/engine/dispatch.h"
#include "router/engine/revival.h"
#include "router/routing_table.h"
#include "router/upstream/remote_clusters.h"
#include "translate/profile.h"

/* The default for a backend that does not report its slots. */
#define SLOTS_DEFAULT	4
/* A hosted API does not slow down with load, so there is no limit to learn. */
#define SLOTS_HOSTED	1024
#define CANARY_MS	120000	/* how long a failed canary counts */
/* The confidence, in percent, of a hang in which the server was seen idle. */
#define CONFIDENCE_IDLE	95

/*
 * Resolves the addresses of a local backend.
 *
 * An unresponsive name server blocks the main thread.  If that happened for
 * every backend at every poll, the parent would consider the router hung.
 * Results are therefore cached, names of backends that the core cannot reach
 * are not resolved, and lookups pause after a slow one.  After the pause, the
 * remaining names get their turn before any is looked up again.
 */

/* How long a resolved address is cached. */
#define RESOLVED_MS	10000
#define NAMES_SLOW_MS	1000
#define NAMES_PAUSE_MS	60000

/* Returns false and leaves *upstream unchanged on failure. */
static bool
resolve_url(struct upstream *upstream, bool may_block)
{
	const struct http_url *url = http_proxy_first_hop(&upstream->url);
	struct resolved found;

	if ((may_block ? resolve_host(&found, url->host, url->port) :
	    resolve_literal(&found, url->host, url->port)) != 0)
		return false;
	memset(upstream->addresses, 0, sizeof(upstream->addresses));
	upstream->address_count = (unsigned int)MIN(found.count,
	    HOP_ADDRESSES_MAX);
	memcpy(upstream->addresses, found.addresses,
	    upstream->address_count * sizeof(found.addresses[0]));
	return true;
}

/*
 * Fill in upstream->addresses.  "reached" says whether the core can reach the
 * backend.
 */
static void
resolve_upstream(struct table *table, struct upstream *upstream, bool reached)
{
	struct dispatch *dispatch = &table->router->dispatch;
	int64_t now_ms = clock_ms(CLOCK_MONOTONIC), took_ms;
	struct upstream cached;

	if (resolve_url(upstream, false))
		return;
	if (dispatch_upstream(
		dispatch, upstream->node, upstream->backend, &cached) &&
	    strcmp(cached.url.authority, upstream->url.authority) == 0) {
		memcpy(upstream->addresses, cached.addresses,
		    sizeof(upstream->addresses));
		upstream->address_count = cached.address_count;
		upstream->resolved_ms = cached.resolved_ms;
	}
	/* A backend may come back with a different address. */
	if (!reached)
		upstream->resolved_ms = -RESOLVED_MS;
	if (!reached || now_ms < table->names_ms ||
	    (table->round_ms != 0 &&
	    upstream->resolved_ms >= table->round_ms) ||
	    (upstream->address_count > 0 &&
	    now_ms < upstream->resolved_ms + RESOLVED_MS))
		return;
	(void)resolve_url(upstream, true);
	upstream->resolved_ms = clock_ms(CLOCK_MONOTONIC);
	took_ms = upstream->resolved_ms - now_ms;
	if (took_ms <= NAMES_SLOW_MS)
		return;
	table->names_ms = upstream->resolved_ms + NAMES_PAUSE_MS;
	if (table->round_ms == 0)
		table->round_ms = now_ms;
}

/* Check whether the backend responds to the core. */
static bool
is_reached(const struct drover_backend_row *backend)
{
	return backend->state == DROVER_BACKEND_STATE_UP ||
	    backend->state == DROVER_BACKEND_STATE_LOADING;
}

static const struct server_profile *
find_profile(const struct drover_backend_row *backend)
{
	struct http_url url;

	if (!backend->hosted)
		return profile_of_kind(backend_kind_exact(backend->kind,
		    backend->version));
	return profile_of_host(http_url_parse(&url, backend->url) == 0 ?
	    url.host : "");
}

/*
 * Fill in a backend's next hop. A backend on another node is reached through
 * that node's router, and one without droverd through its watcher's router.
 */
static void
make_upstream(struct table *table, struct upstream *upstream,
    const struct drover_backend_row *backend, const struct core_image *image)
{
	const struct drover_node_row *node = core_image_node(image,
	    backend->node);
	struct router *router = table->router;
	const struct config *config = router->config;
	size_t i;

	memset(upstream, 0, sizeof(*upstream));
	str_set(upstream->node, sizeof(upstream->node), backend->node);
	str_set(upstream->backend, sizeof(upstream->backend), backend->name);
	upstream->is_local = strcmp(backend->node, router->node) == 0;
	if (node != NULL && node->agentless) {
		str_set(upstream->watcher, sizeof(upstream->watcher),
		    node->router);
		upstream->is_local = strcmp(node->router, router->node) == 0;
		node = core_image_node(image, node->router);
	}
	upstream->hosted = backend->hosted;
	upstream->kind = catalog_kind(backend->kind);
	upstream->server = (enum drover_backend_kind)backend->kind;
	upstream->profile = find_profile(backend);
	upstream->is_marked = upstream->is_local && backend->marked;
	if (upstream->is_local && backend->discovered)
		upstream->user_code = 1 + port_user_read(
		    router->options.runtime_directory, backend->name);
	if (upstream->is_local &&
	    http_url_parse(&upstream->url, backend->url) == 0) {
		for (i = 0; i < config->backend_count; i++)
			if (strcmp(config->backends[i].name,
			    backend->name) == 0)
				str_set(upstream->url.ca,
				    sizeof(upstream->url.ca),
				    config->backends[i].ca);
		if (backend->hosted)
			upstream->url.proxy = http_proxy_for(&upstream->url);
		resolve_upstream(table, upstream, is_reached(backend));
	} else if (!upstream->is_local && node != NULL && listener_address(
	    node->router, &upstream->addresses[0]) == 0) {
		upstream->address_count = 1;
		str_set(upstream->url.authority,
		    sizeof(upstream->url.authority), node->router);
	}
}

/*
 * Return when the backend last processed tokens, even without responding.  The
 * rates are averages, so the result can be 10 s late, which extends a timeout.
 */
static int64_t
progress_ms(const struct router *router, const struct drover_backend_row *row)
{
	struct upstream previous;

	if (row->tokens > 0 || row->prompt_tokens > 0)
		return dispatch_now_ms();
	return dispatch_upstream((struct dispatch *)&router->dispatch,
	    row->node, row->name, &previous) ? previous.progress_ms : 0;
}

static int64_t
monotonic_ms(int64_t unix_ns)
{
	if (unix_ns == 0)
		return INT64_MIN;
	return clock_ms(CLOCK_MONOTONIC) -
	    (clock_ns(CLOCK_REALTIME) - unix_ns) / NS_PER_MS;
}

/* Return the slots, reduced to what a plan allows, or 0 if unknown. */
static unsigned int
slots_of(const struct drover_backend_row *row)
{
	double slots = row->slots_total > 0 ? row->slots_total : 0;

	if (slots == 0 && row->hosted)
		return SLOTS_HOSTED;
	if (!(row->allowed < 100))
		return (unsigned int)slots;
	slots = (slots > 0 ? slots : SLOTS_DEFAULT) * row->allowed / 100;
	return slots < 1 ? 1 : (unsigned int)slots;
}

/* Check for a recent canary failure. Real traffic supersedes an older one. */
static bool
failed_canary(const struct drover_backend_row *backend)
{
	return (backend->canary == DROVER_CANARY_FAILED ||
	    backend->canary == DROVER_CANARY_WRONG) &&
	    clock_ns(CLOCK_REALTIME) - backend->canary_ended <
	    CANARY_MS * NS_PER_MS;
}

static void
make_backend(struct schedule_backend *built,
    const struct replica_backend *backend, const struct upstream *upstream)
{
	const struct drover_backend_row *row = backend->row;
	const struct drover_node_row *node = backend->node;
	/* This router knows better than the cluster that its node is up. */
	uint32_t verdict = verdict_of_server(backend) &
	    ~(upstream->is_local ? VERDICT_OF_NODE : 0);

	memset(built, 0, sizeof(*built));
	str_set(built->node, sizeof(built->node), row->node);
	str_set(built->name, sizeof(built->name), row->name);
	built->kind = upstream->kind;
	built->is_local = upstream->is_local;
	if (backend_state_sleeps(row->state))
		built->sleep = row->state == DROVER_BACKEND_STATE_WAKING ?
		    SCHEDULE_WAKING : SCHEDULE_STOPPED;
	built->in_service = built->sleep != SCHEDULE_AWAKE ?
	    !row->quarantined : upstream->address_count > 0 &&
	    verdict_allows(verdict, FOR_ROUTING);
	if (row->restarting && !built->in_service) {
		built->sleep = SCHEDULE_RESTARTING;
		built->in_service = true;
	}
	built->starting = row->state == DROVER_BACKEND_STATE_LOADING;
	built->hosted = row->hosted;
	built->suspended = row->suspended;
	built->repairing = row->repairing;
	built->repairable = row->repairable;
	built->slots = slots_of(row);
	/* A build from source reports 0.0.0. */
	built->loads_in_order = built->kind == SCHEDULE_OLLAMA &&
	    strverscmp(row->version, "0.0.0") > 0 &&
	    strverscmp(row->version, "0.11.5") < 0;
	built->evicts_busy = backend_traits(row->kind)->starts_models;
	if (is_reached(row) && row->slots_busy > 0 &&
	    row->requests_deferred >= 0) {
		built->running = (unsigned int)fmin(row->slots_busy, INT32_MAX);
		built->waiting = (unsigned int)fmin(row->requests_deferred,
		    INT32_MAX);
	}
	built->memory_free = node == NULL ? NAN : node->memory_available;
	built->canary_ms = row->canary == DROVER_CANARY_GOOD ?
	    monotonic_ms(row->canary_ended) : INT64_MIN;
	built->doubtful = failed_canary(row);
	built->doubt_ms = monotonic_ms(row->canary_ended);
	if (node == NULL)
		return;
	str_set(built->zone, sizeof(built->zone), node->zone);
	if (node->state == DROVER_NODE_STATE_ASLEEP)
		built->sleep = SCHEDULE_SUSPENDED;
}

/* Keep a server in service that has returned before the core has noticed. */
static void
apply_revival(struct schedule_backend *built, struct upstream *upstream,
    const struct drover_backend_row *row, struct dispatch *dispatch)
{
	if ((row->state == DROVER_BACKEND_STATE_DOWN || built->starting) &&
	    !row->quarantined && row->spread[0] == '\0' &&
	    built->sleep == SCHEDULE_AWAKE)
		built->in_service |= revival_watch(dispatch, upstream);
}

enum schedule_hang
routing_hang(const struct drover_fault_row *fault,
    const struct drover_backend_row *backend)
{
	return fault->confidence >= CONFIDENCE_IDLE &&
	    backend->state == DROVER_BACKEND_STATE_SILENT &&
	    backend->silent_time > 0 ? SCHEDULE_HANGS : SCHEDULE_HANGS_PARTLY;
}

/*
 * The routes show which models are hung, and reflect a repair sooner than the
 * fault does, so only a hang of the whole server makes it unhealthy.
 */
static void
apply_verdict(struct schedule_backend *built,
    const struct replica_backend *backend)
{
	uint32_t verdict = verdict_of_backend(backend);

	built->draining = verdict & (VERDICT_DRAINED | VERDICT_PART_DRAINED);
	built->in_service &= !(verdict & VERDICT_PART_DOWN);
	built->silent = verdict & VERDICT_SILENT;
	built->unhealthy = verdict & (VERDICT_SILENT | VERDICT_GARBLED);
	if (verdict_of_server(backend) & VERDICT_STUCK) {
		built->unhealthy = true;
		built->hang = routing_hang(backend->hang, backend->row);
	}
}

/* Apply what the router on the model's own node reports about it. */
static void
add_route(struct schedule_model *built, const struct drover_route_row *route)
{
	built->limit = route->limit > 0 ? (unsigned int)route->limit : 0;
	built->in_flight = route->in_flight > 0 ?
	    (unsigned int)route->in_flight : 0;
	built->limited_by = (enum drover_limit)route->limited_by;
	if (route->slots >= 1)
		built->slots = (unsigned int)fmin(route->slots, LIMIT_MAX);
	built->open = route->breaker == DROVER_BREAKER_OPEN;
	built->half_open = route->breaker == DROVER_BREAKER_HALF_OPEN;
	if (strcmp(route->tuned_affinity, "none") == 0)
		built->draws = SCHEDULE_DRAWS_NONE;
	else if (strcmp(route->tuned_affinity, "chats") == 0)
		built->draws = SCHEDULE_DRAWS_CHATS;
}

static void
add_weights(const struct table *table, struct schedule_model *built,
    const struct replica_index *index, const struct replica_entry *replica)
{
	const struct drover_embedding_row *record = replica->embedding;
	const struct drover_backend_row *backend = replica->backend->row;
	struct weights_choice choice;

	built->identity = weights_of(replica);
	built->identity.server = (uint32_t)hash_mix(hash_string(HASH_START +
	    backend->kind, backend->version)) | 1;
	if (table->lacks_records)
		built->record = SCHEDULE_UNREAD;
	/* Choose only once for each name, at its last replica. */
	if (record == NULL || (replica->next_of_model != NULL &&
	    replica->next_of_model->backend != NULL))
		return;
	choice = weights_choose(index, replica_index_model(index,
	    record->model), record->identity, record->holders, false);
	built->recorded = choice.identity;
	built->record = choice.is_contested ? SCHEDULE_RECORDED :
	    SCHEDULE_UNCONTESTED;
}

static void
add_properties(struct schedule_model *built, const struct drover_model_row *row,
    const struct drover_backend_row *backend)
{
	built->id_part = row->id_part;
	built->cloud = row->cloud;
	built->models_max = backend_traits(backend->kind)->starts_models &&
	    backend->models_stored > 1;
	built->is_off_gpu = row->memory_gpu > 0 &&
	    row->memory_gpu < row->memory;
	if (row->context_limit > 0 && row->context_limit < INT32_MAX)
		built->context_limit = (uint32_t)row->context_limit;
	else
		built->context_limit = built->context;
	built->context_shared = backend->context_shared ? built->context_limit :
	    0;
#define CAPABILITY(NAME, name, bit)					\
	built->supports |= row->name == DROVER_SUPPORT_YES ? (bit) : 0;	\
	built->unsupported |= row->name == DROVER_SUPPORT_NO ? (bit) : 0;
	MODEL_CAPABILITIES(CAPABILITY)
#undef CAPABILITY
}

static void
make_model(const struct table *table, struct schedule_model *built,
    const struct core_image *image, const struct drover_model_row *row,
    bool here)
{
	const struct drover_route_row *route = core_image_route(image, row);

	memset(built, 0, sizeof(*built));
	str_set(built->name, sizeof(built->name), row->name);
	built->size = row->memory > 0 ? row->memory : row->size;
	built->context = row->context > 0 ? (unsigned int)row->context : 0;
	if (route != NULL)
		add_route(built, route);
	/* This router counts its own requests for local backends. */
	if (here)
		built->in_flight = old_processes_in_flight(&table->old_routers,
		    row->backend, row->name);
}

static size_t
make_models(const struct table *table, struct schedule_model *built,
    const struct core_image *image, const struct upstream *upstreams)
{
	const struct drover_backend_row *backends =
	    table_rows_at(&image->backends, 0), *backend;
	const struct replica_entry *replica;
	const struct drover_model_row *row;
	size_t i, count = 0;

	for (i = 0; i < image->replicas.entry_count; i++) {
		replica = &image->replicas.entries[i];
		if (replica->backend == NULL)
			continue;
		row = replica->row;
		backend = replica->backend->row;
		make_model(table, &built[count], image, row,
		    upstreams[backend - backends].is_local);
		add_properties(&built[count], row, backend);
		built[count].loaded = replica_may_be_loaded(replica);
		add_weights(table, &built[count], &image->replicas, replica);
		built[count].hung = verdict_of(replica) & VERDICT_HUNG;
		built[count].damaged = verdict_of(replica) & VERDICT_DAMAGED;
		built[count++].backend = (uint32_t)(backend - backends);
	}
	return count;
}

/* Apply the concurrency limits that tuning has found for the routes. */
static void
apply_tuned_limits(struct dispatch_table *built, const struct core_image *image)
{
	const struct drover_backend_row *rows =
	    table_rows_at(&image->backends, 0), *row;
	const struct drover_route_row *route;
	size_t i;

	for (i = 0; (route = table_rows_at(&image->routes, i)) != NULL; i++) {
		row = route->tuned_limit >= 1 ? core_image_backend(image,
		    route->node, route->backend) : NULL;
		if (row != NULL &&
		    route->tuned_limit < built->backends[row - rows].slots)
			built->backends[row - rows].slots =
			    (unsigned int)route->tuned_limit;
	}
}

/* Check for a fault whose plan is unloading an idle replica. */
static bool
is_leaving(const struct drover_fault_row *fault)
{
	return (fault->state == DROVER_FAULT_STATE_HEALING ||
	    fault->state == DROVER_FAULT_STATE_VERIFYING) &&
	    strcmp(fault->class, "placement.idle") == 0;
}

static bool
is_open(const struct drover_fault_row *fault, const char *class)
{
	return fault->ended == 0 && strcmp(fault->class, class) == 0;
}

/*
 * Mark the replicas that a plan is unloading, which a request would reload.
 * Only its fault shows that a replica without any GPU memory should have some.
 */
static void
mark_replicas(struct dispatch_table *built, const struct core_image *image)
{
	const struct drover_backend_row *rows =
	    table_rows_at(&image->backends, 0), *row;
	const struct drover_fault_row *fault;
	struct schedule_model *model;
	size_t i, j;

	for (i = 0; (fault = table_rows_at(&image->faults, i)) != NULL; i++) {
		bool is_off_gpu = is_open(fault, "model.offgpu");

		row = is_leaving(fault) || is_off_gpu ?
		    routing_fault_backend(image, fault) : NULL;
		for (j = 0; row != NULL && j < built->model_count; j++) {
			model = &built->models[j];
			if (&rows[model->backend] != row ||
			    !model_name_denotes(fault->device, model->name))
				continue;
			model->is_off_gpu |= is_off_gpu;
			model->leaving |= is_leaving(fault);
			model->loaded &= !model->leaving;
		}
	}
}

static void
make_node(struct router_node *built, const struct drover_node_row *row)
{
	str_set(built->name, sizeof(built->name), row->name);
	built->number = row->joined;
	/* An empty key would mean that the node has no pinned key. */
	if (str_copy(built->key, sizeof(built->key), row->key) != 0)
		str_set(built->key, sizeof(built->key), "invalid");
	str_set(built->router, sizeof(built->router), row->router);
	built->up = row->state == DROVER_NODE_STATE_UP;
	built->down = row->state == DROVER_NODE_STATE_DOWN ||
	    row->state == DROVER_NODE_STATE_AWAY;
	built->plain = row->role == DROVER_MEMBER_KIND_PLAIN;
}

static void
make_cluster(struct table *table, struct dispatch_table *built,
    const struct remote_cluster *cluster)
{
	struct router *router = table->router;
	struct upstream *upstream = &built->upstreams[built->backend_count];
	struct schedule_backend *backend = &built->backends[
	    built->backend_count++];
	bool silent = cluster->state == DROVER_BACKEND_STATE_SILENT;

	memcpy(upstream->node, router->node, sizeof(upstream->node));
	memcpy(upstream->backend, cluster->name, sizeof(upstream->backend));
	upstream->url = cluster->address;
	upstream->is_local = upstream->in_remote_cluster = true;
	upstream->kind = SCHEDULE_ANY;
	resolve_upstream(table, upstream, true);
	memcpy(backend->node, upstream->node, sizeof(backend->node));
	memcpy(backend->name, upstream->backend, sizeof(backend->name));
	backend->kind = upstream->kind;
	backend->in_remote_cluster = true;
	backend->in_service = cluster->limit > 0 && (silent ||
	    cluster->state == DROVER_BACKEND_STATE_UP);
	backend->silent = backend->unhealthy = silent;
	backend->hang = silent ? SCHEDULE_HANGS : SCHEDULE_HANGS_NOT;
	backend->slots = cluster->limit;
	backend->memory_free = NAN;
	backend->canary_ms = INT64_MIN;
}

/* Append the remote clusters as local backends. */
static void
make_clusters(struct table *table, struct dispatch_table *built,
    const struct clusters_view *view)
{
	struct schedule_model *model;
	size_t i, n, next = 0;

	for (i = 0; i < view->count; i++) {
		for (n = 0; n < view->clusters[i].model_count; n++) {
			model = &built->models[built->model_count++];
			model_name_shorten(model->name, view->models[next++]);
			model->backend = (uint32_t)built->backend_count;
			model->size = NAN;
			model->identity.origin =
			    weights_hash(view->clusters[i].name);
			model->in_flight =
			    old_processes_in_flight(&table->old_routers,
			    view->clusters[i].name, model->name);
		}
		make_cluster(table, built, &view->clusters[i]);
	}
}

static int
make_rows(struct table *table, const struct core_image *image,
    const struct clusters_view *view, struct dispatch_table *built)
{
	const struct replica_backend *backend = image->replicas.backends;
	const struct drover_backend_row *row;
	const struct drover_node_row *node;
	struct upstream *upstream;
	size_t i;

	*built = (struct dispatch_table){
		.upstreams = calloc(image->backends.count + view->count + 1,
		    sizeof(*built->upstreams)),
		.nodes = calloc(image->nodes.count + 1, sizeof(*built->nodes)),
		.backends = calloc(image->backends.count + view->count + 1,
		    sizeof(*built->backends)),
		.backend_count = image->backends.count,
		.node_count = image->nodes.count,
		.models = calloc(image->models.count + view->model_count + 1,
		    sizeof(*built->models)),
	};
	if (built->upstreams == NULL || built->nodes == NULL ||
	    built->backends == NULL || built->models == NULL)
		return -ENOMEM;
	for (i = 0; i < image->replicas.backend_count; i++, backend++) {
		row = backend->row;
		node = backend->node;
		upstream = &built->upstreams[i];
		make_upstream(table, upstream, row, image);
		upstream->progress_ms = progress_ms(table->router, row);
		make_backend(&built->backends[i], backend, upstream);
		apply_verdict(&built->backends[i], backend);
		built->backends[i].outlook = routing_outlook(
		    &built->backends[i], row, node);
		apply_revival(&built->backends[i], upstream, row,
		    &table->router->dispatch);
	}
	routing_mark_incurable(built->backends, image);
	for (i = 0; (node = table_rows_at(&image->nodes, i)) != NULL; i++)
		make_node(&built->nodes[i], node);
	built->model_count = make_models(table, built->models, image,
	    built->upstreams);
	mark_replicas(built, image);
	apply_tuned_limits(built, image);
	make_clusters(table, built, view);
	return 0;
}

int
routing_build(struct table *table, struct core_image *image,
    struct dispatch_table *built)
{
	int64_t began_ms = clock_ms(CLOCK_MONOTONIC);
	struct clusters_view view;
	int error = clusters_view(table->router->clusters, &view);

	*built = (struct dispatch_table){ 0 };
	/* The router's own probes of its peers may have changed the rows. */
	core_image_judge(image);
	if (error == 0)
		error = make_rows(table, image, &view, built);
	/* Without a pause, every name has had its turn. */
	if (began_ms >= table->names_ms)
		table->round_ms = 0;
	free(view.models);
	return error;
}
