/* Raise model.failing for the models that the local router reports. */
#include <stdio.h>
#include <string.h>

#include "core/faults/faults_parts.h"
#include "core/publish/row_text.h"
#include "rules/line.h"
#include "schedule/alias_list.h"

/* Confidence is high, because the server has returned the error repeatedly. */
#define CONFIDENCE_PPM	990000

static bool
is_failing(const struct faults *faults, const struct finding_standing *standing,
    const struct progress_row *rows, size_t count)
{
	struct finding_place place;
	char object[TARGET_BYTES];
	size_t i;

	for (i = 0; i < count; i++) {
		target_of_backend(object, faults->node, rows[i].backend);
		findings_set_place(&place, object, rows[i].model);
		if (strcmp(place.object, standing->place.object) == 0 &&
		    strcmp(place.device, standing->place.device) == 0)
			return true;
	}
	return false;
}

static size_t
count_findings(const struct findings *findings, const char *object)
{
	size_t i, count = 0;

	for (i = 0; i < findings->standing_count; i++)
		count += findings->standing[i].class == FAULT_MODEL_FAILING &&
		    strcmp(findings->standing[i].place.object, object) == 0;
	return count;
}

static void
raise_finding(struct faults *faults, const struct progress_row *row)
{
	char object[TARGET_BYTES], text[sizeof(row->error) + 32];
	struct finding finding = { .edge = FINDING_RAISED,
		.number = FAULT_MODEL_FAILING, .object = object,
		.device = row->model, .metric = "model", .unit = "",
		.value_milli = FINDING_NO_VALUE,
		.threshold_milli = FINDING_NO_VALUE,
		.since_ms = faults->looked_ms, .at_ms = faults->looked_ms,
		.confidence_ppm = CONFIDENCE_PPM, .standing = 1 };
	const struct finding_standing *standing;
	struct finding_place place;

	target_of_backend(object, faults->node, row->backend);
	findings_set_place(&place, object, row->model);
	snprintf(text, sizeof(text), "every request fails: %s", row->error);
	COPY(finding.text, text);
	line_make(finding.text);
	standing = findings_find(&faults->findings, FAULT_MODEL_FAILING,
	    place.object, place.device);
	if (standing != NULL ? strcmp(standing->text, finding.text) == 0 :
	    count_findings(&faults->findings, place.object) >=
	    FAULTS_FAILING_MAX)
		return;
	if (standing != NULL)
		finding.since_ms = standing->since_ms;
	faults_add_finding(faults, &finding);
}

void
faults_check_failing(struct faults *faults, const struct progress_row *rows,
    size_t count)
{
	struct findings *findings = &faults->findings;
	struct finding_standing *standing;
	size_t i;

	for (i = findings->standing_count; i-- > 0;) {
		standing = &findings->standing[i];
		if (standing->class != FAULT_MODEL_FAILING ||
		    is_failing(faults, standing, rows, count))
			continue;
		*standing = findings->standing[--findings->standing_count];
		findings->revision++;
	}
	for (i = 0; i < count; i++)
		if (alias_hosted_part(rows[i].model) == NULL)
			raise_finding(faults, &rows[i]);
}
