#include "router/transfer/opener.h"

#include <errno.h>
#include <fcntl.h>
#include <stdatomic.h>
#include <stdio.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/socket.h>
#include <sys/time.h>
#include <unistd.h>

#include "backend/store_protocol.h"
#include "lib/file.h"
#include "lib/str.h"
#include "process/child.h"

#define GGUF_MAGIC	"GGUF"
/* A disk may have to spin up, or a network file system to reconnect. */
#define REPLY_S		60

enum opener_operation {
	OPENER_GGUF,
	OPENER_BLOB,
	OPENER_MANIFEST
};

/*
 * The reply is a struct store_reply.  After an upgrade, an old router uses a
 * new opener, so neither format may change.
 */
struct opener_request {
	uint32_t	operation;
	char		path[PATH_MAX];		/* of the file or the store */
	char		name[STORE_NAME_BYTES];	/* the digest or the model */
};

static bool enabled;
/* The connection to an idle opener, or -1. */
static atomic_int spare = -1;

void
opener_enable(void)
{
	enabled = true;
}

static void
set_timeout(int socket, time_t seconds)
{
	const struct timeval timeout = { .tv_sec = seconds };

	(void)setsockopt(socket, SOL_SOCKET, SO_RCVTIMEO, &timeout,
	    sizeof(timeout));
}

/* Return the connection to a new opener, or -1. */
static int
start_opener(void)
{
	int ends[2];

	if (socketpair(AF_UNIX, SOCK_SEQPACKET | SOCK_CLOEXEC, 0, ends) != 0)
		return -1;
	/* If droverd starts none, the first exchange fails at once. */
	(void)child_ask_opener(ends[1]);
	close(ends[1]);
	set_timeout(ends[0], REPLY_S);
	return ends[0];
}

/* Consumes the socket.  *result becomes a descriptor or a negative errno. */
static bool
exchange(int socket, const struct opener_request *request, int *result)
{
	struct store_reply reply;
	int file;

	if (socket == -1)
		return false;
	if (send(socket, request, sizeof(*request), MSG_NOSIGNAL) == -1 ||
	    !store_protocol_receive(socket, &reply, &file)) {
		close(socket);
		return false;
	}
	/* The kernel drops a descriptor if the process has too many. */
	*result = file != -1 ? file : reply.error != 0 ? reply.error : -EMFILE;
	socket = atomic_exchange(&spare, socket);
	if (socket != -1)
		close(socket);
	return true;
}

static int
request_file(enum opener_operation operation, const char *path,
    const char *name)
{
	struct opener_request request = { .operation = operation };
	int result;

	if (str_copy(request.path, sizeof(request.path), path) != 0 ||
	    str_copy(request.name, sizeof(request.name), name) != 0)
		return -ENAMETOOLONG;
	/* The spare opener may have exited. */
	return exchange(atomic_exchange(&spare, -1), &request, &result) ||
	    exchange(start_opener(), &request, &result) ? result : -EACCES;
}

static int
open_file(const char *path)
{
	int file = open(path, O_RDONLY | O_CLOEXEC | O_NONBLOCK | O_NOCTTY);

	return file == -1 ? -errno : file;
}

int
opener_open_gguf(const char *path)
{
	return enabled ? request_file(OPENER_GGUF, path, "") : open_file(path);
}

/* An opener has the same user, so it cannot help with a closed store. */
static int
request_from_store(enum opener_operation operation, const char *store,
    const char *name)
{
	return enabled && access(store, X_OK) == 0 ?
	    request_file(operation, store, name) : -EACCES;
}

int
opener_open_blob(const char *store, const char *digest)
{
	return request_from_store(OPENER_BLOB, store, digest);
}

int
opener_read_manifest(const char *store, const char *model,
    struct manifest_file *file)
{
	int copy = request_from_store(OPENER_MANIFEST, store, model);
	ssize_t length;

	*file = (struct manifest_file){ .bytes = NULL };
	if (copy < 0)
		return copy;
	length = file_load(copy, MANIFEST_BYTES_MAX, &file->bytes);
	close(copy);
	if (length < 0) {
		manifest_free(file);
		return (int)length;
	}
	file->length = (size_t)length;
	return 0;
}

/* The descriptor of a directory or a device is never passed to the router. */
static int
open_regular(const char *path)
{
	struct stat status;
	int file;

	/* Check first too, because opening a device can have side effects. */
	if (stat(path, &status) == 0 && !S_ISREG(status.st_mode))
		return -ENOENT;
	file = open_file(path);
	if (file < 0 || (fstat(file, &status) == 0 && S_ISREG(status.st_mode)))
		return file;
	close(file);
	return -ENOENT;
}

static int
provide_gguf(const char *path)
{
	char magic[sizeof(GGUF_MAGIC)] = "";
	int file = open_regular(path);

	if (file < 0 || (pread(file, magic, sizeof(magic) - 1, 0) > 0 &&
	    strcmp(magic, GGUF_MAGIC) == 0))
		return file;
	close(file);
	return -EBADMSG;
}

static int
provide_blob(const char *store, const char *digest)
{
	char name[BLOB_NAME_BYTES], path[PATH_MAX];

	if (!manifest_blob_name(name, digest))
		return -ENOENT;
	if (str_build(path, sizeof(path), "%s/blobs/%s", store, name) != 0)
		return -ENAMETOOLONG;
	return open_regular(path);
}

static int
copy_to_memory(const void *bytes, size_t length)
{
	int error, copy = memfd_create("manifest", MFD_CLOEXEC);

	if (copy == -1)
		return -errno;
	error = file_write_all(copy, bytes, length);
	if (error == 0 && lseek(copy, 0, SEEK_SET) == 0)
		return copy;
	close(copy);
	return error != 0 ? error : -EIO;
}

static int
provide_manifest(const char *store, const char *model)
{
	struct manifest_file manifest;
	int result = manifest_read_model(&manifest, store, model);

	if (result == 0)
		result = copy_to_memory(manifest.bytes, manifest.length);
	manifest_free(&manifest);
	return result;
}

static int
provide_file(struct opener_request *request)
{
	request->path[sizeof(request->path) - 1] = '\0';
	request->name[sizeof(request->name) - 1] = '\0';
	switch (request->operation) {
	case OPENER_GGUF:
		return provide_gguf(request->path);
	case OPENER_BLOB:
		return provide_blob(request->path, request->name);
	case OPENER_MANIFEST:
		return provide_manifest(request->path, request->name);
	default:
		return -EINVAL;
	}
}

void
opener_serve(int socket)
{
	struct opener_request request;
	struct store_reply reply;
	bool sent = true;
	int file;

	memset(&reply, 0, sizeof(reply));
	set_timeout(socket, STORE_IDLE_S);
	while (sent && recv(socket, &request, sizeof(request), 0) ==
	    sizeof(request)) {
		file = provide_file(&request);
		reply.error = file < 0 ? file : 0;
		sent = store_protocol_send(socket, &reply, file);
		if (file >= 0)
			close(file);
	}
}
