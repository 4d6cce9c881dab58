/*
 * Fuzz the reader of a server's port.  The input is a list of segments that "|"
 * separates, each with a letter that says who sends it and what happens to it.
 * The tap checks that every message is one that the core accepts.
 */
#include <stdlib.h>
#include <string.h>

#include "fuzz.h"
#include "tests/unit/capture/tap.h"

static struct tap tap;

/* Use an exact-size copy, so that ASan detects overruns. */
static void
add_raw(const char *bytes, size_t length, bool is_outgoing)
{
	uint8_t *copy = malloc(length + (length == 0));

	if (copy == NULL)
		abort();
	memcpy(copy, bytes, length);
	capture_reader_add(tap.reader, &(struct capture_packet){ copy, length,
	    length, tap.now_ns, is_outgoing });
	free(copy);
}

static void
play(struct tap_link *link, struct tap_segment *late, char letter,
    const char *bytes, size_t length)
{
	enum tap_side side = (letter & ' ') != 0 ? TAP_CLIENT : TAP_SERVER;
	char action = (char)(letter | ' ');
	struct tap_segment segment;

	if (action == 'p') {
		add_raw(bytes, length, side == TAP_SERVER);
		return;
	}
	segment = tap_prepare(link, side, bytes, length, action == 'f' ?
	    TH_FIN : action == 'r' ? TH_RST : action == 's' ? TH_SYN : 0);
	segment.cut = action == 't' ? length / 2 : 0;
	if (action == 'h') {
		*late = segment;
		return;
	}
	tap_show(link, segment);
	if (action == 'l')
		tap_show(link, *late);
	else if (action == 'w')
		tap_wait(&tap, 700000);
	else if (action == 'x')
		capture_reader_note_loss(tap.reader, tap.now_ns);
	else if (action == 'v')
		link->is_ipv6 = !link->is_ipv6;
}

int
LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	const char *at = (const char *)data, *bar;
	struct tap_segment late = { 0 };
	struct tap_link link;
	size_t length;

	if (size > TAP_SEGMENT_MAX)
		return 0;
	tap_open(&tap);
	link = tap_connect(&tap, 40000);
	while (size > 0) {
		bar = memchr(at + 1, '|', size - 1);
		length = bar != NULL ? (size_t)(bar - at) : size;
		play(&link, &late, at[0], at + 1, length - 1);
		length += bar != NULL;
		at += length;
		size -= length;
	}
	tap_wait(&tap, 2000);
	tap_close(&tap);
	return 0;
}
