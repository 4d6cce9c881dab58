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

void	__wrap_outlets_handle_order(struct notifier *notify, const char *leader,
	    const json_t *order);
int	__wrap_state_audit_read(void);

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

/* The audit log is empty. */
int
__wrap_state_audit_read(void)
{
	return 0;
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

static void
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

static void
failure_during_delivery_is_reported(void)
{
	static const char text[] = "notify:\n"
	    "  - {name: phone, command: /bin/true, delay: 0s}\n";
	static struct peers peers;
	struct config_errors errors = { 0 };
	char place[SCRATCH_BYTES];
	struct notifier *notify;
	struct config *config;
	uv_loop_t loop;

	CU_ASSERT_EQUAL_FATAL(config_load_text(&config, "test", text,
	    sizeof(text) - 1, &errors), 0);
	CU_ASSERT_EQUAL_FATAL(uv_loop_init(&loop), 0);
	scratch_make(place, "core-notify");
	door_open(FEATURE_NEWEST);
	notify = notify_make(&(struct notify_options){ .loop = &loop,
	    .shared = &door.members[0], .node = "n1", .leader = "n1",
	    .state_directory = place, .peers = &peers });
	CU_ASSERT_PTR_NOT_NULL_FATAL(notify);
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
	notify_free(notify);
	door_close();
	scratch_remove(place);
	CU_ASSERT_EQUAL(uv_loop_close(&loop), 0);
	config_free(config);
}

static const struct suite_test tests[] = {
	{ "a failure during a delivery is reported",
	    failure_during_delivery_is_reported },
};

SUITE_MAIN("core-notify", tests)
