/*
 * Verbs that use the local history store: "report", which runs drovergraph(1)
 * for a single node, and "store flush".
 */
#include <errno.h>
#include <limits.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "act.h"
#include "answer.h"
#include "lib/clock.h"
#include "lib/str.h"
#include "lib/util.h"
#include "option.h"
#include "process/program.h"
#include "request.h"
#include "shm/place.h"
#include "store/recorder_message.h"
#include "when.h"
#include "who_may.h"

#define FLUSH_MS	30000

static int
report_node(const struct ctl_options *options)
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

/* Return the cluster's report, or print the reason and return NULL. */
static json_t *
fetch_report(const struct ctl_options *options)
{
	char diagnostic[VERB_DIAGNOSTIC_BYTES];
	struct session session = { .quiet = false };
	struct verb_request request;
	json_t *report = NULL;

	if (verb_request(&request, &options->call, diagnostic) != 0) {
		fprintf(stderr, "droverctl: %s\n", diagnostic);
		return NULL;
	}
	if (session_open(&session, options) == 0 &&
	    act_ask(&session, options, &(struct client_request){
	    .method = "GET", .target = request.target }, &report) != 0) {
		json_decref(report);
		report = NULL;
	}
	session_close(&session);
	verb_request_release(&request);
	return report;
}

int64_t
act_report_seconds(const struct verb_call *call)
{
	int64_t now_ns = clock_ns(CLOCK_REALTIME), start_ns;

	if (call->count == 0 || call->options[VERB_OPTION_LAST] != NULL ||
	    when_parse_in(when_local, call->arguments[0], now_ns,
	    &start_ns) != 0 || start_ns >= now_ns)
		return 0;
	return now_ns / NS_PER_S - start_ns / NS_PER_S;
}

int
act_report(const struct ctl_options *options)
{
	json_t *report;

	if (options->call.count > 0)
		return report_node(options);
	report = fetch_report(options);
	/* Scripts rely on getting a report without access to droverd. */
	if (report == NULL) {
		fputs("droverctl: cannot get the cluster's report from "
		    "droverd; reporting on this node only\n", stderr);
		return report_node(options);
	}
	act_warn_stale(report);
	(void)answer_print(VERB_REPORT, stdout, report);
	json_decref(report);
	return act_flush();
}

int
act_store_flush(const struct ctl_options *options)
{
	char path[PATH_MAX], who[WHO_MAY_BYTES];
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
	    error == -EACCES ? who_may(path, who) :
	    error == -ENOENT || error == -ECONNREFUSED ?
	    "the recorder is not running" : strerror(-error));
	return error == -ENOENT || error == -ECONNREFUSED ?
	    CTL_EXIT_UNAVAILABLE : error == -ETIMEDOUT ? CTL_EXIT_TIMEOUT :
	    error == -EACCES ? CTL_EXIT_PERMISSION : CTL_EXIT_FAILED;
}
