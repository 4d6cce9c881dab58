/* The usage database: sums, limits, replication, retention and damage. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <sqlite3.h>

#include "lib/file.h"
#include "store/usage_db.h"
#include "tests/unit/suite.h"

#define DAY	20788	/* 2026-12-01 */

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

static void
expect(struct node *node, const char *by, size_t rows, json_int_t requests)
{
	struct usage_db reader = { .directory = node->directory };
	json_t *report, *row;
	char *text;
	size_t i;

	CU_ASSERT_FATAL(usage_db_commit(&node->db));
	text = usage_db_report(&reader, 0, DAY + 9999, by);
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

/* Copy all changes, and return the number of rows that were sent. */
static size_t
pull(struct node *to, struct node *from, bool trusted)
{
	int64_t after = usage_db_merge(&to->db, from->db.node, trusted, NULL);
	size_t rows = 0;
	json_t *changes;
	bool more;

	do {
		changes = usage_db_changes(&from->db, after);
		CU_ASSERT_PTR_NOT_NULL_FATAL(changes);
		after = usage_db_merge(&to->db, from->db.node, trusted,
		    changes);
		rows += json_array_size(json_object_get(changes, "rows"));
		more = json_integer_value(json_object_get(changes, "more"));
		json_decref(changes);
	} while (more);
	return rows;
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

static const struct suite_test tests[] = {
	{ "a file of version 0.5 opens whole",
	    file_without_estimates_opens_whole },
	{ "requests are counted once and grouped", requests_are_grouped },
	{ "clients cannot add rows without limit",
	    clients_cannot_add_rows_without_limit },
	{ "copies converge", copies_converge },
	{ "old days expire", old_days_expire },
	{ "counters can be added, and damage is set aside",
	    counters_can_be_added_and_damage_is_set_aside },
};

SUITE_MAIN("store-usage", tests)
