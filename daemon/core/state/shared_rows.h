/*
 * From shared state to the rows of core.seg: this member of the log,
 * holds, notes, the last acts, and what of a node row comes from it.
 */
#ifndef DROVER_CORE_SHARED_ROWS_H
#define DROVER_CORE_SHARED_ROWS_H

#include "core/publish/publish.h"
#include "core/state/shared.h"

struct drover_backend_row;
struct drover_member_row;
struct drover_node_row;

/*
 * What the others know of the node: its part in the log, since when it is
 * as it is and why, how bad its faults are, its drain, and its state where
 * it is drained.
 */
void	row_of_drain(struct drover_node_row *row,
	    const struct shared *shared);
/* What plans hold the backend back from. */
void	row_of_curb(struct drover_backend_row *row,
	    const struct shared *shared);
/* What each entry changes of this member; there is shared state. */
void	row_of_log(struct drover_member_row *row, const struct shared *shared);
/*
 * The row of this node in the table member; log_bytes and state_bytes as
 * they were measured last.
 */
int	shared_member_name(struct table_image *image,
	    const struct shared *shared, double log_bytes,
	    double state_bytes);
/*
 * Names the rows of all other tables that show shared state.  -ENOMEM; a
 * table that is full shows what fits.
 */
int	shared_rows_name(struct publisher *publisher,
	    const struct shared *shared);
/* The same for one row of the model, where one of those tables shows it. */
int	shared_rows_change(struct publisher *publisher,
	    const struct shared *shared, const struct row_change *change);

#endif
