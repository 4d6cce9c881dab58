#include "lib/str.h"
#include "router/transfer/pull.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <jansson.h>

#include "backend/backend_llama.h"
#include "lib/json_get.h"
#include "router/engine/worker.h"
#include "router/transfer/gguf.h"
#include "router/transfer/progress.h"
#include "router/transfer/registry.h"
#include "router/transfer/sources.h"
#include "router/upstream/subrequest.h"

#define PEER_FAILURE	"cannot pull from the cluster: "
/* Timeout for a copy or a delete, which only touch manifests. */
#define STEP_MS		60000

struct model_fetch {
	struct worker		*worker;
	struct source_search	*search;	/* NULL once finished */
	struct subrequest	*subrequest;	/* the current step */
	struct registry		*registry;	/* NULL if not needed */
	struct subrequest_events	 events;
	uint64_t		 timeout_ms;
	struct subrequest_options	 query;		/* owns its strings */
	char			 model[SCHEDULE_MODEL_BYTES];
	struct source_peers	 peers;
	char			*manifest;
	size_t			 manifest_bytes;
	size_t			 tries; /* attempts to pull from peers */
	struct progress		 progress;
	char			 why[128];	/* error of the last attempt */
	bool			 repair;	/* restoring missing files */
	bool			 creates;	/* source is a bare GGUF file */
	char			 refusal[160];	/* why Ollama rejected it */
};

typedef void	step_done(void *context,
	    const struct subrequest_response *response);

void
pull_stop(struct model_fetch *fetch)
{
	if (fetch->search != NULL)
		sources_stop(fetch->search);
	if (fetch->subrequest != NULL)
		subrequest_stop(fetch->subrequest);
	if (fetch->registry != NULL)
		registry_stop(fetch->registry);
	free((char *)fetch->query.body);
	free(fetch->manifest);
	free(fetch);
}

static void
on_head(void *context, int status, const char *type)
{
	struct model_fetch *fetch = context;

	fetch->events.head(fetch->events.context, status, type);
}

static void
on_part(void *context, const char *bytes, size_t length)
{
	struct model_fetch *fetch = context;

	fetch->events.part(fetch->events.context, bytes, length);
}

static void
on_done(void *context, const struct subrequest_response *response)
{
	struct model_fetch *fetch = context;
	const struct subrequest_events events = fetch->events;

	fetch->subrequest = NULL;
	pull_stop(fetch);
	events.done(events.context, response);
}

/* Let Ollama pull from the model's own registry. */
static bool
pull_from_origin(struct model_fetch *fetch)
{
	const struct subrequest_events events = { .done = on_done,
	    .head = on_head,
		.part = on_part, .context = fetch };

	fetch->subrequest = subrequest_start(fetch->worker, &fetch->query,
	    fetch->timeout_ms, &events);
	return fetch->subrequest != NULL;
}

/* Send a progress line, whose only member is "status" or "error". */
static void
report_line(struct model_fetch *fetch, const char *kind, const char *before,
    const char *what)
{
	char text[256];
	json_t *line;
	char *whole;

	snprintf(text, sizeof(text), "%s%s", before, what);
	line = json_pack("{s:s}", kind, text);
	whole = line == NULL ? NULL : json_dumps(line, JSON_COMPACT);
	json_decref(line);
	if (whole != NULL) {
		on_head(fetch, 200, "application/x-ndjson");
		on_part(fetch, whole, strlen(whole));
		on_part(fetch, "\n", 1);
	}
	free(whole);
}

static void	try_next_source(struct model_fetch *fetch);

/*
 * Query the target Ollama.  Consumes the body, which is NULL if out of memory.
 */
static bool
query_target(struct model_fetch *fetch, const char *method, const char *path,
    json_t *body, uint64_t timeout_ms, const struct subrequest_events *events)
{
	struct subrequest_options query = { .target = fetch->query.target,
		.method = method, .path = path };
	char *text = body == NULL ? NULL : json_dumps(body, JSON_COMPACT);

	json_decref(body);
	query.body = text;
	query.length = text == NULL ? 0 : strlen(text);
	fetch->subrequest = text == NULL ? NULL :
	    subrequest_start(fetch->worker, &query, timeout_ms, events);
	free(text);
	return fetch->subrequest != NULL;
}

/*
 * Handle a failed pull from peers. A single source may succeed where several
 * together failed. Do not retry if Ollama cannot reach our loopback address,
 * for example from a container.
 */
static void
fail_peer_pull(struct model_fetch *fetch, const char *why)
{
	if (strstr(why, "dial tcp") != NULL)
		fetch->peers = (struct source_peers){ .count = 0 };
	if (fetch->registry != NULL)
		registry_stop(fetch->registry);
	fetch->registry = NULL;
	if (why[0] != '\0')
		report_line(fetch, "status", PEER_FAILURE, why);
	try_next_source(fetch);
}

static void
finish_peer_pull(struct model_fetch *fetch)
{
	static const char success[] = "{\"status\":\"success\"}\n";
	static const struct subrequest_response whole = { .status = 200,
	    .type = "",
		.body = "" };

	if (fetch->refusal[0] == '\0')
		on_part(fetch, success, sizeof(success) - 1);
	else
		report_line(fetch, "error", "Ollama cannot create a model from "
		    "the llama-server's file: ", fetch->refusal);
	on_done(fetch, &whole);
}

/*
 * Continue after deleting the temporary name. On failure it is removed later.
 */
static void
on_removed(void *context, const struct subrequest_response *response)
{
	struct model_fetch *fetch = context;

	(void)response;
	fetch->subrequest = NULL;
	finish_peer_pull(fetch);
}

static void
on_named(void *context, const struct subrequest_response *response)
{
	struct model_fetch *fetch = context;
	const struct subrequest_events events = { .done = on_removed,
		.context = fetch };

	fetch->subrequest = NULL;
	/* The file arrived intact, so another attempt would not help. */
	if (fetch->creates && response->error == 0 && response->status != 200)
		llama_parse_error(response->body, response->body_bytes,
		    fetch->refusal, sizeof(fetch->refusal));
	if (fetch->refusal[0] == '\0' &&
	    (response->error != 0 || response->status != 200))
		fail_peer_pull(fetch, "Ollama could not name the model");
	else if (!query_target(fetch, "DELETE", "/api/delete", json_pack(
	    "{s:s}", "model", registry_name(fetch->registry)), STEP_MS,
	    &events))
		finish_peer_pull(fetch);
}

/* For a bare file, Ollama creates the model and detects its template. */
static void
name_model(struct model_fetch *fetch)
{
	const struct subrequest_events events = { .done = on_named,
		.context = fetch };
	char digest[STORE_DIGEST_BYTES];
	bool asked;

	fetch->creates = gguf_of_manifest(digest, fetch->manifest,
	    fetch->manifest_bytes);
	if (fetch->creates)
		asked = query_target(fetch, "POST", "/api/create", json_pack(
		    "{s:s, s:b, s:{s:s}}", "model", fetch->model, "stream", 0,
		    "files", "model.gguf", digest), fetch->timeout_ms, &events);
	else
		asked = query_target(fetch, "POST", "/api/copy", json_pack(
		    "{s:s, s:s}", "source", registry_name(fetch->registry),
		    "destination", fetch->model), STEP_MS, &events);
	if (!asked)
		fail_peer_pull(fetch, "out of memory");
}

/* Hold back success and error lines, because more steps follow. */
static void
handle_line(struct model_fetch *fetch)
{
	const struct progress *progress = &fetch->progress;

	if (progress->failed)
		str_copy(fetch->why, sizeof(fetch->why), progress->message);
	else if (!progress->success)
		on_part(fetch, progress->line, progress->line_bytes);
}

static void
on_peer_pull_part(void *context, const char *bytes, size_t length)
{
	struct model_fetch *fetch = context;

	while (progress_line(&fetch->progress, &bytes, &length))
		handle_line(fetch);
}

static void
on_peer_pull_done(void *context, const struct subrequest_response *response)
{
	struct model_fetch *fetch = context;

	fetch->subrequest = NULL;
	if (progress_finish(&fetch->progress))
		handle_line(fetch);
	if (response->error == 0 && fetch->progress.success)
		name_model(fetch);
	else
		fail_peer_pull(fetch, fetch->why[0] != '\0' ? fetch->why :
		    "Ollama aborted the transfer");
}

/* Pull from all sources together at first, then from each one alone. */
static bool
pull_from_peers(struct model_fetch *fetch)
{
	const struct subrequest_events events = { .done = on_peer_pull_done,
		.part = on_peer_pull_part, .context = fetch };
	struct source_peers peers = fetch->peers;
	const struct registry_options options = { &fetch->query.target,
		fetch->model, fetch->manifest, fetch->manifest_bytes, &peers };

	if (peers.count == 0 || fetch->tries > peers.count)
		return false;
	if (fetch->tries > 0) {
		peers.all[0] = fetch->peers.all[fetch->tries - 1];
		peers.count = 1;
		peers.alone = true;
	}
	fetch->tries++;
	memset(&fetch->progress, 0, sizeof(fetch->progress));
	fetch->why[0] = '\0';
	if (registry_start(&fetch->registry, fetch->worker, &options) != 0)
		return false;
	report_line(fetch, "status", "pulling from node ",
	    peers.all[0].target.node);
	return query_target(fetch, "POST", "/api/pull", json_pack("{s:s, s:b}",
	    "model", registry_name(fetch->registry), "insecure", 1),
	    fetch->timeout_ms, &events);
}

static void	on_found(void *context, const struct sources *found);

static bool
begin_search(struct model_fetch *fetch, bool whole)
{
	fetch->peers = (struct source_peers){ .count = 0 };
	fetch->tries = 0;
	fetch->search = sources_search(fetch->worker, &fetch->query.target,
	    fetch->model, (struct search_options){ whole, fetch->repair },
	    on_found, fetch);
	return fetch->search != NULL;
}

static void
try_next_source(struct model_fetch *fetch)
{
	static const struct subrequest_response no_memory = {
	    .error = -ENOMEM };

	/*
	 * Data relayed from a spool was unverified, so look for complete
	 * replicas.
	 */
	if (fetch->peers.coming && fetch->tries > 0 &&
	    begin_search(fetch, true))
		return;
	if (!pull_from_peers(fetch) && !pull_from_origin(fetch))
		on_done(fetch, &no_memory);
}

static void
on_found(void *context, const struct sources *found)
{
	struct model_fetch *fetch = context;

	fetch->search = NULL;
	free(fetch->manifest);
	fetch->manifest = malloc(found->manifest_bytes + 1);
	if (fetch->manifest != NULL && found->peers->count > 0) {
		memcpy(fetch->manifest, found->manifest, found->manifest_bytes);
		fetch->manifest_bytes = found->manifest_bytes;
		fetch->peers = *found->peers;
	} else if (found->why[0] != '\0')
		report_line(fetch, "status", PEER_FAILURE, found->why);
	try_next_source(fetch);
}

static bool
is_repair(const struct subrequest_options *query)
{
	json_t *body = json_loadb(query->body, query->length, 0, NULL);
	bool repair = json_get_flag(body, "repair");

	json_decref(body);
	return repair;
}

struct model_fetch *
pull_start(struct worker *worker, const struct subrequest_options *query,
    const char *model, uint64_t timeout_ms,
    const struct subrequest_events *events)
{
	struct model_fetch *fetch = calloc(1, sizeof(*fetch));
	char *body = malloc(query->length + 1);

	if (fetch == NULL || body == NULL) {
		free(fetch);
		free(body);
		return NULL;
	}
	memcpy(body, query->body, query->length);
	fetch->worker = worker;
	fetch->events = *events;
	fetch->timeout_ms = timeout_ms;
	fetch->query = *query;
	fetch->query.body = body;
	fetch->query.path = "/api/pull";
	fetch->repair = is_repair(query);
	str_copy(fetch->model, sizeof(fetch->model), model);
	report_line(fetch, "status", "looking for the model on other nodes",
	    "");
	if (begin_search(fetch, false) || pull_from_origin(fetch))
		return fetch;
	pull_stop(fetch);
	return NULL;
}
