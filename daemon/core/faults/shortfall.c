#include "core/faults/shortfall.h"

#include <math.h>
#include <stdio.h>
#include <string.h>

#include "core/faults/faults_parts.h"
#include "detect/download.h"
#include "detect/threshold.h"
#include "lib/str.h"

/* A cleanup is useful if it postpones a predicted fault by this long. */
#define USEFUL_MINUTES	60
#define ADVICE		"follow drover-disk-full(7); "
#define STORE_DEVICE	"filesystem/models"

static enum verdict
apply_rule(const struct threshold_rule *rule, const double *values)
{
	struct threshold threshold;

	threshold_init(&threshold, rule);
	return threshold_step(&threshold, rule, values, 0);
}

/* Return true if a rule raises disk.full for space, and would not clear. */
static bool
stays_full(const double *before, const double *after)
{
	const struct threshold_rule *rule;

	for (size_t i = 0; (rule = threshold_rule_at(i)) != NULL; i++)
		if (rule->number == FAULT_DISK_FULL &&
		    rule->limit.metric != DEVICE_METRIC_inodes_free &&
		    apply_rule(rule, before) == VERDICT_BAD &&
		    apply_rule(rule, after) != VERDICT_GOOD)
			return true;
	return false;
}

/* Return the time in which the predicted growth refills the space, or NaN. */
static double
estimate_refill_minutes(const struct finding_standing *predicted,
    double used_percent, double freed_percent)
{
	double left_percent;

	if (predicted == NULL || predicted->probability_ppm == 0)
		return NAN;
	left_percent = (double)predicted->threshold_milli / 1000 - used_percent;
	if (!(left_percent > 0))
		return NAN;
	return freed_percent / left_percent * measurements_scale(
	    &predicted->forecast, MEASUREMENT_EXPECTED, 60000);
}

size_t
shortfall_describe(char text[SHORTFALL_BYTES], const struct sample_device *disk,
    const struct finding_standing *predicted, double bytes)
{
	const double *before = disk->value;
	double freed_percent = 100 * bytes /
	    (before[DEVICE_METRIC_used] + before[DEVICE_METRIC_free]);
	double minutes = estimate_refill_minutes(predicted,
	    before[DEVICE_METRIC_used_share], freed_percent);
	double after[DEVICE_METRICS];

	memcpy(after, before, sizeof(after));
	after[DEVICE_METRIC_free] += bytes;
	after[DEVICE_METRIC_used_share] -= freed_percent;
	text[0] = '\0';
	if (stays_full(before, after))
		str_fmt(text, SHORTFALL_BYTES,
		    "frees too little: the disk stays %.0f %% full; " ADVICE,
		    after[DEVICE_METRIC_used_share]);
	else if (minutes < USEFUL_MINUTES)
		str_fmt(text, SHORTFALL_BYTES,
		    "frees too little: the space refills within %.0f min; "
		    ADVICE, floor(minutes) + 1);
	return strlen(text);
}

static const struct finding_standing *
find_prediction(const struct faults *faults)
{
	return findings_find(&faults->findings, FAULT_PREDICTED_DISK_FULL,
	    faults->node, STORE_DEVICE);
}

double
shortfall_expect_free(const struct faults *faults, double free_percent)
{
	return faults != NULL && find_prediction(faults) != NULL ? 0 :
	    free_percent;
}

size_t
shortfall_describe_store(char text[SHORTFALL_BYTES],
    const struct faults *faults, const struct sample *sample, double bytes)
{
	const struct sample_device *disk;

	for (size_t i = 0; i < sample->device_count; i++) {
		disk = &sample->devices[i];
		if (strcmp(disk->name, STORE_DEVICE) == 0)
			return shortfall_describe(text, disk,
			    find_prediction(faults), bytes);
	}
	text[0] = '\0';
	return 0;
}

void
shortfall_check_download(struct faults *faults, const char *device,
    double pending_bytes, double free_bytes)
{
	const struct faults_object *disk = device[0] == '\0' ? NULL :
	    faults_find_object(faults, faults->node, device);

	if (disk == NULL || disk->detect == NULL)
		return;
	download_check(disk->detect,
	    faults->foresight.settings.trends ? pending_bytes : 0, free_bytes,
	    &(struct finding_sink){ faults_add_finding, faults });
	for (size_t i = 0; i < faults->looked_count; i++)
		if (faults->looked[i].detect != NULL)
			download_share_fit(disk->detect,
			    faults->looked[i].detect);
}
