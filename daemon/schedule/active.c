/*
 * Keep the active conversations of a backend within its prompt cache.
 *
 * If they exceed the cache, each turn evicts the conversation that comes next,
 * and all prompts are processed again.  A route with active_tokens therefore
 * makes further conversations wait, as ThunderAgent does (arXiv 2602.13692).
 * A router cannot see that a conversation has ended, so its weight decays
 * between turns.
 */
#include <math.h>

#include "schedule/internal.h"

#define PAUSE_MS	4000.0f	/* time constant of that decay */
/* A conversation that has paused for this long must be admitted again. */
#define INACTIVE_MS	30000
/* Active conversations grow, and are paused at this multiple of the limit. */
#define GROWTH		1.2f
/* After this wait, a conversation starts anyway, and pauses others. */
#define WAIT_MAX_MS	60000
#define CHECK_MS	100
#define WEIGHT		0.05f	/* of the newest sample */
/* The cache overflows if this share of the turns miss it. */
#define MISSED_SHARE	0.5f
#define REPORT_MS	3600000	/* how long an overflow is reported */

static float
decayed(float tokens, int64_t since_ms, int64_t now_ms)
{
	return tokens * expf((float)(since_ms - now_ms) / PAUSE_MS);
}

static void
add_paused(struct route_active *active, float tokens, int64_t now_ms)
{
	active->paused = fmaxf(0,
	    decayed(active->paused, active->paused_ms, now_ms) + tokens);
	active->paused_ms = now_ms;
}

/* Return whether the route served the previous turn of the request's chat. */
static bool
continues_on(const struct chat *chat, const struct ticket *ticket,
    const struct sched_route *route)
{
	return chat->chat == ticket->chat && chat->route == route->id &&
	    chat->runs == 0 && ticket->continues_chat;
}

/* The server's tokens per estimated token; see struct ticket. */
static float
token_scale(const struct sched_model *model)
{
	return model->token_scale > 0 ? model->token_scale : 1;
}

bool
active_holds(const struct schedule *schedule, const struct ticket *ticket,
    const struct sched_route *route, int64_t now_ms, int64_t *later_ms)
{
	const struct route_active *active = &route->active;
	const struct chat *chat = SCHEDULE_CHAT(schedule, ticket);
	float limit = (float)route->model->rule->active_tokens, tokens;
	int64_t allowed_ms = ticket->wait.expires_ms - ticket->wait.queued_ms;

	if (limit == 0 || ticket->chat == 0 || route->in_flight == 0 ||
	    ticket->class == SCHEDULE_URGENT || now_ms >=
	    ticket->wait.queued_ms + MIN(allowed_ms / 2, WAIT_MAX_MS))
		return false;
	tokens = (float)(active->running + ticket->prompt_tokens) +
	    decayed(active->paused, active->paused_ms, now_ms);
	if (continues_on(chat, ticket, route) &&
	    now_ms - chat->ended_ms < INACTIVE_MS) {
		tokens -= decayed((float)chat->tokens, chat->ended_ms, now_ms);
		limit *= GROWTH;
	}
	if (tokens * token_scale(route->model) <= limit)
		return false;
	*later_ms = MIN(now_ms + CHECK_MS, *later_ms);
	return true;
}

void
active_begin(struct schedule *schedule, struct ticket *ticket,
    struct sched_route *route, int64_t now_ms)
{
	struct route_active *active = &route->active;
	struct chat *chat = SCHEDULE_CHAT(schedule, ticket);

	ticket->attempt.distance = 0;
	active->sent += ticket->prompt_tokens;
	if (ticket->chat == 0)
		return;
	active->running += ticket->prompt_tokens;
	if (!continues_on(chat, ticket, route))
		return;
	ticket->attempt.distance = active->sent - chat->sent;
	if (route->model->rule->active_tokens > 0)
		add_paused(active,
		    -decayed((float)chat->tokens, chat->ended_ms, now_ms),
		    now_ms);
}

/*
 * A cache that has lost a prompt holds fewer tokens than were sent since.  Some
 * servers always report no cached tokens, so count only after the first hit.
 */
static void
learn_overflow(struct route_active *active, const struct ticket *ticket,
    int64_t now_ms)
{
	float distance = (float)ticket->attempt.distance;
	float repeated = ticket->result.repeated *
	    (float)ticket->report.prompt_counted;
	bool missed = (float)ticket->report.prompt_cached < repeated / 2;

	active->has_hit |= !missed && repeated > 0;
	/* Without other traffic, a miss means that the chat was edited. */
	if (!active->has_hit || repeated == 0 ||
	    ticket->attempt.distance < 2 * (uint64_t)ticket->prompt_tokens)
		return;
	active->missed += WEIGHT * ((float)missed - active->missed);
	if (missed)
		active->distance += (active->distance == 0 ? 1 : WEIGHT) *
		    (distance - active->distance);
	if (active->missed > MISSED_SHARE)
		active->overflow_ms = now_ms;
}

void
active_end(struct schedule *schedule, const struct ticket *ticket,
    enum ticket_outcome outcome, int64_t now_ms)
{
	struct sched_route *route = ticket->route;
	struct sched_model *model = route->model;
	struct chat *chat = SCHEDULE_CHAT(schedule, ticket);
	float scale = (float)ticket->report.prompt_counted /
	    (float)MAX(1, ticket->prompt_tokens);

	if (ticket->chat == 0)
		return;
	route->active.running -= ticket->prompt_tokens;
	if (chat->chat == ticket->chat)
		chat->ended_ms = now_ms;
	if (model->rule->active_tokens > 0)
		add_paused(&route->active, (float)ticket->prompt_tokens,
		    now_ms);
	if (outcome != TICKET_DONE || scale == 0)
		return;
	/* Some servers leave cached tokens out of their count. */
	if (!ticket->continues_chat)
		model->token_scale += (model->token_scale == 0 ? 1 : WEIGHT) *
		    (scale - model->token_scale);
	learn_overflow(&route->active, ticket, now_ms);
}

double
active_cache_tokens(const struct sched_route *route, int64_t now_ms)
{
	const struct route_active *active = &route->active;

	if (active->overflow_ms == 0 ||
	    now_ms - active->overflow_ms > REPORT_MS)
		return NAN;
	return round((double)(active->distance * token_scale(route->model)));
}
