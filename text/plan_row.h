/* Access and describe the risk and the guards of a published plan. */
#ifndef DROVER_TEXT_PLAN_ROW_H
#define DROVER_TEXT_PLAN_ROW_H

#include <stdbool.h>
#include <stddef.h>

#include <drover/rows.h>

struct plan_row_guard {
	const char	*name;		/* such as "G10 hold" */
	const char	*reason;
};

/* Append a blocking guard.  A row holds only the first three. */
void	plan_row_add_guard(struct drover_plan_row *row, const char *name,
	    const char *reason);
/* Get blocking guard i, which points into the row.  Returns false if none. */
bool	plan_row_get_guard(const struct drover_plan_row *row, size_t i,
	    struct plan_row_guard *guard);
/*
 * Format the risk as in "10 x 1.50 scope", omitting factors of 1.  The text is
 * empty if the factors are unknown.
 */
void	plan_row_format_risk(const struct drover_plan_row *row,
	    const char *novelty_label, char *text, size_t size);

#endif
