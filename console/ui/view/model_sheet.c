/* The tables of models and of their replicas, which share their columns. */

#include <math.h>
#include <string.h>

#include "lib/str.h"
#include "lib/util.h"
#include "status/status.h"
#include "text/request_text.h"
#include "view/models.h"

#define NODES_WIDTH	9	/* a longer list of nodes may be abbreviated */

const struct sign replica_signs[REPLICA_STATES] = {
	[REPLICA_LOADED] = {"loaded", GLYPH_GOOD, ROLE_GOOD},
	[REPLICA_STORED] = {"on disk", GLYPH_IDLE, ROLE_TEXT},
	[REPLICA_LOADING] = {"loading", GLYPH_BUSY, ROLE_NOTICE},
	[REPLICA_PULLING] = {"pulling", GLYPH_DOWNLOAD, ROLE_TREND},
	[REPLICA_DRAINED] = {"drained", GLYPH_AWAY, ROLE_NOTICE},
	[REPLICA_FAILING] = {"failing", GLYPH_BAD, ROLE_MAJOR},
};

void
cell_quantile(struct table_cell *cell, double ms)
{
	cell_value(cell, ms, UNIT_ms);
	if (isfinite(ms))
		str_fmt(cell->made, sizeof(cell->made), "%s%s",
		    REQUEST_ESTIMATE_MARK, FORMAT_SHORT(ms, UNIT_ms));
}

/* Show an error count, highlighted while it is increasing. */
static void
fill_errors(struct table_cell *cell, double count, double per_s)
{
	cell_value(cell, count, UNIT_count);
	if (per_s > 0)
		cell->role = ROLE_WARNING;
}

/* Show a span in its largest unit, as in "4m" or "94d". */
static void
fill_span(struct table_cell *cell, int64_t span_ns)
{
	static const struct {
		int64_t	seconds;
		char	letter;
	} units[] = {{86400, 'd'}, {3600, 'h'}, {60, 'm'}, {1, 's'}};
	int64_t seconds = MAX(span_ns / NS_PER_S, 0);
	size_t i = 0;

	while (i + 1 < ARRAY_SIZE(units) && seconds < 2 * units[i].seconds)
		i++;
	str_fmt(cell->made, sizeof(cell->made), "%lld%c",
	    (long long)(seconds / units[i].seconds), units[i].letter);
	cell->order = (double)seconds;
}

static void
fill_nodes(const struct ui_data *data, const struct residence *residence,
    struct table_cell *cell)
{
	for (int i = 0; i < residence->node_count; i++) {
		const struct drover_model_row *replica = data_row(data,
		    DROVER_TABLE_MODEL, residence->slots[i]);

		str_add(cell->made, sizeof(cell->made), "%s%s",
		    i > 0 ? "," : "", replica->node);
	}
	if (residence->has_more_nodes)
		str_fmt(cell->made, sizeof(cell->made), ">%d nodes",
		    residence->node_count);
	else if (residence->node_count > 1 && strlen(cell->made) > NODES_WIDTH)
		str_fmt(cell->brief, sizeof(cell->brief), "%d nodes",
		    residence->node_count);
}

static void
fill_expiry(const struct ui_data *data, const struct residence *residence,
    bool is_busy, struct table_cell *cell)
{
	if (!residence->is_loaded ||
	    (residence->expires_ns == RESIDENCE_UNKNOWN && !is_busy)) {
		cell_value(cell, NAN, UNIT_none);
		return;
	}
	fill_span(cell, residence->expires_ns - data->now_ns);
	if (residence->expires_ns == RESIDENCE_NEVER)
		cell->text = "never";
	else if (is_busy)
		cell->text = "in use";
}

static void
fill_residence(const struct ui_data *data, const struct residence *residence,
    bool is_busy, int column, struct table_cell *cell)
{
	if (column == MODEL_NODE) {
		if (data_has_others(data))
			fill_nodes(data, residence, cell);
		return;
	}
	if (residence->count == 0) {
		cell_value(cell, NAN, UNIT_none);
		return;
	}
	switch (column) {
	case MODEL_SIZE:
		cell_value(cell, residence->size, UNIT_bytes);
		break;
	case MODEL_DISK:
		cell_value(cell, residence->disk, UNIT_bytes);
		break;
	case MODEL_CONTEXT:
		cell_context(cell, residence->context);
		break;
	case MODEL_SPEED:
		cell_value(cell, residence->typical_speed, UNIT_per_s);
		break;
	case MODEL_EXPIRES:
		fill_expiry(data, residence, is_busy, cell);
		break;
	case MODEL_USED:
		if (is_busy)
			cell_sign(cell, (struct sign){"now", GLYPHS, ROLE_GOOD},
			    -1);
		else if (residence->last_used_ns == 0)
			cell_value(cell, NAN, UNIT_none);
		else
			fill_span(cell, data->now_ns - residence->last_used_ns);
		break;
	default:
		break;
	}
}

static void
fill_cell(const struct ui_data *data, const void *of, int column,
    struct table_cell *cell)
{
	const struct model_summary *row = of;
	const struct drover_request_row *request = data_row(data,
	    DROVER_TABLE_REQUEST, row->running);

	switch ((enum model_column)column) {
	case MODEL_STATE:
		served_state(row, cell);
		/* Say what a model does, unless it has a problem. */
		if (cell->role == ROLE_GOOD && request != NULL)
			cell_sign(cell, (struct sign){
			    request_get_phase(data, request) != NULL ?
			    request_get_phase(data, request) :
			    request_current_speed(data, request) > 0 ?
			    "writing" : request_is_reading(data, request) ?
			    "reading" : "working", GLYPH_BUSY, ROLE_CURVE_4},
			    cell->order);
		break;
	case MODEL_COPIES:
		cell_ready(cell, row);
		break;
	case MODEL_GPU:
	case MODEL_CPU_REASON:
		cell_gpu_use(cell, row->gpu, column == MODEL_CPU_REASON);
		break;
	case MODEL_ERRORS:
		cell_value(cell, served_error_percent(row), UNIT_percent);
		if (row->errors > 0)
			cell->role = ROLE_MAJOR;
		break;
	case MODEL_SLOTS:
		cell_slots(cell, bypass_mask(row->is_bypassed, row->in_flight),
		    row->slots);
		break;
	case MODEL_WAITING:
		cell_value(cell, bypass_mask(row->is_bypassed, row->waiting),
		    UNIT_count);
		if (row->waiting > 0)
			cell->role = ROLE_WARNING;
		break;
	case MODEL_FINISHED:
		cell_value(cell, served_mask(row, UNSEEN_REQUESTS,
		    row->finished), UNIT_count);
		break;
	case MODEL_LONGEST:
		cell_value(cell, row->longest, UNIT_ms);
		break;
	case MODEL_REQUESTS:
		cell_value(cell, served_mask(row, UNSEEN_REQUESTS,
		    row->requests), UNIT_per_s);
		break;
	case MODEL_TOKENS:
		cell_value(cell, served_mask(row, UNSEEN_TOKENS, row->tokens),
		    UNIT_per_s);
		break;
	case MODEL_TTFT:
		cell_quantile(cell, row->ttft_p50);
		break;
	case MODEL_TTFT_90:
		cell_quantile(cell, row->ttft_p90);
		break;
	case MODEL_TPOT:
		cell_quantile(cell, row->tpot_p50);
		break;
	case MODEL_TPOT_90:
		cell_quantile(cell, row->tpot_p90);
		break;
	case MODEL_REFUSED:
		fill_errors(cell, bypass_mask(row->is_bypassed, row->refused),
		    row->refusing);
		break;
	case MODEL_FAILED:
		fill_errors(cell, served_mask(row, UNSEEN_ERRORS, row->failed),
		    row->failing);
		break;
	case MODEL_NAME:
		served_format_name(row->name, cell->made);
		cell->is_path = true;
		cell->role = ROLE_NAME;
		break;
	default:
		fill_residence(data, &row->residence, served_is_busy(row),
		    column, cell);
	}
	if (column == MODEL_ERRORS || column == MODEL_REQUESTS ||
	    column == MODEL_TOKENS || column == MODEL_TTFT_90 ||
	    column == MODEL_TPOT_90)
		cell->is_trivial |= data->serving.is_light;
}

const struct table_view models_sheet = {&sheet_columns_model, DROVER_TABLES,
	fill_cell, MODEL_STATE};

static void
fill_replica(const struct ui_data *data, const void *of, int column,
    struct table_cell *cell)
{
	const struct drover_model_row *row = of;
	struct replica_use use = serving_replica_use(data, row);
	struct residence residence = {0};

	switch (column) {
	case MODEL_NAME:
		str_fmt(cell->made, sizeof(cell->made), "%s/%s", row->node,
		    row->backend);
		break;
	case MODEL_STATE:
		cell_sign(cell, replica_signs[serving_replica(data, row)], 0);
		break;
	case MODEL_GPU:
	case MODEL_CPU_REASON:
		cell_gpu_use(cell, serving_gpu_use(data, row->name, row->node,
		    row->backend), column == MODEL_CPU_REASON);
		break;
	case MODEL_SLOTS:
		cell_slots(cell, bypass_mask(use.is_bypassed, use.busy),
		    use.slots);
		break;
	default:
		residence_add(&residence, data, row);
		fill_residence(data, &residence, use.busy > 0, column, cell);
	}
}

const struct table_view replica_sheet = {&sheet_columns_model,
	DROVER_TABLE_MODEL, fill_replica, MODEL_NAME};
