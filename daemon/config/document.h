/* Parses YAML text into a configuration that already holds the defaults. */
#ifndef DROVER_CONFIG_DOCUMENT_H
#define DROVER_CONFIG_DOCUMENT_H

#include <stdbool.h>

#include "config/origin.h"

/*
 * Store the values in "config" and their positions in "origin". Invalid values
 * are reported and skipped; only a syntax error stops parsing. Returns true if
 * the end of the text was reached.
 */
bool	document_read(struct config *config, struct origin *origin,
	    struct complaints *complaints, const char *text, size_t length);

#endif
