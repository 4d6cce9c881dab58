#include "cluster/link.h"

#include <ctype.h>
#include <errno.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>

#include "lib/str.h"
#include "lib/util.h"
#include "lib/vec.h"
#include "net/liveness.h"

/* Initial size of the output buffer.  A buffer of this size is reused. */
#define OUTPUT_BYTES	512
/* Limit unsent data in the kernel, since it delays later frames. */
#define UNSENT_BYTES	(64 << 10)

static void link_receive_beat(struct link *link,
    const struct link_frame *frame);
static void link_begin_beats(struct link *link);

static void
schedule_link(struct link *link)
{
	if (link->is_due)
		return;
	link->is_due = true;
	TAILQ_INSERT_TAIL(&link->common->due, link, of_due);
}

int
link_write(struct link *link, uint16_t type, const void *first,
    size_t first_bytes, const void *rest, size_t rest_bytes)
{
	size_t payload = first_bytes + rest_bytes;
	unsigned char *at;

	if (link->state == LINK_OVER)
		return 0;
	if (vec_reserve(&link->output, &link->output_room, MAX(OUTPUT_BYTES,
	    link->output_bytes + LINK_HEAD_BYTES + payload)) != 0)
		return -ENOMEM;
	at = link->output + link->output_bytes;
	link_head_write(at, type, payload);
	if (first_bytes > 0)
		memcpy(at + LINK_HEAD_BYTES, first, first_bytes);
	if (rest_bytes > 0)
		memcpy(at + LINK_HEAD_BYTES + first_bytes, rest, rest_bytes);
	link->output_bytes += LINK_HEAD_BYTES + payload;
	schedule_link(link);
	return 0;
}

size_t
link_waiting(const struct link *link)
{
	return link->output_bytes + link->sending;
}

void
link_end(struct link *link, bool told, const char *format, ...)
{
	va_list arguments;

	if (link->state == LINK_OVER)
		return;
	va_start(arguments, format);
	str_vfmt(link->why, sizeof(link->why), format, arguments);
	va_end(arguments);
	if (told)
		(void)link_write(link, LINK_END, link->why, strlen(link->why),
		    NULL, 0);
	link->ended_from = link->state;
	link->state = LINK_OVER;
	schedule_link(link);
}

void
link_end_for(struct link *link, const struct link_reason *reason,
    const char *why)
{
	char head[LINK_REASON_BYTES];

	link_reason_write(reason, head);
	(void)link_write(link, LINK_END, head, strlen(head), why, strlen(why));
	link_end(link, false, "%s", why);
}

static void
on_handle_closed(struct link *link)
{
	struct link_common *common = link->common;

	if (--link->handles > 0)
		return;
	link_frames_free(&link->frames);
	free(link->output);
	free(link->greeting);
	free(link);
	common->events->closed(common);
}

static void
on_timer_closed(uv_handle_t *timer)
{
	on_handle_closed(timer->data);
}

/* Send pending output. A small buffer is copied; a large one is handed over. */
static int
send_output(struct link *link)
{
	uv_buf_t output = uv_buf_init((char *)link->output,
	    (unsigned int)link->output_bytes);

	link->output_bytes = 0;
	if (output.len <= OUTPUT_BYTES)
		return stream_pass(&link->stream, &output, 1);
	link->output = NULL;
	link->output_room = 0;
	return stream_send(&link->stream, output.base, output.len);
}

static void
flush_output(struct link *link)
{
	size_t count = link->output_bytes;
	int sent;

	if (count == 0 || link->sending > 0 || !link->stream.ready ||
	    link->stream.failed)
		return;
	sent = send_output(link);
	if (sent == 0)
		link->sending = count;
	else if (sent < 0)
		link_end(link, false, "%s", strerror(-sent));
	else if (link->state != LINK_OVER)
		link->common->events->sent(link);
}

void
link_close(struct link *link)
{
	if (link->state == LINK_OVER)
		flush_output(link);
	if (link->is_due)
		TAILQ_REMOVE(&link->common->due, link, of_due);
	link->is_due = true;	/* prevents the link from being queued again */
	link->state = LINK_OVER;
	uv_close((uv_handle_t *)&link->timer, on_timer_closed);
	stream_close(&link->stream);
}

static void
on_sent(struct stream *stream)
{
	struct link *link = (struct link *)stream;

	link->sending = 0;
	flush_output(link);
	if (link->state != LINK_OVER)
		link->common->events->sent(link);
}

/* Handle LINK_END, adopting a sanitized copy of the peer's reason. */
static void
handle_end(struct link *link, const struct link_frame *frame)
{
	char text[LINKS_DETAIL_BYTES - IDENTITY_NAME_BYTES - 2];
	size_t start = link_reason_read(frame, &link->reason);
	size_t i, length = MIN(frame->length - start, sizeof(text) - 1);
	const unsigned char *line = frame->payload + start;

	for (i = 0; i < length; i++)
		text[i] = isprint(line[i]) ? (char)line[i] : '?';
	text[length] = '\0';
	link_end(link, false, "%s: %s", link->peer.identity.node, text);
}

static void
handle_hello(struct link *link, const struct link_frame *frame)
{
	if (link_hello_read(frame, &link->hello) != 0) {
		link_end(link, true,
		    "expected a greeting of protocol version %d", LINK_VERSION);
		return;
	}
	link->greeting = strndup((const char *)frame->payload +
	    LINK_HELLO_BYTES, frame->length - LINK_HELLO_BYTES);
	if (link->greeting == NULL) {
		link_end(link, true, "out of memory");
		return;
	}
	link->state = LINK_GREETED;
	if (!link->dialed)
		link->id = link->hello.link;
	link->common->events->greeted(link);
}

static void
handle_frame(struct link *link, const struct link_frame *frame)
{
	if (frame->type == LINK_END)
		handle_end(link, frame);
	else if (link->state == LINK_GREETING)
		handle_hello(link, frame);
	else if (frame->type == LINK_BEAT && link->state >= LINK_TAKEN)
		link_receive_beat(link, frame);
	else
		link->common->events->received(link, frame);
}

static void
read_frames(struct link *link)
{
	struct link_frame frame;
	int got = 0;

	while (!link->held && link->state != LINK_OVER &&
	    (got = link_frames_next(&link->frames, &frame)) == 1)
		handle_frame(link, &frame);
	if (got < 0)
		link_end(link, true, "received an invalid frame");
	if (link_frames_keep(&link->frames) != 0)
		link_end(link, true, "out of memory");
}

static void
on_received(struct stream *stream, const char *bytes, size_t count)
{
	struct link *link = (struct link *)stream;

	if (link->state == LINK_OVER)
		return;
	link->silent = 0;
	link->received_ms = uv_now(link->common->loop);
	link->common->events->heard(link);
	if (link_frames_feed(&link->frames, bytes, count) != 0)
		link_end(link, true, "out of memory");
	else
		read_frames(link);
}

static void
on_ready(struct stream *stream)
{
	struct link *link = (struct link *)stream;

	if (link->state == LINK_OVER)
		return;
	if (tls_is_joining(stream->tls))
		link->state = LINK_JOINER;
	else if (tls_peer(stream->tls, &link->peer) != 0)
		link_end(link, true,
		    "peer certificate is not a node certificate");
	if (link->state != LINK_OVER)
		link->common->events->ready(link);
}

static void
on_ended(struct stream *stream)
{
	link_end((struct link *)stream, false, "connection closed by peer");
}

static void
on_failed(struct stream *stream, const char *why)
{
	link_end((struct link *)stream, false, "%s", why);
}

static void
on_stream_closed(struct stream *stream)
{
	on_handle_closed((struct link *)stream);
}

static const struct stream_events stream_events = {
	.ready = on_ready,
	.received = on_received,
	.ended = on_ended,
	.sent = on_sent,
	.failed = on_failed,
	.closed = on_stream_closed,
};

static void
on_turn(uv_prepare_t *turn)
{
	struct link_common *common = turn->data;
	struct link *link;

	while ((link = TAILQ_FIRST(&common->due)) != NULL) {
		TAILQ_REMOVE(&common->due, link, of_due);
		link->is_due = false;
		if (link->state != LINK_OVER && !link->held)
			read_frames(link);
		flush_output(link);
		if (link->state != LINK_OVER)
			continue;
		common->events->over(link, link->ended_from);
		link_close(link);
	}
}

void
link_common_start(struct link_common *common)
{
	TAILQ_INIT(&common->due);
	uv_prepare_init(common->loop, &common->turn);
	common->turn.data = common;
	uv_prepare_start(&common->turn, on_turn);
}

static void
on_timer(uv_timer_t *timer)
{
	link_end(timer->data, true, "handshake timed out");
}

void
link_activate(struct link *link)
{
	struct link_common *common = link->common;

	link->state = LINK_TAKEN;
	link->frames.max = LINK_PAYLOAD_BYTES_MAX;
	link->since_ms = uv_now(common->loop);
	uv_timer_stop(&link->timer);
	link_begin_beats(link);
}

bool
link_is_young(const struct link *link)
{
	return uv_now(link->common->loop) - link->since_ms <
	    link->common->greeting_ms;
}

void
link_wait(struct link *link, uint64_t wait_ms)
{
	uv_timer_start(&link->timer, on_timer, wait_ms, 0);
}

void
link_hold(struct link *link, bool held)
{
	if (link->state == LINK_OVER || link->held == held)
		return;
	link->held = held;
	if (stream_watch(&link->stream, held ? 0 : STREAM_READ_BYTES) != 0)
		link_end(link, false, "cannot read from the connection");
	schedule_link(link);
}

static struct link *
link_new(struct link_common *common)
{
	struct link *link = calloc(1, sizeof(*link));

	if (link == NULL)
		return NULL;
	link->common = common;
	link->generation = common->generation;
	link->frames.max = LINK_GREETING_BYTES_MAX;
	stream_init(&link->stream, common->loop, UV_TCP, &stream_events,
	    &common->scratch);
	uv_timer_init(common->loop, &link->timer);
	link->timer.data = link;
	link->handles = 2;
	link->since_ms = uv_now(common->loop);
	uv_timer_start(&link->timer, on_timer, common->greeting_ms, 0);
	return link;
}

/* Set whether the kernel times out a peer that does not accept our data. */
static void
set_send_timeout(struct link *link, bool enabled)
{
	unsigned int timeout_ms = enabled ?
	    LINKS_SILENCE * link->common->heartbeat_ms : 0;
	int descriptor;

	if (link->has_send_timeout == enabled ||
	    uv_fileno(&link->stream.uv.handle, &descriptor) != 0)
		return;
	link->has_send_timeout = enabled;
	liveness_limit_sending(descriptor, timeout_ms);
}

/* Send small frames immediately, and time out a peer that does not ACK them. */
static void
set_socket_options(struct link *link)
{
	int descriptor, unsent = UNSENT_BYTES;

	uv_tcp_nodelay(&link->stream.uv.tcp, 1);
	if (uv_fileno(&link->stream.uv.handle, &descriptor) != 0)
		return;
	set_send_timeout(link, true);
	(void)setsockopt(descriptor, IPPROTO_TCP, TCP_NOTSENT_LOWAT, &unsent,
	    sizeof(unsent));
}

static void
start_tls(struct link *link, struct tls *tls)
{
	int error;

	set_socket_options(link);
	error = stream_secure(&link->stream, tls);
	if (error == 0)
		error = stream_watch(&link->stream, STREAM_READ_BYTES);
	if (error != 0)
		link_end(link, false, "%s", strerror(-error));
}

struct link *
link_accept(struct link_common *common, uv_stream_t *listener)
{
	struct link *link = link_new(common);
	int length = sizeof(link->address);

	if (link == NULL)
		return NULL;
	if (uv_accept(listener, &link->stream.uv.stream) != 0 ||
	    uv_tcp_getpeername(&link->stream.uv.tcp,
	    (struct sockaddr *)&link->address, &length) != 0)
		link_end(link, false, "connection closed during accept");
	return link;
}

void
link_secure(struct link *link)
{
	start_tls(link, tls_new(link->common->context));
}

static void
on_connected(uv_connect_t *connect, int status)
{
	struct link *link = connect->data;

	if (link->state == LINK_OVER)
		return;
	if (status != 0)
		link_end(link, false, "%s", uv_strerror(status));
	else
		start_tls(link, tls_new_client(link->common->context));
}

struct link *
link_dial(struct link_common *common, const struct sockaddr_storage *address)
{
	struct link *link = link_new(common);
	int error;

	if (link == NULL)
		return NULL;
	link->dialed = true;
	link->address = *address;
	link->connect.data = link;
	error = uv_tcp_connect(&link->connect, &link->stream.uv.tcp,
	    (const struct sockaddr *)address, on_connected);
	if (error != 0)
		link_end(link, false, "%s", uv_strerror(error));
	return link;
}

/*
 * Link heartbeats, which show liveness and measure the round-trip time.  The
 * dialing side sends them and the other side responds, so that each side wakes
 * up only once per interval.
 */

#define HEARTBEAT_MS_MAX	60000
/*
 * After this many silent intervals, the peer's kernel should have acknowledged
 * one of our heartbeats.
 */
#define SILENT			2
#define ACKNOWLEDGE_MS		200
/*
 * Window probes that a live peer may leave unanswered: one because it limits
 * the rate of its ACKs, and one that is in transit.
 */
#define PROBES_MAX		2

static uint64_t
now_us(void)
{
	return uv_hrtime() / 1000;
}

static void
send_beat(struct link *link)
{
	uint64_t now = now_us(), times[3] = { now, link->echo_us,
		link->echo_us != 0 ? now - link->echo_at_us : 0 };
	unsigned char bytes[sizeof(times)];

	link_numbers_write(times, 3, bytes);
	if (link_write(link, LINK_BEAT, bytes, sizeof(bytes), NULL, 0) != 0)
		link_end(link, false, "out of memory");
}

static void
link_receive_beat(struct link *link, const struct link_frame *frame)
{
	uint64_t now = now_us(), times[3], took, mean = link->round_trip_us;

	if (link_numbers_read(frame, times, 3) != 0) {
		link_end(link, true, "heartbeat frame has an invalid length");
		return;
	}
	link->echo_us = times[0];
	link->echo_at_us = now;
	link->echoed_us = times[1];
	took = now - times[1] - times[2];
	/* The peer's timestamps are untrusted. */
	if (times[1] != 0 && took <= UINT32_MAX)
		link->round_trip_us = (uint32_t)(mean == 0 ? took :
		    (7 * mean + took) / 8);
	if (!link->dialed && link->state == LINK_TAKEN)
		send_beat(link);
}

/*
 * Heartbeat handling.  Call link_beat() once per interval.  Base
 * the timeout on the longer of the two heartbeat intervals.
 */
static void
link_begin_beats(struct link *link)
{
	uint32_t ours = link->common->heartbeat_ms;
	uint32_t theirs = link->hello.heartbeat_ms;

	theirs = MIN(theirs, HEARTBEAT_MS_MAX);
	link->silent_most = theirs <= ours ? LINKS_SILENCE :
	    LINKS_SILENCE * theirs / ours;
	if (link->dialed)
		send_beat(link);
}

bool
link_stands_still(const struct link *link)
{
	struct tcp_info info = { 0 };
	socklen_t length = sizeof(info);
	int descriptor;

	if (link->silent <= SILENT ||
	    uv_fileno(&link->stream.uv.handle, &descriptor) != 0 ||
	    getsockopt(descriptor, IPPROTO_TCP, TCP_INFO, &info, &length) != 0)
		return false;
	if (info.tcpi_last_ack_recv <= SILENT * link->common->heartbeat_ms +
	    ACKNOWLEDGE_MS)
		return true;
	/*
	 * Once the peer's receive buffer is full, our kernel sends only window
	 * probes, at growing intervals, so the last ACK can be old.
	 */
	return info.tcpi_last_ack_recv <= info.tcpi_last_data_sent &&
	    info.tcpi_probes <= PROBES_MAX;
}

/* Wait longer for a stalled process than for a machine that is unreachable. */
static bool
has_timed_out(const struct link *link)
{
	return link->silent > link->silent_most &&
	    (link->state != LINK_TAKEN ||
	    (link->silent - 1) / LINKS_PATIENCE >= link->silent_most ||
	    !link_stands_still(link));
}

/*
 * Count intervals rather than elapsed time.  If this process was stalled, it
 * then reads pending input before the count can reach the limit.
 */
void
link_beat(struct link *link)
{
	if (link->state != LINK_TAKEN && link->state != LINK_LEAVING)
		return;
	if (!link->held && !link->moved)
		link->silent++;
	/*
	 * Leave a silent peer to has_timed_out().  The kernel's timeout would
	 * also end the link to a stalled process whose receive buffer is full.
	 */
	set_send_timeout(link, link->silent < SILENT || link->held ||
	    link->moved);
	if (has_timed_out(link))
		link_end(link, false, "no data received for %u heartbeats",
		    link->silent - 1);
	/* Probe a silent peer, since only sent data can be acknowledged. */
	else if (link->state == LINK_TAKEN &&
	    (link->dialed || link->silent >= SILENT))
		send_beat(link);
}
