/* The Faults screen lists faults, most severe first. */

#include <stddef.h>
#include <string.h>

#include "data/foreseen.h"
#include "draw/sign.h"
#include "lib/str.h"
#include "status/status.h"
#include "view/problems.h"

static const struct drover_fault_row *
fault_row(const struct ui_data *data, const struct item *item)
{
	return data_row(data, DROVER_TABLE_FAULT, item->index);
}

static int
compare_faults(const void *one, const void *other, void *context)
{
	return fault_order(context, fault_row(context, one),
	    fault_row(context, other));
}

static void
faults_text(const struct ui_data *data, const struct ui *ui,
    const struct item *item, char *text, size_t size)
{
	const struct drover_fault_row *row = fault_row(data, item);

	(void)ui;
	str_fmt(text, size, "F%lld %s %s %s %s %s %s %s %s %s %s %s",
	    (long long)row->id, FAULT_HEADLINE(row),
	    group_format(row->group, (char[GROUP_ID_BYTES]){""}),
	    sign_of(SIGN_FAULT_STATE, row->state).word,
	    sign_severity(row->severity).word, row->class, row->target,
	    row->device, row->node, row->text, row->acknowledged_by,
	    row->explanation);
}

static void
faults_items(const struct ui_data *data, const struct ui *ui,
    struct ui_list *list)
{
	view_list_items(data, ui, list, DROVER_TABLE_FAULT,
	    offsetof(struct drover_fault_row, id), PROBLEM_FAULT,
	    compare_faults);
}

struct sign
view_fault_sign(const struct drover_fault_row *row)
{
	struct sign sign = sign_of(SIGN_FAULT_STATE, row->state);

	if (sign.glyph == GLYPH_BAD && !fault_is_problem(row))
		return (struct sign){ sign.word, GLYPH_INFO, ROLE_TEXT };
	return sign;
}

void
view_fault_about(const struct ui_data *data,
    const struct drover_fault_row *fault, struct selection *selection)
{
	selection->fault = fault;
	selection->node = data_node(data, fault->node);
	if (strchr(fault->target, '/') != NULL)
		selection->backend = data_target_with_down(data, fault->target);
	selection->page = fault->page;
	selection->wrong = fault_is_problem(fault);
	selection->waits = plan_of_fault(data, fault->id);
	fault_metric(fault->class, fault->target,
	    serving_full_name(&data->serving, fault->device), fault->text,
	    selection->graph, sizeof(selection->graph));
}

const struct view view_FAULTS = {
	.letter = 'F',
	.items = faults_items,
	.text = faults_text,
	PROBLEM_LIST_METHODS
};
