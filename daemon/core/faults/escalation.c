#include "core/faults/escalation.h"

#include <stdio.h>
#include <string.h>

#include "text/fault_text.h"

#define BETWEEN	FAULT_TEXT_SEPARATOR
#define CUT	" ..."

/* End a truncated text with an ellipsis. */
static void
mark_cut(char *text, size_t size)
{
	char *end = text + size - sizeof(CUT);

	while (end > text + size / 2 && *end != ' ')
		end--;
	/* Within one long word, cut at a UTF-8 character boundary. */
	while (end > text && ((unsigned char)*end & 0xc0) == 0x80)
		end--;
	memcpy(end, CUT, sizeof(CUT));
}

void
escalation_join(char text[ESCALATION_TEXT_BYTES], const char *what,
    const char *why)
{
	int length = snprintf(text, ESCALATION_TEXT_BYTES, "%s%s%s", what,
	    what[0] != '\0' && why[0] != '\0' ? BETWEEN : "", why);

	if (length >= ESCALATION_TEXT_BYTES)
		mark_cut(text, ESCALATION_TEXT_BYTES);
}

void
escalation_copy(char *to, size_t size, const char *text)
{
	if ((size_t)snprintf(to, size, "%s", text) >= size)
		mark_cut(to, size);
}

const char *
escalation_get_reason(const char *text)
{
	const char *between = strstr(text, BETWEEN);

	return between == NULL ? "" : between + strlen(BETWEEN);
}

bool
escalation_starts_with(const char *text, const char *what)
{
	size_t length = strlen(what);

	return length == 0 || (strncmp(text, what, length) == 0 &&
	    (text[length] == '\0' ||
	    strncmp(text + length, BETWEEN, strlen(BETWEEN)) == 0));
}

void
escalation_get_symptom(char what[ESCALATION_TEXT_BYTES], const char *text)
{
	const char *between = strstr(text, BETWEEN);

	snprintf(what, ESCALATION_TEXT_BYTES, "%.*s", (int)(between == NULL ?
	    strlen(text) : (size_t)(between - text)), text);
}
