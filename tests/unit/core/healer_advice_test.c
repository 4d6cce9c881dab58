/*
 * Test in virtual time that a lower limit is proposed only if it can help, and
 * that alerts are true while plans are replaced or rejected.
 */
#include <math.h>
#include <string.h>

#include "core/heal/impact.h"
#include "core/notify/notice.h"
#include "lib/json_get.h"
#include "rules/fault.h"
#include "tests/unit/core/door.h"
#include "tests/unit/core/repair_fixture.h"
#include "tests/unit/core/rows.h"
#include "tests/unit/suite.h"

#define LOWER	"policies:\n  - {name: all, allow: limit.lower}\n"
#define RESTART	"policies:\n  - {name: all, allow: backend.restart}\n"

static struct notices notices;
static struct fault_notice notice;
static char title[NOTICE_TITLE_BYTES];

static struct drover_backend_row *
get_backend(const char *node)
{
	struct drover_backend_row *row;

	TABLE_IMAGE_EACH(row, &backends)
		if (strcmp(row->node, node) == 0)
			return row;
	abort();
}

/* The routers send concurrent requests to n2, and n3 has the model too. */
static void
set_up_pair(void)
{
	struct drover_request_row request = { .backend_node = "n2",
		.backend = "a", .model = "big",
		.state = DROVER_REQUEST_STATE_RUNNING };

	set_up(FEATURE_NEWEST, LOWER);
	CU_ASSERT_EQUAL(table_image_name(&requests, "1", &request), 0);
	CU_ASSERT_EQUAL(table_image_name(&requests, "2", &request), 0);
	publish_backend("n3", DROVER_BACKEND_STATE_UP, 0);
	add_replica("n3", "big", DROVER_MODEL_STATE_LOADED);
}

static size_t
count_plans_for(enum fault_class class, double busy, double in_flight,
    double queued)
{
	size_t count = 0;

	set_up_pair();
	get_backend("n3")->slots_busy = busy;
	get_backend("n3")->in_flight = in_flight;
	get_backend("n3")->queued = queued;
	find(class, "n2/a", "");
	advance(60000);
	for (size_t i = 0; i < count_plans(); i++)
		count += plan_at(i)->strategy == STRATEGY_LIMIT_LOWER;
	tear_down();
	return count;
}

static void
test_lower_limit_needs_free_slot(void)
{
	CU_ASSERT_EQUAL(count_plans_for(FAULT_CAP_SATURATED, 3, 3, 0), 1);
	CU_ASSERT_EQUAL(count_plans_for(FAULT_CAP_SATURATED, 4, NAN, 0), 0);
	CU_ASSERT_EQUAL(count_plans_for(FAULT_CAP_SATURATED, NAN, 4, 0), 0);
	CU_ASSERT_EQUAL(count_plans_for(FAULT_CAP_SATURATED, 3, 3, 1), 0);
	/* Neither of these has a queue that the plan would lengthen. */
	CU_ASSERT_EQUAL(count_plans_for(FAULT_CAP_KVPRESSURE, 4, 4, 0), 1);
	CU_ASSERT_EQUAL(count_plans_for(FAULT_BACKEND_SLOW, 4, 4, 0), 1);
}

static void
test_lower_limit_is_withdrawn(void)
{
	json_t *impact;

	set_up_pair();
	find(FAULT_CAP_SATURATED, "n2/a", "");
	advance(5000);
	impact = impact_preview(&healer, door.state, last_plan());
	CU_ASSERT_PTR_NOT_NULL(strstr(json_get_text(impact, "text"),
	    "n2/a serves fewer routed requests"));
	json_decref(impact);
	get_backend("n3")->slots_busy = 4;
	advance(5000);
	CU_ASSERT_EQUAL(last_plan()->state, PLAN_STATE_PROPOSED);
	get_backend("n3")->slots_busy = 3;
	find(FAULT_CAP_SATURATED, "n3/a", "");
	advance(60000);
	CU_ASSERT_EQUAL(count_plans(), 1);
	CU_ASSERT_EQUAL(last_plan()->state, PLAN_STATE_SUPERSEDED);
	tear_down();
}

static bool
is_outdated(void *context, const struct row_plan *plan)
{
	return context != NULL || healer_will_replace(&healer, door.state,
	    plan);
}

/* Deliver the notification that is due, if any.  See above for "context". */
static bool
deliver(int severity, void *context)
{
	static char all[] = "*", none[] = "";
	struct config_notify_entry entry = { .class = all, .node = all,
		.quiet = none, .severity = severity };
	struct notices_now now = { .entry = &entry, .state = door.state,
		.backends = &backends, .now_ms = shared_time_ms(healer.shared),
		.is_outdated = is_outdated, .context = context };

	if (!notices_next(&notices, &now, &notice))
		return false;
	notices_went(&notices, &notice, true, now.now_ms);
	notice_title(&notice, title);
	return true;
}

static void
propose_restart(void)
{
	set_up(FEATURE_NEWEST, RESTART);
	find(FAULT_BACKEND_CRASH, "n2/a", "");
	advance(20000);
	CU_ASSERT_EQUAL_FATAL(last_plan()->state, PLAN_STATE_PROPOSED);
}

static void
finish(void)
{
	notices_free(&notices);
	tear_down();
}

/* The entry that makes the fault critical also outdates its plan. */
static void
test_alert_names_new_plan(void)
{
	struct row_fault fault;

	propose_restart();
	CU_ASSERT_FALSE(deliver(CONFIG_NOTIFY_CRITICAL, NULL));
	spare_milli = 0;
	fault = *only_fault();
	fault.severity = DROVER_SEVERITY_CRITICAL;
	fault.revision++;
	put(ROW_TABLE_FAULT, &fault);
	CU_ASSERT_FALSE(deliver(CONFIG_NOTIFY_CRITICAL, NULL));
	advance(STEP_MS);
	CU_ASSERT_EQUAL(last_plan()->state, PLAN_STATE_SUPERSEDED);
	CU_ASSERT_FALSE(deliver(CONFIG_NOTIFY_CRITICAL, NULL));
	advance(STEP_MS);
	CU_ASSERT_TRUE(deliver(CONFIG_NOTIFY_CRITICAL, NULL));
	CU_ASSERT_EQUAL(notice.plan, plan_at(1)->id);
	finish();
}

/* The severity is logged with the next refresh of the evidence. */
static void
test_alert_awaits_imminent_severity(void)
{
	int64_t due_ms;

	propose_restart();
	spare_milli = 0;
	CU_ASSERT_FALSE(healer_will_replace(&healer, door.state, last_plan()));
	due_ms = only_fault()->last_ms + RECONCILE_REFRESH_MS;
	advance(due_ms - shared_time_ms(healer.shared) - STEP_MS);
	CU_ASSERT_EQUAL(count_plans(), 1);
	for (int i = 0; i < 10 && !deliver(CONFIG_NOTIFY_MAJOR, NULL); i++)
		advance(STEP_MS);
	CU_ASSERT_EQUAL(notice.plan, plan_at(1)->id);
	finish();
}

static void
test_alert_is_not_held_forever(void)
{
	propose_restart();
	CU_ASSERT_FALSE(deliver(CONFIG_NOTIFY_MAJOR, &notices));
	advance(9500);
	CU_ASSERT_FALSE(deliver(CONFIG_NOTIFY_MAJOR, &notices));
	advance(STEP_MS);
	CU_ASSERT_TRUE(deliver(CONFIG_NOTIFY_MAJOR, &notices));
	finish();
}

static void
reject_restart(bool is_forgotten)
{
	propose_restart();
	CU_ASSERT_TRUE(deliver(CONFIG_NOTIFY_MAJOR, NULL));
	decide(ENTRY_PLAN_REJECT, last_plan());
	if (is_forgotten)
		strcpy(get_backend("n2")->name, "other");
	clear_findings();
	advance(2000);
	CU_ASSERT_TRUE(deliver(CONFIG_NOTIFY_MAJOR, NULL));
	CU_ASSERT_EQUAL(notice.kind, NOTICE_OVER);
}

static void
test_retired_server_is_not_resolved(void)
{
	reject_restart(true);
	CU_ASSERT_STRING_EQUAL(title, "dismissed: backend.crash of n2/a");
	CU_ASSERT_PTR_NOT_NULL(strstr(notice.text, "; not repaired: P"));
	finish();
	/* The operator has started the server by hand instead. */
	reject_restart(false);
	CU_ASSERT_STRING_EQUAL(title, "resolved: backend.crash of n2/a");
	finish();
}

static void
end_placement_after(int64_t span_ms)
{
	struct row_fault fault = { .id = 7, .class = FAULT_PLACEMENT_SHORT,
		.state = FAULT_STATE_ESCALATED, .node = "n2", .target = "n2/a",
		.severity = DROVER_SEVERITY_MAJOR, .since_ms = 1,
		.open_ms = 1 };
	struct row_plan plan = { .id = 8, .fault = 7, .target = "n2/a",
		.state = PLAN_STATE_REJECTED,
		.strategy = STRATEGY_MODEL_PLACE };

	set_up(FEATURE_NEWEST, DEFAULTS);
	advance(1000);
	put(ROW_TABLE_FAULT, &fault);
	CU_ASSERT_TRUE(deliver(CONFIG_NOTIFY_MAJOR, NULL));
	plan.end_ms = shared_time_ms(healer.shared);
	put(ROW_TABLE_PLAN, &plan);
	advance(span_ms);
	fault.state = FAULT_STATE_CLEARED;
	fault.end_ms = shared_time_ms(healer.shared);
	put(ROW_TABLE_FAULT, &fault);
	CU_ASSERT_TRUE(deliver(CONFIG_NOTIFY_MAJOR, NULL));
	finish();
}

static void
test_rejected_placement_is_not_resolved(void)
{
	end_placement_after(2000);
	CU_ASSERT_STRING_EQUAL(title, "dismissed: placement.short of n2/a");
	end_placement_after(60000);
	CU_ASSERT_STRING_EQUAL(title, "resolved: placement.short of n2/a");
}

static const struct suite_test tests[] = {
	{ "a lower limit needs a free slot elsewhere",
	    test_lower_limit_needs_free_slot },
	{ "its plan is withdrawn when the others are saturated too",
	    test_lower_limit_is_withdrawn },
	{ "an alert names the plan that replaces an outdated one",
	    test_alert_names_new_plan },
	{ "an alert waits for an imminent change of severity",
	    test_alert_awaits_imminent_severity },
	{ "an alert is not held forever", test_alert_is_not_held_forever },
	{ "a retired server is not reported as resolved",
	    test_retired_server_is_not_resolved },
	{ "a rejected placement is not reported as resolved",
	    test_rejected_placement_is_not_resolved },
};

SUITE_MAIN("healer advice", tests)
