/* The figures of a single replica, which are spread over several tables. */
#include <math.h>
#include <string.h>

#include "config/backend_kind.h"
#include "data/serving.h"
#include "data/ui_data.h"
#include "lib/util.h"
#include "replica/name.h"
#include "text.h"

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

/* Return when a router last counted a request for the model, or 0. */
static int64_t
find_last_request(const struct ui_data *data, const char *model)
{
	int64_t last_ns = 0;

	ROW_EACH_WITH_DOWN(row, data, traffic)
		if (model_name_same(row->model, model))
			last_ns = MAX(last_ns, row->updated);
	return last_ns;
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
	struct replica_use use = { 0, NAN, NAN, NAN };

	if (past != NULL) {
		use.last_used = past->last_used;
		use.speed = past->speed > 0 ? past->speed : NAN;
	}
	if (route == NULL)
		return use;
	use.busy = route_busy(route);
	use.slots = route_known_slots(route);
	/* Older nodes and hosts without droverd have only the router's rows. */
	if (isnan(use.speed) && route->tpot_p50 > 0)
		use.speed = MS_PER_S / route->tpot_p50;
	if (use.last_used == 0 && route->requests > 0 && served != NULL &&
	    served->expected == 1)
		use.last_used = find_last_request(data, replica->name);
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
