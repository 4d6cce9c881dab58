/*
 * Joins the lines of a log into one record for each request, in constant
 * memory.  docs/dev/server-logs.md has the rules and the evidence for them.
 */
#ifndef DROVER_SERVERLOG_LOG_TRACKER_H
#define DROVER_SERVERLOG_LOG_TRACKER_H

#include "serverlog/log_tasks.h"
#include "serverlog/log_wire.h"

#define LOG_PENDING_MAX		256
#define LOG_TRUNCATIONS_MAX	16

/* A request of Ollama, whose runner may still log something about it. */
struct log_pending {
	struct log_entry	entry;
	struct log_moment	end;
	struct log_moment	loaded;		/* the end of its own load */
	int64_t			start_ms;	/* the earliest possible */
	/* The previous request that ran has ended this long after the start. */
	double			overlap_ms;
	bool			has_task, has_failed_task, has_invalid_call;
	/* Its task, which has this number, has logged no end. */
	bool			is_cut;
	int64_t			task_id;
};

/* Zero it, and set the first group of members. */
struct log_tracker {
	bool			 is_ollama;
	/* A line may have been written this long before its time. */
	int64_t			 slack_ms;
	/* This receives the unmarked requests and pulls, in order. */
	void			(*emit)(void *context,
				    const struct log_entry *entry);
	void			*context;

	/*
	 * The caller may reset the counts in the status.  Its position precedes
	 * every pending request.
	 */
	struct log_status	 status;
	struct log_position	 position;	/* of the latest line */
	struct log_moment	 now, previous_end;
	/* The running tasks may have changed.  The caller may reset this. */
	bool			 has_task_news;
	struct {
		struct log_moment	start, end;
		uint32_t		blob, name;
		double			ms;	/* 0 once it is charged */
	}			 load;
	uint32_t		 only_blob;	/* of the only runner, or 0 */
	int64_t			 loading_ms;
	/* The end of the latest request that may have used a runner. */
	int64_t			 used_ms;
	/* The times of the latest such lines, or 0. */
	int64_t			 error_ms, crash_ms, dead_ms, cancel_ms;
	int64_t			 pull_error_ms, invalid_call_ms;
	int64_t			 launched_ms;	/* a runner */
	int64_t			 earlier_launch_ms;
	int64_t			 answered_ms;	/* any request */
	unsigned int		 cancellations;
	const struct known_error *error;
	enum pull_error		 pull_error;
	/* The bytes that were compared with the catalogue in this second. */
	size_t			 matched_bytes;
	double			 embedded_tokens;
	struct log_truncation {
		struct log_moment	at;
		double			sent, kept;
	}			 truncations[LOG_TRUNCATIONS_MAX];
	size_t			 truncation_count, first, pending_count;
	struct log_tasks	 tasks;
	struct log_pending	 pending[LOG_PENDING_MAX];	/* a ring */
};

void	log_tracker_add(struct log_tracker *tracker, const char *line,
	    const struct log_position *position);
/* Note that the log has no further line up to a UNIX time, or INT64_MAX. */
void	log_tracker_advance(struct log_tracker *tracker, int64_t now_ms);
/* Describe the running tasks, oldest first.  Returns their number. */
size_t	log_tracker_list_running(const struct log_tracker *tracker,
	    struct log_entry entries[LOG_RUNNING_MAX]);

#endif
