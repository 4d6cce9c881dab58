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
/* A turn misses if this share of its prompt is processed again. */
#define MISSED_SHARE	0.5f
/* The cache overflows if that is so for this share of the tokens. */
#define OVERFLOW_SHARE	0.7f
/* A miss shows in the time only if it costs this much. */
#define TIMED_MS	300
#define TIMED_MAX	1.5f	/* of one timed sample */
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
	/*
	 * The distance is unknown if another router scheduled the previous
	 * turn, or if the route has been removed and added since.
	 */
	if (chat->sent != 0 && chat->sent <= active->sent)
		ticket->attempt.distance = active->sent - chat->sent;
	if (route->model->rule->active_tokens > 0)
		add_paused(active,
		    -decayed((float)chat->tokens, chat->ended_ms, now_ms),
		    now_ms);
}

/* Record the share of a turn's repeated prompt that was processed again. */
static void
record_miss(struct route_active *active, const struct ticket *ticket,
    float missed, int64_t now_ms)
{
	float distance = (float)ticket->attempt.distance;

	/* Without other traffic, a miss means that the chat was edited. */
	if (ticket->attempt.distance < 2 * (uint64_t)ticket->prompt_tokens)
		return;
	active->missed += WEIGHT * (missed - active->missed);
	if (missed > MISSED_SHARE)
		active->distance += (active->distance == 0 ? 1 : WEIGHT) *
		    (distance - active->distance);
	/* A server without any cache would not profit from a limit. */
	if (active->missed > OVERFLOW_SHARE && active->has_hit)
		active->overflow_ms = now_ms;
}

/*
 * Prompts in one batch end together, so the first is charged with the time of
 * the others.  Only the mean of many samples is meaningful.
 */
void
active_prompt_ended(const struct ticket *ticket, float ms, int64_t now_ms)
{
	struct sched_route *route = ticket->route;
	float uncached_ms = speed_prompt_token_ms(&route->speed, false) *
	    (float)ticket->prompt_tokens * ticket->result.repeated;

	if (route->active.reports_hits || ticket->attempt.distance == 0 ||
	    uncached_ms < TIMED_MS)
		return;
	route->active.has_hit |= (float)(now_ms -
	    ticket->attempt.dispatched_ms) < MISSED_SHARE * uncached_ms;
	record_miss(&route->active, ticket, fminf(ms / uncached_ms, TIMED_MAX),
	    now_ms);
}

/* Some servers always report no cached tokens, so wait for the first hit. */
static void
learn_from_usage(struct route_active *active, const struct ticket *ticket,
    int64_t now_ms)
{
	float repeated = ticket->result.repeated *
	    (float)ticket->report.prompt_counted;
	bool missed = (float)ticket->report.prompt_cached <
	    MISSED_SHARE * repeated;

	if (ticket->attempt.distance == 0 || repeated == 0)
		return;
	if (!missed)
		active->has_hit = active->reports_hits = true;
	if (active->reports_hits)
		record_miss(active, ticket, missed, now_ms);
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
	learn_from_usage(&route->active, ticket, now_ms);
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
