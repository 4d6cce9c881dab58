/*
 * Responds to the few queries of the checks that need privileges.  The checks
 * parse what a server controls, so their process is not trusted: it can query
 * only the server's own processes, and paths only with the server's rights.
 */
#include "effector/examine/examine.h"

#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <signal.h>
#include <stdio.h>
#include <sys/prctl.h>
#include <sys/socket.h>
#include <sys/wait.h>
#include <unistd.h>

#include "collect/process_limits.h"
#include "effector/rights/parser.h"
#include "lib/file.h"
#include "lib/str.h"

#define PATH_LIMIT_MS	2500

struct path_task {
	const struct query	*query;
	int			 root;
};

/* droverd's own mounts are restricted, so look through another process. */
static int
open_root(const struct examination *exam)
{
	if (exam->server != 0)
		return server_user_open_root(exam->user);
	if (exam->owner.kind == DROVER_REPAIR_CONTAINER)
		return -1;
	return open(exam->evidence.properties != NULL && geteuid() == 0 ?
	    "/proc/1/root" : "/", O_PATH | O_DIRECTORY | O_CLOEXEC);
}

static int
run_path_test(void *context, int output)
{
	const struct path_task *task = context;
	struct path_report report = path_test(task->root, task->query->path,
	    (enum path_use)task->query->number);

	return file_write_all(output, &report, sizeof(report));
}

static void
examine_path(const struct examination *exam, const struct query *query,
    struct path_report *report)
{
	struct path_task context = { query, -1 };
	struct server_task task = { .run = run_path_test, .context = &context,
		.timeout_ms = PATH_LIMIT_MS };
	int error = -EINVAL;

	if (exam->user != NULL && query->number <= PATH_STORE &&
	    query->path[0] == '/' &&
	    memchr(query->path, '\0', sizeof(query->path)) != NULL)
		task.files[0] = context.root = open_root(exam);
	if (context.root >= 0) {
		error = server_user_run_fixed(exam->user, &task, report,
		    sizeof(*report));
		close(context.root);
	}
	PARSER_END_TEXT(report->path);
	parser_fix_flag(&report->lacks_inodes);
	if (error == 0 && (unsigned int)report->problem < PATH_HANGS)
		return;
	*report = (struct path_report){ .problem = PATH_UNKNOWN };
	if (error != -ETIMEDOUT || !task.blocked)
		return;
	report->problem = PATH_HANGS;
	str_set(report->path, sizeof(report->path), query->path);
}

static size_t
read_link(const char *path, union query_response *response)
{
	ssize_t length = readlink(path, response->text, EXAMINE_PATH_BYTES);

	return length > 0 ? (size_t)length : 0;
}

static size_t
inspect_process(const struct query *query, union query_response *response)
{
	pid_t pid = query->pid;
	char path[64];

	switch (query->subject) {
	case QUERY_HOLDS:
		response->number = holder_holds(pid, query->number);
		return sizeof(response->number);
	case QUERY_NETWORK:
		response->number = (int64_t)netns_of_process(pid);
		return sizeof(response->number);
	case QUERY_FILE_SHARE:
		response->share = process_limits_files("", pid);
		return sizeof(response->share);
	case QUERY_PROGRAM:
		response->program = program_of_process(pid);
		return sizeof(response->program);
	case QUERY_ENVIRONMENT:
		return process_read_file(pid, "environ", response->text,
		    sizeof(response->text));
	case QUERY_SYSTEM_CALL:
	case QUERY_WAIT_CHANNEL:
		str_setf(path, sizeof(path), "task/%" PRIu64 "/%s",
		    query->number, query->subject == QUERY_SYSTEM_CALL ?
		    "syscall" : "wchan");
		return process_read_file(pid, path, response->text,
		    sizeof(response->text));
	case QUERY_EXECUTABLE:
		str_setf(path, sizeof(path), "/proc/%d/exe", pid);
		return read_link(path, response);
	case QUERY_DESCRIPTOR:
		str_setf(path, sizeof(path), "/proc/%d/fd/%" PRIu64, pid,
		    query->number);
		return read_link(path, response);
	default:
		return 0;
	}
}

size_t
monitor_respond(const struct examination *exam, const struct query *query,
    union query_response *response)
{
	memset(response, 0, sizeof(*response));
	if (query->subject == QUERY_PATH) {
		examine_path(exam, query, &response->report);
		return sizeof(response->report);
	}
	if (query->subject == QUERY_HOLDER) {
		response->number = query->number == 0 ?
		    occupant_find_holder(exam->backend->url) :
		    holder_of_socket(query->number);
		return sizeof(response->number);
	}
	return query->pid > 0 && (query->pid == exam->server ||
	    examine_has_process(exam, query->pid)) ?
	    inspect_process(query, response) : 0;
}

static void __attribute__((noreturn))
serve_queries(const struct examination *exam, int socket)
{
	static union query_response response;
	struct query query;

	/* If this process blocks, it must not hold the core's connection. */
	if (prctl(PR_SET_PDEATHSIG, SIGKILL) != 0 ||
	    dup2(socket, STDIN_FILENO) == -1 ||
	    dup2(socket, STDOUT_FILENO) == -1)
		_exit(1);
	while (recv(socket, &query, sizeof(query), 0) == sizeof(query))
		if (send(socket, &response, monitor_respond(exam, &query,
		    &response), MSG_NOSIGNAL) == -1)
			break;
	_exit(0);
}

pid_t
monitor_start(struct examination *exam)
{
	int ends[2];
	pid_t pid;

	if (socketpair(AF_UNIX, SOCK_SEQPACKET | SOCK_CLOEXEC, 0, ends) != 0)
		return -1;
	pid = fork();
	if (pid == 0) {
		close(ends[0]);
		serve_queries(exam, ends[1]);
	}
	close(ends[1]);
	if (pid > 0)
		exam->monitor = ends[0];
	else
		close(ends[0]);
	return pid;
}

void
monitor_stop(struct examination *exam, pid_t pid)
{
	close(exam->monitor);
	exam->monitor = 0;
	(void)kill(pid, SIGKILL);
	(void)waitpid(pid, NULL, 0);
}
