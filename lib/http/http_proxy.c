#include "http/http_proxy.h"

#include <arpa/inet.h>
#include <errno.h>
#include <pthread.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>

#include "lib/str.h"
#include "lib/util.h"

#define LOOPBACK	"localhost,127.0.0.0/8,::1"

static pthread_once_t once = PTHREAD_ONCE_INIT;
static struct http_proxy configured;
static int configured_error;	/* -ENOENT if there is no proxy */

static const char *
get_variable(const char *lower, const char *upper)
{
	const char *value = getenv(lower);

	if (value == NULL || value[0] == '\0')
		value = getenv(upper);
	return value != NULL ? value : "";
}

int
http_proxy_parse(struct http_proxy *proxy, const char *text)
{
	const char *at;
	char whole[768];

	if (strncasecmp(text, "http://", strlen("http://")) == 0)
		text += strlen("http://");
	if (strstr(text, "://") != NULL ||
	    str_build(whole, sizeof(whole), "http://%s", text) != 0)
		return -EINVAL;
	proxy->credentials[0] = '\0';
	http_url_credentials(whole, proxy->credentials,
	    sizeof(proxy->credentials));
	at = strrchr(text, '@');
	if (at != NULL)
		str_setf(whole, sizeof(whole), "http://%s", at + 1);
	return http_url_parse(&proxy->url, whole);
}

static void
read_environment(void)
{
	const char *text = get_variable("https_proxy", "HTTPS_PROXY");

	configured_error = text[0] == '\0' ? -ENOENT :
	    http_proxy_parse(&configured, text);
}

/*
 * Match an address against ADDRESS[/BITS], or against an address as a URL has
 * it, whatever the port.  The entry is modified.
 */
static bool
is_in_network(char *entry, int family, const unsigned char *address)
{
	unsigned long bits = family == AF_INET ? 32 : 128, given;
	unsigned char network[sizeof(struct in6_addr)];

	if (entry[0] == '[')
		entry++;
	entry[strcspn(entry, family == AF_INET ? ":" : "]")] = '\0';
	if (inet_pton(family, strsep(&entry, "/"), network) != 1)
		return false;
	given = entry != NULL ? strtoul(entry, NULL, 10) : bits;
	for (unsigned long i = 0; i < MIN(bits, given); i++)
		if (((address[i / 8] ^ network[i / 8]) & (0x80 >> i % 8)) != 0)
			return false;
	return true;
}

/* Match a name against [*][.]DOMAIN[:PORT], whatever the port. */
static bool
is_in_domain(const char *entry, const char *host)
{
	const char *domain = entry + strspn(entry, "*."), *suffix;
	size_t length = strcspn(domain, ":");

	if (length == 0 || length > strlen(host))
		return false;
	suffix = host + strlen(host) - length;
	return strncasecmp(suffix, domain, length) == 0 &&
	    (suffix == host || suffix[-1] == '.');
}

bool
http_proxy_excludes(const char *list, const char *host)
{
	int family = strchr(host, ':') != NULL ? AF_INET6 : AF_INET;
	unsigned char address[sizeof(struct in6_addr)];
	bool numeric = inet_pton(family, host, address) == 1;
	char entry[256];
	size_t length;

	for (; *(list += strspn(list, ", ")) != '\0'; list += length) {
		length = strcspn(list, ", ");
		if (str_build(entry, sizeof(entry), "%.*s", (int)length,
		    list) != 0)
			continue;
		if (strcmp(entry, "*") == 0 || (numeric ?
		    is_in_network(entry, family, address) :
		    is_in_domain(entry, host)))
			return true;
	}
	return false;
}

bool
http_proxy_is_invalid(void)
{
	pthread_once(&once, read_environment);
	return configured_error == -EINVAL;
}

const struct http_proxy *
http_proxy_for(const struct http_url *url)
{
	pthread_once(&once, read_environment);
	if (configured_error != 0 || !url->secure ||
	    http_proxy_excludes(LOOPBACK, url->host) || http_proxy_excludes(
	    get_variable("no_proxy", "NO_PROXY"), url->host))
		return NULL;
	return &configured;
}
