#include "protocol/traceparent.h"

#include <stddef.h>
#include <string.h>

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

/* Write 16 hexadecimal digits, without a NUL. */
static void
write_id(char *text, uint64_t id)
{
#pragma GCC unroll 16
	for (int i = 0; i < 16; i++)
		text[i] = "0123456789abcdef"[id >> (60 - 4 * i) & 15];
}

void
traceparent_make(char trace[TRACEPARENT_BYTES], const uint64_t ids[3])
{
	trace[0] = trace[1] = '0';
	trace[TRACE_AT - 1] = trace[SPAN_AT - 1] = '-';
	write_id(trace + TRACE_AT, ids[0]);
	write_id(trace + TRACE_AT + 16, ids[1]);
	write_id(trace + SPAN_AT, ids[2]);
	memcpy(trace + FLAGS_AT - 1, "-01", sizeof("-01"));
}

void
traceparent_enter(char trace[TRACEPARENT_BYTES], uint64_t span,
    char parent[TRACEPARENT_SPAN_BYTES])
{
	memcpy(parent, trace + SPAN_AT, TRACEPARENT_SPAN_BYTES - 1);
	parent[TRACEPARENT_SPAN_BYTES - 1] = '\0';
	/* A span ID of 0 is invalid. */
	write_id(trace + SPAN_AT, span != 0 ? span : 1);
}
