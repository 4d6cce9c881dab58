/* The feature levels and state formats that drover's releases support. */
#ifndef DROVER_STORE_RELEASES_H
#define DROVER_STORE_RELEASES_H

#include <stdbool.h>
#include <stdint.h>

/* Return true if the text starts with a version of the form 0.7.1. */
bool	release_is_valid(const char *version);
/* Compare two valid versions as strcmp() does, ignoring any suffix. */
int	release_compare(const char *one, const char *other);
/*
 * Return the first release that can use a state of this feature level and
 * format, or NULL if it is later than this one.
 */
const char *release_needed(int64_t level, int64_t format);

#endif
