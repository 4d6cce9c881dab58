/*
 * Findings that need no detector, such as model.failing for the models that
 * the local router reports, and the error messages of crashed backends.
 */
#include <string.h>

#include <drover/rows.h>

#include "core/faults/faults_parts.h"
#include "core/publish/row_text.h"
#include "core/replicas/probe.h"
#include "lib/str.h"
#include "replica/alias_list.h"
#include "replica/model_name.h"
#include "rules/line.h"

/* Confidence is high, because these conditions are observed directly. */
#define CONFIDENCE_PPM	990000

/* The failure rate at which backend.crash reports the errors instead. */
#define CRASH_PERCENT	50

static size_t
count_findings(const struct findings *findings, const char *object)
{
	size_t i, count = 0;

	for (i = 0; i < findings->standing_count; i++)
		count += findings->standing[i].class == FAULT_MODEL_FAILING &&
		    strcmp(findings->standing[i].place.object, object) == 0;
	return count;
}

void
faults_confirm(struct faults *faults, enum fault_class class,
    const char *backend, const char *device, const char *text)
{
	char object[TARGET_BYTES];
	struct finding finding = { .edge = FINDING_RAISED, .number = class,
		.object = backend != NULL ? object : faults->node,
		.device = device, .metric = "model", .unit = "",
		.value_milli = FINDING_NO_VALUE,
		.threshold_milli = FINDING_NO_VALUE,
		.since_ms = faults->checked_ms, .at_ms = faults->checked_ms,
		.confidence_ppm = CONFIDENCE_PPM, .standing = 1 };
	struct finding_standing *standing;
	struct finding_place place;

	if (backend != NULL)
		target_of_backend(object, faults->node, backend);
	findings_set_place(&place, finding.object, device);
	COPY(finding.text, text);
	line_make(finding.text);
	standing = findings_find(&faults->findings, class, place.object,
	    place.device);
	if (standing != NULL) {
		finding.since_ms = standing->since_ms;
		standing->stale = false;
		recovery_cancel(faults, standing);
	}
	if (standing != NULL ? strcmp(standing->text, finding.text) != 0 :
	    class != FAULT_MODEL_FAILING || count_findings(&faults->findings,
	    place.object) < FAULTS_FAILING_MAX)
		faults_add_finding(faults, &finding);
}

void
faults_retain(struct faults *faults, enum fault_class class,
    const char *backend, const char *model)
{
	struct finding_standing *standing;
	char object[TARGET_BYTES];

	target_of_backend(object, faults->node, backend);
	for (size_t i = 0; i < faults->findings.standing_count; i++) {
		standing = &faults->findings.standing[i];
		if (standing->class == class &&
		    strcmp(standing->place.object, object) == 0 &&
		    model_name_same(standing->place.device, model)) {
			standing->stale = false;
			recovery_cancel(faults, standing);
		}
	}
}

bool
faults_is_confirmed(const struct faults *faults, enum fault_class class)
{
	const struct finding_standing *standing = findings_find(
	    &faults->findings, class, faults->node, "");

	return standing != NULL && !standing->stale;
}

void
faults_sweep(struct faults *faults, enum fault_class class)
{
	struct findings *findings = &faults->findings;
	struct finding_standing *standing;
	size_t i;

	for (i = findings->standing_count; i-- > 0;) {
		standing = &findings->standing[i];
		if (standing->class == class && standing->stale &&
		    !recovery_begin(faults, standing)) {
			*standing =
			    findings->standing[--findings->standing_count];
			findings->revision++;
		} else if (standing->class == class)
			standing->stale = true;
	}
}

/* The router needs several callers to blame a model; canaries need none. */
static void
check_canaries(struct faults *faults, const struct backend_status *status,
    const char *model)
{
	const struct finding_standing *standing;
	char object[TARGET_BYTES], text[FINDINGS_TEXT_BYTES];
	struct finding_place place;

	if (!probe_confirms_failure(status, model) ||
	    status->value[BACKEND_METRIC_failing] >= CRASH_PERCENT)
		return;
	target_of_backend(object, faults->node, status->name);
	findings_set_place(&place, object, model);
	standing = findings_find(&faults->findings, FAULT_MODEL_FAILING,
	    place.object, place.device);
	/* The status has only the error of the last model that was tested. */
	if (!model_name_same(status->canary_model, model) ||
	    status->canary_errors == 0) {
		faults_retain(faults, FAULT_MODEL_FAILING, status->name, model);
		return;
	}
	str_fmt(text, sizeof(text), "the last error was \"%s\"",
	    status->canary_error);
	if (standing == NULL || standing->stale)
		faults_confirm(faults, FAULT_MODEL_FAILING, status->name, model,
		    text);
}

void
faults_check_failing(struct faults *faults, const struct progress_row *rows,
    size_t count, const struct faults_input *seen)
{
	const struct replica_record *record;
	char text[sizeof(rows->error) + 32];

	for (; count-- > 0; rows++) {
		str_fmt(text, sizeof(text), "the last error was \"%s\"",
		    rows->error);
		if (alias_hosted_part(rows->model) == NULL)
			faults_confirm(faults, FAULT_MODEL_FAILING,
			    rows->backend, rows->model, text);
	}
	for (size_t i = 0; i < seen->backend_count; i++)
		RECORD_EACH(record, &seen->backends[i])
			check_canaries(faults, &seen->backends[i],
			    record->model);
	faults_sweep(faults, FAULT_MODEL_FAILING);
}

void
faults_explain_crashes(struct faults *faults,
    const struct table_image *backends)
{
	const struct drover_backend_row *row;
	const struct faults_object *looked;
	struct finding_standing *standing;
	char object[TARGET_BYTES], text[sizeof(standing->text)];

	TABLE_IMAGE_EACH(row, backends) {
		if (row->state != DROVER_BACKEND_STATE_DOWN ||
		    row->message[0] == '\0')
			continue;
		target_of_backend(object, faults->node, row->name);
		looked = faults_find_object(faults, object, "");
		if (looked != NULL && looked->crash.worker[0] != '\0')
			continue;
		standing = findings_find(&faults->findings,
		    FAULT_BACKEND_CRASH, object, "");
		str_clip(text, sizeof(text), row->message);
		/* Once the cause is known, a normal start is ruled out. */
		if (standing != NULL &&
		    standing->diagnosis.explanation[0] != '\0' &&
		    row->owner_state == DROVER_OWNER_STATE_STARTING)
			COPY(text, "the backend cannot be reached");
		if (standing == NULL || strcmp(standing->text, text) == 0)
			continue;
		str_clip(standing->text, sizeof(standing->text), text);
		faults->findings.revision++;
	}
}

static void
end_blame(struct worker_blame *blame)
{
	COPY(blame->previous, blame->worker);
	blame->worker[0] = '\0';
}

void
faults_blame_worker(struct faults *faults, const char *backend,
    const char *worker, const char *reason)
{
	struct finding_standing *standing;
	char object[TARGET_BYTES], text[256];
	struct faults_object *looked;
	struct worker_blame *blame;
	bool is_distinct;

	target_of_backend(object, faults->node, backend);
	looked = faults_find_object(faults, object, "");
	if (looked == NULL)
		return;
	blame = &looked->crash;
	standing = findings_find(&faults->findings, FAULT_BACKEND_CRASH, object,
	    "");
	if (standing == NULL && blame->is_active)
		end_blame(blame);
	blame->is_active = standing != NULL;
	if (standing == NULL)
		return;
	if (worker[0] != '\0') {
		if (blame->worker[0] != '\0' &&
		    strcmp(blame->worker, worker) != 0)
			end_blame(blame);
		COPY(blame->worker, worker);
		COPY(blame->reason, reason);
	} else if (reason[0] != '\0' && blame->worker[0] != '\0') {
		end_blame(blame);
	} else if (standing->recovering) {
		/* A relapse with the same worker is a flap. */
		COPY(blame->previous, blame->worker);
	}
	is_distinct = strcmp(blame->worker, blame->previous) != 0;
	faults->findings.revision += standing->is_distinct != is_distinct;
	standing->is_distinct = is_distinct;
	/* A server that has returned but still fails has another problem. */
	blame->is_named = blame->worker[0] != '\0' &&
	    (!recovery_has_begun(faults, standing) || standing->recovering);
	if (!blame->is_named)
		return;
	str_fmt(text, sizeof(text), "%s for %s: %s",
	    worker[0] != '\0' ? "waits" : "waited", blame->worker,
	    blame->reason);
	text[sizeof(standing->text) - 1] = '\0';
	faults->findings.revision += strcmp(standing->text, text) != 0;
	COPY(standing->text, text);
}
