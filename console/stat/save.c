#include <errno.h>
#include <stdio.h>
#include <string.h>

#include "droverstat.h"
#include "lib/output.h"

int
save_whole(const char *path, const void *bytes, size_t length, mode_t mode)
{
	int error = output_save(path, mode, OUTPUT_REGULAR, bytes, length);

	if (error == 0 || error == -EPIPE)
		return 0;
	fprintf(stderr, "droverstat: cannot write \"%s\": %s\n", path,
	    error == -EEXIST ? "not a regular file" : strerror(-error));
	return STAT_EXIT_ERROR;
}
