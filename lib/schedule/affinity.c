/* Keep a chat on its home, the backend that has cached its prompt. */
#include <math.h>

#include "lib/hash.h"
#include "schedule/internal.h"

#define DECAY		0.9f	/* of earlier samples */
#define LOOK_AHEAD	64	/* queued requests examined */
/* Chats are placed by hash if more than this share of the turns roam. */
#define ROAMING_SHARE	0.08f

/* Find the route that has cached more of the prompt than any other. */
static const struct sched_route *
find_by_prefix(const struct schedule *schedule, const struct sched_model *model,
    struct ticket *ticket, int64_t now_ms)
{
	const struct sched_route *route, *home = NULL;
	struct replica_needs needs;
	uint32_t i, tokens, max = 0;

	if (ticket->cache.seen_marks == 0)
		return NULL;
	needs = replica_relax(model, ticket, now_ms);
	for (i = 0; i < model->loaded; i++) {
		route = model->routes[i];
		tokens = prompt_cached(schedule, ticket, route);
		if (tokens < max ||
		    replica_check(route, ticket, &needs) != REPLICA_SUITS)
			continue;
		home = tokens > max ? route : NULL;
		max = tokens;
	}
	ticket->cache.tokens = max;
	ticket->cache.affinity_backend = home == NULL ? 0 : home->id;
	return home;
}

bool
affinity_missed_turn(const struct chat *chat, const struct ticket *ticket)
{
	return ticket->replies >
	    (chat->chat == ticket->chat ? chat->replies + 1 : 0);
}

uint64_t
affinity_rank(const struct sched_route *route, const struct ticket *ticket)
{
	return hash_mix(route->id ^ ticket->chat);
}

static bool
is_roaming(const struct chat *chat, const struct ticket *ticket)
{
	return rule_is_on(RULE_ROAMING) && affinity_missed_turn(chat, ticket);
}

uint64_t
affinity_move_target(const struct schedule *schedule,
    const struct ticket *ticket)
{
	const struct chat *chat = SCHEDULE_CHAT(schedule, ticket);

	return !ticket->cache.by_prefix && chat->chat == ticket->chat &&
	    chat->moves ? chat->rival : 0;
}

void
affinity_choose_hash(const struct sched_model *model,
    const struct ticket *ticket, struct balance *balance)
{
	if (ticket->chat == 0)
		return;
	balance->roams = model->roaming.share > ROAMING_SHARE;
	/* A long system prompt is worth keeping on few backends. */
	if (balance->roams || ticket->shared_tokens < PROMPT_MARK_BYTES(0) / 4)
		balance->affinity = ticket->chat;
}

const struct sched_route *
affinity_find_home(struct schedule *schedule, const struct sched_model *model,
    struct ticket *ticket, int64_t now_ms)
{
	struct chat *chat = SCHEDULE_CHAT(schedule, ticket);
	bool known = chat->chat == ticket->chat;
	/* If another router served the last turn, find the home by hashing. */
	bool roams = is_roaming(chat, ticket);
	const struct sched_route *route, *home = NULL;
	struct replica_needs needs;
	uint32_t i;

	ticket->cache.affinity_backend = 0;
	prompt_find(schedule, model, ticket);
	ticket->cache.tokens = roams || ticket->prompt_tokens < chat->tokens ?
	    ticket->prompt_tokens : chat->tokens;
	/* Concurrent requests with the same chat hash are not one chat. */
	ticket->cache.by_prefix = !ticket->continues_chat ||
	    ticket->chat == 0 || (known ? chat->runs > 0 : !roams);
	if (ticket->cache.by_prefix)
		return find_by_prefix(schedule, model, ticket, now_ms);
	needs = replica_relax(model, ticket, now_ms);
	for (i = 0; i < model->count; i++) {
		route = model->routes[i];
		if ((roams ? route->loaded && (home == NULL ||
		    affinity_rank(route, ticket) >
		    affinity_rank(home, ticket)) :
		    route->id == chat->route) &&
		    replica_check(route, ticket, &needs) == REPLICA_SUITS)
			ticket->cache.affinity_backend = (home = route)->id;
	}
	if (home != NULL && !roams && !chat->weighed && model->loaded > 1)
		chat_move_weigh(schedule, chat, ticket, home, now_ms);
	return home;
}

/* Return whether a free slot is all that the home backend lacks. */
static bool
is_only_full(const struct sched_route *home, const struct ticket *ticket,
    int64_t now_ms)
{
	return (home->in_flight + home->others >= route_limit(home) ||
	    route_would_queue(home) ||
	    (home->pool.tokens > 0 && !pool_fits(home, ticket))) &&
	    home->loaded &&
	    (route_avoidance(home, now_ms) & AVOID_UNUSABLE) == 0;
}

static bool
uses_affinity(const struct sched_route *route)
{
	enum schedule_policy policy = route->model->rule->policy;

	return route->draws != SCHEDULE_DRAWS_NONE &&
	    policy != SCHEDULE_ROUND_ROBIN && policy != SCHEDULE_WEIGHTED;
}

/* Estimate the time that is lost if the prompt is processed on "other". */
static float
estimate_move_ms(const struct schedule *schedule, const struct ticket *ticket,
    const struct sched_route *home, const struct sched_route *other)
{
	const struct chat *chat = SCHEDULE_CHAT(schedule, ticket);
	bool measured = other->speed.costs[false].tokens > 0;
	float uncached_ms = speed_prompt_token_ms(measured ? &other->speed :
	    &home->speed, false);
	/* The saving is near 0 if the home has not been keeping its prompts. */
	float saved_ms = uncached_ms -
	    speed_prompt_token_ms(&home->speed, true);
	float lost_tokens = (float)ticket->cache.tokens -
	    (float)prompt_cached(schedule, ticket, other);
	float move_ms;

	/* Short prompts give no samples, but their first tokens set a bound. */
	if (uncached_ms == 0 && home->speed.first.ms > 0 &&
	    rule_is_on(RULE_SHORT_CHATS))
		saved_ms = home->speed.first.ms / home->speed.first.tokens;
	move_ms = saved_ms * fmaxf(0, lost_tokens);
	/* Processing a prompt also delays the responses that are running. */
	if (ticket->class != SCHEDULE_URGENT)
		move_ms *= (float)(1 + other->in_flight + other->others);
	/* Moving costs time once; a busy home backend delays every turn. */
	if (!ticket->cache.by_prefix && chat->chat == ticket->chat &&
	    rule_is_on(RULE_WAITS_ADD_UP))
		move_ms -= (float)chat->held_ms;
	return move_ms;
}

/* Estimate the time until the home backend has a slot for the request. */
static float
estimate_wait_ms(const struct ticket *ticket, const struct sched_route *home)
{
	const struct ticket *next;
	unsigned int i, position = 1;

	next = queue_first(&home->model->queue, ticket->class);
	for (i = 0; i < LOOK_AHEAD && next != NULL && next != ticket; i++) {
		if (next->cache.affinity_backend == home->id)
			position++;
		next = queue_after(next);
	}
	return (float)position * home->stats.mean_ms / (float)route_limit(home);
}

/* Return whether another queued request can use the route without moving. */
static bool
has_other_taker(const struct ticket *ticket, const struct sched_route *route)
{
	const struct ticket *next;
	unsigned int i;

	next = queue_first(&route->model->queue, ticket->class);
	for (i = 0; i < LOOK_AHEAD && next != NULL; i++) {
		if (next != ticket && (next->cache.affinity_backend == 0 ||
		    next->cache.affinity_backend == route->id))
			return true;
		next = queue_after(next);
	}
	return false;
}

bool
affinity_holds(const struct schedule *schedule, struct ticket *ticket,
    const struct sched_route *home, struct route_search *search, int64_t now_ms)
{
	const struct sched_model *model = home->model;
	int64_t since_ms, until_ms;
	float move_ms, wait_ms;

	if (!is_only_full(home, ticket, now_ms) || !uses_affinity(home) ||
	    search->reason == BALANCE_TRIAL || search->route == home ||
	    search->route->id == affinity_move_target(schedule, ticket) ||
	    !rule_is_on(RULE_CACHE_WAIT))
		return false;
	since_ms = ticket->wait.held_ms != 0 ? ticket->wait.held_ms : now_ms;
	/* Leave half of the allowed time for finding another slot. */
	until_ms = since_ms + (ticket->wait.expires_ms - since_ms) / 2;
	move_ms = estimate_move_ms(schedule, ticket, home, search->route);
	/* Moving delays the whole queue, and waiting leaves no slot idle. */
	if (!model_has_target(model) && has_other_taker(ticket, search->route))
		move_ms *= 1 + (float)model->queue.count / (float)model->count;
	wait_ms = estimate_wait_ms(ticket, home);
	if (wait_ms > move_ms || wait_ms > (float)(until_ms - now_ms))
		return false;
	/* If the estimate is wrong, lose no more than moving would cost. */
	if (move_ms < (float)(until_ms - since_ms))
		until_ms = since_ms + (int64_t)move_ms;
	if (until_ms <= now_ms)
		return false;
	ticket->wait.held_ms = since_ms;
	search->later_ms = until_ms;
	search->hold = HOLD_CACHE;
	return true;
}

static void
compare_with_last_turn(const struct chat *chat, struct ticket *ticket,
    const struct sched_route *route)
{
	struct ticket_result *result = &ticket->result;

	/* In a retry, the entry describes this request's previous attempt. */
	if (result->backend[0] != '\0' && !ticket->attempt.began) {
		result->moved |= chat->route != route->id;
		return;
	}
	result->repeated = chat->tokens > ticket->prompt_tokens ? 0 :
	    (float)chat->tokens / (float)(ticket->prompt_tokens + 1);
	result->moved = chat->route != route->id;
}

void
affinity_begin(struct schedule *schedule, struct ticket *ticket,
    const struct route_search *search, int64_t now_ms)
{
	struct chat *chat = SCHEDULE_CHAT(schedule, ticket);
	struct sched_model *model = search->route->model;
	bool stays = ticket->cache.affinity_backend == search->route->id;

	if (ticket->chat == 0)
		return;
	/* On a single node, an unknown chat may just have a new history. */
	model->roaming.share *= DECAY;
	if (is_roaming(chat, ticket) &&
	    (chat->chat == ticket->chat || !search->route->is_local))
		model->roaming.share += 1 - DECAY;
	if (chat->chat != ticket->chat)
		*chat = (struct chat){ .chat = ticket->chat };
	/* Waits add up only while another backend has had a slot to spare. */
	if (!stays || search->reason == BALANCE_ONLY)
		chat->held_ms = 0;
	else if (ticket->wait.held_ms != 0)
		chat->held_ms += (uint32_t)(now_ms - ticket->wait.held_ms);
	compare_with_last_turn(chat, ticket, search->route);
	if (chat->route != search->route->id)
		chat->lost_ms = 0;
	chat->weighed = chat->moves = false;
	chat->route = search->route->id;
	chat->tokens = ticket->prompt_tokens;
	chat->replies = ticket->replies;
	chat->sent = search->route->active.sent;
	chat->runs++;
}

void
affinity_end(struct schedule *schedule, const struct ticket *ticket,
    enum ticket_outcome outcome, int64_t now_ms)
{
	struct chat *chat = SCHEDULE_CHAT(schedule, ticket);
	struct sched_route *route = ticket->route;
	float ms = (float)(now_ms - ticket->attempt.dispatched_ms);

	if (chat->chat == ticket->chat && chat->runs > 0)
		chat->runs--;
	if (outcome != TICKET_DONE || ticket->attempt.cold)
		return;
	route->stats.mean_ms = route->stats.mean_ms == 0 ? ms :
	    DECAY * route->stats.mean_ms + (1 - DECAY) * ms;
}
