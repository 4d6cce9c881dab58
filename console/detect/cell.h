/* Numbers and times as people and spreadsheets write them. */
#ifndef DROVER_CONSOLE_DETECT_CELL_H
#define DROVER_CONSOLE_DETECT_CELL_H

#include <stdbool.h>
#include <stdint.h>

enum date_order {
	DATES_UNKNOWN,
	DATES_DAY_FIRST,
	DATES_MONTH_FIRST
};

/* The decimal mark that a number shows, '.' or ','; 0 for 12 and 1,234. */
char	cell_mark(const char *text);
/*
 * With groups of thousands, an exponent or a per cent sign.  mark is the
 * decimal mark where the text leaves that open.
 */
bool	cell_number(const char *text, char mark, double *value);
/* Is it empty, or a word for that, as NaN and n/a are? */
bool	cell_unknown(const char *text);

/*
 * A date, with or without a time of day and a zone; UTC without one.  Returns
 * 0, -EINVAL, or -EDOM if it needs an order and has none.
 */
int	cell_date(const char *text, enum date_order order, int64_t *time_ms);
/* UNIX time, in seconds, ms, us or ns by its size. */
bool	cell_epoch(const char *text, int64_t *time_ms);

#endif
