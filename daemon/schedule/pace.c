/*
 * Keep a stream in the queue while its backend is busy with earlier prompts.
 * It would wait just as long inside the server, but in the queue, a shorter
 * prompt can pass it and another backend can take it.
 *
 * That would slow down a server that processes prompts in parallel.  A route is
 * therefore paced only for a number of requests after it has shown that one
 * prompt delays the next.  The first overlap after that repeats the test.
 */
#include "schedule/internal.h"

/* A prompt is sent this early, so that the server never has to wait for it. */
#define LEAD_MS		100
#define PACED_REQUESTS	64
/* A first token counts as delayed after this multiple of the normal time. */
#define DELAYED		1.5f
#define WEIGHT		0.2f	/* of the newest sample */

bool
pace_holds(const struct ticket *ticket, struct route_search *search,
    int64_t now_ms)
{
	const struct sched_route *route = search->route;
	/* A request must not time out while a slot is free. */
	int64_t until_ms = MIN(route->prompts.end_ms - LEAD_MS,
	    (ticket->wait.queued_ms + ticket->wait.due_ms) / 2);

	/* A non-streaming response does not show when its prompt is done. */
	if (route->pace.requests_left == 0 || until_ms <= now_ms ||
	    ticket->non_streaming || route->silence.whole > 0 ||
	    ticket_is_pinned(ticket) ||
	    route->model->rule->policy != SCHEDULE_AUTO)
		return false;
	search->later_ms = MIN(until_ms, search->later_ms);
	return true;
}

void
pace_given(struct ticket *ticket, int64_t now_ms)
{
	struct sched_route *route = ticket->route;

	ticket->attempt.overlaps = route->prompts.end_ms - LEAD_MS > now_ms;
	if (route->pace.requests_left > 0)
		route->pace.requests_left--;
}

void
pace_began(const struct ticket *ticket, int64_t now_ms)
{
	struct sched_route *route = ticket->route;
	float ms = (float)(now_ms - ticket->attempt.given_ms);

	if (ticket->attempt.cold || route->replica.cloud || route->abroad)
		return;
	if (!ticket->attempt.overlaps)
		route->pace.first_ms += (route->pace.first_ms == 0 ? 1 :
		    WEIGHT) * (ms - route->pace.first_ms);
	else if (route->pace.first_ms > 0 &&
	    ms > DELAYED * route->pace.first_ms)
		route->pace.requests_left = PACED_REQUESTS;
}
