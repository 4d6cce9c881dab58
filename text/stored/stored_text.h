/*
 * Build text for the replicated state.  Text that does not fit is cut at a
 * byte, even within a character, because every release must compute the same
 * result from a log entry; see docs/dev/apply.md.
 */
#ifndef DROVER_TEXT_STORED_STORED_TEXT_H
#define DROVER_TEXT_STORED_STORED_TEXT_H

#include "lib/str.h"

/* NULL is copied as an empty string, and the two strings may overlap. */
void	stored_copy(char *buffer, size_t size, const char *text) STR_WRITES;
void	stored_format(char *buffer, size_t size, const char *format, ...)
	    STR_PRINTF(4) STR_WRITES;

#endif
