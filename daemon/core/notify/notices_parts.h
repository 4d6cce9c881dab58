/*
 * Declarations shared by notices.c, which handles single faults, and the files
 * that handle texts, groups, incidents, boots, rollouts and removed faults.
 */
#ifndef DROVER_CORE_NOTICES_PARTS_H
#define DROVER_CORE_NOTICES_PARTS_H

#include "core/notify/notice.h"
#include "detect/fault.h"

/*
 * Time allowed for a fault to get a plan or be escalated, so that the first
 * notification can include the outcome.
 */
#define NOTICES_DECIDED_MS	policy_time(10000)
/* The alert for an event, which has no end, stays open for this long. */
#define NOTICES_ALERT_MS	policy_time(300000)

/* A notification that is due.  Its texts are filled in once it is chosen. */
struct notices_due {
	struct fault_notice		 notice;
	const struct row_fault		*fault;
	const struct fault_group	*group;	/* NULL for a single fault */
	/* The class of the member that represents the group's last delivery. */
	int64_t				 reported_class;
};

/* Return the record of a fault, or NULL if there is none. */
struct notices_told *notices_find(struct notices *notices, int64_t fault);
/* Likewise, but load it from the audit log.  Returns NULL if out of memory. */
struct notices_told *notices_get(struct notices *notices,
	    const struct notices_now *now, int64_t fault);
/* Return the severity that is compared with a receiver's threshold. */
int64_t	notices_get_urgency(const struct notices_now *now,
	    const struct row_fault *fault);
/* Return true if the receiver's "class" and "node" select the fault. */
bool	notices_match(const struct config_notify_entry *entry,
	    const struct row_fault *fault);
/* Return true if the fault is silenced, or a hold is about to silence it. */
bool	notices_is_silenced(const struct notices_now *now,
	    const struct row_fault *fault);
/* Return true if the receiver omits the fault, even if it is no symptom. */
bool	notices_is_filtered(const struct notices_now *now,
	    const struct row_fault *fault);
/* Return true if the receiver does not want to hear of the fault at present. */
bool	notices_is_suppressed(const struct notices_now *now,
	    const struct row_fault *fault);
/* Return true while the fault still awaits its diagnosis or its first plan. */
bool	notices_is_undecided(const struct notices_now *now,
	    const struct row_fault *fault);
/* Check for a quarantine after that time, which no operator has approved. */
bool	notices_have_new_quarantine(const struct cluster_state *state,
	    const struct row_fault *fault, int64_t reported_ms);
/* Return true if the fault's finding has gone. */
bool	notices_is_cleared(const struct notices_now *now,
	    const struct row_fault *fault);
/*
 * Return true if the fault is about to end, so that a notification would be
 * outdated when it is read.
 */
bool	notices_is_ending(const struct notices_now *now,
	    const struct row_fault *fault);
/* Note that a first notification is due, so that the end is reported anyway. */
void	notices_set_pending(const struct notices_now *now,
	    struct notices_told *told);
/* Return the plan that treats or covers the fault, if it needs approval. */
const struct row_plan *notices_waiting_plan(const struct cluster_state *state,
	    const struct row_fault *fault);
/* Return the plan that is acting on the fault or being verified, or NULL. */
const struct row_plan *notices_running_repair(const struct cluster_state *state,
	    const struct row_fault *fault);
/*
 * Return the last plan for this occurrence of the fault that has failed, or was
 * withdrawn although an operator had approved it.  Returns NULL if none has.
 */
const struct row_plan *notices_failed_repair(const struct cluster_state *state,
	    const struct row_fault *fault);

/* Describe the fault in a notification, which then points into the buffer. */
void	notices_fill(const struct notices_now *now,
	    const struct row_fault *fault, struct fault_notice *notice,
	    char text[FAULT_TEXT_BYTES]);
/* After notices_fill(), put the cause first in the text, if one is known. */
void	notices_add_diagnosis(const struct notices_now *now,
	    const struct row_fault *fault, struct fault_notice *notice,
	    char summary[FAULT_SUMMARY_BYTES]);

/* Return the notification that is due for a boot, or NOTICE_KINDS. */
enum notice_kind notices_boot_find_due(const struct notices_now *now,
	    const struct row_fault *fault, const struct notices_told *told);
/* Set told->over if a boot is silenced, or its outage has been reported. */
void	notices_boot_dismiss(struct notices *notices,
	    const struct notices_now *now, const struct row_fault *fault,
	    struct notices_told *told);
/* Set the times of the outage, and append the other nodes to the text. */
void	notices_boot_describe(const struct notices_now *now,
	    const struct row_fault *fault, struct fault_notice *notice,
	    char text[FAULT_TEXT_BYTES]);

/*
 * If the receiver gets the group as a whole, mark the records of its members as
 * covered.  Returns true if a notification is due, and stores it in *due.
 */
bool	notices_group_check(struct notices *notices,
	    const struct notices_now *now, const struct fault_group *group,
	    struct notices_due *due);
/* Add the description of the group to a notification that was chosen. */
void	notices_group_describe(struct notices *notices,
	    const struct notices_now *now, struct notices_due *due);

/* Return true if the fault is left to the report of its cause. */
bool	notices_defers_to_cause(const struct notices_now *now,
	    const struct row_fault *fault);
/* Record such a cause in "told", for notices_incident_covers(). */
void	notices_remember_cause(const struct notices_now *now,
	    const struct row_fault *fault, struct notices_told *told);
/*
 * Return true if the first notification of a fault is left to another fault of
 * its incident.  That is never so if it is worse or needs another approval.
 */
bool	notices_incident_covers(struct notices *notices,
	    const struct notices_now *now, const struct row_fault *fault,
	    struct notices_told *told);
/*
 * Return a hash of the server, device, cause and severity of a fault that is
 * known to be a refusal or a timeout, or 0 for any other fault.
 */
uint64_t notices_hash_refusal(const struct notices_now *now,
	    const struct row_fault *fault);
/* Return true if the receiver was told of that refusal within the last day. */
bool	notices_is_repeated(const struct notices *notices,
	    const struct notices_now *now, const struct row_fault *fault);
/* Name the other active faults of a fault's incident.  Returns the buffer. */
const char *notices_incident_list(const struct notices_now *now, int64_t fault,
	    char text[FAULT_TEXT_BYTES]);

/* Like notices_next(), for the rollouts that have stopped. */
bool	notices_rollout_next(struct notices *notices,
	    const struct notices_now *now, struct fault_notice *notice);

/* Drop the records of removed faults, unless their end is still due. */
void	notices_prune(struct notices *notices, const struct notices_now *now);
/* After notices_prune(), return a copy of such a fault, or NULL. */
const struct row_fault *notices_find_removed(const struct notices *notices,
	    const struct notices_now *now);

static inline bool
notices_is_firing(const struct notices_told *told)
{
	return told->reported_ms != 0 && !told->over;
}

/* Return true if a model.offgpu fault has become major since its report. */
static inline bool
notices_gpu_has_failed(const struct row_fault *fault,
    const struct notices_told *told)
{
	return fault->class == FAULT_MODEL_OFFGPU && fault->end_ms == 0 &&
	    fault->severity >= DROVER_SEVERITY_MAJOR &&
	    told->severity < DROVER_SEVERITY_MAJOR;
}

/* Return the time for which the fault has been open. */
static inline int64_t
notices_get_age_ms(const struct notices_now *now, const struct row_fault *fault)
{
	return now->now_ms - (fault->since_ms > fault->open_ms ?
	    fault->since_ms : fault->open_ms);
}

#endif
