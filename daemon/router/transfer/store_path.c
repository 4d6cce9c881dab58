#include "router/transfer/store_path.h"

#include <errno.h>
#include <stdio.h>
#include <string.h>

#define ALGORITHM	"sha256:"
#define DIGITS		64

bool
store_is_digest(const char *digest)
{
	size_t length = sizeof(ALGORITHM) - 1;

	return strncmp(digest, ALGORITHM, length) == 0 &&
	    strspn(digest + length, "0123456789abcdef") == DIGITS &&
	    digest[length + DIGITS] == '\0';
}

/* Check that no component of the name can escape the directory. */
static bool
is_safe_name(const char *name)
{
	const char *at;

	for (at = name; at != NULL; at = strchr(at, '/')) {
		at += at != name;
		if (*at == '.' || *at == '/' || *at == ':' || *at == '\0')
			return false;
	}
	return name[strcspn(name, "\\%")] == '\0';
}

static int
add_manifest(char *path, size_t room, const char *model)
{
	const char *last = strrchr(model, '/'), *colon;
	unsigned int slashes = 0;
	const char *at;
	int length;

	if (!is_safe_name(model))
		return -EINVAL;
	for (at = model; *at != '\0'; at++)
		slashes += *at == '/';
	colon = strchr(last == NULL ? model : last, ':');
	if (colon != NULL && (colon[1] == '.' || colon[1] == '\0'))
		return -EINVAL;
	length = snprintf(path, room, "/manifests/%s%.*s/%s",
	    slashes == 0 ? "registry.ollama.ai/library/" :
	    slashes == 1 ? "registry.ollama.ai/" : "",
	    colon == NULL ? (int)strlen(model) : (int)(colon - model), model,
	    colon == NULL ? "latest" : colon + 1);
	return length < 0 || (size_t)length >= room ? -ENAMETOOLONG : 0;
}

int
store_path(char path[PATH_MAX], const char *modelfile, const char *model,
    const char *digest)
{
	static const char from[] = "\nFROM /", blobs[] = "/blobs/sha256-";
	const char *at = strstr(modelfile, from), *end;
	size_t length;

	if (at == NULL)
		return -ENOENT;
	at += sizeof(from) - 2;
	end = strstr(at, blobs);
	if (end == NULL)
		return -ENOENT;
	length = (size_t)(end - at);
	if (memchr(at, '\n', length) != NULL ||
	    length + sizeof(blobs) + DIGITS >= PATH_MAX)
		return -ENOENT;
	memcpy(path, at, length);
	path[length] = '\0';
	if (digest[0] == '\0')
		return add_manifest(path + length, PATH_MAX - length, model);
	if (!store_is_digest(digest))
		return -EINVAL;
	snprintf(path + length, PATH_MAX - length, "%s%s", blobs,
	    digest + sizeof(ALGORITHM) - 1);
	return 0;
}
