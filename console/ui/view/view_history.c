/* The History tab shows what has happened. */

#include "view/view.h"

static void
history_draw(const struct ui_data *data, const struct ui *ui, struct grid *grid)
{
	for (int i = 0; i < frame_body(ui) && (size_t)i < data_events(data);
	    i++)
		event_line(data, data_event(data, (size_t)i), grid,
		    frame_top(ui) + i, 0, true);
}

const struct view view_HISTORY = {
	.letter = 'J',
	.draw = history_draw,
};
