/*
 * Parsing of server URLs of the form http[s]://HOST[:PORT][/PATH].  An IPv6
 * address is written in brackets (RFC 3986, 3.2.2) and may have a zone (RFC
 * 6874).
 */
#ifndef DROVER_HTTP_HTTP_URL_H
#define DROVER_HTTP_HTTP_URL_H

#include <stdbool.h>
#include <stddef.h>

struct http_proxy;

struct http_url {
	char	host[128];	/* without brackets, ready for a resolver */
	char	port[6];
	char	authority[144];	/* HOST:PORT */
	char	prefix[128];	/* the path, without a final "/" or "/v1" */
	bool	versioned;	/* the prefix replaces "/v1" in a request */
	bool	secure;		/* https */
	/* Set by the caller: a CA file, or "" for the system's CAs. */
	char	ca[256];
	/* Set by the caller: the result of http_proxy_for(), or NULL. */
	const struct http_proxy *proxy;
};

/*
 * Parse a URL.  Returns 0, or -EINVAL if it has another scheme, a user, a query
 * or an invalid host name.
 */
int	http_url_parse(struct http_url *url, const char *text);
/* Return the part of a request target that follows the URL's prefix. */
const char *http_url_target(const struct http_url *url, const char *target);
/*
 * If the text is a URL with a user, store "Basic" and the encoded credentials
 * (RFC 7617) as the key.  Otherwise, or if the text is NULL, leave the key
 * unchanged.
 */
void	http_url_credentials(const char *text, char *key, size_t size);
/*
 * Write the URL that Ollama's client derives from a value of OLLAMA_HOST, which
 * may be NULL.  A wildcard address becomes the loopback address.  Returns 0, or
 * -ENAMETOOLONG with an empty URL.
 */
int	http_url_of_ollama_host(const char *value, char *url, size_t size);
/*
 * Write the http URL for an address as people type it: "mac.local", "::1",
 * "pc:1234" or a URL of the server's API.  Without a scheme, the port defaults
 * to Ollama's.  Returns 0, or -EINVAL if it is invalid, https or too long.
 */
int	http_url_of_typed(const char *typed, char *text, size_t size);

#endif
