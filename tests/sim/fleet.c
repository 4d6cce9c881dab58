#include "tests/sim/fleet.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <drover/rows.h>

#include "core/heal/decisions.h"
#include "core/heal/availability.h"
#include "core/notify/notice.h"
#include "lib/str.h"
#include "lib/util.h"
#include "core/plan/precondition.h"
#include "rules/fault_group.h"
#include "rules/guard.h"
#include "rules/kind.h"
#include "tests/unit/core/door.h"
#include "tests/unit/core/rows.h"
#include "tests/unit/rules/generate.h"
#include "tests/unit/suite.h"

#define TICK_MS		1000
#define ENTRY_MS	5
#define MODELS		4
#define CLEAR_MS	3000	/* a finding outlasts its condition */
#define NODE_DOWN_MS	5000
#define OPERATOR_MS	5000	/* the time to read a notification */

#define EACH_SERVER(server)						\
	for (struct fleet_server *server = fleet.servers;		\
	    server < fleet.servers + fleet.count; server++)

struct fleet fleet;
static struct config *config;
static struct healer healer;
static struct reconciler *reconciler;
static struct availability availability;
static struct notices notices;
static struct table_image nodes, backends, models;
static size_t per_node;
static int64_t tick_ms, approve_ms;
static bool has_work;

void
fleet_set_state(struct fleet_server *server, enum server_state state)
{
	server->state = state;
	server->changed_ms = door.now_ms;
	if (state != SERVER_UP && server->down_ms == 0)
		server->down_ms = door.now_ms;
}

void
fleet_set_reachable(struct fleet_server *server, bool reachable)
{
	server->is_unreachable = !reachable;
	server->unreachable_ms = door.now_ms;
}

static bool
is_serving(const struct fleet_server *server)
{
	const struct row_curb *curb = state_curb(door.state, server->target);

	return server->state == SERVER_UP && !server->is_unreachable &&
	    (curb == NULL || curb->quarantined == 0);
}

size_t
fleet_count_serving(void)
{
	size_t count = 0;

	EACH_SERVER(server)
		count += is_serving(server);
	return count;
}

/* The effectors. */

static void
reply(struct fleet_server *server, enum effector_message_type type)
{
	struct effector_message message = server->message;

	message.type = type;
	healer_receive(&healer, server->node, &message);
}

static void
start_server(struct fleet_server *server)
{
	enum precondition precondition =
	    (enum precondition)server->message.code;
	size_t at_once = 0;

	fleet.victims += precondition_needs_dead(precondition) &&
	    server->state != SERVER_DEAD;
	if (strcmp(server->message.op, "settings.restore") == 0)
		server->has_bad_settings = false;
	server->starts++;
	server->seems_dead = false;
	server->job = JOB_RUNNING;
	fleet_set_state(server, SERVER_STARTING);
	EACH_SERVER(other)
		at_once += other->job == JOB_RUNNING;
	fleet.most_at_once = MAX(fleet.most_at_once, at_once);
}

static void
on_message(void *context, const char *node,
    const struct effector_message *message)
{
	struct fleet_server *server = &fleet.servers[strtoul(
	    strchr(message->target, '/') + 2, NULL, 10)];

	(void)context;
	CU_ASSERT_STRING_EQUAL(node, server->node);
	if (server->is_unreachable)
		return;
	if (message->type == EFFECTOR_DISPATCH && server->job == JOB_NONE) {
		server->message = *message;
		server->job = JOB_HELD;
	} else if (!effector_message_same(message, &server->message)) {
		return;
	} else if (message->type == EFFECTOR_BEGUN &&
	    server->job == JOB_ACCEPTED) {
		start_server(server);
	} else if (message->type == EFFECTOR_REFUSED ||
	    message->type == EFFECTOR_ACK) {
		server->job = JOB_NONE;
	}
}

/* Check a held step against the new sample, as step_route.c does. */
static void
release_step(struct fleet_server *server)
{
	struct effector_message *message = &server->message;
	enum precondition precondition = (enum precondition)message->code;
	const struct precondition_evidence evidence = {
		.proven = server->state != SERVER_UP };

	if (precondition_holds(precondition, message->op, &evidence,
	    message->text, sizeof(message->text)) &&
	    (!precondition_needs_dead(precondition) ||
	    server->state == SERVER_DEAD)) {
		server->job = JOB_ACCEPTED;
		return;
	}
	server->job = JOB_NONE;
	message->code = PRECONDITION_FAILED;
	reply(server, EFFECTOR_RESULT);
}

static void
advance_server(struct fleet_server *server)
{
	bool exits = server->is_broken || server->has_bad_settings;

	if (server->state == SERVER_STARTING && !server->never_listens &&
	    (exits || door.now_ms - server->changed_ms >= FLEET_START_MS))
		fleet_set_state(server, exits ? SERVER_DEAD : SERVER_UP);
	if (server->state == SERVER_UP &&
	    door.now_ms - server->changed_ms >= CLEAR_MS)
		server->down_ms = 0;
	if (server->job == JOB_RUNNING && server->state != SERVER_STARTING) {
		server->job = JOB_FINISHED;
		server->message.code = server->state == SERVER_UP ?
		    STEP_CODE_DONE : STEP_CODE_REFUSED;
	}
}

static void
advance_effector(struct fleet_server *server)
{
	if (server->job == JOB_HELD)
		release_step(server);
	if (server->job == JOB_ACCEPTED)
		reply(server, EFFECTOR_BEGIN);
	else if (server->job == JOB_FINISHED)
		reply(server, EFFECTOR_RESULT);
}

/* What the nodes report. */

static void
update_node(const struct fleet_server *server)
{
	const struct row_node *before = state_node(door.state, server->node);
	bool down = server->is_unreachable &&
	    door.now_ms - server->unreachable_ms >= NODE_DOWN_MS;
	int64_t state = down ? NODE_DOWN : NODE_UP;
	struct row_node *node;

	rows_name_node(&nodes, server->node, down ? DROVER_NODE_STATE_DOWN :
	    DROVER_NODE_STATE_UP, 0);
	if (before != NULL && before->state == state)
		return;
	node = calloc(1, sizeof(*node));
	CU_ASSERT_PTR_NOT_NULL_FATAL(node);
	str_clip(node->name, sizeof(node->name), server->node);
	node->zone[0] = (char)('a' + server->zone);
	node->member = MEMBER_PLAIN;
	node->state = state;
	node->state_ms = door.now_ms;
	CU_ASSERT_EQUAL_FATAL(state_put(door.state, ROW_TABLE_NODE, node), 0);
}

static void
publish_server(const struct fleet_server *server)
{
	struct drover_backend_row row = { .slots_total = 4,
		.repair = DROVER_REPAIR_COMMAND, .canary = DROVER_CANARY_OFF,
		.state = server->state == SERVER_UP ? DROVER_BACKEND_STATE_UP :
		    DROVER_BACKEND_STATE_DOWN };
	char model[] = { 'm', (char)('0' + (server - fleet.servers) % MODELS),
		'\0' };

	/* At boot, the server's unit starts it. */
	if (server->state == SERVER_STARTING && server->job == JOB_NONE)
		row.owner_state = DROVER_OWNER_STATE_STARTING;
	str_clip(row.name, sizeof(row.name), server->name);
	str_clip(row.node, sizeof(row.node), server->node);
	CU_ASSERT_EQUAL(table_image_name(&backends, server->target, &row), 0);
	rows_name_model(&models, server->node, server->name, model,
	    server->state == SERVER_UP ? DROVER_MODEL_STATE_LOADED :
	    DROVER_MODEL_STATE_UNKNOWN);
}

static void
report_findings(const struct fleet_server *first)
{
	static struct finding_standing standing[FLEET_SERVERS_MAX];
	struct findings findings = { .run = 1, .revision = tick_ms,
		.gap_ms = 30000, .standing = standing };
	const struct fleet_server *server;
	struct finding_standing *finding;
	char *bytes;

	for (server = first; server < first + per_node; server++) {
		if (server->down_ms == 0)
			continue;
		finding = &standing[findings.standing_count++];
		*finding = (struct finding_standing){ .text = "it is down",
			.class = FAULT_BACKEND_CRASH, .confidence_ppm = 990000,
			.since_ms = server->down_ms,
			.value_milli = FINDING_NO_VALUE,
			.threshold_milli = FINDING_NO_VALUE,
			.diagnosis = { .cause = server->is_undiagnosed ?
			    DIAGNOSIS_PENDING : DIAGNOSIS_EXIT,
			    .blames_settings = server->has_bad_settings,
			    .is_dead = server->state == SERVER_DEAD ||
			    server->seems_dead } };
		findings_set_place(&finding->place, server->target, "");
	}
	bytes = findings_write(&findings, tick_ms, true);
	CU_ASSERT_PTR_NOT_NULL_FATAL(bytes);
	CU_ASSERT_EQUAL(reconcile_store_report(reconciler, first->node, bytes,
	    strlen(bytes), tick_ms), 0);
	free(bytes);
}

static void
sample_nodes(void)
{
	bool served[MODELS] = { false };
	size_t i;

	healer_forget_rows(&healer);
	EACH_SERVER(server) {
		advance_server(server);
		publish_server(server);
		served[(server - fleet.servers) % MODELS] |= is_serving(server);
	}
	for (i = 0; i < fleet.count; i += per_node) {
		update_node(&fleet.servers[i]);
		if (!fleet.servers[i].is_unreachable)
			report_findings(&fleet.servers[i]);
	}
	for (i = 0; i < MIN(MODELS, fleet.count); i++)
		if (!served[i]) {
			fleet.failed_requests++;
			fleet.last_failure_ms = tick_ms;
		}
}

/* The operator. */

static void
check_reply(void *context, const struct rules_result *result)
{
	(void)context;
	CU_ASSERT_EQUAL(result->reply, REPLY_OK);
}

void
fleet_approve(int64_t plan)
{
	struct healer_request asked;
	struct entry entry;
	char request[32];

	door.now_ms += ENTRY_MS;
	snprintf(request, sizeof(request), "approve.%u", door.applied);
	begin_entry(&entry, ENTRY_PLAN_APPROVE, request);
	entry.caller = (struct entry_caller){ .name = "alice", .origin = "",
		.role = ROLE_OPERATOR, .via = VIA_LOCAL };
	(void)entry_add_number(&entry, ARGUMENT_ID, plan);
	(void)entry_add_text(&entry, ARGUMENT_PLAN_HASH,
	    state_plan(door.state, plan)->hash);
	CU_ASSERT_EQUAL(decisions_add_facts(&healer, &entry, &asked), REPLY_OK);
	shared_propose(&door.members[0], &entry, check_reply, NULL);
	door_commit();
}

static void
approve_waiting_plans(void)
{
	const struct row_plan *plan;
	bool any = false;

	STATE_EACH(plan, door.state, PLAN)
		if (plan->state == PLAN_STATE_PROPOSED ||
		    plan->blocked_by == GUARD_BATCH_STOP) {
			fleet_approve(plan->id);
			any = true;
		}
	fleet.approvals += any;
	approve_ms = 0;
}

static void
send_notifications(void)
{
	struct fault_groups groups;
	const struct notices_now now = { .entry = &config->notify[0],
		.state = door.state, .groups = &groups, .now_ms = door.now_ms };
	struct fault_notice notice;

	CU_ASSERT_EQUAL(fault_groups_build(&groups, door.state), 0);
	while (notices_next(&notices, &now, &notice)) {
		notices_went(&notices, &notice, true, door.now_ms);
		fleet.notifications++;
		notice_title(&notice, fleet.last_title);
		if (notice.plan != 0 && fleet.has_operator && approve_ms == 0)
			approve_ms = door.now_ms + OPERATOR_MS;
	}
	fault_groups_free(&groups);
}

/* The leader. */

static void
on_more_work(void *context)
{
	(void)context;
	has_work = true;
}

static int64_t
get_room_milli(void *context, int64_t class, const char *target)
{
	(void)context;
	return healer_room_milli(&healer, class, target);
}

static const struct reconcile_finding *
get_unavailable(void *context, size_t *count)
{
	(void)context;
	return availability_get_findings(&availability, count);
}

static void
start_leader(void)
{
	reconciler = reconcile_new("n0", &(struct reconcile_calls){
	    .room_milli = get_room_milli, .soon = on_more_work,
	    .unavailable = get_unavailable });
	CU_ASSERT_PTR_NOT_NULL_FATAL(reconciler);
	memset(&availability, 0, sizeof(availability));
	healer = (struct healer){ .shared = &door.members[0],
		.watch = reconciler, .rows = { &nodes, &backends, &models },
		.calls = { .look_soon = on_more_work, .send = on_message },
		.config = config, .node = "n0", .state_room_mib = -1 };
	healer_start(&healer, NULL);
}

static void
stop_leader(void)
{
	healer_stop(&healer);
	reconcile_free(reconciler);
}

void
fleet_replace_leader(void)
{
	stop_leader();
	start_leader();
}

static void
run_tick(void)
{
	unsigned int applied;

	healer.now_ms = tick_ms = door.now_ms;
	sample_nodes();
	availability_update(&availability, &healer, tick_ms);
	if (approve_ms != 0 && door.now_ms >= approve_ms)
		approve_waiting_plans();
	EACH_SERVER(server)
		if (!server->is_unreachable)
			advance_effector(server);
	do {
		applied = door.applied;
		has_work = false;
		reconcile_propose(reconciler, &door.members[0], tick_ms);
		healer_run(&healer, tick_ms);
		door_commit();
		door.now_ms += ENTRY_MS * (door.applied - applied);
	} while (has_work && door.now_ms < tick_ms + TICK_MS);
	send_notifications();
	door.now_ms = MAX(door.now_ms, tick_ms + TICK_MS);
}

void
fleet_run(int64_t span_ms)
{
	int64_t end_ms = door.now_ms + span_ms;

	while (door.now_ms < end_ms)
		run_tick();
}

/* The planner's inputs only explain plans, so spare the disk. */
void	__wrap_healer_capture_input(struct healer *own,
	    const struct planner_input *input);

void
__wrap_healer_capture_input(struct healer *own,
    const struct planner_input *input)
{
	(void)own;
	(void)input;
}

static void
begin_image(struct table_image *image, unsigned int table)
{
	table_image_init(image, table, &segment_core_schema.tables[table]);
	table_image_begin(image);
}

void
fleet_begin(size_t node_count, size_t servers_per_node, int64_t level,
    const char *settings)
{
	struct config_errors errors = { 0 };
	char text[512];

	memset(&fleet, 0, sizeof(fleet));
	fleet.count = node_count * servers_per_node;
	per_node = servers_per_node;
	approve_ms = 0;
	door_open(level);
	snprintf(text, sizeof(text),
	    "notify: [{name: pager, command: /bin/true}]\n%s", settings);
	CU_ASSERT_EQUAL_FATAL(config_load_text(&config, "test", text,
	    strlen(text), &errors), 0);
	begin_image(&nodes, DROVER_TABLE_NODE);
	begin_image(&backends, DROVER_TABLE_BACKEND);
	begin_image(&models, DROVER_TABLE_MODEL);
	EACH_SERVER(server) {
		uint8_t number = (uint8_t)(server - fleet.servers);
		uint8_t node = (uint8_t)(number / per_node);

		snprintf(server->node, sizeof(server->node), "n%u", node);
		snprintf(server->name, sizeof(server->name), "s%u", number);
		snprintf(server->target, sizeof(server->target), "n%u/s%u",
		    node, number);
		server->zone = node % FLEET_ZONES;
	}
	start_leader();
	fleet_run(2 * TICK_MS);
}

void
fleet_end(void)
{
	CU_ASSERT_EQUAL(fleet.victims, 0);
	stop_leader();
	notices_free(&notices);
	table_image_free(&nodes);
	table_image_free(&backends);
	table_image_free(&models);
	door_close();
	config_free(config);
}
