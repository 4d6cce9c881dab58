#include "detect/requests/outages.h"

#include <string.h>

#include "detect/requests/finding_list.h"
#include "lib/hash.h"
#include "lib/str.h"
#include "lib/time_scale.h"
#include "lib/util.h"
#include "lib/vec.h"
#include "replica/blame.h"
#include "replica/name.h"

#define REASON_BYTES_MIN 25	/* in the text of a fault, with NUL */
#define MODELS_MAX	500
#define ERRORS_MAX	4
/* An outage needs this many failures, over this time, with this share. */
#define FAILURES_MIN	3
#define LASTING_MS	policy_time(20000)
#define SHARE_HIGH	0.25
/* An outage ends at this share, which is a mean over about SHARE_REQUESTS. */
#define SHARE_LOW	0.05
#define SHARE_REQUESTS	64
/* It also ends this long after the last failure, with or without a success. */
#define RECOVERED_MS	policy_time(10000)
#define QUIET_MS	policy_time(120000)
/*
 * A streak of FAILURES_MIN is an outage if no success follows within this time.
 * A person gives up after a few attempts, so it outlasts QUIET_MS.
 */
#define STREAK_MS	policy_time(8000)
#define STREAK_KEEP_MS	policy_time(600000)
#define STREAK_DOUBT_MS	policy_time(20000)
/* An outage that ends without a success is listed as untested this long. */
#define UNTESTED_MS	policy_time(900000)
/*
 * An outage affects only one kind of request if its failures have alternated
 * this many times with successes of other kinds.
 */
#define RELAPSES_MIN	2
/* A normal wait for a slot is at most this many times the running time. */
#define WAIT_FACTOR	4
/* A client that leaves sooner than both of these was merely impatient. */
#define TIMEOUT_MS	4000
#define TIMEOUT_FACTOR	4
/* Several clients are unserved after this many timeouts without a success. */
#define UNSERVED_MIN	6
/*
 * The client must change this many times between those timeouts, so that a
 * single timeout of a second client is not enough.
 */
#define TURNS_MIN	4
#define LONG_PROMPT	256	/* tokens */

struct outage_error {
	uint64_t		count;
	struct failure_sample	last;
};

/* A series of requests that starts with a failure. */
struct outage_series {
	struct failure_set	set;
	uint64_t		requests;
	double			share;		/* of failures, recently */
	bool			served;		/* since the last failure */
	/*
	 * Whether a request of the failing kind, or of another kind, has
	 * succeeded since the last failure.
	 */
	bool			served_same, served_other;
	bool			reported;
	unsigned int		relapses;
	/* Confirmed failures since the last success, and when they expire. */
	unsigned int		streak;
	int64_t			streak_until_ms;
	/* The client who may have caused all the failures, or 0. */
	uint64_t		culprit;
	/* The first caller to fail, and whether another has succeeded. */
	uint64_t		caller;
	bool			spares_others;
	struct outage_error	errors[ERRORS_MAX];
};

struct outage_model {
	uint64_t		key;
	/* "" if it was not read yet. */
	char			name[MODEL_NAME_BYTES];
	int64_t			used_ms;
	/* What is known from successful requests. */
	bool			served;
	struct blame		blame;
	/* Times to the first byte, without and with loading the model. */
	double			slowest_ms, slowest_cold_ms;
	uint32_t		longest_prompt;	/* in tokens */
	char			node[64], backend[64];
	/* The timeouts of requests whose model was already loaded. */
	struct unserved_clients {
		unsigned int	timeouts, turns;
		int64_t		last_ms;
		uint64_t	last_client;
	}			unserved;
	struct outage_series	series;
	/* The last failure of an outage that ended untested, or 0. */
	int64_t			untested_ms;
	bool			responds;	/* see FINDING_RESPONDS */
};

static struct outage_model *
find_model(const struct outages *outages, const char *name)
{
	uint64_t key = name_hash_model(name);
	size_t i;

	for (i = 0; i < outages->count; i++)
		if (outages->models[i].key == key)
			return &outages->models[i];
	return NULL;
}

/* If the table is full, replace the model that was used least recently. */
static struct outage_model *
add_model(struct outages *outages, const char *name)
{
	struct outage_model *model = outages->models;
	size_t i;

	if (outages->count < MODELS_MAX)
		model = vec_append(&outages->models, &outages->count,
		    &outages->capacity);
	else
		for (i = 1; i < outages->count; i++)
			if (outages->models[i].used_ms < model->used_ms)
				model = &outages->models[i];
	if (model != NULL) {
		*model = (struct outage_model){ .key = name_hash_model(name) };
		model_name_shorten(model->name, name);
	}
	return model;
}

static uint64_t
hash_known(uint64_t hash, const char *text)
{
	return text != NULL ? hash_string(hash, text) : hash;
}

static uint64_t
hash_client(const struct request_record *request)
{
	return hash_known(hash_known(HASH_START, request->caller),
	    request->program);
}

static bool
is_unserved(const struct request_record *request)
{
	return request_result_is_timeout(request->result) && !request->cold &&
	    request->duration_ms >= TIMEOUT_MS && request->failure->sent;
}

/*
 * Count a timeout, and return true if several clients get no response at all.
 * That is an outage even if the normal time of their requests is unknown.
 */
static bool
count_unserved(struct unserved_clients *unserved,
    const struct request_record *request, int64_t now_ms)
{
	if (unserved->timeouts == 0 || (double)(now_ms - unserved->last_ms) >=
	    (double)QUIET_MS + request->duration_ms)
		*unserved = (struct unserved_clients){ .timeouts = 0 };
	unserved->timeouts++;
	unserved->turns += hash_client(request) != unserved->last_client;
	unserved->last_client = hash_client(request);
	unserved->last_ms = now_ms;
	return unserved->timeouts >= UNSERVED_MIN &&
	    unserved->turns >= TURNS_MIN;
}

/* Check whether a client has waited much longer than any response has taken. */
static bool
is_overdue(const struct outage_model *model,
    const struct request_record *request)
{
	double normal_ms = MAX(model->slowest_ms,
	    request->cold ? model->slowest_cold_ms : 0);

	return request->duration_ms >= TIMEOUT_MS &&
	    request->duration_ms >= TIMEOUT_FACTOR * normal_ms;
}

/* Servers also respond to some invalid requests with status 500. */
static bool
is_servers_fault(const struct request_failure *failure)
{
	return failure->status > 500 || failure->confirmed;
}

/*
 * Check whether the service is at fault.  If the caller could be, a similar
 * request must have succeeded before.  "model" may be NULL.
 */
static bool
is_failure(const struct outage_model *model,
    const struct request_record *request)
{
	bool served = model != NULL && model->served;

	switch (request->result) {
	case RESULT_ROUTER_ERROR:
		return true;
	case RESULT_NO_MODEL:
		/* An intercepted server's models are deleted without drover. */
		return served && !request->failure->direct;
	case RESULT_BACKEND_ERROR:
		if (is_servers_fault(request->failure))
			return true;
		return served && blame_knows(&model->blame, request->shape,
		    request->tokens);
	case RESULT_ABANDONED:
		return served && is_overdue(model, request) &&
		    request->tokens / 2 <= model->longest_prompt;
	default:
		return false;
	}
}

/* A new kind of error replaces the rarest one. */
static void
count_error(struct outage_series *series, const struct request_record *request)
{
	struct outage_error *error, *rarest = series->errors;

	for (error = rarest; error < series->errors + ERRORS_MAX; error++) {
		if (error->last.result == request->result &&
		    error->last.status == request->failure->status)
			break;
		if (error->count < rarest->count)
			rarest = error;
	}
	if (error == series->errors + ERRORS_MAX) {
		error = rarest;
		error->count = 0;
	}
	error->count++;
	/* A request that the router has held back names no backend. */
	if (error->count == 1 || request->backend[0] != '\0' ||
	    error->last.backend[0] == '\0')
		failure_set_sample(&error->last, request);
}

static void
update_share(struct outage_series *series, bool failed)
{
	series->requests++;
	series->served = !failed;
	series->share += ((failed ? 1 : 0) - series->share) /
	    (double)MIN(series->requests, SHARE_REQUESTS);
}

static void
expire_series(struct outage_model *model, int64_t now_ms)
{
	struct outage_series *series = &model->series;
	int64_t last_ms = series->set.last_ms;

	if (series->streak > 0 ? now_ms < series->streak_until_ms :
	    series->share >= SHARE_LOW &&
	    now_ms - last_ms < (series->served ? RECOVERED_MS : QUIET_MS))
		return;
	if (series->reported) {
		model->untested_ms = series->served_same ? 0 : last_ms;
		model->responds = series->served;
	}
	memset(series, 0, sizeof(*series));
}

static bool
is_selective(const struct outage_series *series)
{
	return series->reported && series->relapses >= RELAPSES_MIN;
}

/* Requests that have succeeded throughout an outage do not show its end. */
static void
count_success(struct outage_series *series,
    const struct request_record *request)
{
	series->streak = 0;
	if (failure_set_add_success(&series->set, request)) {
		series->relapses = 0;
		series->served_same = true;
	} else {
		series->served_other = true;
	}
	series->spares_others |=
	    series->caller != hash_known(HASH_START, request->caller);
	if (!is_selective(series))
		update_share(series, false);
}

/* Leave out the wait in a backlog, which would otherwise become the norm. */
static double
get_normal_ttft(const struct request_record *request)
{
	double excess = request->wait_ms -
	    WAIT_FACTOR * (request->duration_ms - request->wait_ms);

	return request->first_byte_ms - (excess > 0 ? excess : 0);
}

/* Return a hash of the client if its request may be at fault, or else 0. */
static uint64_t
hash_culprit(const struct request_record *request)
{
	if (request->result != RESULT_BACKEND_ERROR ||
	    is_servers_fault(request->failure))
		return 0;
	return hash_client(request);
}

static void
record_failure(struct outage_series *series,
    const struct request_record *request, int64_t now_ms)
{
	if (series->set.count == 0) {
		series->culprit = hash_culprit(request);
		series->caller = hash_known(HASH_START, request->caller);
	} else if (series->culprit != hash_culprit(request)) {
		series->culprit = 0;
	}
	if (request->failure->streak > 0) {
		series->streak = MAX(series->streak + 1,
		    request->failure->streak);
		series->streak_until_ms = now_ms + STREAK_KEEP_MS;
	}
	/* A timeout depends on the queue, not on the kind of request. */
	series->relapses += series->served_other && request->shape != 0 &&
	    !request_result_is_timeout(request->result);
	series->served_same = series->served_other = false;
	failure_set_add(&series->set, request, now_ms);
	update_share(series, true);
	count_error(series, request);
	/* requests.rejected covers one client that fails among successes. */
	if (series->culprit != 0 &&
	    (series->relapses > 0 || series->spares_others))
		return;
	series->reported |= series->set.count >= FAILURES_MIN &&
	    now_ms - series->set.first_ms >= LASTING_MS &&
	    series->share >= SHARE_HIGH;
}

/* The backend rarely changes, and a comparison costs less than a copy. */
static void
set_backend(struct outage_model *model, const struct request_record *request)
{
	if (strcmp(model->node, request->node) != 0)
		str_set(model->node, sizeof(model->node), request->node);
	if (strcmp(model->backend, request->backend) != 0)
		str_set(model->backend, sizeof(model->backend),
		    request->backend);
}

static void
record_success(struct outage_model *model, const struct request_record *request)
{
	double *slowest_ms = request->cold ? &model->slowest_cold_ms :
	    &model->slowest_ms;
	double ttft_ms = get_normal_ttft(request);

	set_backend(model, request);
	model->served = true;
	model->unserved.timeouts = 0;
	blame_answered(&model->blame, request->shape, request->tokens);
	/* Let one slow response fade away. */
	*slowest_ms -= *slowest_ms / SHARE_REQUESTS;
	if (ttft_ms > *slowest_ms)
		*slowest_ms = ttft_ms;
	model->longest_prompt = MAX(model->longest_prompt, request->tokens);
	if (model->series.set.count > 0)
		count_success(&model->series, request);
}

enum outage_effect
outages_record(struct outages *outages, const char *subject,
    const struct request_record *request, int64_t now_ms)
{
	struct outage_model *model = find_model(outages, subject);
	bool failed = false;

	if (request->result != RESULT_SERVED) {
		failed = is_failure(model, request);
		if (model != NULL && request->result == RESULT_DELETED)
			*model = outages->models[--outages->count];
		if (!failed && !is_unserved(request))
			return OUTAGE_NONE;
	}
	if (model == NULL && (model = add_model(outages, subject)) == NULL)
		return failed ? OUTAGE_SUSPECTED : OUTAGE_NONE;
	model->used_ms = now_ms;
	if (model->series.set.count > 0)
		expire_series(model, now_ms);
	if (request->result == RESULT_SERVED) {
		record_success(model, request);
		return OUTAGE_NONE;
	}
	/* A diagnosis needs a backend, even if none has served the model. */
	if (!model->served && is_unserved(request))
		set_backend(model, request);
	if (is_unserved(request) && request->duration_ms > model->slowest_ms)
		failed |= count_unserved(&model->unserved, request, now_ms);
	if (!failed)
		return OUTAGE_NONE;
	record_failure(&model->series, request, now_ms);
	return model->series.reported ? OUTAGE_REPORTED : OUTAGE_SUSPECTED;
}

/* A server's message is left to the diagnosis, which quotes it once. */
static void
describe_error(char *text, size_t size, const struct failure_sample *last)
{
	if (request_result_is_timeout(last->result))
		str_fmt(text, size,
		    "clients time out before the response starts");
	else if (last->result == RESULT_NO_MODEL)
		str_fmt(text, size, "no server has the model any more (404)");
	else if (last->result == RESULT_BACKEND_ERROR && last->status == 504)
		str_fmt(text, size,
		    "status 504, probably the timeout of a proxy");
	else if (last->status == 0 && last->result == RESULT_BACKEND_ERROR)
		str_fmt(text, size, "errors from the backend");
	else if (last->result == RESULT_BACKEND_ERROR && last->status < 300)
		str_fmt(text, size, "responses are interrupted");
	else if (last->result == RESULT_BACKEND_ERROR)
		str_fmt(text, size, "status %d from the backend", last->status);
	else if (last->status >= 400)
		str_fmt(text, size, "%d %s", last->status,
		    CLIP(last->error.quotation, 58));
	else if ((last->flags & FINDING_OWN_ERROR) != 0)
		str_clip(text, size, last->error.quotation);
	else
		str_fmt(text, size, "responses are interrupted by an error");
}

/* Name the command that shows more about the error. */
static void
describe_command(char *text, size_t size, const struct failure_sample *last)
{
	str_fmt(text, size, "; check \"droverctl ");
	if (last->result == RESULT_NO_MODEL)
		str_add(text, size, "models\"");
	else if (last->backend[0] != '\0')
		str_add(text, size, "logs %s/%s\"", CLIP(last->node, 40),
		    CLIP(last->backend, 40));
	else
		str_add(text, size, "%s\"",
		    last->model[0] != '\0' ? "backends" : "doctor");
}

static void
describe_outage(char *text, size_t size, const struct failure_sample *last,
    const char *name, const char *router)
{
	char end[128], reason[72];
	size_t space;

	if (router != NULL)
		str_fmt(text, size, "requests for %s fail at router %s: ",
		    CLIP(name[0] != '\0' ? name : "any model", 32),
		    CLIP(router, 20));
	else if (last->model[0] != '\0')
		str_fmt(text, size, "requests for %s fail: ", CLIP(name, 32));
	else
		str_fmt(text, size, "requests to %s on %s fail: ",
		    CLIP(last->backend, 24), CLIP(last->node, 24));
	describe_command(end, sizeof(end), last);
	/* Shorten the error rather than the command. */
	space = size - MIN(strlen(text) + strlen(end), size - REASON_BYTES_MIN);
	describe_error(reason, MIN(space, sizeof(reason)), last);
	str_add(text, size, "%s%s", reason, end);
}

static void
report_model(const struct outage_model *model, const char *router,
    struct finding_list *list)
{
	const struct outage_series *series = &model->series;
	const struct outage_error *error = series->errors;
	struct finding_row *row;
	char text[sizeof(row->text)];

	for (size_t i = 1; i < ERRORS_MAX; i++)
		if (series->errors[i].count > error->count)
			error = &series->errors[i];
	describe_outage(text, sizeof(text), &error->last, model->name, router);
	row = finding_list_add(list, FAULT_REQUESTS_FAILING,
	    model->name[0] != '\0' ? model->name : FINDING_ROUTER, "%s", text);
	if (row == NULL)
		return;
	failure_set_describe(&series->set, &error->last, row);
	if (is_selective(series))
		row->flags |= FINDING_SELECTIVE;
	if (request_result_is_timeout(error->last.result) &&
	    series->set.shortest_failed / 2 >
	    MAX(model->longest_prompt, LONG_PROMPT / 2))
		row->flags |= FINDING_LONG_PROMPTS;
	if (model->backend[0] != '\0') {
		str_set(row->node, sizeof(row->node), model->node);
		str_set(row->backend, sizeof(row->backend), model->backend);
	}
}

void
outages_report(struct outages *outages, const char *router,
    struct finding_list *list, int64_t now_ms)
{
	for (size_t i = 0; i < outages->count; i++) {
		struct outage_series *series = &outages->models[i].series;

		if (series->set.count > 0)
			expire_series(&outages->models[i], now_ms);
		series->reported |= series->streak >= FAILURES_MIN &&
		    now_ms - series->set.first_ms >= STREAK_MS;
		if (series->reported)
			report_model(&outages->models[i], router, list);
	}
}

void
outages_doubt_streaks(struct outages *outages, const char *backend,
    int64_t now_ms)
{
	for (size_t i = 0; i < outages->count; i++) {
		struct outage_series *series = &outages->models[i].series;

		if (strcmp(series->errors[0].last.backend, backend) == 0)
			series->streak_until_ms = MIN(series->streak_until_ms,
			    now_ms + STREAK_DOUBT_MS);
	}
}

void
outages_report_untested(const struct outages *outages,
    struct finding_list *list, int64_t now_ms)
{
	const struct outage_model *model;
	struct finding_row *row;

	for (size_t i = 0; i < outages->count; i++) {
		model = &outages->models[i];
		if (model->untested_ms == 0 || model->series.reported ||
		    model->name[0] == '\0' ||
		    now_ms - model->untested_ms >= UNTESTED_MS)
			continue;
		row = finding_list_add(list, FAULT_REQUESTS_FAILING,
		    model->name, "no request has tested the model");
		if (row == NULL)
			return;
		row->last = model->untested_ms;
		row->flags = FINDING_UNTESTED |
		    (model->responds ? FINDING_RESPONDS : 0);
	}
}
