/* Choose and lay out the columns of the Nodes screen. */

#include <math.h>
#include <string.h>

#include "lib/util.h"
#include "status/status.h"
#include "view/nodes.h"

#define CURSOR_WIDTH	2
#define TREND_MOST	16

/*
 * The default columns from left to right. On a narrow screen, those with the
 * highest rank are dropped first.
 */
static const struct {
	int	column;
	int	rank;
} usual[] = {
	{NODE_COLUMN_NAME, 0},
	{NODE_COLUMN_STATE, 1},
	{NODE_COLUMN_FLAG, 2},
	{NODE_COLUMN_MODEL, 5},
	{NODE_COLUMN_METRIC + NODE_METRIC_requests, 3},
	{NODE_COLUMN_METRIC + NODE_METRIC_tokens, 8},
	{NODE_COLUMN_METRIC + NODE_METRIC_ttft, 4},
	{NODE_COLUMN_METRIC + NODE_METRIC_in_flight, 16},
	{NODE_COLUMN_METRIC + NODE_METRIC_requests_deferred, 14},
	{NODE_COLUMN_METRIC + NODE_METRIC_kv_used, 13},
	{NODE_COLUMN_METRIC + NODE_METRIC_gpu_busy, 6},
	{NODE_COLUMN_METRIC + NODE_METRIC_gpu_memory_used, 15},
	{NODE_COLUMN_METRIC + NODE_METRIC_cpu_busy, 9},
	{NODE_COLUMN_METRIC + NODE_METRIC_memory_used, 7},
	{NODE_COLUMN_METRIC + NODE_METRIC_load1, 19},
	{NODE_COLUMN_METRIC + NODE_METRIC_temperature_max, 18},
	{NODE_COLUMN_METRIC + NODE_METRIC_store_free_share, 27},
	{NODE_COLUMN_METRIC + NODE_METRIC_net_receive, 28},
	{NODE_COLUMN_METRIC + NODE_METRIC_net_transmit, 29},
	{NODE_COLUMN_ZONE, 20},
	{NODE_COLUMN_ROLE, 24},
	{NODE_COLUMN_TREND, 10},
};
#define USUAL	(int)(ARRAY_SIZE(usual))
_Static_assert(ARRAY_SIZE(usual) <= UI_COLUMNS, "too many default columns");

/* Return the columns that would be shown if the width were unlimited. */
static int
columns_wanted(const struct ui *ui, int chosen[UI_COLUMNS])
{
	int i;

	if (ui->column_count > 0) {
		memcpy(chosen, ui->columns, sizeof(ui->columns));
		return ui->column_count;
	}
	for (i = 0; i < USUAL; i++)
		chosen[i] = usual[i].column;
	return USUAL;
}

static bool
has_value(const struct drover_node_row *node,
    const struct drover_node_row *first, int column)
{
	switch (column) {
	case NODE_COLUMN_FLAG:
		return node_health_severity(node) > DROVER_SEVERITY_INFO;
	case NODE_COLUMN_MODEL:
		return node->model[0] != '\0';
	case NODE_COLUMN_ZONE:
		return strcmp(node->zone, first->zone) != 0;
	case NODE_COLUMN_ROLE:
		return node->role != DROVER_MEMBER_KIND_VOTER;
	default:
		return column < NODE_COLUMN_METRIC || !isnan(metric_value(
		    &node_metrics[column - NODE_COLUMN_METRIC], node));
	}
}

/* Return true if no node has an informative value in this column. */
static bool
is_missing(const struct ui_data *data, int column)
{
	const void *first = data_next(data, DROVER_TABLE_NODE, NULL);

	ROW_EACH(node, data, node)
		if (has_value(node, first, column))
			return false;
	return first != NULL;
}

/* Return the index of the column to drop first. */
static int
find_least_needed(const int *ranks, int count)
{
	int i, worst = 0;

	for (i = 1; i < count; i++)
		if (ranks[i] > ranks[worst])
			worst = i;
	return worst;
}

/* Return the gap after column i, which depends on the columns' types. */
static int
gap_after(const struct placed *placed, int count, int i)
{
	if (i + 1 == count)
		return 0;
	return node_column_is_text(placed[i + 1].column) &&
	    (!node_column_is_text(placed[i].column) || placed[i].width <=
	    (int)strlen(node_column_title(placed[i].column))) ? 2 : 1;
}

static int
drop_columns(struct placed *placed, int *ranks, int count, int capacity)
{
	int i, used, worst;

	for (;;) {
		for (i = 0, used = 0; i < count; i++)
			used += placed[i].width + gap_after(placed, count, i);
		if (used <= capacity || count <= 1)
			return count;
		worst = find_least_needed(ranks, count);
		count--;
		memmove(placed + worst, placed + worst + 1,
		    (size_t)(count - worst) * sizeof(*placed));
		memmove(ranks + worst, ranks + worst + 1,
		    (size_t)(count - worst) * sizeof(*ranks));
	}
}

static void
assign_positions(struct placed *placed, int count, int capacity)
{
	int i, x = CURSOR_WIDTH;

	for (i = 0; i < count; i++) {
		placed[i].x = x;
		x += placed[i].width + gap_after(placed, count, i);
	}
	/* A sparkline in the last column takes the remaining width. */
	i = count - 1;
	if (i < 0)
		return;
	x = capacity - (placed[i].x - CURSOR_WIDTH);
	if (placed[i].column == NODE_COLUMN_TREND)
		placed[i].width = x < TREND_MOST ? x : TREND_MOST;
	else if (placed[i].width > x)
		placed[i].width = x;
}

int
node_columns_place(const struct ui *ui, const struct ui_data *data,
    struct placed placed[UI_COLUMNS])
{
	int chosen[UI_COLUMNS], ranks[UI_COLUMNS];
	int count = columns_wanted(ui, chosen), i, kept = 0;
	int capacity = ui->width - CURSOR_WIDTH;

	for (i = 0; i < count; i++) {
		if (chosen[i] == NODE_COLUMN_TREND && ui->plain)
			continue;
		if (ui->column_count == 0 && is_missing(data, chosen[i]))
			continue;
		placed[kept].column = chosen[i];
		placed[kept].width = node_column_width(data, ui, chosen[i]);
		ranks[kept] = ui->column_count > 0 ? i : usual[i].rank;
		/* Keep the metric that explains the order of the rows. */
		if (!node_column_is_text(chosen[i]) &&
		    chosen[i] == ui->order[SCREEN_NODES].column)
			ranks[kept] = MIN(ranks[kept], 2);
		kept++;
	}
	kept = drop_columns(placed, ranks, kept, capacity);
	assign_positions(placed, kept, capacity);
	return kept;
}

int
node_columns_chosen(const struct ui *ui, const struct ui_data *data,
    int chosen[UI_COLUMNS])
{
	struct placed placed[UI_COLUMNS];
	int count, i;

	if (ui->column_count > 0)
		return columns_wanted(ui, chosen);
	count = node_columns_place(ui, data, placed);
	for (i = 0; i < count; i++)
		chosen[i] = placed[i].column;
	return count;
}
