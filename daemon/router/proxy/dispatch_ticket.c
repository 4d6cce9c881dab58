/* Thread-safe wrappers for the scheduler calls on a forward's ticket. */

#include <string.h>

#include "process/log.h"
#include "router/engine/request.h"
#include "router/engine/worker.h"
#include "router/proxy/forward.h"
#include "schedule/name.h"

int64_t
dispatch_queue_position(struct forward *forward)
{
	struct dispatch *dispatch = &forward->worker->router->dispatch;
	const struct ticket *ticket = forward->ticket;
	int64_t ahead;

	uv_mutex_lock(&dispatch->mutex);
	ahead = ticket->state == TICKET_WAITS ? ticket->ahead : -1;
	uv_mutex_unlock(&dispatch->mutex);
	return ahead;
}

enum ticket_state
dispatch_submit(struct forward *forward)
{
	struct dispatch *dispatch = &forward->worker->router->dispatch;
	const char *caller = forward->request->caller.name;
	enum ticket_state state;
	int64_t now_ms;

	forward->ticket->caller = name_hash(caller, strlen(caller));
	dispatch_prepare_key(forward);
	uv_mutex_lock(&dispatch->mutex);
	now_ms = dispatch_now_ms();
	state = ticket_ask(dispatch->schedule, forward->ticket, now_ms);
	dispatch_unlock(dispatch, forward->worker, now_ms);
	return state;
}

/*
 * Copy the response's progress to the ticket.  This is not done for every
 * token.
 */
static void
update_ticket(struct forward *forward)
{
	forward->ticket->held = forward->held;
	forward->ticket->made = forward->activity.events;
	if (forward->streams)
		forward->ticket->alike = forward->repeats.count;
}

void
dispatch_began(struct forward *forward)
{
	struct dispatch *dispatch = &forward->worker->router->dispatch;

	uv_mutex_lock(&dispatch->mutex);
	forward->ticket->made = forward->activity.events;
	ticket_began(dispatch->schedule, forward->ticket, dispatch_now_ms());
	uv_mutex_unlock(&dispatch->mutex);
}

bool
dispatch_is_lost(struct forward *forward, bool began,
    enum ticket_outcome *outcome)
{
	struct dispatch *dispatch = &forward->worker->router->dispatch;
	int64_t now_ms = dispatch_now_ms();
	bool lost = false;

	uv_mutex_lock(&dispatch->mutex);
	if (began) {
		update_ticket(forward);
		forward->held = forward->paused;
		ticket_goes_on(dispatch->schedule, forward->ticket, now_ms);
	} else if (ticket_is_lost(dispatch->schedule, forward->ticket,
	    now_ms)) {
		*outcome = TICKET_MOVED;
		lost = true;
	} else {
		*outcome = TICKET_HUNG;
		lost = ticket_hangs(dispatch->schedule, forward->ticket,
		    now_ms);
	}
	uv_mutex_unlock(&dispatch->mutex);
	return lost;
}

bool
dispatch_is_stalled(struct forward *forward)
{
	struct dispatch *dispatch = &forward->worker->router->dispatch;
	bool stalled;

	uv_mutex_lock(&dispatch->mutex);
	stalled = ticket_is_stalled(dispatch->schedule, forward->ticket,
	    dispatch_now_ms());
	uv_mutex_unlock(&dispatch->mutex);
	return stalled;
}

bool
dispatch_hangs(struct forward *forward)
{
	struct dispatch *dispatch = &forward->worker->router->dispatch;
	const struct ticket *ticket = forward->ticket;
	bool hangs;

	uv_mutex_lock(&dispatch->mutex);
	hangs = schedule_hangs(dispatch->schedule, ticket->node,
	    ticket->backend, dispatch_now_ms());
	uv_mutex_unlock(&dispatch->mutex);
	return hangs;
}

int64_t
dispatch_progress_ms(struct forward *forward)
{
	struct dispatch *dispatch = &forward->worker->router->dispatch;
	int64_t progress_ms;

	uv_mutex_lock(&dispatch->mutex);
	progress_ms = ticket_progress_ms(forward->ticket);
	uv_mutex_unlock(&dispatch->mutex);
	return progress_ms;
}

int64_t
dispatch_load_ms(struct forward *forward)
{
	struct dispatch *dispatch = &forward->worker->router->dispatch;
	int64_t load_ms;

	uv_mutex_lock(&dispatch->mutex);
	load_ms = ticket_load_ms(forward->ticket);
	uv_mutex_unlock(&dispatch->mutex);
	return load_ms;
}

bool
dispatch_hedge(struct forward *first, struct forward *second)
{
	struct dispatch *dispatch = &first->worker->router->dispatch;
	bool runs;

	uv_mutex_lock(&dispatch->mutex);
	runs = ticket_hedge(dispatch->schedule, first->ticket,
	    second->ticket, dispatch_now_ms());
	uv_mutex_unlock(&dispatch->mutex);
	return runs;
}

/* Log why a backend was abandoned, which the client does not see. */
static void
log_outcome(const struct forward *forward, enum ticket_outcome outcome)
{
	static const char *const words[] = {
		[TICKET_ERROR] = "returned an error",
		[TICKET_UNABLE] = "cannot serve this request",
		[TICKET_BUSY] = "is busy",
		[TICKET_UNREACHED] = "is unreachable",
		[TICKET_MOVED] = "has sent nothing yet",
		[TICKET_HUNG] = "is hung",
		[TICKET_FAILED] = "failed",
	};
	const struct ticket *ticket = forward->ticket;

	if (words[outcome] != NULL)
		log_debug("%s: %s on %s %s", forward->request->id,
		    ticket->backend, ticket->node, words[outcome]);
}

enum ticket_state
dispatch_end(struct forward *forward, enum ticket_outcome outcome, bool again)
{
	struct dispatch *dispatch = &forward->worker->router->dispatch;
	unsigned int tokens = forward_token_count(forward);
	struct ticket_error error;
	enum ticket_state state;
	int64_t now_ms;

	log_outcome(forward, outcome);
	outcome = dispatch_attach_error(forward, outcome, &error);
	uv_mutex_lock(&dispatch->mutex);
	now_ms = dispatch_now_ms();
	update_ticket(forward);
	forward->held = false;
	dispatch_cancel_wakeup(&forward->request->waiter);
	state = ticket_end(dispatch->schedule, forward->ticket, outcome,
	    again, tokens, now_ms);
	forward->ticket->error = NULL;
	dispatch_wake_waiters(dispatch, now_ms);
	dispatch_unlock(dispatch, forward->worker, now_ms);
	forward->ended = !again;
	return state;
}
