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

static int
parse_authority(struct http_url *url, const char *text, size_t length)
{
	struct address_host host;
	char *zone;

	if (address_host_parse(&host, text, length) != NULL ||
	    host.is_bare_ipv6 ||
	    str_copy(url->host, sizeof(url->host), host.name) != 0)
		return -EINVAL;
	str_set(url->port, sizeof(url->port), host.port[0] != '\0' ? host.port :
	    url->secure ? "443" : "80");
	/* Decode the "%" before a zone, and leave the zone out of Host. */
	zone = strchrnul(url->host, '%');
	if (str_has_prefix(zone, "%25"))
		memmove(zone + 1, zone + 3, strlen(zone + 3) + 1);
	str_setf(url->authority, sizeof(url->authority), text[0] == '[' ?
	    "[%.*s]:%s" : "%.*s:%s", (int)(zone - url->host), url->host,
	    url->port);
	return strcmp(zone, "%") == 0 ? -EINVAL : 0;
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
	return parse_authority(url, text, strcspn(text, "/")) != 0 ? -EINVAL :
	    parse_path(url, strchrnul(text, '/'));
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
