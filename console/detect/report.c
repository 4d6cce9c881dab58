#include "readings.h"

#include <inttypes.h>
#include <limits.h>
#include <math.h>
#include <string.h>

#include "lib/str.h"
#include "lib/util.h"
#include "text.h"
#include "utc.h"

/* Metrics that contribute less than this share of the score are not listed. */
#define SHARE_MIN	0.05
#define NUMBER_BYTES	24

struct alarm_span {
	int64_t			from_ms, to_ms;
	struct usual_verdict	worst;
};

static const char *
plural(uint64_t count)
{
	return count == 1 ? "" : "s";
}

/*
 * Format a number as "77.25", "48211" or "8.032G". The unit is unknown, so the
 * prefixes are powers of 1000.
 */
static const char *
number_text(char text[NUMBER_BYTES], double value)
{
	const char *prefix = "MGTPE";
	double scaled = value / 1e6;

	while (fabs(scaled) >= 999.95 && *prefix != '\0') {
		scaled /= 1000;
		prefix++;
	}
	if (!(fabs(value) >= 1000) || *prefix == '\0')
		str_fmt(text, NUMBER_BYTES, "%.4g", value);
	else if (fabs(value) < 999999.5)
		str_fmt(text, NUMBER_BYTES, "%.0f", value);
	else
		str_fmt(text, NUMBER_BYTES, "%.4g%c", scaled, *prefix);
	return text;
}

static void
print_alarm(const struct readings *readings, const struct alarm_span *span)
{
	char from[UTC_BYTES], to[UTC_BYTES], name[3 * USUAL_NAME_MAX + 1];
	char value[NUMBER_BYTES], level[NUMBER_BYTES];

	printf("%s to %s  score %.1f\n", utc_text(from, span->from_ms / 1000),
	    utc_text(to, span->to_ms / 1000), span->worst.score);
	for (size_t i = 0; i < span->worst.cause_count; i++) {
		const struct usual_cause *cause = &span->worst.causes[i];
		const struct usual_metric *metric =
		    &readings->metrics[cause->metric];
		const char *unit = metric->counter ? "/s" : "";

		if (i > 0 && cause->share < SHARE_MIN)
			break;
		text_clean(name, sizeof(name), metric->name);
		printf("  %3.0f %%  %s: %s%s, usually %s%s\n",
		    100 * cause->share, name, number_text(value, cause->value),
		    unit, number_text(level, cause->level), unit);
	}
}

static void
print_summary(const struct readings *readings)
{
	char from[UTC_BYTES], to[UTC_BYTES], name[PATH_MAX];

	text_clean(name, sizeof(name), readings->name);
	printf("%s: %zu metric%s, %zu row%s from %s to %s\n", name,
	    readings->metric_count, plural(readings->metric_count),
	    readings->row_count, plural(readings->row_count),
	    utc_text(from, readings->rows[0].time_ms / 1000), utc_text(to,
	    readings->rows[readings->row_count - 1].time_ms / 1000));
}

void
report_alarms(const struct readings *readings, struct usual *usual)
{
	struct alarm_span span = { 0 };
	struct usual_verdict verdict;
	size_t alarms = 0, judged = 0;

	print_summary(readings);
	for (size_t i = 0; i < readings->row_count; i++) {
		if (!readings_step(readings, i, usual, &verdict))
			continue;
		judged += !verdict.learning;
		if (verdict.alarm == USUAL_RAISED) {
			if (alarms++ > 0)
				print_alarm(readings, &span);
			span = (struct alarm_span){ verdict.time_ms,
			    verdict.time_ms, verdict };
		} else if (verdict.alarm == USUAL_STANDS &&
		    verdict.score > verdict.threshold) {
			span.to_ms = verdict.time_ms;
			if (verdict.score > span.worst.score)
				span.worst = verdict;
		}
	}
	if (alarms > 0)
		print_alarm(readings, &span);
	if (judged == 0)
		printf("not enough data: learning a baseline requires %d hours "
		    "and %d rows at least a minute apart\n",
		    USUAL_LEARN_MS / 3600000, USUAL_LEARN_PERIODS);
	else
		printf("%zu alarm%s in %.1f days\n", alarms, plural(alarms),
		    (double)usual_learned(usual).span_ms / (double)DAY_MS);
}

void
report_print_cell(const char *text)
{
	if (strpbrk(text, ",\"") == NULL) {
		fputs(text, stdout);
		return;
	}
	putchar('"');
	for (; *text != '\0'; text++) {
		if (*text == '"')
			putchar('"');
		putchar(*text);
	}
	putchar('"');
}

void
report_scores(const struct readings *readings, struct usual *usual)
{
	struct usual_verdict verdict = { 0 };
	char name[PATH_MAX];

	text_clean(name, sizeof(name), readings->name);
	for (size_t i = 0; i < readings->row_count; i++) {
		int64_t time_ms = readings->rows[i].time_ms;
		bool raised = readings_step(readings, i, usual, &verdict) &&
		    verdict.alarm == USUAL_RAISED;

		report_print_cell(name);
		printf(",%" PRId64, time_ms / 1000);
		if (time_ms % 1000 != 0)
			printf(".%03d", (int)(time_ms % 1000));
		printf(",%.4f,%d\n", verdict.score, raised);
	}
}
