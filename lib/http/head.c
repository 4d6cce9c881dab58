#include "http/head.h"

#include <string.h>
#include <strings.h>

#include "lib/byte_search.h"

#define DEL	0x7f

const unsigned char head_kinds[256] = {
	['\r'] = HEAD_LINE_END, ['\n'] = HEAD_LINE_END,
	['\t'] = HEAD_TEXT, [' '] = HEAD_TEXT, ['"'] = HEAD_TEXT,
	['(' ... ')'] = HEAD_TEXT, [','] = HEAD_TEXT, ['/'] = HEAD_TEXT,
	[':' ... '@'] = HEAD_TEXT, ['[' ... ']'] = HEAD_TEXT,
	['{'] = HEAD_TEXT, ['}'] = HEAD_TEXT, [0x80 ... 0xff] = HEAD_TEXT,
	['!'] = HEAD_TOKEN, ['#' ... '\''] = HEAD_TOKEN,
	['*' ... '+'] = HEAD_TOKEN, ['-' ... '.'] = HEAD_TOKEN,
	['0' ... '9'] = HEAD_TOKEN, ['A' ... 'Z'] = HEAD_TOKEN,
	['^' ... 'z'] = HEAD_TOKEN, ['|'] = HEAD_TOKEN, ['~'] = HEAD_TOKEN
};

static const char line_too_long[] = "request line is too long";

/* Validate a complete line, including its CRLF. */
static int
scan_line(const struct head_scan *scan, const struct head_limits *limits,
    const char *line, size_t length, struct http_refusal *refusal)
{
	if (length < 2 || line[length - 2] != '\r')
		return http_refuse(refusal, 400,
		    "line ends with LF instead of CRLF");
	if (scan->lines == 0 && length == 2)
		return http_refuse(refusal, 400,
		    "empty line before the request line");
	if (scan->lines == 0 && length > limits->line_bytes)
		return http_refuse(refusal, 414, line_too_long);
	if (line[0] == ' ' || line[0] == '\t')
		return http_refuse(refusal, 400,
		    "folded header lines are not allowed");
	if (length > 2 && scan->lines > limits->headers)
		return http_refuse(refusal, 431, "too many headers");
	return 0;
}

/* Advance to the next LF, an invalid byte, or the end of the input. */
static int
scan_text(struct head_scan *scan, const struct head_limits *limits,
    const char *bytes, size_t length, struct http_refusal *refusal)
{
	size_t allowed = scan->lines == 0 && limits->line_bytes <
	    limits->head_bytes ? limits->line_bytes : limits->head_bytes;
	size_t at = scan->at, end = length < allowed + 1 ? length : allowed + 1;
	bool ends;

	/* A tab is the only control character that a line may contain. */
	for (; at < end; at++) {
		at = (size_t)(byte_search_control(bytes + at, bytes + end, DEL,
		    DEL) - bytes);
		if (at == end || bytes[at] != '\t')
			break;
	}
	scan->at = at;
	ends = at < end && bytes[at] == '\r';
	/* We need the byte after a CR to validate it. */
	if (ends && at + 1 == length)
		return 0;
	scan->at = at += ends;
	if (at > allowed)
		return scan->lines == 0 ?
		    http_refuse(refusal, 414, line_too_long) :
		    http_refuse(refusal, 431, "request headers are too large");
	if (at == length || bytes[at] == '\n')
		return 0;
	return http_refuse(refusal, 400, ends ? "CR is not followed by LF" :
	    "control character in the request head");
}

long
head_scan(struct head_scan *scan, const struct head_limits *limits,
    const char *bytes, size_t length, struct http_refusal *refusal)
{
	size_t line;

	for (;;) {
		if (scan_text(scan, limits, bytes, length, refusal) != 0)
			return -1;
		if (scan->at == length || bytes[scan->at] != '\n')
			return 0;
		line = scan->at + 1 - scan->line;
		if (scan_line(scan, limits, bytes + scan->line, line,
		    refusal) != 0)
			return -1;
		scan->line = ++scan->at;
		if (line == 2)
			return (long)scan->at;
		scan->lines++;
	}
}

bool
head_lists(const char *list, size_t length, const char *name,
    size_t name_length)
{
	const char *end = list + length, *word;

	while (list < end) {
		while (list < end && !head_is_token(*list))
			list++;
		word = list;
		while (list < end && head_is_token(*list))
			list++;
		if ((size_t)(list - word) == name_length && name_length > 0 &&
		    strncasecmp(word, name, name_length) == 0)
			return true;
	}
	return false;
}
