#include "core/publish/pipe_link.h"
#include "lib/str.h"
#include "process/read_room.h"

#include <stdlib.h>
#include <string.h>

struct pipe_write {
	uv_write_t	request;
	unsigned char	bytes[];
};

static void
pipe_closed(uv_handle_t *handle)
{
	free(handle);
}

/* Close the connection, and schedule a reconnect unless stopping. */
static void
drop_connection(struct pipe_link *link)
{
	if (link->pipe != NULL)
		uv_close((uv_handle_t *)link->pipe, pipe_closed);
	if (link->up && !link->stopping)
		uv_timer_again(&link->retry);
	link->pipe = NULL;
	link->up = false;
	if (link->calls->down != NULL)
		link->calls->down(link->context);
}

static void
handle_read(uv_stream_t *stream, ssize_t length, const uv_buf_t *buffer)
{
	struct pipe_link *link = stream->data;

	if ((uv_pipe_t *)stream != link->pipe)
		return;
	if (length < 0 || !link->calls->heard(link->context, buffer->base,
	    (size_t)length))
		drop_connection(link);
}

static void
handle_connect(uv_connect_t *request, int status)
{
	struct pipe_link *link = request->data;

	if (request->handle != (uv_stream_t *)link->pipe)
		return;
	if (status != 0) {
		drop_connection(link);
		return;
	}
	link->up = true;
	uv_timer_stop(&link->retry);
	uv_read_start((uv_stream_t *)link->pipe, read_room, handle_read);
}

static void
retry_fired(uv_timer_t *timer)
{
	struct pipe_link *link = timer->data;

	if (link->pipe != NULL || link->stopping)
		return;
	link->pipe = malloc(sizeof(*link->pipe));
	if (link->pipe == NULL)
		return;
	uv_pipe_init(link->loop, link->pipe, 0);
	link->pipe->data = link;
	link->connecting.data = link;
	uv_pipe_connect(&link->connecting, link->pipe, link->path,
	    handle_connect);
}

void
pipe_link_start(struct pipe_link *link, uv_loop_t *loop,
    const char *directory, const char *name, uint64_t retry_ms,
    const struct pipe_link_calls *calls, void *context)
{
	memset(link, 0, sizeof(*link));
	link->loop = loop;
	link->calls = calls;
	link->context = context;
	str_setf(link->path, sizeof(link->path), "%s/%s", directory, name);
	uv_timer_init(loop, &link->retry);
	link->retry.data = link;
	uv_timer_start(&link->retry, retry_fired, 0, retry_ms);
}

void
pipe_link_stop(struct pipe_link *link)
{
	if (link->loop == NULL || link->stopping)
		return;
	link->stopping = true;
	drop_connection(link);
	uv_close((uv_handle_t *)&link->retry, NULL);
}

static void
handle_write(uv_write_t *request, int status)
{
	(void)status;
	free(request->data);
}

void
pipe_link_send(struct pipe_link *link, const void *bytes, size_t length)
{
	struct pipe_write *writing;
	uv_buf_t buffer;

	if (!link->up)
		return;
	writing = malloc(sizeof(*writing) + length);
	if (writing == NULL)
		return;
	memcpy(writing->bytes, bytes, length);
	writing->request.data = writing;
	buffer = uv_buf_init((char *)writing->bytes, (unsigned int)length);
	if (uv_write(&writing->request, (uv_stream_t *)link->pipe, &buffer,
	    1, handle_write) != 0)
		free(writing);
}

size_t
pipe_link_waiting(const struct pipe_link *link)
{
	return link->pipe == NULL ? 0 : uv_stream_get_write_queue_size(
	    (const uv_stream_t *)link->pipe);
}
