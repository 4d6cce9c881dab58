/* The figures of a single replica, which are spread over several tables. */
#include <math.h>
#include <stdlib.h>
#include <string.h>

#include "config/backend_kind.h"
#include "data/serving.h"
#include "data/ui_data.h"
#include "lib/util.h"
#include "replica/name.h"
#include "text.h"
#include "text/request_quota.h"
#include "text/request_routine.h"
#include "text/request_time.h"

/* A node's rows in the request table.  The second of each pair is of errors. */
struct node_listing {
	size_t	active, ended[2];
	int64_t	oldest_ns[2];
};

uint64_t
serving_key(const char *model, const char *node, const char *backend)
{
	return text_hash(text_hash(name_hash_model(model), backend), node);
}

double
route_known_slots(const struct drover_route_row *route)
{
	if (route->slots > 0)
		return route->slots;
	return route->limited_by == DROVER_LIMIT_SLOTS ? route->limit : NAN;
}

double
route_busy(const struct drover_route_row *route)
{
	return route->in_flight - fmax(route->deferred, 0);
}

static uint64_t
hash_backend(const char *node, const char *backend)
{
	return text_hash(data_node_hash(node), backend);
}

/* The first tokens of a direct response are logged late, if at all. */
static void
note_bypass(struct ui_serving *serving, const struct ui_data *data,
    const struct drover_bypass_row *row)
{
	const struct drover_backend_row *backend = data_backend(data, row->node,
	    row->backend);
	unsigned int unseen = bypass_get_unseen(row);

	if (backend != NULL && backend->in_flight > 0 && isnan(backend->tokens))
		unseen |= UNSEEN_TOKENS;
	lookup_put(&serving->bypassed, hash_backend(row->node, row->backend),
	    unseen);
	serving->total.unseen |= unseen;
	serving->omits_running |= row->omits_running || (isnan(row->running) &&
	    (serving->omits_requests || row->coverage < DROVER_COVERAGE_TASKS));
}

static void
note_running(struct ui_serving *serving, const struct ui_data *data,
    const struct drover_request_row *row)
{
	uint32_t slot = data_slot(data, DROVER_TABLE_REQUEST, row);
	uint32_t i = lookup_find(&serving->by_name,
	    name_hash_model(row->model));
	const struct drover_request_row *oldest;

	if (!isnan(request_speed(row)))
		lookup_put(&serving->generating, serving_key(row->model,
		    row->backend_node, row->backend), slot);
	if (i == LOOKUP_NONE || serving_is_away(serving, row->backend_node))
		return;
	oldest = data_row(data, DROVER_TABLE_REQUEST,
	    serving->models[i].running);
	if (oldest == NULL || row->started < oldest->started)
		serving->models[i].running = slot;
}

static void
add_to_listing(struct node_listing *listing,
    const struct drover_request_row *row)
{
	bool is_error = row->state == DROVER_REQUEST_STATE_FAILED ||
	    row->state == DROVER_REQUEST_STATE_REFUSED;

	if (row->state < DROVER_REQUEST_STATE_DONE)
		listing->active++;
	else if (listing->ended[is_error]++ == 0 ||
	    request_end_ns(row) < listing->oldest_ns[is_error])
		listing->oldest_ns[is_error] = request_end_ns(row);
}

/* A node lists the latest of each kind; see router_rows_choose(). */
static void
note_listing(struct ui_serving *serving, const struct node_listing *listing,
    size_t quota)
{
	serving->omits_requests |=
	    listing->active >= request_quota_active(quota);
	if (listing->active + listing->ended[0] + listing->ended[1] < quota)
		return;
	serving->listed_ns = MAX(serving->listed_ns, listing->oldest_ns[0]);
	if (listing->ended[1] >= request_quota_failed(quota))
		serving->listed_ns = MAX(serving->listed_ns,
		    listing->oldest_ns[1]);
}

/* Find out what the nodes' quotas may have left out of the request table. */
static void
note_omissions(struct ui_serving *serving, const struct ui_data *data)
{
	uint32_t slots = data->table[DROVER_TABLE_REQUEST].slots, count = 0, i;
	struct node_listing *listings = calloc(slots + 1, sizeof(*listings));
	size_t nodes = 0;
	struct lookup known = {0};
	bool is_counted = listings != NULL && lookup_begin(&known, slots) == 0;

	serving->omits_requests = !is_counted;
	serving->omits_running = false;
	serving->listed_ns = 0;
	ROW_EACH(node, data, node)
		nodes++;
	ROW_EACH(row, data, request) {
		if (!is_counted || request_is_routine(row))
			continue;
		i = lookup_put(&known, data_node_hash(row->node), count);
		count += i == count;
		add_to_listing(&listings[i], row);
	}
	for (i = 0; i < count; i++)
		note_listing(serving, &listings[i], request_quota(nodes));
	lookup_release(&known);
	free(listings);
}

static void
build_lookups(struct ui_serving *serving, const struct ui_data *data)
{
	double counted = 0, listed = 0;

	note_omissions(serving, data);
	(void)lookup_begin(&serving->backends,
	    data->table[DROVER_TABLE_BACKEND].slots);
	(void)lookup_begin(&serving->bypassed,
	    data->table[DROVER_TABLE_BYPASS].slots);
	(void)lookup_begin(&serving->generating,
	    data->table[DROVER_TABLE_REQUEST].slots);
	ROW_EACH(row, data, backend)
		lookup_put(&serving->backends, hash_backend(row->node,
		    row->name), data_slot(data, DROVER_TABLE_BACKEND, row));
	ROW_EACH(row, data, bypass) {
		note_bypass(serving, data, row);
		counted += fmax(row->running, 0);
	}
	ROW_EACH(row, data, request)
		if (row->state == DROVER_REQUEST_STATE_RUNNING) {
			note_running(serving, data, row);
			listed += request_is_direct(row);
		}
	/* Older flight logs only list the direct requests. */
	if (counted + listed > 0)
		serving->total.in_flight = fmax(counted, listed);
}

bool
serving_is_bypassed(const struct ui_serving *serving, const char *node,
    const char *backend)
{
	return lookup_find(&serving->bypassed,
	    hash_backend(node, backend)) != LOOKUP_NONE;
}

unsigned int
bypass_get_unseen(const struct drover_bypass_row *row)
{
	switch (row->coverage) {
	case DROVER_COVERAGE_FULL:
	case DROVER_COVERAGE_CAPTURE:
		return 0;
	case DROVER_COVERAGE_REQUESTS:
		return UNSEEN_TOKENS;
	case DROVER_COVERAGE_COUNTERS:
	case DROVER_COVERAGE_TASKS:
		return UNSEEN_ERRORS;
	default:
		return UNSEEN_REQUESTS | UNSEEN_TOKENS | UNSEEN_ERRORS;
	}
}

double
served_mask(const struct model_summary *served, enum unseen figure,
    double value)
{
	return bypass_mask((served->unseen & figure) != 0, value);
}

static void
note_direct_use(const struct ui_serving *serving, struct model_summary *served,
    const struct drover_model_row *replica)
{
	uint32_t unseen = lookup_find(&serving->bypassed,
	    hash_backend(replica->node, replica->backend));

	if (unseen == LOOKUP_NONE)
		return;
	served->is_bypassed = true;
	served->unseen |= unseen;
	/* The requests for an unknown model may have been for this one. */
	if (serving->unattributed.requests > 0)
		served->unseen |= UNSEEN_REQUESTS | UNSEEN_TOKENS;
	if (serving->unattributed.errors > 0)
		served->unseen |= UNSEEN_ERRORS;
	/* Unlike the rate, the total has no window. */
	served->failed = bypass_mask(serving->unattributed.failed > 0,
	    served->failed);
}

void
serving_note_use(struct ui_serving *serving, const struct ui_data *data)
{
	build_lookups(serving, data);
	ROW_EACH_WITH_DOWN(row, data, model) {
		uint32_t i = lookup_find(&serving->by_name,
		    name_hash_model(row->name));

		if (i == LOOKUP_NONE)
			continue;
		residence_add(&serving->models[i].residence, data, row);
		note_direct_use(serving, &serving->models[i], row);
	}
}

static bool
hides_expiry(const struct ui_data *data, const struct drover_model_row *replica)
{
	const struct drover_backend_row *backend = data_row(data,
	    DROVER_TABLE_BACKEND, lookup_find(&data->serving.backends,
	    hash_backend(replica->node, replica->backend)));
	const struct backend_traits *traits;

	if (backend == NULL)
		return true;
	traits = backend_traits(backend_kind_exact(backend->kind,
	    backend->version));
	return traits->swaps_models || traits->hides_states;
}

struct replica_use
serving_replica_use(const struct ui_data *data,
    const struct drover_model_row *replica)
{
	const struct ui_serving *serving = &data->serving;
	uint64_t key = serving_key(replica->name, replica->node,
	    replica->backend);
	const struct drover_offload_row *past = data_row(data,
	    DROVER_TABLE_OFFLOAD, lookup_find(&serving->offloads, key));
	const struct drover_route_row *route = data_row(data,
	    DROVER_TABLE_ROUTE, lookup_find(&serving->routed, key));
	const struct model_summary *served = serving_find(serving,
	    replica->name);
	const struct drover_request_row *running = data_row(data,
	    DROVER_TABLE_REQUEST, lookup_find(&serving->generating, key));
	struct replica_use use = { .speed = NAN, .busy = NAN, .slots = NAN,
		.is_bypassed = serving_is_bypassed(serving, replica->node,
		    replica->backend),
		.hides_expiry = hides_expiry(data, replica) };

	if (past != NULL)
		use.last_used = past->last_used;
	if (serving_is_away(serving, replica->node))
		return use;
	/*
	 * Hosts without droverd and older flight logs have only router rows.
	 * No speed is recorded at all until the first response has ended.
	 */
	if (past != NULL && past->speed > 0)
		use.speed = past->speed;
	else if (route != NULL && route->tpot_p50 > 0)
		use.speed = MS_PER_S / route->tpot_p50;
	else if (running != NULL)
		use.speed = request_current_speed(data, running);
	if (route == NULL)
		return use;
	use.busy = route_busy(route);
	use.slots = route_known_slots(route);
	if (use.last_used == 0 && route->requests > 0 && served != NULL &&
	    served->expected == 1)
		use.last_used = served->requested_ns;
	return use;
}

static const void *
next_row(const void *tables, enum drover_core_table table, size_t *cursor)
{
	const struct ui_data *data = tables;
	const void *row = NULL;

	while (row == NULL && *cursor < data->table[table].slots)
		row = data_row(data, table, (uint32_t)(*cursor)++);
	return row;
}

void
serving_fit(const struct ui_data *data, const struct drover_model_row *replica,
    struct model_fit *fit)
{
	*fit = (struct model_fit){ .needed = NAN, .free = NAN };
	ROW_EACH(row, data, backend)
		if (!replica->cloud && strcmp(row->node, replica->node) == 0 &&
		    strcmp(row->name, replica->backend) == 0)
			fit_estimate(fit, &(struct fit_query){
			    .model = replica->name, .backend = row,
			    .evicts = backend_traits(row->kind)->manages_models,
			    .next_row = next_row, .tables = data });
}
