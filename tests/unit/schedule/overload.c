/* Tests of long queues.  Two backends serve four requests per second. */
#include "../suite.h"
#include "bed.h"
#include "lib/util.h"

#define REQUESTS	600
#define SERVICE_MS	1000

static struct ticket tickets[REQUESTS];

struct outcome {
	int	refused;
	int64_t	longest_ms;	/* wait after the first 100 requests */
};

/* Send a request every gap_ms, while fewer than "clients" are outstanding. */
static struct outcome
run_load(int64_t gap_ms, int clients, enum schedule_class class)
{
	struct outcome outcome = { 0 };
	struct ticket *ticket, *oldest = tickets, *next = tickets;
	struct bed bed;
	int open;

	bed_make(&bed, 2);
	for (; oldest < tickets + REQUESTS; bed.now_ms += 25) {
		for (open = 0, ticket = oldest; ticket < next; ticket++) {
			if (ticket->state == TICKET_RUNS &&
			    bed.now_ms >=
			    ticket->attempt.dispatched_ms + SERVICE_MS)
				(void)bed_end(&bed, ticket, TICKET_DONE, false);
			open += ticket->state == TICKET_RUNS ||
			    ticket->state == TICKET_WAITS;
			oldest += open == 0;
		}
		if (bed.now_ms % gap_ms == 0 && open < clients &&
		    next < tickets + REQUESTS) {
			*next = bed_ticket();
			next->class = class;
			next->non_streaming = true;
			(void)bed_ask(&bed, next++);
		}
		while (schedule_next(bed.schedule, bed.now_ms) != NULL)
			continue;
	}
	for (ticket = tickets; ticket < next; ticket++) {
		if (ticket->state == TICKET_REFUSED) {
			outcome.refused++;
			CU_ASSERT(ticket->result.retry_after_ms >= 1000);
		}
		if (ticket >= tickets + 100)
			outcome.longest_ms = MAX(ticket->result.waited_ms,
			    outcome.longest_ms);
	}
	bed_free(&bed);
	return outcome;
}

static void
excess_is_refused_early(void)
{
	static const int64_t gaps_ms[] = { 225, 175, 125, 75 };
	struct outcome outcome;
	size_t i;

	for (i = 0; i < ARRAY_SIZE(gaps_ms); i++) {
		outcome = run_load(gaps_ms[i], REQUESTS, SCHEDULE_NORMAL);
		CU_ASSERT(outcome.longest_ms <= 10000);
		CU_ASSERT(outcome.refused <= REQUESTS -
		    REQUESTS * gaps_ms[i] / 250);
	}
}

static void
fixed_clients_are_not_refused(void)
{
	CU_ASSERT_EQUAL(run_load(25, 60, SCHEDULE_NORMAL).refused, 0);
}

static void
batch_class_keeps_its_queue_time(void)
{
	CU_ASSERT_EQUAL(run_load(225, REQUESTS, SCHEDULE_BATCH).refused, 0);
}

/* One call examines only a part of the queue, and asks to be repeated. */
static void
request_behind_blocked_ones_starts(void)
{
	struct ticket *ticket = NULL;
	struct bed bed;
	int i, calls;

	bed_make(&bed, 2);
	for (i = 0; i <= 200; i++) {
		tickets[i] = bed_ticket();
		tickets[i].pin_backend = i < 2 || i == 200 ? "b" : "a";
		(void)bed_ask(&bed, &tickets[i]);
	}
	(void)bed_end(&bed, &tickets[0], TICKET_DONE, false);
	for (calls = 0; ticket == NULL && calls < 10; calls++) {
		CU_ASSERT(schedule_wake_ms(bed.schedule) <= bed.now_ms);
		ticket = schedule_next(bed.schedule, bed.now_ms++);
	}
	CU_ASSERT_PTR_EQUAL(ticket, &tickets[200]);
	CU_ASSERT(calls > 1);
	for (i = 0; i < 10; i++)
		CU_ASSERT_PTR_NULL(schedule_next(bed.schedule, bed.now_ms++));
	CU_ASSERT(schedule_wake_ms(bed.schedule) > bed.now_ms + 1000);
	for (i = 0; i <= 200; i++)
		(void)bed_end(&bed, &tickets[i], TICKET_LEFT, false);
	bed_free(&bed);
}

static void
expect_prospect(struct bed *bed, bool is_free, unsigned int waiting)
{
	struct ticket ticket = bed_ticket();
	struct prospect prospect = prospect_of(bed->schedule, &ticket,
	    bed->now_ms);

	CU_ASSERT_TRUE(prospect.known && prospect.available);
	CU_ASSERT_TRUE(prospect.healthy && prospect.suits);
	CU_ASSERT_EQUAL(prospect.free, is_free);
	CU_ASSERT_EQUAL(prospect.waiting, waiting);
	CU_ASSERT_EQUAL(prospect.slots, 2);
}

static void
queue_is_ranked_and_predicted(void)
{
	struct prospect prospect;
	struct bed bed;

	bed_make(&bed, 1);
	bed.rule.policy = SCHEDULE_LEAST_LOADED;
	bed_take(&bed);
	for (unsigned int i = 0; i < 5; i++) {
		tickets[i] = bed_ticket();
		if (i == 4)
			tickets[i].class = SCHEDULE_URGENT;
		(void)bed_ask(&bed, &tickets[i]);
		expect_prospect(&bed, i == 0, i < 2 ? 0 : i - 1);
	}
	schedule_rank(bed.schedule);
	CU_ASSERT_EQUAL(tickets[4].result.ahead, 0);
	CU_ASSERT_EQUAL(tickets[2].result.ahead, 1);
	CU_ASSERT_EQUAL(tickets[3].result.ahead, 2);
	tickets[5] = bed_ticket();
	tickets[5].model = "unknown";
	prospect = prospect_of(bed.schedule, &tickets[5], bed.now_ms);
	CU_ASSERT_FALSE(prospect.known || prospect.available || prospect.free);
	CU_ASSERT_EQUAL(prospect.slots, 1);
	bed_free(&bed);
}

static void
latency_rows_list_routes_and_then_queues(void)
{
	static const struct {
		const char	*backend, *measure;
	} rows[] = { { "a", "ttft" }, { "a", "tpot" }, { "", "wait" } };
	struct schedule_latency latency;
	struct ticket ticket = bed_ticket();
	struct bed bed;

	bed_make(&bed, 1);
	CU_ASSERT_EQUAL(ticket_progress_ms(&ticket), 0);
	CU_ASSERT_EQUAL_FATAL(bed_ask(&bed, &ticket), TICKET_RUNS);
	ticket.report.awaits_token = true;
	ticket_began(bed.schedule, &ticket, bed.now_ms + 10);
	CU_ASSERT_EQUAL(ticket_progress_ms(&ticket), bed.now_ms + 10);
	ticket_first_token(bed.schedule, &ticket, bed.now_ms + 250);
	ticket_first_token(bed.schedule, &ticket, bed.now_ms + 300);
	for (size_t i = 0; i < ARRAY_SIZE(rows); i++) {
		CU_ASSERT_FATAL(schedule_latency(bed.schedule, i, &latency));
		CU_ASSERT_STRING_EQUAL(latency.model, "tiny:latest");
		CU_ASSERT_STRING_EQUAL(latency.backend, rows[i].backend);
		CU_ASSERT_STRING_EQUAL(latency.measure, rows[i].measure);
		CU_ASSERT_EQUAL(latency.histogram.all, i != 1);
		if (i == 0)
			CU_ASSERT_DOUBLE_EQUAL(latency.histogram.sum_ms, 250,
			    0);
	}
	CU_ASSERT_FALSE(schedule_latency(bed.schedule, 3, &latency));
	bed_free(&bed);
}

static const struct suite_test tests[] = {
	{ "only the excess is refused, and early", excess_is_refused_early },
	{ "a fixed number of clients is not refused",
	    fixed_clients_are_not_refused },
	{ "the batch class keeps its queue time",
	    batch_class_keeps_its_queue_time },
	{ "a request behind many blocked ones starts",
	    request_behind_blocked_ones_starts },
	{ "a queue is ranked and predicted", queue_is_ranked_and_predicted },
	{ "the latency rows list routes and then queues",
	    latency_rows_list_routes_and_then_queues },
};

SUITE_MAIN("schedule overload", tests)
