#include "draw/format.h"
#include "lib/util.h"

#include <math.h>
#include <stdbool.h>
#include <stdio.h>
#include <string.h>
#include <time.h>

/* This is a macro so that the compiler can check each format string. */
#define print(text, format, value)					\
	snprintf(text, FORMAT_BYTES, format, value)

/* Format about three significant digits, with a prefix such as "k" or "M". */
static void
format_scaled(char text[FORMAT_BYTES], double value, double base,
    const char *letters, const char *suffix)
{
	const char *sign = value < 0 ? "-" : "";
	int decimals, power = 0;

	value = fabs(value);
	while (value >= base - 0.5 && letters[power] != '\0') {
		value /= base;
		power++;
	}
	decimals = power == 0 || value >= 99.95 ? 0 : 1;
	if (power == 0 && value > 0 && value < 9.95 && value != floor(value))
		decimals = 1;
	snprintf(text, FORMAT_BYTES, "%s%.*f%s%.1s%s", sign, decimals, value,
	    *suffix != '\0' && *suffix != '/' ? " " : "",
	    power > 0 ? letters + power - 1 : "", suffix);
}

static void
format_ms(char text[FORMAT_BYTES], double value)
{
	if (value > 0 && value < 0.95)
		print(text, "%.0fus", value * 1000);
	else if (value < 0.95)
		strcpy(text, "0ms");
	else if (value < 9.95)
		print(text, "%.1fms", value);
	else if (value < 999.5)
		print(text, "%.0fms", value);
	else if (value < 99950)
		print(text, "%.2fs", value / 1000);
	else
		format_age(text, value / 1000);
}

static void
format_load(char text[FORMAT_BYTES], double value)
{
	if (value < 99.995)
		print(text, value == floor(value) ? "%.0f" : "%.2f", value);
	else
		format_scaled(text, value, 1000, "kMGTP", "");
}

const char *
format_short(char text[FORMAT_BYTES], double value, enum unit unit)
{
	if (!isfinite(value))
		return strcpy(text, "-");
	switch (unit) {
	case UNIT_percent:
		print(text, value >= 0.05 && value < 9.95 ? "%.1f%%" : "%.0f%%",
		    value);
		break;
	case UNIT_bytes:
	case UNIT_bytes_per_s:
		format_scaled(text, value, 1024, "KMGTP", "");
		break;
	case UNIT_ms:
		format_ms(text, value);
		break;
	case UNIT_us:
		format_ms(text, value / 1000);
		break;
	case UNIT_ns:
		format_ms(text, value / 1000000);
		break;
	case UNIT_seconds:
		format_age(text, value);
		break;
	case UNIT_celsius:
		print(text, "%.0fC", value);
		break;
	case UNIT_watts:
		print(text, "%.0fW", value);
		break;
	case UNIT_flag:
		strcpy(text, value != 0 ? "yes" : "no");
		break;
	case UNIT_bits:
		snprintf(text, FORMAT_BYTES, "0x%llx",
		    (unsigned long long)(value < 0 ? 0 : value));
		break;
	case UNIT_tasks:
		format_load(text, value);
		break;
	case UNIT_tokens:
		if (value > 99999)
			format_scaled(text, value, 1000, "kMGTP", "");
		else
			print(text, "%.0f", value);
		break;
	case UNIT_code:
		print(text, "%.0f", value);
		break;
	default:
		format_scaled(text, value, 1000, "kMGTP", "");
	}
	return text;
}

const char *
format_long(char text[FORMAT_BYTES], double value, enum unit unit)
{
	if (!isfinite(value))
		return strcpy(text, "-");
	switch (unit) {
	case UNIT_bytes:
		format_scaled(text, value, 1024, "KMGTP",
		    fabs(value) < 1023.5 ? "B" : "iB");
		break;
	case UNIT_bytes_per_s:
		format_scaled(text, value, 1024, "KMGTP",
		    fabs(value) < 1023.5 ? "B/s" : "iB/s");
		break;
	case UNIT_bits_per_s:
		format_scaled(text, value, 1000, "kMGTP", "bit/s");
		break;
	case UNIT_per_s:
		format_scaled(text, value, 1000, "kMGTP", "/s");
		break;
	case UNIT_mhz:
		print(text, "%.0f MHz", value);
		break;
	case UNIT_celsius:
		print(text, "%.0f C", value);
		break;
	default:
		format_short(text, value, unit);
	}
	return text;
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
		strcpy(text, "-");
	return text;
}

const char *
format_clock(char text[FORMAT_BYTES], int64_t time_ns)
{
	struct tm parts;

	if (!split_time(time_ns, &parts) || strftime(text, FORMAT_BYTES,
	    "%H:%M:%S", &parts) == 0)
		strcpy(text, "-");
	return text;
}

const char *
format_moment(char text[FORMAT_BYTES], int64_t time_ns, int64_t now_ns)
{
	struct tm parts, today;
	bool dated;

	if (!split_time(time_ns, &parts))
		return strcpy(text, "-");
	dated = !split_time(now_ns, &today) || parts.tm_yday != today.tm_yday ||
	    parts.tm_year != today.tm_year;
	if (strftime(text, FORMAT_BYTES, dated ? "%m-%d %H:%M" : "%H:%M",
	    &parts) == 0)
		strcpy(text, "-");
	return text;
}

const char *
format_age(char text[FORMAT_BYTES], double seconds)
{
	long long s;

	if (!isfinite(seconds) || seconds > 1e15)
		return strcpy(text, "-");
	s = seconds < 0 ? 0 : (long long)seconds;
	if (s < 60)
		snprintf(text, FORMAT_BYTES, "%llds", s);
	else if (s < 3600)
		snprintf(text, FORMAT_BYTES, "%lldm%02llds", s / 60, s % 60);
	else if (s < 86400)
		snprintf(text, FORMAT_BYTES, "%lldh%02lldm", s / 3600,
		    s / 60 % 60);
	else if (s < 8640000)
		snprintf(text, FORMAT_BYTES, "%lldd%02lldh", s / 86400,
		    s / 3600 % 24);
	else
		snprintf(text, FORMAT_BYTES, "%lldd", s / 86400);
	return text;
}
