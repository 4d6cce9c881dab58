/*
 * Fuzz the decoders for requests and responses that nodes forward to each
 * other.  An accepted request must survive being forwarded again.
 */
#include <stdlib.h>
#include <string.h>

#include "core/api/passed.h"
#include "core/api/route.h"
#include "tests/fuzz/fuzz.h"

static void
require(int condition)
{
	if (!condition)
		abort();
}

static void
check_again(const struct api_request *request, const struct peer *caller,
    const char *id)
{
	char other_id[PASSED_ID_BYTES];
	struct api_request other;
	struct peer peer;
	size_t length;
	void *bytes;

	require(passed_request_encode(request, caller, id, &bytes,
	    &length) == 0);
	require(passed_request_decode(bytes, length, &other, &peer,
	    other_id) == 0);
	require(other.method == request->method &&
	    strcmp(other.path, request->path) == 0 &&
	    strcmp(other.query, request->query) == 0 &&
	    other.body_bytes == request->body_bytes &&
	    strcmp(other_id, id) == 0);
	require(peer.role == caller->role && peer.via == caller->via &&
	    strcmp(peer.name, caller->name) == 0 &&
	    strcmp(peer.origin, caller->origin) == 0);
	require(request->body_bytes == 0 || memcmp(other.body,
	    request->body, request->body_bytes) == 0);
	free(other.body);
	free(bytes);
}

int
LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	/* Use an exact-size copy, so that ASan detects overruns. */
	unsigned char *copy = malloc(size > 0 ? size : 1);
	struct passed_response answer;
	struct route_match match;
	char id[PASSED_ID_BYTES];
	struct api_request request;
	struct peer caller;
	const char *detail;

	require(copy != NULL);
	if (size > 0)
		memcpy(copy, data, size);
	if (passed_request_decode(copy, size, &request, &caller, id) == 0) {
		require((caller.role == ROLE_SYSTEM) ==
		    (caller.via == VIA_SYSTEM));
		require(reply_find(route_find(&request, &match, &detail)) !=
		    NULL);
		check_again(&request, &caller, id);
	}
	free(request.body);
	if (passed_reply_decode(copy, size, &answer) == 0)
		require(answer.http >= 200 && strlen(answer.type) <
		    sizeof(answer.type) && answer.body_bytes < size);
	free(copy);
	return 0;
}
