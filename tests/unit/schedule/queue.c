#include "schedule/queue.h"
#include "tests/unit/suite.h"

static struct queue queue;
static struct ticket tickets[16];

/* Queue ticket i, which arrives at time i and expires at due_ms. */
static struct ticket *
put(int i, enum schedule_class class, int64_t due_ms)
{
	tickets[i] = (struct ticket){
		.class = class, .requested_ms = i, .wait.queued_ms = i,
		.wait.due_ms = due_ms, .wait.expires_ms = due_ms,
		.wait.turn = (uint64_t)i,
		.result.refusal = TICKET_LATE
	};
	queue_put(&queue, &tickets[i]);
	return &tickets[i];
}

static void
requeued_requests_keep_arrival_order(void)
{
	struct ticket *head;

	queue_init(&queue);
	put(1, SCHEDULE_NORMAL, 100);
	put(2, SCHEDULE_NORMAL, 100);
	put(0, SCHEDULE_NORMAL, 100);
	head = queue_head(&queue, SCHEDULE_NORMAL, 0);
	CU_ASSERT_PTR_EQUAL(head, &tickets[0]);
	CU_ASSERT_PTR_EQUAL(queue_after(head), &tickets[1]);
	queue_drop(&queue, &tickets[1]);
	CU_ASSERT_PTR_EQUAL(queue_after(head), &tickets[2]);
	CU_ASSERT_PTR_NULL(queue_after(&tickets[2]));
	CU_ASSERT_EQUAL(queue.count, 2);
	CU_ASSERT_EQUAL(queue_longest_ms(&queue, 50), 50);
}

static void
after_timeout_newest_go_first_until_empty(void)
{
	queue_init(&queue);
	put(0, SCHEDULE_NORMAL, 100);
	put(1, SCHEDULE_NORMAL, 200);
	put(2, SCHEDULE_NORMAL, 200);
	CU_ASSERT_PTR_NULL(queue_late(&queue, 99));
	CU_ASSERT_PTR_EQUAL(queue_late(&queue, 100), &tickets[0]);
	CU_ASSERT_PTR_NULL(queue_late(&queue, 100));
	CU_ASSERT_PTR_EQUAL(queue_head(&queue, SCHEDULE_NORMAL, 0),
	    &tickets[2]);
	CU_ASSERT_PTR_EQUAL(queue_after(&tickets[2]), &tickets[1]);
	CU_ASSERT_FALSE(queue_admits(&queue, SCHEDULE_BATCH, 8, 100));
	CU_ASSERT_TRUE(queue_admits(&queue, SCHEDULE_NORMAL, 8, 100));
	queue_drop(&queue, &tickets[1]);
	queue_drop(&queue, &tickets[2]);
	put(3, SCHEDULE_NORMAL, 900);
	put(4, SCHEDULE_NORMAL, 900);
	CU_ASSERT_PTR_EQUAL(queue_head(&queue, SCHEDULE_NORMAL, 0),
	    &tickets[3]);
}

static void
requests_ordered_by_turn_then_arrival(void)
{
	static const uint64_t turns[8] = { 5, 1, 9, 5, 0, 7, 1, 9 };
	static const int order[8] = { 4, 1, 6, 0, 3, 5, 2, 7 };
	struct ticket *ticket;
	int i;

	queue_init(&queue);
	for (i = 0; i < 8; i++) {
		tickets[i] = (struct ticket){ .class = SCHEDULE_NORMAL,
			.requested_ms = i, .wait.due_ms = 100,
			.wait.expires_ms = 100,
			.wait.turn = turns[i],
			.caller = (uint64_t)i };
		queue_put(&queue, &tickets[i]);
	}
	ticket = queue_head(&queue, SCHEDULE_NORMAL, 0);
	for (i = 0; i < 8; i++) {
		CU_ASSERT_PTR_EQUAL_FATAL(ticket, &tickets[order[i]]);
		ticket = queue_after(ticket);
	}
	CU_ASSERT_PTR_NULL(ticket);
	for (i = 0; i < 8; i++) {
		CU_ASSERT_PTR_EQUAL(queue_head(&queue, SCHEDULE_NORMAL, 0),
		    &tickets[order[i]]);
		queue_drop(&queue, &tickets[order[i]]);
	}
	CU_ASSERT_PTR_NULL(queue_head(&queue, SCHEDULE_NORMAL, 0));
}

static void
full_queue_drops_oldest_of_lowest_class(void)
{
	int i;

	queue_init(&queue);
	for (i = 0; i < 4; i++)
		put(i, i < 2 ? SCHEDULE_NORMAL : SCHEDULE_URGENT, 100);
	CU_ASSERT_FALSE(queue_admits(&queue, SCHEDULE_BATCH, 4, 10));
	CU_ASSERT_TRUE(queue_admits(&queue, SCHEDULE_NORMAL, 4, 10));
	CU_ASSERT_PTR_EQUAL(queue_late(&queue, 10), &tickets[0]);
	CU_ASSERT_EQUAL(tickets[0].result.refusal, TICKET_FULL);
	CU_ASSERT_PTR_NULL(queue_late(&queue, 10));
}

static void
each_class_has_share_before_priority_applies(void)
{
	uint32_t in_flight[SCHEDULE_CLASSES] = { 0, 0, 10 };
	enum schedule_class order[SCHEDULE_CLASSES];

	queue_init(&queue);
	put(0, SCHEDULE_BATCH, 100);
	put(1, SCHEDULE_URGENT, 100);
	queue_order(&queue, in_flight, 10, order);
	CU_ASSERT_EQUAL(order[0], SCHEDULE_BATCH);
	CU_ASSERT_EQUAL(order[1], SCHEDULE_URGENT);
	in_flight[SCHEDULE_BATCH] = 1;
	in_flight[SCHEDULE_URGENT] = 9;
	queue_order(&queue, in_flight, 10, order);
	CU_ASSERT_EQUAL(order[0], SCHEDULE_URGENT);
	CU_ASSERT_EQUAL(order[2], SCHEDULE_BATCH);
}

static void
newest_go_first_only_while_queue_grows(void)
{
	struct ticket *head;
	int i;

	queue_init(&queue);
	/* A queue of constant length stays in order. */
	for (i = 0; i < 3; i++)
		put(i, SCHEDULE_NORMAL, 3000);
	for (i = 0; i < 5; i++)
		queue_watch(&queue, 0, 100, 100 + 100 * i);
	CU_ASSERT_PTR_EQUAL(queue_head(&queue, SCHEDULE_NORMAL, 500),
	    &tickets[0]);
	put(3, SCHEDULE_NORMAL, 3000);
	queue_watch(&queue, 0, 100, 600);
	head = queue_head(&queue, SCHEDULE_NORMAL, 600);
	CU_ASSERT_PTR_EQUAL(head, &tickets[3]);
	CU_ASSERT_PTR_EQUAL(queue_pick(&queue, queue_after(head), 600),
	    &tickets[2]);
	CU_ASSERT_PTR_EQUAL(queue_head(&queue, SCHEDULE_NORMAL, 1399),
	    &tickets[3]);
	CU_ASSERT_PTR_EQUAL(queue_head(&queue, SCHEDULE_NORMAL, 1400),
	    &tickets[0]);
	/* The oldest request is not left to time out. */
	put(4, SCHEDULE_NORMAL, 3000);
	queue_watch(&queue, 0, 100, 1900);
	CU_ASSERT_PTR_EQUAL(queue_head(&queue, SCHEDULE_NORMAL, 1900),
	    &tickets[4]);
	CU_ASSERT_PTR_EQUAL(queue_head(&queue, SCHEDULE_NORMAL, 2000),
	    &tickets[0]);
}

/* Turns are capped, so those of long prompts are often equal. */
static void
newest_go_first_with_equal_turns(void)
{
	int i;

	queue_init(&queue);
	for (i = 0; i < 3; i++)
		put(i, SCHEDULE_NORMAL, 3000)->wait.turn = 0;
	queue.overload = true;
	CU_ASSERT_PTR_EQUAL(queue_head(&queue, SCHEDULE_NORMAL, 0),
	    &tickets[2]);
}

static void
long_prompt_yields_for_limited_time(void)
{
	queue_init(&queue);
	put(0, SCHEDULE_NORMAL, 3000)->prompt_ms = 1;
	put(15, SCHEDULE_NORMAL, 3000);
	CU_ASSERT_PTR_EQUAL(queue_head(&queue, SCHEDULE_NORMAL, 20),
	    &tickets[0]);
	tickets[0].prompt_ms = 1000;
	CU_ASSERT_PTR_EQUAL(queue_head(&queue, SCHEDULE_NORMAL, 1999),
	    &tickets[15]);
	CU_ASSERT_PTR_EQUAL(queue_head(&queue, SCHEDULE_NORMAL, 2000),
	    &tickets[0]);
}

static void
short_prompt_passes_only_its_own_caller(void)
{
	queue_init(&queue);
	put(0, SCHEDULE_NORMAL, 3000)->prompt_ms = 1000;
	queue_drop(&queue, put(1, SCHEDULE_NORMAL, 3000));
	tickets[1].caller = 1;
	queue_put(&queue, &tickets[1]);
	CU_ASSERT_PTR_EQUAL(queue_head(&queue, SCHEDULE_NORMAL, 20),
	    &tickets[0]);
}

static void
short_prompt_precedes_newest_in_overload(void)
{
	queue_init(&queue);
	put(0, SCHEDULE_NORMAL, 3000);
	put(1, SCHEDULE_NORMAL, 3000);
	put(2, SCHEDULE_NORMAL, 3000)->prompt_ms = 1000;
	queue.overload = true;
	CU_ASSERT_PTR_EQUAL(queue_head(&queue, SCHEDULE_NORMAL, 20),
	    &tickets[1]);
}

/* The queue grows once, and then keeps its length. */
static void
request_left_far_behind_is_refused(void)
{
	int i;

	queue_init(&queue);
	for (i = 0; i < 3; i++) {
		put(i, SCHEDULE_NORMAL, 30000);
		queue_watch(&queue, 0, 100, 100 + 100 * i);
	}
	tickets[3] = tickets[2];
	tickets[3].requested_ms = 250;
	queue_shed(&queue, &tickets[3], 100, 300);
	CU_ASSERT_PTR_NULL(queue_late(&queue, 300));
	tickets[3].requested_ms = 400;
	queue_shed(&queue, &tickets[3], 100, 400);
	CU_ASSERT_PTR_EQUAL(queue_late(&queue, 400), &tickets[0]);
}

static void
only_growing_queue_sheds(void)
{
	int64_t end_ms;

	queue_init(&queue);
	for (int i = 0; i < 3; i++) {
		put(i, SCHEDULE_NORMAL, 30000);
		queue_watch(&queue, 0, 100, 100 + 100 * i);
	}
	end_ms = queue.grows_ms;
	tickets[3] = tickets[2];
	tickets[3].requested_ms = 300;
	queue_shed(&queue, &tickets[3], 10, end_ms);
	CU_ASSERT_PTR_NULL(queue_late(&queue, end_ms));
	queue_shed(&queue, &tickets[3], 10, end_ms - 1);
	CU_ASSERT_PTR_NOT_NULL(queue_late(&queue, end_ms));
}

static const struct suite_test tests[] = {
	{ "a request that is left far behind is refused",
	    request_left_far_behind_is_refused },
	{ "a long prompt yields for a limited time",
	    long_prompt_yields_for_limited_time },
	{ "a short prompt passes only its own caller's",
	    short_prompt_passes_only_its_own_caller },
	{ "a short prompt precedes the newest in overload",
	    short_prompt_precedes_newest_in_overload },
	{ "requeued requests keep their arrival order",
	    requeued_requests_keep_arrival_order },
	{ "after a timeout the newest go first until empty",
	    after_timeout_newest_go_first_until_empty },
	{ "the newest go first only while the queue grows",
	    newest_go_first_only_while_queue_grows },
	{ "the newest go first with equal turns",
	    newest_go_first_with_equal_turns },
	{ "requests are ordered by turn, then arrival",
	    requests_ordered_by_turn_then_arrival },
	{ "a full queue drops the oldest of the lowest class",
	    full_queue_drops_oldest_of_lowest_class },
	{ "each class has a share before priority applies",
	    each_class_has_share_before_priority_applies },
	{ "only a growing queue sheds", only_growing_queue_sheds },
};

SUITE_MAIN("schedule queue", tests)
