/*
 * Locates the model file of a llama-server from its responses, and builds a
 * manifest with which Ollama can pull that file.  Does no I/O.
 */
#ifndef DROVER_ROUTER_TRANSFER_GGUF_H
#define DROVER_ROUTER_TRANSFER_GGUF_H

#include <limits.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "router/transfer/store_path.h"

#define GGUF_MANIFEST_BYTES	384

enum gguf_place {
	GGUF_FOUND,
	GGUF_SEVERAL,		/* several models; see /v1/models */
	GGUF_UNKNOWN,
	GGUF_RELATIVE,		/* relative to an unknown directory */
	GGUF_SPLIT		/* several files, which Ollama cannot pull */
};

/* Parse a response to /props, or to /v1/models after GGUF_SEVERAL. */
enum gguf_place gguf_path(char path[PATH_MAX], const char *response,
	    size_t length, const char *model);
/* Return a message that explains why the file cannot be served. */
const char *gguf_why(enum gguf_place place);

/* Build a manifest with one layer and no configuration.  Returns its length. */
size_t	gguf_manifest(char manifest[GGUF_MANIFEST_BYTES], const char *digest,
	    int64_t size);
/* Check for a manifest from gguf_manifest(), and extract the file's digest. */
bool	gguf_of_manifest(char digest[STORE_DIGEST_BYTES], const char *manifest,
	    size_t length);

#endif
