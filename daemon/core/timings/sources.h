/* The timings of routed and of direct responses, in one form. */
#ifndef DROVER_CORE_TIMINGS_SOURCES_H
#define DROVER_CORE_TIMINGS_SOURCES_H

#include "core/sample/router_reader.h"
#include "serverlog/request_report.h"
#include "shm/timing_table.h"

/*
 * Copy the router's rows that follow *serial, oldest first, and update it.
 * Returns their number.
 */
size_t	sources_read_router(const struct router_reader *reader, int64_t *serial,
	    struct timing_row rows[TIMING_ROWS_MAX]);
/* Convert a log record.  Returns false unless it is a complete response. */
bool	sources_convert_record(const struct request_report *record,
	    struct request_timing *timing);

#endif
