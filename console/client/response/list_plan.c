#include <string.h>

#include "guard_text.h"
#include "lib/json_get.h"
#include "lib/str.h"
#include "list.h"
#include "step_phrase.h"
#include "text.h"
#include "text/stored/typed_values.h"
#include "text/usage.h"
#include "traits.h"

#define LABEL_WIDTH	8

void
list_plan_guard(FILE *stream, const json_t *plan)
{
	char guard[LIST_WORD_BYTES], reason[GUARD_TEXT_BYTES];

	if (list_word(plan, "blocked_by", guard)[0] != '\0')
		fprintf(stream, "blocked by guard %s: %s\n", guard,
		    guard_text(guard, json_get_integer(plan, "blocked_have"),
		    json_get_integer(plan, "blocked_need"), reason));
}

/* Print the risk and its factors: "risk 16 of 100 = 10 x 1.00 scope ...". */
static void
print_risk(FILE *stream, const json_t *plan, const json_t *why)
{
	const json_t *risk = json_object_get(why, "risk");
	static const char *const factors[] = { "scope", "state", "novelty",
		"trust" };
	size_t i;

	fprintf(stream, "risk %" JSON_INTEGER_FORMAT " of 100",
	    json_get_integer(plan, "risk"));
	if (json_is_object(risk))
		fprintf(stream, " = %" JSON_INTEGER_FORMAT,
		    json_get_integer(risk, "base"));
	for (i = 0; json_is_object(risk) && i < 4; i++)
		fprintf(stream, " x %.2f %s", (double)json_get_integer(risk,
		    factors[i]) / 1000, factors[i]);
	fputc('\n', stream);
}

void
list_impact(FILE *stream, const json_t *object)
{
	char text[LIST_WORD_BYTES];

	if (list_word(json_object_get(object, "impact"), "text", text)[0] !=
	    '\0')
		fprintf(stream, "impact: %s\n", text);
	if (list_word(json_object_get(object, "impact"), "requests_text",
	    text)[0] != '\0')
		fprintf(stream, "%s\n", text);
}

static void
print_head(FILE *stream, const json_t *plan)
{
	char a[LIST_WORD_BYTES];

	fprintf(stream, "plan %" JSON_INTEGER_FORMAT ": %s of %s, %s",
	    json_get_integer(plan, "id"), list_word(plan, "strategy", a),
	    LIST_WORD(plan, "target"), LIST_WORD(plan, "state"));
	if (list_word(plan, "end_reason", a)[0] != '\0')
		fprintf(stream, ": %s", a);
	if (json_get_integer(plan, "replaced_by") != 0)
		fprintf(stream, "; replaced by plan %" JSON_INTEGER_FORMAT,
		    json_get_integer(plan, "replaced_by"));
	fputc('\n', stream);
}

static void
print_origin(FILE *stream, const json_t *plan)
{
	char a[LIST_WORD_BYTES];

	/* A plan requested by an operator has its own ID as its fault ID. */
	if (json_get_integer(plan, "fault") == json_get_integer(plan, "id"))
		fputs("no associated fault; requested by ", stream);
	else
		fprintf(stream, "for fault %" JSON_INTEGER_FORMAT ", %s; "
		    "mode %s, policy %s; proposed by ", json_get_integer(plan,
		    "fault"), list_word(plan, "class", a),
		    LIST_WORD(plan, "mode"), LIST_WORD(plan, "policy"));
	fprintf(stream, "%s\n", list_word(plan, "proposer", a));
}

static bool
is_pending(const json_t *plan)
{
	return json_get_integer(plan, "end_ms") == 0 &&
	    strcmp(json_get_text(plan, "state"), "rolling-back") != 0;
}

/* Print a line of the summary.  Only the first of a topic has the label. */
static void
print_item(FILE *stream, const char **label, const char *text)
{
	char clean[STEP_PHRASE_BYTES];

	text_clean(clean, sizeof(clean), text);
	fprintf(stream, "%-*s", LABEL_WIDTH, *label);
	usage_continue(stream, LABEL_WIDTH, clean);
	*label = "";
}

static const char *
describe_step(const json_t *plan, const json_t *step,
    char text[STEP_PHRASE_BYTES])
{
	const char *operation = json_get_text(step, "operation");
	const char *argument = json_get_text(step, "argument");
	const char *operand = json_get_string(step, "operand");
	struct drover_step_row row = {
		.force = (json_get_integer(step, "flags") & STEP_FORCE) != 0 };

	str_clip(row.operation, sizeof(row.operation), operation);
	if (str_copy(row.target, sizeof(row.target),
	    json_get_text(step, "target")) != 0)
		str_set(row.target, sizeof(row.target), "the target");
	str_clip(row.argument, sizeof(row.argument), argument);
	/* A preview from RELEASE_PREVIOUS has only the argument. */
	str_clip(row.operand, sizeof(row.operand),
	    operand != NULL ? operand : argument);
	return step_phrase_format(json_get_text(plan, "strategy"), &row, "",
	    text);
}

/* The summary leaves routing to the table of steps. */
static bool
only_routes(const json_t *plan, const json_t *step)
{
	return traits_step_only_routes(json_get_text(plan, "strategy"),
	    json_get_text(step, "operation"));
}

static void
print_interruption(FILE *stream, const json_t *steps, const char *label)
{
	char text[STEP_PHRASE_BYTES];
	const json_t *step;
	size_t i;

	json_array_foreach(steps, i, step) {
		const char *operation = json_get_text(step, "operation");
		bool waits = traits_step_has(operation, STEP_AWAITS_IDLE);

		if (!waits && !traits_step_has(operation, STEP_INTERRUPTS))
			continue;
		str_fmt(text, sizeof(text), "requests running on %s %s",
		    json_get_text(step, "target"),
		    waits ? "get time to finish" : "will be interrupted");
		print_item(stream, &label, text);
		return;
	}
}

static void
print_undo(FILE *stream, const json_t *plan, const json_t *steps, bool pending)
{
	const char *strategy = json_get_text(plan, "strategy");
	const char *label = "undo:";
	bool reversible = traits_plan_is_reversible(strategy);
	char text[STEP_PHRASE_BYTES], phrase[STEP_PHRASE_BYTES], id[32] = "";
	const json_t *step;
	size_t i;

	if (traits_plan_waits(strategy) ||
	    (!pending && json_is_false(json_object_get(plan, "undoable")))) {
		print_item(stream, &label, "the plan has nothing to undo");
		return;
	}
	/* A retry is a new plan, whose number is not yet known. */
	if (pending == is_pending(plan))
		str_setf(id, sizeof(id), " %" JSON_INTEGER_FORMAT,
		    json_get_integer(plan, "id"));
	json_array_foreach(steps, i, step) {
		if (json_get_integer(step, "undo_of") <= 0 ||
		    only_routes(plan, step) || (!pending &&
		    strcmp(json_get_text(step, "state"), "cancelled") == 0))
			continue;
		str_fmt(text, sizeof(text), "%s\"droverctl rollback%s -r "
		    "REASON\" will:", pending && !reversible ?
		    "while the plan runs, " : "", id);
		if (label[0] != '\0')
			print_item(stream, &label, text);
		str_fmt(text, sizeof(text), "- %s",
		    describe_step(plan, step, phrase));
		print_item(stream, &label, text);
	}
	str_fmt(text, sizeof(text), "%s cannot be undone", strategy);
	if (label[0] != '\0' || !reversible)
		print_item(stream, &label, text);
}

/*
 * Print what the plan changes, whom it interrupts, how to undo it, and why it
 * was made.  "pending" is set if it has yet to finish, or will be retried.
 */
static void
print_summary(FILE *stream, const json_t *response, const json_t *plan,
    bool pending)
{
	const json_t *steps = json_object_get(response, "steps"), *step;
	const json_t *impact = json_object_get(response, "impact");
	bool lists_settings = traits_plan_has(json_get_text(plan, "strategy"),
	    PLAN_LISTS_SETTINGS);
	char text[STEP_PHRASE_BYTES], phrase[STEP_PHRASE_BYTES];
	const char *label = "action:";
	size_t i;

	print_head(stream, plan);
	json_array_foreach(steps, i, step) {
		if (json_get_integer(step, "undo_of") > 0 ||
		    only_routes(plan, step))
			continue;
		str_fmt(text, sizeof(text), "%s%s",
		    label[0] == '\0' ? "then " : "",
		    describe_step(plan, step, phrase));
		print_item(stream, &label, text);
	}
	if (lists_settings)
		fprintf(stream, "values: %s\n", LIST_WORD(plan, "reason"));
	list_impact(stream, response);
	if (pending && json_object_get(impact, "requests_text") == NULL &&
	    (!is_pending(plan) || json_get_integer(plan, "start_ms") == 0))
		print_interruption(stream, steps,
		    json_get_text(impact, "text")[0] != '\0' ? "" : "impact:");
	if (pending || strcmp(json_get_text(plan, "state"), "succeeded") == 0)
		print_undo(stream, plan, steps, pending);
	list_plan_guard(stream, plan);
	if (json_get_text(plan, "explanation")[0] != '\0')
		fprintf(stream, "\nLikeliest cause: %s\n",
		    LIST_WORD(plan, "explanation"));
	if (!lists_settings)
		fprintf(stream, "\n%s\n", LIST_WORD(plan, "reason"));
}

static void
print_estimates(FILE *stream, const json_t *plan, const json_t *why)
{
	print_risk(stream, plan, why);
	fprintf(stream, "estimated cost: %" JSON_INTEGER_FORMAT
	    " slot-second%s (request slots out of service x seconds)\n"
	    "estimated benefit: %" JSON_INTEGER_FORMAT
	    " slot-seconds, if it prevents a 10-minute outage\n",
	    json_get_integer(plan, "cost_slot_s"),
	    json_get_integer(plan, "cost_slot_s") == 1 ? "" : "s",
	    json_get_integer(plan, "gain_slot_s"));
	fprintf(stream, "hash %s\n\n", LIST_WORD(plan, "hash"));
}

void
list_plan_arms(FILE *stream, const json_t *list)
{
	list_rows(stream, &columns_plan_arms, list, "");
	if (json_array_size(list) > 0)
		fputs("\nlow, high: likely range of the success rate, from 0 "
		    "to 1\nscore: cost in slot-seconds divided by the success "
		    "rate; lower is better\n", stream);
}

/*
 * Add "undo", the number of the step that each step undoes (undo_of - 1), and
 * explain the undo steps that have not run.
 */
static void
add_undo_numbers(const json_t *steps)
{
	json_t *step;
	size_t i;

	json_array_foreach((json_t *)steps, i, step) {
		if (json_get_integer(step, "undo_of") <= 0)
			continue;
		json_object_set_new(step, "undo",
		    json_integer(json_get_integer(step, "undo_of") - 1));
		if (json_object_get(step, "state") == NULL ||
		    strcmp(LIST_WORD(step, "state"), "waiting") == 0)
			json_object_set_new(step, "result",
			    json_string("runs only on rollback"));
	}
}

void
list_steps_to_be(FILE *stream, const json_t *list)
{
	add_undo_numbers(list);
	list_rows(stream, &columns_previewed_steps, list, "no steps");
}

static void
list_steps(FILE *stream, const json_t *list)
{
	add_undo_numbers(list);
	list_rows(stream, &columns_steps, list, "no steps");
}

void
list_plan(FILE *stream, const json_t *response)
{
	json_t *plan = json_array_get(json_object_get(response, "plans"), 0);
	const char *text = json_get_string(plan, "why");
	json_t *why = text == NULL ? NULL : json_loads(text, 0, NULL);

	print_summary(stream, response, plan, is_pending(plan));
	fputs("\nDetails:\n", stream);
	print_origin(stream, plan);
	print_estimates(stream, plan, why);
	list_steps(stream, json_object_get(response, "steps"));
	fputc('\n', stream);
	if (why != NULL) {
		list_plan_arms(stream, json_object_get(why, "arms"));
		fputc('\n', stream);
	}
	list_rows(stream, &columns_approvals,
	    json_object_get(response, "approvals"),
	    "no approvals yet");
	json_decref(why);
}

void
list_plan_briefly(FILE *stream, const json_t *response)
{
	json_t *plan = json_array_get(json_object_get(response, "plans"), 0);

	print_summary(stream, response, plan, true);
	print_risk(stream, plan, NULL);
	fprintf(stream, "For details, run droverctl plan %" JSON_INTEGER_FORMAT
	    ".\n\n", json_get_integer(plan, "id"));
}

void
list_simulation(FILE *stream, const json_t *response)
{
	const json_t *action, *plan;
	size_t i;
	char old[LIST_WORD_BYTES];

	list_rows(stream, &columns_simulated_plans,
	    json_object_get(response, "plans"),
	    "no plan would be made");
	json_array_foreach(json_object_get(response, "plans"), i, plan) {
		if (json_object_get(plan, "impact") == NULL)
			continue;
		fprintf(stream, "plan %" JSON_INTEGER_FORMAT " ",
		    json_get_integer(plan, "id"));
		list_impact(stream, plan);
	}
	fputc('\n', stream);
	if (json_array_size(json_object_get(response, "guards")) > 0) {
		list_rows(stream, &columns_guards,
		    json_object_get(response, "guards"), "");
		fputc('\n', stream);
	}
	json_array_foreach(json_object_get(response, "acts"), i, action) {
		list_word(action, "old", old);
		fprintf(stream, "%7.1f s  %-15s %-10s %s%s%s\n",
		    (double)json_get_integer(action, "after_ms") / 1000,
		    LIST_WORD(action, "verb"), LIST_WORD(action, "object"), old,
		    old[0] != '\0' ? " -> " : "", LIST_WORD(action, "new"));
	}
	fprintf(stream, "%soutcome: %s; nothing was changed\n",
	    i > 0 ? "\n" : "", LIST_WORD(response, "end"));
}

const char *
effect_line(const json_t *effect, char line[EFFECT_BYTES])
{
	char object[LIST_WORD_BYTES], old[LIST_WORD_BYTES];
	char new[LIST_WORD_BYTES];

	list_word(effect, "object", object);
	list_word(effect, "old", old);
	list_word(effect, "new", new);
	str_fmt(line, EFFECT_BYTES, "%s: %s%s%s", CLIP(object, 128),
	    CLIP(old, 440), old[0] != '\0' ? " -> " : "",
	    CLIP(new[0] != '\0' ? new : "none", 440));
	return line;
}
