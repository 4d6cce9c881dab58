#include "draw/format.h"
#include "lib/str.h"
#include "lib/util.h"

#include <stdbool.h>
#include <string.h>
#include <time.h>

const char *
format_short(char text[FORMAT_BYTES], double value, enum unit unit)
{
	return value_format_real(text, FORMAT_BYTES, value, unit, STYLE_SHORT);
}

const char *
format_long(char text[FORMAT_BYTES], double value, enum unit unit)
{
	return value_format_real(text, FORMAT_BYTES, value, unit, STYLE_LONG);
}

static bool shown_local;

void
format_set_local(bool local)
{
	shown_local = local;
	tzset();
}

bool
format_is_local(void)
{
	return shown_local;
}

int64_t
format_offset_s(int64_t second)
{
	time_t seconds = (time_t)second;
	struct tm parts;

	return shown_local && localtime_r(&seconds, &parts) != NULL ?
	    parts.tm_gmtoff : 0;
}

static bool
split_time(int64_t time_ns, struct tm *parts)
{
	time_t seconds = (time_t)(time_ns / NS_PER_S);

	seconds += (time_t)format_offset_s(seconds);
	return time_ns > 0 && gmtime_r(&seconds, parts) != NULL;
}

const char *
format_date(char text[FORMAT_BYTES], int64_t time_ns)
{
	struct tm parts;

	if (!split_time(time_ns, &parts) || strftime(text, FORMAT_BYTES,
	    shown_local ? "%m-%d %H:%M:%S" : "%m-%d %H:%M:%SZ", &parts) == 0)
		str_clip(text, FORMAT_BYTES, "-");
	return text;
}

const char *
format_clock(char text[FORMAT_BYTES], int64_t time_ns)
{
	struct tm parts;

	if (!split_time(time_ns, &parts) || strftime(text, FORMAT_BYTES,
	    "%H:%M:%S", &parts) == 0)
		str_clip(text, FORMAT_BYTES, "-");
	return text;
}

const char *
format_moment(char text[FORMAT_BYTES], int64_t time_ns, int64_t now_ns)
{
	struct tm parts, today;
	bool dated;

	if (!split_time(time_ns, &parts))
		return str_clip(text, FORMAT_BYTES, "-");
	dated = !split_time(now_ns, &today) || parts.tm_yday != today.tm_yday ||
	    parts.tm_year != today.tm_year;
	if (strftime(text, FORMAT_BYTES, dated ? "%m-%d %H:%M" : "%H:%M",
	    &parts) == 0)
		str_clip(text, FORMAT_BYTES, "-");
	return text;
}

const char *
format_age(char text[FORMAT_BYTES], double seconds)
{
	return format_short(text, seconds, UNIT_seconds);
}
