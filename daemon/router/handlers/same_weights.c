/*
 * The model lists show each name once, so a client cannot see that it denotes
 * different weights on different backends.  Changes to such a name are refused.
 * The backends are queried, because the catalog can be 30 seconds old.
 */
#include <stdlib.h>
#include <string.h>

#include <jansson.h>

#include "backend/backend_ollama.h"
#include "lib/str.h"
#include "protocol/json_output.h"
#include "replica/weights.h"
#include "router/engine/request.h"
#include "router/engine/response.h"
#include "router/engine/worker.h"
#include "router/handlers/common.h"
#include "router/upstream/subrequest.h"

#define TIMEOUT_MS	10000
#define NAMES_MAX	2

struct weights_check {
	struct request	*request;
	struct fanout	*fanout;
	void		(*next)(struct request *request);
	char		 names[NAMES_MAX][SCHEDULE_MODEL_BYTES];
	size_t		 name_count;
};

/* One name on one backend. */
struct checked_replica {
	const struct backend_ref	*target;
	bool				 exists;
	struct backend_model		 model;
	/* The part of the model that the request depends on, or "". */
	const char			*content;
};

static bool
is_deletion(const struct weights_check *check)
{
	return strcmp(check->request->head.method, "DELETE") == 0;
}

static bool
is_copy(const struct weights_check *check)
{
	return check->request->endpoint->handler == handle_copy;
}

/* Read a backend's list and descriptions.  Returns false if it is silent. */
static bool
read_replicas(const struct weights_check *check,
    const struct fanout_response *responses,
    struct checked_replica replicas[NAMES_MAX])
{
	const struct fanout_response *shown = responses + 1;
	const struct backend_model *found;
	struct model_list stored = { 0 };
	char store[MANIFEST_STORE_BYTES];
	bool listed = responses->error == 0 && responses->status == 200 &&
	    ollama_parse_tags(responses->body, responses->body_bytes,
	    &stored) == 0;

	for (size_t i = 0; listed && i < check->name_count; i++, shown++) {
		found = model_list_lookup(&stored, check->names[i]);
		if (found == NULL)
			continue;
		/* These two requests change every backend that has the name. */
		replicas[i] = (struct checked_replica){ &responses->target,
			true, *found, is_deletion(check) || is_copy(check) ?
			replicas[i].model.definition :
			replicas[i].model.weights };
		/* A damaged model gets an error, but can still be deleted. */
		listed = shown->error == 0;
		if (listed && shown->status == 200)
			ollama_parse_show(shown->body, shown->body_bytes,
			    &replicas[i].model, store);
	}
	model_list_free(&stored);
	return listed;
}

static bool
differ(const struct checked_replica *one, const struct checked_replica *other)
{
	return one != NULL && other->exists && !weights_match(one->model.digest,
	    one->content, other->model.digest, other->content);
}

/* Return the index of a name whose replicas differ, or NAMES_MAX. */
static size_t
find_ambiguous(struct checked_replica (*all)[NAMES_MAX], size_t count)
{
	const struct checked_replica *first;

	for (size_t name = 0; name < NAMES_MAX; name++) {
		first = NULL;
		for (size_t i = 0; i < count; i++) {
			if (differ(first, &all[i][name]))
				return name;
			if (first == NULL && all[i][name].exists)
				first = &all[i][name];
		}
	}
	return NAMES_MAX;
}

/* A backend that lacks the source keeps its own model as the destination. */
static bool
would_diverge(struct checked_replica (*all)[NAMES_MAX], size_t count)
{
	const struct checked_replica *source = NULL;

	for (size_t i = 0; i < count; i++)
		if (all[i][0].exists)
			source = &all[i][0];
	for (size_t i = 0; i < count; i++)
		if (!all[i][0].exists && differ(source, &all[i][1]))
			return true;
	return false;
}

/* With "diverges", list the replicas as they would be after a copy. */
static void
refuse_name(const struct weights_check *check, size_t name, bool diverges,
    struct checked_replica (*all)[NAMES_MAX], size_t count)
{
	const struct checked_replica *replica;
	char list[1024] = "", why[sizeof(list) + 1024];

	for (size_t i = 0; i < count; i++) {
		replica = &all[i][diverges && all[i][0].exists ? 0 : name];
		if (replica->exists)
			str_add(list, sizeof(list), "%s%s/%s (weights %s)",
			    list[0] != '\0' ? ", " : "", replica->target->node,
			    replica->target->backend,
			    replica->model.weights[0] != '\0' ?
			    replica->model.weights : "unknown");
	}
	str_fmt(why, sizeof(why), "model '%s' %s different weights or settings "
	    "on %s; to act on one backend, set OLLAMA_HOST to that server, or "
	    "send the header Drover-Backend: NODE/BACKEND",
	    check->names[name],
	    diverges ? "would have" : "has", list);
	if (is_deletion(check))
		str_add(why, sizeof(why), ", or run: droverctl model remove %s "
		    "NODE/BACKEND -r REASON", check->names[name]);
	response_error(check->request, 409, why);
}

/* Returns false if the request was refused. */
static bool
judge_replicas(const struct weights_check *check,
    const struct fanout_response *responses,
    struct checked_replica (*all)[NAMES_MAX], size_t count)
{
	char why[2 * SCHEDULE_NAME_BYTES + 80];
	size_t name;

	for (size_t i = 0; i < count; i++, responses += 1 + check->name_count) {
		if (read_replicas(check, responses, all[i]))
			continue;
		str_fmt(why, sizeof(why), "cannot compare the replicas of the "
		    "model: %s/%s is not responding", responses->target.node,
		    responses->target.backend);
		response_error(check->request, 502, why);
		return false;
	}
	name = find_ambiguous(all, count);
	if (name < NAMES_MAX)
		refuse_name(check, name, false, all, count);
	else if (is_copy(check) && would_diverge(all, count))
		refuse_name(check, 1, true, all, count);
	else
		return true;
	return false;
}

static void
on_responses(void *context, const struct fanout_response *responses,
    size_t count)
{
	struct weights_check *check = context;
	size_t backends = count / (1 + check->name_count);
	struct checked_replica (*all)[NAMES_MAX] = calloc(backends,
	    sizeof(*all));

	check->request->gone = NULL;
	if (all == NULL)
		response_error(check->request, 503, "out of memory");
	else if (judge_replicas(check, responses, all, backends))
		check->next(check->request);
	free(all);
	free(check);
}

static void
on_gone(struct request *request)
{
	struct weights_check *check = request->context;

	fanout_stop(check->fanout);
	free(check);
}

/*
 * Select the backends that have one of the names, and return their number.  A
 * caller without a key changes only its own node, so the others do not count.
 */
static size_t
select_owners(const struct weights_check *check, const struct catalog *catalog,
    bool *chosen)
{
	const struct request *request = check->request;
	size_t count = 0, all = catalog->backend_count;

	for (size_t i = 0; i < check->name_count; i++)
		(void)catalog_owners(catalog, check->names[i], SCHEDULE_OLLAMA,
		    chosen + i * all);
	for (size_t i = 0; i < all; i++) {
		chosen[i] = (chosen[i] || chosen[all + i]) &&
		    (!request->caller.local ||
		    strcmp(catalog->backends[i].target.node,
		    request->worker->router->node) == 0);
		count += chosen[i];
	}
	return count;
}

/* Request each backend's list, followed by its description of each name. */
static struct fanout *
query_owners(struct weights_check *check, const struct catalog *catalog,
    const bool *chosen, size_t count)
{
	struct subrequest_options *queries = calloc(count * (1 + NAMES_MAX),
	    sizeof(*queries));
	char *bodies[NAMES_MAX] = { NULL };
	const struct backend_ref *target;
	struct fanout *fanout;
	size_t used = 0, k;

	for (k = 0; k < check->name_count; k++)
		bodies[k] = json_output_text(json_pack("{s:s}", "model",
		    check->names[k]));
	for (size_t i = 0; queries != NULL && i < catalog->backend_count; i++) {
		if (!chosen[i])
			continue;
		target = &catalog->backends[i].target;
		queries[used++] = (struct subrequest_options){
			.target = *target, .method = "GET",
			.path = "/api/tags" };
		for (k = 0; k < check->name_count; k++)
			queries[used++] = (struct subrequest_options){
				.target = *target, .method = "POST",
				.path = "/api/show", .body = bodies[k],
				.length = bodies[k] == NULL ? 0 :
				    strlen(bodies[k]) };
	}
	fanout = fanout_start(check->request->worker, queries, used, TIMEOUT_MS,
	    on_responses, check);
	for (k = 0; k < NAMES_MAX; k++)
		free(bodies[k]);
	free(queries);
	return fanout;
}

void
same_weights_require(struct request *request, const char *other,
    void (*next)(struct request *request))
{
	struct weights_check *check;
	struct catalog catalog = { 0 };
	size_t count = 0;
	bool *chosen, is_ready;

	if (request_header(request, "drover-backend")[0] != '\0') {
		next(request);
		return;
	}
	handle_catalog(request, &catalog);
	check = calloc(1, sizeof(*check));
	chosen = calloc(NAMES_MAX * catalog.backend_count + 1, sizeof(*chosen));
	is_ready = check != NULL && chosen != NULL;
	if (is_ready) {
		*check = (struct weights_check){ .request = request,
			.next = next, .name_count = other[0] != '\0' ? 2 : 1 };
		str_set(check->names[0], SCHEDULE_MODEL_BYTES, request->model);
		str_set(check->names[1], SCHEDULE_MODEL_BYTES, other);
		count = select_owners(check, &catalog, chosen);
	}
	if (count > 1)
		check->fanout = query_owners(check, &catalog, chosen, count);
	free(chosen);
	catalog_free(&catalog);
	if (count > 1 && check->fanout != NULL) {
		request->context = check;
		request->gone = on_gone;
		return;
	}
	free(check);
	if (is_ready && count < 2)
		next(request);
	else
		response_error(request, 503, "out of memory");
}
