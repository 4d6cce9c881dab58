#include "figure.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "lib/str.h"
#include "utc.h"

void
figure_time(char text[FIGURE_BYTES], int64_t time_ns)
{
	if (time_ns == 0 || utc_text(text, time_ns / 1000000000)[0] == '\0')
		str_clip(text, FIGURE_BYTES, "-");
}

void
figure_digits(char text[FIGURE_BYTES], double value)
{
	str_fmt(text, FIGURE_BYTES, "%.15g", value);
	if (strtod(text, NULL) < value || strtod(text, NULL) > value)
		str_fmt(text, FIGURE_BYTES, "%.17g", value);
}
