/* Connects a log to a child without privileges.  Root reads none of it. */
#include "effector/logs/log_follow.h"

#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <sched.h>
#include <signal.h>
#include <stdio.h>
#include <sys/socket.h>
#include <sys/un.h>
#include <unistd.h>

#include "collect/process_table.h"
#include "effector/builtin.h"
#include "effector/rights/server_user.h"
#include "lib/file.h"
#include "lib/hash.h"
#include "lib/json_get.h"
#include "lib/spawn.h"
#include "lib/util.h"

#define CONNECT_MS	5000
#define ABANDONED_S	30

struct engine_call {
	const struct container	*container;
	int64_t			 since_s;
	int			 socket;
};

/* Without "tail", Docker would decode the whole log to find the start. */
static int
request_log(void *context, int output)
{
	const struct engine_call *call = context;
	struct sockaddr_un address = { .sun_family = AF_UNIX };
	char text[256];

	(void)output;
	if (str_copy(address.sun_path, sizeof(address.sun_path),
	    call->container->owner.socket) != 0)
		return -ENAMETOOLONG;
	if (connect(call->socket, (struct sockaddr *)&address,
	    sizeof(address)) != 0)
		return -errno;
	str_setf(text, sizeof(text), "GET /containers/%s/logs?stdout=1&stderr=1"
	    "&timestamps=1&follow=1&tail=%d&since=%" PRId64 " HTTP/1.0\r\n"
	    "Host: localhost\r\n\r\n", call->container->id, LOG_SEARCH_LINES,
	    call->since_s);
	return file_write_all(call->socket, text, strlen(text));
}

/*
 * Whoever can write to an engine has its rights, so cat keeps the connection
 * from the parser.  Returns a process ID or a negative errno.
 */
static pid_t
start_engine(const struct container *container, int64_t since_s, int output)
{
	struct engine_call call = { container, since_s,
		socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0) };
	struct server_user user;
	int result;

	if (call.socket == -1)
		return -errno;
	result = server_user_of_id(&user,
	    container_engine_user(&container->owner));
	if (result == 0)
		result = server_user_run(&user, &(struct server_task){
		    .run = request_log, .context = &call,
		    .files = { call.socket }, .timeout_ms = CONNECT_MS });
	server_user_free(&user);
	if (result == 0)
		result = spawn_program(&(struct spawn_options){
		    .argv = (char *[]){ (char *)"cat", NULL },
		    .dies_with_parent = true }, call.socket, output,
		    SPAWN_NULL);
	close(call.socket);
	return result;
}

static pid_t
start_journal(const struct log_source *source, int64_t since_s, int output)
{
	const struct owner *owner = &source->container.owner;
	char terms[3][600], since[32];
	char *words[16] = { (char *)"journalctl", (char *)"--quiet",
		(char *)"--follow", (char *)"--no-tail", (char *)"--all",
		(char *)"--no-hostname", (char *)"--output=short-unix", since };
	char **matches = words + 8, id[40], machine[64];

	/*
	 * Without --merge, journalctl follows only the current boot, whose ID
	 * is wrong in a sandbox inside a container.
	 */
	if (file_read_line("/etc/machine-id", id, sizeof(id)) == 0) {
		str_setf(machine, sizeof(machine), "_MACHINE_ID=%s", id);
		*matches++ = (char *)"--merge";
		*matches++ = machine;
	}
	str_setf(since, sizeof(since), "--since=@%" PRId64, since_s);
	if (source->container.id[0] == '\0')
		log_source_select_unit(source, matches, terms);
	else {
		str_setf(terms[0], sizeof(terms[0]), "CONTAINER_ID_FULL=%s",
		    source->container.id);
		str_setf(terms[1], sizeof(terms[1]), "_UID=%u",
		    owner->of_user ? owner->user : 0);
		matches[0] = terms[0];
		matches[1] = terms[1];
	}
	return spawn_program(&(struct spawn_options){ .argv = words,
	    .dies_with_parent = true }, SPAWN_NULL, output, SPAWN_NULL);
}

static enum log_framing
choose_framing(const struct log_source *source)
{
	const struct owner *owner = &source->container.owner;

	if (source->file != -1)
		return LOG_FRAMING_FILE;
	/* Podman's socket is often off, and its default log is the journal. */
	return source->container.id[0] == '\0' || (owner->podman &&
	    access(owner->socket, F_OK) != 0) ? LOG_FRAMING_JOURNAL :
	    LOG_FRAMING_ENGINE;
}

static int
run_follower(void *input, int output)
{
	(void)output;
	return log_follower_run(input);
}

/* A child that is stopped or blocked would keep this process forever. */
static void
exit_if_abandoned(int number)
{
	struct pollfd core = { .fd = STDOUT_FILENO };
	int saved = errno;

	(void)number;
	if (poll(&core, 1, 0) == 1)
		_exit(0);
	(void)alarm(ABANDONED_S);
	errno = saved;
}

/*
 * A container's runners listen on its own loopback interface.  If this fails,
 * the follower notices that it is elsewhere, and sends no polls.
 */
static void
enter_network(const struct config_backend_entry *backend, int server)
{
	char path[32];
	int file;

	if (server <= 0 || backend == NULL || geteuid() != 0 ||
	    netns_of_process(server) == netns_of_process(getpid()))
		return;
	str_setf(path, sizeof(path), "/proc/%d/ns/net", server);
	if ((file = open(path, O_RDONLY | O_CLOEXEC)) == -1)
		return;
	/* No name may be looked up in that network. */
	server_user_prepare();
	/* The core has named the process, and is not trusted. */
	if (occupant_find(backend).server == server)
		(void)setns(file, CLONE_NEWNET);
	close(file);
}

static int
follow(struct log_follower_input *input)
{
	int error;

	input->core = fcntl(STDOUT_FILENO, F_DUPFD_CLOEXEC, STDERR_FILENO + 1);
	if (input->core == -1)
		return -errno;
	enter_network(input->backend, input->server);
	(void)sigaction(SIGALRM, &(struct sigaction){
	    .sa_handler = exit_if_abandoned, .sa_flags = SA_RESTART }, NULL);
	error = server_user_run(NULL, &(struct server_task){
	    .run = run_follower, .context = input,
	    .files = { input->core, input->parts[0].file,
	    input->parts[1].file } });
	(void)signal(SIGALRM, SIG_DFL);
	(void)alarm(LOG_LIMIT_S);
	close(input->core);
	return error;
}

/* Follow a log whose last part is a journal or a container's. */
static int
follow_stream(const struct log_source *source, struct log_follower_input *input)
{
	struct log_part *part = &input->parts[input->part_count - 1];
	int64_t since_s = log_follower_get_start_ns(input) / NS_PER_S;
	int ends[2], error;
	pid_t pid;

	if (pipe2(ends, O_CLOEXEC) != 0)
		return -errno;
	pid = part->framing == LOG_FRAMING_JOURNAL ?
	    start_journal(source, since_s, ends[1]) :
	    start_engine(&source->container, since_s, ends[1]);
	close(ends[1]);
	part->file = ends[0];
	error = pid < 0 ? pid : follow(input);
	close(ends[0]);
	if (pid > 0) {
		(void)kill(pid, SIGKILL);
		(void)spawn_wait(pid);
	}
	return error;
}

static int
report_missing(const struct log_source *source)
{
	json_t *report = json_pack("{s:s}", "missing",
	    source->missing[LOG_STDERR]);
	bool written = json_dumpf(report, stdout, JSON_COMPACT) == 0 &&
	    putchar('\n') != EOF && fflush(stdout) == 0;

	json_decref(report);
	return written ? 0 : -EIO;
}

static void
add_part(struct log_follower_input *input, const struct log_source *source)
{
	input->parts[input->part_count++] = (struct log_part){
		choose_framing(source), source->file };
}

void
log_follow(struct log_source *source,
    const struct config_backend_entry *backend, const json_t *request,
    char problem[512])
{
	struct log_follower_input input = { .backend = backend,
		.is_ollama = json_get_flag(request, "ollama"),
		.server = (int)json_get_integer(request, "server"),
		.port = (uint16_t)json_get_integer(request, "port"),
		.source = (int64_t)(hash_string(hash_string(source->user,
		    source->name), source->container.id) >> 1 | 1) };
	struct log_source second, *last = source;
	int error = -EINVAL;

	/* Ollama logs its requests to one output, llama-server to the other. */
	str_set(problem, 512,
	    source->missing[input.is_ollama ? LOG_STDOUT : LOG_STDERR]);
	if (problem[0] != '\0')
		return;
	add_part(&input, source);
	if (log_source_get_second(source, &second)) {
		add_part(&input, &second);
		last = &second;
	}
	if (log_wire_read_position(&input.position,
	    json_object_get(request, "follow")))
		error = report_missing(source);
	if (error == 0)
		error = last->file != -1 ? follow(&input) :
		    follow_stream(last, &input);
	if (error != 0)
		str_fmt(problem, 512, "cannot follow the log of %s%s: %s",
		    CLIP(last->name, 128),
		    choose_framing(last) == LOG_FRAMING_JOURNAL ?
		    " with journalctl" : "",
		    error == -EPIPE ? "its output has ended" :
		    error == -ENOTSUP ? "its logging driver cannot be read" :
		    strerror(-error));
}
