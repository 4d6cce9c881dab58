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

int
store_path(char path[PATH_MAX], const char *store, const char *digest)
{
	if (!store_is_digest(digest))
		return -EINVAL;
	snprintf(path, PATH_MAX, "%.1000s/blobs/sha256-%s", store,
	    digest + strlen(ALGORITHM));
	return 0;
}
