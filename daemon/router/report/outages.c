#include "router/report/outages.h"

#include <stdio.h>
#include <string.h>

#include "lib/hash.h"
#include "lib/str.h"
#include "lib/time_scale.h"
#include "lib/util.h"
#include "lib/vec.h"
#include "replica/name.h"
#include "router/report/failing_kind.h"
#include "router/report/trouble.h"
#include "replica/blame.h"

#define REASON_BYTES_MIN 25	/* in the text of a fault, with NUL */
#define MODELS_MAX	500
#define ERRORS_MAX	4
/* An outage needs this many failures, over this time, with this share. */
#define FAILURES_MIN	3
#define LASTING_MS	policy_time(20000)
#define SHARE_HIGH	0.25
/* At this share, even the errors of a single client are an outage. */
#define SHARE_TOTAL	0.95
/* An outage ends at this share, which is a mean over about SHARE_REQUESTS. */
#define SHARE_LOW	0.05
#define SHARE_REQUESTS	64
/* It also ends this long after the last failure, with or without a success. */
#define RECOVERED_MS	policy_time(10000)
#define QUIET_MS	policy_time(120000)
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
	enum request_result	result;
	int			status;
	char			text[72];
	char			check[96];	/* the next thing to check */
};

/* A series of requests that starts with a failure. */
struct outage_series {
	int64_t			first_ms, last_ms;	/* of the failures */
	uint64_t		requests, failures;
	double			share;		/* of failures, recently */
	bool			served;		/* since the last failure */
	/*
	 * Whether a request of the failing kind, or of another kind, has
	 * succeeded since the last failure.
	 */
	bool			served_same, served_other;
	bool			reported;
	unsigned int		relapses;
	struct failing_kind	kind;
	/* The client who may have caused all the failures, or 0. */
	uint64_t		culprit;
	/* The first caller to fail, and whether another has succeeded. */
	char			caller[64];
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
	/* The first start and last end of timeouts since the last success. */
	int64_t			waiting_ms, waited_ms;
	/* The timeouts of requests whose model was already loaded. */
	struct unserved_clients {
		unsigned int	timeouts, turns;
		int64_t		last_ms;
		uint64_t	last_client;
	}			unserved;
	struct outage_series	series;
	/* The last failure of an outage that ended untested, or 0. */
	int64_t			untested_ms;
	bool			responds;	/* see TROUBLE_RESPONDS */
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
hash_client(const struct journal_entry *entry)
{
	return hash_string(hash_string(HASH_START, entry->row.key),
	    entry->program);
}

static bool
is_timeout(enum request_result result)
{
	return result == RESULT_ABANDONED || result == RESULT_IMPATIENT;
}

static bool
is_unserved(const struct journal_entry *entry)
{
	return is_timeout(entry->result) && !entry->facts.cold &&
	    entry->row.duration >= TIMEOUT_MS && entry->row.attempts > 0;
}

/*
 * Count a timeout, and return true if several clients get no response at all.
 * That is an outage even if the normal time of their requests is unknown.
 */
static bool
count_unserved(struct unserved_clients *unserved,
    const struct journal_entry *entry, int64_t now_ms)
{
	if (unserved->timeouts == 0 || (double)(now_ms - unserved->last_ms) >=
	    (double)QUIET_MS + entry->row.duration)
		*unserved = (struct unserved_clients){ .timeouts = 0 };
	unserved->timeouts++;
	unserved->turns += hash_client(entry) != unserved->last_client;
	unserved->last_client = hash_client(entry);
	unserved->last_ms = now_ms;
	return unserved->timeouts >= UNSERVED_MIN &&
	    unserved->turns >= TURNS_MIN;
}

static void
record_timeout(struct outage_model *model, const struct journal_entry *entry,
    int64_t now_ms)
{
	if (entry->result != RESULT_ABANDONED ||
	    entry->row.duration < TIMEOUT_MS)
		return;
	if (model->waited_ms == 0 || now_ms - model->waited_ms >= QUIET_MS)
		model->waiting_ms = now_ms - (int64_t)entry->row.duration;
	model->waited_ms = now_ms;
}

/*
 * Check whether a client has waited for much longer than any response has
 * taken.  Consecutive timeouts add up, because clients retry.
 */
static bool
is_overdue(const struct outage_model *model, const struct journal_entry *entry)
{
	double normal_ms = MAX(model->slowest_ms,
	    entry->facts.cold ? model->slowest_cold_ms : 0);

	/* Without streaming, no response arrives before its normal time. */
	if (!entry->streams && entry->row.attempts > 0 &&
	    entry->row.duration < normal_ms)
		return false;
	return entry->row.duration >= TIMEOUT_MS && MAX(entry->row.duration,
	    (double)(model->waited_ms - model->waiting_ms)) >=
	    TIMEOUT_FACTOR * normal_ms;
}

/*
 * Check whether the service is at fault.  If the caller could be, a similar
 * request must have succeeded before.  "model" may be NULL.
 */
static bool
is_failure(const struct outage_model *model, const struct journal_entry *entry)
{
	bool served = model != NULL && model->served;

	switch (entry->result) {
	case RESULT_ROUTER_ERROR:
		return true;
	case RESULT_NO_MODEL:
		/* An intercepted server's models are deleted without drover. */
		return served && !entry->verbatim;
	case RESULT_BACKEND_ERROR:
		if (entry->row.status > 500)
			return true;
		return served && blame_knows(&model->blame, entry->shape,
		    entry->shape_tokens);
	case RESULT_ABANDONED:
		return served && is_overdue(model, entry) &&
		    entry->shape_tokens / 2 <= model->longest_prompt;
	default:
		return false;
	}
}

/* A backend's own message is left out, because it can quote the prompt. */
static void
describe_error(struct outage_error *error, const struct drover_request_row *row)
{
	if (is_timeout(error->result))
		str_fmt(error->text, sizeof(error->text),
		    "clients time out before the response starts");
	else if (error->result == RESULT_NO_MODEL)
		str_fmt(error->text, sizeof(error->text),
		    "404 no backend has the model any more");
	else if (error->result == RESULT_BACKEND_ERROR && error->status == 504)
		str_fmt(error->text, sizeof(error->text),
		    "status 504, probably the timeout of a proxy");
	else if (error->result == RESULT_BACKEND_ERROR)
		str_fmt(error->text, sizeof(error->text),
		    "status %d from the backend", error->status);
	else if (error->status >= 400)
		str_fmt(error->text, sizeof(error->text), "%d %s",
		    error->status, CLIP(row->why, 58));
	else
		str_clip(error->text, sizeof(error->text), row->why);
	if (error->result == RESULT_NO_MODEL)
		str_fmt(error->check, sizeof(error->check), "models");
	else if (row->backend[0] != '\0')
		str_fmt(error->check, sizeof(error->check), "logs %s/%s",
		    CLIP(row->backend_node, 40), CLIP(row->backend, 40));
	else
		str_set(error->check, sizeof(error->check),
		    row->model[0] != '\0' ? "backends" : "doctor");
}

/* A new kind of error replaces the rarest one. */
static void
count_error(struct outage_series *series, const struct journal_entry *entry)
{
	struct outage_error *error, *rarest = series->errors;

	for (error = rarest; error < series->errors + ERRORS_MAX; error++) {
		if (error->result == entry->result &&
		    error->status == entry->row.status) {
			error->count++;
			return;
		}
		if (error->count < rarest->count)
			rarest = error;
	}
	*rarest = (struct outage_error){ .count = 1, .result = entry->result,
		.status = (int)entry->row.status };
	describe_error(rarest, &entry->row);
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

	if (series->failures == 0 || (series->share >= SHARE_LOW && now_ms -
	    series->last_ms < (series->served ? RECOVERED_MS : QUIET_MS)))
		return;
	if (series->reported) {
		model->untested_ms = series->served_same ? 0 : series->last_ms;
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
count_success(struct outage_series *series, const struct journal_entry *entry)
{
	if (failing_kind_matches(&series->kind, entry)) {
		series->relapses = 0;
		series->served_same = true;
	} else {
		series->served_other = true;
	}
	series->spares_others |= strcmp(series->caller, entry->row.key) != 0;
	if (!is_selective(series))
		update_share(series, false);
}

/* Leave out the wait in a backlog, which would otherwise become the norm. */
static double
get_normal_ttft(const struct drover_request_row *row)
{
	double excess = row->wait - WAIT_FACTOR * (row->duration - row->wait);

	return excess > 0 ? row->ttft - excess : row->ttft;
}

/* Return a hash of the client if its request may be at fault, or else 0. */
static uint64_t
hash_culprit(const struct journal_entry *entry)
{
	if (entry->result != RESULT_BACKEND_ERROR || entry->row.status > 500)
		return 0;
	return hash_client(entry);
}

static void
record_failure(struct outage_series *series, const struct journal_entry *entry,
    int64_t now_ms)
{
	if (series->failures++ == 0) {
		series->first_ms = now_ms;
		series->culprit = hash_culprit(entry);
		str_set(series->caller, sizeof(series->caller), entry->row.key);
	} else if (series->culprit != hash_culprit(entry)) {
		series->culprit = 0;
	}
	/* A long wait counts twice, or a lone client would need minutes. */
	if (entry->row.wait >= (double)LASTING_MS)
		series->failures++;
	series->last_ms = now_ms;
	/* A timeout depends on the queue, not on the kind of request. */
	series->relapses += series->served_other && entry->shape != 0 &&
	    !is_timeout(entry->result);
	series->served_same = series->served_other = false;
	failing_kind_add(&series->kind, entry);
	update_share(series, true);
	count_error(series, entry);
	/* requests.rejected covers one client that fails among successes. */
	if (series->culprit != 0 && series->share < SHARE_TOTAL &&
	    (series->relapses > 0 || series->spares_others))
		return;
	series->reported |= series->failures >= FAILURES_MIN &&
	    now_ms - series->first_ms >= LASTING_MS &&
	    series->share >= SHARE_HIGH;
}

static void
record_success(struct outage_model *model, const struct journal_entry *entry)
{
	double *slowest_ms = entry->facts.cold ? &model->slowest_cold_ms :
	    &model->slowest_ms;
	double ttft_ms = get_normal_ttft(&entry->row);

	model->served = true;
	model->unserved.timeouts = 0;
	model->waiting_ms = model->waited_ms = 0;
	blame_answered(&model->blame, entry->shape, entry->shape_tokens);
	/* Let one slow response fade away. */
	*slowest_ms -= *slowest_ms / SHARE_REQUESTS;
	if (ttft_ms > *slowest_ms)
		*slowest_ms = ttft_ms;
	model->longest_prompt = MAX(model->longest_prompt, entry->shape_tokens);
	if (model->series.failures > 0)
		count_success(&model->series, entry);
}

bool
outages_record(struct outages *outages, const struct journal_entry *entry,
    int64_t now_ms)
{
	struct outage_model *model = find_model(outages, entry->row.model);
	bool failed;

	if (model != NULL)
		record_timeout(model, entry, now_ms);
	failed = is_failure(model, entry);
	if (model != NULL && entry->result == RESULT_DELETED)
		*model = outages->models[--outages->count];
	if (!failed && entry->result != RESULT_SERVED && !is_unserved(entry))
		return false;
	if (model == NULL)
		model = add_model(outages, entry->row.model);
	if (model == NULL)
		return failed;
	model->used_ms = now_ms;
	/* A diagnosis needs a backend, even if none has served the model. */
	if (entry->result == RESULT_SERVED ||
	    (!model->served && is_unserved(entry))) {
		str_set(model->node, sizeof(model->node),
		    entry->row.backend_node);
		str_set(model->backend, sizeof(model->backend),
		    entry->row.backend);
	}
	expire_series(model, now_ms);
	if (is_unserved(entry) && entry->row.duration > model->slowest_ms)
		failed |= count_unserved(&model->unserved, entry, now_ms);
	if (failed)
		record_failure(&model->series, entry, now_ms);
	else if (entry->result == RESULT_SERVED)
		record_success(model, entry);
	return failed;
}

static void
report_model(const struct outage_model *model, const char *node,
    struct trouble_list *list)
{
	const struct outage_error *error = model->series.errors;
	bool named = model->name[0] != '\0';
	struct trouble_row *row;
	char start[128], end[128], reason[sizeof(error->text)];
	size_t i, size;

	for (i = 1; i < ERRORS_MAX; i++)
		if (model->series.errors[i].count > error->count)
			error = &model->series.errors[i];
	/* Shorten the error rather than the advice. */
	str_fmt(start, sizeof(start), "requests for %s fail at router %s: ",
	    CLIP(named ? model->name : "any model", 32), CLIP(node, 20));
	str_fmt(end, sizeof(end), "; check \"droverctl %s\"", error->check);
	size = sizeof(row->text) - MIN(strlen(start) + strlen(end),
	    sizeof(row->text) - REASON_BYTES_MIN);
	str_clip(reason, MIN(size, sizeof(reason)), error->text);
	row = trouble_add(list, FAULT_REQUESTS_FAILING,
	    named ? model->name : TROUBLE_ROUTER, "%s%s%s", start, reason, end);
	if (row == NULL)
		return;
	row->last = model->series.last_ms;
	row->flags = is_selective(&model->series) ? TROUBLE_SELECTIVE : 0;
	if (is_timeout(error->result) && model->series.kind.shortest / 2 >
	    MAX(model->longest_prompt, LONG_PROMPT / 2))
		row->flags |= TROUBLE_LONG_PROMPTS;
	str_set(row->node, sizeof(row->node), model->node);
	str_set(row->backend, sizeof(row->backend), model->backend);
}

void
outages_report(struct outages *outages, const char *node,
    struct trouble_list *list, int64_t now_ms)
{
	size_t i;

	for (i = 0; i < outages->count; i++) {
		expire_series(&outages->models[i], now_ms);
		if (outages->models[i].series.reported)
			report_model(&outages->models[i], node, list);
	}
}

void
outages_report_untested(const struct outages *outages,
    struct trouble_list *list, int64_t now_ms)
{
	const struct outage_model *model;
	struct trouble_row *row;

	for (size_t i = 0; i < outages->count; i++) {
		model = &outages->models[i];
		if (model->untested_ms == 0 || model->series.reported ||
		    model->name[0] == '\0' ||
		    now_ms - model->untested_ms >= UNTESTED_MS)
			continue;
		row = trouble_add(list, FAULT_REQUESTS_FAILING, model->name,
		    "no request has tested the model");
		if (row == NULL)
			return;
		row->last = model->untested_ms;
		row->flags = TROUBLE_UNTESTED |
		    (model->responds ? TROUBLE_RESPONDS : 0);
	}
}
