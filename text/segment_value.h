/* Read the values of a segment row for display. */
#ifndef DROVER_TEXT_SEGMENT_VALUE_H
#define DROVER_TEXT_SEGMENT_VALUE_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include <drover/segment.h>

#include "figure.h"
#include "text/value.h"

/* Any column fits, and so does any figure. */
#define VALUE_BYTES	DROVER_ROW_BYTES_MAX

/* Read a value from a row.  The result points into "buffer" and "column". */
struct value segment_value_read(const struct drover_segment *segment,
	    const struct drover_column *column, const void *row,
	    char buffer[VALUE_BYTES]);

/* Return true if the column holds Unix times: integers with the unit ns. */
bool	column_is_time(const struct drover_column *column);
bool	column_is_text(const struct drover_column *column);

#endif
