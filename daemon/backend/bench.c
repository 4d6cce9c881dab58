#include "backend/bench.h"

#include <math.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "lib/str.h"

const char *const bench_output_words[] = { "degenerate", "plausible",
	"correct" };

/* NUMBER is the conversion for a figure, which printf and scanf both use. */
#define FORM(NUMBER)	"first token " NUMBER " ms +-" NUMBER "%%, prompt " \
	NUMBER " tok/s +-" NUMBER "%%, generation " NUMBER " tok/s +-" \
	NUMBER "%%, output "

void
bench_format(const struct bench *bench, char text[BENCH_TEXT_BYTES])
{
	const double *value = bench->value, *noise = bench->noise;
	char gpu[24] = "";

	if (bench->gpu_percent >= 0)
		snprintf(gpu, sizeof(gpu), ", GPU %d%%", bench->gpu_percent);
	snprintf(text, BENCH_TEXT_BYTES, FORM("%.2f") "%s%s%s%s", value[0],
	    100 * noise[0], value[1], 100 * noise[1], value[2], 100 * noise[2],
	    bench_output_words[bench->output], gpu,
	    bench->version[0] != '\0' ? ", version " : "", bench->version);
}

bool
bench_parse(struct bench *bench, const char *text)
{
	const char *gpu = strstr(text, ", GPU ");
	const char *version = strstr(text, ", version ");
	char figures[2 * BENCH_METRICS][13], output[16];
	size_t i;

	if (sscanf(text, FORM("%12[0-9.]") "%15[a-z]", figures[0], figures[1],
	    figures[2], figures[3], figures[4], figures[5], output) != 7)
		return false;
	for (i = 0; i < BENCH_METRICS; i++) {
		bench->value[i] = strtod(figures[2 * i], NULL);
		bench->noise[i] = strtod(figures[2 * i + 1], NULL) / 100;
	}
	bench->gpu_percent = gpu == NULL ? -1 : (int)fmin(fmax(
	    strtod(gpu + strlen(", GPU "), NULL), 0), 100);
	str_copy(bench->version, sizeof(bench->version),
	    version == NULL ? "" : version + strlen(", version "));
	for (i = 0; i <= BENCH_CORRECT; i++)
		if (strcmp(output, bench_output_words[i]) == 0)
			break;
	bench->output = (enum bench_output)i;
	return i <= BENCH_CORRECT;
}
