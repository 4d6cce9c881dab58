/* Keep a chat on its home, the backend that has cached its prompt. */
#include <math.h>

#include "lib/hash.h"
#include "schedule/internal.h"

#define DECAY		0.9f	/* of earlier samples */
#define LOOK_AHEAD	64	/* queued requests examined */
/* Chats are placed by hash if more than this share of the turns roam. */
#define ROAMING_SHARE	0.08f
#define CHAT(s, t)	(&(s)->chats[(t)->chat / 2 % SCHEDULE_CHATS])

/* Find the route that has cached more of the prompt than any other. */
static const struct sched_route *
find_by_prefix(const struct schedule *schedule, const struct sched_model *model,
    struct ticket *ticket, int64_t now_ms)
{
	const struct sched_route *route, *home = NULL;
	struct replica_needs needs;
	uint32_t i, tokens, most = 0;

	if (ticket->seen_marks == 0)
		return NULL;
	needs = replica_relax(model, ticket, now_ms);
	for (i = 0; i < model->loaded; i++) {
		route = model->routes[i];
		tokens = prompt_cached(schedule, ticket, route);
		if (tokens < most ||
		    replica_check(route, ticket, &needs) != REPLICA_SUITS)
			continue;
		home = tokens > most ? route : NULL;
		most = tokens;
	}
	ticket->cached_tokens = most;
	ticket->home = home == NULL ? 0 : home->id;
	return home;
}

/* Return whether this router has missed the chat's previous turn. */
static bool
is_roaming(const struct chat *chat, const struct ticket *ticket)
{
	return ticket->replies >
	    (chat->chat == ticket->chat ? chat->replies + 1 : 0);
}

void
affinity_choose_hash(const struct sched_model *model,
    const struct ticket *ticket, struct balance *balance)
{
	if (ticket->chat == 0)
		return;
	balance->roams = model->roaming > ROAMING_SHARE;
	/* A long system prompt is worth keeping on few backends. */
	if (balance->roams || ticket->shared_tokens < PROMPT_MARK_BYTES(0) / 4)
		balance->affinity = ticket->chat;
}

const struct sched_route *
affinity_find_home(const struct schedule *schedule,
    const struct sched_model *model, struct ticket *ticket, int64_t now_ms)
{
	const struct chat *chat = CHAT(schedule, ticket);
	bool known = chat->chat == ticket->chat;
	/* If another router served the last turn, find the home by hashing. */
	bool roams = is_roaming(chat, ticket);
	const struct sched_route *route, *home = NULL;
	struct replica_needs needs;
	uint32_t i;

	ticket->home = 0;
	prompt_find(schedule, model, ticket);
	ticket->cached_tokens = roams || ticket->prompt_tokens < chat->tokens ?
	    ticket->prompt_tokens : chat->tokens;
	/* Concurrent requests with the same chat hash are not one chat. */
	ticket->by_prefix = !ticket->goes_on || ticket->chat == 0 ||
	    (known ? chat->runs > 0 : !roams);
	if (ticket->by_prefix)
		return find_by_prefix(schedule, model, ticket, now_ms);
	needs = replica_relax(model, ticket, now_ms);
	for (i = 0; i < model->count; i++) {
		route = model->routes[i];
		if ((roams ? route->loaded && (home == NULL ||
		    hash_mix(route->id ^ ticket->chat) >
		    hash_mix(home->id ^ ticket->chat)) :
		    route->id == chat->route) &&
		    replica_check(route, ticket, &needs) == REPLICA_SUITS)
			ticket->home = (home = route)->id;
	}
	return home;
}

bool
affinity_holds(const struct schedule *schedule, struct ticket *ticket,
    const struct sched_route *home, struct offer *offer, int64_t now_ms)
{
	const struct sched_route *other = offer->route;
	const struct sched_model *model = other->model;
	const struct ticket *next = queue_first(&model->queue, ticket->class);
	int64_t since_ms = ticket->held_ms != 0 ? ticket->held_ms : now_ms;
	/* Leave half of the allowed time for finding another slot. */
	int64_t until_ms = (since_ms + ticket->due_ms) / 2;
	float worth_ms, wait_ms = home->mean_ms;
	int i = 0, load = other->in_flight + other->others;

	if (home->in_flight + home->others < route_limit(home) ||
	    !home->loaded || home->ejected || route_is_hung(home) ||
	    !replica_is_available(home, now_ms) ||
	    home->draws == SCHEDULE_DRAWS_NONE ||
	    offer->reason == BALANCE_TRIAL ||
	    model->rule->policy == SCHEDULE_ROUND_ROBIN ||
	    model->rule->policy == SCHEDULE_WEIGHTED)
		return false;
	/* The saving is near 0 if the home has not been keeping its prompts. */
	worth_ms = (prompt_token_ms(other->costs[false].tokens > 0 ? other :
	    home, false) - prompt_token_ms(home, true)) *
	    fmaxf(0, (float)ticket->cached_tokens -
	    (float)prompt_cached(schedule, ticket, other));
	/* Processing a prompt also delays the responses that are running. */
	if (ticket->class != SCHEDULE_URGENT)
		worth_ms *= (float)(1 + load);
	/* Moving costs time once; a busy home backend delays every turn. */
	if (!ticket->by_prefix && CHAT(schedule, ticket)->chat == ticket->chat)
		worth_ms -= (float)CHAT(schedule, ticket)->held_ms;
	for (; next != NULL && next != ticket && i++ < LOOK_AHEAD;
	    next = queue_after(next))
		if (next->home == home->id)
			wait_ms += home->mean_ms;
	wait_ms /= (float)route_limit(home);
	if (wait_ms > worth_ms || wait_ms > (float)(until_ms - now_ms))
		return false;
	if (worth_ms < (float)(until_ms - since_ms))
		until_ms = since_ms + (int64_t)worth_ms;
	if (until_ms <= now_ms)
		return false;
	ticket->held_ms = since_ms;
	offer->later_ms = until_ms;
	return true;
}

void
affinity_begin(struct schedule *schedule, struct ticket *ticket,
    const struct offer *offer, int64_t now_ms)
{
	struct chat *chat = CHAT(schedule, ticket);
	struct sched_model *model = offer->route->model;
	bool stays = ticket->home == offer->route->id;

	if (ticket->chat == 0)
		return;
	/* On a single node, an unknown chat may just have a new history. */
	model->roaming *= DECAY;
	if (is_roaming(chat, ticket) &&
	    (chat->chat == ticket->chat || !offer->route->here))
		model->roaming += 1 - DECAY;
	if (chat->chat != ticket->chat)
		*chat = (struct chat){ .chat = ticket->chat };
	/* Waits add up only while another backend has had a slot to spare. */
	if (!stays || offer->reason == BALANCE_ONLY)
		chat->held_ms = 0;
	else if (ticket->held_ms != 0)
		chat->held_ms += (uint32_t)(now_ms - ticket->held_ms);
	ticket->repeated = chat->tokens > ticket->prompt_tokens ? 0 :
	    (float)chat->tokens / (float)(ticket->prompt_tokens + 1);
	ticket->moved = chat->route != offer->route->id;
	chat->route = offer->route->id;
	chat->tokens = ticket->prompt_tokens;
	chat->replies = ticket->replies;
	chat->runs++;
}

void
affinity_end(struct schedule *schedule, const struct ticket *ticket,
    enum ticket_outcome outcome, int64_t now_ms)
{
	struct chat *chat = CHAT(schedule, ticket);
	struct sched_route *route = ticket->route;
	float ms = (float)(now_ms - ticket->given_ms);

	if (chat->chat == ticket->chat && chat->runs > 0)
		chat->runs--;
	if (outcome != TICKET_DONE || ticket->cold)
		return;
	route->mean_ms = route->mean_ms == 0 ? ms :
	    DECAY * route->mean_ms + (1 - DECAY) * ms;
}
