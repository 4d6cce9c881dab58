#include "router/transfer/pull.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include <jansson.h>

#include "backend/backend_json.h"
#include "backend/backend_llama.h"
#include "backend/manifest_file.h"
#include "lib/json_get.h"
#include "lib/secret.h"
#include "lib/str.h"
#include "lib/utf8.h"
#include "protocol/json_output.h"
#include "router/engine/shared_state.h"
#include "router/engine/worker.h"
#include "router/transfer/sources.h"
#include "router/transfer/store_path.h"
#include "router/transfer/store_survey.h"
#include "router/upstream/subrequest.h"
#include "rules/line.h"

#define PEER_FAILURE	"cannot pull from the cluster: "
/* Timeout for a copy, a delete, or an upload that makes no progress. */
#define STEP_MS		60000
/* Blobs up to this size are uploaded without checking Ollama's store. */
#define SMALL_BYTES	65536
#define PROGRESS_MS	100
/* The limits of an upload; see on_upload_timer(). */
#define TRIAL_MS	3000
#define LEFT_MS		120000
#define LEFT_SEVERAL_MS	15000
/* The total time to wait for restarts of the target Ollama. */
#define RESTART_S	120

struct model_fetch {
	uv_timer_t		 timer;		/* must be first */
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
	/* Why the last attempt to pull from peers failed, or "". */
	char			 why[REGISTRY_ERROR_BYTES];
	char			 source_error[REGISTRY_ERROR_BYTES];
	json_t			*blobs;		/* sizes by digest */
	json_t			*senders;	/* see registry_options */
	void			*blob;		/* the next one to upload */
	const char		*digest;	/* the one being uploaded */
	uint64_t		 upload_ms;	/* when its upload started */
	char			 store[MANIFEST_STORE_BYTES];
	struct store_survey	*survey;	/* NULL unless it is running */
	json_t			*absent;	/* its result, or NULL */
	bool			 corrupt;	/* see on_uploaded() */
	bool			 upload_broke;
	bool			 is_private;	/* not from a registry */
	bool			 missed;	/* see struct sources */
	unsigned int		 waited_s;
	bool			 repair;	/* restoring missing files */
	bool			 peers_only;	/* never use the registry */
	bool			 creates;	/* source is a bare GGUF file */
	char			 refusal[160];	/* why Ollama rejected it */
};

void
pull_stop(struct model_fetch *fetch)
{
	if (fetch->search != NULL)
		sources_stop(fetch->search);
	if (fetch->subrequest != NULL)
		subrequest_stop(fetch->subrequest);
	registry_stop(fetch->registry);
	store_survey_stop(fetch->survey);
	json_decref(fetch->absent);
	free((char *)fetch->query.body);
	free(fetch->manifest);
	json_decref(fetch->blobs);
	json_decref(fetch->senders);
	uv_close((uv_handle_t *)&fetch->timer, worker_free_handle);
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

/* Send a progress line, and consume the object. */
static void
report_json(struct model_fetch *fetch, json_t *line)
{
	char *whole = json_output_text(line);

	if (whole != NULL) {
		on_head(fetch, 200, "application/x-ndjson");
		on_part(fetch, whole, strlen(whole));
		on_part(fetch, "\n", 1);
	}
	free(whole);
}

/* Send a progress line, whose only member is "status" or "error". */
static void
report_line(struct model_fetch *fetch, const char *kind, const char *before,
    const char *what)
{
	char text[256];

	str_fmt(text, sizeof(text), "%s%s", before, what);
	line_make(text);
	report_json(fetch, json_pack("{s:s}", kind, text));
}

static void	try_next_source(struct model_fetch *fetch);
static void	on_found(void *context, const struct sources *found);

/* Send the final line. */
static void
finish_pull(struct model_fetch *fetch, const char *kind, const char *before,
    const char *what)
{
	report_line(fetch, kind, before, what);
	on_done(fetch, &(struct subrequest_response){ .status = 200, .type = "",
	    .body = "" });
}

static bool
begin_search(struct model_fetch *fetch, bool whole)
{
	fetch->peers = (struct source_peers){ .count = 0 };
	fetch->tries = 0;
	fetch->search = sources_search(fetch->worker, &fetch->query.target,
	    fetch->model, (struct search_options){ whole, fetch->repair,
	    fetch->peers_only }, on_found, fetch);
	return fetch->search != NULL;
}

static void
reset_progress(struct model_fetch *fetch)
{
	memset(&fetch->progress, 0, sizeof(fetch->progress));
	subrequest_get_key(fetch->worker, &fetch->query.target,
	    fetch->progress.key);
}

/* Query the target Ollama.  Consumes the body. */
static bool
query_target(struct model_fetch *fetch, const char *method, const char *path,
    json_t *body, uint64_t timeout_ms, const struct subrequest_events *events)
{
	fetch->subrequest = subrequest_json(fetch->worker,
	    (struct subrequest_options){ .target = fetch->query.target,
	    .method = method, .path = path }, body, timeout_ms, events);
	return fetch->subrequest != NULL;
}

static void	on_restart_timer(uv_timer_t *timer);

/*
 * If the connection to the target Ollama broke, poll until Ollama is back and
 * return true.  The pull then starts again, with the data that Ollama has kept.
 */
static bool
await_restart(struct model_fetch *fetch, int error)
{
	fetch->subrequest = NULL;
	if ((error != -EPIPE && (error == 0 || fetch->waited_s == 0) &&
	    (error != -ECONNREFUSED || !fetch->upload_broke)) ||
	    ++fetch->waited_s > RESTART_S ||
	    atomic_load(&fetch->worker->router->leaving))
		return false;
	registry_stop(fetch->registry);
	fetch->registry = NULL;
	report_line(fetch, "status", "waiting for Ollama to restart", "");
	return uv_timer_start(&fetch->timer, on_restart_timer, 1000, 0) == 0;
}

static void
on_restart_probe(void *context, const struct subrequest_response *response)
{
	struct model_fetch *fetch = context;

	if (await_restart(fetch, response->error))
		return;
	if (response->error != 0)
		finish_pull(fetch, "error", "the receiving Ollama stopped "
		    "during the transfer and did not restart", "");
	else if (!begin_search(fetch, false))
		try_next_source(fetch);
}

static void
on_restart_timer(uv_timer_t *timer)
{
	struct model_fetch *fetch = (struct model_fetch *)timer;

	if (!query_target(fetch, "GET", "/api/version", NULL, 5000,
	    &(struct subrequest_events){ .done = on_restart_probe,
	    .context = fetch }))
		finish_pull(fetch, "error", "out of memory", "");
}

/* Name the nodes that sent the blob whose digest Ollama has rejected. */
static void
blame_senders(struct model_fetch *fetch, const char *error)
{
	char text[REGISTRY_ERROR_BYTES] = "";
	const char *digest, *node;
	json_t *senders, *value;

	json_object_foreach(fetch->senders, digest, senders) {
		if (strstr(fetch->corrupt ? fetch->digest : error,
		    digest) == NULL)
			continue;
		json_object_foreach(senders, node, value)
			str_add(text, sizeof(text), "%s%s",
			    text[0] == '\0' ? " on node " : " or ", node);
		/* The next attempt starts without the rejected data. */
		json_object_clear(senders);
	}
	str_fmt(fetch->why, sizeof(fetch->why), "digest mismatch: a file of "
	    "the model%s is damaged", text);
}

/*
 * Handle a failed pull from peers. A single source may succeed where several
 * together failed. Do not retry if Ollama cannot reach our loopback address,
 * for example from a container.
 */
static void
fail_peer_pull(struct model_fetch *fetch, const char *why)
{
	size_t length = strlen(why);

	/* Ollama's message lacks the source, and often ends with the cause. */
	if (strstr(why, "digest mismatch") != NULL)
		blame_senders(fetch, why);
	else if (strstr(why, "max retries") != NULL &&
	    fetch->source_error[0] != '\0')
		str_clip(fetch->why, sizeof(fetch->why), fetch->source_error);
	else
		str_fmt(fetch->why, sizeof(fetch->why), "the receiving Ollama "
		    "reports: %s%s", length > 90 ? "..." : "",
		    why + (length > 90 ? utf8_boundary(why, length - 90) : 0));
	if (strstr(why, "dial tcp") != NULL)
		fetch->peers = (struct source_peers){ .count = 0 };
	registry_stop(fetch->registry);
	fetch->registry = NULL;
	report_line(fetch, "status", PEER_FAILURE, fetch->why);
	if (strstr(why, "no space left") != NULL)
		finish_pull(fetch, "error", "no space left in the model store "
		    "of node ", fetch->query.target.node);
	else
		try_next_source(fetch);
}

/* If the temporary name could not be deleted, it is removed later. */
static void
on_removed(void *context, const struct subrequest_response *response)
{
	struct model_fetch *fetch = context;

	(void)response;
	fetch->subrequest = NULL;
	if (fetch->corrupt)
		fail_peer_pull(fetch, "digest mismatch");
	else if (fetch->refusal[0] == '\0')
		finish_pull(fetch, "status", "success", "");
	else
		finish_pull(fetch, "error", "Ollama cannot create a model from "
		    "the llama-server's file: ", fetch->refusal);
}

/* A secret that has been truncated is harder to recognize. */
static void
record_refusal(struct model_fetch *fetch,
    const struct subrequest_response *response)
{
	char whole[4096] = "";

	llama_parse_error(response->body, response->body_bytes, whole,
	    sizeof(whole));
	secret_remove(whole, sizeof(whole), NULL, SECRET_MARK);
	backend_text_clean(fetch->refusal, sizeof(fetch->refusal), whole,
	    strlen(whole));
}

static void
on_named(void *context, const struct subrequest_response *response)
{
	struct model_fetch *fetch = context;

	if (await_restart(fetch, response->error))
		return;
	/* The file arrived intact, so another attempt would not help. */
	if (fetch->creates && response->error == 0 && response->status != 200)
		record_refusal(fetch, response);
	if (fetch->refusal[0] == '\0' &&
	    (response->error != 0 || response->status != 200))
		fail_peer_pull(fetch, "cannot name the model");
	else if (!query_target(fetch, "DELETE", "/api/delete", json_pack(
	    "{s:s}", "model", registry_name(fetch->registry)), STEP_MS,
	    &(struct subrequest_events){ on_removed, .context = fetch }))
		on_removed(fetch, NULL);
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
on_peer_pull_part(void *context, const char *bytes, size_t length)
{
	struct model_fetch *fetch = context;
	struct progress *progress = &fetch->progress;

	while (progress_line(progress, &bytes, &length))
		if (!progress->failed && !progress->success && !fetch->corrupt)
			on_part(fetch, progress->line, progress->line_bytes);
}

static void
on_peer_pull_done(void *context, const struct subrequest_response *response)
{
	struct model_fetch *fetch = context;

	if (await_restart(fetch, response->error))
		return;
	(void)progress_finish(&fetch->progress);
	/* This pull only gave a corrupt blob a name by which to delete it. */
	if (fetch->corrupt)
		on_named(fetch, response);
	else if (response->error == 0 && fetch->progress.success)
		name_model(fetch);
	else
		fail_peer_pull(fetch, fetch->progress.failed ?
		    fetch->progress.error : "the transfer was aborted");
}

/* If the peers failed first, their error is the one to report. */
static void
on_origin_done(void *context, const struct subrequest_response *response)
{
	struct model_fetch *fetch = context;

	if (await_restart(fetch, response->error))
		return;
	if (fetch->why[0] == '\0') {
		on_done(fetch, response);
		return;
	}
	(void)progress_finish(&fetch->progress);
	if (fetch->progress.success) {
		finish_pull(fetch, "status", "success", "");
		return;
	}
	report_line(fetch, "status", "cannot pull from the registry: ",
	    fetch->progress.message);
	finish_pull(fetch, "error", fetch->why, "; the registry failed too");
}

/* Let Ollama pull from the model's own registry. */
static bool
pull_from_origin(struct model_fetch *fetch)
{
	const struct subrequest_events events = { .done = on_origin_done,
		.head = on_head, .context = fetch,
		.part = fetch->why[0] != '\0' ? on_peer_pull_part : on_part };

	reset_progress(fetch);
	fetch->corrupt = false;
	fetch->subrequest = subrequest_start(fetch->worker, &fetch->query,
	    fetch->timeout_ms, &events);
	return fetch->subrequest != NULL;
}

/* A partial download is left to Ollama, which resumes it. */
static bool
should_upload(const struct model_fetch *fetch, const char *digest)
{
	return json_get_integer(fetch->blobs, digest) <= SMALL_BYTES ||
	    json_object_get(fetch->absent, digest) != NULL;
}

static void	upload_next(struct model_fetch *fetch);

/*
 * After a failure, the pull fetches the blob or reports the error.  Ollama
 * keeps a corrupt upload under its actual digest, and deletes blobs only with a
 * model, so such a blob is pulled as a model of its own and then deleted.
 */
static void
on_uploaded(void *context, const struct subrequest_response *response)
{
	struct model_fetch *fetch = context;
	const char *actual = strstr(response->body, "got \\\"sha256:");
	char digest[STORE_DIGEST_BYTES];

	subrequest_stop(fetch->subrequest);
	uv_timer_stop(&fetch->timer);
	registry_end_upload(fetch->registry);
	/* If Ollama now refuses the pull, wait for it to restart. */
	fetch->upload_broke |= response->error == -EPIPE;
	fetch->corrupt = actual != NULL;
	if (fetch->corrupt) {
		/* The error's text continues after the digest. */
		str_setf(digest, sizeof(digest), "%.*s", STORE_DIGEST_BYTES - 1,
		    strchr(actual, '"') + 1);
		registry_list_only(fetch->registry, digest);
	}
	upload_next(fetch);
}

static void
on_upload_writable(void *context)
{
	struct model_fetch *fetch = context;

	registry_upload(fetch->registry, fetch->subrequest, fetch->digest);
}

/*
 * Report progress as Ollama does.  Replace a slow upload with a download, which
 * can be resumed after an interruption, and can use several sources at once.
 */
static void
on_upload_timer(uv_timer_t *timer)
{
	struct model_fetch *fetch = (struct model_fetch *)timer;
	json_int_t size = json_get_integer(fetch->blobs, fetch->digest);
	json_int_t done = registry_uploaded(fetch->registry);
	double spent_ms = (double)(uv_now(timer->loop) - fetch->upload_ms);
	double limit_ms = fetch->peers.count > 1 ? LEFT_SEVERAL_MS : LEFT_MS;

	if (done < 0 || (spent_ms > TRIAL_MS &&
	    spent_ms * (double)(size - done) > limit_ms * (double)done))
		on_uploaded(fetch, &(struct subrequest_response){ .body = "" });
	else
		report_json(fetch, json_pack("{s:s+#, s:s, s:I, s:I}", "status",
		    "pulling ", strchr(fetch->digest, ':') + 1, 12, "digest",
		    fetch->digest, "total", size, "completed", done));
}

/*
 * Upload the next blob, or start the pull after the last one.  Ollama verifies
 * an upload as it arrives, whereas it reads a download a second time.
 */
static void
upload_next(struct model_fetch *fetch)
{
	char path[128];

	while (fetch->blob != NULL && !fetch->corrupt) {
		fetch->digest = json_object_iter_key(fetch->blob);
		fetch->blob = json_object_iter_next(fetch->blobs, fetch->blob);
		str_setf(path, sizeof(path), "/api/blobs/%s", fetch->digest);
		if (!should_upload(fetch, fetch->digest) ||
		    (fetch->subrequest = subrequest_start(fetch->worker,
		    &(struct subrequest_options){ .target = fetch->query.target,
		    .method = "POST", .path = path,
		    .length = json_get_integer(fetch->blobs, fetch->digest) },
		    STEP_MS, &(struct subrequest_events){ .done = on_uploaded,
		    .more = on_upload_writable, .context = fetch })) == NULL)
			continue;
		fetch->upload_ms = uv_now(&fetch->worker->loop);
		uv_timer_start(&fetch->timer, on_upload_timer, PROGRESS_MS,
		    PROGRESS_MS);
		return;
	}
	if (!query_target(fetch, "POST", "/api/pull", json_pack("{s:s, s:b}",
	    "model", registry_name(fetch->registry), "insecure", 1),
	    fetch->timeout_ms, &(struct subrequest_events){ .context = fetch,
	    .done = on_peer_pull_done, .part = on_peer_pull_part }))
		finish_pull(fetch, "error", "out of memory", "");
}

/* Pull from all sources together at first, then from each one alone. */
static bool
pull_from_peers(struct model_fetch *fetch)
{
	struct source_peers peers = fetch->peers;
	const struct registry_options options = { &fetch->query.target,
		fetch->model, fetch->manifest, fetch->manifest_bytes,
		fetch->blobs, fetch->source_error, fetch->senders };

	if (peers.count == 0 || json_object_size(fetch->blobs) == 0 ||
	    fetch->tries > peers.count)
		return false;
	if (fetch->tries > 0) {
		peers.all[0] = fetch->peers.all[fetch->tries - 1];
		peers.count = 1;
		peers.alone = true;
	}
	fetch->tries++;
	reset_progress(fetch);
	if (registry_start(&fetch->registry, fetch->worker, &options,
	    &peers) != 0)
		return false;
	report_line(fetch, "status", "pulling from node ",
	    peers.all[0].target.node);
	fetch->corrupt = false;
	upload_next(fetch);
	return true;
}

static void
try_next_source(struct model_fetch *fetch)
{
	/*
	 * Data relayed from a spool was unverified, so look for complete
	 * replicas.
	 */
	if (fetch->peers.coming && fetch->tries > 0 &&
	    begin_search(fetch, true))
		return;
	if (pull_from_peers(fetch))
		return;
	/* The registry would learn the name, and could have other weights. */
	if (fetch->peers_only)
		finish_pull(fetch, "error", fetch->why[0] != '\0' ? fetch->why :
		    "no other node that is up has the model", "");
	else if (fetch->is_private || fetch->missed)
		finish_pull(fetch, "error", fetch->why[0] != '\0' ? fetch->why :
		    "the transfer failed", "; the registry was not tried, "
		    "because the model may be private; if it is not, pull it "
		    "on the server's own port");
	else if (!pull_from_origin(fetch))
		finish_pull(fetch, "error", "out of memory", "");
}

/* Return a new object that maps the digests in a manifest to their sizes. */
static json_t *
parse_blob_sizes(const char *text, size_t length)
{
	json_t *manifest = json_loadb(text, length, 0, NULL), *layer;
	json_t *layers = json_object_get(manifest, "layers");
	json_t *config = json_object_get(manifest, "config");
	json_t *sizes = json_object();
	const char *digest;
	size_t i;

	if (json_is_array(layers) && json_is_object(config))
		json_array_append(layers, config);
	json_array_foreach(layers, i, layer) {
		digest = json_get_string(layer, "digest");
		if (digest != NULL && store_is_digest(digest) &&
		    json_get_integer(layer, "size") > 0)
			json_object_set(sizes, digest,
			    json_object_get(layer, "size"));
	}
	json_decref(manifest);
	return sizes;
}

/* End the pull if the model does not fit. */
static void
on_surveyed(void *context, json_t *absent, double needed, double free_bytes)
{
	struct model_fetch *fetch = context;
	char text[160];

	fetch->survey = NULL;
	fetch->absent = absent;
	if (isnan(free_bytes) || needed <= free_bytes) {
		try_next_source(fetch);
		return;
	}
	str_fmt(text, sizeof(text), "%.1f MB needed, %.1f MB free in %s",
	    needed / 1e6, free_bytes / 1e6, CLIP(fetch->store, 80));
	finish_pull(fetch, "error", "no space left for the model: ", text);
}

/*
 * The store is examined only if the core has just measured it, because a dead
 * file system would block.  Returns true if the survey has started.
 */
static bool
begin_survey(struct model_fetch *fetch)
{
	const struct backend_ref *target = &fetch->query.target;
	const struct router *router = fetch->worker->router;
	const char *runtime = router->options.runtime_directory;
	const struct catalog_backend *backend;
	struct catalog catalog = { 0 };
	struct store_reader reader;
	bool is_measured;

	(void)shared_state_catalog(router->shared, &catalog);
	backend = catalog_find_target(&catalog, target);
	is_measured = backend != NULL && !isnan(backend->free_bytes);
	catalog_free(&catalog);
	json_decref(fetch->absent);
	fetch->absent = NULL;
	if (!is_measured || json_object_size(fetch->blobs) == 0 ||
	    !manifests_find_store(runtime, target->backend, fetch->store))
		return false;
	store_reader_init(&reader, runtime, target->backend, fetch->store);
	fetch->survey = store_survey_start(&fetch->worker->loop, &reader,
	    fetch->blobs, on_surveyed, fetch);
	return fetch->survey != NULL;
}

static void
on_found(void *context, const struct sources *found)
{
	struct model_fetch *fetch = context;
	char digest[STORE_DIGEST_BYTES];

	fetch->search = NULL;
	free(fetch->manifest);
	json_decref(fetch->blobs);
	fetch->manifest = found->manifest;
	fetch->manifest_bytes = found->manifest_bytes;
	fetch->peers = *found->peers;
	fetch->missed = found->missed && found->peers->count == 0;
	/* A llama-server's file does not come from a registry either. */
	fetch->is_private |= found->manifest_bytes > 0 &&
	    (manifest_is_local(found->manifest, found->manifest_bytes) ||
	    gguf_of_manifest(digest, found->manifest, found->manifest_bytes));
	fetch->blobs = parse_blob_sizes(found->manifest, found->manifest_bytes);
	if (found->peers->count == 0 && found->why[0] != '\0') {
		str_clip(fetch->why, sizeof(fetch->why), found->why);
		report_line(fetch, "status", PEER_FAILURE, found->why);
	} else if (found->peers->count == 0 && fetch->repair &&
	    fetch->why[0] == '\0') {
		str_clip(fetch->why, sizeof(fetch->why),
		    "no other node that is up has the file");
	}
	fetch->blob = json_object_iter(fetch->blobs);
	if (!begin_survey(fetch))
		try_next_source(fetch);
}

struct model_fetch *
pull_start(struct worker *worker, const struct subrequest_options *query,
    const char *model, uint64_t timeout_ms,
    const struct subrequest_events *events)
{
	struct model_fetch *fetch = calloc(1, sizeof(*fetch));
	char *body = malloc(query->length + 1);
	json_t *request;

	if (fetch == NULL || body == NULL) {
		free(fetch);
		free(body);
		return NULL;
	}
	memcpy(body, query->body, query->length);
	uv_timer_init(&worker->loop, &fetch->timer);
	fetch->worker = worker;
	fetch->events = *events;
	fetch->senders = json_object();
	fetch->timeout_ms = timeout_ms;
	fetch->query = *query;
	fetch->query.body = body;
	fetch->query.path = "/api/pull";
	request = json_loadb(body, query->length, 0, NULL);
	fetch->repair = json_get_flag(request, "repair");
	fetch->peers_only = json_get_flag(request, "peers_only");
	json_decref(request);
	str_set(fetch->model, sizeof(fetch->model), model);
	report_line(fetch, "status", "looking for the model on other nodes",
	    "");
	if (begin_search(fetch, false) ||
	    (!fetch->peers_only && pull_from_origin(fetch)))
		return fetch;
	pull_stop(fetch);
	return NULL;
}
