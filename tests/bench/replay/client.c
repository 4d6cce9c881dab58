#include "tests/bench/replay/client.h"

#include <err.h>
#include <llhttp.h>
#include <math.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sysexits.h>

#include "lib/buf.h"
#include "lib/util.h"
#include "tests/bench/replay/alarm.h"

#define READ_BYTES	65536
/* A response that has begun is abandoned if it is this much too slow. */
#define STALL_FACTOR	10

struct client {
	struct alarm		 alarm;
	struct replay		*replay;
	struct sockaddr_in	 address;
	double			 start_ms;
	size_t			 sent, ended;
};

struct call {
	uv_tcp_t	 tcp;
	uv_timer_t	 patience;
	uv_connect_t	 connect;
	uv_write_t	 write;
	unsigned int	 handles;
	struct client	*client;
	struct arrival	*arrival;
	char		 head[256];
	struct buf	 body;
	llhttp_t	 parser;
	struct buf	 line;		/* of the event stream */
	bool		 complete;	/* all tokens have arrived */
};

static void
on_closed(uv_handle_t *handle)
{
	struct call *call = handle->data;

	if (--call->handles > 0)
		return;
	if (++call->client->ended == call->client->replay->count)
		uv_stop(uv_default_loop());
	free(call->body.text);
	free(call->line.text);
	free(call);
}

static void
end_call(struct call *call)
{
	if (uv_is_closing((uv_handle_t *)&call->tcp))
		return;
	uv_close((uv_handle_t *)&call->tcp, on_closed);
	uv_close((uv_handle_t *)&call->patience, on_closed);
}

static void
on_impatient(uv_timer_t *timer)
{
	end_call(timer->data);
}

/*
 * Only the first token and the end are timed.  To save CPU time, the kernel
 * collects the other tokens until the server closes the connection.
 */
static void
record_first_token(struct call *call)
{
	int bytes = READ_BYTES / 2;
	uv_os_fd_t fd;

	call->arrival->first_ms = alarm_now_ms() - call->client->start_ms;
	uv_timer_start(&call->patience, on_impatient, SCENE_PATIENCE_MS +
	    (uint64_t)call->arrival->tokens * STALL_FACTOR *
	    SCENE_TOKEN_TARGET_MS, 0);
	if (uv_fileno((uv_handle_t *)&call->tcp, &fd) != 0 ||
	    setsockopt(fd, SOL_SOCKET, SO_RCVLOWAT, &bytes, sizeof(bytes)) != 0)
		err(EX_OSERR, "cannot set SO_RCVLOWAT");
}

/* Return the value of a member, given with quotes and colon, or "". */
static const char *
find_value(const char *line, const char *member)
{
	const char *at = strstr(line, member);

	if (at == NULL)
		return "";
	at += strlen(member);
	return at + strspn(at, " ");
}

static void
read_event(struct call *call, const char *line)
{
	const char *value;

	if (!isfinite(call->arrival->first_ms)) {
		value = find_value(line, "\"content\":");
		if (value[0] == '"' && value[1] != '"')
			record_first_token(call);
	}
	if (strncmp(find_value(line, "\"finish_reason\":"), "\"length\"",
	    strlen("\"length\"")) == 0)
		call->complete = true;
	if (*(value = find_value(line, "\"cache_n\":")) != '\0')
		call->arrival->cached_tokens =
		    (uint32_t)strtoul(value, NULL, 10);
}

static int
on_body(llhttp_t *parser, const char *bytes, size_t length)
{
	struct call *call = parser->data;
	const char *end = bytes + length, *newline;

	while ((newline = memchr(bytes, '\n', (size_t)(end - bytes))) != NULL) {
		buf_add(&call->line, bytes, (size_t)(newline - bytes));
		buf_add(&call->line, "", 1);
		if (call->line.failed)
			errx(EX_OSERR, "out of memory");
		read_event(call, call->line.text);
		call->line.length = 0;
		bytes = newline + 1;
	}
	buf_add(&call->line, bytes, (size_t)(end - bytes));
	return 0;
}

static int
on_response(llhttp_t *parser)
{
	struct call *call = parser->data;

	if (parser->status_code == 200 && call->complete &&
	    isfinite(call->arrival->first_ms))
		call->arrival->last_ms = alarm_now_ms() -
		    call->client->start_ms;
	end_call(call);
	return 0;
}

static void
on_allocate(uv_handle_t *handle, size_t wanted, uv_buf_t *buffer)
{
	static char bytes[READ_BYTES];

	(void)handle;
	(void)wanted;
	*buffer = uv_buf_init(bytes, sizeof(bytes));
}

static void
on_read(uv_stream_t *stream, ssize_t count, const uv_buf_t *buffer)
{
	struct call *call = stream->data;

	/* A proxy may end the body by closing the connection. */
	if (count == UV_EOF)
		llhttp_finish(&call->parser);
	if (count < 0 || llhttp_execute(&call->parser, buffer->base,
	    (size_t)count) != HPE_OK)
		end_call(call);
}

static void
on_connect(uv_connect_t *connect, int status)
{
	uv_stream_t *stream = connect->handle;
	struct call *call = stream->data;
	const uv_buf_t parts[] = {
		uv_buf_init(call->head, (unsigned int)strlen(call->head)),
		uv_buf_init(call->body.text, (unsigned int)call->body.length)
	};

	if (status != 0 || uv_tcp_nodelay(&call->tcp, 1) != 0 ||
	    uv_read_start(stream, on_allocate, on_read) != 0 ||
	    uv_write(&call->write, stream, parts, ARRAY_SIZE(parts), NULL) != 0)
		end_call(call);
}

static void
add_prompt(struct buf *body, const struct trace_request *request)
{
	static char text[(size_t)TRACE_TOKENS_MAX * TRACE_TOKEN_BYTES];
	size_t length = (size_t)request->prompt_tokens * TRACE_TOKEN_BYTES;

	trace_text(request, text);
	buf_add(body, text, length);
}

static void
write_request(struct call *call)
{
	const struct replay *replay = call->client->replay;
	const struct arrival *arrival = call->arrival;
	char start[256];

	snprintf(start, sizeof(start), "{\"model\":\"" CLIENT_MODEL_PREFIX
	    "%u\",\"stream\":true,\"max_tokens\":%u,\"" CLIENT_ID_MEMBER
	    "\":%td,\"messages\":[{\"role\":\"user\",\"content\":\"",
	    arrival->model, arrival->tokens, arrival - replay->arrivals);
	buf_text(&call->body, start);
	add_prompt(&call->body, arrival->request);
	buf_text(&call->body, "\"}]}");
	if (call->body.failed)
		errx(EX_OSERR, "out of memory");
	snprintf(call->head, sizeof(call->head),
	    "POST /v1/chat/completions HTTP/1.1\r\nHost: 127.0.0.1\r\n"
	    "Connection: close\r\nContent-Type: application/json\r\n"
	    "Replay-Key: %u\r\nContent-Length: %zu\r\n\r\n",
	    replay->scene->models > 1 ? arrival->model :
	    arrival->request->session, call->body.length);
}

static void
start_call(struct client *client, struct arrival *arrival)
{
	static const llhttp_settings_t settings = {
		.on_body = on_body, .on_message_complete = on_response
	};
	struct call *call = calloc(1, sizeof(*call));
	int error;

	if (call == NULL)
		errx(EX_OSERR, "out of memory");
	call->client = client;
	call->arrival = arrival;
	call->body.grows = call->line.grows = true;
	write_request(call);
	llhttp_init(&call->parser, HTTP_RESPONSE, &settings);
	uv_tcp_init(uv_default_loop(), &call->tcp);
	uv_timer_init(uv_default_loop(), &call->patience);
	call->tcp.data = call->patience.data = call->parser.data = call;
	call->handles = 2;
	uv_timer_start(&call->patience, on_impatient, SCENE_PATIENCE_MS, 0);
	error = uv_tcp_connect(&call->connect, &call->tcp,
	    (const struct sockaddr *)&client->address, on_connect);
	/* A shortage of descriptors or ports is not the proxy's failure. */
	if (error != 0)
		errx(EX_OSERR, "cannot connect: %s", uv_strerror(error));
}

static void
send_due(struct alarm *alarm)
{
	struct client *client = container_of(alarm, struct client, alarm);
	struct arrival *arrival;

	for (; client->sent < client->replay->count; client->sent++) {
		arrival = &client->replay->arrivals[client->sent];
		if (client->start_ms + arrival->at_ms > alarm_now_ms()) {
			alarm_set(alarm, client->start_ms + arrival->at_ms);
			return;
		}
		start_call(client, arrival);
	}
}

void
client_run(struct replay *replay, int port)
{
	struct client client = {
		.replay = replay, .start_ms = alarm_now_ms()
	};

	uv_ip4_addr("127.0.0.1", port, &client.address);
	alarm_init(&client.alarm, send_due);
	send_due(&client.alarm);
	uv_run(uv_default_loop(), UV_RUN_DEFAULT);
	/* The loop must release the timer before it goes out of scope. */
	uv_close((uv_handle_t *)&client.alarm.timer, NULL);
	uv_run(uv_default_loop(), UV_RUN_NOWAIT);
}
