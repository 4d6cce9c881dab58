#include "parent/monitor.h"

#include <errno.h>
#include <limits.h>
#include <poll.h>
#include <stdio.h>
#include <string.h>
#include <sys/ioctl.h>
#include <unistd.h>

#include <linux/seccomp.h>

#include "lib/file.h"
#include "lib/str.h"
#include "process/log.h"

/* Calls refused at a time, so that the router cannot starve the parent. */
#define BATCH_MAX	64

void
monitor_init(struct monitor *monitor)
{
	*monitor = (struct monitor){ .listener = -1 };
}

void
monitor_close(struct monitor *monitor)
{
	if (monitor->listener != -1)
		close(monitor->listener);
	monitor->listener = -1;
}

bool
monitor_accept(struct monitor *monitor, const struct child_status *message,
    int fd)
{
	bool accepts = !monitor->sealed &&
	    message->request == CHILD_REQUEST_MONITOR;

	monitor->sealed = true;
	if (accepts) {
		monitor->confinement = message->confinement;
		monitor->listener = fd;
		monitor->unpublished = true;
	}
	return accepts;
}

/* Only the first two arguments are logged, because they select operations. */
static void
log_call(struct monitor *monitor, pid_t pid, const struct seccomp_data *call)
{
	if (monitor->call_count == MONITOR_CALLS_MAX)
		return;
	for (size_t i = 0; i < monitor->call_count; i++)
		if (monitor->calls[i] == call->nr)
			return;
	monitor->calls[monitor->call_count++] = call->nr;
	monitor->unpublished = true;
	log_warnx("router: refused unexpected system call %d (%#llx, %#llx) "
	    "of process %ld; see router.confinement in droverd(8)%s", call->nr,
	    (unsigned long long)call->args[0],
	    (unsigned long long)call->args[1], (long)pid,
	    monitor->call_count == MONITOR_CALLS_MAX ?
	    "; further calls are not logged" : "");
}

/* Returns false if the listener does not work. */
static bool
refuse_call(struct monitor *monitor, pid_t pid)
{
	struct seccomp_notif_resp response = { .error = -ENOSYS };
	struct seccomp_notif call;

	memset(&call, 0, sizeof(call));
	/* ENOENT means that a signal has interrupted the call. */
	if (ioctl(monitor->listener, SECCOMP_IOCTL_NOTIF_RECV, &call) != 0)
		return errno == ENOENT || errno == EINTR;
	response.id = call.id;
	log_call(monitor, pid, &call.data);
	return ioctl(monitor->listener, SECCOMP_IOCTL_NOTIF_SEND,
	    &response) == 0 || errno == ENOENT;
}

void
monitor_refuse_calls(struct monitor *monitor, pid_t pid)
{
	struct pollfd slot = { .fd = monitor->listener, .events = POLLIN };

	for (int i = 0; i < BATCH_MAX && monitor->listener != -1 &&
	    poll(&slot, 1, 0) == 1; i++)
		if ((slot.revents & POLLIN) == 0 || !refuse_call(monitor, pid))
			monitor_close(monitor);
}

void
monitor_publish(struct monitor *monitor, pid_t pid, bool shares_user,
    const char *runtime)
{
	const struct child_confinement *active = &monitor->confinement;
	char path[PATH_MAX], text[256];
	struct file_piece piece = { .bytes = text };
	int error;

	if (!monitor->unpublished)
		return;
	monitor->unpublished = false;
	str_setf(path, sizeof(path), "%s/" MONITOR_FILE, runtime);
	str_setf(text, sizeof(text), "{\"pid\":%ld,"
	    "\"filter\":%d,\"filter_error\":%d,\"landlock\":%d,"
	    "\"landlock_error\":%d,\"unexpected_calls\":%zu,"
	    "\"shares_user\":%s}\n", (long)pid, active->filter,
	    active->filter_error, active->landlock, active->landlock_error,
	    monitor->call_count, shares_user ? "true" : "false");
	piece.length = strlen(text);
	error = file_replace(path, 0600, &piece, 1, FILE_UNSYNCED);
	if (error != 0)
		log_warnx("cannot write %s: %s", path, strerror(-error));
}

void
monitor_unpublish(const char *runtime)
{
	char path[PATH_MAX];

	str_setf(path, sizeof(path), "%s/" MONITOR_FILE, runtime);
	(void)unlink(path);
}
