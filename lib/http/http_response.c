#include <errno.h>
#include <string.h>
#include <strings.h>

#include "http/head.h"
#include "http/http_response.h"
#include "lib/util.h"

#define LINES_BYTES_MAX		((size_t)32 << 10)
#define BODY_KEPT_BYTES		((size_t)64 << 10)

static int
append(struct http_response *response, const char *bytes, size_t length)
{
	response->error = http_buffer_add(&response->lines, bytes, length,
	    LINES_BYTES_MAX);
	return response->error == 0 ? 0 : HPE_USER;
}

static int
on_field(llhttp_t *parser, const char *at, size_t length)
{
	return append(parser->data, at, length);
}

/* Add the separator once here, since the value may arrive in pieces. */
static int
on_field_complete(llhttp_t *parser)
{
	struct http_response *response = parser->data;
	int error = append(response, ": ", 2);

	response->value = response->lines.length;
	return error;
}

/* Case-insensitive prefix test.  The prefix must be in lower case. */
static bool
has_prefix(const char *name, size_t length, const char *with,
    size_t with_length)
{
	return length >= with_length && (name[0] | ' ') == with[0] &&
	    strncasecmp(name, with, with_length) == 0;
}

static bool
is_name(const char *name, size_t length, const char *other, size_t other_length)
{
	return length == other_length &&
	    has_prefix(name, length, other, other_length);
}

/*
 * Drop hop-by-hop headers and those that the router sets itself.
 * Drover-Reply comes from the core and is kept.
 */
static bool
is_for_client(const char *name, size_t length, bool keeps_cors)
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

#pragma GCC unroll 16
	for (i = 0; i < ARRAY_SIZE(dropped); i++)
		if (is_name(name, length, dropped[i].name, dropped[i].length))
			return false;
	if (is_name(name, length, "drover-reply", 12))
		return true;
	return !has_prefix(name, length, "drover-", 7) &&
	    (keeps_cors || !has_prefix(name, length, "access-control-", 15));
}

/* Copy the value of the header that has just ended, truncating it to fit. */
static void
store_value(const struct http_response *response, char *text, size_t size)
{
	size_t length = MIN(response->lines.length - response->value, size - 1);

	memcpy(text, response->lines.text + response->value, length);
	text[length] = '\0';
}

static bool
is_connection(const char *name, size_t length)
{
	return is_name(name, length, "connection", 10);
}

/* Check whether a Connection value may list headers, which is rare. */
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
is_named(const struct http_response *response, const char *name,
    size_t name_length)
{
	const char *line = response->lines.text;
	const char *end = line + response->lines.length;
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
drop_named(struct http_response *response)
{
	char *first = response->lines.text, *line, *kept;
	const char *end = first + response->lines.length;
	size_t length, name;

	for (line = first; line < end; line += length) {
		length = measure_line(line, end, &name);
		if (!is_connection(line, name) &&
		    is_named(response, line, name))
			line[0] = '\0';
	}
	for (line = kept = first; line < end; line += length) {
		length = measure_line(line, end, &name);
		if (line[0] == '\0' || is_connection(line, name))
			continue;
		memmove(kept, line, length);
		kept += length;
	}
	response->lines.length = response->line = (size_t)(kept - first);
}

static int
on_value_complete(llhttp_t *parser)
{
	struct http_response *response = parser->data;
	const char *name = response->lines.text + response->line;
	const char *value = response->lines.text + response->value;
	size_t length = response->value - response->line - 2;

	if (is_name(name, length, "content-type", 12))
		store_value(response, response->type, sizeof(response->type));
	if (is_name(name, length, "location", 8))
		store_value(response, response->location,
		    sizeof(response->location));
	if (is_name(name, length, "drover-busy", 11)) {
		response->busy = true;
		response->no_backend = is_name(value,
		    response->lines.length - response->value, "down", 4);
		response->has_failed = is_name(value,
		    response->lines.length - response->value, "failed", 6);
	}
	if (is_name(name, length, "drover-hung", 11))
		response->has_hung = true;
	if (is_name(name, length, "keep-alive", 10))
		response->holds_thread = memmem(value, response->lines.length -
		    response->value, "max=", 4) != NULL;
	if (is_connection(name, length) &&
	    names_headers(value, response->lines.length - response->value))
		response->names = true;
	else if (!is_for_client(name, length, response->keeps_cors)) {
		response->lines.length = response->line;
		return 0;
	}
	if (append(response, "\r\n", 2) != 0)
		return HPE_USER;
	response->line = response->lines.length;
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
	struct http_response *response = parser->data;
	struct http_response_head head = {
		.status = parser->status_code,
		.type = response->type,
		.length = (parser->flags & F_CONTENT_LENGTH) != 0 ?
		    (int64_t)parser->content_length : -1,
		.busy = response->busy,
		.no_backend = response->no_backend,
		.has_failed = response->has_failed,
		.has_hung = response->has_hung,
	};

	if (is_interim(parser)) {
		response->lines.length = response->line = 0;
		response->names = false;
		/* No request asks for an upgrade. */
		return parser->status_code == 101 ? HPE_USER : 0;
	}
	response->status = head.status;
	if (response->events == NULL) {
		if (head.length > (int64_t)HTTP_BODY_BYTES_MAX)
			response->error = -EMSGSIZE;
		return response->error != 0 ? HPE_USER : response->bare;
	}
	if (response->names)
		drop_named(response);
	head.lines = response->lines.text;
	head.lines_bytes = response->lines.length;
	if (head.status == 204 || head.status == 304 || response->bare)
		head.length = 0;
	if (response->context != NULL)
		response->events->head(response->context, &head);
	/*
	 * A stream can last for hours, so free the buffer.  A trailer
	 * reallocates it.
	 */
	http_response_free(response);
	/* Returning 1 tells llhttp that no body follows. */
	return response->bare;
}

static int
on_body(llhttp_t *parser, const char *at, size_t length)
{
	struct http_response *response = parser->data;

	if (response->events == NULL) {
		response->error = http_buffer_add(&response->body, at, length,
		    HTTP_BODY_BYTES_MAX);
		return response->error == 0 ? 0 : HPE_USER;
	}
	if (response->context == NULL)
		return HPE_USER;
	response->events->part(response->context, at, length);
	return 0;
}

/*
 * cpp-httplib, the HTTP server of llama-server and Lemonade, gives each
 * connection a thread until it closes, and leaves a new connection unread while
 * no thread is free.  Its connections are therefore not reused.  It sends
 * "Keep-Alive: timeout=5, max=100" without the Connection header that Apache
 * adds.  Proxies drop Keep-Alive, whereas they may pass on Server.
 */
static int
on_complete(llhttp_t *parser)
{
	struct http_response *response = parser->data;

	if (is_interim(parser))
		return 0;
	response->complete = true;
	if ((parser->flags & F_CONNECTION_KEEP_ALIVE) != 0)
		response->holds_thread = false;
	response->keep = !response->holds_thread &&
	    llhttp_should_keep_alive(parser) != 0;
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
http_response_reset(struct http_response *response, void *context)
{
	if (response->body.capacity > BODY_KEPT_BYTES)
		http_response_free(response);
	*response = (struct http_response){
		.events = response->events,
		.context = context,
		.lines = response->lines,
		.body = response->body,
	};
	response->lines.length = response->body.length = 0;
	llhttp_init(&response->parser, HTTP_RESPONSE, &settings);
	response->parser.data = response;
}

void
http_response_free(struct http_response *response)
{
	http_buffer_free(&response->lines);
	http_buffer_free(&response->body);
	response->line = response->value = 0;
}

int
http_response_feed(struct http_response *response, const char *bytes,
    size_t length)
{
	enum llhttp_errno result;

	response->received += length;
	result = llhttp_execute(&response->parser, bytes, length);
	if (result == HPE_OK)
		return response->events == NULL && response->status == 0 &&
		    response->received > HTTP_HEADER_BYTES_MAX ? -EMSGSIZE : 0;
	if (!response->complete)
		return response->error != 0 ? response->error : -EBADMSG;
	/*
	 * Data after the response is unsolicited, so the connection is not
	 * reused.
	 */
	if (llhttp_get_error_pos(&response->parser) != bytes + length)
		response->keep = false;
	return 1;
}

int
http_response_finish(struct http_response *response)
{
	(void)llhttp_finish(&response->parser);
	response->keep = false;
	return response->complete ? 1 : -EPIPE;
}
