/*
 * Joins the requests that a server's port shows with those of its log, so that
 * each is reported once; see "Capture" in docs/dev/counts.md.  Does no I/O.
 * Times in ns are UNIX times, and those in ms are of CLOCK_BOOTTIME.
 */
#ifndef DROVER_CORE_SAMPLE_CAPTURE_JOIN_H
#define DROVER_CORE_SAMPLE_CAPTURE_JOIN_H

#include "capture/wire.h"
#include "core/replicas/record.h"
#include "core/sample/server_log.h"

/* A log can be read late, after several readers have come and gone. */
#define CAPTURE_PERIODS	8

/* A reader has reported every request that started and ended in this time. */
struct capture_period {
	int64_t	since_ns, through_ns;	/* 0 if unused */
};

struct joined_list {
	struct joined_request {
		struct request_report	report;
		int64_t			seen_ms;
		/* It has been reported as running, and as ended. */
		bool			was_listed, is_counted;
		bool			has_logged;	/* the log has it too */
	}	*items;
	size_t	 count, capacity;
};

/* Zero it before use. */
struct capture_join {
	/* The newest is first. */
	struct capture_period	periods[CAPTURE_PERIODS];
	bool			is_live;	/* the first one can grow */
	int64_t			since_ns;	/* its reader's start */
	int64_t			failed_ns;	/* the last captured failure */
	/* The reader's requests.  A status makes the announced ones running. */
	struct joined_list	announced, running, ended;
	/* The requests that were running when their reader ended. */
	struct joined_list	orphans;
	/* The log's requests that the reader may still report. */
	struct joined_list	logged;
};

struct capture_join_input {
	struct replica_records		*records;
	const struct backend_status	*status;
	const struct server_log		*log;
	uint64_t			 listener;	/* see sources.h */
};

/* Pass on a reader's messages.  Its first status or a loss starts a period. */
void	capture_join_add_entry(struct capture_join *join,
	    const struct capture_entry *entry);
void	capture_join_add_status(struct capture_join *join,
	    const struct capture_status *status);
/* End the period, because the reader has ended. */
void	capture_join_close(struct capture_join *join);
/* Report the requests of both sources to the records, once in each tick. */
void	capture_join_report(struct capture_join *join,
	    const struct capture_join_input *input);
/* Return the part of the newest period whose requests have been counted. */
struct capture_period capture_join_get_counted(const struct capture_join *join);
void	capture_join_free(struct capture_join *join);

#endif
