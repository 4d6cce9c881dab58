#include "core/direct/bypass.h"

#include <fcntl.h>
#include <stdlib.h>
#include <unistd.h>

#include "config/backend_kind.h"
#include "core/direct/capture_watch.h"
#include "core/direct/direct.h"
#include "core/direct/request_join.h"
#include "core/publish/row_text.h"
#include "core/sample/direct_counts.h"
#include "core/servers/acting_plan.h"
#include "effector/log_request.h"
#include "intercept/record.h"
#include "lib/clock.h"
#include "lib/file.h"
#include "lib/hash.h"
#include "lib/json_file.h"
#include "lib/json_get.h"
#include "lib/pace.h"
#include "lib/str.h"
#include "lib/util.h"
#include "text/request_time.h"

/* A request that has ended this recently still counts as running. */
#define RECENT_MS	3000
/* A new server is discovered within this time. */
#define DISCOVERY_NS	(30 * NS_PER_S)

static bool
has_routed_request(const struct backend_status *status)
{
	return record_sum_history(status, OF_ROUTER).seen_ms >
	    status->records->now_ms - RECENT_MS;
}

static void
watch_backend(struct bypass *bypass, size_t which, bool has_plan,
    int64_t now_ns)
{
	struct backends *backends = bypass->core->backends;
	const struct backend_status *status = &backends->statuses[which];
	const struct client_count *count = &backends->counts[which];
	struct backend_entry *entry = backends_get_entry(backends, which);
	struct direct_use *use = &entry->direct;
	bool is_up = status->state == DROVER_BACKEND_STATE_UP &&
	    !status->first_round;
	char client[ADDRESS_BYTES] = "";
	struct direct_sample sample = { .now_ns = now_ns, .client = client,
		.has_renewal = record_sum_history(status, OF_EXPIRY).seen_ms ==
		    entry->records.now_ms,
		.has_log = entry->log.state == SERVER_LOG_FOLLOWED ||
		    entry->capture.state == SERVER_CAPTURE_READING,
		.has_own_use = has_plan || has_routed_request(status),
		.has_canary = status->canary_wall_ns != use->canary_ns };

	use->canary_ns = status->canary_wall_ns;
	/* Without a report, nothing shows that the request has succeeded. */
	if (!sample.has_log && count->waiting + count->answered > 0)
		pace_note(PACE_EVENT);
	if (is_up && !has_plan && count->waiting + count->answered > 0)
		socket_end_write(&count->active_client, false, client);
	if (use->period.since_ns != 0 || use->suspected_ns != 0)
		use->is_intercepted = intercept_status_read(
		    status->name).state == INTERCEPT_ACTIVE;
	else
		use->is_intercepted = false;
	/* Under interception, a client is direct only while it is connected. */
	if (use->is_intercepted) {
		sample.has_own_use = true;
		direct_use_expire(use, now_ns - RECENT_MS * NS_PER_MS);
	}
	direct_use_update(use, &sample);
}

/* Without the mark, drover's own requests to an Ollama would look direct. */
static bool
has_usable_log(const struct backend_status *status)
{
	const struct backend_traits *traits = backend_traits(status->kind);

	return traits->llama_api ||
	    (traits->ollama_api && !status->mark.is_rejected);
}

static bool
runs_here(const struct backend_entry *entry,
    const struct backend_status *status)
{
	return !status->hosted && (status->listens || status->contained ||
	    entry->has_container || entry->owner.name[0] != '\0');
}

static bool
has_local_log(const struct config *config, const struct backend_entry *entry,
    const struct backend_status *status)
{
	if (status->hosted || !has_usable_log(status))
		return false;
	for (size_t i = 0; i < config->backend_count; i++)
		if (strcmp(config->backends[i].name, status->name) == 0 &&
		    config->backends[i].log[0] != '\0')
			return true;
	return runs_here(entry, status);
}

static struct capture_watch *
find_capture(const struct bypass *bypass, const char *backend)
{
	struct capture_watch *capture = bypass->captures;

	while (capture != NULL && strcmp(capture->backend, backend) != 0)
		capture = capture->next;
	return capture;
}

static bool
get_position_path(char path[PATH_MAX], const struct bypass *bypass,
    const struct log_watch *watch)
{
	return watch->is_ollama && str_build(path, PATH_MAX,
	    "%s/log-position.%s", bypass->core->options->state_directory,
	    watch->backend) == 0;
}

/* A position is used only once, so a crash cannot count a request twice. */
static void
load_position(const struct bypass *bypass, struct log_watch *watch)
{
	struct capture_watch *capture = find_capture(bypass, watch->backend);
	char path[PATH_MAX], text[512];
	json_t *object;

	if (!get_position_path(path, bypass, watch) ||
	    file_read_text(path, O_NOFOLLOW, text, sizeof(text)) < 0 ||
	    unlink(path) != 0)
		return;
	object = json_loads(text, 0, NULL);
	(void)log_wire_read_position(&watch->position, object);
	capture->port.periods[1] = (struct capture_period){
		json_get_integer(object, "captured_since_ns"),
		json_get_integer(object, "captured_through_ns") };
	json_decref(object);
}

/* The next droverd reads some lines again that capture has already counted. */
static void
save_position(const struct bypass *bypass, const struct log_watch *watch)
{
	const struct capture_watch *capture = find_capture(bypass,
	    watch->backend);
	json_t *object = log_wire_pack_position(request_join_get_position(
	    &capture->join, watch));
	struct capture_period period = request_join_get_counted(&capture->join,
	    &capture->port);
	char path[PATH_MAX];

	if (period.since_ns != 0)
		(void)json_object_update_new(object, json_pack("{s:I, s:I}",
		    "captured_since_ns", (json_int_t)period.since_ns,
		    "captured_through_ns", (json_int_t)period.through_ns));
	if (watch->log.state == SERVER_LOG_FOLLOWED &&
	    get_position_path(path, bypass, watch))
		(void)json_file_replace(path, 0600, object, JSON_COMPACT, 0);
	json_decref(object);
}

/* Return the watch of a backend, which is created if it needs one, or NULL. */
static struct log_watch *
get_watch(struct bypass *bypass, struct backend_entry *entry,
    const struct backend_status *status, int64_t now_ns)
{
	struct log_watch *watch;
	size_t count = 0;

	for (watch = bypass->watches; watch != NULL; watch = watch->next) {
		if (strcmp(watch->backend, status->name) == 0)
			return watch;
		count++;
	}
	entry->log = (struct server_log){ .state = SERVER_LOG_NONE };
	if (!has_local_log(bypass->core->config, entry, status))
		return NULL;
	if (count == LOG_FOLLOWERS_MAX ||
	    (watch = calloc(1, sizeof(*watch))) == NULL) {
		entry->log = (struct server_log){
			.state = SERVER_LOG_UNREADABLE,
			.problem = "this node follows too many logs" };
		return NULL;
	}
	str_set(watch->backend, sizeof(watch->backend), status->name);
	watch->is_ollama = backend_traits(status->kind)->ollama_api;
	watch->position.ns = !watch->is_ollama ? now_ns :
	    MAX(bypass->core->backends->started_ns, now_ns - DISCOVERY_NS);
	watch->position.ns = MAX(watch->position.ns, bypass->removed_ns);
	load_position(bypass, watch);
	/* The requests of an earlier droverd are not known. */
	watch->sending_ns = bypass->core->backends->started_ns;
	watch->next = bypass->watches;
	bypass->watches = watch;
	return watch;
}

static bool
is_needed(const struct backends *backends, const struct log_watch *watch)
{
	const struct backend_status *status = backends_find(backends,
	    watch->backend);

	return status != NULL && (status->state != DROVER_BACKEND_STATE_UP ||
	    (has_usable_log(status) &&
	    watch->is_ollama == backend_traits(status->kind)->ollama_api));
}

static void
remove_watch(struct log_watch **link)
{
	struct log_watch *watch = *link;

	*link = watch->next;
	log_watch_close(watch);
	free(watch);
}

static void
remove_capture(struct capture_watch **link)
{
	struct capture_watch *capture = *link;

	*link = capture->next;
	capture_watch_close(capture);
	port_requests_free(&capture->port);
	request_join_free(&capture->join);
	free(capture);
}

/* Only these paths of llama-server accept several prompts. */
static int64_t
get_batch_ns(const struct drover_request_row *request)
{
	return str_lists_word("/completion /completions /v1/completions",
	    request->endpoint, strlen(request->endpoint)) ? request->given : 0;
}

static bool
is_routed_to(const struct drover_request_row *request,
    const struct core_services *core, const char *backend)
{
	return strcmp(request->backend, backend) == 0 &&
	    strcmp(request->backend_node, core->name) == 0;
}

static void
sample_router(struct own_tasks_sample *sample, const struct core_services *core,
    const char *backend)
{
	const struct drover_request_row *request;
	const struct drover_route_row *route;
	int64_t ended_ns, batch_ns;

	ROUTER_READER_EACH(route, core->router, ROUTE)
		if (strcmp(route->backend, backend) == 0)
			sample->ended += fmax(route->requests -
			    fmax(route->in_flight, 0), 0);
	ROUTER_READER_EACH(request, core->router, REQUEST) {
		if (!is_routed_to(request, core, backend))
			continue;
		ended_ns = request_end_ns(request);
		batch_ns = get_batch_ns(request);
		if (request->state == DROVER_REQUEST_STATE_RUNNING &&
		    batch_ns != 0 &&
		    (sample->batch_ns == 0 || batch_ns < sample->batch_ns))
			sample->batch_ns = batch_ns;
		if (sample->routed_count < OWN_TASKS_ROUTED_MAX &&
		    request->state == DROVER_REQUEST_STATE_DONE &&
		    sample->now_ns - ended_ns < 2 * RECENT_MS * NS_PER_MS)
			sample->routed[sample->routed_count++] =
			    (struct own_task){ ended_ns, request->tokens,
			    batch_ns };
	}
}

static size_t
list_routed(const struct drover_request_row *rows[RUNNING_ROUTED_MAX],
    const struct core_services *core, const char *backend)
{
	const struct drover_request_row *request;
	size_t count = 0;

	ROUTER_READER_EACH(request, core->router, REQUEST)
		if (request->state == DROVER_REQUEST_STATE_RUNNING &&
		    is_routed_to(request, core, backend) &&
		    count < RUNNING_ROUTED_MAX)
			rows[count++] = request;
	return count;
}

/* A line does not say which of two servers has written it. */
static bool
reject_shared_log(const struct bypass *bypass, const struct log_watch *watch,
    struct server_log *log)
{
	const struct log_watch *other = bypass->watches;

	for (; other != NULL && watch->source != 0; other = other->next) {
		if (other == watch || other->source != watch->source ||
		    !other->is_up)
			continue;
		*log = (struct server_log){
			.state = SERVER_LOG_NOT_UNDERSTOOD };
		str_fmt(log->problem, sizeof(log->problem),
		    "the backend %s writes to the same log", other->backend);
		return true;
	}
	return false;
}

/* Return the UNIX time of an exit if it is a runner's, or 0. */
static int64_t
get_runner_exit_ns(const struct process_exit *victim, int64_t now_ns)
{
	if (victim->exited_ms == 0 || victim->is_server)
		return 0;
	return now_ns -
	    (clock_ms(CLOCK_BOOTTIME) - victim->exited_ms) * NS_PER_MS;
}

static int64_t
get_poll_ms(const struct config *config)
{
	return MAX((int64_t)config->backend.probe_interval_ms, BACKEND_REST_MS);
}

static uint64_t
hash_server(const struct backends *backends, size_t which)
{
	const struct backend_entry *entry = backends_get_entry(backends, which);

	return hash_string(hash_add(entry->settings,
	    backends->counts[which].listener_inode), entry->owner.name);
}

/* Returns the watch, or NULL if the backend has no log of its own. */
static struct log_watch *
follow_log(struct bypass *bypass, size_t which, bool has_plan, int64_t now_ns)
{
	const struct core_services *core = bypass->core;
	const struct backend_status *status = &core->backends->statuses[which];
	struct backend_entry *entry = backends_get_entry(core->backends, which);
	struct log_watch *watch = get_watch(bypass, entry, status, now_ns);
	struct direct_use *use = &entry->direct;
	struct log_watch_input input = { .status = status,
		.runtime_directory = core->options->runtime_directory,
		.now_ms = clock_ms(CLOCK_MONOTONIC),
		.poll_ms = get_poll_ms(core->config),
		.server = hash_server(core->backends, which),
		.has_client = now_ns - use->period.seen_ns <
		    RECENT_MS * NS_PER_MS,
		.seeks_owner = entry->owner.pending &&
		    entry->owner.name[0] == '\0',
		.own = { .now_ns = now_ns, .canary_ns = status->canary_wall_ns,
		    .is_routing = status->routed > 0, .has_plan = has_plan } };

	if (status->state == DROVER_BACKEND_STATE_UP)
		backend_watch_mark(entry->watch,
		    watch != NULL && !watch->is_unmarked);
	if (watch == NULL)
		return NULL;
	if (!watch->is_ollama)
		sample_router(&input.own, core, status->name);
	log_watch_update(watch, &input);
	entry->log = watch->log;
	return reject_shared_log(bypass, watch, &entry->log) ? NULL : watch;
}

static size_t
count_readers(const struct bypass *bypass)
{
	const struct capture_watch *capture = bypass->captures;
	size_t count = 0;

	for (; capture != NULL; capture = capture->next)
		count += capture->poll != NULL;
	return count;
}

static void
follow_port(struct bypass *bypass, size_t which, struct capture_watch *capture,
    bool has_consent, int64_t now_ns)
{
	const struct core_services *core = bypass->core;
	const struct backend_status *status = &core->backends->statuses[which];
	struct backend_entry *entry = backends_get_entry(core->backends, which);
	struct capture_watch_input input = { .status = status,
		.loop = core->loop, .socket = capture_watch_get_socket(),
		.names = &core->direct->counts->names,
		.now_ms = clock_ms(CLOCK_MONOTONIC), .now_ns = now_ns,
		.tick_ms = (int64_t)core->config->collect.interval_ms,
		.poll_ms = get_poll_ms(core->config),
		.server = hash_add(hash_server(core->backends, which),
		    (uint64_t)status->server),
		.has_consent = has_consent,
		.has_log = entry->log.state == SERVER_LOG_FOLLOWED };

	/* A reader must report the requests that its server's exit has cut. */
	input.is_suitable = backend_traits(status->kind)->capturable &&
	    (has_consent || bypass->can_capture) &&
	    (capture->poll != NULL || (runs_here(entry, status) &&
	    count_readers(bypass) < CAPTURE_SERVERS_MAX));
	if (input.is_suitable && has_consent)
		input.is_suitable = intercept_status_read(status->name).state !=
		    INTERCEPT_ACTIVE;
	capture_watch_update(capture, &input);
	if (capture->wants_probe)
		backend_watch_refresh(entry->watch, NULL);
	entry->capture = capture->capture;
}

static void
count_use(struct direct_use *use, const struct backend_status *status,
    const struct request_join *join, int64_t now_ns)
{
	const struct request_report *record;
	unsigned int canaries;

	RECORD_EACH_RUNNING(record, status)
		pace_note(PACE_USE);
	RECORD_EACH_ENDED(record, status) {
		if (record->is_wrong_path)
			continue;
		pace_note(record->result == REPORT_SERVED ? PACE_USE :
		    PACE_EVENT);
		direct_use_count(use, now_ns, record->client,
		    report_is_error(record));
		use->period.unnamed += record->result == REPORT_SERVED &&
		    record->model[0] == '\0';
	}
	if (use->period.since_ns == 0)
		return;
	/* The column log_requests includes routed requests. */
	canaries = MIN(use->period.canaries, join->marked);
	use->period.canaries -= canaries;
	use->period.requests += join->marked - canaries;
	use->period.errors += join->marked_errors;
}

static void
follow_backend(struct bypass *bypass, size_t which, bool has_consent,
    bool has_plan, int64_t now_ns)
{
	const struct backends *backends = bypass->core->backends;
	const struct backend_status *status = &backends->statuses[which];
	struct backend_entry *entry = backends_get_entry(backends, which);
	struct capture_watch *capture = find_capture(bypass, status->name);
	const struct client_count *clients = &backends->counts[which];
	const struct pair_item *item;
	struct join_input input = { .records = &entry->records,
		.status = status, .listener = clients->listener_inode,
		.died_ns = get_runner_exit_ns(&entry->deaths.victim, now_ns),
		.dead_model = entry->deaths.victim.model,
		.exited_ns = get_runner_exit_ns(&entry->deaths.exit, now_ns),
		.exited_model = entry->deaths.exit.model,
		.has_clients = clients->waiting + clients->answered > 0,
		.has_plan = has_plan };

	if (capture == NULL) {
		if ((capture = calloc(1, sizeof(*capture))) == NULL)
			return;
		COPY(capture->backend, status->name);
		capture->next = bypass->captures;
		bypass->captures = capture;
	}
	follow_port(bypass, which, capture, has_consent, now_ns);
	input.port = &capture->port;
	input.log = follow_log(bypass, which, has_plan, now_ns);
	input.is_followed = input.log != NULL &&
	    entry->log.state == SERVER_LOG_FOLLOWED;
	input.routed_count = list_routed(input.routed, bypass->core,
	    status->name);
	request_join_update(&capture->join, &input);
	PAIRING_EACH(item, &capture->join.ended)
		if (!item->is_done)
			pace_note(PACE_USE);
	if (capture->join.wants_models)
		backend_watch_refresh(entry->watch, NULL);
	entry->log.pulls = capture->join.pulls.items;
	entry->log.pull_count = capture->join.pulls.count;
	entry->log.routed = capture->join.routed;
	entry->log.routed_count = capture->join.routed_count;
	count_use(&entry->direct, status, &capture->join, now_ns);
}

static void
bypass_sample(void *state)
{
	struct bypass *bypass = state;
	int64_t now_ns = clock_ns(CLOCK_REALTIME);
	/* The effector's requests look like those of any other local client. */
	bool has_plan = is_plan_acting(bypass->core, NULL);
	bool has_consent = capture_watch_has_consent();

	bypass->can_capture = bypass->can_capture ||
	    capture_watch_is_available();
	for (struct log_watch **link = &bypass->watches; *link != NULL;)
		if (is_needed(bypass->core->backends, *link))
			link = &(*link)->next;
		else {
			remove_watch(link);
			bypass->removed_ns = now_ns;
		}
	for (struct capture_watch **link = &bypass->captures; *link != NULL;)
		if (backends_find(bypass->core->backends,
		    (*link)->backend) != NULL)
			link = &(*link)->next;
		else
			remove_capture(link);
	for (size_t i = 0; i < bypass->core->backends->published; i++) {
		follow_backend(bypass, i, has_consent, has_plan, now_ns);
		watch_backend(bypass, i, has_plan, now_ns);
	}
}

static void
fill_row(struct drover_bypass_row *row, const struct direct_use *use,
    const struct backend_status *status)
{
	COPY(row->backend, status->name);
	COPY(row->clients, use->period.clients);
	row->since = use->period.since_ns;
	row->last_seen = use->period.seen_ns;
	row->interceptable = backend_traits(status->kind)->interceptable &&
	    status->listens && !status->contained && !use->is_intercepted;
	row->log_requests = row->log_errors = NAN;
	if (!use->period.is_logged || !backend_traits(status->kind)->ollama_api)
		return;
	row->log_requests = use->period.requests;
	row->log_errors = fmin(use->period.errors, row->log_requests);
}

/* The request table lists only a few of these. */
static void
count_running(struct drover_bypass_row *row, const struct backend_entry *entry,
    const struct backend_status *status)
{
	bool is_captured = entry->capture.state == SERVER_CAPTURE_READING;
	const struct request_report *report;

	RECORD_EACH_RUNNING(report, status)
		row->running++;
	row->omits_running = row->running >=
	    (is_captured ? CAPTURE_RUNNING_MAX : LOG_RUNNING_MAX);
	if (row->running == 0 && !is_captured && !record_shows_progress(status))
		row->running = NAN;
}

int
bypass_set_rows(const struct bypass *bypass, struct table_image *image)
{
	const struct backends *backends = bypass->core->backends;
	const struct direct_use *use;
	struct drover_bypass_row row;
	int error = 0;

	table_image_begin(image);
	for (size_t i = 0; error == 0 && i < backends->published; i++) {
		use = &backends_get_entry(backends, i)->direct;
		if (use->period.since_ns == 0)
			continue;
		memset(&row, 0, sizeof(row));
		COPY(row.node, bypass->core->name);
		fill_row(&row, use, &backends->statuses[i]);
		count_running(&row, backends_get_entry(backends, i),
		    &backends->statuses[i]);
		error = table_image_name(image, row.backend, &row);
	}
	table_image_end(image, NULL, NULL);
	return error;
}

static void
bypass_stop(void *state)
{
	struct bypass *bypass = state;

	for (struct log_watch *watch = bypass->watches; watch != NULL;
	    watch = watch->next) {
		save_position(bypass, watch);
		log_stream_close(&watch->stream);
	}
	while (bypass->captures != NULL)
		remove_capture(&bypass->captures);
}

static void
bypass_free(void *state)
{
	struct bypass *bypass = state;

	while (bypass->watches != NULL)
		remove_watch(&bypass->watches);
}

const struct core_module bypass_module = {
	.sample = bypass_sample,
	.stop = bypass_stop,
	.free = bypass_free,
};
