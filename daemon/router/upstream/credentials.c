#include <string.h>

#include "api/limits.h"
#include "lib/buf.h"
#include "lib/util.h"
#include "router/engine/endpoint.h"
#include "router/engine/worker.h"
#include "router/upstream/upstream.h"

/*
 * A peer adds the keys for its own backends.  A host without droverd has no
 * key, even if its backend has the name of a local one.
 */
void
credentials_get_key(struct router *router, const struct upstream *upstream,
    char key[KEY_FILE_BYTES])
{
	key[0] = '\0';
	if (upstream->is_local && upstream->watcher[0] == '\0' &&
	    !upstream->verbatim)
		backend_keys_get(&router->backend_keys, upstream->backend, key);
}

/* Check for a session token, which is valid only on the node that issued it. */
static bool
is_session(const char *value)
{
	return strstr(value, API_SESSION_PREFIX) != NULL;
}

void
credentials_forward(const struct request *request, struct buf *lines,
    struct upstream *upstream)
{
	static const char *const kept[][2] = {
		{ "authorization", "Authorization" },
		{ "x-api-key", "X-Api-Key" },
	};
	struct router *router = request->worker->router;
	const char *value;
	size_t i;

	if (request->endpoint->access < ACCESS_MODELS ||
	    !dispatch_is_nonmember(&router->dispatch, router->node))
		return;
	/* Never reveal the key to another non-member; it may be compromised. */
	if (dispatch_is_nonmember(&router->dispatch, upstream->node) &&
	    !dispatch_member(&router->dispatch, upstream))
		return;
	for (i = 0; i < ARRAY_SIZE(kept); i++) {
		value = request_header(request, kept[i][0]);
		if (value[0] != '\0' && !is_session(value))
			buf_header(lines, kept[i][1], value);
	}
}
