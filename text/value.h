/* Format one value of a segment row for display. */
#ifndef DROVER_TEXT_VALUE_H
#define DROVER_TEXT_VALUE_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include <drover/segment.h>

#include "figure.h"

#define VALUE_BYTES	FIGURE_BYTES

/*
 * Format a value for a table cell: numbers are rounded and scaled, text is
 * sanitized (see text.h), and a missing value becomes "-".
 */
void	value_short(char text[VALUE_BYTES],
	    const struct drover_segment *segment,
	    const struct drover_column *column, const void *row);
/* Format a value with full precision and its unit. */
void	value_exact(char text[VALUE_BYTES],
	    const struct drover_segment *segment,
	    const struct drover_column *column, const void *row);

/* Return true if the column holds Unix times: integers with the unit ns. */
bool	column_is_time(const struct drover_column *column);
bool	column_is_text(const struct drover_column *column);

#endif
