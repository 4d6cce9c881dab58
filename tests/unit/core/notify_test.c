/* Test the leader's handling of deliveries that take time, in virtual time. */
#include <stdlib.h>

#include <drover/enums.h>

#include "core/notify/notifier.h"
#include "core/state/shared_marks.h"
#include "detect/fault.h"
#include "lib/json_get.h"
#include "rules/fault.h"
#include "rules/plan.h"
#include "rules/strategy.h"
#include "tests/unit/core/door.h"
#include "tests/unit/scratch.h"
#include "tests/unit/suite.h"

static json_int_t last_order;
static unsigned int orders;
static struct consensus_status log_status;
static bool is_recorded;	/* the audit log has the fault's report */
static char place[SCRATCH_BYTES];
static struct config *config;
static uv_loop_t loop;

void	__wrap_outlets_handle_order(struct notifier *notify, const char *leader,
	    const json_t *order);
__typeof__(state_audit_read) __wrap_state_audit_read;
__typeof__(consensus_status) __wrap_consensus_status;

/* Leave the order in progress until finish_delivery() is called. */
void
__wrap_outlets_handle_order(struct notifier *notify, const char *leader,
    const json_t *order)
{
	(void)notify;
	(void)leader;
	last_order = json_get_integer(order, "order");
	orders++;
}

int
__wrap_state_audit_read(struct state *state,
    const struct state_audit_query *query,
    int (*visit)(void *context, const struct row_audit *row), void *context)
{
	static const struct row_audit row = { .at_ms = 1500,
		.notice_kind = DELIVERY_OPEN, .notice_receiver = "phone",
		.notice_severity = -1 };

	(void)state;
	(void)query;
	return is_recorded ? visit(context, &row) : 0;
}

void
__wrap_consensus_status(struct consensus *consensus,
    struct consensus_status *status)
{
	(void)consensus;
	*status = log_status;
}

/* Replace shared_marks.c, which cannot be linked together with door.c. */
int
mark_write(const struct shared *shared, const char *name, const char *text)
{
	(void)shared;
	(void)name;
	(void)text;
	return 0;
}

static void
finish_delivery(struct notifier *notify)
{
	notifier_send(notify, "n1", json_pack("{s:s, s:I, s:s}",
	    "type", "result", "order", last_order, "problem", ""));
}

static struct row_fault *
put_fault(void)
{
	struct row_fault *fault = malloc(sizeof(*fault));

	if (fault == NULL)
		abort();
	*fault = (struct row_fault){ .id = 7, .class = FAULT_BACKEND_CRASH,
		.state = FAULT_STATE_ESCALATED, .node = "n1", .target = "n1/a",
		.severity = DROVER_SEVERITY_MAJOR, .first_ms = 1000,
		.since_ms = 1000, .open_ms = 1000 };
	CU_ASSERT_EQUAL(state_put(door.state, ROW_TABLE_FAULT, fault), 0);
	return fault;
}

static void
put_failed_plan(void)
{
	struct row_plan *plan = malloc(sizeof(*plan));

	if (plan == NULL)
		abort();
	*plan = (struct row_plan){ .id = 8, .fault = 7, .proposed_ms = 2000,
		.strategy = STRATEGY_BACKEND_RESTART,
		.state = PLAN_STATE_FAILED, .end_ms = door.now_ms };
	CU_ASSERT_EQUAL(state_put(door.state, ROW_TABLE_PLAN, plan), 0);
}

/* Start a leader that has yet to apply that many entries. */
static struct notifier *
start_leader(uint64_t unapplied)
{
	static const char text[] = "notify:\n"
	    "  - {name: phone, command: /bin/true, delay: 0s}\n";
	static struct peers peers;
	struct config_errors errors = { 0 };
	struct notifier *notify;

	orders = 0;
	is_recorded = false;
	log_status = (struct consensus_status){ .term = 2, .applied_index = 40,
		.last_index = 40 + unapplied };
	CU_ASSERT_EQUAL_FATAL(config_load_text(&config, "test", text,
	    sizeof(text) - 1, &errors), 0);
	CU_ASSERT_EQUAL_FATAL(uv_loop_init(&loop), 0);
	scratch_make(place, "core-notify");
	door_open(FEATURE_NEWEST);
	notify = notify_make(&(struct notify_options){ .loop = &loop,
	    .shared = &door.members[0], .node = "n1", .leader = "n1",
	    .state_directory = place, .peers = &peers });
	CU_ASSERT_PTR_NOT_NULL_FATAL(notify);
	return notify;
}

static void
stop_leader(struct notifier *notify)
{
	notify_free(notify);
	door_close();
	scratch_remove(place);
	CU_ASSERT_EQUAL(uv_loop_close(&loop), 0);
	config_free(config);
}

static void
failure_during_delivery_is_reported(void)
{
	struct notifier *notify = start_leader(0);

	put_fault();
	notify_poll(notify, config, NULL);
	CU_ASSERT_EQUAL(orders, 1);
	door.now_ms += 5000;
	put_failed_plan();
	door.now_ms += 5000;
	finish_delivery(notify);
	notify_poll(notify, config, NULL);
	CU_ASSERT_EQUAL(orders, 2);
	finish_delivery(notify);
	notify_poll(notify, config, NULL);
	CU_ASSERT_EQUAL(orders, 2);
	stop_leader(notify);
}

/* Return the number of notifications after a report is applied late. */
static unsigned int
inherit_report(bool has_ended)
{
	struct notifier *notify = start_leader(1);
	struct row_fault *fault = put_fault();

	door.now_ms += 5000;
	if (has_ended) {
		fault->state = FAULT_STATE_RESOLVED;
		fault->end_ms = 2000;
	}
	notify_poll(notify, config, NULL);
	is_recorded = true;
	log_status.applied_index++;
	log_status.last_index++;
	notify_poll(notify, config, NULL);
	stop_leader(notify);
	return orders;
}

static void
new_leader_awaits_inherited_records(void)
{
	CU_ASSERT_EQUAL(inherit_report(false), 0);
	CU_ASSERT_EQUAL(inherit_report(true), 1);
}

static void
stalled_log_only_delays_reports(void)
{
	struct notifier *notify = start_leader(1);

	put_fault();
	notify_poll(notify, config, NULL);
	CU_ASSERT_EQUAL(orders, 0);
	loop.time += 10000;
	notify_poll(notify, config, NULL);
	CU_ASSERT_EQUAL(orders, 1);
	stop_leader(notify);
}

static void
loss_of_leader_follows_clock(void)
{
	static const struct config_notify_entry plain, pager = {
		.form = CONFIG_NOTIFY_PAGERDUTY };
	struct notifier *notify = start_leader(1);
	struct outlet *outlets = notify->outlets;
	int64_t start_ms = notify->changed_ms;

	for (int i = 0; i < 2; i++)
		outlets[i] = (struct outlet){ .notify = notify,
		    .entry = i == 0 ? &plain : &pager, .lost_ms = start_ms };
	/* The clock has been set forward by an hour. */
	notify->clock_offset_ms -= 3600000;
	for (int i = 0; i < 2; i++)
		leader_loss_update(notify, &(struct notify_nobody){
		    .since_ms = start_ms + 3600000 });
	CU_ASSERT_EQUAL(notify->changed_ms, start_ms + 3600000);
	CU_ASSERT_EQUAL(outlets[1].lost_ms, start_ms);
	CU_ASSERT_EQUAL(outlets[0].lost_ms, start_ms + 3600000);
	outlets[0].lost_ms = 0;
	leader_loss_load(&outlets[0]);
	CU_ASSERT_EQUAL(outlets[0].lost_ms, start_ms + 3600000);
	outlets[0] = outlets[1] = (struct outlet){ .lost_ms = 0 };
	stop_leader(notify);
}

static const struct suite_test tests[] = {
	{ "the loss of the leader follows a step of the clock",
	    loss_of_leader_follows_clock },
	{ "a failure during a delivery is reported",
	    failure_during_delivery_is_reported },
	{ "a new leader awaits the records that it has inherited",
	    new_leader_awaits_inherited_records },
	{ "a stalled log only delays reports",
	    stalled_log_only_delays_reports },
};

SUITE_MAIN("core-notify", tests)
