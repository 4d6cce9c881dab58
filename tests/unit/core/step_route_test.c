/* Test that a node runs the step of a batch only if it finds no process. */
#include <string.h>

#include "core/heal/step_route.h"
#include "lib/json_get.h"
#include "lib/str.h"
#include "tests/unit/core/door.h"
#include "tests/unit/suite.h"

static struct healer healer = { .shared = &door.members[1] };
static struct step_route route;
static struct precondition_evidence observed;
static log_reader_done *respond;
static void *query;
static int queries, dispatches, refusals;

void	__wrap_effector_link_send(struct effector_link *link,
	    const struct effector_message *message);
void	__wrap_log_reader_ask(struct log_reader *reader, const json_t *request,
	    log_reader_done *done, void *context);

void
__wrap_effector_link_send(struct effector_link *link,
    const struct effector_message *message)
{
	(void)link;
	dispatches += message->type == EFFECTOR_DISPATCH;
}

void
__wrap_log_reader_ask(struct log_reader *reader, const json_t *request,
    log_reader_done *done, void *context)
{
	(void)reader;
	CU_ASSERT_STRING_EQUAL(json_get_text(request, "backend"), "a");
	respond = done;
	query = context;
	queries++;
}

static void
observe(void *context, const char *target, const char *model,
    struct precondition_evidence *evidence)
{
	(void)context;
	(void)target;
	(void)model;
	*evidence = observed;
}

static void
pass_to_leader(void *context, const char *node, const void *bytes,
    size_t length)
{
	struct effector_message message;

	(void)context;
	(void)node;
	CU_ASSERT_EQUAL(effector_message_read(&message, bytes, length), 0);
	refusals += message.code == PRECONDITION_FAILED;
}

static void
set_up(enum drover_owner_state owner_state)
{
	route = (struct step_route){ .node = "n2", .healer = &healer,
		.calls = { .observe = observe, .pass = pass_to_leader } };
	observed = (struct precondition_evidence){ .proven = true,
		.backend = "a", .owner_state = owner_state };
	queries = dispatches = refusals = 0;
}

static void
send_step(const char *operation, enum precondition precondition)
{
	struct effector_message message = { .type = EFFECTOR_DISPATCH,
		.plan = 7, .token = 9, .target = "n2/a", .code = precondition };

	str_clip(message.op, sizeof(message.op), operation);
	step_route_send(&route, "n2", &message);
	step_route_release(&route);
}

static void
the_step_waits_for_the_effector(void)
{
	set_up(DROVER_OWNER_STATE_UNKNOWN);
	send_step("backend.restart", PRECONDITION_DEAD);
	send_step("backend.restart", PRECONDITION_DEAD);
	CU_ASSERT_EQUAL_FATAL(queries, 1);
	respond(query, NULL);
	CU_ASSERT_EQUAL(dispatches + refusals, 0);
	send_step("backend.restart", PRECONDITION_DEAD);
	CU_ASSERT_EQUAL_FATAL(queries, 2);
	respond(query, "{\"dead\": true}");
	CU_ASSERT_TRUE(dispatches == 1 && refusals == 0);
}

static void
a_process_withdraws_the_plan(void)
{
	set_up(DROVER_OWNER_STATE_UNKNOWN);
	send_step("backend.restart", PRECONDITION_DEAD_APPROVED);
	CU_ASSERT_EQUAL_FATAL(queries, 1);
	respond(query, "{\"dead\": false}");
	CU_ASSERT_TRUE(dispatches == 0 && refusals == 1);
}

static void
a_stopped_unit_needs_an_approval(void)
{
	set_up(DROVER_OWNER_STATE_STOPPED);
	send_step("backend.restart", PRECONDITION_DEAD);
	CU_ASSERT_TRUE(queries == 0 && refusals == 1);
	send_step("backend.restart", PRECONDITION_DEAD_APPROVED);
	CU_ASSERT_TRUE(queries == 1 && refusals == 1);
}

static void
a_restore_waits_for_a_gap_in_a_crash_loop(void)
{
	set_up(DROVER_OWNER_STATE_LOOPING);
	send_step("settings.restore", PRECONDITION_DEAD_APPROVED);
	CU_ASSERT_EQUAL_FATAL(queries, 1);
	respond(query, "{\"dead\": false}");
	CU_ASSERT_EQUAL(dispatches + refusals, 0);
	send_step("settings.restore", PRECONDITION_DEAD_APPROVED);
	CU_ASSERT_EQUAL_FATAL(queries, 2);
	respond(query, "{\"dead\": true}");
	CU_ASSERT_EQUAL(dispatches, 1);
}

static const struct suite_test tests[] = {
	{ "the step waits for the effector", the_step_waits_for_the_effector },
	{ "a process withdraws the plan", a_process_withdraws_the_plan },
	{ "a stopped unit needs an approval",
	    a_stopped_unit_needs_an_approval },
	{ "a restore waits for a gap in a crash loop",
	    a_restore_waits_for_a_gap_in_a_crash_loop },
};

SUITE_MAIN("core-step_route", tests)
