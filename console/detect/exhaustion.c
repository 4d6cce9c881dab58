#include "exhaustion.h"

#include <errno.h>
#include <inttypes.h>
#include <limits.h>
#include <math.h>
#include <string.h>

#include "detect/detect.h"
#include "detect/metric.h"
#include "detect/predict/learned/predictor.h"
#include "lib/util.h"
#include "text.h"

/* The detectors expect regular samples, so each value is repeated. */
#define SAMPLE_MS	10000
/* A longer interval between two rows is replayed as a gap. */
#define REPEAT_MAX_MS	3600000
#define ALARM_PERCENT	90
/* The plain alarm ends below this usage, so that noise does not repeat it. */
#define ALARM_CLEAR_PERCENT	85
#define FULL_PERCENT	99.5
#define VALUES_MAX	(DETECT_NODE_METRICS + DETECT_DEVICE_METRICS +	\
	DETECT_BACKEND_METRICS)

struct exhaustible {
	const char			*name;
	enum drover_metric_scope	 scope;
	enum drover_device_kind		 kind;
	size_t				 metric;
};

#define RESOURCE(name, SCOPE, KIND, metric)				\
	{ name, DROVER_METRIC_SCOPE_##SCOPE, DROVER_DEVICE_KIND_##KIND,	\
	    DETECT_##SCOPE##_##metric }

static const struct exhaustible resources[] = {
	RESOURCE("memory", NODE, UNKNOWN, memory_used),
	RESOURCE("gpu-memory", DEVICE, GPU, used_share),
	RESOURCE("disk", DEVICE, FILESYSTEM, used_share),
	RESOURCE("memory-limit", BACKEND, UNKNOWN, memory_limit_used),
	RESOURCE("file-limit", BACKEND, UNKNOWN, files_limit_used),
};

/* The replay of one column. */
struct exhaustion_replay {
	char		 file[PATH_MAX];
	char		 column[3 * USUAL_NAME_MAX + 1];
	struct detect	*detect;
	struct foresight foresight;
	double		 values[VALUES_MAX];
	int64_t		 start_ms, time_ms;
	double		 percent;
	/* The strongest active finding, if "found" is set. */
	struct finding	 finding;
	bool		 found, urgent;
	bool		 has_fault, has_notified, has_alarm, is_full;
};

const struct exhaustible *
exhaustion_find(const char *name)
{
	for (size_t i = 0; i < ARRAY_SIZE(resources); i++)
		if (strcmp(resources[i].name, name) == 0)
			return &resources[i];
	return NULL;
}

static void
ignore_edge(void *user, const struct finding *finding)
{
	(void)user;
	(void)finding;
}

static void
collect_finding(void *user, const struct finding *finding)
{
	struct exhaustion_replay *replay = user;

	if (finding->shadow)
		return;
	replay->urgent |= fault_kind_find(finding->number)->severity >=
	    DROVER_SEVERITY_MAJOR || foresight_is_urgent(finding->number,
	    finding->value_milli, finding->threshold_milli,
	    finding->confidence_ppm);
	if (!replay->found || !replay->finding.has_forecast)
		replay->finding = *finding;
	replay->found = true;
}

static void
print_seconds(bool known, int64_t duration_ms)
{
	putchar(',');
	if (known && duration_ms != FINDING_NO_VALUE)
		printf("%" PRId64, duration_ms / 1000);
}

/* Print a line.  "finding" is NULL for an event that has no forecast. */
static void
print_event(const struct exhaustion_replay *replay, const char *event,
    const struct finding *finding)
{
	const struct finding none = { .has_forecast = false };

	if (finding == NULL)
		finding = &none;
	report_print_cell(replay->file);
	putchar(',');
	report_print_cell(replay->column);
	printf(",%" PRId64 ",%s,%.1f", replay->time_ms / 1000, event,
	    replay->percent);
	print_seconds(finding->has_forecast, finding->soonest_ms);
	print_seconds(finding->has_forecast, finding->expected_ms);
	print_seconds(finding->has_forecast, finding->latest_ms);
	putchar('\n');
}

static void
print_changes(struct exhaustion_replay *replay)
{
	bool alarm = replay->percent >= (replay->has_alarm ?
	    ALARM_CLEAR_PERCENT : ALARM_PERCENT);
	bool full = replay->percent >= (replay->is_full ?
	    ALARM_PERCENT : FULL_PERCENT);

	if (replay->found && !replay->has_fault)
		print_event(replay, "fault", &replay->finding);
	if (replay->urgent && !replay->has_notified)
		print_event(replay, "notify", &replay->finding);
	if (!replay->found && replay->has_fault)
		print_event(replay, "fault-end", NULL);
	if (alarm != replay->has_alarm)
		print_event(replay, alarm ? "alarm" : "alarm-end", NULL);
	if (full && !replay->is_full)
		print_event(replay, "full", NULL);
	replay->has_fault = replay->found;
	replay->has_notified = replay->found &&
	    (replay->has_notified || replay->urgent);
	replay->has_alarm = alarm;
	replay->is_full = full;
}

static void
take_sample(struct exhaustion_replay *replay, int64_t time_ms)
{
	const struct detect_row row = { .at_ms = time_ms - replay->start_ms,
		.value = replay->values, .unclaimed_bytes = NAN };

	replay->time_ms = time_ms;
	detect_step(replay->detect, &row,
	    &(struct finding_sink){ ignore_edge, NULL });
	replay->found = replay->urgent = false;
	detect_standing(replay->detect,
	    &(struct finding_sink){ collect_finding, replay });
	print_changes(replay);
}

/* Return a metric's value in a row, or NaN if the row is of another series. */
static double
get_value(const struct readings *readings, size_t row, size_t metric)
{
	const struct readings_row *at = &readings->rows[row];

	return at->series == metric / readings->width ?
	    readings->values[at->first + metric % readings->width] : NAN;
}

static void
replay_rows(struct exhaustion_replay *replay, const struct readings *readings,
    size_t metric, const struct exhaustible *resource)
{
	bool started = false;

	for (size_t i = 0; i < readings->row_count; i++) {
		int64_t time_ms = readings->rows[i].time_ms;
		double percent = get_value(readings, i, metric);
		int64_t end_ms = MIN(time_ms, replay->time_ms + REPEAT_MAX_MS);

		if (isnan(percent) || (started && time_ms == replay->time_ms))
			continue;
		/* If the clock was set back, keep the detectors' time going. */
		if (started && time_ms < replay->time_ms)
			replay->start_ms -= replay->time_ms + SAMPLE_MS -
			    time_ms;
		while (started && replay->time_ms + SAMPLE_MS < end_ms)
			take_sample(replay, replay->time_ms + SAMPLE_MS);
		if (!started)
			replay->start_ms = time_ms;
		started = true;
		replay->values[resource->metric] = replay->percent = percent;
		take_sample(replay, time_ms);
	}
}

static int
replay_column(const struct readings *readings, size_t metric,
    const struct exhaustible *resource)
{
	const struct detect_subject subject = { .scope = resource->scope,
		.kind = resource->kind, .object = "", .device = "" };
	static struct exhaustion_replay replay;
	int error;

	memset(&replay, 0, sizeof(replay));
	text_clean(replay.file, sizeof(replay.file), readings->name);
	text_clean(replay.column, sizeof(replay.column),
	    readings->metrics[metric].name);
	for (size_t i = 0; i < VALUES_MAX; i++)
		replay.values[i] = NAN;
	foresight_init(&replay.foresight);
	error = detect_new(&replay.detect, &subject);
	if (error == 0)
		error = detect_foresee(replay.detect, &replay.foresight);
	if (error == 0)
		replay_rows(&replay, readings, metric, resource);
	detect_free(replay.detect);
	return error;
}

static bool
check_percentages(const struct readings *readings, size_t metric)
{
	for (size_t i = 0; i < readings->row_count; i++) {
		double value = get_value(readings, i, metric);

		if (value < 0 || value > 100) {
			input_error(readings->name, 0, "invalid value %g in "
			    "column \"%s\": expected a percentage from 0 to "
			    "100; use --exclude to ignore the column", value,
			    readings->metrics[metric].name);
			return false;
		}
	}
	return true;
}

int
exhaustion_report(const struct readings *readings,
    const struct exhaustible *resource)
{
	for (size_t i = 0; i < readings->metric_count; i++)
		if (!check_percentages(readings, i))
			return DETECT_EXIT_DATA;
	for (size_t i = 0; i < readings->metric_count; i++)
		if (replay_column(readings, i, resource) != 0) {
			input_error(readings->name, 0, "%s", strerror(ENOMEM));
			return DETECT_EXIT_ERROR;
		}
	return DETECT_EXIT_DONE;
}
