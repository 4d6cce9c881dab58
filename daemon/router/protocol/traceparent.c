#include "router/protocol/traceparent.h"

#include <stddef.h>
#include <string.h>

#include "lib/buf.h"

#define TRACE_AT	3
#define SPAN_AT		36
#define FLAGS_AT	53

/* Check for hexadecimal digits, which must not all be 0 unless allowed. */
static bool
is_number(const char *text, size_t digits, bool none)
{
	return strspn(text, "0123456789abcdef") >= digits &&
	    (none || strspn(text, "0") < digits);
}

bool
traceparent_parse(const char *header, char trace[TRACEPARENT_BYTES])
{
	size_t length = strlen(header);

	if (length < TRACEPARENT_BYTES - 1 ||
	    !is_number(header, 2, true) || memcmp(header, "ff", 2) == 0 ||
	    header[TRACE_AT - 1] != '-' ||
	    !is_number(header + TRACE_AT, 32, false) ||
	    header[SPAN_AT - 1] != '-' ||
	    !is_number(header + SPAN_AT, 16, false) ||
	    header[FLAGS_AT - 1] != '-' ||
	    !is_number(header + FLAGS_AT, 2, true))
		return false;
	/* Only a later version may have further fields. */
	if (length >= TRACEPARENT_BYTES && (memcmp(header, "00", 2) == 0 ||
	    header[TRACEPARENT_BYTES - 1] != '-'))
		return false;
	memcpy(trace, header, TRACEPARENT_BYTES - 1);
	memcpy(trace, "00", 2);
	trace[TRACEPARENT_BYTES - 1] = '\0';
	return true;
}

void
traceparent_enter(char trace[TRACEPARENT_BYTES], uint64_t span,
    char parent[TRACEPARENT_SPAN_BYTES])
{
	struct buf lines = { .text = trace + SPAN_AT, .capacity = 16 };

	memcpy(parent, trace + SPAN_AT, TRACEPARENT_SPAN_BYTES - 1);
	parent[TRACEPARENT_SPAN_BYTES - 1] = '\0';
	/* A span ID of 0 is invalid. */
	buf_hex(&lines, span != 0 ? span : 1, 16);
}
