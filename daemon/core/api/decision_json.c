/* Format the preview and the result of a decision on several plans. */
#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "core/api/act.h"
#include "core/api/decision.h"
#include "core/api/resources.h"
#include "core/api/server.h"
#include "detect/fault.h"
#include "lib/json_get.h"
#include "lib/str.h"
#include "lib/util.h"
#include "rules/correlate.h"
#include "rules/kind.h"
#include "rules/plan_work.h"
#include "rules/strategy.h"

struct decision_totals {
	size_t	done;
	size_t	refused;
	size_t	unable;		/* failed temporarily */
	size_t	waiting;	/* done, but awaiting another approval */
	int64_t	index;		/* of the last entry that took effect */
};

static struct decision_totals
count_results(const struct decision *decision)
{
	struct decision_totals totals = { .done = 0 };
	const struct rules_result *result;

	for (size_t i = 0; i < decision->count; i++) {
		result = &decision->plans[i].result;
		if (reply_is_done(result->reply)) {
			totals.done++;
			totals.waiting += act_approvals_missing(result) > 0;
			totals.index = MAX(totals.index, result->index);
		} else if (result->reply < REPLY_INTERNAL) {
			totals.refused++;
		} else {
			totals.unable++;
		}
	}
	return totals;
}

enum reply
decision_reply(const struct decision *decision)
{
	struct decision_totals totals = count_results(decision);
	size_t same = 0;

	for (size_t i = 0; i < decision->count; i++)
		same += decision->plans[i].result.reply ==
		    decision->plans[0].result.reply;
	if (same == decision->count)
		return (enum reply)decision->plans[0].result.reply;
	/* The caller must repeat the request to complete it. */
	if (totals.unable > 0)
		return REPLY_UNCONFIRMED;
	if (totals.refused == 0)
		return REPLY_OK;
	return totals.done > 0 ? REPLY_PARTIAL : REPLY_NOT_ABLE;
}

static void
add_identity(json_t *object, const struct decision *decision,
    const struct cluster_state *state, const struct row_plan *row)
{
	const struct strategy *strategy =
	    strategy_find((unsigned int)row->strategy);
	const struct fault_kind *class =
	    fault_kind_find((unsigned int)row->class);

	json_object_update_new(object, json_pack(
	    "{s:s, s:s, s:s, s:s, s:s, s:I, s:s}",
	    "state", plan_state_word(row->state),
	    "strategy", strategy != NULL ? strategy->name : "",
	    "target", row->target, "device", row->device,
	    "class", class != NULL && !plan_is_asked(row) ? class->name : "",
	    "fault", (json_int_t)row->fault, "hash", row->hash));
	if (!decision->fields.preview)
		return;
	json_object_update_new(object, json_pack("{s:s, s:I, s:b, s:b}",
	    "reason", row->reason, "risk", (json_int_t)row->risk,
	    "reversible", strategy != NULL && strategy->undo,
	    "retry", decision->kind == ENTRY_PLAN_APPROVE &&
	    plan_can_retry(state, row)));
}

static json_t *
plan_object(const struct decision_plan *plan, const struct cluster_state *state)
{
	const struct row_plan *row = state == NULL ? NULL :
	    state_plan(state, plan->id);
	const struct rules_result *result = &plan->result;
	const struct row_plan *other = NULL;
	json_t *object = json_pack("{s:I, s:o, s:I, s:b, s:O*, s:O*, s:O*}",
	    "id", (json_int_t)plan->id, "result", act_result_object(result),
	    "approvals_missing", (json_int_t)act_approvals_missing(result),
	    "repeated", result->repeated,
	    "impact", json_object_get(plan->preview, "impact"),
	    "guarded", json_object_get(plan->preview, "guarded"),
	    "warnings", json_object_get(plan->preview, "warnings"));

	if (!plan->decision->fields.preview)
		json_object_set_new(object, "index",
		    json_integer(result->index));
	if (!plan->decision->fields.preview &&
	    plan->decision->kind == ENTRY_PLAN_APPROVE)
		act_add_retry(object, state, result);
	if (row != NULL)
		add_identity(object, plan->decision, state, row);
	if (row != NULL && !reply_is_done(result->reply))
		other = correlate_replacement(state, row);
	if (other != NULL)
		json_object_set_new(object, "replaced_by",
		    json_integer(other->id));
	return object;
}

/* Add one plan's effect on a model to that of the earlier plans. */
static void
add_loss(json_t *models, const json_t *model)
{
	json_int_t before = json_get_integer(model, "before");
	json_int_t after = json_get_integer(model, "after");
	json_t *sum = json_object_get(models, json_get_text(model, "name"));

	if (sum == NULL) {
		sum = json_deep_copy(model);
		json_object_set_new(sum, "together", json_integer(after));
		json_object_set_new(models, json_get_text(model, "name"), sum);
		return;
	}
	json_object_set_new(sum, "together", json_integer(MAX(0,
	    json_get_integer(sum, "together") - (before - after))));
	if (after < json_get_integer(sum, "after"))
		json_object_set_new(sum, "after", json_integer(after));
	if (json_get_flag(model, "unavailable"))
		json_object_set_new(sum, "unavailable", json_true());
}

/* Combine the impacts of the plans that the decision would take effect for. */
static json_t *
combine_impacts(const struct decision *decision)
{
	json_t *models = json_object(), *list = json_array(), *model;
	const json_t *impact;
	const char *name;
	size_t j;

	for (size_t i = 0; i < decision->count; i++) {
		impact = json_object_get(decision->plans[i].preview, "impact");
		if (!reply_is_done(decision->plans[i].result.reply))
			continue;
		json_array_foreach(json_object_get(impact, "models"), j, model)
			add_loss(models, model);
	}
	json_object_foreach(models, name, model)
		json_array_append(list, model);
	json_decref(models);
	return json_pack("{s:o}", "models", list);
}

static bool
is_guard_column(const struct drover_column *column)
{
	return strcmp(column->name, "id") == 0 ||
	    strcmp(column->name, "guard_1") == 0 ||
	    strcmp(column->name, "guard_1_reason") == 0;
}

/* Copy the guard from a published plan to the same plan in a preview. */
static void
add_guard(void *plans, uint32_t slot, uint32_t generation,
    const struct json_writer *text)
{
	json_t *row = json_loadb(text->bytes, text->length, 0, NULL), *plan;
	size_t i;

	(void)slot;
	(void)generation;
	json_array_foreach(plans, i, plan)
		if (json_get_integer(plan, "id") ==
		    json_get_integer(row, "id") &&
		    json_get_text(row, "guard_1")[0] != '\0')
			json_object_update_new(plan, json_pack("{s:s, s:s}",
			    "guard", json_get_text(row, "guard_1"),
			    "guard_reason",
			    json_get_text(row, "guard_1_reason")));
	json_decref(row);
}

static void
format_detail(const struct decision *decision,
    const struct decision_totals *totals, char detail[FIELDS_DETAIL_BYTES])
{
	str_fmt(detail, FIELDS_DETAIL_BYTES, "%zu of %zu plans", totals->done,
	    decision->count);
	if (totals->waiting > 0)
		str_add(detail, FIELDS_DETAIL_BYTES,
		    "; %zu need%s a second approval", totals->waiting,
		    totals->waiting == 1 ? "s" : "");
}

void
decision_respond(const struct decision *decision)
{
	struct api_exchange *exchange = decision->exchange;
	const struct cluster_state *state = exchange_state(exchange);
	struct decision_totals totals = count_results(decision);
	struct rules_result sum = { .reply = (int)decision_reply(decision) };
	json_t *plans = json_array(), *body;
	char detail[FIELDS_DETAIL_BYTES];

	for (size_t i = 0; i < decision->count; i++)
		json_array_append_new(plans,
		    plan_object(&decision->plans[i], state));
	body = json_pack("{s:I, s:I, s:I, s:o}",
	    "done", (json_int_t)totals.done,
	    "refused", (json_int_t)totals.refused,
	    "awaiting_approval", (json_int_t)totals.waiting, "plans", plans);
	if (!decision->fields.preview) {
		json_object_update_new(body, json_pack("{s:s, s:I}",
		    "request", decision->fields.request,
		    "index", (json_int_t)totals.index));
		format_detail(decision, &totals, detail);
		exchange_reply_detail(exchange, (enum reply)sum.reply, detail,
		    body);
		return;
	}
	json_object_update_new(body, json_pack("{s:o, s:I, s:I, s:I}",
	    "would", act_result_object(&sum),
	    "group", (json_int_t)decision->group,
	    "unplanned", (json_int_t)decision->unplanned,
	    "omitted", (json_int_t)decision->omitted));
	if (body != NULL && decision->kind == ENTRY_PLAN_APPROVE) {
		json_object_set_new(body, "impact", combine_impacts(decision));
		if (view_refresh(&exchange->api->view) == 0)
			(void)view_each(&exchange->api->view, "plan",
			    is_guard_column, add_guard, plans);
	}
	exchange_reply(exchange, REPLY_PREVIEW, body);
}
