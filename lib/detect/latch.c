#include "detect/latch.h"

#include <math.h>
#include <stdio.h>
#include <string.h>

#include "lib/str.h"
#include "lib/util.h"

void
latch_init(struct latch *latch, enum fault_class number, const char *metric,
    const char *unit)
{
	memset(latch, 0, sizeof(*latch));
	latch->kind = fault_kind_find(number);
	latch->metric = metric;
	latch->unit = unit;
	latch->eased_from = NAN;
	latch->value = NAN;
	latch->threshold = NAN;
}

const char *
latch_name_resource(const struct latch *latch)
{
	switch (latch->kind->number) {
	case FAULT_PREDICTED_DISK_FULL:
		return "disk usage";
	case FAULT_PREDICTED_NODE_MEM:
		return "memory usage";
	case FAULT_PREDICTED_GPU_MEM:
		return "GPU memory usage";
	case FAULT_PREDICTED_BACKEND_MEM:
		return "use of the memory limit";
	case FAULT_PREDICTED_BACKEND_FILES:
		return "use of the open file limit";
	case FAULT_PREDICTED_CAP_SATURATED:
		return "demand for slots";
	default:
		return latch->metric;
	}
}

static void
prediction_text(const struct latch *latch, struct finding *finding)
{
	char limit[32], pause[32], what[80];

	finding_text(limit, sizeof(limit), latch->threshold, latch->unit);
	str_fmt(what, sizeof(what), "%s reaches %s",
	    latch_name_resource(latch), limit);
	finding_foresee(finding, what, &latch->span);
	if (latch->paused_s == 0)
		return;
	finding_duration(pause, sizeof(pause), latch->paused_s);
	str_add(finding->text, sizeof(finding->text), "; no growth for %s",
	    pause);
}

/* Copy the latch's text, and fill in the value and the plural endings. */
static void
expand_text(const struct latch *latch, const char *value, char *text,
    size_t size)
{
	const char *at = latch->text;
	bool has_value = false;
	char worst[32];

	while (*at != '\0') {
		if (str_has_prefix(at, "{}")) {
			str_add(text, size, "%s", value);
			has_value = true;
			at += strlen("{}");
		} else if (str_has_prefix(at, "(s)")) {
			if (strcmp(value, "1") != 0)
				str_add(text, size, "s");
			at += strlen("(s)");
		} else {
			str_add(text, size, "%c", *at++);
		}
	}
	if (!has_value || isnan(latch->eased_from))
		return;
	finding_text(worst, sizeof(worst), latch->eased_from, latch->unit);
	if (strcmp(worst, value) != 0)
		str_add(text, size, ", %s from %s",
		    latch->eased_from > latch->value ? "down" : "up", worst);
}

/* The threshold of a slow backend comes from its baseline or its peers. */
static void
describe_speed(const struct latch *latch, const char *value, char *text,
    size_t size)
{
	char limit[32];

	finding_text(limit, sizeof(limit), latch->threshold, latch->unit);
	str_fmt(text, size, "each token takes %s", value);
	if (latch->value > latch->threshold)
		str_add(text, size, ", but should take at most %s", limit);
	else if (latch->value < latch->threshold)
		str_add(text, size, ", which is nearly normal again");
}

static void
evidence_text(const struct latch *latch, struct finding *finding)
{
	const size_t size = sizeof(finding->text);
	char *text = finding->text, value[32];
	bool is_known = !isnan(latch->value);

	finding_text(value, sizeof(value), latch->value, latch->unit);
	if (latch->text != NULL)
		expand_text(latch, value, text, size);
	else if (is_known && fault_kind_is_predicted(latch->kind->number))
		str_fmt(text, size, latch->is_past ? "%s has fallen from %s" :
		    "nearly exhausted: %s is %s", latch_name_resource(latch),
		    value);
	else if (is_known && latch->is_duration)
		str_fmt(text, size, "%s for %s", latch->metric, value);
	else if (is_known && latch->kind->number == FAULT_BACKEND_SLOW)
		describe_speed(latch, value, text, size);
	else
		str_clip(text, size, latch->kind->help);
	if (latch->remedy != NULL)
		str_add(text, size, "; %s", latch->remedy);
}

static int64_t
span_ms(double seconds)
{
	return isfinite(seconds) ? finding_milli(seconds) : FINDING_NO_VALUE;
}

void
latch_describe(const struct latch *latch, enum finding_edge edge,
    struct finding *finding)
{
	memset(finding, 0, sizeof(*finding));
	finding->edge = edge;
	finding->author = latch;
	finding->number = latch->kind->number;
	finding->metric = latch->metric;
	finding->unit = latch->unit;
	finding->value_milli = finding_milli(latch->value);
	finding->threshold_milli = finding_milli(latch->threshold);
	finding->since_ms = latch->dwell.since_ms;
	finding->at_ms = latch->at_ms;
	finding->confidence_ppm = latch->confidence_ppm;
	finding->foreseen = latch->foreseen;
	if (latch->horizon_ms == 0) {
		evidence_text(latch, finding);
		return;
	}
	finding->probability_ppm = finding_ppm(latch->probability);
	finding->horizon_ms = latch->horizon_ms;
	finding->soonest_ms = span_ms(latch->span.soonest_s);
	finding->latest_ms = span_ms(latch->span.latest_s);
	if (edge == FINDING_CLEAR)
		str_fmt(finding->text, sizeof(finding->text),
		    "%s is no longer approaching its limit",
		    latch_name_resource(latch));
	else
		prediction_text(latch, finding);
}

/* Append both strings to the text, unless they would be truncated. */
static void
append_text(struct finding *finding, const char *first, const char *second)
{
	if (strlen(finding->text) + strlen(first) + strlen(second) <
	    sizeof(finding->text))
		str_add(finding->text, sizeof(finding->text), "%s%s", first,
		    second);
}

void
latch_describe_disk(const struct latch_disk *disk, struct finding *finding)
{
	char value[32], space[48];

	if (strcmp(finding->metric, "inodes_free") == 0) {
		finding_text(value, sizeof(value),
		    (double)finding->value_milli / 1000, "%");
		str_fmt(finding->text, sizeof(finding->text),
		    "%s of the inodes are free", value);
		if (disk->path[0] != '\0')
			append_text(finding, " on ", disk->path);
		return;
	}
	if (strcmp(finding->metric, LATCH_DOWNLOAD) == 0) {
		finding_text(value, sizeof(value), disk->pending_bytes, "B");
		str_fmt(finding->text, sizeof(finding->text),
		    "a model download cannot fit: it needs %s more", value);
	}
	if (disk->path[0] == '\0' || isnan(disk->free_bytes))
		return;
	if (finding->number == FAULT_DISK_FULL && !isnan(disk->percent)) {
		finding_text(value, sizeof(value), disk->percent, "%");
		str_fmt(finding->text, sizeof(finding->text),
		    "disk usage is %s", value);
	}
	finding_text(value, sizeof(value), disk->free_bytes, "B");
	str_fmt(space, sizeof(space), "; %s free on ", value);
	append_text(finding, space, disk->path);
}
