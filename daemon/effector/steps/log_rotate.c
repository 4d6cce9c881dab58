/*
 * Limits the logs of the servers that drover starts.  A server cannot be made
 * to reopen its output, so a full log is copied to NAME.log.1 and truncated.
 */
#include <errno.h>
#include <fcntl.h>
#include <glob.h>
#include <limits.h>
#include <stdio.h>
#include <string.h>
#include <sys/sendfile.h>
#include <sys/stat.h>
#include <unistd.h>

#include "effector/builtin.h"
#include "lib/str.h"
#include "rules/plan.h"

/* Call "visit" for each full log.  Returns their number, or -1 without logs. */
static int
visit_full_logs(const char *directory, void (*visit)(const char *path))
{
	char pattern[PATH_MAX];
	struct stat status;
	glob_t found;
	int count = 0;
	size_t i;

	str_setf(pattern, sizeof(pattern), "%s/*.log", directory);
	if (glob(pattern, 0, NULL, &found) != 0)
		return -1;
	for (i = 0; i < found.gl_pathc; i++) {
		if (lstat(found.gl_pathv[i], &status) != 0 ||
		    status.st_size <= SUPERVISED_LOG_BYTES)
			continue;
		count++;
		if (visit != NULL)
			visit(found.gl_pathv[i]);
	}
	globfree(&found);
	return count;
}

static void
rotate(const char *path)
{
	int copy, log = open(path, O_RDWR | O_NOFOLLOW | O_CLOEXEC);
	char old[PATH_MAX];

	if (log == -1)
		return;
	str_setf(old, sizeof(old), "%s.1", path);
	copy = open(old, O_WRONLY | O_CREAT | O_TRUNC | O_NOFOLLOW | O_CLOEXEC,
	    0600);
	if (copy != -1) {
		/* The count leaves room for output that arrives meanwhile. */
		(void)lseek(log, -SUPERVISED_LOG_BYTES, SEEK_END);
		(void)sendfile(copy, log, NULL, 2 * SUPERVISED_LOG_BYTES);
		close(copy);
	}
	/* Truncate even if the copy failed, because the disk may be full. */
	if (ftruncate(log, 0) != 0)
		(void)builtin_report(0, "cannot truncate %s: %s",
		    basename(path), strerror(errno));
	close(log);
}

int
log_rotate_count(const char *state)
{
	char directory[PATH_MAX];

	str_setf(directory, sizeof(directory), "%s/backends", state);
	return visit_full_logs(directory, NULL);
}

int
log_rotate(const struct step_context *asked)
{
	(void)visit_full_logs(asked->logs, rotate);
	return STEP_CODE_DONE;
}
