/* Holds a backend's error body until the request is retried or has failed. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "lib/str.h"
#include "lib/util.h"
#include "router/engine/response.h"
#include "router/protocol/json_output.h"
#include "router/protocol/outcome.h"
#include "router/proxy/forward.h"

#define QUOTED_BYTES	2048
#define PREFACE		"the backend's error is too long, and starts with: "

void
forward_save_error(struct forward *forward, const char *bytes, size_t length)
{
	char *grown;

	length = MIN(length, OUTCOME_BYTES_MAX - forward->error_bytes);
	grown = realloc(forward->error, forward->error_bytes + length + 1);
	if (grown == NULL)
		return;
	memcpy(grown + forward->error_bytes, bytes, length);
	forward->error = grown;
	forward->error_bytes += length;
}

void
forward_wrap_long_error(struct forward *forward)
{
	char message[sizeof(PREFACE) + QUOTED_BYTES], *body;

	if (forward->error_bytes < OUTCOME_BYTES_MAX || forward->status < 400 ||
	    forward->error[0] != '{')
		return;
	str_fmt(message, sizeof(message), PREFACE "%s",
	    CLIP(forward->error, QUOTED_BYTES));
	body = json_output_text(response_error_object(forward->request,
	    forward->status, message));
	if (body == NULL)
		return;
	free(forward->error);
	forward->error = body;
	forward->error_bytes = strlen(body);
}
