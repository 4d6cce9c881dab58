#include "router/proxy/context_probe.h"

#include <errno.h>
#include <math.h>
#include <stdatomic.h>
#include <stdlib.h>
#include <string.h>

#include "lib/hash.h"
#include "lib/util.h"
#include "protocol/context_growth.h"
#include "protocol/json_output.h"
#include "replica/name.h"
#include "router/engine/request.h"
#include "router/engine/shared_state.h"
#include "router/engine/worker.h"
#include "router/proxy/forward.h"
#include "router/upstream/subrequest.h"

/* After this time, the request is sent with the size that the table implies. */
#define PROBE_MS	2000
#define SETS		128
#define WAYS		4

/* The history of a client and model, or of a replica. */
struct context_entry {
	uint64_t		key, used;
	struct context_trend	trend;	/* of a client */
	uint32_t		sent;	/* the last size sent to a replica */
	bool			is_stale; /* a later request set no size */
	bool			was_unloaded; /* since the last request */
};

/* A set-associative cache, which all workers share. */
struct context_history {
	uv_mutex_t		mutex;
	atomic_bool		has_entries;
	uint64_t		lookups;
	struct context_entry	sets[SETS][WAYS];
};

struct context_probe {
	struct fanout		*fanout;
	struct context_trend	 trend;
};

/* Find an entry, or replace the least recently used.  Requires the mutex. */
static struct context_entry *
find_entry(struct context_history *history, uint64_t key)
{
	struct context_entry *set = history->sets[key % SETS], *entry = set;

	for (size_t i = 1; i < WAYS && entry->key != key; i++)
		if (set[i].key == key || set[i].used < entry->used)
			entry = &set[i];
	if (entry->key != key)
		*entry = (struct context_entry){ .key = key };
	entry->used = ++history->lookups;
	return entry;
}

static uint64_t
hash_names(const struct request *request, const char *first, char link,
    const char *second)
{
	return hash_mix(hash_string(hash_add(hash_string(HASH_START, first),
	    (unsigned char)link), second) ^ name_hash_model(request->model));
}

static uint64_t
client_key(const struct request *request)
{
	return hash_names(request, request->caller.name, '\n',
	    request_header(request, "user-agent"));
}

static uint64_t
replica_key(const struct request *request)
{
	const struct ticket_result *result = &request->ticket.result;

	return hash_names(request, result->node, '/', result->backend);
}

static struct context_memory
find_memory(const struct request *request)
{
	const struct ticket_result *result = &request->ticket.result;
	struct context_memory memory = { .free_bytes = NAN };
	struct catalog catalog = { 0 };

	(void)shared_state_catalog(request->worker->router->shared, &catalog);
	for (size_t i = 0; i < catalog.backend_count; i++) {
		const struct catalog_backend *backend = &catalog.backends[i];

		if (strcmp(backend->target.node, result->node) == 0 &&
		    strcmp(backend->target.backend, result->backend) == 0)
			memory = backend->memory;
	}
	catalog_free(&catalog);
	return memory;
}

static struct json_part
body_of(const struct fanout_response *response)
{
	return (struct json_part){ response->body,
	    response->status == 200 ? response->body_bytes : 0 };
}

static void
on_probed(void *context, const struct fanout_response *responses, size_t count)
{
	struct request *request = context;
	struct context_probe *probe = request->context;
	struct context_history *history =
	    request->worker->router->context_history;
	const struct context_memory memory = find_memory(request);
	struct ticket_result *result = &request->ticket.result;
	struct context_replica replica;
	struct context_entry *entry;
	uint32_t size;
	bool known = context_replica_parse(&replica, request->model,
	    body_of(&responses[0]), body_of(&responses[count - 1]));

	if (!known)
		replica.loaded = result->loaded_context;
	if (replica.gpu_bytes == 0)
		replica.is_off_gpu = result->is_off_gpu;
	result->is_off_gpu = replica.is_off_gpu;
	uv_mutex_lock(&history->mutex);
	entry = find_entry(history, replica_key(request));
	size = context_choose(&probe->trend, &replica, &memory, entry->sent);
	entry->sent = size;
	uv_mutex_unlock(&history->mutex);
	result->loaded_context = replica.loaded > 0 ? size : 0;
	/* Ollama lowers a size that exceeds the model's limit. */
	if (known && replica.loaded > 0 &&
	    replica.limit > 0 && MIN(size, replica.limit) != replica.loaded &&
	    size != replica.loaded)
		request->response.facts.reload = (struct delay_reload){
		    replica.loaded, MIN(size, replica.limit), true };
	free(probe);
	request->context = NULL;
	request->gone = NULL;
	request->routing.context_probed = true;
	phase_run(request, PHASE_SEND);
}

static void
on_gone(struct request *request)
{
	struct context_probe *probe = request->context;

	fanout_stop(probe->fanout);
	free(probe);
}

static bool
send_queries(struct request *request, const struct context_trend *trend)
{
	const struct ticket_result *result = &request->ticket.result;
	struct context_probe *probe = calloc(1, sizeof(*probe));
	char *body = json_output_text(json_pack("{s:s}", "model",
	    request->model));
	struct subrequest_options queries[] = {
		{ .method = "GET", .path = "/api/ps" },
		{ .method = "POST", .path = "/api/show", .body = body,
		    .length = body != NULL ? strlen(body) : 0 },
	};

	memcpy(queries[0].target.node, result->node, sizeof(result->node));
	memcpy(queries[0].target.backend, result->backend,
	    sizeof(result->backend));
	queries[1].target = queries[0].target;
	if (probe != NULL && body != NULL)
		probe->fanout = fanout_start(request->worker, queries,
		    ARRAY_SIZE(queries), PROBE_MS, on_probed, request);
	free(body);
	if (probe == NULL || probe->fanout == NULL) {
		free(probe);
		return false;
	}
	probe->trend = *trend;
	request->context = probe;
	request->gone = on_gone;
	return true;
}

/* Return the num_ctx of a request whose size this router chooses, or 0. */
static uint32_t
get_asked(const struct forward *forward)
{
	const struct request *request = forward->request;
	const struct ticket_result *result = &request->ticket.result;
	const struct config_route_entry *entry;
	struct json_index spare;
	struct upstream upstream;
	long asked;

	if (forward->direct || !result->is_local || result->cloud ||
	    request->kind != KIND_GENERATE || request->translation != NULL)
		return 0;
	entry = request_route(request);
	asked = num_ctx_get(json_index_reuse(&request->fields.index,
	    request_body(request), &spare));
	if (asked <= 0 || asked > INT32_MAX ||
	    (entry != NULL && entry->context > 0) ||
	    !dispatch_upstream(&forward->worker->router->dispatch, result->node,
	    result->backend, &upstream) || upstream.kind != SCHEDULE_OLLAMA)
		return 0;
	return (uint32_t)asked;
}

uint32_t
context_probe_floor(const struct ticket_result *result)
{
	return result->is_off_gpu ? 0 : result->loaded_context;
}

void
context_probe_note_unload(const struct request *request,
    const struct backend_ref *target)
{
	struct context_history *history =
	    request->worker->router->context_history;

	if (history == NULL)
		return;
	atomic_store(&history->has_entries, true);
	uv_mutex_lock(&history->mutex);
	find_entry(history, hash_names(request, target->node, '/',
	    target->backend))->was_unloaded = true;
	uv_mutex_unlock(&history->mutex);
}

void
context_probe_forget(const struct forward *forward)
{
	const struct request *request = forward->request;
	struct context_history *history =
	    forward->worker->router->context_history;

	if (history == NULL || !atomic_load_explicit(&history->has_entries,
	    memory_order_relaxed) || forward->direct ||
	    !request->ticket.result.is_local ||
	    (request->kind != KIND_GENERATE && request->kind != KIND_AGENT))
		return;
	uv_mutex_lock(&history->mutex);
	find_entry(history, replica_key(request))->is_stale = true;
	uv_mutex_unlock(&history->mutex);
}

bool
context_probe_start(struct forward *forward)
{
	struct request *request = forward->request;
	struct context_history *history =
	    forward->worker->router->context_history;
	uint32_t asked, size, last;
	struct context_entry *entry;
	struct context_trend trend;
	bool is_stale;

	if (request->routing.context_probed) {
		request->routing.context_probed = false;
		return false;
	}
	/* A reload belongs to the attempt that caused it. */
	request->response.facts.reload = (struct delay_reload){ 0 };
	asked = get_asked(forward);
	if (asked == 0) {
		context_probe_forget(forward);
		return false;
	}
	atomic_store(&history->has_entries, true);
	uv_mutex_lock(&history->mutex);
	entry = find_entry(history, client_key(request));
	context_trend_add(&entry->trend, asked);
	trend = entry->trend;
	entry = find_entry(history, replica_key(request));
	/* The table may still show the size from before the unload. */
	if (entry->was_unloaded)
		request->ticket.result.loaded_context = 0;
	size = MAX(asked, context_probe_floor(&request->ticket.result));
	last = entry->sent > 0 ? entry->sent :
	    request->ticket.result.loaded_context;
	if (last == 0 || last == size)
		entry->sent = last = size;
	is_stale = entry->is_stale || entry->was_unloaded;
	entry->is_stale = entry->was_unloaded = false;
	uv_mutex_unlock(&history->mutex);
	return (last != size || is_stale) && send_queries(request, &trend);
}

static int
init_history(struct router *router)
{
	router->context_history = calloc(1, sizeof(*router->context_history));
	if (router->context_history == NULL)
		return -ENOMEM;
	return uv_mutex_init(&router->context_history->mutex);
}

const struct router_module context_probe_module = {
	.name = "context probe",
	.init = init_history,
};
