#include "core/notify/notify.h"
#include "lib/str.h"

#include <fnmatch.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>
#include <unistd.h>

#include <drover/enums.h>

#include "core/notify/notices.h"
#include "core/notify/send.h"
#include "core/publish/events.h"
#include "core/state/shared.h"
#include "detect/fault.h"
#include "lib/time_scale.h"
#include "lib/util.h"
#include "process/log.h"
#include "rules/kind.h"
#include "text/severity.h"

#define RECEIVERS	16	/* the limit in drover.conf */
/* First retry delay; doubled after each failure. */
#define FIRST_WAIT_MS	((uint64_t)policy_time(5000))
#define LONGEST_WAIT_MS	((uint64_t)policy_time(600000))
#define TEST_MS		4000	/* shorter than the API request timeout */

struct receiver {
	struct notifier	*notify;
	char		 name[32];	/* "" if the slot is free */
	struct notices	 notices;
	struct spawn	*spawn;	/* delivery in progress, or NULL */
	/*
	 * The last notice sent.  Only kind, fault, plan and since_ms are set.
	 */
	struct fault_notice	 sent;
	uint64_t	 next_ms;	/* loop time of the next attempt */
	uint64_t	 wait_ms;	/* back-off; 0 after a success */
	int64_t		 last_ms;	/* UNIX time of last delivery, or 0 */
	char		 problem[SPAWN_SAID_BYTES];	/* "" if none */
	bool		 test;		/* a test was requested */
	int64_t		 nobody_ms;	/* start of the reported loss of the
					   leader, or 0 */
};

struct test {
	notify_tested		*done;	/* NULL if no test is pending */
	void			*context;
	const struct config	*config;
	uint64_t		 until_ms;
};

struct notifier {
	struct notify_options	 options;
	struct notify_nobody	 nobody;
	struct receiver		 receivers[RECEIVERS];
	struct test		 test;
	uint64_t		 proposals;
	bool			 led;
};

struct notifier *
notify_make(const struct notify_options *options)
{
	struct notifier *notify = calloc(1, sizeof(*notify));
	size_t i;

	if (notify == NULL)
		return NULL;
	notify->options = *options;
	for (i = 0; i < RECEIVERS; i++)
		notify->receivers[i].notify = notify;
	return notify;
}

static void
release_receiver(struct receiver *receiver)
{
	struct notifier *notify = receiver->notify;

	if (receiver->spawn != NULL)
		spawn_forget(receiver->spawn);
	notices_free(&receiver->notices);
	*receiver = (struct receiver){ .notify = notify };
}

void
notify_free(struct notifier *notify)
{
	size_t i;

	if (notify == NULL)
		return;
	for (i = 0; i < RECEIVERS; i++)
		release_receiver(&notify->receivers[i]);
	free(notify);
}

static struct receiver *
find_receiver(struct notifier *notify, const char *name)
{
	size_t i;

	for (i = 0; i < RECEIVERS; i++)
		if (strcmp(notify->receivers[i].name, name) == 0)
			return &notify->receivers[i];
	return NULL;
}

static const struct config_notify_entry *
find_entry(const struct config *config, const char *name)
{
	size_t i;

	for (i = 0; i < config->notify_count; i++)
		if (strcmp(config->notify[i].name, name) == 0)
			return &config->notify[i];
	return NULL;
}

/* Add and remove receivers to match the configuration. */
static void
sync_receivers(struct notifier *notify, const struct config *config)
{
	struct receiver *receiver;
	size_t i;

	for (i = 0; i < RECEIVERS; i++) {
		receiver = &notify->receivers[i];
		if (receiver->name[0] != '\0' &&
		    find_entry(config, receiver->name) == NULL)
			release_receiver(receiver);
	}
	for (i = 0; i < config->notify_count; i++) {
		if (find_receiver(notify, config->notify[i].name) != NULL)
			continue;
		receiver = find_receiver(notify, "");
		if (receiver != NULL)
			str_copy(receiver->name, sizeof(receiver->name),
			    config->notify[i].name);
	}
}

struct recalling {
	const char		*name;
	struct notices_told	*told;
};

static int
load_history_row(void *context, const struct row_audit *row)
{
	const struct recalling *recalling = context;

	if (strcmp(row->verb, kind_find(ENTRY_NOTICE_SENT)->name) == 0)
		notices_replay(recalling->told, recalling->name, row->new,
		    row->at_ms);
	return 0;
}

static void
load_history(void *context, const char *name, struct notices_told *told)
{
	const struct notifier *notify = context;
	struct recalling recalling = { name, told };
	char object[32];
	const struct state_audit_query query = { .object = object };

	snprintf(object, sizeof(object), "fault/%" PRId64, told->fault);
	shared_commit(notify->options.shared);
	(void)state_audit_read(notify->options.shared->state, &query,
	    load_history_row, &recalling);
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
record_delivery(const struct receiver *receiver)
{
	struct notifier *notify = receiver->notify;
	const struct fault_notice *sent = &receiver->sent;
	struct entry entry = { .kind = ENTRY_NOTICE_SENT };
	char request[ENTRY_NAME_MAX + 1], text[96];

	if (sent->fault == 0 || !shared_leads(notify->options.shared))
		return;
	snprintf(request, sizeof(request), "%d.notice.%" PRIu64,
	    (int)getpid(), ++notify->proposals);
	snprintf(text, sizeof(text), "%s: %s", receiver->name,
	    notice_word(sent->kind));
	if (sent->plan != 0)
		snprintf(text + strlen(text), sizeof(text) - strlen(text),
		    " P%" PRId64, sent->plan);
	entry.request = request;
	(void)entry_add_number(&entry, ARGUMENT_ID, sent->fault);
	(void)entry_add_text(&entry, ARGUMENT_TEXT, text);
	shared_propose_own(notify->options.shared, notify->options.node,
	    &entry, on_recorded, notify);
}

static void
back_off(struct receiver *receiver)
{
	receiver->wait_ms = receiver->wait_ms == 0 ? FIRST_WAIT_MS :
	    MIN(2 * receiver->wait_ms, LONGEST_WAIT_MS);
	receiver->next_ms = uv_now(receiver->notify->options.loop) +
	    receiver->wait_ms;
}

static void
check_test_done(struct notifier *notify)
{
	struct test test = notify->test;
	bool waits = false;
	size_t i;

	if (test.done == NULL)
		return;
	for (i = 0; i < RECEIVERS; i++)
		waits |= notify->receivers[i].test ||
		    (notify->receivers[i].spawn != NULL &&
		    notify->receivers[i].sent.kind == NOTICE_TEST);
	if (waits && uv_now(notify->options.loop) < test.until_ms)
		return;
	notify->test.done = NULL;
	test.done(test.context, notify_list(notify, test.config));
}

static void
handle_success(struct receiver *receiver)
{
	struct notifier *notify = receiver->notify;

	if (receiver->problem[0] != '\0')
		event_emit(notify->options.sink, EVENT_NOTIFY_MENDED,
		    "notify", "notifications to %s are being delivered again",
		    receiver->name);
	receiver->problem[0] = '\0';
	receiver->wait_ms = receiver->next_ms = 0;
	receiver->last_ms = (int64_t)time(NULL) * 1000;
	if (receiver->sent.kind != NOTICE_TEST && receiver->sent.fault == 0)
		receiver->nobody_ms = receiver->sent.kind == NOTICE_OVER ? 0 :
		    receiver->sent.since_ms;
	record_delivery(receiver);
}

static void
handle_failure(struct receiver *receiver, const char *problem)
{
	struct notifier *notify = receiver->notify;

	if (receiver->problem[0] == '\0')
		event_emit(notify->options.sink, EVENT_NOTIFY_FAILED, "notify",
		    "cannot notify %s: %s", receiver->name, problem);
	str_copy(receiver->problem, sizeof(receiver->problem), problem);
	back_off(receiver);
}

static void
delivery_done(void *context, int status, const char *said)
{
	struct receiver *receiver = context;
	struct notifier *notify = receiver->notify;
	char problem[SPAWN_SAID_BYTES];

	receiver->spawn = NULL;
	notices_went(&receiver->notices, &receiver->sent, status == 0,
	    shared_time_ms(notify->options.shared));
	if (status == 0) {
		handle_success(receiver);
	} else {
		send_problem(status, said, problem);
		handle_failure(receiver, problem);
	}
	check_test_done(notify);
}

static void
deliver_notice(struct receiver *receiver,
    const struct config_notify_entry *entry, const struct fault_notice *notice)
{
	char problem[SPAWN_SAID_BYTES];

	receiver->sent = (struct fault_notice){ .kind = notice->kind,
		.fault = notice->fault, .plan = notice->plan,
		.since_ms = notice->since_ms };
	receiver->spawn = send_notice(receiver->notify->options.loop, entry,
	    notice, delivery_done, receiver, problem);
	if (receiver->spawn != NULL)
		return;
	notices_went(&receiver->notices, &receiver->sent, false, 0);
	handle_failure(receiver, problem);
}

static void
send_test(struct receiver *receiver, const struct config_notify_entry *entry)
{
	const struct cluster_state *model = shared_model(
	    receiver->notify->options.shared, NULL, NULL);
	const struct row_cluster *cluster = model == NULL ? NULL :
	    model_cluster(model);
	const struct fault_notice notice = { .kind = NOTICE_TEST,
		.cluster = cluster == NULL ? "" : cluster->name,
		.class = "test", .severity = entry->severity,
		.node = receiver->notify->options.node,
		.target = receiver->notify->options.node, .device = "",
		.text = "test notification; no action is needed", .page = "",
		.strategy = "",
		.since_ms = (int64_t)time(NULL) * 1000 };

	receiver->test = false;
	deliver_notice(receiver, entry, &notice);
}

/*
 * Match both leader.none and quorum.lost.  The latter cannot be written to the
 * log, so it is reported only through the leader.none notification.
 */
static bool
wants_leaderless(const struct config_notify_entry *entry, const char *class)
{
	return fnmatch(entry->class, class, 0) == 0 || fnmatch(entry->class,
	    fault_kind_find(FAULT_QUORUM_LOST)->name, 0) == 0;
}

/* Report the loss or return of the leader.  Returns true if one was due. */
static bool
notify_leader_loss(struct receiver *receiver,
    const struct config_notify_entry *entry)
{
	static const char class[] = "leader.none";
	const struct notifier *notify = receiver->notify;
	const struct notify_nobody *nobody = &notify->nobody;
	int64_t now_ms = (int64_t)time(NULL) * 1000;
	struct fault_notice notice = { .kind = NOTICE_OPEN, .cluster = "",
		.class = class, .severity = DROVER_SEVERITY_CRITICAL,
		.node = notify->options.node, .target = "the cluster",
		.device = "", .text = nobody->text, .strategy = "",
		.page = "drover-quorum-lost", .since_ms = nobody->since_ms };

	if (uv_now(notify->options.loop) < receiver->next_ms ||
	    !wants_leaderless(entry, class) ||
	    (nobody->since_ms != 0) == (receiver->nobody_ms != 0) ||
	    (nobody->since_ms != 0 && now_ms - nobody->since_ms <
	    (int64_t)entry->delay_ms))
		return false;
	if (nobody->since_ms == 0) {
		notice.kind = NOTICE_OVER;
		notice.text = "the cluster has a leader again";
		notice.since_ms = receiver->nobody_ms;
		notice.end_ms = now_ms;
	}
	deliver_notice(receiver, entry, &notice);
	return true;
}

static int
minute_of_day(void)
{
	time_t now = time(NULL);
	struct tm here;

	return localtime_r(&now, &here) == NULL ? 0 :
	    60 * here.tm_hour + here.tm_min;
}

static void
send_due_notice(struct receiver *receiver,
    const struct config_notify_entry *entry, const struct cluster_state *model)
{
	struct notifier *notify = receiver->notify;
	const struct notices_now now = { .entry = entry, .model = model,
		.now_ms = shared_time_ms(notify->options.shared),
		.minute = minute_of_day(), .recall = load_history,
		.shown = notify->options.shared->shown, .context = notify };
	struct fault_notice notice;

	if (uv_now(notify->options.loop) >= receiver->next_ms &&
	    notices_next(&receiver->notices, &now, &notice))
		deliver_notice(receiver, entry, &notice);
}

/*
 * Drop the delivery records when this node loses the leadership.  They are
 * reloaded from the audit log if it becomes the leader again.
 */
static void
clear_history(struct notifier *notify)
{
	size_t i;

	for (i = 0; i < RECEIVERS; i++)
		notices_free(&notify->receivers[i].notices);
}

void
notify_poll(struct notifier *notify, const struct config *config,
    const struct notify_nobody *nobody)
{
	const struct cluster_state *model = shared_model(
	    notify->options.shared, NULL, NULL);
	bool leads = model != NULL && shared_leads(notify->options.shared);
	const struct config_notify_entry *entry;
	struct receiver *receiver;
	bool recorded;
	size_t i;

	if (nobody != NULL)
		notify->nobody = *nobody;
	sync_receivers(notify, config);
	if (notify->led && !leads)
		clear_history(notify);
	notify->led = leads;
	/* Send only if it can be logged, or a new leader would repeat it. */
	recorded = leads && model_meta(model)->feature_level >=
	    kind_find(ENTRY_NOTICE_SENT)->since;
	for (i = 0; i < config->notify_count; i++) {
		entry = &config->notify[i];
		receiver = find_receiver(notify, entry->name);
		if (receiver == NULL || receiver->spawn != NULL)
			continue;
		if (receiver->test)
			send_test(receiver, entry);
		else if (!notify_leader_loss(receiver, entry) && recorded)
			send_due_notice(receiver, entry, model);
	}
	check_test_done(notify);
}

void
notify_test(struct notifier *notify, const struct config *config,
    const char *name, notify_tested *done, void *context)
{
	struct receiver *receiver;
	size_t i, count = 0;

	sync_receivers(notify, config);
	for (i = 0; i < config->notify_count; i++) {
		receiver = find_receiver(notify, config->notify[i].name);
		if (receiver == NULL || (name[0] != '\0' &&
		    strcmp(receiver->name, name) != 0))
			continue;
		receiver->test = true;
		count++;
	}
	if (count == 0 || notify->test.done != NULL) {
		done(context, count == 0 ? NULL : notify_list(notify, config));
		return;
	}
	notify->test = (struct test){ .done = done, .context = context,
		.config = config, .until_ms = uv_now(notify->options.loop) +
		TEST_MS };
	notify_poll(notify, config, NULL);
}

/* Describe the destination, omitting any parts that may be secret. */
static void
describe_destination(const struct config_notify_entry *entry, char to[288])
{
	const char *host = strstr(entry->webhook, "://");
	static const char *const forms[] = {
		[CONFIG_NOTIFY_JSON] = "webhook",
		[CONFIG_NOTIFY_SLACK] = "slack",
		[CONFIG_NOTIFY_NTFY] = "ntfy",
		[CONFIG_NOTIFY_ALERTMANAGER] = "alertmanager",
		[CONFIG_NOTIFY_PAGERDUTY] = "pagerduty" };

	if (host != NULL && strchr(host, '@') != NULL)
		host = strchr(host, '@') - 2;
	if (host != NULL)
		snprintf(to, 288, "%s %.*s", forms[entry->form],
		    (int)strcspn(host + 3, "/?"), host + 3);
	else if (entry->mail[0] != '\0')
		snprintf(to, 288, "mail %s", entry->mail);
	else
		snprintf(to, 288, "command %.*s", (int)strcspn(entry->command,
		    " "), entry->command);
}

json_t *
notify_list(const struct notifier *notify, const struct config *config)
{
	const struct config_notify_entry *entry;
	const struct receiver *receiver;
	json_t *list = json_array(), *object;
	char to[288];
	size_t i;

	for (i = 0; i < config->notify_count; i++) {
		entry = &config->notify[i];
		receiver = find_receiver((struct notifier *)(uintptr_t)notify,
		    entry->name);
		describe_destination(entry, to);
		object = json_pack("{s:s, s:s, s:s, s:s, s:s, s:I, s:b, s:s}",
		    "name", entry->name, "to", to, "severity",
		    severity_word(entry->severity), "class", entry->class,
		    "node", entry->node, "last_ms", receiver == NULL ? 0 :
		    (json_int_t)receiver->last_ms, "sending",
		    receiver != NULL && receiver->spawn != NULL, "problem",
		    receiver == NULL ? "" : receiver->problem);
		json_array_append_new(list, object);
	}
	return list;
}
