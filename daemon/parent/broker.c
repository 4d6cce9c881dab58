#include "parent/run.h"

#include <errno.h>
#include <fcntl.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/un.h>
#include <unistd.h>

#include "lib/file.h"
#include "lib/hash.h"
#include "lib/protected.h"
#include "lib/spawn.h"
#include "lib/str.h"
#include "process/log.h"

#define LINKS_MAX	8

/*
 * Check every component of the path, and the targets of its symbolic links.  A
 * user who controlled one of them could make root read any file.
 */
static bool
is_controlled_by_root(const char *path, int links)
{
	char prefix[PATH_MAX], target[PATH_MAX], *name;
	struct stat status;
	size_t end = 0;
	ssize_t length;

	while (path[end] != '\0') {
		end += 1 + strcspn(path + end + 1, "/");
		if (str_build(prefix, sizeof(prefix), "%.*s", (int)end,
		    path) != 0 || lstat(prefix, &status) != 0 ||
		    status.st_uid != 0)
			return false;
		length = readlink(prefix, target, sizeof(target));
		if (length == -1) {
			/* In a sticky directory, root's entries are safe. */
			if ((status.st_mode & 022) != 0 &&
			    (status.st_mode & S_ISVTX) == 0)
				return false;
			continue;
		}
		name = target[0] == '/' ? prefix : strrchr(prefix, '/') + 1;
		if (links == LINKS_MAX || name - prefix + length >= PATH_MAX)
			return false;
		*(char *)mempcpy(name, target, (size_t)length) = '\0';
		if (!is_controlled_by_root(prefix, links + 1))
			return false;
	}
	return true;
}

int
broker_open(const char *path, const struct process_identity *owner)
{
	const int flags = O_RDONLY | O_NONBLOCK | O_NOCTTY | O_CLOEXEC;
	int fd = open(path, flags);

	if (fd != -1 || errno != EACCES)
		return fd != -1 ? fd : -errno;
	identity_return();
	if (is_controlled_by_root(path, 0))
		fd = open(path, flags);
	/* The caller must not continue as root. */
	if (identity_borrow(owner) != 0)
		abort();
	return fd != -1 ? fd : -EACCES;
}

int
broker_listen(const char *runtime, const struct process_identity *owner)
{
	struct sockaddr_un address = { .sun_family = AF_UNIX };
	char directory[PATH_MAX];
	int fd;

	str_setf(directory, sizeof(directory), "%s/protected", runtime);
	if (str_build(address.sun_path, sizeof(address.sun_path), "%s/s",
	    directory) != 0 || identity_borrow(owner) != 0)
		return -1;
	(void)mkdir(directory, 0700);
	(void)unlink(address.sun_path);
	fd = socket(AF_UNIX, SOCK_SEQPACKET | SOCK_CLOEXEC | SOCK_NONBLOCK, 0);
	if (bind(fd, (struct sockaddr *)&address, sizeof(address)) != 0 ||
	    listen(fd, SOMAXCONN) != 0 ||
	    setenv(PROTECTED_ENVIRONMENT, address.sun_path, 1) != 0) {
		log_warn("cannot listen on %s", address.sun_path);
		close(fd);
		fd = -1;
	}
	identity_return();
	return fd;
}

static bool
is_same_path(const char *path, const void *wanted)
{
	return strcmp(path, wanted) == 0;
}

/* The core reloads first, so it may ask for a file that was just added. */
static bool
is_named(const struct settings *settings, const char *path)
{
	struct config_errors errors = { 0 };
	struct config *edited;

	return config_count_files(settings->config, is_same_path, path) > 0 ||
	    (config_load(&edited, settings->path, &errors) == 0 &&
	    config_count_files(edited, is_same_path, path) > 0);
}

void
broker_accept(int listener, const struct settings *settings,
    const char *runtime, const struct process_identity *owner)
{
	char path[CONFIG_PATH_BYTES] = "", copy[PATH_MAX], new[PATH_MAX + 8];
	int from = -1, client = accept4(listener, NULL, NULL, SOCK_CLOEXEC);

	if (client == -1)
		return;
	if (fork() != 0) {
		close(client);
		return;
	}
	alarm(PROTECTED_TIMEOUT_S);
	if (dup2(client, STDIN_FILENO) == -1)
		_exit(1);
	spawn_close_range(STDERR_FILENO + 1, ~0U);
	if (recv(STDIN_FILENO, path, sizeof(path) - 1, 0) <= 0)
		_exit(1);
	/* The configuration can run commands as root, so it is trusted. */
	if (strcmp(path, settings->path) == 0)
		from = open(path, O_RDONLY);
	else if (is_named(settings, path) && identity_borrow(owner) == 0)
		from = broker_open(path, owner);
	if (from < 0 || seteuid(0) != 0 || identity_assume(owner) != 0)
		_exit(1);
	str_setf(copy, sizeof(copy), "%s/protected/%016llx", runtime,
	    (unsigned long long)hash_string(HASH_START, path));
	str_setf(new, sizeof(new), "%s.XXXXXX", copy);
	if (file_copy(from, mkstemp(new)) == 0 && rename(new, copy) == 0)
		(void)send(STDIN_FILENO, copy, strlen(copy) + 1, 0);
	_exit(unlink(new) == 0);
}

static bool
report_unreadable(const char *path, const void *owner)
{
	int fd;

	if (identity_borrow(owner) != 0)
		return false;
	fd = broker_open(path, owner);
	identity_return();
	if (fd >= 0)
		close(fd);
	else
		fprintf(stderr, "%s: the service cannot read this file: %s; "
		    "give it to the service's user, or to root in directories "
		    "that only root can write to\n", path, strerror(-fd));
	return fd < 0;
}

/* Operators' consoles read peers[].ca too, so the router gets no copy of it. */
static bool
report_private_ca(const char *ca, const struct process_identity *router)
{
	bool denied;

	if (ca[0] == '\0' || identity_borrow(router) != 0)
		return false;
	denied = faccessat(AT_FDCWD, ca, R_OK, AT_EACCESS) != 0;
	identity_return();
	if (denied)
		fprintf(stderr, "%s: the router cannot read peers[].ca; make "
		    "the file and its directories readable by all users\n", ca);
	return denied;
}

int
broker_check(const char *file, const char *user, const char *router_user)
{
	struct process_identity owner = { 0 }, other = { 0 };
	struct config_errors errors = { 0 };
	struct config *config;
	int count = 0;

	if (config_load(&config, file, &errors) == 0 &&
	    identity_find(&owner, user) == 0)
		count = config_count_files(config, report_unreadable, &owner);
	if (config != NULL && count == 0 && strcmp(router_user, user) != 0 &&
	    identity_find(&other, router_user) == 0)
		for (size_t i = 0; i < config->peer_count; i++)
			count += report_private_ca(config->peers[i].ca, &other);
	identity_free(&other);
	identity_free(&owner);
	config_errors_free(&errors);
	config_free(config);
	return count;
}
