#include "parent/lend.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <signal.h>
#include <stddef.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/prctl.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>

#include "lib/file.h"
#include "lib/hash.h"
#include "lib/spawn.h"
#include "lib/str.h"
#include "parent/run.h"
#include "process/child.h"
#include "process/grant.h"
#include "process/log.h"

#define NAME_CONFIGURATION	"drover.conf"
#define NAME_IDENTITY		"cluster/node.pem"
#define PATH_ROOM		(CONFIG_PATH_BYTES + 80)
/* How long to wait for the copying process, which may hang. */
#define COPY_MS			2000

/*
 * Give RUNTIME/router to a user.  RUNTIME is not owned by root, so symbolic
 * links must not be followed.
 */
static int
give_directory(const char *runtime, uid_t uid, gid_t gid)
{
	char path[PATH_ROOM];
	struct stat status;
	int fd, error = 0;

	str_setf(path, sizeof(path), "%s/" GRANT_DIRECTORY, runtime);
	fd = open(path, O_RDONLY | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC);
	if (fd == -1)
		return -errno;
	/* The router could not replace a router.seg of another user. */
	if (fstatat(fd, "router.seg", &status, AT_SYMLINK_NOFOLLOW) == 0 &&
	    status.st_uid != uid)
		(void)unlinkat(fd, "router.seg", 0);
	if (fchown(fd, uid, gid) != 0 || fchmod(fd, 0750) != 0)
		error = -errno;
	close(fd);
	return error;
}

static int
make_directory(const char *path, mode_t mode)
{
	return mkdir(path, mode) == 0 || errno == EEXIST ? 0 : -errno;
}

/* Link a name in the router's directory to the same name in STATE. */
static int
link_to_state(const struct lend *lend, const char *name)
{
	char path[PATH_ROOM], target[PATH_ROOM];

	str_setf(path, sizeof(path), "%s/%s", lend->directory, name);
	str_setf(target, sizeof(target), "%s/%s", lend->state, name);
	(void)unlink(path);
	return symlink(target, path) == 0 ? 0 : -errno;
}

/* Create a directory in which the router may create files. */
static int
open_directory(const struct lend *lend, const char *parent, const char *name)
{
	char path[PATH_ROOM];
	int error;

	str_setf(path, sizeof(path), "%s/%s", parent, name);
	error = make_directory(path, 0700);
	return error != 0 ? error : grant(path, lend->router->uid, GRANT_READ |
	    GRANT_WRITE | GRANT_SEARCH);
}

/* Create such a directory in STATE, and link to it. */
static int
share_directory(const struct lend *lend, const char *name)
{
	int error = open_directory(lend, lend->state, name);

	return error == 0 ? link_to_state(lend, name) : error;
}

/* Create the router's directories.  Call this as the service's user. */
static int
make_directories(struct lend *lend, const char *runtime)
{
	uid_t router = lend->router->uid;
	char path[PATH_ROOM];
	int error;

	/* Remove a segment left by a router that ran as the service's user. */
	str_setf(path, sizeof(path), "%s/router.seg", runtime);
	(void)unlink(path);
	str_setf(path, sizeof(path), "%s/" GRANT_DIRECTORY, runtime);
	error = make_directory(path, 0750);
	if (error == 0)
		error = make_directory(lend->directory, 0700);
	str_setf(path, sizeof(path), "%s/cluster", lend->directory);
	if (error == 0)
		error = make_directory(path, 0700);
	if (error == 0)
		error = grant(path, router, GRANT_SEARCH);
	if (error == 0)
		error = grant(lend->directory, router, GRANT_SEARCH);
	if (error == 0)
		error = grant(runtime, router, GRANT_SEARCH);
	if (error == 0)
		error = grant(lend->state, router, GRANT_SEARCH);
	if (error == 0)
		error = share_directory(lend, GRANT_DOWNLOADS);
	if (error == 0)
		error = share_directory(lend, GRANT_USAGE);
	if (error == 0)
		error = open_directory(lend, runtime, GRANT_RECENT);
	return error == 0 ? link_to_state(lend, "access.log") : error;
}

/* Test access as the router's user, whom a parent directory may exclude. */
static int
try_as_router(const struct lend *lend, const char *runtime)
{
	char path[PATH_ROOM];
	int error = identity_borrow(lend->router);

	if (error != 0)
		return error;
	str_setf(path, sizeof(path), "%s/" GRANT_DIRECTORY, runtime);
	if (faccessat(AT_FDCWD, path, R_OK | W_OK | X_OK, AT_EACCESS) != 0 ||
	    faccessat(AT_FDCWD, lend->log, W_OK, AT_EACCESS) != 0)
		error = -errno;
	identity_return();
	return error;
}

int
lend_begin(struct lend *lend, const char *runtime, const char *state,
    const struct process_identity *owner, const struct process_identity *router)
{
	memset(lend, 0, offsetof(struct lend, files));
	lend->copier = -1;
	lend->owner = owner;
	lend->router = router;
	lend->state = state;
	str_setf(lend->directory, sizeof(lend->directory), "%s/lent", runtime);
	str_setf(lend->configuration, sizeof(lend->configuration),
	    "%s/" NAME_CONFIGURATION, lend->directory);
	str_setf(lend->log, sizeof(lend->log), "%s/access.log", state);
	return lend_restore(lend, runtime);
}

int
lend_restore(struct lend *lend, const char *runtime)
{
	int error = identity_borrow(lend->owner);

	if (error != 0)
		return error;
	error = make_directories(lend, runtime);
	identity_return();
	if (error == 0)
		error = give_directory(runtime, lend->router->uid,
		    lend->owner->gid);
	if (error != 0)
		return error;
	lend_poll(lend);
	return try_as_router(lend, runtime);
}

void
lend_nothing(const char *runtime, const struct process_identity *owner)
{
	int error = give_directory(runtime, owner->uid, owner->gid);

	if (error != 0 && error != -ENOENT)
		log_warnx("%s/" GRANT_DIRECTORY ": %s", runtime,
		    strerror(-error));
}

/*
 * Atomically install a file.  Access is granted before the rename, so that the
 * router never finds a file that it cannot read.  file_replace() has no
 * hook for that.
 */
static int
install_file(const struct lend *lend, const char *new, const char *path,
    int error)
{
	if (error == 0)
		error = grant(new, lend->router->uid, GRANT_READ);
	if (error == 0 && rename(new, path) != 0)
		error = -errno;
	if (error != 0)
		(void)unlink(new);
	return error;
}

static int
copy_file(const struct lend *lend, int from, const char *path)
{
	char new[PATH_ROOM + 8];
	int to, error;

	str_setf(new, sizeof(new), "%s.new", path);
	to = open(new, O_WRONLY | O_CREAT | O_TRUNC | O_NOFOLLOW | O_CLOEXEC,
	    0600);
	error = to == -1 ? -errno : file_copy(from, to);
	if (to != -1 && close(to) != 0 && error == 0)
		error = -errno;
	return install_file(lend, new, path, error);
}

/*
 * Open a file's source.  The core's node.pem is lent only if there is no
 * router.pem.  The core writes router.pem before it takes a new key, so opening
 * the files in the opposite order guarantees that the new key is never lent.
 */
static int
open_source(const struct lend *lend, const struct lent *lent)
{
	char path[PATH_ROOM];
	int fd = broker_open(lent->source, lend->owner), router;

	if (fd < 0 || strcmp(lent->name, NAME_IDENTITY) != 0)
		return fd;
	str_setf(path, sizeof(path), "%s/cluster/router.pem", lend->state);
	router = broker_open(path, lend->owner);
	if (router == -ENOENT)
		return fd;
	close(fd);
	return router;
}

static void
refresh_copy(const struct lend *lend, struct lent *lent)
{
	struct lent_seen *seen = &lent->seen;
	char path[PATH_ROOM];
	struct stat status = { 0 };
	int from = open_source(lend, lent);
	int error = from < 0 ? from : fstat(from, &status) != 0 ? -errno : 0;

	str_setf(path, sizeof(path), "%s/%s", lend->directory, lent->name);
	if (error == 0 && (status.st_ino != seen->inode ||
	    status.st_mtim.tv_sec != seen->changed.tv_sec ||
	    status.st_mtim.tv_nsec != seen->changed.tv_nsec))
		error = copy_file(lend, from, path);
	else if (error == -ENOENT)
		(void)unlink(path);
	if (from >= 0)
		close(from);
	/* Missing cluster files are normal on a standalone node. */
	if (error != 0 && error != seen->error && !(error == -ENOENT &&
	    str_has_prefix(lent->name, "cluster/")))
		log_warnx("router: %s: %s", lent->source, strerror(-error));
	seen->error = error;
	seen->inode = error == 0 ? status.st_ino : 0;
	seen->changed = status.st_mtim;
}

/* The copier may hang, so it must not hold the parent's locks or sockets. */
static _Noreturn void
run_copier(struct lend *lend, pid_t parent, int response)
{
	struct lent_seen seen[LEND_FILES_MAX];
	size_t i, bytes = (lend->count - LEND_OWN) * sizeof(seen[0]);

	if (dup2(response, STDIN_FILENO) == -1)
		_exit(1);
	spawn_close_range(STDERR_FILENO + 1, ~0U);
	if (identity_borrow(lend->owner) != 0)
		_exit(1);
	for (i = LEND_OWN; i < lend->count; i++) {
		/* Each change of user clears the parent-death signal. */
		if (prctl(PR_SET_PDEATHSIG, SIGKILL) == -1 ||
		    getppid() != parent)
			_exit(1);
		refresh_copy(lend, &lend->files[i]);
		seen[i - LEND_OWN] = lend->files[i].seen;
	}
	_exit(write(STDIN_FILENO, seen, bytes) == (ssize_t)bytes ? 0 : 1);
}

static void
start_copier(struct lend *lend)
{
	pid_t pid, parent = getpid();
	int ends[2];

	/* A pipe might deliver the results in parts. */
	if (socketpair(AF_UNIX, SOCK_SEQPACKET | SOCK_CLOEXEC, 0, ends) != 0)
		return;
	pid = fork();
	if (pid == 0)
		run_copier(lend, parent, ends[1]);
	close(ends[1]);
	if (pid == -1)
		close(ends[0]);
	else
		lend->copier = ends[0];
	lend->copying = pid;
}

/* Kill a hung copier, so that it cannot install a stale file later. */
static void
stop_copier(struct lend *lend)
{
	if (lend->copier != -1) {
		close(lend->copier);
		if (waitpid(lend->copying, NULL, WNOHANG) == 0)
			(void)kill(lend->copying, SIGKILL);
	}
	lend->copier = -1;
}

/* Collect the copier's results.  Returns false if it is still running. */
static bool
collect_copier(struct lend *lend, int wait_ms)
{
	struct pollfd slot = { .fd = lend->copier, .events = POLLIN };
	struct lent_seen seen[LEND_FILES_MAX];
	ssize_t length;
	size_t i;

	if (lend->copier == -1)
		return true;
	if (poll(&slot, 1, wait_ms) != 1)
		return false;
	length = read(lend->copier, seen, sizeof(seen));
	for (i = 0; length > 0 && i < (size_t)length / sizeof(seen[0]); i++)
		lend->files[LEND_OWN + i].seen = seen[i];
	stop_copier(lend);
	return true;
}

/* Reset log_inode on creation, since the new file may reuse the old inode. */
static int
open_log(struct lend *lend)
{
	const int flags = O_WRONLY | O_APPEND | O_NONBLOCK | O_NOFOLLOW |
	    O_CLOEXEC;
	int fd = open(lend->log, flags);

	if (fd != -1 || errno != ENOENT)
		return fd;
	lend->log_inode = 0;
	return open(lend->log, flags | O_CREAT, 0640);
}

/* Create and rotate the access log.  The router can only write to it. */
static int
maintain_access_log(struct lend *lend)
{
	char previous[PATH_ROOM];
	struct stat status;
	int fd = open_log(lend), error;

	if (fd == -1)
		return -errno;
	error = fstat(fd, &status) == 0 ? 0 : -errno;
	close(fd);
	if (error == 0 &&
	    status.st_size >= CHILD_ACCESS_BYTES_MAX(lend->store_bytes)) {
		str_setf(previous, sizeof(previous), "%s.1", lend->log);
		return rename(lend->log, previous) == 0 ?
		    maintain_access_log(lend) :
		    -errno;
	}
	if (error == 0 && status.st_ino != lend->log_inode)
		error = grant(lend->log, lend->router->uid, GRANT_WRITE);
	if (error == 0)
		lend->log_inode = status.st_ino;
	return error;
}

void
lend_poll(struct lend *lend)
{
	size_t i;

	if (identity_borrow(lend->owner) != 0)
		return;
	for (i = 0; i < lend->count && i < LEND_OWN; i++)
		refresh_copy(lend, &lend->files[i]);
	/* Ignore errors, because the router logs them when it writes. */
	(void)maintain_access_log(lend);
	identity_return();
	if (collect_copier(lend, 0) && lend->count > LEND_OWN)
		start_copier(lend);
}

static struct lent *
add_file(struct lend *lend, const char *name, const char *source)
{
	struct lent *lent = &lend->files[lend->count++];

	memset(lent, 0, sizeof(*lent));
	str_set(lent->name, sizeof(lent->name), name);
	str_set(lent->source, sizeof(lent->source), source);
	return lent;
}

/* A file name setting that is temporarily pointed at the file's copy. */
struct told_copy {
	char	**parameter;
	char	 *own;
	char	  path[PATH_ROOM];
};

static void
redirect_setting(struct lend *lend, struct told_copy *told, char **parameter,
    const char *name)
{
	told->parameter = parameter;
	told->own = *parameter;
	if (told->own[0] == '\0')
		return;
	str_setf(told->path, sizeof(told->path), "%s/%s", lend->directory,
	    add_file(lend, name, told->own)->name);
	*parameter = told->path;
}

/*
 * Name a copy after its source.  With numbered copies, a reload that reorders
 * the servers would make the router send one server the key of another.
 */
static void
format_name(char name[32], const char *kind, const char *source,
    const char *ending)
{
	str_setf(name, 32, "%s-%016llx.%s", kind,
	    (unsigned long long)hash_string(HASH_START, source),
	    ending);
}

static size_t
redirect_settings(struct lend *lend, struct config *config,
    struct told_copy told[LEND_FILES_MAX])
{
	size_t i, count = 0, keys = 0;
	char name[32], **file;

	redirect_setting(lend, &told[count++], &config->router.certificate,
	    "router.crt");
	redirect_setting(lend, &told[count++], &config->router.key,
	    "router.key");
	redirect_setting(lend, &told[count++], &config->router.jwks,
	    "router.jwks");
	for (i = 0; i < config->certificate_count &&
	    i < LEND_CERTIFICATES_MAX; i++) {
		str_setf(name, sizeof(name), "%zu.crt", i);
		redirect_setting(lend, &told[count++],
		    &config->certificates[i].certificate, name);
		str_setf(name, sizeof(name), "%zu.key", i);
		redirect_setting(lend, &told[count++],
		    &config->certificates[i].key, name);
	}
	for (i = 0; i < 2 * config->backend_count &&
	    keys < LEND_KEYS_MAX; i++) {
		file = i % 2 == 0 ? &config->backends[i / 2].key_file :
		    &config->backends[i / 2].ca;
		if ((*file)[0] == '\0')
			continue;
		keys++;
		format_name(name, "backend", *file, i % 2 == 0 ? "key" : "crt");
		redirect_setting(lend, &told[count++], file, name);
	}
	for (i = 0; i < config->peer_count && i < LEND_PEERS_MAX; i++) {
		format_name(name, "peer", config->peers[i].key_file, "key");
		redirect_setting(lend, &told[count++],
		    &config->peers[i].key_file, name);
	}
	return count;
}

/* Omit the receivers and the secrets that the router does not need. */
static int
print_router_config(const struct config *config, FILE *stream)
{
	struct config told = *config;
	size_t i;
	int error;

	told.notify_count = 0;
	told.backends = calloc(config->backend_count + 1,
	    sizeof(*told.backends));
	if (told.backends == NULL)
		return -ENOMEM;
	for (i = 0; i < config->backend_count; i++) {
		told.backends[i] = config->backends[i];
		/* The router needs the credentials, which are not printed. */
		if (told.backends[i].url_secret != NULL)
			told.backends[i].url = told.backends[i].url_secret;
		told.backends[i].url_secret = NULL;
	}
	error = config_print_redacted(&told, stream);
	free(told.backends);
	return error;
}

static int
write_configuration(const struct lend *lend, const struct config *config)
{
	char new[PATH_ROOM];
	FILE *stream;
	int error;

	str_setf(new, sizeof(new), "%s.new", lend->configuration);
	stream = fopen(new, "we");
	if (stream == NULL)
		return -errno;
	error = print_router_config(config, stream);
	if (fclose(stream) != 0 && error == 0)
		error = -errno;
	return install_file(lend, new, lend->configuration, error);
}

/* Static files are public and are not copied, so just check access to them. */
static void
check_files(const struct lend *lend, const char *directory)
{
	if (directory[0] == '\0' || identity_borrow(lend->router) != 0)
		return;
	if (faccessat(AT_FDCWD, directory, R_OK | X_OK, AT_EACCESS) != 0)
		log_warnx("router.files: %s: %s; the router runs as a "
		    "separate user, so make the files readable by other users",
		    directory, strerror(errno));
	identity_return();
}

void
lend_configuration(struct lend *lend, struct config *config)
{
	static struct told_copy told[LEND_FILES_MAX];
	char source[PATH_ROOM];
	size_t i, count;
	int error;

	stop_copier(lend);
	lend->count = 0;
	lend->store_bytes = config->store.size_bytes;
	str_setf(source, sizeof(source), "%s/cluster/ca.crt", lend->state);
	add_file(lend, "cluster/ca.crt", source);
	str_setf(source, sizeof(source), "%s/cluster/node.pem", lend->state);
	add_file(lend, NAME_IDENTITY, source);
	count = redirect_settings(lend, config, told);
	error = identity_borrow(lend->owner);
	if (error == 0) {
		error = write_configuration(lend, config);
		identity_return();
	}
	for (i = 0; i < count; i++)
		*told[i].parameter = told[i].own;
	if (error != 0 && error != lend->error)
		log_warnx("%s: %s", lend->configuration, strerror(-error));
	lend->error = error;
	lend->prune_countdown = error == 0 ? LEND_PRUNE_CALLS : 0;
	/* The caller retries later. */
	if (error != 0)
		return;
	check_files(lend, config->router.files);
	lend_poll(lend);
	/* Wait for the copies, because the router is about to read them. */
	(void)collect_copier(lend, COPY_MS);
}

/* Match by prefix, because the copier may be writing NAME.new. */
static bool
is_in_use(const struct lend *lend, const char *name)
{
	for (size_t i = 0; i < lend->count; i++)
		if (str_has_prefix(name, lend->files[i].name))
			return true;
	return str_has_prefix(name, NAME_CONFIGURATION);
}

static void
remove_unused(const struct lend *lend, DIR *directory)
{
	const struct dirent *entry;
	int fd = dirfd(directory);
	struct stat status;

	while ((entry = readdir(directory)) != NULL) {
		if (is_in_use(lend, entry->d_name) || fstatat(fd, entry->d_name,
		    &status, AT_SYMLINK_NOFOLLOW) != 0)
			continue;
		if (S_ISREG(status.st_mode) &&
		    unlinkat(fd, entry->d_name, 0) != 0)
			log_warn("cannot remove %s/%s", lend->directory,
			    entry->d_name);
	}
}

void
lend_prune(struct lend *lend)
{
	DIR *directory;

	if (lend->prune_countdown == 0 || --lend->prune_countdown > 0 ||
	    identity_borrow(lend->owner) != 0)
		return;
	directory = opendir(lend->directory);
	if (directory != NULL) {
		remove_unused(lend, directory);
		closedir(directory);
	}
	identity_return();
}
