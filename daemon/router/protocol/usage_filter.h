/*
 * Obtains token counts for streams from Ollama, vLLM and SGLang, which report
 * them only if "stream_options" asks for it.  The router adds that option if
 * the client did not, and removes the extra data from the response.
 * llama-server always sends "timings" and needs no option.  Does no I/O.
 */
#ifndef DROVER_ROUTER_PROTOCOL_USAGE_FILTER_H
#define DROVER_ROUTER_PROTOCOL_USAGE_FILTER_H

#include <stdbool.h>
#include <stddef.h>

#include "lib/json_writer.h"
#include "router/protocol/json_index.h"

/* Longer lines pass through unchanged. */
#define USAGE_LINE_BYTES_MAX	((size_t)64 << 10)

/* The state of one response; zero it before use. */
struct usage_filter {
	struct json_writer	held;		/* incomplete line */
	struct json_writer	output;		/* current output */
	bool		dropped;	/* drop the next empty line too */
	bool			passes;		/* inside an overlong line */
};

/*
 * Build the smallest patch that requests usage.  Returns false, leaving *patch
 * unchanged, if the request does not stream, already asks for usage, or is
 * invalid.
 */
bool	usage_request(const struct json_index *body, struct json_patch *patch);

/*
 * Filter response data and return the output for the client, which is valid
 * until the next call.  Returns NULL if out of memory.
 */
const char *usage_remove(struct usage_filter *filter, const char *bytes,
	    size_t *length);
/*
 * Return the remaining output at the end of the response, which may end in
 * mid-line.
 */
const char *usage_rest(struct usage_filter *filter, size_t *length);
void	usage_free(struct usage_filter *filter);

#endif
