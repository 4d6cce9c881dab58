/*
 * Encode the steps of a plan as one canonical line.  The line is carried in log
 * entries, and is part of the hash that approvals are bound to.
 *
 * Steps are separated by ";".  Each has these fields, separated by one space:
 * n, phase, operation, node, target, operand, timeout, tries, after, undo_of,
 * flags, number.  The untyped form, which is the only one below
 * FEATURE_EMBEDDINGS, lacks the last two and has the argument for the operand.
 *
 * Numbers are decimal, operations are given by name, and "-" is an empty text.
 * Space, "%", ";" and a lone "-" are percent-encoded with uppercase digits.
 * "after" is a bit mask of prerequisite steps, which must have lower numbers,
 * so cycles are impossible.  "undo_of" is 1 plus the number of the step to
 * undo, or 0.
 */
#include <errno.h>
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "lib/str.h"
#include "lib/util.h"
#include "rules/plan.h"
#include "rules/typed.h"

#define FIELDS		12
#define UNTYPED_FIELDS	10
#define NUMBER_MAX	INT64_C(1000000000000)
/* The field "number" can hold a digest. */
#define INPUT_MAX	INT64_C(1000000000000000000)

static bool
is_plain(unsigned char byte)
{
	return byte > ' ' && byte != '%' && byte != ';' && byte != 0x7f;
}

/* Append a percent-encoded field.  Returns its end, or NULL if out of space. */
static char *
encode_field(char *at, const char *end, const char *text)
{
	static const char digits[] = "0123456789ABCDEF";
	bool alone = strcmp(text, "-") == 0;

	if (text[0] == '\0') {
		if (at == end)
			return NULL;
		*at++ = '-';
	}
	for (; *text != '\0'; text++) {
		if (end - at < 3)
			return NULL;
		if (is_plain((unsigned char)*text) && !alone) {
			*at++ = *text;
			continue;
		}
		*at++ = '%';
		*at++ = digits[(unsigned char)*text >> 4];
		*at++ = digits[(unsigned char)*text & 15];
	}
	return at;
}

static int
decode_field(const char *field, char *text, size_t capacity)
{
	size_t length = 0;

	if (strcmp(field, "-") == 0) {
		text[0] = '\0';
		return 0;
	}
	for (; *field != '\0' && length + 1 < capacity; field++) {
		if (*field != '%') {
			text[length++] = *field;
			continue;
		}
		if (hex_digit(field[1]) < 0 || hex_digit(field[2]) < 0)
			return -EPROTO;
		text[length++] = (char)(hex_digit(field[1]) << 4 |
		    hex_digit(field[2]));
		field += 2;
	}
	text[length] = '\0';
	return *field == '\0' ? 0 : -EPROTO;
}

static int
read_number(const char *field, int64_t limit, int64_t *number)
{
	for (*number = 0; *field != '\0'; field++) {
		if (*field < '0' || *field > '9' || *number > limit / 10)
			return -EPROTO;
		*number = 10 * *number + (*field - '0');
	}
	return *number <= limit ? 0 : -EPROTO;
}

static int
read_fields(char *fields[FIELDS], bool typed, struct row_step *step)
{
	const struct operation *operation = operation_by_name(fields[2]);
	int64_t *const numbers[UNTYPED_FIELDS] = { &step->n, &step->phase,
		[6] = &step->timeout_ms, &step->tries, &step->after,
		&step->undo_of };
	struct step_input input;
	size_t i;

	if (operation == NULL)
		return -EPROTO;
	step->operation = operation->number;
	step->state = STEP_STATE_WAITING;
	for (i = 0; i < UNTYPED_FIELDS; i++)
		if (numbers[i] != NULL &&
		    read_number(fields[i], NUMBER_MAX, numbers[i]) != 0)
			return -EPROTO;
	if (decode_field(fields[3], step->node, sizeof(step->node)) != 0 ||
	    decode_field(fields[4], step->target, sizeof(step->target)) != 0 ||
	    decode_field(fields[5], input.operand, sizeof(input.operand)) != 0)
		return -EPROTO;
	if (!typed) {
		str_set(step->argument, sizeof(step->argument), input.operand);
		typed_upgrade_row(ROW_TABLE_STEP, step);
		return 0;
	}
	if (read_number(fields[10], NUMBER_MAX, &input.flags) != 0 ||
	    read_number(fields[11], INPUT_MAX, &input.number) != 0)
		return -EPROTO;
	step_set_input(step, input.operand, input.flags, input.number);
	return 0;
}

static int
check_step(const struct row_step *step, size_t n)
{
	int64_t earlier = (INT64_C(1) << n) - 1;

	if (step->n != (int64_t)n || step->phase >= STEP_PHASES ||
	    step->node[0] == '\0' || step->target[0] == '\0' ||
	    step->timeout_ms < 1 || step->tries < 1 ||
	    step->tries > PLAN_TRIES_MAX || (step->after & ~earlier) != 0 ||
	    step->undo_of > (int64_t)n)
		return -EPROTO;
	return 0;
}

static int
read_step(char *line, bool typed, struct row_step *step, size_t n)
{
	char *fields[FIELDS], *rest = line;
	size_t i;

	memset(step, 0, sizeof(*step));
	for (i = 0; i < (typed ? FIELDS : UNTYPED_FIELDS); i++) {
		fields[i] = strsep(&rest, " ");
		if (fields[i] == NULL || fields[i][0] == '\0')
			return -EPROTO;
	}
	if (rest != NULL || read_fields(fields, typed, step) != 0)
		return -EPROTO;
	return check_step(step, n);
}

/* Parse a line in the form that plan_text_write() gives it at this level. */
static int
read_steps(const char *text, int64_t level,
    struct row_step steps[PLAN_STEPS_MAX], size_t *count)
{
	char copy[PLAN_TEXT_MAX + 1], again[PLAN_TEXT_MAX + 1];
	char *rest = copy, *line;
	int error = 0;

	*count = 0;
	if (strlen(text) > PLAN_TEXT_MAX)
		return -EPROTO;
	memcpy(copy, text, strlen(text) + 1);
	while (error == 0 && (line = strsep(&rest, ";")) != NULL) {
		if (*count == PLAN_STEPS_MAX)
			return -EPROTO;
		error = read_step(line, level >= FEATURE_EMBEDDINGS,
		    &steps[*count], *count);
		(*count)++;
	}
	if (error == 0)
		error = plan_text_write(steps, *count, level, again,
		    sizeof(again));
	/* Accept only the canonical encoding. */
	return error == 0 && strcmp(text, again) == 0 ? 0 : -EPROTO;
}

int
plan_text_read(const char *text, int64_t level,
    struct row_step steps[PLAN_STEPS_MAX], size_t *count)
{
	/* An entry proposed just before the level rose is still untyped. */
	return read_steps(text, level, steps, count) == 0 ? 0 :
	    read_steps(text, 0, steps, count);
}

static char *
write_step(const struct row_step *step, bool typed, char *at, const char *end)
{
	const char *texts[] = { step->node, step->target,
		typed ? step->operand : step->argument };
	size_t i;

	if (str_build(at, (size_t)(end - at), "%s%" PRId64 " %" PRId64
	    " %s", step->n == 0 ? "" : ";", step->n, step->phase,
	    operation_find(step->operation)->name) != 0)
		return NULL;
	at += strlen(at);
	for (i = 0; i < ARRAY_SIZE(texts); i++) {
		if (at == end)
			return NULL;
		*at++ = ' ';
		at = encode_field(at, end, texts[i]);
		if (at == NULL)
			return NULL;
	}
	if (str_build(at, (size_t)(end - at), " %" PRId64 " %" PRId64
	    " %" PRId64 " %" PRId64, step->timeout_ms, step->tries,
	    step->after, step->undo_of) != 0)
		return NULL;
	at += strlen(at);
	if (typed && str_build(at, (size_t)(end - at), " %" PRId64 " %" PRId64,
	    step->flags, step->number) != 0)
		return NULL;
	return at + strlen(at);
}

int
plan_text_write(const struct row_step *steps, size_t count, int64_t level,
    char *text, size_t size)
{
	const char *end = text + size;
	char *at = text;
	size_t i;

	if (size == 0)
		return -ENOSPC;
	*at = '\0';
	for (i = 0; i < count && at != NULL; i++)
		at = write_step(&steps[i], level >= FEATURE_EMBEDDINGS, at,
		    end);
	return at == NULL ? -ENOSPC : 0;
}

int
plan_hash(const struct row_plan *plan, const char *text, char hash[DIGEST_TEXT])
{
	unsigned char result[DIGEST_BYTES];
	struct row_bytes bytes = { 0 };
	int error;

	row_bytes_number(&bytes, (uint64_t)plan->strategy);
	row_bytes_number(&bytes, (uint64_t)plan->fault);
	row_bytes_text(&bytes, plan->target);
	row_bytes_text(&bytes, plan->device);
	row_bytes_text(&bytes, text);
	error = bytes.failed ? -ENOMEM :
	    digest(bytes.bytes, bytes.length, result);
	if (error == 0)
		digest_text(result, DIGEST_BYTES, hash);
	row_bytes_free(&bytes);
	return error;
}
