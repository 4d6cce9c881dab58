/*
 * A list whose cursor stays on the same object as rows are added and removed.
 */
#ifndef DROVER_UI_LIST_H
#define DROVER_UI_LIST_H

#include "state/ui.h"

void	list_release(struct ui_list *list);
/* Append an item. It is dropped if memory runs out. */
void	list_add(struct ui_list *list, uint32_t kind, uint32_t index,
	    uint64_t key);
const struct item *list_here(const struct ui_list *list);

/* Save the current order. list_rank() returns a key's index, or INT_MAX. */
void	list_keep_order(struct ui_list *list);
int	list_rank(const struct ui_list *list, uint64_t key);

/*
 * Restore the cursor and scroll position after the items were rebuilt. A cursor
 * that the user has not moved goes to the first row, unless "stays" is set and
 * its previous row is still on the first page.
 */
void	list_settle(struct ui_list *list, bool scrolls, bool stays);
/* Unless the user has moved the cursor, reset it to the first row. */
void	list_begin(struct ui_list *list);
/* Move by a number of lines, and suspend re-sorting for a while. */
void	list_move(struct ui_list *list, int lines, bool scrolls);
void	list_go(struct ui_list *list, int line, bool scrolls);

#endif
