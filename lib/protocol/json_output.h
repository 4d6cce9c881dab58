/* Builds the JSON that the router itself sends.  Does no I/O. */
#ifndef DROVER_PROTOCOL_JSON_OUTPUT_H
#define DROVER_PROTOCOL_JSON_OUTPUT_H

#include <jansson.h>

#include "lib/json_writer.h"

/*
 * Consume an object, and return its compact text, which the caller frees.
 * Returns NULL if the object is NULL or memory runs out.
 */
char	*json_output_text(json_t *data);

/*
 * Build the error objects of three APIs from an HTTP status.  The message is a
 * single line and may be truncated in the middle of a character.
 */

/* {"error": {"message", "type", "param", "code"}} */
json_t	*openai_error(int status, const char *why);
/* {"type": "error", "error": {"type", "message"}} */
json_t	*anthropic_error(int status, const char *why);
/* llama-server's format: {"error": {"code", "message", "type"}} */
json_t	*server_error(int status, const char *why);

/*
 * Writes server-sent events and generates response IDs.  See
 * https://html.spec.whatwg.org/multipage/server-sent-events.html
 */

/* A prefix and 24 digits. */
#define SSE_ID_BYTES	40

/* Append an event, named after the object's "type".  Consumes the object. */
void	sse_add(struct json_writer *to, json_t *data);
/* Append plain JSON, for a non-streaming response.  Consumes the object. */
void	sse_add_whole(struct json_writer *to, json_t *data);
/* Generate a random ID such as "msg_5f0c...". */
void	sse_id(char id[SSE_ID_BYTES], const char *prefix);

#endif
