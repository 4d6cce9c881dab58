/*
 * The classes of faults: include/drover/tables/faults.def as code.
 * Constants only; any thread.
 */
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

/* What there is of them. */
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
	int64_t				 since;		/* feature level */
	const char			*name;		/* "disk.full" */
	enum drover_metric_scope	 scope;
	enum drover_severity		 severity;
	int64_t				 confirm_ms;
	int64_t				 clear_ms;
	const char			*page;	/* section 7, or "" */
	const char			*help;
};

/* NULL: there is no such class. */
const struct fault_kind *fault_kind_find(unsigned int number);
const struct fault_kind *fault_kind_by_name(const char *name);
/* Does the class foresee a fault of another? */
bool	fault_kind_is_predicted(unsigned int number);
/* Is it about where a model that is wanted should be? */
bool	fault_kind_is_placement(int64_t number);
/*
 * Does a pattern of a policy or a receiver, as fnmatch(3) takes it, mean that
 * class?  node.down means node.isolated too: it did before there was one.
 */
bool	fault_class_matches(const char *pattern, const char *class);
/* In the order of the table; NULL past the last. */
const struct fault_kind *fault_kind_at(size_t i);

#endif
