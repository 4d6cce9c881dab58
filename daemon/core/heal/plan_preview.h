/*
 * Information for deciding on a waiting plan: the factors of its risk, the
 * capacity that it leaves in service, and the guards that would block it now.
 */
#ifndef DROVER_CORE_PLAN_PREVIEW_H
#define DROVER_CORE_PLAN_PREVIEW_H

#include <jansson.h>

#include "core/heal/healer.h"

struct drover_plan_row;

/* Fill in the row's risk, capacity and guard fields.  "healer" may be NULL. */
void	plan_preview_fill_row(struct drover_plan_row *row,
	    const struct healer *healer, const struct cluster_state *model,
	    const struct row_plan *plan);
/*
 * Describe the files that a disk.clean plan would remove, as its node last
 * reported them.  For any other plan, text is left unchanged.
 */
void	plan_preview_describe_cleanup(const struct healer *healer,
	    const struct cluster_state *model, const struct row_plan *plan,
	    char *text, size_t size);
/*
 * Describe the side effects of rolling back a plan, given the changes that the
 * entry would make.  Returns a new JSON array; see "warnings" in drover-api(7).
 */
json_t	*plan_preview_rollback(const struct cluster_state *model, int64_t id,
	    const struct changes *changes);

#endif
