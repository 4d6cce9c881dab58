/*
 * Test which fault notifications each receiver gets, and when, in virtual
 * time.
 */
#include <stdlib.h>
#include <string.h>

#include <drover/enums.h>

#include "config/hours.h"
#include "core/notify/notice.h"
#include "detect/fault.h"
#include "lib/json_get.h"
#include "plan/trial.h"
#include "rules/fault.h"
#include "rules/plan.h"
#include "rules/strategy.h"
#include "tests/unit/rules/level.h"
#include "tests/unit/suite.h"
#include "text/stored/legacy_text.h"

#define NOON		(12 * 60)

static struct cluster_state *rows;
static struct notices notices;
static struct row_fault fault;
static struct config_notify_entry entry;
static struct notices_now now;
static struct fault_notice notice;

static void
put(enum fault_state state)
{
	struct row_fault *row = malloc(sizeof(*row));

	if (row == NULL)
		abort();
	fault.state = state;
	*row = fault;
	CU_ASSERT_EQUAL_FATAL(state_put(rows, ROW_TABLE_FAULT, row), 0);
}

static void
begin(void)
{
	static char all[] = "*", none[] = "", name[] = "night";
	static char url[] = "https://h/x";

	rows = state_new();
	CU_ASSERT_PTR_NOT_NULL_FATAL(rows);
	entry = (struct config_notify_entry){ .name = name, .class = all,
		.node = all, .quiet = none, .delay_ms = 10000, .mail = none,
		.ca = none, .smtp = none, .from = none, .login = none,
		.webhook = url,
		.severity = CONFIG_NOTIFY_MAJOR };
	now = (struct notices_now){ .entry = &entry, .state = rows,
		.now_ms = 100000, .minute = NOON };
	fault = (struct row_fault){ .id = 7, .class = FAULT_BACKEND_CRASH,
		.severity = DROVER_SEVERITY_MAJOR, .since_ms = 95000,
		.open_ms = 100000, .first_wall_ms = 1000 };
	strcpy(fault.node, "n1");
	strcpy(fault.target, "n1/ollama");
	put(FAULT_STATE_PLANNED);
}

static void
end(void)
{
	notices_free(&notices);
	state_drop(rows);
}

/*
 * Advance the time, and return whether exactly one notice of this kind is due.
 * NOTICE_KINDS means that none is expected.
 */
static bool
tells(int seconds, enum notice_kind kind)
{
	now.now_ms += 1000 * (int64_t)seconds;
	if (!notices_next(&notices, &now, &notice))
		return kind == NOTICE_KINDS;
	notices_went(&notices, &notice, true, now.now_ms);
	return notice.kind == kind && !notices_next(&notices, &now, &notice);
}

static void
fault_and_end_each_notified_once(void)
{
	begin();
	CU_ASSERT_TRUE(tells(9, NOTICE_KINDS));
	CU_ASSERT_TRUE(tells(1, NOTICE_OPEN));
	CU_ASSERT_TRUE(tells(3600, NOTICE_KINDS));
	fault.end_ms = now.now_ms;
	put(FAULT_STATE_RESOLVED);
	CU_ASSERT_TRUE(tells(9, NOTICE_KINDS));
	CU_ASSERT_TRUE(tells(1, NOTICE_OVER));
	put(FAULT_STATE_CLOSED);
	CU_ASSERT_TRUE(tells(3600, NOTICE_KINDS));
	end();
}

static void
tuning_offer_is_not_notified(void)
{
	begin();
	fault.class = FAULT_TUNE_TRIAL;
	fault.confidence_ppm = TUNING_OFFER_PPM;
	put(FAULT_STATE_PLANNED);
	CU_ASSERT_TRUE(tells(3600, NOTICE_KINDS));
	fault.confidence_ppm = 1000000;
	put(FAULT_STATE_PLANNED);
	CU_ASSERT_TRUE(tells(1, NOTICE_OPEN));
	end();
}

static void
recurrence_excludes_the_healthy_time(void)
{
	begin();
	fault.flaps = 1;
	put(FAULT_STATE_PLANNED);
	CU_ASSERT_TRUE(tells(10, NOTICE_OPEN));
	CU_ASSERT_EQUAL(notice.recurrence_ms, 15000);
	fault.end_ms = now.now_ms;
	put(FAULT_STATE_CLOSED);
	CU_ASSERT_TRUE(tells(600, NOTICE_OVER));
	CU_ASSERT_EQUAL(notice.recurrence_ms, 15000);
	end();
}

/* The first notice waits briefly, so that it can include the decision. */
static void
one_notice_includes_plan_or_reason(void)
{
	begin();
	put(FAULT_STATE_OPEN);
	CU_ASSERT_TRUE(tells(12, NOTICE_KINDS));
	put(FAULT_STATE_ESCALATED);
	CU_ASSERT_TRUE(tells(0, NOTICE_OPEN));
	end();
	begin();
	put(FAULT_STATE_OPEN);
	CU_ASSERT_TRUE(tells(19, NOTICE_KINDS));
	CU_ASSERT_TRUE(tells(1, NOTICE_OPEN));
	end();
}

static void
short_lived_fault_not_notified(void)
{
	begin();
	fault.end_ms = now.now_ms + 5000;
	put(FAULT_STATE_CLEARED);
	CU_ASSERT_TRUE(tells(3600, NOTICE_KINDS));
	end();
}

static void
flapping_fault_ends_once_it_stays_clear(void)
{
	begin();
	CU_ASSERT_TRUE(tells(10, NOTICE_OPEN));
	fault.flaps = 1;
	fault.end_ms = now.now_ms;
	put(FAULT_STATE_CLEARED);
	CU_ASSERT_TRUE(tells(60, NOTICE_KINDS));
	fault.end_ms = 0;
	put(FAULT_STATE_OPEN);
	CU_ASSERT_TRUE(tells(60, NOTICE_KINDS));
	fault.end_ms = now.now_ms;
	put(FAULT_STATE_CLOSED);
	CU_ASSERT_TRUE(tells(600, NOTICE_OVER));
	end();
}

static void
plan_that_awaits_approval_notified(void)
{
	struct row_plan *plan = calloc(1, sizeof(*plan));

	begin();
	CU_ASSERT_TRUE(tells(10, NOTICE_OPEN));
	CU_ASSERT_PTR_NOT_NULL_FATAL(plan);
	plan->id = 9;
	plan->fault = 7;
	plan->state = PLAN_STATE_PROPOSED;
	plan->mode = PLAN_MODE_MANUAL;
	plan->strategy = STRATEGY_BACKEND_RESTART;
	CU_ASSERT_EQUAL_FATAL(state_put(rows, ROW_TABLE_PLAN, plan), 0);
	CU_ASSERT_TRUE(tells(1, NOTICE_PLAN));
	CU_ASSERT_EQUAL(notice.plan, 9);
	CU_ASSERT_STRING_EQUAL(notice.strategy, "backend.restart");
	CU_ASSERT_TRUE(tells(60, NOTICE_KINDS));
	end();
}

static void
reminders_repeat_until_acknowledged(void)
{
	begin();
	entry.repeat_ms = 3600000;
	CU_ASSERT_TRUE(tells(10, NOTICE_OPEN));
	CU_ASSERT_TRUE(tells(3599, NOTICE_KINDS));
	CU_ASSERT_TRUE(tells(1, NOTICE_AGAIN));
	strcpy(fault.acknowledged_by, "ann");
	put(FAULT_STATE_OPEN);
	CU_ASSERT_TRUE(tells(7200, NOTICE_KINDS));
	end();
}

static void
only_critical_faults_notify_in_quiet_hours(void)
{
	static char quiet[] = "22:00-07:00";

	begin();
	entry.quiet = quiet;
	now.minute = 23 * 60;
	CU_ASSERT_TRUE(tells(10, NOTICE_KINDS));
	now.minute = 7 * 60;
	CU_ASSERT_TRUE(tells(1, NOTICE_OPEN));
	end();
	begin();
	entry.quiet = quiet;
	now.minute = 3 * 60;
	fault.severity = DROVER_SEVERITY_CRITICAL;
	put(FAULT_STATE_PLANNED);
	CU_ASSERT_TRUE(tells(10, NOTICE_OPEN));
	end();
}

static void
receiver_gets_only_notices_it_selected(void)
{
	static char disks[] = "disk.*", others[] = "gpu*";

	begin();
	entry.severity = CONFIG_NOTIFY_CRITICAL;
	CU_ASSERT_TRUE(tells(10, NOTICE_KINDS));
	entry.severity = CONFIG_NOTIFY_MAJOR;
	entry.class = disks;
	CU_ASSERT_TRUE(tells(10, NOTICE_KINDS));
	end();
	begin();
	entry.node = others;
	CU_ASSERT_TRUE(tells(10, NOTICE_KINDS));
	end();
	begin();
	put(FAULT_STATE_SILENCED);
	CU_ASSERT_TRUE(tells(10, NOTICE_KINDS));
	end();
}

/* Delivery fails, and the fault is closed before the next attempt. */
static void
retried_notice_has_current_state(void)
{
	begin();
	now.now_ms += 10000;
	CU_ASSERT_TRUE_FATAL(notices_next(&notices, &now, &notice));
	notices_went(&notices, &notice, false, now.now_ms);
	CU_ASSERT_TRUE_FATAL(notices_next(&notices, &now, &notice));
	CU_ASSERT_EQUAL(notice.kind, NOTICE_OPEN);
	notices_went(&notices, &notice, false, now.now_ms);
	fault.end_ms = now.now_ms;
	put(FAULT_STATE_CLOSED);
	CU_ASSERT_TRUE(tells(60, NOTICE_OVER));
	/* Newer faults no longer go ahead of more severe ones. */
	CU_ASSERT_EQUAL(notices.failed, 0);
	end();
}

static void
recall(void *context, struct notices_told *told)
{
	const char *const *texts = context;
	struct notice_delivery delivery;

	for (; *texts != NULL; texts++) {
		delivery = legacy_parse_delivery(*texts);
		if (strcmp(delivery.receiver, "night") == 0)
			notices_replay(told, &delivery, 50000);
	}
}

/* The audit texts are listed newest first, in the order they are read. */
static void
new_leader_resumes_from_audit_log(void)
{
	static const char *open[] = { "other: over", "night: open P9", NULL };
	static const char *over[] = { "night: over", "night: open", NULL };

	begin();
	now.recall = recall;
	now.context = open;
	CU_ASSERT_TRUE(tells(60, NOTICE_KINDS));
	fault.end_ms = now.now_ms;
	put(FAULT_STATE_CLOSED);
	CU_ASSERT_TRUE(tells(60, NOTICE_OVER));
	end();
	begin();
	now.recall = recall;
	now.context = over;
	fault.end_ms = now.now_ms;
	put(FAULT_STATE_CLOSED);
	CU_ASSERT_TRUE(tells(60, NOTICE_KINDS));
	end();
}

static const char *
member(const json_t *object, const char *name)
{
	const char *text = json_string_value(json_object_get(object, name));

	return text != NULL ? text : "";
}

/* Return the body of the request for the last notice, until the next call. */
static const json_t *
payload(void)
{
	static json_t *request;

	json_decref(request);
	request = notice_request(&notice, &entry, "KEY");
	return json_object_get(request, "body");
}

static void
each_receiver_gets_own_format(void)
{
	static char to[] = "a@b", from[] = "Drover <d@example.org>";
	const char *mail;

	begin();
	strcpy(fault.text, "Gerät antwortet nicht");
	put(FAULT_STATE_PLANNED);
	CU_ASSERT_TRUE_FATAL(tells(10, NOTICE_OPEN));
	entry.form = CONFIG_NOTIFY_PAGERDUTY;
	CU_ASSERT_STRING_EQUAL(member(payload(), "routing_key"), "KEY");
	CU_ASSERT_STRING_EQUAL(member(payload(), "event_action"), "trigger");
	CU_ASSERT_STRING_EQUAL(member(json_object_get(payload(), "payload"),
	    "severity"), "error");
	entry.form = CONFIG_NOTIFY_HEARTBEAT;
	CU_ASSERT_PTR_NULL(payload());
	notice.class = "Gerät";
	entry.mail = to;
	entry.from = from;
	mail = json_string_value(payload());
	CU_ASSERT_PTR_NOT_NULL_FATAL(mail);
	CU_ASSERT_PTR_NOT_NULL(strstr(mail, "Subject: =?UTF-8?B?bWFqb3I6IEdlcs"
	    "OkdCBvZiBuMS9vbGxhbWE6"));
	CU_ASSERT_PTR_NOT_NULL(strstr(mail, "\n\nGerät antwortet nicht\n"));
	CU_ASSERT_PTR_NOT_NULL(strstr(mail, ".7.night@example.org>\n"));
	CU_ASSERT_PTR_NOT_NULL(strstr(mail,
	    "\nDate: Thu, 01 Jan 1970 00:00:00 +0000\n"));
	end();
}

static void
names_remain_text_in_every_format(void)
{
	static char to[] = "a@b";
	size_t i;

	begin();
	strcpy(fault.text, "<!here> & @all [a](b) m@sha256");
	put(FAULT_STATE_PLANNED);
	CU_ASSERT_TRUE_FATAL(tells(10, NOTICE_OPEN));
	entry.form = CONFIG_NOTIFY_SLACK;
	CU_ASSERT_PTR_NOT_NULL(strstr(member(payload(), "text"),
	    "\n&lt;!here&gt; &amp; @\u200ball [a]\u200b(b) m@sha256\n"));
	/* The title cuts this target inside a character. */
	strcpy(fault.target, "n1/");
	for (i = 3; i < 70; i += 2)
		strcpy(fault.target + i, "ä");
	notice.target = fault.target;
	for (entry.form = 0; entry.form < CONFIG_NOTIFY_HEARTBEAT; entry.form++)
		CU_ASSERT_PTR_NOT_NULL(payload());
	entry.mail = to;
	notice.target = "x\nBcc: =?UTF-8?Q?y?=";
	CU_ASSERT_PTR_NULL(strstr(json_string_value(payload()), "Bcc"));
	end();
}

static void
clear_fault(void)
{
	fault.end_ms = now.now_ms;
	fault.end_wall_ms = 9000;
	put(FAULT_STATE_CLEARED);
}

static void
end_is_reported_after_severity_drops(void)
{
	begin();
	CU_ASSERT_TRUE(tells(10, NOTICE_OPEN));
	fault.severity = DROVER_SEVERITY_MINOR;
	clear_fault();
	CU_ASSERT_TRUE(tells(10, NOTICE_OVER));
	end();
}

static void
count_pending(void *context, int64_t id)
{
	*(int64_t *)context += id;
}

static void
receiver_outage_loses_no_fault(void)
{
	static const char *pending[] = { "night pending", NULL };
	int64_t sum = 0;

	begin();
	fault.id = 8;
	strcpy(fault.target, "n1/other");
	put(FAULT_STATE_PLANNED);
	now.now_ms += 10000;
	now.record_pending = count_pending;
	now.context = &sum;
	CU_ASSERT_TRUE_FATAL(notices_next(&notices, &now, &notice));
	CU_ASSERT_EQUAL(notice.fault, 7);
	notices_went(&notices, &notice, false, now.now_ms);
	/* Fault 8 was never attempted, and fault 7 does not block it. */
	clear_fault();
	now.now_ms += 10000;
	CU_ASSERT_TRUE_FATAL(notices_next(&notices, &now, &notice));
	CU_ASSERT(notice.fault == 8 && notice.kind == NOTICE_OVER);
	CU_ASSERT_EQUAL(sum, 7 + 8);
	end();
	begin();
	now.recall = recall;
	now.context = pending;
	clear_fault();
	CU_ASSERT_TRUE(tells(10, NOTICE_OVER));
	end();
}

/* Check the key that ends an incident, given the audit text of its start. */
static void
check_key(const char *text, const char *key)
{
	const char *texts[] = { text, NULL };

	begin();
	entry.form = CONFIG_NOTIFY_PAGERDUTY;
	now.recall = recall;
	now.context = texts;
	if (text == NULL) {
		CU_ASSERT_TRUE(tells(10, NOTICE_OPEN));
		CU_ASSERT_STRING_EQUAL(member(payload(), "dedup_key"), key);
	}
	clear_fault();
	CU_ASSERT_TRUE(tells(10, NOTICE_OVER));
	CU_ASSERT_STRING_EQUAL(member(payload(), "dedup_key"), key);
	end();
}

static void
incident_keeps_its_key_across_an_upgrade(void)
{
	check_key(NULL, "drover/n1/ollama/7/1000");
	check_key("night: open as major", "drover/n1/ollama/7/1000");
	check_key("night: open P9", "drover//7");
}

/* List the alerts by severity, with "+" if firing and "-" if resolved. */
static const char *
alerts(void)
{
	static char text[128];
	const json_t *list = payload(), *alert;
	size_t i, used = 0;

	json_array_foreach(list, i, alert)
		used += (size_t)snprintf(text + used, sizeof(text) - used,
		    "%c%s", member(alert, "endsAt")[0] == '\0' ? '+' : '-',
		    member(json_object_get(alert, "labels"), "severity"));
	return text;
}

static void
alertmanager_is_kept_current(void)
{
	static const char *old[] = { "night: open", NULL };

	begin();
	entry.form = CONFIG_NOTIFY_ALERTMANAGER;
	CU_ASSERT_TRUE(tells(10, NOTICE_OPEN));
	CU_ASSERT_TRUE(tells(29, NOTICE_KINDS));
	put(FAULT_STATE_SILENCED);
	CU_ASSERT_TRUE(tells(1, NOTICE_OPEN));
	CU_ASSERT_TRUE(notices_need_refresh(&entry, notices.reported,
	    now.now_ms + 30000));
	CU_ASSERT_STRING_EQUAL(alerts(), "+major");
	fault.severity = DROVER_SEVERITY_CRITICAL;
	put(FAULT_STATE_PLANNED);
	CU_ASSERT_TRUE(tells(1, NOTICE_OPEN));
	CU_ASSERT_STRING_EQUAL(alerts(), "-major+critical");
	clear_fault();
	CU_ASSERT_TRUE(tells(10, NOTICE_OVER));
	CU_ASSERT_TRUE(tells(280, NOTICE_OVER));
	CU_ASSERT_STRING_EQUAL(alerts(), "-critical");
	CU_ASSERT_TRUE(tells(30, NOTICE_KINDS));
	end();
	/* An earlier release did not record which severity it sent. */
	begin();
	entry.form = CONFIG_NOTIFY_ALERTMANAGER;
	now.recall = recall;
	now.context = old;
	CU_ASSERT_TRUE_FATAL(notices_next(&notices, &now, &notice));
	CU_ASSERT_STRING_EQUAL(alerts(), "-info-warning-minor+major-critical");
	notice.end_ms = notice.since_ms - 1000;
	CU_ASSERT_STRING_EQUAL(member(json_array_get(payload(), 0), "endsAt"),
	    "1970-01-01T00:01:36Z");
	end();
}

static void
range_of_hours_may_span_midnight(void)
{
	struct hours hours;

	CU_ASSERT_TRUE(hours_read("22:00-7:30", &hours));
	CU_ASSERT_TRUE(hours_have(&hours, 22 * 60));
	CU_ASSERT_TRUE(hours_have(&hours, 0));
	CU_ASSERT_TRUE(hours_have(&hours, 7 * 60 + 29));
	CU_ASSERT_FALSE(hours_have(&hours, 7 * 60 + 30));
	CU_ASSERT_FALSE(hours_have(&hours, NOON));
	CU_ASSERT_FALSE(hours_read("22-7", &hours));
	CU_ASSERT_FALSE(hours_read("22:00-25:00", &hours));
	CU_ASSERT_FALSE(hours_read("22:00-07:00h", &hours));
}

/* A cut inside a character would make the text invalid in JSON. */
static void
longest_fault_text_is_sent_whole(void)
{
	size_t length;

	begin();
	entry.form = CONFIG_NOTIFY_SLACK;
	fault.text[0] = 'x';
	for (length = 1; length + 2 < sizeof(fault.text); length += 2)
		memcpy(fault.text + length, "ä", sizeof("ä"));
	put(FAULT_STATE_PLANNED);
	now.now_ms += 10000;
	CU_ASSERT_TRUE_FATAL(notices_next(&notices, &now, &notice));
	CU_ASSERT_PTR_NOT_NULL(strstr(member(payload(), "text"), fault.text));
	CU_ASSERT_PTR_NOT_NULL(strstr(member(payload(), "text"), "What to do"));
	CU_ASSERT_PTR_NOT_NULL(strstr(member(payload(), "text"),
	    "run: drover --fault "));
	end();
}

/* Put a frozen backend's fault and its restart into these states. */
static void
put_repair(enum fault_state fault_state, enum plan_state plan_state)
{
	struct row_plan *plan = malloc(sizeof(*plan));

	CU_ASSERT_PTR_NOT_NULL_FATAL(plan);
	*plan = (struct row_plan){ .id = 9, .fault = 7, .state = plan_state,
		.strategy = STRATEGY_BACKEND_RESTART, .start_ms = 101000 };
	CU_ASSERT_EQUAL_FATAL(state_put(rows, ROW_TABLE_PLAN, plan), 0);
	fault.class = FAULT_BACKEND_STUCK;
	strcpy(fault.text, "resume it with kill -CONT 12");
	put(fault_state);
}

static void
a_quick_repair_gives_one_message(void)
{
	begin();
	put_repair(FAULT_STATE_VERIFYING, PLAN_STATE_VERIFYING);
	CU_ASSERT_TRUE(tells(12, NOTICE_KINDS));
	fault.end_ms = now.now_ms;
	put_repair(FAULT_STATE_RESOLVED, PLAN_STATE_SUCCEEDED);
	CU_ASSERT_FATAL(tells(10, NOTICE_OVER));
	CU_ASSERT_PTR_NULL(strstr(notice.text, "kill"));
	CU_ASSERT_PTR_NOT_NULL(strstr(notice.text, "; repaired by P9"));
	CU_ASSERT_PTR_NOT_NULL(strstr(notice.text, "was hung"));
	CU_ASSERT_TRUE(tells(3600, NOTICE_KINDS));
	end();
}

static bool
is_unverified(void *context, const struct row_fault *ended)
{
	(void)context;
	return ended->end_ms != 0;
}

static void
an_untested_repair_is_not_claimed(void)
{
	begin();
	now.is_unverified = is_unverified;
	put_repair(FAULT_STATE_VERIFYING, PLAN_STATE_VERIFYING);
	CU_ASSERT_TRUE(tells(12, NOTICE_KINDS));
	fault.end_ms = now.now_ms;
	put_repair(FAULT_STATE_RESOLVED, PLAN_STATE_SUCCEEDED);
	CU_ASSERT_FATAL(tells(10, NOTICE_OVER));
	CU_ASSERT_PTR_NULL(strstr(notice.text, "repaired"));
	CU_ASSERT_PTR_NOT_NULL(strstr(notice.text, "; not verified"));
	now.is_unverified = NULL;
	end();
}

static void
a_slow_or_failed_repair_is_reported(void)
{
	begin();
	put_repair(FAULT_STATE_HEALING, PLAN_STATE_RUNNING);
	CU_ASSERT_FATAL(tells(31, NOTICE_OPEN));
	CU_ASSERT_PTR_NULL(strstr(notice.text, "kill"));
	CU_ASSERT_PTR_NOT_NULL(strstr(notice.text, "being repaired by P9"));
	end();
	begin();
	put_repair(FAULT_STATE_ESCALATED, PLAN_STATE_FAILED);
	CU_ASSERT_FATAL(tells(10, NOTICE_OPEN));
	CU_ASSERT_PTR_NOT_NULL(strstr(notice.text, "kill -CONT 12"));
	end();
}

static void
check_prediction_end(enum outcome outcome, int64_t settled_ms,
    const char *prefix)
{
	struct row_prediction *row = malloc(sizeof(*row));
	char title[NOTICE_TITLE_BYTES];

	if (row == NULL)
		abort();
	begin();
	fault.class = FAULT_PREDICTED_BACKEND_FILES;
	*row = (struct row_prediction){ .id = 8, .class = fault.class,
		.target = "n1/ollama", .outcome = outcome,
		.settled_ms = settled_ms, .text = "full in 2 min" };
	CU_ASSERT_EQUAL(state_put(rows, ROW_TABLE_PREDICTION, row), 0);
	put(FAULT_STATE_PLANNED);
	CU_ASSERT_TRUE(tells(10, NOTICE_OPEN));
	fault.end_ms = now.now_ms;
	put(FAULT_STATE_CLEARED);
	CU_ASSERT_TRUE(tells(10, NOTICE_OVER));
	notice_title(&notice, title);
	CU_ASSERT_NSTRING_EQUAL(title, prefix, strlen(prefix));
	if (notice.came_true)
		CU_ASSERT_STRING_EQUAL(notice.text, "the prediction came true "
		    "after 110 s; the forecast was: full in 2 min");
	end();
}

static void
a_prediction_that_came_true_is_not_resolved(void)
{
	check_prediction_end(OUTCOME_HIT, 110000, "came true: ");
	check_prediction_end(OUTCOME_OPEN, 0, "resolved: ");
	/* This hit belongs to an earlier occurrence. */
	check_prediction_end(OUTCOME_HIT, 50000, "resolved: ");
}

static void
a_fault_names_the_plan_of_its_prediction(void)
{
	struct row_plan *plan = malloc(sizeof(*plan));

	if (plan == NULL)
		abort();
	begin();
	fault.class = FAULT_PREDICTED_DISK_FULL;
	fault.severity = DROVER_SEVERITY_MINOR;
	put(FAULT_STATE_PLANNED);
	*plan = (struct row_plan){ .id = 9, .fault = 7, .class = fault.class,
		.target = "n1/ollama", .strategy = STRATEGY_DISK_CLEAN,
		.state = PLAN_STATE_PROPOSED, .mode = PLAN_MODE_MANUAL };
	CU_ASSERT_EQUAL(state_put(rows, ROW_TABLE_PLAN, plan), 0);
	fault.id = 10;
	fault.class = FAULT_DISK_FULL;
	fault.severity = DROVER_SEVERITY_MAJOR;
	put(FAULT_STATE_OPEN);
	CU_ASSERT_TRUE(tells(20, NOTICE_OPEN));
	CU_ASSERT_EQUAL(notice.plan, 9);
	/* Each later plan is announced once, whichever faults are selected. */
	plan->id = 11;
	CU_ASSERT_TRUE(tells(1, NOTICE_PLAN));
	entry.severity = CONFIG_NOTIFY_MINOR;
	CU_ASSERT_TRUE(tells(1, NOTICE_OPEN));
	plan->id = 12;
	CU_ASSERT_TRUE(tells(1, NOTICE_PLAN));
	end();
}

static void
json_has_the_approval_command(void)
{
	json_t *object;

	begin();
	CU_ASSERT_FATAL(tells(10, NOTICE_OPEN));
	object = notice_object(&notice);
	CU_ASSERT_PTR_NULL(json_object_get(object, "approve"));
	json_decref(object);
	notice.plan = 9;
	object = notice_object(&notice);
	CU_ASSERT_STRING_EQUAL(json_get_text(object, "approve"),
	    "droverctl approve 9");
	json_decref(object);
	end();
}

static void
failed_plan_notified_once(void)
{
	struct row_plan *plan = malloc(sizeof(*plan));
	json_t *encoded;

	begin();
	CU_ASSERT_TRUE(tells(10, NOTICE_OPEN));
	CU_ASSERT_PTR_NOT_NULL_FATAL(plan);
	*plan = (struct row_plan){ .id = 9, .fault = 7,
		.state = PLAN_STATE_FAILED, .strategy = STRATEGY_MODEL_REPAIR,
		.proposed_ms = now.now_ms, .end_ms = now.now_ms + 500,
		.end_reason = "no other node has the file" };
	/* The text must remain valid if it is cut inside a character. */
	for (size_t i = 0; i < 100; i++)
		memcpy(strchr(plan->end_reason, '\0'), "\u20ac", 4);
	CU_ASSERT_EQUAL_FATAL(state_put(rows, ROW_TABLE_PLAN, plan), 0);
	put(FAULT_STATE_ESCALATED);
	CU_ASSERT_TRUE(tells(1, NOTICE_AGAIN));
	encoded = notice_encode(&notice);
	CU_ASSERT_PTR_NOT_NULL(strstr(json_get_text(encoded, "text"),
	    "P9 (model.repair) failed: no other node has the file"));
	json_decref(encoded);
	CU_ASSERT_TRUE(tells(600, NOTICE_KINDS));
	end();
}

static const struct suite_test tests[] = {
	{ "an untested repair is not claimed",
	    an_untested_repair_is_not_claimed },
	{ "a failed plan is notified once", failed_plan_notified_once },
	{ "a tuning offer is not notified", tuning_offer_is_not_notified },
	{ "json has the approval command",
	    json_has_the_approval_command },
	{ "a fault names the plan of its prediction",
	    a_fault_names_the_plan_of_its_prediction },
	{ "a recurrence excludes the healthy time",
	    recurrence_excludes_the_healthy_time },
	{ "the longest fault text is sent whole",
	    longest_fault_text_is_sent_whole },
	{ "a fault and its end are each notified once",
	    fault_and_end_each_notified_once },
	{ "one notice includes the plan or the reason",
	    one_notice_includes_plan_or_reason },
	{ "a short-lived fault is not notified",
	    short_lived_fault_not_notified },
	{ "a flapping fault ends once it stays clear",
	    flapping_fault_ends_once_it_stays_clear },
	{ "a plan that awaits approval is notified",
	    plan_that_awaits_approval_notified },
	{ "reminders repeat until acknowledged",
	    reminders_repeat_until_acknowledged },
	{ "only critical faults notify in quiet hours",
	    only_critical_faults_notify_in_quiet_hours },
	{ "a receiver gets only the notices it selected",
	    receiver_gets_only_notices_it_selected },
	{ "a retried notice has the current state",
	    retried_notice_has_current_state },
	{ "a new leader resumes from the audit log",
	    new_leader_resumes_from_audit_log },
	{ "each receiver gets its own format", each_receiver_gets_own_format },
	{ "names remain text in every format",
	    names_remain_text_in_every_format },
	{ "the end is reported after the severity drops",
	    end_is_reported_after_severity_drops },
	{ "an outage of the receiver loses no fault",
	    receiver_outage_loses_no_fault },
	{ "an incident keeps its key across an upgrade",
	    incident_keeps_its_key_across_an_upgrade },
	{ "Alertmanager is kept current", alertmanager_is_kept_current },
	{ "a range of hours may span midnight",
	    range_of_hours_may_span_midnight },
	{ "a quick repair gives one message",
	    a_quick_repair_gives_one_message },
	{ "a slow or failed repair is reported",
	    a_slow_or_failed_repair_is_reported },
	{ "a prediction that came true is not resolved",
	    a_prediction_that_came_true_is_not_resolved },
};

SUITE_MAIN("core-notices", tests)
