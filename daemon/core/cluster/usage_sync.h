/* The part of usage_sync.c that the core's writers of records need. */
#ifndef DROVER_CORE_USAGE_SYNC_H
#define DROVER_CORE_USAGE_SYNC_H

#include <stdbool.h>

/* Return the runtime directory for spool files, or NULL before the start. */
const char *usage_sync_recent_directory(void);
/*
 * Return whether to try that directory before the spool.  Only the main thread
 * may call this, and must write the file at once.
 */
bool	usage_sync_is_current(void);

#endif
