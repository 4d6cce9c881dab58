/* Compare the identities of files. */
#ifndef DROVER_LIB_SAME_FILE_H
#define DROVER_LIB_SAME_FILE_H

#include <stdbool.h>
#include <sys/stat.h>

/* Return whether two results of stat() describe one file. */
static inline bool
is_same_file(const struct stat *one, const struct stat *other)
{
	return one->st_dev == other->st_dev && one->st_ino == other->st_ino;
}

#endif
