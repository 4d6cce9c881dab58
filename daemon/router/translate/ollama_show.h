/*
 * Builds Ollama's response to POST /api/show from what a llama-server reports.
 * Does no I/O.
 */
#ifndef DROVER_ROUTER_TRANSLATE_OLLAMA_SHOW_H
#define DROVER_ROUTER_TRANSLATE_OLLAMA_SHOW_H

#include <stdbool.h>
#include <stddef.h>

#include <jansson.h>

/* The server's response to GET /props, or "", and what else is known. */
struct show_facts {
	const char	*props;
	size_t		 props_bytes;
	bool		 embeds;	/* it supports embeddings */
	/* Masks of enum model_capability, from the model table. */
	unsigned int	 supports, lacks;
};

/*
 * The entry is the model's element of /v1/models, or NULL.  Returns a string
 * that the caller frees, or NULL if out of memory.
 */
char	*translate_show(const json_t *entry, const struct show_facts *facts);

#endif
