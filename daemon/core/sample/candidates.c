#include "core/sample/candidates.h"

#include <stdlib.h>

#include "core/sample/mirror.h"
#include "effector/owner_record.h"
#include "http/http_url.h"
#include "lib/clock.h"
#include "lib/hash.h"
#include "lib/json_get.h"
#include "lib/str.h"
#include "lib/time_scale.h"
#include "lib/util.h"
#include "process/log.h"
#include "replica/name.h"
#include "rules/target.h"

#define USUAL_OLLAMA		"http://127.0.0.1:11434"
#define USUAL_URL_BYTES		sizeof(USUAL_OLLAMA)
#define SEARCH_MS		5000
/* A container's port is open before its server listens, so search again. */
#define SEARCH_REPEATS		120
#define SEARCH_REPEAT_EVERY	12
#define SEARCH_EARLY_REPEATS	3
/* If an owner has lost one of two servers, that is reported for this long. */
#define MOVED_MS		300000
/* It can take this long to find out whether a new server is a moved one. */
#define IDENTIFY_MS		10000

/* Probe an address.  Returns -EINVAL if the local router listens there. */
static int
start_candidate(struct backends *backends, const char *name, const char *url)
{
	int error = config_is_own_router(backends->config, url) ? -EINVAL :
	    backends_watch(backends, &backends->entries[backends->count], name,
	    url, NULL);

	backends->count += error == 0;
	return error;
}

/*
 * Ollama may use another server's default port, which must not be probed
 * twice.  Both URLs include a port.
 */
static bool
is_same_address(const char *ollama, const char *usual)
{
	return strcmp(ollama, usual) == 0 ||
	    (str_has_prefix(ollama, "http://localhost:") &&
	    strcmp(strrchr(ollama, ':'), strrchr(usual, ':')) == 0);
}

/* Return a default port, or 0.  Its kind is index % BACKEND_KINDS. */
static uint16_t
default_port(size_t index)
{
	const struct backend_traits *traits =
	    backend_traits(index % BACKEND_KINDS);

	return index < BACKEND_KINDS ? traits->port : traits->newer_port;
}

/*
 * Get the URL of a default port.  Returns false if there is none, if an earlier
 * kind shares it, or for Ollama, whose address comes from OLLAMA_HOST.
 */
static bool
default_url(size_t index, char url[USUAL_URL_BYTES])
{
	uint16_t port = default_port(index);
	size_t earlier;

	for (earlier = 0; earlier < index; earlier++)
		if (default_port(earlier) == port)
			return false;
	str_setf(url, USUAL_URL_BYTES, "http://127.0.0.1:%u", port);
	return port != 0 && !backend_traits(index % BACKEND_KINDS)->ollama_api;
}

int
candidates_start(struct backends *backends)
{
	char url[128], usual[USUAL_URL_BYTES];
	size_t i;
	int error;

	http_url_of_ollama_host(getenv("OLLAMA_HOST"), url, sizeof(url));
	error = start_candidate(backends, "ollama", url);
	if (error == -EINVAL)
		error = start_candidate(backends, "ollama", USUAL_OLLAMA);
	for (i = 0; i < CANDIDATES_DEFAULT_PORTS &&
	    (error == 0 || error == -EINVAL); i++)
		if (default_url(i, usual) && !is_same_address(url, usual))
			error = start_candidate(backends,
			    backend_traits(i % BACKEND_KINDS)->name, usual);
	return error == -EINVAL ? 0 : error;
}

/*
 * Name a server on another kind's default port after its kind and port, so
 * that its name does not depend on which other servers are running.
 */
static void
name_discovered(struct backend_entry *entry,
    const struct backend_status *status)
{
	const struct backend_traits *traits = backend_traits(status->kind);
	char name[sizeof(status->name)], usual[USUAL_URL_BYTES];
	uint16_t port;
	size_t i;

	for (i = 0; i < CANDIDATES_DEFAULT_PORTS; i++) {
		if (!default_url(i, usual) || strcmp(usual, status->url) != 0)
			continue;
		/* Keep the names from 0.4, to which history and holds refer. */
		if (i < BACKEND_KINDS && !backend_traits(i)->generic)
			traits = backend_traits(
			    backend_kind_general(status->kind));
		port = default_port(i);
		str_setf(name, sizeof(name), "%s-%u", traits->name, port);
		backend_watch_name(entry->watch,
		    port == traits->port ? traits->name : name);
	}
}

/* Return true if a model server responded, even if it demanded a key. */
static bool
is_found(const struct backend_status *status)
{
	return (status->state == DROVER_BACKEND_STATE_UP ||
	    status->wants_key) && status->kind != DROVER_BACKEND_KIND_UNKNOWN;
}

/*
 * Return true if a remembered server should be running but does not respond.
 * A server that is starting during boot, or whose unit is masked, is no fault.
 */
static bool
is_missed(struct backend_entry *entry, struct log_reader *effector,
    struct backend_status *status)
{
	if (!entry->remembered || status->state == DROVER_BACKEND_STATE_UNKNOWN)
		return false;
	owner_watch_update(&entry->owner, effector, 0, status);
	if (entry->owner.masked)
		entry->remembered = false;
	return entry->remembered && entry->owner.current &&
	    status->owner_state != DROVER_OWNER_STATE_UNKNOWN &&
	    status->owner_state != DROVER_OWNER_STATE_STARTING;
}

bool
candidates_admit(struct backend_entry *entry, struct backend_status *status,
    const struct backend_status *ollama, struct log_reader *effector)
{
	/* found_ns is set if a server's own process listens on the port. */
	if (ollama != NULL && !entry->remembered && !entry->is_extra &&
	    entry->found_ns == 0 &&
	    mirror_hides(&entry->mirrors, status, ollama))
		return false;
	if (!is_found(status))
		return is_missed(entry, effector, status);
	name_discovered(entry, status);
	return true;
}

static bool
discovers(const struct backends *backends)
{
	return backends->config->backend_count == 0 &&
	    backends->config->backend.discover && !backends->reloaded;
}

/* Return the entry for a URL, which is added if necessary, or NULL. */
static struct backend_entry *
get_candidate(struct backends *backends, const char *name, const char *url)
{
	struct backend_entry *entry = backends->entries;
	const char *port = strrchr(url, ':');
	struct backend_status status;
	bool is_taken = false;

	if (port == NULL)
		return NULL;
	for (; entry < backends->entries + backends->count; entry++) {
		backend_watch_status(entry->watch, &status);
		if (is_same_address(status.url, url))
			return entry;
		/* One server may respond at several addresses of its port. */
		is_taken = is_taken || strcmp(status.name, name) == 0 ||
		    (str_has_suffix(status.url, port) && is_found(&status));
	}
	if (is_taken || backends->count == CANDIDATES_MAX ||
	    start_candidate(backends, name, url) != 0)
		return NULL;
	entry->is_extra = true;
	return entry;
}

/* Returns false, so that owner_record_find() visits every record. */
static bool
recall_record(const struct owner_record *record, const void *context)
{
	struct backends *const *backends = context;
	struct backend_entry *entry = get_candidate(*backends, record->backend,
	    record->url);

	if (entry != NULL) {
		entry->remembered = true;
		backend_watch_name(entry->watch, record->backend);
	}
	return false;
}

void
backends_recall(struct backends *backends, const char *state_directory)
{
	struct owner_record record;
	char directory[PATH_MAX];

	str_setf(directory, sizeof(directory), "%s/" OWNER_DIRECTORY,
	    state_directory);
	trust_start(&backends->trust, state_directory);
	if (discovers(backends))
		(void)owner_record_find(&record, directory, recall_record,
		    &backends);
}

static void
on_servers(void *context, const char *json)
{
	struct server_search *search = context;

	search->pending = false;
	search->response = json == NULL ? NULL : json_loads(json, 0, NULL);
	/* The effector may still be starting, so repeat the request. */
	if (search->response == NULL)
		search->digest = 0;
}

/* Only the effector can tell which program holds another user's socket. */
static void
search_listeners(struct backends *backends, struct log_reader *effector)
{
	struct server_search *search = &backends->search;
	struct backend_entry *entry;
	json_t *request, *server;
	uint64_t digest;
	size_t i;

	json_array_foreach(json_object_get(search->response, "servers"), i,
	    server) {
		entry = get_candidate(backends, json_get_text(server, "name"),
		    json_get_text(server, "url"));
		if (entry != NULL)
			backend_watch_expect(entry->watch);
		if (entry == NULL || entry->found_ns != 0)
			continue;
		entry->found_ns = clock_ns(CLOCK_REALTIME);
		backend_watch_refresh(entry->watch, NULL);
	}
	json_decref(search->response);
	search->response = NULL;
	if (search->pending || uv_now(backends->loop) < search->due_ms)
		return;
	search->due_ms = uv_now(backends->loop) + SEARCH_MS;
	digest = listeners_digest();
	if (digest != search->digest)
		search->repeats = SEARCH_REPEATS;
	else if (search->repeats == 0 ||
	    (--search->repeats < SEARCH_REPEATS - SEARCH_EARLY_REPEATS &&
	    search->repeats % SEARCH_REPEAT_EVERY != 0))
		return;
	search->digest = digest;
	search->pending = true;
	request = json_pack("{s:s, s:b}", "backend", "", "servers", 1);
	log_reader_ask(effector, request, on_servers, search);
	json_decref(request);
}

/* Check whether an operator has rejected a plan for it since that time. */
static bool
was_rejected(const struct backends_requests *requests, const char *backend,
    int64_t since_ns)
{
	const struct drover_plan_row *plan;
	char target[TARGET_BYTES];

	target_of_backend(target, requests->node, backend);
	TABLE_IMAGE_EACH(plan, requests->plans)
		if (plan->state == DROVER_PLAN_STATE_REJECTED &&
		    plan->proposed > since_ns &&
		    strcmp(plan->target, target) == 0)
			return true;
	return false;
}

static int64_t
get_age_ms(int64_t time_ns)
{
	return (clock_ns(CLOCK_REALTIME) - time_ns) / NS_PER_MS;
}

/* Return true if the other server appeared after this one was last up. */
static bool
is_later(const struct backend_entry *other, const struct backend_entry *entry)
{
	return other != entry && other->found_ns > entry->alive_ns &&
	    (entry->alive_ns != 0 || !other->remembered);
}

/* A server that was started by hand is recognized by its models. */
static bool
is_successor(const struct backend_entry *other,
    const struct backend_entry *entry)
{
	if (other->last_owner != entry->last_owner)
		return false;
	if (entry->last_owner != 0)
		return is_later(other, entry) ||
		    get_age_ms(entry->alive_ns) > policy_time(MOVED_MS);
	return is_later(other, entry) && other->owner.known &&
	    entry->last_models != 0 &&
	    other->last_models == entry->last_models &&
	    get_age_ms(entry->alive_ns) < MOVED_MS;
}

/* core/reach reports the clients that a move has left behind. */
static bool
has_moved(const struct backends *backends, const struct backend_entry *entry)
{
	const struct backend_entry *other = backends->entries;

	for (; other < backends->entries + backends->count; other++)
		if (other != entry && other->state == DROVER_BACKEND_STATE_UP &&
		    is_successor(other, entry))
			return true;
	return false;
}

void
candidates_excuse_move(const struct backends *backends,
    const struct backend_entry *entry, struct backend_status *status)
{
	const struct backend_entry *other = backends->entries;

	if (status->state != DROVER_BACKEND_STATE_DOWN || !status->refuses ||
	    get_age_ms(entry->alive_ns) >= IDENTIFY_MS)
		return;
	for (; other < backends->entries + backends->count; other++) {
		if (!is_later(other, entry))
			continue;
		status->state = DROVER_BACKEND_STATE_LOADING;
		str_clip(status->message, sizeof(status->message),
		    "may have moved to another address");
	}
}

/* Return true if nobody expects a server that is down to come back. */
static bool
is_gone(const struct backends *backends, const struct backend_entry *entry,
    const struct backends_requests *requests, const char *name)
{
	const struct owner_watch *owner = &entry->owner;

	/* It was run by hand, and another program may get its port. */
	if (entry->is_extra && owner->kind == DROVER_REPAIR_UNKNOWN)
		return !entry->remembered || owner->known;
	if (has_moved(backends, entry))
		return true;
	return entry->published && owner->retired && was_rejected(requests,
	    name, MAX(entry->alive_ns, backends->started_ns));
}

static void
ignore_response(void *context, const char *json)
{
	(void)context;
	(void)json;
}

/* Withdraw a server.  A default address becomes a new candidate. */
static void
forget_server(struct backends *backends, struct backend_entry *entry,
    const struct backend_status *status, struct log_reader *effector)
{
	json_t *request = json_pack("{s:s, s:s, s:b}", "backend", status->name,
	    "url", status->url, "forget", 1);
	bool is_extra = entry->is_extra;

	if (entry->published)
		log_info("no longer expecting a server at %s", status->url);
	log_reader_ask(effector, request, ignore_response, NULL);
	json_decref(request);
	backend_watch_stop(entry->watch);
	records_free(&entry->records);
	memset(entry, 0, sizeof(*entry));
	backends->search.digest = 0;
	if (!is_extra && backends_watch(backends, entry, status->name,
	    status->url, NULL) == 0)
		return;
	backends->count--;
	memmove(entry, entry + 1, sizeof(*entry) *
	    (size_t)(backends->entries + backends->count - entry));
	memset(&backends->entries[backends->count], 0, sizeof(*entry));
}

static void
note_alive(struct backend_entry *entry, const struct backend_status *status)
{
	entry->alive_ns = clock_ns(CLOCK_REALTIME);
	if (entry->found_ns == 0)
		entry->found_ns = entry->alive_ns;
	entry->last_models = status->model_count > 0 ?
	    hash_add(HASH_START, status->kind) : 0;
	for (size_t i = 0; i < status->model_count; i++)
		entry->last_models = name_hash_spelling(entry->last_models,
		    status->models[i].name);
}

void
candidates_update(struct backends *backends,
    const struct backends_requests *requests)
{
	struct backend_status status;
	struct backend_entry *entry;
	bool may_move = true;

	if (requests->plans == NULL || !discovers(backends))
		return;
	for (size_t i = backends->count; i-- > 0;) {
		entry = &backends->entries[i];
		/* A pending query refers to its entry, which must stay. */
		may_move = may_move && !entry->owner.pending;
		if (!entry->published && !entry->is_extra)
			continue;
		backend_watch_status(entry->watch, &status);
		if (status.state == DROVER_BACKEND_STATE_UP)
			note_alive(entry, &status);
		/* A move must be found before it is taken for a crash. */
		if (status.refuses && get_age_ms(entry->alive_ns) < IDENTIFY_MS)
			backends->search.due_ms = 0;
		if (entry->owner.name[0] != '\0')
			entry->last_owner = hash_string(HASH_START,
			    entry->owner.name);
		if (may_move && status.refuses &&
		    is_gone(backends, entry, requests, status.name))
			forget_server(backends, entry, &status,
			    requests->effector);
	}
	search_listeners(backends, requests->effector);
}
