/*
 * The Plan screen shows one plan: its state and summary, and then its reason,
 * the progress of its steps, the strategy statistics and its audit records.
 */

#include <ctype.h>
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "draw/format.h"
#include "draw/sign.h"
#include "lib/str.h"
#include "lib/util.h"
#include "state/ui.h"
#include "status/status.h"
#include "text/plan_row.h"
#include "view/plan_brief.h"
#include "view/view.h"

#define BRIEF_BYTES	sizeof(((struct flow_line *)NULL)->text)
#define BRIEF_INDENT	11
#define REASON_INDENT	2
#define RESULT_BYTES	sizeof(((struct drover_step_row *)NULL)->result)
#define RESULT_INDENT	8

enum line {
	LINE_REASON,		/* index is the offset in the reason */
	LINE_STATE,
	LINE_RISK,
	LINE_TIMES,
	LINE_BRIEF,		/* index is line * BRIEF_BYTES + offset */
	LINE_DETAILS,
	LINE_GUARD,		/* index is that of guard_phrase() */
	LINE_FAULT,
	LINE_CAUSE,		/* index is the offset in the summary */
	LINE_RESULT,		/* index is slot * RESULT_BYTES + offset */
	LINE_STEPS,		/* from here on, pairs of title and row */
	LINE_STEP,
	LINE_ARMS,
	LINE_ARM,
	LINE_AUDIT,
	LINE_ACT
};

static void
add_line(struct ui_list *list, enum line line, uint32_t index)
{
	list_add(list, line, index, (uint64_t)line << 32 | index);
}

/* Match "plan/6" and its steps, such as "plan/6.1". */
static bool
is_about(const struct drover_audit_row *action, int64_t plan)
{
	char object[32];
	size_t length;

	str_setf(object, sizeof(object), "plan/%" PRId64, plan);
	length = strlen(object);
	return strncmp(action->object, object, length) == 0 &&
	    (action->object[length] == '\0' || action->object[length] == '.');
}

static int
compare_records(const void *one, const void *other, void *context)
{
	const struct item *a = one, *b = other;
	const struct drover_audit_row *left = data_row(context,
	    DROVER_TABLE_AUDIT, a->index);
	const struct drover_audit_row *right = data_row(context,
	    DROVER_TABLE_AUDIT, b->index);

	if (left->id != right->id)
		return left->id < right->id ? 1 : -1;
	return (left->n < right->n) - (left->n > right->n);
}

static void
add_acts(const struct ui_data *data, const struct drover_plan_row *plan,
    struct ui_list *list)
{
	int first = list->count;

	ROW_EACH(act, data, audit)
		if (is_about(act, plan->id))
			add_line(list, LINE_ACT, data_slot(data,
			    DROVER_TABLE_AUDIT, act));
	qsort_r(list->items + first, (size_t)(list->count - first),
	    sizeof(*list->items), compare_records, (void *)data);
}

/* Add a line for each wrapped row, indexed by "base" plus its byte offset. */
static void
add_wrapped(enum line line, size_t base, const char *text, int width,
    struct ui_list *list)
{
	const char *at = text;

	while (*(at += strspn(at, " ")) != '\0') {
		add_line(list, line, (uint32_t)(base + (size_t)(at - text)));
		at += MAX(1, grid_fit(at, width, false));
	}
}

/* Repeat the result of a step below it, wrapped, if the step's row cuts it. */
static void
add_step(const struct ui_data *data, const struct drover_step_row *step,
    int width, struct ui_list *list)
{
	uint32_t slot = data_slot(data, DROVER_TABLE_STEP, step);
	char text[400];

	add_line(list, LINE_STEP, slot);
	step_text(step, text, sizeof(text));
	if ((int)strlen(text) + (step->undo_of > 0 ? 28 : 20) > width)
		add_wrapped(LINE_RESULT, slot * RESULT_BYTES, step->result,
		    width - RESULT_INDENT, list);
}

static void
plan_items(const struct ui_data *data, const struct ui *ui,
    struct ui_list *list)
{
	const struct drover_plan_row *plan = plan_find(data, ui->subject.plan);
	const struct drover_step_row *steps[PLAN_STEPS_MOST];
	struct plan_brief brief = {.count = 0};
	struct plan_row_guard guard;
	int width = ui->width - REASON_INDENT, i, count;

	if (plan == NULL)
		return;
	add_line(list, LINE_STATE, 0);
	plan_brief_add_plan(&brief, data, plan, VERB_PLAN);
	for (i = 0; i < brief.count; i++)
		add_wrapped(LINE_BRIEF, (size_t)i * BRIEF_BYTES,
		    brief.lines[i].text, ui->width - BRIEF_INDENT, list);
	if (plan->guards_pass)
		add_line(list, LINE_GUARD, 0);
	for (i = 0; plan_row_get_guard(plan, (size_t)i, &guard); i++)
		add_line(list, LINE_GUARD, (uint32_t)i);
	add_line(list, LINE_DETAILS, 0);
	add_wrapped(LINE_REASON, 0, plan->reason, width, list);
	add_line(list, LINE_RISK, 0);
	add_line(list, LINE_TIMES, 0);
	add_line(list, LINE_FAULT, 0);
	if (plan_fault(data, plan) != NULL)
		add_wrapped(LINE_CAUSE, 0,
		    FAULT_SUMMARY(plan_fault(data, plan)), width, list);
	add_line(list, LINE_STEPS, 0);
	count = plan_steps(data, plan, steps);
	for (i = 0; i < count; i++)
		add_step(data, steps[i], ui->width, list);
	add_line(list, LINE_ARMS, 0);
	ROW_EACH(arm, data, arm)
		if (strcmp(arm->class, plan->class) == 0)
			add_line(list, LINE_ARM, data_slot(data,
			    DROVER_TABLE_ARM, arm));
	add_line(list, LINE_AUDIT, 0);
	add_acts(data, plan, list);
}

static void
plan_text(const struct ui_data *data, const struct ui *ui,
    const struct item *item, char *text, size_t size)
{
	const struct drover_plan_row *plan = plan_find(data, ui->subject.plan);
	const struct drover_audit_row *action;

	*text = '\0';
	if (item->kind == LINE_REASON && item->index == 0 && plan != NULL) {
		str_clip(text, size, plan->reason);
	} else if (item->kind == LINE_STEP) {
		step_text(data_row(data, DROVER_TABLE_STEP, item->index),
		    text, size);
	} else if (item->kind == LINE_ACT) {
		action = data_row(data, DROVER_TABLE_AUDIT, item->index);
		str_fmt(text, size, "%s %s %s", action->actor, action->verb,
		    action->after);
	}
}

static const char *
mode_help(unsigned int mode)
{
	switch (mode) {
	case DROVER_PLAN_MODE_AUTO:
		return "auto: no approval needed";
	case DROVER_PLAN_MODE_VETO:
		return "veto: starts unless rejected";
	case DROVER_PLAN_MODE_TWO:
		return "two: needs two approvals";
	default:
		return "manual: needs one approval";
	}
}

static void
draw_reason(const char *rest, struct grid *grid, int y)
{
	grid_print(grid, y, REASON_INDENT, ROLE_TEXT, "%.*s",
	    grid_fit(rest, grid->width - REASON_INDENT, false), rest);
}

static void
draw_state(const struct ui_data *data, const struct drover_plan_row *plan,
    struct grid *grid, int y)
{
	struct sign state = sign_of(SIGN_PLAN_STATE, plan->state);
	char phrase[192];

	grid_glyph(grid, y, 2, state.role, state.glyph);
	grid_text(grid, y, 4, 12, state.role, state.word);
	plan_phrase(plan, data->now_ns, phrase, sizeof(phrase));
	grid_rest(grid, y, 17, ROLE_STRONG, phrase);
}

static void
draw_times(const struct drover_plan_row *plan, struct grid *grid, int y)
{
	int x = 2 + grid_print(grid, y, 2, ROLE_DIM, "proposed %s",
	    FORMAT_CLOCK(plan->proposed));

	if (plan->started == 0)
		return;
	x += grid_print(grid, y, x, ROLE_DIM, "  started %s",
	    FORMAT_CLOCK(plan->started));
	if (plan->ended == 0)
		return;
	grid_print(grid, y, x, ROLE_DIM, "  ended %s",
	    FORMAT_CLOCK(plan->ended));
}

static void
draw_fault(const struct ui_data *data, const struct drover_plan_row *plan,
    struct grid *grid, int y)
{
	const struct drover_fault_row *fault = plan_fault(data, plan);
	int x = 2 + (plan_is_manual(plan) ? grid_print(grid, y, 2, ROLE_TEXT,
	    "requested by %s: ", plan->decided_by) : grid_print(grid, y, 2,
	    ROLE_TEXT, "fault %lld %s of ", (long long)plan->fault,
	    plan->class));

	x += grid_rest(grid, y, x, ROLE_NAME, plan->target);
	if (fault == NULL)
		return;
	x += grid_print(grid, y, x, ROLE_TEXT, ", %s",
	    sign_of(SIGN_FAULT_STATE, fault->state).word);
	if (fault->page[0] != '\0')
		grid_print(grid, y, x + 2, ROLE_LINK, "%s(7)", fault->page);
}

static void
draw_step(const struct drover_plan_row *plan,
    const struct drover_step_row *step, struct grid *grid, int y)
{
	struct sign state = sign_of(SIGN_STEP_STATE, step->state);
	char text[400];
	int x;

	if (step->state == DROVER_STEP_STATE_WAITING && !plan_is_pending(plan))
		state.word = "not run";
	x = 4 + grid_print(grid, y, 4, ROLE_DIM, "%lld", (long long)step->n);
	grid_glyph(grid, y, x + 1, state.role, state.glyph);
	grid_text(grid, y, x + 3, 11, state.role, state.word);
	x += 15;
	if (step->undo_of > 0)
		x += grid_print(grid, y, x, ROLE_DIM, "undo %lld: ",
		    (long long)step->undo_of - 1);
	step_text(step, text, sizeof(text));
	grid_rest(grid, y, x, ROLE_TEXT, text);
}

static void
draw_result(const struct ui_data *data, uint32_t index, struct grid *grid,
    int y)
{
	const struct drover_step_row *step = data_row(data, DROVER_TABLE_STEP,
	    index / RESULT_BYTES);
	const char *at = step->result + index % RESULT_BYTES;

	grid_print(grid, y, RESULT_INDENT, ROLE_TEXT, "%.*s",
	    grid_fit(at, grid->width - RESULT_INDENT, false), at);
}

static void
draw_arm(const struct drover_plan_row *plan,
    const struct drover_arm_row *arm, struct grid *grid, int y)
{
	bool chosen = strcmp(arm->strategy, plan->strategy) == 0;

	grid_text(grid, y, 2, 1, ROLE_KEY, chosen ? "*" : " ");
	grid_text(grid, y, 4, 20, chosen ? ROLE_STRONG : ROLE_TEXT,
	    arm->strategy);
	grid_print(grid, y, 25, ROLE_TEXT, "tried %3lld  helped %3lld  "
	    "worse %2lld  %3.0f..%3.0f%% success",
	    (long long)arm->tried, (long long)arm->helped,
	    (long long)arm->worse, arm->low, arm->high);
}

static void
draw_risk(const struct drover_plan_row *plan, struct grid *grid, int y)
{
	grid_print(grid, y, 2, ROLE_TEXT, "risk %lld of 100  %s  policy %s",
	    (long long)plan->risk, mode_help(plan->mode), plan->policy);
}

static void
draw_brief(const struct plan_brief *brief, uint32_t index, struct grid *grid,
    int y)
{
	const struct flow_line *line = &brief->lines[index / BRIEF_BYTES];
	const char *at = line->text + index % BRIEF_BYTES;

	if (at == line->text && line->label[0] != '\0')
		grid_print(grid, y, 2, ROLE_HEAD, "%c%s",
		    toupper((unsigned char)line->label[0]), line->label + 1);
	grid_print(grid, y, BRIEF_INDENT, line->role, "%.*s",
	    grid_fit(at, grid->width - BRIEF_INDENT, false), at);
}

static void
draw_guard(const struct drover_plan_row *plan, size_t i, struct grid *grid,
    int y)
{
	char text[GUARD_PHRASE_BYTES];

	if (guard_phrase(plan, i, text))
		grid_print(grid, y, 2, ROLE_NOTICE, "blocked now: %s", text);
	else
		grid_print(grid, y, 2, ROLE_TEXT, "all safety checks pass");
}

static void
draw_act(const struct drover_audit_row *action, struct grid *grid, int y)
{
	int x = 2;

	x += 1 + grid_text(grid, y, x, 8, ROLE_DIM, FORMAT_CLOCK(action->time));
	x += 1 + grid_text(grid, y, x, 16, ROLE_NAME, action->actor);
	x += 1 + grid_text(grid, y, x, 16, ROLE_TEXT, action->verb);
	x += grid_rest(grid, y, x, ROLE_TEXT, action->after);
	if (action->note[0] != '\0' && x < grid->width)
		grid_print(grid, y, x, ROLE_DIM, "  '%s'", action->note);
}

static void
draw_line(const struct ui_data *data, const struct drover_plan_row *plan,
    const struct plan_brief *brief, const struct item *item, struct grid *grid,
    int y)
{
	switch ((enum line)item->kind) {
	case LINE_REASON:
		draw_reason(plan->reason + item->index, grid, y);
		break;
	case LINE_STATE:
		draw_state(data, plan, grid, y);
		break;
	case LINE_RISK:
		draw_risk(plan, grid, y);
		break;
	case LINE_TIMES:
		draw_times(plan, grid, y);
		break;
	case LINE_BRIEF:
		draw_brief(brief, item->index, grid, y);
		break;
	case LINE_DETAILS:
		grid_rule(grid, y, "details");
		break;
	case LINE_GUARD:
		draw_guard(plan, item->index, grid, y);
		break;
	case LINE_FAULT:
		draw_fault(data, plan, grid, y);
		break;
	case LINE_CAUSE:
		draw_reason(FAULT_SUMMARY(plan_fault(data, plan)) + item->index,
		    grid, y);
		break;
	case LINE_STEPS:
		grid_rule(grid, y, "steps");
		break;
	case LINE_STEP:
		draw_step(plan, data_row(data, DROVER_TABLE_STEP, item->index),
		    grid, y);
		break;
	case LINE_RESULT:
		draw_result(data, item->index, grid, y);
		break;
	case LINE_ARMS:
		grid_rule(grid, y, "strategy statistics");
		break;
	case LINE_ARM:
		draw_arm(plan, data_row(data, DROVER_TABLE_ARM,
		    item->index), grid, y);
		break;
	case LINE_AUDIT:
		grid_rule(grid, y, "audit log, newest first");
		break;
	case LINE_ACT:
		draw_act(data_row(data, DROVER_TABLE_AUDIT, item->index),
		    grid, y);
		break;
	}
}

static void
plan_draw(const struct ui_data *data, const struct ui *ui, struct grid *grid)
{
	const struct drover_plan_row *plan = plan_find(data, ui->subject.plan);
	const struct ui_list *list = &ui->list[SCREEN_PLAN];
	int i, y = frame_top(ui);
	struct plan_brief brief = {.count = 0};
	char title[160];

	if (plan == NULL) {
		grid_rest(grid, y + 1, 2, ROLE_DIM,
		    "this plan is no longer listed; use droverctl plan");
		return;
	}
	str_fmt(title, sizeof(title), "P%lld  %s of %s",
	    (long long)plan->id, plan->strategy, plan->target);
	grid_rule(grid, y++, title);
	plan_brief_add_plan(&brief, data, plan, VERB_PLAN);
	for (i = 0; i < list->page && list->top + i < list->count; i++) {
		draw_line(data, plan, &brief, &list->items[list->top + i], grid,
		    y + i);
		view_list_mark(ui, list->top + i, grid, y + i);
	}
}

static void
plan_about(const struct ui_data *data, const struct ui *ui,
    const struct item *item, struct selection *selection)
{
	(void)item;
	selection->plan = plan_find(data, ui->subject.plan);
}

static void
plan_enter(struct ui *ui, const struct ui_data *data, const struct item *item)
{
	(void)item;
	ui_show_node(ui, plan_find(data, ui->subject.plan)->node);
}

const struct view view_PLAN = {
	.letter = 'T',
	.items = plan_items,
	.head_rows = 1,
	.text = plan_text,
	.draw = plan_draw,
	.about = plan_about,
	.enter = plan_enter,
};
