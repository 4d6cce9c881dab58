/* Parse request bodies, which must be JSON objects with unique keys. */
#ifndef DROVER_API_BODY_H
#define DROVER_API_BODY_H

#include <jansson.h>

#include "api/exchange.h"

/*
 * Return the body as an object, empty if there is no body, for the caller to
 * json_decref().  Returns NULL after refusing the request, which frees the
 * exchange.
 */
json_t	*body_object(struct api_exchange *exchange);

#endif
