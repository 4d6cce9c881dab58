/* The Request screen shows the details of one request. */

#include <math.h>

#include "delay_text.h"
#include "lib/str.h"
#include "lib/util.h"
#include "state/ui.h"
#include "status/status.h"
#include "text/request_routine.h"
#include "text/request_text.h"
#include "view/table_view.h"
#include "view/view.h"

#define LABEL_WIDTH	12
#define LINE_BYTES	320
#define CAUSE_ROWS	3

enum line { LINE_STATE, LINE_PHASE, LINE_PARTS, LINE_LEGEND, LINE_MODEL,
	LINE_OPTIONS, LINE_CALLER, LINE_CAME, LINE_WAIT, LINE_BACKEND,
	LINE_FIRST, LINE_TOKENS, LINE_FINISH, LINE_TIMES, LINE_TOOK, LINE_ID,
	LINE_WHY, LINES };

static const char *const labels[LINES] = {
	[LINE_STATE] = "state", [LINE_PARTS] = "timing", [LINE_LEGEND] = "",
	[LINE_MODEL] = "model",
	[LINE_CALLER] = "client", [LINE_CAME] = "received", [LINE_WAIT] =
	"waited", [LINE_BACKEND] = "backend", [LINE_WHY] = "why",
	[LINE_FIRST] = "output", [LINE_TOKENS] = "tokens", [LINE_TOOK] =
	"duration", [LINE_ID] = "id", [LINE_PHASE] = "phase",
	[LINE_OPTIONS] = "options", [LINE_FINISH] = "finished",
	[LINE_TIMES] = "times",
};

static void
add_figure(char *text, size_t size, const struct drover_request_row *row,
    double value, enum unit unit, const char *meaning)
{
	if (!isnan(value))
		str_add(text, size, "%s%s%s %s", *text != '\0' ? ", " : "",
		    unit == UNIT_ms ? "" : request_text_mark(row, value),
		    FORMAT_SHORT(value, unit), meaning);
}

/* The text is empty if the fact is unknown. */
static void
line_text(const struct ui_data *data, const struct drover_request_row *row,
    enum line line, char *text, size_t size)
{
	*text = '\0';
	switch (line) {
	case LINE_STATE:
		str_fmt(text, size, row->status != 0 ? "%s, HTTP %lld" : "%s",
		    request_sign(row).word, (long long)row->status);
		break;
	case LINE_MODEL:
		str_fmt(text, size, "%s%s%s", row->model,
		    row->endpoint[0] != '\0' ? " via " : "", row->endpoint);
		break;
	case LINE_CALLER:
		if (request_awaits_client(row))
			str_clip(text, size, request_explain_client(data, row));
		else
			request_format_client(row, text, size);
		break;
	case LINE_CAME:
		str_fmt(text, size, "%s on %s", FORMAT_DATE(row->started),
		    row->node);
		break;
	case LINE_WAIT:
		add_figure(text, size, row, row->wait, UNIT_ms, "in the queue");
		break;
	case LINE_BACKEND:
		if (request_failed_earlier(row))
			str_fmt(text, size, "%s, which failed; %s/%s was tried "
			    "next", row->cause_detail, row->backend_node,
			    row->backend);
		else if (row->backend[0] != '\0')
			str_fmt(text, size, "%s/%s%s", row->backend_node,
			    row->backend, row->attempts > 1 ?
			    ", after another failed" : "");
		else
			str_clip(text, size,
			    request_is_over(row) ? "none" : "none yet");
		break;
	case LINE_WHY:
		str_clip(text, size, request_get_reason(row));
		break;
	case LINE_FIRST:
		/* A log does not show whether a response was streamed. */
		if (request_was_buffered(row) && !request_is_direct(row))
			str_clip(text, size, "not streamed; the Models screen "
			    "has the speed");
		else if (!isnan(row->ttft))
			str_fmt(text, size, "began after %s",
			    FORMAT_SHORT(row->ttft, UNIT_ms));
		break;
	case LINE_TOKENS:
		add_figure(text, size, row, row->prompt_tokens, UNIT_tokens,
		    "in the prompt");
		if (row->cached_tokens > 0)
			str_add(text, size, " (%s cached)",
			    FORMAT_SHORT(row->cached_tokens, UNIT_tokens));
		add_figure(text, size, row, request_current_tokens(data, row),
		    UNIT_tokens, "generated");
		add_figure(text, size, row, request_current_speed(data, row),
		    UNIT_per_s, "per second");
		break;
	case LINE_PHASE:
		if (!request_format_wait(data, row, text, size) &&
		    request_get_phase(data, row) != NULL)
			str_clip(text, size, request_get_phase(data, row));
		break;
	case LINE_OPTIONS:
		request_text_options(text, size, row);
		break;
	case LINE_FINISH:
		request_text_finish(text, size, row);
		break;
	case LINE_TIMES:
		request_text_times(text, size, row);
		break;
	case LINE_TOOK:
		str_fmt(text, size, "%s%s", FORMAT_SHORT(request_is_over(row) ?
		    row->duration : request_age(row, data->now_ns), UNIT_ms),
		    request_is_over(row) ? "" : " so far");
		break;
	case LINE_ID:
		str_clip(text, size, row->id);
		break;
	default:
		break;
	}
}

static void
request_items(const struct ui_data *data, const struct ui *ui,
    struct ui_list *list)
{
	const struct drover_request_row *row =
	    request_find(data, ui->subject.request);
	char text[LINE_BYTES];

	for (uint32_t line = 0; row != NULL && line < LINES; line++) {
		line_text(data, row, (enum line)line, text, sizeof(text));
		if (text[0] != '\0' || ((line == LINE_PARTS ||
		    line == LINE_LEGEND) && (!isnan(row->ttft) ||
		    row->wait > 0 || !request_is_direct(row))))
			list_add(list, line, 0, line + 1);
	}
}

static void
request_text(const struct ui_data *data, const struct ui *ui,
    const struct item *item, char *text, size_t size)
{
	const struct drover_request_row *row =
	    request_find(data, ui->subject.request);

	*text = '\0';
	if (row != NULL)
		line_text(data, row, (enum line)item->kind, text, size);
}

static void
draw_line(const struct ui_data *data, const struct drover_request_row *row,
    enum line line, struct grid *grid, int y)
{
	enum role role = line == LINE_MODEL || line == LINE_BACKEND ||
	    (line == LINE_CALLER && !request_awaits_client(row)) ?
	    ROLE_NAME : ROLE_TEXT;
	int x = 2 + LABEL_WIDTH;
	char text[LINE_BYTES];
	struct sign state;

	grid_text(grid, y, 2, LABEL_WIDTH, ROLE_DIM, labels[line]);
	if (line == LINE_PARTS) {
		request_draw_timing(row, request_is_over(row) ? row->duration :
		    request_age(row, data->now_ns), MIN(grid->width - x, 60),
		    grid, y, x);
		return;
	}
	if (line == LINE_LEGEND) {
		request_draw_legend(grid, y, x, grid->width);
		return;
	}
	if (line == LINE_STATE) {
		state = request_sign(row);
		grid_glyph(grid, y, x, state.role, state.glyph);
		x += 2;
		role = state.role;
	}
	line_text(data, row, line, text, sizeof(text));
	/* The reason is the last line, so it can continue below the list. */
	grid_paragraph(grid, y, x, line == LINE_WHY ? grid->height - 1 - y : 1,
	    grid->width - x, role, text);
}

static void
request_draw(const struct ui_data *data, const struct ui *ui, struct grid *grid)
{
	const struct drover_request_row *row =
	    request_find(data, ui->subject.request);
	const struct ui_list *list = &ui->list[SCREEN_REQUEST];
	char cause[DELAY_TEXT_BYTES];
	int i, y = frame_top(ui);

	if (row == NULL) {
		grid_print(grid, y + 1, 2, ROLE_DIM,
		    "this request is no longer listed; use droverctl trace %s",
		    ui->subject.request);
		return;
	}
	grid_rule(grid, y++, "request");
	delay_text(cause, row);
	grid_wrapped(grid, y, CAUSE_ROWS, ROLE_TEXT, cause);
	y += CAUSE_ROWS;
	for (i = 0; i < list->page && list->top + i < list->count; i++) {
		draw_line(data, row, (enum line)
		    list->items[list->top + i].kind, grid, y + i);
		view_list_mark(ui, list->top + i, grid, y + i);
	}
}

static void
request_about(const struct ui_data *data, const struct ui *ui,
    const struct item *item, struct selection *selection)
{
	(void)item;
	selection->request = request_find(data, ui->subject.request);
	selection->page = requests_page_of(data);
}

const struct view view_REQUEST = {
	.letter = 'Q',
	.items = request_items,
	.head_rows = 1 + CAUSE_ROWS,
	.text = request_text,
	.draw = request_draw,
	.about = request_about,
};
