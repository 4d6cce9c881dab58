/*
 * The part of the tracker that decides which of a runner's tasks belongs to a
 * request of Ollama.  Neither line names the other.
 */
#ifndef DROVER_SERVERLOG_LOG_CLAIM_H
#define DROVER_SERVERLOG_LOG_CLAIM_H

#include "serverlog/log_tracker.h"

/* A container engine can swap lines of the two outputs that are this close. */
#define SWAP_MS		300
/* Ollama needs less than this for a request without a prompt. */
#define EMPTY_MS	500

static inline struct log_pending *
get_pending(struct log_tracker *tracker, size_t i)
{
	return &tracker->pending[(tracker->first + i) % LOG_PENDING_MAX];
}

/* Return the result that a status implies without further evidence. */
enum report_outcome log_claim_classify(int status);
/*
 * Check whether a request has the status that Ollama also logs for a client
 * that leaves before the response starts.
 */
bool	log_claim_may_be_cancelled(const struct request_report *record);
/* Check whether a task that began before a request's end can be its task. */
bool	log_claim_ran_during(const struct log_task *task,
	    const struct log_pending *request);
/* Check whether a task is the first one of the runner that was loaded last. */
bool	log_claim_is_of_load(const struct log_tracker *tracker,
	    const struct log_task *task);
/* Look for a request's task when its line is read, and before it is emitted. */
void	log_claim_first(struct log_tracker *tracker,
	    struct log_pending *request);
void	log_claim_last(struct log_tracker *tracker,
	    struct log_pending *request);
/* Look for the request of a task that has just ended. */
void	log_claim_offer_task(struct log_tracker *tracker,
	    struct log_task *task);
/* Likewise for a task that is cancelled, which may never have been launched. */
void	log_claim_note_cancel(struct log_tracker *tracker, int64_t id);

#endif
