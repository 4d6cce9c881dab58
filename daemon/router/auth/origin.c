#include "router/auth/origin.h"

#include <arpa/inet.h>
#include <errno.h>
#include <ifaddrs.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>
#include <sys/socket.h>
#include <unistd.h>

#include <linux/rtnetlink.h>

#include "lib/loopback.h"
#include "lib/str.h"

/* Convert an address to IPv6 form. Returns false if it is not IPv4 or IPv6. */
static bool
address_of(const struct sockaddr *address, struct in6_addr *found)
{
	const struct sockaddr_in *four = (const struct sockaddr_in *)address;

	memset(found, 0, sizeof(*found));
	if (address != NULL && address->sa_family == AF_INET6) {
		*found = ((const struct sockaddr_in6 *)address)->sin6_addr;
		return true;
	}
	if (address == NULL || address->sa_family != AF_INET)
		return false;
	found->s6_addr[10] = found->s6_addr[11] = 0xff;
	memcpy(found->s6_addr + 12, &four->sin_addr, 4);
	return true;
}

/* A link-local address is unique only on its link.  Returns 0 for others. */
static uint32_t
scope_of(const struct sockaddr *address)
{
	const struct sockaddr_in6 *six = (const struct sockaddr_in6 *)address;

	return address->sa_family == AF_INET6 &&
	    IN6_IS_ADDR_LINKLOCAL(&six->sin6_addr) ? six->sin6_scope_id : 0;
}

int
origin_watch(void)
{
	const struct sockaddr_nl groups = { .nl_family = AF_NETLINK,
		.nl_groups = RTMGRP_IPV4_IFADDR | RTMGRP_IPV6_IFADDR };
	int watch = socket(AF_NETLINK, SOCK_RAW | SOCK_CLOEXEC | SOCK_NONBLOCK,
	    NETLINK_ROUTE);

	if (watch == -1 || bind(watch, (const struct sockaddr *)&groups,
	    sizeof(groups)) == 0)
		return watch;
	close(watch);
	return -1;
}

bool
origin_has_changed(int watch)
{
	bool news = false;
	char byte;

	while (recv(watch, &byte, sizeof(byte), 0) >= 0)
		news = true;
	/* An error means that there is no socket, or that it has overflowed. */
	return news || errno != EAGAIN;
}

void
origin_refresh(struct origin_addresses *addresses)
{
	struct ifaddrs *all, *one;

	addresses->count = 0;
	if (getifaddrs(&all) != 0)
		return;
	for (one = all; one != NULL; one = one->ifa_next)
		if (addresses->count < ORIGIN_ADDRESSES_MAX &&
		    address_of(one->ifa_addr,
		    &addresses->list[addresses->count]))
			addresses->scopes[addresses->count++] =
			    scope_of(one->ifa_addr);
	freeifaddrs(all);
}

bool
origin_is_here(const struct origin_addresses *addresses,
    const struct sockaddr *address)
{
	struct in6_addr wanted;
	size_t i;

	if (!address_of(address, &wanted))
		return false;
	if (loopback_has(&wanted))
		return true;
	for (i = 0; i < addresses->count; i++)
		if (memcmp(&addresses->list[i], &wanted, sizeof(wanted)) == 0 &&
		    addresses->scopes[i] == scope_of(address))
			return true;
	return false;
}

/* Every request logs an address, so avoid the printf in inet_ntop(). */
static void
format_ipv4(const unsigned char *address, char text[INET_ADDRSTRLEN])
{
	int i;

	for (i = 0; i < 4; i++) {
		if (address[i] >= 100)
			*text++ = (char)('0' + address[i] / 100);
		if (address[i] >= 10)
			*text++ = (char)('0' + address[i] / 10 % 10);
		*text++ = (char)('0' + address[i] % 10);
		*text++ = '.';
	}
	text[-1] = '\0';
}

void
origin_text(const struct sockaddr *address, char *text, size_t size)
{
	struct in6_addr found;

	text[0] = '\0';
	if (!address_of(address, &found))
		return;
	if (!IN6_IS_ADDR_V4MAPPED(&found))
		(void)inet_ntop(AF_INET6, &found, text, (socklen_t)size);
	else if (size >= INET_ADDRSTRLEN)
		format_ipv4(found.s6_addr + 12, text);
}

static bool
ends_with(const char *text, const char *end)
{
	size_t length = strlen(text), end_length = strlen(end);

	return length > end_length &&
	    strcasecmp(text + length - end_length, end) == 0;
}

/* Match this machine's host name, alone or in a local network domain. */
static bool
is_host_name(const char *name)
{
	char own[256] = "";
	size_t length;

	(void)gethostname(own, sizeof(own) - 1);
	if (own[0] != '\0' && strcasecmp(name, own) == 0)
		return true;
	length = strcspn(own, ".");
	return length > 0 && strncasecmp(name, own, length) == 0 &&
	    (name[length] == '\0' || (name[length] == '.' &&
	    (strcasecmp(name + length, ".local") == 0 ||
	    ends_with(name + length, ".internal"))));
}

/* Check whether a hosts file lists the name, after any line's address. */
static bool
hosts_file_lists(const char *path, const char *name)
{
	FILE *file = fopen(path, "re");
	char *line = NULL, *word, *rest;
	size_t size = 0;
	bool found = false;

	if (file == NULL)
		return false;
	while (!found && getline(&line, &size, file) != -1) {
		line[strcspn(line, "#\n")] = '\0';
		if (strtok_r(line, " \t", &rest) == NULL)
			continue;
		while (!found && (word = strtok_r(NULL, " \t", &rest)) != NULL)
			found = strcasecmp(word, name) == 0;
	}
	free(line);
	fclose(file);
	return found;
}

bool
origin_host_is_own(const char *host, const char *hosts)
{
	struct in_addr four;
	char name[256] = "";
	size_t length = strcspn(host, host[0] == '[' ? "]" : ":");

	/* Remove the port.  A name that is too long is left empty. */
	if (length < sizeof(name))
		memcpy(name, host, length);
	return host[0] == '\0' || name[0] == '[' ||
	    strcasecmp(name, "localhost") == 0 ||
	    inet_pton(AF_INET, name, &four) == 1 ||
	    ends_with(name, ".localhost") || is_host_name(name) ||
	    hosts_file_lists(hosts, name);
}

/* Check whether the origin's host is the one that the request is for. */
static bool
is_same_origin(const char *origin, const char *host)
{
	const char *name = strstr(origin, "://");

	return name != NULL && host[0] != '\0' &&
	    strcasecmp(name + 3, host) == 0;
}

/* A single "*" matches anything, as in OLLAMA_ORIGINS. */
static bool
matches_pattern(const char *pattern, size_t length, const char *origin)
{
	const char *star = memchr(pattern, '*', length);
	size_t begin = star == NULL ? length : (size_t)(star - pattern);
	size_t end = star == NULL ? 0 : length - begin - 1;
	size_t origin_length = strlen(origin);

	return (star == NULL ? origin_length == length :
	    origin_length >= begin + end) &&
	    strncasecmp(pattern, origin, begin) == 0 &&
	    strncasecmp(pattern + length - end, origin + origin_length - end,
	    end) == 0;
}

/* Match an origin against a list, preferring an exact match to a wildcard. */
static enum origin_page
match_list(const char *list, const char *origin)
{
	enum origin_page found = ORIGIN_FOREIGN;
	size_t length;

	for (; *list != '\0'; list += length) {
		list += strspn(list, " ");
		length = strcspn(list, " ");
		if (length == 0 || !matches_pattern(list, length, origin))
			continue;
		if (memchr(list, '*', length) == NULL)
			return ORIGIN_NAMED;
		found = ORIGIN_MATCHED;
	}
	return found;
}

enum origin_page
origin_page(const char *list, const char *origin, const char *host)
{
#define HOST(name)							\
	"http://" name " https://" name " http://" name ":* https://" name ":* "
	static const char local[] = HOST("localhost") HOST("127.0.0.1")
	    HOST("0.0.0.0") HOST("[::1]") "app://* file://* tauri://* "
	    "vscode-webview://* vscode-file://*";
#undef HOST
	enum origin_page found;

	if (is_same_origin(origin, host))
		return ORIGIN_OWN;
	found = match_list(list, origin);
	return found != ORIGIN_FOREIGN ||
	    match_list(local, origin) == ORIGIN_FOREIGN ? found : ORIGIN_LOCAL;
}
