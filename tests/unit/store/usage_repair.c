/* The usage database keeps what is readable, and reports the rest as gaps. */
#include <fcntl.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "lib/clock.h"
#include "lib/file.h"
#include "lib/json_get.h"
#include "lib/str.h"
#include "lib/util.h"
#include "store/usage_report.h"
#include "store/usage_sql.h"
#include "tests/unit/scratch.h"
#include "tests/unit/suite.h"

#define DAYS	300
#define PAGE	1024

static char directory[SCRATCH_BYTES];
static struct usage_db db;
static int64_t today;

static const char *
path_to(const char *name)
{
	static char paths[2][PATH_MAX];
	static int next;

	next = !next;
	str_setf(paths[next], PATH_MAX, "%s/%s", directory, name);
	return paths[next];
}

static void
add_request(int64_t day)
{
	json_t *records = json_pack("[{s:I, s:o, s:i}]", "day", (json_int_t)day,
	    "model", json_sprintf("m%03d", (int)(today - day)), "requests", 1);
	static int files;
	char name[16];

	str_setf(name, sizeof(name), "%d", files++);
	usage_db_add(&db, name, records);
	json_decref(records);
}

/* Store one request for each of the past days, in the main file. */
static void
fill(void)
{
	scratch_make(directory, "drover-repair");
	today = clock_ns(CLOCK_REALTIME) / NS_PER_S / 86400;
	db = (struct usage_db){ .directory = directory, .node = "n1" };
	usage_db_begin(&db, today);
	for (int i = DAYS; i > 0; i--)
		add_request(today - i);
	(void)usage_sql_run(&db, NULL, "INSERT INTO requests (id, object) "
	    "SELECT 'request-' || model, zeroblob(200) FROM usage");
	CU_ASSERT_FATAL(usage_db_commit(&db));
	usage_db_close(&db);
	usage_db_begin(&db, today);
	CU_ASSERT_FATAL(usage_db_commit(&db));
}

static void
finish(void)
{
	usage_db_close(&db);
	scratch_remove(directory);
}

/* Zero every page that has this text. */
static void
zero_pages(const char *text)
{
	static const char zeros[PAGE];
	int fd = open(path_to("usage.db"), O_RDWR), found = 0;
	char page[PAGE];

	for (off_t at = 0; pread(fd, page, PAGE, at) == PAGE; at += PAGE)
		if (memmem(page, PAGE, text, strlen(text)) != NULL)
			found += pwrite(fd, zeros, PAGE, at) == PAGE;
	close(fd);
	CU_ASSERT(found > 0);
}

static void
expect_rebuild(void)
{
	usage_db_begin(&db, today);
	usage_db_verify(&db);
	CU_ASSERT_FALSE(usage_db_commit(&db));
	CU_ASSERT(db.rebuilt && db.notice[0] != '\0');
	usage_db_begin(&db, today);
	usage_db_verify(&db);
	CU_ASSERT(usage_db_commit(&db));
}

/* Return the requests from "first" to "last" days ago, and count the gaps. */
static int64_t
report(int first, int last, size_t *gaps)
{
	struct usage_range range = { USAGE_DAY, today - first, today - last };
	struct usage_db reader = { .directory = directory };
	json_t *rows = usage_sql_parse(usage_report_rows(&reader, &range,
	    "key"));
	json_t *missing = usage_report_gaps(&reader, &range);
	int64_t requests = json_get_integer(json_array_get(rows, 0),
	    "requests");

	CU_ASSERT(missing != NULL && json_array_size(rows) == (requests > 0));
	*gaps = json_array_size(missing);
	json_decref(rows);
	json_decref(missing);
	usage_db_close(&reader);
	return requests;
}

static void
expect_report(int first, int last, int64_t requests, size_t gaps)
{
	size_t found;

	CU_ASSERT_EQUAL(report(first, last, &found), requests);
	CU_ASSERT_EQUAL(found, gaps);
}

static void
damaged_requests_cost_no_counts(void)
{
	fill();
	usage_db_close(&db);
	zero_pages("request-m150");
	expect_rebuild();
	expect_report(DAYS, 0, DAYS, 0);
	CU_ASSERT(usage_sql_run(&db, NULL, "SELECT count(*) FROM requests") >
	    DAYS - 10);
	CU_ASSERT_EQUAL(access(path_to("usage.db.damaged.1"), F_OK), 0);
	finish();
}

/* Zero a leaf in the middle of the daily rows. */
static void
zero_daily_leaf(void)
{
	static const char zeros[PAGE];
	int64_t page = usage_sql_run(&db, NULL, "SELECT pageno FROM dbstat "
	    "WHERE name = 'usage' AND pagetype = 'leaf' ORDER BY path LIMIT 1 "
	    "OFFSET 6");
	int fd;

	usage_db_close(&db);
	fd = open(path_to("usage.db"), O_WRONLY);
	CU_ASSERT_EQUAL(pwrite(fd, zeros, PAGE, (page - 1) * PAGE), PAGE);
	close(fd);
}

static void
lost_days_are_a_gap(void)
{
	size_t gaps;
	int64_t left;

	fill();
	zero_daily_leaf();
	expect_rebuild();
	left = report(DAYS, 0, &gaps);
	CU_ASSERT(left > DAYS - 30 && left < DAYS && gaps == 1);
	for (int i = DAYS; i > 0; i--)
		CU_ASSERT(report(i, i, &gaps) == 1 || gaps == 1);
	expect_report(DAYS, DAYS - 29, 30, 0);
	expect_report(30, 0, 30, 0);
	finish();
}

static void
copy_fills_lost_days(void)
{
	fill();
	usage_db_save_copy(&db);
	zero_daily_leaf();
	expect_rebuild();
	expect_report(DAYS, 0, DAYS, 0);
	finish();
}

static void
open_file_survives_its_removal(void)
{
	for (int how = 0; how < 3; how++) {
		fill();
		usage_db_begin(&db, today);
		add_request(today);
		CU_ASSERT(usage_db_commit(&db));
		if (how < 2) {
			CU_ASSERT_EQUAL(unlink(path_to(how == 0 ? "usage.db" :
			    "usage.db-wal")), 0);
		} else {
			CU_ASSERT_EQUAL(file_save(path_to("usage.db"), 0600,
			    &(struct file_piece){ "other", 5 }, 1), 0);
		}
		expect_rebuild();
		expect_report(DAYS, 0, DAYS + 1, 0);
		finish();
	}
}

static void
copy_limits_a_total_loss(void)
{
	for (int how = 0; how < 5; how++) {
		fill();
		usage_db_save_copy(&db);
		if (how >= 2)
			usage_db_close(&db);
		if (how == 4) {
			CU_ASSERT_EQUAL(unlink(path_to("usage.db")), 0);
		} else {
			CU_ASSERT_EQUAL(truncate(path_to("usage.db"),
			    how % 2 == 0 ? 0 : 3 * PAGE), 0);
		}
		expect_rebuild();
		expect_report(DAYS, 2, DAYS - 1, 0);
		expect_report(1, -1, 1, 1);
		finish();
	}
}

static void
older_content_is_noticed(void)
{
	int from, to;

	fill();
	usage_db_close(&db);
	CU_ASSERT_EQUAL(rename(path_to("usage.db"), path_to("old")), 0);
	usage_db_begin(&db, today);
	add_request(today);
	CU_ASSERT(usage_db_commit(&db));
	usage_db_close(&db);
	usage_db_begin(&db, today);
	CU_ASSERT(usage_db_commit(&db));
	from = open(path_to("old"), O_RDONLY);
	to = open(path_to("usage.db"), O_WRONLY | O_TRUNC);
	CU_ASSERT_EQUAL(file_copy(from, to), 0);
	close(from);
	close(to);
	expect_rebuild();
	expect_report(0, -1, 0, 1);
	finish();
}

static void
touched_file_is_kept(void)
{
	fill();
	CU_ASSERT_EQUAL(utimensat(AT_FDCWD, path_to("usage.db"),
	    (struct timespec[]){ { 1, 0 }, { 1, 0 } }, 0), 0);
	usage_db_begin(&db, today);
	CU_ASSERT(usage_db_commit(&db) && !db.rebuilt);
	finish();
}

static void
gaps_reach_other_nodes(void)
{
	json_t *changes;

	fill();
	usage_db_begin(&db, today);
	usage_db_add(&db, "1-lost.json", NULL);
	changes = usage_db_changes(&db, NULL);
	finish();
	fill();
	usage_db_begin(&db, today);
	json_decref(usage_db_merge(&db, "n2", true, changes));
	json_decref(changes);
	CU_ASSERT(usage_db_commit(&db));
	expect_report(0, -1, 0, 1);
	finish();
}

static const struct suite_test tests[] = {
	{ "damaged requests cost no counts", damaged_requests_cost_no_counts },
	{ "lost days are a gap", lost_days_are_a_gap },
	{ "the copy fills lost days", copy_fills_lost_days },
	{ "an open file survives its removal", open_file_survives_its_removal },
	{ "the copy limits a total loss", copy_limits_a_total_loss },
	{ "older content is noticed", older_content_is_noticed },
	{ "a touched file is kept", touched_file_is_kept },
	{ "gaps reach other nodes", gaps_reach_other_nodes },
};

SUITE_MAIN("store-usage-repair", tests)
