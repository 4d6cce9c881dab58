#include "router/transfer/store_path.h"

#include <errno.h>
#include <stdio.h>
#include <string.h>

#include "lib/str.h"
#include "rules/digest.h"

#define ALGORITHM	"sha256:"

bool
store_is_digest(const char *digest)
{
	return str_has_prefix(digest, ALGORITHM) &&
	    digest_text_is_valid(digest + strlen(ALGORITHM));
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
store_path(char path[PATH_MAX], const char *store, const char *model,
    const char *digest)
{
	size_t length = (size_t)snprintf(path, PATH_MAX, "%.1000s", store);

	if (digest[0] == '\0')
		return add_manifest(path + length, PATH_MAX - length, model);
	if (!store_is_digest(digest))
		return -EINVAL;
	snprintf(path + length, PATH_MAX - length, "/blobs/sha256-%s",
	    digest + sizeof(ALGORITHM) - 1);
	return 0;
}
