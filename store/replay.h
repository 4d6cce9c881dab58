/* Reconstruct a past moment as a segment image, for any segment reader. */
#ifndef DROVER_STORE_REPLAY_H
#define DROVER_STORE_REPLAY_H

#include <stddef.h>
#include <stdint.h>

/* The result of a lookup in the flight log. */
struct replay_found {
	int64_t	wall_ns;	/* time of the image */
	/* Start time of the log, set if there is no image. */
	int64_t	first_ns;
};

/*
 * Return the path of a segment's flight log, which is a link that the recorder
 * creates in the segment's directory.  Returns 0 or -ENAMETOOLONG.
 */
int	replay_directory(const char *segment_path, char *directory,
	    size_t size);
/*
 * Build the image as of wall_ns.  The caller must free() *bytes.  Returns
 * -ENOENT if there is no flight log (found->first_ns is 0) or if it starts
 * after wall_ns.
 */
int	replay_image(const char *directory, int64_t wall_ns, void **bytes,
	    size_t *length, struct replay_found *found);

#endif
