/* drover-detect(1) runs droverd's detectors on CSV files. */
#include <errno.h>
#include <string.h>
#include <unistd.h>

#include "exhaustion.h"
#include "lib/version.h"
#include "readings.h"

static int
analyze_file(const char *path, const struct detect_options *options)
{
	static struct readings readings;
	int status = readings_read(&readings, path, options);
	struct usual *usual = NULL;

	if (status == DETECT_EXIT_DONE && options->resource != NULL)
		status = exhaustion_report(&readings, options->resource);
	else if (status == DETECT_EXIT_DONE && (usual = usual_new(
	    readings.metrics, readings.metric_count)) == NULL) {
		status = errno == EINVAL ? DETECT_EXIT_DATA : DETECT_EXIT_ERROR;
		input_error(path, 0, "%s", status == DETECT_EXIT_DATA ?
		    "two columns have the same name" : strerror(ENOMEM));
	}
	if (usual != NULL) {
		usual_set_bar(usual, options->bar);
		if (options->scores)
			report_scores(&readings, usual);
		else
			report_alarms(&readings, usual);
	}
	usual_free(usual);
	readings_free(&readings);
	return status;
}

/* Process all files, even after a failure. Returns the first failure status. */
static int
analyze_files(const struct detect_options *options, int argc, char **argv)
{
	int status = DETECT_EXIT_DONE;

	if (options->first == argc && isatty(STDIN_FILENO)) {
		detect_options_usage(stderr);
		return DETECT_EXIT_USAGE;
	}
	if (options->scores)
		puts(REPORT_SCORES_HEADER);
	if (options->resource != NULL)
		puts(EXHAUSTION_HEADER);
	if (options->first == argc)
		return analyze_file("-", options);
	for (int i = options->first; i < argc; i++) {
		int one = analyze_file(argv[i], options);

		if (status == DETECT_EXIT_DONE)
			status = one;
	}
	return status;
}

int
main(int argc, char **argv)
{
	struct detect_options options;
	int status = DETECT_EXIT_DONE;

	if (detect_options_parse(&options, argc, argv) != 0)
		return DETECT_EXIT_USAGE;
	if (options.help)
		detect_options_usage(stdout);
	else if (options.version)
		puts("drover-detect " DROVER_VERSION);
	else
		status = analyze_files(&options, argc, argv);
	if (fflush(stdout) != 0 || ferror(stdout)) {
		input_error("standard output", 0, "%s", strerror(errno));
		return DETECT_EXIT_ERROR;
	}
	return status;
}
