#include "effector/log_source.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "collect/holder.h"
#include "collect/process_table.h"
#include "effector/occupant.h"
#include "lib/str.h"
#include "process/identity.h"

/*
 * Open a regular file.  Returns 0 or a negative errno.  This may run as root,
 * so callers pass O_NOFOLLOW for paths that others control.
 */
static int
open_file(struct log_source *source, const char *path, const char *shown,
    int flags)
{
	struct stat status;
	int error;

	source->file = open(path, O_RDONLY | O_NONBLOCK | O_NOCTTY |
	    O_CLOEXEC | flags);
	if (source->file == -1)
		return -errno;
	error = fstat(source->file, &status) != 0 ? -errno :
	    S_ISREG(status.st_mode) ? 0 : -EINVAL;
	if (error != 0) {
		close(source->file);
		source->file = -1;
	}
	str_copy(source->name, sizeof(source->name), shown);
	return error;
}

/* Reopen the descriptor "held" with the privileges of the process's user. */
static bool
reopen_as_user(struct log_source *source, int held, int pid, const char *shown)
{
	struct process_identity identity;
	bool borrowed, taken = false;
	char path[64];

	if (identity_of_process(&identity, pid) != 0)
		return false;
	snprintf(path, sizeof(path), "/proc/self/fd/%d", held);
	borrowed = identity.uid != geteuid();
	if (!borrowed || identity_borrow(&identity) == 0) {
		taken = open_file(source, path, shown, 0) == 0;
		if (borrowed)
			identity_return();
	}
	identity_free(&identity);
	return taken;
}

/*
 * Open the file that a process writes to through fd.  Having a descriptor does
 * not prove the right to read, since anyone can open any file with O_PATH.
 */
static bool
open_output(struct log_source *source, int pid, int fd)
{
	char path[64], shown[sizeof(source->name)];
	struct stat link, status;
	bool taken = false;
	ssize_t length;
	int held;

	snprintf(path, sizeof(path), "/proc/%d/fd/%d", pid, fd);
	length = readlink(path, shown, sizeof(shown) - 1);
	/* The link's mode reflects the descriptor's access mode. */
	if (length <= 0 || lstat(path, &link) != 0 ||
	    (link.st_mode & S_IWUSR) == 0)
		return false;
	shown[length] = '\0';
	held = open(path, O_PATH | O_CLOEXEC);
	if (held == -1)
		return false;
	if (fstat(held, &status) == 0 && S_ISREG(status.st_mode)) {
		taken = reopen_as_user(source, held, pid, shown);
		source->closed = !taken;
	}
	close(held);
	return taken;
}

bool
log_source_unit(struct log_source *source, const char *group)
{
	size_t length;

	source->of_user = false;
	for (; *group != '\0'; group += length) {
		group += strspn(group, "/");
		length = strcspn(group, "/");
		snprintf(source->name, sizeof(source->name), "%.*s",
		    (int)length, group);
		/* Control groups below this one are named by the user. */
		if (!source->of_user && sscanf(group, "user@%u.service",
		    &source->user) == 1)
			source->of_user = true;
		else if (str_has_suffix(source->name, ".service"))
			return true;
		else if (str_has_suffix(source->name, ".scope"))
			return false;
	}
	return false;
}

static bool
find_unit(struct log_source *source, int pid)
{
	char text[8192], *rest = text, *line;

	(void)process_read_file(pid, "cgroup", text, sizeof(text));
	while ((line = strsep(&rest, "\n")) != NULL)
		if ((str_has_prefix(line, "0::") ||
		    strstr(line, ":name=systemd:") != NULL) &&
		    log_source_unit(source, line + strcspn(line, "/")))
			return true;
	return false;
}

static bool
find_process_log(struct log_source *source, int pid)
{
	/* Output that goes to a file is not in the journal. */
	return open_output(source, pid, STDOUT_FILENO) ||
	    open_output(source, pid, STDERR_FILENO) ||
	    (!source->closed && find_unit(source, pid));
}

const struct config_backend_entry *
log_source_backend(const struct config *config, const char *name)
{
	size_t i;

	for (i = 0; i < config->backend_count; i++)
		if (strcmp(config->backends[i].name, name) == 0)
			return &config->backends[i];
	return NULL;
}

static bool
open_own_log(struct log_source *source, const struct log_backend *backend)
{
	char path[512], shown[512];

	snprintf(path, sizeof(path), "%s/%s.log", backend->logs, backend->name);
	snprintf(shown, sizeof(shown), "%s/backends/%s.log",
	    backend->state_directory, backend->name);
	return open_file(source, path, shown, O_NOFOLLOW) == 0;
}

/* Use the log of the process that holds the port, unless it is a proxy. */
static bool
find_holder_log(struct log_source *source, const char *url)
{
	int pid = url[0] == '\0' ? 0 : occupant_find_holder(url);

	return pid > 1 && !holder_is_proxy(pid) && find_process_log(source,
	    pid);
}

bool
log_source_find(struct log_source *source, const struct config *config,
    const struct log_backend *backend, char problem[512])
{
	const struct config_backend_entry *entry = log_source_backend(config,
	    backend->name);
	int error;

	*source = (struct log_source){ .file = -1 };
	if (entry == NULL && backend->url[0] == '\0') {
		snprintf(problem, 512, "there is no backend named "
		    "%.64s", backend->name);
		return false;
	}
	if (entry != NULL && entry->log[0] != '\0') {
		error = open_file(source, entry->log, entry->log, O_NOFOLLOW);
		snprintf(problem, 512, "%.400s: %s", entry->log,
		    error == -EINVAL || error == -ELOOP ?
		    "not a regular file" : strerror(-error));
		return error == 0;
	}
	if (entry != NULL && entry->command[0] != '\0' &&
	    open_own_log(source, backend))
		return true;
	if (entry != NULL && entry->unit[0] != '\0') {
		source->user = geteuid();
		source->of_user = source->user != 0;
		str_copy(source->name, sizeof(source->name), entry->unit);
		return true;
	}
	if (entry != NULL && entry->container[0] != '\0') {
		snprintf(source->name, sizeof(source->name), "container %s",
		    entry->container);
		if (container_inspect(&source->container, entry))
			return true;
		str_copy(problem, 512, source->container.problem);
		return false;
	}
	snprintf(problem, 512, "cannot find the log of %.64s: set its "
	    "container, unit or log in the configuration", backend->name);
	return find_holder_log(source, entry != NULL ? entry->url :
	    backend->url);
}

bool
log_source_own(struct log_source *source, char problem[512])
{
	struct stat status;

	*source = (struct log_source){ .file = -1 };
	snprintf(problem, 512, "droverd logs to its standard error, which is "
	    "neither a file nor the journal");
	if (open_output(source, getpid(), STDERR_FILENO))
		return true;
	return getenv("JOURNAL_STREAM") != NULL &&
	    fstat(STDERR_FILENO, &status) == 0 && S_ISSOCK(status.st_mode) &&
	    find_unit(source, getpid());
}
