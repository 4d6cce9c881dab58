/* The panel that summarizes one node on the Nodes tab. */

#include <math.h>
#include <string.h>

#include "draw/canvas.h"
#include "draw/format.h"
#include "draw/sign.h"
#include "lib/str.h"
#include "lib/util.h"
#include "status/status.h"
#include "text.h"
#include "view/nodes.h"
#include "view/view.h"

#define FAULTS_MOST	4
#define LINE_BYTES	640
#define LABEL_WIDTH	12
#define FULL_PERCENT	90
#define TREND_WIDTH	32

/* A range of rows that is filled from the top. */
struct rows {
	struct grid	*grid;
	int		 y;
	int		 end;
};

void
node_backend_draw(const struct ui_data *data,
    const struct drover_backend_row *row, struct grid *grid, int y, int x)
{
	bool differs = backend_version_differs(data, row);

	x += 1 + grid_text(grid, y, x, 20, ROLE_TEXT, row->name);
	x += 2 + sign_draw(sign_of(SIGN_BACKEND_STATE, row->state), grid, y, x,
	    grid->width - x);
	if (row->state != DROVER_BACKEND_STATE_UP) {
		grid_rest(grid, y, x, ROLE_TEXT, row->message);
		return;
	}
	if (row->version[0] != '\0')
		x += grid_print(grid, y, x, differs ? ROLE_WARNING : ROLE_TEXT,
		    "%s%s  ", row->version, differs ? " (differs)" : "");
	x += grid_print(grid, y, x, ROLE_TEXT, "%s loaded",
	    FORMAT_SHORT(row->models_loaded, UNIT_count));
	x += grid_print(grid, y, x, ROLE_TEXT, "  responds in %s",
	    FORMAT_SHORT(row->probe_time, UNIT_ms));
	if (isfinite(row->tokens))
		x += grid_print(grid, y, x, ROLE_TEXT, "  %s tok/s",
		    FORMAT_SHORT(row->tokens, UNIT_per_s));
	grid_print(grid, y, x + 2, ROLE_DIM, "%s", row->url);
}

/* Collect the node's most important active faults, in display order. */
static int
collect_faults(const struct ui_data *data, const char *node,
    const struct drover_fault_row *faults[FAULTS_MOST])
{
	int count = 0, i;

	ROW_EACH(row, data, fault) {
		if (strcmp(row->node, node) != 0 || fault_is_over(row))
			continue;
		for (i = count; i > 0 && fault_order(data, row,
		    faults[i - 1]) < 0; i--)
			if (i < FAULTS_MOST)
				faults[i] = faults[i - 1];
		if (i < FAULTS_MOST)
			faults[i] = row;
		if (count < FAULTS_MOST)
			count++;
	}
	return count;
}

const char *
node_procedure(const struct ui_data *data, const struct drover_node_row *node)
{
	const struct drover_fault_row *faults[FAULTS_MOST];

	if (collect_faults(data, node->name, faults) > 0 &&
	    faults[0]->page[0] != '\0')
		return faults[0]->page;
	return node->state == DROVER_NODE_STATE_DOWN ?
	    event_page("node.down") : "";
}

/* Add a fault, followed by its plan if that is waiting for an operator. */
static void
add_fault(const struct ui_data *data, const struct drover_fault_row *fault,
    struct hurdles *notes)
{
	const struct drover_plan_row *plan = plan_of_fault(data, fault->id);
	struct sign sign = sign_severity(fault->severity);
	char phrase[192];

	hurdles_add(notes, sign.role, sign.glyph, "%s (since %s): %s",
	    FAULT_HEADLINE(fault), FORMAT_MOMENT(fault->since, data->now_ns),
	    fault->text);
	if (plan == NULL || !plan_waits(plan))
		return;
	plan_phrase(plan, data->now_ns, phrase, sizeof(phrase));
	hurdles_add(notes, ROLE_WARNING, GLYPH_ARROW, "its repair (%s) %s",
	    plan->strategy, phrase);
}

static void
add_problems(const struct ui_data *data, const struct drover_node_row *node,
    struct hurdles *notes)
{
	const struct drover_fault_row *faults[FAULTS_MOST];
	struct sign sign = sign_of(SIGN_NODE_STATE, node->state);
	int count = collect_faults(data, node->name, faults);
	char line[DRAIN_LINE_BYTES];

	node_health_line(node, data->now_ns, line);
	if (line[0] != '\0')
		hurdles_add(notes, sign.role, sign.glyph, "%s", line);
	drain_line(node, data->now_ns, line);
	if (line[0] != '\0')
		hurdles_add(notes, ROLE_NOTICE, GLYPH_AWAY, "%s", line);
	/* Do not repeat the reason why the node is down. */
	for (int i = 0; i < count; i++)
		if (strcmp(faults[i]->text, node->state_reason) != 0)
			add_fault(data, faults[i], notes);
	ROW_EACH(row, data, process)
		if (strcmp(row->node, node->name) == 0 &&
		    process_is_ill(data, row))
			hurdles_add(notes, ROLE_MINOR, GLYPH_ALARM,
			    "droverd process %s %s%s%s", row->name,
			    process_trouble(row), row->message[0] != '\0' ?
			    ": " : "", row->message);
}

static void
add_remarks(const struct ui_data *data, const char *node, struct hurdles *notes)
{
	char line[DRAIN_LINE_BYTES];

	ROW_EACH(hold, data, hold) {
		if (!hold_concerns(hold, node))
			continue;
		hold_line(hold, data->now_ns, line);
		hurdles_add(notes, ROLE_NOTICE, GLYPH_SHUT, "%s", line);
	}
	ROW_EACH(note, data, note) {
		if (strcmp(note->object, node) != 0)
			continue;
		note_line(note, data->now_ns, line);
		hurdles_add(notes, ROLE_TEXT, GLYPH_INFO, "%s", line);
	}
	ROW_EACH(row, data, server_note)
		if (row->notable && strcmp(row->node, node) == 0)
			hurdles_add(notes, ROLE_TEXT, GLYPH_WARNING, "%s: %s",
			    row->backend, row->text);
}

/* Draw a percentage, unless it is unknown.  Returns true if it was drawn. */
static bool
put_meter(struct rows *rows, const char *label, double percent, enum role role,
    const char *text)
{
	struct grid *grid = rows->grid;
	int x = 2 + LABEL_WIDTH, width = grid->width / 5, y = rows->y;

	if (isnan(percent) || y >= rows->end)
		return false;
	grid_text(grid, y, 2, LABEL_WIDTH - 1, ROLE_HEAD, label);
	panel_meter(grid, y, x, width, percent, role);
	grid_right(grid, y, x + width, 5, ROLE_STRONG,
	    FORMAT_SHORT(percent, UNIT_percent));
	grid_print(grid, y, x + width + 6, ROLE_TEXT, "used%s%s",
	    text[0] != '\0' && text[0] != ' ' ? ", " : "", text);
	rows->y++;
	return true;
}

/* Append a value between two words, unless it is unknown. */
static void
add_value(char text[LINE_BYTES], const char *before, double value,
    enum unit unit, const char *after)
{
	if (!isnan(value))
		str_add(text, LINE_BYTES, "%s%s%s", text[0] != '\0' ? before :
		    "", FORMAT_SHORT(value, unit), after);
}

static void
put_trend(const struct ui_data *data, const struct ui *ui,
    const struct drover_node_row *node, enum node_metric metric,
    const struct rows *rows)
{
	/* In a cluster, the table has the sparklines. */
	if (!ui->plain && ui->width >= 4 * TREND_WIDTH &&
	    !data_has_others(data))
		trend_draw(trend_of(&data->trends, data_node_hash(node->name)),
		    metric, rows->grid, rows->y - 1, ui->width - TREND_WIDTH,
		    TREND_WIDTH);
}

static enum role
colour_share(double percent)
{
	return percent >= FULL_PERCENT ? ROLE_WARNING : ROLE_TREND;
}

static void
put_machine(const struct ui_data *data, const struct ui *ui,
    const struct drover_node_row *node, struct rows *rows)
{
	char cpu[LINE_BYTES] = "", memory[LINE_BYTES] = "";

	add_value(cpu, "", node->cpus, UNIT_count, " CPUs");
	add_value(cpu, ", ", node->temperature_max, UNIT_celsius, "");
	if (put_meter(rows, "CPU", node->cpu_busy, ROLE_CURVE_4, cpu))
		put_trend(data, ui, node, NODE_METRIC_cpu_busy, rows);
	add_value(memory, "", node->memory_available, UNIT_bytes, " free");
	add_value(memory, " of ", node->memory_total, UNIT_bytes, "");
	if (put_meter(rows, "memory", node->memory_used,
	    colour_share(node->memory_used), memory))
		put_trend(data, ui, node, NODE_METRIC_memory_used, rows);
}

static void
put_devices(const struct ui_data *data, const char *node,
    enum drover_device_kind kind, struct rows *rows)
{
	bool is_gpu = kind == DROVER_DEVICE_KIND_GPU;
	const struct drover_device_row *last = NULL;

	if (serving_is_away(&data->serving, node))
		return;
	ROW_EACH_WITH_DOWN(row, data, device) {
		char label[LINE_BYTES], text[LINE_BYTES];
		const char *slash;
		double share = row->used_share;

		if (row->kind != kind || strcmp(row->node, node) != 0)
			continue;
		slash = strchr(row->name, '/');
		text[0] = '\0';
		/* The models and the state are often on one file system. */
		if (!is_gpu && last != NULL && last->size == row->size &&
		    fabs(last->used_share - row->used_share) < 0.1)
			continue;
		last = row;
		str_fmt(label, sizeof(label), "%s%s %s", is_gpu ? "GPU " : "",
		    slash != NULL ? slash + 1 : row->name,
		    is_gpu ? "mem" : "disk");
		/* Agree with DISK FREE, which is a share of the whole size. */
		if (!is_gpu && row->used + row->free < 0.99 * row->size) {
			share = 100 - 100 * row->free / row->size;
			str_clip(text, sizeof(text), " or reserved");
		}
		add_value(text, ", ", isnan(row->free) ? row->size - row->used :
		    row->free, UNIT_bytes, " free");
		add_value(text, " of ", row->size, UNIT_bytes, "");
		if (is_gpu)
			add_value(text, ", ", row->busy, UNIT_percent, " busy");
		str_add(text, sizeof(text), "  %s", row->label);
		put_meter(rows, label, share, is_gpu ? ROLE_TREND :
		    colour_share(row->used_share), text);
	}
}

/* With one node, the list above the panel already has the backends. */
static void
put_backends(const struct ui_data *data, const struct drover_node_row *node,
    struct rows *rows)
{
	bool found = false;

	ROW_EACH_WITH_DOWN(row, data, backend) {
		if (strcmp(row->node, node->name) != 0)
			continue;
		found = true;
		if (data_has_others(data) && rows->y < rows->end)
			node_backend_draw(data, row, rows->grid, rows->y++, 2);
	}
	if (!found && node_health_is_up(node) && !node->agentless &&
	    rows->y < rows->end)
		grid_rest(rows->grid, rows->y++, 2, ROLE_DIM,
		    "no model server found; see backend in drover.conf(5)");
}

void
node_identity_draw(const struct drover_node_row *node, struct grid *grid,
    int y, int x)
{
	char text[LINE_BYTES];

	str_fmt(text, sizeof(text), " %s  %s %s", node->address,
	    node->agentless ? "watched by" : "droverd",
	    node->agentless ? node->router : node->version);
	str_add(text, sizeof(text), "  %s", node->system);
	add_value(text, ", up ", node->uptime, UNIT_seconds, "");
	str_add(text, sizeof(text), " ");
	grid_rest(grid, y, x, ROLE_DIM, text);
}

void
node_detail_draw(const struct ui_data *data, const struct ui *ui,
    const struct drover_node_row *node, struct grid *grid, int y, int height)
{
	struct rows rows = {grid, y + 1, y + height};
	struct hurdles notes;

	if (node == NULL || height < 4)
		return;
	grid_rule(grid, y, data_has_others(data) ? node->name : "resources");
	if (data_has_others(data))
		node_identity_draw(node, grid, y, 4 + text_columns(node->name,
		    grid->mode == GLYPH_MODE_ASCII));
	notes.count = 0;
	add_problems(data, node, &notes);
	add_remarks(data, node->name, &notes);
	/* Reserve rows for the notes, up to half of the panel. */
	rows.end -= MIN(hurdle_rows_count(&notes, grid->width), height / 2);
	put_backends(data, node, &rows);
	put_machine(data, ui, node, &rows);
	put_devices(data, node->name, DROVER_DEVICE_KIND_GPU, &rows);
	put_devices(data, node->name, DROVER_DEVICE_KIND_FILESYSTEM, &rows);
	hurdle_rows_draw(&notes, grid, rows.y, y + height - rows.y,
	    "Enter shows all");
}
