#ifndef DROVER_STORE_SERIES_PATH_H
#define DROVER_STORE_SERIES_PATH_H

#include <stddef.h>

/*
 * Format the path DIRECTORY/NODE/OBJECT.rrd.  The object is "node" or the name
 * of a device or backend.  Returns 0 or -ENAMETOOLONG.
 */
int	series_path(const char *directory, const char *node,
	    const char *object, char *path, size_t size);

#endif
