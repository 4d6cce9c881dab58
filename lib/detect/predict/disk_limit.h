/* The usage at which a file system counts as full.  Does no I/O. */
#ifndef DROVER_DETECT_DISK_LIMIT_H
#define DROVER_DETECT_DISK_LIMIT_H

/*
 * Return the percentage at which disk.full is raised.  On a small file system,
 * its threshold of free space comes before "limit".  Returns NaN if the size
 * cannot be derived, as for a full file system.
 */
double	disk_limit_find(double limit, double used_share, double free_bytes);

#endif
