/* Recognize the rows of routine queries, and those of direct requests. */
#ifndef DROVER_TEXT_REQUEST_ROUTINE_H
#define DROVER_TEXT_REQUEST_ROUTINE_H

#include <math.h>
#include <stdbool.h>
#include <string.h>

#include <drover/rows.h>

#include "lib/str.h"

/*
 * The reason of a direct request that has no error or remark.  It only says
 * where the request came from.
 */
#define REQUEST_WHY_DIRECT	"direct request"
#define REQUEST_WHY_CONTAINER	REQUEST_WHY_DIRECT " from a container or VM"

/* The key of a direct request whose client is not known, or not yet. */
#define REQUEST_UNKNOWN_CLIENT	"(direct)"

/* Return true for a successful query that ran no model, such as /api/ps. */
static inline bool
request_is_routine(const struct drover_request_row *row)
{
	if (row->state != DROVER_REQUEST_STATE_DONE || row->status >= 400 ||
	    row->tokens > 0 || row->endpoint[0] == '\0')
		return false;
	return (row->model[0] == '\0' && row->backend[0] == '\0') ||
	    str_has_prefix(row->endpoint, "/v1/models/") ||
	    str_lists_word("/ /api/ps /api/show /api/tags /api/version "
	    "/health /lora-adapters /metrics /models /props /slots /v1/health "
	    "/v1/models", row->endpoint, strlen(row->endpoint));
}

/* Return true for a row from a log or a port, which no router has attempted. */
static inline bool
request_is_direct(const struct drover_request_row *row)
{
	return isnan(row->attempts);
}

/* A log names the path and the client only when the request ends. */
static inline bool
request_awaits_client(const struct drover_request_row *row)
{
	return request_is_direct(row) &&
	    row->state == DROVER_REQUEST_STATE_RUNNING &&
	    strcmp(row->key, REQUEST_UNKNOWN_CLIENT) == 0;
}

#endif
