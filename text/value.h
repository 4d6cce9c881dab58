/*
 * Typed values, and the styles in which droverstat, droverctl and the console
 * display them.
 */
#ifndef DROVER_TEXT_VALUE_H
#define DROVER_TEXT_VALUE_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

/* The units in include/drover/tables that affect how a value is displayed. */
#define VALUE_UNITS(X)							\
	X(none) X(percent) X(bytes) X(bytes_per_s) X(per_s) X(count)	\
	X(ms) X(us) X(ns) X(seconds) X(celsius) X(tasks) X(watts)	\
	X(mhz) X(flag) X(bits) X(bits_per_s) X(code) X(tokens)

enum unit {
#define UNIT(name)	UNIT_##name,
	VALUE_UNITS(UNIT)
#undef UNIT
	UNIT_other
};

enum value_type {
	VALUE_MISSING,
	VALUE_TEXT,
	VALUE_BOOLEAN,
	VALUE_INTEGER,		/* an identifier or a count; never rounded */
	VALUE_REAL,		/* missing unless it is finite */
	VALUE_TIME		/* Unix nanoseconds; missing if 0 */
};

struct value {
	enum value_type	 type;
	enum unit	 unit;
	const char	*unit_name;	/* for STYLE_EXACT; may be NULL */
	bool		 counter;	/* STYLE_ROUNDED omits the decimals */
	bool		 is_estimate;	/* a number gets a mark */
	union {
		const char	*text;	/* borrowed, and not sanitized */
		bool		 boolean;
		int64_t		 integer;
		double		 real;
		int64_t		 time_ns;
	};
};

/* A style leaves values of the types that it does not mention as they are. */
enum value_style {
	/* Styles for real numbers. */
	STYLE_EXACT,		/* "2410.25 ms": can be parsed back exactly */
	STYLE_ROUNDED,		/* "2410", "1.5K": no unit, for scripts */
	STYLE_SHORT,		/* "2.41s", "62.8G": at most six columns */
	STYLE_LONG,		/* "62.8 GiB", "1.2 MiB/s" */
	STYLE_LATENCY,		/* a duration as "412 ms" or "3.21 s" */
	STYLE_DAYS,		/* a duration as "5 h" or "2 d 3 h" */
	/* Styles for integers that encode something else. */
	STYLE_TIME_MS,		/* Unix milliseconds */
	STYLE_TIME_NS,		/* Unix nanoseconds */
	STYLE_PPM,		/* parts per million, as "12 %" */
	STYLE_YES_NO		/* "no" for 0 and for a missing value */
};

/* Return the unit with this name in a schema, or UNIT_other. */
enum unit value_find_unit(const char *name);

/*
 * Format a value into a buffer of "size" bytes, and return the buffer.  Text is
 * sanitized (see text.h).  A missing value and empty text become "-".
 */
const char *value_format(char *text, size_t size, const struct value *value,
	    enum value_style style);
/* Call value_format() for a real number. */
const char *value_format_real(char *text, size_t size, double real,
	    enum unit unit, enum value_style style);

#endif
