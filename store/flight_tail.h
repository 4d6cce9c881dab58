/*
 * The tail of the flight log: its newest records, in a file on a memory file
 * system.  Appending each record to the log itself would make a journaling file
 * system flush the disk every few seconds, even without fsync().  Unlike a
 * buffer, the tail is visible to readers and survives the writer's death.
 *
 * The symbolic link FLIGHT_TAIL_LINK in the log's directory points to the tail.
 * The writer only appends to a tail, and unlinks it once the log has its
 * contents.  A reader that loads the tail before the log misses no record.
 */
#ifndef DROVER_STORE_FLIGHT_TAIL_H
#define DROVER_STORE_FLIGHT_TAIL_H

#include <stddef.h>
#include <stdint.h>

#define FLIGHT_TAIL_LINK	".tail"
#define FLIGHT_TAIL_BYTES_MAX	((size_t)1 << 20)

/* The header of a tail, which is followed by records. */
struct flight_tail {
	/* The log file that the records belong to, and their offset in it. */
	uint64_t	device;
	uint64_t	inode;
	uint64_t	offset;
	int64_t		first_ns;	/* as in the header of that file */
};

/*
 * Create an empty tail that continues an open log file at an offset.  Returns a
 * descriptor for reading and writing, or a negative errno.
 */
int	flight_tail_create(const char *path, int log_file, uint64_t offset);
/*
 * Load an open tail, and store the size of its records in *length.  Returns
 * NULL if it cannot be read, or if it does not continue log_file.  The caller
 * frees the result.
 */
struct flight_tail *flight_tail_load(int tail_file, int log_file,
	    size_t *length);
/* Open the tail of the log that a file is part of.  Returns -1 without one. */
int	flight_tail_open(const char *log_path);
/* Copy a tail's records to the log file.  Returns 0 or a negative errno. */
int	flight_tail_store(int tail_file, int log_file);

#endif
