/*
 * Stores the parts of a diagnosis in a fault row.  The row has reached the size
 * that released readers accept, so the parts have no columns of their own.  The
 * column "evidence" starts with "SERVER: SUMMARY (KNOWN ERROR)", the quotation
 * and the change are in "explanation", and "parts" has their positions.
 */
#ifndef DROVER_TEXT_FAULT_PARTS_H
#define DROVER_TEXT_FAULT_PARTS_H

#include <stdint.h>

#include <drover/rows.h>

/* Each part may be empty; see struct diagnosis for their meanings. */
struct fault_parts {
	char	server[64];
	char	summary[101];
	char	known_error[48];
	char	quotation[256];
	char	change[256];
	char	evidence[560];
};

/*
 * Set "evidence" and "parts" in a row whose explanation is set.  Of the
 * quotation and the change, only what the explanation contains is kept.
 */
void	fault_parts_store(struct drover_fault_row *row,
	    const struct fault_parts *parts);
/*
 * Extract the parts from the columns of a row.  For the diagnosis of an older
 * node, the summary is the start of the explanation.  Returns "parts".
 */
const struct fault_parts *fault_parts_load(struct fault_parts *parts,
	    const char *explanation, const char *evidence, int64_t positions);
#define FAULT_PARTS(row)						\
	fault_parts_load(&(struct fault_parts){ .summary = "" },	\
	    (row)->explanation, (row)->evidence, (row)->parts)

#endif
