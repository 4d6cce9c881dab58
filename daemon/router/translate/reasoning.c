#include <string.h>

#include "lib/util.h"
#include "router/translate/chat.h"

#define OPEN	"<think>"
#define CLOSE	"</think>"

void
reasoning_add(struct thought *thought, const char *bytes, size_t length)
{
	json_writer_add(&thought->held, bytes, length);
}

static void
drop_used(struct thought *thought)
{
	struct json_writer *held = &thought->held;

	if (thought->used == 0)
		return;
	held->length -= thought->used;
	memmove(held->bytes, held->bytes + thought->used, held->length);
	thought->used = 0;
}

static size_t
count_blanks(const struct json_writer *held)
{
	size_t i = 0;

	while (i < held->length && strchr(" \t\r\n", held->bytes[i]) != NULL &&
	    held->bytes[i] != '\0')
		i++;
	return i;
}

/* Return the length of the suffix that may be the start of the closing tag. */
static size_t
count_partial_tag(const struct json_writer *held)
{
	size_t length = MIN(sizeof(CLOSE) - 2, held->length);

	while (length > 0 && memcmp(held->bytes + held->length - length, CLOSE,
	    length) != 0)
		length--;
	return length;
}

/* Returns false if more input is needed. */
static bool
find_open(struct thought *thought, bool last)
{
	const struct json_writer *held = &thought->held;
	size_t blanks = count_blanks(held), left = held->length - blanks;
	size_t length = left < sizeof(OPEN) - 1 ? left : sizeof(OPEN) - 1;

	if (memcmp(held->bytes + blanks, OPEN, length) != 0 ||
	    (last && length < sizeof(OPEN) - 1))
		thought->phase = REASONING_DONE;
	else if (length == sizeof(OPEN) - 1) {
		thought->phase = REASONING_OPENED;
		thought->used = blanks + length;
	}
	return thought->phase != REASONING_UNKNOWN;
}

static struct reasoning_piece
next_reasoning(struct thought *thought, bool last)
{
	const struct json_writer *held = &thought->held;
	const char *end = memmem(held->bytes, held->length, CLOSE,
	    sizeof(CLOSE) - 1);
	struct reasoning_piece piece = { .bytes = held->bytes, .thinks = true };

	if (end != NULL) {
		piece.length = (size_t)(end - held->bytes);
		thought->used = piece.length + sizeof(CLOSE) - 1;
		thought->phase = REASONING_CLOSED;
	} else
		piece.length = thought->used = held->length -
		    (last ? 0 : count_partial_tag(held));
	return piece;
}

bool
reasoning_next(struct thought *thought, bool last,
    struct reasoning_piece *piece)
{
	const struct json_writer *held = &thought->held;

	for (drop_used(thought); held->length > 0; drop_used(thought))
		switch (thought->phase) {
		case REASONING_UNKNOWN:
			if (!find_open(thought, last))
				return false;
			break;
		case REASONING_OPENED:
		case REASONING_CLOSED:
			thought->used = count_blanks(held);
			if (thought->used < held->length)
				thought->phase++;
			break;
		case REASONING_INSIDE:
			*piece = next_reasoning(thought, last);
			if (piece->length > 0)
				return true;
			if (thought->used == 0)
				return false;
			break;
		case REASONING_DONE:
			*piece = (struct reasoning_piece){ held->bytes,
				held->length, false };
			thought->used = held->length;
			return true;
		}
	return false;
}
