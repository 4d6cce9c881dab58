/*
 * Wire format of forwarded requests and their responses.  Does no I/O.  Each
 * message consists of:
 *	head length  32 bits, little-endian
 *	head         a JSON object
 *	body         the remaining bytes
 *
 * A request head has these members:
 *	method, target  the target includes the query
 *	id              request ID for an action whose body has none
 *	origin          where the client connected from
 *	token           present if the client sent one
 *	caller          "name", "role" and "via" as determined by the
 *	                forwarding node, plus "home" and "home_role" if it
 *	                forwards for another node; rights.h says what is
 *	                trusted
 *	home            the non-member node that originated a request with no
 *	                caller; if both are absent, the request is the
 *	                forwarding node's own
 *	parts           true; RELEASE_PREVIOUS needs it for a long response
 *	known_names     refuse unknown names
 *
 * A response head has "reply", "http" and "type".  Unknown members are
 * ignored, so that different versions interoperate.
 */
#ifndef DROVER_API_PASSED_H
#define DROVER_API_PASSED_H

#include <stddef.h>

#include <jansson.h>

#include "api/limits.h"
#include "core/api/peer.h"
#include "core/api/request.h"

/* Largest body that fits in one frame; see cluster/link_frame.h. */
#define PASSED_ANSWER_BYTES_MAX		(((size_t)4 << 20) - 4096)
#define PASSED_ID_BYTES			(ENTRY_NAME_MAX + 1)

struct passed_response {
	int		 reply; /* reply code; may be unknown to this version */
	int		 http;
	char		 type[64]; /* content type, e.g. "application/json" */
	const void	*body;		/* points into the message */
	size_t		 body_bytes;
};

/*
 * Encode a request into *bytes, which the caller frees.  A VIA_SYSTEM caller
 * is omitted, because it is either the forwarding node or the node named in
 * "home".  Returns 0 or -ENOMEM.
 */
int	passed_request_encode(const struct api_request *request,
	    const struct peer *caller, const char *id, void **bytes,
	    size_t *length);
/* Encode a request from this node itself. body is borrowed and may be NULL. */
int	passed_request_make(enum request_method method, const char *target,
	    const json_t *body, void **bytes, size_t *length);
/*
 * Decode a request.  The caller frees request->body.  If the node acts for
 * itself, caller->via is VIA_SYSTEM and its name is ""; no other caller has
 * the SYSTEM role.  Returns 0, -EPROTO if malformed, or -ENOMEM.
 */
int	passed_request_decode(const void *bytes, size_t length,
	    struct api_request *request, struct peer *caller,
	    char id[PASSED_ID_BYTES]);

int	passed_reply_encode(const struct passed_response *response,
	    void **bytes, size_t *length);
/* Decode a response.  Returns 0, or -EPROTO if it is malformed. */
int	passed_reply_decode(const void *bytes, size_t length,
	    struct passed_response *response);

#endif
