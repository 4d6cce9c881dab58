/*
 * Let the unprivileged processes of a service read the configuration file, and
 * the files that it names, when only root can open them.  A client sends a path
 * and receives the name of a copy in RUNTIME/protected; see lib/protected.h.
 */
#ifndef DROVER_PARENT_BROKER_H
#define DROVER_PARENT_BROKER_H

#include "parent/settings.h"

/* Create the socket and export its path.  Returns it, or -1 after logging. */
int	broker_listen(const char *runtime,
	    const struct process_identity *owner);
/* Serve one client.  This forks, because a file system may hang. */
void	broker_accept(int listener, const struct settings *settings,
	    const char *runtime, const struct process_identity *owner);
/*
 * Open a file for reading while the identity "owner" is borrowed.  If that is
 * denied, open it as root, provided that only root can change the file or what
 * its path refers to.  Returns a descriptor or a negative errno.
 */
int	broker_open(const char *path, const struct process_identity *owner);
/* Print and count the files named in "file" that the service cannot read. */
int	broker_check(const char *file, const char *user,
	    const char *router_user);

#endif
