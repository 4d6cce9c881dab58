/* Sort the rows of a table view. */
#include <math.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>

#include "data/lookup.h"
#include "lib/str.h"
#include "state/list.h"
#include "view/table_view.h"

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
