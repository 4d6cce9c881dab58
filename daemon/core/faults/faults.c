#include <stdio.h>
#include <stdlib.h>

#include <drover/rows.h>

#include "core/faults/faults.h"
#include "core/faults/faults_parts.h"
#include "core/replicas/record.h"
#include "lib/str.h"
#include "lib/util.h"

/* Number of missed samples that make a gap. */
#define GAP_INTERVALS	5

struct faults *
faults_new(const char *node)
{
	struct faults *faults = calloc(1, sizeof(*faults));

	if (faults == NULL)
		return NULL;
	faults->node = node;
	faults->gap_ms = DETECT_GAP_MS;
	faults->checked_ms = -1;
	foresight_init(&faults->foresight);
	return faults;
}

static void
forget_all(struct faults *faults)
{
	while (faults->looked_count > 0)
		detect_free(faults->looked[--faults->looked_count].detect);
	findings_free(&faults->findings);
	faults->recoveries.count = 0;
}

void
faults_set_interval(struct faults *faults, int64_t interval_ms)
{
	int64_t gap_ms = GAP_INTERVALS * interval_ms;

	if (gap_ms < DETECT_GAP_MS)
		gap_ms = DETECT_GAP_MS;
	if (gap_ms == faults->gap_ms)
		return;
	forget_all(faults);
	faults->gap_ms = gap_ms;
}

void
faults_set_level(struct faults *faults, int64_t level)
{
	if (level == faults->findings.level)
		return;
	faults->findings.level = level;
	faults->findings.revision++;
}

void
faults_adopt_level(struct faults *faults, const struct table_image *members)
{
	const struct drover_member_row *member;
	int64_t level = 0;

	/* The level never falls, so the other members are only behind. */
	TABLE_IMAGE_EACH(member, members)
		level = MAX(level, member->feature_level);
	if (level > 0)
		faults_set_level(faults, level);
}

void
faults_free(struct faults *faults)
{
	if (faults == NULL)
		return;
	forget_all(faults);
	faults_save(faults, true);
	free(faults->culprits.watches);
	free(faults->looked);
	free(faults->report);
	free(faults->whole);
	free(faults);
}

static const char *
write_report(const struct faults *faults, char **text, bool whole)
{
	free(*text);
	*text = findings_write(&faults->findings, faults->checked_ms, whole);
	return *text;
}

const char *
faults_build_full_report(struct faults *faults)
{
	return faults->findings.run == 0 ? NULL :
	    write_report(faults, &faults->whole, true);
}

const char *
faults_build_report(struct faults *faults)
{
	const struct findings *findings = &faults->findings;
	int64_t now_ms = faults->checked_ms;
	bool whole = findings->revision != faults->revision ||
	    now_ms - faults->whole_ms >= FAULTS_WHOLE_MS;

	if (findings->run == 0 || (!whole &&
	    now_ms - faults->report_ms < FAULTS_REPORT_MS) ||
	    write_report(faults, &faults->report, whole) == NULL)
		return NULL;
	faults->report_ms = now_ms;
	if (whole) {
		faults->whole_ms = now_ms;
		faults->revision = findings->revision;
	}
	return faults->report;
}

struct judge_row
faults_describe_backend(const struct backend_status *status, int64_t at_ms)
{
	static const enum judge_canary canaries[] = {
		[CANARY_OUTCOME_NONE] = CANARY_NONE,
		[CANARY_OUTCOME_GOOD] = CANARY_GOOD,
		[CANARY_OUTCOME_FAILED] = CANARY_FAILED,
		[CANARY_OUTCOME_WRONG] = CANARY_WRONG,
	};

	return (struct judge_row){ .at_ms = at_ms, .state = status->state,
		.value = status->value, .canary = canaries[status->canary],
		.canary_ms = status->canary_ms,
		.nonsense_ms = status->nonsense_ms,
		.sense_ms = status->sense_ms, .speed = status->speed,
		.wants_key = status->wants_key,
		.needs_no_key = status->state == DROVER_BACKEND_STATE_UP &&
		    record_sum_history(status, OF_ROUTER).failures == 0 };
}

void
faults_note_suspect(struct faults_object *looked,
    const struct backend_status *status)
{
	const struct judge *judge = detect_backend_judge(looked->detect);
	const struct hang_row *row = status->hang;
	const char *model = "";

	if (judge->verdict.kind != HANG_NONE) {
		for (size_t i = 0; row != NULL && i < row->task_count; i++)
			if (row->tasks[i].model == judge->verdict.model)
				model = row->tasks[i].name;
	} else if (status->canary == CANARY_OUTCOME_WRONG)
		model = status->canary_model;
	else if (status->nonsense_ms > status->sense_ms)
		model = status->nonsense_model;
	else
		return;
	str_clip(looked->suspect, sizeof(looked->suspect),
	    model != NULL ? model : "");
}

/* Query the hang detector's verdict on a local backend. */

static const struct faults_object *
find_backend(const struct faults *faults, const char *backend)
{
	const struct faults_object *looked;
	char object[TARGET_BYTES];

	target_of_backend(object, faults->node, backend);
	looked = faults_find_object(faults, object, "");
	return looked != NULL && looked->detect != NULL ? looked : NULL;
}

static const struct judge *
find_judge(const struct faults *faults, const char *backend)
{
	const struct faults_object *looked = find_backend(faults, backend);

	return looked != NULL ? detect_backend_judge(looked->detect) : NULL;
}

bool
faults_want_canary(const struct faults *faults, const char *backend)
{
	const struct faults_object *looked = find_backend(faults, backend);

	return looked != NULL && looked->wants_canary;
}

bool
faults_need_canary(const struct faults *faults, const char *backend,
    uint64_t *model)
{
	const struct judge *judge = find_judge(faults, backend);

	if (judge == NULL || !judge->verdict.wants_probe)
		return false;
	*model = judge->verdict.probe_model;
	return true;
}

bool
faults_model_is_hung(const struct faults *faults, const char *backend,
    const char *model)
{
	const struct judge *judge = find_judge(faults, backend);

	return judge != NULL && hang_affects(&judge->hang, model);
}

bool
faults_prove_hang(const struct faults *faults, const char *backend,
    const char *model, char *reason, size_t size)
{
	const struct faults_object *looked = find_backend(faults, backend);
	const struct judge *judge = find_judge(faults, backend);

	if ((looked != NULL && looked->down) ||
	    recovery_is_failing(faults, backend))
		return true;
	if (judge == NULL)
		str_fmt(reason, size, "%s has not been checked yet", backend);
	else if (judge->verdict.kind == HANG_NONE && looked->is_unknown)
		str_fmt(reason, size, "the state of %s is unknown", backend);
	else if (judge->verdict.kind == HANG_NONE)
		str_fmt(reason, size, "%s accepts connections and is not hung",
		    backend);
	else if (model[0] != '\0' && !hang_affects(&judge->hang, model))
		str_fmt(reason, size, "model %s is not hung", model);
	else if (!judge->verdict.proven)
		str_fmt(reason, size, "no failed canary confirms that %s is "
		    "hung", backend);
	else
		return true;
	return false;
}
