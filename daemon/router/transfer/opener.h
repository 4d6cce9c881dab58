/*
 * Opens model files for a router that Landlock confines.  Backends name these
 * files at run time, so no rule can cover them.  On request, droverd starts the
 * router's program as an opener.  That process has the router's user but not
 * its rules, and provides only blobs, manifests and GGUF files.
 *
 * The functions that return a file block, and any thread may call them.  They
 * return a negative errno on failure.
 */
#ifndef DROVER_ROUTER_TRANSFER_OPENER_H
#define DROVER_ROUTER_TRANSFER_OPENER_H

#include "backend/manifest_file.h"

/* Use an opener from now on.  Call this before creating threads. */
void	opener_enable(void);
/* Open a GGUF file.  An opener refuses any other file with -EBADMSG. */
int	opener_open_gguf(const char *path);
/*
 * Like store_reader_open() and store_reader_manifest(), which the caller should
 * try if the result is -EACCES.  That is always so without opener_enable().
 */
int	opener_open_blob(const char *store, const char *digest);
int	opener_read_manifest(const char *store, const char *model,
	    struct manifest_file *file);
/* Act as the opener, until the router closes the socket or stays idle. */
void	opener_serve(int socket);

#endif
