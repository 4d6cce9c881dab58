/* Whether a server that has requests works on them, on a virtual one. */
#include <math.h>
#include <string.h>

#include "detect/hang.h"
#include "tests/unit/suite.h"

#define GAP_MS	30000

static struct hang hang;
static struct hang_row row;
static struct hang_engine engines[3];
static struct hang_task tasks[3];

/* A server with as many engines and models as are said, and nothing to do. */
static void
start(size_t engine_count, size_t task_count)
{
	size_t i;

	memset(&hang, 0, sizeof(hang));
	memset(engines, 0, sizeof(engines));
	memset(tasks, 0, sizeof(tasks));
	for (i = 0; i < 3; i++) {
		engines[i].pid = 100 + (int)i;
		tasks[i].model = i + 1;
		tasks[i].prompt_s = NAN;
	}
	row = (struct hang_row){ .at_ms = 1000000, .processes = true,
		.engines = engines, .engine_count = engine_count,
		.tasks = tasks, .task_count = task_count, .steps = NAN,
		.prompt_speed = NAN };
	(void)hang_step(&hang, &row, GAP_MS);
}

static enum hang_kind
second(void)
{
	row.at_ms += 1000;
	return hang_step(&hang, &row, GAP_MS).kind;
}

/* How many seconds until anything is found; most: it was not. */
static int
until_found(int most)
{
	int seconds = 0;

	while (seconds < most && second() == HANG_NONE)
		seconds++;
	return seconds;
}

static void
compute(size_t engine)
{
	engines[engine].cpu_s += 0.9;
}

static void
one_at_rest_is_left_alone(void)
{
	start(2, 1);
	CU_ASSERT_EQUAL(until_found(7200), 7200);
	/* Its first request after two hours is no old one. */
	tasks[0].requests = 1;
	CU_ASSERT_TRUE(until_found(60) >= HANG_IDLE_MS / 1000 - 2);
}

static void
a_stopped_process_is_found_without_any_request(void)
{
	start(0, 0);
	row.stopped = true;
	CU_ASSERT_EQUAL(until_found(60), 4);
	CU_ASSERT_EQUAL(second(), HANG_STOPPED);
	row.stopped = false;
	row.at_ms += 1000;
	CU_ASSERT_TRUE(hang_step(&hang, &row, GAP_MS).works);
	CU_ASSERT_EQUAL(second(), HANG_NONE);
}

static void
an_engine_that_sleeps_over_a_request_is_found(void)
{
	start(1, 1);
	tasks[0].requests = 1;
	CU_ASSERT_EQUAL(until_found(60), 14);
	/* It stands while nobody asks, and until it works. */
	tasks[0].requests = 0;
	CU_ASSERT_EQUAL(second(), HANG_IDLE);
	compute(0);
	CU_ASSERT_EQUAL(second(), HANG_NONE);
}

static void
memory_that_the_kernel_takes_from_an_engine_is_no_work(void)
{
	int seconds;

	start(1, 1);
	engines[0].memory_bytes = 1e10;
	(void)second();
	tasks[0].requests = 1;
	for (seconds = 0; seconds < 60 && second() == HANG_NONE; seconds++)
		engines[0].memory_bytes -= 1e8;
	CU_ASSERT_EQUAL(seconds, 14);
}

/* A client that waits for four seconds, and tries again after one. */
static void
callers_that_give_up_add_up(void)
{
	int seconds;

	start(1, 1);
	for (seconds = 0; seconds < 60; seconds++) {
		tasks[0].requests = seconds % 5 < 4;
		if (second() != HANG_NONE)
			break;
	}
	CU_ASSERT_TRUE(seconds < 25);
}

static void
the_engine_of_one_model_is_found_beside_a_good_one(void)
{
	int seconds;

	start(2, 2);
	tasks[0].requests = tasks[1].requests = 1;
	for (seconds = 0; seconds < 60; seconds++) {
		compute(0);
		tasks[0].came_out++;
		if (second() != HANG_NONE)
			break;
	}
	CU_ASSERT_TRUE(seconds < 20);
	CU_ASSERT_EQUAL(hang.found.kind, HANG_IDLE);
	/* The second model is only loaded: its engine may sleep. */
	start(2, 2);
	tasks[0].requests = 1;
	for (seconds = 0; seconds < 600; seconds++) {
		compute(0);
		CU_ASSERT_EQUAL_FATAL(second(), HANG_NONE);
	}
}

/* The engine of the second model hangs, and that is found. */
static void
find_second(size_t engine_count)
{
	int seconds;

	start(engine_count, 2);
	tasks[0].requests = tasks[1].requests = 1;
	for (seconds = 0; seconds < 60; seconds++) {
		compute(0);
		tasks[0].came_out++;
		if (second() != HANG_NONE)
			break;
	}
	CU_ASSERT_EQUAL(hang.found.kind, HANG_IDLE);
}

/* Its callers are refused then, and no more of them come; others do. */
static void
an_engine_that_hangs_stands_while_others_answer(void)
{
	int seconds;

	find_second(2);
	tasks[1].requests = 0;
	for (seconds = 0; seconds < 600; seconds++) {
		tasks[0].requests = seconds % 20 < 10;
		tasks[1].requests = seconds % 50 < 5;
		if (tasks[0].requests >= 1) {
			compute(0);
			tasks[0].came_out++;
		}
		CU_ASSERT_EQUAL_FATAL(second(), HANG_IDLE);
	}
	/* The other engine goes, and comes back as another one. */
	engines[0].pid = 300;
	CU_ASSERT_EQUAL(second(), HANG_IDLE);
	tasks[1].requests = 1;
	compute(1);
	CU_ASSERT_EQUAL(second(), HANG_NONE);
}

static void
an_engine_hangs_no_more_when_its_model_answers_or_it_is_gone(void)
{
	find_second(2);
	compute(0);
	tasks[0].came_out++;
	tasks[1].came_out++;
	CU_ASSERT_EQUAL(second(), HANG_NONE);
	find_second(2);
	tasks[1].requests = 0;
	engines[1].pid = 300;
	compute(0);
	CU_ASSERT_EQUAL(second(), HANG_NONE);
	/* A third, at rest until now, is not it. */
	find_second(3);
	tasks[1].requests = 0;
	compute(0);
	compute(2);
	CU_ASSERT_EQUAL(second(), HANG_IDLE);
	tasks[1].came_out++;
	CU_ASSERT_EQUAL(second(), HANG_NONE);
}

/* An Ollama does not show whether it gets anywhere: an hour for one prompt. */
static void
a_long_prompt_is_left_alone(void)
{
	int seconds;

	start(1, 1);
	tasks[0].requests = 1;
	for (seconds = 0; seconds < 3600; seconds++) {
		compute(0);
		CU_ASSERT_EQUAL_FATAL(second(), HANG_NONE);
	}
}

/* The slots of a llama-server do, after each batch. */
static void
a_loop_is_found_after_a_while(void)
{
	int seconds;

	start(1, 1);
	tasks[0].requests = 1;
	row.prompt_speed = 240;
	row.steps = 1;
	for (seconds = 0; seconds < 3600; seconds++) {
		compute(0);
		row.steps += seconds % 100 == 0;
		CU_ASSERT_EQUAL_FATAL(second(), HANG_NONE);
	}
	for (seconds = 0; seconds < 300; seconds++) {
		compute(0);
		if (second() != HANG_NONE)
			break;
	}
	CU_ASSERT_EQUAL(hang.found.kind, HANG_LOOP);
	CU_ASSERT_TRUE(seconds <= HANG_LOOP_MS / 1000);
	/* Four batches of 2048 tokens at ten a second take longer. */
	start(1, 1);
	tasks[0].requests = 1;
	row.prompt_speed = 10;
	row.steps = 1;
	for (seconds = 0; seconds < 810; seconds++) {
		compute(0);
		CU_ASSERT_EQUAL_FATAL(second(), HANG_NONE);
	}
}

static void
short_prompts_that_are_not_answered_are_late(void)
{
	int seconds;

	start(1, 1);
	tasks[0].requests = 2;
	tasks[0].prompt_s = 0.5;
	for (seconds = 0; seconds < 60; seconds++) {
		compute(0);
		if (second() != HANG_NONE)
			break;
	}
	CU_ASSERT_EQUAL(hang.found.kind, HANG_LATE);
	CU_ASSERT_TRUE(seconds < 30);
	tasks[0].came_out++;
	CU_ASSERT_EQUAL(second(), HANG_NONE);
	/* But while it loads its model they wait for that. */
	start(1, 1);
	tasks[0].requests = 2;
	tasks[0].prompt_s = 0.5;
	for (seconds = 0; seconds < 600; seconds++) {
		engines[0].memory_bytes += 6e7;
		engines[0].waits = true;
		CU_ASSERT_EQUAL_FATAL(second(), HANG_NONE);
	}
}

static void
a_server_elsewhere_is_known_by_its_requests(void)
{
	start(0, 1);
	row.processes = false;
	tasks[0].requests = 1;
	CU_ASSERT_EQUAL(until_found(900), 900);
	tasks[0].prompt_s = 1;
	CU_ASSERT_TRUE(until_found(900) <= 110);
	start(0, 0);
	row.processes = false;
	row.silent = true;
	CU_ASSERT_EQUAL(until_found(900), 59);
}

/* ik_llama.cpp#1210: nothing answers for an hour, and it works. */
static void
one_that_is_silent_and_works_is_left_alone(void)
{
	int seconds;

	start(1, 0);
	row.silent = true;
	for (seconds = 0; seconds < 3600; seconds++) {
		compute(0);
		CU_ASSERT_EQUAL_FATAL(second(), HANG_NONE);
	}
	CU_ASSERT_EQUAL(until_found(60), 14);
}

static void
another_engine_is_another_one(void)
{
	start(1, 1);
	tasks[0].requests = 1;
	CU_ASSERT_EQUAL(until_found(60), 14);
	engines[0].pid = 200;
	CU_ASSERT_EQUAL(second(), HANG_NONE);
}

static void
a_suspended_machine_did_not_hang(void)
{
	int seconds;

	start(1, 1);
	tasks[0].requests = 1;
	for (seconds = 0; seconds < 30; seconds++) {
		compute(0);
		(void)second();
	}
	row.at_ms += 8 * 3600000;
	CU_ASSERT_EQUAL(second(), HANG_NONE);
	compute(0);
	CU_ASSERT_EQUAL(second(), HANG_NONE);
}

static const struct suite_test tests[] = {
	{ "memory that the kernel takes from an engine is no work",
	    memory_that_the_kernel_takes_from_an_engine_is_no_work },
#define TEST(name)	{ #name, name }
	TEST(one_at_rest_is_left_alone),
	TEST(a_stopped_process_is_found_without_any_request),
	TEST(an_engine_that_sleeps_over_a_request_is_found),
	TEST(callers_that_give_up_add_up),
	TEST(the_engine_of_one_model_is_found_beside_a_good_one),
	TEST(an_engine_that_hangs_stands_while_others_answer),
	TEST(an_engine_hangs_no_more_when_its_model_answers_or_it_is_gone),
	TEST(a_long_prompt_is_left_alone),
	TEST(a_loop_is_found_after_a_while),
	TEST(short_prompts_that_are_not_answered_are_late),
	TEST(a_server_elsewhere_is_known_by_its_requests),
	TEST(one_that_is_silent_and_works_is_left_alone),
	TEST(another_engine_is_another_one),
	TEST(a_suspended_machine_did_not_hang),
};

SUITE_MAIN("detect-hang", tests)
