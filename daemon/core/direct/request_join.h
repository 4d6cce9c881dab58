/*
 * Makes one record of each direct request to a backend, from its port or its
 * log and from its task, and reports it once; see docs/dev/server-logs.md.
 * Does no I/O.  Times in ns are UNIX times, and those in ms CLOCK_BOOTTIME.
 */
#ifndef DROVER_CORE_DIRECT_REQUEST_JOIN_H
#define DROVER_CORE_DIRECT_REQUEST_JOIN_H

#include "core/direct/log_watch.h"
#include "core/direct/pairing.h"
#include "core/direct/port_requests.h"
#include "core/replicas/record.h"

#define RUNNING_ROUTED_MAX	16
/* Two sources usually date one moment at most this far apart. */
#define JOIN_SLACK_NS		(300 * NS_PER_MS)

struct join_input {
	struct replica_records		*records;
	const struct backend_status	*status;
	struct log_watch		*log;		/* may be NULL */
	struct port_requests		*port;
	bool				 is_followed;	/* the log */
	uint64_t			 listener;	/* see sources.h */
	/* A runner's last death and last exit or 0, and their models or "". */
	int64_t				 died_ns, exited_ns;
	const char			*dead_model, *exited_model;
	/* A direct client has a request open, or a plan may have one. */
	bool				 has_clients, has_plan;
	/* Some of the routed requests that are running. */
	const struct drover_request_row	*routed[RUNNING_ROUTED_MAX];
	size_t				 routed_count;
};

/* Zero it before use. */
struct request_join {
	/* The results of an update.  Marked requests are only counted. */
	struct report_list	pulls;
	unsigned int		marked, marked_errors;
	bool			wants_models;	/* poll them at once */
	struct routed_task	*routed;
	size_t			routed_count, routed_capacity;

	/* What has ended, in the order of its arrival. */
	struct pairing		ended;
	int64_t			forgotten_ns;	/* the last unpaired end */
	int64_t			late_ms;	/* the end of a wide slack */
	/* What was running at the last update; see running_join.c. */
	struct pairing		running;
};

/* Report the new and the running requests to the records, at each tick. */
void	request_join_update(struct request_join *join,
	    const struct join_input *input);
/* Return the position in the log after all that has been reported. */
const struct log_position *request_join_get_position(
	    const struct request_join *join, const struct log_watch *log);
/* Return the part of the newest period whose requests have been reported. */
struct capture_period request_join_get_counted(const struct request_join *join,
	    const struct port_requests *port);
/* Pass on the task of a routed request, whose ID may be "". */
void	request_join_add_routed(struct request_join *join, const char *id,
	    const struct request_report *task);
void	request_join_free(struct request_join *join);

/* running_join.c */

void	running_join_update(struct request_join *join,
	    const struct join_input *input);
/* Return a request from the port as it was running, or NULL. */
const struct request_report *running_join_find(const struct request_join *join,
	    int64_t id);

/* request_result.c */

/* Give a request the figures, the model and the result of its task. */
void	request_result_adopt(struct pair_item *request,
	    const struct pair_item *task);
/*
 * Judge a logged request without a partner.  "has_stalled" means that a task
 * fell silent during it.  Returns false if it only loaded or unloaded a model.
 */
bool	request_result_deduce(struct pair_item *request,
	    const struct pair_survey *survey, const struct log_watch *log,
	    bool has_stalled);

#endif
