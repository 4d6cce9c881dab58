/*
 * Unused files in an Ollama model store: blobs that no manifest refers to, and
 * partial downloads.  Files that were modified within a day are never garbage.
 */
#ifndef DROVER_BACKEND_GARBAGE_H
#define DROVER_BACKEND_GARBAGE_H

#include <stdbool.h>
#include <stddef.h>

#define GARBAGE_NAMED	4

struct garbage_file {
	/* File name, with the digest shortened by "*". */
	char		name[48];
	long long	bytes;
};

struct garbage {
	long long		files;
	long long		bytes;		/* disk space allocated */
	struct garbage_file	largest[GARBAGE_NAMED];	/* largest first */
};

/*
 * Find the unused files in a store, and delete them if "remove" is true.
 * Returns 0 or a negative errno.  If a manifest cannot be read, nothing is
 * deleted, because the manifest may refer to any blob.
 */
int	garbage_find(const char *store, bool remove, struct garbage *found);
/*
 * Write a one-line summary that starts with "verb", gives the totals and names
 * as many of the largest files as fit.  "size" must be at least 96.
 */
void	garbage_format(const struct garbage *found, const char *verb,
	    char *text, size_t size);

#endif
