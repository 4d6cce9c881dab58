/* The order in which the main thread reads the workers' finished requests. */
#include <stdlib.h>

#include "router/engine/request_log.h"
#include "tests/unit/suite.h"

#define WORKERS	3

static struct access_journal journals[WORKERS];
static struct journal_ended batches[WORKERS];

static void
finish_request(size_t worker, int64_t started)
{
	struct journal_entry *entry = request_log_begin(&journals[worker]);

	CU_ASSERT_PTR_NOT_NULL_FATAL(entry);
	entry->row.started = started;
	(void)request_log_end(&journals[worker]);
}

/* Drain the journals, and return the start times as the digits of a number. */
static int64_t
read_order(void)
{
	const struct journal_entry *entry;
	int64_t order = 0;

	for (size_t i = 0; i < WORKERS; i++)
		request_log_drain(&journals[i], &batches[i]);
	while ((entry = request_log_take_next(batches, WORKERS)) != NULL)
		order = 10 * order + entry->row.started;
	return order;
}

static void
requests_keep_their_order_across_workers(void)
{
	for (size_t i = 0; i < WORKERS; i++)
		CU_ASSERT_FATAL(uv_mutex_init(&journals[i].mutex) == 0);
	finish_request(2, 1);
	finish_request(0, 2);
	finish_request(2, 3);
	finish_request(0, 4);
	CU_ASSERT_EQUAL(read_order(), 1234);
	CU_ASSERT_EQUAL(read_order(), 0);

	/* A long request follows the shorter ones that have overtaken it. */
	finish_request(1, 6);
	finish_request(1, 5);
	finish_request(0, 7);
	CU_ASSERT_EQUAL(read_order(), 657);

	for (size_t i = 0; i < WORKERS; i++) {
		uv_mutex_destroy(&journals[i].mutex);
		free(journals[i].ended.entries);
		free(batches[i].entries);
	}
}

static const struct suite_test tests[] = {
	{ "requests keep their order across workers",
	    requests_keep_their_order_across_workers },
};

SUITE_MAIN("request_log", tests)
