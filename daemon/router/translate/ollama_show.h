/*
 * Builds Ollama's response to POST /api/show from what a llama-server reports.
 * Does no I/O.
 */
#ifndef DROVER_ROUTER_TRANSLATE_OLLAMA_SHOW_H
#define DROVER_ROUTER_TRANSLATE_OLLAMA_SHOW_H

#include <stdbool.h>
#include <stddef.h>

#include <jansson.h>

/* The server's responses to GET /v1/models and /props, or "" if missing. */
struct show_told {
	const char	*models, *props;
	size_t		 models_bytes, props_bytes;
	bool		 embeds;	/* it supports embeddings */
};

/*
 * entry is the model's element of told->models, or NULL.  Returns a string
 * that the caller frees, or NULL if out of memory.
 */
char	*translate_show(const json_t *entry, const struct show_told *told);

#endif
