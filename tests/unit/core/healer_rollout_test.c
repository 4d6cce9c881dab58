/*
 * Test that a rollout is judged by what its clients get, with the real rules.
 * Every step succeeds.  Time is virtual.
 */
#include "tests/unit/core/rollout_stage.h"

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

/* No list of the latest requests has more than two of these failures. */
static void
direct_results_outlast_their_rows(void)
{
	for (int is_vague = 0; is_vague <= 1; is_vague++) {
		set_up(DIRECT, 1000);
		servers[0].new_fails = is_vague ? 20 : 9;
		servers[0].is_vague = is_vague;
		begin_rollout();
		check_stopped("+n1", is_vague ? "3 of 3" : "to n1/a failed");
		tear_down();
	}
}

static void
unknown_results_prove_nothing(void)
{
	set_up(DIRECT, 1000);
	servers[0].is_vague = true;
	begin_rollout();
	check_finished();
	CU_ASSERT_PTR_NOT_NULL(strstr(find_plan(0)->end_reason,
	    "no client request has confirmed"));
	tear_down();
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
	{ "direct results outlast their rows",
	    direct_results_outlast_their_rows },
	{ "unknown results prove nothing", unknown_results_prove_nothing },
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
