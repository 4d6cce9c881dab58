/* The Problems tab shows what is wrong. */

#include "status/status.h"
#include "view/view.h"

static void
problems_draw(const struct ui_data *data, const struct ui *ui,
    struct grid *grid)
{
	int y = frame_top(ui), end = y + frame_body(ui);

	ROW_EACH(fault, data, fault)
		if (y < end && fault_is_problem(fault))
			grid_rest(grid, y++, 2, ROLE_TEXT, fault->class);
}

const struct view view_PROBLEMS = {
	.letter = 'B',
	.draw = problems_draw,
};
