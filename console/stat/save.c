#include <errno.h>
#include <stdio.h>
#include <string.h>

#include "droverstat.h"
#include "lib/output.h"

int
save_whole(const char *path, const void *bytes, size_t length, mode_t mode,
    bool overwrite)
{
	unsigned int flags = OUTPUT_REGULAR;
	int error;

	if (!output_is_allowed(path, overwrite, &flags))
		return STAT_EXIT_ERROR;
	error = output_save(path, mode, flags, bytes, length);
	if (error == 0 || error == -EPIPE)
		return 0;
	fprintf(stderr, "droverstat: cannot write \"%s\": %s\n", path,
	    error == -EEXIST && !(flags & OUTPUT_NEW) ? "not a regular file" :
	    strerror(-error));
	return STAT_EXIT_ERROR;
}
