/* Translates llama-server's embeddings to Ollama's format; see ollama.h. */
#ifndef DROVER_ROUTER_TRANSLATE_OLLAMA_EMBED_H
#define DROVER_ROUTER_TRANSLATE_OLLAMA_EMBED_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "lib/json_scan.h"
#include "lib/json_writer.h"

struct vectors_wanted {
	const char	*model;
	bool		 one;		/* POST /api/embeddings */
	bool		 none;		/* the input was empty */
	size_t		 dimensions;	/* dimensions per vector; 0 for all */
	int64_t		 took_ns;
};

/* Returns false, and appends nothing, if the response has no vectors. */
bool	translate_vectors(struct json_writer *to, struct json_part response,
	    const struct vectors_wanted *wanted);

#endif
