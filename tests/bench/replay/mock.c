#include "tests/bench/replay/mock.h"

#include <err.h>
#include <math.h>
#include <stdlib.h>
#include <sysexits.h>

#include "lib/util.h"

#define BACKLOG	4096

struct pending_write {
	uv_write_t	write;
	char		bytes[];
};

static void
on_written(uv_write_t *write, int status)
{
	(void)status;
	free(write);
}

/* A connection that has failed is closed when on_read() sees the error. */
void
mock_send(struct mock_connection *connection, const struct buf *bytes)
{
	uv_stream_t *stream = (uv_stream_t *)&connection->tcp;
	uv_buf_t part = uv_buf_init(bytes->text, (unsigned int)bytes->length);
	int result = uv_try_write(stream, &part, 1);
	size_t sent = (size_t)MAX(result, 0), left = bytes->length - sent;
	struct pending_write *pending;

	if (left == 0)
		return;
	if ((pending = malloc(sizeof(*pending) + left)) == NULL)
		errx(EX_OSERR, "out of memory");
	memcpy(pending->bytes, bytes->text + sent, left);
	part = uv_buf_init(pending->bytes, (unsigned int)left);
	if (uv_write(&pending->write, stream, &part, 1, on_written) != 0)
		free(pending);
}

static void
on_shut_down(uv_shutdown_t *request, int status)
{
	(void)status;
	free(request);
}

static void
end_response(struct mock_connection *connection)
{
	uv_shutdown_t *request;

	if (connection->keep_alive)
		return;
	if ((request = malloc(sizeof(*request))) == NULL)
		errx(EX_OSERR, "out of memory");
	if (uv_shutdown(request, (uv_stream_t *)&connection->tcp,
	    on_shut_down) != 0)
		free(request);
}

static void
end_job(struct mock_connection *connection)
{
	struct mock *mock = connection->mock;
	size_t i;

	connection->busy = false;
	for (i = 0; i < mock->engine.spec.slots; i++)
		if (mock->slots[i] == connection)
			mock->slots[i] = NULL;
}

static void
on_token(struct engine_job *job, double now_ms)
{
	struct mock_connection *connection = job->context;

	mock_api_token(connection, now_ms);
	if (job->made < job->tokens)
		return;
	end_job(connection);
	end_response(connection);
}

static void
run_engine(struct alarm *alarm)
{
	struct mock *mock = container_of(alarm, struct mock, alarm);

	engine_run(&mock->engine, alarm_now_ms());
	alarm_set(alarm, engine_due_ms(&mock->engine));
}

void
mock_submit(struct mock_connection *connection)
{
	struct mock *mock = connection->mock;
	double now_ms = alarm_now_ms();

	connection->busy = true;
	connection->task = ++mock->tasks;
	connection->job.context = connection;
	engine_run(&mock->engine, now_ms);
	engine_submit(&mock->engine, &connection->job, now_ms);
	alarm_set(&mock->alarm, engine_due_ms(&mock->engine));
}

static void
on_closed(uv_handle_t *handle)
{
	struct mock_connection *connection = handle->data;

	free(connection->path.text);
	free(connection->body.text);
	free(connection);
}

static void
close_connection(struct mock_connection *connection, bool reset)
{
	struct mock *mock = connection->mock;

	if (connection->busy) {
		engine_cancel(&mock->engine, &connection->job, alarm_now_ms());
		end_job(connection);
		alarm_set(&mock->alarm, engine_due_ms(&mock->engine));
	}
	LIST_REMOVE(connection, entry);
	if (!reset || uv_tcp_close_reset(&connection->tcp, on_closed) != 0)
		uv_close((uv_handle_t *)&connection->tcp, on_closed);
}

static int
on_url(llhttp_t *parser, const char *bytes, size_t length)
{
	struct mock_connection *connection = parser->data;

	/* The mock does not support pipelining. */
	if (connection->busy)
		return -1;
	buf_add(&connection->path, bytes, length);
	return 0;
}

static int
on_body(llhttp_t *parser, const char *bytes, size_t length)
{
	struct mock_connection *connection = parser->data;

	buf_add(&connection->body, bytes, length);
	return 0;
}

static int
on_request(llhttp_t *parser)
{
	struct mock_connection *connection = parser->data;

	buf_add(&connection->path, "", 1);
	buf_add(&connection->body, "", 1);
	if (connection->path.failed || connection->body.failed)
		errx(EX_OSERR, "out of memory");
	connection->keep_alive = llhttp_should_keep_alive(parser) == 1;
	mock_api_request(connection);
	connection->path.length = connection->body.length = 0;
	if (!connection->busy)
		end_response(connection);
	return 0;
}

static void
on_allocate(uv_handle_t *handle, size_t wanted, uv_buf_t *buffer)
{
	static char bytes[256 * 1024];

	(void)handle;
	(void)wanted;
	*buffer = uv_buf_init(bytes, sizeof(bytes));
}

static void
on_read(uv_stream_t *stream, ssize_t count, const uv_buf_t *buffer)
{
	struct mock_connection *connection = stream->data;

	if (count < 0 || llhttp_execute(&connection->parser, buffer->base,
	    (size_t)count) != HPE_OK)
		close_connection(connection, false);
}

static void
on_connection(uv_stream_t *listener, int status)
{
	static const llhttp_settings_t settings = {
		.on_url = on_url, .on_body = on_body,
		.on_message_complete = on_request
	};
	struct mock_connection *connection = calloc(1, sizeof(*connection));
	uv_stream_t *stream;

	if (status != 0 || connection == NULL)
		errx(EX_OSERR, "cannot accept a connection: %s",
		    uv_strerror(status != 0 ? status : UV_ENOMEM));
	stream = (uv_stream_t *)&connection->tcp;
	connection->mock = listener->data;
	connection->path.grows = connection->body.grows = true;
	uv_tcp_init(uv_default_loop(), &connection->tcp);
	llhttp_init(&connection->parser, HTTP_REQUEST, &settings);
	connection->tcp.data = connection->parser.data = connection;
	LIST_INSERT_HEAD(&connection->mock->connections, connection, entry);
	if (uv_accept(listener, stream) != 0 ||
	    uv_tcp_nodelay(&connection->tcp, 1) != 0 ||
	    uv_read_start(stream, on_allocate, on_read) != 0)
		close_connection(connection, false);
}

void
mock_start(struct mock *mock, struct replay *replay, unsigned int server,
    int port)
{
	struct sockaddr_in address;
	int error;

	*mock = (struct mock){ .replay = replay };
	replay_engine(replay, server, &mock->engine, on_token);
	alarm_init(&mock->alarm, run_engine);
	uv_tcp_init(uv_default_loop(), &mock->listener);
	mock->listener.data = mock;
	uv_ip4_addr("127.0.0.1", port, &address);
	error = uv_tcp_bind(&mock->listener, (struct sockaddr *)&address, 0);
	if (error == 0)
		error = uv_listen((uv_stream_t *)&mock->listener, BACKLOG,
		    on_connection);
	if (error != 0)
		errx(EX_OSERR, "cannot listen on port %d: %s", port,
		    uv_strerror(error));
}

void
mock_kill(struct mock *mock)
{
	uv_close((uv_handle_t *)&mock->listener, NULL);
	while (!LIST_EMPTY(&mock->connections))
		close_connection(LIST_FIRST(&mock->connections), true);
}
