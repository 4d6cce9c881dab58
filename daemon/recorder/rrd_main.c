/* drover-rrd's entry point; see recorder/rrd_process.h. */
#include <poll.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/prctl.h>
#include <unistd.h>

#include "lib/str.h"
#include "process/child.h"
#include "recorder/rrd_process.h"
#include "store/series_rrd.h"

/*
 * Run one request, whose path and arguments are in "text", and send the result.
 * Returns false if the request is malformed or the write fails.
 */
static bool
run_request(const struct rrd_request *request, const char *text,
    const char **words)
{
	const struct series_rrd_call call = { request->verb, text, words,
		request->count, request->step_s, request->start_s };
	char diagnostic[SERIES_DIAGNOSTIC_BYTES] = "";
	const char *at = text;
	size_t i;

	for (i = 0; i < request->count; i++) {
		at += strlen(at) + 1;
		if (at >= text + request->bytes)
			return false;
		words[i] = at;
	}
	if (!series_rrd(&call, diagnostic) && diagnostic[0] == '\0')
		str_clip(diagnostic, sizeof(diagnostic), "librrd failed");
	return write(STDIN_FILENO, diagnostic, sizeof(diagnostic)) ==
	    (ssize_t)sizeof(diagnostic);
}

static bool
serve_request(const struct rrd_request *request)
{
	char *text = calloc((size_t)request->bytes + 1, 1);
	const char **words = calloc((size_t)request->count + 1, sizeof(*words));
	bool done = text != NULL && words != NULL &&
	    request->verb <= SERIES_RRD_UPDATE &&
	    fread(text, request->bytes, 1, stdin) == 1 &&
	    run_request(request, text, words);

	free(words);
	free(text);
	return done;
}

int
main(int argc, char **argv)
{
	struct pollfd recorder = { .fd = STDIN_FILENO };
	struct rrd_request request;

	(void)argv;
	if (argc != 1 || isatty(STDIN_FILENO)) {
		fputs("usage: " RRD_PROGRAM " (started by drover-recorder)\n",
		    stderr);
		return CHILD_EXIT_USAGE;
	}
	/*
	 * Die with the recorder, because its successor rolls back any
	 * unfinished batch and we must not write after that.  The poll()
	 * detects a recorder that has already exited.
	 */
	if (prctl(PR_SET_PDEATHSIG, SIGKILL) != 0 || poll(&recorder, 1, 0) != 0)
		return 1;
	/* Keep running while the recorder writes its last rows at shutdown. */
	(void)signal(SIGTERM, SIG_IGN);
	(void)signal(SIGHUP, SIG_IGN);
	while (fread(&request, sizeof(request), 1, stdin) == 1)
		if (!serve_request(&request))
			return 1;
	return 0;
}
