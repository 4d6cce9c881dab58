/*
 * Fuzz the decoders of what cores send over their links.  The first byte
 * selects the meaning of the rest:
 *
 *	g	the greeting of a core
 *	m	a roster of the members
 *	c	the reason for closing a link
 *	e	an event
 *	n	a notification that this node is to deliver
 *	u	usage counters from a node that is not trusted
 *	r	edits to a report of the sender's rows
 *	s	edits to the sender's schema, which a valid report follows
 *	b	edits to saved baselines
 *
 * An edit is a 16-bit position and a byte.  The valid data is generated here,
 * so that the seeds do not become stale.  Findings, forwarded requests and plan
 * steps have their own fuzzers.
 */
#include <endian.h>
#include <stdlib.h>

#include <zlib.h>

#include <drover/rows.h>

#include "core/cluster/previous.h"
#include "core/notify/notice.h"
#include "core/publish/publish.h"
#include "detect/anomaly/baselines.h"
#include "lib/util.h"
#include "store/usage_sql.h"
#include "tests/fuzz/support.h"

#define TODAY	20000
#define NOW_MS	(TODAY * INT64_C(86400000))

static struct report report;
static struct flight_record *valid_schema, *valid_rows;

static void
check_greeting(const char *text)
{
	struct hello about, again;
	char *first, *second;

	if (hello_parse(&about, text) != 0) {
		REQUIRE(!about.has_log && about.proof[0] == '\0');
		return;
	}
	REQUIRE(about.level >= 0 && about.server <= INT64_MAX);
	REQUIRE(fuzz_is_line(about.version) && fuzz_is_line(about.address) &&
	    fuzz_is_line(about.zone) && fuzz_is_line(about.recoveries));
	first = hello_encode(&about);
	REQUIRE(first != NULL && hello_parse(&again, first) == 0);
	second = hello_encode(&again);
	REQUIRE(second != NULL && strcmp(first, second) == 0);
	free(second);
	free(first);
}

static void
check_roster(const char *text)
{
	const struct identity node = { .node = "n1", .number = 1, .key = "ab" };
	json_t *roster = roster_read(text), *again;
	char *saved;

	if (roster == NULL)
		return;
	REQUIRE(roster_count(roster) > 0 && roster_leader(roster) != NULL);
	if (roster_has(roster, &node, true))
		REQUIRE(roster_has(roster, &node, false));
	if (roster_has(roster, &node, false))
		REQUIRE(roster_address(roster, node.node) != NULL);
	saved = json_dumps(roster, JSON_COMPACT);
	again = roster_read(saved);
	REQUIRE(json_equal(again, roster));
	REQUIRE(roster_agrees(again, roster) == roster_agrees(roster, again));
	json_decref(again);
	json_decref(roster);
	free(saved);
}

static void
check_cause(const char *text)
{
	const struct link_reason none = { .code = LINK_REASON_OTHER };
	struct link_reason reason = previous_read_reason(&none, "n2", text);
	struct link_reason again;
	char second[4 + LINKS_DETAIL_BYTES] = "n2: ";

	REQUIRE(IS_TERMINATED(reason.recoveries));
	if (reason.code != LINK_REASON_REMOVED)
		return;
	previous_format_removal(second + 4, "n1", &reason);
	again = previous_read_reason(&none, "n2", second);
	REQUIRE(again.code == reason.code && again.epoch == reason.epoch);
}

void	__wrap_publisher_foreign(struct publisher *,
	    const struct drover_event *);

/* A member must attribute an event to the node that has sent it. */
void
__wrap_publisher_foreign(struct publisher *publisher,
    const struct drover_event *event)
{
	(void)publisher;
	REQUIRE(strcmp(event->node, "n2") == 0);
	REQUIRE(event->severity <= DROVER_SEVERITY_CRITICAL);
	REQUIRE(IS_TERMINATED(event->kind) && IS_TERMINATED(event->object) &&
	    IS_TERMINATED(event->text));
}

static void
check_event(struct fuzz_input input)
{
	static struct shared shared;
	static struct cluster cluster = { .name = "n1", .shared = &shared,
		.hello.has_log = true };
	static struct peers_node node = { .name = "n2" };

	cluster_report_receive_event(&cluster, &node, input.data, input.size);
}

static void
check_notice(const char *text)
{
	json_t *object = json_loads(text, 0, NULL), *first, *second;
	struct drover_fault_row row, other_row;
	struct fault_notice notice, again;
	char title[NOTICE_TITLE_BYTES];

	if (notice_decode(&notice, &row, object)) {
		notice_title(&notice, title);
		REQUIRE(IS_TERMINATED(title));
		json_decref(notice_object(&notice));
		first = notice_encode(&notice);
		REQUIRE(notice_decode(&again, &other_row, first));
		second = notice_encode(&again);
		REQUIRE(json_equal(first, second));
		json_decref(second);
		json_decref(first);
	}
	json_decref(object);
}

/* The rows must not make later transactions fail, or belong to another node. */
static void
check_usage(const char *text)
{
	static struct usage_db db = { .directory = ".", .node = "n1" };
	json_t *changes = json_loads(text, 0, NULL), *result;

	if (db.handle == NULL) {
		fuzz_enter_scratch();
		usage_db_begin(&db, TODAY);
		REQUIRE(usage_db_commit(&db));
	}
	usage_db_begin(&db, TODAY);
	json_decref(usage_db_merge(&db, "n2", false, changes));
	json_decref(changes);
	for (int i = 0; i < USAGE_PERIODS; i++)
		REQUIRE(usage_sql_run(&db, NULL, "SELECT count(*) FROM %s "
		    "WHERE node != 'n2'", usage_tables[i].name) == 0);
	result = usage_db_totals(&db, TODAY);
	REQUIRE(result != NULL);
	json_decref(result);
	(void)usage_sql_run(&db, NULL, "ROLLBACK");
	REQUIRE(db.status == 0);
}

/* Return an edited copy of valid data.  The caller frees it. */
static char *
edit_copy(const void *valid, size_t size, struct fuzz_input edits)
{
	char *bytes = fuzz_text((struct fuzz_input){ valid, size });
	size_t at;

	while (edits.size >= 3) {
		at = fuzz_byte(&edits);
		at |= (size_t)fuzz_byte(&edits) << 8;
		/* Spread the positions over data of any size. */
		bytes[at * (1 + (size >> 16)) % size] = (char)fuzz_byte(&edits);
	}
	return bytes;
}

/* The core uses the texts in these rows as strings. */
static void
check_table(const struct flight_table *table)
{
	const struct flight_column *column;
	const unsigned char *row;

	REQUIRE(table->used <= table->rows_max);
	FLIGHT_EACH(row, table)
		for (uint32_t i = 0; i < table->column_count; i++) {
			column = &table->columns[i];
			REQUIRE(column->type != DROVER_TYPE_CHAR ||
			    memchr(row + column->offset, '\0',
			    column->width) != NULL);
		}
}

static int
apply_record(struct reported *reported, const struct flight_record *record)
{
	int error = reported_apply(reported, record, record->bytes);

	for (uint32_t i = 0; error == 0 && i < reported->rows.table_count; i++)
		check_table(&reported->rows.tables[i]);
	return error;
}

/* A sender can compute checksums, so the edited record gets a valid one. */
static void
check_report(const struct flight_record *valid, struct fuzz_input edits)
{
	char *payload = edit_copy(flight_payload(valid), valid->payload_bytes,
	    edits);
	struct flight_record *record = flight_record_make(valid->kind,
	    &valid->moment, valid->step, payload, valid->payload_bytes);
	struct reported reported;
	int error;

	REQUIRE(record != NULL);
	reported_init(&reported, &report.now);
	error = apply_record(&reported, record);
	REQUIRE(error == 0 || edits.size > 0);
	/* A complete report must repair whatever a damaged one has left. */
	error = apply_record(&reported, valid_rows);
	REQUIRE(error == 0 || (valid == valid_schema && edits.size > 0));
	reported_free(&reported);
	free(record);
	free(payload);
}

static void
step_baselines(struct baselines *baselines, int64_t time_ms)
{
	static const double values[USUAL_METRICS_MAX] = { 1, 2, 3 };
	struct usual_verdict verdict;

	(void)baselines_step(baselines, "ollama", time_ms, values, &verdict);
}

/* Whatever is adopted must be usable, and must load again once it is saved. */
static void
check_baselines(struct fuzz_input edits)
{
	const size_t head = BASELINE_NAME_BYTES + sizeof(uint32_t);
	struct baselines own = { .count = 0 }, again = { .count = 0 };
	static void *valid;
	static size_t size;
	uint32_t sum;
	size_t length;
	char *bytes;

	if (valid == NULL) {
		step_baselines(&own, NOW_MS);
		valid = baselines_save(&own, &size);
		REQUIRE(valid != NULL && size > head + sizeof(sum));
		baselines_free(&own);
	}
	bytes = edit_copy(valid, size, edits);
	sum = htole32((uint32_t)crc32_z(0, (const uint8_t *)bytes + head,
	    size - head - sizeof(sum)));
	memcpy(bytes + size - sizeof(sum), &sum, sizeof(sum));
	REQUIRE(baselines_adopt(&own, bytes, size) == 1 || edits.size > 0);
	free(bytes);
	bytes = baselines_save(&own, &length);
	REQUIRE(bytes != NULL);
	REQUIRE(baselines_adopt(&again, bytes, length) == (int)own.count);
	free(bytes);
	for (int64_t minute = 1; minute <= 3; minute++)
		step_baselines(&own, NOW_MS + minute * 60000);
	baselines_free(&again);
	baselines_free(&own);
}

static void
make_report(void)
{
	static const int filled[] = { DROVER_TABLE_NODE, DROVER_TABLE_BACKEND,
		DROVER_TABLE_MODEL };
	const struct flight_column *column;
	struct flight_table *table;
	unsigned char *row;

	REQUIRE(report_init(&report) == 0);
	for (size_t i = 0; i < ARRAY_SIZE(filled); i++) {
		table = &report.now.tables[filled[i]];
		REQUIRE(flight_table_resize(table, 1) == 0);
		row = flight_row(table, 0);
		memcpy(row, &(struct drover_row_header){ .generation = 1 },
		    sizeof(struct drover_row_header));
		for (uint32_t j = 0; j < table->column_count; j++) {
			column = &table->columns[j];
			memset(row + column->offset, 'a',
			    MIN(column->width - 1, 8));
		}
	}
	valid_schema = report_schema(&report, false);
	valid_rows = flight_record_key(&report.now, 1, &report.bits);
	REQUIRE(valid_schema != NULL && valid_rows != NULL);
}

int
LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	struct fuzz_input input = { data, size };
	uint8_t kind = fuzz_byte(&input);
	char *text = fuzz_text(input);

	if (valid_rows == NULL)
		make_report();
	if (kind == 'g')
		check_greeting(text);
	else if (kind == 'm')
		check_roster(text);
	else if (kind == 'c')
		check_cause(text);
	else if (kind == 'e')
		check_event(input);
	else if (kind == 'n')
		check_notice(text);
	else if (kind == 'u')
		check_usage(text);
	else if (kind == 'b')
		check_baselines(input);
	else if (kind == 'r' || kind == 's')
		check_report(kind == 'r' ? valid_rows : valid_schema, input);
	free(text);
	return 0;
}
