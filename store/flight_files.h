/*
 * List the files of a flight log.  They are named SEQUENCE-FIRST.flight, where
 * both numbers are decimal and FIRST is the UNIX time of the first record in
 * milliseconds.
 */
#ifndef DROVER_STORE_FLIGHT_FILES_H
#define DROVER_STORE_FLIGHT_FILES_H

#include <stddef.h>
#include <stdint.h>

#define FLIGHT_NAME_BYTES	48

struct flight_file {
	uint64_t	sequence;
	int64_t		first_ms;
	uint64_t	bytes;
};

struct flight_files {
	struct flight_file	*files;		/* sorted by sequence number */
	size_t			 count;
};

/* List the files.  Returns -ENOENT if the directory does not exist. */
int	flight_files_list(struct flight_files *files, const char *directory);
void	flight_files_free(struct flight_files *files);
/* Format a file's name into a buffer of FLIGHT_NAME_BYTES. */
void	flight_file_name(const struct flight_file *file, char *name);

#endif
