/*
 * Build the error objects of three APIs from an HTTP status.  The message is a
 * single line and may be truncated in the middle of a character.  Does no I/O.
 */
#ifndef DROVER_ROUTER_PROTOCOL_API_ERROR_H
#define DROVER_ROUTER_PROTOCOL_API_ERROR_H

#include <jansson.h>

/* {"error": {"message", "type", "param", "code"}} */
json_t	*openai_error(int status, const char *why);
/* {"type": "error", "error": {"type", "message"}} */
json_t	*anthropic_error(int status, const char *why);
/* llama-server's format: {"error": {"code", "message", "type"}} */
json_t	*server_error(int status, const char *why);

#endif
