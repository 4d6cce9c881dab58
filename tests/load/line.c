#include <errno.h>
#include <inttypes.h>
#include <netinet/tcp.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

#include "bench/samples.h"
#include "load/load.h"

#define SLOW_SOCKET_BYTES	65536
#define HEAD_BYTES		2048

static void on_event(uv_poll_t *poll, int status, int events);

static void
on_closed(uv_handle_t *handle)
{
	struct line *line = handle->data;

	if (--line->handles > 0)
		return;
	SSL_free(line->tls);
	close(line->socket);
	free(line->request);
	free(line);
}

static void
line_close(struct line *line)
{
	if (line->closes)
		return;
	line->closes = true;
	if (!line->asks)
		TAILQ_REMOVE(&line->load->idle, line, idle);
	TAILQ_REMOVE(&line->load->lines, line, entry);
	uv_close((uv_handle_t *)&line->poll, on_closed);
	uv_close((uv_handle_t *)&line->patience, on_closed);
}

/* Finish the request, and keep the connection if it can be reused. */
static void
line_done(struct line *line, enum outcome outcome, bool keeps)
{
	struct load *load = line->load;

	if (!line->asks)
		return;
	line->asks = false;
	line->ended_us = samples_now_us();
	uv_timer_stop(&line->patience);
	TAILQ_INSERT_HEAD(&load->idle, line, idle);
	if (!keeps || !load->keeps)
		line_close(line);
	load_done(load, line, outcome);
}

static int
on_head(llhttp_t *parser)
{
	struct line *line = parser->data;

	line->first_us = samples_now_us();
	return 0;
}

static int
on_body(llhttp_t *parser, const char *bytes, size_t length)
{
	struct line *line = parser->data;
	size_t room = sizeof(line->error) - 1 - line->error_bytes;

	if (parser->status_code == 200) {
		check_take(&line->check, bytes, length);
		return 0;
	}
	length = length > room ? room : length;
	memcpy(line->error + line->error_bytes, bytes, length);
	line->error_bytes += length;
	line->error[line->error_bytes] = '\0';
	return 0;
}

static enum outcome
judge(const struct line *line)
{
	if (line->parser.status_code != 200) {
		if (strstr(line->error, "\"error\"") == NULL &&
		    strstr(line->error, "\"reply\"") == NULL)
			return OUTCOME_mute;
		return line->parser.status_code == 429 ||
		    line->parser.status_code == 503 ? OUTCOME_refused :
		    OUTCOME_failed;
	}
	switch (line->check.state) {
	case CHECK_ERROR:
		return OUTCOME_broken;
	case CHECK_WRONG:
		return OUTCOME_wrong;
	case CHECK_TWICE:
		return OUTCOME_twice;
	case CHECK_GOOD:
		break;
	}
	return check_is_whole(&line->check) ? OUTCOME_answered : OUTCOME_less;
}

/* Pause the parser, so that any further bytes are detected as stray. */
static int
on_complete(llhttp_t *parser)
{
	(void)parser;
	return HPE_PAUSED;
}

static void
line_broke(struct line *line)
{
	enum outcome outcome = OUTCOME_lost;

	if (!line->connected)
		outcome = OUTCOME_unreached;
	else if (line->asks)
		switch (llhttp_finish(&line->parser)) {
		case HPE_OK:
			break;
		case HPE_PAUSED:	/* the body ends at EOF */
			outcome = judge(line);
			break;
		default:
			outcome = line->check.state == CHECK_ERROR ?
			    OUTCOME_broken : OUTCOME_cut;
		}
	line_done(line, outcome, false);
	line_close(line);
}

/* Returns the byte count, 0 at EOF, -EAGAIN or another negative error. */
static ssize_t
line_read(struct line *line, char *bytes, size_t size)
{
	ssize_t got;

	if (line->tls == NULL) {
		got = read(line->socket, bytes, size);
		return got < 0 ? -errno : got;
	}
	got = SSL_read(line->tls, bytes, (int)size);
	if (got > 0)
		return got;
	switch (SSL_get_error(line->tls, (int)got)) {
	case SSL_ERROR_WANT_READ:
	case SSL_ERROR_WANT_WRITE:
		return -EAGAIN;
	case SSL_ERROR_ZERO_RETURN:
		return 0;
	default:
		return -EPROTO;
	}
}

static ssize_t
line_write(struct line *line, const char *bytes, size_t size)
{
	ssize_t sent;

	if (line->tls == NULL) {
		sent = send(line->socket, bytes, size, MSG_NOSIGNAL);
		return sent < 0 ? -errno : sent;
	}
	sent = SSL_write(line->tls, bytes, (int)size);
	if (sent > 0)
		return sent;
	return SSL_get_error(line->tls, (int)sent) == SSL_ERROR_WANT_WRITE ?
	    -EAGAIN : -EPROTO;
}

static void
watch(struct line *line, int events)
{
	uv_poll_start(&line->poll, events, on_event);
}

static void
send_request(struct line *line)
{
	ssize_t sent = line_write(line, line->request + line->sent,
	    line->request_bytes - line->sent);

	if (sent < 0 && sent != -EAGAIN) {
		line_broke(line);
		return;
	}
	line->sent += sent > 0 ? (size_t)sent : 0;
	watch(line, line->sent < line->request_bytes ?
	    UV_READABLE | UV_WRITABLE : UV_READABLE);
}

static void
take(struct line *line, const char *bytes, size_t length)
{
	enum llhttp_errno error;

	if (!line->load->leaves)
		uv_timer_again(&line->patience);
	error = line->asks ? llhttp_execute(&line->parser, bytes, length) :
	    HPE_PAUSED;
	if (error == HPE_OK)
		return;
	if (error != HPE_PAUSED) {
		line_done(line, OUTCOME_wrong, false);
		line_close(line);
	} else if (!line->asks || llhttp_get_error_pos(&line->parser) !=
	    bytes + length) {
		load_stray(line->load);
		line_done(line, OUTCOME_twice, false);
		line_close(line);
	} else {
		line_done(line, judge(line),
		    llhttp_should_keep_alive(&line->parser) == 1);
	}
}

static void
read_answer(struct line *line)
{
	static char bytes[65536];
	size_t slow = line->load->slow_bytes;
	size_t size = slow > 0 && slow < sizeof(bytes) ? slow : sizeof(bytes);
	ssize_t got;

	do {
		got = line_read(line, bytes, size);
		if (got == -EAGAIN)
			return;
		if (got <= 0) {
			line_broke(line);
			return;
		}
		take(line, bytes, (size_t)got);
		if (slow > 0 && !line->closes) {
			line->paused = true;
			uv_poll_stop(&line->poll);
			return;
		}
	} while (!line->closes && (line->tls != NULL || (size_t)got == size));
}

/* Returns 1 when the handshake is done, 0 if it must continue, or -EPROTO. */
static int
shake_hands(struct line *line)
{
	int result = SSL_connect(line->tls);

	if (result == 1)
		return 1;
	switch (SSL_get_error(line->tls, result)) {
	case SSL_ERROR_WANT_READ:
		watch(line, UV_READABLE);
		return 0;
	case SSL_ERROR_WANT_WRITE:
		watch(line, UV_WRITABLE);
		return 0;
	default:
		return -EPROTO;
	}
}

static void
on_event(uv_poll_t *poll, int status, int events)
{
	struct line *line = poll->data;
	socklen_t length = sizeof(int);
	int error = status;

	if (!line->connected) {
		if (error == 0)
			getsockopt(line->socket, SOL_SOCKET, SO_ERROR, &error,
			    &length);
		if (error == 0 && line->tls != NULL) {
			error = shake_hands(line);
			if (error == 0)
				return;
			error = error == 1 ? 0 : error;
		}
		if (error != 0) {
			line_broke(line);
			return;
		}
		line->connected = true;
		events = UV_WRITABLE;
	} else if (status != 0) {
		line_broke(line);	/* libuv has stopped polling */
		return;
	}
	if ((events & UV_WRITABLE) != 0 && line->sent < line->request_bytes)
		send_request(line);
	if ((events & UV_READABLE) != 0 && !line->closes)
		read_answer(line);
}

static void
on_silence(uv_timer_t *timer)
{
	struct line *line = timer->data;

	line_done(line, OUTCOME_silent, false);
	line_close(line);
}

static struct line *
line_open(struct load *load)
{
	struct line *line = calloc(1, sizeof(*line));
	int one = 1, slow = SLOW_SOCKET_BYTES;

	if (line == NULL)
		abort();
	line->load = load;
	line->handles = 2;
	line->socket = socket(AF_INET, SOCK_STREAM | SOCK_NONBLOCK |
	    SOCK_CLOEXEC, 0);
	if (line->socket == -1) {
		perror("socket");
		exit(1);
	}
	setsockopt(line->socket, IPPROTO_TCP, TCP_NODELAY, &one, sizeof(one));
	if (load->slow_bytes > 0)
		setsockopt(line->socket, SOL_SOCKET, SO_RCVBUF, &slow,
		    sizeof(slow));
	if (load->tls != NULL) {
		line->tls = SSL_new(load->tls);
		SSL_set_fd(line->tls, line->socket);
	}
	uv_poll_init(&load->loop, &line->poll, line->socket);
	uv_timer_init(&load->loop, &line->patience);
	line->poll.data = line->patience.data = line;
	TAILQ_INSERT_TAIL(&load->lines, line, entry);
	return line;
}

static void
write_request(struct line *line)
{
	struct load *load = line->load;
	size_t size = HEAD_BYTES + load->filler;
	char *body = malloc(size);
	int length;

	free(line->request);
	line->request = malloc(size + HEAD_BYTES);
	if (body == NULL || line->request == NULL)
		abort();
	length = answer_ask(&line->check.answer, load->model, load->filler,
	    body, size);
	length = snprintf(line->request, size + HEAD_BYTES,
	    "POST %s HTTP/1.1\r\nHost: localhost\r\nX-Request-Id: load-%" PRIu64
	    "\r\nContent-Type: application/json\r\nContent-Length: %d\r\n%s"
	    "\r\n%s", load->path, line->check.answer.id, length,
	    load->headers, body);
	free(body);
	line->request_bytes = (size_t)length;
	line->sent = 0;
}

static void
begin(struct line *line, uint64_t id)
{
	static const llhttp_settings_t settings = {
		.on_message_begin = on_head,
		.on_body = on_body,
		.on_message_complete = on_complete,
	};

	line->asks = true;
	line->first_us = 0;
	line->error_bytes = 0;
	line->error[0] = '\0';
	line->check.answer = line->load->answer;
	line->check.answer.id = id;
	check_begin(&line->check);
	llhttp_init(&line->parser, HTTP_RESPONSE, &settings);
	line->parser.data = line;
	write_request(line);
	line->began_us = samples_now_us();
	uv_timer_start(&line->patience, on_silence, line->load->patience_ms,
	    line->load->patience_ms);
}

void
line_ask(struct load *load, uint64_t id)
{
	struct line *line;

	while ((line = TAILQ_FIRST(&load->idle)) != NULL && load->idle_us > 0 &&
	    samples_now_us() - line->ended_us > load->idle_us)
		line_close(line);
	if (line != NULL) {
		TAILQ_REMOVE(&load->idle, line, idle);
		begin(line, id);
		send_request(line);
		return;
	}
	line = line_open(load);
	begin(line, id);
	if (connect(line->socket, (struct sockaddr *)&load->address,
	    sizeof(load->address)) != 0 && errno != EINPROGRESS)
		line_broke(line);
	else
		watch(line, UV_WRITABLE);
}

void
lines_go_on(struct load *load)
{
	struct line *line;

	TAILQ_FOREACH(line, &load->lines, entry)
		if (line->paused) {
			line->paused = false;
			watch(line, UV_READABLE);
		}
}

void
lines_end(struct load *load, enum outcome outcome)
{
	struct line *line;

	while ((line = TAILQ_FIRST(&load->lines)) != NULL) {
		line_done(line, outcome, false);
		line_close(line);
	}
}
