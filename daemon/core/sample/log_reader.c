#include "core/sample/backends.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "effector/log_request.h"
#include "lib/str.h"
#include "process/read_room.h"

/* Slightly longer than the effector's own time limit. */
#define LIMIT_MS	((LOG_LIMIT_S + 1) * 1000)

struct log_reading {
	struct log_reading	*next;
	struct log_reader	*reader;
	uv_pipe_t		 pipe;
	uv_timer_t		 limit;
	uv_connect_t		 connecting;
	uv_write_t		 writing;
	char			*request;
	char			*response;
	size_t			 length;
	log_reader_done		*done;
	void			*context;
	int			 handles;	/* number of open handles */
};

static void
handle_close(uv_handle_t *handle)
{
	struct log_reading *reading = handle->data;

	if (--reading->handles > 0)
		return;
	free(reading->request);
	free(reading->response);
	free(reading);
}

static void
finish_reading(struct log_reading *reading, const char *json)
{
	struct log_reading **at = &reading->reader->readings;

	while (*at != NULL && *at != reading)
		at = &(*at)->next;
	/* Callbacks can still run after the handles were closed. */
	if (*at == NULL)
		return;
	*at = reading->next;
	reading->done(reading->context, json);
	uv_close((uv_handle_t *)&reading->pipe, handle_close);
	uv_close((uv_handle_t *)&reading->limit, handle_close);
}

static void
handle_timeout(uv_timer_t *timer)
{
	finish_reading(timer->data, NULL);
}

static void
handle_read(uv_stream_t *stream, ssize_t length, const uv_buf_t *buffer)
{
	struct log_reading *reading = stream->data;
	char *more;

	if (length < 0) {
		finish_reading(reading, length == UV_EOF ? reading->response :
		    NULL);
		return;
	}
	more = reading->length + (size_t)length > LOG_ANSWER_BYTES_MAX ?
	    NULL : realloc(reading->response, reading->length +
	    (size_t)length + 1);
	if (more == NULL) {
		finish_reading(reading, NULL);
		return;
	}
	memcpy(more + reading->length, buffer->base, (size_t)length);
	reading->length += (size_t)length;
	more[reading->length] = '\0';
	reading->response = more;
}

static void
handle_write(uv_write_t *writing, int status)
{
	if (status != 0)
		finish_reading(writing->data, NULL);
}

static void
handle_connect(uv_connect_t *connecting, int status)
{
	struct log_reading *reading = connecting->data;
	uv_stream_t *stream = (uv_stream_t *)&reading->pipe;
	uv_buf_t buffer = uv_buf_init(reading->request,
	    (unsigned int)strlen(reading->request));

	if (status != 0 || uv_write(&reading->writing, stream, &buffer, 1,
	    handle_write) != 0 || uv_read_start(stream, read_room,
	    handle_read) != 0)
		finish_reading(reading, NULL);
}

void
log_reader_start(struct log_reader *reader, uv_loop_t *loop,
    const char *runtime_directory)
{
	reader->loop = loop;
	reader->readings = NULL;
	str_setf(reader->path, sizeof(reader->path), "%s/%s", runtime_directory,
	    LOG_SOCKET);
}

void
log_reader_ask(struct log_reader *reader, const json_t *request,
    log_reader_done *done, void *context)
{
	struct log_reading *reading = calloc(1, sizeof(*reading));
	char *text = json_dumps(request, JSON_COMPACT | JSON_ENSURE_ASCII);
	bool encoded = reading != NULL && text != NULL &&
	    asprintf(&reading->request, "%s\n", text) != -1;

	free(text);
	if (!encoded) {
		free(reading);
		done(context, NULL);
		return;
	}
	reading->reader = reader;
	reading->done = done;
	reading->context = context;
	reading->pipe.data = reading->limit.data = reading->connecting.data =
	    reading->writing.data = reading;
	reading->handles = 2;
	reading->next = reader->readings;
	reader->readings = reading;
	uv_timer_init(reader->loop, &reading->limit);
	uv_timer_start(&reading->limit, handle_timeout, LIMIT_MS, 0);
	uv_pipe_init(reader->loop, &reading->pipe, 0);
	uv_pipe_connect(&reading->connecting, &reading->pipe, reader->path,
	    handle_connect);
}

void
log_reader_stop(struct log_reader *reader)
{
	while (reader->readings != NULL)
		finish_reading(reader->readings, NULL);
}
