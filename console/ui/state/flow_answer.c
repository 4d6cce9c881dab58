/* Handle the response to an action, or the failure to get one. */

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "draw/sign.h"
#include "lib/json_get.h"
#include "lib/str.h"
#include "state/flow.h"
#include "state/ui.h"
#include "status/status.h"

#define TEXT_BYTES	256

static int64_t
reply_code(const json_t *response)
{
	return json_get_integer(json_object_get(response, "reply"), "number");
}

/* Format a reply as "text: detail". */
static void
format_reply(const json_t *response, char text[TEXT_BYTES])
{
	const json_t *reply = json_object_get(response, "reply");
	const char *detail = json_get_text(reply, "detail");

	if (reply_code(response) == 0)
		str_fmt(text, TEXT_BYTES, "invalid response from droverd");
	else
		str_fmt(text, TEXT_BYTES, "%s%s%s",
		    json_get_text(reply, "text"),
		    *detail != '\0' ? ": " : "", detail);
}

/* Report the result in the status line, as in "n1 is draining". */
static void
report_result(struct ui *ui, const char *title, const char *done,
    const json_t *response)
{
	int64_t number = reply_code(response);
	const char *earlier = json_get_flag(response, "repeated") ?
	    " (from an earlier request)" : "";
	char text[TEXT_BYTES];

	format_reply(response, text);
	if (number == FLOW_ACCEPTED &&
	    json_get_integer(response, "confirm_by") != 0)
		ui_say(ui, false, "%s: run :config confirm to keep the "
		    "change", CLIP(title, 160));
	else if (number == FLOW_ACCEPTED)
		ui_say(ui, false, "%s: in progress (plan P%lld)",
		    CLIP(done, 160),
		    (long long)json_get_integer(response, "index"));
	else if (number == FLOW_DONE &&
	    (json_get_integer(response, "approvals_missing") > 0 ||
	    json_get_integer(response, "awaiting_approval") > 0))
		ui_say(ui, false, "%s; a second operator must approve too",
		    CLIP(done, 160));
	else if (number == FLOW_DONE &&
	    strcmp(json_get_text(response, "subject"), "waiting") == 0)
		ui_say(ui, false, "%s: waiting for its turn%s",
		    CLIP(title, 160), earlier);
	else if (number == FLOW_DONE)
		ui_say(ui, false, "%s%s", CLIP(done, 160), earlier);
	else
		ui_say(ui, number >= FLOW_REFUSED || number == 0,
		    "%s: %s%s", CLIP(title, 160), text, earlier);
}

/*
 * Keep the dialog open for output that cannot be retrieved again, or that may
 * show a failure despite a successful reply.
 */
static bool
must_be_read(const json_t *response)
{
	return json_object_get(response, "token") != NULL ||
	    json_object_get(response, "notify") != NULL ||
	    json_array_size(json_object_get(response, "changes")) > 0 ||
	    json_array_size(json_object_get(response, "errors")) > 0;
}

static void
enter_result(struct ui *ui, enum flow_again again)
{
	ui->flow.state = FLOW_RESULT;
	ui->flow.again = again;
	flow_clear(ui);
}

static void
show_refusal(struct ui *ui, const json_t *response)
{
	struct flow *flow = &ui->flow;
	char text[TEXT_BYTES];

	format_reply(response, text);
	enter_result(ui, reply_code(response) >= FLOW_UNABLE ||
	    (flow->state == FLOW_SUBMIT && flow->action.previews) ?
	    FLOW_LOOK_AGAIN : FLOW_ONCE);
	flow_add(ui, ROLE_MAJOR, "refused", "! %s", text);
	flow_add(ui, ROLE_TEXT, "", flow->in_doubt ?
	    "An earlier attempt may have taken effect." : "Nothing was done.");
	flow_add_changes(ui, response);
}

/* Show a failure that may leave the outcome of the action unknown. */
static void
show_unknown(struct ui *ui, const char *why, bool sent)
{
	bool same = ui->flow.action.id[0] != '\0';

	ui->flow.in_doubt |= sent;
	enter_result(ui, same ? FLOW_SEND_AGAIN : FLOW_ONCE);
	flow_add(ui, ROLE_MAJOR, "error", "! %s", why);
	flow_add(ui, ROLE_TEXT, "", ui->flow.in_doubt ?
	    "The outcome is unknown." :
	    "The request was not sent; nothing was done.");
	if (same)
		flow_add(ui, ROLE_TEXT, "",
		    "Press Enter to retry safely with the same request ID.");
}

static void
handle_preview(struct ui *ui, json_t *response)
{
	struct flow *flow = &ui->flow;

	flow->top = 0;
	if (reply_code(response) >= FLOW_REFUSED || reply_code(response) == 0) {
		show_refusal(ui, response);
	} else if (flow->action.thing == FLOW_PLANS) {
		flow_decision_preview(ui, response);
		flow_previewed(ui);
	} else if (!flow->action.reads) {
		flow_add_preview(ui, response);
		flow_previewed(ui);
	} else {
		enter_result(ui, FLOW_ONCE);
		if (flow->action.show != NULL)
			flow->action.show(ui, response);
		else if (!flow_add_printed(ui, response))
			flow_add_object(ui, response);
		if (flow->line_count == 0)
			flow_add(ui, ROLE_DIM, "", "No results.");
	}
}

static void
handle_result(struct ui *ui, json_t *response)
{
	struct flow *flow = &ui->flow;
	char text[TEXT_BYTES];

	format_reply(response, text);
	if (reply_code(response) >= FLOW_UNABLE || reply_code(response) == 0) {
		show_unknown(ui, text, true);
	} else if (flow->action.thing == FLOW_PLANS &&
	    json_object_get(response, "plans") != NULL &&
	    flow_decision_result(ui, response)) {
		return;
	} else if (reply_code(response) >= FLOW_REFUSED) {
		if (!flow_reconsider(ui, reply_code(response)))
			show_refusal(ui, response);
	} else {
		if (flow->action.marked)
			ui->mark_count = 0;
		if (flow->action.thing == FLOW_PLAN)
			ui_unmark_plan(ui, strtoll(flow->action.name, NULL,
			    10));
		if (flow->action.rolls)
			roll_accepted(ui);
		begun_keep(ui, &flow->action, response);
		report_result(ui, flow->action.title, flow->action.done,
		    response);
		if (!must_be_read(response)) {
			flow_next(ui);
			return;
		}
		enter_result(ui, FLOW_ONCE);
		if (!flow_add_printed(ui, response))
			flow_add_object(ui, response);
	}
}

/* Report the result of a request whose dialog has been closed. */
static void
handle_abandoned(struct ui *ui, struct flow_closed *closed,
    const struct flow_response *response, const json_t *object)
{
	const struct flow_action *action = &closed->action;

	if (response->problem != NULL)
		ui_say(ui, true, "%s: %s: %s", CLIP(action->title, 80),
		    response->sent || closed->in_doubt ? "outcome unknown" :
		    "not done", CLIP(response->problem, 120));
	else if (json_object_get(object, "token") != NULL)
		ui_say(ui, true, "%s: the new secret was discarded with "
		    "the dialog; replace it", CLIP(action->title, 80));
	else
		report_result(ui, action->title, action->done, object);
	if (!ui->message.is_error)
		begun_keep(ui, action, object);
	*closed = ui->flow.closed[--ui->flow.closed_count];
}

static void
report_later(struct flow *flow, json_t *report)
{
	if (flow->unreported == NULL)
		flow->unreported = json_array();
	(void)json_array_append_new(flow->unreported, report);
}

static void
handle_failure(struct ui *ui, const struct flow_response *response)
{
	if (ui->flow.state == FLOW_SUBMIT) {
		show_unknown(ui, response->problem, response->sent);
		return;
	}
	enter_result(ui, FLOW_LOOK_AGAIN);
	flow_add(ui, ROLE_MAJOR, "error", "! %s", response->problem);
	flow_add(ui, ROLE_TEXT, "", "Nothing was done.");
}

void
flow_answered(struct ui *ui, const struct flow_response *response)
{
	struct flow *flow = &ui->flow;
	bool waited = response->number == flow->number && flow_is_waiting(flow);
	json_t *object = response->problem != NULL ? NULL :
	    json_loadb(response->body, response->length, 0, NULL);
	const struct ui_message shown = ui->message;
	size_t i = 0;

	while (i < flow->closed_count &&
	    flow->closed[i].number != response->number)
		i++;
	if (i < flow->closed_count)
		handle_abandoned(ui, &flow->closed[i], response, object);
	else if (flow->following && response->number == flow->number)
		flow_followed(ui, response, object);
	else if (waited && response->problem != NULL)
		handle_failure(ui, response);
	else if (waited && flow->state == FLOW_SUBMIT)
		handle_result(ui, object);
	else if (waited)
		handle_preview(ui, object);
	json_decref(object);
	if (shown.stays && shown.text[0] != '\0' &&
	    strcmp(shown.text, ui->message.text) != 0)
		report_later(flow, json_string_nocheck(shown.text));
}

void
begun_keep(struct ui *ui, const struct flow_action *action,
    const json_t *response)
{
	json_int_t id = json_get_integer(response, "index");

	if (reply_code(response) != FLOW_ACCEPTED) {
		if (action->thing != FLOW_PLAN || (action->verb !=
		    VERB_APPROVE && action->verb != VERB_ROLLBACK))
			return;
		id = strtoll(action->name, NULL, 10);
	}
	report_later(&ui->flow, json_pack("[I, o]", id,
	    json_string_nocheck(action->outcome)));
}

/* Returns false if the plan has not ended. */
static bool
report_plan(struct ui *ui, const struct ui_data *data, const json_t *pair)
{
	const char *outcome = json_string_value(json_array_get(pair, 1));
	const struct drover_plan_row *plan = plan_find(data,
	    json_integer_value(json_array_get(pair, 0)));

	if (plan == NULL || plan_goes_on(plan))
		return false;
	if (plan->state == DROVER_PLAN_STATE_SUCCEEDED && outcome[0] != '\0')
		ui_say(ui, false, "%s", outcome);
	else
		ui_say(ui, plan->state == DROVER_PLAN_STATE_FAILED,
		    "P%lld %s of %s %s%s%s", (long long)plan->id,
		    plan->strategy, plan->target,
		    sign_of(SIGN_PLAN_STATE, plan->state).word,
		    plan->end_reason[0] != '\0' ? ": " : "", plan->end_reason);
	return true;
}

void
begun_poll(struct ui *ui, const struct ui_data *data)
{
	const json_t *report;
	size_t i;

	/* Do not overwrite a message that is still displayed. */
	if (ui->message.text[0] != '\0')
		return;
	json_array_foreach(ui->flow.unreported, i, report) {
		if (json_is_string(report))
			ui_say(ui, true, "%s", json_string_value(report));
		else if (!report_plan(ui, data, report))
			continue;
		/* This message is unsolicited, so leave the key bar visible. */
		ui->message.aside = true;
		(void)json_array_remove(ui->flow.unreported, i);
		return;
	}
}
