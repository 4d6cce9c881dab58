/* The latest requests and events, which fill the rest of the Overview. */

#include <stdlib.h>
#include <string.h>

#include "lib/str.h"
#include "lib/util.h"
#include "status/event_text.h"
#include "status/status.h"
#include "view/overview.h"

#define EVENTS_MOST	32
#define RECENT_NS	((int64_t)RECENT_STEPS * RECENT_STEP_S * NS_PER_S)
#define REQUESTS_LEAST	5	/* the frame, the headings and two rows */

/* Routine events matter only if they concern models, servers or repairs. */
static bool
is_notable(const struct drover_event *event)
{
	return event->severity >= DROVER_SEVERITY_MINOR ||
	    str_lists_word("model models backend node fault plan hold",
	    event->kind, strcspn(event->kind, "."));
}

/* The list of problems describes an open fault, with more recent facts. */
static bool
is_about_listed_fault(const struct ui_data *data,
    const struct drover_event *event)
{
	const struct drover_fault_row *fault;

	if (!str_has_prefix(event->kind, "fault.") ||
	    !str_has_prefix(event->object, "fault/"))
		return false;
	fault = fault_with_id(data, strtoll(event->object + strlen("fault/"),
	    NULL, 10));
	return fault != NULL && fault_is_confirmed(fault) &&
	    fault->severity > DROVER_SEVERITY_INFO;
}

static int
pick_events(const struct ui_data *data,
    const struct drover_event *picked[EVENTS_MOST])
{
	int count = 0;

	for (uint64_t i = 0; i < data_events(data); i++) {
		const struct drover_event *event = &data_event(data, i)->event;

		if (count < EVENTS_MOST && is_notable(event) &&
		    data->now_ns - event->time_ns <= RECENT_NS &&
		    !is_about_listed_fault(data, event))
			picked[count++] = event;
	}
	return count;
}

static int
count_requests(const struct ui_data *data)
{
	int count = 0;

	ROW_EACH(row, data, request)
		count += request_is_from_client(row);
	return count;
}

void
overview_rejections_draw(const struct ui_data *data, struct panel panel,
    struct grid *grid)
{
	int count = requests_count_recent(data, ENDING_REJECTED);
	char text[80];

	if (count == 0)
		return;
	str_fmt(text, sizeof(text), "%d recent request%s rejected; press 0",
	    count, count == 1 ? "" : "s");
	panel_footer(grid, panel, ROLE_WARNING, text);
}

bool
overview_has_activity(const struct ui_data *data)
{
	const struct drover_event *picked[EVENTS_MOST];

	return count_requests(data) > 0 || pick_events(data, picked) > 0;
}

void
overview_requests_draw(const struct ui_data *data,
    const struct model_summary *served, struct panel panel, struct grid *grid)
{
	struct placed placed[TABLE_VIEW_COLUMNS];
	struct ui_list list = {0};
	int rows, count;

	ROW_EACH(row, data, request)
		if (request_is_from_client(row) && (served == NULL ||
		    serving_find(&data->serving, row->model) == served))
			list_add(&list, 0, data_slot(data, DROVER_TABLE_REQUEST,
			    row), 0);
	if (list.count == 0)
		return;
	table_view_sort(&request_sheet, data,
	    &(struct order){REQUEST_STATE, false}, &list);
	rows = MIN(list.count, panel.height - 3);
	count = table_view_place(&request_sheet, data, list.items, rows,
	    panel.width - 2, placed);
	panel_frame(grid, panel, ROLE_RULE, "Latest requests");
	table_view_titles(&request_sheet, placed, count, -1, false, grid,
	    panel.y + 1);
	for (int i = 0; i < rows; i++)
		table_view_row(&request_sheet, placed, count, data,
		    table_view_get(&request_sheet, data, &list.items[i]), grid,
		    panel.y + 2 + i);
	list_release(&list);
}

/* The severity is omitted, because only the event's fault can determine it. */
static void
draw_events(const struct ui_data *data,
    const struct drover_event *const *events, int count, struct panel panel,
    struct grid *grid)
{
	int y = panel.y + 1, end = panel.y + panel.height - 1, x;
	char text[EVENT_FULL_BYTES];

	panel_frame(grid, panel, ROLE_RULE, "Recent events");
	for (int i = 0; i < count && y < end; i++) {
		event_describe(data, events[i], text, sizeof(text));
		x = 3 + grid_rest(grid, y, 2, ROLE_DIM,
		    FORMAT_CLOCK(events[i]->time_ns));
		y += grid_paragraph(grid, y, x, end - y, panel.width - 2 - x,
		    ROLE_TEXT, text);
	}
}

void
overview_activity_draw(const struct ui_data *data, struct panel area,
    struct grid *grid)
{
	const struct drover_event *picked[EVENTS_MOST];
	int events = pick_events(data, picked), requests = count_requests(data);
	struct panel upper = area;

	if (requests == 0)
		upper.height = 0;
	else if (events > 0 && area.height >= REQUESTS_LEAST + 4)
		upper.height = MIN(requests + 3, area.height -
		    MIN(events + 3, MAX(4, area.height * 2 / 5)));
	if (upper.height > 0)
		overview_requests_draw(data, NULL, upper, grid);
	area.y += upper.height;
	area.height -= upper.height;
	if (area.height > 0)
		draw_events(data, picked, events, area, grid);
}
