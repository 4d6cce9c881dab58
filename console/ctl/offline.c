#include "act.h"

#include <linux/capability.h>
#include <sys/stat.h>
#include <sys/syscall.h>

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "config/config.h"
#include "lib/file.h"
#include "lib/str.h"
#include "process/directory.h"
#include "process/identity.h"

int
offline_complain(const char *what, int error)
{
	fprintf(stderr, "droverctl: %s: %s%s\n", what, strerror(error),
	    error == EACCES && getuid() != 0 ? "; use sudo" : "");
	return CTL_EXIT_OUTPUT;
}

int
offline_locate(const char *given, bool service, char *directory)
{
	struct directory_diagnostic diagnostic;
	struct config_errors errors = { 0 };
	struct config *config = NULL;
	char file[CONFIG_PATH_BYTES];
	int error;

	if (given == NULL && config_find(file, service) == 0) {
		if (config_load(&config, file, &errors) == 0)
			given = config->node.state_directory;
		else
			fprintf(stderr, "droverctl: warning: cannot load %s, "
			    "so the default state directory is used\n", file);
	}
	error = directory_state(given, service, directory, &diagnostic);
	if (error != 0)
		fprintf(stderr, "droverctl: %s\n", diagnostic.text);
	config_errors_free(&errors);
	config_free(config);
	return error == 0 ? 0 : CTL_EXIT_USAGE;
}

/* Root means the system service, if that is installed. */
static int
find_directory(struct offline *offline, const struct ctl_options *options)
{
	const char *given = options->call.options[VERB_OPTION_STATE_DIRECTORY];
	bool service = geteuid() == 0 && access("/var/lib/drover", F_OK) == 0;
	char *directory = offline->directory;
	struct stat status;

	if (offline_locate(given, service, directory) != 0)
		return CTL_EXIT_USAGE;
	if (stat(directory, &status) != 0) {
		fprintf(stderr, "droverctl: cannot access \"%s\": %s; use "
		    "--state-directory to select another directory\n",
		    directory, strerror(errno));
		return CTL_EXIT_USAGE;
	}
	offline->owner = status.st_uid;
	offline->group = status.st_gid;
	return 0;
}

int
offline_complain_runs(const struct offline *offline, pid_t pid)
{
	char process[48] = "";

	if (pid > 0)
		str_fmt(process, sizeof(process), " (pid %ld)", (long)pid);
	fprintf(stderr,
	    "droverctl: droverd%s is running in \"%s\"; stop it first\n",
	    process, offline->directory);
	return CTL_EXIT_UNAVAILABLE;
}

/*
 * Take droverd's lock on the directory. The state database lock is not enough:
 * a droverd that cannot open the database does not hold that lock, and retries
 * every few seconds.
 */
static int
lock_directory(struct offline *offline)
{
	struct flock lock = { .l_type = F_WRLCK, .l_whence = SEEK_SET };
	char path[PATH_MAX];

	str_setf(path, sizeof(path), "%s/droverd.pid", offline->directory);
	offline->lock = open(path, O_RDWR | O_NOFOLLOW | O_CLOEXEC);
	if (offline->lock == -1)
		return errno == ENOENT ? 0 : offline_complain(path, errno);
	if (fcntl(offline->lock, F_SETLK, &lock) == 0)
		return 0;
	if (errno != EACCES && errno != EAGAIN)
		return offline_complain(path, errno);
	if (fcntl(offline->lock, F_GETLK, &lock) != 0 || lock.l_type == F_UNLCK)
		lock.l_pid = 0;
	return offline_complain_runs(offline, lock.l_pid);
}

bool
offline_is_in_use(const char *directory)
{
	struct flock lock = { .l_type = F_WRLCK, .l_whence = SEEK_SET };
	char path[PATH_MAX];
	bool is_locked;
	int file;

	str_setf(path, sizeof(path), "%s/droverd.pid", directory);
	file = open(path, O_RDONLY | O_NOFOLLOW | O_CLOEXEC);
	if (file == -1)
		return false;
	is_locked = fcntl(file, F_GETLK, &lock) == 0 && lock.l_type != F_UNLCK;
	close(file);
	return is_locked;
}

int
offline_open(struct offline *offline, const struct ctl_options *options)
{
	int status;

	offline->lock = -1;
	status = find_directory(offline, options);
	return status != 0 ? status : lock_directory(offline);
}

void
offline_close(struct offline *offline)
{
	if (offline->lock != -1)
		close(offline->lock);
}

int
offline_become_owner(const struct offline *offline)
{
	if (geteuid() == offline->owner)
		return 0;
	return setegid(offline->group) == 0 &&
	    seteuid(offline->owner) == 0 ? 0 :
	    offline_complain(offline->directory, errno);
}

/*
 * The owner may be unable to reach its own directory, for example a container's
 * volume on the host.  Root in a container lacks this capability, which is not
 * an error.
 */
static void
keep_right_to_search(void)
{
	struct __user_cap_header_struct header = {
		.version = _LINUX_CAPABILITY_VERSION_3 };
	struct __user_cap_data_struct sets[_LINUX_CAPABILITY_U32S_3] = { 0 };

	if (syscall(SYS_capget, &header, sets) != 0)
		return;
	sets[0].effective |= CAP_TO_MASK(CAP_DAC_READ_SEARCH);
	(void)syscall(SYS_capset, &header, sets);
}

int
offline_limit_writes(const struct offline *offline)
{
	gid_t group = offline->group;
	const struct process_identity owner = { .uid = offline->owner,
		.gid = group, .group_count = 1, .groups = &group };
	int error;

	if (getuid() != 0 || offline->owner == 0)
		return 0;
	error = identity_borrow(&owner);
	if (error != 0)
		return offline_complain(offline->directory, -error);
	keep_right_to_search();
	return 0;
}

void
offline_unlimit_writes(const struct offline *offline)
{
	if (getuid() == 0 && offline->owner != 0)
		identity_return();
}

int
offline_give(const struct offline *offline, const char *path)
{
	struct stat status;

	if (lstat(path, &status) != 0)
		return errno == ENOENT ? 0 : offline_complain(path, errno);
	/* The owner could have linked the name to any file of the system. */
	if (status.st_uid == offline->owner || !S_ISREG(status.st_mode) ||
	    status.st_nlink > 1)
		return 0;
	return lchown(path, offline->owner, offline->group) == 0 ? 0 :
	    offline_complain(path, errno);
}

void
offline_read(const struct offline *offline, const char *name, char *line,
    size_t size)
{
	char path[PATH_MAX];

	str_setf(path, sizeof(path), "%s/%s", offline->directory, name);
	(void)file_read_line(path, line, size);
}

int
offline_write(const struct offline *offline, const char *name, const char *line)
{
	struct file_piece piece = { .bytes = line,
		.length = strlen(line) };
	char path[PATH_MAX];
	int error;

	str_setf(path, sizeof(path), "%s/%s", offline->directory, name);
	error = file_save(path, 0600, &piece, 1);
	return error != 0 ? offline_complain(path, -error) :
	    offline_give(offline, path);
}
