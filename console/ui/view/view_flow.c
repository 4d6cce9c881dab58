/* Draw the action dialog over the current screen. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "draw/format.h"
#include "text.h"
#include "view/frame.h"
#include "view/view.h"

#define LABEL_WIDTH	11
#define NARROW		60	/* below this width, labels are inline */
#define ROW_BYTES	1024

static void
format_title(const struct ui *ui, char title[FLOW_TITLE_BYTES + 32])
{
	const struct flow *flow = &ui->flow;
	const char *what = "";

	if (!flow->act.reads && flow->state != FLOW_RESULT)
		what = flow->act.previews ? ": preview" : "";
	snprintf(title, FLOW_TITLE_BYTES + 32, "%s%s", flow->act.title, what);
}

static void
format_name_prompt(const struct flow *flow, char text[256])
{
	if (flow->act.count > 1)
		snprintf(text, 256, "%d nodes selected: to continue, type the "
		    "name of the first, %s", flow->act.count, flow->act.name);
	else
		snprintf(text, 256, "To proceed anyway, type %s",
		    flow->act.name);
}

/* Format the status line, which says what the dialog is waiting for. */
static void
format_status(const struct ui *ui, char text[256])
{
	const struct flow *flow = &ui->flow;
	char waited[32] = "";

	text[0] = '\0';
	if (flow->waited_s > 0)
		snprintf(waited, sizeof(waited), ", %d s", flow->waited_s);
	switch (flow->state) {
	case FLOW_PREVIEW_WAIT:
		snprintf(text, 256, "%s%s ...", flow->act.reads ?
		    "loading" : "requesting a preview", waited);
		break;
	case FLOW_REASON:
		snprintf(text, 256,
		    "Reason for the audit log (at least %d characters%s)",
		    FLOW_REASON_LEAST,
		    flow->act.reason == FLOW_MUST ? "" : ", or none");
		break;
	case FLOW_DEADLINE:
		snprintf(text, 256,
		    "Deadline, such as 90s, 10m or 2h; leave empty for none");
		break;
	case FLOW_TYPED:
		format_name_prompt(flow, text);
		break;
	case FLOW_SUBMIT:
		snprintf(text, 256, "sent; waiting for the response%s ...",
		    waited);
		break;
	default:
		break;
	}
}

/*
 * Copy the next row of *text, wrapped at a space if possible, and advance
 * *text. Returns false at the end.
 */
static bool
next_row(const char **text, int width, bool ascii, char row[ROW_BYTES])
{
	const char *at = *text, *blank = NULL, *before;
	int columns = 0;
	uint32_t code;

	if (*at == '\0')
		return false;
	for (before = at; (code = text_next(&at)) != 0; before = at) {
		columns += text_columns_of(code, ascii);
		if (columns > width && before > *text)
			break;
		if (code == ' ')
			blank = before;
	}
	if (code == 0)
		blank = before;
	else if (blank == NULL || blank == *text)
		blank = before;
	snprintf(row, ROW_BYTES, "%.*s", (int)(blank - *text), *text);
	*text = blank + strspn(blank, " ");
	return true;
}

static int
get_indent(const struct ui *ui)
{
	if (!ui->flow.labelled)
		return 1;
	return ui->width < NARROW ? 2 : 1 + LABEL_WIDTH;
}

/* Get the text of a line, prefixed with its label on a narrow screen. */
static void
format_line(const struct ui *ui, const struct flow_line *line,
    char text[ROW_BYTES])
{
	bool label = ui->width < NARROW && line->label[0] != '\0';

	snprintf(text, ROW_BYTES, "%s%s%s", label ? line->label : "",
	    label ? ": " : "", line->text);
}

static int
count_rows(const struct ui *ui, const struct flow_line *line)
{
	int width = ui->width - get_indent(ui), rows = 0;
	char text[ROW_BYTES], row[ROW_BYTES];
	const char *rest = text;

	format_line(ui, line, text);
	while (next_row(&rest, width, ui->glyphs == GLYPH_MODE_ASCII, row))
		rows++;
	return rows > 0 ? rows : 1;
}

/* Count the top rule, the status line and, if it fits, the bottom rule. */
static int
rows_around(const struct ui *ui)
{
	return frame_body(ui) < 4 ? 2 : 3;
}

static int
box_rows(const struct ui *ui)
{
	int rows = ui->flow.rows + rows_around(ui);

	return rows < frame_body(ui) ? rows : frame_body(ui);
}

/* On a very short screen, the status line replaces the content. */
static bool
is_shared(const struct ui *ui)
{
	return frame_body(ui) < 3;
}

void
flow_settle(struct ui *ui, const struct model *model)
{
	struct flow *flow = &ui->flow;
	int i;

	flow_note_about(flow, model);
	flow->labelled = flow->now.text[0] != '\0' || flow->about_count > 0;
	for (i = 0; i < flow->line_count; i++)
		flow->labelled = flow->labelled ||
		    flow->lines[i].label[0] != '\0';
	flow->rows = flow->now.text[0] != '\0' ? count_rows(ui, &flow->now) : 0;
	for (i = 0; i < flow->line_count; i++)
		flow->rows += count_rows(ui, &flow->lines[i]);
	for (i = 0; i < flow->about_count; i++)
		flow->rows += count_rows(ui, &flow->about[i]);
	flow->page = box_rows(ui) - rows_around(ui);
	if (flow->page < 1)
		flow->page = 1;
	if (flow->last || flow->top > flow->rows - flow->page)
		flow->top = flow->rows - flow->page;
	if (flow->top < 0)
		flow->top = 0;
}

/* Draw the visible rows of a line that starts at y. Returns the next row. */
static int
draw_line(const struct ui *ui, const struct flow_line *line,
    struct grid *grid, int y)
{
	int first = frame_top(ui) + 1, end = first + ui->flow.page;
	int indent = get_indent(ui);
	char text[ROW_BYTES], row[ROW_BYTES];
	const char *rest = text;
	bool any = false;

	format_line(ui, line, text);
	if (y >= first && y < end && ui->width >= NARROW)
		grid_text(grid, y, 1, LABEL_WIDTH - 1, ROLE_HEAD,
		    line->label);
	while (next_row(&rest, ui->width - indent,
	    ui->glyphs == GLYPH_MODE_ASCII, row)) {
		if (y >= first && y < end)
			grid_text(grid, y, indent, grid->width - indent,
			    line->role, row);
		y++;
		any = true;
	}
	return any ? y : y + 1;
}

static void
clear_rows(struct grid *grid, int y, int rows)
{
	int i, x;

	for (i = y; i < y + rows && i < grid->height; i++)
		for (x = 0; x < grid->width; x++) {
			grid_put(grid, i, x, ROLE_TEXT, ' ');
			grid->cells[i * grid->width + x].selected = false;
		}
}

static void
draw_status(const struct ui *ui, struct grid *grid, int y)
{
	const struct flow *flow = &ui->flow;
	int hidden = flow->rows - flow->top - flow->page, x;
	char text[256], span[FORMAT_BYTES];

	format_status(ui, text);
	if (text[0] == '\0' && flow->state == FLOW_PREVIEW &&
	    flow_deadline_s(flow) > 0) {
		format_age(span, (double)flow_deadline_s(flow));
		snprintf(text, sizeof(text), "deadline %s", span);
	}
	if (is_shared(ui) && text[0] == '\0' && flow->note[0] == '\0')
		return;
	clear_rows(grid, y, 1);
	if (hidden > 0 && text[0] == '\0')
		snprintf(text, sizeof(text), "%d more lines: j", hidden);
	/* Put the error first, in case both do not fit. */
	if (flow->note[0] != '\0') {
		x = 3 + grid_text(grid, y, 1, grid->width - 1, ROLE_MAJOR,
		    flow->note);
		grid_text(grid, y, x, grid->width - x, ROLE_STRONG, text);
	} else {
		grid_text(grid, y, 1, grid->width - 1, ROLE_STRONG, text);
	}
}

void
flow_draw(const struct ui *ui, struct grid *grid)
{
	const struct flow *flow = &ui->flow;
	char title[FLOW_TITLE_BYTES + 32];
	int i, rows = box_rows(ui), top = frame_top(ui);
	int y = top + 1 - flow->top;

	clear_rows(grid, top, rows);
	format_title(ui, title);
	grid_rule(grid, top, title);
	if (flow->now.text[0] != '\0')
		y = draw_line(ui, &flow->now, grid, y);
	for (i = 0; i < flow->line_count; i++)
		y = draw_line(ui, &flow->lines[i], grid, y);
	for (i = 0; i < flow->about_count; i++)
		y = draw_line(ui, &flow->about[i], grid, y);
	draw_status(ui, grid, top + rows - rows_around(ui) + 1);
	if (rows_around(ui) > 2)
		grid_rule(grid, top + rows - 1, "");
}

static const char *
preview_hint(const struct flow *flow)
{
	if (flow_is_barred(flow) || flow_is_idle(flow))
		return "Esc close";
	if (flow->act.reason == FLOW_NO || flow_has_reason(flow))
		return flow->act.deadline ?
		    "Enter confirm  t deadline  Esc cancel" :
		    "Enter confirm  Esc cancel";
	return flow->act.deadline ?
	    "Enter give a reason  t deadline  Esc cancel" :
	    "Enter give a reason  Esc cancel";
}

const char *
flow_hint(const struct ui *ui)
{
	const struct flow *flow = &ui->flow;

	switch (flow->state) {
	case FLOW_PREVIEW:
		return preview_hint(flow);
	case FLOW_SUBMIT:
		return "Esc stop waiting (the request is not cancelled)";
	case FLOW_RESULT:
		return flow->again == FLOW_SEND_AGAIN ?
		    "Enter retry  Esc close" :
		    flow->again == FLOW_LOOK_AGAIN ?
		    "Enter try again  Esc close" : "Esc close";
	default:
		return "Esc close";
	}
}
