/*
 * Print the preview of an action: the affected models, remaining capacity and
 * violated limits of a drain, or the steps of a requested plan.
 */

#include <string.h>

#include "act.h"
#include "action_text.h"
#include "lib/json_get.h"
#include "lib/str.h"
#include "list.h"
#include "perform.h"
#include "text.h"
#include "text/usage.h"
#include "traits.h"

static double
get_number(const json_t *object, const char *member)
{
	return json_number_value(json_object_get(object, member));
}

/* Format the in-flight request count as "0", "at most 3" or "unknown". */
static json_t *
format_in_flight(const json_t *target)
{
	char text[ACTION_TEXT_BYTES];

	return json_string(action_text_in_flight(target, text) != NULL ? text :
	    "unknown");
}

static json_t *
format_ready(const json_t *model)
{
	char text[32] = "none (last replica)";

	if (json_get_flag(model, "moves"))
		str_fmt(text, sizeof(text), "none (will be moved first)");
	else if (!json_get_flag(model, "last"))
		str_fmt(text, sizeof(text), "%g", get_number(model,
		    "elsewhere"));
	return json_string(text);
}

/* Copy the rows, adding to each a member with the text that words() returns. */
static json_t *
add_text_column(const json_t *rows, const char *member,
    json_t *(*words)(const json_t *row))
{
	json_t *all = json_array(), *row, *copy;
	size_t i;

	json_array_foreach((json_t *)rows, i, row) {
		copy = json_copy(row);
		(void)json_object_set_new(copy, member, words(row));
		(void)json_array_append_new(all, copy);
	}
	return all;
}

static void
print_targets(FILE *stream, const json_t *preview)
{
	json_t *rows = add_text_column(json_object_get(preview, "targets"),
	    "flight", format_in_flight);

	list_targets(stream, rows);
	json_decref(rows);
	rows = add_text_column(json_object_get(preview, "models"), "ready",
	    format_ready);
	fputc('\n', stream);
	list_moved(stream, rows);
	fputc('\n', stream);
	json_decref(rows);
}

static void
print_capacity(FILE *stream, const json_t *preview)
{
	struct action_capacity capacity = action_text_get_capacity(preview);

	fprintf(stream, "nodes in service: %lld now, %lld afterwards\n",
	    capacity.nodes_before, capacity.nodes_after);
	if (!capacity.before.known) {
		fputs("slots: not reported by any backend\n", stream);
		return;
	}
	fprintf(stream, "slots: %lld of %lld free now", capacity.before.free,
	    capacity.before.total);
	if (capacity.after.known)
		fprintf(stream,
		    ", %lld of %lld afterwards, before counting moved load\n",
		    capacity.after.free, capacity.after.total);
	else
		fprintf(stream, ", %s afterwards\n", capacity.remainder);
}

static void
print_limits(FILE *stream, const json_t *limits)
{
	char text[ACTION_TEXT_BYTES], clean[ACTION_TEXT_BYTES];
	const json_t *limit;
	size_t i;

	if (json_array_size(limits) == 0)
		fputs("limits: none violated\n", stream);
	json_array_foreach(limits, i, limit) {
		text_clean(clean, sizeof(clean),
		    action_text_limit(limit, text));
		fprintf(stream, "limit violated: %s\n", clean);
	}
}

static bool
has_final_restart(const json_t *plan)
{
	const json_t *step;
	size_t i;

	json_array_foreach(json_object_get(plan, "steps"), i, step)
		if (traits_step_has(json_get_text(step, "operation"),
		    STEP_RESTARTS))
			return json_is_false(json_object_get(plan,
			    "reversible"));
	return false;
}

static void
print_plan(FILE *stream, const json_t *plan)
{
	struct action_plan_slots slots;
	char text[ACTION_TEXT_BYTES];

	list_steps_to_be(stream, json_object_get(plan, "steps"));
	if (has_final_restart(plan))
		fputs("the restart cannot be undone\n", stream);
	if (!action_text_get_plan_slots(plan, &slots))
		return;
	fprintf(stream, "\nslots: %s\n", action_text_plan_slots(&slots, text));
	if (!json_get_flag(plan, "slots_known"))
		fputs("(a server that does not report its slots counts as "
		    "one)\n", stream);
}

static void
print_warnings(FILE *stream, const json_t *warnings)
{
	char line[EFFECT_BYTES];
	const json_t *warning;
	size_t i;

	json_array_foreach(warnings, i, warning) {
		if (!json_is_string(warning))
			continue;
		text_clean(line, sizeof(line), json_string_value(warning));
		fprintf(stream, "warning: %s\n", line);
	}
}

void
report_moves(FILE *stream, const json_t *response)
{
	const json_t *preview = json_object_get(response, "preview");
	const json_t *plan = json_object_get(response, "plan");
	const json_t *fit = json_object_get(response, "fit");
	const json_t *effect;
	char line[EFFECT_BYTES];
	size_t i;

	if (json_is_object(plan))
		print_plan(stream, plan);
	list_impact(stream, response);
	if (fit != NULL)
		usage_paragraph(stream, 0, LIST_WORD(fit, "text"));
	json_array_foreach(json_object_get(response, "effects"), i, effect)
		fprintf(stream, "%s\n", effect_line(effect, line));
	print_warnings(stream, json_object_get(response, "warnings"));
	if (json_is_object(preview)) {
		print_targets(stream, preview);
		print_capacity(stream, preview);
		print_limits(stream, json_object_get(preview, "limits"));
	}
}

void
report_cleanup(FILE *stream, const json_t *response)
{
	const json_t *plan = json_array_get(json_object_get(response,
	    "plans"), 0);

	if (traits_plan_has(json_get_text(plan, "strategy"), PLAN_LISTS_FILES))
		list_impact(stream, response);
}

void
report_would(FILE *stream, const struct ctl_options *options,
    const json_t *response)
{
	const json_t *would = json_object_get(response, "would");
	json_int_t number = json_get_integer(would, "number");
	char line[REFUSAL_BYTES];

	if (refusal_status(number) == CTL_EXIT_DONE)
		fprintf(stream, "%s would %s; nothing was done\n",
		    options->call.verb->name,
		    number == REPLY_CODE_UNCHANGED ? "change nothing" :
		    "succeed");
	else
		fprintf(stream, "%s would be refused: %s\n",
		    options->call.verb->name, refusal_line(options, would,
		    would, line));
}
