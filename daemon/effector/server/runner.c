/*
 * Chooses the user for a model server that drover starts.  In service mode the
 * effector is root, but the server is not unless configured so, because it
 * processes untrusted requests and models.
 */
#include "effector/builtin.h"

#include <errno.h>
#include <linux/capability.h>
#include <pwd.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/prctl.h>
#include <sys/stat.h>
#include <unistd.h>

#include "collect/process_table.h"
#include "lib/file.h"
#include "lib/str.h"
#include "lib/util.h"

/* droverd is a service if it runs as root with a non-root state directory. */
static bool
is_service(const struct step_context *asked, struct stat *owner)
{
	return geteuid() == 0 && stat(asked->state_directory, owner) == 0 &&
	    owner->st_uid != 0;
}

/* Set the user from a passwd entry. Clear errno before the lookup. */
static int
set_user(struct runner *runner, const struct passwd *entry)
{
	if (entry == NULL)
		return errno != 0 ? -errno : -ENOENT;
	if (str_copy(runner->name, sizeof(runner->name), entry->pw_name) != 0 ||
	    str_copy(runner->home, sizeof(runner->home), entry->pw_dir) != 0)
		return -ENAMETOOLONG;
	return identity_find(&runner->identity, runner->name);
}

static void
path_of(const struct step_context *asked,
    const struct config_backend_entry *backend, char path[4096])
{
	str_setf(path, 4096, "%s/users/%s", asked->directory, backend->name);
}

/* Return the user that last ran the backend, or 0 if unknown or root. */
static uid_t
last_seen(const struct step_context *asked,
    const struct config_backend_entry *backend)
{
	char path[4096], line[32];

	path_of(asked, backend, path);
	(void)file_read_line(path, line, sizeof(line));
	return (uid_t)strtoul(line, NULL, 10);
}

static int
set_configured_user(struct runner *runner, const char *user)
{
	int error;

	errno = 0;
	error = set_user(runner, getpwnam(user));
	if (error != 0)
		return error;
	runner->changes = runner->identity.uid != geteuid();
	return runner->changes && geteuid() != 0 ? -EPERM : 0;
}

/* Add the groups of the GPU devices, which a fallback user may lack. */
static int
join_gpus(struct process_identity *identity)
{
	return identity_join_devices(identity,
	    "{/dev/kfd,/dev/dri/render*," IDENTITY_NVIDIA_DEVICES "}");
}

static int
guess_user(struct runner *runner)
{
	int error;

	runner->guessed = true;
	error = set_user(runner, getpwnam("ollama"));
	if (error != 0) {
		errno = 0;
		error = set_user(runner, getpwnam("nobody"));
	}
	return error != 0 ? error : join_gpus(&runner->identity);
}

int
runner_find(struct runner *runner, const struct step_context *asked,
    const struct config_backend_entry *backend)
{
	struct stat owner;
	uid_t uid;

	memset(runner, 0, sizeof(*runner));
	runner->serves = is_service(asked, &owner);
	if (backend->user[0] != '\0')
		return set_configured_user(runner, backend->user);
	if (!runner->serves)
		return 0;
	runner->changes = true;
	uid = last_seen(asked, backend);
	/* Never use the service user, who can read drover's keys. */
	if (uid != 0 && uid != owner.st_uid &&
	    set_user(runner, getpwuid(uid)) == 0)
		return join_gpus(&runner->identity);
	return guess_user(runner);
}

void
runner_seen(const struct step_context *asked,
    const struct config_backend_entry *backend, pid_t pid)
{
	char path[4096], text[1024];
	unsigned int uid = 0;
	const char *line;

	(void)process_read_file(pid, "status", text, sizeof(text));
	if ((line = strstr(text, "\nUid:")) == NULL ||
	    sscanf(line, " Uid: %*u %u", &uid) != 1 || uid == 0 ||
	    uid == last_seen(asked, backend))
		return;
	str_setf(path, sizeof(path), "%s/users", asked->directory);
	(void)mkdir(path, 0700);
	path_of(asked, backend, path);
	str_setf(text, sizeof(text), "%u\n", uid);
	(void)file_save(path, 0666, &(struct file_piece){ text, strlen(text) },
	    1);
}

/*
 * Drop capabilities that only the effector needs, even for a server that runs
 * as root.  This fails without CAP_SETPCAP, which older units lack.
 */
static void
drop_rights(void)
{
	static const int rights[] = { CAP_SYS_ADMIN, CAP_SYS_PTRACE,
		CAP_SYSLOG, CAP_SETPCAP };
	size_t i;

	for (i = 0; i < ARRAY_SIZE(rights); i++)
		(void)prctl(PR_CAPBSET_DROP, rights[i], 0, 0, 0);
}

int
runner_become(const struct runner *runner)
{
	if (runner->serves)
		drop_rights();
	if (!runner->changes)
		return 0;
	if (setenv("HOME", runner->home, 1) != 0 ||
	    setenv("USER", runner->name, 1) != 0 ||
	    setenv("LOGNAME", runner->name, 1) != 0)
		return -errno;
	return identity_assume(&runner->identity);
}
