/*
 * The Consensus screen shows the Raft members and the shared drains, holds and
 * notes, with details of the selected row at the bottom.
 */

#include <string.h>

#include "lib/str.h"
#include "state/ui.h"
#include "status/sections.h"
#include "status/status.h"
#include "view/view.h"

#define DETAIL_ROWS	MEMBER_ROWS

#define HEAD_ROWS	1	/* the leader and quorum line */

/* The kind of an item is the index of its section. */

static void
consensus_text(const struct ui_data *data, const struct ui *ui,
    const struct item *item, char *text, size_t size)
{
	const struct section *part = &consensus_sections[item->kind];
	char note[SECTION_NOTE_BYTES];

	(void)ui;
	if (item->index == ITEM_TITLE) {
		str_clip(text, size, part->title);
		return;
	}
	section_row_note(part, data, item->index, note);
	str_fmt(text, size, "%s %s %s",
	    section_row_name(part, data, item->index), part->sign == NULL ?
	    "" : part->sign(data, data_row(data, part->table,
	    item->index)).word, note);
}

static void
consensus_items(const struct ui_data *data, const struct ui *ui,
    struct ui_list *list)
{
	uint32_t section;

	for (section = 0; section < CONSENSUS_SECTIONS; section++)
		view_section_items(data, ui, list, section, NULL);
}

static void
draw_detail(const struct ui_data *data, const struct item *item,
    struct grid *grid, int y)
{
	const struct section *part = &consensus_sections[item->kind];
	const void *row = data_row(data, part->table, item->index);
	const char *node = "";
	char title[DRAIN_LINE_BYTES];
	struct action_text text;
	uint32_t slot;

	/* On a section title, show the details of its first row. */
	for (slot = 0; row == NULL && slot < section_rows(part, data); slot++)
		if (section_shows(part, data, slot))
			row = data_row(data, part->table, slot);
	if (row == NULL)
		return;
	if (part->table == DROVER_TABLE_MEMBER) {
		member_draw(data, row, grid, y);
		return;
	}
	if (part->table == DROVER_TABLE_NODE) {
		node = ((const struct drover_node_row *)row)->name;
		text = drain_describe(row, data->now_ns);
	} else if (part->table == DROVER_TABLE_HOLD) {
		text = hold_describe(row, data->now_ns);
	} else {
		text = note_describe(row, data->now_ns);
	}
	str_fmt(title, sizeof(title), "%s%s%s", node, *node != '\0' ? " " : "",
	    text.title);
	grid_rule(grid, y, title);
	(void)grid_wrapped(grid, y + 1, DETAIL_ROWS - 1, ROLE_TEXT,
	    text.detail);
}

static void
consensus_draw(const struct ui_data *data, const struct ui *ui,
    struct grid *grid)
{
	const struct ui_list *list = &ui->list[SCREEN_CONSENSUS];
	int i, y = frame_top(ui) + HEAD_ROWS;

	member_quorum_draw(data, grid, frame_top(ui));
	for (i = 0; i < list->page && list->top + i < list->count; i++) {
		const struct item *item = &list->items[list->top + i];
		const struct section *part = &consensus_sections[item->kind];

		if (item->index == ITEM_TITLE)
			section_draw_title(part, ui_has(ui->turned,
			    ui->turned_count, item->key), 0, grid, y + i);
		else
			section_draw_row(part, data, item->index, 0, grid,
			    y + i);
		view_list_mark(ui, list->top + i, grid, y + i);
	}
	view_list_nothing(ui, grid, y, "no Raft members");
}

static void
consensus_about(const struct ui_data *data, const struct ui *ui,
    const struct item *item, struct selection *selection)
{
	const struct section *part;

	(void)ui;
	selection->page = "drover-cluster";
	if (item == NULL || item->index == ITEM_TITLE)
		return;
	part = &consensus_sections[item->kind];
	view_section_about(part, data, item, selection);
	selection->node = data_node(data, section_row_name(part, data,
	    item->index));
}

static void
consensus_enter(struct ui *ui, const struct ui_data *data,
    const struct item *item)
{
	const char *name = section_row_name(&consensus_sections[item->kind],
	    data, item->index);
	char node[sizeof(ui->subject.node)];

	/* A hold or a note may name an object on a node, or no node at all. */
	if (str_build(node, sizeof(node), "%.*s", (int)strcspn(name, "/"),
	    name) == 0 && data_node(data, node) != NULL)
		ui_show_node(ui, node);
	else
		ui_say(ui, false, "there is no screen for %s", name);
}

const struct view view_CONSENSUS = {
	.letter = 'C',
	.sections = consensus_sections,
	.items = consensus_items,
	.head_rows = HEAD_ROWS,
	.detail_rows = DETAIL_ROWS,
	.detail_body = 16,
	.text = consensus_text,
	.draw = consensus_draw,
	.detail = draw_detail,
	.about = consensus_about,
	.enter = consensus_enter,
};
