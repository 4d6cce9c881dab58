/*
 * Test that the pager command runs once each time a fault is escalated, and
 * that commands can use their standard streams.
 */
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "core/faults/spawn.h"
#include "core/heal/healer.h"
#include "detect/fault.h"
#include "lib/str.h"
#include "rules/fault.h"
#include "tests/unit/suite.h"

static uv_loop_t loop;

static void
put(struct cluster_state *shared, enum fault_state state, int64_t open_ms)
{
	struct row_fault *fault = calloc(1, sizeof(*fault));

	if (fault == NULL)
		abort();
	fault->id = 7;
	fault->class = FAULT_BACKEND_STUCK;
	fault->state = state;
	fault->open_ms = open_ms;
	strcpy(fault->node, "n1");
	strcpy(fault->target, "n1/ollama");
	CU_ASSERT_EQUAL_FATAL(state_put(shared, ROW_TABLE_FAULT, fault), 0);
}

static void
pager_runs_on_each_escalation(void)
{
	struct cluster_state *state = state_new();
	struct pager pager = { .loop = &loop };

	CU_ASSERT_PTR_NOT_NULL_FATAL(state);
	CU_ASSERT_EQUAL_FATAL(uv_loop_init(&loop), 0);
	put(state, FAULT_STATE_OPEN, 100);
	pager_notify(&pager, "/bin/true", state);
	CU_ASSERT_EQUAL(pager.at, 0);
	put(state, FAULT_STATE_ESCALATED, 100);
	pager_notify(&pager, "/bin/true", state);
	pager_notify(&pager, "/bin/true", state);
	CU_ASSERT_EQUAL(pager.at, 1);
	put(state, FAULT_STATE_OPEN, 200);
	pager_notify(&pager, "/bin/true", state);
	CU_ASSERT_EQUAL(pager.at, 1);
	put(state, FAULT_STATE_ESCALATED, 200);
	pager_notify(&pager, "/bin/true", state);
	pager_notify(&pager, "/bin/true", state);
	CU_ASSERT_EQUAL(pager.at, 2);
	CU_ASSERT_FALSE(pager.complained);
	state_drop(state);
}

struct run {
	uv_timer_t	deadline;
	int		status;
	char		line[SPAWN_SAID_BYTES];
};

static void
save_result(void *context, int status, const char *line)
{
	struct run *run = context;

	run->status = status;
	str_clip(run->line, sizeof(run->line), line);
	uv_close((uv_handle_t *)&run->deadline, NULL);
}

static void
handle_deadline(uv_timer_t *timer)
{
	(void)timer;
	abort();
}

/* Run a script that prints "hello".  Without input, capture its output. */
static void
expect_hello(char *script, const char *input)
{
	char shell[] = "/bin/sh", option[] = "-c";
	char *words[] = { shell, option, script, NULL };
	struct run run = { .status = -1 };
	const struct spawn *spawn;
	uv_loop_t own;
	int error;

	CU_ASSERT_EQUAL_FATAL(uv_loop_init(&own), 0);
	spawn = input == NULL ?
	    spawn_capture(&own, words, save_result, &run, &error) :
	    spawn_run(&own, words, NULL, input, save_result, &run, &error);
	CU_ASSERT_PTR_NOT_NULL_FATAL(spawn);
	/* A running program does not keep the loop alive, unlike a timer. */
	uv_timer_init(&own, &run.deadline);
	uv_timer_start(&run.deadline, handle_deadline, 300000, 0);
	uv_run(&own, UV_RUN_DEFAULT);
	CU_ASSERT_EQUAL(uv_loop_close(&own), 0);
	CU_ASSERT_EQUAL(run.status, 0);
	CU_ASSERT_STRING_EQUAL(run.line, "hello");
}

static void
streams_can_be_opened_by_name(void)
{
	static char input[300000];
	char copy[] = "cat /dev/stdin >/dev/stderr";
	char ignore[] = "echo hello >&2", print[] = "echo hello >/dev/stdout";

	signal(SIGPIPE, SIG_IGN);
	snprintf(input, sizeof(input), "hello\n%299000s", "");
	expect_hello(copy, input);
	expect_hello(ignore, input);
	expect_hello(print, NULL);
}

static const struct suite_test tests[] = {
	{ "the pager runs on each escalation", pager_runs_on_each_escalation },
	{ "a command can open its streams by name",
	    streams_can_be_opened_by_name },
};

SUITE_MAIN("core-pager", tests)
