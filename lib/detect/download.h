/* Warns about downloads that cannot fit in a file system.  Does no I/O. */
#ifndef DROVER_DETECT_DOWNLOAD_H
#define DROVER_DETECT_DOWNLOAD_H

#include "detect/detect.h"

/* With less free space than this, a download has filled the disk. */
#define DOWNLOAD_EXHAUSTED_BYTES	(1024.0 * 1024)

/*
 * Report the bytes that running downloads have yet to write, and the free bytes
 * that were measured just before.  Raises predicted.disk.full without delay.
 */
void	download_check(struct detect *detect, double pending_bytes,
	    double free_bytes, const struct finding_sink *sink);
/* Excuse the same growth in another object, if it is on the store's disk. */
void	download_share_fit(const struct detect *store, struct detect *other);

#endif
