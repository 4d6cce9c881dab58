#include <math.h>
#include <stdio.h>
#include <string.h>

#include "detect/finding.h"
#include "lib/util.h"

/* Maximum digits in a duration, so that it fits in 64 bits as nanoseconds. */
#define DURATION_DIGITS_MAX	5

int64_t
finding_milli(double value)
{
	double milli = nearbyint(value * 1000);

	if (isnan(milli))
		return FINDING_NO_VALUE;
	if (milli >= 0x1p63)
		return INT64_MAX;
	return milli > 0 ? (int64_t)milli : 0;
}

int32_t
finding_ppm(double share)
{
	if (!(share > 0))
		return 0;
	return share >= 1 ? 1000000 : (int32_t)nearbyint(share * 1e6);
}

void
finding_text(char *text, size_t size, double value, const char *unit)
{
	static const char *const sizes[] = { "B", "KiB", "MiB", "GiB", "TiB" };
	size_t i = 0;

	if (strcmp(unit, "B") != 0) {
		snprintf(text, size, "%.*f%s%s",
		    fabs(value - nearbyint(value)) < 0.05 ? 0 : 1, value,
		    unit[0] == '\0' ? "" : " ", unit);
		return;
	}
	while (fabs(value) >= 1024 && i + 1 < ARRAY_SIZE(sizes)) {
		value /= 1024;
		i++;
	}
	snprintf(text, size, "%.*f %s", value < 10 && i > 0 ? 1 : 0, value,
	    sizes[i]);
}

/* Format a duration, such as "40 s", "12 min" or "3.5 h". */
static void
duration_text(char *text, size_t size, double seconds)
{
	if (!isfinite(seconds))
		snprintf(text, size, "never");
	else if (seconds < 120)
		snprintf(text, size, "%.0f s", seconds);
	else if (seconds < 7200)
		snprintf(text, size, "%.0f min", seconds / 60);
	else
		snprintf(text, size, "%.1f h", seconds / 3600);
}

void
finding_foresee(struct finding *finding, const char *what,
    const struct trend_span *span)
{
	char expected[24], soonest[24], latest[24], between[56] = "";

	duration_text(expected, sizeof(expected), span->expected_s);
	duration_text(soonest, sizeof(soonest), span->soonest_s);
	duration_text(latest, sizeof(latest), span->latest_s);
	if (strcmp(soonest, latest) != 0)
		snprintf(between, sizeof(between), " (%s to %s)", soonest,
		    latest);
	snprintf(finding->text, sizeof(finding->text),
	    "%.60s in %s%s: %.0f %% likely", what, expected, between,
	    finding->probability_ppm / 1e4);
}

static bool
skip(const char **text, const char *word)
{
	if (strncmp(*text, word, strlen(word)) != 0)
		return false;
	*text += strlen(word);
	return true;
}

/* Parse the output of duration_text().  Returns NaN if it is malformed. */
static double
read_duration(const char **text)
{
	size_t length = strspn(*text, "0123456789");
	double number = 0;

	if (skip(text, "never"))
		return INFINITY;
	if (length == 0 || length > DURATION_DIGITS_MAX)
		return NAN;
	while (length-- > 0)
		number = 10 * number + (*(*text)++ - '0');
	if (skip(text, ".") && **text >= '0' && **text <= '9')
		number += (*(*text)++ - '0') / 10.0;
	return number * (skip(text, " s") ? 1 : skip(text, " min") ? 60 :
	    skip(text, " h") ? 3600 : NAN);
}

static bool
read_span(const char *text, struct trend_span *span)
{
	span->expected_s = span->soonest_s = span->latest_s =
	    read_duration(&text);
	if (skip(&text, " (")) {
		span->soonest_s = read_duration(&text);
		span->latest_s = skip(&text, " to ") ? read_duration(&text) :
		    NAN;
		if (!skip(&text, ")"))
			return false;
	}
	return *text == ':' && isfinite(span->expected_s) &&
	    span->soonest_s <= span->expected_s &&
	    span->expected_s <= span->latest_s;
}

bool
finding_span_of(const char *text, struct trend_span *span)
{
	struct trend_span found;

	while (*text != '\0')
		if (!skip(&text, " in ")) {
			text++;
		} else if (read_span(text, &found)) {
			*span = found;
			return true;
		}
	return false;
}
