#include "collect/runner_model.h"

#include <linux/openat2.h>

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <stdio.h>
#include <string.h>
#include <sys/syscall.h>
#include <sys/uio.h>
#include <unistd.h>

#include "collect/backend.h"

#define BLOB_MARK	"/blobs/sha256-"
#define MANIFEST_BYTES	8192

/* Older kernel headers lack this flag, and older kernels reject it. */
#ifndef RESOLVE_CACHED
#define RESOLVE_CACHED	0x20
#endif

/*
 * Read a file only from the kernel's caches, because the caller's event loop
 * must not wait for a stalled disk.  Ollama reads every manifest whenever it
 * lists its models, which keeps them cached.
 */
static bool
read_cached(int root, const char *path, char text[MANIFEST_BYTES])
{
	struct open_how how = { .flags = O_RDONLY | O_CLOEXEC | O_NONBLOCK,
		.resolve = RESOLVE_CACHED | RESOLVE_IN_ROOT };
	struct iovec buffer = { text, MANIFEST_BYTES - 1 };
	int fd = (int)syscall(__NR_openat2, root, path, &how, sizeof(how));
	ssize_t length;

	if (fd < 0)
		return false;
	length = preadv2(fd, &buffer, 1, 0, RWF_NOWAIT);
	/* Some file systems, such as tmpfs, do not support the flag. */
	if (length < 0 && errno == EOPNOTSUPP)
		length = preadv(fd, &buffer, 1, 0);
	close(fd);
	text[length > 0 ? length : 0] = '\0';
	return length > 0;
}

/* A name is [[HOST/]NAMESPACE/]MODEL:TAG, and the tag is the file name. */
static bool
make_manifest_path(char path[PATH_MAX], const char *store, size_t store_length,
    const char *name)
{
	const char *slash = strchr(name, '/'), *tag = strrchr(name, ':');
	const char *defaults = slash == NULL ? "registry.ollama.ai/library/" :
	    slash == strrchr(name, '/') ? "registry.ollama.ai/" : "";

	return tag != NULL && strstr(name, "..") == NULL &&
	    snprintf(path, PATH_MAX, "%.*s/manifests/%s%.*s/%s",
	    (int)store_length, store, defaults, (int)(tag - name), name,
	    tag + 1) < PATH_MAX;
}

/*
 * If the process's root directory is inaccessible, assume that it is the
 * host's root directory.
 */
static int
open_root(int pid)
{
	char path[64];
	int root;

	snprintf(path, sizeof(path), "/proc/%d/root", pid);
	root = open(path, O_PATH | O_CLOEXEC);
	return root >= 0 ? root : open("/", O_PATH | O_CLOEXEC);
}

const char *
runner_model_find(int pid, const char *blob, const struct backend_model *models,
    size_t count)
{
	const char *mark = strstr(blob, BLOB_MARK), *found = NULL;
	char path[PATH_MAX], text[MANIFEST_BYTES];
	size_t i, matches = 0;
	int root;

	if (mark == NULL || (root = open_root(pid)) < 0)
		return NULL;
	for (i = 0; i < count && matches < 2; i++)
		if (make_manifest_path(path, blob, (size_t)(mark - blob),
		    models[i].name) && read_cached(root, path, text) &&
		    strstr(text, mark + strlen(BLOB_MARK)) != NULL) {
			found = models[i].name;
			matches++;
		}
	close(root);
	return matches == 1 ? found : NULL;
}
