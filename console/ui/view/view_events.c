/*
 * The Events screen lists events, newest first, with links to their runbooks.
 */

#include <string.h>

#include "draw/sign.h"
#include "lib/str.h"
#include "lib/util.h"
#include "state/ui.h"
#include "status/event_text.h"
#include "text.h"
#include "view/view.h"

void
event_describe(const struct ui_data *data, const struct drover_event *event,
    char *text, size_t size)
{
	char whole[EVENT_FULL_BYTES];

	event_text_complete(data, event, whole);
	if (event_is_healing(event))
		str_fmt(text, size, "%s %s", event->object, whole);
	else if (event_whole_node(event) != NULL)
		str_fmt(text, size, "%s %s: %s", event_whole_node(event),
		    event->kind, whole);
	else
		str_fmt(text, size, "%s on %s: %s", event->object, event->node,
		    whole);
}

/* On a wide screen, the node and the object are padded to form columns. */
#define ALIGNED_FROM	120
#define NODE_WIDTH	13
#define OBJECT_WIDTH	24
#define TEXT_ROWS	3

struct event_widths {
	int	node, object;
};

/* If the object is the node itself, return the event's kind instead. */
static const char *
event_object(const struct drover_event *event)
{
	return event_whole_node(event) != NULL ? event->kind : event->object;
}

/* Make the columns no wider than their contents, to leave space for texts. */
static struct event_widths
measure_columns(const struct ui_data *data)
{
	size_t node = strlen("NODE"), object = strlen("OBJECT");
	const struct data_event *one;

	for (uint64_t i = 0; (one = data_event(data, i)) != NULL; i++) {
		node = MAX(node, strlen(event_node(&one->event)));
		object = MAX(object, strlen(event_object(&one->event)));
	}
	return (struct event_widths){ MIN((int)node, NODE_WIDTH),
		MIN((int)object, OBJECT_WIDTH) };
}

/*
 * Draw a field of an event, and return the distance to the next one.  A long
 * field may exceed its width by "spare" columns.
 */
static int
draw_field(struct grid *grid, int y, int x, int width, int spare,
    enum role role, const char *text)
{
	int used = grid_text(grid, y, x, width + MAX(spare, 0), role, text);

	return 1 + (grid->width >= ALIGNED_FROM ? MAX(width, used) : used);
}

static void
draw_event(const struct ui_data *data, const struct data_event *shown,
    struct event_widths widths, struct grid *grid, int y)
{
	const struct drover_event *event = &shown->event;
	struct sign sign = sign_severity(event->severity);
	char when[FORMAT_BYTES], text[EVENT_FULL_BYTES];
	int x = 2, end;

	if (grid->width >= 60)
		format_date(when, event->time_ns);
	else
		format_clock(when, event->time_ns);
	x += 1 + grid_rest(grid, y, x, ROLE_DIM, when);
	grid_glyph(grid, y, x, sign.role, sign.glyph);
	grid_text(grid, y, x + 1, 8, sign.role, sign.word);
	x += 10;
	end = grid->width - (int)strlen(event_text_complete(data, event, text));
	if (data_has_others(data))
		x += draw_field(grid, y, x, widths.node,
		    end - x - widths.node - widths.object - 2, ROLE_NAME,
		    event_node(event));
	x += draw_field(grid, y, x, widths.object, end - x - widths.object - 1,
	    ROLE_TEXT, event_object(event));
	grid_rest(grid, y, x, ROLE_TEXT, text);
}

static void
row_text(const struct ui_data *data, const struct drover_event *event,
    char *text, size_t size)
{
	char whole[EVENT_FULL_BYTES];

	str_fmt(text, size, "%s %s %s %s %s",
	    sign_severity(event->severity).word, event->node, event->kind,
	    event->object, event_text_complete(data, event, whole));
}

static void
events_items(const struct ui_data *data, const struct ui *ui,
    struct ui_list *list)
{
	const struct data_event *event;
	char text[512] = "";
	uint64_t i;

	for (i = 0; (event = data_event(data, i)) != NULL; i++) {
		if (ui->filter[SCREEN_EVENTS][0] != '\0')
			row_text(data, &event->event, text, sizeof(text));
		if (text_contains(text, ui->filter[SCREEN_EVENTS]))
			list_add(list, 0, (uint32_t)i, event->key);
	}
}

static void
events_text(const struct ui_data *data, const struct ui *ui,
    const struct item *item, char *text, size_t size)
{
	const struct data_event *event = data_event(data, item->index);

	(void)ui;
	*text = '\0';
	if (event != NULL)
		row_text(data, &event->event, text, size);
}

static void
draw_detail(const struct ui_data *data, const struct item *item,
    struct grid *grid, int y)
{
	const struct drover_event *event =
	    &data_event(data, item->index)->event;
	const char *page = event_page(event->kind);
	char text[EVENT_FULL_BYTES];
	int x;

	grid_rule(grid, y, event->kind);
	y += grid_wrapped(grid, y + 1, TEXT_ROWS, ROLE_STRONG,
	    event_text_complete(data, event, text));
	grid_print(grid, y + 1, 0, ROLE_TEXT, "%s%s%s: %s",
	    event_whole_node(event) != NULL ? "" : event->object,
	    event_whole_node(event) != NULL ? "" : " on ", event_node(event),
	    event_help(event->kind));
	if (*page == '\0') {
		grid_rest(grid, y + 2, 0, ROLE_DIM, "no action needed");
		return;
	}
	x = grid_rest(grid, y + 2, 0, ROLE_TEXT, "runbook: ");
	grid_print(grid, y + 2, x, ROLE_LINK, "%s(7)", page);
}

static void
draw_titles(const struct ui_data *data, const struct ui *ui,
    struct event_widths widths, struct grid *grid, int y)
{
	int x = 2;

	if (ui->width >= 60) {
		grid_text(grid, y, x, 15, ROLE_HEAD, "WHEN");
		grid_text(grid, y, x + 16, 9, ROLE_HEAD, "SEVERITY");
		if (!data_has_others(data))
			grid_print(grid, y, x + 26, ROLE_HEAD, "%-*s WHAT",
			    ui->width >= ALIGNED_FROM ? widths.object : 0,
			    ui->width >= ALIGNED_FROM ? "OBJECT" : "OBJECT,");
		else if (ui->width >= ALIGNED_FROM)
			grid_print(grid, y, x + 26, ROLE_HEAD, "%-*s %-*s WHAT",
			    widths.node, "NODE", widths.object, "OBJECT");
		else
			grid_rest(grid, y, x + 26, ROLE_HEAD,
			    "NODE, OBJECT, WHAT");
		return;
	}
	grid_text(grid, y, x, 9, ROLE_HEAD, "WHEN");
	grid_text(grid, y, x + 9, 9, ROLE_HEAD, "SEVERITY");
	grid_text(grid, y, x + 19, 20, ROLE_HEAD, data_has_others(data) ?
	    "NODE, OBJECT, WHAT" : "OBJECT, WHAT");
}

static void
events_draw(const struct ui_data *data, const struct ui *ui, struct grid *grid)
{
	const struct ui_list *list = &ui->list[SCREEN_EVENTS];
	struct event_widths widths = measure_columns(data);
	int i, y = frame_top(ui);

	draw_titles(data, ui, widths, grid, y++);
	for (i = 0; i < list->page && list->top + i < list->count; i++) {
		int line = list->top + i;
		const struct item *item = &list->items[line];

		draw_event(data, data_event(data, item->index), widths, grid,
		    y + i);
		if (ui_has(ui->marks, ui->mark_count, item->key))
			grid_glyph(grid, y + i, 1, ROLE_KEY, GLYPH_MARK);
		view_list_mark(ui, line, grid, y + i);
	}
	view_list_nothing(ui, grid, y, "no events yet");
}

static void
events_about(const struct ui_data *data, const struct ui *ui,
    const struct item *item, struct selection *selection)
{
	const struct drover_event *event;

	(void)ui;
	if (item == NULL)
		return;
	event = &data_event(data, item->index)->event;
	selection->node = data_node(data, event_node(event));
	selection->page = event_page(event->kind);
	selection->wrong = event->severity >= DROVER_SEVERITY_WARNING;
}

static void
events_enter(struct ui *ui, const struct ui_data *data, const struct item *item)
{
	const struct drover_event *event =
	    &data_event(data, item->index)->event;

	if (event_is_healing(event))
		view_enter_object(ui, data, event->object);
	else
		ui_show_node(ui, event_node(event));
}

const struct view view_EVENTS = {
	.letter = 'E',
	.has_titles = true,
	.follows = true,
	.items = events_items,
	.detail_rows = VIEW_DETAIL_ROWS,
	.head_rows = 1,
	.text = events_text,
	.draw = events_draw,
	.detail = draw_detail,
	.about = events_about,
	.enter = events_enter,
};
