#include "recorder/exporter_process.h"

#include <errno.h>
#include <poll.h>
#include <signal.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/wait.h>
#include <unistd.h>

#include "process/launch.h"
#include "process/log.h"
#include "process/program.h"
#include "store/recorder_message.h"

#define PROGRAM		"drover-exporter"
#define DESCRIPTORS	256
#define AGAIN_MS	5000
/* Time allowed for the exporter to exit.  Must be below CHILD_STOP_MS. */
#define LAST_MS		4000

/* The exporter sends status messages and reports about the collector. */
union exporter_message {
	struct child_status	status;
	struct recorder_response response;
};

static void	start_exporter(struct exporter_process *process);

static void
on_again(uv_timer_t *timer)
{
	start_exporter(timer->data);
}

static void
start_later(struct exporter_process *process)
{
	if (process->wanted)
		uv_timer_start(&process->again, on_again, AGAIN_MS, 0);
}

static void
on_closed(uv_handle_t *handle)
{
	struct exporter_process *process = handle->data;

	close(process->fd);
	process->pid = 0;
	start_later(process);
}

/* The exporter closed its socket, so it has exited or is about to. */
static void
reap_exporter(struct exporter_process *process)
{
	int status = 0;

	(void)kill(process->pid, SIGKILL);
	while (waitpid(process->pid, &status, 0) == -1 && errno == EINTR)
		continue;
	if (process->wanted)
		log_warnx("the exporter %s %d; starting it again in %d s",
		    WIFSIGNALED(status) ? "was killed by signal" :
		    "exited with status", WIFSIGNALED(status) ?
		    WTERMSIG(status) : WEXITSTATUS(status), AGAIN_MS / 1000);
	uv_close((uv_handle_t *)&process->control, on_closed);
}

static void
handle_message(struct exporter_process *process,
    union exporter_message *message, ssize_t length)
{
	struct recorder_response *response = &message->response;
	struct child_status *status = &message->status;

	if (length == sizeof(*response) && response->magic == RECORDER_MAGIC) {
		response->text[sizeof(response->text) - 1] = '\0';
		process->report(process->context, response->error,
		    response->text);
	} else if (length == sizeof(*status) &&
	    status->state == DROVER_PROCESS_STATE_STOPPED) {
		status->message[sizeof(status->message) - 1] = '\0';
		log_warnx("exporter: %s", status->message);
	}
}

static void
on_control(uv_poll_t *control, int error, int events)
{
	struct exporter_process *process = control->data;
	union exporter_message message;
	ssize_t length;

	(void)error;
	(void)events;
	do {
		length = recv(process->fd, &message, sizeof(message),
		    MSG_DONTWAIT);
		if (length > 0)
			handle_message(process, &message, length);
	} while (length > 0 || (length == -1 && errno == EINTR));
	if (length == 0 || errno != EAGAIN)
		reap_exporter(process);
}

static void
start_exporter(struct exporter_process *process)
{
	const struct child_options *options = process->options;
	char path[PROGRAM_PATH_BYTES];
	char *arguments[] = { (char *)PROGRAM, (char *)"-r",
		(char *)options->runtime_directory, (char *)"-s",
		(char *)options->state_directory,
		(char *)(options->configuration != NULL ? "-f" : NULL),
		(char *)options->configuration, NULL };
	struct launch_plan plan = { .path = path, .arguments = arguments,
		.descriptors = DESCRIPTORS };
	int error;

	if (!process->wanted || process->pid != 0)
		return;
	program_path(NULL, PROGRAM, path);
	error = launch(&plan, &process->pid, &process->fd);
	if (error != 0) {
		process->pid = 0;
		log_warnx("cannot start the exporter: %s", strerror(-error));
		start_later(process);
		return;
	}
	uv_poll_init(process->again.loop, &process->control, process->fd);
	process->control.data = process;
	uv_poll_start(&process->control, UV_READABLE | UV_DISCONNECT,
	    on_control);
}

void
exporter_process_init(struct exporter_process *process, uv_loop_t *loop,
    const struct child_options *options,
    void (*told)(void *context, int error, const char *text), void *context)
{
	memset(process, 0, sizeof(*process));
	process->options = options;
	process->report = told;
	process->context = context;
	uv_timer_init(loop, &process->again);
	process->again.data = process;
}

void
exporter_process_configure(struct exporter_process *process,
    const struct config *config)
{
	process->wanted = config->telemetry.endpoint[0] != '\0' &&
	    (config->telemetry.traces || config->telemetry.logs);
	if (process->pid != 0)
		(void)kill(process->pid, process->wanted ? SIGHUP : SIGTERM);
	else
		start_exporter(process);
}

void
exporter_process_end(struct exporter_process *process)
{
	if (process->pid != 0)
		(void)kill(process->pid, SIGTERM);
}

void
exporter_process_await(struct exporter_process *process)
{
	struct pollfd slot = { .fd = process->fd, .events = 0 };

	/* Its exit causes POLLHUP. */
	if (process->pid != 0)
		(void)poll(&slot, 1, LAST_MS);
}
