/*
 * Restores the runtime directory, and the sockets and segments in it, after
 * something has removed them.  The router keeps serving meanwhile.
 */
#ifndef DROVER_PARENT_RUNTIME_H
#define DROVER_PARENT_RUNTIME_H

#include "parent/run.h"
#include "process/directory.h"

#define RUNTIME_FILES	7

/* Set the fields up to "broker", and zero the others. */
struct runtime_watch {
	const struct process_setup *setup;
	struct settings	*settings;
	int		 lock;		/* the locked droverd.pid */
	int		 broker;	/* socket, or -1 */
	int		 error;		/* last error logged */
	/* The directory lacks the files that the parent provides. */
	bool		 unfurnished;
	struct runtime_sighting {
		pid_t		owner;	/* process that had the file, or 0 */
		unsigned int	misses;	/* consecutive */
	}		 files[RUNTIME_FILES];
};

/* Return the owner of droverd's directories.  service is NULL for a user. */
struct directory_owner runtime_get_owner(
	    const struct process_identity *service);
/*
 * Recreate the directory if necessary, and restart the processes whose files
 * are missing.  Call this every few seconds.  Returns true if the caller must
 * replace the router.
 */
bool	runtime_restore(struct runtime_watch *watch,
	    struct process processes[PROCESSES]);

#endif
