/*
 * Writes server-sent events and generates response IDs.  See
 * https://html.spec.whatwg.org/multipage/server-sent-events.html
 */
#ifndef DROVER_ROUTER_PROTOCOL_SSE_H
#define DROVER_ROUTER_PROTOCOL_SSE_H

#include <jansson.h>

#include "lib/json_writer.h"

/* A prefix and 24 digits. */
#define SSE_ID_BYTES	40

/* Append an event, named after the object's "type".  Consumes the object. */
void	sse_add(struct json_writer *to, json_t *data);
/* Append plain JSON, for a non-streaming response.  Consumes the object. */
void	sse_add_whole(struct json_writer *to, json_t *data);
/* Generate a random ID such as "msg_5f0c...". */
void	sse_id(char id[SSE_ID_BYTES], const char *prefix);

#endif
