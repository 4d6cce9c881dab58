/* Looks up a header of a parsed request. */
#ifndef DROVER_ROUTER_PROTOCOL_HEADER_H
#define DROVER_ROUTER_PROTOCOL_HEADER_H

#include <stddef.h>

#include "http/request.h"

/* Return a header's value, or "" if absent.  Use a lower-case name. */
const char *header_value(const struct header *headers, size_t count,
	    const char *name);

#endif
