/* Helpers that convert strings and times to their form in segment rows. */
#ifndef DROVER_CORE_ROW_TEXT_H
#define DROVER_CORE_ROW_TEXT_H

#include <stdint.h>

#include "lib/str.h"

#define MS_TO_NS(ms)	((ms) * INT64_C(1000000))

/* Fill a column.  Its width is released, so a longer text is cut. */
#define COPY(to, from)	str_clip(to, sizeof(to), from)

#endif
