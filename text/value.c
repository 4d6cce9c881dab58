#include "text/value.h"

#include <inttypes.h>
#include <math.h>
#include <stdio.h>
#include <string.h>

#include "figure.h"
#include "lib/str.h"
#include "lib/util.h"
#include "text.h"
#include "text/request_text.h"

#define DAYS_MAX_S	1e9
#define AGE_MAX_S	1e15

struct prefixes {
	double		 base;
	const char	*letters;
};

static const struct prefixes binary = { 1024, "KMGTPE" };
static const struct prefixes decimal = { 1000, "kMGTPE" };
/* Scripts expect a capital K in the output of droverstat and droverctl. */
static const struct prefixes decimal_capitals = { 1000, "KMGTPE" };

/* This is a macro so that the compiler can check each format string. */
#define PRINT(text, ...)	str_fmt(text, FIGURE_BYTES, __VA_ARGS__)

enum unit
value_find_unit(const char *name)
{
	static const char *const names[UNIT_other] = {
#define UNIT(name)	#name,
		VALUE_UNITS(UNIT)
#undef UNIT
	};
	int unit = 0;

	while (unit < UNIT_other && strcmp(names[unit], name) != 0)
		unit++;
	return (enum unit)unit;
}

/* Print about three significant digits, with a prefix such as "k" or "M". */
static void
print_scaled(char *text, double real, const struct prefixes *prefixes,
    const char *suffix)
{
	bool spaced = *suffix != '\0' && *suffix != '/', fractional;
	double size = fabs(real);
	char prefix[2] = "";

	for (const char *letter = prefixes->letters;
	    *letter != '\0' && size >= prefixes->base - 0.5; letter++) {
		size /= prefixes->base;
		prefix[0] = *letter;
	}
	if (prefix[0] != '\0')
		fractional = size < 99.95;
	else
		fractional = size < 9.95 && size != floor(size);
	PRINT(text, "%s%.*f%s%s%s", real < 0 ? "-" : "", fractional ? 1 : 0,
	    size, spaced ? " " : "", prefix, suffix);
}

static double
to_milliseconds(const struct value *value)
{
	switch (value->unit) {
	case UNIT_seconds:
		return value->real * 1000;
	case UNIT_us:
		return value->real / 1000;
	case UNIT_ns:
		return value->real / 1000000;
	default:
		return value->real;
	}
}

static void
print_seconds(char *text, double seconds)
{
	long long s;

	if (seconds > AGE_MAX_S)
		return;
	s = seconds < 0 ? 0 : (long long)seconds;
	if (s < 60)
		PRINT(text, "%llds", s);
	else if (s < 3600)
		PRINT(text, "%lldm%02llds", s / 60, s % 60);
	else if (s < 86400)
		PRINT(text, "%lldh%02lldm", s / 3600, s / 60 % 60);
	else if (s < 8640000)
		PRINT(text, "%lldd%02lldh", s / 86400, s / 3600 % 24);
	else
		PRINT(text, "%lldd", s / 86400);
}

static void
print_milliseconds(char *text, double ms)
{
	if (ms <= 0)
		PRINT(text, "0ms");
	else if (ms < 0.95)
		PRINT(text, "%.0fus", ms * 1000);
	else if (ms < 9.95)
		PRINT(text, "%.1fms", ms);
	else if (ms < 999.5)
		PRINT(text, "%.0fms", ms);
	else if (ms < 99950)
		PRINT(text, "%.2fs", ms / 1000);
	else
		print_seconds(text, ms / 1000);
}

static void
print_latency(char *text, double ms)
{
	if (ms < 999.5)
		PRINT(text, "%.0f ms", ms);
	else
		PRINT(text, "%.2f s", ms / 1000);
}

static void
print_days(char *text, double ms)
{
	long hours = lround(fmin(DAYS_MAX_S, fmax(0, ms / 1000)) / 3600);

	if (hours < 24)
		PRINT(text, "%ld h", hours);
	else if (hours % 24 == 0)
		PRINT(text, "%ld d", hours / 24);
	else
		PRINT(text, "%ld d %ld h", hours / 24, hours % 24);
}

static void
print_exact(char *text, const struct value *value)
{
	figure_digits(text, value->real);
	if (value->unit != UNIT_none && value->unit_name != NULL)
		str_add(text, FIGURE_BYTES, " %s", value->unit_name);
}

static void
print_rounded(char *text, const struct value *value)
{
	double real = value->real;
	bool whole = value->counter || fabs(real) >= 999.95;

	switch (value->unit) {
	case UNIT_bytes:
	case UNIT_bytes_per_s:
		print_scaled(text, rint(real), &binary, "");
		break;
	case UNIT_bits_per_s:
		print_scaled(text, rint(real), &decimal_capitals, "");
		break;
	case UNIT_tasks:
		PRINT(text, "%.2f", real);
		break;
	case UNIT_count:
	case UNIT_tokens:
	case UNIT_flag:
	case UNIT_code:
	case UNIT_bits:
		PRINT(text, "%.0f", real);
		break;
	default:
		PRINT(text, "%.*f", whole ? 0 : 1, real);
	}
}

static void
print_short(char *text, const struct value *value)
{
	double real = value->real;

	switch (value->unit) {
	case UNIT_percent:
		PRINT(text, "%.*f%%", real >= 0.05 && real < 9.95 ? 1 : 0,
		    real);
		break;
	case UNIT_bytes:
	case UNIT_bytes_per_s:
		print_scaled(text, real, &binary, "");
		break;
	case UNIT_ms:
	case UNIT_us:
	case UNIT_ns:
		print_milliseconds(text, to_milliseconds(value));
		break;
	case UNIT_seconds:
		print_seconds(text, real);
		break;
	case UNIT_celsius:
		PRINT(text, "%.0fC", real);
		break;
	case UNIT_watts:
		PRINT(text, "%.0fW", real);
		break;
	case UNIT_flag:
		PRINT(text, "%s", real != 0 ? "yes" : "no");
		break;
	case UNIT_bits:
		PRINT(text, "0x%" PRIx64,
		    (uint64_t)fmin(fmax(real, 0), 0x1p63));
		break;
	case UNIT_tasks:
		if (real < 99.995)
			PRINT(text, "%.*f", real == floor(real) ? 0 : 2, real);
		else
			print_scaled(text, real, &decimal, "");
		break;
	case UNIT_tokens:
		if (real <= 99999)
			PRINT(text, "%.0f", real);
		else
			print_scaled(text, real, &decimal, "");
		break;
	case UNIT_code:
		PRINT(text, "%.0f", real);
		break;
	default:
		print_scaled(text, real, &decimal, "");
	}
}

static void
print_long(char *text, const struct value *value)
{
	double real = value->real;
	bool prefixed = fabs(real) >= binary.base - 0.5;

	switch (value->unit) {
	case UNIT_bytes:
		print_scaled(text, real, &binary, prefixed ? "iB" : "B");
		break;
	case UNIT_bytes_per_s:
		print_scaled(text, real, &binary, prefixed ? "iB/s" : "B/s");
		break;
	case UNIT_bits_per_s:
		print_scaled(text, real, &decimal, "bit/s");
		break;
	case UNIT_per_s:
		print_scaled(text, real, &decimal, "/s");
		break;
	case UNIT_mhz:
		PRINT(text, "%.0f MHz", real);
		break;
	case UNIT_celsius:
		PRINT(text, "%.0f C", real);
		break;
	default:
		print_short(text, value);
	}
}

static void
print_real(char *text, const struct value *value, enum value_style style)
{
	switch (style) {
	case STYLE_ROUNDED:
		print_rounded(text, value);
		break;
	case STYLE_SHORT:
		print_short(text, value);
		break;
	case STYLE_LONG:
		print_long(text, value);
		break;
	case STYLE_LATENCY:
		print_latency(text, to_milliseconds(value));
		break;
	case STYLE_DAYS:
		print_days(text, to_milliseconds(value));
		break;
	default:
		print_exact(text, value);
	}
}

static void
print_integer(char *text, int64_t integer, enum value_style style)
{
	int64_t time_ns;

	switch (style) {
	case STYLE_TIME_MS:
		if (!__builtin_mul_overflow(integer, NS_PER_MS, &time_ns))
			figure_time(text, time_ns);
		break;
	case STYLE_TIME_NS:
		figure_time(text, integer);
		break;
	case STYLE_PPM:
		PRINT(text, "%" PRId64 " %%", integer / 10000);
		break;
	case STYLE_YES_NO:
		PRINT(text, "%s", integer != 0 ? "yes" : "no");
		break;
	default:
		PRINT(text, "%" PRId64, integer);
	}
}

const char *
value_format(char *text, size_t size, const struct value *value,
    enum value_style style)
{
	char result[FIGURE_BYTES];

	result[0] = '\0';
	switch (value->type) {
	case VALUE_MISSING:
		if (style == STYLE_YES_NO)
			print_integer(result, 0, style);
		break;
	case VALUE_TEXT:
		if (value->text[0] == '\0')
			break;
		text_clean(text, size, value->text);
		return text;
	case VALUE_BOOLEAN:
		print_integer(result, value->boolean, STYLE_YES_NO);
		break;
	case VALUE_INTEGER:
		print_integer(result, value->integer, style);
		break;
	case VALUE_REAL:
		if (isfinite(value->real))
			print_real(result, value, style);
		break;
	case VALUE_TIME:
		figure_time(result, value->time_ns);
		break;
	}
	str_fmt(text, size, "%s%s", value->is_estimate ? REQUEST_ESTIMATE_MARK :
	    "", result[0] != '\0' ? result : "-");
	return text;
}

const char *
value_format_real(char *text, size_t size, double real, enum unit unit,
    enum value_style style)
{
	struct value value = { .type = VALUE_REAL, .unit = unit, .real = real };

	return value_format(text, size, &value, style);
}
