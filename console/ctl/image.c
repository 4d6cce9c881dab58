/* droverctl image: download a segment image and save it atomically. */
#include <sys/stat.h>

#include <errno.h>
#include <fcntl.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "act.h"

static int
receive(struct session *session, const struct ctl_options *options,
    const char *target, FILE *sink)
{
	struct client_request request = { .method = options->call.verb->method,
		.target = target, .sink = sink };
	json_t *document;
	int status = act_ask(session, options, &request, &document);

	json_decref(document);
	return status;
}

int
act_download(struct session *session, const struct ctl_options *options,
    const char *target, const char *path, mode_t mode, char *temporary)
{
	FILE *file;
	int fd, status;

	if (snprintf(temporary, PATH_MAX, "%s.XXXXXX", path) >= PATH_MAX)
		return offline_complain(path, ENAMETOOLONG);
	if ((fd = mkostemp(temporary, O_CLOEXEC)) == -1)
		return offline_complain(path, errno);
	(void)fchmod(fd, mode);
	file = fdopen(fd, "w");
	status = file == NULL ? offline_complain(path, errno) :
	    receive(session, options, target, file);
	if (status == 0 && (fflush(file) != 0 || fsync(fd) != 0))
		status = offline_complain(path, errno);
	if ((file == NULL ? close(fd) : fclose(file)) != 0 && status == 0)
		status = offline_complain(path, errno);
	if (status != 0)
		unlink(temporary);
	return status;
}

int
act_image(struct session *session, const struct ctl_options *options,
    const char *target)
{
	const char *path = options->call.arguments[0];
	char temporary[PATH_MAX];
	mode_t mask = umask(0);
	int status;

	umask(mask);
	if (strcmp(path, "-") != 0) {
		status = act_download(session, options, target, path,
		    0666 & ~mask, temporary);
		if (status == 0 && rename(temporary, path) != 0) {
			status = offline_complain(path, errno);
			unlink(temporary);
		}
		return status;
	}
	if (isatty(STDOUT_FILENO)) {
		fputs("droverctl: cannot write an image to a terminal; give a "
		    "file name\n", stderr);
		return CTL_EXIT_USAGE;
	}
	status = receive(session, options, target, stdout);
	return status != 0 ? status : act_flush();
}
