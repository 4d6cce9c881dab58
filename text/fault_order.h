/* The order in which faults are shown, on the screens and by droverctl. */
#ifndef DROVER_TEXT_FAULT_ORDER_H
#define DROVER_TEXT_FAULT_ORDER_H

#include <stdbool.h>
#include <stdint.h>

#include <drover/rows.h>

/* Those among which causes are looked for. */
struct fault_set {
	/* NULL: none has that number. */
	const struct drover_fault_row *(*find)(const void *context, int64_t id);
	const void	*context;
};

/* Is it gone, though it may come back? */
bool	fault_is_over(const struct drover_fault_row *row);
/* The one that it follows; NULL: none of the set, or it is over. */
const struct drover_fault_row *fault_set_cause(const struct fault_set *set,
	    const struct drover_fault_row *row);
/*
 * What is over comes last; else the worst first, of those what is urgent, of
 * those the newest.
 */
int	fault_compare(const struct drover_fault_row *a,
	    const struct drover_fault_row *b);
/* The same among causes; what comes from a fault follows it. */
int	fault_set_order(const struct fault_set *set,
	    const struct drover_fault_row *a, const struct drover_fault_row *b);

#endif
