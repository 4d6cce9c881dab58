/*
 * Serves the RRD files of the cluster and of other nodes to a new member; see
 * core/history/series_copy.h.  The files are read in the thread pool.
 */
#include <errno.h>
#include <fcntl.h>
#include <glob.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include <zlib.h>

#include "core/api/resources.h"
#include "core/api/server.h"
#include "lib/file.h"
#include "lib/json_get.h"
#include "lib/str.h"
#include "store/recorder_message.h"
#include "store/series_header.h"
#include "store/series_traffic.h"

#define FLUSH_MS	3000
/* This is well above the size of any file but the local node's. */
#define FILE_BYTES_MAX	((size_t)64 << 20)

struct series_files_job {
	uv_work_t		 work;
	struct api_exchange	*exchange;
	char			 directory[API_PATH_BYTES];
	char			 own[ENTRY_NAME_MAX + 1];
	char			 name[256];	/* "" for the list */
	json_t			*list;
	void			*bytes;
	size_t			 length;
	int			 error;
};

/* This node's own files are left out, because they have another layout. */
static json_t *
list_files(const struct series_files_job *job)
{
	static const char *const patterns[] = { TRAFFIC_NODE "/*/*.rrd",
		TRAFFIC_NODE "/*.rrd", "[!@]*/*.rrd" };
	size_t prefix = strlen(job->directory) + strlen("/rrd/");
	size_t own = strlen(job->own);
	json_t *list = json_array();
	glob_t found = { 0 };
	char pattern[PATH_MAX];
	const char *name;

	for (size_t i = 0; i < sizeof(patterns) / sizeof(patterns[0]); i++) {
		str_setf(pattern, sizeof(pattern), "%s/rrd/%s", job->directory,
		    patterns[i]);
		if (glob(pattern, GLOB_NOESCAPE, NULL, &found) != 0)
			continue;
		for (size_t j = 0; j < found.gl_pathc; j++) {
			name = found.gl_pathv[j] + prefix;
			if (strncmp(name, job->own, own) != 0 ||
			    name[own] != '/')
				json_array_append_new(list, json_string(name));
		}
		globfree(&found);
	}
	return list;
}

static bool
is_listed(const json_t *list, const char *name)
{
	for (size_t i = 0; i < json_array_size(list); i++)
		if (strcmp(json_string_value(json_array_get(list, i)),
		    name) == 0)
			return true;
	return false;
}

/* Return true if the file was not being updated while "bytes" were read. */
static bool
is_consistent(const char *path, const void *bytes, size_t length)
{
	struct series_header header;
	char undo[PATH_MAX + 8];
	bool same;

	str_setf(undo, sizeof(undo), "%s.undo", path);
	if (access(undo, F_OK) == 0 || series_header_read(path, &header) != 0)
		return false;
	same = header.bytes_used <= length &&
	    memcmp(header.bytes, bytes, header.bytes_used) == 0;
	series_header_free(&header);
	return same;
}

static int
compress_file(struct series_files_job *job)
{
	char path[PATH_MAX];
	void *bytes = NULL;
	uLongf packed;
	ssize_t length;
	int file, error = 0;

	str_setf(path, sizeof(path), "%s/rrd/%s", job->directory, job->name);
	file = open(path, O_RDONLY | O_CLOEXEC);
	if (file == -1)
		return -errno;
	length = file_load(file, FILE_BYTES_MAX, &bytes);
	close(file);
	if (length < 0) {
		error = (int)length;
	} else if (!is_consistent(path, bytes, (size_t)length)) {
		error = -EBUSY;
	} else {
		packed = compressBound((uLong)length);
		job->bytes = malloc(packed);
		if (job->bytes == NULL || compress2(job->bytes, &packed, bytes,
		    (uLong)length, Z_BEST_SPEED) != Z_OK)
			error = -ENOMEM;
		job->length = packed;
	}
	free(bytes);
	return error;
}

static void
on_work(uv_work_t *work)
{
	struct series_files_job *job = work->data;
	char node[ENTRY_NAME_MAX + 1];

	job->list = list_files(job);
	if (job->name[0] == '\0')
		return;
	if (!is_listed(job->list, job->name)) {
		job->error = -ENOENT;
		return;
	}
	if (str_build(node, sizeof(node), "%.*s", (int)strcspn(job->name, "/"),
	    job->name) == 0)
		(void)recorder_flush_node(job->directory, node, FLUSH_MS);
	job->error = compress_file(job);
}

static void
on_done(uv_work_t *work, int status)
{
	struct series_files_job *job = work->data;

	(void)status;
	if (job->error != 0) {
		free(job->bytes);
		exchange_refuse(job->exchange, job->error == -EBUSY ?
		    REPLY_BUSY : REPLY_INTERNAL, strerror(-job->error));
	} else if (job->name[0] == '\0') {
		exchange_reply(job->exchange, REPLY_OK,
		    json_pack("{s:O?}", "files", job->list));
	} else {
		exchange_reply_bytes(job->exchange, "application/zlib",
		    job->bytes, job->length);
	}
	json_decref(job->list);
	free(job);
}

void
resource_cluster_series(struct api_exchange *exchange)
{
	const struct row_node *node = exchange_find_node(exchange,
	    exchange->node);
	struct series_files_job *job;
	json_t *body;

	if (node == NULL || node->member == MEMBER_PLAIN) {
		exchange_refuse(exchange, REPLY_ROLE, "a Raft member");
		return;
	}
	body = body_object(exchange);
	if (body == NULL)
		return;
	job = calloc(1, sizeof(*job));
	if (job == NULL) {
		exchange_refuse(exchange, REPLY_INTERNAL, "out of memory");
	} else if (str_copy(job->name, sizeof(job->name),
	    json_get_text(body, "file")) != 0) {
		exchange_refuse(exchange, REPLY_BAD_FIELD,
		    "file: expected at most 255 bytes");
		free(job);
	} else {
		job->work.data = job;
		job->exchange = exchange;
		trace_own_node(exchange, job->own);
		str_set(job->directory, sizeof(job->directory),
		    exchange->api->view.path);
		*strrchr(job->directory, '/') = '\0';
		/* A request from another node keeps the API alive. */
		(void)uv_queue_work(exchange->api->loop, &job->work, on_work,
		    on_done);
	}
	json_decref(body);
}
