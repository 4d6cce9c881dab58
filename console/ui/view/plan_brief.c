#include "view/plan_brief.h"

#include <stdarg.h>
#include <string.h>

#include "lib/str.h"
#include "status/status.h"
#include "step_phrase.h"
#include "traits.h"
#include "view/view.h"

static void __attribute__((format(printf, 4, 5)))
add_line(struct plan_brief *brief, enum role role, const char *label,
    const char *format, ...)
{
	struct flow_line *line = &brief->lines[brief->count];
	va_list arguments;

	if (brief->count == FLOW_ABOUT)
		return;
	line->role = role;
	/* Only the first line of a topic is labelled. */
	for (int i = 0; i < brief->count; i++)
		if (strcmp(brief->lines[i].label, label) == 0)
			label = "";
	str_clip(line->label, sizeof(line->label), label);
	va_start(arguments, format);
	str_vfmt(line->text, sizeof(line->text), format, arguments);
	va_end(arguments);
	brief->count++;
}

void
view_describe_step(const struct ui_data *data,
    const struct drover_step_row *step, char text[STEP_BYTES])
{
	const struct drover_plan_row *plan = plan_find(data, step->plan);
	char method[BACKEND_METHOD_BYTES] = "", phrase[STEP_PHRASE_BYTES];

	if (strchr(step->target, '/') != NULL &&
	    traits_step_has(step->operation, STEP_RESTARTS))
		backend_method(data, data_target_with_down(data, step->target),
		    method);
	str_clip(text, STEP_BYTES, step_phrase_format(plan != NULL ?
	    plan->strategy : "", step, method, phrase));
}

static void
add_actions(struct plan_brief *brief, const struct ui_data *data,
    const struct drover_plan_row *plan)
{
	const struct drover_step_row *steps[PLAN_STEPS_MOST];
	int count = plan_steps(data, plan, steps), first;
	char text[STEP_BYTES];

	/* Only the reason lists the settings that the approval covers. */
	if (traits_plan_has(plan->strategy, PLAN_LISTS_SETTINGS))
		add_line(brief, ROLE_STRONG, "settings", "%s", plan->reason);
	first = brief->count;
	for (int i = 0; i < count; i++) {
		if (steps[i]->undo_of > 0)
			continue;
		view_describe_step(data, steps[i], text);
		add_line(brief, ROLE_STRONG, "action", "%lld. %s",
		    (long long)steps[i]->n, text);
	}
	if (brief->count == first)
		add_line(brief, ROLE_STRONG, "action", "%s of %s",
		    plan->strategy, plan->target);
}

/* The effect on models is measured only until the plan starts. */
static void
add_impact(struct plan_brief *brief, const struct ui_data *data,
    const struct drover_plan_row *plan)
{
	const struct drover_step_row *steps[PLAN_STEPS_MOST];
	int count = plan_steps(data, plan, steps);
	char text[PLAN_CUTS_BYTES];

	if (plan->impact[0] != '\0')
		add_line(brief, plan->has_impact ? ROLE_WARNING : ROLE_TEXT,
		    "impact", "%s", plan->impact);
	else if (plan->started == 0)
		add_line(brief, ROLE_TEXT, "impact",
		    "no effect on models is known");
	if (plan_cuts(data, steps, count, text))
		add_line(brief, ROLE_TEXT, "impact", "%s", text);
}

static void
add_undo(struct plan_brief *brief, const struct ui_data *data,
    const struct drover_plan_row *plan, enum verb_id verb)
{
	const struct drover_step_row *steps[PLAN_STEPS_MOST];
	int count = plan_steps(data, plan, steps), first = brief->count;
	bool reversible = traits_plan_is_reversible(plan->strategy);
	const char *undoer = reversible || !plan_goes_on(plan) ? "R" :
	    "while it runs, R";
	char text[STEP_BYTES];

	for (int i = 0; i < count; i++) {
		if (steps[i]->undo_of == 0)
			continue;
		view_describe_step(data, steps[i], text);
		add_line(brief, ROLE_TEXT, "undo", "%s will %s",
		    verb == VERB_ROLLBACK ? "the rollback" : undoer, text);
	}
	if (traits_plan_waits(plan->strategy))
		add_line(brief, ROLE_TEXT, "undo", "nothing to undo");
	else if (brief->count == first || !reversible)
		add_line(brief, ROLE_WARNING, "undo", "%s cannot be undone",
		    plan->strategy);
}

void
plan_brief_make(struct plan_brief *brief, const struct ui_data *data,
    const struct drover_plan_row *plan, enum verb_id verb)
{
	bool proceeds = verb != VERB_ROLLBACK && plan_goes_on(plan) &&
	    plan->state != DROVER_PLAN_STATE_ROLLING_BACK;
	bool undoable = plan_goes_back(data, plan);

	brief->count = 0;
	if (verb != VERB_ROLLBACK)
		add_actions(brief, data, plan);
	else if (undoable)
		add_line(brief, ROLE_STRONG, "action", "roll back %s of %s",
		    plan->strategy, plan->target);
	if (verb == VERB_APPROVE || (proceeds && verb != VERB_REJECT))
		add_impact(brief, data, plan);
	if (verb == VERB_APPROVE || proceeds || undoable)
		add_undo(brief, data, plan, verb);
	else if (verb == VERB_ROLLBACK ||
	    plan->state == DROVER_PLAN_STATE_SUCCEEDED)
		add_line(brief, verb == VERB_ROLLBACK ? ROLE_WARNING :
		    ROLE_TEXT, "undo", "nothing to undo");
}
