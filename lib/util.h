/* Small macros and units of time that every module may use. */
#ifndef DROVER_LIB_UTIL_H
#define DROVER_LIB_UTIL_H

#include <stddef.h>
#include <stdint.h>

#define ARRAY_SIZE(array)	(sizeof(array) / sizeof((array)[0]))

/* Both macros evaluate one argument twice. */
#ifndef MIN
#define MIN(a, b)		((a) < (b) ? (a) : (b))
#define MAX(a, b)		((a) > (b) ? (a) : (b))
#endif

/* Given a pointer to a member, return the structure that contains it. */
#define container_of(pointer, type, member) \
	((type *)(void *)((char *)(pointer) - offsetof(type, member)))

/* These are integers.  Convert to double first to keep a fraction. */
#define NS_PER_MS		INT64_C(1000000)
#define NS_PER_S		INT64_C(1000000000)
#define MS_PER_S		1000
#define MINUTE_MS		INT64_C(60000)
#define HOUR_MS			(60 * MINUTE_MS)
#define DAY_MS			(24 * HOUR_MS)
#define WEEK_MS			(7 * DAY_MS)

#endif
