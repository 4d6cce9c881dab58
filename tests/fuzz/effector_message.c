/*
 * Fuzz the decoders of the messages between the core and the effector.  The
 * first byte selects the size of the pieces in which the rest arrives, which
 * must not affect the result.  The rest is also decoded as a diagnosis.
 */
#include <errno.h>
#include <stdlib.h>

#include "effector/diagnosis_json.h"
#include "effector/message.h"
#include "lib/buf.h"
#include "tests/fuzz/support.h"

/* The core relays a message, so the next receiver must get the same one. */
static void
relay_message(void *context, const struct effector_message *message)
{
	char line[2 * EFFECTOR_LINE_MAX], second[sizeof(line)];
	struct effector_message again;
	int length;

	REQUIRE(message->type < EFFECTOR_MESSAGES);
	REQUIRE(IS_TERMINATED(message->op) && IS_TERMINATED(message->node) &&
	    IS_TERMINATED(message->target) && IS_TERMINATED(message->text) &&
	    IS_TERMINATED(message->input.operand) &&
	    IS_TERMINATED(message->measurements));
	length = effector_message_write(message, line, sizeof(line));
	REQUIRE(length > 0 && strchr(line, '\n') == line + length - 1);
	REQUIRE(effector_message_read(&again, line, (size_t)length - 1) == 0);
	REQUIRE(again.type == message->type &&
	    effector_message_same(&again, message));
	REQUIRE(strcmp(again.input.operand, message->input.operand) == 0 &&
	    again.input.flags == message->input.flags &&
	    again.input.number == message->input.number);
	REQUIRE(effector_message_write(&again, second, (size_t)length + 1) ==
	    length && strcmp(second, line) == 0);
	REQUIRE(effector_message_write(&again, second, (size_t)length) ==
	    -ENOSPC);
	buf_text(context, line);
}

/* Return the messages, followed by the result.  The caller frees the text. */
static char *
read_pieces(struct fuzz_input input, size_t size)
{
	struct effector_lines lines = { .length = 0 };
	struct buf relayed = { .grows = true };
	struct fuzz_input piece;
	int error = 0;

	while (input.size > 0 && error == 0) {
		piece = fuzz_bytes(&input, size);
		error = effector_lines_add(&lines, (const char *)piece.data,
		    piece.size, relay_message, &relayed);
		REQUIRE(error == 0 || error == -EPROTO);
		REQUIRE(lines.length <= sizeof(lines.bytes));
	}
	buf_add(&relayed, error == 0 ? "+" : "-", 2);
	REQUIRE(!relayed.failed);
	return relayed.text;
}

static void
check_diagnosis(struct fuzz_input input)
{
	json_t *object = json_loadb((const char *)input.data, input.size, 0,
	    NULL), *second;
	struct diagnosis diagnosis;

	diagnosis_from_json(&diagnosis, object);
	json_decref(object);
	REQUIRE(fuzz_is_line(diagnosis.explanation) &&
	    fuzz_is_line(diagnosis.advice) &&
	    fuzz_is_line(diagnosis.evidence) &&
	    fuzz_is_line(diagnosis.restores));
	if (diagnosis.cause == DIAGNOSIS_NONE)
		return;
	object = diagnosis_to_json(&diagnosis);
	diagnosis_from_json(&diagnosis, object);
	second = diagnosis_to_json(&diagnosis);
	REQUIRE(json_equal(object, second));
	json_decref(second);
	json_decref(object);
}

int
LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	struct fuzz_input input = { data, size };
	size_t piece = (size_t)fuzz_byte(&input) + 1;
	char *whole = read_pieces(input, size);
	char *cut = read_pieces(input, piece);

	REQUIRE(strcmp(whole, cut) == 0);
	free(whole);
	free(cut);
	check_diagnosis(input);
	return 0;
}
