#include <stdio.h>
#include <string.h>

#include "call.h"
#include "lib/json_get.h"
#include "lib/str.h"
#include "state/flow.h"
#include "state/ui.h"
#include "status/status.h"

const struct drover_node_row *
roll_next(const struct ui *ui, const struct ui_data *data,
    const struct drover_node_row *node)
{
	do
		node = data_next(data, DROVER_TABLE_NODE, node);
	while (node != NULL && !ui_has(ui->marks, ui->mark_count,
	    data_node_hash(node->name)));
	return node;
}

int
roll_marked(const struct ui *ui, const struct ui_data *data)
{
	const struct drover_node_row *node = NULL;
	int count = 0;

	while ((node = roll_next(ui, data, node)) != NULL)
		count++;
	return count;
}

/* Return the next marked node in natural order (n2 before n10), or NULL. */
static const struct drover_node_row *
next_marked(const struct ui *ui, const struct ui_data *data,
    const struct drover_node_row *before)
{
	const struct drover_node_row *first = NULL, *node = NULL;

	while ((node = roll_next(ui, data, node)) != NULL)
		if ((before == NULL ||
		    strverscmp(node->name, before->name) > 0) &&
		    (first == NULL ||
		    strverscmp(node->name, first->name) < 0))
			first = node;
	return first;
}

const struct drover_node_row *
roll_first(const struct ui *ui, const struct ui_data *data)
{
	return next_marked(ui, data, NULL);
}

static void
start_drain(struct ui *ui, const struct ui_data *data, struct verb_call *call,
    bool unasked)
{
	const struct drover_node_row *node = roll_first(ui, data);
	struct flow_action *action = &ui->flow.action;
	char name[sizeof(node->name)], *arguments[] = {name};
	int marked = roll_marked(ui, data);

	if (node == NULL)
		return;
	memcpy(name, node->name, sizeof(name));
	call->verb = &verbs[VERB_DRAIN];
	call->arguments = arguments;
	call->count = 1;
	if (flow_begin_verb(ui, call) != 0)
		return;
	action->rolls = true;
	action->unasked = unasked;
	node = next_marked(ui, data, node);
	if (node != NULL)
		str_add(action->title, sizeof(action->title), ", then %s",
		    node->name);
	if (marked > 2)
		str_add(action->title, sizeof(action->title), " and %d more",
		    marked - 2);
}

void
roll_begin(struct ui *ui, const struct ui_data *data)
{
	struct verb_call call = {0};

	ui->roll.node[0] = '\0';
	start_drain(ui, data, &call, false);
}

void
roll_accepted(struct ui *ui)
{
	const struct flow *flow = &ui->flow;
	uint64_t mark = data_node_hash(flow->action.name);

	memset(&ui->roll, 0, sizeof(ui->roll));
	str_clip(ui->roll.reason, sizeof(ui->roll.reason),
	    json_get_text(flow->action.body, "reason"));
	ui->roll.deadline_s = flow_deadline_s(flow);
	if (ui_has(ui->marks, ui->mark_count, mark))
		ui_toggle(ui->marks, &ui->mark_count, mark);
	if (ui->mark_count > 0)
		str_set(ui->roll.node, sizeof(ui->roll.node),
		    flow->action.name);
}

static void
drain_next(struct ui *ui, const struct ui_data *data)
{
	char deadline[32];
	struct verb_call call = {0};

	call.options[VERB_OPTION_REASON] = ui->roll.reason;
	str_fmt(deadline, sizeof(deadline), "%llds",
	    (long long)ui->roll.deadline_s);
	if (ui->roll.deadline_s > 0)
		call.options[VERB_OPTION_DEADLINE] = deadline;
	/* The rolling drain stops unless roll_accepted() is called. */
	ui->roll.node[0] = '\0';
	start_drain(ui, data, &call, true);
}

void
roll_advance(struct ui *ui, const struct ui_data *data)
{
	const struct drover_node_row *node;

	if (ui->roll.node[0] == '\0' || ui->replay.active)
		return;
	node = data_node(data, ui->roll.node);
	if (node == NULL || roll_marked(ui, data) == 0) {
		struct quorum quorum = quorum_of(data);

		/*
		 * A droverd that has just restarted does not list all nodes and
		 * drains yet, so wait until it shows this drain again.
		 */
		ui->roll.drained = false;
		if (ui->mark_count == 0 || quorum_decides(&quorum))
			ui->roll.node[0] = '\0';
		return;
	}
	if (node->drain != DROVER_NODE_DRAIN_NONE) {
		ui->roll.drained = true;
		return;
	}
	/* Do not interrupt an open dialog or prompt. */
	if (ui->roll.drained && node->state == DROVER_NODE_STATE_UP &&
	    ui->flow.state == FLOW_NONE && ui->prompt.mode == PROMPT_NONE)
		drain_next(ui, data);
}
