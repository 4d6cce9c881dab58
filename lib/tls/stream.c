#include <assert.h>
#include <errno.h>
#include <netinet/tcp.h>
#include <stdlib.h>
#include <string.h>
#include <sys/ioctl.h>
#include <sys/socket.h>

#include <linux/sockios.h>

#include "lib/util.h"
#include "lib/vec.h"
#include "net/liveness.h"
#include "tls/stream.h"

#define STREAM_DEAD_MS	20000

/* Writes up to this size are coalesced into one buffer. */
#define TOGETHER_BYTES	4096
/* The part of a record that is reserved for an HTTP head or chunk size. */
#define FRAMING_BYTES	1024

/* Output that stream_send() could not write immediately. */
struct stream_output {
	uv_write_t	 write;
	struct stream	*stream;
	char		*body;
	size_t		 body_bytes;
	size_t		 done;		/* bytes encrypted so far */
};

/* Ciphertext that is waiting for the socket to become writable. */
struct cipher {
	uv_write_t	 write;
	struct stream	*stream;
	char		*bytes;
};

static int	pump_output(struct stream *stream);
static void	gather_parts(char *place, const uv_buf_t *parts,
    unsigned int count, size_t skip);

static bool
is_closing(const struct stream *stream)
{
	return uv_is_closing(&stream->uv.handle);
}

static void
fail_stream(struct stream *stream, const char *why)
{
	if (stream->failed || is_closing(stream))
		return;
	stream->failed = true;
	stream->events->failed(stream, why);
}

static void
output_free(struct stream_output *output)
{
	if (output != NULL)
		free(output->body);
	free(output);
}

/*
 * Equivalent to uv_try_write(), but about 5% faster for one streamed token: a
 * single buffer is cheaper than several, and send() is cheaper than writev().
 */
static int
send_now(struct stream *stream, const uv_buf_t *parts, unsigned int count,
    size_t length)
{
	const char *bytes = parts[0].base;
	ssize_t sent;
	int fd;

	if (length > TOGETHER_BYTES ||
	    uv_stream_get_write_queue_size(&stream->uv.stream) > 0 ||
	    uv_fileno(&stream->uv.handle, &fd) != 0)
		return uv_try_write(&stream->uv.stream, parts, count);
	if (count > 1) {
		gather_parts(stream->scratch->record, parts, count, 0);
		bytes = stream->scratch->record;
	}
	do
		sent = send(fd, bytes, length, MSG_DONTWAIT | MSG_NOSIGNAL);
	while (sent == -1 && errno == EINTR);
	if (sent != -1)
		return (int)sent;
	return errno == EAGAIN ? UV_EAGAIN : uv_translate_sys_error(errno);
}

void
stream_init(struct stream *stream, uv_loop_t *loop, uv_handle_type type,
    const struct stream_events *events, struct stream_scratch *scratch)
{
	memset(stream, 0, sizeof(*stream));
	if (type == UV_TCP)
		uv_tcp_init(loop, &stream->uv.tcp);
	else
		uv_pipe_init(loop, &stream->uv.pipe, 0);
	stream->uv.handle.data = stream;
	stream->events = events;
	stream->scratch = scratch;
}

static void
on_allocate(uv_handle_t *handle, size_t suggested, uv_buf_t *buffer)
{
	struct stream *stream = handle->data;
	size_t capacity = MIN(stream->read_limit, STREAM_READ_BYTES);

	(void)suggested;
	*buffer = uv_buf_init(stream->scratch->read, (unsigned int)capacity);
}

/* Limit the control messages that a peer can provoke without reading. */
static bool
control_is_bounded(struct stream *stream)
{
	const char *bytes;

	return !stream->writing ||
	    tls_output(stream->tls, &bytes) <= TLS_CONTROL_BYTES_MAX;
}

static void
decrypt_input(struct stream *stream, const char *bytes, size_t count)
{
	struct stream_scratch *scratch = stream->scratch;
	ssize_t got;

	tls_feed(stream->tls, bytes, count);
	do {
		got = tls_read(stream->tls, scratch->plain,
		    sizeof(scratch->plain));
		if (!stream->ready && tls_is_ready(stream->tls)) {
			stream->ready = true;
			stream->events->ready(stream);
		}
		if (got > 0 && !is_closing(stream))
			stream->events->received(stream, scratch->plain,
			    (size_t)got);
		if (got > 0 && !is_closing(stream) &&
		    !tls_has_more(stream->tls))
			got = 0;
	} while (got > 0 && !is_closing(stream) && !stream->finished);
	if (is_closing(stream))
		return;
	/* Send handshake data or an alert, even if the session has failed. */
	if (pump_output(stream) < 0 || !control_is_bounded(stream))
		fail_stream(stream, "cannot send data to the peer");
	else if (got == -EPIPE)
		stream->events->ended(stream);
	else if (got < 0)
		fail_stream(stream, tls_why(stream->tls));
}

static void
on_read(uv_stream_t *handle, ssize_t count, const uv_buf_t *buffer)
{
	struct stream *stream = handle->data;

	if (count == UV_EOF)
		stream->events->ended(stream);
	else if (count < 0)
		fail_stream(stream, uv_strerror((int)count));
	else if (count > 0 && stream->tls != NULL && !stream->finished)
		decrypt_input(stream, buffer->base, (size_t)count);
	else if (count > 0)
		stream->events->received(stream, buffer->base, (size_t)count);
}

int
stream_watch(struct stream *stream, size_t capacity)
{
	bool wanted = capacity > 0;

	stream->read_limit = capacity;
	if (stream->carrier != NULL) {
		stream->carrier->watch(stream);
		return 0;
	}
	if (wanted == stream->reading)
		return 0;
	stream->reading = wanted;
	return wanted ? uv_read_start(&stream->uv.stream, on_allocate,
	    on_read) : uv_read_stop(&stream->uv.stream);
}

/* The current output has been written, so start on the queued data. */
static void
next_output(struct stream *stream)
{
	char *body = stream->behind;
	size_t bytes = stream->behind_bytes;
	int result;

	if (bytes > 0) {
		stream->behind = NULL;
		stream->behind_bytes = stream->behind_room = 0;
		result = stream_send(stream, body, bytes);
		if (result == 0)
			return;
		if (result < 0) {
			fail_stream(stream, "cannot send data to the peer");
			return;
		}
	}
	stream->events->sent(stream);
}

/* If the current output has been written, free it and return true. */
static bool
is_sent(struct stream *stream)
{
	struct stream_output *output = stream->output;
	const char *bytes;

	if (output == NULL || stream->writing ||
	    output->done < output->body_bytes ||
	    tls_output(stream->tls, &bytes) > 0)
		return false;
	output_free(output);
	stream->output = NULL;
	return true;
}

static void
on_cipher_written(uv_write_t *write, int status)
{
	struct cipher *cipher = write->data;
	struct stream *stream = cipher->stream;

	free(cipher->bytes);
	free(cipher);
	stream->writing = false;
	if (is_closing(stream))
		return;
	if (status != 0 || pump_output(stream) != 0)
		fail_stream(stream, "cannot send data to the peer");
	else if (is_sent(stream))
		next_output(stream);
}

/* Queue the remaining ciphertext as an asynchronous write. */
static int
write_cipher(struct stream *stream)
{
	struct cipher *cipher = malloc(sizeof(*cipher));
	size_t length;
	uv_buf_t buffer;
	int error;

	if (cipher == NULL)
		return -ENOMEM;
	cipher->stream = stream;
	cipher->bytes = tls_output_detach(stream->tls, &length);
	cipher->write.data = cipher;
	buffer = uv_buf_init(cipher->bytes, (unsigned int)length);
	error = uv_write(&cipher->write, &stream->uv.stream, &buffer, 1,
	    on_cipher_written);
	if (error != 0) {
		free(cipher->bytes);
		free(cipher);
		return error;
	}
	stream->writing = true;
	return 0;
}

static int
flush_cipher(struct stream *stream)
{
	const char *bytes;
	size_t length = tls_output(stream->tls, &bytes);
	uv_buf_t buffer = uv_buf_init((char *)bytes, (unsigned int)length);
	int done;

	if (length == 0 || stream->writing)
		return 0;
	done = send_now(stream, &buffer, 1, length);
	if (done < 0 && done != UV_EAGAIN)
		return done;
	if (done > 0)
		tls_output_sent(stream->tls, (size_t)done);
	return done == (int)length ? 0 : write_cipher(stream);
}

int
stream_secure(struct stream *stream, struct tls *tls)
{
	stream->tls = tls;
	stream->secure = true;
	return tls == NULL ? -ENOMEM : flush_cipher(stream);
}

static int
encrypt_record(struct stream *stream)
{
	struct stream_output *output = stream->output;
	const char *plain = output->body + output->done;
	size_t count = MIN(output->body_bytes - output->done, TLS_RECORD_BYTES);

	output->done += count;
	return tls_write(stream->tls, plain, count);
}

static int
pump_output(struct stream *stream)
{
	struct stream_output *output = stream->output;
	const char *bytes;
	size_t whole = output == NULL ? 0 : output->body_bytes;
	int error = 0;

	while (error == 0 && !stream->writing) {
		while (error == 0 && output != NULL && output->done < whole &&
		    tls_output(stream->tls, &bytes) < STREAM_AHEAD_BYTES)
			error = encrypt_record(stream);
		if (tls_output(stream->tls, &bytes) == 0)
			break;
		if (error == 0)
			error = flush_cipher(stream);
	}
	return error;
}

/* Make the body the current output.  If out of memory, free the body. */
static int
start_output(struct stream *stream, void *body, size_t body_bytes)
{
	stream->output = malloc(sizeof(*stream->output));
	if (stream->output == NULL) {
		free(body);
		return -ENOMEM;
	}
	*stream->output = (struct stream_output){ .write.data = stream->output,
		.stream = stream, .body = body, .body_bytes = body_bytes };
	return 0;
}

static int
send_secure(struct stream *stream, void *body, size_t body_bytes)
{
	int error = start_output(stream, body, body_bytes);

	if (error == 0)
		error = pump_output(stream);
	return error != 0 ? error : is_sent(stream);
}

static void
on_written(uv_write_t *write, int status)
{
	struct stream_output *output = write->data;
	struct stream *stream = output->stream;

	stream->output = NULL;
	output_free(output);
	if (is_closing(stream))
		return;
	if (status != 0)
		fail_stream(stream, uv_strerror(status));
	else
		next_output(stream);
}

/* Queue the part of the body that remains after done bytes were written. */
static int
write_rest(struct stream *stream, char *body, size_t body_bytes, size_t done)
{
	uv_buf_t rest = uv_buf_init(body + done,
	    (unsigned int)(body_bytes - done));
	int error = start_output(stream, body, body_bytes);

	if (error == 0)
		error = uv_write(&stream->output->write, &stream->uv.stream,
		    &rest, 1, on_written);
	if (error != 0) {
		output_free(stream->output);
		stream->output = NULL;
	}
	return error;
}

int
stream_send(struct stream *stream, void *body, size_t body_bytes)
{
	uv_buf_t buffer = uv_buf_init(body, (unsigned int)body_bytes);
	int done;

	if (stream->carrier != NULL) {
		done = stream_pass(stream, &buffer, 1);
		free(body);
		return done;
	}
	assert(stream->output == NULL);
	if (stream->tls != NULL)
		return send_secure(stream, body, body_bytes);
	done = uv_try_write(&stream->uv.stream, &buffer, 1);
	if (done == UV_EAGAIN || (done >= 0 && (size_t)done < body_bytes))
		return write_rest(stream, body, body_bytes,
		    (size_t)MAX(done, 0));
	free(body);
	return done < 0 ? done : 1;
}

size_t
stream_kept(const struct stream *stream)
{
	const struct stream_output *output = stream->output;

	return stream->behind_bytes + (output == NULL ? 0 : output->body_bytes);
}

size_t
stream_unsent(const struct stream *stream)
{
	const struct stream_output *output = stream->output;
	size_t bytes = stream->behind_bytes;

	if (stream->carrier != NULL)
		return stream->carrier->unsent(stream);
	if (stream->tls != NULL && output != NULL)
		bytes += output->body_bytes - output->done;
	return bytes + uv_stream_get_write_queue_size(&stream->uv.stream);
}

size_t
stream_capacity(const struct stream *stream)
{
	int fd, unsent;

	if (stream->carrier != NULL)
		return MAX(stream->carrier->capacity(stream),
		    STREAM_STEP_BYTES);
	if (uv_fileno(&stream->uv.handle, &fd) != 0 ||
	    ioctl(fd, SIOCOUTQNSD, &unsent) != 0 ||
	    (size_t)unsent > STREAM_READ_BYTES - STREAM_STEP_BYTES)
		return STREAM_STEP_BYTES;
	/* A blocked write of several records keeps two copies of them all. */
	return MIN(STREAM_READ_BYTES - (size_t)unsent, stream->tls != NULL ?
	    TLS_RECORD_BYTES - FRAMING_BYTES : STREAM_READ_BYTES);
}

static size_t
length_of(const uv_buf_t *parts, unsigned int count)
{
	size_t length = 0;

	while (count-- > 0)
		length += parts[count].len;
	return length;
}

/* Concatenate the parts, omitting the first skip bytes. */
static void
gather_parts(char *place, const uv_buf_t *parts, unsigned int count,
    size_t skip)
{
	unsigned int i;

	for (i = 0; i < count; i++) {
		if (skip >= parts[i].len) {
			skip -= parts[i].len;
			continue;
		}
		memcpy(place, parts[i].base + skip, parts[i].len - skip);
		place += parts[i].len - skip;
		skip = 0;
	}
}

static int
queue_parts(struct stream *stream, const uv_buf_t *parts, unsigned int count,
    size_t length)
{
	if (length == 0)
		return 0;
	if (vec_reserve(&stream->behind, &stream->behind_room,
	    stream->behind_bytes + length) != 0)
		return -ENOMEM;
	gather_parts(stream->behind + stream->behind_bytes, parts, count, 0);
	stream->behind_bytes += length;
	return 0;
}

/* Copy the unsent parts and hand them to stream_send(). */
static int
send_rest(struct stream *stream, const uv_buf_t *parts, unsigned int count,
    size_t length, size_t done)
{
	char *body = malloc(length - done + 1);

	if (body == NULL)
		return -ENOMEM;
	gather_parts(body, parts, count, done);
	return stream_send(stream, body, length - done);
}

/* Send one record, without queuing it if the peer is keeping up. */
static int
pass_record(struct stream *stream, const uv_buf_t *parts,
    unsigned int count, size_t length)
{
	int error;

	gather_parts(stream->scratch->record, parts, count, 0);
	error = tls_write(stream->tls, stream->scratch->record, length);
	if (error == 0)
		error = flush_cipher(stream);
	if (error != 0 || !stream->writing)
		return error != 0 ? error : 1;
	return start_output(stream, NULL, 0);
}

int
stream_pass(struct stream *stream, const uv_buf_t *parts, unsigned int count)
{
	size_t length = length_of(parts, count);
	int done;

	if (stream->output != NULL)
		return queue_parts(stream, parts, count, length);
	if (length == 0)
		return 1;
	if (stream->carrier != NULL) {
		done = queue_parts(stream, parts, count, length);
		return done != 0 ? done : stream->carrier->pass(stream, length);
	}
	if (stream->tls != NULL)
		return length <= TLS_RECORD_BYTES && !stream->writing ?
		    pass_record(stream, parts, count, length) :
		    send_rest(stream, parts, count, length, 0);
	done = send_now(stream, parts, count, length);
	if (done < 0 && done != UV_EAGAIN)
		return done;
	if (done < 0)
		done = 0;
	return (size_t)done == length ? 1 : send_rest(stream, parts, count,
	    length, (size_t)done);
}

int
stream_say(struct stream *stream, const char *bytes, size_t count)
{
	uv_buf_t buffer = uv_buf_init((char *)bytes, (unsigned int)count);
	int error;

	if (stream->carrier != NULL)
		return stream_pass(stream, &buffer, 1) < 0 ? -EAGAIN : 0;
	if (stream->tls == NULL)
		return uv_try_write(&stream->uv.stream, &buffer, 1) ==
		    (int)count ? 0 : -EAGAIN;
	error = tls_write(stream->tls, bytes, count);
	return error != 0 ? error : flush_cipher(stream);
}

static void
on_shut_down(uv_shutdown_t *shutdown, int status)
{
	(void)status;
	free(shutdown);
}

int
stream_finish(struct stream *stream)
{
	uv_shutdown_t *shutdown;
	int error;

	stream->finished = true;
	if (stream->carrier != NULL)
		return stream->carrier->finish(stream);
	shutdown = malloc(sizeof(*shutdown));
	error = shutdown == NULL ? -ENOMEM : 0;
	if (error == 0 && stream->tls != NULL) {
		tls_end(stream->tls);
		error = flush_cipher(stream);
	}
	if (error == 0)
		error = uv_shutdown(shutdown, &stream->uv.stream, on_shut_down);
	if (error != 0)
		free(shutdown);
	return error;
}

static void
on_closed(uv_handle_t *handle)
{
	struct stream *stream = handle->data;

	tls_free(stream->tls);
	/* Plain output was already freed when its write was cancelled. */
	output_free(stream->output);
	free(stream->behind);
	stream->events->closed(stream);
}

void
stream_keep_alive(struct stream *stream)
{
	uv_os_fd_t socket;

	if (uv_fileno(&stream->uv.handle, &socket) == 0)
		liveness_watch(socket, STREAM_DEAD_MS);
}

bool
stream_peer_is_dead(const struct stream *stream)
{
	uv_os_fd_t socket;

	return uv_fileno(&stream->uv.handle, &socket) == 0 &&
	    liveness_is_dead(socket, STREAM_DEAD_MS);
}

void
stream_close(struct stream *stream)
{
	const char *bytes;
	uv_buf_t buffer;
	size_t length;

	/* Omit close_notify if output was cut short, so the peer can tell. */
	if (stream->ready && !stream->finished && !stream->failed &&
	    !stream->writing && stream->output == NULL) {
		tls_end(stream->tls);
		length = tls_output(stream->tls, &bytes);
		buffer = uv_buf_init((char *)bytes, (unsigned int)length);
		(void)uv_try_write(&stream->uv.stream, &buffer, 1);
	}
	if (stream->carrier != NULL) {
		stream->carrier->close(stream);
		stream->carrier = NULL;
	}
	uv_close(&stream->uv.handle, on_closed);
}

void
stream_break(struct stream *stream)
{
	const struct linger none = { .l_onoff = 1 };
	uv_os_fd_t socket;

	if (uv_fileno(&stream->uv.handle, &socket) == 0)
		(void)setsockopt(socket, SOL_SOCKET, SO_LINGER, &none,
		    sizeof(none));
	stream->failed = true;
}
