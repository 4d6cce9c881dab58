/*
 * The History screen shows one period: its charts, its usage and its
 * happenings.  Only the happenings can be selected.
 */

#include <string.h>

#include "lib/str.h"
#include "lib/util.h"
#include "status/status.h"
#include "text.h"
#include "view/history_parts.h"

#define CHARTS_FROM	12	/* the body height that the charts need */
#define USERS_FROM	17
#define NEARBY_S	300	/* list the requests this close to a load */

/* Adjacent panels share a row of their frames. */
struct history_layout {
	struct panel	charts, users, happenings;
};

static struct history_layout
compute_layout(const struct ui *ui)
{
	int body = frame_body(ui), top = frame_top(ui);
	int users = body < USERS_FROM ? 0 : 2 + MAX(body / 8, 3);
	int charts = body < CHARTS_FROM ? 0 : body - users - 2 - body / 4;

	return (struct history_layout){ { top, 0, charts + 1, ui->width },
		{ top + charts, 0, users + 1, ui->width },
		{ top + charts + users, 0, body - charts - users, ui->width } };
}

static const struct happening *
get_happening(const struct ui *ui, const struct item *item)
{
	return &ui->timeline.happenings.list[item->index];
}

static void
history_settle(struct ui *ui, const struct ui_data *data)
{
	struct timeline *timeline = &ui->timeline;

	timeline_settle(ui, data);
	timeline->requests = (struct period){ 0, 0 };
	happenings_find(&timeline->happenings, data,
	    timeline->period.start_s * NS_PER_S,
	    timeline->period.end_s * NS_PER_S);
}

static void
history_text(const struct ui_data *data, const struct ui *ui,
    const struct item *item, char *text, size_t size)
{
	char whole[HAPPENING_BYTES];

	str_clip(text, size, happening_describe(get_happening(ui, item), data,
	    whole));
}

static void
history_items(const struct ui_data *data, const struct ui *ui,
    struct ui_list *list)
{
	const struct happenings *found = &ui->timeline.happenings;
	const char *filter = ui->filter[SCREEN_HISTORY];
	char text[HAPPENING_BYTES];

	for (uint32_t i = 0; i < found->count; i++)
		if (found->list[i].count > 0 && (filter[0] == '\0' ||
		    text_contains(happening_describe(&found->list[i], data,
		    text), filter)))
			list_add(list, 0, i, found->list[i].key);
}

/* The selected happening has a second row, so that its reason is not cut. */
static int
count_extra_rows(const struct ui *ui)
{
	return !ui->plain && compute_layout(ui).happenings.height > 4;
}

/* Format the time of a happening.  The title of a single day has its date. */
static const char *
format_time(const struct ui *ui, int line, char text[FORMAT_BYTES])
{
	const struct period *period = &ui->timeline.period;

	return format_moment(text, get_happening(ui,
	    &ui->list[SCREEN_HISTORY].items[line])->time_ns,
	    period->end_s - period->start_s > 2 * DAY_S ? 0 :
	    period->start_s * NS_PER_S);
}

/* Return the column at which the descriptions start. */
static int
find_text_x(const struct ui *ui)
{
	const struct ui_list *list = &ui->list[SCREEN_HISTORY];
	char text[FORMAT_BYTES];
	int width = 0;

	for (int i = list->top; i < MIN(list->top + list->page, list->count);
	    i++)
		width = MAX(width, (int)strlen(format_time(ui, i, text)));
	return width + 5;
}

static int
count_selected_rows(const struct ui_data *data, const struct ui *ui)
{
	const struct item *here = list_here(&ui->list[SCREEN_HISTORY]);
	char text[HAPPENING_BYTES];

	return here == NULL ? 1 : MIN(1 + count_extra_rows(ui),
	    grid_count_rows(happening_describe(get_happening(ui, here), data,
	    text), ui->width - find_text_x(ui) - 1));
}

static int
history_item_at(const struct ui_data *data, const struct ui *ui, int y, int x)
{
	const struct ui_list *list = &ui->list[SCREEN_HISTORY];
	int line = list->top + y - compute_layout(ui).happenings.y - 1;

	(void)x;
	if (line > list->cursor)
		line -= count_selected_rows(data, ui) - 1;
	return line >= list->top && line < MIN(list->top + list->page,
	    list->count) ? line : -1;
}

static int
history_page(const struct ui_data *data, const struct ui *ui)
{
	(void)data;
	return MAX(compute_layout(ui).happenings.height - 2 -
	    count_extra_rows(ui), 1);
}

/* Draw a panel's frame, and join it to the panel above it, if there is one. */
static int
draw_frame(const struct ui *ui, struct panel panel, const char *title,
    struct grid *grid)
{
	int x = panel_frame(grid, panel, ROLE_RULE, title);

	if (panel.y > frame_top(ui)) {
		grid_glyph(grid, panel.y, 0, ROLE_RULE, GLYPH_JOIN_LEFT);
		grid_glyph(grid, panel.y, panel.width - 1, ROLE_RULE,
		    GLYPH_JOIN_RIGHT);
	}
	return x;
}

/* Put a text at the right end of a panel's top row, if it fits after x. */
static void
draw_hint(const struct ui *ui, struct panel panel, int x, const char *text,
    struct grid *grid)
{
	int start = panel.width - 4 - (int)strlen(text);

	if (!ui->plain && start > x)
		panel_label(grid, panel, panel.y, start, ROLE_KEY, text);
}

static void
draw_users(const struct ui *ui, struct panel panel, struct grid *grid)
{
	const struct outlook_state *state = &ui->reports.users;
	int count = (int)json_array_size(json_object_get(state->response,
	    "usage"));
	int rows = MIN(count, panel.height - 3);
	int x = draw_frame(ui, panel, "Who used it", grid);
	char text[USAGE_NAME_BYTES], warning[USAGE_NAME_BYTES + 2];

	if (count > rows) {
		str_fmt(text, sizeof(text), "the busiest %d of %d", rows,
		    count);
		x = panel_label(grid, panel, panel.y, x, ROLE_DIM, text);
	}
	if (usage_table_warning(state->response, text)) {
		str_fmt(warning, sizeof(warning), "(%s)", text);
		x += 1 + grid_text(grid, panel.y, x + 1, panel.width - x - 3,
		    ROLE_WARNING, warning);
	}
	draw_hint(ui, panel, x, ui->timeline.by_model ? "v by client" :
	    "v by model", grid);
	if (count > 0)
		(void)usage_table_draw(state->response, NULL, 0, (struct panel){
		    panel.y + 1, 2, rows + 1, panel.width - 4 }, grid);
	else
		grid_paragraph(grid, panel.y + 1, 2, panel.height - 2,
		    panel.width - 4, ROLE_DIM, state->response != NULL ?
		    "no requests were counted" : state->problem[0] != '\0' ?
		    state->problem : "loading ...");
}

/* Say what the list lacks, so that an empty one does not mislead. */
static const char *
explain_gaps(const struct ui *ui, const struct ui_data *data,
    char text[UI_LINE_BYTES])
{
	const struct timeline *timeline = &ui->timeline;
	int64_t oldest_ns = data_events(data) < DATA_EVENTS / 2 ? 0 :
	    data_event(data, data_events(data) - 1)->event.time_ns;

	if (ui->replay.active)
		return "a replay lists only the latest failed requests";
	if (timeline->requests_gap != NULL)
		return timeline->requests_gap;
	if (timeline->period.start_s < timeline->now_s - 7 * DAY_S)
		return "after about a week, only faults and repairs are listed";
	if (oldest_ns / NS_PER_S <= timeline->period.start_s)
		return "";
	str_fmt(text, UI_LINE_BYTES, "model loads and events before %s are "
	    "not listed", FORMAT_MOMENT(oldest_ns, data->now_ns));
	return text;
}

static void
draw_happenings(const struct ui *ui, const struct ui_data *data,
    struct panel panel, struct grid *grid)
{
	const struct ui_list *list = &ui->list[SCREEN_HISTORY];
	int rows = MIN(list->page, list->count - list->top);
	int x = draw_frame(ui, panel, "What happened", grid);
	char text[HAPPENING_BYTES];

	if (list->count > list->page) {
		str_fmt(text, sizeof(text), "%d to %d of %d", list->top + 1,
		    list->top + rows, list->count);
		x = panel_label(grid, panel, panel.y, x, ROLE_DIM, text);
	}
	/* Without the charts, no other title names the period. */
	if (panel.y == frame_top(ui))
		x += 1 + grid_text(grid, panel.y, x + 1, panel.width - x - 3,
		    ROLE_DIM, timeline_name(&ui->timeline, text));
	draw_hint(ui, panel, x, "r requests  b replay", grid);
	x = find_text_x(ui);
	for (int i = list->top, y = panel.y + 1; i < list->top + rows; i++) {
		const struct happening *one = get_happening(ui,
		    &list->items[i]);
		bool is_selected = i == list->cursor && !ui->plain;
		int end = y + (is_selected ? count_selected_rows(data, ui) : 1);
		struct sign sign = happening_sign(one);

		grid_rest(grid, y, 2, ROLE_DIM, format_time(ui, i, text));
		grid_glyph(grid, y, x - 2, sign.role, sign.glyph);
		grid_paragraph(grid, y, x, end - y, panel.width - x - 1,
		    ROLE_TEXT, happening_describe(one, data, text));
		if (is_selected)
			grid_glyph(grid, y, 1, ROLE_KEY, GLYPH_CURSOR);
		for (; y < end; y++)
			if (is_selected)
				grid_select(grid, y, 1, panel.width - 1);
	}
	if (list->count == 0)
		grid_text(grid, panel.y + 1, 2, panel.width - 3, ROLE_DIM,
		    ui->filter[SCREEN_HISTORY][0] != '\0' ? VIEW_NO_MATCHES :
		    "no fault, repair, model load or failed request is "
		    "recorded");
	panel_footer(grid, panel, ROLE_NOTICE, explain_gaps(ui, data, text));
}

static void
history_draw(const struct ui_data *data, const struct ui *ui, struct grid *grid)
{
	struct history_layout layout = compute_layout(ui);
	char name[TIMELINE_NAME_BYTES];

	if (layout.charts.height > 1) {
		draw_hint(ui, layout.charts, draw_frame(ui, layout.charts,
		    timeline_name(&ui->timeline, name), grid),
		    ui->timeline.at_s == 0 ? "< earlier" :
		    "< earlier  > later  . now", grid);
		history_charts_draw(ui, data, layout.charts, grid);
	}
	if (layout.users.height > 1)
		draw_users(ui, layout.users, grid);
	draw_happenings(ui, data, layout.happenings, grid);
}

static void
history_about(const struct ui_data *data, const struct ui *ui,
    const struct item *item, struct selection *selection)
{
	const struct happening *one = item == NULL ? NULL :
	    get_happening(ui, item);

	if (one == NULL)
		return;
	if (one->kind == HAPPENING_FAULT)
		selection->page = ((const struct drover_fault_row *)data_row(
		    data, DROVER_TABLE_FAULT, one->slot))->page;
	selection->wrong = one->severity > DROVER_SEVERITY_INFO;
}

static void
show_requests(struct ui *ui, struct period period)
{
	ui->timeline.requests = period;
	ui->list[SCREEN_REQUESTS].cursor_key = 0;
	ui_show(ui, SCREEN_REQUESTS);
}

static void
history_enter(struct ui *ui, const struct ui_data *data,
    const struct item *item)
{
	const struct happening *one = get_happening(ui, item);
	const struct drover_fault_row *fault;
	const struct drover_plan_row *plan;
	const struct drover_request_row *request;

	switch (one->kind) {
	case HAPPENING_FAULT:
		fault = data_row(data, DROVER_TABLE_FAULT, one->slot);
		ui_show_fault(ui, fault->id);
		break;
	case HAPPENING_PLAN:
		plan = data_row(data, DROVER_TABLE_PLAN, one->slot);
		ui_show_plan(ui, plan->id);
		break;
	case HAPPENING_REQUEST:
		request = data_row(data, DROVER_TABLE_REQUEST, one->slot);
		ui_show_request(ui, request->id);
		break;
	case HAPPENING_AUDIT:
		view_show_audit(ui, data_row(data, DROVER_TABLE_AUDIT,
		    one->slot));
		break;
	case HAPPENING_LOAD:
		show_requests(ui, (struct period){ one->time_ns / NS_PER_S -
		    NEARBY_S, one->time_ns / NS_PER_S + NEARBY_S });
		break;
	case HAPPENING_EVENT:
		ui_show(ui, SCREEN_EVENTS);
		ui->filter[SCREEN_EVENTS][0] = '\0';
		ui->list[SCREEN_EVENTS].cursor_key =
		    data_event(data, one->slot)->key;
	}
}

/* Return the time of the line to which the user has moved, or 0. */
static int64_t
get_chosen_time(const struct ui *ui)
{
	const struct ui_list *list = &ui->list[SCREEN_HISTORY];

	if (list_here(list) == NULL ||
	    (list->cursor_key == 0 && list->frozen == 0))
		return 0;
	return get_happening(ui, list_here(list))->time_ns;
}

static bool
history_key(struct ui *ui, enum key key)
{
	struct timeline *timeline = &ui->timeline;
	struct ui_list *list = &ui->list[SCREEN_HISTORY];
	int64_t chosen_ns = get_chosen_time(ui);

	switch (key) {
	case KEY_TIME:
		prompt_open(ui, PROMPT_TIME);
		if (chosen_ns != 0)
			ui->prompt.cursor = (int)strlen(format_date(
			    ui->prompt.text, chosen_ns));
		return true;
	case KEY_ZOOM_IN:
		timeline_zoom(timeline, -1, chosen_ns / NS_PER_S);
		return true;
	case KEY_ZOOM_OUT:
		timeline_zoom(timeline, 1, 0);
		return true;
	case KEY_EARLIER_PERIOD:
	case KEY_LATER_PERIOD:
		timeline_move(timeline, key == KEY_LATER_PERIOD ? 1 : -1);
		list->cursor_key = 0;
		list->frozen = 0;
		return true;
	case KEY_BY_MODEL:
		timeline->by_model = !timeline->by_model;
		return true;
	case KEY_PERIOD_REQUESTS:
		show_requests(ui, timeline->period);
		return true;
	case KEY_NOW:
		/* The key also ends a replay. */
		timeline->at_s = 0;
		return false;
	default:
		return false;
	}
}

const struct view view_HISTORY = {
	.letter = 'J',
	.follows = true,
	.has_panels = true,
	.manual = "drover-post-mortem",
	.settle = history_settle,
	.items = history_items,
	.page = history_page,
	.item_at = history_item_at,
	.text = history_text,
	.draw = history_draw,
	.about = history_about,
	.enter = history_enter,
	.key = history_key,
};
