/*
 * Serves one connection to stores.sock.  The client names only a backend and a
 * path, and this process determines the server and its user itself.
 */
#include "effector/socket.h"

#include <stdlib.h>
#include <string.h>
#include <sys/prctl.h>
#include <unistd.h>

#include <drover/rows.h>

#include "collect/process_table.h"
#include "effector/builtin.h"
#include "effector/log_tail.h"
#include "effector/owner.h"
#include "effector/store_session.h"
#include "lib/file.h"

enum { STORE_STATE = 2, STORE_CONFIGURATION, STORE_ARGUMENTS };

static bool
read_selection(struct store_selection *store)
{
	return file_read_all(STDIN_FILENO, store, sizeof(*store)) ==
	    sizeof(*store) && store->path[0] == '/' &&
	    memchr(store->path, '\0', sizeof(store->path)) != NULL &&
	    memchr(store->backend, '\0', sizeof(store->backend)) != NULL &&
	    strchr(store->backend, '/') == NULL;
}

/* The router must not be able to select a directory of its own choice. */
static bool
is_known_store(const struct config *config, const char *runtime,
    const struct store_selection *store)
{
	char linked[MANIFEST_STORE_BYTES];

	return strcmp(store->path, config->collect.model_store) == 0 ||
	    (manifests_find_store(runtime, store->backend, linked) &&
	    strcmp(store->path, linked) == 0);
}

static const struct config_backend_entry *
find_backend(const struct config *config, const char *runtime, const char *name)
{
	const struct config_backend_entry *backend = log_source_backend(config,
	    name);
	struct drover_backend_row *rows;
	char node[64];
	int64_t count;

	if (backend != NULL)
		return backend;
	config_node_name(config, node);
	rows = builtin_copy_table(&(struct step_context){ .config = config,
	    .runtime_directory = runtime }, "backend", sizeof(*rows), &count);
	for (int64_t i = 0; rows != NULL && i < count; i++)
		if (strncmp(rows[i].node, node, sizeof(rows[i].node)) == 0 &&
		    strncmp(rows[i].name, name, sizeof(rows[i].name)) == 0 &&
		    memchr(rows[i].url, '\0', sizeof(rows[i].url)) != NULL)
			backend = owner_make_backend(name, rows[i].url);
	free(rows);
	return backend;
}

/*
 * Any user can pass a socket to another user's process, or imitate a forwarder
 * that leads to another user's container.  The port must therefore have been
 * opened by root or by the server's own user.
 */
static bool
open_session(struct store_session *session,
    const struct config_backend_entry *backend, const char *path)
{
	struct occupant occupant = occupant_find(backend);

	return occupant.server > 1 &&
	    store_session_open(session, occupant.server, path) == 0 &&
	    (occupant.user == 0 || occupant.user == session->identity.uid);
}

void
store_main(int argc, char **argv)
{
	const char *runtime = getenv(ACT_RUNTIME_ENVIRONMENT);
	const struct config_backend_entry *backend = NULL;
	struct store_session session = { .process = -1 };
	struct store_selection store;
	struct config *config;
	bool accepted;

	(void)prctl(PR_SET_NAME, "drover-store");
	(void)alarm(STORE_TIMEOUT_S);
	if (argc != STORE_ARGUMENTS || runtime == NULL ||
	    !read_selection(&store))
		exit(CHILD_EXIT_USAGE);
	config = act_inherit_configuration(argv[STORE_CONFIGURATION], NULL);
	if (config != NULL && is_known_store(config, runtime, &store))
		backend = find_backend(config, runtime, store.backend);
	accepted = backend != NULL && open_session(&session, backend,
	    store.path);
	config_free(config);
	(void)alarm(0);
	if (accepted)
		store_session_serve(&session, STDIN_FILENO);
	store_session_close(&session);
	exit(CHILD_EXIT_ORDERLY);
}
