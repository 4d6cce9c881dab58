#include "tls/alt_names.h"

#include <ctype.h>
#include <ifaddrs.h>
#include <net/if.h>
#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>

#include "lib/str.h"
#include "net/address.h"
#include "net/listener_address.h"

#define HOST_NAME_BYTES	256

static bool
contains_name(const char *names, const char *name)
{
	size_t length;

	for (; *names != '\0'; names += length + (names[length] == ' ')) {
		length = strcspn(names, " ");
		if (strlen(name) == length &&
		    strncasecmp(names, name, length) == 0)
			return true;
	}
	return false;
}

/* Other characters could act as separators in the subjectAltName list. */
static bool
is_valid_name(const char *name)
{
	const char *c;

	for (c = name; *c != '\0'; c++)
		if (!isalnum((unsigned char)*c) && strchr(".:-_", *c) == NULL)
			return false;
	return c != name;
}

void
names_add(char names[NAMES_BYTES], const char *name)
{
	size_t length = strlen(names);

	if (!is_valid_name(name) || contains_name(names, name) ||
	    length + strlen(name) + 2 > NAMES_BYTES)
		return;
	str_setf(names + length, NAMES_BYTES - length, "%s%s",
	    length > 0 ? " " : "", name);
}

void
names_add_place(char names[NAMES_BYTES], const char *place)
{
	struct address_host host;

	if (address_host_parse(&host, place, strlen(place)) != NULL)
		return;
	*strchrnul(host.name, '%') = '\0';
	if (!address_is_wildcard(host.name))
		names_add(names, host.name);
}

/* Check whether name is host plus a domain, e.g. "n1.example.org" for "n1". */
static bool
is_with_domain(const char *name, const char *host)
{
	size_t length = strlen(host);

	return strncasecmp(name, host, length) == 0 && name[length] == '.' &&
	    name[length + 1] != '\0';
}

/*
 * Read a line and set *first to its first word, or NULL if it is blank.  Pass
 * rest to strtok_r() for the other words.
 */
static bool
next_line(FILE *file, char **line, size_t *capacity, char **rest, char **first)
{
	if (getline(line, capacity, file) == -1)
		return false;
	(*line)[strcspn(*line, "#\n")] = '\0';
	*first = strtok_r(*line, " \t", rest);
	return true;
}

static bool
add_from_hosts(char names[NAMES_BYTES], const char *host, const char *path)
{
	FILE *file = fopen(path, "re");
	char *line = NULL, *rest, *first, *name;
	size_t capacity = 0;
	bool found = false;

	while (file != NULL && next_line(file, &line, &capacity, &rest, &first))
		while (first != NULL &&
		    (name = strtok_r(NULL, " \t", &rest)) != NULL)
			if (is_with_domain(name, host)) {
				names_add(names, name);
				found = true;
			}
	free(line);
	if (file != NULL)
		fclose(file);
	return found;
}

static void
add_from_resolver(char names[NAMES_BYTES], const char *host, const char *path)
{
	FILE *file = fopen(path, "re");
	char *line = NULL, *rest, *first, *domain = NULL;
	char name[HOST_NAME_BYTES];
	size_t capacity = 0;

	while (file != NULL && domain == NULL &&
	    next_line(file, &line, &capacity, &rest, &first))
		if (first != NULL && (strcmp(first, "search") == 0 ||
		    strcmp(first, "domain") == 0))
			domain = strtok_r(NULL, " \t", &rest);
	/* "search ." means that there is no domain. */
	if (domain != NULL && domain[0] != '.' &&
	    str_build(name, sizeof(name), "%s.%.*s", host,
	    (int)(strlen(domain) - (domain[strlen(domain) - 1] == '.')),
	    domain) == 0)
		names_add(names, name);
	free(line);
	if (file != NULL)
		fclose(file);
}

void
names_add_host(char names[NAMES_BYTES], const char *host, const char *hosts,
    const char *resolver)
{
	char alone[HOST_NAME_BYTES];

	if (host[0] == '\0')
		return;
	names_add(names, host);
	if (str_build(alone, sizeof(alone), "%.*s", (int)strcspn(host, "."),
	    host) == 0)
		names_add(names, alone);
	if (strchr(host, '.') == NULL && !add_from_hosts(names, host, hosts))
		add_from_resolver(names, host, resolver);
}

void
names_add_addresses(char names[NAMES_BYTES])
{
	char host[LISTENER_HOST_BYTES];
	struct ifaddrs *list, *one;

	if (getifaddrs(&list) != 0)
		return;
	for (one = list; one != NULL; one = one->ifa_next)
		if (one->ifa_addr != NULL &&
		    (one->ifa_flags & IFF_LOOPBACK) == 0 &&
		    listener_host(one->ifa_addr, host))
			names_add_place(names, host);
	freeifaddrs(list);
}
