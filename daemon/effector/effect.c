#include "effector/effect.h"
#include "lib/str.h"

#include <errno.h>
#include <inttypes.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "effector/builtin.h"
#include "lib/secret.h"
#include "lib/utf8.h"
#include "lib/util.h"
#include "process/read_room.h"
#include "rules/line.h"
#include "rules/plan.h"

struct effect {
	const struct effect_setup	*setup;
	struct effector_message		 message;
	uv_process_t			 process;
	uv_pipe_t			 output;
	uv_timer_t			 limit;
	/* Incomplete line of output. */
	char				 last[1 + MEASUREMENTS_BYTES];
	size_t				 last_length;
	/* Last complete line of output. */
	char				 text[257];
	size_t				 taken;
	int64_t				 status;
	int				 signal;
	int				 handles;	/* open libuv handles */
	bool				 probe;
	bool				 late;
	bool				 exited;
	bool				 killed;
	/* Its process group has outlived it, and still awaits SIGKILL. */
	bool				 lingers;
	/* The output pipe has closed. */
	bool				 closed;
};

static void
handle_closed(uv_handle_t *handle)
{
	struct effect *effect = handle->data;

	if (--effect->handles == 0)
		free(effect);
}

static int64_t
code_of(const struct effect *effect)
{
	if (effect->late || effect->signal != 0)
		return STEP_CODE_UNKNOWN;
	switch (effect->status) {
	case STEP_CODE_DONE:
	case STEP_CODE_NOT_NOW:
	case STEP_CODE_REFUSED:
		return effect->status;
	default:
		return STEP_CODE_UNKNOWN;
	}
}

static void
describe(struct effect *effect, char text[257])
{
	if (effect->late)
		str_fmt(text, 257, "timed out after %" PRId64 " s",
		    effect->message.timeout_ms / 1000);
	else if (effect->signal != 0)
		str_fmt(text, 257, "killed by signal %d", effect->signal);
	else if (effect->text[0] != '\0')
		memcpy(text, effect->text, sizeof(effect->text));
	else if (effect->status == STEP_CODE_DONE)
		/* A task outside a plan may have nothing to report. */
		str_clip(text, 257, effect->message.plan == 0 ? "" : "done");
	else
		str_fmt(text, 257, "%s%s exited with status %" PRId64,
		    effect->message.op, effect->probe ? ".probe" : "",
		    effect->status);
}

/* Report the result once the process has exited and its output has ended. */
static void
finish(struct effect *effect)
{
	struct effector_message message = effect->message;

	if (!effect->exited || !effect->closed || effect->lingers)
		return;
	message.code = code_of(effect);
	describe(effect, message.text);
	/* A step that reports measurements composes its own text. */
	if (message.measurements[0] == '\0')
		secret_remove(message.text, sizeof(message.text), NULL,
		    SECRET_MARK);
	uv_close((uv_handle_t *)&effect->limit, handle_closed);
	effect->setup->done(effect->setup->context, &message, effect->probe);
}

/* Copy as much of a line as fits, in printable form, unless it is empty. */
static void
keep_line(char *to, size_t size, const char *line)
{
	size_t length = strlen(line);

	while (length > 0 && line[length - 1] == '\r')
		length--;
	if (length == 0)
		return;
	str_fmt(to, size, "%.*s", (int)length, line);
	for (char *tab = to; (tab = strchr(tab, '\t')) != NULL;)
		*tab = ' ';
	line_make(to);
}

static void
end_line(struct effect *effect)
{
	effect->last[effect->last_length] = '\0';
	if (effect->last[0] == BUILTIN_MEASUREMENTS_MARK)
		keep_line(effect->message.measurements, MEASUREMENTS_BYTES,
		    effect->last + 1);
	else
		keep_line(effect->text, sizeof(effect->text), effect->last);
	effect->last_length = 0;
}

static void
add_output(struct effect *effect, const char *bytes, size_t length)
{
	size_t i;

	for (i = 0; i < length && effect->taken < EFFECT_OUTPUT_MAX;
	    i++, effect->taken++) {
		if (bytes[i] == '\n')
			end_line(effect);
		else if (effect->last_length + 1 < sizeof(effect->last))
			effect->last[effect->last_length++] = bytes[i];
	}
}

static void
output_end(struct effect *effect)
{
	if (effect->closed)
		return;
	end_line(effect);
	effect->closed = true;
	uv_close((uv_handle_t *)&effect->output, handle_closed);
	finish(effect);
}

static void
output_came(uv_stream_t *stream, ssize_t length, const uv_buf_t *buffer)
{
	struct effect *effect = stream->data;

	if (length < 0)
		output_end(effect);
	else
		add_output(effect, buffer->base, (size_t)length);
}

/*
 * Read what is buffered and stop.  The exited process's children may keep the
 * pipe open indefinitely.
 */
static void
drain_output(struct effect *effect)
{
	char bytes[4096];
	uv_os_fd_t fd;
	ssize_t got;

	if (effect->closed ||
	    uv_fileno((uv_handle_t *)&effect->output, &fd) != 0)
		return;
	while ((got = read(fd, bytes, sizeof(bytes))) > 0)
		add_output(effect, bytes, (size_t)got);
	output_end(effect);
}

static void
exited(uv_process_t *process, int64_t status, int number)
{
	struct effect *effect = process->data;

	effect->status = status;
	effect->signal = number;
	effect->exited = true;
	effect->lingers = effect->late && !effect->killed &&
	    kill(-uv_process_get_pid(process), 0) == 0;
	if (!effect->lingers)
		uv_timer_stop(&effect->limit);
	uv_close((uv_handle_t *)process, handle_closed);
	if (effect->closed)
		finish(effect);
	else
		drain_output(effect);
}

static void
limit_passed(uv_timer_t *timer)
{
	struct effect *effect = timer->data;
	int pid = uv_process_get_pid(&effect->process);

	(void)kill(-pid, effect->late ? SIGKILL : SIGTERM);
	effect->killed = effect->late;
	effect->late = true;
	if (effect->lingers) {
		effect->lingers = false;
		finish(effect);
	} else
		uv_timer_start(timer, limit_passed, EFFECT_GRACE_MS, 0);
}

static int
spawn(struct effect *effect, int64_t started_ms)
{
	const struct effector_message *message = &effect->message;
	const struct child_options *child = effect->setup->options;
	char id[96], token[24], started[24], flags[24], number[24];
	const char *words[ACT_ARGUMENTS + 1] = { "drover-effector",
		effect->probe ? "--probe" : "--act", child->state_directory,
		child->configuration == NULL ? "-" : child->configuration,
		message->op, message->node, id, token, message->target,
		message->input.operand, started, flags, number };
	int copy = act_saved_configuration();
	uv_stdio_container_t streams[] = {
		{ .flags = UV_IGNORE },
		{ .flags = UV_CREATE_PIPE | UV_WRITABLE_PIPE,
		    .data.stream = (uv_stream_t *)&effect->output },
		{ .flags = UV_INHERIT_FD, .data.fd = STDERR_FILENO },
		[ACT_COPY_FD] = { .flags = copy != -1 ? UV_INHERIT_FD :
		    UV_IGNORE, .data.fd = copy },
	};
	uv_process_options_t options = { .exit_cb = exited,
		.file = "/proc/self/exe", .args = (char **)words,
		.flags = UV_PROCESS_DETACHED, .stdio_count = ACT_COPY_FD + 1,
		.stdio = streams };

	str_setf(id, sizeof(id), "%" PRId64 ".%" PRId64 ".%" PRId64,
	    message->plan, message->step, message->attempt);
	str_setf(token, sizeof(token), "%" PRId64, message->token);
	str_setf(started, sizeof(started), "%" PRId64, started_ms);
	str_setf(flags, sizeof(flags), "%" PRId64, message->input.flags);
	str_setf(number, sizeof(number), "%" PRId64, message->input.number);
	return uv_spawn(effect->setup->loop, &effect->process, &options);
}

int
effect_begin(const struct effect_setup *setup,
    const struct effector_message *message, bool probe, int64_t started_ms)
{
	struct effect *effect = calloc(1, sizeof(*effect));
	int error;

	if (effect == NULL)
		return -ENOMEM;
	effect->setup = setup;
	effect->message = *message;
	effect->probe = probe;
	effect->handles = 3;
	effect->process.data = effect->output.data = effect->limit.data =
	    effect;
	uv_pipe_init(setup->loop, &effect->output, 0);
	uv_timer_init(setup->loop, &effect->limit);
	error = spawn(effect, started_ms);
	if (error != 0) {
		uv_close((uv_handle_t *)&effect->process, handle_closed);
		uv_close((uv_handle_t *)&effect->output, handle_closed);
		uv_close((uv_handle_t *)&effect->limit, handle_closed);
		return error;
	}
	uv_timer_start(&effect->limit, limit_passed, probe ?
	    EFFECT_PROBE_MS : (uint64_t)message->timeout_ms, 0);
	return uv_read_start((uv_stream_t *)&effect->output, read_room,
	    output_came);
}
