/* The "Plan" panel of the Fault screen. */

#include <string.h>

#include "lib/str.h"
#include "lib/util.h"
#include "status/status.h"
#include "view/fault_panels.h"

#define LABEL_WIDTH	15

/* Writes lines into a panel, and counts those that do not fit as well. */
struct plan_writer {
	struct grid	*grid;		/* NULL to count only */
	struct panel	 panel;
	bool		 truncates;	/* do not wrap long text */
	int		 lines;
	int		 current;	/* line of the step in progress */
	int		 skipped;	/* lines hidden after the first */
};

/* Start a line.  Returns its row on the screen, or -1 if it is hidden. */
static int
next_row(struct plan_writer *writer)
{
	int line = writer->lines++;

	if (line > 0 && line <= writer->skipped)
		return -1;
	if (line > 0)
		line -= writer->skipped;
	if (writer->grid == NULL || line >= writer->panel.height - 2)
		return -1;
	return writer->panel.y + 1 + line;
}

/* Write wrapped text after a label, whose glyph is GLYPHS if it has none. */
static void
write_entry(struct plan_writer *writer, struct sign label, enum role role,
    const char *text)
{
	int x = writer->panel.x + 2, y = next_row(writer), length;
	int width = MAX(writer->panel.width - 4 - LABEL_WIDTH, 1);

	if (y >= 0 && label.glyph != GLYPHS)
		grid_glyph(writer->grid, y, x, label.role, label.glyph);
	if (y >= 0)
		grid_text(writer->grid, y, x + 2, LABEL_WIDTH - 3, label.role,
		    label.word);
	if (writer->truncates) {
		if (y >= 0)
			grid_text(writer->grid, y, x + LABEL_WIDTH, width, role,
			    text);
		return;
	}
	while (*text != '\0') {
		length = grid_fit(text, width, false);
		if (length == 0)
			return;
		if (y >= 0)
			grid_print(writer->grid, y, x + LABEL_WIDTH, role,
			    "%.*s", length, text);
		text += length;
		text += strspn(text, " ");
		if (*text != '\0')
			y = next_row(writer);
	}
}

static void
write_fact(struct plan_writer *writer, const char *label, enum role role,
    const char *text)
{
	if (*text != '\0')
		write_entry(writer, (struct sign){label, GLYPHS, ROLE_DIM},
		    role, text);
}

static void
write_step(struct plan_writer *writer, const struct ui_data *data,
    const struct drover_step_row *step)
{
	bool waiting = step->state == DROVER_STEP_STATE_WAITING;
	char action[STEP_BYTES], text[STEP_BYTES + 8];

	/* An undo step matters only once a rollback has reached it. */
	if (step->undo_of > 0 && waiting)
		return;
	view_describe_step(data, step, action);
	str_fmt(text, sizeof(text), "%s%s", step->undo_of > 0 ? "undo: " : "",
	    action);
	write_entry(writer, sign_of(SIGN_STEP_STATE, step->state), ROLE_TEXT,
	    text);
	if (step->state != DROVER_STEP_STATE_DONE)
		write_fact(writer, "", ROLE_NOTICE, step->result);
	if (!waiting && step->state != DROVER_STEP_STATE_CANCELLED)
		writer->current = writer->lines - 1;
}

static void
write_plan(struct plan_writer *writer, const struct ui_data *data,
    const struct drover_plan_row *plan)
{
	const struct drover_step_row *steps[PLAN_STEPS_MOST];
	int count = plan_steps(data, plan, steps);
	char text[PLAN_CUTS_BYTES];

	plan_phrase(plan, data->now_ns, text, sizeof(text));
	write_entry(writer, sign_of(SIGN_PLAN_STATE, plan->state), ROLE_STRONG,
	    text);
	for (int i = 0; i < count; i++)
		if (!plan_brief_omits(data, plan, steps[i]))
			write_step(writer, data, steps[i]);
	if (plan->started == 0 && plan_goes_on(plan)) {
		write_fact(writer, "impact", ROLE_TEXT, plan->impact);
		if (plan_cuts(data, steps, count, text))
			write_fact(writer, "requests", ROLE_TEXT, text);
	}
	write_fact(writer, "decided by", ROLE_TEXT, plan->decided_by);
	write_fact(writer, "reason", ROLE_TEXT, plan->reason);
}

static const char *
describe_keys(const struct ui_data *data, const struct drover_plan_row *plan)
{
	if (plan_takes(plan, "APPROVE"))
		return "a approve  x reject  Enter details";
	if (plan_goes_back(data, plan))
		return "R roll back  Enter details";
	return "Enter details";
}

static void
draw_no_plan(const struct ui_data *data, const struct ui *ui,
    struct panel panel, struct grid *grid)
{
	const struct drover_fault_row *fault = fault_with_id(data,
	    ui->fault.id);
	const char *text = "none; the fault is over";

	if (fault != NULL && !fault_is_over(fault))
		text = quorum_none(data, "none is proposed");
	panel_frame(grid, panel, ROLE_RULE, "Plan");
	grid_text(grid, panel.y + 1, panel.x + 2, panel.width - 4, ROLE_DIM,
	    text);
}

int
fault_plan_height(const struct ui_data *data, const struct ui *ui, int width)
{
	const struct drover_plan_row *plan = plan_find(data, ui->fault.plan);
	struct plan_writer writer = {.panel.width = width};

	if (plan != NULL)
		write_plan(&writer, data, plan);
	return 2 + MAX(writer.lines, 1);
}

void
fault_plan_draw(const struct ui_data *data, const struct ui *ui,
    struct panel panel, struct grid *grid)
{
	const struct drover_plan_row *plan = plan_find(data, ui->fault.plan);
	struct plan_writer counted = {.panel = panel};
	struct plan_writer writer = {.grid = grid, .panel = panel};
	int rows = panel.height - 2, x;
	char text[160];

	if (plan == NULL) {
		draw_no_plan(data, ui, panel, grid);
		return;
	}
	str_fmt(text, sizeof(text), "Plan P%lld", (long long)plan->id);
	x = panel_frame(grid, panel, plan_waits(plan) ? ROLE_NOTICE : ROLE_RULE,
	    text);
	str_fmt(text, sizeof(text), "%s of %s, risk %lld of 100",
	    plan->strategy, plan->target, (long long)plan->risk);
	panel_label(grid, panel, panel.y, x, ROLE_TEXT, text);
	writer.truncates =
	    fault_plan_height(data, ui, panel.width) > panel.height;
	counted.truncates = writer.truncates;
	/* Scroll the steps so that the one in progress is visible. */
	write_plan(&counted, data, plan);
	writer.skipped = MAX(0, counted.current + 1 - rows);
	write_plan(&writer, data, plan);
	if (counted.lines > rows && panel.width >= VIEW_WIDE) {
		str_fmt(text, sizeof(text), "%d more", counted.lines - rows);
		panel_label(grid, panel, panel.y + rows + 1, panel.x + 1,
		    ROLE_DIM, text);
	}
	if (ui->no_acts == NULL)
		panel_footer(grid, panel, ROLE_KEY, describe_keys(data, plan));
}
