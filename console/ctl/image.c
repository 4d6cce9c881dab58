/* droverctl image: download a segment image and save it atomically. */
#include <sys/stat.h>

#include <errno.h>
#include <fcntl.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "act.h"

static int
report_write_error(const char *path)
{
	fprintf(stderr, "droverctl: cannot write \"%s\": %s\n",
	    path, strerror(errno));
	return CTL_EXIT_OUTPUT;
}

/* Create a temporary file next to "path", with the default file mode. */
static FILE *
open_temporary(const char *path, char *temporary, size_t size)
{
	mode_t mask = umask(0);
	FILE *file;
	int descriptor;

	umask(mask);
	if (snprintf(temporary, size, "%s.XXXXXX", path) >= (int)size) {
		errno = ENAMETOOLONG;
		return NULL;
	}
	descriptor = mkostemp(temporary, O_CLOEXEC);
	if (descriptor == -1)
		return NULL;
	fchmod(descriptor, 0666 & ~mask);
	file = fdopen(descriptor, "w");
	if (file == NULL) {
		close(descriptor);
		unlink(temporary);
	}
	return file;
}

static int
download_image(struct session *session, const struct ctl_options *options,
    const char *target, const char *path)
{
	char temporary[4096];
	FILE *file = open_temporary(path, temporary, sizeof(temporary));
	int status;

	if (file == NULL)
		return report_write_error(path);
	status = act_receive(session, options, target, file);
	if (status == 0 && (fflush(file) != 0 || fsync(fileno(file)) != 0))
		status = report_write_error(path);
	if (fclose(file) != 0 && status == 0)
		status = report_write_error(path);
	if (status == 0 && rename(temporary, path) != 0)
		status = report_write_error(path);
	if (status != 0)
		unlink(temporary);
	return status;
}

int
act_image(struct session *session, const struct ctl_options *options,
    const char *target)
{
	const char *path = options->call.arguments[0];
	int status;

	if (strcmp(path, "-") != 0)
		return download_image(session, options, target, path);
	if (isatty(STDOUT_FILENO)) {
		fputs("droverctl: cannot write an image to a terminal; give a "
		    "file name\n", stderr);
		return CTL_EXIT_USAGE;
	}
	status = act_receive(session, options, target, stdout);
	return status != 0 ? status : act_flush();
}
