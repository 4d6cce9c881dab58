#include "effector/log_main.h"

#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

#include <jansson.h>

#include "effector/act.h"
#include "effector/log_request.h"
#include "effector/log_source.h"
#include "effector/log_tail.h"
#include "effector/place.h"
#include "lib/json_get.h"
#include "lib/str.h"
#include "process/child.h"
#include "text.h"

enum { LOG_STATE = 2, LOG_CONFIGURATION, LOG_ARGUMENTS };

/* Read the request from standard input.  Returns NULL if it is invalid. */
static json_t *
read_request(void)
{
	char line[LOG_REQUEST_BYTES];
	json_t *request = fgets(line, sizeof(line), stdin) == NULL ? NULL :
	    json_loads(line, 0, NULL);

	if (json_object_get(request, "backend") != NULL)
		return request;
	json_decref(request);
	return NULL;
}

static bool
find(struct log_source *source, const json_t *request, char **argv,
    char problem[512])
{
	char logs[PLACE_BYTES] = "";
	const struct log_backend backend = {
		.name = json_get_text(request, "backend"),
		.url = json_get_text(request, "url"), .logs = logs,
		.state_directory = argv[LOG_STATE] };
	struct config *config;
	bool found;

	if (*backend.name == '\0')
		return log_source_own(source, problem);
	config = act_configuration(argv[LOG_CONFIGURATION]);
	if (config == NULL) {
		snprintf(problem, 512, "the configuration cannot be read");
		return false;
	}
	(void)place_open(argv[LOG_STATE], "backends", logs);
	found = log_source_find(source, config, &backend, problem);
	config_free(config);
	return found;
}

/* Returns NULL, with "problem" set, if the container cannot be inspected. */
static json_t *
inspect(const char *name, const char *configuration, char problem[512])
{
	struct config *config = act_configuration(configuration);
	const struct config_backend_entry *entry = config == NULL ? NULL :
	    log_source_backend(config, name);
	struct container container = {
		.problem = "the configuration file has changed or is invalid" };
	bool found = entry != NULL && entry->container[0] != '\0' &&
	    container_inspect(&container, entry);

	config_free(config);
	str_copy(problem, 512, container.problem);
	return !found ? NULL : json_pack("{s:s, s:i, s:s}", "state",
	    container.state, "pid", container.pid, "store", container.store);
}

static size_t
limit_of(const json_t *request)
{
	json_int_t limit = json_get_integer(request, "limit");

	return limit < 1 || limit > LOG_LINES_MAX ? LOG_LINES_MAX :
	    (size_t)limit;
}

void
log_main(int argc, char **argv)
{
	struct log_tail tail = { .lines = NULL };
	struct log_source source;
	char problem[512] = "", name[3 * sizeof(source.name)];
	json_t *request, *answer = NULL;

	if (argc != LOG_ARGUMENTS)
		exit(CHILD_EXIT_USAGE);
	/* The caller stops waiting after this time. */
	(void)alarm(LOG_LIMIT_S);
	request = read_request();
	if (request == NULL)
		exit(CHILD_EXIT_USAGE);
	if (json_get_flag(request, "inspect")) {
		answer = inspect(json_get_text(request, "backend"),
		    argv[LOG_CONFIGURATION], problem);
	} else if (find(&source, request, argv, problem) && log_tail_read(&tail,
	    &source, limit_of(request), json_get_text(request, "after"),
	    problem)) {
		text_valid(name, sizeof(name), source.name);
		answer = json_pack("{s:s, s:O, s:s}", "source", name, "lines",
		    tail.lines, "cursor", tail.cursor);
	}
	if (answer == NULL) {
		text_valid(name, sizeof(name), problem);
		answer = json_pack("{s:s}", "problem", name);
	}
	exit(json_dumpf(answer, stdout, JSON_COMPACT | JSON_ENSURE_ASCII) ==
	    0 && fflush(stdout) == 0 ? CHILD_EXIT_ORDERLY :
	    CHILD_EXIT_OUTPUT);
}
