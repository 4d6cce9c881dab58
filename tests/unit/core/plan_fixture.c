#include "tests/unit/core/plan_fixture.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "core/heal/decisions.h"
#include "tests/unit/core/door.h"
#include "tests/unit/core/rows.h"
#include "tests/unit/rules/generate.h"
#include "tests/unit/scratch.h"
#include "tests/unit/suite.h"

static const char *const names[NODES] = { "n1", "n2", "n3" };
struct config *config;
int64_t drain_end, spare_milli;
struct stops stops;
static char directory[SCRATCH_BYTES];
struct healer healer;
static struct reconciler *watch;
struct table_image nodes, backends, models;
struct finding_standing standing[NODES][FINDINGS_MAX];
struct findings findings[NODES];

static void
ignore_look(void *context)
{
	(void)context;
}

static void
ignore_message(void *context, const char *node,
    const struct effector_message *message)
{
	(void)context;
	(void)node;
	(void)message;
}

static bool
disproves_fault(void *context, const struct row_fault *fault)
{
	(void)context;
	return healer_disproves(&healer, fault);
}

static int64_t
get_spare_milli(void *context, int64_t class, const char *target)
{
	(void)context;
	(void)class;
	(void)target;
	return spare_milli;
}

void
put(enum row_table table, const void *row)
{
	void *copy = malloc(row_kind(table)->bytes);

	CU_ASSERT_PTR_NOT_NULL_FATAL(copy);
	memcpy(copy, row, row_kind(table)->bytes);
	CU_ASSERT_EQUAL_FATAL(state_put(door.state, table, copy), 0);
}

void
begin_image(struct table_image *image, unsigned int table)
{
	table_image_init(image, table, &segment_core_schema.tables[table]);
	table_image_begin(image);
}

void
begin(int64_t level)
{
	static const char text[] =
	    "policies:\n"
	    "  - name: heat\n    class: gpu.thermal\n    allow: drain\n"
	    "  - name: crashes\n    class: backend.crash\n"
	    "    allow: backend.restart\n    stage: auto\n"
	    "  - name: slowness\n    class: backend.slow\n"
	    "    allow: backend.restart\n"
	    "  - name: backends\n    class: \"backend.*\"\n"
	    "    allow: backend.restart\n"
	    "  - name: nodes\n    class: node.down\n"
	    "    allow: failover\n    stage: auto\n";
	struct config_errors errors = { 0 };
	struct row_node node = { .member = MEMBER_VOTER, .state = NODE_UP };
	size_t i;

	door_open(level);
	drain_end = DRAIN_DONE;
	spare_milli = -1;
	scratch_make(directory, "plans");
	CU_ASSERT_EQUAL_FATAL(config_load_text(&config, "test", text,
	    sizeof(text) - 1, &errors), 0);
	begin_image(&nodes, DROVER_TABLE_NODE);
	begin_image(&backends, DROVER_TABLE_BACKEND);
	begin_image(&models, DROVER_TABLE_MODEL);
	for (i = 0; i < NODES; i++) {
		snprintf(node.name, sizeof(node.name), "%s", names[i]);
		put(ROW_TABLE_NODE, &node);
		rows_name_node(&nodes, names[i], DROVER_NODE_STATE_UP, 0);
		rows_name_backend(&backends, names[i], "a",
		    DROVER_BACKEND_STATE_UP, 4, 0, 0);
		findings[i] = (struct findings){ .run = 1, .revision = 1,
			.begun_ms = door.now_ms - RECONCILE_GRACE_MS,
			.gap_ms = 30000, .standing = standing[i] };
	}
	watch = reconcile_new("n1", &(struct reconcile_calls){
	    .disproves = disproves_fault, .room_milli = get_spare_milli,
	    .stops = &stops });
	CU_ASSERT_PTR_NOT_NULL_FATAL(watch);
	healer = (struct healer){ .shared = &door.members[0], .watch = watch,
		.rows = { &nodes, &backends, .models = &models },
		.calls = { .look_soon = ignore_look, .send = ignore_message },
		.config = config, .node = "n1", .state_room_mib = -1,
		.state_directory = directory };
	healer_start(&healer, NULL);
}

void
end(void)
{
	healer_stop(&healer);
	reconcile_free(watch);
	stops_free(&stops);
	table_image_free(&nodes);
	table_image_free(&backends);
	table_image_free(&models);
	door_close();
	config_free(config);
	scratch_remove(directory);
}

void
add_replica(const char *node, const char *name, enum drover_model_state state)
{
	rows_name_model(&models, node, "a", name, state);
}

void
find(enum fault_class class, const char *target, const char *device)
{
	struct findings *node = &findings[target[1] - '1'];
	struct finding_standing *one = &node->standing[node->standing_count++];

	*one = (struct finding_standing){ .class = class,
		.since_ms = door.now_ms - 60000, .confidence_ppm = 990000,
		.value_milli = FINDING_NO_VALUE,
		.threshold_milli = FINDING_NO_VALUE, .text = "found" };
	findings_set_place(&one->place, target, device);
	node->revision++;
}

/* Finish a running drain, as the leader does when nothing is in flight. */
static void
finish_drain(const char *name)
{
	struct row_node node = *state_node(door.state, name);

	if (node.drain != DRAIN_RUNNING)
		return;
	node.drain = drain_end;
	put(ROW_TABLE_NODE, &node);
}

void
run(int64_t span_ms)
{
	char *bytes;
	size_t i;

	for (; span_ms > 0; span_ms -= STEP_MS) {
		door.now_ms += STEP_MS;
		healer_forget_rows(&healer);
		stops.cluster_ms = shared_time_ms(healer.shared);
		stops_update(&stops, &(struct serving){ &nodes, &backends,
		    &models, .shared = door.state }, door.now_ms);
		for (i = 0; i < NODES; i++) {
			finish_drain(names[i]);
			bytes = findings_write(&findings[i], door.now_ms, true);
			CU_ASSERT_PTR_NOT_NULL_FATAL(bytes);
			CU_ASSERT_EQUAL(reconcile_store_report(watch, names[i],
			    bytes, strlen(bytes), door.now_ms), 0);
			free(bytes);
		}
		reconcile_propose(watch, &door.members[0], door.now_ms);
		door_commit();
		healer_run(&healer, door.now_ms);
		door_commit();
	}
}

size_t
count_plans(void)
{
	return state_count(door.state, ROW_TABLE_PLAN);
}

const struct row_plan *
plan_at(size_t i)
{
	CU_ASSERT_TRUE_FATAL(i < count_plans());
	return state_at(door.state, ROW_TABLE_PLAN, i);
}

static void
keep_result(void *context, const struct rules_result *result)
{
	*(struct rules_result *)context = *result;
}

void
decide(enum entry_kind kind, const struct row_plan *plan)
{
	decide_as("alice", kind, plan);
}

void
decide_as(const char *user, enum entry_kind kind, const struct row_plan *plan)
{
	CU_ASSERT_EQUAL(request_decision(user, kind, plan, NULL).reply,
	    REPLY_OK);
}

struct rules_result
request_decision(const char *user, enum entry_kind kind,
    const struct row_plan *plan, const char *typed)
{
	struct healer_request asked = { .subject = "" };
	struct rules_result result = { .reply = 0 };
	struct entry entry;
	char request[32];

	snprintf(request, sizeof(request), "decide.%u", door.applied);
	begin_entry(&entry, kind, request);
	entry.caller = (struct entry_caller){ .name = user, .origin = "",
		.role = ROLE_OPERATOR, .via = VIA_LOCAL };
	(void)entry_add_number(&entry, ARGUMENT_ID, plan->id);
	(void)entry_add_text(&entry, ARGUMENT_REASON, "a test");
	if (kind == ENTRY_PLAN_APPROVE)
		(void)entry_add_text(&entry, ARGUMENT_PLAN_HASH, plan->hash);
	if (typed != NULL)
		(void)entry_add_text(&entry, ARGUMENT_TYPED, typed);
	entry.measured_index = shared_applied(&door.members[0]);
	result.reply = decisions_add_facts(&healer, &entry, &asked);
	memcpy(result.subject, asked.subject, sizeof(result.subject));
	if (result.reply != REPLY_OK)
		return result;
	shared_propose(&door.members[0], &entry, keep_result, &result);
	door_commit();
	return result;
}
