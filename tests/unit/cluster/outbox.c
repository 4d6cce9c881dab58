/*
 * Check which outgoing Raft messages are merged, and that order is preserved.
 */
#include <string.h>

#include "raft/disk.h"
#include "tests/unit/suite.h"

#define MESSAGES	200

static uv_loop_t loop;
static struct outbox *outbox;
static struct raft_io_send requests[MESSAGES];
static struct raft_entry entries[MESSAGES];
static struct raft_message gone[MESSAGES];
static int given, gone_count, done_count, refusal;

static int
way(struct raft_io *io, struct raft_io_send *request,
    const struct raft_message *message, raft_io_send_cb done)
{
	const struct raft_append_entries *append = &message->append_entries;
	unsigned int i;

	(void)io;
	if (refusal != 0)
		return refusal;
	for (i = 0; message->type == RAFT_APPEND_ENTRIES &&
	    i < append->n_entries; i++)
		CU_ASSERT_EQUAL(append->entries[i].buf.len,
		    append->prev_log_index + i);
	gone[gone_count++] = *message;
	done(request, 0);
	return 0;
}

static void
count_done(struct raft_io_send *request, int status)
{
	(void)request;
	CU_ASSERT_EQUAL(status, refusal);
	done_count++;
}

/* Send an AppendEntries message.  Each entry's length identifies its index. */
static void
give(raft_id server, raft_term term, raft_index before, unsigned int count)
{
	const struct raft_message message = { .type = RAFT_APPEND_ENTRIES,
		.server_id = server, .server_address = "n",
		.append_entries = { .term = term, .prev_log_index = before,
		.leader_commit = before, .entries = entries + before,
		.n_entries = count } };

	CU_ASSERT_EQUAL(outbox_send(outbox, &requests[given++], &message,
	    count_done), 0);
}

static void
begin(void)
{
	size_t i;

	for (i = 0; i < MESSAGES; i++)
		entries[i].buf.len = i;
	given = gone_count = done_count = refusal = 0;
	CU_ASSERT_EQUAL_FATAL(uv_loop_init(&loop), 0);
	outbox = outbox_new(&loop, NULL, way);
	CU_ASSERT_PTR_NOT_NULL_FATAL(outbox);
}

static void
end(void)
{
	outbox_close(outbox);
	uv_run(&loop, UV_RUN_DEFAULT);
	CU_ASSERT_EQUAL(uv_loop_close(&loop), 0);
	CU_ASSERT_EQUAL(done_count, given);
}

static void
entries_of_one_loop_iteration_merged(void)
{
	raft_index i;

	begin();
	for (i = 0; i < 10; i++) {
		give(2, 1, i, 1);
		give(3, 1, i, 1);
	}
	CU_ASSERT_EQUAL(gone_count, 0);
	uv_run(&loop, UV_RUN_NOWAIT);
	CU_ASSERT_EQUAL_FATAL(gone_count, 2);
	CU_ASSERT_EQUAL(gone[0].server_id + gone[1].server_id, 5);
	CU_ASSERT_EQUAL(gone[0].append_entries.n_entries, 10);
	CU_ASSERT_EQUAL(gone[0].append_entries.prev_log_index, 0);
	CU_ASSERT_EQUAL(gone[0].append_entries.leader_commit, 9);
	end();
}

static void
non_consecutive_messages_keep_order(void)
{
	static const raft_index before[] = { 0, 5, 6, 7, 7, 8, 108 };
	int i;

	begin();
	give(2, 1, 0, 2);
	give(2, 1, 5, 1);	/* a gap */
	give(2, 2, 6, 1);	/* another term */
	give(2, 2, 7, 0);	/* a heartbeat */
	give(2, 2, 7, 1);
	give(2, 2, 8, 100);	/* too large to merge */
	give(2, 2, 108, 1);
	end();
	CU_ASSERT_EQUAL_FATAL(gone_count, 7);
	for (i = 0; i < 7; i++)
		CU_ASSERT_EQUAL(gone[i].append_entries.prev_log_index,
		    before[i]);
}

static void
failure_reported_to_each_merged_message(void)
{
	begin();
	give(2, 1, 0, 1);
	give(2, 1, 1, 1);
	refusal = RAFT_NOCONNECTION;
	end();
	CU_ASSERT_EQUAL(gone_count, 0);
}

static const struct suite_test tests[] = {
	{ "entries of one loop iteration are merged",
	    entries_of_one_loop_iteration_merged },
	{ "non-consecutive messages keep their order",
	    non_consecutive_messages_keep_order },
	{ "a failure is reported to each merged message",
	    failure_reported_to_each_merged_message },
};

SUITE_MAIN("outbox", tests)
