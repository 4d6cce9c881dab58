/* Extract one parameter from a configuration in normalized form. */
#ifndef DROVER_CTL_SETTING_H
#define DROVER_CTL_SETTING_H

#include <stdbool.h>
#include <stdio.h>

/*
 * Print the parameter or section with a dotted name such as "collect.interval".
 * A value is printed with the comment that gives its origin. Returns false,
 * without printing, if the name is not found.
 */
bool	setting_print(FILE *stream, const char *text, const char *name);

#endif
