#include "protections.h"

#include <errno.h>
#include <limits.h>
#include <stdio.h>
#include <string.h>

#include "lib/json_get.h"
#include "lib/str.h"
#include "process/child.h"

/* A file that a killed droverd has left behind names a dead process. */
static bool
is_current(const json_t *record, const json_t *processes)
{
	json_t *row;
	size_t i;

	json_array_foreach(processes, i, row)
		if (strcmp(json_get_text(row, "name"), "router") == 0 &&
		    strcmp(json_get_text(row, "state"), "up") == 0 &&
		    json_get_number(row, "pid") ==
		    json_get_number(record, "pid"))
			return true;
	return false;
}

/* A feature that the kernel or the build lacks has not failed. */
static const char *
describe_failure(json_int_t error)
{
	return error == 0 || error == ENOTSUP ? "" : strerror((int)error);
}

static json_t *
describe_record(const json_t *record)
{
	json_int_t filter = json_get_integer(record, "filter");
	json_int_t error = json_get_integer(record, "landlock_error");

	return json_pack("{ss ss ss ss sI sb}",
	    "filter", filter == CHILD_FILTER_ALLOW_LIST ? "allow-list" :
	    filter == CHILD_FILTER_DENY_LIST ? "deny-list" : "none",
	    "filter_error", describe_failure(json_get_integer(record,
	    "filter_error")),
	    "landlock", json_get_integer(record, "landlock") > 0 ? "active" :
	    error == ENOTSUP ? "unavailable" : error != 0 ? "failed" : "off",
	    "landlock_error", describe_failure(error),
	    "unexpected_calls", json_get_integer(record, "unexpected_calls"),
	    "shares_user", json_is_true(json_object_get(record,
	    "shares_user")));
}

json_t *
protections_read(const char *socket, const json_t *processes)
{
	const char *name = strrchr(socket, '/');
	json_t *record, *protections;
	char path[PATH_MAX];

	str_setf(path, sizeof(path), "%.*s" MONITOR_FILE,
	    name == NULL ? 0 : (int)(name + 1 - socket), socket);
	record = json_load_file(path, 0, NULL);
	protections = is_current(record, processes) ? describe_record(record) :
	    NULL;
	json_decref(record);
	return protections;
}

void
protections_print(const json_t *protections)
{
	if (protections != NULL)
		printf("router confinement: system call filter: %s; "
		    "Landlock: %s\n", json_get_text(protections, "filter"),
		    json_get_text(protections, "landlock"));
}
