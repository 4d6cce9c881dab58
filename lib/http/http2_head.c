#include "http/http2_head.h"
#include "lib/util.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>

#include "http/head.h"

#define FIRST_ROOM	((size_t)512)
#define FIRST_LINE	"  HTTP/1.1\r\n"

#define TEXT(literal)	{ literal, sizeof(literal) - 1 }

static bool
text_equals(const struct http2_text *text, const struct http2_text *other)
{
	return text->length == other->length &&
	    memcmp(text->bytes, other->bytes, text->length) == 0;
}

/* Grow the buffer to the needed size, but not beyond max. */
static int
grow_buffer(struct http2_head *head, size_t needed, size_t max)
{
	size_t capacity = head->capacity == 0 ? FIRST_ROOM : head->capacity;
	char *grown;

	while (capacity < needed)
		capacity *= 2;
	capacity = MIN(capacity, max);
	if (capacity == head->capacity)
		return 0;
	grown = realloc(head->text, capacity);
	if (grown == NULL)
		return -ENOMEM;
	head->text = grown;
	head->capacity = capacity;
	return 0;
}

/* Insert bytes at an offset, truncating the head at max bytes. */
static int
insert_text(struct http2_head *head, size_t max, size_t at, const char *bytes,
    size_t length)
{
	size_t behind;

	if (grow_buffer(head, head->length + length, max) != 0)
		return -ENOMEM;
	if (at >= head->capacity)
		return 0;
	length = MIN(length, head->capacity - at);
	behind = MIN(head->length - at, head->capacity - at - length);
	memmove(head->text + at + length, head->text + at, behind);
	memcpy(head->text + at, bytes, length);
	head->length = at + length + behind;
	return 0;
}

static int
add_line(struct http2_head *head, size_t max, const struct http2_text *name,
    const struct http2_text *value)
{
	const struct http2_text parts[] = { *name, TEXT(": "), *value,
		TEXT("\r\n") };
	int error = 0;
	size_t i;

	for (i = 0; error == 0 && i < ARRAY_SIZE(parts); i++)
		error = insert_text(head, max, head->length, parts[i].bytes,
		    parts[i].length);
	return error;
}

/* Merge cookies, which browsers send separately (RFC 9113, 8.2.3). */
static int
add_cookie(struct http2_head *head, size_t max, const struct http2_text *name,
    const struct http2_text *value)
{
	int error;

	if (head->cookie == 0) {
		error = add_line(head, max, name, value);
		head->cookie = head->length - 2;
		return error;
	}
	error = insert_text(head, max, head->cookie, "; ", 2);
	if (error == 0)
		error = insert_text(head, max, head->cookie + 2, value->bytes,
		    value->length);
	head->cookie += 2 + value->length;
	return error;
}

/* Build the request line and the Host header from pseudo-headers. */
static int
add_pseudo(struct http2_head *head, size_t max, const struct http2_text *name,
    const struct http2_text *value)
{
	static const struct http2_text method = TEXT(":method"),
	    path = TEXT(":path"), authority = TEXT(":authority"),
	    host = TEXT("host");

	if (text_equals(name, &method)) {
		head->method = value->length;
		return insert_text(head, max, 0, value->bytes, value->length);
	}
	if (text_equals(name, &path)) {
		head->path = value->length;
		return insert_text(head, max, head->method + 1, value->bytes,
		    value->length);
	}
	if (!text_equals(name, &authority) || head->host)
		return 0;
	head->host = true;
	return add_line(head, max, &host, value);
}

/* Reject bytes that would end a name, a line or the head in HTTP/1.1. */
static bool
is_valid_header(const struct http2_text *name, const struct http2_text *value)
{
	size_t i;

	for (i = name->bytes[0] == ':'; i < name->length; i++)
		if (!head_is_token(name->bytes[i]))
			return false;
	for (i = 0; i < value->length; i++)
		if (head_kinds[(unsigned char)value->bytes[i]] < HEAD_TEXT)
			return false;
	return true;
}

int
http2_head_add(struct http2_head *head, size_t max,
    const struct http2_text *name, const struct http2_text *value)
{
	static const struct http2_text host = TEXT("host"),
	    cookie = TEXT("cookie"), size = TEXT("content-length");

	/*
	 * The head is already too long.  Stop here, because a few bytes of
	 * HPACK can expand to megabytes of headers.
	 */
	if (head->length >= max)
		return 0;
	if (name->length == 0 || !is_valid_header(name, value))
		return -EINVAL;
	if (head->length == 0 && insert_text(head, max, 0, FIRST_LINE,
	    sizeof(FIRST_LINE) - 1) != 0)
		return -ENOMEM;
	if (name->bytes[0] == ':')
		return head->started ? -EINVAL : add_pseudo(head, max, name,
		    value);
	head->started = true;
	if (text_equals(name, &cookie))
		return add_cookie(head, max, name, value);
	/* :authority overrides Host (RFC 9113, 8.3.1). */
	if (text_equals(name, &host) && head->host)
		return 0;
	head->sized |= text_equals(name, &size);
	return add_line(head, max, name, value);
}

int
http2_head_end(struct http2_head *head, size_t max, bool body)
{
	static const char chunks[] = "transfer-encoding: chunked\r\n",
	    /* A stream carries only one request. */
	    last[] = "connection: close\r\n\r\n";
	int error = !body ||
	    head->sized ? 0 : insert_text(head, max, head->length,
	    chunks, sizeof(chunks) - 1);

	return error != 0 ? error : insert_text(head, max, head->length, last,
	    sizeof(last) - 1);
}

size_t
http2_head_read(const struct http2_text *response, struct http2_text *status,
    struct http2_text *lines)
{
	static const char version[] = "HTTP/1.1 ";
	const char *line = memmem(response->bytes, response->length, "\r\n", 2),
	    *end = memmem(response->bytes, response->length, "\r\n\r\n", 4);

	if (end == NULL || line - response->bytes < (long)sizeof(version) + 2)
		return 0;
	*status = (struct http2_text){ response->bytes + sizeof(version) - 1,
	    3 };
	*lines = (struct http2_text){ line + 2, (size_t)(end - line) };
	return (size_t)(end + 4 - response->bytes);
}

static bool
is_connection_header(const struct http2_text *name)
{
	static const struct http2_text names[] = { TEXT("connection"),
		TEXT("transfer-encoding"), TEXT("keep-alive"),
		TEXT("proxy-connection"), TEXT("upgrade") };
	size_t i;

	for (i = 0; i < ARRAY_SIZE(names); i++)
		if (name->length == names[i].length && strncasecmp(name->bytes,
		    names[i].bytes, name->length) == 0)
			return true;
	return false;
}

/* Split a header line, without its CRLF, into name and value. */
static void
split_header(const struct http2_text *line, struct http2_text *name,
    struct http2_text *value)
{
	const char *colon = memchr(line->bytes, ':', line->length);
	const char *end = line->bytes + line->length;

	*name = (struct http2_text){ line->bytes, colon == NULL ? 0 :
	    (size_t)(colon - line->bytes) };
	value->bytes = colon == NULL ? end : colon + 1;
	while (value->bytes < end && (*value->bytes == ' ' ||
	    *value->bytes == '\t'))
		value->bytes++;
	while (end > value->bytes && (end[-1] == ' ' || end[-1] == '\t'))
		end--;
	value->length = (size_t)(end - value->bytes);
}

bool
http2_head_next(struct http2_text *lines, struct http2_text *name,
    struct http2_text *value)
{
	struct http2_text line;
	const char *end;

	while ((end = memmem(lines->bytes, lines->length, "\r\n", 2)) != NULL) {
		line = (struct http2_text){ lines->bytes,
		    (size_t)(end - lines->bytes) };
		lines->bytes += line.length + 2;
		lines->length -= line.length + 2;
		split_header(&line, name, value);
		if (name->length > 0 && !is_connection_header(name))
			return true;
	}
	return false;
}
