/* Format numbers and times for display, according to their unit. */
#ifndef DROVER_TEXT_FIGURE_H
#define DROVER_TEXT_FIGURE_H

#include <stdbool.h>
#include <stdint.h>

#define FIGURE_BYTES	512

/*
 * Format a value for a table cell, rounded to suit its unit.  Bytes are scaled
 * by 1024 and bit rates by 1000; other counters keep all integer digits.  A
 * value that is not finite becomes "-".
 */
void	figure_short(char text[FIGURE_BYTES], const char *unit, bool counter,
	    double value);
/* Format a value with enough digits to be parsed back exactly. */
void	figure_digits(char text[FIGURE_BYTES], double value);
/* Format a value with full precision and its unit, or as "-" if not finite. */
void	figure_exact(char text[FIGURE_BYTES], const char *unit, double value);
/* Format a Unix time as "2026-11-21T00:12:07Z", or as "-" if it is 0. */
void	figure_time(char text[FIGURE_BYTES], int64_t time_ns);

#endif
