/*
 * Gives the effector access to an Ollama model store, with the rights of its
 * server.  The core only proposes the store's path, and the effector accepts it
 * if the server's own environment or the configuration names that directory.
 * All functions block, and return 0 or a negative errno.
 */
#ifndef DROVER_EFFECTOR_SERVER_STORE_H
#define DROVER_EFFECTOR_SERVER_STORE_H

#include "effector/rights/server_user.h"

#define SERVER_STORE_PATH_BYTES	1024

/* Each function that fills one in needs server_store_close() in any case. */
struct server_store {
	struct server_user	user;
	char		path[SERVER_STORE_PATH_BYTES];	/* on the host */
	/* The path in the container of a running server, or "". */
	char		inner_path[SERVER_STORE_PATH_BYTES];
	/* A container or an unknown user may control the path. */
	bool		refuses_links;
	struct stat	directory;	/* the store's inode, or 0 */
};

/*
 * Find the store of a backend's server, which may have exited.  "configured" is
 * true if the administrator has named the path.  Returns -EACCES if the path is
 * not the server's store, or an error of server_user_find().
 */
int	server_store_find(struct server_store *store, const char *state,
	    const struct config_backend_entry *backend, const char *path,
	    bool configured);
/* Like server_store_find(), for store->user, whose server is running. */
int	server_store_verify(struct server_store *store, const char *path,
	    bool configured);
/*
 * Use a configured store whose server is unknown, with the rights of the owner
 * of its blobs.  Returns -ENOTDIR if the path contains a symbolic link.
 */
int	server_store_of_path(struct server_store *store, const char *path);
void	server_store_close(struct server_store *store);

/*
 * Record the user and the store of a running server, for use after it has
 * exited.  "volume" is the store's path on the host, if it is in a container.
 * That path is recorded without links, and only if it leads to the directory
 * that the server uses.
 */
void	server_store_remember(const char *state,
	    const struct config_backend_entry *backend, const char *volume);
/* Likewise, given the result of occupant_find() for the backend. */
void	server_store_remember_occupant(const char *state,
	    const struct config_backend_entry *backend,
	    const struct occupant *occupant, const char *volume);

/* Like server_task.run, with a descriptor of the store. */
typedef int	server_store_work(int store, void *context, int output);

/*
 * Open the store and call "work", through server_user_run().  "task" supplies
 * the context and the options.  No directory stays open afterwards, which would
 * keep its file system from being unmounted.
 */
int	server_store_run(const struct server_store *store,
	    server_store_work *work, const struct server_task *task);

#endif
