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

/*
 * Recognize a backend, or one of its descendants, by its environment.  Without
 * CAP_SYS_PTRACE, even root cannot read the environment of another user's
 * process, so assume that such a process is a backend.
 */
static bool
is_backend(long pid)
{
	char path[48], *entry = NULL;
	bool found = false;
	size_t size = 0;
	FILE *stream;

	str_setf(path, sizeof(path), "/proc/%ld/environ", pid);
	stream = fopen(path, "re");
	if (stream == NULL)
		return errno == EACCES;
	while (!found && getdelim(&entry, &size, '\0', stream) > 0)
		found = str_has_prefix(entry, CHILD_BACKEND_ENVIRONMENT "=");
	free(entry);
	fclose(stream);
	return found;
}

/* Kill all children except backends.  Returns the number killed. */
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
		if (is_backend(pid))
			continue;
		log_info("killing orphaned process %ld", pid);
		(void)kill((pid_t)pid, SIGKILL);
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
