/* The detectors, a reconciler and the rules of one node, in virtual time. */
#ifndef DROVER_TESTS_CORE_FAULTS_FIXTURE_H
#define DROVER_TESTS_CORE_FAULTS_FIXTURE_H

#include <math.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <drover/rows.h>

#include "core/faults/faults_parts.h"
#include "core/faults/reconcile.h"
#include "core/replicas/record.h"
#include "tests/unit/detect/predictor.h"
#include "rules/fault.h"
#include "rules/typed.h"
#include "tests/unit/rules/generate.h"
#include "tests/unit/rules/level.h"
#include "tests/unit/suite.h"

#define SECOND_MS	1000

static struct faults *faults;
static struct reconciler *watch;
static struct cluster_state *state;
static struct changes changes;
static struct sample sample;
static struct sample_device disk;
static struct backend_status backend;
static int64_t now_ms, cluster_ms;
static unsigned int entries, requests;
static const char *worker = "";

static inline void
begin(void)
{
	size_t i;

	faults = faults_new("n1");
	watch = reconcile_new("n1", NULL);
	state = state_of_level(FEATURE_NEWEST);
	CU_ASSERT_TRUE_FATAL(faults != NULL && watch != NULL &&
	    state != NULL);
	memset(&sample, 0, sizeof(sample));
	memset(&disk, 0, sizeof(disk));
	memset(&backend, 0, sizeof(backend));
	for (i = 0; i < NODE_METRICS; i++)
		sample.node[i] = NAN;
	for (i = 0; i < DEVICE_METRICS; i++)
		disk.value[i] = NAN;
	for (i = 0; i < BACKEND_METRICS; i++)
		backend.value[i] = NAN;
	strcpy(disk.name, "filesystem/state");
	disk.kind = DROVER_DEVICE_KIND_FILESYSTEM;
	disk.value[DEVICE_METRIC_used_share] = 40;
	sample.devices = &disk;
	sample.device_count = 1;
	strcpy(backend.name, "b");
	backend.state = DROVER_BACKEND_STATE_UP;
	now_ms = 100000;
	cluster_ms = 5000;
	entries = 0;
}

static inline void
end(void)
{
	faults_free(faults);
	reconcile_free(watch);
	state_drop(state);
}

/* Apply an entry with the real rules, as if it came from the log. */
static inline void
apply(struct entry *entry)
{
	static struct made made;
	static char request[32];

	entries++;
	snprintf(request, sizeof(request), "f%u", ++requests);
	entry->request = request;
	entry->caller = (struct entry_caller){ .name = "drover/n1",
		.origin = "", .role = ROLE_SYSTEM, .via = VIA_SYSTEM };
	entry->cluster_ms = cluster_ms;
	entry->wall_ms = 1700000000000 + cluster_ms;
	entry->version = ENTRY_VERSION;
	make_entry(entry, &made);
	CU_ASSERT_EQUAL_FATAL(rules_apply(state,
	    state_meta(state)->applied_index + 1, 1, &made.entry, &changes),
	    0);
	CU_ASSERT_EQUAL(changes.result.reply, REPLY_OK);
	reconcile_record_result(watch, &changes.result);
	CU_ASSERT_EQUAL_FATAL(rules_commit(state, &changes), 0);
}

static bool	head_has_failed;

/* Take the next sample one second later, and apply the entry due, if any. */
static inline void
look(const struct faults_input *seen)
{
	struct entry entry;
	const char *report;

	now_ms += SECOND_MS;
	cluster_ms += SECOND_MS;
	sample.boottime_ns = now_ms * 1000000;
	faults_sample(faults, &sample, seen);
	faults_blame_worker(faults, "b", worker,
	    worker[0] != '\0' || head_has_failed ? "killed" : "");
	report = faults_build_report(faults);
	/* A full report for a new member must not disturb the regular one. */
	(void)faults_build_full_report(faults);
	if (report != NULL)
		CU_ASSERT_EQUAL(reconcile_store_report(watch, "n1", report,
		    strlen(report), now_ms), 0);
	if (reconcile_build_entry(watch, state, cluster_ms, now_ms, &entry))
		apply(&entry);
}

/* Repeat the current sample for the given number of seconds. */
static inline void
run(int seconds)
{
	struct faults_input seen = { NULL, 0, &backend, 1, false };

	for (; seconds > 0; seconds--)
		look(&seen);
}

static inline const struct row_fault *
only(void)
{
	CU_ASSERT_EQUAL_FATAL(state_count(state, ROW_TABLE_FAULT), 1);
	return state_at(state, ROW_TABLE_FAULT, 0);
}

static inline const struct finding_standing *
reported(void)
{
	return reconcile_get_finding(watch, only());
}

#endif
