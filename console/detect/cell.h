/* Parse numbers and times in the formats that people and spreadsheets use. */
#ifndef DROVER_CONSOLE_DETECT_CELL_H
#define DROVER_CONSOLE_DETECT_CELL_H

#include <stdbool.h>
#include <stdint.h>

enum date_order {
	DATES_UNKNOWN,
	DATES_DAY_FIRST,
	DATES_MONTH_FIRST
};

/*
 * Return the decimal mark of a number, '.' or ','. Returns 0 if there is none
 * or it is ambiguous, as in "12" and "1,234".
 */
char	cell_mark(const char *text);
/*
 * Parse a number, which may have thousands separators, an exponent or a unit.
 * mark is the decimal mark to assume if the text is ambiguous.  Returns the
 * size of the unit, such as 0.001 for "ms" and 1 for none, or 0 if the text is
 * not a number.  The value is stored as written.
 */
double	cell_number(const char *text, char mark, double *value);
/* Return true if the cell is empty or a placeholder such as "NaN" or "n/a". */
bool	cell_unknown(const char *text);

/*
 * Parse a date with an optional time of day and time zone (UTC by default).
 * Returns 0, -EINVAL if the text is not a date, or -EDOM if order is
 * DATES_UNKNOWN and the day and month are ambiguous.
 */
int	cell_date(const char *text, enum date_order order, int64_t *time_ms);
/* Parse a Unix time. Its magnitude determines the unit: s, ms, us or ns. */
bool	cell_epoch(const char *text, int64_t *time_ms);

#endif
