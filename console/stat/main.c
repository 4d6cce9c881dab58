/*
 * droverstat(1) prints a segment as text, JSON or OpenMetrics. It reads the
 * segment only through the public reader library.
 */

#include <errno.h>
#include <locale.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>

#include "droverstat.h"
#include "lib/version.h"

static int
print_selection(const struct stat_source *source,
    struct stat_selection *selection, const struct stat_options *options)
{
	switch (options->output) {
	case OUTPUT_JSON:
		return output_json(stdout, source, selection, false);
	case OUTPUT_SCHEMA:
		return output_schema(stdout, selection);
	case OUTPUT_OPENMETRICS:
		output_metrics(stdout, OPENMETRICS_1, source, selection);
		return 0;
	case OUTPUT_LIST:
		output_list(stdout, selection);
		return 0;
	case OUTPUT_ALL:
		output_state(stdout, source);
		output_all(stdout, source, selection);
		return 0;
	default:
		output_state(stdout, source);
		output_table(stdout, source, selection);
		return 0;
	}
}

static int
report_no_memory(void)
{
	fputs("droverstat: out of memory\n", stderr);
	return STAT_EXIT_ERROR;
}

/*
 * The file is world-readable, since the scraper may not be in droverd's group.
 */
static int
save_metrics(const struct stat_source *source,
    const struct stat_selection *selection, const char *path)
{
	char *text = NULL;
	size_t length;
	FILE *stream = open_memstream(&text, &length);
	int status;

	if (stream != NULL)
		output_metrics(stream, OPENMETRICS_PROMETHEUS, source,
		    selection);
	status = stream == NULL || fclose(stream) != 0 ? report_no_memory() :
	    save_whole(path, text, length, 0644, true);
	free(text);
	return status;
}

static int
print_once(struct stat_source *source, const struct stat_options *options)
{
	struct stat_selection selection;
	int status = source_capture(source), error;

	if (status != 0)
		return status;
	if (options->output == OUTPUT_SAVE) {
		status = save_whole(options->save, source->bytes,
		    source->length, 0640, options->overwrite);
		return status != 0 ? status : source_status(source);
	}
	status = selection_make(&selection, source->image, options);
	if (status != 0)
		return status;
	if (options->output == OUTPUT_PROMETHEUS)
		status = save_metrics(source, &selection, options->save);
	else if (print_selection(source, &selection, options) != 0)
		status = report_no_memory();
	selection_free(&selection);
	if (status != 0)
		return status;
	error = follow_flush();
	if (error != 0 && error != -EPIPE)
		return STAT_EXIT_ERROR;
	/*
	 * A column list or a schema is valid whatever the state of the writer.
	 */
	if (options->output == OUTPUT_LIST || options->output == OUTPUT_SCHEMA)
		return STAT_EXIT_ALIVE;
	return source_status(source);
}

int
main(int argc, char **argv)
{
	struct stat_options options;
	struct stat_source source;
	int status;

	setlocale(LC_CTYPE, "");
	/* Handle a closed pipe through EPIPE instead of being killed. */
	signal(SIGPIPE, SIG_IGN);
	if (stat_options_parse(&options, argc, argv) != 0)
		return STAT_EXIT_USAGE;
	if (options.output == OUTPUT_HELP || options.output == OUTPUT_VERSION) {
		if (options.output == OUTPUT_HELP)
			stat_options_usage(stdout);
		else
			puts("droverstat " DROVER_VERSION);
		return follow_flush() != 0 ? STAT_EXIT_ERROR : 0;
	}
	status = stat_source_open(&source, &options);
	if (status == 0 && options.events)
		status = follow_events(&source, &options);
	else if (status == 0 && options.follow)
		status = follow_values(&source, &options);
	else if (status == 0)
		status = print_once(&source, &options);
	stat_source_close(&source);
	return status;
}
