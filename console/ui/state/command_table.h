/*
 * The commands of the ':' line: those in tables/commands.def, and the
 * droverctl(8) verbs that the console supports.
 */
#ifndef DROVER_UI_COMMAND_TABLE_H
#define DROVER_UI_COMMAND_TABLE_H

#include <stdbool.h>

#include "verb.h"

enum command {
#define COMMAND(NAME, name, arguments, words, help)	COMMAND_##NAME,
#include <drover/tables/commands.def>
#undef COMMAND
	COMMANDS
};

enum command_words { WORDS_NONE, WORDS_THEMES, WORDS_GLYPHS, WORDS_COLUMNS,
	WORDS_ORDERS, WORDS_NODES, WORDS_MODELS, WORDS_PAGES, WORDS_SWITCH,
	WORDS_ZONES };

struct command_entry {
	const char		*name;
	const char		*arguments;
	const char		*help;
	enum command_words	 words;
};

extern const struct command_entry commands[COMMANDS];

/* Return true if the verb is available in the console. */
bool	verb_is_offered(const struct verb *verb);
/* Return true if the first word of "name" is a command. */
bool	command_exists(const char *name);

#endif
