/*
 * Recognize the errors with which servers report that they cannot load a
 * model, and the request options that can provoke them.  No I/O is done here.
 */
#ifndef DROVER_ROUTER_PROTOCOL_LOAD_ERROR_H
#define DROVER_ROUTER_PROTOCOL_LOAD_ERROR_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "router/protocol/json_index.h"
#include "schedule/schedule.h"

/* The options of a request that change how Ollama loads a model. */
struct load_options {
	uint64_t	key;		/* hash of the options, or 0 */
	bool		demanding;	/* the options could make a load fail */
};

struct load_options load_options_parse(const struct json_index *body);
/*
 * Describe an error response, whose body may be JSON, a stream or plain text.
 * The message is one valid line, and is never empty.
 */
void	load_error_parse(struct ticket_error *error, int status,
	    const char *body, size_t length, bool demanding);

#endif
