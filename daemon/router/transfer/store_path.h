/* Validates the digests of blobs in Ollama's model store.  Does no I/O. */
#ifndef DROVER_ROUTER_TRANSFER_STORE_PATH_H
#define DROVER_ROUTER_TRANSFER_STORE_PATH_H

#include <limits.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

/* "sha256:", 64 digits and a NUL. */
#define STORE_DIGEST_BYTES	72

bool	store_is_digest(const char *digest);

/*
 * gguf.c: locates the model file of a llama-server from its responses, and
 * builds a manifest with which Ollama can pull that file.  Does no I/O.
 */

#define GGUF_MANIFEST_BYTES	384

/*
 * Parse /props or /v1/models.  Returns NULL, or why there is no usable file.
 * *several is set if the server has several models, whose paths /v1/models has.
 */
const char *gguf_path(char path[PATH_MAX], const char *response, size_t length,
	    const char *model, bool *several);
/* Build a manifest with one layer and no configuration.  Returns its length. */
size_t	gguf_manifest(char manifest[GGUF_MANIFEST_BYTES], const char *digest,
	    int64_t size);
/* Check for a manifest from gguf_manifest(), and extract the file's digest. */
bool	gguf_of_manifest(char digest[STORE_DIGEST_BYTES], const char *manifest,
	    size_t length);

#endif
