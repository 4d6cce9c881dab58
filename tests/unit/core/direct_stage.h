/* The state and the clock of direct_test.c: one backend with a log. */
#ifndef DROVER_TESTS_UNIT_CORE_DIRECT_STAGE_H
#define DROVER_TESTS_UNIT_CORE_DIRECT_STAGE_H

#include <math.h>
#include <string.h>

#include "core/faults/direct_failures.h"
#include "core/faults/faults_parts.h"
#include "core/faults/router_faults.h"
#include "core/publish/row_text.h"
#include "core/replicas/probe.h"
#include "core/replicas/sources.h"
#include "core/sample/direct_counts.h"
#include "lib/json_get.h"
#include "lib/util.h"
#include "replica/verdict.h"
#include "shm/schema.h"
#include "tests/unit/suite.h"

#define WALL_NS	((INT64_C(1800000000000) + now_ms) * NS_PER_MS)

static struct table_image tables[DROVER_TABLES];
static struct direct_counts counts;
static struct direct_failures failures;
static struct backend_entry entry;
static struct backend_status status;
static struct router_reader reader = { .direct = &counts };
static struct router_faults state;
static struct finding_list list;
static struct faults *faults;
static int64_t now_ms;
/* It is reported at each tick while it has an ID. */
static struct request_report running;
/* The log has no tasks, like that of Ollama 0.24. */
static bool is_old;

static void
advance(int seconds)
{
	const struct router_faults_view view = { &tables[DROVER_TABLE_NODE],
		&tables[DROVER_TABLE_BACKEND], &tables[DROVER_TABLE_MODEL],
		&tables[DROVER_TABLE_FAULT], "n1", 0 };
	const struct request_report *report;

	while (seconds-- > 0) {
		failures.now_ms = now_ms += 1000;
		records_begin(&entry.records, &status, now_ms, WALL_NS);
		traffic_measure_rates(&entry, now_ms, &status);
		direct_counts_begin(&counts, now_ms, WALL_NS);
		if (entry.direct_traffic.coverage == DROVER_COVERAGE_COUNTERS)
			direct_counts_add_excess(&counts, &entry, &status);
		entry.records.shows_progress |= !is_old;
		if (running.id != 0)
			sources_add_logged_running(&entry.records, &running);
		RECORD_EACH_RUNNING(report, &status)
			direct_counts_add_running(&counts,
			    &entry.direct_traffic, status.name, report);
		direct_counts_end(&counts);
		direct_failures_check(&failures, &entry.direct_traffic,
		    &status);
		direct_failures_report(&failures, &list);
		router_faults_confirm(&state, faults, &list, &view, now_ms);
		faults_sweep(faults, FAULT_REQUESTS_FAILING);
	}
	CU_ASSERT_EQUAL(router_rows_name(tables, &reader, 1, NULL), 0);
}

#endif
