/*
 * Fuzz the parser of a followed log, and the core's reader of its reports.  The
 * first byte selects the server and the framing, and the second is the size of
 * the pieces in which the log arrives.
 */
#include <stdlib.h>
#include <string.h>

#include "lib/util.h"
#include "serverlog/log_splitter.h"
#include "tests/fuzz/support.h"

static void
check_record(const struct request_report *record)
{
	REQUIRE(record->result < REPORT_OUTCOMES && record->path != NULL);
	REQUIRE(record->pull_error < PULL_ERRORS && record->model[0] == '\0');
	REQUIRE(record->client[strspn(record->client,
	    "0123456789abcdefABCDEF.:")] == '\0');
	REQUIRE(!(record->duration_ms < 0) && !(record->output_tokens < 0));
}

static void
check_entry(void *context, const struct log_entry *entry)
{
	json_t *report = log_wire_pack_entry(entry);
	struct log_entry copy;

	++*(uint64_t *)context;
	REQUIRE(log_wire_read_entry(&copy, report));
	REQUIRE(json_dumpb(report, NULL, 0, JSON_COMPACT) < LOG_REPORT_BYTES);
	REQUIRE(copy.record.kind == entry->record.kind &&
	    copy.record.error == entry->record.error);
	check_record(&entry->record);
	json_decref(report);
}

static void
read_report(struct fuzz_input input)
{
	json_t *report = json_loadb((const char *)input.data, input.size, 0,
	    NULL);
	struct log_status status;
	struct log_entry entry;

	if (log_wire_read_entry(&entry, report))
		check_record(&entry.record);
	if (log_wire_read_status(&status, report))
		REQUIRE(status.position.offset >= 0);
	json_decref(report);
}

int
LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	struct log_tracker *tracker = calloc(1, sizeof(*tracker));
	struct fuzz_input rest = { data, size };
	uint8_t flags = fuzz_byte(&rest);
	size_t piece = 1 + (size_t)fuzz_byte(&rest);
	struct log_splitter splitter = { .tracker = tracker,
		.framing = flags / 2 % (LOG_FRAMING_ENGINE + 1),
		.position.ns = 1000 * NS_PER_S };
	uint64_t records = 0;

	if (tracker == NULL)
		return 0;
	tracker->is_ollama = flags % 2 != 0;
	tracker->slack_ms = 1000;
	tracker->emit = check_entry;
	tracker->context = &records;
	for (size_t at = 0; at < rest.size; at += piece) {
		if (splitter.framing == LOG_FRAMING_FILE)
			splitter.position.ns += 10 * NS_PER_MS;
		log_splitter_add(&splitter, (const char *)rest.data + at,
		    MIN(piece, rest.size - at));
	}
	log_tracker_advance(tracker, INT64_MAX);
	REQUIRE(tracker->pending_count == 0 && records <= tracker->now.line);
	free(tracker);
	read_report(rest);
	return 0;
}
