/*
 * Extracts the same fields as request_fields.h from a multipart/form-data
 * request, which carries a file.  Does no I/O.
 */
#ifndef DROVER_ROUTER_PROTOCOL_MULTIPART_H
#define DROVER_ROUTER_PROTOCOL_MULTIPART_H

#include <stdbool.h>
#include <stddef.h>

#include "router/protocol/request_fields.h"

/* Check whether a Content-Type is multipart/form-data. */
bool	multipart_is_form(const char *type);

/*
 * Like fields_read().  Input that servers could interpret differently is
 * rejected, because a key may be restricted to certain models.
 */
int	multipart_read(struct request_fields *fields, const char *type,
	    const char *body, size_t length, const char **why);

#endif
