#include "figure.h"

#include <math.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "lib/str.h"
#include "lib/words.h"
#include "utc.h"

void
figure_time(char text[FIGURE_BYTES], int64_t time_ns)
{
	if (time_ns == 0 || utc_text(text, time_ns / 1000000000)[0] == '\0')
		strcpy(text, "-");
}

void
figure_digits(char text[FIGURE_BYTES], double value)
{
	snprintf(text, FIGURE_BYTES, "%.15g", value);
	if (strtod(text, NULL) < value || strtod(text, NULL) > value)
		snprintf(text, FIGURE_BYTES, "%.17g", value);
}

/* Format a value in at most six columns, as in "999", "1.5K" or "62.8G". */
static void
format_scaled(char text[FIGURE_BYTES], double value, double step)
{
	static const char letters[] = " KMGTPE";
	size_t power = 0;

	while (fabs(value) >= step - 0.5 && power < sizeof(letters) - 2) {
		value /= step;
		power++;
	}
	if (power == 0)
		snprintf(text, FIGURE_BYTES, "%.0f", value);
	else
		snprintf(text, FIGURE_BYTES, "%.*f%c",
		    fabs(value) < 99.95 ? 1 : 0, value, letters[power]);
}

static bool
is_whole(const char *unit)
{
	static const char *const units[] = { "count", "tokens", "flag",
	    "code", "bits" };

	return WORDS_HAVE(units, unit);
}

void
figure_short(char text[FIGURE_BYTES], const char *unit, bool counter,
    double value)
{
	if (!isfinite(value))
		strcpy(text, "-");
	else if (str_has_prefix(unit, "bytes"))
		format_scaled(text, value, 1024);
	else if (strcmp(unit, "bits_per_s") == 0)
		format_scaled(text, value, 1000);
	else if (strcmp(unit, "tasks") == 0)
		snprintf(text, FIGURE_BYTES, "%.2f", value);
	else if (counter || fabs(value) >= 999.95 || is_whole(unit))
		snprintf(text, FIGURE_BYTES, "%.0f", value);
	else
		snprintf(text, FIGURE_BYTES, "%.1f", value);
}

void
figure_exact(char text[FIGURE_BYTES], const char *unit, double value)
{
	size_t length;

	if (!isfinite(value)) {
		strcpy(text, "-");
		return;
	}
	figure_digits(text, value);
	length = strlen(text);
	if (strcmp(unit, "none") != 0)
		snprintf(text + length, FIGURE_BYTES - length, " %s", unit);
}
