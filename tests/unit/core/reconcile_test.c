/*
 * Test how the findings of several nodes become faults through the real rules.
 * Each finding must count once, whichever member is the leader.
 */
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "core/faults/findings.h"
#include "core/faults/reconcile.h"
#include "core/faults/reconcile_parts.h"
#include "tests/unit/detect/predictor.h"
#include "lib/str.h"
#include "rules/fault.h"
#include "rules/typed.h"
#include "tests/unit/rules/generate.h"
#include "tests/unit/rules/level.h"
#include "tests/unit/suite.h"
#include "text/fault_text.h"

#define MEMBERS		2
#define NODES_MAX	2000
#define SECOND_MS	1000

/*
 * The findings of nodes "n0", "n1" and so on, and the watches of two members.
 */
static struct findings nodes[NODES_MAX];
static size_t node_count;
static struct reconciler *members[MEMBERS];
static struct cluster_state *rows;
static struct changes changes;
static int64_t now_ms, cluster_ms;
static unsigned int entries, requests;

static const char *
name_of(size_t node)
{
	static char name[24];

	snprintf(name, sizeof(name), "n%zu", node);
	return name;
}

/* The node whose state has diverged, or SIZE_MAX if there is none. */
static size_t other;

static bool
has_diverged(void *context, const char *node)
{
	(void)context;
	return other < node_count && strcmp(node, name_of(other)) == 0;
}

static bool downgraded;

static bool
is_too_old(void *context, const char *node)
{
	(void)context;
	return downgraded && strcmp(node, "n1") == 0;
}

static void
begin(size_t count)
{
	const struct reconcile_calls calls = { .diverged = has_diverged,
		.too_old = is_too_old };
	size_t i;

	other = SIZE_MAX;

	node_count = count;
	rows = state_of_level(FEATURE_NEWEST);
	CU_ASSERT_PTR_NOT_NULL_FATAL(rows);
	for (i = 0; i < MEMBERS; i++) {
		members[i] = reconcile_new("n0", &calls);
		CU_ASSERT_PTR_NOT_NULL_FATAL(members[i]);
	}
	now_ms = 1000000;
	cluster_ms = 500000;
	entries = 0;
	for (i = 0; i < count; i++)
		nodes[i] = (struct findings){ .run = 1, .revision = 1,
			.begun_ms = now_ms - RECONCILE_GRACE_MS,
			.gap_ms = 30000 };
}

static void
end(void)
{
	size_t i;

	for (i = 0; i < node_count; i++)
		findings_free(&nodes[i]);
	for (i = 0; i < MEMBERS; i++)
		reconcile_free(members[i]);
	state_drop(rows);
}

static int
report(size_t node, size_t member, bool whole)
{
	char *bytes = findings_write(&nodes[node], now_ms, whole);
	int error;

	CU_ASSERT_PTR_NOT_NULL_FATAL(bytes);
	error = reconcile_store_report(members[member], name_of(node), bytes,
	    strlen(bytes), now_ms);
	free(bytes);
	return error;
}

static void
report_all(bool whole)
{
	size_t i, j;

	for (i = 0; i < node_count; i++)
		for (j = 0; j < MEMBERS; j++)
			CU_ASSERT_EQUAL(report(i, j, whole), 0);
}

static void
find(size_t node, enum fault_class class, const char *device)
{
	struct findings *findings = &nodes[node];
	struct finding_standing *standing;

	findings->standing = reallocarray(findings->standing,
	    findings->standing_count + 1, sizeof(*standing));
	CU_ASSERT_PTR_NOT_NULL_FATAL(findings->standing);
	standing = &findings->standing[findings->standing_count++];
	memset(standing, 0, sizeof(*standing));
	findings_set_place(&standing->place, name_of(node), device);
	standing->class = class;
	standing->since_ms = now_ms - 20000;
	standing->confidence_ppm = 990000;
	standing->value_milli = standing->threshold_milli = 1000;
	findings->revision++;
}

static void
reach(size_t node, int64_t number)
{
	struct findings *findings = &nodes[node];

	findings->reached = reallocarray(findings->reached,
	    findings->reached_count + 1, sizeof(*findings->reached));
	CU_ASSERT_PTR_NOT_NULL_FATAL(findings->reached);
	findings->reached[findings->reached_count] =
	    (struct finding_reached){ .class = FAULT_PREDICTED_DISK_FULL,
		.number = number, .at_ms = now_ms, .found_ms = now_ms };
	findings_set_place(&findings->reached[findings->reached_count++].place,
	    name_of(node), "disk");
	findings->revision++;
}

/* Apply an entry with the real rules, as if it came from the log. */
static void
apply(size_t member, struct entry *entry, enum reply expected)
{
	static struct made made;
	static char request[32];

	entries++;
	snprintf(request, sizeof(request), "w%u", ++requests);
	if (entry->request == NULL)
		entry->request = request;
	entry->cluster_ms = cluster_ms;
	entry->wall_ms = 1700000000000 + cluster_ms;
	entry->version = ENTRY_VERSION;
	make_entry(entry, &made);
	CU_ASSERT_EQUAL_FATAL(rules_apply(rows,
	    state_meta(rows)->applied_index + 1, 1, &made.entry, &changes),
	    0);
	CU_ASSERT_EQUAL(changes.result.reply, (int)expected);
	reconcile_record_result(members[member], &changes.result);
	CU_ASSERT_EQUAL_FATAL(rules_commit(rows, &changes), 0);
}

/* Apply all that a member proposes as leader.  Returns the entry count. */
static unsigned int
lead(size_t member)
{
	unsigned int before = entries;
	struct entry entry;

	while (reconcile_build_entry(members[member], rows, cluster_ms, now_ms,
	    &entry) && entries - before < 1000)
		apply(member, &entry, REPLY_OK);
	return entries - before;
}

static void
pass(int64_t ms)
{
	now_ms += ms;
	cluster_ms += ms;
}

static const struct row_fault *
fault_of(size_t node)
{
	return state_recent_fault_of(rows, FAULT_DISK_FULL, name_of(node),
	    "disk");
}

static void
put_node(size_t node, enum node_found state)
{
	struct row_node *row = calloc(1, sizeof(*row));

	CU_ASSERT_PTR_NOT_NULL_FATAL(row);
	snprintf(row->name, sizeof(row->name), "%s", name_of(node));
	row->state = state;
	row->state_ms = cluster_ms;
	strcpy(row->state_reason, "nobody hears it");
	CU_ASSERT_EQUAL(state_put(rows, ROW_TABLE_NODE, row), 0);
}

static void
each_node_has_its_own_faults(void)
{
	begin(3);
	find(1, FAULT_DISK_FULL, "disk");
	find(2, FAULT_DISK_FULL, "disk");
	report_all(true);
	CU_ASSERT_EQUAL(lead(0), 2);
	CU_ASSERT_PTR_NULL(fault_of(0));
	CU_ASSERT_STRING_EQUAL(fault_of(1)->node, "n1");
	CU_ASSERT_EQUAL(fault_of(2)->state, FAULT_STATE_OPEN);
	nodes[1].standing_count = 0;
	nodes[1].revision++;
	pass(SECOND_MS);
	report_all(true);
	CU_ASSERT_EQUAL(lead(0), 1);
	CU_ASSERT_EQUAL(fault_of(1)->state, FAULT_STATE_CLEARED);
	CU_ASSERT_EQUAL(fault_of(2)->state, FAULT_STATE_OPEN);
	end();
}

static void
new_leader_continues_with_existing_faults(void)
{
	begin(2);
	find(1, FAULT_DISK_FULL, "disk");
	report_all(true);
	CU_ASSERT_EQUAL(lead(0), 1);
	CU_ASSERT_EQUAL(lead(1), 0);
	nodes[1].standing_count = 0;
	nodes[1].revision++;
	pass(SECOND_MS);
	report_all(true);
	CU_ASSERT_EQUAL(lead(1), 1);
	CU_ASSERT_EQUAL(fault_of(1)->state, FAULT_STATE_CLEARED);
	end();
}

static int64_t
unforeseen(void)
{
	const struct row_accuracy *accuracy = state_accuracy(rows,
	    FAULT_PREDICTED_DISK_FULL);

	return accuracy == NULL ? 0 : accuracy->unforeseen;
}

static void
a_limit_that_was_reached_counts_once(void)
{
	begin(2);
	reach(1, 100);
	report_all(true);
	CU_ASSERT_EQUAL(lead(0), 1);
	CU_ASSERT_EQUAL(unforeseen(), 1);
	/* The next leader sees the same report and must not count it again. */
	CU_ASSERT_EQUAL(lead(1), 0);
	reach(1, 101);
	pass(SECOND_MS);
	/* Leadership changes before the old leader has proposed this one. */
	report_all(true);
	CU_ASSERT_EQUAL(lead(1), 1);
	CU_ASSERT_EQUAL(lead(0), 0);
	CU_ASSERT_EQUAL(unforeseen(), 2);
	end();
}

static void
faults_kept_without_report(void)
{
	begin(2);
	find(1, FAULT_DISK_FULL, "disk");
	report_all(true);
	CU_ASSERT_EQUAL(lead(0), 1);
	/* n1 stops reporting. */
	pass(RECONCILE_REFRESH_MS + SECOND_MS);
	CU_ASSERT_EQUAL(report(0, 0, true), 0);
	CU_ASSERT_EQUAL(lead(0), 0);
	CU_ASSERT_EQUAL(fault_of(1)->state, FAULT_STATE_OPEN);
	CU_ASSERT_FALSE(reconcile_is_cleared(members[0], rows, fault_of(1),
	    now_ms));
	/* n1 reports again, with the same finding. */
	CU_ASSERT_EQUAL(report(1, 0, false), 0);
	CU_ASSERT_EQUAL(lead(0), 1);
	end();
}

static const struct row_fault *
down_of(size_t node)
{
	return state_recent_fault_of(rows, FAULT_NODE_DOWN, name_of(node), "");
}

static void
a_node_that_is_down_is_a_fault(void)
{
	begin(2);
	put_node(0, NODE_UP);
	put_node(1, NODE_SUSPECT);
	CU_ASSERT_EQUAL(lead(0), 0);
	put_node(1, NODE_DOWN);
	CU_ASSERT_EQUAL(lead(0), 1);
	CU_ASSERT_PTR_NOT_NULL_FATAL(down_of(1));
	CU_ASSERT_EQUAL(down_of(1)->state, FAULT_STATE_OPEN);
	CU_ASSERT_STRING_EQUAL(down_of(1)->text, "nobody hears it");
	/* A new leader must not open the fault again. */
	CU_ASSERT_EQUAL(lead(1), 0);
	put_node(1, NODE_UP);
	CU_ASSERT_EQUAL(lead(1), 0);
	pass(10 * SECOND_MS);
	CU_ASSERT_EQUAL(lead(1), 1);
	CU_ASSERT_EQUAL(down_of(1)->state, FAULT_STATE_CLEARED);
	end();
}

static void
member_with_diverged_state_fault(void)
{
	const struct row_fault *fault;

	begin(3);
	put_node(0, NODE_UP);
	put_node(1, NODE_UP);
	other = 1;
	CU_ASSERT_EQUAL(lead(0), 1);
	fault = state_recent_fault_of(rows, FAULT_STATE_DIVERGED, "n1", "");
	CU_ASSERT_PTR_NOT_NULL_FATAL(fault);
	CU_ASSERT_EQUAL(fault->state, FAULT_STATE_OPEN);
	CU_ASSERT_EQUAL(lead(0), 0);
	other = SIZE_MAX;
	CU_ASSERT_EQUAL(lead(0), 1);
	CU_ASSERT_PTR_NULL(state_recent_fault_of(rows, FAULT_STATE_DIVERGED,
	    "n0", ""));
	end();
}

static void
downgraded_member_is_a_fault(void)
{
	const struct row_fault *fault;

	begin(3);
	put_node(0, NODE_UP);
	put_node(1, NODE_UP);
	downgraded = true;
	CU_ASSERT_EQUAL(lead(0), 1);
	pass(fault_kind_find(FAULT_SETUP_INVALID)->confirm_ms);
	CU_ASSERT_EQUAL(lead(0), 1);
	fault = state_recent_fault_of(rows, FAULT_SETUP_INVALID, "n1",
	    "version");
	CU_ASSERT_PTR_NOT_NULL_FATAL(fault);
	CU_ASSERT_EQUAL(fault->state, FAULT_STATE_OPEN);
	/* The node's own reports do not mention the fault. */
	report_all(true);
	CU_ASSERT_EQUAL(lead(0), 0);
	downgraded = false;
	CU_ASSERT_EQUAL(lead(0), 1);
	fault = state_recent_fault_of(rows, FAULT_SETUP_INVALID, "n1",
	    "version");
	CU_ASSERT_EQUAL(fault->state, FAULT_STATE_CLEARED);
	end();
}

static void
node_failure_resolves_prediction_once(void)
{
	const struct row_accuracy *accuracy;
	size_t i;

	begin(3);
	for (i = 1; i < 3; i++) {
		put_node(i, NODE_UP);
		nodes[i].ahead = calloc(1, sizeof(*nodes[i].ahead));
		CU_ASSERT_PTR_NOT_NULL_FATAL(nodes[i].ahead);
		findings_set_place(nodes[i].ahead, name_of(i), "");
		nodes[i].ahead_count = 1;
	}
	find(1, FAULT_PREDICTED_NODE_DOWN, "");
	nodes[1].standing[0].probability_ppm = 800000;
	nodes[1].standing[0].horizon_ms = 600000;
	report_all(true);
	CU_ASSERT_EQUAL(lead(0), 2);
	pass(20 * SECOND_MS);
	put_node(1, NODE_DOWN);
	put_node(2, NODE_DOWN);
	CU_ASSERT_EQUAL(lead(0), 4);
	CU_ASSERT_EQUAL(lead(1), 0);
	accuracy = state_accuracy(rows, FAULT_PREDICTED_NODE_DOWN);
	CU_ASSERT_PTR_NOT_NULL_FATAL(accuracy);
	CU_ASSERT_EQUAL(accuracy->hits, 1);
	/* The hit counts too, because its minor fault has notified nobody. */
	CU_ASSERT_EQUAL(accuracy->unforeseen, 2);
	end();
}

/* Report a prediction, and return its row. */
static const struct row_prediction *
predict_full_disk(bool shadow)
{
	find(0, FAULT_PREDICTED_DISK_FULL, "disk");
	nodes[0].standing[0].probability_ppm = 800000;
	nodes[0].standing[0].horizon_ms = 600000;
	nodes[0].standing[0].shadow = shadow;
	memset(nodes[0].standing[0].text, 'x', FINDINGS_TEXT_BYTES - 1);
	report_all(true);
	(void)lead(0);
	return state_prediction_of(rows, FAULT_PREDICTED_DISK_FULL, "n0",
	    "disk");
}

static void
shadow_prediction_needs_a_record(void)
{
	const struct row_prediction *one;
	int hits;

	begin(1);
	for (hits = 0; hits <= 3; hits++) {
		one = predict_full_disk(true);
		CU_ASSERT_PTR_NOT_NULL_FATAL(one);
		CU_ASSERT_EQUAL(one->unproven != 0, hits < 3);
		CU_ASSERT_EQUAL(state_count(rows, ROW_TABLE_FAULT), hits == 3);
		nodes[0].standing_count = 0;
		reach(0, hits + 1);
		report_all(true);
		(void)lead(0);
	}
	end();
}

static void
ended_prediction_is_withdrawn(void)
{
	const struct row_prediction *one;
	int64_t id;

	begin(1);
	id = predict_full_disk(false)->id;
	nodes[0].standing_count = 0;
	report_all(true);
	(void)lead(0);
	CU_ASSERT_EQUAL(prediction_outcome(state_prediction(rows, id)),
	    OUTCOME_WITHDRAWN);
	CU_ASSERT_EQUAL(lead(1), 0);
	/* If the trend resumes, so does the same prediction. */
	one = predict_full_disk(false);
	CU_ASSERT_TRUE(one->id == id &&
	    prediction_outcome(one) == OUTCOME_OPEN);
	end();
}

static void
other_faults_of_a_node_that_is_down_stay(void)
{
	begin(2);
	put_node(1, NODE_UP);
	find(1, FAULT_DISK_FULL, "disk");
	report_all(true);
	CU_ASSERT_EQUAL(lead(0), 1);
	put_node(1, NODE_DOWN);
	CU_ASSERT_EQUAL(lead(0), 1);
	nodes[1].standing_count = 0;
	pass(RECONCILE_REFRESH_MS / 2);
	report_all(true);
	CU_ASSERT_EQUAL(lead(0), 0);
	CU_ASSERT_EQUAL(fault_of(1)->state, FAULT_STATE_OPEN);
	put_node(1, NODE_UP);
	CU_ASSERT_EQUAL(lead(0), 1);
	CU_ASSERT_EQUAL(fault_of(1)->state, FAULT_STATE_CLEARED);
	end();
}

/* The leader still has the last report of n1, which has no row any more. */
static void
removed_node_has_no_faults(void)
{
	begin(2);
	find(1, FAULT_DISK_FULL, "disk");
	report_all(true);
	CU_ASSERT_EQUAL(lead(0), 1);
	put_node(0, NODE_UP);
	CU_ASSERT_EQUAL(lead(0), 1);
	CU_ASSERT_EQUAL(fault_of(1)->state, FAULT_STATE_CLEARED);
	find(1, FAULT_DISK_FULL, "another disk");
	report_all(true);
	CU_ASSERT_EQUAL(lead(0), 0);
	end();
}

static void
restarted_detectors_get_grace_period(void)
{
	begin(1);
	find(0, FAULT_DISK_FULL, "disk");
	report_all(true);
	CU_ASSERT_EQUAL(lead(0), 1);
	nodes[0].standing_count = 0;
	nodes[0].run++;
	nodes[0].begun_ms = now_ms;
	pass(SECOND_MS);
	report_all(true);
	CU_ASSERT_EQUAL(lead(0), 0);
	pass(RECONCILE_GRACE_MS);
	report_all(false);
	CU_ASSERT_EQUAL(lead(0), 1);
	CU_ASSERT_EQUAL(fault_of(0)->state, FAULT_STATE_CLEARED);
	end();
}

static void
freed_port_needs_short_grace_period(void)
{
	const struct row_fault *fault;

	begin(1);
	find(0, FAULT_LISTEN_FAILED, "router.listen");
	report_all(true);
	(void)lead(0);
	pass(40 * SECOND_MS);
	report_all(false);
	(void)lead(0);
	CU_ASSERT_EQUAL_FATAL(state_count(rows, ROW_TABLE_FAULT), 1);
	fault = state_at(rows, ROW_TABLE_FAULT, 0);
	CU_ASSERT_EQUAL(fault->state, FAULT_STATE_OPEN);
	nodes[0].standing_count = 0;
	nodes[0].run++;
	nodes[0].begun_ms = now_ms;
	pass(SECOND_MS);
	report_all(true);
	CU_ASSERT_EQUAL(lead(0), 0);
	pass(20 * SECOND_MS);
	report_all(false);
	CU_ASSERT_EQUAL(lead(0), 1);
	fault = state_at(rows, ROW_TABLE_FAULT, 0);
	CU_ASSERT_EQUAL(fault->state, FAULT_STATE_CLEARED);
	end();
}

static void
nodes_served_in_turn(void)
{
	char device[16];
	struct entry entry;
	int i;

	begin(2);
	for (i = 0; i < 50; i++) {
		snprintf(device, sizeof(device), "disk%d", i);
		find(0, FAULT_DISK_FULL, device);
	}
	find(1, FAULT_DISK_FULL, "disk");
	report_all(true);
	for (i = 0; i < 2; i++) {
		CU_ASSERT_TRUE_FATAL(reconcile_build_entry(members[0], rows,
		    cluster_ms, now_ms, &entry));
		apply(0, &entry, REPLY_OK);
	}
	CU_ASSERT_PTR_NOT_NULL(fault_of(1));
	end();
}

static void
heartbeat_needs_current_full_report(void)
{
	begin(1);
	CU_ASSERT_EQUAL(report(0, 0, false), -ESTALE);
	CU_ASSERT_EQUAL(report(0, 0, true), 0);
	CU_ASSERT_EQUAL(report(0, 0, false), 0);
	nodes[0].revision++;
	CU_ASSERT_EQUAL(report(0, 0, false), -ESTALE);
	reconcile_forget_node(members[0], "n0");
	reconcile_forget_node(members[0], "n7");
	CU_ASSERT_EQUAL(report(0, 0, false), -ESTALE);
	end();
}

static void
rejected_entry_retried_after_delay(void)
{
	struct entry entry;

	begin(2);
	find(0, FAULT_DISK_FULL, "disk");
	find(1, FAULT_DISK_FULL, "disk");
	report_all(true);
	CU_ASSERT_TRUE_FATAL(reconcile_build_entry(members[0], rows,
	    cluster_ms, now_ms, &entry));
	entry.caller.role = ROLE_OPERATOR;
	entry.caller.via = VIA_LOCAL;
	apply(0, &entry, REPLY_ROLE);
	CU_ASSERT_EQUAL(lead(0), 1);
	CU_ASSERT_PTR_NULL(fault_of(0));
	CU_ASSERT_PTR_NOT_NULL(fault_of(1));
	pass(RECONCILE_PAUSE_MS);
	report_all(false);
	(void)lead(0);
	CU_ASSERT_PTR_NOT_NULL(fault_of(0));
	end();
}

/* An older voter would reject the entry, and its state would diverge. */
static void
a_fault_waits_until_all_voters_know_its_class(void)
{
	const int64_t since = fault_class_level(FAULT_EMBEDDING_REFUSED);

	begin(2);
	set_level(rows, since - 1);
	find(1, FAULT_EMBEDDING_REFUSED, "llama3");
	report_all(true);
	CU_ASSERT_EQUAL(lead(0), 0);
	set_level(rows, since);
	CU_ASSERT_EQUAL(lead(0), 1);
	CU_ASSERT_PTR_NOT_NULL(state_recent_fault_of(rows,
	    FAULT_EMBEDDING_REFUSED, "n1", "llama3"));
	end();
}

static void
reports_of_many_nodes_all_processed(void)
{
	size_t i;

	begin(NODES_MAX);
	for (i = 0; i < node_count; i += 10)
		find(i, FAULT_DISK_FULL, "disk");
	report_all(true);
	CU_ASSERT_EQUAL(lead(0), NODES_MAX / 10);
	CU_ASSERT_EQUAL(lead(0), 0);
	for (i = 0; i < node_count; i++)
		CU_ASSERT_EQUAL(fault_of(i) != NULL, i % 10 == 0);
	end();
}

/* Store open minor faults that node 0 does not report. */
static void
fill_fault_table(void)
{
	struct state_meta meta = *state_meta(rows);
	struct row_fault *fault;

	for (int id = 1; id <= RULES_FAULTS_MAX; id++) {
		fault = calloc(1, sizeof(*fault));
		CU_ASSERT_PTR_NOT_NULL_FATAL(fault);
		*fault = (struct row_fault){ .id = id, .node = "n0",
			.target = "n0", .class = FAULT_PREDICTED_DISK_FULL,
			.state = FAULT_STATE_OPEN,
			.severity = DROVER_SEVERITY_MINOR };
		snprintf(fault->device, sizeof(fault->device), "%d", id);
		CU_ASSERT_EQUAL_FATAL(state_put(rows, ROW_TABLE_FAULT, fault),
		    0);
	}
	meta.applied_index = RULES_FAULTS_MAX;
	state_set_meta(rows, &meta);
}

static void
full_table_does_not_delay_a_crash(void)
{
	begin(2);
	fill_fault_table();
	find(1, FAULT_PREDICTED_DISK_FULL, "disk");
	CU_ASSERT_EQUAL(report(1, 0, true), 0);
	CU_ASSERT_EQUAL(lead(0), 0);
	find(1, FAULT_BACKEND_CRASH, "");
	CU_ASSERT_EQUAL(report(1, 0, true), 0);
	CU_ASSERT_EQUAL(lead(0), 1);
	CU_ASSERT_PTR_NOT_NULL(state_recent_fault_of(rows, FAULT_BACKEND_CRASH,
	    "n1", ""));
	end();
}

static void
crash_overtakes_the_end_of_a_storm(void)
{
	struct entry entry;

	begin(2);
	fill_fault_table();
	find(1, FAULT_BACKEND_CRASH, "");
	report_all(true);
	for (; members[0]->burst < 8; members[0]->burst++) {
		CU_ASSERT_TRUE_FATAL(reconcile_build_entry(members[0], rows,
		    cluster_ms, now_ms, &entry));
		apply(0, &entry, REPLY_OK);
	}
	CU_ASSERT_PTR_NOT_NULL(state_recent_fault_of(rows, FAULT_BACKEND_CRASH,
	    "n1", ""));
	end();
}

static void
check_nodes(int64_t ms)
{
	pass(ms);
	nodes[0].revision++;
	report_all(true);
	lead(0);
}

static void
prediction_gives_way_to_its_fault(void)
{
	const struct row_fault *predicted;

	begin(1);
	find(0, FAULT_PREDICTED_DISK_FULL, "disk");
	nodes[0].standing[0].horizon_ms = 7200000;
	nodes[0].standing[0].probability_ppm = 900000;
	strcpy(nodes[0].standing[0].text, "198 MiB free");
	check_nodes(SECOND_MS);
	pass(600000);
	/* The detector keeps its finding for another minute. */
	reach(0, 1);
	nodes[0].standing[0].probability_ppm = 0;
	check_nodes(SECOND_MS);
	CU_ASSERT_EQUAL(state_recent_fault_of(rows, FAULT_PREDICTED_DISK_FULL,
	    "n0", "disk")->end_ms, 0);
	find(0, FAULT_DISK_FULL, "disk");
	for (int i = 0; i < 2; i++) {
		check_nodes(SECOND_MS);
		CU_ASSERT_EQUAL(fault_of(0)->end_ms != 0, i);
		predicted = state_recent_fault_of(rows,
		    FAULT_PREDICTED_DISK_FULL, "n0", "disk");
		CU_ASSERT_NOT_EQUAL(predicted->end_ms, 0);
		CU_ASSERT_PTR_NOT_NULL(strstr(predicted->text, "came true"));
		nodes[0].standing_count = 1;
	}
	/* New growth is a new warning. */
	nodes[0].standing[0].probability_ppm = 900000;
	nodes[0].standing[0].since_ms = now_ms + 10 * SECOND_MS;
	check_nodes(20 * SECOND_MS);
	CU_ASSERT_EQUAL(state_recent_fault_of(rows, FAULT_PREDICTED_DISK_FULL,
	    "n0", "disk")->end_ms, 0);
	end();
}

static const struct suite_test tests[] = {
	{ "a prediction gives way to its fault",
	    prediction_gives_way_to_its_fault },
	{ "each node has its own faults", each_node_has_its_own_faults },
	{ "a new leader continues with existing faults",
	    new_leader_continues_with_existing_faults },
	{ "a limit that was reached counts once",
	    a_limit_that_was_reached_counts_once },
	{ "faults are kept without a report", faults_kept_without_report },
	{ "a node that is down is a fault", a_node_that_is_down_is_a_fault },
	{ "a member with diverged state is a fault",
	    member_with_diverged_state_fault },
	{ "a downgraded member is a fault", downgraded_member_is_a_fault },
	{ "other faults of a node that is down stay",
	    other_faults_of_a_node_that_is_down_stay },
	{ "restarted detectors get a grace period",
	    restarted_detectors_get_grace_period },
	{ "a freed port needs only a short grace period",
	    freed_port_needs_short_grace_period },
	{ "nodes are served in turn", nodes_served_in_turn },
	{ "a heartbeat needs a current full report",
	    heartbeat_needs_current_full_report },
	{ "a shadow prediction needs a record",
	    shadow_prediction_needs_a_record },
	{ "an ended prediction is withdrawn", ended_prediction_is_withdrawn },
	{ "a node failure resolves its prediction once",
	    node_failure_resolves_prediction_once },
	{ "a rejected entry is retried after a delay",
	    rejected_entry_retried_after_delay },
	{ "a fault waits until all voters know its class",
	    a_fault_waits_until_all_voters_know_its_class },
	{ "reports of many nodes are all processed",
	    reports_of_many_nodes_all_processed },
	{ "a removed node has no faults", removed_node_has_no_faults },
	{ "a full table does not delay a crash",
	    full_table_does_not_delay_a_crash },
	{ "a crash overtakes the end of a storm",
	    crash_overtakes_the_end_of_a_storm },
};

SUITE_MAIN("core-reconcile", tests)
