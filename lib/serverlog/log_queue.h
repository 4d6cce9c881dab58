/*
 * The part of the tracker that ends tasks, and holds each entry back until no
 * later line or poll can change it.
 */
#ifndef DROVER_SERVERLOG_LOG_QUEUE_H
#define DROVER_SERVERLOG_LOG_QUEUE_H

#include "serverlog/log_tracker.h"

/* A container engine can swap lines of the two outputs that are this close. */
#define SWAP_MS		300
/* The line of a request follows those that explain it within this time. */
#define HOLD_MS		2000
/* A runner logs the cancellation of an invalid call within this time. */
#define CALL_MS		1000

static inline struct log_pending *
get_pending(struct log_tracker *tracker, size_t i)
{
	return &tracker->pending[(tracker->first + i) % LOG_PENDING_MAX];
}

static inline bool
is_loading(const struct log_tracker *tracker)
{
	return tracker->load.start.line != 0 && tracker->load.end.line == 0;
}

/* Append an entry at the latest line. */
struct log_pending *log_queue_add(struct log_tracker *tracker);
/* Give an entry the runner that was loaded last, if that is the only one. */
void	log_queue_name_only(const struct log_tracker *tracker,
	    struct log_entry *entry);
/* Mark an entry if it has ended with the latest invalid tool call. */
void	log_queue_suspect(struct log_tracker *tracker,
	    struct log_pending *pending);
/* Return an unclaimed truncation to that size, or to any for NaN, or NULL. */
const struct log_truncation *log_queue_claim_cut(struct log_tracker *tracker,
	    int64_t since_ms, uint64_t line, double kept);
/* These end a task, and append its entry. */
void	log_queue_end_task(struct log_tracker *tracker, struct log_task *task);
void	log_queue_fail_task(struct log_tracker *tracker, struct log_task *task,
	    const struct known_error *error);
/* Note which tasks have lost their runner or their last lines. */
void	log_queue_find_orphans(struct log_tracker *tracker, int64_t now_ms);
/* End the running tasks, because the server has started again. */
void	log_queue_cut_off(struct log_tracker *tracker);

#endif
