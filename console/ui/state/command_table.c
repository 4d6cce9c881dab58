#include "state/command_table.h"

#include <string.h>

const struct command_entry commands[COMMANDS] = {
#define COMMAND(NAME, name, arguments, words, help)			\
	{name, arguments, help, WORDS_##words},
#include <drover/tables/commands.def>
#undef COMMAND
};

bool
verb_is_offered(const struct verb *verb)
{
	/*
	 * Verbs that use files, send raw requests, run without droverd or are
	 * meant for scripts are only available in droverctl.
	 */
	return verb->id != VERB_CONFIG_GET &&
	    strncmp(verb->arguments, "file", 4) != 0 &&
	    strcmp(verb->method, "ANY") != 0 &&
	    (verb->id == VERB_HELP || strcmp(verb->method, "NONE") != 0);
}

bool
command_exists(const char *name)
{
	size_t length = strcspn(name, " ");
	int i;

	for (i = 0; i < COMMANDS; i++)
		if (strlen(commands[i].name) == length &&
		    strncmp(commands[i].name, name, length) == 0)
			return true;
	return false;
}
