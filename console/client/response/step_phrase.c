#include "step_phrase.h"

#include <string.h>

#include "lib/str.h"
#include "lib/util.h"
#include "traits.h"

/* Replace a placeholder.  Returns false if the text does not have it. */
static bool
expand_placeholder(char text[STEP_PHRASE_BYTES], const char *placeholder,
    const char *value)
{
	char *at = strstr(text, placeholder), rest[STEP_PHRASE_BYTES];

	if (at == NULL)
		return false;
	str_clip(rest, sizeof(rest), at + strlen(placeholder));
	*at = '\0';
	str_add(text, STEP_PHRASE_BYTES, "%s%s", CLIP(value, 128), rest);
	return true;
}

#undef DROVER_STEP_TARGET
#undef DROVER_STEP_MODEL
#define DROVER_STEP_TARGET(text)	"{target}"
#define DROVER_STEP_MODEL(text)		"{model}"

const char *
step_phrase_format(const char *strategy, const struct drover_step_row *step,
    const char *method, char text[STEP_PHRASE_BYTES])
{
	static const char *const operations[][2] = {
#define OPERATION(NAME, number, name, BY, idempotence, DISRUPTIVE, ms, help) \
		{name, help},
#include <drover/tables/operations.def>
#undef OPERATION
	};
	const char *detail = step->argument;

	str_clip(text, STEP_PHRASE_BYTES, step->operation);
	for (size_t i = 0; i < ARRAY_SIZE(operations); i++)
		if (strcmp(operations[i][0], step->operation) == 0)
			str_clip(text, STEP_PHRASE_BYTES, operations[i][1]);
	if (!expand_placeholder(text, "{target}", step->target))
		str_add(text, STEP_PHRASE_BYTES, " on %s", step->target);
	/* A step that restores settings has only their digest. */
	if (expand_placeholder(text, "{model}",
	    step->operand[0] != '\0' ? step->operand : "a model") ||
	    traits_plan_has(strategy, PLAN_LISTS_SETTINGS))
		detail = "";
	if (step->force)
		detail = "kill its runner process";
	if (traits_step_has(step->operation, STEP_RESTARTS))
		detail = method;
	if (detail[0] != '\0')
		str_add(text, STEP_PHRASE_BYTES, ": %s", detail);
	if (traits_step_has(step->operation, STEP_RESTARTS) &&
	    step->operand[0] != '\0')
		str_add(text, STEP_PHRASE_BYTES, ", then load %s",
		    step->operand);
	return text;
}
