/*
 * Test that a rollout is judged by what its clients get, with the real rules.
 * Every step succeeds.  Time is virtual.
 */
#include <math.h>
#include <string.h>

#include <drover/rows.h>

#include "core/heal/decisions.h"
#include "core/heal/regression.h"
#include "core/notify/notice.h"
#include "core/state/isolation.h"
#include "lib/str.h"
#include "lib/util.h"
#include "rules/plan_work.h"
#include "shm/finding_table.h"
#include "tests/unit/core/door.h"
#include "tests/unit/core/plan_fixture.h"
#include "tests/unit/core/rows.h"
#include "tests/unit/rules/generate.h"
#include "tests/unit/suite.h"

/* Long enough for three backends. */
#define ROLLOUT_MS	300000
#define REQUESTS_KEPT	16

enum path { ROUTED, DIRECT, PATHS };

/* The server of a node, and its clients. */
static struct server {
	struct drover_route_row	route;
	bool			upgraded;
	/* Every nth request fails with the old or the new version; 0: none. */
	int			old_fails, new_fails;
	int			sent;
} servers[NODES];

static struct table_image routes, requests;
static struct effector_message replies[8];
static size_t reply_count;
static char changes[256];	/* such as "+n1 +n2 -n2" */
static enum path path;
static int64_t request_gap_ms;	/* 0: there are no clients */
static bool loads_work;
static bool holds_restart;	/* the result of a restart is delayed */

static void
set_replica(const char *node, enum drover_model_state state)
{
	struct drover_model_row *row;

	healer_forget_rows(&healer);
	TABLE_IMAGE_EACH(row, &models)
		if (strcmp(row->node, node) == 0)
			row->state = (uint8_t)state;
}

static void
set_backend(const char *node, enum drover_backend_state state)
{
	struct drover_backend_row *row;

	healer_forget_rows(&healer);
	TABLE_IMAGE_EACH(row, &backends)
		if (strcmp(row->node, node) == 0) {
			row->state = (uint8_t)state;
			row->repair = DROVER_REPAIR_UNIT;
			row->canary = DROVER_CANARY_OFF;
		}
}

static void
run_effector(void *context, const char *node,
    const struct effector_message *message)
{
	struct effector_message *reply = &replies[reply_count];
	bool upgrades = strcmp(message->op, "backend.upgrade") == 0;

	(void)context;
	if (message->type != EFFECTOR_DISPATCH &&
	    message->type != EFFECTOR_BEGUN)
		return;
	CU_ASSERT_TRUE_FATAL(++reply_count < ARRAY_SIZE(replies));
	*reply = *message;
	reply->type = message->type == EFFECTOR_BEGUN ? EFFECTOR_RESULT :
	    EFFECTOR_BEGIN;
	reply->code = STEP_CODE_DONE;
	if (message->type == EFFECTOR_BEGUN && (upgrades ||
	    strcmp(message->op, "backend.downgrade") == 0)) {
		servers[node[1] - '1'].upgraded = upgrades;
		str_add(changes, sizeof(changes), "%s%c%s",
		    changes[0] != '\0' ? " " : "", upgrades ? '+' : '-', node);
	}
}

static int
pass_core_step(void *context, const struct row_step *step, char text[257])
{
	(void)context;
	(void)step;
	str_clip(text, 257, "passed");
	return STEP_CODE_DONE;
}

/* A retry on another replica hides a routed failure from its client. */
static void
send_request(struct server *server)
{
	int nth = server->upgraded ? server->new_fails : server->old_fails;
	int number = ++server->sent;
	bool fails = nth != 0 && number % nth == 0;
	bool is_listed = fails && path == DIRECT;
	struct drover_request_row row = { .model = "m", .backend = "a",
		.endpoint = "/api/chat", .status = is_listed ? 500 : 200,
		.state = is_listed ? DROVER_REQUEST_STATE_FAILED :
		    DROVER_REQUEST_STATE_DONE,
		.attempts = path == DIRECT ? NAN : 1,
		.started = door.now_ms * NS_PER_MS };

	str_clip(row.backend_node, sizeof(row.backend_node),
	    server->route.node);
	str_fmt(row.id, sizeof(row.id), "%s-%d", server->route.node,
	    number % REQUESTS_KEPT);
	CU_ASSERT_EQUAL(table_image_name(&requests, row.id, &row), 0);
	if (path == DIRECT)
		return;
	server->route.requests++;
	server->route.failures += fails;
	CU_ASSERT_EQUAL(table_image_name(&routes, server->route.node,
	    &server->route), 0);
}

static void
send_requests(void)
{
	const struct row_curb *curb;
	char target[TARGET_BYTES];

	for (size_t i = 0; i < NODES; i++) {
		target_of_backend(target, servers[i].route.node, "a");
		curb = state_curb(door.state, target);
		if (curb == NULL || curb->quarantined == 0)
			send_request(&servers[i]);
	}
}

static bool
is_held(const struct effector_message *reply)
{
	return holds_restart && reply->type == EFFECTOR_RESULT &&
	    strcmp(reply->op, "backend.restart") == 0;
}

static void
advance(int64_t span_ms)
{
	struct effector_message reply;
	struct drover_node_row *node;

	for (; span_ms > 0; span_ms -= STEP_MS) {
		TABLE_IMAGE_EACH(node, &nodes)
			node->sampled = (door.now_ms + STEP_MS) * NS_PER_MS;
		if (request_gap_ms != 0 && door.now_ms % request_gap_ms == 0)
			send_requests();
		run(STEP_MS);
		while (reply_count > 0 && !is_held(&replies[reply_count - 1])) {
			reply = replies[--reply_count];
			if (reply.type == EFFECTOR_RESULT && loads_work &&
			    strcmp(reply.op, "model.load") == 0)
				set_replica(reply.node,
				    DROVER_MODEL_STATE_LOADED);
			healer_receive(&healer, reply.node, &reply);
			door_commit();
		}
	}
}

static void
set_up(enum path how, int64_t gap_ms)
{
	struct drover_route_row *route;

	begin(FEATURE_NEWEST);
	door.now_ms += 1000000 - door.now_ms % 1000000;
	begin_image(&routes, DROVER_TABLE_ROUTE);
	begin_image(&requests, DROVER_TABLE_REQUEST);
	healer.rows.routes = &routes;
	healer.requests = &requests;
	healer.calls.send = run_effector;
	healer.calls.carry_out = pass_core_step;
	for (size_t i = 0; i < NODES; i++) {
		servers[i] = (struct server){
		    .route = { .model = "m", .backend = "a" } };
		route = &servers[i].route;
		str_fmt(route->node, sizeof(route->node), "n%zu", i + 1);
		CU_ASSERT_EQUAL(table_image_name(&routes, route->node, route),
		    0);
		set_backend(route->node, DROVER_BACKEND_STATE_UP);
		add_replica(route->node, "m", DROVER_MODEL_STATE_LOADED);
	}
	path = how;
	request_gap_ms = gap_ms;
	reply_count = 0;
	changes[0] = '\0';
	loads_work = true;
}

static void
tear_down(void)
{
	end();
	table_image_free(&routes);
	table_image_free(&requests);
}

static void
keep_reply(void *context, const struct rules_result *result)
{
	*(int *)context = result->reply == REPLY_ACCEPTED ? REPLY_OK :
	    result->reply;
}

/* Complete and propose an operator's entry, as the core does. */
static int
submit(struct entry *entry)
{
	struct healer_request asked = { .subject = "" };
	char request[32];
	int reply;

	str_fmt(request, sizeof(request), "test.%u", door.applied);
	entry->request = request;
	entry->caller = (struct entry_caller){ .name = "alice", .origin = "",
		.role = ROLE_OPERATOR, .via = VIA_LOCAL };
	entry->measured_index = shared_applied(&door.members[0]);
	(void)entry_add_text(entry, ARGUMENT_REASON, "a test");
	reply = healer_is_request(entry) ?
	    healer_plan_request(&healer, entry, &asked) :
	    series_redirect(&healer, entry, &asked);
	if (reply == REPLY_OK)
		reply = decisions_add_facts(&healer, entry, &asked);
	if (reply == REPLY_OK) {
		shared_propose(&door.members[0], entry, keep_reply, &reply);
		door_commit();
	}
	return reply;
}

static int
roll_out(const char *targets)
{
	struct entry entry;

	begin_entry(&entry, ENTRY_ROLLOUT, "");
	(void)entry_add_text(&entry, ARGUMENT_TEXT, targets);
	(void)entry_add_text(&entry, ARGUMENT_VALUE, "2.0");
	return submit(&entry);
}

/* Return the rollout's plan for a node, counted from 0, or NULL. */
static const struct row_plan *
find_plan(int node)
{
	const struct row_plan *plan;

	STATE_EACH(plan, door.state, PLAN)
		if (plan->strategy == STRATEGY_ROLLOUT &&
		    plan->node[1] == '1' + node)
			return plan;
	return NULL;
}

static void
await_state(int node, enum plan_state state)
{
	for (int64_t waited_ms = 0; find_plan(node) == NULL ||
	    find_plan(node)->state != state; waited_ms += STEP_MS) {
		CU_ASSERT_FATAL(waited_ms < ROLLOUT_MS);
		advance(STEP_MS);
	}
}

/* Roll back a plan as part of a decision on its whole rollout. */
static int
undo(int node)
{
	struct entry entry;

	begin_entry(&entry, ENTRY_PLAN_ROLLBACK, "");
	(void)entry_add_number(&entry, ARGUMENT_ID, find_plan(node)->id);
	(void)entry_add_number(&entry, ARGUMENT_SERIES_ID, find_plan(0)->id);
	return submit(&entry);
}

/* Return the text of the only notification of a stop, or "". */
static const char *
get_alert(void)
{
	static char all[] = "*", class[] = "rollout.*", none[] = "";
	static char text[FAULT_TEXT_BYTES];
	const struct config_notify_entry entry = { .class = class, .node = all,
		.mail = none, .webhook = none, .ca = none, .quiet = none,
		.severity = CONFIG_NOTIFY_MAJOR };
	const struct notices_now now = { .entry = &entry, .state = door.state,
		.now_ms = door.now_ms };
	struct notices notices = { .reported = NULL };
	struct fault_notice notice;

	text[0] = '\0';
	if (notices_next(&notices, &now, &notice)) {
		str_clip(text, sizeof(text), notice.text);
		notices_went(&notices, &notice, false, door.now_ms);
		CU_ASSERT_TRUE(notices_next(&notices, &now, &notice));
		notices_went(&notices, &notice, true, door.now_ms);
		CU_ASSERT_FALSE(notices_next(&notices, &now, &notice));
	}
	notices_free(&notices);
	return text;
}

static void
check_finished(void)
{
	advance(ROLLOUT_MS);
	CU_ASSERT_STRING_EQUAL(changes, "+n1 +n2 +n3");
	CU_ASSERT(find_plan(2) != NULL &&
	    find_plan(2)->state == PLAN_STATE_SUCCEEDED);
	CU_ASSERT_STRING_EQUAL(get_alert(), "");
}

static void
check_stopped(const char *expected, const char *reason)
{
	advance(ROLLOUT_MS);
	CU_ASSERT_STRING_EQUAL(changes, expected);
	CU_ASSERT_PTR_NOT_NULL(strstr(get_alert(), "to version 2.0"));
	CU_ASSERT_PTR_NOT_NULL(strstr(get_alert(), reason));
}

static void
begin_rollout(void)
{
	advance(60000);
	CU_ASSERT_EQUAL_FATAL(roll_out("all"), REPLY_OK);
}

static void
a_good_version_is_watched_for_a_bounded_time(void)
{
	const struct row_plan *first, *second;

	for (enum path how = 0; how < PATHS; how++) {
		set_up(how, 1000);
		begin_rollout();
		check_finished();
		first = find_plan(0);
		second = find_plan(1);
		CU_ASSERT_FATAL(second != NULL);
		CU_ASSERT(first->end_ms - first->acted_ms >=
		    REGRESSION_WATCH_MS);
		CU_ASSERT(second->end_ms - second->acted_ms <
		    REGRESSION_WATCH_MS);
		tear_down();
	}
}

static void
without_clients_nothing_is_awaited(void)
{
	set_up(ROUTED, 0);
	begin_rollout();
	check_finished();
	CU_ASSERT(find_plan(0)->end_ms - find_plan(0)->acted_ms <
	    REGRESSION_WATCH_MS);
	CU_ASSERT_PTR_NOT_NULL(strstr(find_plan(0)->end_reason,
	    "no client request"));
	tear_down();
}

static void
failing_requests_stop_a_rollout(void)
{
	static const struct {
		int64_t	gap_ms;
		int	nth;
	} cases[] = { { 1000, 1 }, { 1000, 4 }, { 50000, 1 } };

	for (enum path how = 0; how < PATHS; how++)
		for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
			set_up(how, cases[i].gap_ms);
			servers[0].new_fails = cases[i].nth;
			begin_rollout();
			/* A log alone must not take a backend away. */
			check_stopped(how == DIRECT ? "+n1" : "+n1 -n1",
			    "requests to n1/a failed");
			tear_down();
		}
}

static void
earlier_failures_do_not_stop_a_rollout(void)
{
	for (enum path how = 0; how < PATHS; how++) {
		set_up(how, 1000);
		servers[0].old_fails = servers[0].new_fails = 4;
		begin_rollout();
		check_finished();
		tear_down();
	}
}

static void
report_now(enum fault_class class, const char *target, const char *device)
{
	struct findings *node = &findings[target[1] - '1'];

	find(class, target, device);
	node->standing[node->standing_count - 1].since_ms = door.now_ms;
}

static void
an_earlier_backend_stays_under_watch(void)
{
	for (int has_fault = 0; has_fault <= 1; has_fault++) {
		set_up(ROUTED, 1000);
		begin_rollout();
		await_state(1, PLAN_STATE_VERIFYING);
		if (has_fault)
			report_now(FAULT_BACKEND_BADOUTPUT, "n1/a", "");
		else
			servers[0].new_fails = 1;
		check_stopped("+n1 +n2", has_fault ?
		    "n1/a developed backend.badoutput" : "to n1/a failed");
		CU_ASSERT_PTR_NOT_NULL(strstr(get_alert(),
		    "2 backends keep that version"));
		tear_down();
	}
}

static void
a_last_plan_reports_its_halt(void)
{
	set_up(ROUTED, 1000);
	begin_rollout();
	await_state(2, PLAN_STATE_VERIFYING);
	servers[0].new_fails = 1;
	check_stopped("+n1 +n2 +n3", "to n1/a failed");
	CU_ASSERT_EQUAL(find_plan(2)->end_code, PLAN_END_HALTED);
	CU_ASSERT(str_has_prefix(find_plan(2)->end_reason, "halted: "));
	CU_ASSERT_PTR_NULL(strstr(get_alert(), "halted"));
	for (int node = 0; node < NODES; node++)
		CU_ASSERT_EQUAL(undo(node), REPLY_OK);
	advance(ROLLOUT_MS);
	for (int node = 0; node < NODES; node++)
		CU_ASSERT_FALSE(servers[node].upgraded);
	tear_down();
}

static void
a_canary_confirms_a_log(void)
{
	struct drover_backend_row *row;

	set_up(DIRECT, 1000);
	servers[0].new_fails = 1;
	begin_rollout();
	await_state(0, PLAN_STATE_VERIFYING);
	advance(5000);
	TABLE_IMAGE_EACH(row, &backends)
		if (strcmp(row->node, "n1") == 0) {
			row->canary = DROVER_CANARY_FAILED;
			row->canary_ended = door.now_ms * NS_PER_MS;
		}
	check_stopped("+n1 -n1", "requests to n1/a failed");
	tear_down();
}

static void
a_fault_during_the_restart_counts(void)
{
	const struct row_step *step;
	int64_t n = 0;

	set_up(ROUTED, 1000);
	begin_rollout();
	while ((step = state_step(door.state, find_plan(0)->id,
	    n))->operation != OPERATION_BACKEND_RESTART)
		n++;
	holds_restart = true;
	for (int i = 0; i < 1000 && step->begin_ms == 0; i++) {
		advance(STEP_MS);
		step = state_step(door.state, find_plan(0)->id, n);
	}
	advance(2000);
	report_now(FAULT_BACKEND_OOM, "n1/a", "");
	advance(2000);
	CU_ASSERT_EQUAL(state_step(door.state, find_plan(0)->id, n)->end_ms, 0);
	holds_restart = false;
	check_stopped("+n1", "n1/a developed backend.oom");
	tear_down();
}

static void
an_open_breaker_is_no_baseline(void)
{
	struct drover_backend_row *row;

	set_up(ROUTED, 1000);
	servers[0].new_fails = 1;
	TABLE_IMAGE_EACH(row, &backends)
		row->failing = 100;
	begin_rollout();
	TABLE_IMAGE_EACH(row, &backends)
		row->failing = 0;
	check_stopped("+n1 -n1", "requests to n1/a failed");
	tear_down();
}

static void
the_failures_of_another_backend_do_not_count(void)
{
	set_up(ROUTED, 1000);
	advance(60000);
	CU_ASSERT_EQUAL_FATAL(roll_out("n1"), REPLY_OK);
	await_state(0, PLAN_STATE_VERIFYING);
	set_backend("n2", DROVER_BACKEND_STATE_DOWN);
	set_backend("n3", DROVER_BACKEND_STATE_DOWN);
	report_now(FAULT_REQUESTS_FAILING, "n2", "m");
	advance(ROLLOUT_MS);
	CU_ASSERT_STRING_EQUAL(changes, "+n1");
	CU_ASSERT_STRING_EQUAL(get_alert(), "");
	tear_down();
}

static void
a_lost_route_does_not_revive_old_failures(void)
{
	struct drover_route_row other = { .model = "other", .backend = "a",
		.node = "n1", .requests = 100000 };

	set_up(ROUTED, 1000);
	servers[0].route.requests = servers[0].route.failures = 100;
	CU_ASSERT_EQUAL(table_image_name(&routes, "other", &other), 0);
	begin_rollout();
	await_state(0, PLAN_STATE_VERIFYING);
	str_clip(other.node, sizeof(other.node), "n9");
	CU_ASSERT_EQUAL(table_image_name(&routes, "other", &other), 0);
	check_finished();
	tear_down();
}

static void
a_stop_of_the_last_plan_is_reported(void)
{
	set_up(ROUTED, 1000);
	begin_rollout();
	await_state(2, PLAN_STATE_VERIFYING);
	CU_ASSERT_EQUAL(undo(2), REPLY_OK);
	check_stopped("+n1 +n2 +n3 -n3", "a test");
	tear_down();
}

static void
an_undo_spares_a_watched_last_replica(void)
{
	set_up(ROUTED, 1000);
	begin_rollout();
	await_state(1, PLAN_STATE_VERIFYING);
	set_backend("n1", DROVER_BACKEND_STATE_DOWN);
	set_backend("n3", DROVER_BACKEND_STATE_DOWN);
	CU_ASSERT_EQUAL(undo(0), REPLY_OK);
	CU_ASSERT_EQUAL(undo(1), REPLY_NOT_ABLE);
	set_backend("n3", DROVER_BACKEND_STATE_UP);
	check_stopped("+n1 +n2 -n1", "an operator has rolled back");
	tear_down();
}

static void
a_failed_plans_quarantine_names_its_end(void)
{
	const struct row_fault fault = { .id = 7 };
	struct row_plan plan = { .id = 5, .fault = 7, .target = "n2/a",
		.node = "n2", .strategy = STRATEGY_BACKEND_RESTART,
		.state = PLAN_STATE_FAILED, .end_ms = 1, .kept = 1 };
	char note[ISOLATION_NOTE_BYTES];
	const struct row_curb *curb;
	struct entry entry;

	set_up(ROUTED, 0);
	put(ROW_TABLE_PLAN, &plan);
	put(ROW_TABLE_CURB, &(struct row_curb){ .target = "n2/a",
	    .quarantined = plan.id });
	CU_ASSERT_PTR_NOT_NULL(strstr(isolation_get_note(note, door.state,
	    &fault, true), "\"droverctl plan release 5\" and "
	    "\"droverctl restart n2/a\""));
	begin_entry(&entry, ENTRY_PLAN_RELEASE, "");
	(void)entry_add_number(&entry, ARGUMENT_ID, plan.id);
	CU_ASSERT_EQUAL(submit(&entry), REPLY_OK);
	CU_ASSERT_PTR_NOT_NULL(strstr(isolation_get_note(note, door.state,
	    &fault, true), "run \"droverctl restart n2/a\""));
	begin_entry(&entry, ENTRY_BACKEND_RESTART, "");
	(void)entry_add_target(&entry, "n2/a");
	CU_ASSERT_EQUAL(submit(&entry), REPLY_OK);
	advance(ROLLOUT_MS);
	curb = state_curb(door.state, "n2/a");
	CU_ASSERT(curb == NULL || curb->quarantined == 0);
	tear_down();
}

static void
the_next_backend_is_not_touched(void)
{
	set_up(ROUTED, 1000);
	begin_rollout();
	await_state(1, PLAN_STATE_APPROVED);
	servers[0].route.failures += 30;
	servers[0].route.requests += 30;
	check_stopped("+n1", "to n1/a failed");
	tear_down();
}

static void
other_faults_do_not_stop_a_rollout(void)
{
	set_up(ROUTED, 1000);
	add_replica("n1", "other", DROVER_MODEL_STATE_STORED);
	add_replica("n2", "other", DROVER_MODEL_STATE_STORED);
	find(FAULT_MODEL_DAMAGED, "n1/a", "other");
	begin_rollout();
	await_state(1, PLAN_STATE_VERIFYING);
	report_now(FAULT_DISK_FULL, "n1", "filesystem/models");
	check_finished();
	tear_down();
}

static void
an_operators_stop_is_reported(void)
{
	set_up(ROUTED, 1000);
	begin_rollout();
	await_state(1, PLAN_STATE_VERIFYING);
	CU_ASSERT_EQUAL(undo(0), REPLY_OK);
	CU_ASSERT_EQUAL(undo(1), REPLY_OK);
	check_stopped("+n1 +n2 -n2 -n1", "a test");
	tear_down();
}

static void
a_stored_replica_is_loaded_first(void)
{
	for (int works = 0; works <= 1; works++) {
		set_up(ROUTED, 0);
		set_replica("n2", DROVER_MODEL_STATE_STORED);
		set_backend("n3", DROVER_BACKEND_STATE_DOWN);
		loads_work = works;
		CU_ASSERT_EQUAL(roll_out("n1 n2"), REPLY_OK);
		advance(ROLLOUT_MS);
		CU_ASSERT_STRING_EQUAL(changes, works ? "+n1 +n2" : "");
		CU_ASSERT_EQUAL(get_alert()[0] == '\0', works);
		tear_down();
	}
	set_up(ROUTED, 0);
	set_backend("n2", DROVER_BACKEND_STATE_DOWN);
	set_backend("n3", DROVER_BACKEND_STATE_DOWN);
	CU_ASSERT_EQUAL(roll_out("n1"), REPLY_LAST_COPY);
	tear_down();
}

static void
finish_rollout(void)
{
	set_up(ROUTED, 0);
	begin_rollout();
	check_finished();
	changes[0] = '\0';
}

static void
the_undo_of_a_last_replica_waits_for_the_others(void)
{
	finish_rollout();
	set_backend("n2", DROVER_BACKEND_STATE_DOWN);
	set_backend("n3", DROVER_BACKEND_STATE_DOWN);
	for (int node = 0; node < NODES; node++)
		CU_ASSERT_EQUAL(undo(node), REPLY_OK);
	advance(ROLLOUT_MS);
	CU_ASSERT_STRING_EQUAL(changes, "-n2 -n3");
	set_backend("n2", DROVER_BACKEND_STATE_UP);
	advance(ROLLOUT_MS);
	CU_ASSERT_STRING_EQUAL(changes, "-n2 -n3 -n1");
	CU_ASSERT_STRING_EQUAL(get_alert(), "");
	tear_down();
}

/* Leave n1 with the last replica, and as the only backend to be undone. */
static void
leave_last_replica(enum path how)
{
	set_up(how, 1000);
	CU_ASSERT_EQUAL_FATAL(roll_out("n1"), REPLY_OK);
	await_state(0, PLAN_STATE_SUCCEEDED);
	set_backend("n2", DROVER_BACKEND_STATE_DOWN);
	set_backend("n3", DROVER_BACKEND_STATE_DOWN);
	CU_ASSERT_EQUAL(undo(0), REPLY_LAST_COPY);
	servers[0].new_fails = 1;
}

static void
only_trusted_evidence_waives_the_last_replica(void)
{
	leave_last_replica(DIRECT);
	report_now(FAULT_REQUESTS_FAILING, "n1", FINDING_BACKEND "n1/a");
	advance(60000);
	CU_ASSERT_EQUAL(undo(0), REPLY_LAST_COPY);
	tear_down();

	leave_last_replica(ROUTED);
	report_now(FAULT_MODEL_FAILING, "n1/a", "m");
	advance(60000);
	CU_ASSERT_EQUAL(undo(0), REPLY_OK);
	advance(60000);
	CU_ASSERT_STRING_EQUAL(changes, "+n1 -n1");
	tear_down();
}

static void
a_broken_model_waives_nothing_for_another(void)
{
	leave_last_replica(ROUTED);
	add_replica("n1", "other", DROVER_MODEL_STATE_LOADED);
	report_now(FAULT_MODEL_FAILING, "n1/a", "m");
	advance(60000);
	CU_ASSERT_EQUAL(undo(0), REPLY_LAST_COPY);
	tear_down();
}

static void
a_hung_model_waives_nothing_for_another(void)
{
	struct drover_route_row route = { .node = "n1", .backend = "a",
		.model = "other", .health = DROVER_HEALTH_HUNG };
	const struct table_image *saved;
	struct table_image hung;

	leave_last_replica(ROUTED);
	add_replica("n1", "other", DROVER_MODEL_STATE_LOADED);
	begin_image(&hung, DROVER_TABLE_ROUTE);
	CU_ASSERT_EQUAL(table_image_name(&hung, "other", &route), 0);
	saved = healer.rows.routes;
	healer.rows.routes = &hung;
	healer_forget_rows(&healer);
	CU_ASSERT_EQUAL(undo(0), REPLY_LAST_COPY);
	healer.rows.routes = saved;
	tear_down();
	table_image_free(&hung);
}

static const struct suite_test tests[] = {
	{ "a hung model waives nothing for another",
	    a_hung_model_waives_nothing_for_another },
	{ "a good version is watched for a bounded time",
	    a_good_version_is_watched_for_a_bounded_time },
	{ "without clients, nothing is awaited",
	    without_clients_nothing_is_awaited },
	{ "failing requests stop a rollout", failing_requests_stop_a_rollout },
	{ "earlier failures do not stop a rollout",
	    earlier_failures_do_not_stop_a_rollout },
	{ "an earlier backend stays under watch",
	    an_earlier_backend_stays_under_watch },
	{ "a last plan reports its halt", a_last_plan_reports_its_halt },
	{ "a canary confirms a log", a_canary_confirms_a_log },
	{ "a fault during the restart counts",
	    a_fault_during_the_restart_counts },
	{ "an open breaker is no baseline", an_open_breaker_is_no_baseline },
	{ "the failures of another backend do not count",
	    the_failures_of_another_backend_do_not_count },
	{ "a lost route does not revive old failures",
	    a_lost_route_does_not_revive_old_failures },
	{ "a stop of the last plan is reported",
	    a_stop_of_the_last_plan_is_reported },
	{ "an undo spares a watched last replica",
	    an_undo_spares_a_watched_last_replica },
	{ "a failed plan's quarantine names its end",
	    a_failed_plans_quarantine_names_its_end },
	{ "the next backend is not touched", the_next_backend_is_not_touched },
	{ "other faults do not stop a rollout",
	    other_faults_do_not_stop_a_rollout },
	{ "an operator's stop is reported", an_operators_stop_is_reported },
	{ "a stored replica is loaded first",
	    a_stored_replica_is_loaded_first },
	{ "the undo of a last replica waits for the others",
	    the_undo_of_a_last_replica_waits_for_the_others },
	{ "only trusted evidence waives the last replica",
	    only_trusted_evidence_waives_the_last_replica },
	{ "a broken model waives nothing for another",
	    a_broken_model_waives_nothing_for_another },
};

SUITE_MAIN("core-healer_rollout", tests)
