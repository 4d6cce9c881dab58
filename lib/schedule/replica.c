/*
 * Decide which replicas of a model can serve a request.  Except for the
 * weights, an unknown property never excludes a replica.  Requirements that are
 * only inferred from the request are relaxed if no available replica meets
 * them, so that the server has the last word.
 */
#include <stdio.h>
#include <string.h>

#include "lib/str.h"
#include "lib/util.h"
#include "schedule/internal.h"

/* Examine only this many routes for the trace, which has room for a few. */
#define EXPLAINED_MAX	32
/* Assume that no server is configured with a smaller context than this. */
#define CONTEXT_MIN	256
/* No version of Ollama has a smaller context by default. */
#define CONTEXT_DEFAULT	2048
/* Stop waiting for a context size this long before a request would expire. */
#define EXPIRY_MS	1000
/* The time that the table may take to show a new digest. */
#define OUTDATED_MS	5000

/*
 * Return the context size that the request would get, or 0 if unknown.  Ollama
 * reloads a model with its default size, unless the request sets another or
 * the router raises it to the loaded size.
 */
static uint32_t
context_for(const struct sched_route *route, const struct replica_needs *needs)
{
	if (route->kind != SCHEDULE_OLLAMA)
		return route->replica.context_limit;
	if (needs->sets_context)
		return 0;
	return route->replica.plain_context == 0 || (needs->ollama_api &&
	    !route->replica.is_off_gpu &&
	    route->replica.context > route->replica.plain_context) ?
	    route->replica.context_limit : route->replica.plain_context;
}

/*
 * Return true if the prompt may not fit the replica. Until Ollama loads a
 * model, only an upper bound of its context size is known.
 */
static bool
is_unverified(const struct sched_route *route,
    const struct replica_needs *needs)
{
	return needs->context > CONTEXT_MIN && route->kind == SCHEDULE_OLLAMA &&
	    !route->replica.cloud && route->replica.seen_limit !=
	    route->replica.context_limit && context_for(route, needs) > 0;
}

static unsigned int
missing_for(const struct sched_route *route, const struct replica_needs *needs)
{
	unsigned int missing =
	    (route->replica.unsupported & needs->capabilities) |
	    (route->replica.rejected & needs->proven_capabilities);

	/* The router shortens the vectors of a translated response itself. */
	if (needs->ollama_api && route->kind != SCHEDULE_OLLAMA)
		missing &= ~(unsigned int)MODEL_DIMENSIONS;
	return missing;
}

/* The same weights with another template or system prompt differ in size. */
static bool
is_like(const struct replica_identity *one, const struct replica_identity *like)
{
	return (like->server == 0 || one->server == like->server) &&
	    (like->size == 0 || one->size == 0 || one->size == like->size);
}

static enum replica_verdict
check_weights(const struct sched_route *route,
    const struct replica_needs *needs)
{
	const struct model_embedding *embedding = &route->model->embedding;
	const struct replica_identity *own = &route->replica.identity;
	const struct replica_identity *wanted = &needs->like;
	enum weights_relation relation;

	if (!is_like(own, wanted))
		return REPLICA_UNLIKE;
	if (!weights_are_set(wanted)) {
		if (!needs->embeds || (route->model->count == 1 &&
		    route->replica.outdated_ms == 0 &&
		    embedding->record <= SCHEDULE_UNCONTESTED))
			return REPLICA_SUITS;
		if (embedding->record == SCHEDULE_UNREAD)
			return REPLICA_UNIDENTIFIED;
		wanted = &embedding->weights;
		if (!weights_are_set(wanted))
			return REPLICA_SUITS;
	}
	relation = weights_compare(own, wanted);
	if (route->in_service && weights_are_pending(own, relation))
		return REPLICA_UNIDENTIFIED;
	return relation == WEIGHTS_SAME ? REPLICA_SUITS : REPLICA_UNLIKE;
}

/* A cloud model would be billed to the other node's account. */
static bool
can_substitute(const struct sched_route *route)
{
	return !route->is_local && !route->in_remote_cluster &&
	    !route->replica.cloud;
}

/* With "as_is", the replica must also be in service and untried. */
static inline enum replica_verdict
check_replica(const struct sched_route *route, const struct ticket *ticket,
    const struct replica_needs *needs, bool as_is)
{
	bool pinned = ticket_is_pinned(ticket);
	enum replica_verdict verdict;
	uint32_t context;
	unsigned int i;

	if ((route->in_remote_cluster && (ticket->local_only || pinned)) ||
	    (ticket->pin_node != NULL &&
	    strcmp(ticket->pin_node, route->backend->node) != 0) ||
	    (ticket->pin_backend != NULL &&
	    strcmp(ticket->pin_backend, route->backend->name) != 0))
		return REPLICA_NOT_REQUESTED;
	if ((route->kind & ticket->kinds) == 0)
		return REPLICA_OTHER_API;
	if (ticket->failures.hung_on != 0 && replay_is_forbidden(ticket, route))
		return REPLICA_TRIED;
	for (i = 0; as_is && i < ticket->retry.tries; i++)
		if (ticket->retry.tried[i] == route->id)
			return REPLICA_TRIED;
	if (as_is && !route->in_service)
		return REPLICA_OUT_OF_SERVICE;
	/* The router that pinned the request has made the other checks. */
	if (pinned)
		return REPLICA_SUITS;
	if (route->draining)
		return REPLICA_DRAINING;
	if (needs->substitute && !can_substitute(route))
		return REPLICA_UNLIKE;
	verdict = check_weights(route, needs);
	if (verdict == REPLICA_UNLIKE ||
	    (as_is && verdict == REPLICA_UNIDENTIFIED))
		return verdict;
	if (missing_for(route, needs) != 0)
		return REPLICA_INCAPABLE;
	context = context_for(route, needs);
	if (context > 0 && context < MAX(needs->context, needs->proven_context))
		return REPLICA_TOO_SMALL;
	return needs->verified && is_unverified(route, needs) ?
	    REPLICA_UNVERIFIED : REPLICA_SUITS;
}

enum replica_verdict
replica_check(const struct sched_route *route, const struct ticket *ticket,
    const struct replica_needs *needs)
{
	return check_replica(route, ticket, needs, true);
}

bool
replica_would_suit(const struct sched_route *route, const struct ticket *ticket)
{
	struct replica_needs needs = ticket->needs;

	needs.capabilities = needs.context = 0;
	needs.verified = false;
	return check_replica(route, ticket, &needs, false) == REPLICA_SUITS;
}

/* A replica is worth waiting for if it is busy, but not if it is failing. */
static bool
replica_is_available(const struct sched_route *route, int64_t now_ms)
{
	return (route_avoidance(route, now_ms) & AVOID_UNAVAILABLE) == 0;
}

/* Return true if an available replica is known to fit the prompt. */
static bool
any_verified(const struct sched_model *model, const struct ticket *ticket,
    int64_t now_ms)
{
	const struct replica_needs *needs = &ticket->needs;
	const struct sched_route *route;
	uint32_t i;

	for (i = 0; i < model->count; i++) {
		route = model->routes[i];
		if (!is_unverified(route, needs) && !route->in_remote_cluster &&
		    !route->asleep && context_for(route, needs) > 0 &&
		    replica_check(route, ticket, needs) == REPLICA_SUITS &&
		    replica_is_available(route, now_ms))
			return true;
	}
	return false;
}

/* Return whether a prompt might be truncated here, and fit somewhere else. */
static bool
is_worth_verifying(const struct sched_route *route, const struct ticket *ticket)
{
	return ticket->needs.context > CONTEXT_DEFAULT &&
	    (route->model->count > 1 || ticket->has_fallback) &&
	    !ticket_is_pinned(ticket) && !ticket->spreads &&
	    !route->in_remote_cluster && ticket->result.resumed == 0 &&
	    is_unverified(route, &ticket->needs);
}

bool
replica_awaits_context(const struct sched_route *route,
    const struct ticket *ticket, int64_t now_ms)
{
	const struct sched_route *other;

	if (!is_worth_verifying(route, ticket) ||
	    now_ms + EXPIRY_MS >= ticket->wait.expires_ms)
		return false;
	for (uint32_t i = 0; i < route->model->count; i++) {
		other = route->model->routes[i];
		if (now_ms < other->replica.awaited_ms && other->in_service &&
		    is_unverified(other, &ticket->needs) &&
		    replica_is_available(other, now_ms))
			return true;
	}
	return false;
}

struct replica_needs
replica_relax(const struct sched_model *model, const struct ticket *ticket,
    int64_t now_ms)
{
	struct replica_needs min = ticket->needs, best;
	const struct sched_route *route;
	unsigned int met;
	uint32_t i, context;

	min.verified = min.verified && any_verified(model, ticket, now_ms);
	if ((min.capabilities & model->unsupported) == 0 &&
	    min.context <= model->context_least)
		return min;
	/* Other replicas would silently return vectors of another length. */
	min.capabilities &= model->supports & MODEL_DIMENSIONS;
	min.context = 0;
	best = min;
	for (i = 0; i < model->count; i++) {
		route = model->routes[i];
		if (route->in_remote_cluster ||
		    !replica_is_available(route, now_ms) ||
		    replica_check(route, ticket, &min) != REPLICA_SUITS)
			continue;
		met = ticket->needs.capabilities &
		    ~missing_for(route, &ticket->needs);
		context = context_for(route, &min);
		if (context == 0 || context > ticket->needs.context)
			context = ticket->needs.context;
		if (met > best.capabilities ||
		    (met == best.capabilities && context > best.context)) {
			best.capabilities = met;
			best.context = context;
		}
	}
	return best;
}

bool
replica_any_suits(const struct sched_model *model, const struct ticket *ticket,
    int64_t now_ms)
{
	uint32_t i;

	for (i = 0; i < model->count; i++)
		if (replica_check(model->routes[i], ticket, &ticket->needs) ==
		    REPLICA_SUITS &&
		    replica_is_available(model->routes[i], now_ms))
			return true;
	return false;
}

static const char *
describe_missing(unsigned int missing)
{
#define CAPABILITY(NAME, name, bit)					\
	if ((missing & (bit)) != 0)					\
		return "no " #name;
	MODEL_CAPABILITIES(CAPABILITY)
#undef CAPABILITY
	return "";
}

/* Return why the route is not used, or NULL if it is only not preferred. */
static const char *
describe_exclusion(const struct sched_route *route, const struct ticket *ticket,
    const struct replica_needs *needs, char text[32], int64_t now_ms)
{
	static const char *const reasons[] = {
		[REPLICA_OTHER_API] = "other API",
		[REPLICA_TRIED] = "already tried",
		[REPLICA_OUT_OF_SERVICE] = "out of service",
		[REPLICA_DRAINING] = "draining",
		[REPLICA_UNLIKE] = "not equivalent",
		[REPLICA_UNIDENTIFIED] = "weights not known yet",
		[REPLICA_UNVERIFIED] = "context not known yet",
	};
	enum replica_verdict verdict = replica_check(route, ticket, needs);

	if (verdict == REPLICA_TRIED || verdict == REPLICA_OTHER_API) {
		/* Prefer to report an unmet requirement, if there is one. */
		struct ticket any = { .kinds = SCHEDULE_ANY };
		enum replica_verdict other = replica_check(route, &any, needs);

		verdict = other != REPLICA_SUITS ? other : verdict;
	}
	if (verdict == REPLICA_SUITS &&
	    route->backend->sleep == SCHEDULE_RESTARTING)
		return "restarting";
	if (verdict == REPLICA_SUITS)
		return route->asleep ? "asleep" :
		    replica_is_available(route, now_ms) ? NULL : "failing";
	if (verdict == REPLICA_INCAPABLE)
		return describe_missing(missing_for(route, needs));
	if (verdict != REPLICA_TOO_SMALL)
		return reasons[verdict];
	str_fmt(text, 32, "context %u", context_for(route, needs));
	return text;
}

/* Tell the router what the server must confirm; see proxy/weights_check.h. */
static void
expect_weights(struct ticket *ticket, struct sched_route *chosen)
{
	struct model_embedding *embedding = &chosen->model->embedding;
	bool is_alike = weights_are_set(&ticket->needs.like);
	bool confirms = (is_alike || ticket->needs.embeds) &&
	    !ticket_is_pinned(ticket) && !chosen->replica.cloud;

	embedding->is_used |= ticket->needs.embeds;
	ticket->result.digest = confirms ? chosen->replica.identity.digest : 0;
	ticket->result.instance = confirms ?
	    chosen->replica.identity.instance : 0;
	ticket->result.is_contested = is_alike ||
	    embedding->record == SCHEDULE_RECORDED || chosen->model->count > 1;
}

void
replica_explain(struct ticket *ticket, const struct route_search *search,
    int64_t now_ms)
{
	struct sched_route *chosen = ticket->route, *route;
	const struct sched_model *model = chosen->model;
	struct replica_needs needs = replica_relax(model, ticket, now_ms);
	char text[32], list[2 * sizeof(ticket->result.excluded)];
	const char *reason;
	uint32_t i;

	expect_weights(ticket, ticket->route);
	ticket->result.load_only = is_unverified(chosen, &needs) &&
	    !needs.verified && ticket->result.resumed == 0 &&
	    any_verified(model, ticket, now_ms);
	/* Wait only once, because the table never shows a copy as loaded. */
	if (!ticket->result.load_only && chosen->replica.awaited_ms == 0 &&
	    is_worth_verifying(chosen, ticket)) {
		ticket->result.load_only = true;
		chosen->replica.awaited_ms = now_ms + SWAP_AWAIT_MS;
	}
	ticket->result.needs_models_max = chosen->memory.models_max > 0 &&
	    (!chosen->loaded || !chosen->backend->loader.is_queried);
	chosen->backend->loader.is_queried |= ticket->result.needs_models_max;
	ticket->result.is_too_small = context_for(chosen, &needs) > 0 &&
	    context_for(chosen, &needs) < ticket->needs.context;
	ticket->result.excluded[0] = '\0';
	if (search->all_usable)
		return;
	list[0] = '\0';
	for (i = 0; i < model->count && i < EXPLAINED_MAX; i++) {
		route = model->routes[i];
		reason = route == chosen ? NULL :
		    describe_exclusion(route, ticket, &needs, text, now_ms);
		if (reason != NULL)
			str_add(list, sizeof(list), "%s%s/%s: %s",
			    list[0] != '\0' ? "; " : "", route->backend->node,
			    route->backend->name, reason);
	}
	if (str_copy(ticket->result.excluded, sizeof(ticket->result.excluded),
	    list) != 0)
		str_fmt(ticket->result.excluded,
		    sizeof(ticket->result.excluded), "%s...", CLIP(list,
		    sizeof(ticket->result.excluded) - sizeof("...")));
}

void
replica_learn(struct ticket *ticket)
{
	struct sched_route *route = ticket->route;
	struct replica_needs *needs = &ticket->needs;
	uint32_t context = context_for(route, needs) + 1;

	if (ticket->report.declined == TICKET_DECLINED_CAPABILITY) {
		route->replica.rejected |= (uint8_t)ticket->report.demanded;
		route->replica.unsupported |= route->replica.rejected;
		route->model->unsupported |= route->replica.unsupported;
		needs->proven_capabilities |= ticket->report.demanded;
	} else if (ticket->report.declined == TICKET_DECLINED_CONTEXT) {
		context = MAX(ticket->report.demanded, context);
		needs->proven_context = MAX(context, needs->proven_context);
	}
}

void
replica_keep_context(struct ticket *ticket, const struct sched_route *route)
{
	struct replica_needs *needs = &ticket->needs;

	needs->proven_context = MAX(needs->proven_context,
	    MIN(needs->context, context_for(route, needs)));
}

void
replica_outdate(struct sched_route *route, int64_t now_ms)
{
	route->replica.outdated_ms = now_ms + OUTDATED_MS;
	route->replica.identity.is_stale = true;
}

/* This is the order of weights_choose(), with other clusters last. */
static bool
precedes(const struct sched_route *one, const struct sched_route *other)
{
	if (one->in_remote_cluster != other->in_remote_cluster)
		return other->in_remote_cluster;
	return one->in_service != other->in_service ? one->in_service :
	    weights_order_backends(one->backend->node, one->backend->name,
	    other->backend->node, other->backend->name) < 0;
}

/*
 * Until the leader has recorded a name, every router makes the same choice, and
 * keeps it from its first request for as long as a replica has those weights.
 */
void
replica_review_embedding(struct sched_model *model)
{
	struct model_embedding *embedding = &model->embedding;
	const struct sched_route *route, *first = NULL;
	enum weights_relation relation;
	bool stays = false;

	if (model->count == 0)
		return;
	if (embedding->given != SCHEDULE_UNREAD || !embedding->has_state)
		embedding->record = embedding->given;
	embedding->has_state |= embedding->given != SCHEDULE_UNREAD;
	if (embedding->record == SCHEDULE_RECORDED ||
	    embedding->record == SCHEDULE_UNREAD)
		return;
	for (uint32_t i = 0; i < model->count; i++) {
		route = model->routes[i];
		relation = weights_compare(&route->replica.identity,
		    &embedding->weights);
		stays |= relation == WEIGHTS_SAME ||
		    weights_are_pending(&route->replica.identity, relation);
		/* Its hash or probe lets equal replicas take requests too. */
		if (relation == WEIGHTS_SAME)
			weights_add_evidence(&embedding->weights,
			    &route->replica.identity);
		if (first == NULL || precedes(route, first))
			first = route;
	}
	if (first != NULL &&
	    (!stays || !embedding->is_used || model->count == 1))
		embedding->weights = first->replica.identity;
}

bool
schedule_embedding(const struct schedule *schedule, const char *name,
    struct schedule_embedding *embedding)
{
	const struct sched_model *model = routes_model(&schedule->routes, name);
	const struct replica_needs needs = { .embeds = true };
	const struct sched_route *route, *rival = NULL;

	if (model == NULL || model->count == 0)
		return false;
	*embedding = (struct schedule_embedding){
		.weights = model->embedding.weights,
		.is_unknown = model->embedding.record == SCHEDULE_UNREAD };
	for (uint32_t i = 0; i < model->count; i++) {
		route = model->routes[i];
		if (!route->in_service || route->draining)
			continue;
		if (check_weights(route, &needs) == REPLICA_SUITS)
			return true;
		if (!route->in_remote_cluster &&
		    (rival == NULL || precedes(route, rival)))
			rival = route;
	}
	if (rival != NULL)
		str_setf(embedding->rival, sizeof(embedding->rival), "%s/%s",
		    rival->backend->node, rival->backend->name);
	return true;
}
