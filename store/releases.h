/* Compare drover's versions, and decide which of them can share a cluster. */
#ifndef DROVER_STORE_RELEASES_H
#define DROVER_STORE_RELEASES_H

#include <stdbool.h>
#include <stddef.h>

/* packaging/upgrade-service has a copy of this version. */
#define RELEASE_PREVIOUS	"0.18.0"

/* Return true if the text starts with a version of the form 0.7.1. */
bool	release_is_valid(const char *version);
/* Compare two valid versions as strcmp() does, ignoring any suffix. */
int	release_compare(const char *one, const char *other);
/* Return true for a valid version before RELEASE_PREVIOUS. */
bool	release_is_too_old(const char *version);
/* Write the line that refuses a node with such a version. */
void	release_format_refusal(char *text, size_t size, const char *node,
	    const char *version);

#endif
