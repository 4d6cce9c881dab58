/* Check the encoding of link frames, and reassembly of input split anywhere. */
#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "cluster/link_frame.h"
#include "tests/unit/suite.h"

#define FRAMES	40

/* Build frames of increasing length, each filled with its own number. */
static size_t
make(unsigned char *bytes, size_t room)
{
	size_t i, length, used = 0;

	for (i = 0; i < FRAMES; i++) {
		length = i * i;
		CU_ASSERT_FATAL(used + LINK_HEAD_BYTES + length <= room);
		link_head_write(bytes + used, (uint16_t)(LINK_FREE + i),
		    length);
		memset(bytes + used + LINK_HEAD_BYTES, (int)i, length);
		used += LINK_HEAD_BYTES + length;
	}
	return used;
}

static void
check(const struct link_frame *frame, size_t number)
{
	size_t i;

	CU_ASSERT_EQUAL(frame->type, LINK_FREE + number);
	CU_ASSERT_EQUAL_FATAL(frame->length, number * number);
	for (i = 0; i < frame->length; i++)
		CU_ASSERT_EQUAL_FATAL(frame->payload[i], number);
}

/*
 * Feed the input in separately allocated pieces, so that a sanitizer detects
 * overreads.  Read at most "at_once" frames after each piece.
 */
static void
read_in_pieces(const unsigned char *bytes, size_t count, size_t piece,
    size_t at_once)
{
	struct link_frames frames = { .max = FRAMES * FRAMES };
	struct link_frame frame;
	size_t at = 0, now, seen = 0, i;
	void *copy;

	while (seen < FRAMES) {
		now = count - at < piece ? count - at : piece;
		copy = malloc(now + 1);
		CU_ASSERT_PTR_NOT_NULL_FATAL(copy);
		memcpy(copy, bytes + at, now);
		at += now;
		CU_ASSERT_EQUAL(link_frames_feed(&frames, copy, now), 0);
		for (i = 0; i < at_once &&
		    link_frames_next(&frames, &frame) == 1; i++)
			check(&frame, seen++);
		CU_ASSERT_EQUAL(link_frames_keep(&frames), 0);
		free(copy);
	}
	CU_ASSERT_EQUAL(link_frames_next(&frames, &frame), 0);
	CU_ASSERT_EQUAL(link_frames_keep(&frames), 0);
	CU_ASSERT_PTR_NULL(frames.buffered);
}

static void
frames_reassembled_at_any_split(void)
{
	static const size_t pieces[] = { 1, 3, 7, 8, 9, 100, 1000, 16384,
		1 << 20 };
	static unsigned char bytes[FRAMES * FRAMES * FRAMES];
	size_t count = make(bytes, sizeof(bytes)), i;

	for (i = 0; i < sizeof(pieces) / sizeof(pieces[0]); i++) {
		read_in_pieces(bytes, count, pieces[i], FRAMES);
		read_in_pieces(bytes, count, pieces[i], 2);
	}
}

static void
malformed_frame_rejected(void)
{
	struct link_frames frames = { .max = 100 };
	unsigned char bytes[LINK_HEAD_BYTES];
	struct link_frame frame;

	link_head_write(bytes, LINK_BEAT, 101);
	link_frames_feed(&frames, bytes, sizeof(bytes));
	CU_ASSERT_EQUAL(link_frames_next(&frames, &frame), -EMSGSIZE);
	link_head_write(bytes, 0, 1);
	CU_ASSERT_EQUAL(link_frames_next(&frames, &frame), -EPROTO);
	link_head_write(bytes, LINK_BEAT, 1);
	bytes[7] = 1;
	CU_ASSERT_EQUAL(link_frames_next(&frames, &frame), -EPROTO);
	bytes[7] = 0;
	CU_ASSERT_EQUAL(link_frames_next(&frames, &frame), 0);
	link_frames_free(&frames);
}

static void
greeting_round_trip(void)
{
	struct link_hello hello = { .version = LINK_VERSION,
		.heartbeat_ms = 250, .server = 3, .link = UINT64_MAX,
		.holds = 77 }, read;
	unsigned char bytes[LINK_HELLO_BYTES + 2] = { 0 };
	struct link_frame frame = { LINK_HELLO, bytes, sizeof(bytes) };

	link_hello_write(&hello, bytes);
	CU_ASSERT_EQUAL(link_hello_read(&frame, &read), 0);
	CU_ASSERT_EQUAL(memcmp(&hello, &read, sizeof(hello)), 0);
	frame.length = LINK_HELLO_BYTES - 1;
	CU_ASSERT_EQUAL(link_hello_read(&frame, &read), -EPROTO);
	frame.length = LINK_HELLO_BYTES;
	frame.type = LINK_BEAT;
	CU_ASSERT_EQUAL(link_hello_read(&frame, &read), -EPROTO);
	frame.type = LINK_HELLO;
	bytes[0]++;
	CU_ASSERT_EQUAL(link_hello_read(&frame, &read), -EPROTO);
}

static void
numbers_survive_round_trip(void)
{
	static const uint64_t numbers[] = { 1, UINT64_MAX, UINT64_C(1) << 40 };
	unsigned char bytes[sizeof(numbers)];
	struct link_frame frame = { LINK_BEAT, bytes, sizeof(bytes) };
	uint64_t read[3];

	link_numbers_write(numbers, 3, bytes);
	CU_ASSERT_EQUAL(link_numbers_read(&frame, read, 3), 0);
	CU_ASSERT_EQUAL(memcmp(numbers, read, sizeof(numbers)), 0);
	CU_ASSERT_EQUAL(link_numbers_read(&frame, read, 2), -EPROTO);
	frame.length--;
	CU_ASSERT_EQUAL(link_numbers_read(&frame, read, 3), -EPROTO);
}

static const struct suite_test tests[] = {
	{ "frames are reassembled at any split",
	    frames_reassembled_at_any_split },
	{ "a malformed frame is rejected", malformed_frame_rejected },
	{ "a greeting survives a round trip", greeting_round_trip },
	{ "numbers survive a round trip", numbers_survive_round_trip },
};

SUITE_MAIN("link-frame", tests)
