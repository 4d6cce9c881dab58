/*
 * Runs the hardware detectors for failures.py, with one line of output for each
 * line of input:
 *
 *	risk NOW [START END]...		the probability of a failure; in days
 *	gpu SECONDS LOST USED TEMPERATURE POWER BUSY CLOCK
 *					1 if this sample raises gpu.lost
 *	reset				start with another GPU
 */
#include <err.h>
#include <math.h>
#include <stdio.h>
#include <stdlib.h>

#include "detect/detect.h"
#include "detect/metric.h"
#include "detect/predict/hazard.h"
#include "lib/str.h"
#include "lib/util.h"

#define GAP_MS	1800000

static int64_t
read_days(char **text)
{
	return llround(strtod(*text, text) * DAY_MS);
}

static double
estimate_risk(char *text)
{
	struct hazard hazard = { 0 };
	int64_t now_ms = read_days(&text), start_ms;

	while (*text == ' ') {
		text++;
		start_ms = read_days(&text);
		hazard_add(&hazard, start_ms, read_days(&text));
	}
	return hazard_probability(&hazard, now_ms);
}

static void
count_losses(void *count, const struct finding *finding)
{
	*(int *)count += finding->edge == FINDING_RAISED &&
	    finding->number == FAULT_GPU_LOST;
}

static int
sample_gpu(struct detect *detect, char *text)
{
	static const size_t metrics[] = { DETECT_DEVICE_lost,
		DETECT_DEVICE_used, DETECT_DEVICE_temperature,
		DETECT_DEVICE_power, DETECT_DEVICE_busy, DETECT_DEVICE_clock };
	double value[DETECT_DEVICE_METRICS];
	struct detect_row row = { 1000 * strtoll(text, &text, 10), value, NAN };
	int count = 0;

	for (size_t i = 0; i < ARRAY_SIZE(value); i++)
		value[i] = NAN;
	for (size_t i = 0; i < ARRAY_SIZE(metrics); i++)
		value[metrics[i]] = strtod(text, &text);
	detect_step(detect, &row, &(struct finding_sink){ count_losses,
	    &count });
	return count;
}

int
main(void)
{
	const struct detect_subject gpu = { DROVER_METRIC_SCOPE_DEVICE,
		DROVER_DEVICE_KIND_GPU, "node", "gpu", GAP_MS };
	struct detect *detect = NULL;
	char line[8192];

	while (fgets(line, sizeof(line), stdin) != NULL) {
		if (str_has_prefix(line, "risk ")) {
			printf("%f\n", estimate_risk(line + 5));
		} else if (str_has_prefix(line, "gpu ") && detect != NULL) {
			printf("%d\n", sample_gpu(detect, line + 4));
		} else if (str_has_prefix(line, "reset")) {
			detect_free(detect);
			if (detect_new(&detect, &gpu) != 0)
				errx(1, "out of memory");
			puts("0");
		} else
			errx(1, "invalid input: %s", line);
	}
	detect_free(detect);
	return 0;
}
