/*
 * Turns what each source shows into reports for the records.  Call each of
 * these once in a tick, after records_begin().  Does no I/O.
 */
#ifndef DROVER_CORE_REPLICAS_SOURCES_H
#define DROVER_CORE_REPLICAS_SOURCES_H

#include "core/replicas/record.h"
#include "shm/progress_table.h"

/* An idle server is polled every 10 s, so a request can show up this late. */
#define SOURCES_LAG_MS	(BACKEND_REST_MS + 3000)

/* Report the results of a route that are new since the last tick. */
void	sources_add_routed(struct replica_records *records,
	    const struct progress_row *row);
/* Report the requests that are running on a route. */
void	sources_add_routing(struct replica_records *records, const char *model,
	    double count);
/* Report the last canary, if it is new. */
void	sources_add_canary(struct replica_records *records,
	    const struct backend_status *status);
/*
 * Report the use that the server's connections and the models' expiry times
 * show.  Call this after sources_add_canary(), because a canary also changes an
 * expiry time, and after the routed requests have been added to the status.
 */
void	sources_add_status(struct replica_records *records,
	    const struct backend_status *status);
/* Report a logged request.  "listener" changes when the server restarts. */
void	sources_add_logged(struct replica_records *records,
	    const struct backend_status *status, uint64_t listener,
	    const struct request_report *logged);
/* Report a direct task that is running, or has ended without a request. */
void	sources_add_task(struct replica_records *records,
	    const struct request_report *task);
/* List a running task in the place of its request. */
void	sources_add_logged_running(struct replica_records *records,
	    const struct request_report *task);
/* Report a request that has ended or is running on the server's port. */
void	sources_add_captured(struct replica_records *records,
	    const struct request_report *captured);
void	sources_add_captured_running(struct replica_records *records,
	    const struct request_report *captured);
/* Keep listing a request that has ended, but whose task is awaited. */
void	sources_add_captured_held(struct replica_records *records,
	    const struct request_report *captured);

#endif
