#include "effector/rights/server_store.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <unistd.h>

#include "backend/store_file.h"
#include "backend/store_path.h"
#include "collect/process_table.h"
#include "effector/builtin.h"
#include "effector/rights/parser.h"
#include "effector/rights/path_walk.h"
#include "lib/file.h"
#include "lib/json_get.h"
#include "lib/same_file.h"
#include "lib/str.h"

#define OPEN_DIRECTORY	(O_RDONLY | O_DIRECTORY | O_CLOEXEC)
#define RECORD		"store"
#define RESOLVE_MS	2000

struct environment {
	char	text[131072];
	size_t	length;
};

struct volume {
	int		 root;		/* of the container */
	const char	*inner_path, *path;
};

struct store_call {
	const struct server_store	*store;
	server_store_work		*work;
	void				*context;
	/* The server's root directory, or else the store itself, or -1. */
	int				 start;
};

static void
parse_environment(void *path, const void *input)
{
	const struct environment *environment = input;

	(void)store_path_of_environment(path, SERVER_STORE_PATH_BYTES,
	    environment->text, environment->length, "/root");
}

/* Derive the store's path from the server's environment, as Ollama does. */
static void
read_own_path(pid_t server, char path[SERVER_STORE_PATH_BYTES])
{
	static struct environment environment;

	environment.length = process_read_file(server, "environ",
	    environment.text, sizeof(environment.text));
	memset(path, 0, SERVER_STORE_PATH_BYTES);
	(void)parser_run(parse_environment, &environment, path,
	    SERVER_STORE_PATH_BYTES);
	path[SERVER_STORE_PATH_BYTES - 1] = '\0';
}

/* Return 1 if the server has its own root directory, 0 if not, or an errno. */
static int
is_contained(const struct server_user *user)
{
	struct stat own_root, root;

	if (stat("/", &own_root) != 0 ||
	    fstatat(user->process, "root", &root, 0) != 0)
		return -errno;
	return !is_same_file(&own_root, &root);
}

/* Return true if the requested path leads to the server's own store. */
static bool
leads_to(const char *path, const char *own)
{
	struct stat one, other;

	return strcmp(path, own) == 0 || (stat(path, &one) == 0 &&
	    stat(own, &other) == 0 && is_same_file(&one, &other));
}

/* Like store_file_find(), but fail with -ELOOP at any link. */
static int
find_in_container(const struct server_store *store, int root)
{
	int found = store_file_find(root, store->inner_path);
	struct stat status;

	if (found < 0)
		return found == -ENOTDIR ? -ELOOP : found;
	if (fstat(found, &status) != 0 || !S_ISLNK(status.st_mode))
		return found;
	close(found);
	return -ELOOP;
}

static bool
is_linked_in_container(const struct server_store *store)
{
	int root = server_user_open_root(&store->user), found;

	if (root < 0)
		return false;
	found = find_in_container(store, root);
	if (found >= 0)
		close(found);
	close(root);
	return found == -ELOOP;
}

int
server_store_verify(struct server_store *store, const char *path,
    bool configured)
{
	char own[SERVER_STORE_PATH_BYTES];
	int contained = is_contained(&store->user);
	int error = stat(path, &store->directory) == 0 ? 0 : -errno;

	if (contained < 0)
		return contained;
	if (str_copy(store->path, sizeof(store->path), path) != 0)
		return -ENAMETOOLONG;
	if (configured && !contained)
		return 0;
	read_own_path(store->user.server, own);
	if (own[0] == '\0' || (!contained && !leads_to(path, own)))
		return -EACCES;
	/* From here on, the core cannot change where the path leads. */
	str_set(contained ? store->inner_path : store->path, sizeof(own), own);
	/*
	 * A link in a container may not resolve on the host.  Accept the store,
	 * so that each operation on it reports the link.
	 */
	return contained && error != 0 && !is_linked_in_container(store) ?
	    error : 0;
}

/*
 * Write the volume's real path, or "" if it is not the container's store.  The
 * comparison makes it harmless to follow any link on the host.
 */
static int
write_real_path(void *context, int output)
{
	const struct volume *volume = context;
	int inner = store_file_find(volume->root, volume->inner_path);
	int outer = open(volume->path, O_PATH | O_DIRECTORY | O_CLOEXEC);
	char link[32], path[SERVER_STORE_PATH_BYTES] = "";
	struct stat one, other;

	str_setf(link, sizeof(link), "/proc/self/fd/%d", outer);
	if (inner < 0 || outer == -1 || fstat(inner, &one) != 0 ||
	    fstat(outer, &other) != 0 || !is_same_file(&one, &other) ||
	    readlink(link, path, sizeof(path)) == (ssize_t)sizeof(path))
		memset(path, 0, sizeof(path));
	if (inner >= 0)
		close(inner);
	if (outer != -1)
		close(outer);
	return file_write_all(output, path, sizeof(path));
}

/*
 * Replace a store's path in a container with its real path on the host.  The
 * child keeps root, and exists because the store's file system may hang.
 */
static int
resolve_volume(const struct server_user *user, const char *outer_path,
    char path[SERVER_STORE_PATH_BYTES])
{
	struct volume volume = { .root = server_user_open_root(user),
		.inner_path = path, .path = outer_path };
	const struct server_user root = { .process = -1 };
	int error;

	if (volume.root < 0)
		return volume.root;
	error = server_user_run_fixed(&root, &(struct server_task){
	    .run = write_real_path, .context = &volume,
	    .files = { volume.root }, .timeout_ms = RESOLVE_MS }, path,
	    SERVER_STORE_PATH_BYTES);
	close(volume.root);
	return error;
}

void
server_store_remember_occupant(const char *state,
    const struct config_backend_entry *backend,
    const struct occupant *occupant, const char *volume)
{
	char path[SERVER_STORE_PATH_BYTES];
	struct server_user user;
	int contained;

	if (geteuid() != 0)
		return;
	if (server_user_of_occupant(&user, state, backend, occupant, 0) == 0 &&
	    (contained = is_contained(&user)) >= 0) {
		read_own_path(user.server, path);
		if (!contained || path[0] == '\0' ||
		    resolve_volume(&user, volume, path) == 0)
			server_record_write(state, backend, RECORD, json_pack(
			    "{s:I, s:s, s:b}",
			    "uid", (json_int_t)user.identity.uid,
			    "path", path, "contained", contained));
	}
	server_user_free(&user);
}

void
server_store_remember(const char *state,
    const struct config_backend_entry *backend, const char *volume)
{
	struct occupant occupant;

	if (geteuid() != 0)
		return;
	occupant = occupant_find(backend);
	server_store_remember_occupant(state, backend, &occupant, volume);
}

/* The record counts only for the user whose server it describes. */
static int
recall_store(struct server_store *store, const char *state,
    const struct config_backend_entry *backend, const char *path)
{
	json_t *record = server_record_read(state, backend, RECORD);
	bool matches;

	store->refuses_links = json_get_flag(record, "contained");
	matches = str_copy(store->path, sizeof(store->path),
	    json_get_text(record, "path")) == 0 &&
	    store->path[0] == '/' && leads_to(path, store->path) &&
	    json_get_integer(record, "uid") == store->user.identity.uid;
	json_decref(record);
	return matches ? 0 : -EACCES;
}

/* An effector that is not root has only its own rights to offer. */
static int
use_own_rights(struct server_store *store, const char *path)
{
	if (str_copy(store->path, sizeof(store->path), path) != 0)
		return -ENAMETOOLONG;
	return server_user_of_owner(&store->user, &(struct owner){ 0 });
}

int
server_store_find(struct server_store *store, const char *state,
    const struct config_backend_entry *backend, const char *path,
    bool configured)
{
	int error;

	*store = (struct server_store){ .user.process = -1 };
	if (geteuid() != 0)
		return use_own_rights(store, path);
	error = server_user_find(&store->user, state, backend, 0);
	if (error != 0)
		return error;
	if (store->user.server != 0)
		return server_store_verify(store, path, configured);
	return recall_store(store, state, backend, path);
}

static int
find_without_links(const char *path)
{
	int root = open("/", O_PATH | O_CLOEXEC), found;

	if (root == -1)
		return -errno;
	found = store_file_find(root, path);
	close(root);
	return found;
}

int
server_store_of_path(struct server_store *store, const char *path)
{
	struct stat blobs;
	int found, error;

	*store = (struct server_store){ .user.process = -1 };
	if (geteuid() != 0)
		return use_own_rights(store, path);
	if (str_copy(store->path, sizeof(store->path), path) != 0)
		return -ENAMETOOLONG;
	store->refuses_links = true;
	found = find_without_links(path);
	if (found < 0)
		return found;
	error = fstatat(found, "blobs", &blobs, AT_SYMLINK_NOFOLLOW) == 0 ?
	    server_user_of_file(&store->user, &blobs) : -errno;
	close(found);
	return error;
}

void
server_store_close(struct server_store *store)
{
	server_user_free(&store->user);
}

static int
open_directory(int parent, const char *path)
{
	int directory = openat(parent, path, OPEN_DIRECTORY);

	return directory == -1 ? -errno : directory;
}

/* Open a directory, unless it is another one than the verified store. */
static int
open_expected(const struct server_store *store, int parent, const char *path)
{
	int directory = open_directory(parent, path);
	struct stat status;

	if (directory < 0)
		return -EACCES;
	if (fstat(directory, &status) == 0 &&
	    is_same_file(&status, &store->directory))
		return directory;
	close(directory);
	return -EPERM;
}

/*
 * The user of a container may be root, and may be unable to reach its volume on
 * the host.  Its store is therefore opened from the container's own root, where
 * a link would be resolved against the wrong root.
 */
static int
open_in_container(const struct server_store *store, int root)
{
	int directory, found = find_in_container(store, root);

	if (found < 0)
		return found == -EACCES || found == -ELOOP ? found : -EPERM;
	directory = open_expected(store, found, ".");
	close(found);
	return directory;
}

/*
 * A service can have mounts of its own.  With DynamicUser=, only they lead its
 * user past the closed directory /var/lib/private.
 */
static int
open_store(const struct server_store *store, int start)
{
	int directory;

	if (store->user.server == 0 && start != -1)
		return open_directory(start, ".");
	if (store->inner_path[0] != '\0')
		return open_in_container(store, start);
	directory = open_directory(AT_FDCWD, store->path);
	if (directory != -EACCES || start == -1)
		return directory;
	return open_expected(store, start,
	    store->path + strspn(store->path, "/"));
}

static int
run_call(void *context, int output)
{
	const struct store_call *call = context;
	int directory = open_store(call->store, call->start);

	if (directory < 0)
		return directory;
	if (call->start != -1)
		close(call->start);
	return call->work(directory, call->context, output);
}

/*
 * Without the mounts of its server, a user may be unable to reach the store.
 * Root therefore opens it, if this user owns it and no user's link leads there.
 */
static int
find_owned_directory(const struct server_store *store)
{
	struct path_owners owners;
	int found = path_walk(store->path, &owners);
	struct stat status;

	if (found < 0)
		return -1;
	if (fstat(found, &status) == 0 &&
	    status.st_uid == store->user.identity.uid)
		return found;
	close(found);
	return -1;
}

int
server_store_run(const struct server_store *store, server_store_work *work,
    const struct server_task *task)
{
	struct store_call call = { .store = store, .work = work,
		.context = task->context, .start = -1 };
	struct server_task outer = *task;
	size_t count = 0;
	int error;

	if (store->user.server != 0 || store->refuses_links) {
		call.start = store->user.server != 0 ?
		    server_user_open_root(&store->user) :
		    find_without_links(store->path);
		if (call.start < 0)
			return store->user.server != 0 ? -ESRCH : call.start;
	} else if (geteuid() == 0)
		call.start = find_owned_directory(store);
	while (outer.files[count] != 0)
		count++;
	outer.files[count] = call.start;
	outer.run = run_call;
	outer.context = &call;
	error = server_user_run(&store->user, &outer);
	if (call.start != -1)
		close(call.start);
	return error;
}
