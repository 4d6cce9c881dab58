#include <limits.h>
#include <stdlib.h>
#include <string.h>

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

void
list_keep_order(struct ui_list *list)
{
	int i;

	if (vec_reserve(&list->order, &list->order_capacity,
	    (size_t)list->count) != 0)
		return;
	for (i = 0; i < list->count; i++)
		list->order[i] = list->items[i].key;
	list->order_count = list->count;
}

int
list_rank(const struct ui_list *list, uint64_t key)
{
	int i;

	for (i = 0; i < list->order_count; i++)
		if (list->order[i] == key)
			return i;
	return INT_MAX;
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
clamp(int value, int least, int most)
{
	if (value > most)
		value = most;
	return value < least ? least : value;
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
	note_shown(list);
}

void
list_begin(struct ui_list *list)
{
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
	list->cursor = clamp(line, 0, list->count - 1);
	list->frozen = UI_FREEZE_TICKS;
	list->strange = 0;
	list->shown = list->count == 0 ? 0 : list->items[list->cursor].key;
	list->cursor_key = list->cursor == 0 ? 0 : list->shown;
}

void
list_move(struct ui_list *list, int lines, bool scrolls)
{
	list_go(list, (scrolls ? list->top : list->cursor) + lines, scrolls);
}
