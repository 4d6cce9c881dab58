/*
 * Read files that only root can open from an unprivileged process of the
 * service.  droverd makes a private copy on request, if the file is its
 * configuration or is named in it; see daemon/parent/run.h.
 */
#ifndef DROVER_LIB_PROTECTED_H
#define DROVER_LIB_PROTECTED_H

#include <limits.h>

/* The environment variable that holds the path of droverd's socket. */
#define PROTECTED_ENVIRONMENT	"DROVER_PROTECTED"
#define PROTECTED_TIMEOUT_S	5

/*
 * Return the name to open in order to read "path".  If the caller may not read
 * the file and droverd provides a fresh copy, this is the copy's name, which is
 * stored in "copy".  Otherwise it is "path".
 */
const char *protected_path(const char *path, char copy[PATH_MAX]);

#endif
