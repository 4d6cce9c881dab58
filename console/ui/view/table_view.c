#include <math.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>

#include "data/serving.h"
#include "lib/str.h"
#include "state/ui.h"
#include "text.h"
#include "view/table_view.h"

#define ROWS_MEASURED	200

const void *
table_view_get(const struct table_view *sheet, const struct model *model,
    const struct item *item)
{
	if (sheet->table != DROVER_TABLES)
		return model_row(model, sheet->table, item->index);
	return item->index < model->serving.count ?
	    &model->serving.models[item->index] : NULL;
}

/* Return the gap before a column.  Headings are at least two spaces apart. */
static int
gap_before(const struct table_view *sheet, const bool *gone, int i)
{
	const struct column *column = &sheet->columns[i], *left;
	int before = i - 1, blank;

	while (before >= 0 && gone[before])
		before--;
	if (before < 0)
		return 0;
	left = &sheet->columns[before];
	blank = (left->text ? left->width - (int)strlen(left->title) : 0) +
	    (column->text ? 0 : column->width - (int)strlen(column->title));
	return blank > 0 ? 1 : 2;
}

static int
total_width(const struct table_view *sheet, const bool *gone)
{
	int i, width = TABLE_VIEW_FIRST;

	for (i = 0; i < sheet->count; i++)
		if (!gone[i])
			width += gap_before(sheet, gone, i) +
			    sheet->columns[i].width;
	return width;
}

/* Return the next column to drop, or -1 if only columns of rank 0 remain. */
static int
find_least_needed(const struct table_view *sheet, const bool *gone)
{
	int i, found = -1, rank = 0;

	for (i = 0; i < sheet->count; i++) {
		if (gone[i] || sheet->columns[i].rank <= rank)
			continue;
		found = i;
		rank = sheet->columns[i].rank;
	}
	return found;
}

/* Return the width of the longest text in the first rows of a column. */
static int
measure_column(const struct table_view *sheet, const struct model *model,
    const struct item *rows, int row_count, int column)
{
	struct table_cell cell;
	int i, columns, most = 0;

	for (i = 0; i < row_count && i < ROWS_MEASURED; i++) {
		cell.text = cell.made;
		cell.glyph = GLYPHS;
		sheet->fill(model, table_view_get(sheet, model, &rows[i]),
		    column, &cell);
		columns = text_columns(cell.text, false);
		most = columns > most ? columns : most;
	}
	return most;
}

int
table_view_place(const struct table_view *sheet, const struct model *model,
    const struct item *rows, int row_count, int width,
    struct placed placed[TABLE_VIEW_COLUMNS])
{
	bool gone[TABLE_VIEW_COLUMNS] = {false};
	int i, spare, more, wanted, places = 0, x = TABLE_VIEW_FIRST;

	while ((spare = width - total_width(sheet, gone)) < 0 &&
	    (i = find_least_needed(sheet, gone)) >= 0)
		gone[i] = true;
	for (i = 0; i < sheet->count; i++) {
		const struct column *column = &sheet->columns[i];

		if (gone[i])
			continue;
		wanted = column->most == 0 ||
		    spare <= 0 ? 0 : measure_column(sheet,
		    model, rows, row_count, i);
		wanted = wanted < column->most ? wanted : column->most;
		more = wanted - column->width;
		more = more < spare ? more : spare;
		more = more > 0 ? more : 0;
		spare -= more;
		x += gap_before(sheet, gone, i);
		placed[places++] = (struct placed){i, x,
			column->width + more};
		x += column->width + more;
	}
	return places;
}

void
table_view_titles(const struct table_view *sheet, const struct placed *placed,
    int count, int sorted, bool descending, struct grid *grid, int y)
{
	int i, x, width;

	for (i = 0; i < count; i++) {
		const struct column *column = &sheet->columns[placed[i].column];
		bool here = placed[i].column == sorted;
		enum role role = here ? ROLE_SORTED : ROLE_HEAD;

		x = placed[i].x;
		width = placed[i].width;
		if (column->text)
			grid_text(grid, y, x, width, role, column->title);
		else
			grid_right(grid, y, x, width, role, column->title);
		/*
		 * If the heading fills its column, the arrow goes in the gap.
		 */
		if (here)
			grid_glyph(grid, y, column->text ?
			    x + (int)strlen(column->title) :
			    x + width - (int)strlen(column->title) - 1, role,
			    descending ? GLYPH_FALLING : GLYPH_RISING);
	}
}

void
table_view_row(const struct table_view *sheet, const struct placed *placed,
    int count, const struct model *model, const void *row, struct grid *grid,
    int y)
{
	int i;

	for (i = 0; i < count; i++) {
		struct table_cell cell = {.text = cell.made,
			.role = ROLE_TEXT, .glyph = GLYPHS};
		int x = placed[i].x, width = placed[i].width;

		sheet->fill(model, row, placed[i].column, &cell);
		if (cell.glyph != GLYPHS) {
			grid_glyph(grid, y, x, cell.role, cell.glyph);
			x += 2;
			width -= 2;
		}
		if (sheet->columns[placed[i].column].text)
			grid_text(grid, y, x, width, cell.role, cell.text);
		else
			grid_right(grid, y, x, width, cell.role, cell.text);
	}
}

void
cell_value(struct table_cell *cell, double value, enum unit unit)
{
	format_short(cell->made, value, unit);
	cell->order = value;
	if (!isfinite(value))
		cell->role = ROLE_DIM;
}

void
cell_sign(struct table_cell *cell, struct sign sign, double order)
{
	cell->text = sign.word;
	cell->role = sign.role;
	cell->glyph = sign.glyph;
	cell->order = order;
}

/* Sort the rows of a table view. */

#define TEXT_BYTES	48	/* text prefix used for sorting */

/* An item with its sort keys. */
struct sorted {
	struct item	item;
	double		order;
	char		text[TEXT_BYTES];
	char		name[TEXT_BYTES];
};

struct way {
	bool	text;
	bool	descending;
};

/* Unknown values sort last in both directions. */
static int
compare_rows(const void *one, const void *other, void *context)
{
	const struct sorted *a = one, *b = other;
	const struct way *way = context;
	int order;

	if (isnan(a->order) != isnan(b->order))
		return isnan(a->order) - isnan(b->order);
	order = isnan(a->order) ? (way->text ? strcmp(a->text, b->text) : 0) :
	    (a->order > b->order) - (a->order < b->order);
	if (order != 0)
		return way->descending ? -order : order;
	order = strcmp(a->name, b->name);
	return order != 0 ? order :
	    (a->item.key > b->item.key) - (a->item.key < b->item.key);
}

/* Copy the text of a cell and return its sort value. */
static double
read_cell(const struct table_view *sheet, const struct model *model,
    const void *row, int column, char text[TEXT_BYTES])
{
	struct table_cell cell = {.text = cell.made, .order = NAN};

	sheet->fill(model, row, column, &cell);
	str_copy(text, TEXT_BYTES, cell.text);
	return cell.order;
}

/* Restore the saved order, with new rows at the end. */
static bool
restore_ranks(const struct ui_list *list, struct sorted *sorted)
{
	struct lookup ranks = {0};
	int i;

	if (lookup_begin(&ranks, (uint32_t)list->order_count) != 0)
		return false;
	for (i = 0; i < list->order_count; i++)
		lookup_put(&ranks, list->order[i], (uint32_t)i);
	for (i = 0; i < list->count; i++)
		sorted[i].order = lookup_find(&ranks, list->items[i].key);
	lookup_release(&ranks);
	return true;
}

void
table_view_sort(const struct table_view *sheet, const struct model *model,
    const struct ui *ui, struct ui_list *list)
{
	int i, column = ui->order[ui->screen].column;
	struct way way = {sheet->columns[column].text,
		ui->order[ui->screen].descending};
	struct sorted *sorted = calloc((size_t)list->count + 1,
	    sizeof(*sorted));
	const void *row;

	if (sorted == NULL)
		return;
	for (i = 0; i < list->count; i++) {
		row = table_view_get(sheet, model, &list->items[i]);
		sorted[i].item = list->items[i];
		sorted[i].order = read_cell(sheet, model, row, column,
		    sorted[i].text);
		read_cell(sheet, model, row, 0, sorted[i].name);
	}
	if (list->frozen > 0 && restore_ranks(list, sorted))
		way = (struct way){false, false};
	qsort_r(sorted, (size_t)list->count, sizeof(*sorted), compare_rows,
	    &way);
	for (i = 0; i < list->count; i++)
		list->items[i] = sorted[i].item;
	free(sorted);
	if (list->frozen == 0)
		list_keep_order(list);
}

int
table_view_find(const struct table_view *sheet, const char *name)
{
	int i;

	for (i = 0; i < sheet->count; i++)
		if (strcasecmp(sheet->columns[i].name, name) == 0)
			return i;
	return -1;
}
