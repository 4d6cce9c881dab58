#include "router/config_files.h"

#include "lib/clock.h"
#include "process/child_configuration.h"
#include "process/log.h"
#include "router/cache/filter.h"
#include "router/engine/worker.h"
#include "router/upstream/remote_clusters.h"

static void
load_configuration(struct config_files *files)
{
	struct router *router = files->router;
	struct config *config;
	char why[256];

	if (!confinement_permits_reload(&files->confinement) ||
	    child_configuration(&config, router->options.configuration) != 0)
		return;
	if (!confinement_permits(&files->confinement, config)) {
		config_free(config);
		return;
	}
	if (backend_keys_change(&router->backend_keys, config) != 0)
		log_warnx("cannot load the backend keys: out of memory");
	if (callers_change(router->callers, config, why) != 0)
		log_warnx("%s", why);
	contexts_change(&router->contexts, config);
	atomic_store(&files->loaded, config);
	(void)uv_async_send(&files->done);
}

static void
read_files(void *context)
{
	struct config_files *files = context;
	struct router *router = files->router;
	char why[256];

	/* router->config is about to be replaced. */
	if (atomic_load(&files->loaded) != NULL)
		return;
	if (atomic_exchange(&files->reload, false)) {
		load_configuration(files);
		return;
	}
	/* Keep the loaded keys while their new files are out of reach. */
	if (!confinement_poll(&files->confinement, atomic_load(&router->config),
	    clock_ms(CLOCK_MONOTONIC)))
		return;
	tls_contexts_poll(&router->contexts, atomic_load(&router->config));
	backend_keys_poll(&router->backend_keys);
	if (callers_poll(router->callers, why) != 0)
		log_warnx("%s", why);
}

/* Check whether any worker still uses this configuration. */
static bool
is_in_use(const struct router *router, const struct config *config)
{
	size_t i;

	for (i = 0; i < router->worker_count; i++)
		if (atomic_load(&router->workers[i].config) == config)
			return true;
	return false;
}

static void
apply_configuration(uv_async_t *done)
{
	struct config_files *files = done->data;
	struct router *router = files->router;
	const struct config *old = atomic_load(&router->config);
	const struct config *config = atomic_load(&files->loaded);
	size_t i;

	if (dispatch_configure(&router->dispatch, router->node, config) != 0)
		log_warnx("cannot apply the new configuration: out of memory");
	if (clusters_change(router->clusters, config) != 0)
		log_warnx("cannot update the remote clusters: out of memory");
	atomic_store(&router->config, config);
	cache_configure(router);
	for (i = 0; i < router->worker_count; i++)
		worker_wake(&router->workers[i]);
	/*
	 * A worker may still be using the previous configuration, so it is
	 * freed at the next reload, which may follow at once.
	 */
	while (router->old_config != NULL && is_in_use(router,
	    router->old_config))
		uv_sleep(1);
	config_free(router->old_config);
	router->old_config = (struct config *)old;
	atomic_store(&files->loaded, NULL);
	config_files_poll(files);
}

void
config_files_init(struct config_files *files, struct router *router,
    uv_loop_t *loop)
{
	files->router = router;
	io_thread_init(&files->thread, read_files, files);
	uv_async_init(loop, &files->done, apply_configuration);
	files->done.data = files;
}

void
config_files_poll(struct config_files *files)
{
	(void)io_thread_wake(&files->thread);
}

void
config_files_reload(struct config_files *files)
{
	atomic_store(&files->reload, true);
	config_files_poll(files);
}
