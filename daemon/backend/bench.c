#include "backend/bench.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "lib/str.h"

#define NUMBER_MAX	1e12

const char *const bench_output_words[] = { "degenerate", "plausible",
	"correct" };

/* The text before each metric's value, and between its value and its noise. */
static const char *const labels[BENCH_METRICS][2] = {
	{ "first token ", " ms +-" },
	{ "%, prompt ", " tok/s +-" },
	{ "%, generation ", " tok/s +-" },
};

void
bench_format(const struct bench *bench, char text[BENCH_TEXT_BYTES])
{
	char gpu[24] = "";
	size_t i;

	text[0] = '\0';
	for (i = 0; i < BENCH_METRICS; i++)
		snprintf(text + strlen(text), BENCH_TEXT_BYTES - strlen(text),
		    "%s%.2f%s%.1f", labels[i][0], bench->value[i], labels[i][1],
		    100 * bench->noise[i]);
	if (bench->gpu_percent >= 0)
		snprintf(gpu, sizeof(gpu), ", GPU %d%%", bench->gpu_percent);
	snprintf(text + strlen(text), BENCH_TEXT_BYTES - strlen(text),
	    "%%, output %s%s%s%s", bench_output_words[bench->output], gpu,
	    bench->version[0] != '\0' ? ", version " : "", bench->version);
}

static bool
skip_label(const char **at, const char *label)
{
	if (!str_has_prefix(*at, label))
		return false;
	*at += strlen(label);
	return true;
}

static bool
parse_number(const char **at, const char *label, double *number)
{
	const char *start = *at;
	char *end;

	if (!skip_label(&start, label))
		return false;
	*number = strtod(start, &end);
	*at = end;
	return end != start && *number >= 0 && *number < NUMBER_MAX;
}

bool
bench_parse(struct bench *bench, const char *text)
{
	double gpu;
	size_t i;

	*bench = (struct bench){ .gpu_percent = -1 };
	for (i = 0; i < BENCH_METRICS; i++) {
		if (!parse_number(&text, labels[i][0], &bench->value[i]) ||
		    !parse_number(&text, labels[i][1], &bench->noise[i]))
			return false;
		bench->noise[i] /= 100;
	}
	if (!skip_label(&text, "%, output "))
		return false;
	for (i = 0; !skip_label(&text, bench_output_words[i]); i++)
		if (i == BENCH_CORRECT)
			return false;
	bench->output = (enum bench_output)i;
	if (parse_number(&text, ", GPU ", &gpu) && gpu <= 100 &&
	    skip_label(&text, "%"))
		bench->gpu_percent = (int)gpu;
	if (!skip_label(&text, ", version "))
		return *text == '\0';
	str_copy(bench->version, sizeof(bench->version), text);
	return true;
}
