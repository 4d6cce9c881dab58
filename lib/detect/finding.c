#include <math.h>
#include <stdio.h>
#include <string.h>

#include "detect/finding.h"
#include "lib/str.h"
#include "lib/util.h"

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
		str_fmt(text, size, "%.*f%s%s",
		    fabs(value - nearbyint(value)) < 0.05 ? 0 : 1, value,
		    unit[0] == '\0' ? "" : " ", unit);
		return;
	}
	while (fabs(value) >= 1024 && i + 1 < ARRAY_SIZE(sizes)) {
		value /= 1024;
		i++;
	}
	str_fmt(text, size, "%.*f %s", value < 10 && i > 0 ? 1 : 0, value,
	    sizes[i]);
}

void
finding_duration(char *text, size_t size, double seconds)
{
	if (!isfinite(seconds))
		str_fmt(text, size, "never");
	else if (seconds < 119.5)
		str_fmt(text, size, "%.0f s", seconds);
	else if (seconds < 7170)
		str_fmt(text, size, "%.0f min", seconds / 60);
	else
		str_fmt(text, size, "%.1f h", seconds / 3600);
}

void
finding_foresee(struct finding *finding, const char *what,
    const struct trend_span *span)
{
	char expected[24], soonest[24], latest[24], between[56] = "";

	finding->has_forecast = isfinite(span->expected_s);
	finding->expected_ms = finding_milli(span->expected_s);
	finding_duration(expected, sizeof(expected), span->expected_s);
	finding_duration(soonest, sizeof(soonest), span->soonest_s);
	finding_duration(latest, sizeof(latest), span->latest_s);
	if (strcmp(soonest, latest) != 0)
		str_fmt(between, sizeof(between), " (%s to %s)", soonest,
		    latest);
	str_fmt(finding->text, sizeof(finding->text),
	    "%s in %s%s: %.0f %% likely", CLIP(what, 60), expected, between,
	    finding->probability_ppm / 1e4);
}
