/*
 * Test the healing of a backend on n3 while leadership moves between n1 and
 * n2.  Messages get lost, and entries are committed without confirmation.
 * Time is virtual, and all nodes share one model.
 */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "core/faults/findings.h"
#include "core/heal/healer.h"
#include "core/publish/wording.h"
#include "rules/fault.h"
#include "tests/unit/core/door.h"
#include "tests/unit/core/rows.h"
#include "tests/unit/rules/generate.h"
#include "tests/unit/scratch.h"
#include "tests/unit/suite.h"

#define JOBS_MAX	8
#define STEP_MS		500
#define END_MS		600000
#define EFFECT_MS	3000

/* A job of the simulated effector. */
struct job {
	struct effector_message	message;
	enum { ACCEPTED, STARTED, FINISHED } state;
	int64_t			end_ms;
};

static const char *const names[DOOR_MEMBERS] = { "n1", "n2" };
static struct random dice;
static struct config *config;
static char directory[SCRATCH_BYTES];
static struct healer healers[DOOR_MEMBERS];
static struct reconciler *watches[DOOR_MEMBERS];
static struct job jobs[JOBS_MAX];
static size_t job_count;
static struct table_image nodes, backends, models;
static struct findings findings;	/* reported by n3 */
static int64_t up_ms;		/* backend recovery time, or -1 */
static int effects;
static int failures;		/* initial attempts that fail */
static int64_t begun_ms[JOBS_MAX];	/* start time of each attempt */
static int loss;		/* percentage of messages lost */
static const char *acting;	/* node that executes the steps */
static bool hangs;		/* backend listens before recovery */
static bool lost;		/* n3 and its models are gone */
static int64_t offered_ms;	/* when the model appears on n2 */
static bool differs;		/* n1's state has diverged */
/* Leadership changes at the first message of this type. */
static int change_at;

static void
look_soon(void *context)
{
	(void)context;
}

static bool
is_lost(const struct effector_message *message)
{
	if ((int)message->type == change_at) {
		change_at = -1;
		door.leader = 1 - door.leader;
	}
	return random_below(&dice, 100) < (uint64_t)loss;
}

static struct job *
job_of(const struct effector_message *message)
{
	size_t i;

	for (i = 0; i < job_count; i++)
		if (effector_message_same(&jobs[i].message, message))
			return &jobs[i];
	return NULL;
}

/* Start a job.  Its start must be in the log, with the current token. */
static void
start(struct job *job)
{
	const struct row_step *step = state_step(door.state, job->message.plan,
	    job->message.step);

	CU_ASSERT_PTR_NOT_NULL_FATAL(step);
	CU_ASSERT_EQUAL(step->state, STEP_STATE_RUNNING);
	CU_ASSERT_EQUAL(step->token, job->message.token);
	job->state = STARTED;
	job->end_ms = door.now_ms + EFFECT_MS;
	begun_ms[effects++ % JOBS_MAX] = door.now_ms;
}

/* Handle a message from the leader to the simulated effector. */
static void
to_effector(void *context, const char *node,
    const struct effector_message *message)
{
	struct job *job = job_of(message);

	(void)context;
	CU_ASSERT_STRING_EQUAL(node, acting);
	if (is_lost(message) || message->type == EFFECTOR_CANARY)
		return;
	if (message->type == EFFECTOR_DISPATCH && job == NULL) {
		CU_ASSERT_TRUE_FATAL(job_count < JOBS_MAX);
		jobs[job_count++] = (struct job){ .message = *message };
	} else if (message->type == EFFECTOR_BEGUN && job != NULL &&
	    job->state == ACCEPTED) {
		start(job);
	} else if ((message->type == EFFECTOR_ACK ||
	    message->type == EFFECTOR_REFUSED) && job != NULL &&
	    job->state != STARTED) {
		*job = jobs[--job_count];
	}
}

/* Resend each unanswered effector message to the current leader. */
static void
say_again(void)
{
	struct effector_message said;
	size_t i;

	for (i = 0; i < job_count; i++) {
		if (jobs[i].state == STARTED && door.now_ms >= jobs[i].end_ms) {
			jobs[i].state = FINISHED;
			jobs[i].message.code = effects <= failures ?
			    STEP_CODE_NOT_NOW : STEP_CODE_DONE;
			if (effects > failures)
				up_ms = door.now_ms;
		}
		said = jobs[i].message;
		said.type = jobs[i].state == ACCEPTED ? EFFECTOR_BEGIN :
		    EFFECTOR_RESULT;
		if (jobs[i].state != STARTED && !is_lost(&said))
			healer_receive(&healers[door.leader], acting, &said);
	}
}

static void
show_rows(void)
{
	table_image_begin(&nodes);
	table_image_begin(&backends);
	rows_name_node(&nodes, "n1", DROVER_NODE_STATE_UP, 0);
	rows_name_node(&nodes, "n2", DROVER_NODE_STATE_UP, 0);
	rows_name_node(&nodes, "n3", DROVER_NODE_STATE_UP, 0);
	rows_name_backend(&backends, "n3", "llama", up_ms < 0 && !hangs ?
	    DROVER_BACKEND_STATE_DOWN : DROVER_BACKEND_STATE_UP, UNTOLD,
	    UNTOLD, UNTOLD);
	table_image_end(&nodes, NULL, NULL);
	table_image_end(&backends, NULL, NULL);
}

/* Publish n3 as down.  It had the only loaded replica of the model. */
static void
show_loss(void)
{
	table_image_begin(&nodes);
	table_image_begin(&backends);
	table_image_begin(&models);
	rows_name_node(&nodes, "n1", DROVER_NODE_STATE_UP, 0);
	rows_name_node(&nodes, "n2", DROVER_NODE_STATE_UP, 0);
	rows_name_node(&nodes, "n3", DROVER_NODE_STATE_DOWN, UNTOLD);
	rows_name_backend(&backends, "n1", "b", DROVER_BACKEND_STATE_UP, 4,
	    0, 0);
	rows_name_backend(&backends, "n2", "b", DROVER_BACKEND_STATE_UP, 4,
	    0, 0);
	rows_name_backend(&backends, "n3", "b",
	    DROVER_BACKEND_STATE_UNKNOWN, 4, UNTOLD, UNTOLD);
	if (door.now_ms >= offered_ms)
		rows_name_model(&models, "n2", "b", "tiny", up_ms < 0 ?
		    DROVER_MODEL_STATE_STORED : DROVER_MODEL_STATE_LOADED);
	rows_name_model(&models, "n3", "b", "tiny",
	    DROVER_MODEL_STATE_LOADED);
	table_image_end(&nodes, NULL, NULL);
	table_image_end(&backends, NULL, NULL);
	table_image_end(&models, NULL, NULL);
}

static void
report(void)
{
	char *bytes;
	size_t i;

	if (up_ms >= 0 && door.now_ms - up_ms > 3000 &&
	    findings.standing_count > 0) {
		findings.standing_count = 0;
		findings.revision++;
	}
	bytes = findings_write(&findings, door.now_ms, true);
	CU_ASSERT_PTR_NOT_NULL_FATAL(bytes);
	for (i = 0; i < DOOR_MEMBERS; i++)
		CU_ASSERT_EQUAL(reconcile_store_report(watches[i], "n3", bytes,
		    strlen(bytes), door.now_ms), 0);
	free(bytes);
}

static void
go_on(void)
{
	size_t i;

	door.now_ms += STEP_MS;
	for (i = 0; i < DOOR_MEMBERS; i++)
		healer_forget_rows(&healers[i]);
	if (lost)
		show_loss();
	else
		show_rows();
	report();
	for (i = 0; i < DOOR_MEMBERS; i++) {
		reconcile_propose(watches[i], &door.members[i], door.now_ms);
		healer_run(&healers[i], door.now_ms);
	}
	door_commit();
	say_again();
	door_commit();
}

static int64_t
room_milli(void *context, int64_t class, const char *target)
{
	return healer_room_milli(context, class, target);
}

static bool
has_diverged(void *context, const char *node)
{
	(void)context;
	return differs && strcmp(node, "n1") == 0;
}

static bool
is_leader(const char *node)
{
	return strcmp(node, names[door.leader]) == 0;
}

/* There are three voters, including n3. */
static void
quorum(void *context, const char *node, struct healer_quorum *quorum)
{
	(void)context;
	*quorum = (struct healer_quorum){ 3, 2, true, is_leader(node) };
}

/* Execute a leader step.  The old leader gets no result for a transfer. */
static int
carry_out(void *context, const struct row_step *step, char text[257])
{
	(void)context;
	snprintf(text, 257, "done by %s", names[door.leader]);
	if (step->operation == OPERATION_LEADER_TRANSFER) {
		if (!is_leader(step->target))
			return STEP_CODE_DONE;
		door.leader = 1 - door.leader;
		return -1;
	}
	CU_ASSERT_EQUAL(step->operation, OPERATION_REPLICA_REPAIR);
	CU_ASSERT_FALSE(is_leader(step->target));
	differs = false;
	effects++;
	return STEP_CODE_DONE;
}

static void
make_healer(size_t i)
{
	const struct reconcile_calls calls = { .room_milli = room_milli,
		.diverged = has_diverged, .context = &healers[i] };

	watches[i] = reconcile_new(names[i], &calls);
	CU_ASSERT_PTR_NOT_NULL_FATAL(watches[i]);
	memset(&healers[i], 0, sizeof(healers[i]));
	healers[i].shared = &door.members[i];
	healers[i].watch = watches[i];
	healers[i].rows = (struct serving){ &nodes, &backends, &models,
		.shared = NULL };
	healers[i].config = config;
	healers[i].node = names[i];
	healers[i].calls = (struct healer_calls){ .look_soon = look_soon,
		.send = to_effector, .quorum = quorum,
		.carry_out = carry_out };
	healers[i].state_room_mib = -1;
	healers[i].state_directory = directory;
	healer_start(&healers[i], NULL);
}

static void
begin(uint64_t seed)
{
	static const char text[] =
	    "policies:\n  - name: crashes\n    class: backend.crash\n"
	    "    allow: backend.restart\n    stage: auto\n"
	    "  - name: nodes\n    class: node.down\n"
	    "    allow: failover\n    stage: auto\n"
	    "  - name: states\n    class: state.diverged\n"
	    "    stage: auto\n    auto_below: 99\n    veto_below: 99\n"
	    "    two_from: 100\n"
	    "  - name: hangs\n    class: backend.stuck\n"
	    "    allow: backend.restart\n    stage: propose\n";
	struct config_errors errors = { 0 };
	struct finding_standing *standing;
	size_t i;

	door_open(FEATURE_NEWEST);
	dice.state = seed;
	up_ms = change_at = -1;
	effects = failures = loss = 0;
	offered_ms = 0;
	acting = "n3";
	lost = differs = hangs = false;
	job_count = 0;
	scratch_make(directory, "healer");
	CU_ASSERT_EQUAL_FATAL(config_load_text(&config, "test", text,
	    sizeof(text) - 1, &errors), 0);
	table_image_init(&nodes, DROVER_TABLE_NODE,
	    &segment_core_schema.tables[DROVER_TABLE_NODE]);
	table_image_init(&backends, DROVER_TABLE_BACKEND,
	    &segment_core_schema.tables[DROVER_TABLE_BACKEND]);
	table_image_init(&models, DROVER_TABLE_MODEL,
	    &segment_core_schema.tables[DROVER_TABLE_MODEL]);
	standing = calloc(1, sizeof(*standing));
	CU_ASSERT_PTR_NOT_NULL_FATAL(standing);
	*standing = (struct finding_standing){ .class = FAULT_BACKEND_CRASH,
		.since_ms = door.now_ms, .confidence_ppm = 990000,
		.value_milli = FINDING_NO_VALUE,
		.threshold_milli = FINDING_NO_VALUE };
	findings_set_place(&standing->place, "n3/llama", "");
	findings = (struct findings){ .run = 1, .revision = 1,
		.begun_ms = door.now_ms, .gap_ms = 30000, .standing = standing,
		.standing_count = 1 };
	for (i = 0; i < DOOR_MEMBERS; i++)
		make_healer(i);
}

static void
end(void)
{
	size_t i;

	for (i = 0; i < DOOR_MEMBERS; i++) {
		healer_stop(&healers[i]);
		reconcile_free(watches[i]);
	}
	findings_free(&findings);
	table_image_free(&nodes);
	table_image_free(&backends);
	table_image_free(&models);
	door_close();
	config_free(config);
	scratch_remove(directory);
}

static const struct row_plan *
only_plan(void)
{
	return state_count(door.state, ROW_TABLE_PLAN) == 1 ?
	    state_at(door.state, ROW_TABLE_PLAN, 0) : NULL;
}

static bool
is_over(void)
{
	return only_plan() != NULL && !plan_is_live(only_plan()->state);
}

static void
check_healed(void)
{
	CU_ASSERT_PTR_NOT_NULL_FATAL(only_plan());
	CU_ASSERT_EQUAL(only_plan()->state, PLAN_STATE_SUCCEEDED);
	CU_ASSERT_EQUAL(only_plan()->verdict, PLAN_VERDICT_HELPED);
	CU_ASSERT_EQUAL(effects, 1);
}

static void
a_step_is_carried_out_on_another_node(void)
{
	begin(1);
	while (door.now_ms < END_MS + 1000000 && !is_over())
		go_on();
	check_healed();
	CU_ASSERT_STRING_EQUAL(only_plan()->node, "n3");
	end();
}

static void
healing_survives_leader_change_at_any_message(void)
{
	static const enum effector_message_type types[] = {
		EFFECTOR_DISPATCH, EFFECTOR_BEGIN, EFFECTOR_BEGUN,
		EFFECTOR_RESULT, EFFECTOR_ACK };
	size_t i;

	for (i = 0; i < sizeof(types) / sizeof(types[0]); i++) {
		begin(i + 1);
		change_at = (int)types[i];
		while (door.now_ms < END_MS + 1000000 && !is_over())
			go_on();
		CU_ASSERT_EQUAL(door.leader, 1);
		check_healed();
		end();
	}
}

static void
healing_survives_elections_and_message_loss(void)
{
	uint64_t seed;

	for (seed = 1; seed <= 200; seed++) {
		begin(seed);
		loss = 30;
		while (door.now_ms < END_MS + 1000000 && !is_over()) {
			go_on();
			if (random_below(&dice, 8) == 0)
				door.leader = 1 - door.leader;
		}
		check_healed();
		end();
	}
}

static void
node_cannot_report_for_another_effector(void)
{
	struct effector_message said;

	begin(1);
	while (job_count == 0 && door.now_ms < END_MS + 1000000)
		go_on();
	CU_ASSERT_EQUAL_FATAL(job_count, 1);
	said = jobs[0].message;
	said.type = EFFECTOR_RESULT;
	healer_receive(&healers[0], "n2", &said);
	CU_ASSERT_EQUAL(healers[0].heard_count, 0);
	end();
}

static void
put_node(const char *name, enum node_found state)
{
	struct row_node *row = calloc(1, sizeof(*row));

	CU_ASSERT_PTR_NOT_NULL_FATAL(row);
	snprintf(row->name, sizeof(row->name), "%s", name);
	row->member = MEMBER_VOTER;
	row->state = state;
	row->state_ms = door.now_ms;
	CU_ASSERT_EQUAL(state_put(door.state, ROW_TABLE_NODE, row), 0);
}

static void
diverged_leader_steps_down_and_repaired(void)
{
	begin(1);
	findings.standing_count = 0;
	put_node("n1", NODE_UP);
	differs = true;
	while (door.now_ms < END_MS + 1000000 && !is_over())
		go_on();
	check_healed();
	CU_ASSERT_EQUAL(only_plan()->strategy, STRATEGY_REPLICA_REPAIR);
	CU_ASSERT_EQUAL(door.leader, 1);
	end();
}

static void
lose_node(int64_t later_ms)
{
	begin(1);
	offered_ms = door.now_ms + later_ms;
	findings.standing_count = 0;
	acting = "n2";
	lost = true;
	put_node("n3", NODE_DOWN);
	while (door.now_ms < END_MS + 1000000 && !is_over())
		go_on();
	check_healed();
	CU_ASSERT_EQUAL(only_plan()->strategy, STRATEGY_FAILOVER);
	CU_ASSERT_EQUAL(state_recent_fault_of(door.state, FAULT_NODE_DOWN, "n3",
	    "")->severity, DROVER_SEVERITY_CRITICAL);
	end();
}

static void
node_only_replica_loaded_elsewhere(void)
{
	lose_node(0);
}

/* A fault that can be repaired a few seconds later must not be escalated. */
static void
briefly_unrepairable_fault_not_escalated(void)
{
	lose_node(5000);
}

static const struct row_fault *
fault_of_disk(void)
{
	return state_recent_fault_of(door.state, FAULT_DISK_FULL, "n3",
	    "state");
}

/* The explanation must remain when new evidence updates the fault text. */
static void
escalation_gives_fault_and_reason(void)
{
	static const char wrong[] = "3 % free; not repaired: ";
	int64_t escalated_ms;

	begin(1);
	findings.standing->class = FAULT_DISK_FULL;
	findings_set_place(&findings.standing->place, "n3", "state");
	snprintf(findings.standing->text, sizeof(findings.standing->text),
	    "3 %% free");
	while (door.now_ms < END_MS + 1000000 && (fault_of_disk() == NULL ||
	    fault_of_disk()->state != FAULT_STATE_ESCALATED))
		go_on();
	CU_ASSERT_PTR_NOT_NULL_FATAL(fault_of_disk());
	CU_ASSERT_EQUAL(strncmp(fault_of_disk()->text, wrong,
	    strlen(wrong)), 0);
	CU_ASSERT_TRUE(strlen(fault_of_disk()->text) > strlen(wrong));
	escalated_ms = fault_of_disk()->last_ms;
	snprintf(findings.standing->text, sizeof(findings.standing->text),
	    "2 %% free");
	findings.revision++;
	while (door.now_ms < END_MS + 1000000 &&
	    fault_of_disk()->last_ms == escalated_ms)
		go_on();
	CU_ASSERT_EQUAL(fault_of_disk()->text[0], '2');
	CU_ASSERT_EQUAL(strncmp(fault_of_disk()->text + 1, wrong + 1,
	    strlen(wrong) - 1), 0);
	CU_ASSERT_TRUE(strlen(fault_of_disk()->text) > strlen(wrong));
	end();
}

static const struct row_fault *
only_fault(void)
{
	return state_count(door.state, ROW_TABLE_FAULT) == 1 ?
	    state_at(door.state, ROW_TABLE_FAULT, 0) : NULL;
}

static void
allow(const char *strategy)
{
	free(config->policies[0].allow);
	config->policies[0].allow = strdup(strategy);
	CU_ASSERT_PTR_NOT_NULL_FATAL(config->policies[0].allow);
}

static void
hold(enum hold_kind kind)
{
	struct row_hold *row = calloc(1, sizeof(*row));

	CU_ASSERT_PTR_NOT_NULL_FATAL(row);
	row->id = 1;
	row->kind = kind;
	row->until_ms = door.now_ms + 60000;
	snprintf(row->scope, sizeof(row->scope), "n3");
	CU_ASSERT_EQUAL(state_put(door.state, ROW_TABLE_HOLD, row), 0);
}

/* Assert that the fault stays escalated, without a plan, for 30 seconds. */
static void
stays_with_a_person(void)
{
	int64_t end_ms = door.now_ms + 30000;

	while (door.now_ms < end_ms)
		go_on();
	CU_ASSERT_EQUAL(only_fault()->state, FAULT_STATE_ESCALATED);
	CU_ASSERT_PTR_NULL(only_plan());
}

static void
escalated_fault_repaired_once_possible(void)
{
	static const enum hold_kind kinds[] = { HOLD_VETO, HOLD_SILENCE };
	size_t i;

	for (i = 0; i < sizeof(kinds) / sizeof(kinds[0]); i++) {
		begin(i + 1);
		snprintf(findings.standing->text,
		    sizeof(findings.standing->text), "nobody listens");
		allow("quarantine");
		while (door.now_ms < END_MS + 1000000 &&
		    (only_fault() == NULL ||
		    only_fault()->state != FAULT_STATE_ESCALATED))
			go_on();
		CU_ASSERT_PTR_NOT_NULL_FATAL(only_fault());
		stays_with_a_person();
		hold(kinds[i]);
		allow("backend.restart");
		stays_with_a_person();
		while (door.now_ms < END_MS + 1000000 && !is_over())
			go_on();
		check_healed();
		CU_ASSERT_EQUAL(only_fault()->flaps, 0);
		CU_ASSERT_STRING_EQUAL(only_fault()->text, "nobody listens");
		end();
	}
}

/* The setting changes after the plan is proposed but before it starts. */
static void
disallowed_plan_withdrawn(void)
{
	struct config_self_healing *switches;

	begin(1);
	snprintf(findings.standing->text, sizeof(findings.standing->text),
	    "nobody listens");
	switches = &config->fault_tolerance.self_healing;
	config->policies[0].stage = CONFIG_STAGE_PROPOSE;
	while (door.now_ms < END_MS + 1000000 && only_plan() == NULL)
		go_on();
	CU_ASSERT_PTR_NOT_NULL_FATAL(only_plan());
	CU_ASSERT_EQUAL(only_plan()->state, PLAN_STATE_PROPOSED);
	switches->service_restart = false;
	while (door.now_ms < END_MS + 1000000 &&
	    only_fault()->state != FAULT_STATE_ESCALATED)
		go_on();
	CU_ASSERT_PTR_NOT_NULL_FATAL(only_plan());
	CU_ASSERT_EQUAL(only_plan()->state, PLAN_STATE_SUPERSEDED);
	CU_ASSERT_STRING_EQUAL(only_plan()->end_reason,
	    "fault_tolerance.self_healing.service_restart is false");
	CU_ASSERT_PTR_NOT_NULL(strstr(only_fault()->text,
	    "service_restart is false"));
	CU_ASSERT_EQUAL(effects, 0);
	/* When the setting is enabled again, the repair goes ahead. */
	config->policies[0].stage = CONFIG_STAGE_AUTO;
	switches->service_restart = true;
	while (door.now_ms < END_MS + 1000000 && effects == 0)
		go_on();
	CU_ASSERT_EQUAL(effects, 1);
	end();
}

static void
go_on_for(int64_t span_ms)
{
	int64_t end_ms = door.now_ms + span_ms;

	while (door.now_ms < end_ms)
		go_on();
}

/* The plan for the hang waits for approval, and backend.crash is found too. */
static void
begin_with_a_hang(void)
{
	begin(1);
	hangs = true;
	findings.begun_ms -= RECONCILE_GRACE_MS;
	findings.standing = reallocarray(findings.standing, 2,
	    sizeof(*findings.standing));
	CU_ASSERT_PTR_NOT_NULL_FATAL(findings.standing);
	findings.standing[1] = findings.standing[0];
	findings.standing[0].class = FAULT_BACKEND_STUCK;
	go_on_for(10000);
	CU_ASSERT_PTR_NOT_NULL_FATAL(only_plan());
	CU_ASSERT_EQUAL(only_plan()->state, PLAN_STATE_PROPOSED);
	findings.standing[1].since_ms = door.now_ms;
	findings.standing_count = 2;
	findings.revision++;
}

static void
a_crash_does_not_wait_behind_a_hang(void)
{
	const struct row_plan *first, *second;

	begin_with_a_hang();
	hangs = false;
	go_on_for(10000);
	CU_ASSERT_EQUAL(effects, 1);
	go_on_for(60000);
	CU_ASSERT_EQUAL_FATAL(state_count(door.state, ROW_TABLE_PLAN), 2);
	first = state_at(door.state, ROW_TABLE_PLAN, 0);
	second = state_at(door.state, ROW_TABLE_PLAN, 1);
	CU_ASSERT_EQUAL(first->state, PLAN_STATE_SUPERSEDED);
	CU_ASSERT_PTR_NOT_NULL(strstr(first->end_reason, "has exited"));
	CU_ASSERT_EQUAL(second->class, FAULT_BACKEND_CRASH);
	CU_ASSERT_EQUAL(second->state, PLAN_STATE_SUCCEEDED);
	CU_ASSERT_EQUAL(effects, 1);
	end();
}

static void
requests_that_fail_at_a_hang_wait_for_its_plan(void)
{
	begin_with_a_hang();
	go_on_for(60000);
	CU_ASSERT_EQUAL(state_count(door.state, ROW_TABLE_FAULT), 2);
	CU_ASSERT_PTR_NOT_NULL_FATAL(only_plan());
	CU_ASSERT_EQUAL(only_plan()->state, PLAN_STATE_PROPOSED);
	end();
}

static void
a_hang_keeps_its_plan_where_crashes_are_only_observed(void)
{
	begin_with_a_hang();
	config->policies[0].stage = CONFIG_STAGE_OBSERVE;
	hangs = false;
	go_on_for(60000);
	CU_ASSERT_PTR_NOT_NULL_FATAL(only_plan());
	CU_ASSERT_EQUAL(only_plan()->state, PLAN_STATE_PROPOSED);
	end();
}

static void
step_retries_follow_configured_count_and_delay(void)
{
	begin(1);
	failures = 3;
	config->recovery.max_retries = 3;
	config->recovery.initial_backoff_ms = 10000;
	config->recovery.maximum_backoff_ms = 15000;
	while (door.now_ms < END_MS + 1000000 && !is_over())
		go_on();
	CU_ASSERT_PTR_NOT_NULL_FATAL(only_plan());
	CU_ASSERT_EQUAL(only_plan()->state, PLAN_STATE_SUCCEEDED);
	CU_ASSERT_EQUAL_FATAL(effects, 4);
	CU_ASSERT_TRUE(begun_ms[1] - begun_ms[0] >= EFFECT_MS + 10000);
	CU_ASSERT_TRUE(begun_ms[1] - begun_ms[0] < EFFECT_MS + 14000);
	CU_ASSERT_TRUE(begun_ms[2] - begun_ms[1] >= EFFECT_MS + 15000);
	CU_ASSERT_TRUE(begun_ms[3] - begun_ms[2] < EFFECT_MS + 19000);
	end();
	/* By default a failed step is retried once, without delay. */
	begin(1);
	failures = 1;
	while (door.now_ms < END_MS + 1000000 && !is_over())
		go_on();
	CU_ASSERT_EQUAL_FATAL(effects, 2);
	CU_ASSERT_TRUE(begun_ms[1] - begun_ms[0] < EFFECT_MS + 4000);
	end();
}

static void
long_text_truncated_at_word_boundary(void)
{
	char text[FAULT_TEXT_BYTES], row[24], symptom[FAULT_TEXT_BYTES];
	int64_t note_bytes;

	note_bytes = (int64_t)fault_text_format(text, sizeof(text), "it hangs",
	    "no way");
	CU_ASSERT_STRING_EQUAL(text, "it hangs; not repaired: no way");
	CU_ASSERT_STRING_EQUAL(fault_text_symptom(symptom, text, note_bytes),
	    "it hangs");
	wording_copy(row, sizeof(row), text);
	CU_ASSERT_STRING_EQUAL(row, "it hangs; not ...");
	wording_copy(row, sizeof(row), "it hangs");
	CU_ASSERT_STRING_EQUAL(row, "it hangs");
}

static const struct suite_test tests[] = {
	{ "a crash does not wait behind a hang",
	    a_crash_does_not_wait_behind_a_hang },
	{ "requests that fail at a hang wait for its plan",
	    requests_that_fail_at_a_hang_wait_for_its_plan },
	{ "a hang keeps its plan where crashes are only observed",
	    a_hang_keeps_its_plan_where_crashes_are_only_observed },
	{ "an escalated fault is repaired once possible",
	    escalated_fault_repaired_once_possible },
	{ "a plan that is no longer allowed is withdrawn",
	    disallowed_plan_withdrawn },
	{ "step retries follow the configured count and delay",
	    step_retries_follow_configured_count_and_delay },
	{ "long text is truncated at a word boundary",
	    long_text_truncated_at_word_boundary },
	{ "an escalation gives its reason", escalation_gives_fault_and_reason },
	{ "a diverged leader steps down and is repaired",
	    diverged_leader_steps_down_and_repaired },
	{ "a node's only replica is loaded elsewhere",
	    node_only_replica_loaded_elsewhere },
	{ "a briefly unrepairable fault is not escalated",
	    briefly_unrepairable_fault_not_escalated },
	{ "a step is carried out on another node",
	    a_step_is_carried_out_on_another_node },
	{ "healing survives a leader change at any message",
	    healing_survives_leader_change_at_any_message },
	{ "healing survives elections and message loss",
	    healing_survives_elections_and_message_loss },
	{ "a node cannot report for another's effector",
	    node_cannot_report_for_another_effector },
};

SUITE_MAIN("core-healer", tests)
