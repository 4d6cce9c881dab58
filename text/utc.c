#include "text/utc.h"

#include <stdlib.h>
#include <time.h>

#include "lib/util.h"

const char *
utc_text(char text[UTC_BYTES], int64_t second)
{
	time_t time = (time_t)second;
	struct tm parts;

	if (gmtime_r(&time, &parts) == NULL || strftime(text, UTC_BYTES,
	    "%Y-%m-%dT%H:%M:%SZ", &parts) == 0)
		text[0] = '\0';
	return text;
}

int64_t
utc_read(const char *text)
{
	struct tm parts = { 0 };
	const char *rest = text == NULL ? NULL : strptime(text,
	    "%Y-%m-%dT%H:%M:%S", &parts);

	return rest == NULL ? 0 : (int64_t)timegm(&parts) * 1000000000 +
	    (*rest == '.' ? strtol(rest + 1, NULL, 10) * 1000000 : 0);
}

int64_t
utc_day_end(int64_t time_ns)
{
	const int64_t day_ns = 86400 * NS_PER_S;

	return (time_ns / day_ns + 1) * day_ns;
}

int64_t
utc_month_end(int64_t time_ns)
{
	time_t time = (time_t)(time_ns / NS_PER_S);
	struct tm parts = { 0 };

	(void)gmtime_r(&time, &parts);
	parts = (struct tm){ .tm_year = parts.tm_year,
		.tm_mon = parts.tm_mon + 1, .tm_mday = 1 };
	return (int64_t)timegm(&parts) * NS_PER_S;
}
