/*
 * Chooses the context size (num_ctx) for a request to Ollama.  Ollama reloads
 * a model whenever a request asks for a different size, so a request for less
 * than the loaded size is raised to that size.  Does no I/O.
 */
#ifndef DROVER_ROUTER_PROTOCOL_NUM_CTX_H
#define DROVER_ROUTER_PROTOCOL_NUM_CTX_H

#include <stdbool.h>

#include "router/protocol/json_index.h"

#define CONTEXT_TEXT_BYTES	48

/* Context sizes in tokens; 0 means unknown or not set. */
struct context {
	unsigned int	loaded;		/* the loaded model's size */
	unsigned int	fixed;		/* set by the route */
	unsigned int	plain;		/* the server's default */
	bool		unspecified;	/* output: the request sets no size */
};

/*
 * Build the smallest patch that gives a native Ollama request the right context
 * size.  The text buffer must stay valid while the patch is in use.  Returns
 * false if no change is needed.
 */
bool	num_ctx_set(struct context *context, const struct json_index *body,
	    char text[CONTEXT_TEXT_BYTES], struct json_patch *patch);

#endif
