/* Format numbers and times so that programs can read them back. */
#ifndef DROVER_TEXT_FIGURE_H
#define DROVER_TEXT_FIGURE_H

#include <stdint.h>

#define FIGURE_BYTES	512

/* Format a value with enough digits to be parsed back exactly. */
void	figure_digits(char text[FIGURE_BYTES], double value);
/* Format a Unix time as "2026-11-21T00:12:07Z", or as "-" if it is 0. */
void	figure_time(char text[FIGURE_BYTES], int64_t time_ns);

#endif
