/*
 * Estimates the size of a prompt for a token count or a shared context.  This
 * reads every character, so everything else uses the cheaper figure in struct
 * request_fields.  Does no I/O.
 */
#ifndef DROVER_PROTOCOL_TOKEN_ESTIMATE_H
#define DROVER_PROTOCOL_TOKEN_ESTIMATE_H

#include <stdint.h>

#include "protocol/json_index.h"

/*
 * Estimate the tokens of a Messages, Responses or Chat Completions request,
 * including those that a typical chat template adds.
 */
uint64_t token_estimate_request(const struct json_index *body);

/* Estimate the tokens of a string, or of the source text of any other value. */
uint64_t token_estimate_text(struct json_part text);

/*
 * token_estimate_image.c: estimate the tokens of an image from a JSON string
 * with its URL or base64 data.  The string may be absent.
 */
uint32_t token_estimate_image(struct json_part source);

#endif
