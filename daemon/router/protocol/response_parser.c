#include "lib/util.h"
#include "router/protocol/response_parser.h"

#include <assert.h>
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>

#include "http/head.h"

#define LINES_FIRST	512

static int
append(struct reader *reader, const char *bytes, size_t length)
{
	size_t room = reader->room == 0 ? LINES_FIRST : reader->room;
	char *grown;

	if (reader->bytes + length > READER_HEAD_BYTES_MAX)
		return -EMSGSIZE;
	while (room < reader->bytes + length)
		room *= 2;
	if (room != reader->room) {
		grown = realloc(reader->lines, room);
		if (grown == NULL)
			return -ENOMEM;
		reader->lines = grown;
		reader->room = room;
	}
	memcpy(reader->lines + reader->bytes, bytes, length);
	reader->bytes += length;
	return 0;
}

static int
append_or_fail(struct reader *reader, const char *bytes, size_t length)
{
	return append(reader, bytes, length) == 0 ? 0 : HPE_USER;
}

static int
on_field(llhttp_t *parser, const char *at, size_t length)
{
	return append_or_fail(parser->data, at, length);
}

/* Add the separator once here, since the value may arrive in pieces. */
static int
on_field_complete(llhttp_t *parser)
{
	struct reader *reader = parser->data;
	int error = append_or_fail(reader, ": ", 2);

	reader->value = reader->bytes;
	return error;
}

/* Case-insensitive prefix test.  with must be in lower case. */
static bool
has_prefix(const char *name, size_t length, const char *with,
    size_t with_length)
{
	return length >= with_length && (name[0] | ' ') == with[0] &&
	    strncasecmp(name, with, with_length) == 0;
}

static bool
is_name(const char *name, size_t length, const char *other,
    size_t other_length)
{
	return length == other_length &&
	    has_prefix(name, length, other, other_length);
}

/*
 * Drop hop-by-hop headers and those that this router sets itself.
 * Drover-Reply comes from the core and is kept.
 */
static bool
is_for_client(const char *name, size_t length)
{
	static const struct {
		const char	*name;
		size_t		 length;
	} dropped[] = {
#define DROPPED(name)	{ name, sizeof(name) - 1 }
		DROPPED("connection"), DROPPED("keep-alive"),
		DROPPED("proxy-connection"), DROPPED("transfer-encoding"),
		DROPPED("content-length"), DROPPED("upgrade"),
		DROPPED("trailer"), DROPPED("te"),
		DROPPED("x-accel-buffering"), DROPPED("x-request-id"),
		DROPPED("request-id"),
		DROPPED("traceparent")
#undef DROPPED
	};
	size_t i;

	for (i = 0; i < ARRAY_SIZE(dropped); i++)
		if (is_name(name, length, dropped[i].name, dropped[i].length))
			return false;
	if (is_name(name, length, "drover-reply", 12))
		return true;
	return !has_prefix(name, length, "drover-", 7) &&
	    !has_prefix(name, length, "access-control-", 15);
}

static void
store_type(struct reader *reader, const char *value, size_t length)
{
	if (length > sizeof(reader->type) - 1)
		length = sizeof(reader->type) - 1;
	memcpy(reader->type, value, length);
	reader->type[length] = '\0';
}

static bool
is_connection(const char *name, size_t length)
{
	return is_name(name, length, "connection", 10);
}

/* Connection rarely lists any header. */
static bool
names_headers(const char *value, size_t length)
{
	return !(length == 5 && strncasecmp(value, "close", 5) == 0) &&
	    !(length == 10 && strncasecmp(value, "keep-alive", 10) == 0);
}

/*
 * Return the length of a line including CRLF, and store the length of its
 * name.
 */
static size_t
measure_line(const char *line, const char *end, size_t *name)
{
	const char *colon = memchr(line, ':', (size_t)(end - line));

	*name = (size_t)(colon - line);
	return (size_t)((const char *)memmem(colon, (size_t)(end - colon),
	    "\r\n", 2) + 2 - line);
}

/* Check whether any Connection header lists this name. */
static bool
is_named(const struct reader *reader, const char *name, size_t name_length)
{
	const char *line = reader->lines, *end = line + reader->bytes;
	size_t length, own;

	for (; line < end; line += length) {
		length = measure_line(line, end, &own);
		if (is_connection(line, own) && head_lists(line + own,
		    length - own, name, name_length))
			return true;
	}
	return false;
}

/*
 * Remove Connection and the headers that it lists (RFC 9110, 7.6.1).  It can
 * follow those headers, so they are marked in a first pass.
 */
static void
drop_named(struct reader *reader)
{
	char *line, *end = reader->lines + reader->bytes, *kept;
	size_t length, name;

	for (line = reader->lines; line < end; line += length) {
		length = measure_line(line, end, &name);
		if (!is_connection(line, name) &&
		    is_named(reader, line, name))
			line[0] = '\0';
	}
	for (line = kept = reader->lines; line < end; line += length) {
		length = measure_line(line, end, &name);
		if (line[0] == '\0' || is_connection(line, name))
			continue;
		memmove(kept, line, length);
		kept += length;
	}
	reader->bytes = reader->line = (size_t)(kept - reader->lines);
}

static int
on_value_complete(llhttp_t *parser)
{
	struct reader *reader = parser->data;
	const char *name = reader->lines + reader->line;
	const char *value = reader->lines + reader->value;
	size_t length = reader->value - reader->line - 2;

	if (is_name(name, length, "content-type", 12))
		store_type(reader, value, reader->bytes - reader->value);
	if (is_name(name, length, "drover-busy", 11))
		reader->busy = true;
	if (is_connection(name, length) &&
	    names_headers(value, reader->bytes - reader->value))
		reader->names = true;
	else if (!is_for_client(name, length)) {
		reader->bytes = reader->line;
		return 0;
	}
	if (append_or_fail(reader, "\r\n", 2) != 0)
		return HPE_USER;
	reader->line = reader->bytes;
	return 0;
}
static bool
is_interim(const llhttp_t *parser)
{
	return parser->status_code / 100 == 1;
}

static int
on_headers_complete(llhttp_t *parser)
{
	struct reader *reader = parser->data;
	struct reader_head head = {
		.status = parser->status_code,
		.type = reader->type,
		.length = (parser->flags & F_CONTENT_LENGTH) != 0 ?
		    (int64_t)parser->content_length : -1,
		.busy = reader->busy,
	};

	if (is_interim(parser)) {
		reader->bytes = reader->line = 0;
		reader->names = false;
		/* The router never requests an upgrade. */
		return parser->status_code == 101 ? HPE_USER : 0;
	}
	if (reader->names)
		drop_named(reader);
	head.lines = reader->lines;
	head.lines_bytes = reader->bytes;
	if (head.status == 204 || head.status == 304 || reader->bare)
		head.length = 0;
	if (reader->context != NULL)
		reader->events->head(reader->context, &head);
	/*
	 * A stream can last for hours, so free the buffer.  A trailer
	 * reallocates it.
	 */
	response_parser_free(reader);
	/* Returning 1 tells llhttp that no body follows. */
	return reader->bare;
}

static int
on_body(llhttp_t *parser, const char *at, size_t length)
{
	struct reader *reader = parser->data;

	if (reader->context == NULL)
		return HPE_USER;
	reader->events->part(reader->context, at, length);
	return 0;
}

static int
on_complete(llhttp_t *parser)
{
	struct reader *reader = parser->data;

	if (is_interim(parser))
		return 0;
	reader->complete = true;
	reader->keep = llhttp_should_keep_alive(parser) != 0;
	return HPE_PAUSED;
}

static const llhttp_settings_t settings = {
	.on_header_field = on_field,
	.on_header_field_complete = on_field_complete,
	.on_header_value = on_field,
	.on_header_value_complete = on_value_complete,
	.on_headers_complete = on_headers_complete,
	.on_body = on_body,
	.on_message_complete = on_complete,
};

void
response_parser_reset(struct reader *reader, void *context)
{
	llhttp_init(&reader->parser, HTTP_RESPONSE, &settings);
	reader->parser.data = reader;
	reader->context = context;
	reader->bytes = reader->line = reader->value = 0;
	reader->type[0] = '\0';
	reader->busy = reader->begun = reader->complete = false;
	reader->keep = reader->bare = reader->names = false;
}

void
response_parser_init(struct reader *reader, const struct reader_events *events)
{
	memset(reader, 0, sizeof(*reader));
	reader->events = events;
	response_parser_reset(reader, NULL);
}

void
response_parser_free(struct reader *reader)
{
	free(reader->lines);
	reader->lines = NULL;
	reader->room = reader->bytes = reader->line = reader->value = 0;
}

int
response_parser_feed(struct reader *reader, const char *bytes, size_t length)
{
	enum llhttp_errno result;

	reader->begun = true;
	result = llhttp_execute(&reader->parser, bytes, length);
	if (result == HPE_OK)
		return 0;
	if (!reader->complete)
		return -EBADMSG;
	/*
	 * Data after the response is unsolicited, so the connection is not
	 * reused.
	 */
	if (llhttp_get_error_pos(&reader->parser) != bytes + length)
		reader->keep = false;
	return 1;
}

int
response_parser_finish(struct reader *reader)
{
	(void)llhttp_finish(&reader->parser);
	reader->keep = false;
	return reader->complete ? 1 : -EPIPE;
}
