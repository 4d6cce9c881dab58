/*
 * Listing of a /sys directory in natural order (sda, sdb; eth2, eth10), so
 * that devices keep their positions between scans.
 */
#ifndef DROVER_COLLECT_DIRECTORY_H
#define DROVER_COLLECT_DIRECTORY_H

#include <dirent.h>
#include <stddef.h>

struct directory {
	struct dirent	**entries;
	size_t		  count;
};

/* Read a directory, skipping hidden entries.  A missing one reads as empty. */
void	directory_read(struct directory *directory, const char *format, ...)
	    __attribute__((format(printf, 2, 3)));
void	directory_free(struct directory *directory);

#endif
