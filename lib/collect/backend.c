/*
 * Polling of one backend.  A round of requests starts at each interval, but
 * never before the previous round has ended, so that a slow server is not
 * overloaded.
 */
#include <errno.h>
#include <math.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

#include "backend/backend_json.h"
#include "collect/backend_driver.h"
#include "collect/backend_watch.h"
#include "collect/canary.h"
#include "collect/canary_stay.h"
#include "config/backend_kind.h"
#include "http/http_proxy.h"
#include "lib/pace.h"
#include "lib/secret.h"
#include "lib/str.h"
#include "lib/util.h"
#include "replica/model_name.h"

/*
 * Ollama sends nothing while a model generates a tool call.  That can take
 * this long, so a connection is not considered idle any earlier.
 */
#define IDLE_MS			120000

/* Conversion of poll results into the values of metrics_backend.def. */

static void
values_clear(struct backend_watch *watch)
{
	size_t i;

	for (i = 0; i < BACKEND_METRICS; i++)
		if (i != BACKEND_METRIC_probes &&
		    i != BACKEND_METRIC_probe_failures)
			watch->status.value[i] = NAN;
	watch->status.steps = NAN;
}

void
backend_forget(struct backend_watch *watch)
{
	values_clear(watch);
	watch->status.refuses = false;
	watch->status.wants_key = false;
	model_list_forget_state(&watch->models);
	model_list_clear(&watch->loaded);
	watch->loaded_known = false;
	watch->metrics_known = false;
	watch->slots_known = false;
	memset(&watch->props, 0, sizeof(watch->props));
	watch->props.slots_total = NAN;
	watch->props.context_tokens = NAN;
	backend_progress_reset(&watch->progress);
	watch->slow_next_ms = 0;
	watch->status.mark.tests = 0;
}

bool
backend_is_marked(const struct backend_status *status)
{
	return status->mark.is_wanted && status->mark.is_accepted &&
	    backend_traits(status->kind)->ollama_api;
}

/*
 * Return the suspect model if it is loaded, else the first loaded, or NULL.
 * Never choose a model that the server might have to swap in.
 */
static const struct backend_model *
select_canary_model(const struct backend_watch *watch)
{
	const struct backend_traits *traits =
	    backend_traits(watch->status.kind);
	const struct backend_model *model, *chosen = NULL;
	bool any = !traits->hides_states || watch->models.count == 1;
	size_t i;

	for (i = 0; i < watch->models.count; i++) {
		model = &watch->models.models[i];
		if (model->state == DROVER_MODEL_STATE_LOADING &&
		    traits->swaps_models)
			return NULL;
		if (model->state == DROVER_MODEL_STATE_LOADED &&
		    ((any && chosen == NULL) ||
		    model_name_same(model->name, watch->canary.model)))
			chosen = model;
	}
	return chosen;
}

void
backend_canary_question(struct backend_watch *watch)
{
	struct canary_question *question = &watch->canary.question;
	const struct canary_question before = *question;
	const struct backend_model *model = select_canary_model(watch);

	/* Ollama's driver does this, since only /api/ps has current times. */
	if (!backend_traits(watch->status.kind)->ollama_api)
		canary_stay_compare(canary_get_stays(watch->canary.sender),
		    &watch->models, watch->round_ms);
	question->model[0] = '\0';
	question->kind = watch->status.kind;
	question->several = watch->props.several;
	question->is_marked = backend_is_marked(&watch->status);
	question->identifies = watch->details.identity.needs_probe &&
	    watch->details.identity.probe[0] == '\0';
	if (model == NULL)
		return;
	str_set(question->model, sizeof(question->model), model->name);
	str_set(question->id, sizeof(question->id), backend_model_id(model));
	/* A rejection of canaries applied only to the previous model. */
	if (!model_name_identical(before.model, question->model))
		canary_forget(watch->canary.sender);
	question->context_tokens = model->context_tokens;
	question->expires_ns = model->expires_ns;
}

void
backend_status_conclude(struct backend_status *status, double connections,
    double idle, double routed)
{
	double *value = status->value;
	double busy = value[BACKEND_METRIC_slots_busy];
	double deferred = value[BACKEND_METRIC_requests_deferred];
	bool known = !isnan(busy);

	value[BACKEND_METRIC_connections] = connections;
	/* The server does not yet report requests that are in transit. */
	if (known)
		value[BACKEND_METRIC_in_flight] = fmax(routed,
		    busy + (isnan(deferred) ? 0 : deferred));
	else if (isnan(connections) && status->refuses)
		value[BACKEND_METRIC_in_flight] = 0;
	else
		value[BACKEND_METRIC_in_flight] = connections - idle + routed;
}

void
backend_status_set_routed(struct backend_status *status, double routed)
{
	double *value = status->value;

	/* A server's own figure is valid until the next poll. */
	if (isnan(value[BACKEND_METRIC_slots_busy]))
		value[BACKEND_METRIC_in_flight] += routed - status->routed;
	else
		backend_status_conclude(status,
		    value[BACKEND_METRIC_connections], 0, routed);
	if (value[BACKEND_METRIC_in_flight] < routed)
		value[BACKEND_METRIC_in_flight] = routed;
	status->routed = routed;
}

/*
 * Exclude our own canary from the load.  If it arrived while all slots were
 * busy, it is among the deferred requests.
 */
void
backend_exclude_canary(struct backend_watch *watch)
{
	double *value = watch->status.value;

	if (!watch->canary.counted || !canary_is_pending(watch->canary.sender))
		return;
	if (value[BACKEND_METRIC_requests_deferred] >= 1)
		value[BACKEND_METRIC_requests_deferred]--;
	else if (value[BACKEND_METRIC_slots_busy] >= 1)
		value[BACKEND_METRIC_slots_busy]--;
}

void
backend_conclude(struct backend_watch *watch)
{
	values_clear(watch);
	watch->status.value[BACKEND_METRIC_probe_time] = watch->probe_ms;
	backend_driver_of(watch)->conclude(watch);
}

/* Schedule the polling of a backend. */

/* Return true if a slot is free or the number of slots is unknown. */
static bool
has_free_slot(const struct backend_watch *watch)
{
	const double *value = watch->status.value;

	return !(value[BACKEND_METRIC_slots_busy] >=
	    value[BACKEND_METRIC_slots_total]);
}

/*
 * Return true if a routine canary is due.  It is sent only to a server that is
 * in use and has a free slot, so that it delays no other request.  The use of
 * one model is no reason to keep another awake.
 */
static bool
is_time_for_canary(const struct backend_watch *watch)
{
	if (watch->use_reported && (!watch->in_use ||
	    !backend_driver(watch->status.kind)->has_slots))
		return false;
	if (watch->props.several && canary_stay_is_tested(
	    canary_get_stays(watch->canary.sender),
	    watch->canary.question.model))
		return false;
	return watch->status.state == DROVER_BACKEND_STATE_UP &&
	    has_free_slot(watch) &&
	    uv_now(watch->loop) >= watch->canary.due_ms + canary_extra_ms(
	    watch->canary.interval_ms, canary_took_ms(watch->canary.sender));
}

/*
 * Return true if a canary should be sent now.  On a busy Ollama, an extra
 * request can block other models too.  A canary for a model that was just
 * unloaded would load it again.
 */
static bool
canary_is_due(const struct backend_watch *watch)
{
	enum drover_backend_state state = watch->status.state;

	if (watch->canary.interval_ms == 0 || watch->props.sleeping ||
	    watch->status.wants_key ||
	    uv_now(watch->loop) < watch->canary.postponed_ms ||
	    watch->models_known != MODELS_KNOWN ||
	    state == DROVER_BACKEND_STATE_DOWN ||
	    state == DROVER_BACKEND_STATE_LOADING ||
	    state == DROVER_BACKEND_STATE_UNKNOWN ||
	    (watch->in_use && uv_now(watch->loop) >= watch->canary.needed_ms &&
	    !backend_driver(watch->status.kind)->has_slots))
		return false;
	return watch->canary.wanted ||
	    canary_is_in_doubt(watch->canary.sender) ||
	    is_time_for_canary(watch);
}

/* Only Ollama reports when it will unload an idle model. */
static bool
model_rests(const struct backend_watch *watch)
{
	return canary_stay_rests(canary_get_stays(watch->canary.sender),
	    watch->canary.question.model,
	    watch->props.several || watch->props.can_sleep ||
	    backend_traits(watch->status.kind)->swaps_models,
	    uv_now(watch->loop));
}

static void
send_canary_if_due(struct backend_watch *watch)
{
	int error = 0;

	if (!canary_is_due(watch))
		return;
	if (!model_rests(watch))
		error = canary_ask(watch->canary.sender,
		    &watch->canary.question, watch->canary.timeout_ms);
	if (error == -EBUSY)
		return;
	watch->canary.wanted = false;
	watch->canary.due_ms = uv_now(watch->loop) + watch->canary.interval_ms;
}

static void
on_done(void *context, const struct http_result *result)
{
	struct backend_watch *watch = context;

	backend_round_handle(watch, result);
	/* Send it now: the model list may be invalid by the next tick. */
	if (watch->round.endpoint == NULL && watch->canary.wanted)
		send_canary_if_due(watch);
	if (watch->round.endpoint == NULL)
		model_details_poll(watch);
}

/* A backend that is not up never counts as idle: it may return at any time. */
static bool
is_idle(const struct backend_watch *watch)
{
	return watch->use_reported && !watch->in_use && watch->kind_sure &&
	    watch->status.state == DROVER_BACKEND_STATE_UP &&
	    watch->slow_next_ms != 0;
}

/*
 * Return true if the backend is unusable until the user intervenes, because it
 * requires a key or another program has its port.
 */
static bool
is_unusable(const struct backend_watch *watch)
{
	return watch->status.wants_key || (watch->looked_for &&
	    watch->status.state == DROVER_BACKEND_STATE_ERROR);
}

/*
 * Return the polling interval of a backend in use; see BACKEND_SENDS.  A
 * refresh clears slow_next_ms, and must not wait.
 */
static uint64_t
get_busy_interval_ms(const struct backend_watch *watch)
{
	if (watch->sending_ms == 0 || watch->round_ms < watch->sending_ms ||
	    watch->slow_next_ms == 0)
		return watch->interval_ms;
	return MAX(watch->interval_ms, BACKEND_REST_MS);
}

static void	on_tick(uv_timer_t *timer);

/*
 * In the idle mode, share the wakeups of the core's heartbeat, and poll at the
 * last one before the slow tick.  Returns false at the others.
 */
static bool
keep_pace(struct backend_watch *watch)
{
	int64_t now_ms = (int64_t)uv_now(watch->loop);

	if (canary_is_pending(watch->canary.sender) ||
	    (!is_idle(watch) && !(watch->looked_for &&
	    watch->status.kind == DROVER_BACKEND_KIND_UNKNOWN))) {
		pace_note(watch->status.state == DROVER_BACKEND_STATE_UP &&
		    !canary_is_pending(watch->canary.sender) ? PACE_USE :
		    PACE_EVENT);
		return true;
	}
	if (!pace_is_idle() || watch->interval_ms > MS_PER_S)
		return true;
	uv_timer_start(&watch->timer, on_tick, (uint64_t)pace_delay_ms(now_ms,
	    MS_PER_S, 0), watch->interval_ms);
	return pace_is_due(now_ms, MS_PER_S, MS_PER_S);
}

static void
on_tick(uv_timer_t *timer)
{
	struct backend_watch *watch = timer->data;
	uint64_t passed_ms = uv_now(watch->loop) - watch->round_ms;

	if (!keep_pace(watch))
		return;
	model_details_poll(watch);
	watch->canary.counted = canary_is_pending(watch->canary.sender);
	if (!watch->canary.counted)
		send_canary_if_due(watch);
	if (watch->round.endpoint != NULL)
		return;
	if (backend_quiet_has_new_listener(watch)) {
		backend_round_begin(watch, NULL);
		return;
	}
	if (passed_ms < watch->quiet.pause_ms)
		return;
	/* Poll an unusable backend rarely, because it may log every request. */
	if (is_unusable(watch) &&
	    passed_ms + watch->interval_ms / 2 < BACKEND_REST_MS)
		return;
	/* Most default ports never have a server, so halve their cost. */
	if (watch->looked_for && watch->status.refuses &&
	    watch->status.kind == DROVER_BACKEND_KIND_UNKNOWN &&
	    passed_ms < watch->interval_ms * 3 / 2)
		return;
	if (!is_idle(watch)) {
		/* backend_watch_use() normally polls a busy backend. */
		if (!watch->in_use ||
		    passed_ms > 2 * get_busy_interval_ms(watch) ||
		    watch->status.state != DROVER_BACKEND_STATE_UP)
			backend_round_begin(watch, NULL);
	} else if (passed_ms + watch->interval_ms / 2 >= BACKEND_REST_MS ||
	    (pace_is_idle() && watch->interval_ms <= MS_PER_S))
		backend_round_begin(watch, backend_round_at_rest(watch));
}

/*
 * Ollama lists neither model while it replaces one with another.  If the last
 * poll before the backend became idle fell into that gap, poll again at once.
 */
static void
follow_swap(struct backend_watch *watch, bool in_use)
{
	double loaded = watch->status.value[BACKEND_METRIC_models_loaded];

	if (in_use) {
		/* The request needed a model, even if no poll has seen one. */
		watch->most_loaded = fmax(fmax(watch->most_loaded, loaded), 1);
		return;
	}
	if (watch->in_use && loaded < watch->most_loaded)
		watch->slow_next_ms = 0;
	watch->most_loaded = loaded;
}

static void
poll_if_older(struct backend_watch *watch, uint64_t age_ms)
{
	if (uv_now(watch->loop) - watch->round_ms >= age_ms &&
	    watch->round.endpoint == NULL &&
	    watch->status.state == DROVER_BACKEND_STATE_UP)
		backend_round_begin(watch, NULL);
}

void
backend_watch_use(struct backend_watch *watch, enum backend_use use)
{
	bool in_use = use == BACKEND_USED || use == BACKEND_SENDS;

	/*
	 * If a poll was skipped, the models may have changed unnoticed.  Poll
	 * before in_use is cleared, so that /api/ps serves as the health probe.
	 */
	if (!in_use && watch->sending_ms != 0)
		poll_if_older(watch, watch->interval_ms * 3 / 2);
	if (use != BACKEND_SENDS ||
	    !backend_traits(watch->status.kind)->ollama_api)
		watch->sending_ms = 0;
	else if (watch->sending_ms == 0)
		watch->sending_ms = uv_now(watch->loop);
	follow_swap(watch, in_use);
	watch->use_reported = true;
	watch->in_use = in_use;
	watch->rests = use == BACKEND_RESTS;
	if (!in_use)
		return;
	pace_note(PACE_USE);
	/* The clients of a server with one engine can use nothing else. */
	if (backend_driver(watch->status.kind)->has_slots &&
	    !watch->props.several)
		backend_watch_lift_canary_limits(watch, NULL);
	poll_if_older(watch, get_busy_interval_ms(watch) * 9 / 10);
}

static struct backend_watch *
watch_create(uv_loop_t *loop, const struct backend_options *options)
{
	struct backend_watch *watch = calloc(1, sizeof(*watch));
	struct backend_status *status;

	if (watch == NULL)
		return NULL;
	watch->loop = loop;
	watch->timer.data = watch;
	watch->interval_ms = options->interval_ms;
	watch->timeout_ms = options->timeout_ms;
	watch->canary.interval_ms = options->canary_interval_ms;
	watch->canary.timeout_ms = options->canary_timeout_ms;
	watch->find_kind = options->kind == DROVER_BACKEND_KIND_UNKNOWN;
	watch->kind_sure = !watch->find_kind;
	watch->kind_exact = backend_traits(options->kind)->owner != NULL;
	watch->looked_for = options->looked_for;
	watch->status.mark.is_wanted = options->marks;
	watch->details.next_ms = options->describes ? 0 : UINT64_MAX;
	watch->good_ns = uv_hrtime();
	status = &watch->status;
	backend_text_clean(status->name, sizeof(status->name),
	    options->name, strlen(options->name));
	backend_text_clean(status->url, sizeof(status->url), options->url,
	    strlen(options->url));
	status->kind = options->kind;
	backend_forget(watch);
	status->value[BACKEND_METRIC_probes] = 0;
	status->value[BACKEND_METRIC_probe_failures] = 0;
	return watch;
}

int
backend_watch_start(struct backend_watch **watch, uv_loop_t *loop,
    const struct backend_options *options)
{
	struct http_events events = { .done = on_done,
		.late = backend_round_late };
	struct backend_watch *made;
	struct http_url url;
	int error;

	*watch = NULL;
	error = http_url_parse(&url, options->url);
	if (error != 0)
		return error;
	made = watch_create(loop, options);
	if (made == NULL)
		return -ENOMEM;
	str_set(url.ca, sizeof(url.ca), options->ca);
	if (options->hosted)
		url.proxy = http_proxy_for(&url);
	made->status.hosted = options->hosted;
	made->url = url;
	events.context = made;
	error = http_client_open(&made->client, loop, &url, &events);
	if (error != 0)
		goto out;
	error = canary_open(&made->canary.sender, loop, &url);
	if (error != 0)
		goto out;
	error = uv_timer_init(loop, &made->timer);
	if (error != 0)
		goto out;
	uv_timer_start(&made->timer, on_tick, 0, made->interval_ms);
	*watch = made;
	return 0;
out:
	if (made->client != NULL)
		http_client_close(made->client);
	if (made->canary.sender != NULL)
		canary_close(made->canary.sender);
	free(made);
	return error;
}

static void
on_watch_closed(uv_handle_t *handle)
{
	struct backend_watch *watch = handle->data;

	model_list_free(&watch->stored);
	model_list_free(&watch->loaded);
	model_list_free(&watch->models);
	model_list_free(&watch->reported);
	free(watch);
}

void
backend_watch_stop(struct backend_watch *watch)
{
	http_client_close(watch->client);
	canary_close(watch->canary.sender);
	model_details_stop(&watch->details);
	identity_stop(&watch->details.identity);
	uv_close((uv_handle_t *)&watch->timer, on_watch_closed);
}

void
backend_watch_name(struct backend_watch *watch, const char *name)
{
	str_set(watch->status.name, sizeof(watch->status.name), name);
}

void
backend_watch_mark(struct backend_watch *watch, bool wanted)
{
	watch->status.mark.is_wanted = wanted;
}

void
backend_watch_slots(struct backend_watch *watch, unsigned int slots)
{
	watch->slots_given = slots;
}

void
backend_watch_context(struct backend_watch *watch,
    const struct llama_context *context)
{
	watch->status.context = *context;
}

void
backend_watch_key(struct backend_watch *watch, const char *key, int error)
{
	watch->has_key = key[0] != '\0';
	watch->has_password = strchr(key, ' ') != NULL;
	watch->key_error = error;
	watch->round_ms = 0;
	http_client_key(watch->client, key);
	canary_key(watch->canary.sender, key);
	str_set(watch->details.key, sizeof(watch->details.key), key);
}

void
backend_watch_pace(struct backend_watch *watch,
    const struct backend_options *options)
{
	watch->interval_ms = options->interval_ms;
	watch->timeout_ms = options->timeout_ms;
	watch->canary.interval_ms = options->canary_interval_ms;
	watch->canary.timeout_ms = options->canary_timeout_ms;
	watch->canary.due_ms = uv_now(watch->loop) + watch->canary.interval_ms;
	uv_timer_start(&watch->timer, on_tick, 0, watch->interval_ms);
}

void
backend_watch_refresh(struct backend_watch *watch, uv_async_t *listed)
{
	if (listed != NULL)
		watch->listed = listed;
	watch->slow_next_ms = 0;
	watch->models_known = MODELS_CHANGED;
	if (!uv_is_closing((const uv_handle_t *)&watch->timer))
		uv_timer_start(&watch->timer, on_tick, 0, watch->interval_ms);
}

void
backend_watch_cancel_canary(struct backend_watch *watch)
{
	canary_cancel(watch->canary.sender);
}

void
backend_watch_want_canary(struct backend_watch *watch)
{
	watch->canary.wanted = true;
}

void
backend_watch_lift_canary_limits(struct backend_watch *watch, const char *model)
{
	canary_stay_forget(canary_get_stays(watch->canary.sender), model);
}

void
backend_watch_doubt_canaries(struct backend_watch *watch)
{
	canary_stay_doubt(canary_get_stays(watch->canary.sender));
}

void
backend_watch_requests(struct backend_watch *watch, double requests,
    bool is_working)
{
	struct canary_schedule *canary = &watch->canary;
	/* A request that only one sample shows is probably a status query. */
	double lasting = fmin(requests, canary->requests);

	if (lasting > canary->lasting)
		backend_watch_doubt_canaries(watch);
	else if (lasting > 0)
		canary_stay_age(canary_get_stays(watch->canary.sender),
		    is_working && watch->loaded.seen == 1, uv_now(watch->loop));
	canary->requests = requests;
	canary->lasting = lasting;
}

void
backend_watch_need_canary(struct backend_watch *watch)
{
	watch->canary.wanted = true;
	/* The detector renews this request for as long as it needs a canary. */
	watch->canary.needed_ms = uv_now(watch->loop) + 2 * watch->interval_ms;
}

void
backend_watch_postpone_canary(struct backend_watch *watch, bool model_waits)
{
	struct canary_schedule *canary = &watch->canary;

	if (!model_waits)
		canary->postponed_ms = 0;
	else if (canary->postponed_ms == 0)
		canary->postponed_ms = uv_now(watch->loop) + canary->timeout_ms;
}

void
backend_watch_doubt(struct backend_watch *watch, const char *model)
{
	if (model_name_identical(watch->canary.model, model))
		return;
	model_name_shorten(watch->canary.model, model);
	/* The model of the next canary is chosen when the models are polled. */
	if (model[0] != '\0')
		backend_watch_refresh(watch, NULL);
}

void
backend_watch_status(struct backend_watch *watch, struct backend_status *status)
{
	const struct backend_progress *progress = &watch->progress;
	const char *error;
	double silent = 0;
	size_t i;

	*status = watch->status;
	status->counted[BACKEND_COUNT_REQUESTS] = progress->requests.grown;
	status->counted[BACKEND_COUNT_TOKENS] = isnan(progress->predicted) ?
	    progress->slot_tokens.grown : progress->tokens.grown;
	status->counted[BACKEND_COUNT_PROMPT] = progress->prompt.grown;
	/* Each round replaces the list, but the caller keeps the status. */
	model_list_clear(&watch->reported);
	for (i = 0; i < watch->models.count; i++)
		(void)model_list_add(&watch->reported,
		    &watch->models.models[i]);
	status->models = watch->reported.models;
	status->model_count = watch->reported.count;
	status->models_seen = watch->models.seen +
	    watch->stored.seen - watch->stored.count +
	    watch->loaded.seen - watch->loaded.count;
	status->canary = canary_outcome(watch->canary.sender,
	    &status->canary_ms);
	status->canary_pending = canary_is_pending(watch->canary.sender);
	status->canary_late = canary_is_late(watch->canary.sender);
	model_name_shorten(status->canary_model,
	    canary_model(watch->canary.sender));
	status->canary_errors = canary_errors(watch->canary.sender, &error);
	str_clip(status->canary_error, sizeof(status->canary_error), error);
	secret_mask(status->canary_error, strlen(status->canary_error),
	    watch->details.key);
	status->batches = backend_driver(status->kind)->has_slots;
	status->canary_wall_ns = canary_wall_ns(watch->canary.sender);
	status->canaries = watch->canary.interval_ms != 0 &&
	    watch->canary.question.model[0] != '\0' &&
	    !canary_is_refused(watch->canary.sender);
	status->canary_withheld = status->canaries &&
	    canary_is_withheld(watch->canary.sender, &watch->canary.question);
	status->work_percent = NAN;
	status->is_suspended = false;
	if (status->state != DROVER_BACKEND_STATE_UP &&
	    status->state != DROVER_BACKEND_STATE_LOADING)
		silent = (double)(uv_hrtime() - watch->good_ns) / 1e9;
	status->value[BACKEND_METRIC_silent_time] = silent;
}

const struct backend_model *
backend_status_find(const struct backend_status *status, const char *model)
{
	const struct backend_model *found = backend_model_find(status->models,
	    status->model_count, model);

	for (size_t i = 0; found == NULL && i < status->model_count; i++)
		if (backend_model_has_name(&status->models[i], model))
			found = &status->models[i];
	return found;
}

bool
backend_status_serves(const struct backend_status *status, const char *model)
{
	const struct backend_model *found = backend_status_find(status, model);

	return found != NULL && found->state == DROVER_MODEL_STATE_LOADED;
}

void
backend_watch_clients(const struct backend_watch *watch,
    struct client_count *count)
{
	count->address_count = http_client_addresses(watch->client,
	    &count->addresses);
	count->own[0] = http_client_socket(watch->client);
	count->own[1] = canary_socket(watch->canary.sender);
	count->own[2] = watch->details.client == NULL ? -1 :
	    http_client_socket(watch->details.client);
	count->responds = watch->status.state == DROVER_BACKEND_STATE_UP;
	count->idle_ms = IDLE_MS;
	count->connections = NAN;
}
