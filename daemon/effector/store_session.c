#include "effector/store_session.h"

#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <stdio.h>
#include <string.h>
#include <sys/mman.h>
#include <unistd.h>

#include "backend/downloads.h"
#include "backend/manifest_file.h"
#include "backend/store_file.h"
#include "backend/store_path.h"
#include "collect/process_table.h"
#include "lib/file.h"
#include "lib/str.h"

/* Limits the memory that the owner of a store can make a walk use. */
#define LIST_BYTES_MAX	((off_t)64 << 20)
#define OPEN_DIRECTORY	(O_RDONLY | O_DIRECTORY | O_CLOEXEC)

static bool
is_same_file(const struct stat *one, const struct stat *other)
{
	return one->st_dev == other->st_dev && one->st_ino == other->st_ino;
}

/* Derive the store's path from the server's environment, as Ollama does. */
static bool
read_inner_path(struct store_session *session, pid_t server)
{
	char text[32768];
	size_t length = process_read_file(server, "environ", text,
	    sizeof(text));

	return store_path_of_environment(session->inner_path,
	    sizeof(session->inner_path), text, length, "/root");
}

int
store_session_open(struct store_session *session, pid_t server,
    const char *path)
{
	struct stat own_root, root;
	char name[32];
	int error;

	*session = (struct store_session){ .path = path };
	snprintf(name, sizeof(name), "/proc/%d", (int)server);
	session->process = open(name, O_PATH | O_DIRECTORY | O_CLOEXEC);
	if (session->process == -1)
		return -errno;
	error = identity_of_process(&session->identity, server);
	if (error != 0)
		return error;
	if (stat("/", &own_root) != 0 ||
	    fstatat(session->process, "root", &root, 0) != 0)
		return -errno;
	error = stat(path, &session->directory) == 0 ? 0 : -errno;
	if (is_same_file(&own_root, &root))
		return 0;
	/* An empty inner path would open the store on the host. */
	return read_inner_path(session, server) ? error : -EACCES;
}

void
store_session_close(struct store_session *session)
{
	if (session->process != -1)
		close(session->process);
	identity_free(&session->identity);
}

/* Open a directory, unless it is another one than the session's store. */
static int
open_expected(const struct store_session *session, int parent, const char *path)
{
	int store = openat(parent, path, OPEN_DIRECTORY);
	struct stat status;

	if (store == -1)
		return -errno;
	if (fstat(store, &status) == 0 &&
	    is_same_file(&status, &session->directory))
		return store;
	close(store);
	return -EACCES;
}

/*
 * A service can have mounts of its own.  With DynamicUser=, only they lead its
 * user past the closed directory /var/lib/private.
 */
static int
open_on_host(const struct store_session *session, int root)
{
	int store = open(session->path, OPEN_DIRECTORY);

	if (store != -1)
		return store;
	if (errno != EACCES || root == -1)
		return -errno;
	store = open_expected(session, root,
	    session->path + strspn(session->path, "/"));
	return store < 0 ? -EACCES : store;
}

/*
 * The user of a container may be root, and may be unable to reach its volume on
 * the host.  Its store is therefore opened from the container's own root, where
 * a link would be resolved against the wrong root.  No directory stays open
 * between requests, which would keep its file system from being unmounted.
 */
static int
open_store(const struct store_session *session, int root)
{
	int found, store;

	if (session->inner_path[0] == '\0')
		return open_on_host(session, root);
	found = store_file_find(root, session->inner_path);
	if (found < 0)
		return -EACCES;
	store = open_expected(session, found, ".");
	close(found);
	return store < 0 ? -EACCES : store;
}

/* Accept only the name of a blob, which the suffix may follow. */
static bool
format_blob_path(char path[PATH_MAX], const char *name, const char *suffix)
{
	char blob[BLOB_NAME_BYTES], valid[BLOB_NAME_BYTES];
	const char *rest;

	str_copy(blob, sizeof(blob), name);
	rest = name + strlen(blob);
	snprintf(path, PATH_MAX, "blobs/%.255s", name);
	return manifest_blob_name(valid, blob) && strcmp(valid, blob) == 0 &&
	    (rest[0] == '\0' || strcmp(rest, suffix) == 0);
}

static int
stat_blob(int store, const char *name, struct stat *status)
{
	char path[PATH_MAX];
	int error, found;

	if (!format_blob_path(path, name, STORE_PARTIAL) && name[0] != '\0')
		return -EINVAL;
	found = store_file_find(store, path);
	if (found < 0)
		return found;
	error = fstat(found, status) == 0 ? 0 : -errno;
	close(found);
	return error;
}

static int
open_blob(int store, const char *name, int *file)
{
	char path[PATH_MAX];

	if (!format_blob_path(path, name, ""))
		return -EINVAL;
	*file = store_file_open(store, path);
	return *file < 0 ? *file : 0;
}

static int
copy_manifest(int store, const char *model, int *file)
{
	struct manifest_file manifest;
	int error = manifest_read_model_at(&manifest, store, model);

	if (error == 0 && (*file = memfd_create("manifest", MFD_CLOEXEC)) == -1)
		error = -errno;
	if (error == 0)
		error = file_write_all(*file, manifest.bytes, manifest.length);
	manifest_free(&manifest);
	if (error != 0 && *file != -1) {
		close(*file);
		*file = -1;
	}
	return error;
}

static int
append_entry(void *context, const struct manifest_blob *blob)
{
	const int *list = context;
	struct store_entry entry = { .size = blob->size,
		.optional = blob->optional };

	if (lseek(*list, 0, SEEK_CUR) > LIST_BYTES_MAX)
		return -EFBIG;
	str_copy(entry.model, sizeof(entry.model), blob->model);
	str_copy(entry.name, sizeof(entry.name), blob->name);
	return file_write_all(*list, &entry, sizeof(entry));
}

static int
list_garbage(int store, int *file)
{
	struct garbage found;
	int error = garbage_find_at(store, &found);

	if (error != 0)
		return error;
	*file = memfd_create("garbage", MFD_CLOEXEC);
	return *file == -1 ? -errno :
	    file_write_all(*file, &found, sizeof(found));
}

static int
perform(int store, const struct store_request *request,
    struct store_reply *reply, int *file)
{
	switch (request->operation) {
	case STORE_SPACE:
		return fstatvfs(store, &reply->space) == 0 ? 0 : -errno;
	case STORE_STAT:
		return stat_blob(store, request->name, &reply->status);
	case STORE_OPEN:
		return open_blob(store, request->name, file);
	case STORE_MANIFEST:
		return copy_manifest(store, request->name, file);
	case STORE_WALK:
		*file = memfd_create("blobs", MFD_CLOEXEC);
		return *file == -1 ? -errno :
		    manifests_walk(store, append_entry, file);
	case STORE_GARBAGE:
		return list_garbage(store, file);
	default:
		return -EINVAL;
	}
}

/*
 * Returns false if the session has ended.  Another user may take the port of a
 * server that has exited, so no more files are read.  The free space is still
 * reported, because a full disk may be what keeps the server from starting.
 */
static bool
respond(const struct store_session *session,
    const struct store_request *request, int socket)
{
	int root = openat(session->process, "root", O_PATH | O_CLOEXEC);
	struct store_reply reply;
	int store, file = -1;
	bool sent;

	/* The padding is sent too. */
	memset(&reply, 0, sizeof(reply));
	if (root == -1 && request->operation != STORE_SPACE)
		return false;
	if (root == -1 && session->directory.st_ino != 0)
		store = open_expected(session, AT_FDCWD, session->path);
	else if ((store = identity_borrow(&session->identity)) == 0)
		store = open_store(session, root);
	reply.error = store < 0 ? store : perform(store, request, &reply,
	    &file);
	if (reply.error == 0 && root != -1 && request->operation == STORE_SPACE)
		reply.pending_bytes = downloads_count_pending(store);
	identity_return();
	if (store >= 0)
		close(store);
	if (root != -1)
		close(root);
	if (file >= 0)
		(void)lseek(file, 0, SEEK_SET);
	sent = store_protocol_send(socket, &reply, file);
	if (file >= 0)
		close(file);
	/* Only a store that the server could read stays monitored. */
	return sent && store >= 0;
}

void
store_session_serve(const struct store_session *session, int socket)
{
	struct pollfd slot = { .fd = socket, .events = POLLIN };
	struct store_request request;
	bool proceeds = true;

	manifest_refuse_links();
	while (proceeds && poll(&slot, 1, STORE_IDLE_S * 1000) == 1) {
		(void)alarm(STORE_TIMEOUT_S);
		proceeds = file_read_all(socket, &request, sizeof(request)) ==
		    sizeof(request) &&
		    memchr(request.name, '\0', sizeof(request.name)) != NULL &&
		    respond(session, &request, socket);
		(void)alarm(0);
	}
}
