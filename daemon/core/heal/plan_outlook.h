/*
 * What a person wants to know of a plan that waits: of what its risk is
 * made, what it leaves in service, and which guards would stand against it
 * just now.
 */
#ifndef DROVER_CORE_PLAN_OUTLOOK_H
#define DROVER_CORE_PLAN_OUTLOOK_H

#include "core/heal/healer.h"

struct drover_plan_row;

/* Into the row.  healer NULL: no guard is asked. */
void	plan_outlook(struct drover_plan_row *row,
	    const struct healer *healer, const struct cluster_state *model,
	    const struct row_plan *plan);
/*
 * Describe the files that a disk.clean plan would remove, as its node last
 * reported them.  For any other plan, text is left unchanged.
 */
void	plan_outlook_cleanup(const struct healer *healer,
	    const struct cluster_state *model, const struct row_plan *plan,
	    char *text, size_t size);

#endif
