/* Which series of requests count as an outage, in virtual time. */
#include <math.h>
#include <string.h>

#include "detect/fault.h"
#include "router/report/results.h"
#include "tests/unit/suite.h"

#define USUAL_SHAPE	7

static struct request_tracker tracker;
static struct finding_list list;
static struct journal_entry entry;
static int64_t now_ms;

/* Finish one request per second. */
static void
finish(int count, enum request_result result, int status)
{
	entry.result = result;
	entry.row.status = status;
	entry.first_byte_ms = result == RESULT_SERVED ? entry.row.ttft : NAN;
	while (count-- > 0)
		results_record(&tracker, &entry, now_ms += 1000);
}

static void
start_serving(void)
{
	tracker_clear(&tracker);
	entry = (struct journal_entry){ .shape = USUAL_SHAPE,
		.row = { .model = "tiny", .backend = "ollama", .ttft = 100,
		.backend_node = "n2" },
		.error.quotation = "the queue is full" };
	finish(1000, RESULT_SERVED, 200);
}

/* streaks_test.c covers the findings about single clients. */
static size_t
keep_outages(void)
{
	size_t all = list.count;

	list.count = 0;
	for (size_t i = 0; i < all; i++)
		if (list.rows[i].class == FAULT_REQUESTS_FAILING)
			memmove(&list.rows[list.count++], &list.rows[i],
			    sizeof(list.rows[i]));
	return list.count;
}

static size_t
count_findings(void)
{
	list.count = 0;
	tracker_report(&tracker, "n1", &list, now_ms);
	return keep_outages();
}

static void
names_the_commonest_error(void)
{
	start_serving();
	finish(3, RESULT_BACKEND_ERROR, 500);
	finish(15, RESULT_ROUTER_ERROR, 503);
	CU_ASSERT_EQUAL(count_findings(), 0);
	finish(3, RESULT_BACKEND_ERROR, 502);
	CU_ASSERT_EQUAL_FATAL(count_findings(), 1);
	CU_ASSERT_STRING_EQUAL(list.rows[0].text, "requests for tiny fail at "
	    "router n1: 503 the queue is full; check \"droverctl logs "
	    "n2/ollama\"");
}

static void
ends_with_or_without_traffic(void)
{
	start_serving();
	finish(30, RESULT_NO_MODEL, 404);
	finish(5, RESULT_SERVED, 200);
	CU_ASSERT_EQUAL(count_findings(), 1);
	finish(5, RESULT_SERVED, 200);
	CU_ASSERT_EQUAL(count_findings(), 0);
	finish(30, RESULT_NO_MODEL, 404);
	now_ms += 119000;
	CU_ASSERT_EQUAL(count_findings(), 1);
	now_ms += 1000;
	CU_ASSERT_EQUAL(count_findings(), 0);
}

static void
ignores_the_errors_of_callers(void)
{
	start_serving();
	finish(60, RESULT_NEUTRAL, 400);
	entry.row.duration = 500;
	finish(60, RESULT_ABANDONED, 0);
	entry.shape = USUAL_SHAPE + 1;
	finish(60, RESULT_BACKEND_ERROR, 500);
	CU_ASSERT_EQUAL(count_findings(), 0);
	entry.verbatim = true;
	finish(60, RESULT_NO_MODEL, 404);
	CU_ASSERT_EQUAL(count_findings(), 0);
	entry.verbatim = false;
	finish(1, RESULT_DELETED, 200);
	finish(60, RESULT_NO_MODEL, 404);
	CU_ASSERT_EQUAL(count_findings(), 0);
	CU_ASSERT_EQUAL(tracker.evidence.count, 0);
}

static void
counts_clients_that_time_out(void)
{
	start_serving();
	entry.row.duration = 8000;
	entry.row.state = DROVER_REQUEST_STATE_CANCELLED;
	finish(2, RESULT_ABANDONED, 0);
	/* These may be ordinary cancellations, which count as no errors. */
	CU_ASSERT_FALSE(entry.timed_out);
	finish(28, RESULT_ABANDONED, 0);
	CU_ASSERT_TRUE(entry.timed_out);
	CU_ASSERT_EQUAL(count_findings(), 1);
}

static void
time_out(int count)
{
	entry.row.duration = 15000;
	while (count-- > 0) {
		now_ms += 14000;
		finish(1, RESULT_ABANDONED, 0);
	}
}

static void
a_slow_load_hides_no_timeouts(void)
{
	start_serving();
	entry.row.ttft = 60000;
	entry.facts.cold = true;
	finish(1, RESULT_SERVED, 200);
	/* These clients would have had to wait for another load. */
	time_out(3);
	CU_ASSERT_EQUAL(count_findings(), 0);
	entry.facts.cold = false;
	time_out(3);
	CU_ASSERT_EQUAL(count_findings(), 1);
}

static void
needs_a_large_share_of_failures(void)
{
	int i;

	start_serving();
	for (i = 0; i < 100; i++) {
		finish(1, RESULT_BACKEND_ERROR, 500);
		finish(8, RESULT_SERVED, 200);
	}
	CU_ASSERT_EQUAL(count_findings(), 0);
	for (i = 0; i < 25; i++) {
		finish(1, RESULT_BACKEND_ERROR, 500);
		finish(1, RESULT_SERVED, 200);
	}
	CU_ASSERT_EQUAL(count_findings(), 1);
}

static size_t
count_untested(void)
{
	CU_ASSERT_EQUAL(count_findings(), 0);
	tracker_report_untested(&tracker, &list, now_ms);
	return keep_outages();
}

static void
fail_only_long_prompts(int status)
{
	start_serving();
	for (int i = 0; i < 15; i++) {
		entry.shape_tokens = 60;
		finish(1, RESULT_BACKEND_ERROR, status);
		entry.shape_tokens = 10;
		finish(1, RESULT_SERVED, 200);
	}
}

static void
only_the_failing_kind_shows_a_repair(void)
{
	fail_only_long_prompts(502);
	finish(100, RESULT_SERVED, 200);
	CU_ASSERT_EQUAL_FATAL(count_findings(), 1);
	CU_ASSERT_EQUAL(list.rows[0].flags, FINDING_SELECTIVE);
	CU_ASSERT_EQUAL(list.rows[0].shortest_failed, 60);
	CU_ASSERT_EQUAL(list.rows[0].longest_served, 10);
	finish(20, RESULT_SERVED, 200);
	CU_ASSERT_EQUAL(count_untested(), 1);

	fail_only_long_prompts(502);
	entry.shape_tokens = 3000;
	finish(10, RESULT_SERVED, 200);
	CU_ASSERT_EQUAL(count_untested(), 0);
}

static void
one_clients_errors_are_no_outage(void)
{
	fail_only_long_prompts(500);
	CU_ASSERT_EQUAL(count_findings(), 0);
	entry.program[0] = 'b';
	finish(1, RESULT_BACKEND_ERROR, 500);
	CU_ASSERT_EQUAL(count_findings(), 1);

	start_serving();
	for (int i = 0; i < 30; i++) {
		entry.row.key[0] = 'a';
		finish(1, RESULT_BACKEND_ERROR, 500);
		entry.row.key[0] = 'b';
		finish(1, RESULT_SERVED, 200);
	}
	CU_ASSERT_EQUAL(count_findings(), 0);
}

static size_t
time_out_in_turns(enum request_result result)
{
	for (int i = 0; i < 30; i++) {
		entry.program[0] = i % 2 == 0 ? 'a' : 'b';
		finish(1, result, 0);
	}
	return count_findings();
}

static void
several_clients_without_a_response_are_an_outage(void)
{
	start_serving();
	entry.shape_tokens = 5000;
	entry.row.duration = 6000;
	entry.row.attempts = 1;
	/* A second client's single timeout changes nothing. */
	for (int i = 0; i < 60; i++) {
		entry.program[0] = i == 10 ? 'a' : 'b';
		finish(1, RESULT_IMPATIENT, 0);
	}
	entry.facts.cold = true;
	CU_ASSERT_EQUAL(time_out_in_turns(RESULT_ABANDONED), 0);
	entry.facts.cold = false;
	CU_ASSERT_EQUAL_FATAL(time_out_in_turns(RESULT_IMPATIENT), 1);
	CU_ASSERT_EQUAL(list.rows[0].flags,
	    FINDING_TIMEOUTS | FINDING_LONG_PROMPTS);

	/* These clients do not wait as long as a response normally takes. */
	entry.row.ttft = 8000;
	finish(20, RESULT_SERVED, 200);
	for (int i = 0; i < 5; i++)
		CU_ASSERT_EQUAL(time_out_in_turns(RESULT_ABANDONED), 0);
}

static void
a_backlog_does_not_become_the_norm(void)
{
	for (int slow = 0; slow <= 1; slow++) {
		start_serving();
		for (int i = 0; i < 15; i++) {
			entry.row.wait = slow ? 0 : 28000;
			entry.row.duration = entry.row.ttft = 29000;
			finish(1, RESULT_SERVED, 200);
			entry.row.duration = 30000;
			finish(1, RESULT_ABANDONED, 0);
		}
		/* The clients of a slow server are merely impatient. */
		CU_ASSERT_EQUAL(count_findings(), slow ? 0 : 1);
	}
}

static const struct suite_test tests[] = {
	{ "only the failing kind shows a repair",
	    only_the_failing_kind_shows_a_repair },
	{ "one client's errors are no outage",
	    one_clients_errors_are_no_outage },
	{ "several clients without a response are an outage",
	    several_clients_without_a_response_are_an_outage },
	{ "a backlog does not become the norm",
	    a_backlog_does_not_become_the_norm },
	{ "names the commonest error", names_the_commonest_error },
	{ "ends with or without traffic", ends_with_or_without_traffic },
	{ "ignores the errors of callers", ignores_the_errors_of_callers },
	{ "counts clients that time out", counts_clients_that_time_out },
	{ "a slow load hides no timeouts", a_slow_load_hides_no_timeouts },
	{ "needs a large share of failures", needs_a_large_share_of_failures },
};

SUITE_MAIN("outages", tests)
