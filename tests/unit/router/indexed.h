/* Provides the index of a request body to tests. */
#ifndef DROVER_TESTS_ROUTER_INDEXED_H
#define DROVER_TESTS_ROUTER_INDEXED_H

#include <string.h>

#include "protocol/json_index.h"

/* The result is valid until the next call. */
static const struct json_index *
indexed(const char *body)
{
	static struct json_index index;

	return json_index_build(&index,
	    (struct json_part){ body, strlen(body) });
}

#endif
