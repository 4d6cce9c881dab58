/* The phase runner, with handlers that follow a script. */
#include <stdlib.h>

#include "router/engine/request.h"
#include "router/engine/worker.h"
#include "tests/unit/suite.h"

#define STEPS_MAX	8

static const enum request_phase *script;
static enum request_phase visited[STEPS_MAX];
static size_t steps;

/* PHASE_DONE frees the request, so that a sanitizer notices any later use. */
static enum request_phase
follow_script(struct request *request)
{
	CU_ASSERT_FATAL(steps < STEPS_MAX);
	visited[steps] = request->phase;
	if (script[steps] == PHASE_DONE)
		free(request);
	return script[steps++];
}

static struct request *
make_request(const enum request_phase *results)
{
	static const struct phase_handler phases[PHASES] = {
		[PHASE_TRANSLATE] = { follow_script },
		[PHASE_SCHEDULE] = { follow_script },
		[PHASE_SEND] = { follow_script },
	};
	static struct router router = { .phases = phases };
	static struct worker worker = { .router = &router };
	struct request *request = calloc(1, sizeof(*request));

	CU_ASSERT_PTR_NOT_NULL_FATAL(request);
	request->worker = &worker;
	script = results;
	steps = 0;
	return request;
}

static void
runs_until_a_phase_without_handler(void)
{
	static const enum request_phase results[] = { PHASE_NEXT, PHASE_NEXT,
		PHASE_NEXT };
	struct request *request = make_request(results);

	phase_run(request, PHASE_TRANSLATE);
	CU_ASSERT_EQUAL(steps, 3);
	CU_ASSERT_EQUAL(request->phase, PHASE_RELAY);
	free(request);
}

static void
restarts_waits_and_continues(void)
{
	static const enum request_phase results[] = { PHASE_NEXT,
		PHASE_SCHEDULE, PHASE_AGAIN, PHASE_DONE };
	struct request *request = make_request(results);

	phase_run(request, PHASE_SCHEDULE);
	CU_ASSERT_EQUAL_FATAL(steps, 3);
	CU_ASSERT_EQUAL(visited[1], PHASE_SEND);
	CU_ASSERT_EQUAL(visited[2], PHASE_SCHEDULE);
	CU_ASSERT_EQUAL(request->phase, PHASE_SCHEDULE);
	phase_run(request, request->phase);
	CU_ASSERT_EQUAL(steps, 4);
}

static const struct suite_test tests[] = {
	{ "runs until a phase without handler",
	    runs_until_a_phase_without_handler },
	{ "restarts, waits and continues", restarts_waits_and_continues },
};

SUITE_MAIN("router-phase", tests)
