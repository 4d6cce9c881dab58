/* Tests of a drill's choice of a process, and the report on its requests. */
#include "effector/steps/builtin_drill.c"	/* NOLINT: a private record */

#include <sys/prctl.h>
#include <sys/wait.h>

#include "tests/unit/scratch.h"
#include "tests/unit/suite.h"
#include "text/stored/legacy_text.h"

/*
 * Report on one request every 250 ms: "." is normal, "d" delayed and "x" lost.
 * The fault is injected 50 ms after the second request.
 */
static void
expect(const char *outcomes, const char *expected)
{
	static struct drill_record record = { .baseline_ms = 25,
		.injected_ms = 1300 };
	struct drill_request *request;
	char text[512] = "", *result;
	char parsed[MEASUREMENTS_BYTES];
	struct measurements set;
	FILE *output = stdout;
	size_t i;

	drill = &record;
	record.count = strlen(outcomes);
	for (i = 0; i < record.count; i++) {
		request = &record.requests[i];
		request->sent_ms = 1000 + 250 * (int64_t)i;
		request->served_ms = outcomes[i] == 'x' ? 0 :
		    request->sent_ms + (outcomes[i] == 'd' ? 1101 : 1100);
	}
	stdout = fmemopen(text, sizeof(text), "w");
	(void)report_requests();
	fclose(stdout);
	stdout = output;
	result = text + strcspn(text, "\n");
	*result++ = '\0';
	/* An older droverctl must find the same figures in the text. */
	set = legacy_parse_result("drill.end", result);
	CU_ASSERT_EQUAL(text[0], BUILTIN_MEASUREMENTS_MARK);
	CU_ASSERT_STRING_EQUAL(text + 1, measurements_encode(&set, parsed));
	result[strlen(expected)] = '\0';
	CU_ASSERT_STRING_EQUAL(result, expected);
}

static void
counts_lost_and_delayed_requests(void)
{
	expect(".xd.xd.d", "not avoided; 2 of 8 requests lost, 3 delayed");
}

static void
avoidance_needs_a_run_of_normal_requests(void)
{
	expect("..........", "avoided after 0.0 s");
	expect(".........", "not avoided");
	expect("..d..x........", "avoided after 1.2 s");
	expect("..d.......x", "not avoided");
	/* A later trial request to the frozen server does not move the time. */
	expect("...d........d........", "avoided after 0.7 s");
}

static void
victim_is_router_beside_effector(void)
{
	static struct drill_record record = { .fault = "router" };
	const struct step_context context = { .target = "n1" };
	char name[16];
	pid_t router;

	drill = &record;
	CU_ASSERT_FALSE(find_victim(&context));
	CU_ASSERT_EQUAL(prctl(PR_GET_NAME, name), 0);
	CU_ASSERT_EQUAL(prctl(PR_SET_NAME, "drover-router"), 0);
	router = fork();
	if (router == 0) {
		(void)sleep(300);
		_exit(0);
	}
	CU_ASSERT_EQUAL(prctl(PR_SET_NAME, name), 0);
	CU_ASSERT_FATAL(router > 0);
	/* Any child of the router's parent can stand in for the effector. */
	record.effector.pid = router;
	CU_ASSERT_TRUE(find_victim(&context));
	CU_ASSERT_EQUAL(record.victim.pid, router);
	(void)kill(router, SIGKILL);
	(void)waitpid(router, NULL, 0);
}

/* msync() fails if the record is not mapped. */
static int
change_victim(void *context, int output)
{
	(void)context;
	(void)output;
	if (msync(drill, sizeof(*drill), MS_ASYNC) == 0)
		drill->victim.pid = 1;
	return 0;
}

static void
task_cannot_change_record(void)
{
	char scratch[SCRATCH_BYTES];

	scratch_make(scratch, "effector-drill");
	drill = NULL;
	CU_ASSERT_FATAL(map_record(scratch, O_CREAT));
	CU_ASSERT_EQUAL(server_user_run(NULL,
	    &(struct server_task){ .run = change_victim }), 0);
	CU_ASSERT_EQUAL(drill->victim.pid, 0);
	scratch_remove(scratch);
}

static const struct suite_test tests[] = {
	{ "lost and delayed requests are counted",
	    counts_lost_and_delayed_requests },
	{ "avoidance needs a run of normal requests",
	    avoidance_needs_a_run_of_normal_requests },
	{ "the victim is the router beside the effector",
	    victim_is_router_beside_effector },
	{ "a task cannot change the record", task_cannot_change_record },
};

SUITE_MAIN("effector-drill", tests)
