/* Write the output files of droverstat. */
#ifndef DROVER_STAT_SAVE_H
#define DROVER_STAT_SAVE_H

#include <sys/types.h>

#include <stddef.h>

/*
 * Replace a file atomically, so that readers never see partial contents. A path
 * of "-" means standard output. The file is created with the given mode,
 * modified by the umask. Returns 0, or prints an error and returns an exit
 * status.
 */
int	save_whole(const char *path, const void *bytes, size_t length,
	    mode_t mode);

#endif
