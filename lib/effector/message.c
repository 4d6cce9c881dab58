#include "effector/message.h"

#include <errno.h>
#include <string.h>

#include "lib/json_get.h"
#include "lib/str.h"
#include "text/stored/legacy_text.h"

static const char *const types[EFFECTOR_MESSAGES] = {
	"dispatch", "begun", "refused", "ack", "probe", "begin", "result",
	"probed", "canary", "task"
};

bool
effector_message_is_reply(const struct effector_message *message)
{
	return message->type == EFFECTOR_BEGIN ||
	    message->type == EFFECTOR_RESULT ||
	    message->type == EFFECTOR_PROBED;
}

bool
effector_message_same(const struct effector_message *left,
    const struct effector_message *right)
{
	return left->plan == right->plan && left->step == right->step &&
	    left->attempt == right->attempt && left->token == right->token;
}

/*
 * A core or effector of RELEASE_PREVIOUS reads only this form of the input.
 * Returns NULL if it was cut within a character.
 */
static json_t *
encode_argument(const struct effector_message *message)
{
	char argument[sizeof(message->input.operand)];

	legacy_format_argument(argument, sizeof(argument), message->op,
	    &message->input);
	return json_string(argument);
}

int
effector_message_write(const struct effector_message *message, char *line,
    size_t size)
{
	json_t *object = json_pack("{s:s, s:I, s:I, s:I, s:I, s:I, s:I, "
	    "s:s, s:s, s:s, s:s, s:I, s:I, s:o*, s:s, s:s*}",
	    "type", types[message->type],
	    "plan", (json_int_t)message->plan,
	    "step", (json_int_t)message->step,
	    "attempt", (json_int_t)message->attempt,
	    "token", (json_int_t)message->token,
	    "timeout_ms", (json_int_t)message->timeout_ms,
	    "code", (json_int_t)message->code, "op", message->op,
	    "node", message->node, "target", message->target,
	    "operand", message->input.operand,
	    "flags", (json_int_t)message->input.flags,
	    "number", (json_int_t)message->input.number,
	    "argument", encode_argument(message), "text", message->text,
	    "measurements",
	    message->measurements[0] != '\0' ? message->measurements : NULL);
	size_t length;

	if (object == NULL)
		return -ENOMEM;
	length = json_dumpb(object, line, size, JSON_COMPACT);
	json_decref(object);
	if (length == 0 || length + 2 > size)
		return -ENOSPC;
	line[length] = '\n';
	line[length + 1] = '\0';
	return (int)length + 1;
}

/* Copy a string member.  Returns false if it is missing or too long. */
static bool
read_text(const json_t *object, const char *member, char *to, size_t size)
{
	const char *text = json_get_string(object, member);

	return str_copy(to, size, text) == 0 && text != NULL;
}

static bool
read_number(const json_t *object, const char *member, int64_t *to)
{
	*to = json_get_integer(object, member);
	return json_is_integer(json_object_get(object, member));
}

static bool
read_input(const json_t *object, const char *op, struct step_input *to)
{
	char argument[sizeof(to->operand)];

	if (json_object_get(object, "operand") != NULL)
		return read_number(object, "flags", &to->flags) &&
		    read_number(object, "number", &to->number) &&
		    read_text(object, "operand", to->operand,
		    sizeof(to->operand));
	/* This is from a stored journal, or from RELEASE_PREVIOUS. */
	if (!read_text(object, "argument", argument, sizeof(argument)))
		return false;
	*to = legacy_parse_argument(op, argument);
	legacy_parse_offer(op, to);
	return true;
}

int
effector_message_read(struct effector_message *to, const char *line,
    size_t length)
{
	json_t *object = json_loadb(line, length, 0, NULL);
	bool valid;

	memset(to, 0, sizeof(*to));
	while (to->type < EFFECTOR_MESSAGES &&
	    strcmp(types[to->type], json_get_text(object, "type")) != 0)
		to->type++;
	valid = to->type < EFFECTOR_MESSAGES &&
	    read_number(object, "plan", &to->plan) &&
	    read_number(object, "step", &to->step) &&
	    read_number(object, "attempt", &to->attempt) &&
	    read_number(object, "token", &to->token) &&
	    read_number(object, "timeout_ms", &to->timeout_ms) &&
	    read_number(object, "code", &to->code) &&
	    read_text(object, "op", to->op, sizeof(to->op)) &&
	    read_text(object, "node", to->node, sizeof(to->node)) &&
	    read_text(object, "target", to->target, sizeof(to->target)) &&
	    read_input(object, to->op, &to->input) &&
	    read_text(object, "text", to->text, sizeof(to->text));
	if (!read_text(object, "measurements", to->measurements,
	    sizeof(to->measurements)))
		to->measurements[0] = '\0';
	json_decref(object);
	return valid ? 0 : -EPROTO;
}

int
effector_lines_add(struct effector_lines *lines, const char *bytes,
    size_t length, void (*take)(void *context,
    const struct effector_message *message), void *context)
{
	struct effector_message message;
	size_t i, line;

	for (i = 0; i < length; i++) {
		if (lines->length == sizeof(lines->bytes))
			return -EPROTO;
		lines->bytes[lines->length++] = bytes[i];
		if (bytes[i] != '\n')
			continue;
		line = lines->length - 1;
		lines->length = 0;
		if (effector_message_read(&message, lines->bytes, line) != 0)
			return -EPROTO;
		take(context, &message);
	}
	return 0;
}
