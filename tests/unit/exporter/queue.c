/* Check the export queue's ordering, size limit and expiry of old records. */
#include <stdio.h>
#include <string.h>

#include "../suite.h"
#include "exporter/exporter.h"

#define NOW_NS	INT64_C(1795219921000000000)

static struct telemetry_queue queue;

static void
put(unsigned int number, int64_t time_ns)
{
	struct queue_place place = { 1, number };
	struct json_writer text = { 0 };

	json_writer_integer(&text, number);
	queue_add(&queue, &text, time_ns, &place, NOW_NS);
	json_writer_free(&text);
}

static void
records_sent_in_order_in_batches(void)
{
	struct json_writer text = { 0 };
	unsigned int i;

	for (i = 0; i < QUEUE_BATCH_MAX + 2; i++)
		put(i, NOW_NS);
	CU_ASSERT_EQUAL(queue_batch(&queue, &text), QUEUE_BATCH_MAX);
	CU_ASSERT_EQUAL(strncmp(text.bytes, "0,1,2,3,", 8), 0);
	/* A batch stays queued until the collector has accepted it. */
	CU_ASSERT_EQUAL(queue_place(&queue)->offset, 0);
	queue_remove(&queue, QUEUE_BATCH_MAX);
	CU_ASSERT_EQUAL(queue_place(&queue)->offset, QUEUE_BATCH_MAX);
	text.length = 0;
	CU_ASSERT_EQUAL(queue_batch(&queue, &text), 2);
	CU_ASSERT_EQUAL(text.length, strlen("512,513"));
	CU_ASSERT_EQUAL(memcmp(text.bytes, "512,513", text.length), 0);
	queue_remove(&queue, 2);
	CU_ASSERT_PTR_NULL(queue_place(&queue));
	CU_ASSERT_EQUAL(queue.lost, 0);
	json_writer_free(&text);
}

static void
queue_size_limited(void)
{
	unsigned int i;

	for (i = 0; !queue_is_full(&queue); i++)
		put(i, NOW_NS);
	CU_ASSERT_EQUAL(i, QUEUE_RECORDS_MAX);
	queue_remove(&queue, QUEUE_RECORDS_MAX);
	CU_ASSERT_EQUAL(queue.count, 0);
}

static void
expired_records_dropped_and_counted(void)
{
	uint64_t lost = queue.lost;

	put(1, NOW_NS - QUEUE_LATE_NS - 1);
	CU_ASSERT_EQUAL(queue.count, 0);
	CU_ASSERT_EQUAL(queue.lost, lost + 1);
	put(2, NOW_NS - QUEUE_LATE_NS);
	put(3, NOW_NS);
	queue_drop_late(&queue, NOW_NS);
	CU_ASSERT_EQUAL(queue.count, 2);
	queue_drop_late(&queue, NOW_NS + 1);
	CU_ASSERT_EQUAL(queue.count, 1);
	CU_ASSERT_EQUAL(queue.lost, lost + 2);
	queue_remove(&queue, 1);
}

static const struct suite_test tests[] = {
	{ "records are sent in order, in batches",
	    records_sent_in_order_in_batches },
	{ "the queue size is limited", queue_size_limited },
	{ "expired records are dropped and counted",
	    expired_records_dropped_and_counted },
};

SUITE_MAIN("exporter-queue", tests)
