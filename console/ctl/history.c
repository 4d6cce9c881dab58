/*
 * Verbs that use the local history store: "report", which runs drovergraph(1),
 * and "store flush".
 */
#include <errno.h>
#include <limits.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "act.h"
#include "lib/str.h"
#include "lib/util.h"
#include "option.h"
#include "parent/program.h"
#include "shm/place.h"
#include "store/recorder_message.h"

#define FLUSH_MS	30000

int
act_report(const struct ctl_options *options)
{
	const char *last = options->call.options[VERB_OPTION_LAST];
	const char *arguments[10] = { "drovergraph", "-r" };
	int64_t span_ms = DAY_MS;
	char start[40], path[PATH_MAX];
	int count = 2;

	/* The value was validated during option parsing. */
	if (last != NULL)
		(void)verb_span(last, &span_ms);
	str_setf(start, sizeof(start), "-%llds",
	    (long long)(span_ms / 1000 > 0 ? span_ms / 1000 : 1));
	arguments[count++] = "-s";
	arguments[count++] = start;
	if (options->place.directory != NULL) {
		arguments[count++] = "-d";
		arguments[count++] = options->place.directory;
	}
	if (options->call.count > 0) {
		arguments[count++] = "-n";
		arguments[count++] = options->call.arguments[0];
	}
	program_path(NULL, "drovergraph", path);
	execv(path, (char *const *)arguments);
	fprintf(stderr, "droverctl: cannot execute \"%s\": %s\n",
	    path, strerror(errno));
	return CTL_EXIT_FAILED;
}

int
act_store_flush(const struct ctl_options *options)
{
	char path[PATH_MAX];
	int error;

	/* The path is filled in even if the segment does not exist. */
	(void)segment_place(options->place.directory, "core", path,
	    sizeof(path));
	if (strrchr(path, '/') != NULL)
		*strrchr(path, '/') = '\0';
	error = recorder_flush(path, FLUSH_MS);
	if (error == 0)
		return CTL_EXIT_DONE;
	fprintf(stderr, "droverctl: store flush: %s: %s\n", path,
	    error == -ENOENT || error == -ECONNREFUSED ?
	    "the recorder is not running" : strerror(-error));
	return error == -ENOENT || error == -ECONNREFUSED ?
	    CTL_EXIT_UNAVAILABLE : error == -ETIMEDOUT ? CTL_EXIT_TIMEOUT :
	    error == -EACCES ? CTL_EXIT_PERMISSION : CTL_EXIT_FAILED;
}
