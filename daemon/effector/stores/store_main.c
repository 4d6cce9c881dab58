/*
 * Serves one connection to stores.sock.  The client names only a backend and a
 * path, and this process determines the server, its user and its store itself.
 */
#include "effector/socket.h"

#include <stdlib.h>
#include <string.h>
#include <sys/prctl.h>
#include <unistd.h>

#include <drover/rows.h>

#include "effector/builtin.h"
#include "effector/logs/log_tail.h"
#include "effector/server/owner.h"
#include "effector/stores/store_session.h"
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

static const struct config_backend_entry *
find_backend(const struct config *config, const char *runtime,
    const char *state, const char *name)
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
			backend = owner_resolve_backend(config, state, name,
			    rows[i].url);
	free(rows);
	return backend;
}

void
store_main(int argc, char **argv)
{
	const char *runtime = getenv(ACT_RUNTIME_ENVIRONMENT);
	const struct config_backend_entry *backend = NULL;
	struct server_store store = { .user.process = -1 };
	struct store_selection selection;
	struct config *config;
	bool accepted;

	(void)prctl(PR_SET_NAME, "drover-store");
	(void)alarm(STORE_TIMEOUT_S);
	if (argc != STORE_ARGUMENTS || runtime == NULL ||
	    !read_selection(&selection))
		exit(CHILD_EXIT_USAGE);
	config = act_inherit_configuration(argv[STORE_CONFIGURATION], NULL);
	if (config != NULL)
		backend = find_backend(config, runtime, argv[STORE_STATE],
		    selection.backend);
	accepted = backend != NULL && server_user_find_running(&store.user,
	    argv[STORE_STATE], backend) == 0 &&
	    server_store_verify(&store, selection.path,
	    strcmp(selection.path, config->collect.model_store) == 0) == 0;
	config_free(config);
	(void)alarm(0);
	if (accepted)
		store_session_serve(&store, STDIN_FILENO);
	server_store_close(&store);
	exit(CHILD_EXIT_ORDERLY);
}
