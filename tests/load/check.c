#include "load/check.h"

#include <string.h>

static void
next_part(struct check *check)
{
	check->part_bytes = answer_part(&check->answer, check->next++,
	    check->part);
	check->at = 0;
}

void
check_begin(struct check *check)
{
	memcpy(check->answer.backend, ANSWER_ANYBODY, ANSWER_NAME_BYTES);
	check->state = CHECK_GOOD;
	check->next = 0;
	next_part(check);
}

/* Take the backend's name from the first part.  Later parts must match it. */
static void
learn_backend(struct check *check, char byte)
{
	*strchr(check->answer.backend, ANSWER_ANYBODY[0]) = byte;
	check->part[check->at] = byte;
}

/* Classify the bytes from the first mismatch on. */
static enum check_state
judge(const char *bytes, size_t length)
{
	static const char *const errors[] = { "error\"", "event: error" };
	size_t i, count;

	for (i = 0; i < sizeof(errors) / sizeof(errors[0]); i++) {
		count = strlen(errors[i]);
		if (memcmp(bytes, errors[i], count < length ? count :
		    length) == 0)
			return CHECK_ERROR;
	}
	return CHECK_WRONG;
}

void
check_take(struct check *check, const char *bytes, size_t length)
{
	size_t i;

	for (i = 0; i < length && check->state == CHECK_GOOD; i++) {
		if (check->part_bytes == 0) {
			check->state = CHECK_TWICE;
			break;
		}
		if (check->part[check->at] == ANSWER_ANYBODY[0])
			learn_backend(check, bytes[i]);
		if (check->part[check->at] != bytes[i])
			check->state = judge(bytes + i, length - i);
		else if (++check->at == check->part_bytes)
			next_part(check);
	}
}

bool
check_is_whole(const struct check *check)
{
	return check->state == CHECK_GOOD && check->part_bytes == 0;
}

uint32_t
check_tokens(const struct check *check)
{
	uint32_t parts = check->next - 1;

	if (!check->answer.stream)
		return parts > 0 ? check->answer.tokens : 0;
	/* The last part of a stream has no token. */
	return parts < check->answer.tokens ? parts : check->answer.tokens;
}
