#include <ctype.h>
#include <errno.h>
#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>
#include <uv.h>

#include "http/http_url.h"
#include "lib/str.h"
#include "net/address.h"
#include "tls/base64url.h"

#define NAME_CHARACTERS							\
	"ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz"		\
	"0123456789.-_"
#define BLANKS_AND_QUOTES	" \t\r\n\"'"

/* Copy the host, decoding the %25 before a zone to %. */
static int
copy_host(struct http_url *url, const char *from, size_t length)
{
	size_t i, used = 0;

	if (length == 0 || length >= sizeof(url->host))
		return -EINVAL;
	for (i = 0; i < length; i++) {
		url->host[used++] = from[i];
		if (from[i] == '%' && strncmp(from + i, "%25", 3) == 0)
			i += 2;
	}
	url->host[used] = '\0';
	return 0;
}

/* Validate an IPv6 address.  Its zone is left out of the Host header. */
static int
check_ipv6(struct http_url *url)
{
	char bare[sizeof(url->host)];
	struct in6_addr address;

	str_set(bare, sizeof(bare), url->host);
	bare[strcspn(bare, "%")] = '\0';
	if (uv_inet_pton(AF_INET6, bare, &address) != 0)
		return -EINVAL;
	if (strcspn(url->host, "%") + 1 == strlen(url->host))
		return -EINVAL;
	if (strspn(strchrnul(url->host, '%'), "%" NAME_CHARACTERS) !=
	    strlen(strchrnul(url->host, '%')))
		return -EINVAL;
	str_setf(url->authority, sizeof(url->authority), "[%s]", bare);
	return 0;
}

static int
parse_host(struct http_url *url, const char **text)
{
	const char *begin = *text;
	size_t length;
	int error;

	if (*begin == '[') {
		begin++;
		length = strcspn(begin, "]");
		if (begin[length] != ']')
			return -EINVAL;
		*text = begin + length + 1;
		error = copy_host(url, begin, length);
		return error != 0 ? error : check_ipv6(url);
	}
	length = strspn(begin, NAME_CHARACTERS);
	*text = begin + length;
	error = copy_host(url, begin, length);
	if (error == 0)
		str_set(url->authority, sizeof(url->authority), url->host);
	return error;
}

static int
parse_port(struct http_url *url, const char **text)
{
	size_t digits;
	long port;

	str_set(url->port, sizeof(url->port), url->secure ? "443" : "80");
	if (**text != ':')
		return 0;
	(*text)++;
	digits = strspn(*text, "0123456789");
	if (digits == 0 || digits >= sizeof(url->port))
		return -EINVAL;
	port = strtol(*text, NULL, 10);
	if (port < 1 || port > 65535)
		return -EINVAL;
	str_setf(url->port, sizeof(url->port), "%ld", port);
	*text += digits;
	return 0;
}

/*
 * The base URL of an OpenAI-compatible API includes its version.  That is
 * usually a final "/v1", but some have a path like "/v1beta/openai".
 */
static int
parse_path(struct http_url *url, const char *path)
{
	size_t length = strspn(path, NAME_CHARACTERS "/~+%:,=");
	const char *at;

	if (path[length] != '\0' || length >= sizeof(url->prefix) ||
	    (length > 0 && path[0] != '/'))
		return -EINVAL;
	while (length > 0 && path[length - 1] == '/')
		length--;
	memcpy(url->prefix, path, length);
	if (str_has_suffix(url->prefix, "/v1"))
		url->prefix[length - 3] = '\0';
	else
		for (at = path; (at = strstr(at, "/v")) != NULL; at++)
			url->versioned |= isdigit((unsigned char)at[2]) != 0;
	return 0;
}

int
http_url_parse(struct http_url *url, const char *text)
{
	memset(url, 0, sizeof(*url));
	url->secure = strncasecmp(text, "https://", 8) == 0;
	if (!url->secure && strncasecmp(text, "http://", 7) != 0)
		return -EINVAL;
	text += url->secure ? 8 : 7;
	if (parse_host(url, &text) != 0 || parse_port(url, &text) != 0)
		return -EINVAL;
	if (str_extend(url->authority, sizeof(url->authority), ":%s",
	    url->port) != 0)
		return -EINVAL;
	return parse_path(url, text);
}

const char *
http_url_target(const struct http_url *url, const char *target)
{
	return url->versioned && str_has_prefix(target, "/v1/") ? target + 3 :
	    target;
}

void
http_url_credentials(const char *text, char *key, size_t size)
{
	const char *end = text == NULL ? NULL : strrchr(text, '@');
	char plain[512], encoded[BASE64URL_TEXT(sizeof(plain))], *at;
	size_t length = 0;

	if (end == NULL || (text = strstr(text, "://")) == NULL)
		return;
	for (text += 3; text < end && length < sizeof(plain) - 1; text++) {
		plain[length++] = *text;
		if (*text == '%' && hex_digit(text[1]) >= 0 &&
		    hex_digit(text[2]) >= 0) {
			plain[length - 1] = (char)(hex_digit(text[1]) * 16 +
			    hex_digit(text[2]));
			text += 2;
		}
	}
	if (memchr(plain, ':', length) == NULL)
		plain[length++] = ':';
	base64url_write((unsigned char *)plain, length, encoded);
	/* The header uses the standard alphabet, with padding. */
	for (at = encoded; (at = strpbrk(at, "-_")) != NULL; at++)
		*at = *at == '-' ? '+' : '/';
	str_setf(key, size, "Basic %s%.*s", encoded,
	    (int)((3 - length % 3) % 3), "==");
	explicit_bzero(plain, sizeof(plain));
	explicit_bzero(encoded, sizeof(encoded));
}

int
http_url_of_ollama_host(const char *value, char *url, size_t size)
{
	char text[256], path[256], *host, *colon, *end;
	long port, given;
	bool secure;

	url[0] = '\0';
	if (str_copy(text, sizeof(text), value == NULL ? "" :
	    value + strspn(value, BLANKS_AND_QUOTES)) != 0)
		return -ENAMETOOLONG;
	for (end = strchr(text, '\0'); end > text &&
	    strchr(BLANKS_AND_QUOTES "/", end[-1]) != NULL && (end - text < 3 ||
	    strncmp(end - 3, "://", 3) != 0); end--)
		end[-1] = '\0';
	secure = str_has_prefix(text, "https://") ||
	    strcmp(text, "ollama.com") == 0;
	port = secure ? 443 : str_has_prefix(text, "http://") ? 80 : 11434;
	host = strstr(text, "://") != NULL ? strstr(text, "://") + 3 : text;
	end = strchrnul(host, '/');
	str_set(path, sizeof(path), end);
	*end = '\0';
	/* An IPv6 address without brackets has no port. */
	colon = strrchr(host, ':');
	if (colon != NULL && (colon == strchr(host, ':') || colon[-1] == ']')) {
		given = strtol(colon + 1, &end, 10);
		if (end > colon + 1 && *end == '\0' && given >= 0 &&
		    given <= 65535)
			port = given;
		*colon = '\0';
	}
	host += *host == '[';
	host[strcspn(host, "]")] = '\0';
	if (*host == '\0' || address_is_wildcard(host))
		host = "127.0.0.1";
	return str_build(url, size, strchr(host, ':') != NULL ?
	    "%s://[%s]:%ld%s" : "%s://%s:%ld%s", secure ? "https" : "http",
	    host, port, path);
}

int
http_url_of_typed(const char *typed, char *text, size_t size)
{
	bool bare = strstr(typed, "://") == NULL;
	struct in6_addr address;
	struct http_url url;
	char whole[256], *at;

	if (str_build(whole, sizeof(whole), uv_inet_pton(AF_INET6, typed,
	    &address) == 0 ? "http://[%s]" : bare ? "http://%s" : "%s",
	    typed) != 0 || http_url_parse(&url, whole) != 0 || url.secure)
		return -EINVAL;
	at = whole + strlen("http://");
	at += strcspn(at, *at == '[' ? "]" : ":/");
	if (bare && at[*at == ']'] != ':')
		str_set(url.port, sizeof(url.port), "11434");
	/* Drop the path of a pasted endpoint, such as /v1/models. */
	if (str_has_prefix(url.prefix, "/v1/") || strcmp(url.prefix, "/api") ==
	    0 || str_has_prefix(url.prefix, "/api/"))
		url.prefix[0] = '\0';
	return str_build(text, size, strchr(url.host, ':') != NULL ?
	    "http://[%s]:%s%s" : "http://%s:%s%s", url.host, url.port,
	    url.prefix) == 0 ? 0 : -EINVAL;
}
