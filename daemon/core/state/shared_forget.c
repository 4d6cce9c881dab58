/* Abandon the local copy of the shared state, keeping backup files. */
#include <errno.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "core/state/shared_marks.h"
#include "lib/file.h"
#include "lib/util.h"
#include "process/log.h"

static const char *const marks[] = {
	MARK_LOST, MARK_RESTORED, MARK_INCOMPLETE, MARK_DISMISSED,
	MARK_OTHERS, MARK_ID
};

int
shared_forget(struct shared *shared, const char *why)
{
	char path[PATH_MAX], aside[PATH_MAX] = "", log[PATH_MAX] = "";
	struct consensus_text complaint = { "" };
	size_t i;
	int error = 0;

	mark_path(shared, "state.db", path);
	if (access(path, F_OK) == 0)
		error = file_set_aside_database(path, "former", aside);
	mark_path(shared, "cluster", path);
	if (error == 0)
		error = consensus_set_aside(path, "former", log, &complaint);
	if (error != 0) {
		log_warnx("cannot set aside the local state and log: %s",
		    complaint.text[0] != '\0' ? complaint.text :
		    strerror(-error));
		return error;
	}
	/* Remove the id last, so that an interrupted attempt is repeated. */
	for (i = 0; i < ARRAY_SIZE(marks); i++)
		mark_clear(shared, marks[i]);
	log_warnx("%s; old files kept: %s%s%s", why, aside, aside[0] != '\0' &&
	    log[0] != '\0' ? " and " : "", log);
	return 0;
}
