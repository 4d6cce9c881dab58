#include "decision.h"

#include <errno.h>
#include <stdarg.h>
#include <string.h>

#include "lib/json_get.h"
#include "lib/str.h"
#include "lib/util.h"
#include "list.h"
#include "reply_detail.h"
#include "text.h"
#include "traits.h"

#define LINE_BYTES	512
#define NAMES_BYTES	256
/* Plans or targets that a line names before it counts the rest. */
#define NAMED_MAX	4
#define MODELS_MAX	6

enum {
#define REPLY(number, NAME, http, text)	DECISION_##NAME = (number),
#include <drover/tables/replies.def>
#undef REPLY
};

static void __attribute__((format(printf, 4, 5)))
emit_line(const struct decision_output *output, const char *label, bool warns,
    const char *format, ...)
{
	char text[LINE_BYTES], clean[LINE_BYTES];
	va_list arguments;

	va_start(arguments, format);
	str_vfmt(text, sizeof(text), format, arguments);
	va_end(arguments);
	text_clean(clean, sizeof(clean), text);
	output->line(output->context, label, warns, clean);
}

static json_int_t
get_code(const json_t *plan)
{
	return json_get_integer(json_object_get(plan, "result"), "number");
}

static bool
is_accepted(const json_t *plan)
{
	return get_code(plan) / 1000 == DECISION_OK / 1000;
}

/*
 * Sort the plans of a response into lists, by the text that key() gives each.
 * A plan without a text is left out.  The caller releases the object.
 */
static json_t *
partition_plans(const json_t *response,
    void (*key)(const json_t *plan, char text[LINE_BYTES]))
{
	json_t *lists = json_object(), *plan;
	char text[LINE_BYTES];
	size_t i;

	json_array_foreach(json_object_get(response, "plans"), i, plan) {
		text[0] = '\0';
		key(plan, text);
		if (text[0] == '\0')
			continue;
		if (json_object_get(lists, text) == NULL)
			json_object_set_new_nocheck(lists, text, json_array());
		json_array_append(json_object_get(lists, text), plan);
	}
	return lists;
}

/* Format "P49, P50 and 6 more", or the same with the plans' targets. */
static const char *
name_plans(const json_t *plans, bool targets, char text[NAMES_BYTES])
{
	size_t count = json_array_size(plans), i;
	const json_t *plan;

	text[0] = '\0';
	for (i = 0; i < MIN(count, NAMED_MAX); i++) {
		plan = json_array_get(plans, i);
		if (targets)
			str_add(text, NAMES_BYTES, "%s%s", i > 0 ? ", " : "",
			    CLIP(json_get_text(plan, "target"), 48));
		else
			str_add(text, NAMES_BYTES, "%sP%lld", i > 0 ? ", " : "",
			    (long long)json_get_integer(plan, "id"));
	}
	if (count > NAMED_MAX)
		str_add(text, NAMES_BYTES, " and %zu more", count - NAMED_MAX);
	return text;
}

/* Emit one line for each text that key() gives, with the plans that have it. */
static void
describe_each(const json_t *response, const char *label,
    void (*key)(const json_t *plan, char text[LINE_BYTES]),
    const struct decision_output *output)
{
	json_t *lists = partition_plans(response, key), *plans;
	char names[NAMES_BYTES];
	const char *text;

	json_object_foreach(lists, text, plans) {
		emit_line(output, label, true, "%s: %s",
		    name_plans(plans, false, names), text);
		label = "";
	}
	json_decref(lists);
}

static void
key_refusal(const json_t *plan, char text[LINE_BYTES])
{
	const json_t *result = json_object_get(plan, "result");
	const char *detail = json_get_text(result, "detail");
	long long code = get_code(plan);

	if (is_accepted(plan))
		return;
	/* The detail of this reply only repeats the ID. */
	if (code == DECISION_NO_PLAN)
		detail = "";
	str_fmt(text, LINE_BYTES, "%s%s%s%s (%lld)",
	    CLIP(json_get_text(result, "text"), 128),
	    detail[0] != '\0' ? ": " : "", CLIP(detail, 192),
	    json_get_integer(plan, "replaced_by") == 0 ? "" :
	    "; replaced by a newer plan, which needs its own decision", code);
}

/* A rollback does not stop a plan that is still waiting for its turn. */
static void
key_unstarted(const json_t *plan, char text[LINE_BYTES])
{
	const char *state = json_get_text(plan, "state");

	if (get_code(plan) == DECISION_PLAN_STATE &&
	    (strcmp(state, "approved") == 0 || strcmp(state, "proposed") == 0))
		str_fmt(text, LINE_BYTES, "not started yet; use reject to "
		    "keep a plan from starting");
}

static void
key_last_replica(const json_t *plan, char text[LINE_BYTES])
{
	if (get_code(plan) == DECISION_LAST_COPY)
		str_fmt(text, LINE_BYTES, "to accept that, roll back one plan "
		    "at a time and confirm it");
}

static void
key_waiting(const json_t *plan, char text[LINE_BYTES])
{
	if (is_accepted(plan) && strcmp(json_get_text(json_object_get(plan,
	    "result"), "subject"), "waiting") == 0)
		str_fmt(text, LINE_BYTES, "starts in its turn, unless a model "
		    "would then become unavailable");
}

static void
key_second_approval(const json_t *plan, char text[LINE_BYTES])
{
	if (json_get_integer(plan, "approvals_missing") > 0)
		str_fmt(text, LINE_BYTES, "a second approval is needed, from "
		    "another operator");
}

static void
key_guard(const json_t *plan, char text[LINE_BYTES])
{
	const char *guard = json_get_text(plan, "guard");

	if (!is_accepted(plan) || guard[0] == '\0')
		return;
	if (str_has_suffix(guard, "batch-stop"))
		str_fmt(text, LINE_BYTES, "stopped after a failure, until "
		    "this approval");
	else
		str_clip(text, LINE_BYTES, json_get_text(plan, "guard_reason"));
}

static void
key_named_guard(const json_t *plan, char text[LINE_BYTES])
{
	const char *guard = json_get_text(plan, "guard");

	key_guard(plan, text);
	if (is_accepted(plan) && guard[0] != '\0')
		str_add(text, LINE_BYTES, " (%s)", CLIP(guard, 32));
}

static void
key_retry(const json_t *plan, char text[LINE_BYTES])
{
	if (is_accepted(plan) && json_get_flag(plan, "retry"))
		str_fmt(text, LINE_BYTES, "failed before, and will run again");
}

static void
key_retried(const json_t *plan, char text[LINE_BYTES])
{
	if (json_get_integer(plan, "retried_as") != 0)
		str_fmt(text, LINE_BYTES, "retried as plan %lld",
		    (long long)json_get_integer(plan, "retried_as"));
}

/* Select an impact other than lost slots, such as the files to be removed. */
static void
key_other_impact(const json_t *plan, char text[LINE_BYTES])
{
	const json_t *impact = json_object_get(plan, "impact");

	if (is_accepted(plan) && json_get_flag(impact, "other_effects"))
		str_clip(text, LINE_BYTES, json_get_text(impact, "text"));
}

static void
key_action(const json_t *plan, char text[LINE_BYTES])
{
	const char *class = json_get_text(plan, "class");

	if (is_accepted(plan))
		str_fmt(text, LINE_BYTES, "%s%s%s",
		    CLIP(json_get_text(plan, "strategy"), 64),
		    class[0] != '\0' ? " for " : "", CLIP(class, 64));
}

/*
 * The first plan's reason stands for the others, except that each restore lists
 * its own settings there.
 */
static void
describe_reasons(const json_t *plans, const struct decision_output *output)
{
	const json_t *plan;
	size_t i;

	json_array_foreach(plans, i, plan)
		if (i == 0 || traits_plan_has(json_get_text(plan, "strategy"),
		    PLAN_LISTS_SETTINGS))
			emit_line(output, "", false, "P%lld: %s",
			    (long long)json_get_integer(plan, "id"),
			    json_get_text(plan, "reason"));
}

static void
describe_actions(enum verb_id verb, const json_t *preview,
    const struct decision_output *output)
{
	json_t *lists = partition_plans(preview, key_action), *plans;
	const char *action, *label = "action";
	char names[NAMES_BYTES];

	json_object_foreach(lists, action, plans) {
		emit_line(output, label, false, "%s %zu plan%s, %s: %s",
		    verb == VERB_APPROVE ? "run" : verb == VERB_REJECT ?
		    "cancel" : "roll back", json_array_size(plans),
		    json_array_size(plans) == 1 ? "" : "s", action,
		    name_plans(plans, true, names));
		label = "";
		if (verb == VERB_APPROVE)
			describe_reasons(plans, output);
	}
	json_decref(lists);
}

static void
describe_model(const json_t *model, const char *label,
    const struct decision_output *output)
{
	long long after = json_get_integer(model, "after");
	long long together = json_get_integer(model, "together");
	char all[64] = "";

	if (json_get_flag(model, "unavailable")) {
		emit_line(output, label, true, "%s is unavailable while a plan "
		    "runs", json_get_text(model, "name"));
		return;
	}
	if (together < after)
		str_fmt(all, sizeof(all), ", or %lld if all plans ran at once",
		    together);
	emit_line(output, label, true, "%s: %lld -> %lld slots during one "
	    "plan%s", json_get_text(model, "name"),
	    (long long)json_get_integer(model, "before"), after, all);
}

/* List the unavailable models first, because the rest may only be counted. */
static void
describe_impact(const json_t *preview, const struct decision_output *output)
{
	const json_t *models = json_object_get(json_object_get(preview,
	    "impact"), "models"), *model;
	size_t shown = 0, i;

	json_array_foreach(models, i, model)
		if (json_get_flag(model, "unavailable"))
			describe_model(model, shown++ == 0 ? "impact" : "",
			    output);
	json_array_foreach(models, i, model)
		if (!json_get_flag(model, "unavailable") && shown < MODELS_MAX)
			describe_model(model, shown++ == 0 ? "impact" : "",
			    output);
	if (shown == 0)
		emit_line(output, "impact", false,
		    "no working model loses capacity");
	else if (shown < json_array_size(models))
		emit_line(output, "", true, "further models that lose slots: "
		    "%zu", json_array_size(models) - shown);
	describe_each(preview, "", key_other_impact, output);
}

static void
describe_risk(const json_t *preview, const struct decision_output *output)
{
	long long risk = 0, final = 0;
	const json_t *plan;
	size_t i;

	json_array_foreach(json_object_get(preview, "plans"), i, plan) {
		if (!is_accepted(plan))
			continue;
		risk = MAX(risk, (long long)json_get_integer(plan, "risk"));
		final += !json_get_flag(plan, "reversible");
	}
	emit_line(output, "risk", false, "at most %lld of 100", risk);
	if (final > 0)
		emit_line(output, "undo", true, "%lld plan%s cannot be undone",
		    final, final == 1 ? "" : "s");
}

static void
describe_rollback(const json_t *preview, const struct decision_output *output)
{
	size_t guarded = 0, at_once = 0, i;
	const json_t *plan;

	json_array_foreach(json_object_get(preview, "plans"), i, plan) {
		if (!is_accepted(plan))
			continue;
		if (json_get_flag(plan, "guarded"))
			guarded++;
		else if (json_get_flag(plan, "reversible") &&
		    strcmp(json_get_text(plan, "state"), "succeeded") != 0)
			at_once++;
	}
	if (guarded > 1)
		emit_line(output, "impact", true, "%zu plans are undone one at "
		    "a time, and only while every model keeps a ready replica",
		    guarded);
	if (at_once > 1)
		emit_line(output, "impact", true, "%zu plans are undone at "
		    "once, even if that interrupts all their servers", at_once);
}

/* List each distinct warning once. */
static void
describe_warnings(const json_t *preview, const struct decision_output *output)
{
	json_t *seen = json_object(), *warning;
	const json_t *plan;
	const char *text;
	size_t i, j, shown = 0;

	json_array_foreach(json_object_get(preview, "plans"), i, plan)
		json_array_foreach(json_object_get(plan, "warnings"), j,
		    warning)
			json_object_set(seen, json_string_value(warning),
			    warning);
	json_object_foreach(seen, text, warning)
		if (shown++ < MODELS_MAX)
			emit_line(output, shown == 1 ? "warning" : "", true,
			    "%s", text);
	if (shown > MODELS_MAX)
		emit_line(output, "", true, "further warnings: %zu",
		    shown - MODELS_MAX);
	json_decref(seen);
}

static void
describe_refusals(enum verb_id verb, const json_t *response,
    const struct decision_output *output)
{
	describe_each(response, "refused", key_refusal, output);
	if (verb != VERB_ROLLBACK)
		return;
	describe_each(response, "", key_last_replica, output);
	describe_each(response, "warning", key_unstarted, output);
}

static void
describe_preview(enum verb_id verb, const json_t *preview, bool names_guards,
    const struct decision_output *output)
{
	describe_actions(verb, preview, output);
	if (verb == VERB_APPROVE && json_get_integer(preview, "done") > 0) {
		describe_impact(preview, output);
		describe_risk(preview, output);
		describe_each(preview, "blocked",
		    names_guards ? key_named_guard : key_guard, output);
		describe_each(preview, "retry", key_retry, output);
		describe_each(preview, "approvals", key_second_approval,
		    output);
	}
	if (verb == VERB_ROLLBACK)
		describe_rollback(preview, output);
	describe_warnings(preview, output);
	describe_refusals(verb, preview, output);
	if (verb == VERB_APPROVE && json_get_integer(preview, "unplanned") > 0)
		emit_line(output, "no plan", true, "%lld of the group's "
		    "faults; a later plan will need its own approval",
		    (long long)json_get_integer(preview, "unplanned"));
	if (json_get_integer(preview, "omitted") > 0)
		emit_line(output, "omitted", true, "%lld more plans do not fit "
		    "in one decision; repeat it for them",
		    (long long)json_get_integer(preview, "omitted"));
}

void
decision_describe_preview(enum verb_id verb, const json_t *preview,
    const struct decision_output *output)
{
	describe_preview(verb, preview, false, output);
}

void
decision_describe_for_script(enum verb_id verb, const json_t *preview,
    const struct decision_output *output)
{
	describe_preview(verb, preview, true, output);
}

void
decision_describe_result(enum verb_id verb, const json_t *result,
    const struct decision_output *output)
{
	size_t count = json_array_size(json_object_get(result, "plans"));
	long long done = json_get_integer(result, "done");

	emit_line(output, "result", (size_t)done < count,
	    "%s for %lld of %zu plan%s", verb == VERB_APPROVE ?
	    "approval recorded" : verb == VERB_REJECT ? "rejection recorded" :
	    "rollback requested", done, count, count == 1 ? "" : "s");
	describe_each(result, "retry", key_retried, output);
	describe_each(result, "waiting", verb == VERB_ROLLBACK ? key_waiting :
	    key_second_approval, output);
	describe_refusals(verb, result, output);
}

void
decision_print_plans(FILE *stream, const json_t *preview)
{
	json_t *rows = json_deep_copy(json_object_get(preview, "plans")), *row;
	size_t i;

	json_array_foreach(rows, i, row)
		if (!is_accepted(row))
			json_object_set_new(row, "refused",
			    json_integer(get_code(row)));
	list_rows(stream, &columns_decided_plans, rows, "no plans");
	json_decref(rows);
}

int
decision_bind(json_t *body, const json_t *preview)
{
	json_t *plans = json_array();
	const json_t *plan;
	size_t i;

	json_object_del(body, "group");
	json_object_del(body, "rollout");
	if (json_object_set_new(body, "plans", plans) != 0)
		return -ENOMEM;
	json_array_foreach(json_object_get(preview, "plans"), i, plan)
		if (is_accepted(plan) && json_array_append_new(plans, json_pack(
		    "{s:I, s:s, s:o*}", "id", json_get_integer(plan, "id"),
		    "hash", json_get_text(plan, "hash"), "retry",
		    json_get_flag(plan, "retry") ? json_true() : NULL)) != 0)
			return -ENOMEM;
	return 0;
}

void
decision_add_skipped(json_t *result, const json_t *preview)
{
	json_t *plans = json_object_get(result, "plans"), *plan;
	json_int_t skipped = json_get_integer(preview, "omitted");
	json_int_t code = json_get_integer(json_object_get(result, "reply"),
	    "number");
	size_t i;

	if (plans == NULL)
		return;
	json_object_set_new(result, "omitted", json_integer(skipped));
	json_array_foreach(json_object_get(preview, "plans"), i, plan) {
		if (is_accepted(plan))
			continue;
		skipped++;
		json_array_append(plans, plan);
		json_object_set_new(result, "refused",
		    json_integer(json_get_integer(result, "refused") + 1));
	}
	if (skipped == 0 || (code / 1000 != DECISION_OK / 1000 &&
	    code != DECISION_PARTIAL))
		return;
	json_object_set_new(result, "reply", json_pack("{s:i, s:s, s:s, s:o}",
	    "number", DECISION_PARTIAL, "name", "PARTIAL",
	    "text", reply_text(DECISION_PARTIAL), "detail",
	    json_sprintf("%lld of %zu plans",
	    (long long)json_get_integer(result, "done"),
	    json_array_size(plans))));
}
