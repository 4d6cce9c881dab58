/* Handle the response to an action, or the failure to get one. */

#include <stdio.h>
#include <stdlib.h>

#include "draw/sign.h"
#include "lib/json_get.h"
#include "state/flow.h"
#include "state/ui.h"
#include "status/status.h"

#define TEXT_BYTES	256

static int64_t
reply_code(const json_t *answer)
{
	return json_get_integer(json_object_get(answer, "reply"), "number");
}

/* Format a reply as "NUMBER text: detail". */
static void
format_reply(const json_t *answer, char text[TEXT_BYTES])
{
	const json_t *reply = json_object_get(answer, "reply");
	const char *detail = json_get_text(reply, "detail");

	if (reply_code(answer) == 0)
		snprintf(text, TEXT_BYTES, "invalid response from droverd");
	else
		snprintf(text, TEXT_BYTES, "%lld %s%s%s",
		    (long long)reply_code(answer), json_get_text(reply, "text"),
		    *detail != '\0' ? ": " : "", detail);
}

/* Format the log index as " (entry 41)", or as "" if there is none. */
static void
format_entry(const json_t *answer, char entry[64])
{
	long long index = json_get_integer(answer, "index");

	entry[0] = '\0';
	if (index > 0)
		snprintf(entry, 64, " (entry %lld%s)", index,
		    json_is_true(json_object_get(answer, "repeated")) ?
		    ", from an earlier request" : "");
}

/* Report the result in the status line, as in "n1 is draining (entry 41)". */
static void
report_result(struct ui *ui, const char *title, const char *done,
    const json_t *answer)
{
	int64_t number = reply_code(answer);
	char text[TEXT_BYTES], entry[64];

	format_reply(answer, text);
	format_entry(answer, entry);
	if (number == FLOW_ACCEPTED)
		ui_say(ui, false, "%.160s: created plan P%lld", done,
		    (long long)json_get_integer(answer, "index"));
	else if (number == FLOW_DONE)
		ui_say(ui, false, "%.160s%s", done, entry);
	else
		ui_say(ui, number >= FLOW_REFUSED || number == 0,
		    "%.160s: %s%s", title, text, entry);
}

/* Keep the dialog open for output that cannot be retrieved again. */
static bool
must_be_read(const json_t *answer)
{
	return json_object_get(answer, "token") != NULL ||
	    json_array_size(json_object_get(answer, "changes")) > 0 ||
	    json_array_size(json_object_get(answer, "errors")) > 0;
}

static void
enter_result(struct ui *ui, enum flow_again again)
{
	ui->flow.state = FLOW_RESULT;
	ui->flow.again = again;
	flow_clear(ui);
}

static void
show_refusal(struct ui *ui, const json_t *answer)
{
	struct flow *flow = &ui->flow;
	char text[TEXT_BYTES];

	format_reply(answer, text);
	enter_result(ui, reply_code(answer) >= FLOW_UNABLE ||
	    (flow->state == FLOW_SUBMIT && flow->act.previews) ?
	    FLOW_LOOK_AGAIN : FLOW_ONCE);
	flow_add(ui, ROLE_MAJOR, "refused", "! %s", text);
	flow_add(ui, ROLE_TEXT, "", "Nothing was done.");
	flow_add_changes(ui, answer);
}

/* Show a failure that may leave the outcome of the action unknown. */
static void
show_unknown(struct ui *ui, const char *why, bool sent)
{
	bool same = ui->flow.act.id[0] != '\0';

	enter_result(ui, same ? FLOW_SEND_AGAIN : FLOW_ONCE);
	flow_add(ui, ROLE_MAJOR, "error", "! %s", why);
	flow_add(ui, ROLE_TEXT, "", sent ? "The outcome is unknown." :
	    "The request was not sent; nothing was done.");
	if (same)
		flow_add(ui, ROLE_TEXT, "",
		    "Press Enter to retry safely with the same request ID.");
}

static void
handle_preview(struct ui *ui, json_t *answer)
{
	struct flow *flow = &ui->flow;

	flow->top = 0;
	if (reply_code(answer) >= FLOW_REFUSED || reply_code(answer) == 0) {
		show_refusal(ui, answer);
	} else if (!flow->act.reads) {
		flow_add_preview(ui, answer);
		flow_previewed(ui);
	} else {
		enter_result(ui, FLOW_ONCE);
		if (flow->act.show != NULL)
			flow->act.show(ui, answer);
		else if (!flow_add_printed(ui, answer))
			flow_add_object(ui, answer);
		if (flow->line_count == 0)
			flow_add(ui, ROLE_DIM, "", "No results.");
	}
}

static void
handle_result(struct ui *ui, json_t *answer)
{
	struct flow *flow = &ui->flow;
	char text[TEXT_BYTES];

	format_reply(answer, text);
	if (reply_code(answer) >= FLOW_UNABLE || reply_code(answer) == 0) {
		show_unknown(ui, text, true);
	} else if (reply_code(answer) >= FLOW_REFUSED) {
		show_refusal(ui, answer);
	} else {
		if (flow->act.marked)
			ui->mark_count = 0;
		if (flow->act.rolls)
			roll_accepted(ui);
		begun_keep(ui, &flow->act, answer);
		report_result(ui, flow->act.title, flow->act.done, answer);
		if (!must_be_read(answer)) {
			flow_next(ui);
			return;
		}
		enter_result(ui, FLOW_ONCE);
		flow_add_object(ui, answer);
	}
}

/* Report the result of a request whose dialog has been closed. */
static void
handle_abandoned(struct ui *ui, const struct flow_answer *answer,
    const json_t *object)
{
	struct flow *flow = &ui->flow;

	flow->left_number = 0;
	if (answer->problem != NULL)
		ui_say(ui, true, "%.80s: %s: %.120s", flow->left_title,
		    answer->sent ? "outcome unknown" :
		    "not done", answer->problem);
	else
		report_result(ui, flow->left_title, flow->left_done, object);
}

static void
handle_failure(struct ui *ui, const struct flow_answer *answer)
{
	if (ui->flow.state == FLOW_SUBMIT) {
		show_unknown(ui, answer->problem, answer->sent);
		return;
	}
	enter_result(ui, FLOW_LOOK_AGAIN);
	flow_add(ui, ROLE_MAJOR, "error", "! %s", answer->problem);
	flow_add(ui, ROLE_TEXT, "", "Nothing was done.");
}

void
flow_answered(struct ui *ui, const struct flow_answer *answer)
{
	struct flow *flow = &ui->flow;
	bool waited = answer->number == flow->number && flow_is_waiting(flow);
	json_t *object = answer->problem != NULL ? NULL :
	    json_loadb(answer->body, answer->length, 0, NULL);

	if (!waited && flow->left_number != 0 &&
	    answer->number == flow->left_number)
		handle_abandoned(ui, answer, object);
	else if (flow->following && answer->number == flow->number)
		flow_followed(ui, answer, object);
	else if (waited && answer->problem != NULL)
		handle_failure(ui, answer);
	else if (waited && flow->state == FLOW_SUBMIT)
		handle_result(ui, object);
	else if (waited)
		handle_preview(ui, object);
	json_decref(object);
}

void
begun_keep(struct ui *ui, const struct flow_act *act, const json_t *answer)
{
	if (json_get_integer(json_object_get(answer, "reply"), "number") ==
	    FLOW_ACCEPTED)
		ui->begun = json_get_integer(answer, "index");
	else if (act->verb == VERB_APPROVE || act->verb == VERB_ROLLBACK)
		ui->begun = strtoll(act->name, NULL, 10);
}

void
begun_poll(struct ui *ui, const struct model *model)
{
	const struct drover_plan_row *plan = ui->begun == 0 ? NULL :
	    plan_find(model, ui->begun);

	/* Do not overwrite a message that is still displayed. */
	if (plan == NULL || plan_goes_on(plan) || ui->message.text[0] != '\0')
		return;
	ui_say(ui, plan->state == DROVER_PLAN_STATE_FAILED,
	    "P%lld %s of %s %s%s%s", (long long)plan->id, plan->strategy,
	    plan->target, sign_of(SIGN_PLAN_STATE, plan->state).word,
	    plan->end_reason[0] != '\0' ? ": " : "", plan->end_reason);
	/* This message is unsolicited, so do not let it hide the key bar. */
	ui->message.aside = true;
	ui->begun = 0;
}
