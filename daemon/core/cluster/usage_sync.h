/* The part of usage_sync.c that the core's writers of records need. */
#ifndef DROVER_CORE_USAGE_SYNC_H
#define DROVER_CORE_USAGE_SYNC_H

/*
 * Return the directory to try before the spool for a new file, or NULL.  Only
 * the main thread may call this, and must write the file at once.
 */
const char *usage_sync_recent_directory(void);

#endif
