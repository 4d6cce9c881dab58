/* Detects changes to the files that hold keys and certificates. */
#ifndef DROVER_ROUTER_AUTH_FILE_STAMP_H
#define DROVER_ROUTER_AUTH_FILE_STAMP_H

#include <stdbool.h>
#include <stdint.h>

#define FILE_STAMP_MISSING	0

/*
 * Return a hash that changes when a file is replaced or written, or gets a new
 * owner or new permissions.  If only the supervisor can reach the file (see
 * lib/protected.h), the hash changes once a minute.  Returns FILE_STAMP_MISSING
 * if stat() fails for another reason.
 */
uint64_t file_stamp(const char *path);
/* Likewise, and store whether the file is in a directory that is closed. */
uint64_t file_stamp_examine(const char *path, bool *hidden);

#endif
