/*
 * The Nodes tab shows the node table, the state of the cluster and the selected
 * node.  A single node needs no table, and is listed with its backends.
 */

#include <math.h>
#include <stdlib.h>
#include <string.h>

#include "draw/sign.h"
#include "lib/str.h"
#include "lib/util.h"
#include "state/ui.h"
#include "status/status.h"
#include "text.h"
#include "view/gpus.h"
#include "view/nodes.h"

#define LIST_STEP	5	/* rows by which a single node's list grows */
#define DRAINS_MOST	3
#define SPEEDS_LISTED	8
#define SLOWEST_RATIO	1.2	/* a smaller difference of speeds is noise */
#define MACHINE_LEAST	7
#define MACHINE_ROWS	11	/* further rows go to the other panels */
#define SINGLE_ROWS	9
#define CAPACITY_ROWS	8
#define CAPACITY_NODES	16	/* a forecast for more is too slow to poll */
#define CARD_ROWS	18
#define CARD_WIDTH	60

enum kind { KIND_NODE, KIND_BACKEND, KIND_MODEL, KIND_PEER };

struct sorting {
	const struct ui_data	*data;
	const struct ui		*ui;
};

/* The heights of the panels, from top to bottom. */
struct nodes_panels {
	int	table;
	int	cluster;
	int	machine;
	int	cards;
	int	capacity;
};

static bool
has_gpus(const struct ui_data *data)
{
	ROW_EACH(row, data, device)
		if (row->kind == DROVER_DEVICE_KIND_GPU)
			return true;
	return false;
}

/* The heights do not depend on the selection, so that nothing jumps. */
static struct nodes_panels
size_panels(const struct ui_data *data, const struct ui *ui)
{
	int body = frame_body(ui), rows = ui->list[SCREEN_NODES].count;
	struct nodes_panels panels = {.table = body};
	int nodes = 0, drains = 0, spare;

	ROW_EACH(node, data, node) {
		nodes++;
		drains += node->drain != DROVER_NODE_DRAIN_NONE;
	}
	if (body < 14 || nodes == 0)
		return panels;
	if (nodes > 1)
		panels.cluster = 2 + MIN(drains, MIN(DRAINS_MOST, body / 12));
	rows = nodes > 1 ? MAX(rows, nodes) + 1 :
	    (rows / LIST_STEP + 1) * LIST_STEP;
	panels.table = MIN(rows, body - panels.cluster -
	    MAX(body / 3, MACHINE_LEAST));
	panels.machine = body - panels.table - panels.cluster;
	spare = panels.machine - (nodes > 1 ? MACHINE_ROWS : SINGLE_ROWS);
	if (spare - CAPACITY_ROWS > GPU_CARD_ROWS && has_gpus(data))
		panels.cards = MIN(spare - CAPACITY_ROWS, CARD_ROWS);
	if (spare - panels.cards >= 2 && nodes <= CAPACITY_NODES &&
	    !ui->replay.active)
		panels.capacity = spare - panels.cards;
	panels.machine -= panels.cards + panels.capacity;
	return panels;
}

bool
nodes_show_capacity(const struct ui_data *data, const struct ui *ui)
{
	return size_panels(data, ui).capacity > 0;
}

static int
nodes_first(const struct ui_data *data, const struct ui *ui)
{
	return frame_top(ui) + data_has_others(data);
}

static int
nodes_page(const struct ui_data *data, const struct ui *ui)
{
	return size_panels(data, ui).table - data_has_others(data);
}

static int
compare_nodes(const void *one, const void *other, void *context)
{
	const struct sorting *sorting = context;
	const struct item *first = one, *second = other;
	const struct drover_node_row *a = data_row(sorting->data,
	    DROVER_TABLE_NODE, first->index);
	const struct drover_node_row *b = data_row(sorting->data,
	    DROVER_TABLE_NODE, second->index);
	const struct order *by = &sorting->ui->order[SCREEN_NODES];
	int order, column = by->column;

	order = node_column_compare(column, a, b);
	if (by->descending && !(column >= NODE_COLUMN_METRIC &&
	    (isnan(metric_value(&node_metrics[column - NODE_COLUMN_METRIC],
	    a)) || isnan(metric_value(
	    &node_metrics[column - NODE_COLUMN_METRIC], b)))))
		order = -order;
	return order != 0 ? order : strcmp(a->name, b->name);
}

static void
row_text(const struct drover_node_row *node, char *text, size_t size)
{
	str_fmt(text, size, "%s %s %s %s %s %s %s %s", node->name,
	    node_health_sign(node).word, node->model, node->zone,
	    node->address, node->system, node->drain_who,
	    node->drain_reason);
}

/* Collect and sort the matching nodes. */
static void
collect_nodes(const struct ui_data *data, const struct ui *ui,
    struct ui_list *list)
{
	struct sorting sorting = {data, ui};
	const char *filter = ui->filter[SCREEN_NODES];
	char text[640] = "";
	uint64_t key;

	ROW_EACH(node, data, node) {
		if (filter[0] != '\0')
			row_text(node, text, sizeof(text));
		if (!text_contains(text, filter))
			continue;
		key = data_node_hash(node->name);
		list_add(list, KIND_NODE,
		    data_slot(data, DROVER_TABLE_NODE, node), key);
	}
	if (list->count > 0)
		qsort_r(list->items, (size_t)list->count,
		    sizeof(*list->items), compare_nodes, &sorting);
	list_hold_order(list, 0);
}

static void
add_backends(const struct ui_data *data, struct ui_list *list, const char *node,
    uint64_t node_key)
{
	uint64_t key;

	ROW_EACH_WITH_DOWN(row, data, backend) {
		if (strcmp(row->node, node) != 0)
			continue;
		key = text_hash(node_key, row->name);
		list_add(list, KIND_BACKEND, data_slot(data,
		    DROVER_TABLE_BACKEND, row), key);
		ROW_EACH(replica, data, model)
			if (replica->state == DROVER_MODEL_STATE_LOADED &&
			    strcmp(replica->backend, row->name) == 0 &&
			    strcmp(replica->node, node) == 0)
				list_add(list, KIND_MODEL, data_slot(data,
				    DROVER_TABLE_MODEL, replica),
				    text_hash(key, replica->name));
	}
}

static void
peer_text(const struct drover_peer_row *peer, char *text, size_t size)
{
	str_fmt(text, size, "@%s %s", peer->name, peer->url);
}

/* Peer clusters are listed after all nodes. */
static void
add_peers(const struct ui_data *data, const struct ui *ui, struct ui_list *list)
{
	const struct drover_peer_row *peer = NULL;
	char text[256];

	while ((peer = peer_next(data, peer)) != NULL) {
		peer_text(peer, text, sizeof(text));
		if (text_contains(text, ui->filter[SCREEN_NODES]))
			list_add(list, KIND_PEER, data_slot(data,
			    DROVER_TABLE_PEER, peer), text_hash(KIND_PEER,
			    peer->name));
	}
}

static void
nodes_items(const struct ui_data *data, const struct ui *ui,
    struct ui_list *list)
{
	struct item *nodes;
	int count, i;

	collect_nodes(data, ui, list);
	count = list->count;
	nodes = malloc((size_t)count * sizeof(*nodes) + 1);
	if (nodes == NULL || count == 0) {
		free(nodes);
		add_peers(data, ui, list);
		return;
	}
	memcpy(nodes, list->items, (size_t)count * sizeof(*nodes));
	list->count = 0;
	for (i = 0; i < count; i++) {
		const struct drover_node_row *node =
		    data_row(data, DROVER_TABLE_NODE, nodes[i].index);

		list_add(list, KIND_NODE, nodes[i].index, nodes[i].key);
		if (ui_has(ui->turned, ui->turned_count, nodes[i].key) ||
		    !data_has_others(data))
			add_backends(data, list, node->name, nodes[i].key);
	}
	add_peers(data, ui, list);
	free(nodes);
}

static void
nodes_text(const struct ui_data *data, const struct ui *ui,
    const struct item *item, char *text, size_t size)
{
	const struct drover_backend_row *backend;
	const struct drover_model_row *loaded;

	(void)ui;
	*text = '\0';
	if (item->kind == KIND_NODE) {
		row_text(data_row(data, DROVER_TABLE_NODE, item->index),
		    text, size);
	} else if (item->kind == KIND_PEER) {
		peer_text(data_row(data, DROVER_TABLE_PEER, item->index),
		    text, size);
	} else if (item->kind == KIND_BACKEND) {
		backend = data_row(data, DROVER_TABLE_BACKEND, item->index);
		str_fmt(text, size, "%s %s", backend->name, backend->url);
	} else {
		loaded = data_row(data, DROVER_TABLE_MODEL, item->index);
		str_clip(text, size, loaded->name);
	}
}

static void
draw_titles(const struct ui *ui, const struct placed *placed, int count,
    struct grid *grid, int y)
{
	const struct order *by = &ui->order[SCREEN_NODES];
	char title[64];
	int i;

	for (i = 0; i < count; i++) {
		int column = placed[i].column;
		enum role role = column == by->column ? ROLE_SORTED : ROLE_HEAD;
		int width = placed[i].width, x = placed[i].x;

		str_clip(title, sizeof(title), node_column_title(column));
		if (column == NODE_COLUMN_TREND)
			str_fmt(title, sizeof(title), "%s %ds",
			    node_metrics[ui->trend].title,
			    trend_seconds(width));
		if (node_column_is_text(column))
			x += grid_text(grid, y, x, width, role, title);
		else
			grid_right(grid, y, x, width, role, title);
		if (column != by->column)
			continue;
		if (!node_column_is_text(column))
			x = width > (int)strlen(title) ?
			    x + width - (int)strlen(title) - 1 : x - 1;
		grid_glyph(grid, y, x, role, by->descending ?
		    GLYPH_FALLING : GLYPH_RISING);
	}
	if (ui->flow.state == FLOW_NONE && ui->chooser == CHOOSER_NONE)
		grid_underline(grid, y, ROLE_HEAD);
}

static void
draw_model(const struct ui_data *data, const struct drover_model_row *row,
    struct grid *grid, int y, int x)
{
	struct gpu_use use = serving_gpu_use(data, row->name, row->node,
	    row->backend);

	x += 2 + MAX(grid_text(grid, y, x, 32, ROLE_TEXT, row->name), 24);
	x += 2 + sign_draw(use.is_unwanted ? sign_on_cpu(use.share) :
	    sign_of(SIGN_MODEL_STATE, row->state), grid, y, x, grid->width - x);
	x += 2 + grid_print(grid, y, x, ROLE_TEXT, "%s  %s",
	    FORMAT_LONG(row->memory, UNIT_bytes), row->quantization);
	if (use.share < 100)
		grid_print(grid, y, x, ROLE_TEXT, "%s GPU  %s",
		    FORMAT_LONG(use.share, UNIT_percent), gpu_use_label(&use));
}

static void
draw_single_node(const struct drover_node_row *node, struct grid *grid, int y)
{
	int x = 4 + grid_text(grid, y, 2, 24, ROLE_NAME, node->name);

	x += sign_draw(node_health_sign(node), grid, y, x, grid->width - x);
	node_identity_draw(node, grid, y, x + 1);
}

static void
draw_item(const struct ui_data *data, const struct ui *ui,
    const struct item *item, const struct placed *placed, int count,
    struct grid *grid, int y)
{
	int i;

	if (item->kind == KIND_PEER) {
		peer_draw(data, data_row(data, DROVER_TABLE_PEER,
		    item->index), grid, y);
		return;
	}
	if (item->kind != KIND_NODE) {
		int x = item->kind == KIND_BACKEND ? 4 : 6;

		grid_glyph(grid, y, x - 2, ROLE_DIM, GLYPH_BRANCH);
		if (item->kind == KIND_BACKEND)
			node_backend_draw(data, data_row(data,
			    DROVER_TABLE_BACKEND, item->index), grid, y, x);
		else
			draw_model(data, data_row(data, DROVER_TABLE_MODEL,
			    item->index), grid, y, x);
		return;
	}
	if (ui_has(ui->marks, ui->mark_count, item->key))
		grid_glyph(grid, y, 1, ROLE_KEY, GLYPH_MARK);
	if (count == 0)
		draw_single_node(data_row(data, DROVER_TABLE_NODE, item->index),
		    grid, y);
	for (i = 0; i < count; i++)
		node_column_draw(ui, data, data_row(data,
		    DROVER_TABLE_NODE, item->index), &placed[i], grid, y);
}

/* A backend or model belongs to the node above it. */
static const struct drover_node_row *
item_node(const struct ui_data *data, const struct item *item)
{
	if (item == NULL || item->kind == KIND_PEER)
		return NULL;
	while (item->kind != KIND_NODE)
		item--;
	return data_row(data, DROVER_TABLE_NODE, item->index);
}

/* A model belongs to the backend above it. */
static const struct drover_backend_row *
item_backend(const struct ui_data *data, const struct item *item)
{
	while (item->kind == KIND_MODEL)
		item--;
	return item->kind != KIND_BACKEND ? NULL :
	    data_row(data, DROVER_TABLE_BACKEND, item->index);
}

int
nodes_get_cards(const struct ui_data *data, const struct ui *ui,
    const struct drover_device_row *gpus[GRAPH_CURVES])
{
	const struct drover_node_row *node = item_node(data,
	    list_here(&ui->list[SCREEN_NODES]));
	int count = 0, most = MIN(ui->width / CARD_WIDTH, GRAPH_CURVES);

	if (node == NULL || size_panels(data, ui).cards == 0)
		return 0;
	ROW_EACH(row, data, device)
		if (row->kind == DROVER_DEVICE_KIND_GPU && count < most &&
		    strcmp(row->node, node->name) == 0)
			gpus[count++] = row;
	return count;
}

static void
draw_cards(const struct ui_data *data, const struct ui *ui, struct grid *grid,
    int y, int rows)
{
	const struct drover_device_row *gpus[GRAPH_CURVES];
	int count = nodes_get_cards(data, ui, gpus);

	for (int i = 0; i < count; i++)
		gpu_card_draw(data, ui, gpus[i], (struct panel){y,
		    i * (grid->width / count), rows, grid->width / count},
		    grid);
}

/*
 * Choose the model by which to compare the nodes: the one whose replicas differ
 * the most if that is notable, or else the one on the most nodes.  The speeds
 * of different models say nothing about their nodes.
 */
static const struct model_summary *
choose_yardstick(const struct ui_serving *serving)
{
	const struct model_summary *uneven = NULL, *widest = NULL;
	double ratio = SLOWEST_RATIO;

	for (uint32_t i = 0; i < serving->count; i++) {
		const struct model_summary *served = &serving->models[i];
		const struct residence *own = &served->residence;

		if (!own->is_loaded || own->node_count < 2 || !(own->speed > 0))
			continue;
		if (own->top_speed / own->speed > ratio) {
			ratio = own->top_speed / own->speed;
			uneven = served;
		}
		if (widest == NULL ||
		    own->node_count > widest->residence.node_count)
			widest = served;
	}
	return uneven != NULL ? uneven : widest;
}

struct node_speed {
	const char	*node;
	double		 speed;
};

/* Keep the slowest replica of each node, for the slowest nodes, in order. */
static int
add_speed(struct node_speed list[SPEEDS_LISTED + 1], int count,
    struct node_speed one)
{
	int i = 0;

	while (i < count && strcmp(list[i].node, one.node) != 0)
		i++;
	if (i < count && list[i].speed <= one.speed)
		return count;
	count += i == count;
	for (; i > 0 && list[i - 1].speed > one.speed; i--)
		list[i] = list[i - 1];
	list[i] = one;
	return MIN(count, SPEEDS_LISTED);
}

static void
draw_speeds(const struct ui_data *data, struct grid *grid, int y, int x)
{
	const struct model_summary *served = choose_yardstick(&data->serving);
	char model[MODEL_NAME_BYTES], text[DRAIN_LINE_BYTES];
	struct node_speed list[SPEEDS_LISTED + 1];
	double speed;
	int count = 0;

	if (served == NULL)
		return;
	ROW_EACH(row, data, model)
		if (row->state == DROVER_MODEL_STATE_LOADED &&
		    model_name_same(row->name, served->name) &&
		    (speed = serving_replica_use(data, row).speed) > 0)
			count = add_speed(list, count,
			    (struct node_speed){row->node, speed});
	if (count < 2)
		return;
	str_fmt(text, sizeof(text), " %s, slowest first:",
	    served_format_name(served->name, model));
	for (int i = 0; i < count; i++)
		str_add(text, sizeof(text), " %s %s%s%s", list[i].node,
		    FORMAT_SHORT(list[i].speed, UNIT_per_s),
		    i == 0 ? " tok/s" : "", i + 1 < count ? "," : " ");
	grid_rest(grid, y, x, ROLE_TEXT, text);
}

/* Draw the leader, the quorum and as many drains as fit. */
static void
draw_cluster(const struct ui_data *data, struct grid *grid, int y, int rows)
{
	char line[DRAIN_LINE_BYTES];
	int end = y + rows;

	if (rows == 0)
		return;
	grid_rule(grid, y, "cluster");
	draw_speeds(data, grid, y++, (int)strlen("-- cluster --"));
	member_quorum_draw(data, grid, y++);
	ROW_EACH(node, data, node) {
		if (node->drain == DROVER_NODE_DRAIN_NONE || y == end)
			continue;
		drain_line(node, data->now_ns, line);
		grid_print(grid, y++, 0, ROLE_NOTICE, "%s: %s", node->name,
		    line);
	}
}

static void
nodes_draw(const struct ui_data *data, const struct ui *ui, struct grid *grid)
{
	const struct ui_list *list = &ui->list[SCREEN_NODES];
	const struct item *here = list_here(list);
	struct nodes_panels panels = size_panels(data, ui);
	struct placed placed[UI_COLUMNS];
	int count = 0, y = nodes_first(data, ui);

	if (data_has_others(data)) {
		count = node_columns_place(ui, data, placed);
		draw_titles(ui, placed, count, grid, y - 1);
	}
	for (int i = 0; i < list->page && list->top + i < list->count; i++) {
		draw_item(data, ui, &list->items[list->top + i], placed,
		    count, grid, y + i);
		view_list_mark(ui, list->top + i, grid, y + i);
	}
	view_list_nothing(ui, grid, y, "no nodes yet");
	y = frame_top(ui) + panels.table;
	draw_cluster(data, grid, y, panels.cluster);
	y += panels.cluster;
	if (here != NULL && here->kind == KIND_PEER)
		peer_detail_draw(data, data_row(data, DROVER_TABLE_PEER,
		    here->index), grid, y, panels.machine);
	else
		node_detail_draw(data, ui, item_node(data, here), grid, y,
		    panels.machine);
	draw_cards(data, ui, grid, y + panels.machine, panels.cards);
	if (panels.capacity > 0)
		capacity_panel_draw(ui, grid,
		    y + panels.machine + panels.cards);
}

static void
nodes_about(const struct ui_data *data, const struct ui *ui,
    const struct item *item, struct selection *selection)
{
	const struct drover_node_row *node;

	(void)ui;
	if (item == NULL)
		return;
	if (item->kind == KIND_PEER) {
		selection->wrong = peer_worst(data, data_row(data,
		    DROVER_TABLE_PEER, item->index))->state !=
		    DROVER_BACKEND_STATE_UP;
		selection->page = "drover-router";
	}
	node = item_node(data, item);
	if (node == NULL)
		return;
	selection->backend = item_backend(data, item);
	if (item->kind == KIND_MODEL)
		selection->copy = data_row(data, DROVER_TABLE_MODEL,
		    item->index);
	selection->node = node;
	selection->wrong = item->kind == KIND_NODE &&
	    (node_health_severity(node) > DROVER_SEVERITY_INFO ||
	    drain_state(node) != DROVER_NODE_STATE_UP);
	selection->waits = plan_of_node(data, node->name);
	selection->page = node_procedure(data, node);
}

static void
nodes_enter(struct ui *ui, const struct ui_data *data, const struct item *item)
{
	const struct drover_peer_row *peer;

	if (item->kind != KIND_PEER) {
		ui_show_node(ui, item_node(data, item)->name);
		return;
	}
	peer = data_row(data, DROVER_TABLE_PEER, item->index);
	str_set(ui->want_path, sizeof(ui->want_path), peer->name);
	ui->want |= WANT_VISIT;
}

/* A peer cluster cannot be unfolded and has no local log. */
static bool
nodes_key(struct ui *ui, enum key key)
{
	const struct item *here = list_here(&ui->list[SCREEN_NODES]);

	if (here == NULL || here->kind != KIND_PEER || (key != KEY_TREE &&
	    key != KEY_LEFT && key != KEY_RIGHT))
		return false;
	ui_say(ui, true, "no node is selected");
	return true;
}

const struct view view_NODES = {
	.letter = 'N',
	.items = nodes_items,
	.page = nodes_page,
	.first = nodes_first,
	.text = nodes_text,
	.draw = nodes_draw,
	.about = nodes_about,
	.enter = nodes_enter,
	.key = nodes_key,
};
