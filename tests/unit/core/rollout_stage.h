/* The fixture of healer_rollout_test.c: three servers and their clients. */
#ifndef DROVER_TESTS_UNIT_CORE_ROLLOUT_STAGE_H
#define DROVER_TESTS_UNIT_CORE_ROLLOUT_STAGE_H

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
	/* The other direct requests have an unknown result. */
	bool			is_vague;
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
		    server->is_vague ? DROVER_REQUEST_STATE_UNKNOWN :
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

#endif
