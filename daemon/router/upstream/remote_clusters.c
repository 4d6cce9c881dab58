#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <openssl/ssl.h>
#include <uv.h>

#include "backend/backend_ollama.h"
#include "config/config.h"
#include "lib/clock.h"
#include "lib/str.h"
#include "process/log.h"
#include "router/engine/router.h"
#include "router/engine/worker.h"
#include "router/upstream/remote_clusters.h"
#include "router/upstream/subrequest.h"
#include "router/upstream/upstream.h"
#include "tls/context.h"

#define POLL_MS		5000	/* polling interval */
#define RETRY_MS	1000	/* interval after a failure */
#define TIMEOUT_MS	5000

/* A remote cluster and its private state. */
struct member {
	struct remote_cluster cluster;
	SSL_CTX		*context;	/* NULL for plain HTTP */
	char		(*models)[SCHEDULE_MODEL_BYTES];
	int64_t		 due_ms;
	bool		 polling;
};

struct clusters {
	uv_mutex_t	 mutex;
	struct member	*members;
	size_t		 count;
	bool		 changed;
};

/*
 * Identifies the polled cluster by value, since the configuration may change
 * meanwhile.
 */
struct poll_job {
	struct clusters	*clusters;
	char		 name[SCHEDULE_NAME_BYTES];
	char		 url[128];
};

/* Return the cluster, or NULL.  A NULL URL matches any.  Hold the mutex. */
static struct member *
find_cluster(const struct clusters *clusters, const char *name, const char *url)
{
	size_t i;

	for (i = 0; i < clusters->count; i++)
		if (strcmp(clusters->members[i].cluster.name, name) == 0 &&
		    (url == NULL || strcmp(clusters->members[i].cluster.url,
		    url) == 0))
			return &clusters->members[i];
	return NULL;
}

static void
init_cluster(struct member *member, const struct config_peer_entry *entry)
{
	struct remote_cluster *cluster = &member->cluster;
	char detail[TLS_DETAIL_BYTES];

	str_setf(cluster->name, sizeof(cluster->name), "%c%s", CLUSTERS_MARK,
	    entry->name);
	str_set(cluster->url, sizeof(cluster->url), entry->url);
	cluster->limit = (unsigned int)entry->limit;
	cluster->since_ns = clock_ns(CLOCK_REALTIME);
	if (http_url_parse(&cluster->address, cluster->url) != 0)
		log_warnx("cluster %s: invalid router address \"%s\"",
		    entry->name, entry->url);
	/* A router also serves the management API. */
	str_set(cluster->api, sizeof(cluster->api),
	    entry->api[0] != '\0' || !cluster->address.secure ?
	    entry->api : cluster->address.authority);
	str_set(cluster->ca, sizeof(cluster->ca), entry->ca);
	if (!cluster->address.secure)
		return;
	member->context = tls_public_context(entry->ca, detail);
	if (member->context == NULL)
		log_warnx("cluster %s: %s", entry->name, detail);
}

/* Carry over the state of a cluster that is still configured. */
static void
inherit_state(struct member *member, struct member *old)
{
	struct remote_cluster *cluster = &member->cluster;

	memcpy(cluster->message, old->cluster.message,
	    sizeof(cluster->message));
	cluster->state = old->cluster.state;
	cluster->since_ns = old->cluster.since_ns;
	cluster->model_count = old->cluster.model_count;
	member->models = old->models;
	member->polling = old->polling;
	old->models = NULL;
}

static void
free_members(struct member *members, size_t count)
{
	size_t i;

	for (i = 0; i < count; i++) {
		SSL_CTX_free(members[i].context);
		free(members[i].models);
	}
	free(members);
}

int
clusters_change(struct clusters *clusters, const struct config *config)
{
	size_t i, count = config->peer_count, old_count;
	struct member *members = calloc(count + 1, sizeof(*members)), *old;

	if (members == NULL)
		return -ENOMEM;
	for (i = 0; i < count; i++)
		init_cluster(&members[i], &config->peers[i]);
	uv_mutex_lock(&clusters->mutex);
	for (i = 0; i < count; i++) {
		old = find_cluster(clusters, members[i].cluster.name,
		    members[i].cluster.url);
		if (old != NULL)
			inherit_state(&members[i], old);
	}
	old = clusters->members;
	old_count = clusters->count;
	clusters->members = members;
	clusters->count = count;
	clusters->changed = true;
	uv_mutex_unlock(&clusters->mutex);
	free_members(old, old_count);
	return 0;
}

bool
clusters_changed(struct clusters *clusters)
{
	bool changed;

	uv_mutex_lock(&clusters->mutex);
	changed = clusters->changed;
	clusters->changed = false;
	uv_mutex_unlock(&clusters->mutex);
	return changed;
}

int
clusters_view(struct clusters *clusters, struct clusters_view *view)
{
	const struct member *member;
	size_t i, count = 1;

	memset(view, 0, sizeof(*view));
	uv_mutex_lock(&clusters->mutex);
	for (i = 0; i < clusters->count; i++)
		count += clusters->members[i].cluster.model_count;
	view->models = calloc(count, sizeof(view->models[0]));
	for (i = 0; view->models != NULL && i < clusters->count; i++) {
		member = &clusters->members[i];
		view->clusters[view->count++] = member->cluster;
		if (member->cluster.model_count > 0)
			memcpy(view->models + view->model_count,
			    member->models, member->cluster.model_count *
			    sizeof(view->models[0]));
		view->model_count += member->cluster.model_count;
	}
	uv_mutex_unlock(&clusters->mutex);
	return view->models == NULL ? -ENOMEM : 0;
}

/* Update a remote cluster's state. The mutex must be held. */
static void
set_state(struct clusters *clusters, struct member *member,
    enum drover_backend_state state, const char *message)
{
	struct remote_cluster *cluster = &member->cluster;

	member->due_ms = clock_ms(CLOCK_MONOTONIC) +
	    (state == DROVER_BACKEND_STATE_UP ? POLL_MS : RETRY_MS);
	if (cluster->state == state && strcmp(cluster->message, message) == 0)
		return;
	if (cluster->state != state)
		cluster->since_ns = clock_ns(CLOCK_REALTIME);
	cluster->state = state;
	str_clip(cluster->message, sizeof(cluster->message), message);
	clusters->changed = true;
	log_info("cluster %s: %s", cluster->name + 1,
	    state == DROVER_BACKEND_STATE_UP ? "the router is responding" :
	    message);
}

static bool
has_models(const struct member *member, const struct model_list *list)
{
	size_t i;

	if (member->cluster.model_count != list->count)
		return false;
	for (i = 0; i < list->count; i++)
		if (!model_name_identical(member->models[i],
		    list->models[i].name))
			return false;
	return true;
}

/* Replace a cluster's model list. If allocation fails, keep the old one. */
static void
store_models(struct clusters *clusters, struct member *member,
    const struct model_list *list)
{
	char (*models)[SCHEDULE_MODEL_BYTES];
	size_t i;

	if (has_models(member, list))
		return;
	models = calloc(list->count + 1, sizeof(models[0]));
	if (models == NULL)
		return;
	for (i = 0; i < list->count; i++)
		str_set(models[i], sizeof(models[i]), list->models[i].name);
	free(member->models);
	member->models = models;
	member->cluster.model_count = list->count;
	clusters->changed = true;
}

static void
handle_response(struct clusters *clusters, struct member *member,
    const struct subrequest_response *response)
{
	struct model_list list = { 0 };
	char message[96];

	if (response->error != 0) {
		bool silent = response->error == -ETIMEDOUT;

		set_state(clusters,
		    member, silent ? DROVER_BACKEND_STATE_SILENT :
		    DROVER_BACKEND_STATE_DOWN, silent ?
		    "the router is not responding" :
		    "the router is unreachable");
	} else if (response->status == 429 && member->models != NULL) {
		/* The polls share the key's limits with the requests. */
		set_state(clusters, member, DROVER_BACKEND_STATE_UP, "");
	} else if (response->status != 200) {
		str_fmt(message, sizeof(message), response->status == 401 ?
		    "the router refuses the key (status %d)" :
		    "the router responds with status %d", response->status);
		set_state(clusters, member, DROVER_BACKEND_STATE_ERROR,
		    message);
	} else if (ollama_parse_tags(response->body, response->body_bytes,
	    &list) != 0) {
		set_state(clusters, member, DROVER_BACKEND_STATE_ERROR,
		    "the response is not a list of models");
	} else {
		store_models(clusters, member, &list);
		set_state(clusters, member, DROVER_BACKEND_STATE_UP, "");
	}
	model_list_free(&list);
}

static void
on_response(void *context, const struct subrequest_response *response)
{
	struct poll_job *poll_job = context;
	struct clusters *clusters = poll_job->clusters;
	struct member *member;

	uv_mutex_lock(&clusters->mutex);
	member = find_cluster(clusters, poll_job->name, poll_job->url);
	if (member != NULL) {
		member->polling = false;
		/*
		 * -ENOENT means that the routing table lacks the cluster so
		 * far.
		 */
		if (response->error != -ENOENT)
			handle_response(clusters, member, response);
	}
	uv_mutex_unlock(&clusters->mutex);
	free(poll_job);
}

/* Return the next cluster that is due, or NULL.  The mutex must be held. */
static struct poll_job *
next_due(struct clusters *clusters, int64_t now_ms)
{
	struct poll_job *poll_job;
	struct member *member;
	size_t i;

	for (i = 0; i < clusters->count; i++) {
		member = &clusters->members[i];
		if (member->polling || now_ms < member->due_ms)
			continue;
		poll_job = calloc(1, sizeof(*poll_job));
		if (poll_job == NULL)
			return NULL;
		poll_job->clusters = clusters;
		memcpy(poll_job->name, member->cluster.name,
		    sizeof(poll_job->name));
		memcpy(poll_job->url, member->cluster.url,
		    sizeof(poll_job->url));
		member->polling = true;
		return poll_job;
	}
	return NULL;
}

/* Poll the clusters that are due.  Only one worker may call this. */
static void
clusters_poll(struct worker *worker)
{
	struct clusters *clusters = worker->router->clusters;
	struct subrequest_options query = { .method = "GET",
		.path = "/api/tags" };
	struct subrequest_events events = { .done = on_response };
	struct poll_job *poll_job;

	for (;;) {
		uv_mutex_lock(&clusters->mutex);
		poll_job = next_due(clusters, clock_ms(CLOCK_MONOTONIC));
		uv_mutex_unlock(&clusters->mutex);
		if (poll_job == NULL)
			return;
		memcpy(query.target.node, worker->router->node,
		    sizeof(query.target.node));
		memcpy(query.target.backend, poll_job->name,
		    sizeof(query.target.backend));
		events.context = poll_job;
		if (subrequest_start(worker, &query, TIMEOUT_MS, &events) ==
		    NULL)
			on_response(poll_job, &(struct subrequest_response){
			    .error = -ENOENT });
	}
}

struct tls *
clusters_session(struct clusters *clusters, const char *name)
{
	const struct member *member;
	struct tls *tls = NULL;

	uv_mutex_lock(&clusters->mutex);
	member = find_cluster(clusters, name, NULL);
	if (member != NULL && member->context != NULL)
		tls = tls_new_client_of(member->context,
		    member->cluster.address.host);
	uv_mutex_unlock(&clusters->mutex);
	return tls;
}

static int
init_clusters(struct router *router)
{
	router->clusters = calloc(1, sizeof(*router->clusters));
	if (router->clusters == NULL)
		return -ENOMEM;
	uv_mutex_init(&router->clusters->mutex);
	return clusters_change(router->clusters, atomic_load(&router->config));
}

static void
on_tick(struct worker *worker)
{
	upstream_sweep(worker, worker->left);
	if (worker->number == 0 && !worker->left)
		clusters_poll(worker);
}

static bool
is_busy(const struct worker *worker)
{
	return worker->kept_count > 0 ||
	    (worker->number == 0 && worker->config->peer_count > 0);
}

static void
on_leave(struct worker *worker)
{
	upstream_sweep(worker, true);
}

const struct router_module upstream_module = {
	.name = "upstream",
	.init = init_clusters,
	.worker_tick = on_tick,
	.worker_is_busy = is_busy,
	.worker_leave = on_leave,
};
