/* A daily time range, such as "22:00-07:00". */
#ifndef DROVER_CONFIG_HOURS_H
#define DROVER_CONFIG_HOURS_H

#include <stdbool.h>

/* Minutes since midnight. "from" is inclusive and "to" is exclusive. */
struct hours {
	int	from;
	int	to;
};

/* Parse a range.  Returns false if text is invalid or empty. */
bool	hours_read(const char *text, struct hours *hours);
/* Return true if minute is in the range, which may span midnight. */
bool	hours_have(const struct hours *hours, int minute);

#endif
