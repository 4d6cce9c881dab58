/* The leader's part of the notifier, and the dispatch of its messages. */
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>
#include <unistd.h>

#include "core/notify/notifier.h"
#include "core/publish/events.h"
#include "lib/clock_step.h"
#include "lib/json_get.h"
#include "lib/str.h"
#include "process/log.h"
#include "rules/kind.h"
#include "rules/line.h"
#include "rules/typed.h"
#include "text/fault_text.h"

/* First retry delay; doubled after each failure. */
#define FIRST_WAIT_MS	((uint64_t)policy_time(5000))
#define LONGEST_WAIT_MS	((uint64_t)policy_time(600000))
#define HEARTBEAT_MS	((uint64_t)policy_time(60000))
#define TEST_MS		8000	/* shorter than the API request timeout */
#define ORDER_MS	(SPAWN_LIMIT_MS + 10000)
/* This many holders are tried before the next back-off. */
#define HOLDERS_TRIED	3
/* Limits on the wait for the faults that a new leader finds. */
#define SETTLE_MS	15000
#define EXPECT_MS	60000
/* A log that makes no progress delays a new leader's reports by this long. */
#define CATCH_UP_MS	10000
/* With more faults than this, they are examined only at this interval. */
#define MANY_FAULTS	128
#define MANY_FAULTS_MS	500

static const char test_class[] = "test";

struct notifier *
notify_make(const struct notify_options *options)
{
	struct notifier *notify = calloc(1, sizeof(*notify));

	if (notify == NULL)
		return NULL;
	notify->options = *options;
	notify->place = (struct spare_place){ options->state_directory,
		options->runtime_directory };
	/* The result of a previous core's order must not match a new one. */
	notify->orders = notify->changed_ms = notifier_wall_ms();
	notify->clock_offset_ms = clock_step_get_offset_ns() / NS_PER_MS;
	if (offers_start(notify))
		return notify;
	notify_free(notify);
	return NULL;
}

void
notify_free(struct notifier *notify)
{
	if (notify == NULL)
		return;
	outlets_free(notify);
	receivers_free(notify);
	reporter_stop(notify);
	json_decref(notify->offers);
	json_decref(notify->informed);
	json_decref(notify->directory);
	free(notify);
}

struct delivery_search {
	const char		*receiver;
	struct notices_told	*told;
};

static int
load_history_row(void *context, const struct row_audit *row)
{
	const struct delivery_search *search = context;
	struct notice_delivery delivery = typed_get_delivery(row);

	if (delivery.kind != DELIVERY_NONE &&
	    strcmp(delivery.receiver, search->receiver) == 0)
		notices_replay(search->told, &delivery, row->at_ms);
	return 0;
}

void
notifier_load_history(const struct notifier *notify, const char *name,
    struct notices_told *told)
{
	char object[32];
	const struct state_audit_query query = { .object = object };

	str_fmt(object, sizeof(object), "fault/%" PRId64, told->fault);
	shared_commit(notify->options.shared);
	(void)state_audit_read(notify->options.shared->state, &query,
	    load_history_row, &(struct delivery_search){ name, told });
}

static void
load_history(void *context, struct notices_told *told)
{
	const struct receiver *receiver = context;

	notifier_load_history(receiver->notify, receiver->entry.name, told);
}

static bool
is_cleared(void *context, const struct row_fault *fault)
{
	const struct receiver *receiver = context;
	const struct notify_options *options = &receiver->notify->options;

	return options->is_cleared != NULL &&
	    options->is_cleared(options->context, fault);
}

static bool
is_outdated(void *context, const struct row_plan *plan)
{
	const struct receiver *receiver = context;
	const struct notify_options *options = &receiver->notify->options;

	return options->is_outdated != NULL &&
	    options->is_outdated(options->context, plan);
}

static bool
is_unverified(void *context, const struct row_fault *fault)
{
	const struct receiver *receiver = context;
	const struct notify_options *options = &receiver->notify->options;

	return options->is_unverified != NULL &&
	    options->is_unverified(options->context, fault);
}

static void
on_recorded(void *context, const struct rules_result *result)
{
	(void)context;
	if (!reply_is_done(result->reply))
		log_warnx("cannot record a notification in the audit log: "
		    "reply code %d", result->reply);
}

static void
propose_record(const struct receiver *receiver, int64_t fault,
    struct notice_delivery *delivery)
{
	static const char *const words[] = {
		[DELIVERY_NONE] = "",
		[DELIVERY_PENDING] = " pending",
		[DELIVERY_OPEN] = ": open",
		[DELIVERY_PLAN] = ": plan",
		[DELIVERY_AGAIN] = ": again",
		[DELIVERY_OVER] = ": over",
	};
	struct notifier *notify = receiver->notify;
	char request[ENTRY_NAME_MAX + 1], text[128];
	struct entry entry = { .kind = ENTRY_NOTICE_SENT, .request = request };

	str_setf(request, sizeof(request), "%d.notice.%" PRIu64,
	    (int)getpid(), ++notify->proposals);
	str_set(delivery->receiver, sizeof(delivery->receiver),
	    receiver->entry.name);
	str_fmt(text, sizeof(text), "%s%s", delivery->receiver,
	    words[delivery->kind]);
	if (delivery->plan != 0)
		str_add(text, sizeof(text), " P%" PRId64, delivery->plan);
	if (delivery->severity >= 0)
		str_add(text, sizeof(text), " as %s",
		    severity_word(delivery->severity));
	typed_add_delivery(&entry, delivery);
	(void)entry_add_number(&entry, ARGUMENT_ID, fault);
	(void)entry_add_text(&entry, ARGUMENT_TEXT, text);
	shared_propose_own(notify->options.shared, notify->options.node,
	    &entry, on_recorded, notify);
}

static void
record_pending(void *context, int64_t fault)
{
	struct notice_delivery delivery = { .kind = DELIVERY_PENDING,
		.severity = -1 };

	propose_record(context, fault, &delivery);
}

static void
record_over(void *context, int64_t fault)
{
	struct notice_delivery delivery = { .kind = DELIVERY_OVER };

	propose_record(context, fault, &delivery);
}

void
notifier_note_result(struct notifier *notify, const char *name,
    struct notifier_retry *retry, const char *problem)
{
	if (problem[0] == '\0' && retry->problem[0] != '\0')
		event_emit(notify->options.sink, EVENT_NOTIFY_MENDED, "notify",
		    "notifications to %s are being delivered again", name);
	else if (problem[0] != '\0' && retry->problem[0] == '\0')
		event_emit(notify->options.sink, EVENT_NOTIFY_FAILED, "notify",
		    "cannot notify %s: %s", name, problem);
	str_clip(retry->problem, sizeof(retry->problem), problem);
	line_make(retry->problem);
	if (problem[0] == '\0')
		retry->wait_ms = retry->next_ms = 0;
}

void
notifier_back_off(const struct notifier *notify,
    const struct config_notify_entry *entry, struct notifier_retry *retry)
{
	/* These receivers act on silence, so they are retried sooner. */
	bool periodic = entry->form == CONFIG_NOTIFY_ALERTMANAGER ||
	    entry->form == CONFIG_NOTIFY_HEARTBEAT;

	retry->wait_ms = MIN(MAX(2 * retry->wait_ms, FIRST_WAIT_MS),
	    periodic ? (uint64_t)NOTICES_REFRESH_MS : LONGEST_WAIT_MS);
	retry->next_ms = uv_now(notify->options.loop) + retry->wait_ms;
}

/* Return the offer of a holder that has reported the loss of the leader. */
static json_t *
find_open_loss(const struct receiver *receiver, const char **node)
{
	json_t *holder, *offer;
	size_t i;

	json_array_foreach(receiver->holders, i, holder) {
		*node = json_string_value(holder);
		offer = offers_find(receiver->notify, *node,
		    receiver->entry.name);
		if (json_get_flag(offer, "lost"))
			return offer;
	}
	return NULL;
}

/* End the loss of the leader.  Unless "silent" is set, one holder says so. */
static void
release_holders(struct receiver *receiver, bool silent)
{
	const char *node;
	json_t *offer;

	while ((offer = find_open_loss(receiver, &node)) != NULL) {
		json_object_del(offer, "lost");
		notifier_send(receiver->notify, node,
		    json_pack("{s:s, s:s, s:b}", "type", "release",
		    "receiver", receiver->entry.name, "silent", silent));
		silent = true;
	}
	receiver->restored_ms = 0;
}

static void
handle_success(struct receiver *receiver)
{
	const struct fault_notice *sent = &receiver->sent;
	struct notice_delivery delivery;

	receiver->failures = 0;
	receiver->last_ms = notifier_wall_ms();
	if (sent->class == test_class && sent->kind == NOTICE_OVER)
		receiver->test_ms = 0;
	if (sent->leader_restored)
		release_holders(receiver, true);
	if (notice_get_record_id(sent) != 0 && !sent->refresh &&
	    shared_leads(receiver->notify->options.shared)) {
		delivery = notices_get_record(&receiver->entry, sent);
		propose_record(receiver, notice_get_record_id(sent), &delivery);
	}
}

/* Another holder may succeed, for example if this one has lost its uplink. */
static void
handle_failure(struct receiver *receiver)
{
	size_t holders = json_array_size(receiver->holders);

	receiver->turn++;
	if (++receiver->failures < MIN(holders, HOLDERS_TRIED))
		return;
	receiver->failures = 0;
	notifier_back_off(receiver->notify, &receiver->entry, &receiver->retry);
}

/* Finish the order that is in progress.  problem is "" after a delivery. */
static void
finish_order(struct receiver *receiver, const char *problem)
{
	struct notifier *notify = receiver->notify;
	char located[SPAWN_SAID_BYTES];

	receiver->order = 0;
	/* Alertmanager is now known to have only the current severity. */
	receiver->sent.legacy &=
	    receiver->entry.form == CONFIG_NOTIFY_PAGERDUTY;
	/* The notice does not cover what has happened during its delivery. */
	notices_went(&receiver->notices, &receiver->sent, problem[0] == '\0',
	    receiver->composed_ms);
	if (problem[0] != '\0' &&
	    strcmp(receiver->holder, notify->options.node) != 0) {
		str_fmt(located, sizeof(located), "%s: %s",
		    CLIP(receiver->holder, 64), CLIP(problem, 180));
		problem = located;
	}
	notifier_note_result(notify, receiver->entry.name, &receiver->retry,
	    problem);
	if (problem[0] == '\0')
		handle_success(receiver);
	else
		handle_failure(receiver);
}

static void
handle_result(struct notifier *notify, const char *node, const json_t *result)
{
	const char *problem = json_get_string(result, "problem");
	struct receiver *receiver;

	for (size_t i = 0; problem != NULL && i < notify->receiver_count; i++) {
		receiver = notify->receivers[i];
		if (receiver->order != 0 &&
		    receiver->order == json_get_integer(result, "order") &&
		    strcmp(receiver->holder, node) == 0)
			finish_order(receiver, problem);
	}
}

/* Handle the messages that a node may also send to itself. */
static void
dispatch_message(struct notifier *notify, const char *node, json_t *message)
{
	const struct notify_options *options = &notify->options;
	const char *type = json_get_text(message, "type");
	struct outlet *outlet;

	if (strcmp(type, "result") == 0) {
		handle_result(notify, node, message);
	} else if (strcmp(type, "past") == 0) {
		past_faults_receive(notify, node, message);
	} else if (strcmp(node, options->node) != 0 &&
	    !options->obeys(options->context, node)) {
		if (strcmp(type, "order") == 0)
			notifier_send(notify, node, json_pack("{s:s, s:I, s:s}",
			    "type", "result", "order", json_get_integer(message,
			    "order"), "problem", "it follows another leader"));
	} else if (strcmp(type, "order") == 0) {
		outlets_handle_order(notify, node, message);
	} else if (strcmp(type, "recorded") == 0) {
		past_faults_confirm(notify, json_get_integer(message, "id"));
	} else if (strcmp(type, "directory") == 0) {
		offers_store_directory(notify, message);
	} else if (strcmp(type, "release") == 0) {
		outlet = outlets_find(notify,
		    json_get_text(message, "receiver"));
		if (outlet != NULL)
			leader_loss_release(outlet,
			    json_get_flag(message, "silent"));
	}
}

void
notifier_send(struct notifier *notify, const char *node, json_t *message)
{
	char *text = NULL;

	if (strcmp(node, notify->options.node) == 0)
		dispatch_message(notify, node, message);
	else if ((text = json_dumps(message, JSON_COMPACT)) != NULL)
		notify->options.send(notify->options.context, node, text);
	free(text);
	json_decref(message);
}

void
notify_receive(void *notifier, const struct peers_node *node, const char *text)
{
	json_t *message = json_loads(text, 0, NULL);
	const char *type = json_get_text(message, "type");
	struct notifier *notify = notifier;

	if (strcmp(type, "offer") == 0) {
		offers_store(notify, node, message);
	} else if (notify->config != NULL) {
		outlets_sync(notify);
		dispatch_message(notify, node->name, message);
		if (strcmp(type, "result") == 0)
			notify_poll(notify, notify->config, NULL);
	}
	json_decref(message);
}

static const char *
get_holder(const struct receiver *receiver)
{
	return json_string_value(json_array_get(receiver->holders,
	    receiver->turn % json_array_size(receiver->holders)));
}

static void
order_delivery(struct receiver *receiver, const struct fault_notice *notice)
{
	struct notifier *notify = receiver->notify;

	receiver->sent = *notice;
	receiver->order = ++notify->orders;
	receiver->ordered_ms = uv_now(notify->options.loop);
	receiver->composed_ms = shared_time_ms(notify->options.shared);
	str_set(receiver->holder, sizeof(receiver->holder),
	    get_holder(receiver));
	notifier_send(notify, receiver->holder,
	    json_pack("{s:s, s:I, s:s, s:o}", "type", "order",
	    "order", (json_int_t)receiver->order,
	    "receiver", receiver->entry.name, "notice", notice_encode(notice)));
}

/* Send a test or a heartbeat, or resolve the incident that a test opened. */
static void
send_test(struct receiver *receiver)
{
	const struct config_notify_entry *entry = &receiver->entry;
	const struct cluster_state *state = shared_current(
	    receiver->notify->options.shared);
	const struct row_cluster *cluster = state == NULL ? NULL :
	    state_cluster(state);
	struct fault_notice notice = { .kind = NOTICE_TEST,
		.cluster = cluster == NULL ? "" : cluster->name,
		.class = test_class, .severity = entry->severity,
		.previous = entry->severity,
		.node = receiver->notify->options.node,
		.target = receiver->notify->options.node, .device = "",
		.text = "test notification; no action is needed", .page = "",
		.strategy = "", .since_ms = receiver->test_ms != 0 ?
		receiver->test_ms : notifier_wall_ms() };

	if (!receiver->test && receiver->test_ms != 0)
		notice.kind = NOTICE_OVER;
	receiver->test = false;
	receiver->test_ms = entry->form == CONFIG_NOTIFY_PAGERDUTY ?
	    notice.since_ms : 0;
	order_delivery(receiver, &notice);
}

/*
 * After a power cut, the return of the leader does not end the incident.  Wait
 * for the faults that the leader finds, and report its return with them.
 * "notice" is the notification that is due, or NULL.
 */
static void
report_restoration(struct receiver *receiver, const struct notices_now *now,
    struct fault_notice *notice)
{
	uint64_t now_ms = uv_now(receiver->notify->options.loop);
	const char *node;

	if (!notices_are_grouped(&receiver->entry) ||
	    find_open_loss(receiver, &node) == NULL) {
		receiver->restored_ms = 0;
		return;
	}
	if (receiver->restored_ms == 0)
		receiver->restored_ms = now_ms;
	if (notice != NULL && notices_absorb_restoration(now, notice))
		return;
	if (now_ms - receiver->restored_ms >=
	    (notices_expect_outage(&receiver->notices, now) ? EXPECT_MS :
	    MIN(2 * receiver->entry.delay_ms, SETTLE_MS)))
		release_holders(receiver, false);
}

static void
check_order(struct receiver *receiver)
{
	struct notifier *notify = receiver->notify;

	if (receiver->order == 0)
		return;
	if (!offers_is_reachable(notify, receiver->holder))
		finish_order(receiver, "the node has become unreachable");
	else if (uv_now(notify->options.loop) - receiver->ordered_ms >=
	    ORDER_MS)
		finish_order(receiver, "no result was reported");
}

/* Start the next delivery.  state is NULL unless this node reports faults. */
static void
poll_receiver(struct receiver *receiver, const struct cluster_state *state,
    const struct fault_groups *groups)
{
	struct notifier *notify = receiver->notify;
	const struct config_notify_entry *entry = &receiver->entry;
	bool reachable = json_array_size(receiver->holders) > 0;
	/*
	 * Record a fault ahead of its delivery if the receiver is failing, or
	 * if a crash after the delivery would leave an incident open.
	 */
	bool ahead = !reachable || receiver->retry.problem[0] != '\0' ||
	    entry->form == CONFIG_NOTIFY_PAGERDUTY;
	struct notices_now now = { .entry = entry, .state = state,
		.groups = groups, .context = receiver,
		.now_ms = shared_time_ms(notify->options.shared),
		.minute = (int)((time(NULL) / 60 + json_get_integer(
		    receiver->offer, "utc_offset")) % (24 * 60)),
		.recall = load_history, .is_cleared = is_cleared,
		.is_unverified = is_unverified, .record_over = record_over,
		.record_pending = ahead ? record_pending : NULL,
		.is_outdated = is_outdated,
		.backends = notify->options.shared->published_backends,
		.stops = notify->options.stops,
		.steps = &notify->options.shared->watched.steps,
		.published = notify->options.shared->published };
	bool heartbeat = entry->form == CONFIG_NOTIFY_HEARTBEAT;
	struct fault_notice notice;
	bool due;

	check_order(receiver);
	due = state != NULL && !heartbeat &&
	    notices_next(&receiver->notices, &now, &notice);
	if (!reachable) {
		receiver->test = false;
		receiver->retry.next_ms = 0;
		return;
	}
	if (receiver->order != 0)
		return;
	if (state != NULL && !heartbeat)
		report_restoration(receiver, &now, due ? &notice : NULL);
	if (receiver->test) {
		send_test(receiver);
	} else if (uv_now(notify->options.loop) < receiver->retry.next_ms) {
		return;
	} else if (due) {
		order_delivery(receiver, &notice);
	} else if (receiver->test_ms != 0 || (heartbeat && state != NULL &&
	    (uint64_t)(notifier_wall_ms() - receiver->last_ms) >=
	    (entry->repeat_ms != 0 ? entry->repeat_ms : HEARTBEAT_MS))) {
		send_test(receiver);
	}
}

static bool
is_testing(const struct receiver *receiver)
{
	return receiver->test ||
	    (receiver->order != 0 && receiver->sent.class == test_class);
}

static void
refresh_receivers(struct notifier *notify, const struct config *config)
{
	notify->config = config;
	outlets_sync(notify);
	if (offers_sync(notify))
		receivers_sync(notify);
}

/*
 * Return true once the leader has applied the entries of its predecessors.  It
 * reads a fault's deliveries only once in a term.  If it missed one, it would
 * repeat the notification, or never report the end of the fault.
 */
static bool
has_caught_up(struct notifier *notify)
{
	uint64_t now_ms = uv_now(notify->options.loop);
	struct consensus_status status;

	consensus_status(notify->options.shared->consensus, &status);
	if (status.term != notify->term.number) {
		notify->term.number = status.term;
		notify->term.last_index = status.last_index;
		notify->term.start_ms = now_ms;
	}
	return status.applied_index >= notify->term.last_index ||
	    now_ms - notify->term.start_ms >= CATCH_UP_MS;
}

/* Returns true if a test is still being sent. */
static bool
poll_receivers(struct notifier *notify)
{
	const struct cluster_state *state = shared_current(
	    notify->options.shared);
	struct fault_groups groups = { .list = NULL };
	struct receiver *receiver;
	bool testing = false;

	/* Send only if it can be logged, or a new leader would repeat it. */
	if (state != NULL && (!shared_leads(notify->options.shared) ||
	    !has_caught_up(notify) ||
	    state_meta(state)->feature_level < FEATURE_PREVIOUS))
		state = NULL;
	/* If memory is short, each fault is reported alone. */
	if (state != NULL && notify->receiver_count > 0)
		(void)fault_groups_build(&groups, state);
	for (size_t i = 0; i < notify->receiver_count; i++) {
		receiver = notify->receivers[i];
		/* The next term reloads the records from the audit log. */
		if (state == NULL) {
			notices_free(&receiver->notices);
			receiver->turn = receiver->restored_ms = 0;
		}
		poll_receiver(receiver, state, &groups);
		testing |= is_testing(receiver);
	}
	fault_groups_free(&groups);
	return testing;
}

/*
 * The core polls after every log entry, and grouping compares all pairs of
 * faults.  During a large incident, that would delay the repairs.
 */
static bool
is_poll_early(const struct notifier *notify)
{
	const struct cluster_state *state = shared_current(
	    notify->options.shared);

	return state != NULL && notify->tested == NULL &&
	    state_count(state, ROW_TABLE_FAULT) > MANY_FAULTS &&
	    uv_now(notify->options.loop) - notify->polled_ms < MANY_FAULTS_MS;
}

void
notify_poll(struct notifier *notify, const struct config *config,
    const struct notify_nobody *nobody)
{
	notify_tested *tested = notify->tested;

	refresh_receivers(notify, config);
	if (nobody != NULL)
		leader_loss_update(notify, nobody);
	reporter_poll(notify);
	for (size_t i = 0; i < NOTIFIER_OUTLETS; i++)
		if (notify->outlets[i].notify != NULL)
			leader_loss_poll(&notify->outlets[i]);
	/* After a delivery, "nobody" is NULL, and the next one must follow. */
	if (nobody != NULL && shared_leads(notify->options.shared) &&
	    is_poll_early(notify))
		return;
	notify->polled_ms = uv_now(notify->options.loop);
	if ((poll_receivers(notify) &&
	    uv_now(notify->options.loop) < notify->test_until_ms) ||
	    tested == NULL)
		return;
	notify->tested = NULL;
	tested(notify->tested_context, notify_list(notify, config));
}

const struct notify_nobody *
notify_get_loss(const struct notifier *notify)
{
	return &notify->nobody;
}

void
notify_poll_local(struct notifier *notify)
{
	if (notify->config == NULL)
		return;
	outlets_sync(notify);
	for (size_t i = 0; i < NOTIFIER_OUTLETS; i++)
		if (notify->outlets[i].notify != NULL)
			local_alerts_poll(&notify->outlets[i]);
}

void
notify_test(struct notifier *notify, const struct config *config,
    const char *name, notify_tested *done, void *context)
{
	struct receiver *receiver;
	size_t count = 0;

	refresh_receivers(notify, config);
	for (size_t i = 0; i < notify->receiver_count; i++) {
		receiver = notify->receivers[i];
		if (name[0] != '\0' && strcmp(receiver->entry.name, name) != 0)
			continue;
		receiver->test = true;
		count++;
	}
	if (count == 0 || notify->tested != NULL) {
		done(context, count == 0 ? NULL : notify_list(notify, config));
		return;
	}
	notify->tested = done;
	notify->tested_context = context;
	notify->test_until_ms = uv_now(notify->options.loop) + TEST_MS;
	notify_poll(notify, config, NULL);
}

json_t *
notify_list(struct notifier *notify, const struct config *config)
{
	json_t *list = json_array();

	refresh_receivers(notify, config);
	for (size_t i = 0; i < notify->receiver_count; i++)
		json_array_append_new(list, receivers_describe(
		    notify->receivers[i], is_testing(notify->receivers[i])));
	return list;
}
