#include "core/faults/faults.h"

#include <stdlib.h>

#include "core/faults/faults_parts.h"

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
	faults->looked_ms = -1;
	foresight_init(&faults->foresight);
	return faults;
}

static void
forget_all(struct faults *faults)
{
	while (faults->looked_count > 0)
		detect_free(faults->looked[--faults->looked_count].detect);
	findings_free(&faults->findings);
	foresight_clean_stop(&faults->foresight);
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
faults_free(struct faults *faults)
{
	if (faults == NULL)
		return;
	forget_all(faults);
	faults_save(faults, true);
	free(faults->looked);
	free(faults->report);
	free(faults->whole);
	free(faults);
}

static const char *
write_report(const struct faults *faults, char **text, bool whole)
{
	free(*text);
	*text = findings_write(&faults->findings, faults->looked_ms, whole);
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
	int64_t now_ms = faults->looked_ms;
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
