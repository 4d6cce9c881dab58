/*
 * What has happened to the replicas of one local backend.  Every source of
 * requests writes through records_report(), and nothing else joins sources; see
 * docs/dev/replicas.md.  Does no I/O.  Times in ms are those of CLOCK_BOOTTIME,
 * and 0 means never.
 */
#ifndef DROVER_CORE_REPLICAS_RECORD_H
#define DROVER_CORE_REPLICAS_RECORD_H

#include "collect/backend.h"
#include "serverlog/request_report.h"

/* Beyond this number, the record that has been idle longest is replaced. */
#define REPLICA_RECORDS_MAX	32
/* A failure that no request has repeated for this long is forgotten. */
#define RECORD_KEEP_MS		900000
/* The name of the record for the requests whose model is not known. */
#define RECORD_UNKNOWN_MODEL	""

/* The traits of sources.  A reader gets those that have all that it names. */
enum {
	OF_ANY		= 0,
	OF_CLIENTS	= 1 << 0,	/* the requests are not drover's own */
	OF_ROUTER	= 1 << 1,
	OF_DIRECT	= 1 << 2,	/* they have bypassed the router */
	OF_CANARIES	= 1 << 3,
	OF_EXPIRY	= 1 << 4,
	/* Clients cannot forge this evidence, so it may start a repair. */
	OF_TRUSTED	= 1 << 5
};

struct request_history {
	/* A request was last seen at this time, in any stage. */
	int64_t		seen_ms;
	int64_t		served_ms, failed_ms;
	/* The last response that is known not to have been cut off. */
	int64_t		completed_ms;
	/*
	 * The failures since the last success, and the time of the first.  They
	 * include unknown results.  No canary ends a client's failures, since
	 * its request is another one, and no source ends those of a more
	 * trusted one.
	 */
	unsigned int	failures;
	int64_t		failing_ms;
	/*
	 * Those of the failures for which the server has given an error.  For
	 * canaries, only the last consecutive ones count.
	 */
	unsigned int	errors;
	unsigned int	running;
	/* These describe the last failure.  The error may be NULL. */
	bool		timed_out;
	int		status;
	const struct known_error *error;
};

struct replica_record {
	char			model[MODEL_NAME_BYTES];
	/* The UNIX time at which a client last used the replica, or 0. */
	int64_t			used_ns;
	double			speed;		/* tokens per second, or 0 */
	/* The seconds that its requests have run; older ones count less. */
	double			work_s;
	/* The rest is private to this folder. */
	struct request_history	sources[REQUEST_SOURCES];
	/* What the sources showed at the last tick; see sources.c. */
	struct routed_mark {
		int64_t	last, served, failed, failures;
	}			routed;
	int64_t			expires_ns;
	int64_t			probed_ms;	/* the end of a canary */
};

/* Zero it before use. */
struct replica_records {
	struct replica_record	 list[REPLICA_RECORDS_MAX];
	size_t			 count;
	/* The direct requests that have ended in this tick, oldest first. */
	struct request_report	*ended;
	size_t			 ended_count, ended_capacity;
	/* The running direct requests that a source can tell apart. */
	struct request_report	*running;
	size_t			 running_count, running_capacity;
	/*
	 * The direct tasks that are running, and those that have ended in this
	 * tick without a known request.
	 */
	struct request_report	*tasks;
	size_t			 task_count, task_capacity;
	bool			 shows_progress;
	int64_t			 now_ms, now_ns;
	/* These belong to sources.c. */
	int64_t			 canary_ns;
	uint64_t		 listener;
	bool			 was_listed, was_warm;
};

/* Start a tick, and make the status point to the records. */
void	records_begin(struct replica_records *records,
	    struct backend_status *status, int64_t now_ms, int64_t now_ns);
void	records_report(struct replica_records *records,
	    const struct request_report *report);
/* Return the record with this name, which is created if necessary. */
struct replica_record *records_open(struct replica_records *records,
	    const char *model);
void	records_free(struct replica_records *records);

/* The readers accept a status without records, whose history is empty. */

/* Return the history of a model, including that of its aliases. */
struct request_history record_get_history(const struct backend_status *status,
	    const char *model, unsigned int traits);
/* Likewise for the whole server, whose failures end with any success. */
struct request_history record_sum_history(const struct backend_status *status,
	    unsigned int traits);
/* Return the record with this name, or NULL. */
const struct replica_record *record_find(const struct backend_status *status,
	    const char *model);
/* Return the record with this index, or NULL. */
const struct replica_record *record_at(const struct backend_status *status,
	    size_t index);
/* Likewise for the direct requests that have ended in this tick. */
const struct request_report *record_ended_at(
	    const struct backend_status *status, size_t index);
/*
 * Likewise for the running direct requests that have an ID.  Their number is a
 * lower bound; see "Running requests" in docs/dev/replicas.md.
 */
const struct request_report *record_running_at(
	    const struct backend_status *status, size_t index);
/* Likewise for the tasks. */
const struct request_report *record_task_at(
	    const struct backend_status *status, size_t index);
/* Check whether a source has shown the progress of this server's requests. */
bool	record_shows_progress(const struct backend_status *status);
/*
 * Return the busiest loaded model of the backend with the highest token rate,
 * or NULL if no model is loaded.
 */
const char *record_find_main_model(const struct backend_status *statuses,
	    size_t count);

#define RECORD_EACH(record, status)					\
	for (size_t record##_index = 0; ((record) = record_at(status,	\
	    record##_index)) != NULL; record##_index++)
#define RECORD_EACH_ENDED(report, status)				\
	for (size_t report##_index = 0; ((report) = record_ended_at(status, \
	    report##_index)) != NULL; report##_index++)
#define RECORD_EACH_RUNNING(report, status)				\
	for (size_t report##_index = 0; ((report) = record_running_at(	\
	    status, report##_index)) != NULL; report##_index++)
#define RECORD_EACH_TASK(report, status)				\
	for (size_t report##_index = 0; ((report) = record_task_at(status, \
	    report##_index)) != NULL; report##_index++)

#endif
