/*
 * Test that only news is notified, from the findings to the receiver: waiting
 * and rejected plans, deliberate stops, and the times of an outage.
 */
#include <stdio.h>
#include <string.h>

#include <drover/rows.h>

#include "core/heal/healer_parts.h"
#include "core/notify/notice.h"
#include "rules/fault.h"
#include "rules/plan.h"
#include "rules/strategy.h"
#include "tests/unit/core/door.h"
#include "tests/unit/core/plan_fixture.h"
#include "tests/unit/core/rows.h"
#include "tests/unit/suite.h"
#include "text/stored/typed_values.h"

#define NIGHT_MS	(8 * 3600000)

static struct config_notify_entry receiver;
static struct notices notices;
static struct fault_notice notice;	/* the last one */
/* Its texts are copied, because they can point into the state. */
static char title[NOTICE_TITLE_BYTES], body[FAULT_TEXT_BYTES];
static struct table_image queues;

static void
configure(const char *text)
{
	struct config_errors errors = { 0 };

	config_free(config);
	CU_ASSERT_EQUAL_FATAL(config_load_text(&config, "test", text,
	    strlen(text), &errors), 0);
	healer.config = config;
}

/* n2 has the only replica of a model, and a restart needs approval. */
static void
begin_news(void)
{
	static char all[] = "*", none[] = "";

	begin(FEATURE_NEWEST);
	configure("policies: [{name: p, class: '*', allow: backend.restart}]");
	add_replica("n2", "m", DROVER_MODEL_STATE_LOADED);
	begin_image(&queues, DROVER_TABLE_QUEUE);
	stops.queues = &queues;
	spare_milli = 0;
	receiver = (struct config_notify_entry){ .class = all, .node = all,
		.quiet = none, .delay_ms = 10000,
		.severity = CONFIG_NOTIFY_MAJOR };
}

static void
end_news(void)
{
	notices_free(&notices);
	table_image_free(&queues);
	end();
}

/* Let time pass, and return the number of notifications. */
static int
count_alerts(int seconds)
{
	struct notices_now now = { .entry = &receiver, .stops = &stops };
	struct fault_notice due;
	int count = 0;

	while (seconds-- > 0) {
		run(1000);
		now.state = door.state;
		now.now_ms = shared_time_ms(healer.shared);
		if (!notices_next(&notices, &now, &due))
			continue;
		notice_title(&due, title);
		snprintf(body, sizeof(body), "%s", due.text);
		notices_went(&notices, &due, true, now.now_ms);
		notice = due;
		count++;
	}
	return count;
}

static void
set_server(enum drover_backend_state state, enum drover_owner_state owner)
{
	struct drover_backend_row *row;

	TABLE_IMAGE_EACH(row, &backends)
		if (strcmp(row->node, "n2") == 0) {
			row->state = (uint8_t)state;
			row->owner_state = (uint8_t)owner;
			row->repair = DROVER_REPAIR_UNIT;
		}
}

static void
take_down(enum drover_owner_state owner)
{
	set_server(DROVER_BACKEND_STATE_DOWN, owner);
	find(FAULT_BACKEND_CRASH, "n2/a", "");
	standing[1][0].since_ms = door.now_ms;
}

static void
bring_up(void)
{
	set_server(DROVER_BACKEND_STATE_UP, DROVER_OWNER_STATE_RUNNING);
	findings[1].standing_count = 0;
}

static void
set_queue(const char *model, double waiting, double error_rate)
{
	struct drover_queue_row row = { .node = "n1", .waiting = waiting,
		.error_rate = error_rate };

	snprintf(row.model, sizeof(row.model), "%s", model);
	CU_ASSERT_EQUAL(table_image_name(&queues, model, &row), 0);
}

static const struct row_fault *
only_fault(void)
{
	CU_ASSERT_EQUAL_FATAL(state_count(door.state, ROW_TABLE_FAULT), 1);
	return state_at(door.state, ROW_TABLE_FAULT, 0);
}

static void
begin_crash(void)
{
	begin_news();
	take_down(DROVER_OWNER_STATE_FAILED);
	CU_ASSERT_EQUAL(count_alerts(30), 1);
	CU_ASSERT_EQUAL(notice.severity, DROVER_SEVERITY_CRITICAL);
	CU_ASSERT_EQUAL(notice.plan, plan_at(0)->id);
}

static void
the_command_works_the_next_morning(void)
{
	begin_crash();
	CU_ASSERT_EQUAL(count_alerts(1000), 0);
	door.now_ms += NIGHT_MS;
	CU_ASSERT_EQUAL(count_alerts(1000), 0);
	CU_ASSERT_EQUAL(count_plans(), 1);
	/* The guards are checked now: a silent node has no fresh evidence. */
	decide(ENTRY_PLAN_APPROVE, plan_at(0));
	door.now_ms += 60000;
	healer_run(&healer, door.now_ms);
	door_commit();
	CU_ASSERT_EQUAL(plan_at(0)->blocked_by, GUARD_FRESH);
	run(5000);
	CU_ASSERT_EQUAL(plan_at(0)->state, PLAN_STATE_RUNNING);
	end_news();
}

static void
repeat_still_reminds(void)
{
	begin_crash();
	receiver.repeat_ms = 1000000;
	CU_ASSERT_EQUAL(count_alerts(2000), 2);
	CU_ASSERT_EQUAL(notice.kind, NOTICE_AGAIN);
	CU_ASSERT_EQUAL(notice.plan, plan_at(0)->id);
	end_news();
}

static void
only_a_higher_severity_replaces_the_plan(void)
{
	begin_news();
	spare_milli = 1000;
	take_down(DROVER_OWNER_STATE_FAILED);
	CU_ASSERT_EQUAL(count_alerts(30), 1);
	/* Another node unloads and loads the model again and again. */
	for (int i = 0; i < 6; i++) {
		spare_milli = i % 2 == 0 ? 0 : 1000;
		CU_ASSERT_EQUAL(count_alerts(300), i == 0);
	}
	CU_ASSERT_EQUAL(count_plans(), 2);
	end_news();
}

static void
a_waiting_plan_follows_the_policy(void)
{
	static const struct {
		const char	*policy;
		size_t		 plans;
	} cases[] = {
		{ "allow: backend.restart, stage: auto, auto_below: 98, "
		    "veto_below: 99, two_from: 100", 2 },
		{ "allow: backend.restart, auto_below: 1, veto_below: 2, "
		    "two_from: 3", 2 },
		{ "allow: failover", 1 },
		{ "stage: observe", 1 },
	};
	char text[256];

	for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
		begin_crash();
		run(PLAN_DECIDE_MS);
		snprintf(text, sizeof(text),
		    "policies: [{name: p, class: '*', %s}]", cases[i].policy);
		configure(text);
		run(65000);
		CU_ASSERT_EQUAL(plan_at(0)->state, PLAN_STATE_SUPERSEDED);
		CU_ASSERT_EQUAL(count_plans(), cases[i].plans);
		end_news();
	}
}

static void
a_waiting_plan_has_no_deadline(void)
{
	struct state_meta meta;

	begin_crash();
	CU_ASSERT_EQUAL(plan_queue_get_deadline_ms(door.state, plan_at(0)), 0);
	meta = *state_meta(door.state);
	meta.feature_level = FEATURE_PREVIOUS;
	state_set_meta(door.state, &meta);
	CU_ASSERT_EQUAL(plan_queue_get_deadline_ms(door.state, plan_at(0)),
	    plan_at(0)->proposed_ms + INT64_C(365) * 86400000);
	end_news();
}

static void
a_passing_obstacle_leaves_the_plan_alone(void)
{
	begin_crash();
	run(2 * PLAN_DECIDE_MS);
	for (int i = 0; i < 3; i++) {
		set_server(DROVER_BACKEND_STATE_DOWN,
		    DROVER_OWNER_STATE_STARTING);
		run(30000);
		set_server(DROVER_BACKEND_STATE_DOWN,
		    DROVER_OWNER_STATE_FAILED);
		run(30000);
	}
	CU_ASSERT_EQUAL(plan_at(0)->state, PLAN_STATE_PROPOSED);
	set_server(DROVER_BACKEND_STATE_DOWN, DROVER_OWNER_STATE_LOOPING);
	run(65000);
	CU_ASSERT_EQUAL(plan_at(0)->state, PLAN_STATE_SUPERSEDED);
	end_news();
}

/* G1 protects the only replica from the drain for as long as the GPU is hot. */
static void
only_an_operators_approval_expires(void)
{
	for (int automatic = 0; automatic <= 1; automatic++) {
		begin_news();
		configure(automatic ? "policies: [{name: p, class: '*', "
		    "allow: drain, stage: auto, auto_below: 98, "
		    "veto_below: 99, two_from: 100}]" :
		    "policies: [{name: p, class: '*', allow: drain, "
		    "two_from: 100}]");
		find(FAULT_GPU_THERMAL, "n2", "gpu/0");
		run(5000);
		if (!automatic)
			decide(ENTRY_PLAN_APPROVE, plan_at(0));
		run(5000);
		CU_ASSERT_EQUAL(plan_at(0)->blocked_by, GUARD_MIN_READY);
		run(2 * PLAN_DECIDE_MS);
		CU_ASSERT_EQUAL(plan_at(0)->state, automatic ?
		    PLAN_STATE_APPROVED : PLAN_STATE_EXPIRED);
		CU_ASSERT_EQUAL(count_plans(), automatic ? 1 : 2);
		end_news();
	}
}

static void
a_rejection_lasts_until_the_fault_recurs(void)
{
	begin_news();
	configure("policies: [{name: p, class: '*', "
	    "allow: 'backend.restart quarantine'}]");
	add_replica("n1", "m", DROVER_MODEL_STATE_LOADED);
	find(FAULT_BACKEND_STUCK, "n2/a", "");
	run(5000);
	/* The fault is not escalated, because another plan is waiting. */
	decide(ENTRY_PLAN_REJECT, plan_at(0));
	CU_ASSERT_EQUAL(count_alerts(1000), 1);
	decide(ENTRY_PLAN_REJECT, plan_at(1));
	CU_ASSERT_EQUAL(count_alerts(1000), 0);
	CU_ASSERT_EQUAL(count_plans(), 2);
	findings[1].standing_count = 0;
	run(60000);
	find(FAULT_BACKEND_STUCK, "n2/a", "");
	standing[1][0].since_ms = door.now_ms;
	run(5000);
	CU_ASSERT_EQUAL(count_plans(), 3);
	end_news();
}

static void
a_quarantine_is_announced_and_keeps_its_fault(void)
{
	/* With spare capacity, the quarantine causes the first notification. */
	for (int has_spare = 0; has_spare <= 1; has_spare++) {
		begin_news();
		spare_milli = has_spare ? 5000 : 0;
		configure("policies: [{name: p, class: '*', stage: auto, "
		    "allow: quarantine}]");
		receiver.delay_ms = 0;
		add_replica("n1", "m", DROVER_MODEL_STATE_LOADED);
		find(FAULT_BACKEND_BADOUTPUT, "n2/a", "");
		strcpy(standing[1][0].text, "garbage");
		CU_ASSERT(count_alerts(200) > 0);
		CU_ASSERT_PTR_NOT_NULL_FATAL(state_curb(door.state, "n2/a"));
		CU_ASSERT_PTR_NOT_NULL(strstr(title, "quarantined: "));
		CU_ASSERT_PTR_NOT_NULL(strstr(body, "droverctl rollback"));

		bring_up();
		CU_ASSERT_EQUAL(count_alerts(1800), 0);
		CU_ASSERT_EQUAL(only_fault()->state, FAULT_STATE_ESCALATED);

		decide(ENTRY_PLAN_ROLLBACK, plan_at(count_plans() - 1));
		CU_ASSERT_EQUAL(count_alerts(60), 1);
		CU_ASSERT_EQUAL(notice.kind, NOTICE_OVER);
		CU_ASSERT_PTR_NULL(state_curb(door.state, "n2/a"));
		end_news();
	}
}

static void
an_alert_about_a_drain_names_its_end(void)
{
	struct row_node *node = malloc(sizeof(*node));
	struct row_fault *fault = malloc(sizeof(*fault));
	struct row_hold *hold = malloc(sizeof(*hold));

	CU_ASSERT_FATAL(node != NULL && fault != NULL && hold != NULL);
	*node = (struct row_node){ .name = "n1", .state = NODE_UP,
		.drain = DRAIN_DONE };
	*fault = (struct row_fault){ .id = 7, .node = "n1", .target = "n1",
		.class = FAULT_MODEL_UNAVAILABLE, .since_ms = 1, .open_ms = 1,
		.severity = DROVER_SEVERITY_MAJOR,
		.state = FAULT_STATE_ESCALATED };
	begin_news();
	CU_ASSERT_EQUAL(state_put(door.state, ROW_TABLE_NODE, node), 0);
	CU_ASSERT_EQUAL(state_put(door.state, ROW_TABLE_FAULT, fault), 0);
	CU_ASSERT_FATAL(notices_next(&notices, &(struct notices_now){
	    .entry = &receiver, .state = door.state, .now_ms = 600000 },
	    &notice));
	CU_ASSERT_PTR_NOT_NULL(strstr(notice.text, "droverctl undrain n1"));
	*hold = (struct row_hold){ .id = 8, .kind = HOLD_MAINTENANCE,
		.scope = "n1", .until_ms = INT64_MAX };
	CU_ASSERT_EQUAL(state_put(door.state, ROW_TABLE_HOLD, hold), 0);
	CU_ASSERT_FATAL(notices_next(&notices, &(struct notices_now){
	    .entry = &receiver, .state = door.state, .now_ms = 600000 },
	    &notice));
	CU_ASSERT_PTR_NOT_NULL(strstr(notice.text,
	    "droverctl maintenance end n1"));
	end_news();
}

static void
a_withdrawal_is_stated_once(void)
{
	struct row_fault *fault = malloc(sizeof(*fault));
	struct row_plan *plan = malloc(sizeof(*plan));

	CU_ASSERT_FATAL(fault != NULL && plan != NULL);
	*fault = (struct row_fault){ .id = 7, .node = "n1", .target = "n1/a",
		.class = FAULT_BACKEND_CRASH, .since_ms = 1, .open_ms = 1,
		.severity = DROVER_SEVERITY_MAJOR,
		.state = FAULT_STATE_ESCALATED };
	*plan = (struct row_plan){ .id = 9, .fault = 7, .proposed_ms = 2,
		.state = PLAN_STATE_ROLLED_BACK, .mode = PLAN_MODE_MANUAL,
		.strategy = STRATEGY_BACKEND_RESTART, .end_ms = 3,
		.end_code = PLAN_END_WITHDRAWN,
		.end_reason = "withdrawn: a works" };
	begin_news();
	CU_ASSERT_EQUAL(state_put(door.state, ROW_TABLE_FAULT, fault), 0);
	CU_ASSERT_EQUAL(state_put(door.state, ROW_TABLE_PLAN, plan), 0);
	CU_ASSERT_FATAL(notices_next(&notices, &(struct notices_now){
	    .entry = &receiver, .state = door.state, .now_ms = 600000 },
	    &notice));
	CU_ASSERT_PTR_NOT_NULL(strstr(notice.text, ") was withdrawn: a works"));
	end_news();
}

static void
brief_maintenance_is_not_notified(void)
{
	begin_news();
	take_down(DROVER_OWNER_STATE_STOPPING);
	CU_ASSERT_EQUAL(count_alerts(20), 0);
	set_server(DROVER_BACKEND_STATE_DOWN, DROVER_OWNER_STATE_STOPPED);
	/* These clients want a model that the server does not have. */
	set_queue("other", 1, 1);
	CU_ASSERT_EQUAL(count_alerts(40), 0);
	set_server(DROVER_BACKEND_STATE_DOWN, DROVER_OWNER_STATE_STARTING);
	CU_ASSERT_EQUAL(count_alerts(20), 0);
	/* The finding lasts until the server has given a valid response. */
	set_server(DROVER_BACKEND_STATE_UP, DROVER_OWNER_STATE_RUNNING);
	CU_ASSERT_EQUAL(count_alerts(30), 0);
	CU_ASSERT_EQUAL(only_fault()->severity, DROVER_SEVERITY_MAJOR);
	bring_up();
	CU_ASSERT_EQUAL(count_alerts(5), 0);
	/* A crash so soon afterwards is no part of the maintenance. */
	take_down(DROVER_OWNER_STATE_STARTING);
	CU_ASSERT_EQUAL(count_alerts(30), 1);
	CU_ASSERT_EQUAL(notice.severity, DROVER_SEVERITY_CRITICAL);
	end_news();
}

/* The command cannot be parsed, so the pager only records its attempt. */
static bool
runs_pager(void)
{
	struct pager pager = { .stops = &stops, .complained = true,
		.now_ms = shared_time_ms(healer.shared) };

	pager_notify(&pager, "'", door.state);
	return pager.at > 0;
}

static void
a_long_stop_is_major_after_two_minutes(void)
{
	begin_news();
	/* Its owner is known too late to prevent the higher severity. */
	take_down(DROVER_OWNER_STATE_RUNNING);
	CU_ASSERT_EQUAL(count_alerts(6), 0);
	set_server(DROVER_BACKEND_STATE_DOWN, DROVER_OWNER_STATE_STOPPED);
	CU_ASSERT_EQUAL(count_alerts(113), 0);
	CU_ASSERT_FALSE(runs_pager());
	CU_ASSERT_EQUAL(count_alerts(2), 1);
	CU_ASSERT_TRUE(runs_pager());
	CU_ASSERT_EQUAL(notice.severity, DROVER_SEVERITY_MAJOR);
	CU_ASSERT_EQUAL(count_alerts(1000), 0);
	end_news();
}

static void
removing_a_container_is_a_stop(void)
{
	begin_news();
	take_down(DROVER_OWNER_STATE_REMOVED);
	CU_ASSERT_EQUAL(count_alerts(100), 0);
	CU_ASSERT_EQUAL(count_alerts(100), 1);
	CU_ASSERT_EQUAL(notice.severity, DROVER_SEVERITY_MAJOR);
	end_news();
}

static void
a_harmful_stop_is_notified_at_once(void)
{
	for (int harm = 0; harm < 4; harm++) {
		begin_news();
		take_down(DROVER_OWNER_STATE_STOPPED);
		CU_ASSERT_EQUAL(count_alerts(30), 0);
		set_queue("m", harm == 0, harm == 1);
		if (harm >= 2)
			set_server(DROVER_BACKEND_STATE_DOWN, harm == 2 ?
			    DROVER_OWNER_STATE_FAILED :
			    DROVER_OWNER_STATE_RUNNING);
		CU_ASSERT_EQUAL(count_alerts(5), 1);
		CU_ASSERT_EQUAL(notice.severity, DROVER_SEVERITY_CRITICAL);
		set_queue("m", 0, 0);
		CU_ASSERT_EQUAL(count_alerts(600), 0);
		CU_ASSERT_EQUAL(only_fault()->severity,
		    DROVER_SEVERITY_CRITICAL);
		end_news();
	}
}

static void
a_late_stop_keeps_the_plan(void)
{
	begin_crash();
	CU_ASSERT_EQUAL(count_alerts(200), 0);
	set_server(DROVER_BACKEND_STATE_DOWN, DROVER_OWNER_STATE_STOPPED);
	CU_ASSERT_EQUAL(count_alerts(200), 0);
	CU_ASSERT_EQUAL(count_plans(), 1);
	end_news();
}

static void
the_first_of_two_approvals_expires(void)
{
	begin_news();
	configure("policies: [{name: p, class: '*', allow: backend.restart, "
	    "auto_below: 1, veto_below: 2, two_from: 3}]");
	take_down(DROVER_OWNER_STATE_FAILED);
	run(2 * PLAN_DECIDE_MS);
	decide(ENTRY_PLAN_APPROVE, plan_at(0));
	run(PLAN_DECIDE_MS - 5000);
	CU_ASSERT_EQUAL(plan_at(0)->state, PLAN_STATE_PROPOSED);
	run(10000);
	CU_ASSERT_EQUAL(plan_at(0)->state, PLAN_STATE_EXPIRED);
	end_news();
}

static void
a_queue_for_another_replica_is_no_harm(void)
{
	begin_news();
	add_replica("n1", "m", DROVER_MODEL_STATE_STORED);
	set_queue("m", 1, 0);
	take_down(DROVER_OWNER_STATE_STOPPED);
	CU_ASSERT_EQUAL(count_alerts(100), 0);
	end_news();
}

static void
a_planned_shutdown_is_a_deliberate_stop(void)
{
	for (int planned = 0; planned <= 1; planned++) {
		begin_news();
		put(ROW_TABLE_NODE, &(struct row_node){ .name = "n2",
		    .member = MEMBER_VOTER, .state = NODE_DOWN,
		    .state_ms = door.now_ms,
		    .absence = planned ? ABSENCE_STOPPED : ABSENCE_NONE });
		CU_ASSERT_EQUAL(count_alerts(110), !planned);
		CU_ASSERT_EQUAL(count_alerts(20), planned);
		CU_ASSERT_EQUAL(notice.severity, planned ?
		    DROVER_SEVERITY_MAJOR : DROVER_SEVERITY_CRITICAL);
		end_news();
	}
}

static void
interrupt_service(int64_t down_ms)
{
	take_down(DROVER_OWNER_STATE_FAILED);
	run(down_ms);
	bring_up();
	run(60000);
}

static void
a_brief_restart_does_not_lengthen_an_outage(void)
{
	for (int restarts_first = 0; restarts_first <= 1; restarts_first++) {
		begin_news();
		interrupt_service(restarts_first ? 2000 : 20000);
		interrupt_service(restarts_first ? 20000 : 2000);
		CU_ASSERT_EQUAL(only_fault()->flaps, 0);
		CU_ASSERT_DOUBLE_EQUAL(only_fault()->end_wall_ms -
		    fault_start_wall_ms(only_fault()), 20000, 2 * STEP_MS);
		interrupt_service(4000);
		CU_ASSERT_EQUAL(only_fault()->flaps, 1);
		end_news();
	}
}

static const struct suite_test tests[] = {
	{ "a withdrawal is stated once", a_withdrawal_is_stated_once },
	{ "a waiting plan has no deadline", a_waiting_plan_has_no_deadline },
	{ "a late stop keeps the plan", a_late_stop_keeps_the_plan },
	{ "the first of two approvals expires",
	    the_first_of_two_approvals_expires },
	{ "removing a container is a stop", removing_a_container_is_a_stop },
	{ "the command works the next morning",
	    the_command_works_the_next_morning },
	{ "repeat still reminds", repeat_still_reminds },
	{ "only a higher severity replaces the plan",
	    only_a_higher_severity_replaces_the_plan },
	{ "a waiting plan follows the policy",
	    a_waiting_plan_follows_the_policy },
	{ "a passing obstacle leaves the plan alone",
	    a_passing_obstacle_leaves_the_plan_alone },
	{ "only an operator's approval expires",
	    only_an_operators_approval_expires },
	{ "a rejection lasts until the fault recurs",
	    a_rejection_lasts_until_the_fault_recurs },
	{ "a quarantine is announced, and keeps its fault open",
	    a_quarantine_is_announced_and_keeps_its_fault },
	{ "an alert about a drain names its end",
	    an_alert_about_a_drain_names_its_end },
	{ "brief maintenance is not notified",
	    brief_maintenance_is_not_notified },
	{ "a long stop is major after two minutes",
	    a_long_stop_is_major_after_two_minutes },
	{ "a harmful stop is notified at once",
	    a_harmful_stop_is_notified_at_once },
	{ "a queue for another replica is no harm",
	    a_queue_for_another_replica_is_no_harm },
	{ "a planned shutdown is a deliberate stop",
	    a_planned_shutdown_is_a_deliberate_stop },
	{ "a brief restart does not lengthen an outage",
	    a_brief_restart_does_not_lengthen_an_outage },
};

SUITE_MAIN("core-news", tests)
