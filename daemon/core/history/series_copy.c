#include "core/history/series_copy.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/statvfs.h>
#include <unistd.h>

#include <zlib.h>

#include "core/api/passed.h"
#include "lib/file.h"
#include "lib/str.h"
#include "lib/util.h"
#include "process/log.h"
#include "store/series_header.h"
#include "store/series_traffic.h"

/* This file among the series exists once a member has copied everything. */
#define MARKER		".copied"
#define FILE_BYTES_MAX	((size_t)64 << 20)
/* Copying stops when the file system has less free space than this. */
#define FREE_BYTES_MIN	(UINT64_C(1) << 30)
#define RETRY_MIN_MS	2000
#define RETRY_MAX_MS	3600000

static void	copy_next(struct series_copy *copy);

static void
format_path(const struct series_copy *copy, const char *name,
    char path[PATH_MAX])
{
	str_setf(path, PATH_MAX, "%s/rrd/%s",
	    copy->core->options->state_directory, name);
}

/* Accept a series of the cluster, or of another node that is still in it. */
static bool
is_wanted(const struct series_copy *copy, const char *name)
{
	char node[65];

	/* No component may start with a dot, whatever the nodes are called. */
	if (name == NULL || strlen(name) > 255 || name[0] == '.' ||
	    strstr(name, "/.") != NULL || strchr(name, '/') == NULL ||
	    strcspn(name, "/") >= sizeof(node) || !str_has_suffix(name, ".rrd"))
		return false;
	str_setf(node, sizeof(node), "%.*s", (int)strcspn(name, "/"), name);
	return strcmp(node, TRAFFIC_NODE) == 0 ||
	    (strcmp(node, copy->core->name) != 0 &&
	    cluster_node_row(copy->core->cluster, node) != NULL);
}

/* Create the directories of copy->path below the series directory. */
static void
make_parents(struct series_copy *copy)
{
	char *slash = copy->path +
	    MIN(strlen(copy->core->options->state_directory), 3700);

	while ((slash = strchr(slash + 1, '/')) != NULL) {
		*slash = '\0';
		(void)mkdir(copy->path, 0750);
		*slash = '/';
	}
}

/* link() fails if the recorder has created the file in the meantime. */
static int
install_file(struct series_copy *copy, const struct file_piece *content)
{
	struct series_header header;
	char temporary[PATH_MAX];
	struct statvfs disk;
	int error;

	if (statvfs(copy->core->options->state_directory, &disk) == 0 &&
	    (uint64_t)disk.f_bavail * disk.f_frsize < FREE_BYTES_MIN)
		return -ENOSPC;
	make_parents(copy);
	format_path(copy, ".copying", temporary);
	error = file_save(temporary, 0640, content, 1);
	if (error == 0 && (error = series_header_read(temporary, &header)) == 0)
		series_header_free(&header);
	if (error == 0 && link(temporary, copy->path) != 0 && errno != EEXIST)
		error = -errno;
	(void)unlink(temporary);
	return error != 0 ? error : file_sync_name(copy->path);
}

static void
store_file(uv_work_t *work)
{
	struct series_copy *copy = work->data;
	void *content = malloc(FILE_BYTES_MAX);
	uLongf length = FILE_BYTES_MAX;

	if (content == NULL)
		copy->error = -ENOMEM;
	else if (uncompress(content, &length, copy->bytes,
	    copy->length) != Z_OK)
		copy->error = -EBADMSG;
	else
		copy->error = install_file(copy,
		    &(struct file_piece){ content, length });
	free(content);
}

/* Give up on the current member until the next pass. */
static void
skip_source(struct series_copy *copy)
{
	copy->failed = true;
	json_decref(copy->files);
	copy->files = NULL;
}

static void
on_stored(uv_work_t *work, int status)
{
	struct series_copy *copy = work->data;

	(void)status;
	free(copy->bytes);
	copy->bytes = NULL;
	copy->busy = false;
	if (copy->error == 0) {
		copy->copied++;
	} else {
		log_warnx("cannot copy %s from %s: %s", copy->path,
		    copy->source, strerror(-copy->error));
		/* One bad file must not keep the rest from being copied. */
		if (copy->error == -ENOSPC)
			skip_source(copy);
		copy->failed = true;
	}
	copy_next(copy);
}

static void
on_response(void *context, enum reply reply, const void *bytes, size_t length)
{
	struct series_copy *copy = context;
	struct passed_response response;
	json_t *body;

	copy->busy = false;
	if (reply != REPLY_OK ||
	    passed_reply_decode(bytes, length, &response) != 0) {
		skip_source(copy);
	} else if (response.reply != REPLY_OK) {
		/* An older release may still be upgraded, so try it again. */
		copy->failed = true;
	} else if (copy->files == NULL) {
		body = json_loadb(response.body, response.body_bytes, 0, NULL);
		copy->files = json_incref(json_object_get(body, "files"));
		copy->failed |= !json_is_array(copy->files);
		copy->next = 0;
		json_decref(body);
		copy_next(copy);
	} else if ((copy->bytes = malloc(response.body_bytes + 1)) != NULL) {
		memcpy(copy->bytes, response.body, response.body_bytes);
		copy->length = response.body_bytes;
		copy->busy = true;
		copy->work.data = copy;
		(void)uv_queue_work(copy->core->loop, &copy->work, store_file,
		    on_stored);
	} else {
		skip_source(copy);
	}
}

/* Request a file, or the list of files if the name is "". */
static void
send_request(struct series_copy *copy, const char *name)
{
	struct api_request request = { .method = REQUEST_POST, .query = "",
		.path = "/api/v1/cluster/series" };
	json_t *body = json_pack("{s:s}", "file", name);
	size_t length;
	void *bytes;

	request.body = json_dumps(body, JSON_COMPACT);
	json_decref(body);
	request.body_bytes = request.body == NULL ? 0 : strlen(request.body);
	if (request.body == NULL || passed_request_encode(&request,
	    &(struct peer){ .via = VIA_SYSTEM }, "", &bytes, &length) != 0) {
		skip_source(copy);
	} else {
		copy->busy = true;
		cluster_forward_to_node(copy->core->cluster, copy->source,
		    bytes, length, on_response, copy);
		free(bytes);
	}
	free(request.body);
}

/* Move on to the next member in the order of joining, or return false. */
static bool
choose_source(struct series_copy *copy)
{
	const struct cluster_state *state = cluster_shared(copy->core->cluster);
	const struct row_node *node, *next = NULL;

	for (size_t i = 0; i < state_count(state, ROW_TABLE_NODE); i++) {
		node = state_at(state, ROW_TABLE_NODE, i);
		if (node->member != MEMBER_PLAIN && !node->agentless &&
		    node->number > copy->number &&
		    strcmp(node->name, copy->core->name) != 0 &&
		    (next == NULL || node->number < next->number))
			next = node;
	}
	if (next == NULL)
		return false;
	str_set(copy->source, sizeof(copy->source), next->name);
	copy->number = next->number;
	return true;
}

static void
finish_pass(struct series_copy *copy)
{
	char path[PATH_MAX];

	if (copy->copied > 0)
		log_info("copied %u time series from other members",
		    copy->copied);
	format_path(copy, MARKER, path);
	copy->done = !copy->failed &&
	    file_replace(path, 0640, NULL, 0, FILE_UNSYNCED) == 0;
	copy->failed = false;
	copy->copied = 0;
	copy->number = 0;
	copy->delay_ms = MIN(MAX(2 * copy->delay_ms, RETRY_MIN_MS),
	    RETRY_MAX_MS);
	copy->due_ms = uv_now(copy->core->loop) + copy->delay_ms;
}

static void
copy_next(struct series_copy *copy)
{
	const struct row_node *own = cluster_node_row(copy->core->cluster,
	    copy->core->name);
	const char *name;

	if (copy->done || !cluster_is_joined(copy->core->cluster) ||
	    own == NULL || own->member == MEMBER_PLAIN)
		return;
	while (copy->next < json_array_size(copy->files)) {
		name = json_string_value(json_array_get(copy->files,
		    copy->next++));
		if (!is_wanted(copy, name))
			continue;
		format_path(copy, name, copy->path);
		if (access(copy->path, F_OK) != 0) {
			send_request(copy, name);
			return;
		}
	}
	json_decref(copy->files);
	copy->files = NULL;
	if (choose_source(copy))
		send_request(copy, "");
	else
		finish_pass(copy);
}

/* Only the recorder can keep new files within store.size. */
static int
start_copy(void *state)
{
	struct series_copy *copy = state;
	const struct config *config = copy->core->config;
	char path[PATH_MAX];

	format_path(copy, MARKER, path);
	copy->done = config->store.series != CONFIG_SERIES_ALL ||
	    config->store.size_bytes > 0 || access(path, F_OK) == 0;
	return 0;
}

static void
poll_copy(void *state)
{
	struct series_copy *copy = state;
	const struct cluster *cluster = copy->core->cluster;
	char path[PATH_MAX];

	/* Becoming a member restarts the core, which then copies again. */
	if (copy->done && !copy->checked && cluster_is_joined(cluster)) {
		copy->checked = true;
		format_path(copy, MARKER, path);
		if (!cluster_has_log(cluster))
			(void)unlink(path);
	}
	if (!copy->busy && uv_now(copy->core->loop) >= copy->due_ms)
		copy_next(copy);
}

static void
stop_copy(void *state)
{
	((struct series_copy *)state)->done = true;
}

static void
free_copy(void *state)
{
	json_decref(((struct series_copy *)state)->files);
}

const struct core_module series_copy_module = { .start = start_copy,
	.tick = poll_copy, .stop = stop_copy, .free = free_copy };
