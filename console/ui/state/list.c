#include <stdlib.h>
#include <string.h>

#include "lib/util.h"
#include "lib/vec.h"
#include "state/ui.h"

void
list_release(struct ui_list *list)
{
	free(list->items);
	free(list->order);
	memset(list, 0, sizeof(*list));
}

void
list_add(struct ui_list *list, uint32_t kind, uint32_t index, uint64_t key)
{
	if (vec_reserve(&list->items, &list->capacity,
	    (size_t)list->count + 1) != 0)
		return;
	list->items[list->count++] = (struct item){kind, index, key};
}

const struct item *
list_here(const struct ui_list *list)
{
	if (list->cursor < 0 || list->cursor >= list->count)
		return NULL;
	return &list->items[list->cursor];
}

static int
compare_ranks(const void *one, const void *other, void *ranks)
{
	uint32_t a = lookup_find(ranks, ((const struct item *)one)->key);
	uint32_t b = lookup_find(ranks, ((const struct item *)other)->key);

	return (a > b) - (a < b);
}

void
list_hold_order(struct ui_list *list, int first)
{
	struct lookup ranks = {0};
	uint32_t rank = 0;
	bool has_new = false;

	if (list->frozen <= 0 || list->count - first < 2)
		return;
	if (lookup_begin(&ranks,
	    (uint32_t)(list->order_count + list->count)) != 0)
		return;
	for (int i = 0; i < list->order_count; i++, rank++)
		lookup_put(&ranks, list->order[i], rank);
	for (int i = first; i < list->count; i++, rank++)
		if (lookup_put(&ranks, list->items[i].key, rank) == rank)
			has_new = true;
	/* Rows that a key reveals, as by clearing the filter, are sorted. */
	if (!has_new || !list->chosen)
		qsort_r(list->items + first, (size_t)(list->count - first),
		    sizeof(*list->items), compare_ranks, &ranks);
	lookup_release(&ranks);
}

/* Record the displayed order, and where it changed without user input. */
static void
note_order(struct ui_list *list)
{
	int same = 0;

	while (same < list->count && same < list->order_count &&
	    list->items[same].key == list->order[same])
		same++;
	if (same == list->count && same == list->order_count)
		return;
	if (!list->chosen) {
		if (list->shifted == 0)
			list->first_shifted = same;
		list->shifted = UI_FREEZE_TICKS;
	}
	/* A move to a last row that has vanished ends on the one above it. */
	list->first_shifted = MIN(list->first_shifted, list->count - 1);
	list->first_shifted = MIN(list->first_shifted, same);
	if (vec_reserve(&list->order, &list->order_capacity,
	    (size_t)list->count) != 0)
		return;
	for (int i = same; i < list->count; i++)
		list->order[i] = list->items[i].key;
	list->order_count = list->count;
}

void
list_confirm(struct ui_list *list)
{
	list->strange = 0;
	list->shifted = 0;
}

static void
find_cursor(struct ui_list *list, bool stays)
{
	uint64_t key = list->cursor_key == 0 && stays ? list->shown :
	    list->cursor_key;
	int i;

	if (key == 0)
		list->cursor = 0;
	for (i = 0; key != 0 && i < list->count; i++) {
		if (list->items[i].key == key) {
			list->cursor = i;
			return;
		}
	}
}

/* Detect when a different row has moved under the cursor without user input. */
static void
note_shown(struct ui_list *list)
{
	const struct item *here = list_here(list);
	uint64_t key = here == NULL ? 0 : here->key;

	if (key != list->shown && !list->chosen)
		list->strange = UI_FREEZE_TICKS;
	list->shown = key;
	list->chosen = false;
}

static int
clamp(int value, int min, int max)
{
	if (value > max)
		value = max;
	return value < min ? min : value;
}

void
list_settle(struct ui_list *list, bool scrolls, bool stays)
{
	int page = list->page > 0 ? list->page : 1;

	if (scrolls) {
		list->top = clamp(list->top, 0, list->count - page);
		return;
	}
	find_cursor(list, stays);
	if (list->cursor_key == 0) {
		list->top = 0;
		if (list->cursor >= page)
			list->cursor = 0;
	}
	list->cursor = clamp(list->cursor, 0, list->count - 1);
	if (list->top > list->cursor)
		list->top = list->cursor;
	if (list->top < list->cursor - page + 1)
		list->top = list->cursor - page + 1;
	list->top = clamp(list->top, 0, list->count - page);
	note_order(list);
	note_shown(list);
}

void
list_begin(struct ui_list *list)
{
	list_confirm(list);
	list->shown = 0;
	list->chosen = true;
}

void
list_go(struct ui_list *list, int line, bool scrolls)
{
	if (scrolls) {
		list->top = clamp(line, 0, list->count - list->page);
		return;
	}
	/* The user may have counted the rows before they shifted. */
	if (MAX(list->cursor, line) >= list->first_shifted)
		list->strange = list->shifted;
	list->offered = OFFERED_UNKNOWN;
	list->cursor = clamp(line, 0, list->count - 1);
	list->frozen = UI_FREEZE_TICKS;
	list->shown = list->count == 0 ? 0 : list->items[list->cursor].key;
	list->cursor_key = list->cursor == 0 ? 0 : list->shown;
}

void
list_move(struct ui_list *list, int lines, bool scrolls)
{
	list_go(list, (scrolls ? list->top : list->cursor) + lines, scrolls);
}
