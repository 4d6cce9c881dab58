#include <stdlib.h>
#include <string.h>

#include "lib/util.h"
#include "status/sections.h"
#include "status/status.h"
#include "text.h"
#include "view/view.h"

#define LIST_STEP	12

int
view_detail_rows(const struct ui *ui)
{
	const struct view *view = views[ui->screen];

	return frame_body(ui) >= MAX(14, view->detail_body) ?
	    view->detail_rows : 0;
}

int
view_list_height(const struct ui_list *list)
{
	/* Grow in steps, so that the panel does not jump with every new row. */
	int rows = (list->count / LIST_STEP + 1) * LIST_STEP;

	return MIN(rows, list->page);
}

void
view_list_items(const struct ui_data *data, const struct ui *ui,
    struct ui_list *list, enum drover_core_table table, size_t id,
    uint32_t kind, int (*compare)(const void *, const void *, void *))
{
	const char *row = NULL;
	struct item item = {.kind = kind};
	char text[768];

	while ((row = data_next(data, table, row)) != NULL) {
		item.index = data_slot(data, table, row);
		views[ui->screen]->text(data, ui, &item, text, sizeof(text));
		memcpy(&item.key, row + id, sizeof(item.key));
		if (text_contains(text, ui->filter[ui->screen]))
			list_add(list, item.kind, item.index, item.key);
	}
	if (list->count > 0)
		qsort_r(list->items, (size_t)list->count,
		    sizeof(*list->items), compare, (void *)data);
	list_hold_order(list, 0);
}

void
view_list_mark(const struct ui *ui, int line, struct grid *grid, int y)
{
	if (line != ui->list[ui->screen].cursor || ui->plain)
		return;
	grid_glyph(grid, y, 0, ROLE_KEY, GLYPH_CURSOR);
	grid_select(grid, y, 0, grid->width);
}

void
view_list_nothing(const struct ui *ui, struct grid *grid, int y,
    const char *nothing)
{
	if (ui->list[ui->screen].count == 0)
		grid_rest(grid, y + 1, 2, ROLE_DIM, ui->filter[ui->screen][0] !=
		    '\0' ? VIEW_NO_MATCHES : nothing);
}

void
view_list_draw(const struct ui_data *data, const struct ui *ui,
    struct grid *grid, int y, view_row *draw, const char *nothing)
{
	const struct ui_list *list = &ui->list[ui->screen];
	int i;

	for (i = 0; i < list->page && list->top + i < list->count; i++) {
		draw(data, &list->items[list->top + i], grid, y + i);
		view_list_mark(ui, list->top + i, grid, y + i);
	}
	view_list_nothing(ui, grid, y, nothing);
}

void
view_sheet_draw(const struct ui_data *data, const struct ui *ui,
    const struct table_view *sheet, struct grid *grid, int y,
    const char *nothing)
{
	const struct ui_list *list = &ui->list[ui->screen];
	struct placed placed[TABLE_VIEW_COLUMNS];
	int count = table_view_place(sheet, data, list->items, list->count,
	    grid->width, placed), i;
	bool sortable = views[ui->screen]->sheet != NULL;

	table_view_titles(sheet, placed, count,
	    sortable ? ui->order[ui->screen].column : -1,
	    ui->order[ui->screen].descending, grid, y++);
	for (i = 0; i < list->page && list->top + i < list->count; i++) {
		table_view_row(sheet, placed, count, data,
		    table_view_get(sheet, data, &list->items[list->top + i]),
		    grid, y + i);
		view_list_mark(ui, list->top + i, grid, y + i);
	}
	view_list_nothing(ui, grid, y, nothing);
}

/* Select a model replica together with its backend. */
static void
view_copy_about(const struct ui_data *data, const struct drover_model_row *copy,
    struct selection *selection)
{
	selection->copy = copy;
	selection->backend = data_backend_with_down(data, copy->node,
	    copy->backend);
}

void
view_section_about(const struct section *part, const struct ui_data *data,
    const struct item *item, struct selection *selection)
{
	const void *row;

	/* In a metric section, the index is not a table slot. */
	if (item->index == ITEM_TITLE || part->fields == NULL)
		return;
	row = data_row(data, part->table, item->index);
	if (part->table == DROVER_TABLE_FAULT) {
		view_fault_about(data, row, selection);
		return;
	}
	if (part->table == DROVER_TABLE_HOLD)
		selection->hold = row;
	if (part->table == DROVER_TABLE_BACKEND)
		selection->backend = row;
	if (part->table == DROVER_TABLE_MODEL)
		view_copy_about(data, row, selection);
	if (part->table == DROVER_TABLE_MEMBER)
		selection->wrong = member_is_ill(data, row);
	else
		selection->wrong = part->sign != NULL &&
		    part->sign(data, row).glyph == GLYPH_BAD;
}

bool
view_section_is_folded(const struct ui *ui, const struct item *title)
{
	/* The kernel's counters are folded, unless the user looks for one. */
	bool is_counters = views[ui->screen]->sections[title->kind].fields ==
	    NULL;

	if (is_counters &&
	    (ui->search[0] != '\0' || ui->filter[ui->screen][0] != '\0'))
		return false;
	return is_counters != ui_has(ui->turned, ui->turned_count, title->key);
}

void
view_section_items(const struct ui_data *data, const struct ui *ui,
    struct ui_list *list, uint32_t section, const struct drover_node_row *node)
{
	const struct view *view = views[ui->screen];
	const struct section *part = &view->sections[section];
	struct item item = {section, part->first, 0};
	uint64_t key = section_key(ui->screen == SCREEN_CONSENSUS, part->title);
	int before = list->count;
	char text[512];

	list_add(list, section, ITEM_TITLE, key);
	if (view_section_is_folded(ui,
	    &(struct item){section, ITEM_TITLE, key}))
		return;
	for (; item.index < section_rows(part, data); item.index++) {
		if (node == NULL ? !section_shows(part, data, item.index) :
		    !section_has(part, data, node, item.index))
			continue;
		view->text(data, ui, &item, text, sizeof(text));
		if (text_contains(text, ui->filter[ui->screen]))
			list_add(list, section, item.index,
			    section_row_key(part, data, item.index, key));
	}
	/* Omit empty sections. */
	if (list->count == before + 1)
		list->count = before;
}
