/* Parse, run and complete commands on the ':' line. */
#ifndef DROVER_UI_COMMAND_H
#define DROVER_UI_COMMAND_H

#include "data/model.h"
#include "state/command_table.h"
#include "state/ui.h"

/*
 * Find the command that words[0] names or abbreviates. Returns its index,
 * COMMANDS if it is a verb (see verb_line.h), -ENOENT if nothing matches, or
 * -EINVAL if it is ambiguous.
 */
int	command_find(int count, char **words);

/*
 * Run a command line. Commands and verbs may be abbreviated to a unique prefix.
 * Returns 0, or -EINVAL after setting the status message.
 */
int	command_run(struct ui *ui, const char *line);

/*
 * Complete the last word as far as it is unambiguous. If there are several
 * candidates, list them in the status message.
 */
void	command_complete(struct ui *ui, const struct model *model,
	    char *line, int size);
/* Show the candidates, or the help for a single match, without completing. */
void	command_suggest(struct ui *ui, const struct model *model,
	    const char *line);

#endif
