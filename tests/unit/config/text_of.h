/*
 * Helpers for the configuration tests.
 */
#ifndef DROVER_TESTS_TEXT_OF_H
#define DROVER_TESTS_TEXT_OF_H

#include "config/config.h"

/* Load a configuration.  Returns NULL if it is invalid. */
struct config *load(const char *text);
struct config *load_file(const char *path);

/* Return all errors, one per line.  The caller must free the result. */
char	*complaints_of(const char *text, bool strict);

/* Return the printed configuration.  The caller must free the result. */
char	*normal_form(const struct config *config);

#endif
