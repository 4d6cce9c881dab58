/* Test the list of model transfers, and parsing Ollama's pull progress. */
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "../suite.h"
#include "router/transfer/pull.h"
#include "router/transfer/state.h"

#define S	INT64_C(1000000000)

static void
count_call(void *context)
{
	++*(int *)context;
}

static struct transfers *
make_transfers(void)
{
	struct transfers *transfers = calloc(1, sizeof(*transfers));

	if (transfers == NULL || uv_mutex_init(&transfers->mutex) != 0)
		abort();
	return transfers;
}

static struct drover_transfer_row
begin(struct transfers *transfers, const char *id, int *cancelled,
    int64_t now_ns)
{
	struct drover_transfer_row row = { 0 };

	strcpy(row.id, id);
	CU_ASSERT_EQUAL(transfers_begin(transfers, &row, count_call,
	    cancelled, now_ns), 0);
	return row;
}

static void
finished_transfers_kept_for_ten_minutes(void)
{
	struct drover_transfer_row row, shown;
	struct transfers *transfers;
	int cancelled = 0;

	transfers = make_transfers();
	row = begin(transfers, "a", &cancelled, 5 * S);
	row.done = 17;
	transfers_show(transfers, &row);
	CU_ASSERT(transfers_row(transfers, 0, &shown, 9999 * S));
	CU_ASSERT_EQUAL(shown.done, 17);
	CU_ASSERT_EQUAL(shown.started, 5 * S);
	transfers_end(transfers, &row, DROVER_TRANSFER_STATE_DONE, 100 * S);
	CU_ASSERT(transfers_row(transfers, 0, &shown, 699 * S));
	CU_ASSERT_EQUAL(shown.state, DROVER_TRANSFER_STATE_DONE);
	CU_ASSERT_FALSE(transfers_row(transfers, 1, &shown, 699 * S));
	CU_ASSERT_FALSE(transfers_row(transfers, 0, &shown, 700 * S));
	free(transfers);
}

static void
running_transfer_cancelled_once(void)
{
	struct transfers *transfers;
	struct drover_transfer_row row;
	int one = 0, other = 0;

	transfers = make_transfers();
	(void)begin(transfers, "a", &one, 0);
	row = begin(transfers, "a", &other, 0);
	CU_ASSERT_STRING_EQUAL(row.id, "a.2");
	CU_ASSERT_EQUAL(transfers_cancel(transfers, "a.2"), 0);
	CU_ASSERT_EQUAL(transfers_cancel(transfers, "a.2"), 0);
	CU_ASSERT_EQUAL(one, 0);
	CU_ASSERT_EQUAL(other, 1);
	transfers_end(transfers, &row, DROVER_TRANSFER_STATE_CANCELLED, S);
	CU_ASSERT_EQUAL(transfers_cancel(transfers, "a.2"), -EALREADY);
	CU_ASSERT_EQUAL(transfers_cancel(transfers, "b"), -ENOENT);
	free(transfers);
}

static void
full_list_drops_oldest_transfer(void)
{
	struct drover_transfer_row rows[TRANSFERS_MAX], row = { 0 };
	struct transfers *transfers;
	int cancelled = 0, i;
	char id[16];

	transfers = make_transfers();
	for (i = 0; i < TRANSFERS_MAX; i++) {
		snprintf(id, sizeof(id), "t%d", i);
		rows[i] = begin(transfers, id, &cancelled, i);
	}
	CU_ASSERT_EQUAL(transfers_begin(transfers, &row, count_call,
	    &cancelled, 0), -ENOSPC);
	transfers_end(transfers, &rows[7], DROVER_TRANSFER_STATE_DONE, 9);
	transfers_end(transfers, &rows[3], DROVER_TRANSFER_STATE_DONE, 8);
	(void)begin(transfers, "new", &cancelled, 10);
	CU_ASSERT_EQUAL(transfers_cancel(transfers, "t3"), -ENOENT);
	CU_ASSERT_EQUAL(transfers_cancel(transfers, "t7"), -EALREADY);
	free(transfers);
}

/* Feed text one byte at a time.  Returns the number of complete lines. */
static int
feed(struct progress *progress, const char *text)
{
	size_t length;
	int lines = 0;

	while (*text != '\0') {
		length = 1;
		lines += progress_line(progress, &text, &length);
		CU_ASSERT_EQUAL(length, 0);
	}
	return lines;
}

static void
pull_progress_summed(void)
{
	struct progress progress = { 0 };
	double size, done;

	feed(&progress, "{\"status\":\"pulling manifest\"}\n");
	CU_ASSERT_FALSE(progress_bytes(&progress, &size, &done));
	feed(&progress, "{\"status\":\"pulling 1\",\"digest\":\"1\","
	    "\"total\":100}\n{\"status\":\"pulling 2\",\"digest\":\"2\","
	    "\"total\":50,\"completed\":20}\n{\"status\":\"pulling 1\","
	    "\"digest\":\"1\",\"total\":100,\"completed\":70}\n");
	CU_ASSERT(progress_bytes(&progress, &size, &done));
	CU_ASSERT_EQUAL(size, 150);
	CU_ASSERT_EQUAL(done, 90);
	CU_ASSERT_STRING_EQUAL(progress.message, "pulling 1");
	CU_ASSERT_FALSE(progress.success);
	feed(&progress, "{\"status\":\"success\"}");
	CU_ASSERT_FALSE(progress.success);
	CU_ASSERT(progress_finish(&progress));
	CU_ASSERT(progress.success && !progress.failed);
	CU_ASSERT_NSTRING_EQUAL(progress.line, "{\"status\":\"success\"}\n",
	    progress.line_bytes);
	CU_ASSERT_FALSE(progress_finish(&progress));
}

static void
pull_errors_reported(void)
{
	struct progress progress = { 0 };
	char line[PROGRESS_LINE_BYTES_MAX + 8];

	memset(line, 'x', sizeof(line) - 1);
	line[sizeof(line) - 1] = '\0';
	CU_ASSERT_EQUAL(feed(&progress, line), 0);
	CU_ASSERT_EQUAL(feed(&progress, "\nnonsense\n{\"error\":\"pull model "
	    "manifest: file does not exist\"}\n"), 2);
	CU_ASSERT(progress.failed && !progress.success);
	CU_ASSERT_STRING_EQUAL(progress.message,
	    "pull model manifest: file does not exist");
	memset(line, 'x', 3000);
	memcpy(line, "{\"error\":\"", 10);
	strcpy(line + 3000, "\"}\n");
	CU_ASSERT_EQUAL(feed(&progress, line), 1);
	CU_ASSERT_EQUAL(strlen(progress.error), 2990);
}

static const struct suite_test tests[] = {
	{ "finished transfers are kept for ten minutes",
	    finished_transfers_kept_for_ten_minutes },
	{ "a running transfer is cancelled once",
	    running_transfer_cancelled_once },
	{ "a full list drops the oldest transfer",
	    full_list_drops_oldest_transfer },
	{ "pull progress is summed", pull_progress_summed },
	{ "pull errors are reported", pull_errors_reported },
};

SUITE_MAIN("transfers", tests)
