/* Identifies the file of a model in Ollama's store. */
#ifndef DROVER_BACKEND_MODEL_BLOB_H
#define DROVER_BACKEND_MODEL_BLOB_H

#include <stdint.h>
#include <stdio.h>
#include <string.h>

/*
 * Return the leading bits of the first blob's digest in a path or a Modelfile.
 * Returns 0 if the text is NULL or names no blob.
 */
static inline uint32_t
model_blob_id(const char *text)
{
	const char *at = text != NULL ? strstr(text, "/blobs/sha256-") : NULL;
	unsigned int id;

	if (at == NULL || sscanf(at, "/blobs/sha256-%8x", &id) != 1)
		return 0;
	return id;
}

#endif
