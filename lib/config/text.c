/* Validation, quoting and spelling suggestions for configuration text. */
#include <stdio.h>
#include <string.h>

#include "config/loader.h"
#include "lib/str.h"
#include "lib/util.h"
#include "net/address.h"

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

/* Validate a URL.  Reject credentials, queries and fragments as sensitive. */
const char *
text_check_endpoint(const char *text, size_t length)
{
	static const char path[] = LETTERS DIGITS "/._~-+%:,=";
	size_t scheme = length >= 7 && str_has_prefix(text, "http://") ? 7 :
	    length >= 8 && str_has_prefix(text, "https://") ? 8 : 0;
	struct address_host host;
	const char *why;
	size_t at = scheme;

	if (scheme == 0)
		return "does not begin with http:// or https://";
	while (at < length && text[at] != '/')
		at++;
	why = address_host_parse(&host, text + scheme, at - scheme);
	if (why != NULL || host.is_bare_ipv6)
		return why != NULL ? why : ADDRESS_NEEDS_BRACKETS;
	return at + span(text + at, length - at, path) == length ? NULL :
	    "contains more than a host, a port and a path";
}

const char *
text_check_listen(const char *text, size_t length)
{
	struct sockaddr_storage address;
	struct address_host host;
	const char *why = address_host_parse(&host, text, length);

	if (why != NULL || host.is_bare_ipv6)
		return why != NULL ? why : ADDRESS_NEEDS_BRACKETS;
	if (address_of_literal(&address, host.name, 0) != 0)
		return "does not begin with an IP address";
	return host.port[0] == '\0' ? "has no port" : NULL;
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
