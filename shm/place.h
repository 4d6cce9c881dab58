/* Segment lookup for programs that must explain why no segment was found. */
#ifndef DROVER_SHM_PLACE_H
#define DROVER_SHM_PLACE_H

#include <stddef.h>

/*
 * Like drover_segment_path(), but returns -EACCES if no running droverd was
 * found and the user cannot search the first candidate directory or the
 * service's directory.  path then names the segment in that directory.
 */
int	segment_place(const char *directory, const char *name, char *path,
	    size_t size);

#endif
