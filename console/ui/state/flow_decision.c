/* The dialog of a decision on several plans. */

#include <stdio.h>
#include <stdlib.h>

#include "decision.h"
#include "lib/json_get.h"
#include "lib/str.h"
#include "state/flow.h"
#include "state/ui.h"

static void
add_line(void *ui, const char *label, bool warns, const char *text)
{
	flow_add(ui, warns ? ROLE_WARNING : ROLE_TEXT, label, "%s", text);
}

static void
add_plans(struct ui *ui, const json_t *preview)
{
	const json_t *plan;
	long long code;
	size_t i;

	json_array_foreach(json_object_get(preview, "plans"), i, plan) {
		code = json_get_integer(json_object_get(plan, "result"),
		    "number");
		flow_add(ui, code < FLOW_REFUSED ? ROLE_TEXT : ROLE_DIM,
		    i == 0 ? "plans" : "", "P%lld  %s  %s %s%s",
		    (long long)json_get_integer(plan, "id"),
		    json_get_text(plan, "strategy"),
		    json_get_text(plan, "target"),
		    json_get_text(plan, "device"),
		    code < FLOW_REFUSED ? "" : " (refused)");
	}
}

void
flow_decision_preview(struct ui *ui, json_t *preview)
{
	const json_t *would = json_object_get(preview, "would");
	struct flow *flow = &ui->flow;

	flow_clear(ui);
	json_decref(flow->action.shown);
	flow->action.shown = json_incref(preview);
	flow->predicted_reply = json_get_integer(preview, "done") > 0 ?
	    FLOW_DONE : json_get_integer(would, "number");
	str_clip(flow->why, sizeof(flow->why), json_get_text(would, "text"));
	decision_describe_preview(flow->action.verb, preview,
	    &(struct decision_output){ add_line, ui });
	add_plans(ui, preview);
}

bool
flow_decision_result(struct ui *ui, json_t *result)
{
	struct flow *flow = &ui->flow;
	const json_t *plan;
	size_t i;

	decision_add_skipped(result, flow->action.shown);
	json_array_foreach(json_object_get(result, "plans"), i, plan)
		if (json_get_integer(json_object_get(plan, "result"),
		    "number") < FLOW_REFUSED)
			ui_unmark_plan(ui, json_get_integer(plan, "id"));
	if (json_get_integer(json_object_get(result, "reply"), "number") <
	    FLOW_REFUSED)
		return false;
	/* Keep the dialog open, so that the refusals can be read. */
	flow->state = FLOW_RESULT;
	flow->again = FLOW_ONCE;
	flow_clear(ui);
	decision_describe_result(flow->action.verb, result,
	    &(struct decision_output){ add_line, ui });
	return true;
}
