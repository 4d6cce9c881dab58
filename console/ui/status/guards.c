#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "status/status.h"
#include "text/guard_text.h"

void
guard_phrase(const char *guard, int64_t have, int64_t need,
    char text[GUARD_PHRASE_BYTES])
{
	char reason[GUARD_TEXT_BYTES];

	snprintf(text, GUARD_PHRASE_BYTES, "%s (%.28s)",
	    guard_text(guard, have, need, reason), guard);
}

const char *
guard_next(const char *guards, char text[GUARD_PHRASE_BYTES])
{
	const char *end = strstr(guards, "; ");
	char name[29], reason[GUARD_TEXT_BYTES], rest;
	int64_t have, need;
	int length = end == NULL ? (int)strlen(guards) : (int)(end - guards);

	snprintf(text, GUARD_PHRASE_BYTES, "%.*s", length, guards);
	if (sscanf(text, "%28[^:]: have %" SCNd64 ", need %" SCNd64 "%c",
	    name, &have, &need, &rest) == 3)
		guard_phrase(name, have, need, text);
	else if (sscanf(text, "%28[^:]: %95[^\n]", name, reason) == 2)
		snprintf(text, GUARD_PHRASE_BYTES, "%s (%s)", reason, name);
	return end == NULL ? NULL : end + 2;
}
