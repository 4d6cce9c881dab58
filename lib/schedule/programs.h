/*
 * The order among the queued requests of one caller.
 *
 * The queue decides when a caller has its turn, and this file decides which of
 * the caller's requests gets that turn, so nothing here changes a caller's
 * share.  The caller's client programs, known by their User-Agent, are served
 * in rotation.  Within a program, a much smaller request goes first.
 *
 * A request that has passed older ones is charged for the time that it took,
 * and requests that run in order of arrival repay that debt.  No request passes
 * while the debt is too high, which bounds the delay of the others.
 *
 * The state exists only while the caller has queued requests.
 */
#ifndef DROVER_SCHEDULE_PROGRAMS_H
#define DROVER_SCHEDULE_PROGRAMS_H

#include "schedule/routes.h"

/* Further programs of a caller share the turns of these. */
#define PROGRAMS_MAX	16

/*
 * Add a ticket that is about to be queued.  by_caller is the list of its class.
 * Returns the ticket's group in that list, which is the same for all requests
 * of a program.  If memory is short, the caller counts as one program.
 */
uint64_t programs_join(const struct ordering *by_caller, struct ticket *ticket);
/* Remove a ticket that leaves the queue. */
void	programs_leave(struct ticket *ticket);
/*
 * Store the groups of the programs of the ticket's caller in service order, and
 * return their number.  Unless may_pass is set, that is the order of arrival.
 */
size_t	programs_order(const struct ordering *by_caller,
	    const struct ticket *ticket, bool may_pass,
	    uint64_t groups[PROGRAMS_MAX]);
/*
 * Return a request of the same program that is much smaller than this one and
 * may pass it, or NULL.
 */
struct ticket *programs_find_small(const struct ticket *ticket);
/* Record whether a ticket that is next in turn passes older ones. */
void	programs_note_pick(const struct ordering *by_caller,
	    struct ticket *ticket, bool is_small);
/* Record that an attempt has ended, after it occupied its server for "ms". */
void	programs_charge(const struct ordering *by_caller, struct ticket *ticket,
	    int64_t ms);
/* Refine why a queued ticket has waited, if it passed others or was passed. */
enum hold programs_explain(const struct ticket *ticket, enum hold hold);

#endif
