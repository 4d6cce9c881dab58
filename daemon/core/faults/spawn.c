#include "core/faults/spawn.h"

#include <errno.h>
#include <fcntl.h>
#include <signal.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "rules/line.h"

struct spawn {
	uv_process_t	 process;
	uv_timer_t	 limit;
	uv_pipe_t	 input, diagnostics;
	uv_write_t	 write;
	char		*text;		/* copy of the input */
	char		 message[2048];
	size_t		 length;
	bool		 captures;	/* standard output is read instead */
	int		 handles;
	spawn_done	*done;
	void		*context;
};

static char *const plain_environment[] = { "LANG=C.UTF-8",
	"PATH=/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin",
	NULL };

static void
handle_close(uv_handle_t *handle)
{
	struct spawn *spawn = handle->data;

	if (--spawn->handles > 0)
		return;
	free(spawn->text);
	free(spawn);
}

static void
close_handle(uv_handle_t *handle)
{
	if (!uv_is_closing(handle))
		uv_close(handle, handle_close);
}

static void
close_all(struct spawn *spawn)
{
	close_handle((uv_handle_t *)&spawn->process);
	close_handle((uv_handle_t *)&spawn->limit);
	close_handle((uv_handle_t *)&spawn->input);
	close_handle((uv_handle_t *)&spawn->diagnostics);
}

/* Do not wait for end of file, because a child may keep the pipe open. */
static void
read_remaining(struct spawn *spawn)
{
	size_t capacity = sizeof(spawn->message) - 1 - spawn->length;
	uv_os_fd_t fd;
	ssize_t count;

	if (uv_fileno((uv_handle_t *)&spawn->diagnostics, &fd) != 0)
		return;
	count = read(fd, spawn->message + spawn->length, capacity);
	if (count > 0)
		spawn->length += (size_t)count;
}

static void
handle_exit(uv_process_t *process, int64_t status, int number)
{
	struct spawn *spawn = process->data;

	read_remaining(spawn);
	spawn->message[strcspn(spawn->message, "\r\n")] = '\0';
	if (!spawn->captures)
		spawn->message[SPAWN_SAID_BYTES - 1] = '\0';
	line_make(spawn->message);
	if (spawn->done != NULL)
		spawn->done(spawn->context, number != 0 ? 128 + number :
		    (int)status, spawn->message);
	close_all(spawn);
}

static void
handle_timeout(uv_timer_t *timer)
{
	struct spawn *spawn = timer->data;

	(void)kill(-uv_process_get_pid(&spawn->process), SIGKILL);
}

static void
allocate_buffer(uv_handle_t *handle, size_t size, uv_buf_t *buffer)
{
	static char rest[4096];
	struct spawn *spawn = handle->data;
	size_t capacity = sizeof(spawn->message) - 1 - spawn->length;

	(void)size;
	*buffer = capacity > 0 ? uv_buf_init(spawn->message + spawn->length,
	    (unsigned int)capacity) : uv_buf_init(rest, sizeof(rest));
}

static void
handle_stderr(uv_stream_t *stream, ssize_t count, const uv_buf_t *buffer)
{
	struct spawn *spawn = stream->data;

	if (count < 0)
		uv_read_stop(stream);
	else if (buffer->base == spawn->message + spawn->length)
		spawn->length += (size_t)count;
}

static void
on_written(uv_write_t *write, int status)
{
	struct spawn *spawn = write->data;

	/* Ignore errors, because the program need not read its input. */
	(void)status;
	close_handle((uv_handle_t *)&spawn->input);
}

/*
 * libuv would create socket pairs, which a script cannot open by a name such as
 * /dev/stdin or /dev/stderr.  Returns 0 or a negative errno.
 */
static int
create_pipes(int input[2], int output[2])
{
	int error;

	if (pipe2(input, O_CLOEXEC) != 0)
		return -errno;
	if (pipe2(output, O_CLOEXEC) == 0)
		return 0;
	error = -errno;
	close(input[0]);
	close(input[1]);
	return error;
}

/* Takes ownership of fd. */
static void
open_pipe(uv_loop_t *loop, uv_pipe_t *handle, int fd)
{
	uv_pipe_init(loop, handle, 0);
	if (uv_pipe_open(handle, fd) != 0)
		close(fd);
}

/* Takes ownership of both pipes. */
static int
start_process(struct spawn *spawn, uv_loop_t *loop, char *const words[],
    char *const variables[], const int input[2], const int output[2])
{
	uv_stdio_container_t streams[3] = {
		{ .flags = spawn->text == NULL ? UV_IGNORE : UV_INHERIT_FD,
		    .data.fd = input[0] },
		{ .flags = UV_IGNORE }, { .flags = UV_IGNORE } };
	uv_process_options_t options = { .exit_cb = handle_exit,
		.file = words[0], .args = (char **)(uintptr_t)words,
		.env = (char **)(uintptr_t)variables, .stdio = streams,
		.stdio_count = 3, .flags = UV_PROCESS_DETACHED };
	int error;

	streams[spawn->captures ? 1 : 2] = (uv_stdio_container_t){
		.flags = UV_INHERIT_FD, .data.fd = output[1] };
	uv_timer_init(loop, &spawn->limit);
	open_pipe(loop, &spawn->input, input[1]);
	open_pipe(loop, &spawn->diagnostics, output[0]);
	spawn->handles = 4;
	spawn->process.data = spawn->limit.data = spawn->input.data =
	    spawn->diagnostics.data = spawn->write.data = spawn;
	error = uv_spawn(loop, &spawn->process, &options);
	close(input[0]);
	close(output[1]);
	return error;
}

static void
write_input(struct spawn *spawn)
{
	uv_buf_t buffer;

	if (spawn->text != NULL) {
		buffer = uv_buf_init(spawn->text,
		    (unsigned int)strlen(spawn->text));
		if (uv_write(&spawn->write, (uv_stream_t *)&spawn->input,
		    &buffer, 1, on_written) == 0)
			return;
	}
	close_handle((uv_handle_t *)&spawn->input);
}

struct spawn *
spawn_run(uv_loop_t *loop, char *const words[], char *const variables[],
    const char *input, spawn_done *done, void *context, int *error)
{
	struct spawn *spawn = calloc(1, sizeof(*spawn));
	int in[2] = { -1, -1 }, out[2] = { -1, -1 };

	if (spawn == NULL || (input != NULL && (spawn->text =
	    strdup(input)) == NULL)) {
		free(spawn);
		*error = -ENOMEM;
		return NULL;
	}
	*error = create_pipes(in, out);
	if (*error != 0) {
		free(spawn->text);
		free(spawn);
		return NULL;
	}
	spawn->captures = variables == plain_environment;
	*error = start_process(spawn, loop, words, variables, in, out);
	if (*error != 0) {
		close_all(spawn);
		return NULL;
	}
	spawn->done = done;
	spawn->context = context;
	if (!spawn->captures)
		uv_timer_start(&spawn->limit, handle_timeout, SPAWN_LIMIT_MS,
		    0);
	write_input(spawn);
	(void)uv_read_start((uv_stream_t *)&spawn->diagnostics, allocate_buffer,
	    handle_stderr);
	uv_unref((uv_handle_t *)&spawn->limit);
	uv_unref((uv_handle_t *)&spawn->process);
	uv_unref((uv_handle_t *)&spawn->diagnostics);
	return spawn;
}

struct spawn *
spawn_capture(uv_loop_t *loop, char *const words[], spawn_done *done,
    void *context, int *error)
{
	return spawn_run(loop, words, plain_environment, NULL, done, context,
	    error);
}

void
spawn_kill(struct spawn *spawn)
{
	if (spawn == NULL)
		return;
	spawn->done = NULL;
	handle_timeout(&spawn->limit);
}

void
spawn_forget(struct spawn *spawn)
{
	spawn->done = NULL;
}
