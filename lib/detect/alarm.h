/* The critical states of alarms.def, and compile-time checks of that table. */
#ifndef DROVER_DETECT_ALARM_H
#define DROVER_DETECT_ALARM_H

#include <drover/enums.h>

/* Use these severities instead of DROVER_SEVERITY_CRITICAL. */
#define ALARM_SEVERITY(NAME)	((enum drover_severity)ALARM_STATE_##NAME)
enum {
#define STATE_ALARM(NAME, CLASS)					\
	ALARM_STATE_##NAME = DROVER_SEVERITY_CRITICAL,
#include "detect/alarms.def"
};

enum {
#define FAULT(NAME, number, name, TYPE, SCOPE, SEVERITY, ...)		\
	ALARM_NOTIFIES_##NAME =						\
	    DROVER_SEVERITY_##SEVERITY >= DROVER_SEVERITY_MAJOR,
#include <drover/tables/faults.def>
#undef FAULT
};

#define EVENT_ALARM(NAME, CLASS)					\
	_Static_assert(ALARM_NOTIFIES_##CLASS,				\
	    "the class of " #NAME " does not notify by default");
#include "detect/alarms.def"
#define STATE_ALARM(NAME, CLASS)					\
	_Static_assert(ALARM_NOTIFIES_##CLASS,				\
	    "the class of " #NAME " does not notify by default");
#include "detect/alarms.def"

#endif
