/*
 * Selects the HTTP proxy for an https URL from the environment variables
 * https_proxy and no_proxy, or their upper-case forms.  Thread-safe.
 */
#ifndef DROVER_HTTP_HTTP_PROXY_H
#define DROVER_HTTP_HTTP_PROXY_H

#include "http/http_url.h"

struct http_proxy {
	struct http_url	url;
	char		credentials[704];	/* "Basic ...", or "" */
};

/* Return the proxy, which is never freed, or NULL for a direct connection. */
const struct http_proxy *http_proxy_for(const struct http_url *url);
/* Check whether https_proxy is set to something that cannot be used. */
bool	http_proxy_is_invalid(void);
/* Parse [http://][USER:PASSWORD@]HOST[:PORT].  Returns 0 or -EINVAL. */
int	http_proxy_parse(struct http_proxy *proxy, const char *text);
/* Check a host against a list of domains, addresses and networks, or "*". */
bool	http_proxy_excludes(const char *list, const char *host);

/* Return the URL whose host must be resolved and connected to. */
static inline const struct http_url *
http_proxy_first_hop(const struct http_url *url)
{
	return url->proxy != NULL ? &url->proxy->url : url;
}

#endif
