/* The usage database: sums, limits, replication, retention and damage. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <sqlite3.h>

#include "lib/file.h"
#include "lib/json_get.h"
#include "lib/util.h"
#include "store/usage_report.h"
#include "tests/unit/suite.h"

#define DAY	20788	/* 2026-12-01 */
#define MINUTE	(DAY * INT64_C(1440))	/* the first of that day */

struct node {
	struct usage_db	db;
	char		directory[64], path[80];
};

static void
start(struct node *node, const char *name)
{
	strcpy(node->directory, "/tmp/drover-usage-XXXXXX");
	CU_ASSERT_PTR_NOT_NULL_FATAL(mkdtemp(node->directory));
	snprintf(node->path, sizeof(node->path), "%s/usage.db",
	    node->directory);
	node->db = (struct usage_db){ .directory = node->directory,
		.node = name };
	usage_db_begin(&node->db, DAY);
}

static void
stop(struct node *node)
{
	usage_db_close(&node->db);
	(void)remove(node->path);
	CU_ASSERT_EQUAL(remove(node->directory), 0);
}

/* Add one request with 10 tokens.  Callers that start with "k" are keys. */
static void
add(struct node *node, int day, const char *key, const char *model, int errors)
{
	static int files;
	json_t *records = json_pack("[{s:i, s:s, s:i, s:s, s:i, s:i, s:i}]",
	    "day", day, "key", key, "keyed", key[0] == 'k', "model", model,
	    "requests", 1, "errors", errors, "output_tokens", 10);
	char file[16];

	snprintf(file, sizeof(file), "%d", files++);
	usage_db_add(&node->db, file, records);
	/* A core that crashes before it deletes a file reads it again. */
	usage_db_add(&node->db, file, records);
	json_decref(records);
}

/* Add requests that finished in the given minute of DAY. */
static void
add_at(struct node *node, int minute, const char *key, const char *model,
    int requests)
{
	static int files;
	json_t *records = json_pack("[{s:I, s:I, s:s, s:i, s:s, s:i}]", "day",
	    (json_int_t)(MINUTE + minute) / 1440, "minute",
	    (json_int_t)MINUTE + minute, "key", key, "keyed", key[0] == 'k',
	    "model", model, "requests", requests);
	char file[16];

	snprintf(file, sizeof(file), "at%d", files++);
	usage_db_add(&node->db, file, records);
	json_decref(records);
}

static void
expect(struct node *node, const char *by, size_t rows, json_int_t requests)
{
	struct usage_db reader = { .directory = node->directory };
	struct usage_range range = { USAGE_DAY, 0, INT32_MAX };
	json_t *report, *row;
	char *text;
	size_t i;

	CU_ASSERT_FATAL(usage_db_commit(&node->db));
	for (int period = 0; period < USAGE_PERIODS; period++)
		if (strstr(by, usage_tables[period].period) != NULL)
			range.period = (enum usage_period)period;
	text = usage_report_rows(&reader, &range, by);
	CU_ASSERT_PTR_NOT_NULL_FATAL(text);
	report = json_loads(text, 0, NULL);
	CU_ASSERT_EQUAL(json_array_size(report), rows);
	json_array_foreach(report, i, row)
		requests -= json_integer_value(json_object_get(row,
		    "requests"));
	CU_ASSERT_EQUAL(requests, 0);
	json_decref(report);
	free(text);
	usage_db_close(&reader);
	usage_db_begin(&node->db, node->db.pruned_day);
}

static void
expect_tokens(struct node *node, const char *key, int daily, int monthly)
{
	json_t *totals = usage_db_totals(&node->db, DAY + 1);
	const json_t *pair = json_object_get(totals, key);

	CU_ASSERT_EQUAL(json_number_value(json_array_get(pair, 0)), daily);
	CU_ASSERT_EQUAL(json_number_value(json_array_get(pair, 1)), monthly);
	json_decref(totals);
}

/*
 * Copy all changes, and return the number of daily rows that were sent.  If
 * either node is of version 0.9, the request has only the member "after".
 */
static size_t
exchange(struct node *to, struct node *from, bool trusted, bool released)
{
	json_t *request = usage_db_merge(&to->db, from->db.node, trusted, NULL);
	size_t rows = 0;
	json_t *changes;
	bool more;

	do {
		if (released) {
			json_object_del(request, "hours");
			json_object_del(request, "minutes");
		}
		changes = usage_db_changes(&from->db, request);
		CU_ASSERT_PTR_NOT_NULL_FATAL(changes);
		json_decref(request);
		request = usage_db_merge(&to->db, from->db.node, trusted,
		    changes);
		rows += json_array_size(json_object_get(changes, "rows"));
		more = json_integer_value(json_object_get(changes, "more"));
		json_decref(changes);
	} while (more);
	json_decref(request);
	return rows;
}

static size_t
pull(struct node *to, struct node *from, bool trusted)
{
	return exchange(to, from, trusted, false);
}

static void
requests_are_grouped(void)
{
	struct node a;

	start(&a, "a");
	expect(&a, "key", 0, 0);
	add(&a, DAY - 1, "k", "m'\"", 0);
	add(&a, DAY, "k", "M'\"", 0);
	add(&a, DAY + 1, "k", "other", 0);
	add(&a, DAY + 1, "::1", "other", 0);
	expect(&a, "", 1, 4);
	expect(&a, "model", 2, 4);
	expect(&a, "month", 2, 4);
	expect(&a, "node,day", 3, 4);
	expect(&a, "key,model,day,month,node", 4, 4);
	expect_tokens(&a, "k", 10, 20);
	expect_tokens(&a, "::1", 0, 0);
	stop(&a);
}

static void
clients_cannot_add_rows_without_limit(void)
{
	struct node a;
	char name[16];
	int i;

	start(&a, "a");
	for (i = 0; i < 600; i++) {
		snprintf(name, sizeof(name), "m%d", i);
		add(&a, DAY + 1, "k", name, i < 300);
		if (i == 299)
			expect(&a, "model", 51, 300);
	}
	expect(&a, "model", 200, 600);
	for (i = 0; i < 900; i++) {
		snprintf(name, sizeof(name), "::%d", i);
		add(&a, DAY + 1, name, "m", 1);
	}
	add(&a, DAY + 1, "k2", "m", 1);
	expect(&a, "key", 1 + 800 + 1 + 1, 1501);
	expect_tokens(&a, "k", 6000, 6000);
	expect_tokens(&a, "k2", 10, 10);
	stop(&a);
}

static void
copies_converge(void)
{
	struct node a, b, c;
	int i;

	start(&a, "a");
	start(&b, "b");
	start(&c, "c");
	for (i = 0; i < 1200; i++)
		add(&a, DAY + 1 - i % 300, (const char *[]){ "k", "l", "m",
		    "n" }[i / 300], "m", 0);
	add(&b, DAY + 1, "k", "m", 0);
	CU_ASSERT_EQUAL(pull(&b, &a, true), 1200);
	(void)pull(&c, &b, false);
	expect(&c, "node", 1, 1);
	add(&a, DAY + 1, "k", "m", 0);
	/* The older copy on b must not lower the counter, or be sent again. */
	(void)pull(&a, &b, true);
	CU_ASSERT_EQUAL(pull(&b, &a, true), 2);
	CU_ASSERT_EQUAL(pull(&a, &b, true), 1);
	CU_ASSERT_EQUAL(pull(&b, &a, true), 0);
	expect(&a, "node", 2, 1202);
	expect_tokens(&b, "k", 30, 40);
	/*
	 * A node that lost its disk adds to the totals that other nodes have
	 * kept.
	 */
	stop(&a);
	start(&a, "a");
	add(&a, DAY + 1, "k", "m", 0);
	(void)pull(&b, &a, true);
	(void)pull(&a, &b, true);
	expect(&a, "node", 2, 1203);
	expect(&b, "node", 2, 1203);
	stop(&a);
	stop(&b);
	stop(&c);
}

static void
old_days_expire(void)
{
	struct node a;
	int i;

	start(&a, "a");
	for (i = 0; i < USAGE_DAYS + 5; i++)
		add(&a, DAY - i, "k", "m", 0);
	CU_ASSERT(usage_db_commit(&a.db));
	/*
	 * Even with a clock that is years ahead, only the excess days are
	 * deleted.
	 */
	usage_db_begin(&a.db, DAY + 5000);
	expect(&a, "day", USAGE_DAYS, USAGE_DAYS);
	stop(&a);
}

static void
setting_the_clock_loses_nothing(void)
{
	static const int days[] = { DAY, DAY - 1, DAY + 5000, 0, DAY };
	struct node a;

	start(&a, "a");
	for (size_t i = 0; i < ARRAY_SIZE(days); i++) {
		CU_ASSERT(usage_db_commit(&a.db));
		/* Every other change of the clock coincides with a restart. */
		if (i % 2 == 1)
			usage_db_close(&a.db);
		usage_db_begin(&a.db, days[i]);
		add(&a, days[i], "k", "m", 0);
	}
	expect(&a, "day", 4, ARRAY_SIZE(days));
	expect(&a, "hour", 4, ARRAY_SIZE(days));
	stop(&a);
}

static void
counters_can_be_added_and_damage_is_set_aside(void)
{
	char aside[128];
	struct node a;

	start(&a, "a");
	add(&a, DAY, "k", "m", 0);
	CU_ASSERT_EQUAL(sqlite3_exec(a.db.handle, "ALTER TABLE usage DROP "
	    "cached; ALTER TABLE usage ADD newer NOT NULL DEFAULT 0; COMMIT",
	    NULL, NULL, NULL), SQLITE_OK);
	usage_db_close(&a.db);
	usage_db_begin(&a.db, DAY);
	add(&a, DAY, "k", "m", 0);
	expect(&a, "key", 1, 2);
	usage_db_close(&a.db);
	CU_ASSERT_EQUAL(file_save(a.path, 0600, &(struct file_piece){
	    "not a database", 14 }, 1), 0);
	usage_db_begin(&a.db, DAY);
	CU_ASSERT(!usage_db_commit(&a.db));
	snprintf(aside, sizeof(aside), "%s.damaged.1", a.path);
	CU_ASSERT_EQUAL(remove(aside), 0);
	usage_db_begin(&a.db, DAY);
	expect(&a, "key", 0, 0);
	stop(&a);
}

static void
file_without_estimates_opens_whole(void)
{
	struct node a;

	start(&a, "a");
	add(&a, DAY, "k", "m", 0);
	CU_ASSERT_FATAL(usage_db_commit(&a.db));
	CU_ASSERT_EQUAL(sqlite3_exec(a.db.handle,
	    "ALTER TABLE usage DROP COLUMN estimated_tokens", NULL, NULL, NULL),
	    SQLITE_OK);
	usage_db_close(&a.db);
	usage_db_begin(&a.db, DAY);
	add(&a, DAY, "k", "m", 0);
	expect(&a, "node", 1, 2);
	stop(&a);
}

static void
hours_and_minutes_add_up_to_the_day(void)
{
	json_t *undated = json_pack("[{s:i, s:s, s:i}]", "day", DAY, "key", "k",
	    "requests", 8);
	struct node a;
	char *text;

	start(&a, "a");
	add_at(&a, 59, "k", "m", 1);
	add_at(&a, 60, "k", "m", 2);
	add_at(&a, 61, "k", "m", 4);
	/* An older router wrote this file just after the day had ended. */
	usage_db_add(&a.db, "1796169600500000000-7.json", undated);
	expect(&a, "day", 1, 15);
	expect(&a, "hour", 3, 15);
	expect(&a, "minute", 4, 15);
	text = usage_report_rows(&a.db, &(struct usage_range){ USAGE_HOUR,
	    24 * DAY + 1, 24 * DAY + 23 }, "hour");
	CU_ASSERT_PTR_NOT_NULL_FATAL(text);
	CU_ASSERT_PTR_NULL(strstr(text, "T00:00"));
	CU_ASSERT_PTR_NOT_NULL(strstr(text,
	    "\"2026-12-01T01:00:00Z\",\"requests\":6,"));
	CU_ASSERT_PTR_NOT_NULL(strstr(text,
	    "\"2026-12-01T23:00:00Z\",\"requests\":8,"));
	free(text);
	json_decref(undated);
	stop(&a);
}

static void
hours_and_minutes_are_bounded(void)
{
	const int minutes = 2 * 1440, hours = 35 * 24;
	struct node a;
	char name[16];

	start(&a, "a");
	for (int i = 0; i < 500; i++) {
		snprintf(name, sizeof(name), "::%d", i);
		add_at(&a, 0, name, "m", 1);
	}
	expect(&a, "day,key", 500, 500);
	expect(&a, "hour,key", 400 + 1, 500);
	expect(&a, "minute,key", 80 + 1, 500);
	stop(&a);
	start(&a, "a");
	for (int i = 0; i < minutes + 5; i++)
		add_at(&a, -20 * i, "k", "m", 1);
	CU_ASSERT(usage_db_commit(&a.db));
	usage_db_begin(&a.db, DAY + 1);
	expect(&a, "minute", (size_t)minutes, minutes);
	expect(&a, "hour", (size_t)hours, 3 * hours - 2);
	expect(&a, "", 1, minutes + 5);
	stop(&a);
}

static void
hours_arrive_after_an_upgrade(void)
{
	struct node a, b, c;

	start(&a, "a");
	start(&b, "b");
	start(&c, "c");
	for (int i = 0; i < 1100; i++)
		add_at(&a, i, "k", "m", 1);
	CU_ASSERT_EQUAL(exchange(&b, &a, true, true), 1);
	expect(&b, "day", 1, 1100);
	expect(&b, "hour", 0, 0);
	CU_ASSERT_EQUAL(pull(&b, &a, true), 0);
	expect(&b, "hour", 19, 1100);
	expect(&b, "minute", 1100, 1100);
	/* A non-member cannot supply the hours of another node either. */
	(void)pull(&c, &b, false);
	expect(&c, "hour", 0, 0);
	stop(&a);
	stop(&b);
	stop(&c);
}

/* The schema of version 0.9, with a run that started at 01:00 on DAY. */
static const char released_file[] =
    "CREATE TABLE usage (day, node, run, key, keyed, model COLLATE NOCASE, "
    "sequence, requests NOT NULL DEFAULT 0, errors NOT NULL DEFAULT 0, "
    "limited NOT NULL DEFAULT 0, cached NOT NULL DEFAULT 0, "
    "prompt_tokens NOT NULL DEFAULT 0, output_tokens NOT NULL DEFAULT 0, "
    "estimated_tokens NOT NULL DEFAULT 0, completed NOT NULL DEFAULT 0, "
    "ttft_sum_ms NOT NULL DEFAULT 0, duration_sum_ms NOT NULL DEFAULT 0, "
    "energy_mj NOT NULL DEFAULT 0, "
    "PRIMARY KEY (day, node, run, key, keyed, model)) WITHOUT ROWID;"
    "CREATE INDEX changes ON usage (sequence);"
    "CREATE TABLE totals (day, key, tokens, PRIMARY KEY (day, key)) "
    "WITHOUT ROWID;"
    "CREATE TABLE peers (node PRIMARY KEY, sequence) WITHOUT ROWID;"
    "CREATE TABLE files (name PRIMARY KEY) WITHOUT ROWID;"
    "CREATE TRIGGER added AFTER INSERT ON usage BEGIN INSERT INTO totals "
    "VALUES (new.day, CASE WHEN new.keyed THEN new.key ELSE '' END, "
    "new.prompt_tokens + new.output_tokens) ON CONFLICT (day, key) DO "
    "UPDATE SET tokens = tokens + excluded.tokens; END;"
    "INSERT INTO usage VALUES (20788, 'a', 1796086800000000, 'k', 1, 'm', "
    "1796086800000001, 7, 0, 0, 0, 30, 40, 0, 7, 700, 1400, 0);"
    "INSERT INTO peers VALUES ('b', 55)";

/* Return the number of nodes that a report on this hour of DAY lacks. */
static size_t
count_daily_nodes(struct node *node, int hour)
{
	json_t *nodes = usage_report_daily_nodes(&node->db,
	    &(struct usage_range){ USAGE_HOUR, 24 * DAY + hour,
	    24 * DAY + hour });
	size_t count = json_array_size(nodes);

	CU_ASSERT_PTR_NOT_NULL(nodes);
	json_decref(nodes);
	return count;
}

static void
released_file_opens_and_its_hours_are_reported_missing(void)
{
	json_t *request;
	struct node a;
	sqlite3 *file;
	char *text;

	start(&a, "a");
	usage_db_close(&a.db);
	CU_ASSERT_EQUAL(remove(a.path), 0);
	CU_ASSERT_EQUAL(sqlite3_open(a.path, &file), SQLITE_OK);
	CU_ASSERT_EQUAL(sqlite3_exec(file, released_file, NULL, NULL, NULL),
	    SQLITE_OK);
	(void)sqlite3_close(file);
	a.db.pruned_day = 0;
	usage_db_begin(&a.db, DAY);
	/* The node was upgraded at 05:30. */
	a.db.run = (MINUTE + 330) * 60 * 1000000;
	add_at(&a, 400, "k", "m", 1);
	expect(&a, "day", 1, 8);
	expect(&a, "hour", 1, 1);
	expect_tokens(&a, "k", 0, 70);
	text = usage_report_rows(&a.db, &(struct usage_range){ USAGE_DAY, DAY,
	    DAY }, "");
	CU_ASSERT(text != NULL && strstr(text, "\"ttft_ms\":100,") != NULL);
	request = usage_db_merge(&a.db, "b", true, NULL);
	CU_ASSERT_EQUAL(json_get_integer(request, "after"), 55);
	CU_ASSERT_EQUAL(count_daily_nodes(&a, 0), 0);
	CU_ASSERT_EQUAL(count_daily_nodes(&a, 1), 1);
	CU_ASSERT_EQUAL(count_daily_nodes(&a, 5), 1);
	CU_ASSERT_EQUAL(count_daily_nodes(&a, 6), 0);
	json_decref(request);
	free(text);
	stop(&a);
}

static double
rate_at(const json_t *curves, size_t curve, size_t column)
{
	const json_t *rate = json_array_get(json_object_get(json_array_get(
	    curves, curve), "values"), column);

	return json_is_real(rate) ? json_real_value(rate) : -1;
}

static void
graph_names_the_key_of_a_short_spike(void)
{
	struct usage_graph graph = { "requests", "key", "", (MINUTE - 1) * 60,
		30, (MINUTE + 10) * 60 - 30, 24 };
	json_t *curves, *curve;
	json_int_t total = 0;
	struct node a;
	size_t i;

	start(&a, "a");
	for (int minute = 0; minute < 10; minute++)
		for (char key[] = "k1"; key[1] <= '8'; key[1]++)
			add_at(&a, minute, key, "m", 30);
	add_at(&a, 4, "k4-spike", "other", 120);
	curves = usage_report_curves(&a.db, &graph);
	CU_ASSERT_EQUAL(json_array_size(curves), USAGE_CURVES);
	CU_ASSERT_STRING_EQUAL(json_get_text(json_array_get(curves, 0), "name"),
	    "k4-spike");
	CU_ASSERT(json_is_null(json_object_get(json_array_get(curves, 5),
	    "name")));
	json_array_foreach(curves, i, curve)
		total += json_get_integer(curve, "total");
	CU_ASSERT_EQUAL(total, 8 * 300 + 120);
	/* The time before the first record and the future are unknown. */
	CU_ASSERT_EQUAL(rate_at(curves, 0, 1), -1);
	CU_ASSERT_EQUAL(rate_at(curves, 0, 2), 0);
	CU_ASSERT_EQUAL(rate_at(curves, 0, 11), 2);
	CU_ASSERT_EQUAL(rate_at(curves, 1, 20), 1);
	CU_ASSERT_EQUAL(rate_at(curves, 1, 21), -1);
	json_decref(curves);
	/* The graph ends in the running minute, a moment before now. */
	graph.columns = 21;
	graph.now_s += 5;
	curves = usage_report_curves(&a.db, &graph);
	CU_ASSERT_EQUAL(json_get_integer(json_array_get(curves, 1), "total"),
	    300);
	json_decref(curves);
	graph.model = "OTHER";
	curves = usage_report_curves(&a.db, &graph);
	CU_ASSERT_EQUAL(json_array_size(curves), 1);
	json_decref(curves);
	CU_ASSERT_EQUAL(usage_report_range(&graph).period, USAGE_MINUTE);
	graph.now_s += INT64_C(3) * 86400;
	CU_ASSERT_EQUAL(usage_report_range(&graph).period, USAGE_HOUR);
	graph.now_s += INT64_C(40) * 86400;
	CU_ASSERT_EQUAL(usage_report_range(&graph).period, USAGE_DAY);
	stop(&a);
}

static void
graph_of_energy_is_drawn_from_hours(void)
{
	struct usage_graph graph = { "energy_mj", "key", "", MINUTE * 60, 60,
		(MINUTE + 10) * 60, 10 };
	json_t *curves, *records = json_pack("[{s:i, s:I, s:s, s:s, s:i}]",
	    "day", DAY, "minute", (json_int_t)MINUTE + 5, "key", "k", "model",
	    "m", "energy_mj", 6000);
	struct node a;

	start(&a, "a");
	add_at(&a, 0, "k", "m", 1);
	usage_db_add(&a.db, "energy", records);
	curves = usage_report_curves(&a.db, &graph);
	CU_ASSERT_EQUAL(json_get_integer(json_array_get(curves, 0), "total"),
	    6000);
	CU_ASSERT_EQUAL(rate_at(curves, 0, 9), 10);
	json_decref(curves);
	json_decref(records);
	stop(&a);
}

static void
graph_of_errors_can_omit_those_of_clients(void)
{
	struct usage_graph graph = { USAGE_SERVER_ERRORS, "key", "",
		MINUTE * 60, 60, (MINUTE + 10) * 60, 10 };
	json_t *curves, *records = json_pack("[{s:i, s:I, s:s, s:s, s:i, s:i, "
	    "s:i}]", "day", DAY, "minute", (json_int_t)MINUTE, "key", "k",
	    "model", "m", "requests", 40, "errors", 12, "client_errors", 4);
	struct node a;

	start(&a, "a");
	usage_db_add(&a.db, "file", records);
	curves = usage_report_curves(&a.db, &graph);
	CU_ASSERT_EQUAL(json_get_integer(json_array_get(curves, 0), "total"),
	    8);
	json_decref(curves);
	json_decref(records);
	stop(&a);
}

static void
graph_of_unknown_tokens_has_gaps(void)
{
	struct usage_graph graph = { "output_tokens", "key", "", MINUTE * 60,
		60, (MINUTE + 10) * 60, 10 };
	json_t *curves, *records = json_array();
	struct node a;
	char *text;

	for (int i = 0; i < 3; i++)
		json_array_append_new(records, json_pack("{s:i, s:I, s:s, s:s, "
		    "s:i, s:i}", "day", DAY, "minute", (json_int_t)MINUTE + i,
		    "key", i < 2 ? "a" : "b", "model", "m", "requests", 60,
		    i == 0 ? "output_tokens" : "unmetered", 60));
	start(&a, "a");
	usage_db_add(&a.db, "file", records);
	curves = usage_report_curves(&a.db, &graph);
	CU_ASSERT_EQUAL(json_array_size(curves), 2);
	CU_ASSERT(rate_at(curves, 0, 0) == 1 && rate_at(curves, 0, 2) == 0);
	CU_ASSERT(rate_at(curves, 0, 1) == -1 && rate_at(curves, 1, 5) == -1);
	CU_ASSERT(json_is_null(json_object_get(json_array_get(curves, 1),
	    "total")));
	text = usage_report_rows(&a.db, &(struct usage_range){ USAGE_DAY, DAY,
	    DAY }, "key");
	CU_ASSERT_PTR_NOT_NULL_FATAL(text);
	CU_ASSERT_PTR_NOT_NULL(strstr(text,
	    "\"prompt_tokens\":null,\"output_tokens\":60,"));
	CU_ASSERT_PTR_NOT_NULL(strstr(text,
	    "\"cached\":0,\"prompt_tokens\":null,\"output_tokens\":null,"));
	free(text);
	json_decref(curves);
	json_decref(records);
	stop(&a);
}

/* Return an open backup that has the node's counters. */
static sqlite3 *
export_counters(struct node *node)
{
	struct usage_db reader = { .directory = node->directory };
	sqlite3_int64 length = 0;
	unsigned char *bytes;
	sqlite3 *backup;
	void *image;
	size_t size;

	CU_ASSERT_EQUAL_FATAL(sqlite3_open(":memory:", &backup), SQLITE_OK);
	/* The export must replace a table that an earlier restore has left. */
	CU_ASSERT_EQUAL(sqlite3_exec(backup, "CREATE TABLE meta (a); "
	    "CREATE TABLE " USAGE_BACKUP_TABLE " (a)", NULL, NULL, NULL), 0);
	bytes = sqlite3_serialize(backup, "main", &length, 0);
	size = (size_t)length;
	image = malloc(size);
	if (bytes == NULL || image == NULL)
		abort();
	memcpy(image, bytes, size);
	sqlite3_free(bytes);
	CU_ASSERT_TRUE(usage_db_export(&reader, &image, &size));
	CU_ASSERT_PTR_NULL(reader.handle);
	bytes = memcpy(sqlite3_malloc64(size), image, size);
	free(image);
	CU_ASSERT_EQUAL(sqlite3_deserialize(backup, "main", bytes,
	    (sqlite3_int64)size, (sqlite3_int64)size,
	    SQLITE_DESERIALIZE_FREEONCLOSE), SQLITE_OK);
	CU_ASSERT_EQUAL(sqlite3_exec(backup, "SELECT a FROM meta", NULL, NULL,
	    NULL), SQLITE_OK);
	return backup;
}

static void
import_counters(struct node *node, sqlite3 *backup)
{
	CU_ASSERT_TRUE(usage_db_commit(&node->db));
	CU_ASSERT_TRUE(usage_db_import(&node->db, backup));
	sqlite3_close(backup);
	usage_db_begin(&node->db, DAY);
}

static void
backup_restores_daily_counters_once(void)
{
	json_t *changes = json_pack("{s:[]}", "rows");
	struct node a, b;
	sqlite3 *empty;
	char key[16];

	start(&a, "a");
	start(&b, "b");
	/* This is more than one batch of changes. */
	for (int i = 0; i < 1000; i++) {
		snprintf(key, sizeof(key), "k%d", i);
		json_array_append_new(json_object_get(changes, "rows"),
		    json_pack("{s:i, s:s, s:i, s:s, s:i, s:s, s:i, s:i}", "day",
		    DAY + 1, "node", "a", "run", 1, "key", key, "keyed", 1,
		    "model", "m", "requests", 1, "output_tokens", 10));
	}
	json_decref(usage_db_merge(&a.db, "a", true, changes));
	json_decref(changes);
	add_at(&a, 5, "klast", "m", 3);
	add(&b, DAY + 1, "k0", "m", 0);
	CU_ASSERT_TRUE(usage_db_commit(&a.db));
	CU_ASSERT_EQUAL_FATAL(sqlite3_open(":memory:", &empty), SQLITE_OK);
	import_counters(&b, empty);
	expect(&b, "node", 1, 1);
	for (int i = 0; i < 2; i++) {
		import_counters(&b, export_counters(&a));
		expect(&b, "node", 2, 1004);
		expect_tokens(&b, "k0", 20, 20);
	}
	/* The only minute is that of the node's own request. */
	expect(&b, "minute", 1, 1);
	stop(&a);
	stop(&b);
}

static size_t
count_changes(struct node *node, int64_t after)
{
	json_t *request = json_pack("{s:I, s:{}, s:{}}", "after",
	    (json_int_t)after, "hours", "minutes");
	json_t *changes = usage_db_changes(&node->db, request);
	size_t count = usage_db_count_changes(changes);

	json_decref(changes);
	json_decref(request);
	return count;
}

static void
unknown_cursor_starts_from_the_beginning(void)
{
	json_t *records = json_pack("[{s:i, s:s, s:s, s:i}]", "day", DAY, "key",
	    "k1", "model", "m", "requests", 1);
	struct node a;

	start(&a, "a");
	add_at(&a, 5, "k1", "m", 1);
	/* The counts include one hour and one minute. */
	CU_ASSERT_EQUAL(count_changes(&a, 0), 3);
	CU_ASSERT_EQUAL(count_changes(&a, a.db.sequence), 2);
	CU_ASSERT_EQUAL(count_changes(&a, a.db.sequence + 1), 3);

	/* The name of a spool file can be reused once it is forgotten. */
	usage_db_add(&a.db, "file", records);
	usage_db_forget_files(&a.db);
	usage_db_add(&a.db, "file", records);
	expect(&a, "node", 1, 3);
	json_decref(records);
	stop(&a);
}

static void
forgetting_files_needs_no_write(void)
{
	struct node a;
	int changes;

	start(&a, "a");
	add(&a, DAY, "k1", "m", 0);
	changes = sqlite3_total_changes(a.db.handle);
	usage_db_forget_files(&a.db);
	CU_ASSERT_EQUAL(sqlite3_total_changes(a.db.handle), changes);
	/* A file that is added afterwards still counts only once. */
	add(&a, DAY, "k1", "m", 0);
	expect(&a, "node", 1, 2);
	stop(&a);
}

static void
failed_export_reports_error(void)
{
	struct usage_db reader = { .directory = "/nonexistent" };
	size_t size = 512;
	void *image = calloc(1, size);

	CU_ASSERT_FALSE(usage_db_export(&reader, &image, &size));
	CU_ASSERT_STRING_EQUAL(reader.error, sqlite3_errstr(SQLITE_CANTOPEN));
	free(image);
}

static const struct suite_test tests[] = {
	{ "setting the clock loses nothing", setting_the_clock_loses_nothing },
	{ "a graph of unknown tokens has gaps",
	    graph_of_unknown_tokens_has_gaps },
	{ "a graph of errors can omit those of clients",
	    graph_of_errors_can_omit_those_of_clients },
	{ "hours and minutes add up to the day",
	    hours_and_minutes_add_up_to_the_day },
	{ "hours and minutes are bounded", hours_and_minutes_are_bounded },
	{ "hours arrive after an upgrade", hours_arrive_after_an_upgrade },
	{ "a file of version 0.9 opens, and its hours are reported as missing",
	    released_file_opens_and_its_hours_are_reported_missing },
	{ "a graph names the key of a short spike",
	    graph_names_the_key_of_a_short_spike },
	{ "a graph of energy is drawn from hours",
	    graph_of_energy_is_drawn_from_hours },
	{ "a file of version 0.5 opens whole",
	    file_without_estimates_opens_whole },
	{ "requests are counted once and grouped", requests_are_grouped },
	{ "clients cannot add rows without limit",
	    clients_cannot_add_rows_without_limit },
	{ "copies converge", copies_converge },
	{ "old days expire", old_days_expire },
	{ "counters can be added, and damage is set aside",
	    counters_can_be_added_and_damage_is_set_aside },
	{ "a backup restores the daily counters once",
	    backup_restores_daily_counters_once },
	{ "an unknown cursor starts from the beginning",
	    unknown_cursor_starts_from_the_beginning },
	{ "forgetting files needs no write", forgetting_files_needs_no_write },
	{ "a failed export reports its error", failed_export_reports_error },
};

SUITE_MAIN("store-usage", tests)
