#include <math.h>
#include <stdlib.h>
#include <string.h>

#include "lib/str.h"
#include "state/ui.h"
#include "status/status.h"
#include "text.h"
#include "view/models.h"
#include "view/table_view.h"

/* Fill a cell with a fraction such as "7/8". */
static void
cell_share(struct table_cell *cell, double part, double whole)
{
	cell->order = part;
	str_fmt(cell->made, sizeof(cell->made), "%s/%s",
	    FORMAT_SHORT(part, UNIT_count), FORMAT_SHORT(whole, UNIT_count));
	if (part >= whole && whole > 0)
		cell->role = ROLE_NOTICE;
}

void
cell_slots(struct table_cell *cell, double in_flight, double slots)
{
	if (slots > 0 && !isnan(in_flight))
		cell_share(cell, in_flight, slots);
	else
		cell_value(cell, in_flight, UNIT_count);
}

void
cell_ready(struct table_cell *cell, const struct model_summary *served)
{
	cell_share(cell, served->ready, served->expected);
	cell->is_trivial = served->ready == 1 && served->expected == 1;
	cell->role = served_is_unavailable(served) ? ROLE_MAJOR :
	    served->ready < served->expected ? ROLE_WARNING : ROLE_TEXT;
}

void
cell_gpu_use(struct table_cell *cell, struct gpu_use use, bool as_reason)
{
	if (as_reason)
		cell->text = gpu_use_label(&use);
	else
		cell_value(cell, use.share, UNIT_percent);
	cell->is_trivial |= use.reason == DROVER_CPU_REASON_NO_GPU;
	if (use.is_unwanted)
		cell->role = ROLE_WARNING;
}

/* The overall states of a model. */
enum model_status {
	STATUS_DOWN, STATUS_DRAINED, STATUS_ALL_OPEN, STATUS_SILENT,
	STATUS_SOME_OPEN, STATUS_MISSING, STATUS_ERRORS, STATUS_QUEUE,
	STATUS_EJECTED, STATUS_DEGRADED, STATUS_UNUSED_DOWN,
	STATUS_UNUSED_DRAINED, STATUS_UNUSED_MISSING, STATUS_PULLING, STATUS_OK,
	STATUS_STORED, STATUS_ON_CPU, STATUS_LOADING, STATUS_REMOTE,
	STATUS_ROUTED, STATUS_IN_USE, STATUS_ABSENT
};

static const struct {
	struct sign	sign;
	int		urgency;	/* the highest sorts first */
} statuses[] = {
	[STATUS_DOWN] = {{"down", GLYPH_BAD, ROLE_CRITICAL}, 8},
	[STATUS_DRAINED] = {{"drained", GLYPH_BAD, ROLE_CRITICAL}, 8},
	[STATUS_ALL_OPEN] = {{"failing", GLYPH_BAD, ROLE_CRITICAL}, 7},
	[STATUS_SILENT] = {{"silent", GLYPH_BAD, ROLE_CRITICAL}, 7},
	[STATUS_SOME_OPEN] = {{"degraded", GLYPH_BAD, ROLE_MAJOR}, 6},
	[STATUS_MISSING] = {{"missing", GLYPH_BAD, ROLE_MAJOR}, 5},
	[STATUS_ERRORS] = {{"errors", GLYPH_BAD, ROLE_MAJOR}, 5},
	[STATUS_QUEUE] = {{"queue", GLYPH_BUSY, ROLE_WARNING}, 4},
	[STATUS_EJECTED] = {{"avoided", GLYPH_AWAY, ROLE_WARNING}, 3},
	[STATUS_DEGRADED] = {{"degraded", GLYPH_WARNING, ROLE_WARNING}, 3},
	[STATUS_ON_CPU] = {{"on CPU", GLYPH_WARNING, ROLE_WARNING}, 3},
	[STATUS_UNUSED_DOWN] = {{"down", GLYPH_BAD, ROLE_WARNING}, 2},
	[STATUS_UNUSED_DRAINED] = {{"drained", GLYPH_BAD, ROLE_WARNING}, 2},
	[STATUS_UNUSED_MISSING] = {{"missing", GLYPH_BAD, ROLE_WARNING}, 2},
	[STATUS_PULLING] = {{"pulling", GLYPH_DOWNLOAD, ROLE_NOTICE}, 1},
	[STATUS_LOADING] = {{"loading", GLYPH_BUSY, ROLE_NOTICE}, 1},
	[STATUS_REMOTE] = {{"remote", GLYPH_GOOD, ROLE_TEXT}, 0},
	[STATUS_ROUTED] = {{"routed", GLYPH_GOOD, ROLE_TEXT}, 0},
	[STATUS_IN_USE] = {{"in use", GLYPH_BUSY, ROLE_TEXT}, 1},
	[STATUS_OK] = {{"loaded", GLYPH_GOOD, ROLE_GOOD}, 1},
	[STATUS_STORED] = {{"on disk", GLYPH_IDLE, ROLE_TEXT}, 0},
	[STATUS_ABSENT] = {{"absent", GLYPH_IDLE, ROLE_TEXT}, 0},
};

/* Classify a model whose replicas have all failed or been drained. */
static enum model_status
classify_unavailable(const struct model_summary *served)
{
	if (served->replicas[REPLICA_FAILING] > 0)
		return served->used ? STATUS_DOWN : STATUS_UNUSED_DOWN;
	return served->used ? STATUS_DRAINED : STATUS_UNUSED_DRAINED;
}

static enum model_status
classify_available(const struct model_summary *served)
{
	bool has_errors = served_severity(served) > DROVER_SEVERITY_INFO &&
	    !served_is_stalled(served);

	if (has_errors)
		return STATUS_ERRORS;
	if (served->waiting > 0)
		return STATUS_QUEUE;
	if (served->ejected > 0)
		return served->ejected < served->routes ? STATUS_DEGRADED :
		    STATUS_EJECTED;
	if (served->replicas[REPLICA_FAILING] > 0)
		return STATUS_DEGRADED;
	if (served->gpu.is_unwanted)
		return STATUS_ON_CPU;
	if (served->expected == 0 && served->routes == 0)
		return STATUS_PULLING;
	if (served->replicas[REPLICA_LOADED] > 0)
		return STATUS_OK;
	if (served->expected == 0)
		return served->peered ? STATUS_REMOTE : STATUS_ROUTED;
	if (served->replicas[REPLICA_LOADING] > 0)
		return STATUS_LOADING;
	/* A peer or an alias can serve requests without loading a replica. */
	return served->in_flight > 0 ? STATUS_IN_USE : STATUS_STORED;
}

static enum model_status
classify_model(const struct model_summary *served)
{
	if (served->open > 0)
		return served->open == served->routes ? STATUS_ALL_OPEN :
		    STATUS_SOME_OPEN;
	if (served_is_mute(served))
		return STATUS_SILENT;
	if (served_is_missing(served) && served->waiting > 0)
		return STATUS_MISSING;
	/* A model that nothing needs has usually been deleted on purpose. */
	if (served_is_missing(served))
		return served->wanted > 0 || served->has_fault ||
		    served_severity(served) > DROVER_SEVERITY_INFO ?
		    STATUS_UNUSED_MISSING : STATUS_ABSENT;
	if (served_is_unavailable(served))
		return classify_unavailable(served);
	return classify_available(served);
}

void
served_state(const struct model_summary *served, struct table_cell *cell)
{
	enum model_status status = classify_model(served);

	cell_sign(cell, status == STATUS_ON_CPU ?
	    sign_on_cpu(served->gpu.share) : statuses[status].sign,
	    -statuses[status].urgency);
	if (status == STATUS_ON_CPU && served->gpu.share > 0)
		str_clip(cell->brief, sizeof(cell->brief), "part CPU");
	if (status == STATUS_QUEUE && served->waiting < 100) {
		str_fmt(cell->made, sizeof(cell->made), "%.0f wait",
		    served->waiting);
		cell->text = cell->made;
	}
}

const char *
served_page(const struct model_summary *served)
{
	if (served != NULL && served_is_missing(served))
		return "drover-model-missing";
	if (served != NULL && served->open > 0)
		return "drover-backend-stuck";
	if (served != NULL && served_is_unavailable(served))
		return "drover-model-unavailable";
	if (served != NULL && served->gpu.is_unwanted)
		return "drover-model-offgpu";
	return served != NULL && served->waiting > 0 ? "drover-overload" :
	    "drover-models";
}

/* Return the rate of one of the route's counters (see serving.h). */
static double
get_rate(const struct ui_data *data, const struct drover_route_row *row,
    int counter)
{
	uint32_t slot = data_slot(data, DROVER_TABLE_ROUTE, row);

	return slot < data->serving.routes.count &&
	    !serving_is_away(&data->serving, row->node) ?
	    bypass_mask(serving_is_bypassed(&data->serving, row->node,
	    row->backend), data->serving.routes.rate[slot].per_s[counter]) :
	    NAN;
}

static double
get_speed(const struct ui_data *data, const struct drover_route_row *row)
{
	const struct drover_model_row *replica = data_row(data,
	    DROVER_TABLE_MODEL, lookup_find(&data->serving.loaded,
	    serving_key(row->model, row->node, row->backend)));

	return replica != NULL ? serving_replica_use(data, replica).speed : NAN;
}

enum trouble { TROUBLE_NONE, TROUBLE_EJECTED, TROUBLE_BREAKER,
	TROUBLE_AWAY };

static enum trouble
get_trouble(const struct ui_data *data, const struct drover_route_row *row)
{
	if (serving_is_away(&data->serving, row->node))
		return TROUBLE_AWAY;
	if (row->breaker != DROVER_BREAKER_CLOSED)
		return TROUBLE_BREAKER;
	return row->ejected ? TROUBLE_EJECTED : TROUBLE_NONE;
}

bool
route_is_ill(const struct ui_data *data, const struct drover_route_row *row)
{
	return get_trouble(data, row) != TROUBLE_NONE;
}

static void
fill_state(enum trouble trouble, const struct drover_route_row *row,
    struct table_cell *cell)
{
	if (trouble == TROUBLE_AWAY)
		cell_sign(cell, (struct sign){"node down", GLYPH_BAD,
		    ROLE_MAJOR}, -(double)trouble);
	else if (trouble == TROUBLE_EJECTED)
		cell_sign(cell, (struct sign){"avoided", GLYPH_AWAY,
		    ROLE_WARNING}, -(double)trouble);
	else
		cell_sign(cell, route_sign(row), -(double)trouble);
	cell->is_trivial = trouble == TROUBLE_NONE;
}

static void
fill_cell(const struct ui_data *data, const void *of, int column,
    struct table_cell *cell)
{
	const struct drover_route_row *row = of;
	const struct drover_backend_row *backend;

	switch ((enum route_column)column) {
	case ROUTE_VERSION:
		backend = data_backend(data, row->node, row->backend);
		if (backend != NULL && backend_version_differs(data, backend))
			cell->role = ROLE_WARNING;
		str_fmt(cell->made, sizeof(cell->made), "%s%s",
		    cell->role == ROLE_WARNING ? "!" : "",
		    backend != NULL ? backend->version : "");
		break;
	case ROUTE_BACKEND:
		str_fmt(cell->made, sizeof(cell->made), "%s/%s", row->node,
		    row->backend);
		cell->role = ROLE_NAME;
		break;
	case ROUTE_BREAKER:
		fill_state(get_trouble(data, row), row, cell);
		break;
	case ROUTE_GPU:
	case ROUTE_CPU_REASON:
		cell_gpu_use(cell, serving_gpu_use(data, row->model, row->node,
		    row->backend), column == ROUTE_CPU_REASON);
		break;
	case ROUTE_SPEED:
		cell_value(cell, get_speed(data, row), UNIT_per_s);
		break;
	case ROUTE_SLOTS:
		cell_slots(cell, bypass_mask(serving_is_bypassed(&data->serving,
		    row->node, row->backend), route_busy(row)),
		    route_known_slots(row));
		break;
	case ROUTE_REQUESTS:
		cell_value(cell, get_rate(data, row, 0), UNIT_per_s);
		break;
	case ROUTE_TOKENS:
		cell_value(cell, get_rate(data, row, 2), UNIT_per_s);
		break;
	case ROUTE_TTFT:
		cell_quantile(cell, row->ttft_p50);
		break;
	case ROUTE_TTFT_90:
		cell_quantile(cell, row->ttft_p90);
		break;
	case ROUTE_TPOT:
		cell_quantile(cell, row->tpot_p50);
		break;
	case ROUTE_TPOT_90:
		cell_quantile(cell, row->tpot_p90);
		break;
	case ROUTE_GIVEN:
		cell_value(cell, row->requests, UNIT_count);
		cell->is_trivial = !(row->requests > 0);
		break;
	default:
		cell_value(cell, row->failures, UNIT_count);
		cell->is_trivial = !(row->requests > 0 || row->failures > 0);
		if (get_rate(data, row, 1) > 0)
			cell->role = ROLE_WARNING;
	}
}

void
route_draw_why(const struct ui_data *data, const struct drover_route_row *row,
    struct grid *grid, int y)
{
	char why[TABLE_VIEW_CELL_BYTES];

	if (get_trouble(data, row) == TROUBLE_AWAY)
		str_clip(why, sizeof(why), "its node is down");
	else
		route_why(row, data->now_ns, why, sizeof(why));
	grid_glyph(grid, y, TABLE_VIEW_FIRST, ROLE_DIM, GLYPH_BRANCH);
	grid_rest(grid, y, TABLE_VIEW_FIRST + 2, row->breaker ==
	    DROVER_BREAKER_OPEN ? ROLE_MAJOR : ROLE_WARNING, why);
}

const struct table_view route_sheet = {&sheet_columns_route,
	DROVER_TABLE_ROUTE, fill_cell, ROUTE_BACKEND};

static int
compare_routes(const void *one, const void *other, void *context)
{
	const struct drover_route_row *a = table_view_get(&route_sheet, context,
	    one);
	const struct drover_route_row *b = table_view_get(&route_sheet, context,
	    other);
	int order = (int)get_trouble(context, b) - (int)get_trouble(context, a);

	if (order == 0)
		order = strcmp(a->node, b->node);
	return order != 0 ? order : strcmp(a->backend, b->backend);
}

void
route_items(const struct ui_data *data, const struct model_summary *served,
    uint32_t kind, struct ui_list *list)
{
	int first = list->count;

	ROW_EACH_WITH_DOWN(row, data, route)
		if (serving_find(&data->serving, row->model) == served)
			list_add(list, kind, data_slot(data,
			    DROVER_TABLE_ROUTE, row), text_hash(text_hash(
			    TEXT_HASH_START, row->node), row->backend));
	if (list->count > first)
		qsort_r(list->items + first, (size_t)(list->count - first),
		    sizeof(*list->items), compare_routes, (void *)data);
	list_hold_order(list, first);
}
