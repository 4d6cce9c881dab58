/* Write a state snapshot to a file, as a droverctl(8) backup does. */
#ifndef DROVER_TESTS_BACKUP_H
#define DROVER_TESTS_BACKUP_H

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>

#include "store/state.h"

static inline int
back_up(struct state *state, const char *path)
{
	FILE *stream = fopen(path, "we");
	void *bytes = NULL;
	size_t size = 0;
	int error = stream == NULL ? -errno :
	    state_snapshot(state, &bytes, &size);

	if (error == 0 && fwrite(bytes, 1, size, stream) != size)
		error = -EIO;
	free(bytes);
	if (stream != NULL && fclose(stream) != 0 && error == 0)
		error = -EIO;
	return error;
}

#endif
