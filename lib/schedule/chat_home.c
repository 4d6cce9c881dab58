#include <string.h>

#include "lib/str.h"
#include "schedule/chat_home.h"
#include "schedule/internal.h"

/*
 * Clients that send invented histories, such as evaluation harnesses, would
 * cause a useless lookup for every request.  After this many lookups without a
 * result, only one request in this many causes another.
 */
#define MISSES_MAX	16

static bool
is_listed(const struct chat_home_source *sources, size_t count,
    const char *node)
{
	for (size_t i = 0; i < count; i++)
		if (strcmp(sources[i].node, node) == 0)
			return true;
	return false;
}

/* Return the best ranked route on a node that is not yet listed, or NULL. */
static const struct sched_route *
find_next_source(const struct sched_model *model, const struct ticket *ticket,
    const struct chat_home_source *sources, size_t count, int64_t now_ms)
{
	const struct sched_route *route, *best = NULL;

	for (uint32_t i = 0; i < model->loaded; i++) {
		route = model->routes[i];
		if (route->is_local || route->backend->in_remote_cluster ||
		    (best != NULL &&
		    affinity_rank(route, ticket) <
		    affinity_rank(best, ticket)) ||
		    (route_avoidance(route, now_ms) & AVOID_UNUSABLE) != 0 ||
		    is_listed(sources, count, route->backend->node))
			continue;
		best = route;
	}
	return best;
}

size_t
chat_home_sources(struct schedule *schedule, const struct ticket *ticket,
    struct chat_home_source sources[CHAT_HOME_SOURCES], int64_t now_ms)
{
	struct sched_model *model;
	const struct sched_route *route;
	size_t count = 0;

	if (ticket->chat == 0 || !ticket->continues_chat ||
	    ticket->pin_backend != NULL ||
	    !affinity_missed_turn(SCHEDULE_CHAT(schedule, ticket), ticket))
		return 0;
	model = routes_model(&schedule->routes, ticket->model);
	if (model == NULL || model->loaded < 2)
		return 0;
	if (model->roaming.misses++ >= MISSES_MAX &&
	    model->roaming.misses % MISSES_MAX != 0)
		return 0;
	now_ms = schedule_now(schedule, now_ms);
	while (count < CHAT_HOME_SOURCES && (route = find_next_source(model,
	    ticket, sources, count, now_ms)) != NULL) {
		str_set(sources[count].node, sizeof(sources[count].node),
		    route->backend->node);
		str_set(sources[count].backend, sizeof(sources[count].backend),
		    route->backend->name);
		count++;
	}
	return count;
}

struct chat_home
chat_home_get(const struct schedule *schedule, uint64_t chat)
{
	const struct chat *entry = &schedule->chats[SCHEDULE_CHAT_INDEX(chat)];

	if (chat == 0 || entry->chat != chat)
		return (struct chat_home){ 0 };
	return (struct chat_home){ .backend = entry->route,
		.replies = entry->replies, .tokens = entry->tokens };
}

static void
store_home(struct schedule *schedule, uint64_t chat,
    const struct chat_home *home)
{
	struct chat *entry = &schedule->chats[SCHEDULE_CHAT_INDEX(chat)];
	uint32_t runs = entry->chat == chat ? entry->runs : 0;

	/* The other members describe a turn that this router scheduled. */
	*entry = (struct chat){ .chat = chat, .route = home->backend,
		.replies = home->replies, .tokens = home->tokens,
		.runs = runs };
}

bool
chat_home_learn(struct schedule *schedule, const struct ticket *ticket,
    const struct chat_home *home)
{
	struct sched_model *model = routes_model(&schedule->routes,
	    ticket->model);
	struct chat_home own = chat_home_get(schedule, ticket->chat);

	if (model == NULL || home->backend == 0 ||
	    (own.backend != 0 && home->replies <= own.replies))
		return false;
	model->roaming.misses = 0;
	store_home(schedule, ticket->chat, home);
	return true;
}

bool
chat_home_record(struct schedule *schedule, const struct ticket *ticket,
    uint64_t chat, uint32_t replies)
{
	const struct sched_route *route = ticket->route;

	if (ticket->state != TICKET_RUNS || chat == 0)
		return false;
	store_home(schedule, chat,
	    &(struct chat_home){ route->id, replies, ticket->prompt_tokens });
	return true;
}
