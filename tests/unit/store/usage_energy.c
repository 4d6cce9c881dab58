/* The energy in a usage report by minute. */
#include <stdlib.h>

#include <sqlite3.h>

#include "store/usage_report.h"
#include "tests/unit/scratch.h"
#include "tests/unit/suite.h"

#define DAY	20788	/* 2026-12-01 */
#define MINUTE	(DAY * INT64_C(1440))	/* the first of that day */

static char directory[SCRATCH_BYTES];
static struct usage_db db;

static void
start(void)
{
	scratch_make(directory, "usage-energy");
	db = (struct usage_db){ .directory = directory, .node = "a" };
	usage_db_begin(&db, DAY);
}

static void
stop(void)
{
	usage_db_close(&db);
	scratch_remove(directory);
}

/* Start a run in a minute of DAY that uses 1 Wh. */
static void
add_run(int minute, const char *file)
{
	json_t *records = json_pack("[{s:i, s:I, s:s, s:s, s:i}]",
	    "day", DAY, "minute", (json_int_t)MINUTE + minute, "key", "k",
	    "model", "m", "energy_mj", 3600000);

	db.run = (MINUTE + minute) * 60 * 1000000;
	usage_db_add(&db, file, records);
	json_decref(records);
}

/* Return the Wh of the minutes from "first" to 59, or -1 if unknown. */
static double
read_total(int first)
{
	char *text = usage_report_rows(&db, &(struct usage_range){
	    USAGE_MINUTE, MINUTE + first, MINUTE + 59 }, "");
	json_t *rows = json_loads(text, 0, NULL);
	const json_t *value = json_object_get(json_array_get(rows, 0),
	    "estimated_wh");
	double total = json_is_null(value) ? -1 : json_number_value(value);

	json_decref(rows);
	free(text);
	return total;
}

static void
energy_without_minutes_is_unknown(void)
{
	start();
	add_run(5, "old");
	CU_ASSERT_EQUAL(sqlite3_exec(db.handle, "DELETE FROM minutes", NULL,
	    NULL, NULL), SQLITE_OK);
	add_run(20, "new");
	add_run(30, "newer");
	CU_ASSERT_EQUAL(read_total(1), -1);
	CU_ASSERT_EQUAL(read_total(21), 1);
	stop();
}

static const struct suite_test tests[] = {
	{ "energy that was not stored by minute is unknown",
	    energy_without_minutes_is_unknown },
};

SUITE_MAIN("store-usage-energy", tests)
