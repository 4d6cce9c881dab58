/* droverd is the subreaper of its children's orphans, and kills them. */
#include "parent/run.h"

#include <errno.h>
#include <poll.h>
#include <signal.h>
#include <stdlib.h>
#include <sys/signalfd.h>
#include <sys/wait.h>
#include <unistd.h>

#include "lib/clock.h"
#include "lib/str.h"
#include "process/log.h"

#define OWN_PREFIX	"DROVER_"
#define RESTART_HOOK	"DROVER_OP=backend.restart"

/*
 * Return true if a process is known not to be a model server.  droverd's
 * children and hooks pass some of drover's variables to their descendants.  A
 * server may have none, because it or its wrapper can replace the environment.
 * Without CAP_SYS_PTRACE, even root cannot read that of another user's process.
 */
static bool
is_leftover(long pid)
{
	bool is_own = false, is_server = false;
	char path[48], *entry = NULL;
	size_t size = 0;
	FILE *stream;

	str_setf(path, sizeof(path), "/proc/%ld/environ", pid);
	stream = fopen(path, "re");
	if (stream == NULL)
		return false;
	while (!is_server && getdelim(&entry, &size, '\0', stream) > 0) {
		is_own |= str_has_prefix(entry, OWN_PREFIX);
		is_server = strcmp(entry, RESTART_HOOK) == 0 ||
		    str_has_prefix(entry, CHILD_BACKEND_ENVIRONMENT "=");
	}
	free(entry);
	fclose(stream);
	return is_own && !is_server;
}

/* An exiting process has no executable, and may yet leave orphans. */
static bool
is_exiting(long pid)
{
	char path[48], byte;

	str_setf(path, sizeof(path), "/proc/%ld/exe", pid);
	return readlink(path, &byte, 1) == -1 && errno == ENOENT;
}

/* Kill the leftover children.  Returns the number of children to wait for. */
static int
kill_children(const char *list)
{
	FILE *children;
	int found = 0;
	long pid;

	children = fopen(list, "re");
	if (children == NULL)
		return 0;
	while (fscanf(children, "%ld", &pid) == 1) {
		if (is_leftover(pid)) {
			log_info("killing orphaned process %ld", pid);
			/* An unfinished step has its hook in its group. */
			(void)kill(-(pid_t)pid, SIGKILL);
			(void)kill((pid_t)pid, SIGKILL);
			found++;
		} else if (is_exiting(pid))
			found++;
	}
	fclose(children);
	return found;
}

void
orphans_end(int signals, int64_t give_up_ns)
{
	struct pollfd slot = { .fd = signals, .events = POLLIN };
	struct signalfd_siginfo info;
	char list[64];

	str_setf(list, sizeof(list), "/proc/self/task/%ld/children",
	    (long)getpid());
	while (kill_children(list) > 0 &&
	    clock_ns(CLOCK_MONOTONIC) < give_up_ns) {
		(void)poll(&slot, 1, 100);
		while (read(signals, &info, sizeof(info)) > 0)
			continue;
		while (waitpid(-1, NULL, WNOHANG) > 0)
			continue;
	}
}
