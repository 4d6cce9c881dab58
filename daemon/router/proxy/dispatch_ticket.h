/*
 * The scheduler calls for a forward's ticket, which take the dispatch mutex.
 */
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
int64_t	dispatch_ahead(struct forward *forward);
/* As ticket_ask(). */
enum ticket_state dispatch_ask(struct forward *forward);
/* As ticket_began(). */
void	dispatch_began(struct forward *forward);
/*
 * Apply ticket_is_lost() and ticket_hangs(), and store the outcome to report.
 * If began is set, call ticket_goes_on() instead and return false.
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

/* Answer a request that was refused as TICKET_FAILING with the server's own
   error.  Defined in forward_error.c, like the next two. */
void	dispatch_repeat_error(struct forward *forward);
/* Set the ticket's load key, if any route may be backing off. */
void	dispatch_prepare_key(struct forward *forward);
/*
 * Attach the backend's error, if any, to the ticket, using the given storage.
 * Returns the outcome to report to the scheduler.
 */
enum ticket_outcome dispatch_attach_error(struct forward *forward,
	    enum ticket_outcome outcome, struct ticket_error *error);

#endif
