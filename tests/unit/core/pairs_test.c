/*
 * Check for all pairs of classes, in virtual time, that one fault hides nothing
 * important about a second one.  What a receiver hears of the second fault is
 * compared with what it would hear if that fault were alone.
 */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "core/faults/incidents.h"
#include "core/notify/notice.h"
#include "core/publish/row_text.h"
#include "detect/fault.h"
#include "lib/json_get.h"
#include "lib/str.h"
#include "lib/util.h"
#include "rules/absence.h"
#include "rules/correlate.h"
#include "rules/fault.h"
#include "rules/plan.h"
#include "rules/strategy.h"
#include "tests/unit/suite.h"

#define FIRST		1
#define SECOND		2
#define PLAN_OF(fault)	(100 + (fault))

/* The circumstances of the second fault, of which each combination is tried. */
enum circumstance {
	LATER = 1,		/* it opens after the first was reported */
	CRITICAL = 2,
	NEEDS_APPROVAL = 4,
	SAME_DIAGNOSIS = 8,
	COMBINATIONS = 16
};

enum filter {
	USUAL, EVERYTHING, ONLY_CRITICAL, ONLY_CLASS, ONLY_NODE, QUIET,
	UNGROUPED, PAGER, FILTERS
};

struct heard {
	bool		mention;	/* of the second fault */
	bool		approval;	/* of its plan */
	bool		failures;	/* clients are failing */
	unsigned int	severity;	/* the highest of any notification */
};

static struct cluster_state *state;
static struct table_image image;
static struct notices notices[FILTERS];
static struct config_notify_entry entries[FILTERS];
static int64_t now_ms;

static bool
fails_clients(enum fault_class class)
{
	return class == FAULT_BACKEND_CRASH || class == FAULT_BACKEND_STUCK ||
	    class == FAULT_BACKEND_BADOUTPUT || class == FAULT_BACKEND_KEY ||
	    class == FAULT_BACKEND_EMPTY || class == FAULT_MODEL_FAILING ||
	    class == FAULT_MODEL_UNAVAILABLE ||
	    class == FAULT_REQUESTS_FAILING ||
	    class == FAULT_REQUESTS_REJECTED || absence_is_class(class);
}

static void
set_receivers(const struct fault_kind *second)
{
	static char all[] = "*", none[] = "", node[] = "n1";
	static char night[] = "22:00-07:00", class[64];

	for (int i = 0; i < FILTERS; i++)
		entries[i] = (struct config_notify_entry){ .class = all,
			.node = all, .quiet = none, .delay_ms = 10000,
			.group = true, .severity = CONFIG_NOTIFY_MAJOR };
	COPY(class, second->name);
	entries[EVERYTHING].severity = entries[ONLY_CLASS].severity = 0;
	entries[ONLY_CRITICAL].severity = CONFIG_NOTIFY_CRITICAL;
	entries[ONLY_CLASS].class = class;
	entries[ONLY_NODE].node = node;
	entries[QUIET].quiet = night;
	entries[UNGROUPED].group = false;
	entries[PAGER].form = CONFIG_NOTIFY_PAGERDUTY;
}

static void
put(enum row_table table, const void *row, size_t size)
{
	void *copy = malloc(size);

	if (copy == NULL || state_put(state, table, memcpy(copy, row, size)))
		abort();
}

static void
open_fault(int id, const struct fault_kind *kind, int flags)
{
	struct row_fault fault = { .id = id, .class = kind->number,
		.severity = flags & CRITICAL ? DROVER_SEVERITY_CRITICAL :
		    kind->severity,
		.state = flags & NEEDS_APPROVAL ? FAULT_STATE_PLANNED :
		    FAULT_STATE_OPEN, .first_ms = now_ms, .since_ms = now_ms,
		.open_ms = now_ms, .node = "n1", .target = "n1" };
	struct row_plan plan = { .id = PLAN_OF(id), .fault = id,
		.state = PLAN_STATE_PROPOSED, .mode = PLAN_MODE_MANUAL,
		.strategy = STRATEGY_BACKEND_RESTART, .proposed_ms = now_ms };

	if (kind->scope == DROVER_METRIC_SCOPE_BACKEND ||
	    kind->scope == DROVER_METRIC_SCOPE_MODEL)
		COPY(fault.target, "n1/ollama");
	/* Two faults of one class must differ in their devices. */
	if (state_fault_of(state, fault.class, fault.target, "") != NULL)
		COPY(fault.device, "other");
	put(ROW_TABLE_FAULT, &fault, sizeof(fault));
	if (flags & NEEDS_APPROVAL)
		put(ROW_TABLE_PLAN, &plan, sizeof(plan));
}

static void
publish(const struct row_fault *fault, int flags)
{
	const struct row_fault *cause = correlate_cause(state, fault);
	struct drover_fault_row row = { .id = fault->id, .node = "n1",
		.cause = cause == NULL ? 0 : cause->id,
		.severity = (uint8_t)fault->severity,
		.state = (uint8_t)fault->state };

	COPY(row.class, fault_kind_find((unsigned int)fault->class)->name);
	COPY(row.target, fault->target);
	if (flags & SAME_DIAGNOSIS) {
		COPY(row.diagnosis, "memory");
		COPY(row.explanation, "no memory");
		COPY(row.summary, "no memory");
		COPY(row.server, "n1/ollama");
	}
	if (table_image_name(&image, fault->id == FIRST ? "1" : "2", &row) != 0)
		abort();
}

static void
hear(struct heard *heard, const struct fault_notice *notice)
{
	heard->mention |= notice->fault == SECOND ||
	    json_get_integer(notice->group, "count") == 2 ||
	    (notice->related != NULL && strstr(notice->related, "(F2)"));
	heard->approval |= notice->plan == PLAN_OF(SECOND);
	heard->failures |= fails_clients(
	    (enum fault_class)state_fault(state, notice->fault)->class);
	heard->severity = MAX(heard->severity, notice->severity);
}

/* Deliver whatever is due a minute later. */
static void
run_minute(int flags, struct heard heard[FILTERS])
{
	struct fault_groups groups;
	struct notices_now now = { .state = state, .groups = &groups,
		.published = &image, .now_ms = now_ms += 60000 };
	const struct row_fault *fault;
	struct fault_notice notice;

	STATE_EACH(fault, state, FAULT)
		publish(fault, flags);
	if (fault_groups_build(&groups, state) != 0 ||
	    incidents_assign(&image, &(struct table_image){ .slots = 0 },
	    state) != 0)
		abort();
	for (int i = 0; i < FILTERS; i++)
		for (now.entry = &entries[i];
		    notices_next(&notices[i], &now, &notice);
		    notices_went(&notices[i], &notice, true, now_ms))
			hear(&heard[i], &notice);
	fault_groups_free(&groups);
	now_ms += 1000;
}

/* "first" is NULL if the second fault is alone. */
static void
play(const struct fault_kind *first, const struct fault_kind *second, int flags,
    struct heard heard[FILTERS])
{
	memset(heard, 0, FILTERS * sizeof(*heard));
	state = state_new();
	table_image_init(&image, DROVER_TABLE_FAULT,
	    &segment_core_schema.tables[DROVER_TABLE_FAULT]);
	now_ms = 1000000;
	if (first != NULL)
		open_fault(FIRST, first, 0);
	if (flags & LATER)
		run_minute(flags, heard);
	open_fault(SECOND, second, flags);
	run_minute(flags, heard);
	for (int i = 0; i < FILTERS; i++)
		notices_free(&notices[i]);
	table_image_free(&image);
	state_drop(state);
}

static const char *
find_omission(const struct fault_kind *first, const struct fault_kind *second,
    const struct heard *alone, const struct heard *paired)
{
	/* Of an absent node, only the loss of its models is certain. */
	bool is_stale = absence_is_class(first->number);

	if (is_stale && second->number != FAULT_MODEL_UNAVAILABLE)
		return NULL;
	if (alone->failures && !paired->failures && !paired->mention)
		return "failing clients";
	if (alone->approval && !paired->approval && !is_stale)
		return "the approval";
	return alone->severity > paired->severity ? "the severity" : NULL;
}

/* Return the number of omissions, and print the first. */
static int
check_class(const struct fault_kind *second, int flags)
{
	struct heard alone[FILTERS], paired[FILTERS];
	const struct fault_kind *first;
	const char *omission;
	int count = 0;

	play(NULL, second, flags, alone);
	CU_ASSERT(alone[EVERYTHING].mention);
	for (size_t i = 0; (first = fault_kind_at(i)) != NULL; i++) {
		/* A node has only one such fault that is reported. */
		if (first == second && first->number == FAULT_NOTIFY_FAILING)
			continue;
		play(first, second, flags, paired);
		for (int filter = 0; filter < FILTERS; filter++) {
			omission = find_omission(first, second, &alone[filter],
			    &paired[filter]);
			if (omission != NULL && count++ == 0)
				fprintf(stderr, "%s hides %s of %s (flags %d, "
				    "filter %d)\n", first->name, omission,
				    second->name, flags, filter);
		}
	}
	return count;
}

static void
no_fault_hides_another(void)
{
	const struct fault_kind *second;
	int omissions = 0;

	for (size_t i = 0; (second = fault_kind_at(i)) != NULL; i++) {
		if (fault_kind_is_boot(second->number))
			continue;
		set_receivers(second);
		/* model.unavailable is always major. */
		for (int flags = 0; flags < COMBINATIONS; flags++)
			if (!(flags & CRITICAL) ||
			    second->number != FAULT_MODEL_UNAVAILABLE)
				omissions += check_class(second, flags);
	}
	CU_ASSERT_EQUAL(omissions, 0);
}

static const struct suite_test tests[] = {
	{ "no fault hides another", no_fault_hides_another },
};

SUITE_MAIN("core-pairs", tests)
