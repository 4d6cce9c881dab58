/*
 * Opens the effector's directories, STATE/effector and STATE/backends.  STATE
 * belongs to the service user, who must not be able to redirect root's file
 * accesses.  Each directory is therefore opened once, checked, and then used
 * only through its descriptor.
 */
#ifndef DROVER_EFFECTOR_PLACE_H
#define DROVER_EFFECTOR_PLACE_H

#define PLACE_BYTES	64

/*
 * Open or create the directory.  "path" keeps referring to it for the life of
 * the process, even if it is renamed or replaced.  A directory that other
 * users own or can write is renamed to NAME.former.N, and only its journal is
 * carried over.  Returns 0 or a negative errno.
 */
int	place_open(const char *state, const char *name, char path[PLACE_BYTES]);

#endif
