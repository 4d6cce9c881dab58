/* Dispatch key presses and mouse events. */
#ifndef DROVER_UI_ACT_H
#define DROVER_UI_ACT_H

#include "data/model.h"
#include "state/ui.h"

/*
 * Handle a key. y and x give the position of a click or wheel event. The lists
 * must be up to date (see view_settle()).
 */
void	act_key(struct ui *ui, const struct model *model, uint32_t code,
	    int y, int x);

/* Move to the next line that contains the search text. */
void	act_find(struct ui *ui, const struct model *model, bool from_here);

/* Handlers that act_key() uses while a prompt or the column chooser is open. */
void	prompt_key(struct ui *ui, const struct model *model, uint32_t code);
void	chooser_key(struct ui *ui, const struct model *model, uint32_t code);

#endif
