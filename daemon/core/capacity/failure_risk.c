#include "core/capacity/failure_risk.h"

#include <errno.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "detect/finding.h"
#include "lib/json_writer.h"
#include "lib/str.h"
#include "lib/util.h"
#include "lib/vec.h"
#include "rules/absence.h"

#define GRADE_STEP	0.05
/* About half of the relapses within a week occur on its first day. */
#define PROBATION_MS	DAY_MS

static bool
is_recent_failure(const struct row_fault *fault, int64_t now_ms)
{
	switch (fault->class) {
	case FAULT_NODE_DOWN:
	case FAULT_GPU_LOST:
	case FAULT_GPU_MISSING:
	case FAULT_GPU_XID:
	case FAULT_GPU_ECC:
	case FAULT_GPU_INSPECT:
		return fault->open_ms != 0 && (fault->end_ms == 0 ||
		    now_ms - fault->end_ms < HAZARD_MEMORY_MS);
	default:
		return false;
	}
}

static struct failure_risk *
find_risk(const struct failure_risks *risks, const char *node,
    const char *device)
{
	for (size_t i = 0; i < risks->count; i++)
		if (strcmp(risks->list[i].node, node) == 0 &&
		    strcmp(risks->list[i].device, device) == 0)
			return &risks->list[i];
	return NULL;
}

static bool
add_failure(struct failure_risks *risks, const struct row_fault *fault,
    const char *device, int64_t now_ms)
{
	struct failure_risk *risk = find_risk(risks, fault->node, device);

	if (risk == NULL) {
		risk = vec_append(&risks->list, &risks->count,
		    &risks->capacity);
		if (risk == NULL)
			return false;
		*risk = (struct failure_risk){ .node = fault->node,
			.device = device };
	}
	risk->last = fault;
	risk->failing |= fault->end_ms == 0;
	hazard_add(&risk->hazard, fault->first_ms,
	    fault->end_ms == 0 ? now_ms : fault->end_ms);
	risk->probability = hazard_probability(&risk->hazard, now_ms);
	return true;
}

static int
compare_risks(const void *one, const void *other)
{
	const struct failure_risk *a = one, *b = other;
	int order = strcmp(a->node, b->node);

	if (a->probability != b->probability)
		return a->probability > b->probability ? -1 : 1;
	return order != 0 ? order : strcmp(a->device, b->device);
}

int
failure_risks_compute(struct failure_risks *risks,
    const struct cluster_state *state, int64_t now_ms)
{
	const struct row_fault *fault;

	*risks = (struct failure_risks){ .list = NULL };
	STATE_EACH(fault, state, FAULT) {
		if (!is_recent_failure(fault, now_ms) ||
		    absence_was_planned(fault) ||
		    state_node(state, fault->node) == NULL)
			continue;
		if (!add_failure(risks, fault, "", now_ms) ||
		    (fault->device[0] != '\0' &&
		    !add_failure(risks, fault, fault->device, now_ms))) {
			risks->count = 0;
			return -ENOMEM;
		}
	}
	if (risks->count > 1)
		qsort(risks->list, risks->count, sizeof(*risks->list),
		    compare_risks);
	return 0;
}

int
failure_risks_grade(const struct failure_risks *risks, const char *node)
{
	const struct failure_risk *risk = find_risk(risks, node, "");

	return risk == NULL ? 0 : (int)(risk->probability / GRADE_STEP);
}

/* Return the rest of the probation of a node that has failed repeatedly. */
static int64_t
get_probation_ms(const struct failure_risk *risk, int64_t now_ms)
{
	int64_t left_ms = risk->hazard.recovered_ms + PROBATION_MS - now_ms;

	return risk->device[0] == '\0' && !risk->failing &&
	    risk->hazard.failures > 1 && left_ms > 0 ? left_ms : 0;
}

static json_t *
describe_risk(const struct failure_risk *risk, int64_t now_ms)
{
	int64_t days = (now_ms - risk->hazard.first_ms) / DAY_MS + 1;
	int64_t probation_ms = get_probation_ms(risk, now_ms);
	int failures = risk->hazard.failures;
	char times[24], advice[80] = "";

	str_fmt(times, sizeof(times), "%d times", failures);
	if (probation_ms > 0)
		str_fmt(advice, sizeof(advice), "; probation advised: drain "
		    "and test it for %" PRId64 " h",
		    (probation_ms + HOUR_MS - 1) / HOUR_MS);
	return json_sprintf("failed %s in %" PRId64 " day%s%s",
	    failures == 1 ? "once" : failures == 2 ? "twice" : times, days,
	    days == 1 ? "" : "s",
	    risk->failing ? "; not recovered yet" : advice);
}

static json_t *
risk_to_json(const struct failure_risk *risk, int64_t now_ms)
{
	return json_pack("{s:o, s:o, s:i, s:I, s:i, s:I, s:s, s:I, s:o}",
	    "node", json_string_lossy(risk->node),
	    "device", json_string_lossy(risk->device),
	    "probability_ppm", finding_ppm(risk->probability),
	    "horizon_ms", (json_int_t)HAZARD_HORIZON_MS,
	    "failures", risk->hazard.failures,
	    "fault", (json_int_t)risk->last->id,
	    "class", fault_kind_find((unsigned int)risk->last->class)->name,
	    "probation_ms", (json_int_t)get_probation_ms(risk, now_ms),
	    "text", describe_risk(risk, now_ms));
}

json_t *
failure_risks_to_json(const struct cluster_state *state, int64_t now_ms)
{
	struct failure_risks risks;
	int error = failure_risks_compute(&risks, state, now_ms);
	json_t *list = json_array();

	for (size_t i = 0; error == 0 && i < risks.count; i++)
		error = json_array_append_new(list,
		    risk_to_json(&risks.list[i], now_ms));
	free(risks.list);
	if (error == 0)
		return list;
	json_decref(list);
	return NULL;
}
