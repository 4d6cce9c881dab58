/* The frame around every screen: the header, the tabs and the bottom line. */
#ifndef DROVER_UI_FRAME_H
#define DROVER_UI_FRAME_H

#include "data/model.h"
#include "draw/grid.h"
#include "state/ui.h"

/* Return the first row of the body. A short screen has no totals line. */
static inline int
frame_top(const struct ui *ui)
{
	return ui->height < 12 ? 2 : 3;
}

/* Return the number of rows in the body. */
static inline int
frame_body(const struct ui *ui)
{
	return ui->height - frame_top(ui) - 1;
}

void	frame_draw(const struct ui *ui, const struct model *model,
	    struct grid *grid);
/* Draw the header with the cluster's health, leader and totals (head.c). */
void	head_draw(const struct ui *ui, const struct model *model,
	    struct grid *grid);
/* Return the cursor column in the prompt, or -1 if no prompt is open. */
int	frame_prompt_column(const struct ui *ui);
/* Return the screen whose tab is at a position, or -1. */
int	frame_tab_at(const struct ui *ui, const struct model *model, int y,
	    int x);

#endif
