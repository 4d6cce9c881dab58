/*
 * Normalizes the text parameters that tables/config.def marks as WORDS or
 * LISTEN.
 */
#ifndef DROVER_CONFIG_FORM_H
#define DROVER_CONFIG_FORM_H

#include <stdbool.h>
#include <stddef.h>

#include "config/schema.h"

/* Return the word separator, or '\0' if the parameter is not a word list. */
char	form_separator(const struct config_parameter *parameter);
bool	form_is_listen(const struct config_parameter *parameter);

/*
 * Return an allocated copy of text in canonical form, or NULL if out of
 * memory.  Commas become spaces in space-separated lists, and a bare port gets
 * an address: ":8443" becomes "0.0.0.0:8443".
 */
char	*form_text(const struct config_parameter *parameter, const char *text,
	    size_t length);

#endif
