/* The frame around every screen: the header, the tabs and the bottom line. */
#ifndef DROVER_UI_FRAME_H
#define DROVER_UI_FRAME_H

#include "data/model.h"
#include "draw/grid.h"
#include "state/ui.h"

/* The screen widths at which all tab titles fit on two rows and on one. */
#define FRAME_TABS_WRAP		80
#define FRAME_TABS_WIDTH	160

/* Return the row of the tabs.  A short screen has no totals line above them. */
static inline int
frame_tabs(const struct ui *ui)
{
	return ui->height < 12 ? 1 : 2;
}

/* Return the first row of the body.  The tabs may take two rows. */
static inline int
frame_top(const struct ui *ui)
{
	return frame_tabs(ui) + 1 + (ui->height >= 20 &&
	    ui->width >= FRAME_TABS_WRAP && ui->width < FRAME_TABS_WIDTH);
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
