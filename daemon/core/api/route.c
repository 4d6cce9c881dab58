#include <errno.h>
#include <stdbool.h>
#include <stdlib.h>
#include <string.h>

#include "core/api/resources.h"
#include "core/api/route.h"
#include "lib/str.h"
#include "lib/util.h"
#include "rules/kind.h"

_Static_assert(ROUTE_NAME_BYTES == 256, "a message states the limit");

/* The role that each entry requires. */
enum {
#define ENTRY(NAME, number, since, role, name, help)			\
	ROLE_OF_##NAME = ROLE_##role,
#include <drover/tables/entries.def>
#undef ENTRY
};

static const struct route routes[] = {
#define RESOURCE(METHOD, pattern, handler, ROLE, SCOPE, query, help)	\
	{ REQUEST_##METHOD, pattern, resource_##handler, ROLE_##ROLE,	\
	    API_SCOPE_##SCOPE, query, help, 0, ROUTE_TARGET_BODY },
#include <drover/tables/resources.def>
#undef RESOURCE
#define ACT(METHOD, pattern, ENTRY, TARGET, help)			\
	{ REQUEST_##METHOD, pattern, resource_act,			\
	    (enum role)ROLE_OF_##ENTRY, API_SCOPE_LEADER, "", help,	\
	    ENTRY_##ENTRY, ROUTE_TARGET_##TARGET },
#include <drover/tables/acts.def>
#undef ACT
};
#define ROUTES	ARRAY_SIZE(routes)

/* Return 1 if path matches, 0 if not, or a negative errno for a bad name. */
static int
pattern_match(const char *pattern, const char *path, char *name)
{
	size_t length;
	int error;

	for (;;) {
		if (*pattern == ':') {
			length = strcspn(path, "/");
			if (length == 0)
				return 0;
			error = http_decode(path, length, name,
			    ROUTE_NAME_BYTES);
			if (error != 0)
				return error;
			pattern += strcspn(pattern, "/");
			path += length;
		}
		if (*pattern != *path)
			return 0;
		if (*pattern == '\0')
			return 1;
		pattern++;
		path++;
	}
}

static void
allow_add(struct route_match *match, const struct route *route)
{
	const char *name = request_method_name(route->method);

	str_add(match->allow, sizeof(match->allow), "%s%s%s",
	    match->allow[0] != '\0' ? ", " : "", name,
	    route->method == REQUEST_GET ? ", HEAD" : "");
}

/* Return true if a query parameter is in a route's list of "name=VALUE". */
static bool
query_takes(const char *query, const char *name, size_t length)
{
	while (*query != '\0') {
		if (strcspn(query, "=") == length &&
		    strncmp(query, name, length) == 0)
			return true;
		query += strcspn(query, " ");
		query += strspn(query, " ");
	}
	return false;
}

/* Check that each parameter is known, has a value and appears only once. */
static bool
query_fits(const struct route *route, const char *query)
{
	const char *at = query, *other;
	size_t length, name;

	for (; *at != '\0'; at += length + (at[length] == '&')) {
		length = strcspn(at, "&");
		name = strcspn(at, "=&");
		if (name >= length || !query_takes(route->query, at, name))
			return false;
		for (other = query; other < at;
		    other += strcspn(other, "&") + 1)
			if (strncmp(other, at, name + 1) == 0)
				return false;
	}
	return true;
}

enum reply
route_find(const struct api_request *request, struct route_match *match,
    const char **detail)
{
	size_t i;
	int result;

	memset(match, 0, sizeof(*match));
	*detail = "";
	for (i = 0; i < ROUTES; i++) {
		result = pattern_match(routes[i].pattern, request->path,
		    match->name);
		if (result == 0)
			continue;
		if (result < 0) {
			*detail = result == -ENAMETOOLONG ?
			    "the name in the path is longer than 255 bytes" :
			    "the name in the path";
			return REPLY_BAD_FIELD;
		}
		if (routes[i].method == request->method ||
		    (routes[i].method == REQUEST_GET &&
		    request->method == REQUEST_HEAD))
			match->route = &routes[i];
		allow_add(match, &routes[i]);
	}
	if (match->route == NULL)
		return match->allow[0] == '\0' ? REPLY_NO_RESOURCE :
		    REPLY_NO_METHOD;
	if (query_fits(match->route, request->query))
		return REPLY_OK;
	*detail = match->route->query[0] == '\0' ? "this resource takes no "
	    "query parameters" :
	    match->route->query;
	return REPLY_UNKNOWN_FIELD;
}

int
route_query(const struct api_request *request, const char *name, char *value,
    size_t size)
{
	return http_query(request->query, name, value, size);
}

bool
route_query_optional(const struct api_request *request, const char *name,
    char *value, size_t size)
{
	int error = route_query(request, name, value, size);

	return error == 0 || error == -ENOENT;
}

int
route_query_number(const struct api_request *request, const char *name,
    unsigned long long minimum, unsigned long long maximum,
    unsigned long long usual, unsigned long long *number)
{
	char text[24];
	int error;

	*number = usual;
	error = route_query(request, name, text, sizeof(text));
	if (error == -ENOENT)
		return 0;
	if (error != 0 || text[0] == '\0' ||
	    strspn(text, "0123456789") != strlen(text))
		return -EINVAL;
	errno = 0;
	*number = strtoull(text, NULL, 10);
	return errno != 0 || *number < minimum || *number > maximum ?
	    -EINVAL : 0;
}

uint16_t
route_entry(const struct route *route)
{
	/* A decision on several plans appends the entries of these actions. */
	if (route->handle != resource_decision)
		return route->entry;
	return str_has_suffix(route->pattern, "/approve") ? ENTRY_PLAN_APPROVE :
	    str_has_suffix(route->pattern, "/reject") ? ENTRY_PLAN_REJECT :
	    ENTRY_PLAN_ROLLBACK;
}

const struct route *
route_at(size_t i)
{
	return i < ROUTES ? &routes[i] : NULL;
}
