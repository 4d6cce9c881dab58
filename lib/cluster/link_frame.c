#include "cluster/link_frame.h"

#include <endian.h>
#include <errno.h>
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "lib/str.h"
#include "lib/util.h"
#include "lib/vec.h"

#define KEPT_BYTES	1024	/* initial buffer size */

struct link_head {
	uint32_t	length;
	uint16_t	type;
	uint16_t	zero;
};

_Static_assert(sizeof(struct link_head) == LINK_HEAD_BYTES &&
    sizeof(struct link_hello) == LINK_HELLO_BYTES,
    "wire structs must have no padding");

void
link_head_write(unsigned char bytes[LINK_HEAD_BYTES], uint16_t type,
    size_t length)
{
	struct link_head head = {
		.length = htole32((uint32_t)length),
		.type = htole16(type),
	};

	memcpy(bytes, &head, sizeof(head));
}

static int
buffer_input(struct link_frames *frames, const void *bytes, size_t count)
{
	size_t held = frames->kept_end - frames->kept_begin;

	if (frames->kept_begin > 0)
		memmove(frames->buffered, frames->buffered + frames->kept_begin,
		    held);
	frames->kept_begin = 0;
	frames->kept_end = held;
	if (vec_reserve(&frames->buffered, &frames->kept_room,
	    MAX(held + count, KEPT_BYTES)) != 0)
		return -ENOMEM;
	memcpy(frames->buffered + held, bytes, count);
	frames->kept_end += count;
	return 0;
}

int
link_frames_feed(struct link_frames *frames, const void *bytes, size_t count)
{
	if (frames->kept_end > frames->kept_begin)
		return buffer_input(frames, bytes, count);
	frames->fed = bytes;
	frames->fed_bytes = count;
	return 0;
}

int
link_frames_next(struct link_frames *frames, struct link_frame *frame)
{
	size_t held = frames->kept_end - frames->kept_begin;
	size_t count = held > 0 ? held : frames->fed_bytes;
	const unsigned char *bytes = held > 0 ?
	    frames->buffered + frames->kept_begin : frames->fed;
	struct link_head head;

	if (count < sizeof(head))
		return 0;
	memcpy(&head, bytes, sizeof(head));
	frame->type = le16toh(head.type);
	frame->length = le32toh(head.length);
	frame->payload = bytes + sizeof(head);
	if (head.zero != 0 || frame->type == 0)
		return -EPROTO;
	if (frame->length > frames->max)
		return -EMSGSIZE;
	if (count - sizeof(head) < frame->length)
		return 0;
	if (held > 0) {
		frames->kept_begin += sizeof(head) + frame->length;
	} else {
		frames->fed += sizeof(head) + frame->length;
		frames->fed_bytes -= sizeof(head) + frame->length;
	}
	return 1;
}

int
link_frames_keep(struct link_frames *frames)
{
	size_t count = frames->fed_bytes;

	frames->fed_bytes = 0;
	if (count > 0)
		return buffer_input(frames, frames->fed, count);
	if (frames->kept_begin == frames->kept_end)
		link_frames_free(frames);
	return 0;
}

void
link_frames_free(struct link_frames *frames)
{
	free(frames->buffered);
	frames->buffered = NULL;
	frames->kept_begin = frames->kept_end = frames->kept_room = 0;
	frames->fed_bytes = 0;
}

void
link_hello_write(const struct link_hello *hello,
    unsigned char bytes[LINK_HELLO_BYTES])
{
	struct link_hello little = {
		.version = htole32(hello->version),
		.heartbeat_ms = htole32(hello->heartbeat_ms),
		.server = htole64(hello->server),
		.link = htole64(hello->link),
		.holds = htole64(hello->holds),
	};

	memcpy(bytes, &little, sizeof(little));
}

int
link_hello_read(const struct link_frame *frame, struct link_hello *hello)
{
	struct link_hello little;

	if (frame->type != LINK_HELLO || frame->length < sizeof(little))
		return -EPROTO;
	memcpy(&little, frame->payload, sizeof(little));
	*hello = (struct link_hello) {
		.version = le32toh(little.version),
		.heartbeat_ms = le32toh(little.heartbeat_ms),
		.server = le64toh(little.server),
		.link = le64toh(little.link),
		.holds = le64toh(little.holds),
	};
	return hello->version == LINK_VERSION ? 0 : -EPROTO;
}

void
link_reason_write(const struct link_reason *reason,
    char head[LINK_REASON_BYTES])
{
	if (reason->code == LINK_REASON_OTHER)
		head[0] = '\0';
	else if (reason->epoch == 0)
		str_setf(head, LINK_REASON_BYTES, "[%u] ", reason->code);
	else
		str_setf(head, LINK_REASON_BYTES, "[%u %" PRIx64 " %s] ",
		    reason->code, reason->epoch, reason->recoveries);
}

size_t
link_reason_read(const struct link_frame *frame, struct link_reason *reason)
{
	char head[LINK_REASON_BYTES] = "", *at, *end;

	*reason = (struct link_reason){ .code = LINK_REASON_OTHER };
	memcpy(head, frame->payload, MIN(frame->length, sizeof(head) - 1));
	end = strstr(head, "] ");
	if (head[0] != '[' || end == NULL)
		return 0;
	reason->code = (unsigned int)strtoul(head + 1, &at, 10);
	reason->epoch = strtoull(at, &at, 16);
	at += strspn(at, " ");
	at[strspn(at, "0123456789 ")] = '\0';
	str_clip(reason->recoveries, sizeof(reason->recoveries), at);
	return (size_t)(end - head) + 2;
}

void
link_numbers_write(const uint64_t *numbers, size_t count, unsigned char *bytes)
{
	uint64_t little;
	size_t i;

	for (i = 0; i < count; i++) {
		little = htole64(numbers[i]);
		memcpy(bytes + sizeof(little) * i, &little, sizeof(little));
	}
}

int
link_numbers_read(const struct link_frame *frame, uint64_t *numbers,
    size_t count)
{
	uint64_t little;
	size_t i;

	if (frame->length != sizeof(little) * count)
		return -EPROTO;
	for (i = 0; i < count; i++) {
		memcpy(&little, frame->payload + sizeof(little) * i,
		    sizeof(little));
		numbers[i] = le64toh(little);
	}
	return 0;
}
