#include "router/engine/endpoint.h"

#include <stdio.h>
#include <string.h>

#include "lib/str.h"

static bool
path_matches(const char *pattern, const char *path)
{
	while (*pattern != '\0') {
		if (*pattern == '*')
			return str_has_suffix(path, pattern + 1);
		if (*pattern == ':') {
			if (*path == '/' || *path == '\0')
				return false;
			pattern = strchrnul(pattern, '/');
			path = strchrnul(path, '/');
			continue;
		}
		if (*pattern++ != *path++)
			return false;
	}
	return *path == '\0';
}

bool
endpoint_is_default(const struct endpoint *endpoint)
{
	return strcmp(endpoint->path, "/*") == 0;
}

static const struct endpoint *
search_table(const struct endpoint *endpoints, const char *method,
    const char *path, char others[ENDPOINT_METHODS_BYTES])
{
	bool is_default, listed = false;
	size_t i;

	for (i = 0; endpoints[i].path != NULL; i++) {
		if (!path_matches(endpoints[i].path, path))
			continue;
		/* A catch-all row must not hide the 405 for a listed path. */
		is_default = endpoint_is_default(&endpoints[i]);
		if (strcmp(endpoints[i].method, method) == 0)
			return is_default && listed ? NULL : &endpoints[i];
		if (is_default || strstr(others, endpoints[i].method) != NULL)
			continue;
		str_add(others, ENDPOINT_METHODS_BYTES, "%s%s",
		    others[0] == '\0' ? "" : ", ", endpoints[i].method);
		listed = true;
	}
	return NULL;
}

/* Cache the last result, since most requests are for the same endpoint. */
const struct endpoint *
endpoint_find(const struct endpoint *endpoints, const char *method,
    const char *path, char others[ENDPOINT_METHODS_BYTES])
{
	static _Thread_local const struct endpoint *last;
	const struct endpoint *found = last;

	others[0] = '\0';
	if (found != NULL && strcmp(found->path, path) == 0 &&
	    strcmp(found->method, method) == 0)
		return found;
	found = search_table(endpoints, method, path, others);
	if (found != NULL)
		last = found;
	return found;
}

enum dialect
endpoint_dialect(const char *path)
{
	if (strncmp(path, "/v1/messages", 12) == 0)
		return DIALECT_ANTHROPIC;
	if (strncmp(path, "/v1/", 4) == 0)
		return DIALECT_OPENAI;
	return strncmp(path, "/api/v1/", 8) == 0 ? DIALECT_DROVER :
	    DIALECT_OLLAMA;
}

const char *
endpoint_part(const struct request *request, unsigned int i, size_t *length)
{
	const char *pattern = request->endpoint->path;
	const char *path = request->head.path;

	for (; *pattern != '\0' && *path != '\0'; pattern++, path++) {
		if (*pattern != ':' && *pattern != '*')
			continue;
		*length = *pattern == '*' ? strlen(path) - strlen(pattern + 1) :
		    strcspn(path, "/");
		if (i-- == 0)
			return path;
		pattern = strchrnul(pattern, '/');
		path += *length;
		if (*pattern == '\0' || *path == '\0')
			break;
	}
	*length = 0;
	return "";
}
