/*
 * Check how the console shows a cluster's leader, quorum, failed nodes and
 * stale data.
 */
#include <locale.h>
#include <math.h>
#include <string.h>

#include "cluster.h"
#include "input/command.h"
#include "status/faults.h"
#include "status/quorum.h"
#include "status/node_health.h"
#include "tests/unit/suite.h"

#define SECOND_NS	INT64_C(1000000000)

static struct stage stage;

static void
begin(void)
{
	setlocale(LC_CTYPE, "C.UTF-8");
	cluster_open(&stage, 80, 24, GLYPH_MODE_BLOCK);
}

static void
what_needs_a_look_stands_first(void)
{
	begin();
	CU_ASSERT_EQUAL(stage_row_of(&stage, " n4 "), 4);
	CU_ASSERT_EQUAL(stage_row_of(&stage, "  n2 "), 5);
	CU_ASSERT_EQUAL(stage_row_of(&stage, "  n3 "), 6);
	CU_ASSERT_EQUAL(stage_row_of(&stage, "  n5 "), 7);
	CU_ASSERT_EQUAL(stage_row_of(&stage, "  n1 "), 8);
	/* The reason and the runbook are shown without a key press. */
	CU_ASSERT(stage_shows(&stage, "down since 00:05, 7m00s: not heard"));
	CU_ASSERT(stage_shows(&stage, "m drover-node-down"));
	stage_type(&stage, "m");
	CU_ASSERT_STRING_EQUAL(stage.ui.want_page, "drover-node-down(7)");
	stage_close(&stage);
}

static void
a_drained_node_may_be_down(void)
{
	struct drover_node_row *node;

	begin();
	node = cluster_node(&stage, "n5");
	CU_ASSERT_EQUAL(node_health_severity(node), DROVER_SEVERITY_INFO);
	node->state = DROVER_NODE_STATE_DOWN;
	CU_ASSERT_EQUAL(node_health_severity(node), DROVER_SEVERITY_INFO);
	/* A node that is waiting for its drain is still in service. */
	node->drain = DROVER_NODE_DRAIN_WAITING;
	CU_ASSERT_EQUAL(node_health_severity(node), DROVER_SEVERITY_MAJOR);
	node->drain = DROVER_NODE_DRAIN_NONE;
	CU_ASSERT_EQUAL(node_health_severity(node), DROVER_SEVERITY_MAJOR);
	stage_close(&stage);
}

static void
a_dead_leader_leads_no_more(void)
{
	struct quorum quorum;

	begin();
	quorum = quorum_of(&stage.model);
	CU_ASSERT_STRING_EQUAL(quorum.cluster, "prod-eu");
	CU_ASSERT_STRING_EQUAL(quorum.leader, "n1");
	CU_ASSERT_EQUAL(quorum.voters, 3);
	CU_ASSERT_EQUAL(quorum.reachable, 2);
	CU_ASSERT_EQUAL(quorum.needed, 2);
	CU_ASSERT(quorum_decides(&quorum));
	/* n1's row still claims leadership, but the local node's view wins. */
	cluster_node(&stage, "n1")->state = DROVER_NODE_STATE_DOWN;
	cluster_member(&stage, "n2")->leader[0] = '\0';
	quorum = quorum_of(&stage.model);
	CU_ASSERT_STRING_EQUAL(quorum.leader, "");
	CU_ASSERT_EQUAL(quorum.reachable, 1);
	CU_ASSERT_FALSE(quorum_decides(&quorum));
	stage_draw(&stage);
	CU_ASSERT(stage_shows(&stage, "!no leader  quorum 1/3"));
	stage_close(&stage);
}

/* A removed node reaches no members, but must not report a lost quorum. */
static void
who_was_removed_has_lost_no_quorum(void)
{
	begin();
	cluster_node(&stage, "n1")->state = DROVER_NODE_STATE_UNKNOWN;
	cluster_member(&stage, "n1")->role = DROVER_MEMBER_ROLE_STOPPED;
	cluster_member(&stage, "n2")->role = DROVER_MEMBER_ROLE_REMOVED;
	cluster_member(&stage, "n2")->leader[0] = '\0';
	CU_ASSERT(quorum_of(&stage.model).removed);
	stage_draw(&stage);
	CU_ASSERT(stage_shows(&stage, "!removed from the cluster"));
	CU_ASSERT_FALSE(stage_shows(&stage, "no leader"));
	CU_ASSERT_FALSE(stage_shows(&stage, "quorum"));
	stage_close(&stage);
}

static void
a_node_without_a_log_believes_who_is_furthest(void)
{
	struct quorum quorum;

	begin();
	cluster_node(&stage, "n2")->here = false;
	cluster_node(&stage, "n5")->here = true;
	cluster_member(&stage, "n2")->term = 5;
	strcpy(cluster_member(&stage, "n2")->leader, "n2");
	quorum = quorum_of(&stage.model);
	CU_ASSERT_STRING_EQUAL(quorum.leader, "n2");
	CU_ASSERT_EQUAL(quorum.term, 5);
	stage_close(&stage);
}

static void
clear_trouble(void)
{
	struct drover_fault_row *fault = NULL;
	struct drover_plan_row *plan = NULL;

	while ((fault = (struct drover_fault_row *)model_next(&stage.model,
	    DROVER_TABLE_FAULT, fault)) != NULL)
		fault->state = DROVER_FAULT_STATE_CLEARED;
	while ((plan = (struct drover_plan_row *)model_next(&stage.model,
	    DROVER_TABLE_PLAN, plan)) != NULL)
		plan->state = DROVER_PLAN_STATE_SUPERSEDED;
}

/* Only the local node's values keep being updated. */
static void
values_that_stay_away_are_said_to_be_old(void)
{
	int i;

	begin();
	cluster_node(&stage, "n4")->drain = DROVER_NODE_DRAIN_DONE;
	cluster_node(&stage, "n4")->severity = DROVER_SEVERITY_INFO;
	cluster_node(&stage, "n2")->severity = DROVER_SEVERITY_INFO;
	cluster_node(&stage, "n3")->state = DROVER_NODE_STATE_UP;
	/* An open fault would take precedence over stale data. */
	CU_ASSERT_FALSE(stage_shows(&stage, "\342\227\217 ok"));
	clear_trouble();
	stage_draw(&stage);
	CU_ASSERT(stage_shows(&stage, "\342\227\217 ok"));
	for (i = 0; i < 20; i++) {
		stage.model.now_ns += SECOND_NS;
		cluster_node(&stage, "n2")->sampled = stage.model.now_ns;
		model_note(&stage.model);
		stage_draw(&stage);
		CU_ASSERT_EQUAL(stage_shows(&stage, "others "), i >= 9);
	}
	CU_ASSERT(stage_shows(&stage, "warning  others 20s old"));
	cluster_node(&stage, "n1")->sampled = stage.model.now_ns;
	model_note(&stage.model);
	stage_draw(&stage);
	CU_ASSERT_FALSE(stage_shows(&stage, "others "));
	stage_close(&stage);
}

static void
a_node_that_is_down_has_no_values(void)
{
	begin();
	command_run(&stage.ui, "node n4");
	stage_draw(&stage);
	CU_ASSERT(stage_shows(&stage, "as of 00:05:02"));
	CU_ASSERT(stage_shows(&stage, "down since 00:05"));
	CU_ASSERT(stage_shows(&stage, "qwen2.5:32b"));
	CU_ASSERT_FALSE(stage_shows(&stage, "load 1m"));
	command_run(&stage.ui, "node n1");
	stage_draw(&stage);
	CU_ASSERT(stage_shows(&stage, "load 1m"));
	stage_close(&stage);
}

/* The event about n4 was reported by the leader. */
static void
an_event_leads_to_the_node_that_it_is_about(void)
{
	begin();
	stage_type(&stage, "6jj");
	CU_ASSERT(stage_shows(&stage, "!major    n4 node.down not heard"));
	stage_type(&stage, "\r");
	CU_ASSERT_STRING_EQUAL(stage.ui.node, "n4");
	stage_close(&stage);
}

/* A member that is still catching up may misreport its own Raft role. */
static void
voters_are_those_that_the_cluster_has(void)
{
	begin();
	cluster_member(&stage, "n4")->kind = DROVER_MEMBER_KIND_VOTER;
	cluster_node(&stage, "n4")->state = DROVER_NODE_STATE_UP;
	cluster_node(&stage, "n3")->state = DROVER_NODE_STATE_UP;
	CU_ASSERT_EQUAL(quorum_of(&stage.model).reachable, 3);
	stage_type(&stage, "8");
	CU_ASSERT(stage_shows(&stage, "standby  "));
	stage_close(&stage);
}

static void
without_a_name_the_node_of_the_segment_is_meant(void)
{
	begin();
	command_run(&stage.ui, "node");
	stage_draw(&stage);
	CU_ASSERT(stage_shows(&stage, " n2  "));
	stage_close(&stage);
}

static void
e_finds_the_member_whose_state_differs(void)
{
	begin();
	cluster_node(&stage, "n3")->state = DROVER_NODE_STATE_UP;
	cluster_node(&stage, "n4")->state = DROVER_NODE_STATE_UP;
	stage_type(&stage, "8e");
	CU_ASSERT_EQUAL(stage.ui.list[SCREEN_CONSENSUS].cursor, 0);
	cluster_member(&stage, "n3")->diverged = true;
	stage_type(&stage, "e");
	CU_ASSERT_EQUAL(stage.ui.list[SCREEN_CONSENSUS].cursor, 3);
	CU_ASSERT(stage_shows(&stage, "its state has diverged"));
	stage_close(&stage);
}

/* A long fault text wraps onto a second line, followed by the runbook. */
static void
the_whole_of_what_is_wrong_is_shown(void)
{
	struct drover_fault_row *fault;

	begin();
	stage_type(&stage, "2");
	fault = (struct drover_fault_row *)model_row(&stage.model,
	    DROVER_TABLE_FAULT, 0);
	CU_ASSERT_PTR_NOT_NULL_FATAL(fault);
	strcpy(fault->text, "no connection to 127.0.0.1:11434 was taken for "
	    "ten seconds; not mended: drover could do it by a restart");
	stage_type(&stage, "g");
	stage_type(&stage, "2");
	CU_ASSERT(stage_shows(&stage, "by a restart"));
	CU_ASSERT(stage_shows(&stage, "runbook: "));
	stage_close(&stage);
}

static void
a_fault_follows_its_cause(void)
{
	struct drover_fault_row cause = { .id = 901,
		.state = DROVER_FAULT_STATE_OPEN,
		.severity = DROVER_SEVERITY_MAJOR };
	struct drover_fault_row made = cause, other = cause;

	made.id = 902;
	made.cause = cause.id;
	made.severity = DROVER_SEVERITY_CRITICAL;
	other.id = 903;
	other.severity = DROVER_SEVERITY_MINOR;
	begin();
	model_add(&stage.model, DROVER_TABLE_FAULT, &cause);
	CU_ASSERT(fault_order(&stage.model, &cause, &made) < 0);
	CU_ASSERT(fault_order(&stage.model, &made, &other) < 0);
	stage_close(&stage);
}

static int
rows_with(const char *text)
{
	int count = 0, y;

	/* Erase each matching row, so that the next one is found. */
	while ((y = stage_row_of(&stage, text)) >= 0) {
		grid_print(&stage.grid, y, 0, ROLE_TEXT, "%*s",
		    stage.grid.width, "");
		count++;
	}
	return count;
}

static void
what_is_unusual_is_said_once(void)
{
	struct drover_fault_row fault = { .id = 901, .class = "unusual",
		.target = "n9", .node = "n9", .text = "psi_x, load1",
		.state = DROVER_FAULT_STATE_OPEN };
	struct drover_node_row node = { .name = "n9",
		.state = DROVER_NODE_STATE_UP };
	int width;

	setlocale(LC_CTYPE, "C.UTF-8");
	for (width = 80; width <= 200; width += 120) {
		stage_open(&stage, width, 24, GLYPH_MODE_ASCII);
		model_add(&stage.model, DROVER_TABLE_FAULT, &fault);
		model_add(&stage.model, DROVER_TABLE_NODE, &node);
		ui_show_node(&stage.ui, "n9");
		stage_draw(&stage);
		stage_type(&stage, "j");
		CU_ASSERT(stage_shows(&stage, "unusual: psi_x, load1"));
		CU_ASSERT_EQUAL(rows_with("psi_x"), 1);
		stage_close(&stage);
	}
}

static const struct suite_test tests[] = {
	{"what is unusual is said once", what_is_unusual_is_said_once},
	{ "a fault follows its cause", a_fault_follows_its_cause },
	{"the whole of what is wrong is shown",
	    the_whole_of_what_is_wrong_is_shown},
	{"what needs a look stands first", what_needs_a_look_stands_first},
	{"a drained node may be down", a_drained_node_may_be_down},
	{"a dead leader leads no more", a_dead_leader_leads_no_more},
	{"who was removed has lost no quorum",
	    who_was_removed_has_lost_no_quorum},
	{"a node without a log believes who is furthest",
	    a_node_without_a_log_believes_who_is_furthest},
	{"values that stay away are said to be old",
	    values_that_stay_away_are_said_to_be_old},
	{"a node that is down has no values",
	    a_node_that_is_down_has_no_values},
	{"an event leads to the node that it is about",
	    an_event_leads_to_the_node_that_it_is_about},
	{"voters are those that the cluster has",
	    voters_are_those_that_the_cluster_has},
	{"without a name the node of the segment is meant",
	    without_a_name_the_node_of_the_segment_is_meant},
	{"e finds the member whose state differs",
	    e_finds_the_member_whose_state_differs},
};

SUITE_MAIN("ui-nodes", tests)
