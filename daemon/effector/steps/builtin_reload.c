/*
 * Makes the servers that drover runs follow a reloaded configuration.
 * STATE/effector/urls/NAME holds the URL for which each one was started.
 */
#include <dirent.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include <drover/rows.h>
#include <drover/segment.h>

#include "collect/clients.h"
#include "effector/builtin.h"
#include "http/http_url.h"
#include "lib/file.h"
#include "lib/str.h"
#include "net/resolve.h"
#include "process/config_copy.h"
#include "rules/plan.h"

/* Time for the routers to learn of a change and to publish their requests. */
#define SETTLE_S	3
/* Maximum time for the requests on a removed backend to finish. */
#define FINISH_S	600
/* A connection that awaits no response is idle after this long. */
#define IDLE_MS		15000

void
backend_record_url(const struct step_context *asked,
    const struct config_backend_entry *backend, bool replace)
{
	const struct file_piece url = { backend->url, strlen(backend->url) };
	char path[PATH_MAX];

	str_setf(path, sizeof(path), "%s/urls", asked->directory);
	(void)mkdir(path, 0700);
	str_setf(path, sizeof(path), "%s/urls/%s", asked->directory,
	    backend->name);
	if (replace || access(path, F_OK) != 0)
		(void)file_save(path, 0600, &url, 1);
}

void *
builtin_copy_table(const struct step_context *asked, const char *name,
    size_t row_bytes, int64_t *count)
{
	struct drover_segment *segment;
	struct drover_table shape;
	char path[PATH_MAX];
	void *rows = NULL;
	int table;

	*count = 0;
	if (drover_segment_path(asked->runtime_directory, "core", path,
	    sizeof(path)) != 0 || drover_segment_attach(&segment, path) != 0)
		return NULL;
	table = drover_table_find(segment, name);
	if (table >= 0 && drover_table_describe(segment, table, &shape) == 0 &&
	    shape.row_bytes == row_bytes)
		rows = calloc(shape.rows_max, row_bytes);
	if (rows != NULL)
		*count = drover_table_copy(segment, table, rows, shape.rows_max,
		    NULL);
	drover_segment_detach(segment);
	return rows;
}

/* Return true if the core lists an active request on the local backend. */
static bool
is_busy(const struct step_context *asked, const char *name)
{
	int64_t count;
	struct drover_request_row *rows = builtin_copy_table(asked, "request",
	    sizeof(*rows), &count);
	char node[64];

	config_node_name(asked->config, node);
	while (count > 0 &&
	    (rows[count - 1].state > DROVER_REQUEST_STATE_RUNNING ||
	    (rows[count - 1].state == DROVER_REQUEST_STATE_WAITING &&
	    rows[count - 1].given == 0) ||
	    strncmp(rows[count - 1].backend, name, sizeof(node)) != 0 ||
	    strncmp(rows[count - 1].backend_node, node, sizeof(node)) != 0))
		count--;
	free(rows);
	return count != 0;
}

/* Returns 0 if the core has no segment. */
static int
find_core(const struct step_context *asked)
{
	struct drover_segment_info info;
	struct drover_segment *segment;
	char path[PATH_MAX];

	if (drover_segment_path(asked->runtime_directory, "core", path,
	    sizeof(path)) != 0 || drover_segment_attach(&segment, path) != 0)
		return 0;
	drover_segment_info(segment, &info);
	drover_segment_detach(segment);
	return (int)info.writer_pid;
}

/* The core no longer samples a removed backend, so read its sockets here. */
static bool
has_direct_request(const struct step_context *asked, const char *path)
{
	struct client_count count = { .own = { -1, -1, -1 },
		.idle_ms = IDLE_MS };
	struct clients *clients;
	struct resolved found;
	struct http_url url;
	char text[256];

	if (file_read_line(path, text, sizeof(text)) != 0 ||
	    http_url_parse(&url, text) != 0 ||
	    resolve_host(&found, url.host, url.port) != 0 ||
	    clients_open(&clients) != 0)
		return false;
	count.addresses = found.addresses;
	count.address_count = found.count;
	/* The core may have discovered the server, and poll it. */
	clients_count(clients, &count, 1, find_core(asked));
	clients_close(clients);
	return count.connections > (double)count.idle;
}

/* Read the configuration again, because a later reload may have changed it. */
static bool
is_obsolete(const struct step_context *asked, const char *name,
    const char *path)
{
	struct config *config = act_configuration(asked->configuration);
	char url[256];
	bool obsolete = config != NULL &&
	    file_read_line(path, url, sizeof(url)) == 0;
	size_t i;

	for (i = 0; obsolete && i < config->backend_count; i++)
		obsolete = strcmp(config->backends[i].name, name) != 0 ||
		    (config->backends[i].command[0] != '\0' &&
		    strcmp(config->backends[i].url, url) != 0);
	config_free(config);
	return obsolete;
}

/* Returns true if the server was obsolete. */
static bool
stop_if_obsolete(const struct step_context *asked, const char *name)
{
	struct supervised_child child;
	char path[PATH_MAX];
	int waited_s, error = 0;

	str_setf(path, sizeof(path), "%s/urls/%s", asked->directory, name);
	for (waited_s = 0; is_obsolete(asked, name, path); waited_s++) {
		if (waited_s < SETTLE_S || (waited_s < FINISH_S &&
		    (is_busy(asked, name) ||
		    has_direct_request(asked, path)))) {
			(void)sleep(1);
			continue;
		}
		if (supervised_read(asked->directory, name, &child) == 0 &&
		    supervised_lives(&child))
			(void)backend_stop_child(&child, &error);
		if (error == 0 && unlink(path) == 0) {
			str_setf(path, sizeof(path), "%s/children/%s",
			    asked->directory, name);
			(void)unlink(path);
		}
		(void)builtin_report(0, "%s the server of %s",
		    error == 0 ? "stopped" : "cannot stop", name);
		return true;
	}
	return false;
}

static bool
stop_obsolete(const struct step_context *asked)
{
	const struct dirent *entry;
	char path[PATH_MAX];
	bool found = false;
	DIR *urls;

	str_setf(path, sizeof(path), "%s/urls", asked->directory);
	urls = opendir(path);
	if (urls == NULL)
		return false;
	while ((entry = readdir(urls)) != NULL)
		found |= stop_if_obsolete(asked, entry->d_name);
	closedir(urls);
	return found;
}

static void
start_latest(const struct step_context *asked)
{
	struct step_context latest = *asked;

	latest.config = act_configuration(asked->configuration);
	if (latest.config != NULL)
		(void)backend_start(&latest);
	config_free((struct config *)latest.config);
}

int
backend_prune(const struct step_context *asked)
{
	char path[PATH_MAX];

	/* A missing file does not show that the servers are unwanted. */
	if (strcmp(asked->configuration, "-") == 0)
		return STEP_CODE_DONE;
	/* The core does not use a file whose change is unconfirmed. */
	str_setf(path, sizeof(path), "%s/" RELOAD_KEPT_NAME,
	    asked->state_directory);
	if (access(path, F_OK) != 0 && stop_obsolete(asked))
		start_latest(asked);
	return STEP_CODE_DONE;
}

/*
 * Start backends again at the end, since one may need a port that was in use.
 */
int
backend_reload(const struct step_context *asked)
{
	(void)backend_start(asked);
	(void)stop_obsolete(asked);
	start_latest(asked);
	return STEP_CODE_DONE;
}
