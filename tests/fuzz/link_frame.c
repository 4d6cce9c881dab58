/*
 * Fuzz the frame decoder of cluster links.  The first input byte selects the
 * size of the pieces in which the rest arrives.  The result must not depend on
 * that size.
 */
#include <stdlib.h>
#include <string.h>

#include "cluster/link_frame.h"
#include "fuzz.h"

/* A summary of the decoded frames. */
struct reading {
	int		error;
	size_t		frames;
	uint64_t	sum;
};

static void
add(struct reading *reading, const struct link_frame *frame)
{
	struct link_hello hello;
	uint64_t numbers[3];
	size_t i;

	reading->frames++;
	reading->sum = reading->sum * 31 + frame->type;
	for (i = 0; i < frame->length; i++)
		reading->sum = reading->sum * 31 + frame->payload[i];
	if (link_hello_read(frame, &hello) == 0)
		reading->sum += hello.link;
	if (link_numbers_read(frame, numbers, 3) == 0)
		reading->sum += numbers[2];
}

static struct reading
read_pieces(const uint8_t *data, size_t size, size_t piece)
{
	struct link_frames frames = { .max = 4096 };
	struct reading reading = { 0 };
	struct link_frame frame;
	size_t at, now;
	uint8_t *copy;

	for (at = 0; at < size && reading.error == 0; at += now) {
		now = size - at < piece ? size - at : piece;
		/* Use an exact-size copy, so that ASan detects overruns. */
		copy = malloc(now);
		if (copy == NULL)
			abort();
		memcpy(copy, data + at, now);
		if (link_frames_feed(&frames, copy, now) != 0)
			abort();
		while ((reading.error = link_frames_next(&frames,
		    &frame)) == 1)
			add(&reading, &frame);
		if (link_frames_keep(&frames) != 0)
			abort();
		free(copy);
	}
	link_frames_free(&frames);
	return reading;
}

int
LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	struct reading whole, cut;

	if (size < 2)
		return 0;
	whole = read_pieces(data + 1, size - 1, size);
	cut = read_pieces(data + 1, size - 1, (size_t)data[0] + 1);
	if (whole.error != cut.error || whole.frames != cut.frames ||
	    whole.sum != cut.sum)
		abort();
	return 0;
}
