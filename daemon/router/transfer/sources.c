#include "router/transfer/sources.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "lib/buf.h"
#include "lib/str.h"
#include "protocol/json_output.h"
#include "replica/model_name.h"
#include "router/engine/shared_state.h"
#include "router/engine/worker.h"
#include "router/transfer/state.h"
#include "router/upstream/subrequest.h"

#define TARGET_BYTES	1024
#define TIMEOUT_MS	60000
#define AGAIN_MS	1000
/* The interval during IDLE_MS, when simultaneous receivers find each other. */
#define SOON_MS		200
/* The wait for a slot if no other node is receiving the model. */
#define IDLE_MS		5000
/* The wait if all receivers are waiting, as when a slot holder has died. */
#define WAITING_MS	30000
/* Attempts for an unreachable source, which may be restarting. */
#define MISSES_MAX	30
/* The timeout of a query for an unlisted replica, and of all its retries. */
#define REFRESH_MS	10000
#define REFRESH_ALL_MS	30000

struct source_search {
	uv_timer_t		 again;		/* must be first */
	struct worker		*worker;
	struct subrequest	*subrequest;
	struct fanout		*refresh;	/* see begin_refresh() */
	struct backend_ref	 target;
	char			 model[SCHEDULE_MODEL_BYTES];
	sources_found		*found;
	void			*context;
	struct holders		 holders;
	/* Sources that granted a slot. */
	struct source_peers	 peers;
	/* The source queried last. */
	const struct source_peer	*peer;
	/* Sources queried, complete ones first. */
	size_t			 asked;
	size_t			 wanted;	/* slots to acquire */
	uint64_t		 begun_ms, progress_ms;
	unsigned int		 misses;
	uint64_t		 jitter;	/* random number */
	char			*manifest;
	size_t			 manifest_bytes;
	char			 why[REGISTRY_ERROR_BYTES];
	bool			 exists;	/* a replica has been seen */
	bool			 full;		/* a source had no slot */
	bool			 missed;	/* a source was unreachable */
	struct search_options	 options;
};

void
sources_stop(struct source_search *search)
{
	if (search->subrequest != NULL)
		subrequest_stop(search->subrequest);
	if (search->refresh != NULL)
		fanout_stop(search->refresh);
	free(search->manifest);
	uv_close((uv_handle_t *)&search->again, worker_free_handle);
}

static void
finish_search(struct source_search *search)
{
	const struct sources sources = { &search->peers,
		search->manifest, search->manifest_bytes,
		search->why[0] == '\0' && search->missed ?
		"the nodes that have the model do not respond" : search->why,
		search->missed };

	/* The memory is freed later by the loop. */
	search->manifest = NULL;
	sources_stop(search);
	search->found(search->context, &sources);
}

/* Start a round.  Concurrent receivers each take their share of the slots. */
static void
begin_round(struct source_search *search)
{
	struct holders *holders = &search->holders;
	struct catalog catalog = { 0 };

	search->asked = search->peers.count = 0;
	search->full = false;
	(void)shared_state_catalog(search->worker->router->shared, &catalog);
	holders_find(holders, &catalog, &search->target, search->model,
	    worker_random(search->worker));
	catalog_free(&catalog);
	holders->on_target = holders->on_target && !search->options.repair;
	search->exists |= holders->whole_count > 0 || holders->silent;
	search->missed = search->exists && holders->whole_count == 0;
	search->wanted = holders->whole_count / (holders->receivers + 1);
	search->wanted += search->wanted == 0;
	if (holders->receiving)
		search->progress_ms = uv_now(&search->worker->loop);
}

/* Return the next source or NULL.  Partial replicas are the last resort. */
static const struct source_peer *
next_source(struct source_search *search)
{
	const struct holders *holders = &search->holders;
	size_t i = search->asked++;

	if (search->peers.count == search->wanted)
		return NULL;
	if (i < holders->whole_count)
		return &holders->whole[i];
	i -= holders->whole_count;
	return search->options.whole || !search->full ||
	    search->peers.count > 0 || i == holders->coming_count ?
	    NULL : &holders->coming[i];
}

static void	query_next(struct source_search *search);
static void	on_again(uv_timer_t *timer);

static void
on_refreshed(void *context, const struct fanout_response *responses,
    size_t count)
{
	struct source_search *search = context;
	struct worker *worker = search->worker;
	bool incomplete = false;

	search->refresh = NULL;
	for (size_t i = 0; i < count; i++) {
		if (responses[i].error != 0 || responses[i].status > 501) {
			incomplete = true;
		} else if (responses[i].status == 200) {
			shared_state_add_model(worker->router->shared,
			    &responses[i].target, search->model);
			search->exists = true;
		}
	}
	begin_round(search);
	if (incomplete && !search->exists &&
	    uv_now(&worker->loop) < search->begun_ms + REFRESH_ALL_MS)
		uv_timer_start(&search->again, on_again, AGAIN_MS, 0);
	else
		query_next(search);
}

/*
 * A new model reaches the catalog late, and its name may be private, so query
 * the Ollama servers of the other nodes before resorting to the registry.
 * Returns false if no query was sent.
 */
static bool
begin_refresh(struct source_search *search)
{
	char *body = json_output_text(json_pack("{s:s}", "model",
	    search->model));
	const struct catalog_backend *backend;
	struct subrequest_options *queries;
	struct catalog catalog = { 0 };
	size_t count = 0;

	(void)shared_state_catalog(search->worker->router->shared, &catalog);
	queries = body == NULL ? NULL :
	    calloc(catalog.backend_count + 1, sizeof(*queries));
	for (size_t i = 0; queries != NULL && i < catalog.backend_count; i++) {
		backend = &catalog.backends[i];
		if (backend->responsive && !backend->agentless &&
		    (backend->kind & SCHEDULE_OLLAMA) != 0 &&
		    strcmp(backend->target.node, search->target.node) != 0)
			queries[count++] = (struct subrequest_options){
				.target = backend->target, .method = "POST",
				.path = "/api/show", .body = body,
				.length = strlen(body) };
	}
	search->refresh = fanout_start(search->worker, queries, count,
	    REFRESH_MS, on_refreshed, search);
	catalog_free(&catalog);
	free(queries);
	free(body);
	return search->refresh != NULL;
}

/* Ollama would pass the query for a cloud model on to its service. */
static bool
needs_refresh(const struct source_search *search)
{
	return search->holders.whole_count == 0 &&
	    !model_name_is_cloud(search->model) &&
	    uv_now(&search->worker->loop) <
	    search->progress_ms + REFRESH_ALL_MS;
}

static void
on_again(uv_timer_t *timer)
{
	struct source_search *search = (struct source_search *)timer;

	begin_round(search);
	if (search->holders.on_target)
		finish_search(search);
	else if (!needs_refresh(search) || !begin_refresh(search))
		query_next(search);
}

static void
accept_slot(struct source_search *search,
    const struct subrequest_response *response)
{
	if (search->manifest == NULL) {
		search->manifest = malloc(response->body_bytes + 1);
		if (search->manifest == NULL)
			return;
		memcpy(search->manifest, response->body, response->body_bytes);
		search->manifest_bytes = response->body_bytes;
	}
	search->peers.all[search->peers.count++] = *search->peer;
	search->peers.coming = search->asked > search->holders.whole_count;
	search->peers.contended |= strcmp(response->type,
	    UPLOAD_SOLE_TYPE) != 0;
}

static void
on_response(void *context, const struct subrequest_response *response)
{
	struct source_search *search = context;

	search->subrequest = NULL;
	if (response->error == 0 && response->status == 200)
		accept_slot(search, response);
	else if (response->status == UPLOAD_SLOTS_FULL)
		search->full = true;
	else if (response->status == 503 ||
	    (response->error != 0 && response->error != -ETIMEDOUT))
		search->missed = true;
	else if (search->asked <= search->holders.whole_count)
		registry_describe_error(search->why, search->peer,
		    response->body, response->body_bytes);
	query_next(search);
}

static void
query_next(struct source_search *search)
{
	const struct subrequest_events events = { .done = on_response,
		.context = search };
	char path[TARGET_BYTES];
	struct buf lines = { .text = path, .capacity = sizeof(path) - 1 };
	struct subrequest_options query = { .method = "GET", .path = path };
	uint64_t now_ms = uv_now(&search->worker->loop);
	size_t waiting = search->holders.receivers;

	search->peer = next_source(search);
	if (search->peer == NULL) {
		if (search->peers.count == 0 && (search->full ||
		    (search->missed && ++search->misses < MISSES_MAX)))
			uv_timer_start(&search->again, on_again, search->full &&
			    now_ms < search->begun_ms + IDLE_MS ?
			    SOON_MS : AGAIN_MS, 0);
		else
			finish_search(search);
		return;
	}
	buf_text(&lines, search->asked > search->holders.whole_count ?
	    "/api/v1/store/coming" : "/api/v1/store/manifest");
	registry_add_model(&lines, search->peer);
	/* Stagger the waiting nodes, so that the first can serve the others. */
	if (now_ms - search->progress_ms > (waiting == 0 ? IDLE_MS :
	    WAITING_MS + search->jitter % (3 * waiting) * AGAIN_MS))
		buf_text(&lines, "&full=yes");
	path[lines.length] = '\0';
	query.target = search->peer->target;
	search->subrequest = subrequest_start(search->worker, &query,
	    TIMEOUT_MS, &events);
	if (search->subrequest == NULL)
		finish_search(search);
}

struct source_search *
sources_search(struct worker *worker, const struct backend_ref *target,
    const char *model, struct search_options options, sources_found *found,
    void *context)
{
	struct source_search *search = calloc(1, sizeof(*search));

	if (search == NULL)
		return NULL;
	search->worker = worker;
	search->target = *target;
	search->options = options;
	search->jitter = worker_random(worker);
	search->begun_ms = search->progress_ms = uv_now(&worker->loop);
	search->found = found;
	search->context = context;
	str_set(search->model, sizeof(search->model), model);
	begin_round(search);
	if (search->holders.on_target && !options.peers_only) {
		free(search);
		return NULL;
	}
	uv_timer_init(&worker->loop, &search->again);
	/* A replica that a plan has just pulled may not be listed here yet. */
	uv_timer_start(&search->again, on_again,
	    search->exists ? 0 : 2 * SOON_MS, 0);
	return search;
}
