/*
 * Serves the static files in router.files.  Each path component is opened
 * relative to the previous one without following symbolic links, so a request
 * cannot escape the directory.  Names that start with a dot are hidden.
 */
#include <fcntl.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>
#include <sys/stat.h>
#include <unistd.h>

#include "lib/file.h"
#include "lib/str.h"
#include "lib/util.h"
#include "router/engine/response.h"
#include "router/engine/worker.h"
#include "router/handlers/common.h"
#include "translate/ollama.h"

#define FILE_BYTES_MAX	((off_t)64 << 20)

struct wanted {
	struct thread_job	job;		/* must be first */
	char		known[THREAD_JOB_TAG_BYTES];	/* If-None-Match */
	char		directory[PATH_MAX];
	char		path[PATH_MAX];
};

static const char *
content_type(const char *path)
{
	static const char *const types[][2] = {
		{ ".css", "text/css; charset=utf-8" },
		{ ".gif", "image/gif" },
		{ ".html", "text/html; charset=utf-8" },
		{ ".ico", "image/x-icon" },
		{ ".jpg", "image/jpeg" },
		{ ".js", "text/javascript; charset=utf-8" },
		{ ".json", "application/json" },
		{ ".map", "application/json" },
		{ ".mjs", "text/javascript; charset=utf-8" },
		{ ".png", "image/png" },
		{ ".svg", "image/svg+xml" },
		{ ".txt", "text/plain; charset=utf-8" },
		{ ".wasm", "application/wasm" },
		{ ".webmanifest", "application/manifest+json" },
		{ ".webp", "image/webp" },
		{ ".woff2", "font/woff2" },
	};
	const char *end = strrchr(path, '.');
	size_t i;

	for (i = 0; end != NULL && i < ARRAY_SIZE(types); i++)
		if (strcasecmp(end, types[i][0]) == 0)
			return types[i][1];
	return "application/octet-stream";
}

/* Returns -1 if there is no such file. */
static int
open_below(const char *directory, char *path)
{
	int at = open(directory, O_PATH | O_DIRECTORY | O_CLOEXEC), next;
	char *part, *rest = path;

	while (at != -1 && (part = strsep(&rest, "/")) != NULL) {
		next = part[0] == '\0' || part[0] == '.' ? -1 :
		    openat(at, part, O_NOFOLLOW | O_CLOEXEC | (rest == NULL ?
		    O_RDONLY | O_NONBLOCK : O_PATH | O_DIRECTORY));
		close(at);
		at = next;
	}
	return at;
}

/* Returns an HTTP status. */
static int
read_file(struct thread_job *job, int file, size_t length)
{
	ssize_t count;

	job->body = malloc(length + 1);
	if (job->body == NULL)
		return 503;
	count = file_read_all(file, job->body, length);
	job->length = count < 0 ? 0 : (size_t)count;
	return count < 0 ? 500 : 200;
}

static void
load_file(struct thread_job *job)
{
	struct wanted *wanted = (struct wanted *)job;
	struct stat status;
	int file;

	job->type = content_type(wanted->path);
	job->why = "file not found";
	job->status = 404;
	file = open_below(wanted->directory, wanted->path);
	if (file == -1)
		return;
	if (fstat(file, &status) != 0 || !S_ISREG(status.st_mode) ||
	    status.st_size > FILE_BYTES_MAX) {
		close(file);
		return;
	}
	str_setf(job->tag, sizeof(job->tag), "\"%llx-%lx-%llx\"",
	    (unsigned long long)status.st_mtim.tv_sec,
	    (unsigned long)status.st_mtim.tv_nsec,
	    (unsigned long long)status.st_size);
	if (strcmp(wanted->known, job->tag) == 0) {
		job->status = 304;
		job->type = "";
	} else
		job->status = read_file(job, file, (size_t)status.st_size);
	close(file);
}

static void
load_front(struct thread_job *job)
{
	load_file(job);
	if (job->status != 404)
		return;
	job->body = strdup(OLLAMA_GREETING);
	if (job->body == NULL)
		return;
	job->length = strlen(job->body);
	job->type = "text/plain; charset=utf-8";
	job->status = 200;
}

void
handle_file(struct request *request)
{
	const char *directory = request->worker->config->router.files;
	const char *known = request_header(request, "if-none-match");
	size_t length = strlen(request->head.path);
	struct wanted *wanted;

	request->dialect = endpoint_dialect(request->head.path);
	if (directory[0] == '\0' || length >= PATH_MAX - sizeof("index.html")) {
		response_no_endpoint(request, "");
		return;
	}
	wanted = calloc(1, sizeof(*wanted));
	if (wanted != NULL) {
		wanted->job.run = length == 1 ? load_front : load_file;
		str_set(wanted->directory, sizeof(wanted->directory),
		    directory);
		str_setf(wanted->path, sizeof(wanted->path), "%s%s",
		    request->head.path + 1,
		    request->head.path[length - 1] == '/' ? "index.html" : "");
		if (strlen(known) < sizeof(wanted->known))
			str_set(wanted->known, sizeof(wanted->known), known);
	}
	thread_job_start(request, (struct thread_job *)wanted);
}

/* Browsers get the index page, and other clients get Ollama's greeting. */
void
handle_front(struct request *request)
{
	if (request->worker->config->router.files[0] != '\0' && strstr(
	    request_header(request, "accept"), "text/html") != NULL)
		handle_file(request);
	else
		handle_root(request);
}
