#include <math.h>
#include <string.h>

#include "draw/sign.h"
#include "lib/util.h"
#include "status/status.h"
#include "text.h"
#include "view/nodes.h"

#define NUMBER_WIDTH	6
#define TITLE_MOST	15
#define TREND_LEAST	8

static const struct {
	const char	*name;
	const char	*title;
	const char	*help;
	int		 min;
	int		 max;
} properties[NODE_COLUMN_METRIC] = {
	[NODE_COLUMN_NAME] = {"name", "NODE", "name of the node", 5, 20},
	[NODE_COLUMN_STATE] = {"state", "STATE", "state of the node", 5, 12},
	[NODE_COLUMN_FLAG] = {"flag", "SEVERITY",
	    "highest severity of the node's faults and state", 8, 9},
	[NODE_COLUMN_MODEL] = {"model", "MAIN MODEL", "busiest model", 10, 24},
	[NODE_COLUMN_ADDRESS] = {"address", "ADDRESS", "address", 7, 24},
	[NODE_COLUMN_SYSTEM] = {"system", "SYSTEM",
	    "operating system and kernel", 6, 32},
	[NODE_COLUMN_VERSION] = {"version", "VERSION",
	    "version of droverd", 7, 12},
	[NODE_COLUMN_ROLE] = {"role", "ROLE",
	    "Raft role: voter, standby or plain", 5, 7},
	[NODE_COLUMN_ZONE] = {"zone", "ZONE",
	    "failure domain", 4, 16},
	[NODE_COLUMN_DRAIN] = {"drain", "DRAIN",
	    "state: draining, drained or late", 5, 9},
	[NODE_COLUMN_DRAIN_WHO] = {"drain_who", "BY",
	    "user who started the drain", 2, 16},
	[NODE_COLUMN_DRAIN_WHY] = {"drain_why", "WHY", "reason for the drain",
	    3, 32},
	[NODE_COLUMN_DRAIN_SINCE] = {"drain_since", "SINCE",
	    "start of the drain", 5, 11},
	[NODE_COLUMN_DRAIN_UNTIL] = {"drain_until", "UNTIL",
	    "deadline of the drain", 5, 11},
	[NODE_COLUMN_TREND] = {"trend", "TREND",
	    "sparkline of one metric (:trend)", TREND_LEAST, TREND_LEAST},
};

const char *
node_column_name(int column)
{
	return column < NODE_COLUMN_METRIC ? properties[column].name :
	    node_metrics[column - NODE_COLUMN_METRIC].name;
}

const char *
node_column_title(int column)
{
	/* These replace abbreviations, which droverstat keeps as released. */
	static const char *const titles[NODE_METRICS] = {
		[NODE_METRIC_tokens] = "OUTPUT/S",
		[NODE_METRIC_ttft] = "FIRST TOKEN",
		[NODE_METRIC_in_flight] = "RUNNING",
		[NODE_METRIC_requests_deferred] = "WAITING",
		[NODE_METRIC_kv_used] = "CACHE",
		[NODE_METRIC_gpu_busy] = "GPU",
		[NODE_METRIC_gpu_memory_used] = "GPU MEM",
		[NODE_METRIC_load1] = "LOAD",
		[NODE_METRIC_store_free_share] = "DISK FREE",
		[NODE_METRIC_net_receive] = "NET IN",
		[NODE_METRIC_net_transmit] = "NET OUT",
	};
	int metric = column - NODE_COLUMN_METRIC;

	if (metric < 0)
		return properties[column].title;
	return titles[metric] != NULL ? titles[metric] :
	    node_metrics[metric].title;
}

const char *
node_column_help(int column)
{
	return column < NODE_COLUMN_METRIC ? properties[column].help :
	    node_metrics[column - NODE_COLUMN_METRIC].help;
}

int
node_column_find(const char *name)
{
	int i;

	for (i = 0; i < NODE_COLUMN_COUNT; i++)
		if (strcasecmp(node_column_name(i), name) == 0)
			return i;
	return -1;
}

bool
node_column_is_text(int column)
{
	return column < NODE_COLUMN_METRIC;
}

bool
node_column_falls(int column)
{
	return column >= NODE_COLUMN_METRIC || column == NODE_COLUMN_FLAG;
}

/* Return a property as text. The result may point to the buffer "text". */
static const char *
get_property(const struct drover_node_row *node, int column, int64_t now_ns,
    char text[FORMAT_BYTES])
{
	switch (column) {
	case NODE_COLUMN_NAME:
		return node->name;
	case NODE_COLUMN_STATE:
		return node_health_sign(node).word;
	case NODE_COLUMN_FLAG:
		return sign_severity(node_health_severity(node)).word;
	case NODE_COLUMN_MODEL:
		return node->model;
	case NODE_COLUMN_ADDRESS:
		return node->address;
	case NODE_COLUMN_SYSTEM:
		return node->system;
	case NODE_COLUMN_VERSION:
		return node->version;
	case NODE_COLUMN_ROLE:
		return sign_of(SIGN_MEMBER_KIND, node->role).word;
	case NODE_COLUMN_ZONE:
		return node->zone;
	case NODE_COLUMN_DRAIN:
		return drain_word(node);
	case NODE_COLUMN_DRAIN_WHO:
		return node->drain_who;
	case NODE_COLUMN_DRAIN_WHY:
		return node->drain_reason;
	case NODE_COLUMN_DRAIN_SINCE:
		format_moment(text, node->drain_since, now_ns);
		return text;
	case NODE_COLUMN_DRAIN_UNTIL:
		format_moment(text, node->drain_deadline, now_ns);
		return text;
	default:
		return "";
	}
}

/* Return the width of a node's cell, or "least" if that is more. */
static int
text_width(const struct drover_node_row *node, int column, int64_t now_ns,
    bool ascii, int least)
{
	char made[FORMAT_BYTES];
	const char *text = get_property(node, column, now_ns, made);
	int symbol = column == NODE_COLUMN_STATE ? 2 :
	    column == NODE_COLUMN_FLAG;

	/* The length in bytes is a cheap upper bound for the width. */
	if ((int)strlen(text) + symbol <= least)
		return least;
	return MAX(text_columns(text, ascii) + symbol, least);
}

static int
property_width(const struct ui_data *data, const struct ui *ui, int column)
{
	bool ascii = ui->glyphs == GLYPH_MODE_ASCII;
	int width = properties[column].min;

	/* Leave room for the sort arrow. */
	if (column == ui->order[SCREEN_NODES].column)
		width = (int)strlen(properties[column].title) + 1;
	ROW_EACH(node, data, node)
		width = text_width(node, column, data->now_ns, ascii, width);
	return width < properties[column].max ?
	    width : properties[column].max;
}

int
node_column_width(const struct ui_data *data, const struct ui *ui, int column)
{
	int title;

	if (column < NODE_COLUMN_METRIC)
		return property_width(data, ui, column);
	title = (int)strlen(node_column_title(column));
	if (title > TITLE_MOST)
		title = TITLE_MOST;
	/* Keep headings, which may contain spaces, two spaces apart. */
	return title >= NUMBER_WIDTH ? title + 1 : NUMBER_WIDTH;
}

static enum role
value_role(const struct metric *metric, double value)
{
	if (isnan(value))
		return ROLE_DIM;
	/* High CPU or GPU utilization is normal, so do not highlight it. */
	if (metric->unit != UNIT_percent ||
	    strstr(metric->name, "free") != NULL ||
	    metric == &node_metrics[NODE_METRIC_cpu_busy] ||
	    metric == &node_metrics[NODE_METRIC_gpu_busy])
		return ROLE_TEXT;
	return value >= 95 ? ROLE_MAJOR : value >= 85 ? ROLE_WARNING :
	    ROLE_TEXT;
}

static void
draw_flag(const struct drover_node_row *node, const struct placed *place,
    struct grid *grid, int y)
{
	struct sign sign = sign_severity(node_health_severity(node));

	if (node_health_severity(node) == DROVER_SEVERITY_INFO)
		return;
	grid_glyph(grid, y, place->x, sign.role, sign.glyph);
	grid_text(grid, y, place->x + 1, place->width - 1, sign.role,
	    sign.word);
}

void
node_column_draw(const struct ui *ui, const struct ui_data *data,
    const struct drover_node_row *node, const struct placed *placed,
    struct grid *grid, int y)
{
	char made[FORMAT_BYTES];
	const char *text;

	if (placed->column >= NODE_COLUMN_METRIC) {
		const struct metric *metric =
		    &node_metrics[placed->column - NODE_COLUMN_METRIC];
		double value = metric_value(metric, node);

		/* Most samples of a node with light traffic have no request. */
		if (isnan(value) && metric == &node_metrics[NODE_METRIC_ttft] &&
		    node->state == DROVER_NODE_STATE_UP)
			value = trend_latest(trend_of(&data->trends,
			    data_node_hash(node->name)), NODE_METRIC_ttft);
		grid_right(grid, y, placed->x, placed->width,
		    value_role(metric, value),
		    FORMAT_SHORT(value, metric->unit));
	} else if (placed->column == NODE_COLUMN_STATE) {
		sign_draw(node_health_sign(node), grid, y, placed->x,
		    placed->width);
	} else if (placed->column == NODE_COLUMN_FLAG) {
		draw_flag(node, placed, grid, y);
	} else if (placed->column == NODE_COLUMN_TREND) {
		trend_draw(trend_of(&data->trends,
		    data_node_hash(node->name)), ui->trend, grid, y,
		    placed->x, placed->width);
	} else {
		text = get_property(node, placed->column, data->now_ns, made);
		grid_text(grid, y, placed->x, placed->width,
		    placed->column == NODE_COLUMN_NAME ? ROLE_NAME :
		    ROLE_TEXT, *text == '\0' ? "-" : text);
	}
}

/* Unknown values sort last in both directions. */
static int
compare_metric(const struct metric *metric, const struct drover_node_row *a,
    const struct drover_node_row *b)
{
	double first = metric_value(metric, a);
	double second = metric_value(metric, b);

	if (isnan(first) || isnan(second))
		return isnan(first) - isnan(second);
	return (first > second) - (first < second);
}

static int
compare_time(int64_t a, int64_t b)
{
	return (a > b) - (a < b);
}

int
node_column_compare(int column, const struct drover_node_row *a,
    const struct drover_node_row *b)
{
	char first[FORMAT_BYTES], second[FORMAT_BYTES];

	if (column >= NODE_COLUMN_METRIC)
		return compare_metric(
		    &node_metrics[column - NODE_COLUMN_METRIC], a, b);
	switch (column) {
	case NODE_COLUMN_FLAG:
		return -node_health_compare(a, b);
	case NODE_COLUMN_VERSION:
		return strverscmp(a->version, b->version);
	case NODE_COLUMN_DRAIN_SINCE:
		return compare_time(a->drain_since, b->drain_since);
	case NODE_COLUMN_DRAIN_UNTIL:
		return compare_time(a->drain_deadline, b->drain_deadline);
	default:
		return strcmp(get_property(a, column, 0, first),
		    get_property(b, column, 0, second));
	}
}
