/*
 * Parsing of server URLs of the form http://HOST[:PORT].  An IPv6 address is
 * written in brackets (RFC 3986, 3.2.2) and may have a zone (RFC 6874).
 */
#ifndef DROVER_HTTP_HTTP_URL_H
#define DROVER_HTTP_HTTP_URL_H

struct http_url {
	char	host[128];	/* without brackets, ready for a resolver */
	char	port[6];
	char	authority[144];	/* HOST:PORT for the Host header */
};

/*
 * Parse a URL.  Returns 0, or -EINVAL if it has another scheme, a user, a
 * path, a query or an invalid host name.
 */
int	http_url_parse(struct http_url *url, const char *text);

#endif
