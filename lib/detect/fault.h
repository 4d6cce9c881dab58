/* The fault classes of faults.def.  Safe to call from any thread. */
#ifndef DROVER_DETECT_FAULT_H
#define DROVER_DETECT_FAULT_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include <drover/enums.h>

enum fault_class {
	FAULT_NONE = 0,
#define FAULT(NAME, number, name, TYPE, SCOPE, SEVERITY, confirm_ms,	\
    clear_ms, watch, page, help)					\
	FAULT_##NAME = (number),
#include <drover/tables/faults.def>
#undef FAULT
};

/* FAULT_CLASSES is the number of classes. */
enum {
#define FAULT(NAME, number, name, TYPE, SCOPE, SEVERITY, confirm_ms,	\
    clear_ms, watch, page, help)					\
	FAULT_ORDER_##NAME,
#include <drover/tables/faults.def>
#undef FAULT
	FAULT_CLASSES
};

struct fault_kind {
	enum fault_class		 number;
	const char			*name; /* such as "disk.full" */
	enum drover_metric_scope	 scope;
	enum drover_severity		 severity;
	int64_t				 confirm_ms;
	int64_t				 clear_ms;
	/* Name of the manual page in section 7, or "" if there is none. */
	const char			*page;
	const char			*help;
};

/* Look up a class.  These return NULL if it does not exist. */
const struct fault_kind *fault_kind_find(unsigned int number);
const struct fault_kind *fault_kind_by_name(const char *name);
/* Return the feature level that a class needs, or 0 if all nodes know it. */
int64_t	fault_class_level(int64_t number);
bool	fault_kind_is_predicted(unsigned int number);
/* Return true for a class that concerns model placement. */
bool	fault_kind_is_placement(int64_t number);
/* Return true for a class that has nothing to do with its fault's node. */
bool	fault_kind_is_nodeless(int64_t number);
/* Return true for a class that starts routine work instead of a repair. */
bool	fault_kind_is_routine(int64_t number);
/*
 * Return true for a class that records a past outage of a machine.  Such a
 * fault ends at once.  Its device is the start in the form of utc_text(), and
 * its measurement is the length in seconds, or 0 if that is unknown.
 */
bool	fault_kind_is_boot(int64_t number);
/*
 * Match a class against the fnmatch(3) pattern of a policy or receiver.  For
 * compatibility, a pattern for node.down also matches node.isolated.
 */
bool	fault_class_matches(const char *pattern, const char *class);
/* Return class i in table order, or NULL past the end. */
const struct fault_kind *fault_kind_at(size_t i);

#endif
