#include "router/transfer/store_path.h"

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
