#include "http/request.h"
#include "lib/util.h"

#include <errno.h>
#include <string.h>
#include <strings.h>

#include "lib/str.h"

/* Temporary state for parsing one head. */
struct reading {
	struct http_request	*request;
	struct http_refusal	*refusal;
	unsigned int		 hosts, lengths, encodings;
	bool			 close, keep;
};

/* Accept the characters of a reg-name or IP literal, with optional port. */
static int
parse_host(struct reading *reading, const char *value)
{
	static const bool allowed[256] = {
		['A' ... 'Z'] = true, ['a' ... 'z'] = true,
		['0' ... ';'] = true, ['&' ... '+'] = true,
		['-' ... '.'] = true,
		['!'] = true, ['$'] = true, ['%'] = true, ['='] = true,
		['['] = true, [']'] = true, ['_'] = true, ['~'] = true,
	};

	if (++reading->hosts > 1)
		return http_refuse(reading->refusal, 400,
		    "duplicate Host header");
	while (allowed[(unsigned char)*value])
		value++;
	if (*value != '\0')
		return http_refuse(reading->refusal, 400,
		    "invalid Host header");
	return 0;
}

static int
parse_content_length(struct reading *reading, const char *value)
{
	uint64_t bytes = 0;
	size_t i;

	if (++reading->lengths > 1)
		return http_refuse(reading->refusal, 400,
		    "duplicate Content-Length header");
	for (i = 0; value[i] >= '0' && value[i] <= '9' && i < 18; i++)
		bytes = bytes * 10 + (uint64_t)(value[i] - '0');
	if (i == 0 || value[i] != '\0')
		return http_refuse(reading->refusal, 400,
		    "invalid Content-Length header");
	reading->request->framing.body_bytes = bytes;
	return 0;
}

static int
parse_transfer_encoding(struct reading *reading, const char *value)
{
	if (++reading->encodings > 1 || strcasecmp(value, "chunked") != 0)
		return http_refuse(reading->refusal, 400,
		    "unsupported Transfer-Encoding: expected chunked");
	reading->request->framing.chunked = true;
	return 0;
}

/* Parse the comma-separated options of a Connection header. */
static int
parse_connection(struct reading *reading, const char *value)
{
	size_t length;

	while (*value != '\0') {
		value += strspn(value, ", \t");
		length = strcspn(value, ", \t");
		if (length == 5 && strncasecmp(value, "close", 5) == 0)
			reading->close = true;
		else if (length == 10 && strncasecmp(value, "keep-alive",
		    10) == 0)
			reading->keep = true;
		else if (length == 7 && strncasecmp(value, "upgrade", 7) == 0)
			reading->request->upgrade = true;
		else if (length > 0)
			reading->request->names = true;
		value += length;
	}
	return 0;
}

static int
parse_expect(struct reading *reading, const char *value)
{
	if (strcasecmp(value, "100-continue") != 0)
		return http_refuse(reading->refusal, 417,
		    "unsupported Expect header: expected 100-continue");
	reading->request->framing.expects = true;
	return 0;
}

static int
parse_known_header(struct reading *reading, const char *name, const char *value)
{
	static const struct {
		const char	*name;
		int		(*take)(struct reading *, const char *);
	} known[] = {
		{ "host", parse_host },
		{ "content-length", parse_content_length },
		{ "transfer-encoding", parse_transfer_encoding },
		{ "connection", parse_connection },
		{ "expect", parse_expect },
	};
	size_t i;

#pragma GCC unroll 8
	for (i = 0; i < ARRAY_SIZE(known); i++)
		if (name[0] == known[i].name[0] &&
		    strcmp(name, known[i].name) == 0)
			return known[i].take(reading, value);
	return 0;
}

/* Parse a header line in place, converting the name to lower case. */
static int
read_line(struct reading *reading, char *line, char *end)
{
	struct http_request *request = reading->request;
	struct header *header = &request->headers[request->header_count++];
	char *name = line;

	for (;; line++) {
		while (*line >= 'a' && *line <= 'z')
			line++;
		if (*line >= 'A' && *line <= 'Z')
			*line += 'a' - 'A';
		else if (!head_is_token(*line))
			break;
	}
	if (line == name || *line != ':')
		return http_refuse(reading->refusal, 400,
		    "invalid header line: expected NAME: VALUE");
	*line++ = '\0';
	while (*line == ' ' || *line == '\t')
		line++;
	while (end > line && (end[-1] == ' ' || end[-1] == '\t'))
		end--;
	*end = '\0';
	header->name = name;
	header->value = line;
	return parse_known_header(reading, name, line);
}

static int
read_request_line(struct reading *reading, char *line, char *end)
{
	struct http_request *request = reading->request;
	char *target = strchr(line, ' '), *version = target == NULL ? NULL :
	    strchr(target + 1, ' ');

	if (version == NULL || end - version != 9 ||
	    strncmp(version, " HTTP/", 6) != 0 || strchr(line, '\t') != NULL)
		return http_refuse(reading->refusal, 400,
		    "invalid request line: expected METHOD PATH HTTP/1.1");
	if (strcmp(version, " HTTP/1.1") != 0 &&
	    strcmp(version, " HTTP/1.0") != 0)
		return http_refuse(reading->refusal, 505,
		    "unsupported HTTP version: expected HTTP/1.1 or HTTP/1.0");
	request->framing.old = version[8] == '0';
	*target++ = *version = '\0';
	request->method = line;
	request->framing.bare = strcmp(line, "HEAD") == 0;
	while (*line >= 'A' && *line <= 'Z')
		line++;
	if (*line != '\0')
		return http_refuse(reading->refusal, 400,
		    "invalid request method");
	request->target = target;
	return 0;
}

/* Validate the combination of headers, and decide on keep-alive. */
static int
read_framing(struct reading *reading)
{
	struct http_framing *framing = &reading->request->framing;

	if (reading->hosts == 0 && !framing->old)
		return http_refuse(reading->refusal, 400,
		    "missing Host header");
	if (reading->encodings > 0 && reading->lengths > 0)
		return http_refuse(reading->refusal, 400,
		    "Transfer-Encoding and Content-Length cannot be combined");
	if (reading->encodings > 0 && framing->old)
		return http_refuse(reading->refusal, 400,
		    "Transfer-Encoding is not allowed in HTTP/1.0");
	framing->keep = !reading->close && (!framing->old || reading->keep);
	return 0;
}

int
http_request_read(struct http_request *request, char *head, size_t length,
    struct http_refusal *refusal)
{
	struct reading reading = { .request = request, .refusal = refusal };
	char *line = head, *end = memchr(head, '\n', length);

	request->header_count = 0;
	request->upgrade = request->names = false;
	request->framing = (struct http_framing){ 0 };
	end[-1] = '\0';
	if (read_request_line(&reading, line, end - 1) != 0)
		return -1;
	for (line = end + 1; *line != '\r'; line = end + 1) {
		end = memchr(line, '\n', (size_t)(head + length - line));
		if (read_line(&reading, line, end - 1) != 0)
			return -1;
	}
	return read_framing(&reading);
}

/* Paths with dot segments, even encoded ones, are rejected, not resolved. */
static bool
has_dots(const char *path)
{
	const char *at;

	for (at = strstr(path, "/."); at != NULL; at = strstr(at + 1, "/."))
		if (at[2] == '\0' || at[2] == '/' || (at[2] == '.' &&
		    (at[3] == '\0' || at[3] == '/')))
			return true;
	return false;
}

int
http_request_path(const char *target, char *path, const char **query)
{
	static const bool plain[256] = {
		['-'] = true, ['/' ... '9'] = true, ['A' ... 'Z'] = true,
		['_'] = true, ['a' ... 'z'] = true
	};
	const char *begin = path;
	int high, low;
	char byte;

	*path = '\0';
	if (target[0] != '/')
		return -EINVAL;
	/* Most paths have nothing to decode or to check. */
	while (plain[(unsigned char)*target])
		*path++ = *target++;
	*path = '\0';
	for (; *target != '\0' && *target != '?'; target++) {
		byte = *target;
		if (byte == '%') {
			high = hex_digit(target[1]);
			low = high < 0 ? -1 : hex_digit(target[2]);
			if (low < 0)
				return -EINVAL;
			byte = (char)(high << 4 | low);
			target += 2;
		}
		if ((unsigned char)byte < 0x20 || byte == 0x7f ||
		    byte == '\\' || byte == '#')
			return -EINVAL;
		/* Keep path terminated, since it is reported even on error. */
		*path++ = byte;
		*path = '\0';
	}
	*query = *target == '?' ? target + 1 : target;
	return has_dots(begin) ? -EINVAL : 0;
}

int
http_decode(const char *text, size_t length, char *value, size_t size)
{
	size_t i, stored = 0;
	int high, low;
	char byte;

	for (i = 0; i < length; i++) {
		byte = text[i];
		if (byte == '%') {
			if (length - i < 3)
				return -EINVAL;
			high = hex_digit(text[i + 1]);
			low = hex_digit(text[i + 2]);
			if (high < 0 || low < 0)
				return -EINVAL;
			byte = (char)(high << 4 | low);
			i += 2;
		}
		if ((unsigned char)byte < 0x20 || byte == 0x7f)
			return -EINVAL;
		if (stored + 1 >= size)
			return -ENAMETOOLONG;
		value[stored++] = byte;
	}
	value[stored] = '\0';
	return 0;
}

int
http_query(const char *query, const char *name, char *value, size_t size)
{
	size_t length, bytes = strlen(name);

	for (; *query != '\0'; query += length + (query[length] == '&')) {
		length = strcspn(query, "&");
		if (strncmp(query, name, bytes) == 0 && query[bytes] == '=')
			return http_decode(query + bytes + 1,
			    length - bytes - 1, value, size);
	}
	return -ENOENT;
}
