#include "parent/program.h"

#include <stdbool.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "lib/str.h"

static bool
is_found(char *path, const char *directory, const char *below,
    const char *program)
{
	int length;

	length = snprintf(path, PROGRAM_PATH_BYTES, "%s%s/%s", directory,
	    below, program);
	return length > 0 && length < PROGRAM_PATH_BYTES &&
	    access(path, X_OK) == 0;
}

void
program_path(const char *directory, const char *program, char *path)
{
	char own[PROGRAM_PATH_BYTES] = "", *slash = NULL;

	if (directory != NULL) {
		str_fmt(path, PROGRAM_PATH_BYTES, "%s/%s", directory, program);
		return;
	}
	/* Unlike argv[0], this names the running executable reliably. */
	if (readlink("/proc/self/exe", own, sizeof(own) - 1) > 0 &&
	    (slash = strrchr(own, '/')) != NULL)
		*slash = '\0';
	if (slash != NULL && (is_found(path, own, "", program) ||
	    is_found(path, own, "/../sbin", program) ||
	    is_found(path, own, "/../" DROVER_LIBEXEC_DIR, program)))
		return;
	str_fmt(path, PROGRAM_PATH_BYTES, "%s/%s", DROVER_LIBEXEC, program);
}
