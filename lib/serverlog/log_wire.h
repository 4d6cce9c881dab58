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
/* Ollama sets a model's expiry at most this long after it logs a request. */
#define LOG_EXPIRY_MS		50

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

/* A record without its model, and the facts from which the core names that. */
struct log_entry {
	struct request_report	record;
	struct log_position	position;
	uint32_t		blob;		/* see model_blob_id(), or 0 */
	/* With a blob, log_event_hash_name() of its runner's model, or 0. */
	uint32_t		name;
	/*
	 * The request ended at most this long before its line's time.  It is 0
	 * if another request, even an uncounted one, can have ended then too.
	 */
	unsigned int		window_ms;
	int64_t			loading_ms;	/* when a load was last seen */
	/*
	 * The entry is a task that is running, or that the server's end has cut
	 * off.  Its request has no line, so it may be a marked one.
	 */
	bool			is_running, is_cut_off;
	/*
	 * The result is unknown because the task has logged no end, and no
	 * runner has started since.  The request has failed if its runner died.
	 */
	bool			awaits_exit;
	bool			has_run;	/* on a loaded model */
	bool			has_tasks;	/* the server logs them */
	bool			is_marked;	/* see log_path.h */
};

/* The counts are those since the previous status. */
struct log_status {
	struct log_position	position;
	int64_t			source;		/* identifies the log */
	/* Lines that show that the log records requests. */
	unsigned int		understood;
	/* Marked requests are only counted. */
	unsigned int		marked, marked_errors;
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
