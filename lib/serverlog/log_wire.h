/*
 * The reports that the follower of a log sends to the core, each as a line of
 * JSON.  A log may have subverted the follower, so every member is validated.
 */
#ifndef DROVER_SERVERLOG_LOG_WIRE_H
#define DROVER_SERVERLOG_LOG_WIRE_H

#include <jansson.h>

#include "serverlog/log_crash.h"
#include "serverlog/request_report.h"

/* A task's ID modulo this is the number that its runner has given it. */
#define LOG_TASK_NUMBERS	65536

#define LOG_REPORT_BYTES	4096
/* The follower reports its status at least this often. */
#define LOG_STATUS_MS		10000
/* Before each status, it reports up to this many running tasks. */
#define LOG_RUNNING_MAX		16
/* A line is assumed to get its time at most this long after its event. */
#define LOG_LATE_MS		2000

/* The end of a line, from which another follower can continue. */
struct log_position {
	int64_t	ns;		/* UNIX time */
	int64_t	inode, offset;	/* 0 unless the log is a file */
	/* For an output that goes to a second file, or to the journal. */
	int64_t	second_inode, second_offset, journal_ns;
	/*
	 * journald gives one time to all the lines that it reads at once.  This
	 * is the line's number among those, or 0 for the last one.
	 */
	int64_t	number;
};

/*
 * A request, task or pull without its model, and the facts from which the core
 * names that.  The request of an ended task has ended between the task's
 * advanced_ns and ended_ns.  A request's wait_ms is an upper bound.
 */
struct log_entry {
	struct request_report	record;
	struct log_position	position;
	uint32_t		blob;		/* see model_blob_id(), or 0 */
	/* log_event_hash_name() of its runner's model, or 0. */
	uint32_t		name;
	int64_t			loading_ms;	/* when a load was last seen */
	/* The task is running, or the server's end has cut it off. */
	bool			is_running, is_cut_off;
	bool			is_judged;	/* by a warning about a call */
	bool			has_run;	/* on a loaded model */
	bool			has_tasks;	/* the server logs them */
	bool			is_marked;	/* see log_path.h */
};

/* The count is that since the previous status. */
struct log_status {
	struct log_position	position;
	int64_t			source;		/* identifies the log */
	/* Lines that show that the log records requests. */
	unsigned int		understood;
	/*
	 * All that has ended by this time has been reported.  Unless something
	 * is held back, that time advances until the next status.
	 */
	int64_t			through_ms;
	bool			is_holding;
	/* The latest start of a runner, and its model while that loads. */
	int64_t			launched_ms;
	uint32_t		loading_blob, loading_name;
	bool			has_tokens, has_progress;
	bool			has_skipped;	/* lines were lost */
	struct log_crash	crash;
};

/* Return a record of which nothing is known. */
struct request_report log_wire_empty_record(void);

/* These return new objects. */
json_t	*log_wire_pack_position(const struct log_position *position);
json_t	*log_wire_pack_entry(const struct log_entry *entry);
json_t	*log_wire_pack_status(const struct log_status *status);

/* These return false if the value, which may be NULL, is something else. */
bool	log_wire_read_position(struct log_position *position,
	    const json_t *object);
bool	log_wire_read_entry(struct log_entry *entry,
	    const json_t *object);
bool	log_wire_read_status(struct log_status *status, const json_t *object);

#endif
