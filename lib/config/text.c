/* Validation, quoting and spelling suggestions for configuration text. */
#include <arpa/inet.h>
#include <stdio.h>
#include <string.h>

#include "config/loader.h"
#include "lib/str.h"
#include "lib/util.h"

#define QUOTE_CHARACTERS	40

#define DIGITS		"0123456789"
#define LETTERS		"ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz"
#define NAME_CHARACTERS	LETTERS DIGITS "._-"

/*
 * Return true for characters that cannot appear in a line of text: C0, DEL, C1
 * (c2 80 to c2 9f in UTF-8), U+2028, U+2029, U+FEFF, U+FFFE and U+FFFF.
 */
static bool
is_control(const char *text, size_t length)
{
	static const char special[][4] = { "\xe2\x80\xa8", "\xe2\x80\xa9",
	    "\xef\xbb\xbf", "\xef\xbf\xbe", "\xef\xbf\xbf" };
	unsigned char c = (unsigned char)text[0];
	size_t i;

	if (c < 0x80)
		return c < 0x20 || c == 0x7f;
	if (c == 0xc2)
		return length > 1 && (unsigned char)text[1] < 0xa0;
	for (i = 0; i < ARRAY_SIZE(special); i++)
		if (length >= 3 && memcmp(text, special[i], 3) == 0)
			return true;
	return false;
}

bool
text_has_control(const char *text, size_t length)
{
	size_t i;

	for (i = 0; i < length; i++)
		if (is_control(text + i, length - i))
			return true;
	return false;
}

/* Like strspn(), but limited to "length" bytes. */
static size_t
span(const char *text, size_t length, const char *accept)
{
	size_t i;

	for (i = 0; i < length; i++)
		if (text[i] == '\0' || strchr(accept, text[i]) == NULL)
			break;
	return i;
}

const char *
text_check_name(const char *text, size_t length)
{
	if (text[0] == '.' || text[0] == '-')
		return "begins with a dot or a dash";
	return span(text, length, NAME_CHARACTERS) == length ? NULL :
	    "contains a character that is not allowed";
}

static const char *
check_port(const char *text, size_t length)
{
	unsigned int port = 0;
	size_t i;

	if (length == 0)
		return "has no port";
	if (span(text, length, DIGITS) != length || length > 5)
		return text[0] == '/' ? "has no port" :
		    "must end with a port number";
	for (i = 0; i < length; i++)
		port = port * 10 + (unsigned int)(text[i] - '0');
	return port == 0 || port > 65535 ? "needs a port from 1 to 65535" :
	    NULL;
}

/* Return the length of a leading "[ADDRESS]" or "[ADDRESS%ZONE]", or 0. */
static size_t
span_ipv6(const char *text, size_t length)
{
	char bare[INET6_ADDRSTRLEN];
	unsigned char address[16];
	size_t inside = span(text + 1, length - 1, NAME_CHARACTERS ":%");
	size_t digits = span(text + 1, inside, NAME_CHARACTERS ":");

	if (digits >= sizeof(bare) || inside + 1 >= length ||
	    text[1 + inside] != ']' || digits + 1 == inside)
		return 0;
	memcpy(bare, text + 1, digits);
	bare[digits] = '\0';
	return inet_pton(AF_INET6, bare, address) == 1 ? inside + 2 : 0;
}

/* Validate a URL.  Reject credentials, queries and fragments as sensitive. */
const char *
text_check_endpoint(const char *text, size_t length)
{
	static const char path[] = LETTERS DIGITS "/._~-+%:,=";
	size_t scheme = length >= 7 && str_has_prefix(text, "http://") ? 7 :
	    length >= 8 && str_has_prefix(text, "https://") ? 8 : 0;
	size_t host, port;

	if (scheme == 0)
		return "does not begin with http:// or https://";
	text += scheme;
	length -= scheme;
	host = length > 0 && text[0] == '[' ? span_ipv6(text, length) :
	    span(text, length, NAME_CHARACTERS);
	if (host == 0)
		return length == 0 || text[0] != '[' ? "has no host" :
		    "has no IPv6 address in its brackets";
	text += host;
	length -= host;
	if (length > 0 && text[0] == ':') {
		port = 1 + span(text + 1, length - 1, DIGITS);
		if (port < length && text[port] != '/')
			return "has something other than a port after its host";
		if (check_port(text + 1, port - 1) != NULL)
			return "needs a port from 1 to 65535";
		text += port;
		length -= port;
	}
	return length == 0 || (text[0] == '/' &&
	    span(text, length, path) == length) ? NULL :
	    "contains more than a host, a port and a path";
}

static bool
is_ipv4(const char *text, size_t length)
{
	char bare[INET_ADDRSTRLEN];
	unsigned char address[4];

	if (length >= sizeof(bare))
		return false;
	memcpy(bare, text, length);
	bare[length] = '\0';
	return inet_pton(AF_INET, bare, address) == 1;
}

const char *
text_check_listen(const char *text, size_t length)
{
	size_t host;

	if (length > 0 && text[0] == '[') {
		host = span_ipv6(text, length);
		if (host == 0)
			return "has no IPv6 address in its brackets";
	} else {
		host = span(text, length, NAME_CHARACTERS);
		if (host < length && text[host] == ':' &&
		    memchr(text + host + 1, ':', length - host - 1) != NULL)
			return "has an IPv6 address without brackets";
		if (!is_ipv4(text, host))
			return "does not begin with an IP address";
	}
	if (host == length)
		return "has no port";
	if (text[host] != ':')
		return "contains more than an address and a port";
	return check_port(text + host + 1, length - host - 1);
}

/* Return the size of the first UTF-8 character, at most "length". */
static size_t
character_bytes(const char *text, size_t length)
{
	size_t bytes = 1;

	while (bytes < length && ((unsigned char)text[bytes] & 0xc0) == 0x80)
		bytes++;
	return bytes;
}

const char *
text_quote(const char *text, size_t length, char *quoted, size_t size)
{
	size_t used = 1, i, end, bytes, characters;
	bool escape;

	quoted[0] = '"';
	/* Reserve space for four escaped bytes, "...", the quote and NUL. */
	for (i = characters = 0; i < length && characters < QUOTE_CHARACTERS &&
	    used + 21 < size; characters++) {
		bytes = character_bytes(text + i, length - i);
		end = i + (bytes > 4 ? 4 : bytes);
		for (escape = is_control(text + i, bytes); i < end; i++) {
			if (escape)
				str_setf(quoted + used, size - used, "\\x%02x",
				    (unsigned char)text[i]);
			else
				quoted[used] = text[i];
			used += escape ? strlen("\\x00") : 1;
		}
	}
	str_fmt(quoted + used, size - used, "%s\"", i < length ? "..." : "");
	return quoted;
}
