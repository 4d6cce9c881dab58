#include "router/proxy/alias.h"

#include <math.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "lib/hash.h"
#include "lib/json_writer.h"
#include "lib/str.h"
#include "replica/model_name.h"
#include "replica/name.h"
#include "router/engine/endpoint.h"
#include "router/engine/request.h"
#include "router/engine/response.h"
#include "router/engine/worker.h"
#include "router/proxy/cloud_model.h"
#include "router/proxy/forward.h"
#include "router/proxy/forward_phases.h"
#include "schedule/schedule.h"
#include "translate/translator.h"

/* How well a model would serve the request, from best to worst. */
enum fitness {
	FIT_READY,
	FIT_QUEUED,
	FIT_UNSUITED,
	FIT_UNHEALTHY,
	/* With this rating or a worse one, the request will be refused. */
	FIT_UNAVAILABLE,
	FIT_MISSING,
	/* These models are never selected. */
	FIT_FORBIDDEN,
	FIT_EXCLUDED
};

static const char *const reasons[] = {
	[FIT_QUEUED] = "queue limit reached",
	[FIT_UNSUITED] = "context too small or capability missing",
	[FIT_UNHEALTHY] = "unhealthy",
	[FIT_UNAVAILABLE] = "unavailable",
	[FIT_MISSING] = "not found",
	[FIT_FORBIDDEN] = "not allowed for the key",
	[FIT_EXCLUDED] = NULL,
};

struct rating {
	enum fitness	fitness;
	double		score;	/* breaks ties; the highest wins */
};

bool
alias_attach(struct request *request, const char *name)
{
	struct alias alias;

	/* Batch parts and peers always use real model names. */
	if (request->alias != NULL || request->part != NULL ||
	    request->caller.peer ||
	    !alias_table_find(&request->worker->router->aliases, name, &alias))
		return request->alias != NULL;
	/*
	 * If an alias shadows a real model, management requests apply to the
	 * model.
	 */
	if (request->endpoint->access > ACCESS_KEY &&
	    alias_list_has(&alias.models, name))
		return false;
	request->alias = calloc(1, sizeof(*request->alias));
	if (request->alias == NULL)
		return false;
	request->alias->alias = alias;
	request->alias->target = request->head.target;
	return true;
}

static bool
is_generating(const struct request *request)
{
	return request->kind != KIND_OTHER &&
	    !(request->fields.empty && request->dialect == DIALECT_OLLAMA);
}

/* Check that a joined name computes the same vectors as the first one. */
static bool
has_same_vectors(const struct request *request, const char *model)
{
	struct dispatch *dispatch = &request->worker->router->dispatch;
	struct schedule_embedding first, other;

	return DISPATCH_LOCKED(dispatch, schedule_embedding(dispatch->schedule,
	    alias_list_name(&request->alias->alias.models, 0), &first) &&
	    schedule_embedding(dispatch->schedule, model, &other)) &&
	    weights_compare(&first.weights, &other.weights) == WEIGHTS_SAME;
}

/* Check the conditions that do not depend on the state of the backends. */
static enum fitness
check_permission(const struct request *request, size_t index)
{
	const struct alias_list *list = &request->alias->alias.models;
	const char *model = alias_list_name(list, index);

	/*
	 * Vectors and scores from different models cannot be compared, so never
	 * fall back for embeddings or for endpoints that may return them,
	 * unless the request refers to a conversation on that model.
	 */
	if (request->alias->failures[index] != NULL || (list->rank[index] > 0 &&
	    (request->kind == KIND_EMBED || request->kind == KIND_PASS) &&
	    !stored_response_continues(request, model)))
		return FIT_EXCLUDED;
	if (index > 0 && weights_path_embeds(request->head.path) &&
	    !has_same_vectors(request, model))
		return FIT_EXCLUDED;
	/* Only a provider is safe from a request that crashes servers. */
	if (ticket_is_spent(&request->ticket) &&
	    alias_hosted_part(model) == NULL)
		return FIT_EXCLUDED;
	/* An unlisted path could manage the account at a hosted provider. */
	if (alias_hosted_part(model) != NULL &&
	    endpoint_is_default(request->endpoint))
		return FIT_FORBIDDEN;
	return callers_allow(request->worker->router->callers, &request->caller,
	    model) && !cloud_model_is_denied(request, model) ? FIT_READY :
	    FIT_FORBIDDEN;
}

/* An alias can list a name that is too long for a request. */
static void
set_model(struct request *request, const char *model)
{
	if (str_copy(request->model, sizeof(request->model), model) != 0)
		model_name_shorten(request->model, model);
}

static struct prospect
query_scheduler(struct request *request, const char *model)
{
	struct dispatch *dispatch = &request->worker->router->dispatch;
	struct ticket ticket = { .model = model, .class = request->ticket.class,
		.kinds = request->dialect == DIALECT_SERVER ?
		    SCHEDULE_LLAMA_SERVER : SCHEDULE_ANY,
		.prompt_tokens = request->fields.prompt_tokens,
		.failures = request->ticket.failures,
		.pin_node = cloud_model_node(request, model),
		.wait.queued_ms = dispatch_now_ms() };
	char current[sizeof(request->model)];
	struct prospect prospect;

	/* forward_set_needs() looks up request->model in "routes". */
	str_set(current, sizeof(current), request->model);
	set_model(request, model);
	forward_set_needs(request, &ticket.needs);
	str_set(request->model, sizeof(request->model), current);
	uv_mutex_lock(&dispatch->mutex);
	prospect = prospect_of(dispatch->schedule, &ticket,
	    ticket.wait.queued_ms);
	uv_mutex_unlock(&dispatch->mutex);
	return prospect;
}

/*
 * Models with a free slot share requests in proportion to their slots.
 * Weighted rendezvous hashing keeps a chat on the model that has its prompt
 * cached.  Busy models have negative scores, and the shortest queue per slot
 * wins.
 */
static double
score_of(const struct prospect *prospect, const char *model, uint64_t seed)
{
	uint64_t hash = hash_mix(seed ^ name_hash_model(model));

	if (!prospect->free)
		return -(prospect->waiting + 1.0) / prospect->slots;
	return prospect->slots / -log(((double)(hash >> 12) + 0.5) / 0x1p52);
}

static struct rating
rate_model(struct request *request, size_t index, uint64_t seed)
{
	const struct alias *alias = &request->alias->alias;
	const char *model = alias_list_name(&alias->models, index);
	struct rating rating = { check_permission(request, index), 0 };
	struct prospect prospect;

	if (rating.fitness != FIT_READY)
		return rating;
	prospect = query_scheduler(request, model);
	if (!prospect.available)
		rating.fitness = prospect.known ? FIT_UNAVAILABLE : FIT_MISSING;
	else if (!is_generating(request))
		/* Only a local model can be described, loaded or unloaded. */
		rating.fitness = alias_hosted_part(model) != NULL ?
		    FIT_UNHEALTHY : FIT_READY;
	else if (!prospect.healthy)
		rating.fitness = FIT_UNHEALTHY;
	else if (!prospect.suits)
		rating.fitness = FIT_UNSUITED;
	else if (!prospect.free && prospect.waiting >= alias->queue_limit)
		rating.fitness = FIT_QUEUED;
	/* The request will wait if its model's server is coming back. */
	if (rating.fitness == FIT_UNAVAILABLE)
		rating.score = prospect.may_return;
	else if (is_generating(request))
		rating.score = score_of(&prospect, model, seed);
	return rating;
}

/* Rate the models up to the first ready one, and return the best index. */
static size_t
find_best(struct request *request, struct rating ratings[ALIAS_NAMES_MAX])
{
	const struct alias_list *list = &request->alias->alias.models;
	uint64_t seed = request->fields.chat != 0 ? request->fields.chat :
	    worker_random(request->worker);
	size_t i, best = 0;

	/*
	 * A stored conversation can continue only on the model that stored it.
	 */
	for (i = 0; i < list->count; i++)
		if (stored_response_continues(request,
		    alias_list_name(list, i)) &&
		    check_permission(request, i) == FIT_READY) {
			ratings[i].fitness = FIT_READY;
			return i;
		}
	ratings[0] = rate_model(request, 0, seed);
	for (i = 1; i < list->count && (ratings[best].fitness != FIT_READY ||
	    list->rank[i] == list->rank[best]); i++) {
		ratings[i] = rate_model(request, i, seed);
		/*
		 * If all queues are too long, choose the shortest at any rank.
		 */
		if (ratings[i].fitness < ratings[best].fitness ||
		    (ratings[i].fitness == ratings[best].fitness &&
		    ratings[i].score > ratings[best].score &&
		    (list->rank[i] == list->rank[best] ||
		    ratings[i].fitness == FIT_QUEUED ||
		    ratings[i].fitness == FIT_UNAVAILABLE)))
			best = i;
	}
	return best;
}

static void
describe_choice(struct request_alias *state, const struct rating *ratings)
{
	const struct alias_list *list = &state->alias.models;
	char *text = state->passed_over;
	const char *why;
	size_t i;

	text[0] = '\0';
	for (i = 0; i < list->count; i++) {
		why = state->failures[i] != NULL ? state->failures[i] :
		    reasons[ratings[i].fitness];
		if (why != NULL && i != state->chosen)
			str_add(text, sizeof(state->passed_over), "%s%s: %s",
			    text[0] != '\0' ? "; " : "",
			    alias_list_name(list, i), why);
	}
}

/*
 * Replace the model name in a JSON body.  The body itself must change, because
 * it is copied into batch parts and hashed for the cache.  Returns false if out
 * of memory.
 */
static bool
rewrite_body(struct request *request)
{
	static const char *const names[] = { "model", "name" };
	struct json_part values[2], old, whole = request_body(request);
	struct json_writer body = { 0 };

	if (model_name_identical(request->fields.model, request->model) ||
	    json_members(whole, names, values, 2, NULL) != 0)
		return true;
	old = values[json_part_has_text(values[0]) ? 0 : 1];
	if (old.at == NULL)
		return true;
	json_writer_add(&body, whole.at, (size_t)(old.at - whole.at));
	json_writer_string(&body, request->model);
	old.at += old.length;
	/* This includes the final NUL. */
	json_writer_add(&body, old.at,
	    (size_t)(whole.at + whole.length + 1 - old.at));
	if (body.failed) {
		json_writer_free(&body);
		return false;
	}
	request_set_body(request, body.bytes, body.length);
	str_set(request->fields.model, sizeof(request->fields.model),
	    request->model);
	(void)json_index_build(&request->fields.index, request_body(request));
	return true;
}

static bool
refuse_request(struct request *request, int status, const char *reason)
{
	char why[256];

	str_fmt(why, sizeof(why), "'%s' is an alias, %s",
	    request->alias->alias.name, reason);
	request->model[0] = '\0';
	response_error(request, status, why);
	return false;
}

bool
alias_select(struct request *request)
{
	struct request_alias *state = request->alias;
	struct rating ratings[ALIAS_NAMES_MAX] = { 0 };

	if (request->endpoint->access > ACCESS_KEY)
		return refuse_request(request, 400, "not a model; name one of "
		    "its models, which droverctl aliases lists");
	state->chosen = find_best(request, ratings);
	if (ratings[state->chosen].fitness >= FIT_FORBIDDEN)
		return refuse_request(request, 403, "and no model that could "
		    "serve this request is allowed for your key; see "
		    "drover-aliases(7)");
	describe_choice(state, ratings);
	set_model(request,
	    alias_list_name(&state->alias.models, state->chosen));
	request->model_replaced = true;
	if (rewrite_body(request))
		return true;
	response_error(request, 503, "out of memory");
	return false;
}

/* A request is pinned to the only backend that has its stored conversation. */
static bool
may_change_model(const struct request *request)
{
	return request->alias != NULL && request->ticket.pin_backend == NULL;
}

bool
alias_has_fallback(const struct request *request)
{
	const struct request_alias *state = request->alias;
	size_t i;

	if (!may_change_model(request))
		return false;
	for (i = 0; i < state->alias.models.count; i++)
		if (i != state->chosen &&
		    check_permission(request, i) == FIT_READY)
			return true;
	return false;
}

/* Return why the model failed, or NULL if the request itself is invalid. */
static const char *
describe_failure(const struct request *request)
{
	const struct forward *forward = request->forward;

	if (request->ticket.report.declined == TICKET_DECLINED_CONTEXT)
		return "context too small";
	if (request->ticket.report.declined == TICKET_DECLINED_QUOTA)
		return "quota exceeded";
	if (request->ticket.report.declined == TICKET_DECLINED_CAPABILITY)
		return "capability missing";
	if (forward->is_error && forward->status == 400)
		return NULL;
	return request->ticket.result.attempts > 0 ? "failed" : "unavailable";
}

/* Prepare the request to be resolved again. */
static void
release_model(struct request *request)
{
	forward_drop(request);
	/* The cache must not store the response under the first model. */
	if (request->filter != NULL)
		request->filter->end(request);
	translator_free(request->translation);
	request->translation = NULL;
	request->translates = false;
	request->head.target = request->alias->target;
	request->routing.lookup_ms += request->ticket.result.waited_ms;
	request->ticket = (struct ticket){
		.failures = request->ticket.failures };
}

bool
alias_reconsider(struct request *request)
{
	struct rating ratings[ALIAS_NAMES_MAX] = { 0 };

	/* Only a wait can have changed the ratings. */
	if (!may_change_model(request) || request->started ||
	    request->ticket.result.waited_ms == 0 ||
	    ratings[find_best(request, ratings)].fitness >= FIT_UNSUITED ||
	    ratings[request->alias->chosen].fitness != FIT_UNSUITED)
		return false;
	(void)dispatch_end(request->forward, TICKET_NEUTRAL, false);
	release_model(request);
	return true;
}

bool
alias_fall_back(struct request *request)
{
	struct request_alias *state = request->alias;
	struct rating ratings[ALIAS_NAMES_MAX];

	if (!may_change_model(request) || request->started ||
	    !is_generating(request))
		return false;
	state->failures[state->chosen] = describe_failure(request);
	/*
	 * If no other model can serve the request, report this model's error.
	 */
	if (state->failures[state->chosen] == NULL ||
	    ratings[find_best(request, ratings)].fitness >= FIT_UNAVAILABLE) {
		state->failures[state->chosen] = NULL;
		return false;
	}
	release_model(request);
	return true;
}
