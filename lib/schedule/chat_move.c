/*
 * Move a chat whose turns keep taking longer on its home than they would on
 * another backend.
 *
 * A move costs the whole prompt, which one turn seldom repays, and the number
 * of further turns is unknown.  The chat therefore moves when its losses have
 * added up to that cost, as in the ski rental problem.  It is compared with one
 * rival, and a turn for which the home is better reduces the sum, so random
 * changes in load cancel out.
 */
#include <math.h>

#include "schedule/internal.h"

/* The estimates are inexact, so a rival's time counts this many times. */
#define RIVAL_MARGIN	1.15f
#define LOSS_MIN_MS	100	/* a chat does not move to save less */
/* The weight of the delay that the move causes to each running response. */
#define STALL_SHARE	0.4f
/* Prompt tokens in the time of an output token, until they are measured. */
#define PROMPT_TOKENS_ASSUMED	32

/* Return the requests that the route runs at once, or infinity if unknown. */
static float
slots_of(const struct sched_route *route)
{
	if (route->limited_by == DROVER_LIMIT_SLOTS)
		return (float)route->limit;
	return route->slots.place_ms > 0 ? fmaxf(1, route->slots.running) :
	    INFINITY;
}

/*
 * Predict the time of a turn with this many new prompt tokens, if the rest is
 * cached.  A route that has not been measured is assumed to be like the home.
 */
static float
predict_turn_ms(const struct sched_route *route, const struct sched_route *home,
    float added, int64_t now_ms)
{
	const struct route_speed *speed =
	    route->speed.costs[false].tokens > 0 ? &route->speed : &home->speed;
	float prompt_token_ms = speed_prompt_token_ms(speed, false);
	float stream_ms = OUTPUT_TOKEN_COST * prompt_token_ms;
	float tokens = fmaxf(1, route->model->mean_tokens);
	float load = (float)(route->in_flight + route->others + 1);
	float running = fminf(load, slots_of(route));
	float alone_ms = route->speed.alone_token_ms > 0 ?
	    route->speed.alone_token_ms : home->speed.alone_token_ms;

	/* Without streams, the cost is a share of the time of a response. */
	if (now_ms >= home->model->streamed_ms && home->speed.token_ms == 0)
		return load * (added * prompt_token_ms + tokens * stream_ms);
	return load / running * (fmaxf(added * prompt_token_ms, alone_ms) *
	    sqrtf(running) + (tokens - 1) *
	    (alone_ms + fminf(alone_ms, stream_ms) * (running - 1)));
}

static bool
is_usable(const struct sched_route *route, const struct ticket *ticket,
    int64_t now_ms)
{
	return replica_check(route, ticket, &ticket->needs) == REPLICA_SUITS &&
	    !route->asleep && !route->in_remote_cluster &&
	    route_avoidance(route, now_ms) == 0;
}

/* Return the chat's rival, or else the best other route, or NULL. */
static const struct sched_route *
find_rival(const struct chat *chat, const struct ticket *ticket,
    const struct sched_route *home, float added, int64_t now_ms)
{
	const struct sched_model *model = home->model;
	const struct sched_route *route, *best = NULL;
	float ms, min = INFINITY;

	for (uint32_t i = 0; i < model->loaded; i++) {
		route = model->routes[i];
		if (route == home || !is_usable(route, ticket, now_ms))
			continue;
		if (chat->lost_ms > 0 && route->id == chat->rival)
			return route;
		ms = predict_turn_ms(route, home, added, now_ms);
		if (ms < min) {
			min = ms;
			best = route;
		}
	}
	return best;
}

/* Predict the delay that the move causes to the chat and to other requests. */
static float
predict_move_ms(const struct schedule *schedule, const struct ticket *ticket,
    const struct sched_route *home, const struct sched_route *rival,
    int64_t now_ms)
{
	float token_ms = prompt_assumed_ms(rival, now_ms);
	float long_ms = rival->speed.long_prompt_token_ms;

	/* Short turns without streams mostly show the cost of their output. */
	if (long_ms > 0 && now_ms >= rival->model->streamed_ms)
		token_ms = fminf(long_ms, token_ms);
	/* A chat that has grown in small steps has never had a long prompt. */
	if (token_ms == 0)
		token_ms = home->speed.alone_token_ms / PROMPT_TOKENS_ASSUMED;
	return token_ms * (float)(ticket->prompt_tokens -
	    prompt_cached(schedule, ticket, rival)) *
	    (1 + STALL_SHARE * (float)(rival->in_flight + rival->others));
}

/*
 * On a full backend, the chat would only displace another.  The estimates are
 * too inexact to justify a move to a busier one, unless that has one request.
 */
static bool
has_capacity(const struct sched_route *rival, const struct sched_route *home)
{
	unsigned int load = rival->in_flight + rival->others;

	return load < route_limit(rival) &&
	    load <= MAX(1u, (unsigned int)(home->in_flight + home->others)) &&
	    home->model->queue.count <= home->model->loaded;
}

void
chat_move_weigh(const struct schedule *schedule, struct chat *chat,
    const struct ticket *ticket, const struct sched_route *home, int64_t now_ms)
{
	float added = (float)(ticket->prompt_tokens - ticket->cache.tokens);
	const struct sched_route *rival;
	float loss_ms;

	chat->weighed = true;
	if (home->model->rule->policy != SCHEDULE_AUTO ||
	    !rule_is_on(RULE_LOSSES_ADD_UP) ||
	    (rival = find_rival(chat, ticket, home, added, now_ms)) == NULL)
		return;
	if (rival->id != chat->rival)
		chat->lost_ms = 0;
	chat->rival = rival->id;
	loss_ms = predict_turn_ms(home, home, added, now_ms) -
	    RIVAL_MARGIN * predict_turn_ms(rival, home, added, now_ms);
	if (!has_capacity(rival, home))
		loss_ms = fminf(0, loss_ms);
	chat->lost_ms = fmaxf(0, chat->lost_ms + loss_ms);
	chat->moves = loss_ms > 0 && chat->lost_ms > LOSS_MIN_MS +
	    predict_move_ms(schedule, ticket, home, rival, now_ms);
}
