/* Test which faults form one incident, and how often it is notified. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "core/faults/incidents.h"
#include "core/notify/notice.h"
#include "core/publish/row_text.h"
#include "core/publish/wording.h"
#include "detect/fault.h"
#include "lib/json_get.h"
#include "lib/str.h"
#include "rules/absence.h"
#include "rules/correlate.h"
#include "rules/fault.h"
#include "rules/plan.h"
#include "rules/strategy.h"
#include "tests/unit/suite.h"

#define FAULTS_MAX	8
#define SERVER		"n1/ollama"
#define SLOTS		"n_seq_max must be <= 256"
#define HAS(text, part)	CU_ASSERT_PTR_NOT_NULL(strstr(text, part))

static struct cluster_state *state;
static struct table_image image, nodes;
/* Both are indexed by the fault's ID. */
static struct row_fault faults[FAULTS_MAX];
static struct drover_fault_row rows[FAULTS_MAX];
static struct config_notify_entry entry;
static struct fault_groups groups;
static struct notices notices;
static struct notices_now now;
static char title[2 * NOTICE_TITLE_BYTES], body[4096];

static void
begin(void)
{
	static char all[] = "*", none[] = "";

	state = state_new();
	table_image_init(&image, DROVER_TABLE_FAULT,
	    &segment_core_schema.tables[DROVER_TABLE_FAULT]);
	table_image_init(&nodes, DROVER_TABLE_NODE,
	    &segment_core_schema.tables[DROVER_TABLE_NODE]);
	memset(faults, 0, sizeof(faults));
	entry = (struct config_notify_entry){ .name = all, .class = all,
		.node = all, .quiet = none, .mail = none, .ca = none,
		.webhook = none, .delay_ms = 10000, .group = true,
		.form = CONFIG_NOTIFY_NTFY, .severity = CONFIG_NOTIFY_MAJOR };
	now = (struct notices_now){ .entry = &entry, .state = state,
		.groups = &groups, .published = &image, .now_ms = 100000 };
}

static void
end(void)
{
	notices_free(&notices);
	fault_groups_free(&groups);
	table_image_free(&image);
	table_image_free(&nodes);
	state_drop(state);
}

static void
put(enum row_table table, const void *row, size_t size)
{
	void *copy = malloc(size);

	if (copy == NULL || state_put(state, table, memcpy(copy, row, size)))
		abort();
}

static void
open_fault(int id, enum fault_class class, const char *target,
    const char *device)
{
	faults[id] = (struct row_fault){ .id = id, .class = class,
		.severity = DROVER_SEVERITY_MAJOR,
		.state = FAULT_STATE_ESCALATED, .first_ms = now.now_ms,
		.since_ms = now.now_ms, .open_ms = now.now_ms };
	rows[id] = (struct drover_fault_row){ .id = id };
	str_clip(faults[id].node, sizeof("n1"), target);
	COPY(faults[id].target, target);
	COPY(faults[id].device, device);
	COPY(faults[id].text, "requests fail: " SLOTS);
	COPY(rows[id].class, fault_kind_find(class)->name);
	COPY(rows[id].node, faults[id].node);
	COPY(rows[id].target, target);
	COPY(rows[id].device, device);
	COPY(rows[id].text, faults[id].text);
}

static void
diagnose(int id, const char *word, const char *error)
{
	if (strchr(faults[id].target, '/') == NULL)
		COPY(rows[id].server, SERVER);
	COPY(rows[id].quotation, error);
	str_fmt(rows[id].summary, sizeof(rows[id].summary),
	    "summary of %s", word);
	COPY(rows[id].diagnosis, word);
	str_fmt(rows[id].explanation, sizeof(rows[id].explanation),
	    "the server says \"%s\"", error);
}

static void
propose(int fault)
{
	struct row_plan plan = { .id = 100 + fault, .fault = fault,
		.state = PLAN_STATE_PROPOSED, .mode = PLAN_MODE_MANUAL,
		.strategy = STRATEGY_BACKEND_RESTART };

	faults[fault].state = FAULT_STATE_PLANNED;
	put(ROW_TABLE_PLAN, &plan, sizeof(plan));
}

static void
end_fault(int id)
{
	faults[id].state = FAULT_STATE_CLOSED;
	rows[id].ended = faults[id].end_ms = now.now_ms;
}

static void
publish(void)
{
	const struct row_fault *fault, *cause;
	const struct fault_group *group;
	char key[24];

	for (int id = 1; faults[id].id != 0; id++)
		put(ROW_TABLE_FAULT, &faults[id], sizeof(faults[id]));
	fault_groups_free(&groups);
	CU_ASSERT_EQUAL(fault_groups_build(&groups, state), 0);
	STATE_EACH(fault, state, FAULT) {
		struct drover_fault_row *row = &rows[fault->id];

		cause = correlate_cause(state, fault);
		group = fault_groups_find(&groups, fault->id);
		row->cause = cause == NULL ? 0 : cause->id;
		row->group = group == NULL ? 0 : group->id;
		row->severity = (uint8_t)fault->severity;
		row->state = (uint8_t)fault->state;
		snprintf(key, sizeof(key), "%d", (int)fault->id);
		CU_ASSERT_EQUAL(table_image_name(&image, key, row), 0);
	}
	CU_ASSERT_EQUAL(incidents_assign(&image, &nodes, state), 0);
}

/* Return the incident of each fault, as one digit each. */
static const char *
list_incidents(void)
{
	static char text[FAULTS_MAX];

	publish();
	text[0] = '\0';
	for (int id = 1; faults[id].id != 0; id++)
		str_add(text, sizeof(text), "%d",
		    (int)wording_find_row(&image, id)->incident);
	return text;
}

/* Deliver the notifications of a period through another node. */
static int
count_alerts(int seconds)
{
	struct fault_notice notice, relayed;
	struct drover_fault_row row;
	json_t *wire, *request;
	int count = 0;

	publish();
	for (; seconds > 0; seconds--, now.now_ms += 1000)
		for (; notices_next(&notices, &now, &notice); count++) {
			wire = notice_encode(&notice);
			CU_ASSERT_FATAL(notice_decode(&relayed, &row, wire));
			request = notice_request(&relayed, &entry, "");
			COPY(body, json_get_text(request, "body"));
			COPY(title, json_string_value(json_array_get(
			    json_object_get(request, "headers"), 0)));
			json_decref(request);
			json_decref(wire);
			notices_went(&notices, &notice, true, now.now_ms);
		}
	return count;
}

static void
break_setting(void)
{
	begin();
	open_fault(1, FAULT_REQUESTS_REJECTED, "n1", "tiny");
	open_fault(2, FAULT_MODEL_FAILING, SERVER, "tiny:latest");
	open_fault(3, FAULT_REQUESTS_FAILING, "n1", "tiny");
	for (int id = 1; id <= 3; id++)
		diagnose(id, "error", SLOTS);
}

static void
each_refused_client_is_an_alert(void)
{
	begin();
	open_fault(1, FAULT_REQUESTS_REJECTED, "n1", "status/404/9064c3");
	open_fault(2, FAULT_REQUESTS_REJECTED, "n1", "status/404/a517db");
	open_fault(3, FAULT_REQUESTS_REJECTED, "n1", "tiny");
	for (int id = 1; id <= 3; id++)
		diagnose(id, "error", "model not found");
	CU_ASSERT_STRING_EQUAL(list_incidents(), "123");
	CU_ASSERT_EQUAL(count_alerts(600), 3);
	end();
}

static void
one_cause_is_one_alert(void)
{
	const char *quotation;

	break_setting();
	propose(2);
	CU_ASSERT_STRING_EQUAL(list_incidents(), "222");
	CU_ASSERT_EQUAL(count_alerts(600), 1);
	HAS(title, ": summary of error; run droverctl approve 102");
	HAS(body, "requests to tiny fail on n1 (F3)");
	quotation = strstr(body, SLOTS);
	CU_ASSERT(quotation != NULL && strstr(quotation + 1, SLOTS) == NULL);
	end_fault(2);
	CU_ASSERT_EQUAL(count_alerts(15), 1);
	HAS(title, "resolved");
	end_fault(1);
	end_fault(3);
	CU_ASSERT_EQUAL(count_alerts(600), 0);
	CU_ASSERT_STRING_EQUAL(list_incidents(), "222");
	end();
}

static void
fault_that_outlasts_its_incident_is_reported(void)
{
	break_setting();
	CU_ASSERT_EQUAL(count_alerts(60), 1);
	end_fault(1);
	end_fault(2);
	CU_ASSERT_STRING_EQUAL(list_incidents(), "333");
	CU_ASSERT_EQUAL(count_alerts(60), 2);
	HAS(title, "major: requests.failing");
	end();
}

static void
worse_fault_and_approval_are_reported(void)
{
	break_setting();
	CU_ASSERT_EQUAL(count_alerts(60), 1);
	propose(3);
	CU_ASSERT_EQUAL(count_alerts(60), 1);
	HAS(title, "approve 103");
	faults[1].severity = DROVER_SEVERITY_CRITICAL;
	CU_ASSERT_EQUAL(count_alerts(60), 1);
	HAS(title, "critical: requests.rejected");
	end();
}

static void
unreported_fault_hides_nothing(void)
{
	static char requests[] = "requests.failing";

	break_setting();
	entry.class = requests;
	CU_ASSERT_EQUAL(count_alerts(60), 1);
	end();
	break_setting();
	faults[2].state = FAULT_STATE_SILENCED;
	CU_ASSERT_EQUAL(count_alerts(60), 1);
	end();
}

static void
brief_fault_delays_no_alert(void)
{
	begin();
	open_fault(1, FAULT_REQUESTS_FAILING, "n1", "tiny");
	diagnose(1, "error", SLOTS);
	COPY(faults[1].text, "status 503 from the backend");
	COPY(rows[1].text, faults[1].text);
	CU_ASSERT_EQUAL(count_alerts(8), 0);
	open_fault(2, FAULT_MODEL_FAILING, SERVER, "tiny:latest");
	diagnose(2, "error", SLOTS);
	CU_ASSERT_EQUAL(count_alerts(5), 0);
	end_fault(2);
	CU_ASSERT_EQUAL(count_alerts(2), 1);
	HAS(body, "Symptom: status 503");
	end();
}

static void
failed_repair_is_reported(void)
{
	struct row_plan plan = { .id = 103, .fault = 3,
		.state = PLAN_STATE_FAILED,
		.strategy = STRATEGY_BACKEND_RESTART };

	break_setting();
	CU_ASSERT_EQUAL(count_alerts(60), 1);
	plan.proposed_ms = plan.end_ms = now.now_ms;
	put(ROW_TABLE_PLAN, &plan, sizeof(plan));
	CU_ASSERT_EQUAL(count_alerts(60), 1);
	HAS(body, "P103 (backend.restart) failed");
	end();
}

static void
plan_does_not_replace_the_action(void)
{
	struct fault_notice notice;
	json_t *object;

	begin();
	open_fault(1, FAULT_GPU_THERMAL, "n1", "gpu/0");
	propose(1);
	CU_ASSERT_EQUAL(count_alerts(10), 0);
	CU_ASSERT_FATAL(notices_next(&notices, &now, &notice));
	object = notice_object(&notice);
	HAS(json_get_text(object, "advice"), "check the GPU's fans");
	json_decref(object);
	CU_ASSERT_EQUAL(count_alerts(60), 1);
	HAS(body, "Next action: check the GPU's fans");
	end();
}

static void
models_are_joined_by_their_errors(void)
{
	begin();
	open_fault(1, FAULT_MODEL_FAILING, SERVER, "a");
	open_fault(2, FAULT_MODEL_FAILING, SERVER, "b");
	diagnose(1, "error", "unknown architecture 'x'");
	diagnose(2, "error", "unknown architecture 'y'");
	CU_ASSERT_STRING_EQUAL(list_incidents(), "12");
	CU_ASSERT_EQUAL(count_alerts(3600), 2);
	open_fault(3, FAULT_MODEL_FAILING, SERVER, "c");
	diagnose(3, "error", "unknown architecture 'y'");
	CU_ASSERT_STRING_EQUAL(list_incidents(), "122");
	end();
}

static void
deaths_join_the_outage_that_they_cause(void)
{
	begin();
	open_fault(1, FAULT_REQUESTS_FAILING, "n1", "tiny");
	diagnose(1, "error", "it exits");
	COPY(rows[1].summary, "it exits");
	COPY(rows[1].known_error, "runner_exited");
	COPY(rows[1].quotation, "");
	CU_ASSERT_EQUAL(count_alerts(60), 1);
	open_fault(2, FAULT_BACKEND_UNSTABLE, SERVER, "");
	diagnose(2, "exit", "killed");
	CU_ASSERT_EQUAL(count_alerts(60), 0);
	open_fault(3, FAULT_REQUESTS_FAILING, "n1", "other");
	diagnose(3, "error", SLOTS);
	CU_ASSERT_STRING_EQUAL(list_incidents(), "223");
	end();
}

static void
server_without_models_explains_failures(void)
{
	begin();
	open_fault(1, FAULT_BACKEND_KEY, SERVER, "");
	faults[1].severity = DROVER_SEVERITY_CRITICAL;
	diagnose(1, "key", "401");
	open_fault(2, FAULT_REQUESTS_FAILING, "n1", "tiny");
	CU_ASSERT_EQUAL(count_alerts(600), 1);
	open_fault(3, FAULT_REQUESTS_FAILING, "n1", "host/mac");
	CU_ASSERT_STRING_EQUAL(list_incidents(), "113");
	end();
}

static void
diagnosis_overrules_presumed_cause(void)
{
	begin();
	open_fault(1, FAULT_NODE_MEM, "n1", "");
	open_fault(2, FAULT_BACKEND_CRASH, SERVER, "");
	open_fault(3, FAULT_MODEL_UNAVAILABLE, SERVER, "");
	diagnose(2, "memory", "killed");
	CU_ASSERT_STRING_EQUAL(list_incidents(), "111");
	CU_ASSERT_EQUAL(count_alerts(60), 1);
	diagnose(2, "port", "address in use");
	CU_ASSERT_STRING_EQUAL(list_incidents(), "122");
	CU_ASSERT_EQUAL(count_alerts(60), 1);
	HAS(title, "summary of port");
	for (int id = 1; id <= 3; id++)
		end_fault(id);
	CU_ASSERT_STRING_EQUAL(list_incidents(), "122");
	end();
}

/* The effect's row was created for a restart that was too brief to confirm. */
static void
earlier_suspicion_splits_no_incident(void)
{
	begin();
	open_fault(1, FAULT_MODEL_UNAVAILABLE, SERVER, "");
	open_fault(2, FAULT_BACKEND_CRASH, SERVER, "");
	faults[1].first_ms -= 60000;
	now.now_ms += 20000;
	end_fault(1);
	end_fault(2);
	CU_ASSERT_STRING_EQUAL(list_incidents(), "22");
	end();
}

static void
cause_hides_no_approval_or_worse_effect(void)
{
	begin();
	open_fault(1, FAULT_NODE_MEM, "n1", "");
	open_fault(2, FAULT_BACKEND_CRASH, SERVER, "");
	CU_ASSERT_EQUAL(count_alerts(60), 1);
	propose(2);
	CU_ASSERT_EQUAL(count_alerts(60), 1);
	HAS(title, "approve 102");
	end();
	begin();
	open_fault(1, FAULT_BACKEND_SLOW, SERVER, "");
	open_fault(2, FAULT_CAP_SATURATED, SERVER, "");
	faults[1].severity = DROVER_SEVERITY_MINOR;
	CU_ASSERT_EQUAL(count_alerts(60), 1);
	HAS(title, "major: cap.saturated");
	end();
}

static void
group_is_divided_by_cause(void)
{
	begin();
	open_fault(1, FAULT_BACKEND_CRASH, "n1/ollama", "");
	open_fault(2, FAULT_BACKEND_CRASH, "n2/ollama", "");
	open_fault(3, FAULT_BACKEND_CRASH, "n3/ollama", "");
	CU_ASSERT_STRING_EQUAL(list_incidents(), "111");
	diagnose(2, "space", "no space left");
	diagnose(3, "port", "address in use");
	CU_ASSERT_STRING_EQUAL(list_incidents(), "113");
	CU_ASSERT_EQUAL(count_alerts(60), 1);
	HAS(title, "3 backend.crash, with 2 causes, such as: summary of space");
	HAS(body, "Another cause on n3/ollama: summary of port");
	end();
}

/* The file is restored, but the model's requests have yet to succeed. */
static void
repair_model(int64_t severity)
{
	begin();
	open_fault(1, FAULT_MODEL_DAMAGED, SERVER, "tiny:latest");
	open_fault(2, FAULT_MODEL_FAILING, SERVER, "tiny:latest");
	open_fault(3, FAULT_REQUESTS_FAILING, "n1", "tiny");
	faults[2].severity = severity;
	for (int id = 1; id <= 3; id++)
		diagnose(id, "error", "unexpected EOF");
	/* An effect that is worse than its cause has its own notification. */
	CU_ASSERT_EQUAL(count_alerts(60), 1 + (severity > faults[1].severity));
	end_fault(1);
	CU_ASSERT_EQUAL(count_alerts(15), 1);
	HAS(title, "resolved");
}

static void
repair_causes_no_alert(void)
{
	for (int severity = DROVER_SEVERITY_MAJOR;
	    severity <= DROVER_SEVERITY_CRITICAL; severity++) {
		repair_model(severity);
		end_fault(2);
		CU_ASSERT_EQUAL(count_alerts(5), 0);
		end_fault(3);
		CU_ASSERT_EQUAL(count_alerts(600),
		    severity > faults[1].severity);
		HAS(title, "resolved");
		end();
	}
}

static void
effect_that_outlasts_a_repair_is_reported(void)
{
	repair_model(DROVER_SEVERITY_MAJOR);
	CU_ASSERT_EQUAL(count_alerts(15), 0);
	CU_ASSERT_EQUAL(count_alerts(1), 1);
	HAS(title, "major: model.failing");
	end();
}

/* The hold does not cover the router's faults, whose target is the node. */
static void
silence_reported_fault(void)
{
	struct row_hold hold = { .id = 50, .kind = HOLD_SILENCE,
		.scope = SERVER, .until_ms = INT64_MAX };

	break_setting();
	CU_ASSERT_EQUAL(count_alerts(60), 1);
	put(ROW_TABLE_HOLD, &hold, sizeof(hold));
	CU_ASSERT_EQUAL(count_alerts(5), 0);
	faults[2].state = FAULT_STATE_SILENCED;
	CU_ASSERT_EQUAL(count_alerts(600), 0);
}

static void
silence_hides_only_what_was_reported(void)
{
	silence_reported_fault();
	faults[3].severity = DROVER_SEVERITY_CRITICAL;
	CU_ASSERT_EQUAL(count_alerts(60), 1);
	HAS(title, "critical: requests.failing");
	end();
	silence_reported_fault();
	diagnose(3, "space", "no space left");
	CU_ASSERT_EQUAL(count_alerts(60), 1);
	HAS(title, "summary of space");
	end();
}

static void
client_that_blocks_others_is_reported(void)
{
	begin();
	open_fault(1, FAULT_CAP_SATURATED, SERVER, "");
	faults[1].severity = DROVER_SEVERITY_MINOR;
	diagnose(1, "overload", "");
	CU_ASSERT_EQUAL(count_alerts(600), 0);
	diagnose(1, "request", "");
	CU_ASSERT_EQUAL(count_alerts(600), 1);
	HAS(title, "summary of request");
	end_fault(1);
	CU_ASSERT_EQUAL(count_alerts(60), 1);
	HAS(title, "resolved");
	end();
}

static void
boot_node(int id, enum fault_class class, const char *name)
{
	struct row_node node = { .state = NODE_UP };

	COPY(node.name, name);
	put(ROW_TABLE_NODE, &node, sizeof(node));
	open_fault(id, class, name, "2027-01-01T03:00:00Z");
	end_fault(id);
}

static void
power_cut_is_one_alert(void)
{
	setenv("TZ", "IST-5:30", 1);
	begin();
	entry.severity = 0;
	boot_node(1, FAULT_NODE_BOOT, "n1");
	CU_ASSERT_EQUAL(count_alerts(600), 0);
	boot_node(2, FAULT_NODE_CRASH, "n1");
	boot_node(3, FAULT_NODE_CRASH, "n2");
	CU_ASSERT_EQUAL(count_alerts(600), 1);
	HAS(body, "also down: n2");
	HAS(body, "last seen running at 2027-01-01 08:30:00 +05:30");
	open_fault(4, FAULT_NODE_DOWN, "n3", "");
	CU_ASSERT_EQUAL(count_alerts(600), 1);
	boot_node(5, FAULT_NODE_CRASH, "n3");
	end_fault(4);
	CU_ASSERT_EQUAL(count_alerts(600), 1);
	HAS(title, "resolved: node.down");
	end();
}

static void
planned_stop_hides_no_power_cut(void)
{
	begin();
	entry.severity = 0;
	open_fault(1, FAULT_NODE_DOWN, "n2", "");
	faults[1].measured_milli = ABSENCE_PLANNED_MILLI;
	CU_ASSERT_EQUAL(count_alerts(60), 1);
	boot_node(2, FAULT_NODE_CRASH, "n1");
	CU_ASSERT_EQUAL(count_alerts(600), 1);
	HAS(title, "node.crash");
	end();
}

static void
power_cut_respects_the_receiver(void)
{
	struct row_hold hold = { .id = 50, .kind = HOLD_SILENCE,
		.scope = "n1", .until_ms = 200000 };
	static char quiet[] = "22:00-07:00";
	struct fault_notice notice;

	begin();
	put(ROW_TABLE_HOLD, &hold, sizeof(hold));
	boot_node(1, FAULT_NODE_CRASH, "n1");
	CU_ASSERT_EQUAL(count_alerts(600), 0);
	entry.quiet = quiet;
	entry.form = CONFIG_NOTIFY_PAGERDUTY;
	boot_node(2, FAULT_NODE_CRASH, "n1");
	CU_ASSERT_EQUAL(count_alerts(600), 0);
	now.minute = 7 * 60;
	for (int i = 0; i < 2; i++) {
		CU_ASSERT_FATAL(notices_next(&notices, &now, &notice));
		CU_ASSERT_EQUAL(notice.kind, i ? NOTICE_OVER : NOTICE_OPEN);
		notices_went(&notices, &notice, true, now.now_ms);
		CU_ASSERT_EQUAL(count_alerts(300), 0);
	}
	end();
}

static void
fill_disks(enum fault_class class, bool is_shared)
{
	struct drover_node_row node = { .name = "n1",
		.store_shared = is_shared };

	begin();
	CU_ASSERT_EQUAL(table_image_name(&nodes, "n1", &node), 0);
	open_fault(1, class, "n1", "filesystem/models");
	open_fault(2, class, "n1", "filesystem/state");
}

static void
one_disk_is_one_alert(void)
{
	fill_disks(FAULT_DISK_FULL, false);
	CU_ASSERT_EQUAL(count_alerts(600), 2);
	end();

	fill_disks(FAULT_PREDICTED_DISK_FULL, true);
	CU_ASSERT_EQUAL(count_alerts(60), 1);
	open_fault(3, FAULT_DISK_FULL, "n1", "filesystem/models");
	open_fault(4, FAULT_DISK_FULL, "n1", "filesystem/state");
	CU_ASSERT_EQUAL(count_alerts(600), 1);
	open_fault(5, FAULT_DISK_FULL, "n1", "filesystem/models-other");
	CU_ASSERT_EQUAL(count_alerts(600), 1);
	CU_ASSERT_STRING_EQUAL(list_incidents(), "33335");
	end_fault(3);
	end_fault(4);
	CU_ASSERT_EQUAL(count_alerts(600), 1);
	HAS(title, "resolved");
	end();
}

static void
prediction_joins_its_fault(void)
{
	static const enum fault_class pairs[][2] = {
		{ FAULT_PREDICTED_DISK_FULL, FAULT_DISK_FULL },
		{ FAULT_PREDICTED_NODE_MEM, FAULT_NODE_MEM },
		{ FAULT_PREDICTED_GPU_THERMAL, FAULT_GPU_THERMAL },
		{ FAULT_PREDICTED_GPU_LOST, FAULT_GPU_LOST },
		{ FAULT_PREDICTED_BACKEND_SLOW, FAULT_BACKEND_SLOW },
		{ FAULT_PREDICTED_NET_FLAP, FAULT_NET_FLAP },
		{ FAULT_PREDICTED_CAP_SATURATED, FAULT_CAP_SATURATED },
	};

	for (size_t i = 0; i < sizeof(pairs) / sizeof(pairs[0]); i++) {
		begin();
		open_fault(1, pairs[i][0], "n1", "one");
		diagnose(1, "space", "it grows");
		CU_ASSERT_EQUAL(count_alerts(60), 1);
		open_fault(2, pairs[i][1], "n1", "one");
		CU_ASSERT_EQUAL(count_alerts(60), 1);
		open_fault(3, pairs[i][0], "n1", "other");
		publish();
		CU_ASSERT_STRING_EQUAL(list_incidents(), "223");
		end();
	}
}

static const struct suite_test tests[] = {
	{ "deaths join the outage that they cause",
	    deaths_join_the_outage_that_they_cause },
	{ "a prediction joins its fault", prediction_joins_its_fault },
	{ "an earlier suspicion splits no incident",
	    earlier_suspicion_splits_no_incident },
	{ "one disk is one alert", one_disk_is_one_alert },
	{ "a power cut is one alert", power_cut_is_one_alert },
	{ "a planned stop hides no power cut",
	    planned_stop_hides_no_power_cut },
	{ "a power cut respects the receiver",
	    power_cut_respects_the_receiver },
	{ "a silence hides only what was reported",
	    silence_hides_only_what_was_reported },
	{ "a client that blocks others is reported",
	    client_that_blocks_others_is_reported },
	{ "each refused client is an alert", each_refused_client_is_an_alert },
	{ "a repair causes no alert", repair_causes_no_alert },
	{ "an effect that outlasts a repair is reported",
	    effect_that_outlasts_a_repair_is_reported },
	{ "one cause is one alert", one_cause_is_one_alert },
	{ "a fault that outlasts its incident is reported",
	    fault_that_outlasts_its_incident_is_reported },
	{ "a worse fault and an approval are reported",
	    worse_fault_and_approval_are_reported },
	{ "an unreported fault hides nothing", unreported_fault_hides_nothing },
	{ "a brief fault delays no alert", brief_fault_delays_no_alert },
	{ "a failed repair is reported", failed_repair_is_reported },
	{ "a plan does not replace the action",
	    plan_does_not_replace_the_action },
	{ "models are joined by their errors",
	    models_are_joined_by_their_errors },
	{ "a server without models explains failures",
	    server_without_models_explains_failures },
	{ "a diagnosis overrules a presumed cause",
	    diagnosis_overrules_presumed_cause },
	{ "a cause hides no approval or worse effect",
	    cause_hides_no_approval_or_worse_effect },
	{ "a group is divided by cause", group_is_divided_by_cause },
};

SUITE_MAIN("core-shared_cause", tests)
