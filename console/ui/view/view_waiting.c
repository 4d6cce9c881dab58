/* The placeholder screen that is shown while no segment is attached. */
#include "view/frame.h"
#include "view/view.h"

static void
draw_start_advice(struct grid *grid, int y)
{
	grid_print(grid, y, 2, ROLE_TEXT,
	    "Start it with: droverd        as your own user, or");
	grid_print(grid, y + 1, 2, ROLE_TEXT,
	    "          systemctl start droverd");
	grid_print(grid, y + 2, 2, ROLE_DIM,
	    "This screen will update as soon as droverd starts.");
}

void
view_waiting_draw(const struct model *model, const struct ui *ui,
    struct grid *grid)
{
	int y = frame_top(ui) + frame_body(ui) / 4;

	grid_print(grid, y, 2, ROLE_STRONG, "Waiting for droverd");
	grid_print(grid, y + 1, 2, ROLE_DIM, "%s", model->path);
	grid_print(grid, y + 2, 2, model->lost ? ROLE_MAJOR : ROLE_TEXT, "%s",
	    model->problem);
	if (model->remote)
		grid_print(grid, y + 4, 2, ROLE_DIM,
		    "This screen will update as soon as droverd responds.");
	else
		draw_start_advice(grid, y + 4);
}
