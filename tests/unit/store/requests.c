/* The history of requests, from a batch through the spool to the database. */
#include <glob.h>
#include <math.h>
#include <sys/stat.h>
#include <unistd.h>

#include <sqlite3.h>

#include "lib/str.h"
#include "lib/util.h"
#include "shm/writer.h"
#include "store/request_batch.h"
#include "store/request_json.h"
#include "store/usage_requests.h"
#include "store/usage_sql.h"
#include "tests/unit/scratch.h"
#include "tests/unit/suite.h"

#define DAY		20788
#define TIME_NS(s)	((DAY * INT64_C(86400) + (s)) * NS_PER_S)
#define ALL		.until_ns = INT64_MAX, .limit = 20000

static char directory[SCRATCH_BYTES];
static struct usage_db db;
static struct request_batch batch;
static struct request_list list;
static int64_t now_ms;
static int serial;

static void
start(void)
{
	scratch_make(directory, "drover-requests");
	db = (struct usage_db){ .directory = directory, .node = "n1" };
	batch = (struct request_batch){ .skipped = 0 };
	now_ms = 1000;
	serial = 0;
}

static void
stop(void)
{
	usage_db_close(&db);
	request_batch_free(&batch);
	request_list_free(&list);
	scratch_remove(directory);
}

/* Request number N has the ID rN, arrives at second N and takes 1.5 s. */
static struct drover_request_row
make_row(int status)
{
	struct drover_request_row row = { .status = status, .duration = 1500,
		.model = "tiny", .endpoint = "/api/chat", .ttft = NAN,
		.started = TIME_NS(serial), .state = status >= 500 ?
		    DROVER_REQUEST_STATE_FAILED : DROVER_REQUEST_STATE_DONE };

	str_setf(row.id, sizeof(row.id), "r%d", serial++);
	return row;
}

static void
finish(int count, int status)
{
	while (count-- > 0) {
		struct drover_request_row row = make_row(status);

		request_batch_add(&batch, &row, now_ms);
	}
}

/* A core that crashes before it deletes a file reads it again. */
static void
add_file(const char *name, json_t *content)
{
	CU_ASSERT_PTR_NOT_NULL_FATAL(content);
	usage_db_begin(&db, DAY);
	usage_db_add(&db, name, content);
	usage_db_add(&db, name, content);
	CU_ASSERT(usage_db_commit(&db));
	json_decref(content);
}

static void
store(void)
{
	char pattern[SCRATCH_BYTES + 16];
	glob_t found;

	CU_ASSERT_FATAL(request_batch_seal(&batch));
	CU_ASSERT_EQUAL(request_batch_write(&batch, directory), 0);
	str_setf(pattern, sizeof(pattern), "%s/*.json", directory);
	CU_ASSERT_EQUAL_FATAL(glob(pattern, 0, NULL, &found), 0);
	add_file(found.gl_pathv[0], json_load_file(found.gl_pathv[0], 0, NULL));
	CU_ASSERT_EQUAL(unlink(found.gl_pathv[0]), 0);
	globfree(&found);
}

#define FIND(...)	find(&(struct request_query){ __VA_ARGS__ })

static size_t
find(const struct request_query *query)
{
	struct usage_db reader = { .directory = directory };

	request_list_free(&list);
	CU_ASSERT(usage_requests_read(&reader, query, &list));
	return list.count;
}

static void
every_column_survives_a_restart(void)
{
	const struct segment_table *table =
	    &segment_core_schema.tables[DROVER_TABLE_REQUEST];
	struct drover_request_row row;

	start();
	memset(&row, 0, sizeof(row));
	for (uint32_t i = 0; i < table->column_count; i++) {
		const struct segment_column *column = &table->columns[i];
		void *cell = (char *)&row + column->offset;

		if (column->type == DROVER_TYPE_F64)
			*(double *)cell = i + 0.5;
		else if (column->type == DROVER_TYPE_I64)
			*(int64_t *)cell = TIME_NS(i) + 1;
		else if (column->type == DROVER_TYPE_ENUM8)
			*(uint8_t *)cell = 1;
		else if (strcmp(column->name, "passed_by") != 0)
			str_setf(cell, column->width, "%u'\"\n\xc3\xa9", i);
	}
	request_batch_add(&batch, &row, now_ms);
	store();
	usage_db_close(&db);
	CU_ASSERT_EQUAL_FATAL(FIND(ALL, .id = row.id), 1);
	for (uint32_t i = 0; i < table->column_count; i++)
		CU_ASSERT_EQUAL(memcmp((char *)&row + table->columns[i].offset,
		    (char *)&list.items[0].row + table->columns[i].offset,
		    table->columns[i].width), 0);
	stop();
}

static void
queries_select_by_time_and_result(void)
{
	start();
	finish(4, 200);
	finish(1, 400);
	finish(1, 503);
	finish(4, 200);
	store();
	CU_ASSERT_EQUAL_FATAL(FIND(.since_ns = TIME_NS(3),
	    .until_ns = TIME_NS(3), .limit = 2), 2);
	CU_ASSERT_STRING_EQUAL(list.items[0].row.id, "r3");
	CU_ASSERT_STRING_EQUAL(list.items[1].row.id, "r2");
	CU_ASSERT(isnan(list.items[0].row.ttft));
	CU_ASSERT_FALSE(list.more);
	CU_ASSERT_EQUAL(FIND(ALL, .failed = true), 2);
	CU_ASSERT_EQUAL_FATAL(FIND(.until_ns = INT64_MAX, .limit = 9), 9);
	CU_ASSERT_STRING_EQUAL(list.items[8].row.id, "r1");
	CU_ASSERT(list.more);

	usage_db_begin(&db, DAY);
	usage_requests_expire(&db, TIME_NS(6));
	CU_ASSERT(usage_db_commit(&db));
	CU_ASSERT_EQUAL(FIND(ALL), 5);
	stop();
}

static void
first_copy_has_the_result(void)
{
	start();
	finish(1, 200);
	finish(1, 503);
	store();
	serial = 0;
	finish(1, 503);
	finish(1, 200);
	store();
	CU_ASSERT_EQUAL(usage_sql_run(&db, NULL,
	    "SELECT count(*) FROM requests"), 4);
	CU_ASSERT_EQUAL_FATAL(FIND(ALL), 2);
	CU_ASSERT_EQUAL(list.items[1].row.status, 200);
	CU_ASSERT_EQUAL_FATAL(FIND(ALL, .failed = true), 1);
	CU_ASSERT_STRING_EQUAL(list.items[0].row.id, "r1");
	stop();
}

static void
polls_and_forwarded_requests_write_nothing(void)
{
	struct drover_request_row poll = make_row(200), passed = make_row(500);

	start();
	strcpy(poll.endpoint, "/api/ps");
	strcpy(passed.passed_by, "n2");
	request_batch_add(&batch, &poll, now_ms);
	request_batch_add(&batch, &passed, now_ms);
	CU_ASSERT_FALSE(request_batch_seal(&batch));
	stop();
}

static void
failures_outlast_other_requests(void)
{
	start();
	finish(3, 500);
	finish(3, 400);
	while (serial < USAGE_REQUESTS_MAX + 2000) {
		now_ms += 60000;
		finish(900, 200);
		finish(100, 401);
		store();
		CU_ASSERT(usage_sql_run(&db, NULL,
		    "SELECT count(*) FROM requests") <= USAGE_REQUESTS_MAX);
	}
	CU_ASSERT(usage_sql_run(&db, NULL, "SELECT count(*) FROM requests") >=
	    USAGE_REQUESTS_MAX * 19 / 20);
	CU_ASSERT_EQUAL(FIND(ALL, .id = "r0"), 1);
	/* The later rejections have used up their share. */
	CU_ASSERT_EQUAL(FIND(ALL, .id = "r3"), 0);
	CU_ASSERT_EQUAL(FIND(ALL, .id = "r6"), 0);
	CU_ASSERT_EQUAL(FIND(ALL, .failed = true), 3 + USAGE_REQUESTS_RESERVED);
	stop();
}

static void
flood_is_sampled_and_counted(void)
{
	start();
	finish(REQUEST_BATCH_BURST + 70, 200);
	finish(1, 500);
	store();
	CU_ASSERT_EQUAL_FATAL(FIND(ALL), REQUEST_BATCH_BURST + 1);
	CU_ASSERT_EQUAL(list.items[0].row.status, 500);
	CU_ASSERT_EQUAL(list.items[0].skipped, 70);
	finish(5, 200);
	store();
	CU_ASSERT_EQUAL_FATAL(FIND(ALL, .failed = true), 1);
	CU_ASSERT_EQUAL(list.items[0].skipped, 75);
	now_ms += 1000;
	finish(5000, 200);
	store();
	CU_ASSERT_EQUAL(FIND(ALL),
	    REQUEST_BATCH_BURST + 1 + REQUEST_BATCH_RATE);
	stop();
}

static void
unwritable_spool_keeps_a_bounded_batch(void)
{
	start();
	for (int i = 0; i < 40; i++) {
		now_ms += 60000;
		finish(1000, 200);
		CU_ASSERT(request_batch_seal(&batch));
		CU_ASSERT(request_batch_write(&batch, "/dev/null") < 0);
	}
	CU_ASSERT(batch.rows.length < (size_t)3 << 20);
	CU_ASSERT(batch.skipped > 0);
	finish(1, 500);
	store();
	CU_ASSERT_EQUAL(FIND(ALL, .id = "r0"), 1);
	store();
	CU_ASSERT_EQUAL(FIND(ALL, .failed = true), 1);
	stop();
}

#define FILE_OF(version, rows) json_loads("{\"version\":" #version	\
	",\"skipped\":0,\"requests\":[" rows "]}", 0, NULL)

static void
other_versions_are_tolerated(void)
{
	start();
	/* Before 0.16.0, the database had no such table. */
	usage_db_begin(&db, DAY);
	(void)usage_sql_run(&db, NULL, "DROP TABLE requests");
	CU_ASSERT(usage_db_commit(&db));
	usage_db_close(&db);
	CU_ASSERT_FALSE(usage_requests_read(&db,
	    &(struct request_query){ ALL }, &list));

	add_file("1", FILE_OF(1, "{\"id\":\"a\",\"state\":\"done\","
	    "\"started\":5,\"later\":[1],\"cause\":\"later\",\"model\":7},"
	    "{\"id\":\"a\",\"state\":\"failed\",\"started\":5}, 3, {},"
	    "{\"id\":\"b\",\"state\":\"later\",\"duration\":1e300,"
	    "\"started\":9223372036854775807}"));
	add_file("2", FILE_OF(2, "{\"id\":\"c\",\"state\":\"done\"}"));
	CU_ASSERT_EQUAL_FATAL(FIND(ALL), 2);
	CU_ASSERT_EQUAL(list.items[0].row.state, DROVER_REQUEST_STATE_UNKNOWN);
	CU_ASSERT_EQUAL(list.items[1].row.state, DROVER_REQUEST_STATE_DONE);
	CU_ASSERT_STRING_EQUAL(list.items[1].row.model, "");
	CU_ASSERT(isnan(list.items[1].row.tokens));
	CU_ASSERT_EQUAL(usage_sql_run(&db, NULL, "SELECT count(*) FROM usage"),
	    0);
	stop();
}

static void
idle_transactions_write_nothing(void)
{
	char path[SCRATCH_BYTES + 16];
	struct stat before, after;

	start();
	finish(1, 200);
	store();
	str_setf(path, sizeof(path), "%s/usage.db-wal", directory);
	CU_ASSERT_EQUAL_FATAL(stat(path, &before), 0);
	usage_db_begin(&db, DAY);
	usage_requests_expire(&db, TIME_NS(0));
	CU_ASSERT(usage_db_commit(&db));
	CU_ASSERT_EQUAL(FIND(ALL), 1);
	CU_ASSERT_EQUAL_FATAL(stat(path, &after), 0);
	CU_ASSERT_EQUAL(after.st_size, before.st_size);
	stop();
}

/* A request changes about ten pages, which would be 40 KiB by default. */
static void
one_request_writes_little(void)
{
	char path[SCRATCH_BYTES + 16];
	struct stat before, after;

	start();
	finish(1, 200);
	store();
	str_setf(path, sizeof(path), "%s/usage.db-wal", directory);
	CU_ASSERT_EQUAL_FATAL(stat(path, &before), 0);
	finish(1, 200);
	store();
	add_file("counters", json_pack("[{s:i, s:i}]", "day", DAY,
	    "requests", 1));
	CU_ASSERT_EQUAL_FATAL(stat(path, &after), 0);
	CU_ASSERT(after.st_size > before.st_size);
	CU_ASSERT(after.st_size - before.st_size < 16384);
	stop();
}

/* Versions before 0.17.0 created the file with SQLite's default page size. */
static void
large_pages_are_kept(void)
{
	start();
	usage_sql_open(&db, SQLITE_OPEN_READWRITE | SQLITE_OPEN_CREATE);
	(void)usage_sql_run(&db, NULL, "PRAGMA page_size = 4096; "
	    "PRAGMA journal_mode = WAL; %s", usage_requests_schema);
	usage_db_close(&db);
	finish(1, 200);
	store();
	CU_ASSERT_EQUAL(FIND(ALL), 1);
	CU_ASSERT_EQUAL(usage_sql_run(&db, NULL, "PRAGMA page_size"), 4096);
	CU_ASSERT_EQUAL(usage_sql_run(&db, NULL, "PRAGMA wal_autocheckpoint"),
	    128);
	stop();
}

static void
unknown_result_is_no_error(void)
{
	struct drover_request_row row = make_row(500);

	CU_ASSERT_EQUAL(history_share_of(&row), HISTORY_SHARE_FAILED);
	row.state = DROVER_REQUEST_STATE_UNKNOWN;
	CU_ASSERT_EQUAL(history_share_of(&row), HISTORY_SHARE_ORDINARY);
	CU_ASSERT_FALSE(request_query_matches(
	    &(struct request_query){ ALL, .failed = true }, &row));
}

static const struct suite_test tests[] = {
	{ "an unknown result is no error",
	    unknown_result_is_no_error },
	{ "every column survives a restart", every_column_survives_a_restart },
	{ "queries select by time and result",
	    queries_select_by_time_and_result },
	{ "the first copy of a request has its result",
	    first_copy_has_the_result },
	{ "polls and forwarded requests write nothing",
	    polls_and_forwarded_requests_write_nothing },
	{ "failures outlast other requests", failures_outlast_other_requests },
	{ "a flood is sampled and counted", flood_is_sampled_and_counted },
	{ "an unwritable spool keeps a bounded batch",
	    unwritable_spool_keeps_a_bounded_batch },
	{ "other versions are tolerated", other_versions_are_tolerated },
	{ "idle transactions write nothing", idle_transactions_write_nothing },
	{ "one request writes little", one_request_writes_little },
	{ "a file with large pages keeps them, and the size of its WAL",
	    large_pages_are_kept },
};

SUITE_MAIN("store-requests", tests)
