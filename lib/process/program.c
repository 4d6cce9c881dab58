#include "process/program.h"

#include <stdbool.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "lib/str.h"

static bool
is_found(char *path, const char *directory, const char *below,
    const char *program)
{
	return str_build(path, PROGRAM_PATH_BYTES, "%s%s/%s", directory, below,
	    program) == 0 && access(path, X_OK) == 0;
}

int
program_path(const char *directory, const char *program, char *path)
{
	char own[PROGRAM_PATH_BYTES] = "", *slash = NULL;

	if (directory != NULL)
		return str_build(path, PROGRAM_PATH_BYTES, "%s/%s", directory,
		    program);
	/* Unlike argv[0], this names the running executable reliably. */
	if (readlink("/proc/self/exe", own, sizeof(own) - 1) > 0 &&
	    (slash = strrchr(own, '/')) != NULL)
		*slash = '\0';
	if (slash != NULL && (is_found(path, own, "", program) ||
	    is_found(path, own, "/../sbin", program) ||
	    is_found(path, own, "/../" DROVER_LIBEXEC_DIR, program)))
		return 0;
	return str_build(path, PROGRAM_PATH_BYTES, "%s/%s", DROVER_LIBEXEC,
	    program);
}
