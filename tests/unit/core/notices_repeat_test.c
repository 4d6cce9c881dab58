/* Test which recurring faults a receiver gets again, in virtual time. */
#include <stdlib.h>

#include "core/notify/notice.h"
#include "core/publish/table_image.h"
#include "detect/fault.h"
#include "lib/str.h"
#include "lib/util.h"
#include "rules/fault.h"
#include "shm/schema.h"
#include "tests/unit/suite.h"

static char all[] = "*", none[] = "", url[] = "https://h/x";
static struct config_notify_entry entry = { .name = all, .class = all,
	.node = all, .quiet = none, .delay_ms = 10000, .mail = none,
	.webhook = url, .severity = CONFIG_NOTIFY_MAJOR };
static struct notices_now now = { .entry = &entry, .now_ms = 100000 };
static struct row_fault fault = { .node = "n1", .target = "n1",
	.severity = DROVER_SEVERITY_MAJOR };
static struct cluster_state *rows;
static struct notices notices;
static struct fault_notice notice;
static const char *device = "tiny", *cause = "error";

static void
put(enum fault_state state)
{
	struct row_fault *row = malloc(sizeof(*row));

	if (row == NULL)
		abort();
	fault.state = state;
	*row = fault;
	CU_ASSERT_EQUAL_FATAL(state_put(rows, ROW_TABLE_FAULT, row), 0);
}

/*
 * Advance the time, and return whether exactly one notice of this kind is due.
 * NOTICE_KINDS means that none is expected.
 */
static bool
tells(int seconds, enum notice_kind kind)
{
	now.now_ms += 1000 * (int64_t)seconds;
	if (!notices_next(&notices, &now, &notice))
		return kind == NOTICE_KINDS;
	notices_went(&notices, &notice, true, now.now_ms);
	return notice.kind == kind && !notices_next(&notices, &now, &notice);
}

/* Let a new fault open and end, and return whether it was reported. */
static bool
reports_again(enum fault_class class, const char *error, int hours)
{
	struct drover_fault_row row = { .target = "n1",
		.explanation = "requests fail", .server = "n1/ollama",
		.summary = "no" };
	char key[24];
	bool is_reported;

	now.now_ms += hours * HOUR_MS;
	fault.class = class;
	fault.since_ms = fault.open_ms = now.now_ms;
	fault.end_ms = 0;
	row.id = ++fault.id;
	str_set(row.device, sizeof(row.device), device);
	str_set(row.diagnosis, sizeof(row.diagnosis), cause);
	str_set(row.known_error, sizeof(row.known_error), error);
	str_setf(key, sizeof(key), "%d", (int)row.id);
	table_image_name(now.published, key, &row);
	put(FAULT_STATE_ESCALATED);
	is_reported = !tells(60, NOTICE_KINDS);
	fault.end_ms = now.now_ms;
	put(FAULT_STATE_CLOSED);
	CU_ASSERT_TRUE(tells(60, is_reported ? NOTICE_OVER : NOTICE_KINDS));
	return is_reported;
}

static void
same_refusal_is_notified_once_a_day(void)
{
	struct table_image published;

	now.state = rows = state_new();
	CU_ASSERT_PTR_NOT_NULL_FATAL(rows);
	table_image_init(&published, DROVER_TABLE_FAULT,
	    &segment_core_schema.tables[DROVER_TABLE_FAULT]);
	now.published = &published;
	CU_ASSERT(reports_again(FAULT_REQUESTS_REJECTED, "no_tools", 0));
	CU_ASSERT(!reports_again(FAULT_REQUESTS_REJECTED, "no_tools", 1));
	CU_ASSERT(reports_again(FAULT_REQUESTS_REJECTED, "context_full", 0));
	CU_ASSERT(reports_again(FAULT_REQUESTS_FAILING, "no_tools", 0));
	CU_ASSERT(reports_again(FAULT_REQUESTS_FAILING, "no_tools", 0));
	CU_ASSERT(!reports_again(FAULT_REQUESTS_REJECTED, "no_tools", 22));
	CU_ASSERT(reports_again(FAULT_REQUESTS_REJECTED, "no_tools", 1));
	device = "large";
	CU_ASSERT(reports_again(FAULT_REQUESTS_REJECTED, "no_tools", 0));
	/* An error that is not known to be a refusal may be a new outage. */
	CU_ASSERT(reports_again(FAULT_REQUESTS_REJECTED, "", 0));
	CU_ASSERT(reports_again(FAULT_REQUESTS_REJECTED, "", 1));
	cause = "overload";
	CU_ASSERT(reports_again(FAULT_REQUESTS_REJECTED, "", 0));
	CU_ASSERT(!reports_again(FAULT_REQUESTS_REJECTED, "", 1));
	cause = "timeout";
	CU_ASSERT(reports_again(FAULT_REQUESTS_REJECTED, "", 0));
	CU_ASSERT(!reports_again(FAULT_REQUESTS_REJECTED, "", 1));
	cause = "error";
	device = "status/401";
	CU_ASSERT(reports_again(FAULT_REQUESTS_REJECTED, "", 0));
	CU_ASSERT(!reports_again(FAULT_REQUESTS_REJECTED, "", 1));
	/* Of the minor faults, these two reach a default receiver. */
	fault.severity = DROVER_SEVERITY_MINOR;
	CU_ASSERT(reports_again(FAULT_EMBEDDING_CHANGED, "", 0));
	CU_ASSERT(reports_again(FAULT_PROMPT_TRUNCATED, "", 0));
	CU_ASSERT(!reports_again(FAULT_MODEL_RELOADING, "", 0));
	table_image_free(&published);
	notices_free(&notices);
	state_drop(rows);
}

static const struct suite_test tests[] = {
	{ "the same refusal is notified once a day",
	    same_refusal_is_notified_once_a_day },
};

SUITE_MAIN("core-notices-repeat", tests)
