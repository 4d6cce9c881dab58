/*
 * The two steps of state_restore(), for a caller that gives up its privileges
 * after it has opened the backup.  Both return the errors of that function.
 */
#ifndef DROVER_STORE_STATE_BACKUP_H
#define DROVER_STORE_STATE_BACKUP_H

#include <sqlite3.h>

#include "store/state.h"

/* Open a backup.  Close it with sqlite3_close(), even after an error. */
int	state_open_backup(const char *from, sqlite3 **backup,
	    struct state_report *report);
/*
 * Replace the state file at path with an open backup.  "before" may modify the
 * verified copy, whose name is path with the suffix STATE_PART.
 */
#define STATE_PART	".part"
int	state_install_backup(const char *path, sqlite3 *backup,
	    int (*before)(void *context), void *context,
	    struct state_report *report);

#endif
