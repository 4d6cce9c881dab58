#include "core/heal/hook_env.h"

#include <inttypes.h>
#include <unistd.h>

#include "lib/str.h"

void
hook_env_add(struct hook_env *variables, const char *name, const char *value)
{
	char *text = variables->texts[variables->count];

	if (variables->count == HOOK_ENV_MAX)
		return;
	str_fmt(text, HOOK_ENV_BYTES, "%s=%s", name, value);
	variables->list[variables->count++] = text;
	variables->list[variables->count] = NULL;
}

void
hook_env_inherit(struct hook_env *variables, const char *name)
{
	size_t length = strlen(name);

	for (char **entry = environ; *entry != NULL &&
	    variables->count < HOOK_ENV_MAX; entry++) {
		if (!str_has_prefix(*entry, name) || (*entry)[length] != '=')
			continue;
		variables->list[variables->count++] = *entry;
		variables->list[variables->count] = NULL;
		return;
	}
}

void
hook_env_init(struct hook_env *variables,
    const struct hook_env_subject *subject)
{
	char id[32];

	variables->count = 0;
	str_setf(id, sizeof(id), "%" PRId64, subject->id);
	hook_env_add(variables, "DROVER_WHAT", subject->what);
	hook_env_add(variables, "DROVER_ID", id);
	hook_env_add(variables, "DROVER_STATE", subject->state);
	hook_env_add(variables, "DROVER_NODE", subject->node);
	hook_env_add(variables, "DROVER_TARGET", subject->target);
	hook_env_add(variables, "DROVER_CLASS", subject->class);
	hook_env_add(variables, "DROVER_TEXT", subject->text);
	if (subject->drill)
		hook_env_add(variables, "DROVER_DRILL", "1");
	hook_env_add(variables, "PATH", "/usr/local/bin:/usr/bin:/bin");
	hook_env_add(variables, "LANG", "C.UTF-8");
}
