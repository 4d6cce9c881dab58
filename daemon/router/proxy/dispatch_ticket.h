/* Thread-safe wrappers for the scheduler calls on a forward's ticket. */
#ifndef DROVER_ROUTER_PROXY_DISPATCH_TICKET_H
#define DROVER_ROUTER_PROXY_DISPATCH_TICKET_H

#include <stdbool.h>
#include <stdint.h>

#include "schedule/schedule.h"

struct forward;

/*
 * Return the number of requests ahead in the queue, or -1 if unknown or not
 * queued.
 */
int64_t	dispatch_queue_position(struct forward *forward);
/* Each of these calls the ticket_*() function of the same name. */
enum ticket_state dispatch_submit(struct forward *forward);
void	dispatch_began(struct forward *forward);
/*
 * Check whether to abandon the backend, using ticket_is_lost() and
 * ticket_hangs(), and store the outcome to report.  If the response has begun,
 * only report its progress with ticket_goes_on(), and return false.
 */
bool	dispatch_is_lost(struct forward *forward, bool began,
	    enum ticket_outcome *outcome);
/* As ticket_is_stalled(). */
bool	dispatch_is_stalled(struct forward *forward);
/* As schedule_hangs(), for the backend that the request was sent to. */
bool	dispatch_hangs(struct forward *forward);
/* As ticket_progress_ms(). */
int64_t	dispatch_progress_ms(struct forward *forward);
/* As ticket_load_ms(). */
int64_t	dispatch_load_ms(struct forward *forward);
/* As ticket_hedge(). */
bool	dispatch_hedge(struct forward *first, struct forward *second);
/* As ticket_end().  Also wakes the requests that can now proceed. */
enum ticket_state dispatch_end(struct forward *forward,
	    enum ticket_outcome outcome, bool again);

/*
 * Respond to a request that was refused as TICKET_FAILING with the error that
 * the backend last returned.  This function and the next two are in
 * forward_error.c.
 */
void	dispatch_repeat_error(struct forward *forward);
/* Set ticket->load_key, if a model has recently failed to load. */
void	dispatch_prepare_key(struct forward *forward);
/*
 * Parse any error from the backend into *error, and attach it to the ticket.
 * Returns the outcome to report to the scheduler.
 */
enum ticket_outcome dispatch_attach_error(struct forward *forward,
	    enum ticket_outcome outcome, struct ticket_error *error);

#endif
