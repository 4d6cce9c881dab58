/*
 * Describes the reports of direct requests as rows of the tables request and
 * request_progress.  Does no I/O.
 */
#ifndef DROVER_CORE_SAMPLE_DIRECT_ROWS_H
#define DROVER_CORE_SAMPLE_DIRECT_ROWS_H

#include "core/sample/direct_counts.h"

/* Return the server's error in its own words or drover's, or NULL. */
const char *direct_rows_get_error(const struct request_report *record);
/* Fill in the row of a finished request, except for its ID. */
void	direct_rows_describe_ended(const struct direct_counts *counts,
	    struct drover_request_row *row, const char *backend,
	    const struct request_report *record);
/* Fill in both rows of a running request, except for their IDs. */
void	direct_rows_describe_running(const struct direct_counts *counts,
	    struct direct_running *running, const char *backend,
	    const struct request_report *report);
/* Name the request that each waiting one is behind, once all have IDs. */
void	direct_rows_link_waiting(struct direct_counts *counts);

#endif
