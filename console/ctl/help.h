/* The built-in help of droverctl, which needs no daemon. */
#ifndef DROVER_CTL_HELP_H
#define DROVER_CTL_HELP_H

#include <stdio.h>

#include "verb.h"

/*
 * Print the help for the verb, group or topic that the first words name, or the
 * overview if there are none.  Returns 0, or -EINVAL with a message in
 * "diagnostic".
 */
int	help_print(FILE *stream, int count, char *const *words,
	    char diagnostic[VERB_DIAGNOSTIC_BYTES]);
/* Return the name of the i-th group or topic, or NULL past the last one. */
const char *help_topic(size_t i);

#endif
