/* The display order of faults, shared by the console and droverctl. */
#ifndef DROVER_TEXT_FAULT_ORDER_H
#define DROVER_TEXT_FAULT_ORDER_H

#include <stdbool.h>
#include <stdint.h>

#include <drover/rows.h>

/* A set of faults in which causes can be looked up. */
struct fault_set {
	/* Return the fault with this ID, or NULL. */
	const struct drover_fault_row *(*find)(const void *context, int64_t id);
	const void	*context;
};

/* Return true if the fault is cleared, closed or resolved. */
bool	fault_is_over(const struct drover_fault_row *row);
/*
 * Return a fault's cause.  Returns NULL if the fault is over or its cause is
 * not in the set.
 */
const struct drover_fault_row *fault_set_cause(const struct fault_set *set,
	    const struct drover_fault_row *row);
/*
 * Compare two faults.  Active faults come first; ties are broken by higher
 * severity, then higher priority, then newer ID.
 */
int	fault_compare(const struct drover_fault_row *a,
	    const struct drover_fault_row *b);
/* Order faults by root cause, placing each fault after its cause. */
int	fault_set_order(const struct fault_set *set,
	    const struct drover_fault_row *a, const struct drover_fault_row *b);

#endif
