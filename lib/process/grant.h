/*
 * Grant the router access to individual files.  In service mode the router has
 * its own user, who owns RUNTIME/router.  Access to any other file is granted
 * through that file's access control list; see acl(5).
 */
#ifndef DROVER_PROCESS_GRANT_H
#define DROVER_PROCESS_GRANT_H

#include <stdbool.h>
#include <sys/types.h>

/* Exists in the runtime directory if the router has its own user. */
#define GRANT_DIRECTORY	"router"

/* The only places in the state directory where the router can create files. */
#define GRANT_DOWNLOADS	"downloads"
#define GRANT_USAGE	"usage-spool"
/* In the runtime directory, for the files that do not fit in that spool. */
#define GRANT_RECENT	"usage-recent"

/* Permission bits.  GRANT_SEARCH allows traversing a directory. */
#define GRANT_SEARCH	1u
#define GRANT_WRITE	2u
#define GRANT_READ	4u

/*
 * Add an ACL entry for uid.  Returns 0 or a negative errno, which is
 * -EOPNOTSUPP if the file system does not support ACLs.
 */
int	grant(const char *path, uid_t uid, unsigned int permissions);
/* Grant access to a runtime file to the router's user, if it has its own. */
int	grant_router(const char *path, unsigned int permissions);
/* Format the path of router.seg.  Returns true if the router has a user. */
bool	grant_segment(const char *runtime_directory, char *path, size_t size);
/*
 * Read the secret with which the effector uses a router that requires keys, or
 * store "".  The router passes "creates", to make one if there is none.
 */
#define GRANT_KEY_BYTES	33
void	grant_step_key(const char *runtime_directory, bool creates,
	    char key[GRANT_KEY_BYTES]);

#endif
