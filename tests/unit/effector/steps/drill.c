/* Test the steps of a drill.  Its traffic process is only pretended. */
#include "effector/steps/builtin_drill.c"	/* NOLINT: a private record */

#include "tests/unit/effector/steps/world.h"

#define CHAT	"r/v1/chat/completions"
#define BEGUN	"sending 4 requests for tiny every 1.0 s; the target served " \
	"0 of the first 0"
#define FAILING	"requests to the router fail even without a fault "
#define NO_TRAFFIC "the traffic has stopped; no process was signalled"
#define REMOVED	"the drill was interrupted, and the fault was removed"
#define SERVER	6

static void
prepare(const char *script, int64_t fault)
{
	world_reset(script);
	world_use_command(true);
	world.occupant.server = SERVER;
	world.exit_ms[SERVER] = INT64_MAX;
	step.flags = fault;
	step.number = 60;
	if (drill != NULL)
		memset(drill, 0, sizeof(*drill));
}

static void
begin(int64_t fault)
{
	prepare(CHAT " 200 {};/api/version 200 {'version':'1'};", fault);
	EXPECT_STEP(drill_begin, DONE, BEGUN, CHAT "*4 "
	    "run(@drill,exe,/dev/null) await(70,3500)");
	step.argument = "";
}

static void
drill_needs_a_victim_and_a_working_router(void)
{
	prepare("", 0);
	EXPECT_STEP(drill_begin, REFUSED, "", "");
	prepare("", STEP_KILL);
	world_backend.command = "";
	EXPECT_STEP(drill_begin, REFUSED, "cannot start n1/one again without a "
	    "container, a command or a unit", "");
	world.search.owner.kind = DROVER_REPAIR_UNIT;
	world.occupant.server = 0;
	world.search.server = 1;
	world.exit_ms[1] = INT64_MAX;
	EXPECT_STEP(drill_begin, REFUSED, "cannot identify the process of "
	    "n1/one; no process was signalled", "");
	world.search.server = SERVER;
	EXPECT_STEP(drill_begin, REFUSED, FAILING "(HTTP 404); check droverctl "
	    "requests", CHAT " r/v1/embeddings");
	prepare(CHAT " 401;", STEP_FREEZE);
	world_backend.command = "";
	EXPECT_STEP(drill_begin, REFUSED,
	    FAILING "(HTTP 401); check healing.drill_key_file", CHAT "*2");
	EXPECT_TEXT(world.header, "Authorization:");
	prepare(CHAT " 403;", STEP_FREEZE);
	EXPECT_STEP(drill_begin, REFUSED,
	    FAILING "(HTTP 403); check healing.drill_key_file", NULL);
	prepare(CHAT " 0;", STEP_FREEZE);
	EXPECT_STEP(drill_begin, REFUSED,
	    FAILING "(HTTP 0); check router.listen", NULL);
	prepare(CHAT " 200 {};", STEP_FREEZE);
	world.router_is_off = true;
	EXPECT_STEP(drill_begin, REFUSED,
	    FAILING "(HTTP 0); check router.listen", "");
	prepare(CHAT " 200 {};", STEP_FREEZE);
	world.started_lives_ms = 3500;
	EXPECT_STEP(drill_begin, REFUSED, "cannot start traffic", NULL);
}

static void
traffic_adapts_to_the_model(void)
{
	char name[MODEL_NAME_BYTES] = "", text[256];

	prepare(CHAT " 500;r/v1/embeddings 200 {};", STEP_FREEZE);
	world.response_ms = 700;
	step.number = 601;
	EXPECT_STEP(drill_begin, DONE, "sending 4 requests for tiny every "
	    "1.4 s; the target served 0 of the first 0", CHAT
	    " r/v1/embeddings*3 run(@drill,exe,/dev/null) await(70,4900)");
	CU_ASSERT_EQUAL(drill->limit_s, 600);
	CU_ASSERT_PTR_NOT_NULL(strstr(world.body, "'input':"));
	/* The requests name the whole model. */
	prepare(CHAT " 400;r/v1/embeddings 200 {};", STEP_FREEZE);
	step.argument = memset(name, 'm', sizeof(name) - 1);
	str_setf(text, sizeof(text), "sending 4 requests for %s every 1.0 s; "
	    "the target served 0 of the first 0", name);
	EXPECT_STEP(drill_begin, DONE, text, NULL);
	CU_ASSERT_PTR_NOT_NULL(strstr(world.body, name));
}

static void
only_a_successful_response_is_served(void)
{
	static const char *const scripts[] = { CHAT " 200 {};", CHAT " 200;",
		CHAT " 200 {'error':'no'};", CHAT " 500 {};" };

	begin(STEP_FREEZE);
	for (size_t i = 0; i < ARRAY_SIZE(scripts); i++) {
		world_reset(scripts[i]);
		(void)run_request(&drill->requests[i]);
		CU_ASSERT_EQUAL(drill->requests[i].served_ms,
		    i == 0 ? WORLD_BOOT_MS : 0);
	}
	CU_ASSERT(drill->finished == 4 && drill->served_by_target == 4);
}

static void
frozen_server_is_resumed(void)
{
	begin(STEP_FREEZE);
	CU_ASSERT_FALSE(drill_resume(world_directory));
	EXPECT_STEP(drill_inject, DONE, "froze p6 (pid 6)",
	    "await(70,0) kill(6,STOP)");
	EXPECT_STEP(drill_end, DONE, "\036requests=0 lost=0 delayed=0\n"
	    "not avoided; 0 of 0 requests lost, 0 delayed; the drill resumed "
	    "it", "kill(6,CONT) await(70,3000) await(70,30000)");
	CU_ASSERT(drill->stopping && !drill_resume(world_directory));
	/* A late injection must not follow the cleanup. */
	EXPECT_STEP(drill_inject, REFUSED, NO_TRAFFIC, "");

	begin(STEP_FREEZE);
	EXPECT_STEP(drill_end, DONE, "no fault was injected", NULL);
	begin(STEP_FREEZE);
	world.exit_ms[WORLD_STARTED_PID] = 0;
	EXPECT_STEP(drill_inject, REFUSED, NO_TRAFFIC, "await(70,0)");
	begin(STEP_FREEZE);
	world.kill_error = EPERM;
	EXPECT_STEP(drill_inject, REFUSED,
	    "cannot signal p6: Operation not permitted", NULL);
}

static void
killed_server_is_restarted(void)
{
	begin(STEP_KILL);
	check_replacement(step);
	EXPECT_STEP(drill_inject, DONE, "killed p6 (pid 6)",
	    "await(70,0) kill(6,KILL)");
	check_replacement(step);
	world.occupant.server = 0;
	check_replacement(step);
	CU_ASSERT_EQUAL(drill->replaced_ms, 0);
	world.start_error = -EACCES;
	EXPECT_STEP(drill_end, NOT_NOW,
	    "cannot run the command of one: Permission denied", NULL);
	CU_ASSERT_FALSE(drill->cleaned);
	EXPECT_TEXT(drill->cleanup, "the drill restarted it");
	/* Only the first sighting of another server counts. */
	drill->cleanup[0] = '\0';
	world.occupant.server = 7;
	for (int i = 0; i < 2; i++) {
		world.now_ms += 1500;
		check_replacement(step);
	}
	EXPECT_STEP(drill_end, DONE, "\036restarted_ms=1500 requests=0 lost=0 "
	    "delayed=0\nnot avoided; restarted after 1.5 s; 0 of 0 requests "
	    "lost, 0 delayed; no cleanup was needed",
	    "await(70,3000) await(70,30000)");
}

static void
interrupted_drill_has_no_result(void)
{
	begin(STEP_FREEZE);
	EXPECT_STEP(drill_inject, DONE, "froze p6 (pid 6)", NULL);
	drill_await_cleanup();
	CU_ASSERT_EQUAL(world.now_ms, 3500 + STOP_WAIT_MS);
	step.argument = "abort";
	EXPECT_STEP(drill_end, DONE, REMOVED, NULL);
	world.now_ms = 0;
	drill_await_cleanup();
	CU_ASSERT_EQUAL(world.now_ms, 0);

	begin(STEP_FREEZE);
	EXPECT_STEP(drill_inject, DONE, "froze p6 (pid 6)", NULL);
	step.target = "-";
	EXPECT_STEP(drill_end, REFUSED, REMOVED, NULL);
	/* The next drill removes the fault of an abandoned one. */
	begin(STEP_FREEZE);
	EXPECT_STEP(drill_inject, DONE, "froze p6 (pid 6)", NULL);
	step.flags = 0;
	EXPECT_STEP(drill_begin, REFUSED, "", "kill(6,CONT) await(70,30000)");
	CU_ASSERT_EQUAL(drill->injected_ms, 0);
}

const struct suite_test drill_tests[] = {
	{ "a drill needs a victim and a working router",
	    drill_needs_a_victim_and_a_working_router },
	{ "the traffic adapts to the model", traffic_adapts_to_the_model },
	{ "only a successful response counts as served",
	    only_a_successful_response_is_served },
	{ "a frozen server is resumed", frozen_server_is_resumed },
	{ "a killed server is restarted", killed_server_is_restarted },
	{ "an interrupted drill has no result",
	    interrupted_drill_has_no_result },
	{ NULL, NULL }
};
