/*
 * Carries the reports and replies of auth/lease.h between routers, and resumes
 * the requests that wait for them.  The first worker sends all reports, in one
 * message for each owner; docs/dev/limits.md describes the format.
 */
#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "lib/clock.h"
#include "lib/hash.h"
#include "lib/json_get.h"
#include "lib/str.h"
#include "net/listener_address.h"
#include "router/engine/client.h"
#include "router/engine/response.h"
#include "router/engine/worker.h"
#include "router/handlers/common.h"
#include "router/upstream/subrequest.h"

/* Keeps the owner's sums finite, whatever a peer sends. */
#define AMOUNT_MAX	1e18

struct lease_queue {
	TAILQ_HEAD(, request)	requests;	/* for its own worker only */
	atomic_size_t		count;
};

/* The reports that have been sent to one owner. */
struct lease_message {
	struct router	*router;
	json_t		*reports;	/* by key; NULL if none await a reply */
};

/* Except for the queues, this belongs to the first worker. */
struct lease_exchange {
	/* Tells this process from one that it replaces on the same node. */
	json_int_t		 process;
	struct lease_message	 messages[KEY_OWNERS_MAX];
	uv_timer_t		 retry;
	bool			 active;	/* some lease needs reports */
	struct lease_queue	 queues[];	/* one for each worker */
};

static json_t *
write_amounts(const double *amounts, size_t count)
{
	json_t *list = json_array();

	for (size_t i = 0; i < count; i++)
		json_array_append_new(list, json_real(amounts[i]));
	return list;
}

static bool
read_amounts(const json_t *object, const char *name, double *amounts,
    size_t count, double min)
{
	const json_t *list = json_object_get(object, name);

	for (size_t i = 0; i < count; i++) {
		amounts[i] = json_number_value(json_array_get(list, i));
		if (amounts[i] < min || amounts[i] > AMOUNT_MAX)
			return false;
	}
	return json_array_size(list) >= count;
}

static json_t *
write_report(const struct lease_report *report)
{
	return json_pack("{s:o, s:o, s:o, s:o, s:b, s:b}",
	    "held", write_amounts(report->held, LEASE_LIMITS),
	    "needed", write_amounts(report->needed, LEASE_LIMITS),
	    "used", write_amounts(report->used, LEASE_RATES),
	    "levels", write_amounts(report->levels, LEASE_RATES),
	    "strict", report->strict, "active", report->active);
}

static bool
read_report(const json_t *object, struct lease_report *report)
{
	report->strict = json_get_flag(object, "strict");
	report->active = json_get_flag(object, "active");
	return read_amounts(object, "held", report->held, LEASE_LIMITS, 0) &&
	    read_amounts(object, "needed", report->needed, LEASE_LIMITS, 0) &&
	    read_amounts(object, "used", report->used, LEASE_RATES, 0) &&
	    read_amounts(object, "levels", report->levels, LEASE_RATES,
	    -AMOUNT_MAX);
}

static json_t *
write_reply(const struct lease_reply *reply)
{
	return json_pack("{s:o, s:o, s:i, s:b}",
	    "added", write_amounts(reply->added, LEASE_LIMITS),
	    "levels", write_amounts(reply->levels, LEASE_RATES),
	    "exhausted", reply->exhausted, "strict", reply->strict);
}

static bool
read_reply(const json_t *object, struct lease_reply *reply)
{
	reply->exhausted = (int)json_get_integer(object, "exhausted");
	reply->strict = json_get_flag(object, "strict");
	return reply->exhausted >= 0 && reply->exhausted <= LEASE_LIMITS &&
	    read_amounts(object, "added", reply->added, LEASE_LIMITS, 0) &&
	    read_amounts(object, "levels", reply->levels, LEASE_RATES,
	    -AMOUNT_MAX);
}

/* Serve any known key, since the sender may have a newer node table. */
void
handle_leases(struct request *request)
{
	struct callers *callers = request->worker->router->callers;
	json_t *body = json_loadb(request->body.data, request->body.bytes, 0,
	    NULL);
	json_t *reports = json_object_get(body, "keys");
	json_t *replies = json_object(), *object;
	uint64_t id = hash_string((uint64_t)json_get_integer(body, "process"),
	    request->client->node->node);
	struct lease_report report;
	struct lease_reply reply;
	struct grant *grant;
	const char *name;
	bool served;

	json_object_foreach(reports, name, object) {
		if (!read_report(object, &report))
			continue;
		grant = quota_of_name(callers_lock(callers), name);
		served = grant != NULL && lease_serve(&grant->lease, id,
		    &report, &reply, dispatch_now_ms());
		callers_unlock(callers);
		if (served)
			json_object_set_new(replies, name, write_reply(&reply));
	}
	request->internal = true;
	response_text(request, "application/json",
	    json_dumps(replies, JSON_COMPACT));
	json_decref(replies);
	json_decref(body);
}

static void
wake_queues(struct router *router)
{
	for (size_t i = 0; i < router->worker_count; i++)
		if (i == 0 || atomic_load(&router->leases->queues[i].count) > 0)
			worker_wake(&router->workers[i]);
}

static void
on_replies(void *context, const struct subrequest_response *response)
{
	struct lease_message *message = context;
	struct callers *callers = message->router->callers;
	json_t *replies = NULL, *report;
	struct lease_reply reply;
	struct grant *grant;
	const char *name;
	bool valid;

	if (response->error == 0 && response->status == 200)
		replies = json_loads(response->body, 0, NULL);
	json_object_foreach(message->reports, name, report) {
		valid = read_reply(json_object_get(replies, name), &reply);
		grant = quota_of_name(callers_lock(callers), name);
		if (grant != NULL && grant->lease.reporting)
			grant_renew(grant, valid ? &reply : NULL,
			    dispatch_now_ms());
		callers_unlock(callers);
	}
	json_decref(replies);
	json_decref(message->reports);
	message->reports = NULL;
	wake_queues(message->router);
}

static void
send_message(struct worker *worker, struct lease_message *message,
    const struct key_owner *owner)
{
	const struct subrequest_events events = { .done = on_replies,
		.context = message };
	struct upstream peer = { 0 };
	const struct subrequest_options options = { .method = "POST",
		.path = "/api/v1/leases", .peer = &peer };

	str_set(peer.node, sizeof(peer.node), owner->node);
	str_set(peer.url.authority, sizeof(peer.url.authority), owner->address);
	if (listener_address(owner->address, &peer.addresses[0]) == 0)
		peer.address_count = 1;
	if (subrequest_json(worker, options, json_pack("{s:I, s:O}", "process",
	    worker->router->leases->process, "keys", message->reports),
	    LEASE_WAIT_MS, &events) == NULL)
		on_replies(message,
		    &(struct subrequest_response){ .error = -ENOMEM });
}

/* Renew the lease on a key that this router owns. */
static void
renew_locally(struct router *router, struct grant *grant, int64_t now_ms)
{
	struct lease_report report;
	struct lease_reply reply;

	lease_report(&grant->lease, &report, now_ms);
	grant_renew(grant, lease_serve(&grant->lease, 0, &report, &reply,
	    now_ms) ? &reply : NULL, now_ms);
	wake_queues(router);
}

static void
add_report(json_t **reports, struct grant *grant, int64_t now_ms)
{
	struct lease_report report;

	if (*reports == NULL)
		*reports = json_object();
	lease_report(&grant->lease, &report, now_ms);
	if (json_object_set_new(*reports, grant->row.name,
	    write_report(&report)) != 0)
		grant_renew(grant, NULL, now_ms);
}

static void
on_retry(uv_timer_t *timer)
{
	wake_queues(timer->data);
}

/* Send the reports that are due, except to an owner that has yet to reply. */
static void
send_reports(struct worker *worker)
{
	struct router *router = worker->router;
	struct lease_exchange *exchange = router->leases;
	struct grants *grants = callers_lock(router->callers);
	const struct key_owners owners = grants->owners;
	json_t *reports[KEY_OWNERS_MAX] = { NULL };
	int64_t now_ms = dispatch_now_ms();
	bool waiting = false;
	size_t owner;

	exchange->active = false;
	for (size_t i = 0; owners.count > 0 && i < grants->used_count; i++) {
		struct grant *grant = grants->used[i];

		exchange->active |= lease_is_active(&grant->lease);
		waiting |= grant->lease.waiting > 0;
		if (!lease_is_due(&grant->lease, now_ms))
			continue;
		owner = key_owner_find(&owners, grant->row.name);
		if (strcmp(owners.list[owner].node, router->node) == 0)
			renew_locally(router, grant, now_ms);
		else if (exchange->messages[owner].reports == NULL)
			add_report(&reports[owner], grant, now_ms);
	}
	callers_unlock(router->callers);
	for (owner = 0; owner < owners.count; owner++) {
		if (reports[owner] == NULL)
			continue;
		exchange->messages[owner] = (struct lease_message){ router,
			reports[owner] };
		send_message(worker, &exchange->messages[owner],
		    &owners.list[owner]);
	}
	/* The loop does not exist yet when the module is initialized. */
	if (exchange->retry.data == NULL) {
		uv_timer_init(&worker->loop, &exchange->retry);
		exchange->retry.data = router;
	}
	if (waiting && !uv_is_active((uv_handle_t *)&exchange->retry))
		uv_timer_start(&exchange->retry, on_retry, LEASE_RETRY_MS, 0);
}

static struct lease_queue *
queue_of(const struct worker *worker)
{
	return &worker->router->leases->queues[worker->number];
}

static void
leave_queue(struct request *request)
{
	struct lease_queue *queue = queue_of(request->worker);

	TAILQ_REMOVE(&queue->requests, request, lease_link);
	atomic_fetch_sub(&queue->count, 1);
	request->gone = NULL;
}

void
leases_wait(struct request *request)
{
	struct lease_queue *queue = queue_of(request->worker);

	TAILQ_INSERT_TAIL(&queue->requests, request, lease_link);
	atomic_fetch_add(&queue->count, 1);
	request->gone = leave_queue;
	/* A request that has waited before is already being reported. */
	if (!request->lease_requested)
		worker_wake(&request->worker->router->workers[0]);
	request->lease_requested = true;
}

static void
poll_leases(struct worker *worker)
{
	struct lease_queue *queue = queue_of(worker);
	size_t count = atomic_load(&queue->count);
	struct request *request;

	/* A request that must wait again returns to the end of the queue. */
	for (; count > 0 && !TAILQ_EMPTY(&queue->requests); count--) {
		request = TAILQ_FIRST(&queue->requests);
		leave_queue(request);
		phase_run(request, PHASE_ACCESS);
	}
	if (worker->number == 0)
		send_reports(worker);
}

static bool
is_busy(const struct worker *worker)
{
	return worker->number == 0 && worker->router->leases->active;
}

static int
init_leases(struct router *router)
{
	size_t workers = atomic_load(&router->config)->router.workers;
	struct lease_exchange *exchange = calloc(1, sizeof(*exchange) +
	    workers * sizeof(exchange->queues[0]));

	if (exchange == NULL)
		return -ENOMEM;
	exchange->process = clock_ns(CLOCK_REALTIME);
	for (size_t i = 0; i < workers; i++)
		TAILQ_INIT(&exchange->queues[i].requests);
	router->leases = exchange;
	return 0;
}

const struct router_module lease_module = {
	.name = "lease",
	.init = init_leases,
	.worker_tick = poll_leases,
	.worker_wake = poll_leases,
	.worker_is_busy = is_busy,
};
