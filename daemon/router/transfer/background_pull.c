#include "router/transfer/pull.h"

#include <dirent.h>
#include <fcntl.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <time.h>
#include <unistd.h>

#include <jansson.h>

#include "lib/str.h"
#include "process/grant.h"
#include "process/log.h"
#include "router/engine/shared_state.h"
#include "router/engine/worker.h"
#include "router/transfer/disk_gate.h"
#include "router/transfer/sources.h"
#include "router/transfer/state.h"

/* Scan intervals with and without recorded pulls. */
#define BUSY_MS		1000
#define IDLE_MS		30000
/* The time that a new router needs to learn which models other nodes have. */
#define SETTLE_MS	60000
/* Give up on a pull of this age if its Ollama is unavailable. */
#define OLD_S		((time_t)7 * 86400)
/* An empty file that is younger than this may be about to be written. */
#define NEW_S		60

struct download {
	const struct worker *worker;
	int	file;
	char	path[PATH_MAX];
};

const char *
downloads_directory(const struct worker *worker, bool create,
    char path[PATH_MAX])
{
	str_setf(path, PATH_MAX, "%s/" GRANT_DOWNLOADS,
	    worker->router->options.state_directory);
	return !create || disk_gate_is_open(path) ? path : NULL;
}

/* Returns NULL if the file does not exist or another router has locked it. */
static struct download *
lock_record(const struct worker *worker, const char *name, bool create)
{
	struct download *download;
	char directory[PATH_MAX];

	if (downloads_directory(worker, true, directory) == NULL ||
	    (download = malloc(sizeof(*download))) == NULL)
		return NULL;
	download->worker = worker;
	str_setf(download->path, sizeof(download->path), "%s/%s", directory,
	    name);
	download->file = open(download->path, O_RDWR | O_CLOEXEC | O_NOFOLLOW |
	    (create ? O_CREAT | O_EXCL : 0), 0600);
	/* A scanner that locks a new file releases it at once. */
	if (download->file != -1 &&
	    flock(download->file, LOCK_EX | (create ? 0 : LOCK_NB)) == 0)
		return download;
	download_end(download, false);
	return NULL;
}

void
download_end(struct download *download, bool finished)
{
	char directory[PATH_MAX];

	if (download == NULL)
		return;
	/* If the record must stay, the download is merely repeated. */
	if (finished &&
	    downloads_directory(download->worker, true, directory) != NULL)
		(void)unlink(download->path);
	if (download->file != -1)
		close(download->file);
	free(download);
}

/* Returns false if the destination Ollama is not responding. */
static bool
find_replicas(struct worker *worker, const struct download_order *order,
    struct holders *holders)
{
	struct catalog catalog = { 0 };
	char name[2 * SCHEDULE_NAME_BYTES];
	const struct catalog_backend *backend;
	bool responsive;

	str_setf(name, sizeof(name), "%s/%s", worker->router->node,
	    order->backend);
	(void)shared_state_catalog(worker->router->shared, &catalog);
	backend = catalog_find(&catalog, name);
	responsive = backend != NULL && backend->responsive;
	if (responsive)
		holders_find(holders, &catalog, &backend->target, order->model,
		    0);
	catalog_free(&catalog);
	return responsive;
}

struct download *
download_begin(struct worker *worker, const struct download_order *order)
{
	struct holders holders;
	bool from_peers = find_replicas(worker, order, &holders) &&
	    !holders.on_target && holders.whole_count > 0;
	json_t *text = json_pack("{s:s, s:s, s:s, s:s, s:b}", "id", order->id,
	    "backend", order->backend, "model", order->model, "body",
	    order->body, "near", from_peers);
	struct download *download;
	char name[24];

	str_setf(name, sizeof(name), "%016llx",
	    (unsigned long long)worker_random(worker));
	download = text == NULL ? NULL : lock_record(worker, name, true);
	if (download != NULL && json_dumpfd(text, download->file, 0) != 0) {
		download_end(download, true);
		download = NULL;
	}
	json_decref(text);
	if (download == NULL)
		log_warnx("cannot record the download of %s; "
		    "it will not survive a router restart", order->model);
	return download;
}

/*
 * "near" means that the model was to come from other nodes.  In that case do
 * not fall back to the internet just because those nodes are not known yet, or
 * to update a model that has already arrived.
 */
static void
resume_download(struct worker *worker, const char *name,
    download_resume *resume)
{
	struct download *download = lock_record(worker, name, false);
	struct download_order order;
	struct holders holders;
	struct stat status;
	int from_peers;
	time_t age_s;
	json_t *text;

	/* The pull may have finished between open() and flock(). */
	if (download == NULL || fstat(download->file, &status) != 0 ||
	    status.st_nlink == 0) {
		download_end(download, false);
		return;
	}
	age_s = time(NULL) - status.st_mtime;
	text = json_loadfd(download->file, 0, NULL);
	if (json_unpack(text, "{s:s, s:s, s:s, s:s, s:b}", "id", &order.id,
	    "backend", &order.backend, "model", &order.model, "body",
	    &order.body, "near", &from_peers) != 0 ||
	    strlen(order.id) >= REQUEST_ID_BYTES ||
	    strlen(order.backend) >= SCHEDULE_NAME_BYTES ||
	    strlen(order.model) >= MODEL_ID_BYTES)
		download_end(download, age_s > NEW_S);
	else if (!find_replicas(worker, &order, &holders))
		download_end(download, age_s > OLD_S);
	else if (from_peers &&
	    (holders.on_target || (holders.whole_count == 0 &&
	    uv_now(&worker->loop) <
	    worker->router->transfer->begun_ms + SETTLE_MS)))
		download_end(download, holders.on_target);
	else {
		log_info("resuming the download of %s", order.model);
		resume(worker, download, &order);
	}
	json_decref(text);
}

void
downloads_sweep(struct worker *worker, download_resume *resume)
{
	struct transfer_state *state = worker->router->transfer;
	uint64_t now_ms = uv_now(&worker->loop);
	const struct dirent *entry;
	char path[PATH_MAX];
	DIR *directory;

	if (worker->number != 0 || worker->left)
		return;
	if (state->begun_ms == 0)
		state->begun_ms = now_ms;
	if (now_ms < state->downloads_ms)
		return;
	state->downloads_ms = now_ms + IDLE_MS;
	state->downloads = false;
	directory = opendir(downloads_directory(worker, false, path));
	if (directory == NULL)
		return;
	while ((entry = readdir(directory)) != NULL)
		if (entry->d_name[0] != '.') {
			state->downloads_ms = now_ms + BUSY_MS;
			state->downloads = true;
			resume_download(worker, entry->d_name, resume);
		}
	closedir(directory);
}

bool
downloads_are_pending(const struct worker *worker)
{
	return worker->number == 0 && worker->router->transfer->downloads;
}
