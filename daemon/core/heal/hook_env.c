#include "core/heal/hook_env.h"

#include <inttypes.h>
#include <stdio.h>

void
variables_add(struct variables *variables, const char *name, const char *value)
{
	char *text = variables->texts[variables->count];

	if (variables->count == VARIABLES_MAX)
		return;
	snprintf(text, VARIABLE_BYTES, "%s=%s", name, value);
	variables->list[variables->count++] = text;
	variables->list[variables->count] = NULL;
}

void
variables_make(struct variables *variables,
    const struct variables_subject *subject)
{
	char id[32];

	variables->count = 0;
	snprintf(id, sizeof(id), "%" PRId64, subject->id);
	variables_add(variables, "DROVER_WHAT", subject->what);
	variables_add(variables, "DROVER_ID", id);
	variables_add(variables, "DROVER_STATE", subject->state);
	variables_add(variables, "DROVER_NODE", subject->node);
	variables_add(variables, "DROVER_TARGET", subject->target);
	variables_add(variables, "DROVER_CLASS", subject->class);
	variables_add(variables, "DROVER_TEXT", subject->text);
	variables_add(variables, "PATH", "/usr/local/bin:/usr/bin:/bin");
	variables_add(variables, "LANG", "C.UTF-8");
}
