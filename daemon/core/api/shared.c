/* Resources served from the locally applied shared state. */
#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "core/api/resources.h"
#include "core/api/server.h"
#include "core/capacity/failure_risk.h"
#include "lib/clock.h"
#include "lib/str.h"
#include "lib/util.h"
#include "rules/expiry.h"
#include "rules/fault.h"
#include "rules/plan_series.h"
#include "rules/rollback.h"

const struct cluster_state *
resource_state(struct api_exchange *exchange)
{
	const struct api_provider *provider = &exchange->api->provider;
	enum reply why = REPLY_STARTING;
	const struct cluster_state *state = NULL;
	const char *detail = "";

	if (provider->shared != NULL)
		state = provider->shared(provider->context, &why, &detail);
	if (state == NULL)
		exchange_refuse(exchange, why, detail);
	return state;
}

void
shared_add_age(const struct api_exchange *exchange, json_t *body)
{
	const struct api_provider *provider = &exchange->api->provider;
	int64_t age_ms = provider->age_ms == NULL ? 0 :
	    provider->age_ms(provider->context);

	/* A node without the shared state serves data from the segment. */
	if (exchange_state(exchange) == NULL)
		return;
	json_object_set_new(body, "age_ms", age_ms < 0 ? json_null() :
	    json_integer((json_int_t)age_ms));
}

/* Send a response built from "body" and "text", and free both. */
static void
answer(struct api_exchange *exchange, json_t *body, struct json_writer *text)
{
	shared_add_age(exchange, body);
	if (text->failed) {
		json_decref(body);
		exchange_refuse(exchange, REPLY_INTERNAL, "out of memory");
	} else {
		exchange_reply_text(exchange, REPLY_OK, body, text);
	}
	json_writer_free(text);
}

static void
answer_table(struct api_exchange *exchange, const char *member,
    enum row_table table,
    bool (*fits)(const struct api_exchange *exchange, const void *row))
{
	const struct cluster_state *state = resource_state(exchange);
	struct json_writer text = { 0 };

	if (state == NULL)
		return;
	shared_add_table(exchange, &text, state, member, table, fits);
	answer(exchange, json_object(), &text);
}

static bool
query_is_yes(const struct api_exchange *exchange, const char *name)
{
	char value[8];

	return route_query(&exchange->request, name, value,
	    sizeof(value)) == 0 && strcmp(value, "yes") == 0;
}

/* Hide expired holds, which remain until the next hold is placed. */
static bool
is_in_force(const struct api_exchange *exchange, const void *row)
{
	const struct row_hold *hold = row;

	return hold->until_ms > exchange_time_ms(exchange);
}

static bool
is_about(const struct api_exchange *exchange, const void *row)
{
	const struct row_note *note = row;
	char object[ROUTE_NAME_BYTES];
	int error = route_query(&exchange->request, "object", object,
	    sizeof(object));

	return error == -ENOENT ||
	    (error == 0 && strcmp(note->object, object) == 0);
}

/* closed=yes includes closed faults. */
static bool
is_wanted(const struct api_exchange *exchange, const void *row)
{
	const struct row_fault *fault = row;

	return fault_is_live(fault->state) || query_is_yes(exchange, "closed");
}

/* The local fault can be shown even on a node without the shared state. */
static void
answer_with_local_fault(struct api_exchange *exchange,
    bool (*fits)(const struct api_exchange *exchange, const void *row))
{
	struct json_writer text = { 0 };

	shared_add_table(exchange, &text, exchange_state(exchange), "faults",
	    ROW_TABLE_FAULT, fits);
	answer(exchange, json_pack("{s:n}", "age_ms"), &text);
}

void
resource_faults(struct api_exchange *exchange)
{
	struct row_fault local;

	if (shared_local_fault(exchange, &local) ||
	    shared_unlogged(exchange) != NULL)
		answer_with_local_fault(exchange, is_wanted);
	else
		answer_table(exchange, "faults", ROW_TABLE_FAULT, is_wanted);
}

static bool
is_meant(const struct api_exchange *exchange, const void *row)
{
	const struct row_fault *fault = row;

	return strtoll(exchange->match.name, NULL, 10) == fault->id;
}

void
resource_fault(struct api_exchange *exchange)
{
	const struct cluster_state *state = shared_unlogged(exchange);
	int64_t id = strtoll(exchange->match.name, NULL, 10);
	struct json_writer text = { 0 };
	struct row_fault local;

	if ((shared_local_fault(exchange, &local) && local.id == id) ||
	    (state != NULL && state_fault(state, id) != NULL)) {
		answer_with_local_fault(exchange, is_meant);
		return;
	}
	state = resource_state(exchange);
	if (state == NULL)
		return;
	if (state_fault(state, id) == NULL) {
		exchange_refuse(exchange, REPLY_NO_FAULT, exchange->match.name);
		return;
	}
	shared_add_table(exchange, &text, state, "faults", ROW_TABLE_FAULT,
	    is_meant);
	answer(exchange, json_object(), &text);
}

/* settled=yes includes settled and withdrawn predictions. */
static bool
is_pending(const struct api_exchange *exchange, const void *row)
{
	const struct row_prediction *prediction = row;

	return prediction_outcome(prediction) == OUTCOME_OPEN ||
	    query_is_yes(exchange, "settled");
}

/* Select the plans in progress, or all plans if the query has ended=yes. */
static bool
is_going_on(const struct api_exchange *exchange, const void *row)
{
	const struct row_plan *plan = row;

	return plan_is_live(plan->state) || plan->kept != 0 ||
	    rollback_is_waiting(plan) || query_is_yes(exchange, "ended");
}

/* Select the requested plan's rows, all of which start with the plan ID. */
static bool
is_of_plan(const struct api_exchange *exchange, const void *row)
{
	int64_t id;

	memcpy(&id, row, sizeof(id));
	return strtoll(exchange->match.name, NULL, 10) == id;
}

void
resource_plan(struct api_exchange *exchange)
{
	const struct api_provider *provider = &exchange->api->provider;
	const struct cluster_state *state = resource_state(exchange);
	int64_t id = strtoll(exchange->match.name, NULL, 10);
	struct json_writer text = { 0 };
	json_t *impact;

	if (state == NULL)
		return;
	if (state_plan(state, id) == NULL) {
		exchange_refuse(exchange, REPLY_NO_PLAN, exchange->match.name);
		return;
	}
	shared_add_table(exchange, &text, state, "plans", ROW_TABLE_PLAN,
	    is_of_plan);
	shared_add_table(exchange, &text, state, "steps", ROW_TABLE_STEP,
	    is_of_plan);
	shared_add_table(exchange, &text, state, "approvals",
	    ROW_TABLE_APPROVAL, is_of_plan);
	impact = provider->impact == NULL ? NULL :
	    provider->impact(provider->context, id);
	answer(exchange, json_pack("{s:o*, s:b, s:o*}", "impact", impact,
	    "continues", plan_awaits_successor(state_plan(state, id),
	    exchange_time_ms(exchange)), "halted",
	    plan_get_halt_reason(state_plan(state, id)) != NULL ? json_true() :
	    NULL), &text);
}

/* Respond with body on success, or else refuse with "what" as the detail. */
static void
answer_provided(struct api_exchange *exchange, enum reply reply, json_t *body,
    const char *what)
{
	if (reply == REPLY_OK)
		exchange_reply(exchange, reply, body);
	else
		exchange_refuse(exchange, reply, what);
}

void
resource_simulate(struct api_exchange *exchange)
{
	const struct api_provider *provider = &exchange->api->provider;
	const struct api_request *request = &exchange->request;
	struct api_simulate asked = { .plan = 0 };
	unsigned long long plan;
	json_t *body = NULL;
	char approve[8] = "";
	enum reply reply;

	if (resource_state(exchange) == NULL)
		return;
	if (route_query_number(request, "plan", 1, INT64_MAX, 0, &plan) != 0 ||
	    !route_query_optional(request, "approve", approve,
	    sizeof(approve)) ||
	    !route_query_optional(request, "inject", asked.inject,
	    sizeof(asked.inject)) ||
	    !route_query_optional(request, "outcome", asked.outcome,
	    sizeof(asked.outcome)) ||
	    !route_query_optional(request, "fail", asked.fail,
	    sizeof(asked.fail))) {
		exchange_refuse(exchange, REPLY_BAD_FIELD,
		    exchange->match.route->query);
		return;
	}
	asked.plan = (int64_t)plan;
	asked.approve = strcmp(approve, "yes") == 0;
	reply = provider->simulate == NULL ? REPLY_STARTING :
	    provider->simulate(provider->context, &asked, &body);
	answer_provided(exchange, reply, body, exchange->match.route->query);
}

/* Return true if the plan ("412"), or a plan for the fault ("f398"), exists. */
static bool
is_known(const struct api_exchange *exchange, const char *name)
{
	const struct cluster_state *state = exchange_state(exchange);
	int64_t number = strtoll(name + (name[0] == 'f'), NULL, 10);

	return state != NULL && number > 0 && (name[0] == 'f' ?
	    state_last_plan_of(state, number) :
	    state_plan(state, number)) != NULL;
}

void
resource_plan_why(struct api_exchange *exchange)
{
	const struct api_provider *provider = &exchange->api->provider;
	json_t *body = NULL;
	enum reply reply = provider->why == NULL ? REPLY_STARTING :
	    provider->why(provider->context, exchange->match.name, &body);

	answer_provided(exchange, reply, body, reply == REPLY_NO_PLAN &&
	    is_known(exchange, exchange->match.name) ? "not on this leader; "
	    "only the leader that made the decision keeps its inputs" :
	    exchange->match.name);
}

void
resource_policies(struct api_exchange *exchange)
{
	const struct api_provider *provider = &exchange->api->provider;
	json_t *body = NULL;
	enum reply reply = provider->policies == NULL ? REPLY_STARTING :
	    provider->policies(provider->context, &body);

	answer_provided(exchange, reply, body, "");
}

void
resource_placements(struct api_exchange *exchange)
{
	const struct api_provider *provider = &exchange->api->provider;
	json_t *body = NULL;
	enum reply reply = provider->placements == NULL ? REPLY_STARTING :
	    provider->placements(provider->context, &body);

	answer_provided(exchange, reply, body, "");
}

void
resource_risks(struct api_exchange *exchange)
{
	const struct cluster_state *state = resource_state(exchange);
	struct json_writer text = { 0 };
	json_t *body;

	if (state == NULL)
		return;
	body = json_pack("{s:o}", "risks", failure_risks_to_json(state,
	    exchange_time_ms(exchange)));
	text.failed = body == NULL;
	answer(exchange, body, &text);
}

void
resource_accounts(struct api_exchange *exchange)
{
	const struct cluster_state *state = resource_state(exchange);
	struct json_writer text = { 0 };

	if (state == NULL)
		return;
	shared_add_table(exchange, &text, state, "accounts", ROW_TABLE_ACCOUNT,
	    NULL);
	shared_add_table(exchange, &text, state, "tokens", ROW_TABLE_TOKEN,
	    NULL);
	answer(exchange, json_object(), &text);
}

static bool
is_total(const struct drover_column *column)
{
	return strcmp(column->name, "name") == 0 ||
	    strcmp(column->name, "day_tokens") == 0 ||
	    strcmp(column->name, "month_tokens") == 0;
}

static void
add_totals(void *context, uint32_t slot, uint32_t generation,
    const struct json_writer *row)
{
	(void)slot;
	(void)generation;
	json_array_append_new(context, json_loadb(row->bytes, row->length, 0,
	    NULL));
}

/* Usage counters come from the routers through the segment. */
void
resource_keys(struct api_exchange *exchange)
{
	const struct cluster_state *state = resource_state(exchange);
	struct json_writer text = { 0 };
	json_t *totals, *body;

	if (state == NULL)
		return;
	totals = json_array();
	json_writer_text(&text, "{\"totals\":null");
	shared_add_table(exchange, &text, state, "keys", ROW_TABLE_KEY, NULL);
	json_writer_text(&text, ",\"usage\":[");
	if (view_refresh(&exchange->api->view) == 0 &&
	    (view_rows(&exchange->api->view, "usage", NULL, &text) < 0 ||
	    view_each(&exchange->api->view, "key", is_total, add_totals,
	    totals) < 0))
		text.failed = true;
	json_writer_text(&text, "]}");
	body = text.failed ? NULL : json_loadb(text.bytes, text.length, 0,
	    NULL);
	json_writer_free(&text);
	shared_add_age(exchange, body);
	if (json_object_set_new(body, "totals", totals) != 0)
		exchange_refuse(exchange, REPLY_INTERNAL, "out of memory");
	else
		resource_keys_reply(exchange, body);
}

void
resource_aliases(struct api_exchange *exchange)
{
	const struct cluster_state *state = resource_state(exchange);
	struct json_writer text = { 0 };

	if (state != NULL)
		answer(exchange, json_pack("{s:o}", "aliases",
		    resource_alias_rows(exchange, state)), &text);
}

/* Hide spent invitations, which remain until the next one is created. */
static bool
is_open(const struct api_exchange *exchange, const void *row)
{
	return expiry_invitation_is_open(row, exchange_time_ms(exchange),
	    clock_ms(CLOCK_REALTIME));
}

/* Serve one table.  The last part of the path also names the member. */
void
resource_shared_table(struct api_exchange *exchange)
{
	static const struct {
		const char	*member;
		enum row_table	 table;
		bool		(*fits)(const struct api_exchange *,
				    const void *);
	} tables[] = {
		{ "accuracy", ROW_TABLE_ACCURACY, NULL },
		{ "arms", ROW_TABLE_ARM, NULL },
		{ "bars", ROW_TABLE_BAR, NULL },
		{ "holds", ROW_TABLE_HOLD, is_in_force },
		{ "invitations", ROW_TABLE_INVITATION, is_open },
		{ "notes", ROW_TABLE_NOTE, is_about },
		{ "plans", ROW_TABLE_PLAN, is_going_on },
		{ "predictions", ROW_TABLE_PREDICTION, is_pending },
		{ "settings", ROW_TABLE_SETTING, NULL },
	};
	const char *member = strrchr(exchange->match.route->pattern, '/') + 1;

	for (size_t i = 0; i < ARRAY_SIZE(tables); i++)
		if (strcmp(tables[i].member, member) == 0) {
			answer_table(exchange, member, tables[i].table,
			    tables[i].fits);
			return;
		}
	exchange_refuse(exchange, REPLY_NO_RESOURCE, member);
}

void
resource_cluster_status(struct api_exchange *exchange)
{
	const struct api_provider *provider = &exchange->api->provider;
	struct json_writer text = { 0 };
	json_t *body;

	if (provider->cluster == NULL ||
	    view_refresh(&exchange->api->view) != 0) {
		exchange_refuse(exchange, REPLY_STARTING, "");
		return;
	}
	json_writer_text(&text, ",\"members\":[");
	if (view_rows(&exchange->api->view, "member", NULL, &text) < 0)
		text.failed = true;
	json_writer_text(&text, "]");
	body = provider->cluster(provider->context);
	if (body == NULL)
		text.failed = true;
	answer(exchange, body, &text);
}

struct audit_page {
	struct api_job		 job;
	struct state_audit_query query;
	char			 actor[ROUTE_NAME_BYTES];
	char			 object[ROUTE_NAME_BYTES];
	char			 path[PATH_MAX];	/* of the state file */
	json_t			*body;
	struct json_writer	 text;
	size_t			 limit, count;
	int64_t			 last;		/* id of the last row */
	int			 result;	/* 1 if there are more rows */
};

/*
 * Append an audit record to the page.  A page may exceed its limit, so that the
 * records of one log entry are never split across pages.
 */
static int
add_audit(void *context, const struct row_audit *row)
{
	struct audit_page *page = context;

	if (page->count >= page->limit && row->id != page->last)
		return 1;
	if (page->count++ > 0)
		json_writer_text(&page->text, ",");
	shared_add_row(&page->text, ROW_TABLE_AUDIT, row);
	shared_add_wall(&page->text, "time", row->wall_ms);
	json_writer_text(&page->text, "}");
	page->last = row->id;
	return page->text.failed ? -ENOMEM : 0;
}

/* Parse the query.  Returns false after refusing the request. */
static bool
read_audit_query(struct api_exchange *exchange, struct audit_page *page)
{
	const struct api_request *request = &exchange->request;
	unsigned long long before, after, limit;
	int by_actor = route_query(request, "actor", page->actor,
	    ROUTE_NAME_BYTES);
	int by_object = route_query(request, "object", page->object,
	    ROUTE_NAME_BYTES);

	if (route_query_number(request, "before", 0, INT64_MAX, 0,
	    &before) != 0 ||
	    route_query_number(request, "after", 0, INT64_MAX, 0,
	    &after) != 0 ||
	    route_query_number(request, "limit", 1, API_AUDIT_MAX,
	    API_AUDIT_USUAL, &limit) != 0 ||
	    (by_actor != 0 && by_actor != -ENOENT) ||
	    (by_object != 0 && by_object != -ENOENT)) {
		exchange_refuse(exchange, REPLY_BAD_FIELD,
		    exchange->match.route->query);
		return false;
	}
	page->limit = limit;
	page->query = (struct state_audit_query){ .before = (int64_t)before,
		.after = (int64_t)after,
		.people = query_is_yes(exchange, "people"),
		.actor = by_actor == 0 ? page->actor : NULL,
		.object = by_object == 0 ? page->object : NULL };
	return true;
}

static void
read_audit(void *context)
{
	struct audit_page *page = context;

	json_writer_text(&page->text, ",\"audit\":[");
	page->result = state_audit_peek(page->path, &page->query, add_audit,
	    page);
	json_writer_text(&page->text, "]");
	/* The cursor for the next page is 0 on the last page. */
	if (page->text.failed || json_object_set_new(page->body, "next_before",
	    json_integer(page->result == 1 ? page->last : 0)) != 0)
		page->result = -ENOMEM;
}

static void
send_audit(void *context, bool ran)
{
	struct audit_page *page = context;
	struct api_exchange *exchange = page->job.exchange;

	if (!ran)
		exchange_refuse(exchange, REPLY_BUSY, "");
	else if (page->result < 0)
		exchange_refuse(exchange, page->result == -EUCLEAN ?
		    REPLY_STATE_DAMAGED : REPLY_INTERNAL,
		    strerror(-page->result));
	else
		exchange_reply_text(exchange, REPLY_OK, json_incref(page->body),
		    &page->text);
	json_decref(page->body);
	json_writer_free(&page->text);
	free(page);
}

/* A selective filter scans the whole log, so read it in the thread pool. */
void
resource_audit(struct api_exchange *exchange)
{
	const struct api_provider *provider = &exchange->api->provider;
	struct audit_page *page = calloc(1, sizeof(*page));

	if (page == NULL) {
		exchange_refuse(exchange, REPLY_INTERNAL, "out of memory");
		return;
	}
	if (!read_audit_query(exchange, page) ||
	    resource_state(exchange) == NULL) {
		free(page);
		return;
	}
	/* The reader sees only the records that have been committed. */
	if (provider->settle != NULL)
		provider->settle(provider->context);
	str_setf(page->path, sizeof(page->path), "%s/state.db",
	    exchange->api->state_directory);
	page->body = json_object();
	shared_add_age(exchange, page->body);
	page->job = (struct api_job){ .context = page, .run = read_audit,
		.done = send_audit, .exchange = exchange };
	if (!api_job_add(exchange->api, API_QUEUE_HISTORY, &page->job))
		send_audit(page, false);
}

void
resource_backup(struct api_exchange *exchange)
{
	const struct api_provider *provider = &exchange->api->provider;
	size_t length = 0;
	void *bytes;
	int error;

	if (resource_state(exchange) == NULL || resource_awaits_usage(exchange))
		return;
	error = state_snapshot(provider->state(provider->context), &bytes,
	    &length);
	if (error != 0)
		exchange_refuse(exchange, REPLY_INTERNAL, strerror(-error));
	else {
		notice_given(exchange, API_NOTICE_BACKUP);
		resource_backup_reply(exchange, bytes, length);
	}
}
